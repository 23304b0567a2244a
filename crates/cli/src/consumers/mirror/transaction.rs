//! The transactions of a mirror, which share the database with those of the application.
//!
//! A pooler gives the connection to another client after each transaction, so no setting and no lock outlasts one.
//!
//! The mirror also gives way in a conflict. A transaction that has waited `deadlock_timeout` for a lock looks for a
//! deadlock, and fails if it finds one. So the mirror waits for locks only while its own transaction is younger than that.

use std::time::{Duration, Instant};

use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error, IsolationLevel, Row};

use crate::consumers::mirror::failure::{Failure, Nature};

/// The settings of each transaction.
///
/// A commit need not wait for the disk: a crash loses a page together with its cursor. A sweep may take longer than the
/// application's transactions may; `transaction_timeout` exists since PostgreSQL 17. The other timeouts release the locks of
/// a mirror that has frozen or vanished. The first is shorter than the usual `statement_timeout` of an application.
const SETTINGS: &str = "
    SET LOCAL synchronous_commit = off;
    SET LOCAL jit = off;
    SET LOCAL idle_in_transaction_session_timeout = '2s';
    SET LOCAL tcp_keepalives_idle = 10;
    SET LOCAL tcp_keepalives_interval = 5;
    SET LOCAL tcp_keepalives_count = 3;
    SET LOCAL tcp_user_timeout = '30s';
    SELECT set_config('transaction_timeout', '0', true)
    WHERE current_setting('transaction_timeout', true) IS NOT NULL;
";

/// Lets statements take any time, but not wait for a lock. PostgreSQL has no shorter timeout than a millisecond. So one
/// deadlock remains possible: if an application's transaction looks for a deadlock during that millisecond, PostgreSQL
/// aborts that transaction.
const NO_WAITING: &str = "SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = 1";

/// The longest time in which a transaction waits for locks, and so delays those that wait for its own.
const WAITING_MAX: Duration = Duration::from_millis(500);

/// The shortest `deadlock_timeout` of the mirror and of any role in this database, in milliseconds. A role's setting is
/// stored as it was written, and a number without a unit means milliseconds.
const DEADLOCK_TIMEOUT: &str = "
    SELECT least(
        (SELECT setting::int FROM pg_settings WHERE name = 'deadlock_timeout'),
        min(extract(epoch FROM (part[1] || coalesce(part[2], 'ms'))::interval) * 1000)
    )::int
    FROM pg_db_role_setting, unnest(setconfig) AS setting,
         regexp_matches(setting, '^deadlock_timeout= *([0-9.]+) *(us|ms|s|min|h|d)? *$') AS part
    WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))";

/// How long the server may take to begin a transaction. Then it counts as frozen, and the mirror connects again.
const BEGIN_TIMEOUT: Duration = Duration::from_secs(30);

/// The values of `$1`, `$2` and so on.
pub(super) type Parameters<'a> = [(&'a (dyn ToSql + Sync), Type)];

/// A connection, with the setting of the server that its transactions depend on.
pub(super) struct Connection {
    client: Client,
    pub(super) policies: Policies,
}

/// How the transactions of a connection treat the policies of row-level security.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Policies {
    /// No statement has met row-level security yet. `row_security` is off, so the first such statement fails.
    Unseen,
    /// The mirror [checks the policies](super::policies) before it commits a page.
    Checked,
    /// The operator has set `row_security = on` for the mirror's user, and so vouches for the policies.
    Trusted,
}

/// Whether a transaction waits for locks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Waits {
    Never,
    /// The transaction waits for locks during its first moments, and a statement that runs beyond that time fails.
    Briefly,
}

/// An open transaction. Dropping it rolls it back.
pub(super) struct Transaction<'a> {
    inner: tokio_postgres::Transaction<'a>,
    waits_until: Option<Instant>,
}

impl Connection {
    pub(super) async fn of(client: Client) -> Result<Self, Error> {
        let query = "
            SELECT source IN ('user', 'database user', 'client') AND setting = 'on'
            FROM pg_settings WHERE name = 'row_security'";
        let is_trusted: bool = client.query_typed_one(query, &[]).await?.get(0);
        let policies = if is_trusted { Policies::Trusted } else { Policies::Unseen };
        Ok(Self { client, policies })
    }

    /// Begins to check policies if `failure` is the first sign of row-level security. Returns whether the failed
    /// transaction should be repeated for that reason.
    pub(super) fn begin_checking_policies(&mut self, failure: &Failure) -> bool {
        let is_first_sign =
            failure.nature == Nature::RowSecurity && self.policies == Policies::Unseen;
        if is_first_sign {
            self.policies = Policies::Checked;
        }
        is_first_sign
    }

    pub(super) async fn begin(&mut self, waits: Waits) -> Result<Transaction<'_>, Failure> {
        let builder =
            self.client.build_transaction().isolation_level(IsolationLevel::ReadCommitted);
        let inner = Failure::with_timeout(BEGIN_TIMEOUT, builder.start()).await?;
        let row_security = if self.policies == Policies::Unseen { "off" } else { "on" };
        let settings = format!("{NO_WAITING}; SET LOCAL row_security = {row_security}; {SETTINGS}");
        inner.batch_execute(&settings).await?;
        let mut waits_until = None;
        if waits == Waits::Briefly {
            let millis: i32 = inner.query_typed_one(DEADLOCK_TIMEOUT, &[]).await?.get(0);
            let deadlock_timeout = Duration::from_millis(millis.unsigned_abs().into());
            // The other half is a margin for the network and for a busy server.
            waits_until = Some(Instant::now() + WAITING_MAX.min(deadlock_timeout / 2));
        }
        Ok(Transaction { inner, waits_until })
    }
}

impl Transaction<'_> {
    /// Executes a statement, and returns how many rows it has changed.
    ///
    /// No statement is prepared: it would stay on the connection, and a plan for a table that was empty would read all of it.
    pub(super) async fn execute(
        &self,
        statement: &str,
        parameters: &Parameters<'_>,
    ) -> Result<u64, Error> {
        if let Some(end) = self.waits_until {
            let limits = match end.saturating_duration_since(Instant::now()).as_millis() {
                0 => NO_WAITING.to_owned(),
                left => format!("SET LOCAL lock_timeout = 0; SET LOCAL statement_timeout = {left}"),
            };
            self.inner.batch_execute(&limits).await?;
        }
        self.inner.execute_typed(statement, parameters).await
    }

    /// Runs a query that has one row.
    pub(super) async fn row(&self, query: &str, parameters: &Parameters<'_>) -> Result<Row, Error> {
        self.inner.query_typed_one(query, parameters).await
    }

    pub(super) async fn commit(self) -> Result<(), Error> {
        if self.waits_until.is_some() {
            // Deferred triggers run in the commit, where `statement_timeout` does not apply.
            self.inner.batch_execute(NO_WAITING).await?;
        }
        self.inner.commit().await
    }
}
