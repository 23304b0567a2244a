//! The command line of the client commands, as typed.
//!
//! This code runs once, at the start, and is slow to optimize. As a crate of its own, it can stay unoptimized. The crate
//! is a part of the `likewise` binary, and its Rust names can change with every release.

use std::path::PathBuf;

use clap::Subcommand;
use clap::builder::{NonEmptyStringValueParser, PossibleValuesParser};
use likewise_api::check::names::Name;

pub mod backup;
pub mod consumers;
pub mod import;
pub mod merge;
pub mod moment;
pub mod port_variable;
pub mod reads;
pub mod remove;
pub mod shards;
pub mod undo;

use backup::{BackupArgs, RestoreArgs};
use consumers::{ChangesArgs, MirrorArgs};
use import::ImportArgs;
use merge::MergeArgs;
use reads::{
    CountArgs, HistoryArgs, LikesArgs, ReceivedArgs, TopArgs, TotalArgs, UsersArgs, WatchArgs,
};
use remove::RemoveArgs;
use shards::ShardCommand;
use undo::UndoCommand;

/// The commands that talk to a node.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Like a post as a user
    ///
    /// Posts and users are ids that you choose. You don't have to create them first.
    Like(WriteArgs),
    /// Remove a user's like from a post
    Unlike(WriteArgs),
    /// Show how many likes posts have
    Count(CountArgs),
    /// List the users who like a post
    Users(UsersArgs),
    /// List the posts that a user likes, newest like first
    Likes(LikesArgs),
    /// List the likes of all posts with an id prefix, such as one author's posts
    Received(ReceivedArgs),
    /// Count the likes of all posts with an id prefix, such as one author's posts
    Total(TotalArgs),
    /// Show how many likes a post got each day, hour or week
    History(HistoryArgs),
    /// Delete a post: remove its likes, and refuse new ones
    Delete(DeleteArgs),
    /// Erase a user: remove the user's likes and id, and refuse new likes
    Erase(EraseArgs),
    /// Remove the likes that match all given conditions, such as those of test users, or all old likes
    ///
    /// Without --yes, the command only counts the matching likes, and shows examples. A new like that a user gives after
    /// the selection stays. Each removed like becomes an unlike, which frees no memory and keeps the ids. If the node requires
    /// a token, the token needs the permission `admin`.
    Remove(RemoveArgs),
    /// Move the likes of a post or a user to another id, or rename many ids at once
    ///
    /// Kinds and times stay, and a user counts once. Of two votes, the later one stays. The old id stays open, so run the
    /// command again to move late clicks, or to finish an interrupted merge.
    Merge(MergeArgs),
    /// Show a live view of the nodes, the request rates and the most liked posts
    ///
    /// If the output is not a terminal, the command prints the most liked posts once.
    Top(TopArgs),
    /// Print likes and unlikes as they happen
    Watch(WatchArgs),
    /// Print every change as a line of JSON, and continue where the last run stopped
    Changes(ChangesArgs),
    /// Copy counts and likes to PostgreSQL tables, and keep the tables current
    Mirror(MirrorArgs),
    /// Import likes from a file: CSV, JSON, or one from `export`
    Import(ImportArgs),
    /// Export all likes to a file, with one JSON object per line
    Export(ExportArgs),
    /// Save all likes to a compact file with checksums; --follow also saves later changes
    Backup(BackupArgs),
    /// Merge a backup into a cluster; each like keeps its higher version, so it is safe to repeat
    Restore(RestoreArgs),
    /// Undo a wrong import, deletions or unlikes with a continuous backup, and keep later changes
    #[command(subcommand)]
    Undo(UndoCommand),
    /// Measure the throughput and latency of a node without real likes, by liking posts named `bench-…`
    Bench(BenchArgs),
    /// Check whether a node or a cluster is set up safely, and say what to fix
    ///
    /// The command asks one node, which answers for the whole cluster. It exits with code 0 if there are no findings, with
    /// code 1 if there are any, and with code 3 if it can't reach the node. If the node requires a token, the token needs the
    /// permission `admin`.
    Check(CheckArgs),
    /// Check whether a node is ready for requests, and exit with code 0 if it is
    Health(NodeArgs),
    /// List the nodes of a cluster, and show whether they are up and in sync
    Members(ListArgs),
    /// Stop the node at --url cleanly, after it has sent its last changes to its peers
    ///
    /// The command fails if no peer has confirmed these changes, unless all peers have left. The node stops in any case.
    Leave(NodeArgs),
    /// Remove a stopped node that won't return from the cluster's list of members
    Forget(ForgetArgs),
    /// List, add or remove shards, which divide the posts between groups of nodes
    #[command(subcommand)]
    Shard(ShardCommand),
}

