//! A guard that counts open connections, streams and requests.

use prometheus_client::metrics::gauge::Gauge;

/// Increments a gauge until it is dropped.
pub(crate) struct OpenGuard {
    gauge: Gauge,
    /// How many were open before this one.
    pub(crate) others: i64,
}

impl OpenGuard {
    /// Increments the gauge.
    pub(crate) fn new(gauge: &Gauge) -> Self {
        Self { others: gauge.inc(), gauge: gauge.clone() }
    }
}

impl Drop for OpenGuard {
    fn drop(&mut self) {
        self.gauge.dec();
    }
}
