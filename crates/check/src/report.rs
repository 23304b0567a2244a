//! The result of a check, and which of its findings each display shows.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use likewise_api::check::names::{Name, Question};
use likewise_api::check::{CheckAnswer, FindingAnswer, QuestionAnswer, UnknownAnswer};

/// The findings, and what could not be judged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// In the order of the questions.
    pub findings: Vec<Finding>,
    /// The answer to each question, for the case that the question has no finding. `None` if the answer is unknown.
    pub(crate) answers: BTreeMap<Question, Option<String>>,
    /// The questions whose answers name a weakness that is no finding.
    pub(crate) notes: BTreeSet<Question>,
    pub(crate) unknown: Vec<(Question, String)>,
    /// Whether a node may have served a backup, and has forgotten that in a restart.
    pub(crate) may_have_forgotten_backup: bool,
}

/// Something that an operator should fix. Its `Display` has all three texts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The stable name.
    pub name: Name,
    /// The names of the nodes that it is about.
    pub nodes: Vec<String>,
    /// What is the case.
    pub problem: String,
    /// What can go wrong.
    pub harm: &'static str,
    /// What the fault means for the shard of these nodes, if that shard is left without a spare voter or zone.
    pub(crate) effect: Option<Effect>,
    /// What to do.
    pub remedy: String,
}

/// What too few voters or zones mean for clients. The worst effect comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Effect {
    NoSpareForQuorum,
    QuorumFails,
    NoSpareZone,
    NoSpareVoter,
    WritesFail,
}

impl Effect {
    pub(crate) const fn text(self) -> &'static str {
        match self {
            Self::NoSpareForQuorum => {
                "The loss of one more voter would stop the requests with the consistency quorum or linearizable."
            }
            Self::QuorumFails => "Requests with the consistency quorum or linearizable fail.",
            Self::NoSpareZone => "The loss of one more zone would stop writes.",
            Self::NoSpareVoter => "The loss of one more voter would stop writes.",
            Self::WritesFail => "Writes are refused.",
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.problem, self.harm_and_effect(), self.remedy)
    }
}

impl Finding {
    fn harm_and_effect(&self) -> String {
        match self.effect {
            Some(effect) => format!("{} {}", self.harm, effect.text()),
            None => self.harm.to_owned(),
        }
    }

    /// Whether the log warns of this finding. The other findings are states that have their own lines in the log, or
    /// are normal in a first try.
    #[must_use]
    pub fn is_logged(&self) -> bool {
        use Name::*;
        match self.name {
            JoinUnanswered | ClocksDiffer | CopiesDiffer | FolderNotLasting => true,
            VotersDiffer | FilesMissing | OneZone | ZoneMissing | BackupStopped => true,
            FileNotLoaded => false,
            name => name.question() == Question::Access,
        }
    }
}

impl Report {
    /// Whether there is a finding with this name.
    #[must_use]
    pub fn has(&self, name: Name) -> bool {
        self.findings.iter().any(|finding| finding.name == name)
    }

    /// Whether the metric reports a finding with this name.
    #[must_use]
    pub fn alerts(&self, name: Name) -> bool {
        self.has(name) && !(name == Name::NoBackup && self.may_have_forgotten_backup)
    }

    /// Whether the nodes have settings for copies that don't fit together.
    #[must_use]
    pub fn copy_settings_differ(&self) -> bool {
        self.has(Name::CopiesDiffer) || self.has(Name::ZoneMissing)
    }

    /// The warnings about copies in the list of members.
    #[must_use]
    pub fn copy_warnings(&self) -> Vec<String> {
        use Name::*;
        // A node of a lost shard refuses writes, and only this finding has the remedy.
        if self.has(ShardLost) {
            return self.warnings(&[ShardLost]);
        }
        // Zones don't matter to writes that wait for no copy.
        if self.has(OneCopy) {
            return Vec::new();
        }
        self.warnings(&[CopiesDiffer, VotersDiffer, OneZone, NoSpareZone, ZoneMissing])
    }

    /// The warnings about visitors in the list of members. Any token may read that list, so it does not say who can get in.
    #[must_use]
    pub fn visitor_warnings(&self) -> Vec<String> {
        self.warnings(&[Name::PrivateKindsDiffer, Name::AnonymousSecretsDiffer])
    }

    fn warnings(&self, names: &[Name]) -> Vec<String> {
        let findings = self.findings.iter().filter(|finding| names.contains(&finding.name));
        findings.map(Finding::to_string).collect()
    }

    /// The report as the response of a node.
    #[must_use]
    pub fn into_answer(self, cluster: String, node: String) -> CheckAnswer {
        let questions = self.answers.keys().map(|&question| self.answer_to(question)).collect();
        let findings = self.findings.into_iter().map(|finding| FindingAnswer {
            name: finding.name.as_str().to_owned(),
            question: finding.name.question().as_str().to_owned(),
            harm: finding.harm_and_effect(),
            nodes: finding.nodes,
            problem: finding.problem,
            remedy: finding.remedy,
            accepted: false,
        });
        let unknown = self
            .unknown
            .into_iter()
            .map(|(question, text)| UnknownAnswer { question: question.as_str().to_owned(), text });
        CheckAnswer {
            cluster,
            node,
            questions,
            findings: findings.collect(),
            unknown: unknown.collect(),
        }
    }

    fn answer_to(&self, question: Question) -> QuestionAnswer {
        let found = Name::ALL.iter().filter(|name| name.question() == question && self.has(**name));
        let found: Vec<&str> = found.map(|name| name.as_str()).collect();
        let (state, answer) = match &self.answers[&question] {
            _ if !found.is_empty() => ("finding", found.join(", ")),
            Some(answer) => ("ok", answer.clone()),
            None => ("unknown", "Not known for all nodes.".to_owned()),
        };
        QuestionAnswer {
            name: question.as_str().to_owned(),
            text: question.text().to_owned(),
            state: state.to_owned(),
            answer,
            note: state == "ok" && self.notes.contains(&question),
        }
    }
}
