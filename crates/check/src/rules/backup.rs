//! Is there a backup? Any node serves the likes of all shards, so one node that has served a backup is enough.
//! A node that keeps its own backup knows more: when the last restore point was stored.

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_api::check::names::{Name, Question};
use likewise_api::wording::{counted, listed};

use super::Texts;
use crate::facts::{BACKUP_AGE_MAX, OwnBackup};
use crate::report::Report;
use crate::survey::{Member, Survey};

/// The oldest that the last restore point of a node's own backup may be. An idle node stores one each minute.
const POINT_AGE_MAX: Duration = Duration::from_mins(5);

pub(crate) fn judge(survey: &Survey, report: &mut Report) {
    let mut ages = Vec::new();
    let mut stored_in = BTreeSet::new();
    let mut targets = BTreeSet::new();
    let mut is_on_data_disk = false;
    for (member, facts) in survey.facts() {
        let Some(own) = &facts.setup.own_backup else { continue };
        let clock = survey.now + member.clock_lead.unwrap_or_default();
        let age = own.stored.map(|stored| clock.saturating_sub(stored).max(0).cast_unsigned());
        judge_own(member, own, age, report);
        if let Some(age) = age {
            ages.push(age);
            stored_in.insert(own.target.clone());
        }
        targets.insert(own.target.clone());
        is_on_data_disk |= own.is_on_data_disk;
    }
    if let Some(&oldest) = ages.iter().max() {
        let age = counted(oldest, "second");
        let places = listed(stored_in.into_iter());
        let mut answer = match ages.len() {
            1 => format!("The last restore point was stored {age} ago, in {places}."),
            nodes => format!("{nodes} nodes stored a restore point within {age}, in {places}."),
        };
        if is_on_data_disk {
            answer.push_str(" But a backup is on the disk of its node's data folder; move it.");
            report.notes.insert(Question::Backup);
        }
        report.answer(Question::Backup, answer);
        let text = "Whether the files of the backup are undamaged. No node verifies them, so run \
                    `likewise restore --check TARGET` from time to time.";
        report.unknown.push((Question::Backup, text.to_owned()));
    } else if targets.is_empty() {
        judge_served(survey, report);
    } else {
        report.answers.insert(Question::Backup, None);
        let places = listed(targets.into_iter());
        let text = format!("The age of the backup in {places}. No restore point is known yet.");
        report.unknown.push((Question::Backup, text));
    }
}

/// `age` is that of the last restore point, in seconds.
fn judge_own(member: &Member, own: &OwnBackup, age: Option<u64>, report: &mut Report) {
    // After a long stop, the node first needs the time to store a new point.
    let has_had_time = member.uptime > Some(POINT_AGE_MAX);
    let (cause, remedy) = match &own.trouble {
        Some(trouble) => (trouble.problem.clone(), trouble.remedy.as_str()),
        None if has_had_time && age.is_none_or(|age| age > POINT_AGE_MAX.as_secs()) => (
            format!("no restore point was stored for {} minutes", POINT_AGE_MAX.as_secs() / 60),
            "check that the target answers; a large first backup only needs more time",
        ),
        None => return judge_expiry(member, own, report),
    };
    let mut letters = remedy.chars();
    let first = letters.next().unwrap_or_default().to_ascii_uppercase();
    report.find(Name::BackupStopped, &[member], |node| Texts {
        problem: format!("The backup of {node} in {} is not being written: {cause}.", own.target),
        harm: "The backup lacks the latest likes, so the loss of all disks would lose those likes.",
        remedy: format!("{first}{}.", letters.as_str()),
    });
}

/// Only for a backup that is being written, because the text says that the backup lacks no like.
fn judge_expiry(member: &Member, own: &OwnBackup, report: &mut Report) {
    let Some(error) = &own.expiry_error else { return };
    report.find(Name::BackupStopped, &[member], |node| Texts {
        problem: format!(
            "The backup of {node} in {} is being written, but deleting old backups fails: {error}.",
            own.target
        ),
        harm: "No like is missing. But the target keeps growing, and it keeps the ids of erased users.",
        remedy: "Give the node the permission to delete in the target, or fix any other cause that the error names. \
                 The node tries again within ten minutes.".to_owned(),
    });
}

fn judge_served(survey: &Survey, report: &mut Report) {
    let hours = BACKUP_AGE_MAX.as_secs() / 3_600;
    if survey.facts().any(|(_, facts)| facts.has_served_backup) {
        report.answer(
            Question::Backup,
            format!("A backup was downloaded in the last {hours} hours."),
        );
        let text = "Whether the backup was stored. `likewise restore --check` tests it.";
        report.unknown.push((Question::Backup, text.to_owned()));
        return;
    }
    report.answers.insert(Question::Backup, None);
    if survey.running().any(|member| member.facts.is_none()) {
        return;
    }
    report.may_have_forgotten_backup =
        survey.running().any(|member| member.uptime < Some(BACKUP_AGE_MAX));
    let restart = if report.may_have_forgotten_backup {
        ", or a restart has erased the record of it"
    } else {
        ""
    };
    report.find(Name::NoBackup, &survey.running().collect::<Vec<_>>(), |nodes| Texts {
        problem: format!("No backup was taken from {nodes} within {hours} hours{restart}."),
        harm: "Without a backup, you can't get likes back after a wrong deletion or the loss of all disks.",
        remedy: if survey.open_shards.is_empty() {
            "Restart each node with --backup and a target of its own, or keep `likewise backup --follow TARGET` running."
        } else {
            "Keep `likewise backup --follow TARGET` running, or run `likewise backup FILE` every day."
        }.to_owned(),
    });
}
