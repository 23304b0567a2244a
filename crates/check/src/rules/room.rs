//! Is there enough memory and disk space?

use likewise_api::check::names::{Name, Question};

use super::{Texts, names};
use crate::report::Report;
use crate::survey::Survey;

/// The share of its memory for likes that a node may use. The alert `LikewiseMemoryHigh` has the same limit.
const MEMORY_PERCENT_MAX: u64 = 80;

/// The share of the system's limit that a node takes by default.
const SYSTEM_MEMORY_PERCENT: u64 = 90;

/// By how much the journal can grow before the next snapshot, in MiB.
const JOURNAL_MIB: u64 = 256;

/// A node keeps two snapshots and writes a third. A young folder has only one so far.
const SNAPSHOTS_TO_COME: u64 = 2;

pub(crate) fn judge(survey: &Survey, report: &mut Report) {
    let by_percent = survey.grouped_by(|member| member.facts.as_ref()?.memory_percent);
    for (percent, members) in by_percent.range(MEMORY_PERCENT_MAX + 1..) {
        report.find(Name::MemoryLow, members, |nodes| Texts {
            problem: format!("{percent}% of the memory for likes is used on {nodes}."),
            harm: "At 100%, a node refuses new likes.",
            remedy: format!(
                "If spammers have filled the memory, erase those users (see docs/operating/memory.md#erasing-spammers). \
                 Otherwise restart {nodes} with more memory and the same data folder, one node at a time. If you have set \
                 --memory-max, raise it to at most 90% of that memory. Before you resize a machine, save its likes, \
                 because a resize can wipe a disk (see docs/operating/alerts.md#the-memory-is-full)."
            ),
        });
    }
    let by_limit = survey.grouped_by(|member| member.facts.as_ref()?.setup.lower_memory_limit_mib);
    for (limit, members) in by_limit {
        let safe_limit = limit.saturating_mul(SYSTEM_MEMORY_PERCENT) / 100;
        report.find(Name::MemoryMaxTooHigh, &members, |nodes| Texts {
            problem: format!(
                "The system allows {nodes} only {limit} MiB of memory, which is less than --memory-max or its default."
            ),
            harm: "The system can kill such a node before the node begins to refuse new likes.",
            remedy: format!(
                "Raise the limit of the machine, the container or `ulimit`, or restart {nodes} with --memory-max \
                 {safe_limit}MiB."
            ),
        });
    }
    for (member, facts) in survey.facts() {
        let needed =
            facts.snapshot_mib.saturating_mul(SNAPSHOTS_TO_COME).saturating_add(JOURNAL_MIB);
        let Some(free) = facts.setup.disk_free_mib.filter(|&free| free < needed) else { continue };
        report.find(Name::DiskLow, &[member], |nodes| Texts {
            problem: format!(
                "The disk of {nodes} has {free} MiB free, and the node may soon need {needed} MiB."
            ),
            harm: "A node with a full disk refuses all writes.",
            remedy: "Enlarge the disk, or delete files outside the data folder.".to_owned(),
        });
    }
    let unmeasured = survey.with(|facts| facts.memory_percent.is_none());
    if unmeasured.is_empty() {
        report.answer(Question::Room, "Yes.");
    } else {
        report.answers.insert(Question::Room, None);
        let text = format!(
            "The memory in use on {}. A node can measure its memory only on Linux.",
            names(&unmeasured)
        );
        report.unknown.push((Question::Room, text));
    }
}
