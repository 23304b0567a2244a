//! Sends [write sets](crate::replication::write_set) to the peers, and counts the [copies](crate::cluster::copies)
//! that the peers have acknowledged.
//!
//! This node sends each write set to the peers of its shard, in frames, and notes which frames each peer has
//! acknowledged. A write has its copies when this node and the peers that have acknowledged it are in `min_copies` zones,
//! and include a majority of the [voters](crate::voters).
//!
//! If the voters are in enough zones, the other peers get the changes only from their outboxes, which costs less. While a
//! slot moves, the voters of the other shard get the part of each write set that they confirm.
//!
//! Unless this node runs with one copy, a peer gets write sets only while it is [fit](crate::replication::health::review), which means that it has caught up and is not
//! stalled. A stalled peer has no room in memory or on disk, and would not merge the write sets. A peer that is
//! catching up counts the arriving entries until it has as many as repair has announced. It would count the entries of
//! write sets too, and so believe too early that it has caught up.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::time::Duration;

use likewise_state::mistake;

use super::Peers;
use super::receivers::Receiver;
use crate::cluster::copies::count_zones;
use crate::cluster::member::{Direction, LinkId, NodeId};
use crate::limits::TICK_MIN;
use crate::message::Message;
use crate::replication::pending_copies::{PendingCopies, PendingRequest};
use crate::replication::runtime::Runtime;
use crate::request::id::Origin;
use crate::voters::electorate::Voter;
use crate::voters::table::VoterTable;

/// How far one peer has come with the queue of write sets, which is divided into numbered *pieces*.
///
/// A new link begins at the head of the queue, because the peer may have lost its disk since the last link.
#[derive(Default)]
pub(crate) struct WriteSetProgress {
    /// The pieces before this number were sent, or have left the queue.
    sent: u64,
    /// The frames that the peer has not acknowledged: the number of each frame, and the numbers of its pieces.
    in_flight: VecDeque<(u64, Range<u64>)>,
    /// The value of `sent` after the last frame that the peer has acknowledged. The peer has the write set of each
    /// waiting request that ends at this number or earlier.
    confirmed: u64,
    /// When the next frame leaves, even if the last one has not been acknowledged by then.
    due: Duration,
    /// The voter that the peer has been for all these frames.
    voter: Option<Voter>,
}

impl WriteSetProgress {
    /// Notes which voter the peer is now. If the earlier frames have not counted for that identity and all those slots, the peer
    /// begins again at the head of the queue.
    pub(super) fn set_voter(&mut self, voter: Option<Voter>) {
        let is_covered = |now: Voter| {
            self.voter
                .is_some_and(|it| it.identity == now.identity && it.slots.includes(&now.slots))
        };
        if !voter.is_none_or(is_covered) && !mistake!("a vote counts for earlier write sets") {
            *self = Self::default();
        }
        self.voter = voter;
    }

    /// Whether the peer is a voter.
    pub(super) const fn is_of_voter(&self) -> bool {
        self.voter.is_some()
    }

    /// The peer has made all frames up to this one durable.
    pub(super) fn acknowledged(&mut self, frame: u64) {
        while let Some((_, Range { end, .. })) =
            self.in_flight.pop_front_if(|(number, _)| *number <= frame)
        {
            debug_assert!(
                self.confirmed < end && end <= self.sent,
                "pieces are confirmed in order"
            );
            self.confirmed = end;
        }
    }
}

impl Receiver {
    /// When the next frame of write sets may leave. `None` if the peer gets none at present.
    ///
    /// A frame leaves at once if the peer has acknowledged the last one. Otherwise the write sets of a tick share a frame.
    /// That frame leaves before the outbox would send the same changes.
    fn write_sets_due(&self, voters: &VoterTable, pending: &PendingCopies) -> Option<Duration> {
        let WriteSetProgress { sent, in_flight, due, voter, .. } = &self.write_sets;
        let has_unsent = pending.len() > 0 && *sent < pending.end();
        let is_needed = match voter {
            Some(voter) => self.is_same_shard || voter.slots.intersects(pending.slots()),
            None => self.is_same_shard && voters.needs_other_zones,
        };
        if !has_unsent || !is_needed || !self.outbox.may_send() {
            return None;
        }
        if in_flight.is_empty() {
            return Some(Duration::ZERO);
        }
        Some(self.outbox.write_sets_due().map_or(*due, |changes_due| changes_due.min(*due)))
    }
}

impl Peers {
    /// The number of zones of this node and of the peers of its shard that meet a condition.
    pub(crate) fn zones_with(&self, counts: impl Fn(NodeId, &Receiver) -> bool) -> usize {
        let peers = self.receivers.by_node.iter();
        let peers = peers.filter(|&(&node, peer)| peer.is_same_shard && counts(node, peer));
        let settings = peers.map(|(_, receiver)| &self.links[&receiver.link].peer.copies);
        count_zones(settings.chain([&self.copy_settings]))
    }

