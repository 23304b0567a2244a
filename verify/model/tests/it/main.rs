//! Tests of the protocol models: no violation with the rules as implemented, and one for each known mistake.
//!
//! `cargo test -p likewise-model -- --nocapture` prints a row for each search, and the shortest violation for each
//! mistake.
#![expect(clippy::print_stdout, reason = "the table is an output of these tests")]

use likewise_model::model::ProtocolModel;
use likewise_model::protocol::Protocol;
use likewise_model::scenario::Scenario;

mod correct;
mod crashes;
mod granularity;
mod history;
mod mistakes;
mod moving;
mod replacement;

/// Visits every state, and asserts that each history is linearizable.
fn assert_correct(rules: &str, scenario: Scenario, protocol: Protocol) {
    let verdict = ProtocolModel::new(scenario, protocol).check_all();
    println!("{rules}: {verdict}");
    assert!(verdict.violation.is_none(), "{rules}: {verdict}");
    assert!(verdict.covered, "{rules}: the search has not covered the scenario: {verdict}");
}

/// Asserts that the search finds a violation.
fn assert_violated(mistake: &str, scenario: Scenario, protocol: Protocol) {
    let verdict = ProtocolModel::new(scenario, protocol).find_violation();
    println!("{mistake}: {verdict}");
    assert!(verdict.violation.is_some(), "{mistake}: no violation in {verdict}");
}
