//! The command line of `backup` and `restore`, as typed.

use std::path::PathBuf;

use super::NodeArgs;

/// `likewise backup`
#[derive(Debug, clap::Args)]
pub struct BackupArgs {
    /// The file, or `-` for standard output
    pub file: PathBuf,
    /// Overwrite an existing file
    #[arg(long)]
    pub force: bool,
    /// Print a summary of the backup as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise restore`
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("whose").args(["post", "user"]).multiple(true).requires("anew"))]
pub struct RestoreArgs {
    /// The file; with --check, `-` reads standard input
    pub file: PathBuf,
    /// Only verify the file and summarize it, without a node
    #[arg(long)]
    pub check: bool,
    /// Undo a clear or a deletion: give the likes of --post or --user again, and restore nothing else
    #[arg(long, requires = "whose", conflicts_with = "check")]
    pub anew: bool,
    /// With --anew: a post to bring back, which is reopened if it is deleted; may be repeated
    #[arg(long)]
    pub post: Vec<String>,
    /// With --anew: a user whose likes to bring back, who must not be erased any more; may be repeated
    #[arg(long)]
    pub user: Vec<String>,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}
