//! The rules, in one module for each question, and the wording that they share.

use likewise_api::check::names::{Name, Question};
use likewise_api::wording::listed;

use crate::report::{Finding, Report};
use crate::survey::{Member, Survey};

pub(crate) mod nodes;
pub(crate) mod clicks;
pub(crate) mod failover;
pub(crate) mod access;
pub(crate) mod backup;
pub(crate) mod room;

/// The texts of a finding.
struct Texts {
    problem: String,
    harm: &'static str,
    remedy: String,
}

impl Report {
    /// Adds a finding about these members, unless there are none. `texts` gets their names, as in "a, b and c".
    fn find(&mut self, name: Name, members: &[&Member], texts: impl FnOnce(&str) -> Texts) {
        let nodes = members.iter().map(|member| member.name.clone()).collect();
        self.find_by_names(name, nodes, texts);
    }

    /// Like [`Self::find`], for nodes that need not be members.
    fn find_by_names(&mut self, name: Name, nodes: Vec<String>, texts: impl FnOnce(&str) -> Texts) {
        if nodes.is_empty() {
            return;
        }
        let Texts { problem, harm, remedy } = texts(&listed(nodes.iter().cloned()));
        self.findings.push(Finding { name, nodes, problem, harm, effect: None, remedy });
    }

    /// Sets the answer that holds if the question has no finding.
    fn answer(&mut self, question: Question, answer: impl Into<String>) {
        self.answers.insert(question, Some(answer.into()));
    }
}

/// Takes back the answers that a member without facts could prove wrong. One served backup is enough, whoever is silent,
/// and a weakness stays a weakness.
pub(crate) fn note_silent_members(survey: &Survey, report: &mut Report) {
    let silent: Vec<&Member> =
        survey.members.iter().filter(|member| member.facts.is_none()).collect();
    if silent.is_empty() {
        return;
    }
    for (question, answer) in &mut report.answers {
        if *question != Question::Backup && !report.notes.contains(question) {
            *answer = None;
        }
    }
    let text = format!(
        "The state and most settings of {}. A node tells them only while it can be reached.",
        names(&silent)
    );
    report.unknown.insert(0, (Question::Nodes, text));
}

/// The remedy of all findings about a data folder whose loss [a restart mends](crate::facts::Facts::is_mended_by_restart).
fn safe_restart(nodes: &str) -> String {
    format!(
        "It is safe to restart {nodes} with the same settings, because a node restores its backup when it starts. \
         First verify the newest files of the target with `likewise restore --check TARGET`. \
         If the folder had a file anonymous.key, first put your copy of that file back, or anonymous visitors get new ids."
    )
}

fn names(members: &[&Member]) -> String {
    listed(members.iter().map(|member| member.name.clone()))
}

/// Each value with its members, as in "1 on a; 2 on b and c".
fn values_on<'a, T: std::fmt::Display>(
    groups: impl IntoIterator<Item = (T, &'a Vec<&'a Member>)>,
) -> String {
    let parts = groups.into_iter().map(|(value, members)| format!("{value} on {}", names(members)));
    parts.collect::<Vec<_>>().join("; ")
}
