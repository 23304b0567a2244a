//! Metrics of the Redis port.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Registry, Unit};

use crate::metrics::Labels;
use crate::redis::{COMMANDS, Command};

/// The metrics of the Redis port. They stay at zero if it is disabled.
pub(crate) struct RedisMetrics {
    /// Open connections.
    pub(crate) connections: Gauge,
    /// Connections rejected at the limit.
    pub(crate) rejected: Counter,
    /// Connections closed because the client took no replies.
    pub(crate) stalled: Counter,
    /// Memory of long queues of replies, in bytes.
    queued: Gauge,
    /// Commands that returned an error.
    pub(crate) errors: Counter,
    /// A counter for each of [`COMMANDS`].
    commands: [Counter; COMMANDS.len()],
}

impl RedisMetrics {
    pub(super) fn new(registry: &mut Registry) -> Self {
        let by_command = Family::<Labels<1>, Counter>::default();
        let metrics = Self {
            connections: Gauge::default(),
            rejected: Counter::default(),
            stalled: Counter::default(),
            queued: Gauge::default(),
            errors: Counter::default(),
            commands: std::array::from_fn(|at| {
                by_command.get_or_create_owned(&[("command", COMMANDS[at].name)])
            }),
        };
        registry.register(
            "redis_connections",
            "Open connections of Redis clients",
            metrics.connections.clone(),
        );
        registry.register(
            "redis_connections_turned_away",
            "Connections of Redis clients rejected at the limit",
            metrics.rejected.clone(),
        );
        registry.register(
            "redis_connections_stalled",
            "Connections of Redis clients closed because they took no replies",
            metrics.stalled.clone(),
        );
        registry.register_with_unit(
            "redis_queued_replies",
            "Memory of replies that Redis clients have not taken yet, without short queues",
            Unit::Bytes,
            metrics.queued.clone(),
        );
        registry.register("redis_commands", "Commands of Redis clients, by name", by_command);
        registry.register(
            "redis_errors",
            "Commands of Redis clients that returned an error",
            metrics.errors.clone(),
        );
        metrics
    }

    /// Counts a command.
    pub(crate) fn count(&self, command: &'static Command) {
        self.commands[command.run as usize].inc();
    }
}

/// The part of one connection in the memory of all queues.
pub(crate) struct QueuedBytes {
    all: Gauge,
    own: i64,
}

impl QueuedBytes {
    pub(crate) fn new(metrics: &RedisMetrics) -> Self {
        Self { all: metrics.queued.clone(), own: 0 }
    }

    /// Sets the size of the own queue.
    pub(crate) fn set(&mut self, bytes: usize) {
        let bytes = bytes as i64;
        if bytes != self.own {
            self.all.inc_by(bytes - self.own);
            self.own = bytes;
        }
    }

    /// The size of all queues.
    pub(crate) fn total(&self) -> i64 {
        self.all.get()
    }
}

impl Drop for QueuedBytes {
    fn drop(&mut self) {
        self.set(0);
    }
}
