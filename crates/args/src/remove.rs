//! The command line of `likewise remove`, as typed.

use crate::NodeArgs;
use crate::moment::{Moment, has_bare_m};
use crate::reads::PeriodArgs;

/// `likewise remove`
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  likewise remove --user-prefix test-
  likewise remove --prefix blog/ --since 52h --until 50h --yes")]
#[command(mut_arg("since", |since| since.value_parser(clear_moment)))]
#[command(mut_arg("until", |until| until.value_parser(clear_moment)))]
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

/// Refuses the unit `m`. An owner who writes `--until 6m` for six months would remove nearly all likes.
fn clear_moment(text: &str) -> Result<Moment, String> {
    let moment = Moment::parse(text)?;
    if has_bare_m(text) {
        let remedy = "use min for minutes, as in 6min, or M for months, as in 6M";
        return Err(format!("m could mean minutes or months; {remedy}"));
    }
    Ok(moment)
}
