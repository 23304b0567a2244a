//! The command line of `likewise undo`, as typed.

use std::path::PathBuf;

use jiff::Timestamp;
use likewise_import::reading::Reading;

use crate::NodeArgs;
use crate::backup::cluster_id;
use crate::moment::instant;

/// `likewise undo`
#[derive(Debug, clap::Subcommand)]
pub enum UndoCommand {
    /// Undo the import of a file: remove its likes, and bring back the likes and votes that it replaced
    ///
    /// Pass the same flags for columns as you did to `likewise import`. Real clicks of the period that match a row of the
    /// file are undone too.
    Import {
        /// The file that was imported, or `-` for standard input
        file: PathBuf,
        /// How to read the file.
        #[command(flatten)]
        reading: Box<Reading>,
        /// The backup, the period and the node.
        #[command(flatten)]
        args: UndoArgs,
    },
    /// Undo all deletions and clears of posts in a period: reopen the posts, and bring back their likes
    Deletions(UndoArgs),
    /// Undo all unlikes of one post in a period, including the unlikes that users sent themselves
    Unlikes {
        /// The post
        post: String,
        /// The backup, the period and the node.
        #[command(flatten)]
        args: UndoArgs,
    },
}

// The flags that all forms of `likewise undo` share.
#[expect(missing_docs, reason = "clap would show the comment as the help of the command")]
#[derive(Debug, clap::Args)]
pub struct UndoArgs {
    /// The folder or the s3:// address that `likewise serve --backup` or `likewise backup --follow` writes to
    #[arg(long, value_name = "TARGET")]
    pub backup: PathBuf,
    /// A time just before the mistake, such as 2026-03-01T12:00:00Z or 6h (ago)
    #[arg(long, value_name = "TIME", value_parser = instant)]
    pub since: Timestamp,
    /// A time just after the mistake. Likes that have changed since then stay as they are
    #[arg(long, value_name = "TIME", value_parser = instant)]
    pub until: Timestamp,
    /// List the changes, and write nothing
    #[arg(long)]
    pub dry_run: bool,
    /// Id of the cluster whose backup to use, if several clusters wrote to the target at the same time
    #[arg(long, value_name = "ID", value_parser = cluster_id)]
    pub cluster_id: Option<u64>,
    /// Print only the totals, as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}
