//! The responding side of a repair. This side gets the symbols of both sketches, so it computes the difference.

use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::sketch::{Lookup, Sketch};
use likewise_state::state::entry_ref::EntryRef;

use super::push::view_of;
use super::sketch::SlotSketch;
use super::{Repair, Stage, fingerprint, group_digest, waits_for_erasure};
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{REPAIR_TIMEOUT, SYMBOLS_MAX, USER_HASHES_TIME};
use crate::message::{GROUP_SLOTS, GROUPS, Message};
use crate::replication::peers::Peers;
use crate::replication::repair::Surroundings;
use crate::replication::runtime::Runtime;

/// A portion of slots that a peer wants compared, and how many entries the peer has in them.
pub(super) struct RepairRequest {
    pub(super) salt: u64,
    pub(super) slots: Vec<u16>,
    pub(super) entries: u64,
    /// Whether the peer wants nothing back: see [`super::push`].
    pub(super) is_push: bool,
}

/// A portion of slots that is being compared. A node answers for one portion at a time, because a sketch takes memory
/// for each entry.
pub(super) struct Response {
    pub(super) link: LinkId,
    pub(super) slot_sketch: SlotSketch,
    /// How many entries the initiator has in these slots.
    theirs: u64,
    is_push: bool,
    /// Symbols of the initiator that have not been decoded yet.
    received: Option<Vec<u64>>,
    /// The sorted elements that only one of the two nodes has, and the lookup of their entries here.
    decoded: Option<(Vec<u64>, Lookup)>,
    last_heard: Duration,
}

impl Response {
    /// Whether there is something to do before anything else arrives.
    pub(super) fn has_work(&self) -> bool {
        !self.slot_sketch.is_read() || self.received.is_some() || self.decoded.is_some()
    }
}

/// Replies to a peer that asks whether the states are equal. If they are not, the reply has the fingerprints of the
/// slots in each group that differs.
pub(super) fn compare(
    link: LinkId,
    salt: u64,
    root: Digest,
    theirs: &[u8; GROUPS],
    around: &mut Surroundings<'_>,
) {
    let Surroundings { health, peers, runtime } = around;
    let view = peers.view(link);
    mistake!("only roots are compared" => let root = view.root_digest(&runtime.state));
    // A node whose disk can't write never says `Equal`. Some of its entries may be only in memory, and the peer would take
    // the reply as proof of a copy.
    if runtime.is_writable && view.root_digest(&runtime.state) == root {
        health.found_equal(peers.links[&link].peer.node, peers, runtime);
        let bootstrapped = health.helps_to_catch_up(link, peers);
        return runtime.send(link, &Message::Equal { bootstrapped });
    }
    if health.is_busy_for(link, peers, runtime) {
        return runtime.send(link, &Message::Busy);
    }
    let numbered = (0u8..).zip(theirs);
    let differing = numbered.filter(|&(number, &theirs)| {
        fingerprint(group_digest(&runtime.state, &view, usize::from(number)), salt) != theirs
    });
    let groups = differing.map(|(number, _)| {
        let first = usize::from(number) * GROUP_SLOTS;
        let digest = |slot| view.slot_digest(&runtime.state, first + slot);
        (number, std::array::from_fn(|slot| fingerprint(digest(slot), salt)))
    });
    let bootstrapped = health.helps_to_catch_up(link, peers);
    let groups = groups.collect();
    runtime.send(link, &Message::Slots { bootstrapped, groups });
}

/// Begins a bulk transfer of these slots in both directions. `ours` is the number of entries that this node has to send.
fn exchange_slots(
    link: LinkId,
    slots: &[u16],
    ours: u64,
    peers: &mut Peers,
    runtime: &mut Runtime,
) {
    if ours > 0 {
        let node = peers.links[&link].peer.node;
        peers.receivers.transfer_slots(node, &peers.view(link), slots, runtime);
    }
    runtime.send(link, &Message::TransferSlots { missing: ours });
}

