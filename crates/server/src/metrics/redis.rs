//! Metrics of the Redis port.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Registry, Unit};

use crate::metrics::{Counters, register};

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
    /// A counter for each command, in the order of the names that `new` got.
    commands: Vec<Counter>,
}

impl RedisMetrics {
    pub(super) fn new(registry: &mut Registry, commands: &[&'static str]) -> Self {
        let help = "Open connections of Redis clients";
        let connections = register(registry, "redis_connections", help);
        let help = "Connections of Redis clients rejected at the limit";
        let rejected = register(registry, "redis_connections_turned_away", help);
        let help =
            "Redis connections that the node closed because the client stopped reading replies";
        let stalled = register(registry, "redis_connections_stalled", help);
        let queued: Gauge = Gauge::default();
        let help = "Memory used by replies that Redis clients have not read yet. Short queues of replies are not counted";
        registry.register_with_unit("redis_queued_replies", help, Unit::Bytes, queued.clone());
        let help = "Commands of Redis clients, by name";
        let by_command: Counters<1> = register(registry, "redis_commands", help);
        let counter = |&name| by_command.get_or_create_owned(&[("command", name)]);
        let commands = commands.iter().map(counter).collect();
        let help = "Commands of Redis clients that returned an error";
        let errors = register(registry, "redis_errors", help);
        Self { connections, rejected, stalled, queued, errors, commands }
    }

    /// Counts the command that has this index in the list of names.
    pub(crate) fn count(&self, command: usize) {
        self.commands[command].inc();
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
