//! Judges whether a setup is safe. [`check`] makes all findings, and everything else only shows them.
//!
//! ```text
//! facts of each node ──> survey ──> check ──> report ──> `likewise check`, its route and its panel
//!                                                    ├─> the metric and its alert
//!                                                    └─> the warnings of `likewise members` and of the log
//! ```
//!
//! Each node tells its [`facts`] to all peers, so all nodes that reach each other make the same findings. The rules read
//! no clock and no file. This crate is a part of the `likewise` binary, and its Rust names can change with every release.

use crate::report::Report;
use crate::survey::Survey;

pub mod facts;
pub mod survey;
pub mod report;
mod rules;

/// Answers all questions about the nodes of a survey.
#[must_use]
pub fn check(survey: &Survey) -> Report {
    let mut report = Report::default();
    rules::nodes::judge(survey, &mut report);
    rules::clicks::judge(survey, &mut report);
    rules::access::judge(survey, &mut report);
    rules::backup::judge(survey, &mut report);
    rules::room::judge(survey, &mut report);
    // These rules come last, because they look for the cause of a weakness among the other findings.
    rules::failover::judge(survey, &mut report);
    report.findings.sort_by_key(|finding| finding.name.question());
    rules::note_silent_members(survey, &mut report);
    report
}

#[cfg(test)]
mod tests;
