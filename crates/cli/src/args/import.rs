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
    /// The file, or `-` for standard input: a table or JSON; also compressed by gzip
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
    /// Also give likes again that were removed, switched or cleared in Likewise; use a fresh file
    #[arg(long, conflicts_with = "anew")]
    pub again: bool,
    /// Give likes again that a clear or a deletion has removed; posts and users must not be deleted any more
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
