//! Metrics of the event streams for likes.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use crate::metrics::{Labels, register};

/// The metrics of event streams.
pub(crate) struct StreamMetrics {
    /// Open streams of changes.
    pub(crate) of_changes: Gauge,
    /// Open streams of counts.
    pub(crate) of_counts: Gauge,
    /// Sent `change` events.
    pub(crate) changes: Counter,
    /// Sent `count` events.
    pub(crate) counts: Counter,
    /// Sent `gap` events.
    pub(crate) gaps: Counter,
}

impl StreamMetrics {
    pub(super) fn new(registry: &mut Registry) -> Self {
        let help = "Open event streams, by what they send: changes or counts";
        let open: Family<Labels<1>, Gauge> = register(registry, "change_streams", help);
        let help = "Events sent on event streams, by name";
        let events: Family<Labels<1>, Counter> = register(registry, "change_stream_events", help);
        let of = |event| events.get_or_create_owned(&[("event", event)]);
        Self {
            of_changes: open.get_or_create_owned(&[("of", "changes")]),
            of_counts: open.get_or_create_owned(&[("of", "counts")]),
            changes: of("change"),
            counts: of("count"),
            gaps: of("gap"),
        }
    }
}
