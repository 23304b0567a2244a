//! The tables of a mirror, and all statements on them. Ids are always parameters.

use std::time::Duration;

use ring::digest::{SHA256, digest};
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error, Transaction};

use crate::args::consumers::MirrorArgs;
use crate::consumers::feed::Page;
use crate::consumers::mirror::batch::{Batch, Charset, Columns, HEX_PREFIX};
use crate::consumers::mirror::database::Database;
use crate::error::consumer::ConsumerError;
use crate::output::note;

/// How often a second mirror tries to take the lock. A statement that waits for it would hold back vacuum.
const LOCK_INTERVAL: Duration = Duration::from_millis(500);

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

/// Identifies the files of the tables named in `$1`. `TRUNCATE` and `DROP` change it, and a cursor is only valid with the files
/// that it was saved with.
const FILES: &str = "(
    SELECT string_agg(oid || '/' || relfilenode, ' ' ORDER BY oid) FROM pg_class
    WHERE oid = ANY (ARRAY(SELECT to_regclass(name)::oid FROM unnest($1) AS name))
)";

/// The tables, on a connection that has their lock.
pub(super) struct Tables<'a> {
    database: &'a Database,
    client: Client,
    pub(super) names: Names,
    pub(super) charset: Charset,
    /// The saved cursor; `None` before the first page.
    pub(super) cursor: Option<String>,
}

/// The names of the tables, qualified and quoted.
pub(super) struct Names {
    counts: String,
    /// `None` without `--rows`.
    likes: Option<String>,
    pub(super) cursor: String,
}

/// What has the name of a table.
#[derive(PartialEq, Eq)]
enum Found {
    Nothing,
    Own,
    Foreign,
}

impl<'a> Tables<'a> {
    /// Connects, waits for the lock, creates what is missing, and loads the cursor.
    pub(super) async fn open(
        database: &'a Database,
        args: &MirrorArgs,
    ) -> Result<Self, ConsumerError> {
        let failed = |error| database.failed(&error);
        let client = database.connect().await?;
        // The server quotes the names, and only where that is needed.
        let query = "
            SELECT quote_ident(schema), to_regnamespace(quote_ident(schema)) IS NOT NULL,
                   quote_ident($2 || 'counts'), quote_ident($2 || 'likes'), quote_ident($2 || 'cursor'),
                   current_setting('server_encoding')
            FROM coalesce($1, current_schema(), 'public') AS schema";
        let parameters = [(&args.schema as _, Type::TEXT), (&args.prefix as _, Type::TEXT)];
        let row = client.query_typed_one(query, &parameters).await.map_err(failed)?;
        let (schema, has_schema, encoding): (&str, bool, &str) =
            (row.get(0), row.get(1), row.get(5));
        let [counts, likes, cursor] =
            [2, 3, 4].map(|column| format!("{schema}.{}", row.get::<_, &str>(column)));
        lock(&client, &cursor).await.map_err(failed)?;
        if !has_schema {
            let create = format!("CREATE SCHEMA IF NOT EXISTS {schema}");
            client.batch_execute(&create).await.map_err(failed)?;
        }
        if !args.rows && find(&client, &likes, &LIKES).await.map_err(failed)? == Found::Own {
            return Err(ConsumerError::StaleTable(likes));
        }
        let names = Names { counts, likes: args.rows.then_some(likes), cursor };
        note(&format!("mirroring into {} at {}", names.mirrored().join(" and "), database.target));
        let charset = Charset::of(encoding);
        if charset != Charset::Unicode {
            note(&format!(
                "the encoding is {encoding}; ids that it may lack begin with {HEX_PREFIX}"
            ));
        }
        let mut tables = Self { database, client, names, charset, cursor: None };
        tables.create_missing().await?;
        tables.cursor = tables.load_cursor().await.map_err(failed)?;
        Ok(tables)
    }

    /// Applies a page and saves its cursor. Fails with a transient error if the tables are no longer those that the
    /// previous page was applied to.
    pub(super) async fn commit(&mut self, batch: &Batch, page: &Page) -> Result<(), ConsumerError> {
        let Self { database, client, names, cursor, .. } = self;
        let committing = async {
            let transaction = client.transaction().await?;
            if !advance(&transaction, names, cursor.as_deref(), page).await? {
                return Ok(false);
            }
            if let Some(likes) = &names.likes {
                apply_likes(&transaction, likes, batch).await?;
            }
            apply_counts(&transaction, &names.counts, batch).await?;
            if let Some(keep) = &batch.sweep {
                for table in names.mirrored() {
                    let sweep = format!("DELETE FROM {table} WHERE source <> ALL ($1)");
                    transaction.execute_typed(&sweep, &[(keep, Type::TEXT_ARRAY)]).await?;
                }
            }
            transaction.commit().await?;
            *cursor = Some(page.next.clone());
            Ok(true)
        };
        if committing.await.map_err(|error| database.failed(&error))? {
            return Ok(());
        }
        let problem = "another client has changed the cursor, or replaced a table".to_owned();
        Err(database.error(problem, "start again", true))
    }

