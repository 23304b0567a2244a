//! Are acknowledged clicks safe?

use likewise_api::check::names::{Name, Question};
use likewise_replica::cluster::copies::Storage;

use self::voters::lines_to_paste;
use super::{Texts, safe_restart, values_on};
use crate::facts::Facts;
use crate::report::Report;
use crate::survey::{Member, Survey};

mod voters;

pub(crate) fn judge(survey: &Survey, report: &mut Report) {
    find_too_few_copies(survey, report);
    for shard in survey.shards() {
        voters::find_different_lists(&shard, report);
    }
    let mut moving = survey.with(|facts| facts.is_moving);
    moving.retain(|member| !member.counts_voters());
    report.find(Name::MoveInProgress, &moving, |nodes| Texts {
        problem: format!("Posts are moving between shards on {nodes}, where writes wait for no voters."),
        harm: "While a post moves, a click without `seen` can lose against the user's previous click.",
        remedy: "Wait until the move is over. `likewise shard list` shows the progress, and what holds the move up.".to_owned(),
    });
    find_unsafe_storage(survey, report);
    find_missing_files(survey, report);
    let answer = match survey.running().filter_map(Member::min_copies).min() {
        Some(copies @ 2..) => format!("Yes, {copies} nodes store each click."),
        _ => "Yes, unless the disk is lost.".to_owned(),
    };
    report.answer(Question::Clicks, answer);
}

fn find_too_few_copies(survey: &Survey, report: &mut Report) {
    let by_copies = survey.grouped_by(Member::min_copies);
    let Some((&fewest, members)) = by_copies.first_key_value() else { return };
    if by_copies.len() > 1 {
        report.find(Name::CopiesDiffer, members, |_| Texts {
            problem: format!("The nodes differ in min-copies: {}.", values_on(&by_copies)),
            harm: "A click may have only the lowest number of copies, and can then be lost.",
            remedy: "Restart the nodes one by one with three --voters and without --min-copies, or else with the same \
                     --min-copies.".to_owned(),
        });
    } else if fewest == 1 && !survey.is_single_node() {
        report.find(Name::OneCopy, members, |nodes| Texts {
            problem: format!("A click is acknowledged with only one copy, on {nodes}."),
            harm: "A quick unlike can be lost at a node that lacks the like, and likes can be lost with a disk.",
            remedy: format!(
                "Run at least three nodes, or three in each shard. Restart one node after the other with {}. Then restart \
                 each once more, without min-copies and expect-nodes (see docs/operating/voters.md#adding-voters-to-a-running-cluster).",
                lines_to_paste(&survey.shards())
            ),
        });
    }
}

fn find_unsafe_storage(survey: &Survey, report: &mut Report) {
    let keeping_likes = if survey.shards().iter().all(|shard| shard.running().count() > 1) {
        "Change one node at a time, and wait until `likewise members` at that node shows it in sync."
    } else if survey.facts().any(|(_, facts)| facts.setup.own_backup.is_some()) {
        "Stop the node cleanly, and keep --backup as it is, so that the likes come back from there."
    } else {
        "Before that, stop all writes and run `likewise backup`. Afterwards, run `likewise restore`. If the old folder \
         has a file anonymous.key, the new folder needs that file too."
    };
    for (storage, members) in survey.grouped_by(|member| Some(member.copies.as_ref()?.storage)) {
        match storage {
            Storage::SyncedDisk => {}
            Storage::Disk => {
                report.find(Name::NoSyncs, &members, |nodes| Texts {
                    problem: format!(
                        "A click is acknowledged before it is synced to disk, on {nodes}."
                    ),
                    harm: "A power failure loses the latest clicks.",
                    remedy: format!("Restart {nodes} with --durability always."),
                });
            }
            Storage::Memory => {
                report.find(Name::InMemory, &members, |nodes| Texts {
                    problem: format!("The likes are only in memory on {nodes}."),
                    harm: "A node loses them when it stops.",
                    remedy: format!("Restart {nodes} without --in-memory. {keeping_likes}"),
                });
            }
        }
    }
    let folders =
        survey.grouped_by(|member| member.facts.as_ref()?.setup.short_lived_folder.as_ref());
    for (folder, members) in folders {
        report.find(Name::FolderNotLasting, &members, |nodes| Texts {
            problem: format!("On {nodes}, the data folder {folder}."),
            harm: "The node's likes are lost with the folder.",
            remedy: format!(
                "Mount a persistent volume there, or set --data to a folder on one. {keeping_likes}"
            ),
        });
    }
}

fn find_missing_files(survey: &Survey, report: &mut Report) {
    report.find(Name::FilesMissing, &survey.with(Facts::is_mended_by_restart), |nodes| Texts {
        problem: format!("On {nodes}, the data folder is gone, but the backup has all likes."),
        harm: "Until a restart, the node refuses writes, and its likes are not on its own disk.",
        remedy: safe_restart(nodes),
    });
    let by_file = survey.grouped_by(|member| {
        let facts = member.facts.as_ref().filter(|facts| !facts.is_mended_by_restart())?;
        facts.setup.missing_file.as_ref()
    });
    for (file, members) in by_file {
        report.find(Name::FilesMissing, &members, |nodes| Texts {
            problem: format!(
                "On {nodes}, the data folder or its file {file} was deleted, renamed, replaced or emptied."
            ),
            harm: "A restart can lose likes that the node still has in its memory, and writes can stop.",
            remedy: format!(
                "Leave {nodes} running, and save the likes by downloading /v1/backup?rescue=true there. If the folder \
                 or the file was only renamed, give it its old name again. Otherwise give the node an empty folder, \
                 and restore the likes (see docs/operating/alerts.md#files-are-missing)."
            ),
        });
    }
}
