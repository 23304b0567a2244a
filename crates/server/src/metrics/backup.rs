//! The metrics of the backup that a node keeps of itself. They have the names of those of the separate follower.

use std::fmt;
use std::sync::Arc;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;

use crate::metrics::lines::Lines;

/// The name of a metric without `likewise_backup_`, its value, and its help. The name of a counter ends with `_total`.
pub type Sample = (&'static str, f64, &'static str);

/// Reads the metrics on each scrape.
#[derive(Clone)]
pub struct BackupMetrics {
    /// The value of the label `target`, escaped.
    pub target: String,
    /// Returns the present values.
    pub read: Arc<dyn Fn() -> Vec<Sample> + Send + Sync>,
}

impl fmt::Debug for BackupMetrics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("BackupMetrics").field(&self.target).finish()
    }
}

impl Collector for BackupMetrics {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut lines = Lines(encoder);
        let target = self.target.as_str();
        for (name, value, help) in (self.read)() {
            let name = format!("backup_{name}");
            match name.strip_suffix("_total") {
                Some(name) => {
                    lines.counters(name, help, None, "target", [(target, value as u64)])?
                }
                None => lines.gauges(&name, help, None, "target", [(target, value)])?,
            }
        }
        Ok(())
    }
}
