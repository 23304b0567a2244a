//! What a node promises about its health: it says when its likes may be old, and it does not say so without a reason.
//!
//! The checks use what the simulator has seen by itself, and never the records of the replica.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_replica::cluster::health::{Health, Reason};
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::limits::{HEARTBEAT_INTERVAL, NEW_MEMBER_TIME};
use likewise_replica::request::memory::Memory;

use super::load::LoadWatch;
use super::{Event, World};
use crate::machine::{Machine, Node};
use crate::model::Lengths;

/// The time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// How soon a node must say that it has lost touch, or that its disk hangs.
const NOTICE_TIME: Duration = Duration::from_secs(15);

/// How soon stalled nodes must have told each other so. That takes two statuses.
const TELLING_TIME: Duration = Duration::from_secs(3);

/// How soon a node must be ready or current once nothing prevents it, while clients go on writing.
const RECOVERY_TIME: Duration = Duration::from_secs(20);

/// What the simulator has seen of one process.
#[derive(Default)]
pub(crate) struct Observed {
    /// When the node last got a status or a new link from each member of its shard, or else since when it has known the member.
    pub(super) heard: BTreeMap<NodeId, Duration>,
    /// The members of its shard that have counted at any check.
    members: BTreeSet<NodeId>,
    /// Since when the journal has had its present batch.
    pub(super) persisting_since: Option<Duration>,
    pub(super) load: LoadWatch,
    /// While the node is new: the acknowledged likes that the disk of each old peer had when the node started.
    pub(super) before_start: Vec<(usize, Lengths)>,
    /// While the node is new: what the disk of each peer had when their first link opened.
    pub(super) to_copy: BTreeMap<usize, Lengths>,
    /// The health in the last line of the trace, with its reason, and whether the node was a learner.
    traced: Option<(Health, Option<Reason>, bool)>,
    /// Whether the node has answered without the mark during the scene of the run.
    pub(super) was_unmarked: bool,
    /// Since when each condition has held at every check.
    holds_since: BTreeMap<Condition, Duration>,
}

impl Observed {
    /// Gossip can bring back a member that was replaced a moment ago. Like every member that has just appeared, that member gets
    /// some time to open its link.
    pub(super) fn note_new_member(&mut self, member: NodeId, now: Duration) {
        let doubt_due = now + NEW_MEMBER_TIME + 2 * HEARTBEAT_INTERVAL;
        if let Some(heard) = self.heard.get_mut(&member) {
            *heard = doubt_due.saturating_sub(NOTICE_TIME).max(*heard);
        }
    }
}

/// A situation that must have a consequence if it lasts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Condition {
    /// All nodes of the shard are linked and stalled.
    AllStalled,
    /// All nodes of the shard are linked, the disk of this one works, and a peer is fit, all are new, or all peers are stalled.
    CanJoin,
    /// All nodes of the shard are linked and have caught up, and all disks work.
    AllWell,
}

impl Machine {
    /// Whether its node would answer a read without a mark. A real node also marks answers while its review is late.
    pub(super) fn answers_unmarked(&self, now: Duration) -> bool {
        let is_fresh = |node: &Node| {
            let is_late = node
                .replica
                .next_review()
                .is_some_and(|at| self.clock.shows(now) > at + TELLING_TIME);
            !node.replica.health_report().is_stale && !is_late
        };
        !self.is_paused() && self.node.as_ref().is_some_and(is_fresh)
    }

    /// Whether its node would pass `/readyz`.
    pub(super) fn passes_probe(&self) -> bool {
        let passes = |node: &Node| {
            let report = node.replica.health_report();
            report.health.is_readable()
                && !report.is_stalled
                && node.replica.copy_status().shortage().is_none()
        };
        self.is_open() && !self.is_paused() && self.node.as_ref().is_some_and(passes)
    }
}

impl World {
    /// Checks all nodes, and plans the next check.
    pub(super) fn check_health(&mut self) {
        self.after(CHECK_INTERVAL, Event::CheckHealth);
        let running: Vec<_> = self.running().collect();
        for machine in running {
            if self.machines[machine].node.is_some() {
                self.check_doubt(machine);
                self.check_service(machine);
                self.check_recovery(machine);
            }
        }
    }

