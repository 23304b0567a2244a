//! The tables of a mirror, and the statements that create and fill them. Ids are always parameters.

use std::time::Duration;

use likewise_api::wording::counted;
use likewise_args::consumers::MirrorArgs;
use tokio_postgres::Error;
use tokio_postgres::types::{ToSql, Type};

use crate::consumers::feed::FetchedPage;
use crate::consumers::mirror::batch::{Batch, Charset, Columns, HEX_PREFIX};
use crate::consumers::mirror::database::Database;
use crate::consumers::mirror::failure::{Failure, Nature};
use crate::consumers::mirror::lease::Lease;
use crate::consumers::mirror::policies;
use crate::consumers::mirror::transaction::{Connection, Policies, Transaction, Waits};
use crate::consumers::mirror::user_index::UserIndex;
use crate::error::consumer::ConsumerError;
use crate::output::note;

/// How often a second mirror tries to take the lease.
const LEASE_INTERVAL: Duration = Duration::from_millis(500);

/// The columns of each table, with their types.
const COUNTS: [(&str, &str); 4] =
    [("post", "text"), ("kind", "text"), ("likes", "bigint NOT NULL"), ("source", "text NOT NULL")];
const LIKES: [(&str, &str); 7] = [
    ("id", "uuid PRIMARY KEY"),
    ("post", "text NOT NULL"),
    ("kind", "text NOT NULL"),
    ("user_id", "text NOT NULL"),
    ("version", "bigint NOT NULL"),
    ("liked_at", "timestamptz"),
    ("source", "text NOT NULL"),
];
const CURSOR: [(&str, &str); 4] = [
    ("cursor", "text"),
    ("files", "text"),
    ("caught_up_at", "timestamptz"),
    // Logical replication needs a key.
    ("only_row", "boolean PRIMARY KEY DEFAULT true CHECK (only_row)"),
];

/// The tables, and a connection to them. All names are qualified and quoted.
pub(super) struct Tables {
    connection: Connection,
    /// The schema, if it has to be created.
    missing_schema: Option<String>,
    counts: String,
    likes: String,
    /// Whether the mirror keeps the table of likes.
    has_rows: bool,
    user_index: UserIndex,
    pub(super) lease: Lease,
    pub(super) charset: Charset,
    /// The saved cursor; `None` before the first page.
    pub(super) cursor: Option<String>,
}

/// The result of an attempt to take the lease.
enum Claim {
    Granted,
    Taken,
    Refused(ConsumerError),
}

/// What has the name of a table.
#[derive(PartialEq, Eq)]
enum Found {
    Nothing,
    Own,
    Foreign,
}

impl Tables {
    /// Connects, waits for the lease, creates what is missing, and loads the cursor.
    pub(super) async fn open(
        database: &Database,
        args: &MirrorArgs,
        holder: &str,
    ) -> Result<Self, ConsumerError> {
        let connected = Self::connect(database, args, holder).await;
        let mut tables = connected.map_err(|failure| database.error(failure))?;
        let mut is_first = true;
        loop {
            let other = match tables.claim().await {
                Ok(Claim::Granted) => break,
                Ok(Claim::Refused(error)) => return Err(error),
                Ok(Claim::Taken) => "mirror",
                Err(failure) if failure.nature == Nature::Conflict => "transaction",
                Err(failure) if tables.connection.begin_checking_policies(&failure) => continue,
                Err(failure) => return Err(database.error(failure)),
            };
            if std::mem::take(&mut is_first) {
                note(&format!("another {other} uses {}; waiting to take over", tables.lease.table));
            }
            tokio::time::sleep(LEASE_INTERVAL).await;
        }
        let names = tables.lease.mirrored.join(" and ");
        note(&format!("mirroring into {names} at {}", database.target));
        Ok(tables)
    }

    /// Applies a page and saves its cursor.
    pub(super) async fn commit(
        &mut self,
        batch: &Batch,
        page: &FetchedPage,
    ) -> Result<(), Failure> {
        match self.commit_or_give_way(batch, page).await {
            Err(failure) if self.connection.begin_checking_policies(&failure) => {
                self.commit_or_give_way(batch, page).await
            }
            committed => committed,
        }
    }

    /// Gives the table of likes an index on the user, if it lacks one.
    pub(super) async fn index_users(&mut self) {
        if self.has_rows {
            self.user_index.ensure(&mut self.connection, &self.lease, &self.likes).await;
        }
    }

    /// Lets another mirror take over at once.
    pub(super) async fn release(&mut self) -> Result<(), Failure> {
        let transaction = self.connection.begin(Waits::Briefly).await?;
        self.lease.release(&transaction).await?;
        Ok(transaction.commit().await?)
    }

