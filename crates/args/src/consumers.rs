//! The command lines of the consumers, as typed.

use std::path::PathBuf;
use std::time::Duration;

use crate::NodeArgs;

/// The longest name of a schema or a table, in bytes. PostgreSQL would cut a longer one short.
const NAME_BYTES_MAX: usize = 63;

/// The longest prefix, in bytes. It leaves room for the longest name of a table.
const PREFIX_BYTES_MAX: usize = NAME_BYTES_MAX - "counts".len();

/// `likewise changes`
#[derive(Debug, clap::Args)]
pub struct ChangesArgs {
    /// File that stores the position in the change feed. If the file does not exist yet, the output begins with all existing likes
    #[arg(long, value_name = "FILE")]
    pub cursor_file: Option<PathBuf>,
    /// Wait for further changes, instead of ending when all are printed
    #[arg(long, short)]
    pub follow: bool,
    /// Skip the existing likes, unless the cursor file already has a position
    #[arg(long)]
    pub from_now: bool,
    /// Print only the changes of counts. Pass this flag in the run that creates the cursor file. Later runs with that file can't change the setting
    #[arg(long, value_name = "ITEMS")]
    pub only: Option<Only>,
    /// The feed.
    #[command(flatten)]
    pub feed: FeedArgs,
}

/// A part of the feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Only {
    /// Counts and sweeps
    Counts,
}

/// `likewise mirror`
#[derive(clap::Args)]
pub struct MirrorArgs {
    /// Database URL, such as `postgres://user@host/name?sslmode=verify-full`. Missing parts come from PGHOST, PGPASSWORD and the other variables of psql
    #[arg(env = "LIKEWISE_MIRROR_DATABASE", hide_env_values = true)]
    pub database: Option<String>,
    /// Also keep a table with a row for each like
    #[arg(long)]
    pub rows: bool,
    /// Exit as soon as the tables are up to date
    #[arg(long)]
    pub once: bool,
    /// Schema of the tables. The default is the first schema in the search path
    #[arg(long, value_name = "NAME", value_parser = name::<NAME_BYTES_MAX>)]
    pub schema: Option<String>,
    /// Prefix for the table names `counts`, `likes` and `cursor`
    #[arg(long, value_name = "TEXT", default_value = "likewise_", value_parser = name::<PREFIX_BYTES_MAX>)]
    pub prefix: String,
    /// The feed.
    #[command(flatten)]
    pub feed: FeedArgs,
}

/// Where and how to read the feed.
#[derive(Debug, clap::Args)]
pub struct FeedArgs {
    /// How long to wait for a node that is down, before reading all its likes again from another node
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = humantime::parse_duration)]
    pub patience: Duration,
    /// The nodes.
    #[command(flatten)]
    pub nodes: NodeArgs,
}

/// Shows no field, because the address may contain a password.
impl std::fmt::Debug for MirrorArgs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("MirrorArgs").finish_non_exhaustive()
    }
}

fn name<const BYTES_MAX: usize>(text: &str) -> Result<String, String> {
    match (1..=BYTES_MAX).contains(&text.len()) {
        true => Ok(text.to_owned()),
        false => Err(format!("use 1 to {BYTES_MAX} bytes")),
    }
}
