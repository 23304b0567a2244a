//! The command line of `likewise import`.

use std::path::PathBuf;

use likewise_import::reading::Reading;

use super::NodeArgs;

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
    #[arg(long, conflicts_with_all = ["anew", "again"])]
    pub verify: bool,
    /// Like --anew, but also undo the unlikes and changed votes of users. Use a file that you have just exported
    #[arg(long, conflicts_with = "anew")]
    pub again: bool,
    /// Also import likes that a clear or a deletion has removed. Reopen deleted posts and erased users first
    #[arg(long)]
    pub anew: bool,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

const COLUMNS: &str = "A COLUMN is a name, a number from 1, or a path in JSON such as subject.uri.\n\
    --post, --user, --kind and --at also take a template, '{type}/{id}', or one text for all rows, '=TEXT'.";
