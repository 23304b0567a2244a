//! The command line of `likewise merge`.

use std::path::PathBuf;

use likewise_import::merge::pairs::PairsReading;

use crate::NodeArgs;

/// `likewise merge`
#[derive(Debug, clap::Args)]
pub struct MergeArgs {
    /// Whether the ids are those of posts or of users
    #[arg(value_name = "post|user", hide_possible_values = true)]
    pub side: Side,
    /// Id that gives up its likes, or its address with --page
    #[arg(required_unless_present_any = ["file", "site"])]
    pub old: Option<String>,
    /// Id that gets the likes, or its address with --page
    #[arg(required_unless_present_any = ["file", "site"])]
    pub new: Option<String>,
    /// CSV file with an old and a new id in each row, or `-` for standard input. With the header `old,new`, the file can
    /// have further columns
    #[arg(long, value_name = "FILE", conflicts_with_all = ["old", "new"])]
    pub file: Option<PathBuf>,
    /// Take addresses of pages in place of ids, and give them the ids that `<like-button page="PREFIX">` uses
    ///
    /// An address is a path that begins with a slash, or a whole URL. The file then has only these two columns.
    #[arg(long, value_name = "PREFIX", conflicts_with = "ids")]
    pub page: Option<String>,
    /// With --page: ask this site, such as https://example.com, where each liked page has moved. This follows redirects,
    /// meta refreshes and canonical links, and needs the permission `write`
    #[arg(long, value_name = "URL", requires = "page", conflicts_with_all = ["old", "new", "file"])]
    pub site: Option<String>,
    /// Check the ids, list how many likes each old id has, and write nothing
    #[arg(long)]
    pub dry_run: bool,
    /// How to read the file.
    #[command(flatten)]
    pub reading: PairsReading,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// Which of the two ids of a like a merge replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Side {
    /// The ids are those of posts
    Post,
    /// The ids are those of users
    User,
}

impl Side {
    /// The word for messages.
    #[must_use]
    pub const fn noun(self) -> &'static str {
        match self {
            Self::Post => "post",
            Self::User => "user",
        }
    }
}
