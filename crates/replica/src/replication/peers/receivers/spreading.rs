//! Which peers get a change: those that own or serve its slot.
//!
//! A node normally sends only the changes of its own clients. There is one exception: while this node moves a slot to a
//! peer, it also *relays* (passes on) the changes that other nodes send for that slot. So once the peer has
//! acknowledged the outbox, the peer has all that this node has of the slot.

use std::time::Duration;

use likewise_state::slot::Slots;
use likewise_state::state::entry_ref::EntryRef;

use super::{Receiver, Receivers};
use crate::cluster::member::NodeId;
use crate::replication::outbox::{Mark, Source};

/// The slots whose changes go to one peer.
#[derive(Clone, Copy, Default)]
pub(crate) struct WantedSlots {
    /// The slots whose changes go to the peer when a client of this node makes them: the slots that the peer owns or
    /// serves.
    pub(crate) of_clients: Slots,
    /// The slots whose changes also go to the peer when another node has sent them here.
    pub(crate) relayed: Slots,
    /// Whether the floors of users go to the peer. If not, the peer's shard gets the erasure as a forwarded request, or
    /// by repair.
    pub(crate) user_floors: bool,
    /// Whether the peer is of another shard, and serves no slot that this node does.
    pub(crate) is_apart: bool,
}

impl WantedSlots {
    /// The wanted slots of a peer while no slot moves. A peer of this shard wants all changes of this node's clients,
    /// and a peer of another shard wants none.
    pub(crate) fn without_moves(is_same_shard: bool) -> Self {
        let of_clients = if is_same_shard { Slots::ALL } else { Slots::NONE };
        Self {
            of_clients,
            relayed: Slots::NONE,
            user_floors: is_same_shard,
            is_apart: !is_same_shard,
        }
    }
}

impl Receivers {
    /// Sets which changes go to a peer.
    pub(crate) fn set_wanted(&mut self, node: NodeId, wanted: WantedSlots) {
        if let Some(receiver) = self.by_node.get_mut(&node) {
            receiver.wanted = wanted;
        }
        self.relayed = self.by_node.values().map(|receiver| receiver.wanted.relayed).collect();
    }

    /// Puts a change of a client into the outbox of each peer that wants its slot, and into the backlogs of absent peers.
    pub(crate) fn changed(&mut self, entry: EntryRef, source: Source, now: Duration) {
        self.last_change = now;
        self.progress.changed(1);
        self.backlogs.push(entry);
        self.push(
            entry,
            source,
            |wanted| match entry.is_of_user_floor() {
                true => wanted.user_floors,
                false => wanted.of_clients.contains(entry.slot()),
            },
            now,
        );
    }

    /// Notes that an entry of another node has changed the state, and relays the entry if its slot is moving.
    #[inline]
    pub(crate) fn changed_by_peer(&mut self, entry: EntryRef, now: Duration) {
        self.last_change = now;
        let is_relayed = |slots: &Slots| match entry.is_of_user_floor() {
            true => !slots.is_empty(),
            false => slots.contains(entry.slot()),
        };
        if is_relayed(&self.relayed) && !entry.is_displaced() {
            self.push(entry, Source::Other, |wanted| is_relayed(&wanted.relayed), now);
        }
    }

    /// Whether any slot is relayed.
    pub(crate) fn is_relaying(&self) -> bool {
        !self.relayed.is_empty()
    }

    /// Notes that a bulk transfer from another node has changed these slots.
    ///
    /// The entries of a bulk transfer are not relayed. So if this node is moving one of the slots to a peer, that peer
    /// now lacks entries, and the migration must start over.
    pub(crate) fn changed_in_bulk(&mut self, slots: &Slots) {
        for receiver in self.by_node.values_mut() {
            receiver.outbox_gaps += u64::from(receiver.wanted.relayed.intersects(slots));
        }
    }

    #[inline]
    fn push(
        &mut self,
        entry: EntryRef,
        source: Source,
        wants: impl Fn(&WantedSlots) -> bool,
        now: Duration,
    ) {
        let mut emptied = Vec::new();
        for (&node, Receiver { wanted, outbox, overflows, .. }) in &mut self.by_node {
            if !wants(wanted) {
                continue;
            }
            if !outbox.push(entry, source, now) {
                *overflows += 1;
                emptied.push(node);
            }
            self.frames_due = self.frames_due.min(outbox.next_deadline());
        }
        self.metrics.overflows += emptied.len() as u64;
        // A full outbox drops all its entries. Repair finds them again.
        for node in emptied {
            self.entries_dropped(node, now);
        }
    }

    /// Makes all entries in the outbox of a peer due at once, and returns a mark for the end of that outbox.
    pub(crate) fn flush_and_mark(&mut self, node: NodeId) -> Option<Mark> {
        let mut mark = None;
        self.with_outbox(node, |outbox| mark = Some(outbox.flush_and_mark()));
        mark
    }

    /// Whether a peer has acknowledged all entries before a mark. The mark must be from the outbox of the peer's
    /// present link.
    pub(crate) fn has_delivered(&self, node: NodeId, mark: Mark) -> bool {
        self.by_node.get(&node).is_some_and(|receiver| receiver.outbox.has_delivered(mark))
    }
}
