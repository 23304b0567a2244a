//! The command line of the client commands, as typed.

use std::path::PathBuf;

use clap::Subcommand;

pub mod backup;
pub mod consumers;
pub mod import;
pub mod reads;
pub mod shards;

use backup::{BackupArgs, RestoreArgs};
use consumers::{ChangesArgs, MirrorArgs};
use import::ImportArgs;
use reads::{
    CountArgs, HistoryArgs, LikesArgs, ReceivedArgs, TopArgs, TotalArgs, UsersArgs, WatchArgs,
};
use shards::ShardCommand;

/// The commands that talk to a node.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Like a post
    Like(WriteArgs),
    /// Remove a like
    Unlike(WriteArgs),
    /// Show how many likes posts have
    Count(CountArgs),
    /// List the users who like a post
    Users(UsersArgs),
    /// List the posts that a user likes, the newest like first
    Likes(LikesArgs),
    /// List the likes that the posts with a prefix have received, the newest first
    Received(ReceivedArgs),
    /// Add up the likes of the posts with a prefix, such as those of an author
    Total(TotalArgs),
    /// Show how many likes a post got in each day, or in other steps
    History(HistoryArgs),
    /// Delete a post with its likes; later likes are refused
    Delete(DeleteArgs),
    /// Erase a user with all likes; later likes are refused
    Erase(EraseArgs),
    /// Show members, rates and the most liked posts live; print a list of posts when not in a terminal
    Top(TopArgs),
    /// Print likes and unlikes as they happen
    Watch(WatchArgs),
    /// Print every change as a line of JSON, and continue where the last run stopped
    Changes(ChangesArgs),
    /// Keep tables of counts and likes in PostgreSQL equal to the cluster
    Mirror(MirrorArgs),
    /// Import likes from a file: CSV, JSON, or one from `export`
    Import(ImportArgs),
    /// Export all likes to an NDJSON file
    Export(ExportArgs),
    /// Save all likes to a compact file with checksums, or with --follow every change as well
    Backup(BackupArgs),
    /// Merge a backup into a cluster; it never undoes newer changes and is safe to repeat
    Restore(RestoreArgs),
    /// Measure the throughput and latency of a node; writes likes to posts named `bench-…`
    Bench(BenchArgs),
    /// Check whether a node is ready; the exit code is 0 if it is
    Health(NodeArgs),
    /// Show the members of a cluster and their states
    Members(MembersArgs),
    /// Make a node leave its cluster cleanly, and stop it
    Leave(NodeArgs),
    /// Remove a member that is down or has left, and will not come back
    Forget(ForgetArgs),
    /// List, open or close shards, while clients go on
    #[command(subcommand)]
    Shard(ShardCommand),
}

/// How to connect to the node.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Connection")]
pub struct NodeArgs {
    /// URL of the node, or of several nodes separated by commas: if one is down or refuses a request for now, the next one
    /// is asked
    #[arg(long, env = "LIKEWISE_URL", default_value = "http://127.0.0.1:8080")]
    pub url: String,
    /// File with the CA certificates (PEM) to trust for an https:// node; public CAs unless set
    #[arg(long, env = "LIKEWISE_CA_FILE", value_name = "FILE")]
    pub ca_file: Option<PathBuf>,
    /// File with the client token; alternatively, set LIKEWISE_TOKEN to the token itself
    #[arg(long, env = "LIKEWISE_TOKEN_FILE", value_name = "FILE")]
    pub token_file: Option<PathBuf>,
}

/// The consistency of a request.
#[derive(Clone, Debug, clap::Args)]
pub struct ConsistencyArgs {
    /// Consistency: local (this node), quorum (a majority of the voters, for one like) or linearizable (a majority,
    /// for whole posts); the node's default unless set
    #[arg(long, value_name = "LEVEL")]
    pub consistency: Option<String>,
    /// How long to wait for the voters, such as 500ms or 2s
    #[arg(long, value_name = "TIME")]
    pub timeout: Option<String>,
}

/// `likewise like` and `likewise unlike`
#[derive(Debug, clap::Args)]
pub struct WriteArgs {
    /// The post
    pub post: String,
    /// The user
    pub user: String,
    /// Version of the like that you last saw; makes it safe to repeat the command at any time
    #[arg(long, value_name = "VERSION")]
    pub seen: Option<u64>,
    /// Kind of the like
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
    /// The post
    pub post: String,
    /// Only remove the likes of one kind; the post takes new ones at once
    #[arg(long)]
    pub likes: bool,
    /// With --likes: the kind or group to remove [default: like]
    #[arg(long, requires = "likes")]
    pub kind: Option<String>,
    /// Take likes again, after the post was deleted; `likewise restore --anew` also brings its likes back
    #[arg(long, alias = "undo", conflicts_with = "likes")]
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
    /// The user
    pub user: String,
    /// Only remove the likes, of all kinds; the user can like posts again at once
    #[arg(long)]
    pub likes: bool,
    /// Let the user like posts again, after an erasure; the earlier likes stay removed
    #[arg(long, alias = "undo", conflicts_with = "likes")]
    pub reopen: bool,
    /// Wait until no member has the id on its disk, which takes up to a day (--erase-within of the nodes); erases
    /// the user again if a reopening arrives meanwhile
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
    /// The file, or `-` for standard output
    pub file: PathBuf,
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
    /// Duration in seconds for each kind of request
    #[arg(long, default_value_t = 5, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..=3_600))]
    pub seconds: u32,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise members`
#[derive(Debug, clap::Args)]
pub struct MembersArgs {
    /// Print the node's answer as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise forget`
#[derive(Debug, clap::Args)]
pub struct ForgetArgs {
    /// Name of the member, or its id if the name is not unique
    pub name: String,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}