impl Repair {
    /// A peer wants some slots compared, and makes its sketch of them. This node makes its own meanwhile.
    pub(super) fn begin_response(
        &mut self,
        link: LinkId,
        request: RepairRequest,
        around: &mut Surroundings<'_>,
    ) {
        let waits_for_erasure = waits_for_erasure(link, around);
        let Surroundings { health, peers, runtime } = around;
        let RepairRequest { salt, slots, entries: theirs, is_push } = request;
        let is_taken = self.response.as_ref().is_some_and(|response| {
            response.link != link && runtime.now < response.last_heard + REPAIR_TIMEOUT
        });
        let node = peers.links[&link].peer.node;
        let is_busy = match is_push {
            // A transfer to the peer must not delay a push. The peer may have no room for that transfer until it has
            // dropped the slots that it pushes.
            true => !health.can_take_from(node, peers, runtime),
            // While this node sends the peer a backlog, a sketch would only find entries that are on their way. So this
            // node refuses sketches. It still answers comparisons, which are the quickest way for the peer to learn
            // that nothing else is missing.
            false => {
                peers.receivers.has_backlog_for(node)
                    || health.is_busy_for(link, peers, runtime)
                    || waits_for_erasure
            }
        };
        let is_new_round = self.answered_round != Some((link, salt));
        // A new round must wait while this node's own round with the peer does the same work. It must also wait until
        // the entries of the peer's last round have arrived. They may stand behind many other changes in the outbox, and
        // the peer only counts what arrives. So it would take two quick rounds for proof that it has caught up.
        let is_too_early = !is_push
            && is_new_round
            && (self.is_repairing_with(node, runtime) || peers.receivers.owes_announced(node));
        if is_taken || is_busy || is_too_early {
            return runtime.send(link, &Message::Busy);
        }
        self.response = None;
        self.answered_round = Some((link, salt));
        peers.receivers.found_repairing(node);
        if let Some(&first) = slots.first().filter(|_| !is_new_round) {
            health.reached_slot(link, first.into(), false, peers, runtime.now);
        }
        let ours = view_of(peers, link, is_push).entries_in_all(&runtime.state, &slots) as u64;
        // If one node has 300 entries more than the other, at least 300 entries differ. A sketch needs about 1.3
        // symbols for each difference, which is rounded here to 4 symbols for 3 differences.
        if is_transfer_cheaper(ours, theirs, (ours.abs_diff(theirs) / 3).saturating_mul(4) as usize)
        {
            if theirs > 0 {
                peers.receivers.schedule.transfer_from(node, runtime.now);
            }
            return exchange_slots(link, &slots, if is_push { 0 } else { ours }, peers, runtime);
        }
        // A correct peer asks for few entries at once. If this node had many times more, it would have chosen a
        // transfer above.
        if slots.len() > 1 && ours > 4 * runtime.bounds.sketch_entries as u64 {
            let reason = format!("a repair of {ours} entries at once");
            return runtime.close(link, reason);
        }
        self.response = Some(Response {
            link,
            slot_sketch: SlotSketch::new(slots, salt, is_push, link, peers, runtime),
            theirs,
            is_push,
            received: None,
            decoded: None,
            last_heard: runtime.now,
        });
    }

    /// Whether this node is sketching in a round of its own with this peer, and that round has priority over a new
    /// round of the peer.
    ///
    /// A round repairs both nodes, so two rounds at once would only double the work. A round has priority once the peer
    /// has replied to its sketch. If both rounds begin at the same time, the node with the smaller id keeps its round.
    fn is_repairing_with(&self, node: NodeId, runtime: &Runtime) -> bool {
        self.round.as_ref().is_some_and(|round| {
            let is_sketching =
                matches!(round.stage, Stage::Sketching(..) | Stage::Sent(_) | Stage::LookingUp(..));
            let goes_first = round.is_accepted || runtime.me < node;
            round.node == node && round.push_repair.is_none() && is_sketching && goes_first
        })
    }

    /// A peer has sent symbols of its sketch.
    pub(super) fn add_symbols(
        &mut self,
        link: LinkId,
        first: u64,
        symbols: Vec<u64>,
        runtime: &mut Runtime,
    ) {
        let response = self.response.as_mut().filter(|response| response.link == link);
        // Without a response, this node has replied `TransferSlots` or `Busy` while the symbols were on their way.
        let Some(response) = response else { return };
        if response.received.is_some() || response.decoded.is_some() || first != 0 {
            self.response = None;
            let reason = "symbols of a sketch out of order".to_owned();
            return runtime.close(link, reason);
        }
        response.last_heard = runtime.now;
        response.received = Some(symbols);
    }

