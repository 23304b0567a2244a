//! The command line of `likewise import`.

use std::path::PathBuf;

use likewise_import::reading::Reading;

use crate::NodeArgs;

/// `likewise import`
///
/// It reads the whole file and prints its plan before it writes. Likes that users have removed since the export stay removed,
/// so an import can be repeated.
#[derive(Debug, clap::Args)]
#[command(after_help = COLUMNS)]
pub struct ImportArgs {
    /// The file (JSON, CSV or a similar format), or `-` for standard input. It may be compressed with gzip
    pub file: PathBuf,
    /// How to read the file.
    #[command(flatten)]
    pub reading: Reading,
    /// Print the plan, and write nothing
    #[arg(long, conflicts_with = "verify")]
    pub dry_run: bool,
    /// List the differences between the file and the cluster, and write nothing
    #[arg(long, conflicts_with = "again")]
    pub verify: bool,
    /// Import each like even if it was removed in Likewise, by an unlike, a changed vote, a clear or a deletion. This overrides what users did after the export, so use a fresh file. Reopen deleted posts and erased users first
    #[arg(long, conflicts_with = "anew")]
    pub again: bool,
    /// Also import likes that a clear or a deletion has removed. Reopen deleted posts and erased users first. With `--verify --json`, also print the fixes that bring such likes back
    #[arg(long)]
    pub anew: bool,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

const COLUMNS: &str = "A COLUMN is a name, a position (the first column is 1), or a JSON path such as subject.uri.\n\
    --post, --user, --kind and --at also accept a template that joins columns, such as '{type}/{id}'.\n\
    To give all rows the same constant value, write '=' before it, as in --kind '=bookmark'.";
