//! The promise of docs/operating/health.md: **a new node that is ready has each like that was acknowledged before it started.**
//!
//! The manual states these limits. The node needs `--expect-nodes`, and an old node of its shard must still have the like. The
//! node must have reached a node that knows the old members, and the operator must not have forgotten the node with the like. If the
//! shard has more old nodes than the new node waits for, the like must be on more nodes than the new node may skip.

use super::World;
use crate::model::Lengths;

impl World {
    /// A node has started. If it is new, it must get the likes that were acknowledged so far.
    pub(super) fn note_likes_before_start(&mut self, machine: usize) {
        if !self.machines[machine].is_joining {
            return;
        }
        let mut likes_of_peers = Vec::new();
        for peer in self.old_peers(machine) {
            likes_of_peers.push((peer, self.model.acknowledged_on_disk(peer)));
        }
        let node = self.machines[machine].node.as_mut().expect("the node has just started");
        node.observed.before_start = likes_of_peers;
    }

    /// A link between a machine and a peer has opened. A new node must also get what the peer's disk has now.
    pub(super) fn note_what_to_copy(&mut self, machine: usize, peer: usize) {
        if !self.machines[machine].is_joining || self.shard_of(machine) != self.shard_of(peer) {
            return;
        }
        let lengths = self.model.durable(peer).clone();
        let node = self.machines[machine].node.as_mut().expect("the node has a link");
        node.observed.to_copy.entry(peer).or_insert(lengths);
    }

    /// Checks the disk of a new node at the moment when the node becomes ready.
    pub(super) fn check_joined(&mut self, machine: usize) {
        let host = &mut self.machines[machine];
        let Some(node) = host.node.as_mut().filter(|node| node.replica.has_caught_up()) else {
            return;
        };
        host.has_joining_mark = false;
        if !std::mem::take(&mut host.is_joining) {
            return;
        }
        let here = node.replica.directory().here();
        let before_start = std::mem::take(&mut node.observed.before_start);
        let to_copy = std::mem::take(&mut node.observed.to_copy);
        let expected = self.options.expect_nodes().expect("a joining node has the setting");
        let has_on_disk = |world: &Self, mut likes: Lengths| {
            likes.retain(|&(post, _), _| here.contains(world.model.slot(post)));
            world.model.check_durable(machine, &likes)
        };

        let old_peers = self.old_peers(machine);
        let has_met_old_peer = before_start
            .iter()
            .any(|(peer, _)| to_copy.contains_key(peer) && old_peers.contains(peer));
        if expected > 1 && has_met_old_peer && !self.has_forgotten {
            let skipped = (old_peers.len() + 1).saturating_sub(expected);
            let due = self.kept_by_more_than(skipped, &before_start);
            self.stats.likes_due_at_joins += due.len() as u64;
            let checked = has_on_disk(self, due);
            self.check(
                "a new node that is ready has each like from before its start",
                machine,
                checked,
            );
        }
        if self.shard_machines(&self.shard_of(machine)).len() <= expected {
            for likes in to_copy.into_values() {
                let checked = has_on_disk(self, likes);
                self.check(
                    "a new node is ready only with the likes of its peers",
                    machine,
                    checked,
                );
            }
        }
    }

    /// The other machines of the shard that have finished their own joins.
    fn old_peers(&self, machine: usize) -> Vec<usize> {
        let mut peers = self.shard_machines(&self.shard_of(machine));
        peers.retain(|&peer| peer != machine && !self.machines[peer].is_joining);
        peers
    }

    /// The likes that more than so many of these peers have had, and still have.
    fn kept_by_more_than(&self, count: usize, likes_of_peers: &[(usize, Lengths)]) -> Lengths {
        let mut due = Lengths::new();
        for (key, &length) in likes_of_peers.iter().flat_map(|(_, likes)| likes) {
            let keepers = likes_of_peers.iter().filter(|(peer, likes)| {
                likes.get(key).min(self.model.durable(*peer).get(key)) >= Some(&length)
            });
            if keepers.count() > count {
                let known = due.entry(*key).or_default();
                *known = length.max(*known);
            }
        }
        due
    }
}
