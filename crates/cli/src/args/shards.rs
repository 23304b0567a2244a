//! The arguments of `likewise shard`.

use clap::Subcommand;

use super::NodeArgs;

/// `likewise shard`
#[derive(Debug, Subcommand)]
pub enum ShardCommand {
    /// Show the shards, what their nodes hold, and what moves
    List(ListArgs),
    /// Give a shard its share of the posts; start its nodes first, with `serve --shard NAME --join …`
    Open(OpenArgs),
    /// Move the posts of a shard to the others; stop its nodes when that is over
    Close(ChangeArgs),
    /// Fail if any shard but these has posts or is to get any; run it before you remove nodes
    Check(CheckArgs),
}

/// `likewise shard check`
#[derive(Debug, clap::Args)]
pub struct CheckArgs {
    /// Names of the shards that stay
    #[arg(required = true, value_delimiter = ',')]
    pub names: Vec<String>,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise shard list`
#[derive(Debug, clap::Args)]
pub struct ListArgs {
    /// Print the answer of the node as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise shard open`
#[derive(Debug, clap::Args)]
pub struct OpenArgs {
    /// Nodes of the shard that must have a post before other shards drop it [default: 2, or 1 if it has one node]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    pub copies: Option<u8>,
    /// The shard, and how to open it.
    #[command(flatten)]
    pub change: ChangeArgs,
}

/// `likewise shard close`, and the same for `open`
#[derive(Debug, clap::Args)]
pub struct ChangeArgs {
    /// Name of the shard
    pub name: String,
    /// Wait until the posts have moved, and the old nodes have dropped them
    #[arg(long)]
    pub wait: bool,
    /// Change nothing; show what would move, and the memory of each node afterwards
    #[arg(long, conflicts_with = "wait")]
    pub dry_run: bool,
    /// Go ahead even if the estimate says that a node would then refuse new likes
    #[arg(long)]
    pub ignore_memory: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}
