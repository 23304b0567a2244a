//! The p99 of clicks at three voters on one machine: with one client, and under load while one voter is frozen or slow.
//!
//! The fault begins anew with each turn, so the other voters still count on the faulty one. That is the worst moment.

use std::path::Path;
use std::time::Duration;

use likewise_harness::node::Setup;

use super::turns::Turns;
use super::{Binaries, new_like};
use crate::cluster::{self, Shape};
use crate::competitors::skip;
use crate::cores::Cores;
use crate::ids::Ids;
use crate::load::Pool;
use crate::node::Node;
use crate::service::Service;
use crate::share::Share;
use crate::{Scale, http};

/// The clients under load. Each sends its next click as soon as it has the answer.
const CLIENTS: usize = 50;

/// The voter that fails. The clients use the two before it.
const FAULTY: usize = 2;

/// A slow voter may work for this share of each period, and stands still for the rest.
const SLOW_SHARE: f64 = 0.03;
const SLOW_PERIOD: Duration = Duration::from_millis(100);

/// A p99 varies more than a rate, so there are several short turns for each of the usual runs.
const TURNS_PER_RUN: usize = 7;

pub(super) fn compare(binaries: &Binaries, folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let clusters = [0, 1].map(|which| {
        let folder = folder.join(which.to_string());
        let adapt = |setup| Setup { binary: binaries[which].clone(), ..setup };
        let nodes = cores.start_server(|| Shape::THREE_VOTERS.start_with(&folder, adapt));
        nodes.iter().for_each(|node| node.child.wait_until_voting());
        nodes
    });
    let time = scale.time * 3 / 10;
    let row = |name: &str, measure: &dyn Fn(&[Node]) -> f64| {
        let turns = Turns::take(&clusters, TURNS_PER_RUN * scale.runs, |nodes| {
            let seconds = measure(nodes);
            // A voter that lags would take CPU time from the next turn.
            cluster::wait_until_equal(nodes);
            [seconds]
        });
        turns.print_times([format!("three voters, {name}")]);
    };
    row("one client", &|nodes| p99(&nodes[..1], 1, time));
    row("under load, one frozen", &|nodes| {
        nodes[FAULTY].child.pause();
        let seconds = p99(&nodes[..FAULTY], CLIENTS, time);
        nodes[FAULTY].child.resume();
        seconds
    });
    if let Err(error) = Share::new(SLOW_SHARE, SLOW_PERIOD) {
        return skip(&format!("the slow voter: this account can't make a cgroup ({error})"));
    }
    row("under load, one slow", &|nodes| {
        let _share = Share::of(nodes[FAULTY].process(), SLOW_SHARE, SLOW_PERIOD);
        p99(&nodes[..FAULTY], CLIENTS, time)
    });
}

/// The seconds within which 99 of 100 clicks are answered.
fn p99(nodes: &[Node], clients: usize, time: Duration) -> f64 {
    let pool = Pool::spread(&Vec::from_iter(nodes.iter().map(Node::http)), clients);
    let run = pool.measure(time, |_, to| http::append(to, Ids::Short, &new_like()));
    run.measured.quantile(0.99).as_secs_f64()
}
