//! `likewise merge`: moves the likes of posts or users to other ids.
//!
//! ```text
//!                      ┌─ few likes:  lookup ─┐
//! plan ──> survey ─────┤                      ├──> rule ──> mover: copies, and then removes
//! pairs    counts      └─ many likes: scan ───┘
//! ```
//!
//! A move needs the versions of a like at both ids, and lists have no versions. So [`lookup`] asks for each like, and
//! [`scan`] takes all versions from a backup and the later [`changes`].
//! The command keeps no state: what is left to do is what the old ids still have. So after the loss of a node, the
//! command begins another [pass](passes).

use indicatif::{ProgressBar, ProgressStyle};
use likewise_api::wording::{counted, listed};
use likewise_args::merge::{MergeArgs, Side};

use crate::client::Client;
use crate::error::ClientError;
use crate::merge::mover::Progress;
use crate::merge::plan::Plan;
use crate::output::{joined_lines, note, print_and_go_on, wants_remarks};

mod conflicts;
mod site;
mod plan;
mod survey;
mod rule;
mod mover;
mod lookup;
mod changes;
mod scan;
mod passes;

/// Runs `likewise merge`.
///
/// # Errors
/// If the pairs are refused, the node can't be reached, or a new id does not take a like.
pub(crate) fn run(args: &MergeArgs) -> Result<(), ClientError> {
    let plan = Plan::of(args)?;
    let client = Client::of_current_nodes(&args.node)?;
    survey::check_new_ids(&client, &plan)?;
    let counts = survey::count_old_ids(&client, &plan)?;
    let likes = counts.iter().sum();
    if args.dry_run {
        let pairs = plan.pairs.iter().zip(&counts);
        let lines = pairs.map(|(pair, likes)| format!("{likes:>10}  {} -> {}", pair.old, pair.new));
        print_and_go_on(joined_lines(lines) + &summary("would move", likes, &plan, &counts))?;
        hint_at_page(args, &counts);
        return Ok(());
    }

    let progress = Progress::new(progress_bar(likes));
    let result = passes::run(&client, &plan, &counts, &progress);
    let tally = progress.finish();
    result.map_err(|cause| {
        cause.after(format!("the merge has moved {}", counted(tally.moved, "like")))
    })?;
    print_and_go_on(summary("moved", tally.moved, &plan, &counts))?;
    hint_at_page(args, &counts);

    // A copy also fails if its user was erased meanwhile. Such a like is gone from the old id too, and is no error.
    let remaining: u64 = survey::count_old_ids(&client, &plan)?.iter().sum();
    if remaining == 0 {
        return Ok(());
    }
    if tally.failed > 0 {
        let cause =
            tally.rejection.unwrap_or_else(|| "a new id has changed during the merge".to_owned());
        return Err(ClientError::PartlyMerged { likes: tally.failed, cause });
    }
    print_and_go_on(format!(
        "the old ids now have {}; run the command again to move late clicks\n",
        counted(remaining, "like")
    ))
}

/// Says how many likes move, and which pairs have nothing to move. An old id without likes may be a typo.
fn summary(verb: &str, likes: u64, plan: &Plan, counts: &[u64]) -> String {
    let ids = |count: usize| counted(count as u64, plan.side.noun());
    let empty: Vec<_> = plan.pairs.iter().zip(counts).filter(|(_, likes)| **likes == 0).collect();
    let mut lines =
        vec![format!("{verb} {} of {}", counted(likes, "like"), ids(counts.len() - empty.len()))];
    if !empty.is_empty() {
        let names = listed(empty.iter().map(|(pair, _)| format!("{:?}", pair.old)));
        lines.push(format!("skipped {} without likes: {names}", ids(empty.len())));
    }
    if plan.equal > 0 {
        lines.push(format!("skipped {} of equal ids", counted(plan.equal, "pair")));
    }
    joined_lines(lines)
}

/// Names `--page` if no old post has likes. Only a terminal gets the hint, because a script may rename posts without likes.
fn hint_at_page(args: &MergeArgs, counts: &[u64]) {
    let has_no_likes = !counts.is_empty() && counts.iter().all(|&likes| likes == 0);
    if args.side == Side::Post && has_no_likes && wants_remarks(false) {
        note(match args.page {
            Some(_) => {
                "if you expected likes, compare --page with the attribute `page` of your buttons"
            }
            None => {
                "if these are addresses of pages, add --page with the attribute `page` of your buttons, as in --page blog/"
            }
        });
    }
}

/// A bar on standard error, which is invisible if that is not a terminal.
fn progress_bar(likes: u64) -> ProgressBar {
    let style =
        ProgressStyle::with_template("{bar:40} {human_pos} of {human_len} likes, {eta} left");
    ProgressBar::new(likes).with_style(style.expect("the template is valid"))
}