    /// Creates only missing tables, so that a user without that privilege can use existing ones.
    async fn create_missing(&self) -> Result<(), ConsumerError> {
        let failed = |error| self.database.failed(&error);
        let Names { counts, likes, cursor } = &self.names;
        // The free space lets a count change without a new entry in the index.
        let mut tables = vec![
            (counts, &COUNTS[..], ", PRIMARY KEY (post, kind)) WITH (fillfactor = 85)".to_owned()),
            (cursor, &CURSOR[..], ")".to_owned()),
        ];
        if let Some(likes) = likes {
            tables.push((likes, &LIKES[..], format!("); CREATE INDEX ON {likes} (post, kind)")));
        }
        let mut statements = String::new();
        for (table, columns, end) in tables {
            match find(&self.client, table, columns).await.map_err(failed)? {
                Found::Own => {}
                Found::Foreign => return Err(ConsumerError::ForeignTable(table.clone())),
                Found::Nothing => {
                    let columns = columns.iter().map(|(name, kind)| format!("{name} {kind}"));
                    let columns = Vec::from_iter(columns).join(", ");
                    statements += &format!("CREATE TABLE {table} ({columns}{end};");
                }
            }
        }
        self.client.batch_execute(&statements).await.map_err(failed)
    }

    /// The saved cursor, if the tables still hold what it stands for. Otherwise a replay makes them right.
    async fn load_cursor(&self) -> Result<Option<String>, Error> {
        let query = format!(
            "INSERT INTO {} AS saved (files) VALUES ({FILES})
             ON CONFLICT (only_row) DO UPDATE SET
                 files = excluded.files,
                 cursor = CASE saved.files WHEN excluded.files THEN saved.cursor END,
                 caught_up_at = CASE saved.files WHEN excluded.files THEN saved.caught_up_at END
             RETURNING cursor",
            self.names.cursor
        );
        let mirrored = self.names.mirrored();
        self.client.query_typed_one(&query, &[(&mirrored, Type::TEXT_ARRAY)]).await?.try_get(0)
    }
}

impl Names {
    /// The tables that equal the cluster.
    fn mirrored(&self) -> Vec<&str> {
        [Some(self.counts.as_str()), self.likes.as_deref()].into_iter().flatten().collect()
    }
}

/// Takes an advisory lock for the name of a table, until the connection ends.
async fn lock(client: &Client, table: &str) -> Result<(), Error> {
    let hash = digest(&SHA256, table.as_bytes());
    let key = i64::from_be_bytes(*hash.as_ref().first_chunk().expect("the hash has 32 bytes"));
    let parameters = [(&key as _, Type::INT8)];
    let mut is_first = true;
    while !client
        .query_typed_one("SELECT pg_try_advisory_lock($1)", &parameters)
        .await?
        .get::<_, bool>(0)
    {
        if std::mem::take(&mut is_first) {
            note(&format!("another mirror uses {table}; waiting to take over"));
        }
        tokio::time::sleep(LOCK_INTERVAL).await;
    }
    Ok(())
}

async fn find(client: &Client, table: &str, columns: &[(&str, &str)]) -> Result<Found, Error> {
    let query =
        "SELECT array_agg(attname::text) @> $2 FROM pg_attribute WHERE attrelid = to_regclass($1)";
    let columns = Vec::from_iter(columns.iter().map(|(name, _)| name));
    let parameters = [(&table as _, Type::TEXT), (&columns as _, Type::TEXT_ARRAY)];
    Ok(match client.query_typed_one(query, &parameters).await?.get(0) {
        None => Found::Nothing,
        Some(true) => Found::Own,
        Some(false) => Found::Foreign,
    })
}

/// Saves the cursor of a page, if the `previous` one is still saved and valid.
async fn advance(
    transaction: &Transaction<'_>,
    names: &Names,
    previous: Option<&str>,
    page: &Page,
) -> Result<bool, Error> {
    let update = format!(
        "UPDATE {} SET cursor = $3, caught_up_at = CASE WHEN $4 THEN now() ELSE caught_up_at END
         WHERE cursor IS NOT DISTINCT FROM $2 AND files = {FILES}",
        names.cursor
    );
    let (mirrored, has_caught_up) = (names.mirrored(), page.has_caught_up());
    let parameters = [
        (&mirrored as _, Type::TEXT_ARRAY),
        (&previous as _, Type::TEXT),
        (&page.next as _, Type::TEXT),
        (&has_caught_up as _, Type::BOOL),
    ];
    Ok(transaction.execute_typed(&update, &parameters).await? == 1)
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
///
/// The statement is not prepared, because a plan for a table that was empty would read all of it.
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
    transaction.execute_typed(statement, &parameters).await.map(|_| ())
}
