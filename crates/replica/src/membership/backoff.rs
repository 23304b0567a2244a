//! Backoff between attempts to open a link: the waits grow, and are partly random, so that nodes don't all come back
//! at once.

use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::cluster::member::NodeId;
use crate::limits::{BACKOFF_MAX, BACKOFF_MIN};

/// The waits of one node between its attempts to reach another one.
pub struct Backoff {
    random: SmallRng,
    wait: Duration,
}

impl Backoff {
    /// The waits of `me` before it tries `other` again. Both ids seed the random part, because the nodes that try to
    /// reach one restarted node must not all wait equally long.
    #[must_use]
    pub fn new(me: NodeId, other: NodeId) -> Self {
        let seed = me.0.rotate_left(32) ^ other.0;
        Self { random: SmallRng::seed_from_u64(seed), wait: BACKOFF_MIN }
    }

    /// A link that was open for `lasted` has ended. If it lasted longer than the longest wait, the waits start small
    /// again.
    pub fn link_ended(&mut self, lasted: Duration) {
        if lasted > BACKOFF_MAX {
            self.wait = BACKOFF_MIN;
        }
    }

    /// How long to wait before the next attempt.
    pub fn next_wait(&mut self) -> Duration {
        let wait = self.wait.mul_f64(self.random.random_range(0.5..1.0));
        self.wait = (self.wait * 2).min(BACKOFF_MAX);
        wait
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_that_try_to_reach_the_same_node_wait_for_different_times() {
        let waits = |me, other| {
            let mut backoff = Backoff::new(NodeId(me), NodeId(other));
            [(); 8].map(|()| backoff.next_wait())
        };
        assert_eq!(waits(1, 9), waits(1, 9));
        assert_ne!(waits(1, 9), waits(2, 9));
        assert_ne!(waits(1, 9), waits(9, 1));
        assert!(waits(1, 9).iter().all(|wait| (BACKOFF_MIN / 2..BACKOFF_MAX).contains(wait)));
    }

    #[test]
    fn only_a_link_that_lasted_resets_the_waits() {
        let mut backoff = Backoff::new(NodeId(1), NodeId(2));
        let long = (0..10).map(|_| backoff.next_wait()).max();
        assert!(long > Some(BACKOFF_MAX / 2));
        backoff.link_ended(BACKOFF_MAX);
        assert!(backoff.next_wait() >= BACKOFF_MAX / 2);
        backoff.link_ended(BACKOFF_MAX + BACKOFF_MIN);
        assert!(backoff.next_wait() <= BACKOFF_MIN);
    }
}
