//! The arguments of `likewise shard`.

use clap::Subcommand;

use crate::{ListArgs, NodeArgs};

/// `likewise shard`
#[derive(Debug, Subcommand)]
pub enum ShardCommand {
    /// List the shards, the amount of data on their nodes, and the moves in progress
    List(ListArgs),
    /// Add a shard: move a share of the posts to it
    ///
    /// Start the nodes of the new shard first, with `likewise serve --shard NAME --join ADDRESS`. The cluster keeps
    /// serving requests during the move.
    Open(OpenArgs),
    /// Remove a shard: move its posts to the other shards
    ///
    /// Stop the nodes of the shard only after the move has ended. The cluster keeps serving requests during the move.
    Close(ChangeArgs),
    /// Check that the cluster uses only the named shards, before you remove other nodes
    ///
    /// The command fails if any other shard has posts, or is about to receive posts.
    Check(CheckArgs),
}

/// `likewise shard check`
#[derive(Debug, clap::Args)]
pub struct CheckArgs {
    /// Names of the shards that you want to keep
    #[arg(required = true, value_delimiter = ',')]
    pub names: Vec<String>,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise shard open`
#[derive(Debug, clap::Args)]
pub struct OpenArgs {
    /// How many nodes of this shard must have a post before the other shards delete their copies of the post [default:
    /// 2, or 1 if the shard has one node]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    pub copies: Option<u8>,
    /// Let a shard whose voters have all lost their data begin without its likes. Restore a backup afterwards
    #[arg(long, conflicts_with = "copies")]
    pub empty: bool,
    /// The shard, and how to open it.
    #[command(flatten)]
    pub change: ChangeArgs,
}

/// `likewise shard close`, and the same for `open`
#[derive(Debug, clap::Args)]
pub struct ChangeArgs {
    /// Name of the shard
    pub name: String,
    /// Wait until the posts have moved, and the old nodes have deleted their copies
    #[arg(long)]
    pub wait: bool,
    /// Change nothing, but show how much would move, and how much memory each node would then use
    #[arg(long, conflicts_with = "wait")]
    pub dry_run: bool,
    /// Move the posts even if a node is estimated to run out of memory for new likes
    #[arg(long)]
    pub ignore_memory: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}
