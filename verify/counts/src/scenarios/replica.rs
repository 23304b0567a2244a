//! The protocol: writes, replication and repair.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::member::{Direction, LinkId, NodeId, Peer};
use likewise_replica::input::Input;
use likewise_replica::output::Output;
use likewise_replica::replica::Replica;
use likewise_replica::request::answer::Answer;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::Writes;
use likewise_state::id::Like;
use likewise_state::length::{Action, CausalLength};
use likewise_state::state::{Keys, State};

use crate::callgrind::counted;
use crate::scenarios::{Scenario, TIMES, likes, names};

pub(super) const SCENARIOS: &[Scenario] = &[
    Scenario { name: "replica: 100 writes with their replies", run: write },
    Scenario { name: "replica: 100 likes replicated and acknowledged", run: replicate },
    Scenario { name: "replica: repair of equal states", run: || repair(0) },
    Scenario { name: "replica: repair of 20 differences in 2,000", run: || repair(20) },
    Scenario {
        name: "replica: a restart that missed 1,000 likes, of 10,000",
        run: || restart(10_000),
    },
    Scenario {
        name: "replica: a restart that missed 1,000 likes, of 100,000",
        run: || restart(100_000),
    },
];

/// Two replicas with instant disks and links.
struct Pair {
    states: [Arc<State>; 2],
    replicas: [Replica; 2],
    /// The receiver, the link and the content of each message in flight.
    wire: VecDeque<(usize, LinkId, Vec<u8>)>,
    answers: usize,
    now: Duration,
}

impl Pair {
    /// Both replicas have the likes of `both`. Those of `differing` are divided between them.
    fn new(both: &[Like<'_>], differing: &[Like<'_>]) -> Self {
        let states = [0, 1].map(|node| {
            let state = State::new(Keys::for_tests());
            for &like in both.iter().chain(differing.iter().skip(node).step_by(2)) {
                let _ = state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
            }
            Arc::new(state)
        });
        let replicas = [0, 1].map(|node| Replica::new(NodeId(node as u64), states[node].clone()));
        Self { states, replicas, wire: VecDeque::new(), answers: 0, now: Duration::ZERO }
    }

    /// Each replica opens a link to the other one. The id of a link is the number of the replica that opened it.
    fn connect(&mut self) {
        for (from, to) in [(0, 1), (1, 0)] {
            for (node, other, direction) in
                [(from, to, Direction::Outgoing), (to, from, Direction::Incoming)]
            {
                let peer = Peer::named(NodeId(other as u64), format!("node-{other}"));
                let link = LinkId(from as u64);
                self.handle(node, Input::LinkOpened { link, peer, direction });
            }
        }
    }

    /// Replica 1 loses its links, and begins anew with its state.
    fn kill(&mut self) {
        self.wire.clear();
        self.replicas[1] = Replica::new(NodeId(1), self.states[1].clone());
        [0, 1]
            .into_iter()
            .for_each(|link| self.handle(0, Input::LinkClosed { link: LinkId(link) }));
    }

    fn handle(&mut self, node: usize, input: Input) {
        self.replicas[node].handle(input, self.now);
        while let Some(output) = self.replicas[node].poll_output() {
            match output {
                Output::Persist { batch, .. } => {
                    self.replicas[node].handle(Input::Persisted { batch }, self.now);
                }
                Output::Send { link, message } => self.wire.push_back((1 - node, link, message)),
                Output::Answer { answer: Answer::Write(Ok(_)), .. } => self.answers += 1,
                other => unreachable!("unexpected {other:?}"),
            }
        }
    }

    /// Delivers messages and timers until the condition is true.
    fn run_until(&mut self, condition: impl Fn(&Self) -> bool) {
        while !condition(self) {
            if let Some((node, link, message)) = self.wire.pop_front() {
                self.handle(node, Input::Received { link, message });
                continue;
            }
            let deadlines = self.replicas.iter().map(Replica::next_deadline).zip(0..);
            let next = deadlines.filter_map(|(at, node)| Some((at?, node))).min();
            let (at, node) = next.expect("linked replicas always have a deadline");
            self.now = self.now.max(at);
            self.handle(node, Input::Tick);
        }
    }
}

fn write() {
    let names = names((0..TIMES).map(|n| (n / 5, n)));
    let mut pair = Pair::new(&[], &[]);
    let writes: Vec<Writes> =
        likes(&names).iter().map(|&like| Writes::one(like, Action::Like, None)).collect();
    counted(|| {
        for (request, writes) in (0..).map(RequestId).zip(writes) {
            pair.handle(0, Input::Write { request, writes });
        }
    });
    assert_eq!((pair.answers, pair.states[0].totals().likes), (TIMES, TIMES as u64));
}

fn replicate() {
    let names = names((0..TIMES).map(|n| (n / 5, n)));
    let mut pair = Pair::new(&[], &[]);
    pair.replicas.iter_mut().for_each(|replica| replica.handle(Input::Alone, Duration::ZERO));
    pair.connect();
    // After this time the replicas have compared their states, and send nothing else.
    pair.run_until(|pair| pair.now > Duration::from_secs(3) && pair.wire.is_empty());
    let mut writes = Writes::default();
    likes(&names).iter().for_each(|&like| writes.push(like, Action::Like, None, None));
    pair.handle(0, Input::Write { request: RequestId(1), writes });
    assert!(!pair.replicas[0].is_flushed());
    counted(|| pair.run_until(|pair| pair.replicas[0].is_flushed()));
    assert_eq!(pair.states[1].totals().likes, TIMES as u64);
}

fn repair(differences: usize) {
    let (both, differing) = (
        names((0..2_000).map(|n| (n / 5, n))),
        names((0..differences).map(|n| (n * 7, 1_000_000 + n))),
    );
    let mut pair = Pair::new(&likes(&both), &likes(&differing));
    counted(|| {
        pair.connect();
        pair.run_until(|pair| {
            let [ours, theirs] = &pair.replicas;
            let rounds = ours.repair_metrics().equal + theirs.repair_metrics().equal;
            rounds > 0 && ours.is_flushed() && theirs.is_flushed()
        });
    });
    assert_eq!(pair.states[0].root_digest(), pair.states[1].root_digest());
    assert_eq!(pair.states[0].totals().likes, (2_000 + differences) as u64);
}

/// The work of both replicas until the restarted one has caught up must not grow with the likes that they hold.
fn restart(held: usize) {
    let old = names((0..held).map(|n| (n / 5, n)));
    let missed = names((0..1_000).map(|n| (n, 1_000_000 + n)));
    let mut pair = Pair::new(&likes(&old), &[]);
    pair.connect();
    pair.run_until(|pair| pair.replicas.iter().all(Replica::has_caught_up));
    pair.kill();
    let mut writes = Writes::default();
    likes(&missed).iter().for_each(|&like| writes.push(like, Action::Like, None, None));
    pair.handle(0, Input::Write { request: RequestId(1), writes });
    counted(|| {
        pair.connect();
        pair.run_until(|pair| pair.replicas[1].has_caught_up() && pair.replicas[0].is_flushed());
    });
    assert_eq!(pair.states[1].totals().likes, (held + 1_000) as u64);
}