    async fn connect(
        database: &Database,
        args: &MirrorArgs,
        holder: &str,
    ) -> Result<Self, Failure> {
        let client = database.connect().await?;
        // The server quotes the names, and only where that is needed.
        let query = "
            SELECT quote_ident(schema), to_regnamespace(quote_ident(schema)) IS NULL,
                   quote_ident($2 || 'counts'), quote_ident($2 || 'likes'), quote_ident($2 || 'cursor'),
                   current_setting('server_encoding')
            FROM coalesce($1, current_schema(), 'public') AS schema";
        let parameters = [(&args.schema as _, Type::TEXT), (&args.prefix as _, Type::TEXT)];
        let row = client.query_typed_one(query, &parameters).await?;
        let schema: &str = row.get(0);
        let is_missing: bool = row.get(1);
        let encoding: &str = row.get(5);
        let [counts, likes, table] =
            [2, 3, 4].map(|column| format!("{schema}.{}", row.get::<_, &str>(column)));
        let charset = Charset::of(encoding);
        if charset != Charset::Unicode {
            note(&format!(
                "the encoding is {encoding}; ids that it may lack begin with {HEX_PREFIX}"
            ));
        }
        let mut mirrored = vec![counts.clone()];
        mirrored.extend(args.rows.then(|| likes.clone()));
        Ok(Self {
            connection: Connection::of(client).await?,
            missing_schema: is_missing.then(|| schema.to_owned()),
            counts,
            likes,
            has_rows: args.rows,
            user_index: UserIndex::new(),
            lease: Lease { table, mirrored, holder: holder.to_owned() },
            charset,
            cursor: None,
        })
    }

    /// Takes the lease if the lease is free. Only missing tables are created, so that a user who may not create tables
    /// can use existing ones.
    async fn claim(&mut self) -> Result<Claim, Failure> {
        let Self { connection, counts, likes, lease, .. } = self;
        let transaction = connection.begin(Waits::Never).await?;
        if !lease.try_lock(&transaction).await?
            || (find(&transaction, &lease.table, &CURSOR).await? == Found::Own
                && lease.is_taken(&transaction).await?)
        {
            return Ok(Claim::Taken);
        }
        if let Some(schema) = &self.missing_schema {
            transaction.execute(&format!("CREATE SCHEMA IF NOT EXISTS {schema}"), &[]).await?;
        }
        // The free space lets a count change without a new entry in the index.
        let mut tables = vec![
            (&*counts, &COUNTS[..], ", PRIMARY KEY (post, kind)) WITH (fillfactor = 85)", None),
            (&lease.table, &CURSOR[..], ")", None),
        ];
        if self.has_rows {
            tables.push((&*likes, &LIKES[..], ")", Some("(post, kind)")));
        } else if find(&transaction, likes, &LIKES).await? == Found::Own {
            return Ok(Claim::Refused(ConsumerError::StaleTable(likes.clone())));
        }
        let has_run_before = find(&transaction, &lease.table, &CURSOR).await? == Found::Own;
        for (table, columns, end, index) in tables {
            match find(&transaction, table, columns).await? {
                Found::Own => continue,
                Found::Foreign => {
                    return Ok(Claim::Refused(ConsumerError::ForeignTable(table.clone())));
                }
                Found::Nothing if has_run_before => note(&format!(
                    "warning: creating the missing table {table}; if it was dropped, create its triggers, \
                     indexes and grants again, because a counter column stays stale without its trigger"
                )),
                Found::Nothing => {}
            }
            let columns = columns.iter().map(|(name, kind)| format!("{name} {kind}"));
            let columns = columns.collect::<Vec<_>>().join(", ");
            transaction.execute(&format!("CREATE TABLE {table} ({columns}{end}"), &[]).await?;
            if let Some(index) = index {
                transaction.execute(&format!("CREATE INDEX ON {table} {index}"), &[]).await?;
            }
        }
        self.cursor = lease.take(&transaction).await?;
        transaction.commit().await?;
        Ok(Claim::Granted)
    }

    async fn commit_or_give_way(
        &mut self,
        batch: &Batch,
        page: &FetchedPage,
    ) -> Result<(), Failure> {
        // Only a transaction that never waits may take as long as it needs. But that one may never find all the rows of a
        // busy table free.
        match self.try_commit(batch, page, Waits::Never).await {
            Err(failure) if failure.nature == Nature::Conflict => {
                let second = self.try_commit(batch, page, Waits::Briefly).await;
                // The first conflict names the lock as the cause, and the second one only a timeout.
                second.map_err(|last| if last.nature == Nature::Conflict { failure } else { last })
            }
            committed => committed,
        }
    }

    async fn try_commit(
        &mut self,
        batch: &Batch,
        page: &FetchedPage,
        waits: Waits,
    ) -> Result<(), Failure> {
        let checks_policies = self.connection.policies == Policies::Checked;
        let transaction = self.connection.begin(waits).await?;
        // This update comes first, because it locks the row of the lease. A second mirror then can't take over before
        // this transaction ends.
        if !self.lease.advance(&transaction, self.cursor.as_deref(), page).await? {
            let problem = "another client has taken over, changed the cursor, or replaced a table";
            return Err(Failure {
                problem: problem.to_owned(),
                remedy: "start again",
                nature: Nature::Transient,
            });
        }
        if self.has_rows {
            apply_likes(&transaction, &self.likes, batch).await?;
        }
        apply_counts(&transaction, &self.counts, batch).await?;
        let mut emptied = Vec::new();
        if let Some(keep) = &batch.sweep {
            for table in &self.lease.mirrored {
                emptied.extend(sweep(&transaction, table, keep).await?);
            }
        }
        if checks_policies {
            policies::check(&transaction, &self.lease).await?;
        }
        transaction.commit().await?;
        self.cursor = Some(page.next.clone());
        emptied.iter().for_each(|warning| note(warning));
        Ok(())
    }
}

