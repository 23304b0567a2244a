//! The command line of `backup` and `restore`, as typed.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;

use crate::NodeArgs;
use crate::moment::{has_bare_m, instant};

/// `likewise backup`
#[derive(Debug, clap::Args)]
pub struct BackupArgs {
    /// The file, s3://bucket/key, or `-` for standard output; with --follow, a folder or s3://bucket/prefix
    pub file: PathBuf,
    /// Overwrite an existing file. If the cluster lacks likes of that file, the file is kept under another name
    #[arg(long)]
    pub force: bool,
    /// Print a summary of the backup as JSON
    #[arg(long)]
    pub json: bool,
    /// Write a full backup, then keep running and save each later change. You can give --url several nodes, separated by commas
    #[arg(long, conflicts_with_all = ["force", "json"])]
    pub follow: bool,
    /// The settings of `--follow`.
    #[command(flatten)]
    pub settings: FollowArgs,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise backup --follow`
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "With --follow")]
pub struct FollowArgs {
    /// How often to save the changes
    #[arg(long, requires = "follow", default_value = "5s", value_name = "TIME", value_parser = duration)]
    pub interval: Duration,
    /// How often to begin a new full backup
    #[arg(long, requires = "follow", default_value = "1d", value_name = "TIME", value_parser = duration)]
    pub full_every: Duration,
    /// How far back a restore can go; older backups are deleted
    #[arg(long, requires = "follow", default_value = "7d", value_name = "TIME", value_parser = time_to_keep)]
    pub keep: Duration,
    /// How long to wait for a node that is down, before copying all its likes again from another node
    #[arg(long, requires = "follow", default_value = "5s", value_name = "TIME", value_parser = duration)]
    pub patience: Duration,
    /// Serve /metrics for Prometheus at this address, such as 127.0.0.1:9294
    #[arg(long, requires = "follow", value_name = "ADDRESS")]
    pub metrics: Option<SocketAddr>,
}

/// `likewise restore`
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("whose").args(["post", "user"]).multiple(true).requires("anew"))]
pub struct RestoreArgs {
    /// The file, the folder of a continuous backup, or the s3:// address of either; with --check, `-` reads standard input
    pub file: PathBuf,
    /// Restore the state at this time, such as 2026-03-01T08:15:00Z or 10min (ago). This needs a continuous backup. Restore into an empty cluster, unless you undo a deletion with --anew
    #[arg(long, value_name = "TIME", value_parser = instant)]
    pub until: Option<Timestamp>,
    /// With --until: also bring back the users who were erased after that time. By default, they stay erased
    #[arg(long, requires = "until")]
    pub skip_erasures: bool,
    /// Restore all readable pieces of a damaged, unfinished or incomplete continuous backup, or a single piece, and name each gap. An earlier full backup fills gaps in the latest one. Erased users may come back
    #[arg(long, conflicts_with_all = ["until", "anew"])]
    pub skip_damaged: bool,
    /// Id of the cluster whose backup to restore. If several clusters wrote backups to this place at the same time, the command fails without this flag, and lists their ids
    #[arg(long, value_name = "ID", value_parser = cluster_id)]
    pub cluster_id: Option<u64>,
    /// Succeed without restoring if there is no backup yet; a damaged or unreadable backup is still an error
    #[arg(long)]
    pub if_exists: bool,
    /// Only verify the backup and summarize it, without a node
    #[arg(long)]
    pub check: bool,
    /// Undo a clear or a deletion: bring back only the likes of the posts or users named by --post or --user
    #[arg(long, requires = "whose", conflicts_with = "check")]
    pub anew: bool,
    /// With --anew: a post to bring back, which is reopened if it is deleted; may be repeated
    #[arg(long)]
    pub post: Vec<String>,
    /// With --anew: bring back the likes of this user. Reopen an erased user first. Can be repeated
    #[arg(long)]
    pub user: Vec<String>,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

fn duration(text: &str) -> Result<Duration, String> {
    let time = humantime::parse_duration(text).ok().filter(|time| time.as_millis() > 0);
    time.ok_or_else(|| "use a time of at least 1ms, such as 5s, 12h or 7d".to_owned())
}

fn time_to_keep(text: &str) -> Result<Duration, String> {
    refuse_bare_m(text)?;
    duration(text)
}

/// Checks a time for which backups are kept. An owner who writes `3m` for three months would lose all older backups.
///
/// # Errors
/// The remedy, if the time has the unit `m`.
pub fn refuse_bare_m(text: &str) -> Result<(), &'static str> {
    if has_bare_m(text) {
        return Err(
            "m could mean minutes or months; use 3min for three minutes, or 90d for three months",
        );
    }
    Ok(())
}

pub(crate) fn cluster_id(text: &str) -> Result<u64, String> {
    let id = u64::from_str_radix(text, 16);
    id.map_err(|_| {
        "use an id that `likewise restore --check` has listed, such as 9f2c41e07be05d90".to_owned()
    })
}
