//! Write pauses: writes to a post wait for a few milliseconds, so that a reader finds the voters equal.
//!
//! A pause covers the whole slot of the post. That also delays one in a thousand of all other posts, but a slot costs
//! nothing to look up. A pause only delays writes, each of them once, so the correctness of no answer depends on a pause.

use std::collections::VecDeque;
use std::time::Duration;

use likewise_state::slot::SLOTS;

use crate::limits::{WRITE_PAUSE, WRITE_PAUSE_INTERVAL};
use crate::request::id::Origin;
use crate::request::write::Writes;

/// The pauses of a node, and the writes that wait for them.
pub(crate) struct WritePauses {
    /// When the pause of each slot ends.
    until: Box<[Duration; SLOTS]>,
    /// When the next pause of each slot may begin.
    next: Box<[Duration; SLOTS]>,
    /// The ends of all pauses with their slots, oldest first: all pauses are equally long.
    ends: VecDeque<(Duration, usize)>,
    waiting: VecDeque<(Origin, Writes)>,
    waiting_bytes: usize,
    begun: u64,
    delayed: u64,
}

impl Default for WritePauses {
    fn default() -> Self {
        Self {
            until: Box::new([Duration::ZERO; SLOTS]),
            next: Box::new([Duration::ZERO; SLOTS]),
            ends: VecDeque::new(),
            waiting: VecDeque::new(),
            waiting_bytes: 0,
            begun: 0,
            delayed: 0,
        }
    }
}

impl WritePauses {
    /// Pauses writes to a slot, unless its last pause began a moment ago: writers need their turn.
    pub(crate) fn begin(&mut self, slot: usize, now: Duration) {
        if now >= self.next[slot] {
            self.until[slot] = now + WRITE_PAUSE;
            self.next[slot] = now + WRITE_PAUSE_INTERVAL;
            self.ends.push_back((self.until[slot], slot));
            self.begun += 1;
        }
    }

    /// Ends a pause early.
    pub(crate) fn end(&mut self, slot: usize, now: Duration) {
        if now < self.until[slot] {
            self.until[slot] = now;
            self.ends.retain(|&(_, paused)| paused != slot);
            self.ends.push_front((now, slot));
        }
    }

    /// Whether nothing is paused, and nothing waits.
    pub(crate) fn is_empty(&self) -> bool {
        self.ends.is_empty() && self.waiting.is_empty()
    }

    /// Whether writes to a slot are paused.
    fn covers(&self, slot: usize, now: Duration) -> bool {
        now < self.until[slot]
    }

    /// Whether writes to any of these slots are paused. Does not compute the slots while there are no pauses.
    pub(crate) fn covers_any(&self, mut slots: impl Iterator<Item = usize>, now: Duration) -> bool {
        !self.ends.is_empty() && slots.any(|slot| self.covers(slot, now))
    }

    /// Lets a write wait.
    pub(crate) fn wait(&mut self, origin: Origin, writes: Writes) {
        self.delayed += 1;
        self.waiting_bytes += writes.bytes();
        self.waiting.push_back((origin, writes));
    }

    /// How many writes wait, and how many bytes they take.
    pub(crate) fn waiting(&self) -> (usize, usize) {
        (self.waiting.len(), self.waiting_bytes)
    }

    /// How many pauses have begun, and how many writes had to wait.
    pub(crate) const fn counts(&self) -> (u64, u64) {
        (self.begun, self.delayed)
    }

    /// The writes that go on because a pause has ended: all that wait. A write that waited for one pause and then
    /// for another could wait forever.
    pub(crate) fn take_resumed(&mut self, now: Duration) -> VecDeque<(Origin, Writes)> {
        let before = self.ends.len();
        while self.ends.front().is_some_and(|&(end, _)| end <= now) {
            self.ends.pop_front();
        }
        if self.ends.len() == before && before > 0 {
            return VecDeque::new();
        }
        self.waiting_bytes = 0;
        std::mem::take(&mut self.waiting)
    }

    /// When the first pause ends.
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        self.ends.front().map(|&(end, _)| end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::id::RequestId;

    const CLIENT: Origin = Origin::Client(RequestId(1));

    const HOT: usize = 7;

    #[test]
    fn a_pause_ends_by_itself_and_writers_get_their_turn_before_the_next() {
        let (mut pauses, ms) = (WritePauses::default(), Duration::from_millis);
        pauses.begin(HOT, ms(0));
        assert!(pauses.covers(HOT, ms(4)) && pauses.covers_any([8, HOT].into_iter(), ms(4)));
        assert!(!pauses.covers(HOT, ms(5)) && !pauses.covers(8, ms(1)));
        pauses.begin(HOT, ms(9));
        assert!(!pauses.covers(HOT, ms(9)), "writers have not had their turn");
        pauses.begin(HOT, ms(10));
        assert!(pauses.covers(HOT, ms(10)));
        pauses.end(HOT, ms(11));
        pauses.begin(HOT, ms(12));
        assert!(!pauses.covers(HOT, ms(11)) && !pauses.covers(HOT, ms(12)));
    }

    #[test]
    fn all_waiting_writes_go_on_when_any_pause_has_ended() {
        let (mut pauses, ms) = (WritePauses::default(), Duration::from_millis);
        pauses.begin(HOT, ms(0));
        pauses.begin(8, ms(3));
        pauses.wait(CLIENT, Writes::default());
        assert!(pauses.take_resumed(ms(4)).is_empty());
        assert_eq!(pauses.next_deadline(), Some(ms(5)));
        assert_eq!(pauses.take_resumed(ms(5)).len(), 1);
        assert_eq!((pauses.waiting(), pauses.next_deadline()), ((0, 0), Some(ms(8))));
        pauses.wait(CLIENT, Writes::default());
        pauses.end(8, ms(6));
        assert_eq!(pauses.take_resumed(ms(6)).len(), 1);
        assert!(pauses.is_empty());
    }
}
