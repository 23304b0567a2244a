//! The result of a search: the number of states, or the steps that lead to a violation.

use std::fmt::{Display, Formatter, Result};
use std::time::{Duration, Instant};

use stateright::{Checker, HasDiscoveries, Model};

use crate::client::{Step, Then};
use crate::history::Call;
use crate::model::{Action, COVERED, Granularity, LINEARIZABLE, ProtocolModel};
use crate::replacement::{bit, list_index};
use crate::state::State;
use crate::voter::Exchange;

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Verdict {
    /// The name of the scenario.
    pub name: &'static str,
    /// The number of visited states.
    pub states: usize,
    /// The duration of the search.
    pub took: Duration,
    /// Whether all operations got their answers in some state, after all faults, and any move completed.
    pub covered: bool,
    /// The steps that lead to a violation and what the clients observed, one line each.
    pub violation: Option<Vec<String>>,
}

impl ProtocolModel {
    /// Visits every state. Equivalent voters count as one.
    #[must_use]
    pub fn check_all(self) -> Verdict {
        let began = Instant::now();
        let is_symmetric =
            self.scenario.reachable.is_none() && self.granularity == Granularity::Coarse;
        let model = self.clone();
        let checker = self.checker().finish_when(HasDiscoveries::AnyFailures);
        if is_symmetric {
            model.verdict(checker.symmetry_fn(State::representative).spawn_dfs().join(), began)
        } else {
            model.verdict(checker.spawn_dfs().join(), began)
        }
    }

    /// Finds the shortest path to a violation.
    #[must_use]
    pub fn find_violation(self) -> Verdict {
        let began = Instant::now();
        let model = self.clone();
        let checker = self.checker().finish_when(HasDiscoveries::AnyFailures);
        model.verdict(checker.spawn_bfs().join(), began)
    }

    fn verdict(&self, checker: impl Checker<Self>, began: Instant) -> Verdict {
        let violation = checker.discovery(LINEARIZABLE).map(|path| self.describe(path.into_vec()));
        let covered = checker.discovery(COVERED).is_some();
        let states = checker.unique_state_count();
        Verdict { name: self.scenario.name, states, took: began.elapsed(), covered, violation }
    }

    fn describe(&self, path: Vec<(State, Option<Action>)>) -> Vec<String> {
        let mut lines = Vec::new();
        for pair in path.windows(2) {
            let (before, Some(action)) = &pair[0] else { continue };
            lines.push(self.describe_step(before, *action, &pair[1].0));
        }
        let calls = path.iter().last().into_iter().flat_map(|(state, _)| state.history.calls());
        lines.extend(calls.map(describe_call));
        lines
    }

    fn describe_step(&self, before: &State, action: Action, after: &State) -> String {
        let Action::Deliver { client, voter, next_round, reply_arrives } = action else {
            return match action {
                Action::DeliverLate { voter, entries } => {
                    format!("{}: a late request arrives with {entries:?}", name(voter))
                }
                Action::Begin { client } => format!("client {client}: begins its next operation"),
                Action::NextRound { client } => format!("client {client}: begins its next round"),
                Action::Receive { client, voter } => {
                    format!(
                        "client {client}: receives the reply of {}{}",
                        name(voter),
                        new_answers(before, after)
                    )
                }
                Action::Persist { voter } => {
                    format!(
                        "{}: writes its state to disk{}",
                        name(voter),
                        new_answers(before, after)
                    )
                }
                Action::Crash { voter } => {
                    format!(
                        "{}: crashes, and restarts with {:?}",
                        name(voter),
                        after.voters[voter].memory
                    )
                }
                Action::Announce { replacement, voter } => {
                    format!("{}: announces itself to {}", name(replacement), name(voter))
                }
                Action::CopyState { replacement, voter } => {
                    let memory = after.voters[replacement].memory;
                    format!(
                        "{}: copies the state of {}, and has {memory:?}",
                        name(replacement),
                        name(voter)
                    )
                }
                Action::Deliver { .. } => unreachable!("deliveries are described below"),
            };
        };
        let op = self.op(client, before).expect("a request belongs to an operation");
        let step =
            self.step_of_request(before, client, next_round).expect("a request belongs to a step");
        let memory = after.voters[voter].memory;
        let outcome = match (reply_arrives, after.voters[voter].exchanges[client]) {
            (false, _) => ", and the reply is lost".to_owned(),
            (true, Exchange::Persisting(_)) => ", and the reply waits for the disk".to_owned(),
            (true, _) => new_answers(before, after),
        };
        format!(
            "client {client}, {op:?} -> {}: {}; the voter has {memory:?}{outcome}",
            name(voter),
            describe_request(step)
        )
    }
}

fn describe_request(step: Step) -> String {
    match step {
        Step::Idle => "nothing".to_owned(),
        Step::Read { round, entries } => format!("read, round {round}, with {entries:?}"),
        Step::Write { entries, then: Then::Answer(_) } => format!("merge {entries:?}"),
        Step::Write { entries, then: Then::Read(_) } => format!("write back {entries:?}"),
        Step::Guess { entries } => format!("guess {entries:?}"),
    }
}

fn name(voter: usize) -> String {
    match bit(voter) {
        0 => format!("voter {voter}"),
        _ => format!("replacement of voter {}", list_index(voter)),
    }
}

fn describe_call(call: &Call) -> String {
    let answer = match call.answer {
        Some(answer) => format!("{answer:?}"),
        None => "no answer".to_owned(),
    };
    format!("observed by client {}: {:?} = {answer}", call.client, call.op)
}

/// The answers that clients received in a step.
fn new_answers(before: &State, after: &State) -> String {
    let answered = |state: &State| {
        state
            .history
            .calls()
            .filter_map(|call| call.answer.map(|answer| (call.client, answer)))
            .collect::<Vec<_>>()
    };
    let old = answered(before);
    let mut new = answered(after);
    for known in old {
        if let Some(index) = new.iter().position(|answer| *answer == known) {
            new.remove(index);
        }
    }
    new.iter().map(|(client, answer)| format!(" => client {client} receives {answer:?}")).collect()
}

impl Display for Verdict {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let verdict = if self.violation.is_some() { "VIOLATION" } else { "correct" };
        write!(
            f,
            "| {} | {} | {:.1} s | {verdict} |",
            self.name,
            self.states,
            self.took.as_secs_f64()
        )?;
        self.violation.iter().flatten().try_for_each(|line| write!(f, "\n    {line}"))
    }
}
