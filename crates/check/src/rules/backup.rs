//! Is there a backup? Any node serves the likes of all shards, so one node that has served a backup is enough.

use likewise_api::check::names::{Name, Question};

use super::Texts;
use crate::facts::BACKUP_AGE_MAX;
use crate::report::Report;
use crate::survey::Survey;

pub(crate) fn judge(survey: &Survey, report: &mut Report) {
    let hours = BACKUP_AGE_MAX.as_secs() / 3_600;
    if survey.facts().any(|(_, facts)| facts.has_served_backup) {
        report.answer(Question::Backup, format!("One was served within {hours} hours."));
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
        remedy: "Keep `likewise backup --follow TARGET` running, or run `likewise backup FILE` every day.".to_owned(),
    });
}
