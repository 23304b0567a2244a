//! The metrics of budgets.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Registry, Unit};

use crate::metrics::Labels;

/// All values of the label `budget`, so that each series starts at zero.
const BUDGETS: [&str; 8] =
    ["bytes", "requests", "connections", "streams", "changes", "work", "kinds", "anonymous"];

/// The metrics of budgets. Clones count together.
#[derive(Clone, Default)]
pub(crate) struct BudgetMetrics {
    /// Bytes in leases.
    pub(crate) buffered: Gauge,
    refusals: Family<Labels<1>, Counter>,
}

impl BudgetMetrics {
    pub(super) fn new(registry: &mut Registry) -> Self {
        let metrics = Self::default();
        for budget in BUDGETS {
            drop(metrics.refusals.get_or_create(&[("budget", budget)]));
        }
        registry.register_with_unit(
            "buffered",
            "Unfinished requests and unread responses that count towards --buffers-max",
            Unit::Bytes,
            metrics.buffered.clone(),
        );
        registry.register(
            "budget_refusals",
            "Requests, Redis commands and lines of bulk writes that exceeded a budget of the node or of a visitor",
            metrics.refusals.clone(),
        );
        metrics
    }

    pub(crate) fn count_refusal(&self, budget: &'static str) {
        self.refusals.get_or_create(&[("budget", budget)]).inc();
    }
}
