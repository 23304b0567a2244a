//! The row of the cursor table: where the tables are in the feed, and which mirror may write them.
//!
//! The right to write is a *lease* in that row. A lock of the connection would not work through a pooler, and a frozen
//! mirror would keep such a lock. Each page checks and renews the lease in its own transaction, so a mirror that has
//! lost the lease writes nothing.
//!
//! The column `files` is `files;holder;backend;end` during a lease, and otherwise only `files`. A column of its own would need
//! an `ALTER TABLE`, which only the owner of an existing table may run.

use ring::digest::{SHA256, digest};
use ring::rand::{SystemRandom, generate};
use tokio_postgres::Error;
use tokio_postgres::types::Type;

use crate::consumers::feed::FetchedPage;
use crate::consumers::mirror::transaction::Transaction;

/// Identifies the files of the tables named in `$1`. `TRUNCATE` and `DROP` change this value, and a cursor is only
/// valid with the files that the cursor was saved with.
const FILES: &str = "(
    SELECT string_agg(oid || '/' || relfilenode, ' ' ORDER BY oid) FROM pg_class
    WHERE oid = ANY (ARRAY(SELECT to_regclass(name)::oid FROM unnest($1) AS name))
)";

/// A lease for the holder `$2`. It lasts 30 s by the server's clock, in which an idle mirror renews it three times.
const LEASE: &str = "$2, pg_backend_pid(), extract(epoch FROM clock_timestamp())::bigint + 30";

/// One mirror's access to the row.
pub(super) struct Lease {
    /// The qualified name of the cursor table.
    pub(super) table: String,
    /// The names of the tables that equal the cluster.
    pub(super) mirrored: Vec<String>,
    /// Identifies the process, so that it keeps its lease when it connects again.
    pub(super) holder: String,
}

pub(super) fn random_number() -> u64 {
    let bytes = generate(&SystemRandom::new()).expect("the system has random numbers");
    u64::from_be_bytes(bytes.expose())
}

impl Lease {
    /// Keeps other mirrors from creating the tables or taking the lease, until the transaction ends. Returns `false` if
    /// another mirror holds this lock.
    pub(super) async fn try_lock(&self, transaction: &Transaction<'_>) -> Result<bool, Error> {
        let hash = digest(&SHA256, self.table.as_bytes());
        let key = i64::from_be_bytes(*hash.as_ref().first_chunk().expect("the hash has 32 bytes"));
        let query = "SELECT pg_try_advisory_xact_lock($1)";
        transaction.row(query, &[(&key, Type::INT8)]).await?.try_get(0)
    }

    /// Whether another mirror has the lease. A lease ends early when the server process that has last renewed the lease
    /// ends. So without a pooler, no mirror waits for a mirror that was killed.
    pub(super) async fn is_taken(&self, transaction: &Transaction<'_>) -> Result<bool, Error> {
        let query = format!(
            "SELECT EXISTS (
                 SELECT FROM {}, string_to_array(files, ';') AS part
                 WHERE part[2] <> $1 AND part[4]::bigint > extract(epoch FROM clock_timestamp())
                     AND EXISTS (SELECT FROM pg_stat_get_activity(part[3]::int))
             )",
            self.table
        );
        transaction.row(&query, &[(&self.holder, Type::TEXT)]).await?.try_get(0)
    }

    /// Takes the lease. Returns the saved cursor, unless a table was truncated or replaced since the cursor was saved.
    /// Without a cursor, a replay makes the tables right.
    pub(super) async fn take(
        &self,
        transaction: &Transaction<'_>,
    ) -> Result<Option<String>, Error> {
        let is_valid = "split_part(saved.files, ';', 1) = split_part(excluded.files, ';', 1)";
        let query = format!(
            "INSERT INTO {} AS saved (files) VALUES (concat_ws(';', {FILES}, {LEASE}))
             ON CONFLICT (only_row) DO UPDATE SET
                 files = excluded.files,
                 cursor = CASE WHEN {is_valid} THEN saved.cursor END,
                 caught_up_at = CASE WHEN {is_valid} THEN saved.caught_up_at END
             RETURNING cursor",
            self.table
        );
        let parameters = [(&self.mirrored as _, Type::TEXT_ARRAY), (&self.holder as _, Type::TEXT)];
        transaction.row(&query, &parameters).await?.try_get(0)
    }

    /// Saves the cursor of a page and renews the lease. Returns `false` if another mirror has taken the lease, or if the
    /// `previous` cursor is no longer saved and valid.
    pub(super) async fn advance(
        &self,
        transaction: &Transaction<'_>,
        previous: Option<&str>,
        page: &FetchedPage,
    ) -> Result<bool, Error> {
        let update = format!(
            "UPDATE {} SET
                 files = concat_ws(';', split_part(files, ';', 1), {LEASE}),
                 cursor = $4,
                 caught_up_at = CASE WHEN $5 THEN now() ELSE caught_up_at END
             WHERE split_part(files, ';', 1) = {FILES} AND split_part(files, ';', 2) = $2
                 AND cursor IS NOT DISTINCT FROM $3",
            self.table
        );
        let has_caught_up = page.has_caught_up() && !page.is_stale;
        let parameters = [
            (&self.mirrored as _, Type::TEXT_ARRAY),
            (&self.holder as _, Type::TEXT),
            (&previous as _, Type::TEXT),
            (&page.next as _, Type::TEXT),
            (&has_caught_up as _, Type::BOOL),
        ];
        Ok(transaction.execute(&update, &parameters).await? == 1)
    }

    /// Ends the lease, if this mirror still has it.
    pub(super) async fn release(&self, transaction: &Transaction<'_>) -> Result<(), Error> {
        let update = format!(
            "UPDATE {} SET files = split_part(files, ';', 1) WHERE split_part(files, ';', 2) = $1",
            self.table
        );
        transaction.execute(&update, &[(&self.holder, Type::TEXT)]).await.map(|_| ())
    }
}