    /// Does a part of the work on the sketch, and compares after the last part.
    pub(super) fn advance_response(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        let Some(response) = self.response.as_mut().filter(|open| open.has_work()) else {
            return;
        };
        if response.decoded.is_some() {
            return self.advance_reply(peers, runtime);
        }
        let size = response.received.as_ref().map(Vec::len);
        self.user_hashes_until = Some(runtime.now + USER_HASHES_TIME);
        if response.slot_sketch.advance(&runtime.state, &mut self.user_hashes, size)
            && size.is_some()
        {
            let response = self.response.take();
            self.compare_symbols(
                response.expect("the response has just been used"),
                peers,
                runtime,
            );
        }
    }

    /// Goes on with the difference if the symbols show it, or else asks for more of them.
    fn compare_symbols(
        &mut self,
        mut response: Response,
        peers: &mut Peers,
        runtime: &mut Runtime,
    ) {
        assert!(
            response.slot_sketch.is_read(),
            "a sketch is compared only when it has all its slots"
        );
        let link = response.link;
        let ours = response.slot_sketch.len() as u64;
        let sketch = &mut response.slot_sketch.sketch;
        let found = match sketch.decode(&response.received.take().unwrap_or_default()) {
            Ok(found) => found,
            Err(next) => {
                let size = next.max(Sketch::size_for(ours.abs_diff(response.theirs) as f64));
                if is_transfer_cheaper(ours, response.theirs, size) {
                    let sent = if response.is_push { 0 } else { ours };
                    return exchange_slots(
                        link,
                        response.slot_sketch.slots(),
                        sent,
                        peers,
                        runtime,
                    );
                }
                self.response = Some(response);
                return runtime.send(link, &Message::More { until: size as u64 });
            }
        };
        let lookup = Lookup::new(found.iter().map(|&element| element as u32).collect());
        response.decoded = Some((found, lookup));
        self.response = Some(response);
        self.advance_reply(peers, runtime);
    }

    /// Looks up a part of the decoded elements, and replies after the last part.
    ///
    /// If an element belongs to an entry here, the peer lacks that entry. Every other element belongs to an entry of the peer,
    /// and this node asks for it.
    fn advance_reply(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        let finished = self.response.take_if(|Response { slot_sketch, decoded, .. }| {
            decoded.as_mut().is_some_and(|(_, lookup)| slot_sketch.look_up(lookup))
        });
        let Some(Response { link, is_push, decoded: Some((found, lookup)), .. }) = finished else {
            return;
        };
        // The lookup matches only the lower half of an element, so the result is checked against the whole elements.
        let mut matches = lookup.found;
        matches.retain(|(element, _)| found.binary_search(element).is_ok());
        let (mut own_elements, entries): (Vec<u64>, Vec<EntryRef>) = matches.into_iter().unzip();
        own_elements.sort_unstable();
        let wanted = found.iter().filter(|element| own_elements.binary_search(element).is_err());
        let elements = wanted.map(|&element| element as u32).collect();
        let entries = if is_push { Vec::new() } else { entries };
        let missing = entries.len() as u64;
        peers.receivers.send_announced(peers.links[&link].peer.node, entries, runtime.now);
        runtime.send(link, &Message::Want { elements, missing });
    }
}

/// Whether it costs less to send slots as a whole than to go on with a sketch of this many symbols. `ours` and `theirs`
/// are the numbers of entries that the two nodes have in the slots.
const fn is_transfer_cheaper(ours: u64, theirs: u64, symbols: usize) -> bool {
    // With a sketch, each difference costs about 41 bytes: 1.3 symbols, and the entry that is then sent. So the whole
    // repair costs 41 / 1.3, or about 30 bytes, for each symbol of the sketch. A transfer costs about 14 bytes for each
    // entry of both nodes. So the costs are equal at about one symbol for two entries. The 64 keeps small repairs on
    // sketches, where few bytes are at stake.
    let break_even = ours.saturating_add(theirs) / 2 + 64;
    symbols as u64 > break_even || symbols >= SYMBOLS_MAX
}
