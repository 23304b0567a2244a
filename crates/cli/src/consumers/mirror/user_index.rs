//! The index that finds the likes of a user, for the joins of the application. The mirror itself works without it.
//!
//! A plain `CREATE INDEX` blocks only the writers of the table, and the mirror is the only one. `CONCURRENTLY` can't run in
//! a transaction: it would need settings that stay on a pooler's connection, and a failure would leave an invalid index.

use std::time::{Duration, Instant};

use tokio_postgres::types::Type;

use crate::consumers::mirror::failure::{Failure, Nature};
use crate::consumers::mirror::lease::Lease;
use crate::consumers::mirror::transaction::{Connection, Waits};
use crate::output::note;

/// The least time between two attempts while the table is locked, for example by a vacuum.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Whether the table `$1` has such an index, under any name, and whether the table is still empty.
const STATUS: &str = "
    SELECT EXISTS (
        SELECT FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[0]
        WHERE indrelid = to_regclass($1) AND attname = 'user_id' AND indisvalid AND indpred IS NULL
    ), pg_relation_size(to_regclass($1)) IS NOT DISTINCT FROM 0";

/// The attempts of one session to create the index.
pub(super) struct UserIndex {
    /// `None` once the index exists, or once this session has given up.
    next_attempt: Option<Instant>,
}

impl UserIndex {
    pub(super) fn new() -> Self {
        Self { next_attempt: Some(Instant::now()) }
    }

    /// Creates the index if an attempt is due. A failure only gets a note, because current tables matter more.
    pub(super) async fn ensure(&mut self, connection: &mut Connection, lease: &Lease, likes: &str) {
        if self.next_attempt.take_if(|due| *due <= Instant::now()).is_none() {
            return;
        }
        match create(connection, lease, likes).await {
            Ok(true) => {}
            Ok(false) | Err(Failure { nature: Nature::Conflict, .. }) => {
                self.next_attempt = Some(Instant::now() + RETRY_INTERVAL);
            }
            Err(Failure { problem, .. }) => note(&format!(
                "can't create the index on user_id: {problem}; to find the likes of a user quickly, run \
                 `CREATE INDEX CONCURRENTLY ON {likes} (user_id)` as the owner of the table"
            )),
        }
    }
}

/// Returns `false` if another mirror is in the way.
async fn create(connection: &mut Connection, lease: &Lease, likes: &str) -> Result<bool, Failure> {
    let transaction = connection.begin(Waits::Never).await?;
    let status = transaction.row(STATUS, &[(&likes, Type::TEXT)]).await?;
    let (has_index, is_empty): (bool, bool) = (status.get(0), status.get(1));
    if !has_index {
        // The build may outlast the lease. The lock keeps a second mirror from taking over meanwhile.
        if !lease.try_lock(&transaction).await? {
            return Ok(false);
        }
        transaction.execute(&format!("LOCK TABLE {likes} IN SHARE MODE"), &[]).await?;
        if !is_empty {
            note(&format!(
                "creating an index on user_id of {likes}; the tables get no new likes meanwhile"
            ));
        }
        transaction.execute(&format!("CREATE INDEX ON {likes} (user_id)"), &[]).await?;
    }
    transaction.commit().await?;
    Ok(true)
}
