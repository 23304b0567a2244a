//! PostgreSQL as a child process.

use std::path::Path;

use likewise_harness::postgres as server;
use likewise_harness::process::Process;

use crate::protocol::{Endpoint, Protocol};
use crate::service::{Durability, Service};
use crate::sql;

/// Settings for speed: memory for all tables, plans for data in memory that are made once, and no checkpoint or vacuum
/// during a measurement.
const SETTINGS: [&str; 9] = [
    "shared_buffers=2GB",
    "work_mem=32MB",
    "random_page_cost=1.1",
    "plan_cache_mode=force_generic_plan",
    "jit=off",
    "max_parallel_workers_per_gather=0",
    "max_wal_size=8GB",
    "checkpoint_timeout=1h",
    "autovacuum=off",
];

/// PostgreSQL.
pub(crate) struct Postgres(server::Postgres);

impl Postgres {
    /// Starts the server with its data in `folder`, and creates the tables.
    pub(crate) fn start(folder: &Path, durability: Durability) -> Self {
        let commit = match durability {
            Durability::Always => "synchronous_commit=on",
            Durability::Never | Durability::InMemory => "synchronous_commit=off",
        };
        let server = server::Postgres::start(folder, &[&SETTINGS[..], &[commit]].concat());
        server.query(sql::SCHEMA);
        Self(server)
    }
}

impl Service for Postgres {
    fn endpoint(&self) -> Endpoint {
        Endpoint { address: self.0.address, protocol: Protocol::Sql }
    }

    fn process(&self) -> &Process {
        self.0.process()
    }

    /// Bytes of the tables and their indexes on disk. They also take as much of the cache if it holds all of them, while the
    /// memory of the processes depends on the settings.
    fn memory_bytes(&self) -> f64 {
        let query = "SELECT pg_total_relation_size('likes') + pg_total_relation_size('posts')";
        self.0.query(query)[0].parse().expect("PostgreSQL reports the size of a table")
    }

    /// Runs the vacuum that autovacuum would run soon. Afterwards a scan of an index need not read the table.
    fn maintain(&self) {
        self.0.query("VACUUM ANALYZE likes, posts");
    }
}
