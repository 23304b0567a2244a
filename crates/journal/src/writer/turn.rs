//! Turns for snapshots. The nodes of a shard get the same writes, so their snapshots are due in the same second. A click
//! waits for two of them, and one that takes a snapshot is slower. So the nodes take turns, by their clocks.
//!
//! The nodes agree on the turns without a message, because they know the same peers and have about the same likes. If
//! they disagree, or a clock is wrong, snapshots may overlap, which costs only speed.

use std::time::Duration;

use likewise_state::state::Totals;

use crate::limits::{TURN_ITEMS_PER_SECOND, TURN_OPENING_SHARE};

/// When one node of a shard may begin a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Turn {
    place: u64,
    nodes: u64,
    seconds: u64,
}

impl Turn {
    /// That of a node without peers, which never waits.
    pub const ALONE: Self = Self { place: 0, nodes: 1, seconds: 1 };

    /// The turn of a node with this name and these totals. `peers` are the names of the other nodes of its shard.
    #[must_use]
    pub fn among(name: &str, peers: &[&str], Totals { posts, likes, users }: Totals) -> Self {
        let place = peers.iter().filter(|&&peer| peer < name).count();
        // A power of two, so that nodes whose totals differ a little mostly get the same length.
        let seconds = (posts + likes + users).div_ceil(TURN_ITEMS_PER_SECOND).next_power_of_two();
        Self { place: place as u64, nodes: peers.len() as u64 + 1, seconds }
    }

    /// How long the node must wait at this time since 1970.
    pub(super) fn wait(self, now: Duration) -> Duration {
        let length = self.seconds * 1_000;
        let round = length * self.nodes;
        let since_turn = (now.as_millis() as u64 + round - length * self.place) % round;
        if self.nodes == 1 || since_turn < length / TURN_OPENING_SHARE {
            return Duration::ZERO;
        }
        Duration::from_millis(round - since_turn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_whose_snapshots_are_due_at_any_times_begin_far_apart_and_within_a_round() {
        let totals = |likes| Totals { likes, ..Totals::default() };
        // The totals differ a little, and each turn has 8 seconds.
        let turns = [
            Turn::among("a", &["c", "b"], totals(12_000_000)),
            Turn::among("b", &["a", "c"], totals(12_000_999)),
            Turn::among("c", &["b", "a"], totals(11_999_000)),
        ];
        let mut beginnings = Vec::new();
        for due in (0..60_000).step_by(307).map(Duration::from_millis) {
            assert_eq!(Turn::ALONE.wait(due), Duration::ZERO);
            for (node, turn) in turns.into_iter().enumerate() {
                let begins = due + turn.wait(due);
                assert!(begins - due < Duration::from_secs(24), "{turn:?} at {due:?}");
                assert_eq!(turn.wait(begins), Duration::ZERO, "{turn:?} at {due:?}");
                beginnings.push((node, begins));
            }
        }
        for (one, one_begins) in &beginnings {
            for (_, other_begins) in beginnings.iter().filter(|(other, _)| other != one) {
                assert!(one_begins.abs_diff(*other_begins) >= Duration::from_secs(6));
            }
        }
    }
}