    /// Adds a line to the trace if the health of a node has changed.
    pub(super) fn trace_health(&mut self, machine: usize) {
        let Some(node) = &mut self.machines[machine].node else { return };
        let report = node.replica.health_report();
        let told = (report.health, report.reason, report.is_learner);
        if node.observed.traced.replace(told) != Some(told) {
            self.record(machine, "health", report.health as u64, || {
                let doubt = report.doubt().map(|doubt| format!(": {doubt:?}")).unwrap_or_default();
                let learner = if report.is_learner { ", a learner" } else { "" };
                let wait = report.wait().map(|wait| format!(": {wait:?}")).unwrap_or_default();
                format!("{}{doubt}{wait}{learner}", report.health.name())
            });
        }
    }

    /// A node that has a reason for doubt says so in time.
    fn check_doubt(&mut self, machine: usize) {
        let now = self.now;
        let is_unmarked = self.machines[machine].answers_unmarked(self.now);
        let nodes = self.machines.iter().filter_map(|host| Some(&host.node.as_ref()?.me));
        let is_voter =
            |me: &&Peer| me.voters.as_ref().is_some_and(|list| list.number(&me.name).is_some());
        let voters = BTreeSet::from_iter(nodes.filter(is_voter).map(|me| me.node));
        let Node { membership, me, observed, replica, .. } =
            self.machines[machine].node.as_mut().expect("the node runs");
        let members = membership.counted_members(&me.shard).of_own_shard;
        // A member that has left, or was replaced, counts for as long as one that has crashed.
        observed.members.extend(&members);
        let Observed { heard, members: ever, .. } = observed;
        heard.retain(|node, at| {
            members.contains(node) || ever.contains(node) && now < *at + NOTICE_TIME
        });
        let former = heard.keys().filter(|node| !members.contains(node)).count();
        let mut is_silent = |member| now >= *heard.entry(member).or_insert(now) + NOTICE_TIME;
        let silent = members.iter().filter(|&&member| is_silent(member)).count();
        let silent_voters =
            members.iter().filter(|&it| voters.contains(it) && is_silent(*it)).count();
        let hangs = observed.persisting_since.is_some_and(|since| now >= since + NOTICE_TIME);
        // With voters, the other members don't matter.
        let is_cut_off = match &me.voters {
            Some(_) if replica.directory().here().is_empty() => false,
            Some(list) => 2 * silent_voters >= list.names().len(),
            None => 2 * silent > members.len() + former,
        };
        if is_unmarked && is_cut_off {
            let detail = format!("n{machine} has not heard {silent} of {} peers", members.len());
            self.fail("a node that has lost touch is not current", detail);
        }
        if hangs && self.machines[machine].passes_probe() {
            self.fail("a node whose disk hangs is not ready", format!("n{machine}"));
        }
    }

    /// A node that has started leaves the load balancer only if it is stalled. Without copies, it also takes writes.
    fn check_service(&mut self, machine: usize) {
        let host = &self.machines[machine];
        let replica = &host.node.as_ref().expect("the node runs").replica;
        let report = replica.health_report();
        let is_refusing = !report.health.is_readable()
            || self.options.copies.is_none() && replica.copy_status().shortage().is_some();
        if !host.is_joining && report.health.has_caught_up() && !report.is_stalled && is_refusing {
            self.fail(
                "a node that is not stalled keeps serving",
                format!("n{machine}: {report:?}"),
            );
        }
    }

