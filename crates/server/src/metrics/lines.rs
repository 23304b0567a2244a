//! Encodes metrics whose values are read on each scrape.

use std::fmt;

use prometheus_client::encoding::{
    DescriptorEncoder, EncodeCounterValue, EncodeGaugeValue, EncodeMetric,
};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::Unit;

/// Writes one metric after another.
pub(super) struct Lines<'a>(pub(super) DescriptorEncoder<'a>);

impl Lines<'_> {
    fn put(
        &mut self,
        name: &str,
        help: &str,
        unit: Option<Unit>,
        of: &impl EncodeMetric,
    ) -> fmt::Result {
        // The registry ends help texts with a full stop, but not those of collectors.
        let help = format!("{help}.");
        of.encode(self.0.encode_descriptor(name, &help, unit.as_ref(), of.metric_type())?)
    }

    pub(super) fn gauge(&mut self, name: &str, help: &str, value: u64) -> fmt::Result {
        self.put(name, help, None, &ConstGauge::new(value))
    }

    pub(super) fn size(&mut self, name: &str, help: &str, bytes: u64) -> fmt::Result {
        self.put(name, help, Some(Unit::Bytes), &ConstGauge::new(bytes))
    }

    pub(super) fn counter(&mut self, name: &str, help: &str, value: u64) -> fmt::Result {
        self.put(name, help, None, &ConstCounter::new(value))
    }

    pub(super) fn bytes(&mut self, name: &str, help: &str, bytes: u64) -> fmt::Result {
        self.put(name, help, Some(Unit::Bytes), &ConstCounter::new(bytes))
    }

    /// A counter of seconds.
    pub(super) fn seconds(&mut self, name: &str, help: &str, seconds: f64) -> fmt::Result {
        self.put(name, help, Some(Unit::Seconds), &ConstCounter::new(seconds))
    }

    /// A gauge in seconds: a Unix timestamp or a duration.
    pub(super) fn time(&mut self, name: &str, help: &str, seconds: f64) -> fmt::Result {
        self.put(name, help, Some(Unit::Seconds), &ConstGauge::new(seconds))
    }

    /// A gauge for each value of a label.
    pub(super) fn gauges<V: AsRef<str>, N: EncodeGaugeValue>(
        &mut self,
        name: &str,
        help: &str,
        unit: Option<Unit>,
        label: &'static str,
        values: impl IntoIterator<Item = (V, N)>,
    ) -> fmt::Result {
        let help = format!("{help}.");
        let of_all =
            &mut self.0.encode_descriptor(name, &help, unit.as_ref(), MetricType::Gauge)?;
        for (value, number) in values {
            let value: &str = value.as_ref();
            ConstGauge::new(number).encode(of_all.encode_family(&[(label, value)])?)?;
        }
        Ok(())
    }

    /// A counter for each value of a label.
    pub(super) fn counters<'v>(
        &mut self,
        name: &str,
        help: &str,
        unit: Option<Unit>,
        label: &'static str,
        values: impl IntoIterator<Item = (&'v str, u64)>,
    ) -> fmt::Result {
        let values = values.into_iter().map(|(value, number)| ([(label, value)], number));
        self.counters_by(name, help, unit, values)
    }

    /// A counter for each set of labels.
    pub(super) fn counters_by<'v, const LABELS: usize, N: EncodeCounterValue>(
        &mut self,
        name: &str,
        help: &str,
        unit: Option<Unit>,
        values: impl IntoIterator<Item = ([(&'static str, &'v str); LABELS], N)>,
    ) -> fmt::Result {
        let help = format!("{help}.");
        let of_all =
            &mut self.0.encode_descriptor(name, &help, unit.as_ref(), MetricType::Counter)?;
        for (labels, number) in values {
            ConstCounter::new(number).encode(of_all.encode_family(&labels)?)?;
        }
        Ok(())
    }

    /// Labels without a number.
    pub(super) fn info(&mut self, name: &str, help: &str, label: (&str, &str)) -> fmt::Result {
        self.put(name, help, None, &Info::new([label]))
    }
}
