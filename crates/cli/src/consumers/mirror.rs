//! `likewise mirror`: keeps tables of PostgreSQL equal to the cluster.
//!
//! Each page is applied in one transaction with its cursor, so the tables are the only state. After any failure of the
//! database, a new *session* connects, takes the lease and continues from the saved cursor.

use std::sync::Arc;
use std::time::{Duration, Instant};

use likewise_args::consumers::MirrorArgs;
use parking_lot::Mutex;
use tokio::task::JoinHandle;

use crate::client::failover::Backoff;
use crate::client::retries::Retries;
use crate::consumers::feed::{Feed, FetchedPage, Position};
use crate::consumers::mirror::batch::{Batch, Charset};
use crate::consumers::mirror::database::Database;
use crate::consumers::mirror::failure::Nature;
use crate::consumers::mirror::progress::Progress;
use crate::consumers::mirror::settings::Settings;
use crate::consumers::mirror::tables::Tables;
use crate::error::ClientError;
use crate::error::consumer::{ConsumerError, of_saved_cursor};
use crate::output::note;
use crate::signals;

mod address;
mod service_file;
mod settings;
mod password_file;
mod tls;
mod failure;
mod database;
mod transaction;
mod lease;
mod batch;
mod user_index;
mod policies;
mod tables;
mod progress;

/// The least time between two commits that only save the cursor. Such commits keep the cursor from expiring, renew the
/// lease, tell monitoring that the mirror is alive, and notice changed tables and lost connections.
const IDLE_COMMIT_INTERVAL: Duration = Duration::from_secs(9);

/// How long a mirror that ends tries to release its lease. If that fails, the lease runs out.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(2);

/// What outlasts a session.
struct Mirror<'a> {
    args: &'a MirrorArgs,
    database: Database,
    /// The name of this process in the lease.
    holder: String,
    /// The tables of the present session, once it has the lease.
    tables: Option<Tables>,
    /// Each session has its own feed, because the request of a failed session may still wait for a change.
    feed: Arc<Mutex<Feed>>,
    retries: Retries,
    progress: Progress,
}

/// Runs until a signal stops it, or with `--once` until the tables have caught up.
pub(crate) fn run(args: &MirrorArgs) -> Result<(), ClientError> {
    if args.feed.nodes.url.split(',').any(|url| url.trim().starts_with("postgres")) {
        // The usual error would show the address with its password.
        let problem = "--url names the nodes; give the address of the database without a flag";
        return Err(ConsumerError::Settings(problem.to_owned()).into());
    }
    let variable = |name: &str| std::env::var(name).ok();
    settings::warnings(variable).iter().for_each(|warning| note(warning));
    let settings = Settings::read(args.database.as_deref(), variable);
    let mut mirror = Mirror {
        args,
        database: settings.and_then(Database::of).map_err(ConsumerError::Settings)?,
        holder: format!("{:x}", lease::random_number()),
        tables: None,
        feed: feed_of(args)?,
        retries: Retries::new(!args.once),
        progress: Progress::new(Instant::now()),
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(ClientError::file("start the runtime"))?;
    let ended = runtime.block_on(async {
        if args.once {
            return mirror.run().await;
        }
        let stopped = signals::shutdown().map_err(ClientError::file("handle signals"))?;
        tokio::select! {
            ended = mirror.run() => ended,
            () = stopped => Ok(()),
        }
    });
    if let Some(tables) = &mut mirror.tables {
        let _ = runtime
            .block_on(async { tokio::time::timeout(RELEASE_TIMEOUT, tables.release()).await });
    }
    // A request to a node may still be waiting.
    runtime.shutdown_background();
    ended
}

fn feed_of(args: &MirrorArgs) -> Result<Arc<Mutex<Feed>>, ClientError> {
    Ok(Arc::new(Mutex::new(Feed::of(&args.feed, !args.rows, !args.once)?)))
}

impl Mirror<'_> {
    async fn run(&mut self) -> Result<(), ClientError> {
        loop {
            let Err(error) = self.session().await else { return Ok(()) };
            let ClientError::Consumer(ConsumerError::Database {
                target,
                problem,
                is_transient: true,
                ..
            }) = &error
            else {
                return Err(error);
            };
            let wait = self.retries.fail(&format!("PostgreSQL at {target}: {problem}"));
            let wait = wait.ok_or(error)?;
            self.tables = None;
            tokio::time::sleep(wait).await;
            self.feed = feed_of(self.args)?;
        }
    }

    async fn session(&mut self) -> Result<(), ClientError> {
        let tables = Tables::open(&self.database, self.args, &self.holder).await?;
        let tables = self.tables.insert(tables);
        let mut fetching = fetch(&self.feed, Position::at(tables.cursor.clone()), tables.charset);
        let mut committed: Option<Instant> = None;
        loop {
            tables.index_users().await;
            let fetched = fetching.await.expect("a panic aborts the process");
            let (page, batch) = fetched.map_err(|error| {
                let table = &tables.lease.table;
                let remedy = format!("run `DELETE FROM {table}` to replace what the tables hold");
                of_saved_cursor(error, table, &remedy)
            })?;
            // The node prepares the next page while the database works.
            fetching = fetch(&self.feed, page.end(), tables.charset);
            let is_last = self.args.once && page.has_caught_up();
            let is_due = committed.is_none_or(|time| time.elapsed() >= IDLE_COMMIT_INTERVAL);
            if batch.items > 0 || is_due || is_last {
                // The transactions of the application end sooner or later, so even `--once` waits without a limit.
                let mut conflicts = Backoff::default();
                while let Err(failure) = tables.commit(&batch, &page).await {
                    if failure.nature != Nature::Conflict {
                        return Err(self.database.error(failure).into());
                    }
                    let problem = failure.problem;
                    let wait = conflicts.next_wait();
                    note(&format!(
                        "giving way to another transaction: {problem}; retrying in {wait:?}"
                    ));
                    tokio::time::sleep(wait).await;
                }
                committed = Some(Instant::now());
                if batch.items > 0 || page.has_caught_up() {
                    self.retries.succeed();
                }
            }
            if let Some(line) = self.progress.add(&page, batch.items, Instant::now()) {
                note(&line);
            }
            if is_last {
                return Ok(());
            }
        }
    }
}

/// Fetches and converts a page on another thread.
fn fetch(
    feed: &Arc<Mutex<Feed>>,
    position: Position,
    charset: Charset,
) -> JoinHandle<Result<(FetchedPage, Batch), ClientError>> {
    let feed = Arc::clone(feed);
    tokio::task::spawn_blocking(move || {
        let page = feed.lock().fetch(&position)?;
        let batch = Batch::of(&page, charset)?;
        Ok((page, batch))
    })
}