/// How to connect to the node.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Connection")]
pub struct NodeArgs {
    /// URL of the node. Except for `health` and `leave`, you can give several URLs separated by commas. The command
    /// then tries the next node when one is unavailable
    #[arg(long, env = "LIKEWISE_URL", default_value = "http://127.0.0.1:8080")]
    pub url: String,
    /// File with the CA certificates (PEM) to trust for an https:// URL. By default, the command trusts the public CAs
    #[arg(long, env = "LIKEWISE_CA_FILE", value_name = "FILE")]
    pub ca_file: Option<PathBuf>,
    /// File with a token from `likewise token`, if the node requires one. You can also set LIKEWISE_TOKEN to the token
    /// itself
    #[arg(long, env = "LIKEWISE_TOKEN_FILE", value_name = "FILE")]
    pub token_file: Option<PathBuf>,
}

/// The consistency of a request.
#[derive(Clone, Debug, clap::Args)]
pub struct ConsistencyArgs {
    /// Consistency level: `local` reads only the node's own likes. `quorum` (for single likes) and `linearizable` (also for counts and
    /// lists) wait for a majority of the nodes in `serve --voters`. The default is the node's own setting
    #[arg(long, value_name = "LEVEL")]
    pub consistency: Option<String>,
    /// How long a `quorum` or `linearizable` request waits for that majority, such as 500ms or 2s
    #[arg(long, value_name = "TIME")]
    pub timeout: Option<String>,
}

/// `likewise like` and `likewise unlike`
#[derive(Debug, clap::Args)]
pub struct WriteArgs {
    /// Id of the post
    pub post: String,
    /// Id of the user
    pub user: String,
    /// Version of the like from the last response, or 0 for the first like. With this version, a late retry of the
    /// command can't undo a newer like or unlike
    #[arg(long, value_name = "VERSION")]
    pub seen: Option<u64>,
    /// Kind of the like, such as `bookmark` or `vote:up`
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print the node's answer as JSON
    #[arg(long)]
    pub json: bool,
    /// The consistency.
    #[command(flatten)]
    pub consistency: ConsistencyArgs,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise delete`
#[derive(Debug, clap::Args)]
pub struct DeleteArgs {
    /// Id of the post
    pub post: String,
    /// Clear the post instead of deleting it: remove its likes of one kind, and keep accepting new likes
    #[arg(long)]
    pub likes: bool,
    /// With --likes: the kind to remove, or a group of kinds such as `vote:` [default: like]
    #[arg(long, requires = "likes")]
    pub kind: Option<String>,
    /// Accept new likes for a deleted post again. Its earlier likes stay removed, unless you bring them back from a
    /// backup with `likewise restore --anew`
    #[arg(long, conflicts_with = "likes")]
    pub reopen: bool,
    /// Print the node's answer as JSON
    #[arg(long)]
    pub json: bool,
    /// The consistency.
    #[command(flatten)]
    pub consistency: ConsistencyArgs,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise erase`
#[derive(Debug, clap::Args)]
pub struct EraseArgs {
    /// Id of the user
    pub user: String,
    /// Clear the user instead of erasing the user: remove the user's likes of all kinds, and keep accepting new likes
    #[arg(long)]
    pub likes: bool,
    /// Let an erased user like posts again. The earlier likes stay removed
    #[arg(long, conflicts_with = "likes")]
    pub reopen: bool,
    /// Wait until no node has the user's id on its disk. That takes up to a day, or the time that `serve
    /// --erase-within` sets. If the user is reopened meanwhile, the command erases the user again
    #[arg(long, conflicts_with_all = ["likes", "reopen"])]
    pub wait: bool,
    /// Print the node's answer as JSON
    #[arg(long)]
    pub json: bool,
    /// The consistency.
    #[command(flatten)]
    pub consistency: ConsistencyArgs,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise export`
#[derive(Debug, clap::Args)]
pub struct ExportArgs {
    /// The file to write, or `-` for standard output
    pub file: PathBuf,
    /// Only the likes and unlikes of this user
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    pub user: Option<String>,
    /// Only the likes and unlikes of posts whose ids begin with this text
    #[arg(long, value_name = "TEXT", value_parser = NonEmptyStringValueParser::new())]
    pub prefix: Option<String>,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise bench`
#[derive(Debug, clap::Args)]
pub struct BenchArgs {
    /// Number of concurrent connections
    #[arg(long, default_value_t = 64, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub connections: u32,
    /// How many seconds to measure each type of request
    #[arg(long, default_value_t = 5, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..=3_600))]
    pub seconds: u32,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise members` and `likewise shard list`
#[derive(Debug, clap::Args)]
pub struct ListArgs {
    /// Print the node's answer as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise check`
#[derive(Debug, clap::Args)]
pub struct CheckArgs {
    /// Name of a finding that you have decided to live with, such as `no-backup`. The command still shows the finding, but
    /// does not fail because of it. Repeat the flag, or separate several names by commas
    #[arg(long, value_name = "NAME", value_delimiter = ',', hide_possible_values = true, value_parser = finding_names())]
    pub accept: Vec<String>,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

fn finding_names() -> PossibleValuesParser {
    PossibleValuesParser::new(Name::ALL.iter().map(|name| name.as_str()))
}

/// `likewise forget`
#[derive(Debug, clap::Args)]
pub struct ForgetArgs {
    /// Name of the node, as `likewise members` shows it. If two nodes have that name, give the id of the node
    pub name: String,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}
