//! Sends a peer the entries that repair, or a voter that copies the state, has found missing there.

use likewise_state::sketch::salted;
use likewise_state::state::entry_ref::EntryRef;

use super::Peers;
use super::scope::Scope;
use crate::limits::REPAIR_RETRY_INTERVAL;
use crate::member::NodeId;

impl Peers {
    /// Puts entries that a peer lacks into its outbox. Without a link to it, another repair will find them.
    ///
    /// The same goes for entries that the outbox has no room for. To let them overflow it would empty it, and repair
    /// would begin anew forever.
    pub(crate) fn send_missing(&mut self, node: NodeId, entries: Vec<EntryRef>) {
        let Some(receiver) = self.receivers.get(&node) else { return };
        // On a slow link, each round finds the entries of the last one again. Copies would delay all later changes, which
        // the next round would find too, and the outbox would grow faster than the link empties it.
        let mut entries = receiver.outbox.not_waiting(entries);
        let room = receiver.outbox.room();
        if entries.len() > room {
            // Not the same ones first each time: entries that the peer has a later length of would be sent again and
            // again.
            let chance = salted(self.repairs, self.now.as_nanos() as u64) as usize;
            let first = chance % entries.len();
            entries.rotate_left(first);
            entries.truncate(room);
            self.needs_repair(node, self.now + REPAIR_RETRY_INTERVAL);
        }
        self.metrics.entries_sent += entries.len() as u64;
        let now = self.now;
        self.with_outbox(node, |outbox| {
            let all_fit = entries.into_iter().all(|entry| outbox.push(entry, now));
            assert!(all_fit, "there was room for them");
        });
    }

    /// Puts whole slots into the outbox of a peer, or all floors of users for one of another shard.
    pub(crate) fn transfer_slots(&mut self, node: NodeId, slots: &[u16]) {
        match self.receivers.get(&node).map(|receiver| receiver.view.scope) {
            None => {}
            Some(Scope::UserFloors) => self.send_missing(node, self.state.user_floor_refs()),
            Some(Scope::Everything) => {
                self.metrics.transferred_slots += slots.len() as u64;
                self.with_outbox(node, |outbox| outbox.push_slots(slots.iter().copied()));
            }
        }
    }
}
