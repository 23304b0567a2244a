//! The command line of `likewise remove`, as typed.

use crate::NodeArgs;
use crate::reads::PeriodArgs;

/// `likewise remove`
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  likewise remove --user-prefix test-
  likewise remove --prefix blog/ --since 52h --until 50h --yes")]
pub struct RemoveArgs {
    /// Only the likes of posts whose ids begin with this text
    #[arg(long, value_name = "TEXT")]
    pub prefix: Option<String>,
    /// Only the likes of users whose ids begin with this text
    #[arg(long, value_name = "TEXT")]
    pub user_prefix: Option<String>,
    /// Only the likes of this kind, such as `bookmark`, or of a group of kinds such as `vote:` [default: all kinds]
    #[arg(long)]
    pub kind: Option<String>,
    /// The period.
    #[command(flatten)]
    pub period: PeriodArgs,
    /// Save the likes to a new file in the current folder, and remove them
    #[arg(long)]
    pub yes: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}