    /// Whether a majority of the voters and enough zones have the write set of a request. This node is counted, so the caller
    /// must check that the writes are on this node's disk.
    pub(crate) fn has_enough_copies(&self, request: &PendingRequest) -> bool {
        let has_majority =
            self.voters.carry(request.slots, |it| self.has_confirmed(it, request.end));
        let is_read = matches!(request.origin, Origin::Coordinator { is_reader: true, .. });
        (has_majority || mistake!("a write needs no voters"))
            && (is_read || !self.counts_voters() || self.has_enough_zones(request.end))
    }

    /// The numbers of the voters of this shard that have the pieces before `end`. This node has them if they `are_durable`.
    pub(crate) fn confirming_voters(&self, end: u64, are_durable: bool) -> BTreeSet<usize> {
        let has_them = |voter: &&Voter| {
            self.has_confirmed(voter, end) && (are_durable || voter.link.is_some())
        };
        self.voters.electorates()[0]
            .voters
            .iter()
            .filter(has_them)
            .map(|voter| voter.number)
            .collect()
    }

    fn has_confirmed(&self, voter: &Voter, end: u64) -> bool {
        let is_confirmed =
            |peer: &Receiver| Some(peer.link) == voter.link && peer.write_sets.confirmed >= end;
        voter.link.is_none() || self.receivers.get(&voter.node()).is_some_and(is_confirmed)
    }

    fn has_enough_zones(&self, end: u64) -> bool {
        mistake!("a write set counts when it is sent" =>
            return self.zones_with(|_, peer| peer.write_sets.sent >= end) >= self.copy_settings.min_copies);
        mistake!("a write set counts one piece too early" => let end = end.max(2) - 1);
        self.zones_with(|_, peer| peer.write_sets.confirmed >= end) >= self.copy_settings.min_copies
    }

    /// Sends the write sets that are due, to the peers that are fit.
    pub(crate) fn send_write_sets(
        &mut self,
        pending: &PendingCopies,
        is_fit: impl Fn(NodeId) -> bool,
        runtime: &mut Runtime,
    ) {
        let mut frames = Vec::new();
        for (node, receiver) in &mut self.receivers.by_node {
            let due = receiver.write_sets_due(&self.voters, pending).filter(|_| is_fit(*node));
            if due.is_none_or(|due| runtime.now < due) {
                continue;
            }
            let Receiver { link, outbox, write_sets, is_same_shard, .. } = receiver;
            let only = write_sets.voter.filter(|_| !*is_same_shard).map(|voter| voter.slots);
            // A request leaves the queue when faster peers have confirmed it. This peer then never gets its write set.
            if write_sets.sent < pending.start() || only.is_some() {
                outbox.ignore_write_sets();
            }
            while write_sets.sent < pending.end() && outbox.may_send() {
                let (mut write_set, end) =
                    pending.next_frame(write_sets.sent, runtime.bounds.frame_entries);
                if let Some(slots) = &only {
                    write_set = write_set.within(slots, &runtime.state);
                }
                let frame = outbox.add_frame(write_set.bytes(), runtime.now);
                frames.push((*link, Message::WriteSet { frame, write_set }));
                write_sets.in_flight.push_back((frame, write_sets.sent..end));
                write_sets.sent = end;
            }
            if write_sets.sent == pending.end() {
                outbox.write_sets_sent(runtime.now);
            }
            write_sets.due = runtime.now + outbox.frame_interval(TICK_MIN);
        }
        for (link, frame) in frames {
            runtime.send(link, &frame);
        }
    }

    /// The numbers of the pieces in a frame that a peer has reported on. `None` if the frame does not wait for an
    /// acknowledgement on this link.
    pub(crate) fn pieces_in_frame(
        &mut self,
        link: LinkId,
        frame: u64,
        runtime: &mut Runtime,
    ) -> Option<Range<u64>> {
        let known = self.links.get(&link)?;
        if known.direction == Direction::Incoming {
            runtime.close(link, "Newer in the wrong direction".to_owned());
            return None;
        }
        let receiver = self.receivers.get(&known.peer.node).filter(|it| it.link == link)?;
        let mut in_flight = receiver.write_sets.in_flight.iter();
        in_flight.find(|(number, _)| *number == frame).map(|(_, pieces)| pieces.clone())
    }

    /// When [`Self::send_write_sets`] has something to do, if nothing else happens before.
    pub(crate) fn next_write_sets_at(
        &self,
        pending: &PendingCopies,
        is_fit: impl Fn(NodeId) -> bool,
    ) -> Option<Duration> {
        let fit = self.receivers.by_node.iter().filter(|(node, _)| is_fit(**node));
        fit.filter_map(|(_, peer)| peer.write_sets_due(&self.voters, pending)).min()
    }
}
