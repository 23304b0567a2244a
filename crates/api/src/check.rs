//! The response that says whether a setup is safe.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub mod names;

/// The result of a check of all nodes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Check)]
pub struct CheckAnswer {
    /// The name of the cluster.
    pub cluster: String,
    /// The name of the node that responds.
    pub node: String,
    /// The questions with their answers.
    pub questions: Vec<QuestionAnswer>,
    /// What an operator should fix. The check has passed if this list is empty.
    pub findings: Vec<FindingAnswer>,
    /// What the nodes can't know.
    pub unknown: Vec<UnknownAnswer>,
}

/// A question of the check.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = CheckQuestion)]
pub struct QuestionAnswer {
    /// `nodes`, `clicks`, `failover`, `access`, `backup` or `room`.
    pub name: String,
    /// The question for people.
    pub text: String,
    /// `ok`, `finding`, or `unknown` if a node has not told enough. The command also has the state `accepted`.
    pub state: String,
    /// A short answer for people, or the names of the findings.
    pub answer: String,
    /// Whether the answer is a piece of advice although the state is `ok`, such as that there is only one node. The
    /// command and the dashboard then show `note` in place of `ok`. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub note: bool,
}

/// Something that an operator should fix.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Finding)]
pub struct FindingAnswer {
    /// The stable name, such as `one-copy`. Several findings can have the same name, and a later release may add names.
    pub name: String,
    /// The name of its question.
    pub question: String,
    /// The names of the nodes that it is about.
    pub nodes: Vec<String>,
    /// What is the case, for people.
    pub problem: String,
    /// What can go wrong.
    pub harm: String,
    /// What to do.
    pub remedy: String,
    /// Whether `likewise check --accept` names the finding. A node always answers false.
    pub accepted: bool,
}

/// Something that the nodes can't know.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = CheckUnknown)]
pub struct UnknownAnswer {
    /// The name of its question.
    pub question: String,
    /// What is unknown, for people.
    pub text: String,
}
