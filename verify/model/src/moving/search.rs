//! Runs a search, and describes the steps that lead to a violation.

use std::time::Instant;

use stateright::{Checker, HasDiscoveries, Model};

use crate::moving::mistake::Mistake;
use crate::moving::model::{Action, MovingModel};
use crate::moving::promise::{COVERED, Promise};
use crate::moving::scenario::Scenario;
use crate::moving::state::{Node, State};
use crate::search::Verdict;

/// Visits every state under the correct rules, and checks all promises. Only a violation ends the search early.
#[must_use]
pub fn check_all(scenario: Scenario) -> Verdict {
    search(&MovingModel { scenario, mistake: None, promises: Promise::ALL.to_vec() })
}

/// Finds the shortest path on which the mistake breaks the promise.
#[must_use]
pub fn find_violation(scenario: Scenario, mistake: Mistake, promise: Promise) -> Verdict {
    search(&MovingModel { scenario, mistake: Some(mistake), promises: vec![promise] })
}

fn search(model: &MovingModel) -> Verdict {
    let began = Instant::now();
    let checker = || model.clone().checker().finish_when(HasDiscoveries::AnyFailures);
    let mut found = verdict(&checker().spawn_bfs().join(), began);
    // The checker finishes a batch of states after a violation, and reports the last one. So look for a shorter path.
    while let Some(lines) = &found.violation {
        // A violation has one line more than steps, and the first state has depth 1.
        let shorter = verdict(&checker().target_max_depth(lines.len()).spawn_bfs().join(), began);
        if shorter.violation.is_none() {
            break;
        }
        found = shorter;
    }
    found
}

fn verdict(checker: &impl Checker<MovingModel>, began: Instant) -> Verdict {
    let model = checker.model();
    let violation = model.promises.iter().find_map(|promise| {
        let name = promise.property().name;
        let path = checker.discovery(name)?.into_vec();
        let mut lines = describe(model, &path);
        lines.push(format!("after {} steps, it is false that {name}", lines.len()));
        Some(lines)
    });
    Verdict {
        name: model.scenario.name,
        states: checker.unique_state_count(),
        took: began.elapsed(),
        covered: checker.discovery(COVERED).is_some(),
        violation,
    }
}

/// One line a step: the action, and the nodes that it changed.
fn describe(model: &MovingModel, path: &[(State, Option<Action>)]) -> Vec<String> {
    let step = |pair: &[(State, Option<Action>)]| {
        let ((before, action), (after, _)) = (&pair[0], &pair[1]);
        let mut line = format!("{:?}", (*action)?);
        if before.client.done != after.client.done {
            line += &format!(": {:?}", model.scenario.ops[usize::from(before.client.done)]);
        }
        for node in model.nodes() {
            let text = describe_node(&after.nodes[node]);
            if text != describe_node(&before.nodes[node]) {
                line += &format!(" => node {node} of {:?} {text}", model.scenario.shards[node]);
            }
        }
        Some(line)
    };
    path.windows(2).filter_map(step).collect()
}

fn describe_node(node: &Node) -> String {
    let serves = if node.role.is_serving { "serves" } else { "has" };
    let erased = if node.memory.is_erased { ", erased" } else { "" };
    let slot = node.memory.slot;
    format!("{serves} versions {:?}, floor {}{erased}", slot.versions, slot.floor)
}