    /// What keeps a node from being ready or current ends when its cause has ended.
    fn check_recovery(&mut self, machine: usize) {
        let shard = self.shard_machines(&self.shard_of(machine));
        let runs =
            |&peer: &usize| self.machines[peer].node.is_some() && !self.machines[peer].is_paused();
        let are_linked = shard.iter().all(runs) && !self.network.blocks_any_connection();
        let report = |peer: usize| {
            self.machines[peer].node.as_ref().map(|node| node.replica.health_report())
        };
        let is_stalled = |&peer: &usize| report(peer).is_some_and(|report| report.is_stalled);
        let has_disk = |&peer: &usize| {
            self.machines[peer].hangs == 0 && self.machines[peer].slow_sync.is_none()
        };
        let has_memory = |&peer: &usize| {
            self.machines[peer].node.as_ref().is_some_and(|node| node.memory < Memory::Critical)
        };
        let is_fit = |peer: &usize| {
            has_disk(peer)
                && has_memory(peer)
                && report(*peer).is_some_and(|report| report.health.is_readable())
        };
        let are_new = shard.iter().all(|peer| self.machines[*peer].is_joining && has_disk(peer));
        let are_peers_stalled = self.machines[machine].is_joining
            && shard.iter().all(|peer| {
                *peer == machine || is_stalled(peer) && !self.machines[*peer].is_joining
            });
        let health = report(machine).expect("the node runs").health;
        // A new node finds its peers by gossip. If it gets its slots by a move, it also depends on the other shards.
        let finds_peers = !self.network.blocks_any_datagram() && self.moves.is_none();
        // An empty voter copies only from voters that have saved its new identity, and of three voters it needs both others.
        let can_claim = self.options.copies.is_none() || shard.iter().all(has_disk);
        let can_join = has_disk(&machine)
            && can_claim
            && has_memory(&machine)
            && (shard.iter().any(is_fit) || are_new || are_peers_stalled)
            && finds_peers
            && !self.machines[machine].never_joins;
        // During a move, a node also needs the other shard.
        let all_are_well = match self.moves {
            Some(_) => self.running().all(|peer| runs(&peer) && is_fit(&peer)),
            None => shard.iter().all(is_fit),
        };
        let checks = [
            (
                Condition::AllStalled,
                shard.iter().all(is_stalled) && self.moves.is_none(),
                TELLING_TIME,
            ),
            (Condition::CanJoin, can_join, RECOVERY_TIME),
            (Condition::AllWell, all_are_well, RECOVERY_TIME),
        ];
        for (condition, holds, time) in checks {
            let (is_kept, check) = match condition {
                Condition::AllStalled => {
                    (health != Health::Behind, "if all nodes are stalled, none is behind")
                }
                Condition::CanJoin => (health.has_caught_up(), "a new node becomes ready"),
                Condition::AllWell => {
                    (health == Health::Current, "a linked majority becomes current")
                }
            };
            if self.has_lasted(machine, condition, are_linked && holds) >= time && !is_kept {
                self.fail(check, format!("n{machine} is {}", health.name()));
            }
        }
    }

    /// Notes whether a condition holds at a machine, and returns for how long it has held.
    fn has_lasted(&mut self, machine: usize, condition: Condition, holds: bool) -> Duration {
        let since =
            &mut self.machines[machine].node.as_mut().expect("the node runs").observed.holds_since;
        if !holds {
            since.remove(&condition);
            return Duration::ZERO;
        }
        self.now - *since.entry(condition).or_insert(self.now)
    }

    /// After all faults, a node is current unless half of the members that it knows in its shard are gone for good.
    pub(super) fn check_current(&self, machine: usize, node: &Node) -> Result<(), String> {
        let members = node.membership.counted_members(&node.me.shard).of_own_shard;
        let nodes = self.machines.iter().flat_map(|host| &host.node);
        let running = nodes.filter(|peer| members.contains(&peer.me.node)).count();
        let has_majority = 2 * (1 + running) > 1 + members.len();
        match node.replica.health() {
            health if has_majority && health != Health::Current => {
                Err(format!("n{machine} is {}", health.name()))
            }
            _ => Ok(()),
        }
    }

    /// A machine has acknowledged a write to a slot. If it waits for copies and holds the slot, it must have caught up.
    pub(super) fn check_may_acknowledge(&mut self, machine: usize, slot: usize) {
        let node = self.machines[machine].node.as_ref().expect("the node has just answered");
        let is_own = self.moves.is_none() && self.owns(machine, slot);
        if is_own && node.me.copies.min_copies > 1 && !node.replica.has_caught_up() {
            self.fail("a starting node with copies acknowledges no write", format!("n{machine}"));
        }
    }
}
