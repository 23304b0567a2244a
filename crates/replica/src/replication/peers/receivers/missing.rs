//! Sends a peer the entries that repair, or a voter that copies the state, has found missing there.

use std::time::Duration;

use likewise_state::state::entry_ref::EntryRef;
use likewise_state::state::erasure::USER_FLOORS_SLOT;

use super::Receivers;
use crate::cluster::member::NodeId;
use crate::limits::REPAIR_RETRY_INTERVAL;
use crate::replication::outbox::{Outbox, Source};
use crate::replication::peers::view::View;
use crate::replication::runtime::Runtime;

impl Receivers {
    /// Puts entries that a peer lacks into its outbox. Without a link to the peer, a later repair finds them again.
    ///
    /// A later repair also finds the entries that the outbox has no room for. They must not overflow the outbox, because an
    /// overflow drops all entries, and repair would never get any of them to the peer.
    pub(crate) fn send_missing(&mut self, node: NodeId, entries: Vec<EntryRef>, now: Duration) {
        let Some(receiver) = self.by_node.get(&node) else { return };
        // On a slow link, each round finds the entries of the last round again. Duplicates would delay all later changes,
        // which the next round would find too. The outbox would then grow faster than the link empties it.
        let mut entries = receiver.outbox.not_waiting(entries);
        let room = receiver.outbox.room();
        if entries.len() > room {
            // Each round sends another part of the entries. If two nodes have different versions of an entry, a sketch
            // does not show which is newer, so both nodes send theirs. Sending the older version changes nothing, and
            // the next round may find it again. Such entries could fill the outbox in every round if the first entries
            // were always chosen.
            let chance = self.schedule.salt(now) as usize;
            let first = chance % entries.len();
            entries.rotate_left(first);
            entries.truncate(room);
            self.entries_dropped(node, now + REPAIR_RETRY_INTERVAL);
        }
        self.metrics.entries_sent += entries.len() as u64;
        self.with_outbox(node, |outbox| {
            // A missing entry may be waiting already. The peer needs its present value, and a write set may have an older one.
            outbox.ignore_write_sets();
            let all_fit = entries.into_iter().all(|entry| outbox.push(entry, Source::Other, now));
            assert!(all_fit, "there was room for them");
        });
    }

    /// Sends the entries that a round of the peer has found missing, and that the reply to that round announces.
    pub(crate) fn send_announced(&mut self, node: NodeId, entries: Vec<EntryRef>, now: Duration) {
        if !entries.is_empty() {
            self.send_missing(node, entries, now);
            self.with_outbox(node, Outbox::mark_announced);
        }
    }

    /// Whether entries that the last round of a peer has found missing are still on their way to that peer.
    pub(crate) fn owes_announced(&self, node: NodeId) -> bool {
        self.by_node.get(&node).is_some_and(|receiver| receiver.outbox.owes_announced())
    }

    /// Moves up to a frame of these entries into the outbox of a peer, and leaves room there for the changes of clients.
    pub(crate) fn send_some(
        &mut self,
        node: NodeId,
        entries: &mut Vec<EntryRef>,
        runtime: &Runtime,
    ) {
        let Some(receiver) = self.by_node.get(&node) else { return };
        let waiting_max =
            runtime.bounds.frame_entries.min(runtime.bounds.outbox_entries.div_ceil(2));
        let room = waiting_max.saturating_sub(receiver.outbox.waiting());
        if room > 0 && !entries.is_empty() {
            self.send_missing(
                node,
                entries.split_off(entries.len().saturating_sub(room)),
                runtime.now,
            );
        }
    }

    /// Puts whole slots into the outbox of a peer, as far as they are in the view.
    pub(crate) fn transfer_slots(
        &mut self,
        node: NodeId,
        view: &View,
        slots: &[u16],
        runtime: &Runtime,
    ) {
        let (whole, others): (Vec<u16>, Vec<u16>) =
            slots.iter().partition(|&&slot| view.slots.contains(slot.into()));
        if others.contains(&(USER_FLOORS_SLOT as u16)) {
            self.send_missing(node, runtime.state.user_floor_refs(), runtime.now);
        }
        if self.by_node.contains_key(&node) {
            self.metrics.transferred_slots += whole.len() as u64;
            self.with_outbox(node, |outbox| outbox.push_slots(whole.into_iter()));
        }
    }
}
