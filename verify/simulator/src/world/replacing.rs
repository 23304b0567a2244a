//! A script replaces one node after the other, as an operator's automation does: it empties a node whenever all nodes
//! pass `/readyz`. That is safe only if a new node is ready no sooner than it has the likes of its peers.

use std::time::Duration;

use super::copies::Clicks;
use super::{Event, World};
use crate::machine::Machine;
use crate::model::Lengths;

/// The time between two looks at the probes.
const PROBE_INTERVAL: Duration = Duration::from_millis(50);

/// The longest time until the successor of a node starts.
const DOWN_MAX: Duration = Duration::from_secs(2);

impl World {
    /// A step of the script.
    pub(super) fn replace_if_all_are_ready(&mut self) {
        let rest = self.options.health.and_then(|health| health.replaces_after);
        let Some(rest) = rest.filter(|_| !self.is_recovering) else { return };
        if !self.machines.iter().all(Machine::passes_probe) {
            return self.after(PROBE_INTERVAL, Event::Replace);
        }
        let machine = self.rng.below(self.machines.len());
        self.record(machine, "replace", 0, || {
            "all are ready, so the script empties this node".to_owned()
        });
        self.stats.replaced += 1;
        self.disturb(false);
        let was_excused = self.machines[machine].was_excused;
        match self.lose_disk(machine).filter(|_| self.clicks.is_some()) {
            // This is the price of replacing a node beside a hung disk: some likes had their only copy there.
            Some(_) if was_excused => self.clicks = Some(Clicks::default()),
            Some(lost) => self.fail(
                "replacing a ready node loses nothing",
                format!("only n{machine} had {lost:?}"),
            ),
            None => {}
        }
        let (epoch, down) =
            (self.machines[machine].epoch, self.rng.duration(Duration::ZERO..DOWN_MAX));
        self.after(down, Event::Start { machine, epoch });
        self.after(rest, Event::Replace);
    }

    /// A link between a machine and a peer has opened. A new node must get what the peer's disk has now.
    pub(super) fn note_what_to_copy(&mut self, machine: usize, peer: usize) {
        if !self.machines[machine].is_joining || self.shard_of(machine) != self.shard_of(peer) {
            return;
        }
        let lengths = (self.model.durable(peer).clone(), self.now);
        let node = self.machines[machine].node.as_mut().expect("the node has a link");
        node.observed.to_copy.entry(peer).or_insert(lengths);
    }

    /// Checks, at the moment when a new node becomes ready, that its disk has what each peer had. A stalled peer is excused.
    pub(super) fn check_joined(&mut self, machine: usize) {
        let host = &mut self.machines[machine];
        let Some(node) = host.node.as_mut() else { return };
        let report = node.replica.health_report();
        if report.is_stalled {
            node.observed.stalled_at = Some(self.now);
        }
        host.has_fresh_image &= !report.health.has_caught_up();
        if !host.is_joining || !report.health.has_caught_up() {
            return;
        }
        host.is_joining = false;
        let here = node.replica.directory().here();
        let to_copy = std::mem::take(&mut node.observed.to_copy);
        // In a shard that has grown, a new node waits only for as many peers as it expects.
        let nodes = self.shard_machines(&self.shard_of(machine)).len();
        let waits_for_all = self.options.expect_nodes().is_none_or(|expected| nodes <= expected);
        for (peer, (lengths, since)) in to_copy {
            let stalled_at =
                self.machines[peer].node.as_ref().and_then(|node| node.observed.stalled_at);
            if stalled_at >= Some(since) {
                self.machines[peer].was_excused = true;
                continue;
            }
            if !waits_for_all {
                continue;
            }
            let served =
                lengths.into_iter().filter(|((post, _), _)| here.contains(self.model.slot(*post)));
            let copied = self.model.check_durable(machine, &Lengths::from_iter(served));
            self.check("a new node is ready only with the likes of its peers", machine, copied);
        }
    }
}