/// Deletes the rows that a replay has not repeated. Returns a warning if those were all rows of the table.
///
/// The sweep must run even then, because it removes the rows of erased users.
async fn sweep(
    transaction: &Transaction<'_>,
    table: &str,
    keep: &[String],
) -> Result<Option<String>, Error> {
    let sweep = format!("DELETE FROM {table} WHERE source <> ALL ($1)");
    let removed = transaction.execute(&sweep, &[(&keep, Type::TEXT_ARRAY)]).await?;
    let has_rows = format!("SELECT EXISTS (SELECT FROM {table})");
    if removed == 0 || transaction.row(&has_rows, &[]).await?.get(0) {
        return Ok(None);
    }
    Ok(Some(format!(
        "warning: the cluster has none of the likes in {table}, so the replay has removed all of its {}; if the cluster \
         has lost its data, run `likewise restore`, and the mirror fills the table again; otherwise check --url",
        counted(removed, "row")
    )))
}

async fn find(
    transaction: &Transaction<'_>,
    table: &str,
    columns: &[(&str, &str)],
) -> Result<Found, Error> {
    let query =
        "SELECT array_agg(attname::text) @> $2 FROM pg_attribute WHERE attrelid = to_regclass($1)";
    let columns: Vec<_> = columns.iter().map(|(name, _)| name).collect();
    let parameters = [(&table as _, Type::TEXT), (&columns as _, Type::TEXT_ARRAY)];
    Ok(match transaction.row(query, &parameters).await?.get(0) {
        None => Found::Nothing,
        Some(true) => Found::Own,
        Some(false) => Found::Foreign,
    })
}

async fn apply_likes(
    transaction: &Transaction<'_>,
    likes: &str,
    batch: &Batch,
) -> Result<(), Error> {
    let clear = format!(
        "DELETE FROM {likes} AS saved USING unnest($2, $3, $5) AS item (post, kind, version)
         WHERE saved.post = item.post AND saved.kind = item.kind AND saved.version <= item.version"
    );
    execute(transaction, &clear, &batch.cleared).await?;
    let remove = format!(
        "DELETE FROM {likes} AS saved USING unnest($1, $5) AS item (id, version)
         WHERE saved.id = item.id::uuid AND saved.version <= item.version"
    );
    execute(transaction, &remove, &batch.removed).await?;
    let write = format!(
        "INSERT INTO {likes} AS saved (id, post, kind, user_id, version, liked_at, source)
         SELECT id::uuid, post, kind, user_id, version, to_timestamp(seconds), source
         FROM unnest($1, $2, $3, $4, $5, $6, $7) AS item (id, post, kind, user_id, version, seconds, source)
         ON CONFLICT (id) DO UPDATE
         SET version = excluded.version, liked_at = excluded.liked_at, source = excluded.source
         WHERE (saved.version, saved.liked_at, saved.source)
             IS DISTINCT FROM (excluded.version, excluded.liked_at, excluded.source)"
    );
    execute(transaction, &write, &batch.liked).await
}

async fn apply_counts(
    transaction: &Transaction<'_>,
    counts: &str,
    batch: &Batch,
) -> Result<(), Error> {
    let zero = format!(
        "DELETE FROM {counts} AS saved USING unnest($2, $3) AS item (post, kind)
         WHERE saved.post = item.post AND saved.kind = item.kind"
    );
    execute(transaction, &zero, &batch.zeroed).await?;
    let write = format!(
        "INSERT INTO {counts} AS saved (post, kind, likes, source) SELECT * FROM unnest($2, $3, $5, $7)
         ON CONFLICT (post, kind) DO UPDATE SET likes = excluded.likes, source = excluded.source
         WHERE (saved.likes, saved.source) <> (excluded.likes, excluded.source)"
    );
    execute(transaction, &write, &batch.counted).await
}

/// Executes a statement for all items, if there are any. `$1` to `$7` are their columns.
async fn execute(
    transaction: &Transaction<'_>,
    statement: &str,
    items: &Columns,
) -> Result<(), Error> {
    if items.is_empty() {
        return Ok(());
    }
    let parameters: [(&(dyn ToSql + Sync), Type); 7] = [
        (&items.ids, Type::TEXT_ARRAY),
        (&items.posts, Type::TEXT_ARRAY),
        (&items.kinds, Type::TEXT_ARRAY),
        (&items.users, Type::TEXT_ARRAY),
        (&items.numbers, Type::INT8_ARRAY),
        (&items.times, Type::INT8_ARRAY),
        (&items.sources, Type::TEXT_ARRAY),
    ];
    transaction.execute(statement, &parameters).await.map(|_| ())
}
