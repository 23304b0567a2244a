//! Is there a backup? Any node serves the likes of all shards, so one node that has served a backup is enough.
//! A node that keeps its own backup knows more: when the last restore point was stored, and when the backup was read back.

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
    let mut read_back_ages = Vec::new();
    let mut stored_in = BTreeSet::new();
    let mut targets = BTreeSet::new();
    let mut is_on_data_disk = false;
    for (member, facts) in survey.facts() {
        let Some(own) = &facts.setup.own_backup else { continue };
        let clock = survey.now + member.clock_lead.unwrap_or_default();
        let age_of = |time: i64| clock.saturating_sub(time).max(0).cast_unsigned();
        let age = own.stored.map(age_of);
        judge_own(member, own, age, report);
        if let Some(age) = age {
            ages.push(age);
            read_back_ages.push(own.read_back.map(age_of));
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
        // The node whose backup was read back least recently counts.
        let read_back_ages: Option<Vec<_>> = read_back_ages.into_iter().collect();
        if let Some(age) = read_back_ages.and_then(|ages| ages.into_iter().max()) {
            answer = format!("{answer} The backup was last read back {} ago.", rounded(age));
        } else {
            let text = "Whether the files of the backup are undamaged. A node reads them back 30 seconds after its start.";
            report.unknown.push((Question::Backup, text.to_owned()));
        }
        if is_on_data_disk {
            answer.push_str(" But a backup is on the disk of its node's data folder; move it.");
            report.notes.insert(Question::Backup);
        }
        report.answer(Question::Backup, answer);
    } else if targets.is_empty() {
        judge_served(survey, report);
    } else {
        report.answers.insert(Question::Backup, None);
        let places = listed(targets.into_iter());
        let text = format!("The age of the backup in {places}. No restore point is known yet.");
        report.unknown.push((Question::Backup, text));
    }
}

/// An age in the unit that people would use.
fn rounded(seconds: u64) -> String {
    match seconds {
        ..120 => counted(seconds, "second"),
        120..7_200 => counted(seconds / 60, "minute"),
        _ => counted(seconds / 3_600, "hour"),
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
        None if own.read_back_error.is_some() => return judge_read_back(member, own, report),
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

fn judge_read_back(member: &Member, own: &OwnBackup, report: &mut Report) {
    let Some(error) = &own.read_back_error else { return };
    report.find(Name::BackupStopped, &[member], |node| Texts {
        problem: format!("The backup of {node} in {} can't be read back: {error}.", own.target),
        harm: "A restore may lack likes. No old backup is deleted meanwhile.",
        remedy: "Check the disk or the store of the target. The node replaces a damaged backup by itself, but only once a \
                 day. Delete a damaged file to get a new full backup within ten minutes.".to_owned(),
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
