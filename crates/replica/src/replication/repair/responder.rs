//! The responding side of a repair. It has the symbols of both sides, so it is the one that finds the difference.

use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::sketch::decode;
use likewise_state::state::entry_ref::EntryRef;

use super::cover::{sketch_step, view_of};
use super::sketch::SlotSketch;
use super::{Repair, group_digest, mark};
use crate::cluster::member::LinkId;
use crate::limits::{REPAIR_TIMEOUT, SYMBOLS_MAX, SYMBOLS_PER_DIFFERENCE};
use crate::message::{GROUP_SLOTS, GROUPS, Message};
use crate::replication::peers::Peers;

/// A batch of slots that a peer wants compared, and how many entries it has in them.
pub(super) struct Request {
    pub(super) salt: u64,
    pub(super) slots: Vec<u16>,
    pub(super) entries: u64,
    /// Whether it wants nothing back: see [`super::cover`].
    pub(super) is_cover: bool,
}

/// A batch of slots that is being compared. There is one at a time, because it takes memory for each entry.
pub(super) struct Response {
    pub(super) link: LinkId,
    sketch: SlotSketch,
    /// How many entries the other side has in these slots.
    theirs: u64,
    is_cover: bool,
    /// Symbols of the other side that have not been looked at.
    received: Option<Vec<u64>>,
    /// The symbols of both sides, subtracted (XOR).
    difference: Vec<u64>,
    last_heard: Duration,
}

impl Response {
    /// Whether there is something to do before anything else arrives.
    pub(super) fn has_work(&self) -> bool {
        !self.sketch.is_read() || self.received.is_some()
    }
}

/// A peer asks whether the states are equal.
pub(super) fn compare(
    link: LinkId,
    salt: u64,
    root: Digest,
    theirs: &[u8; GROUPS],
    peers: &mut Peers,
) {
    let view = peers.view(link);
    mistake!("only roots are compared" => let root = view.root_digest(&peers.state));
    // What the disk could not take may be gone after the next start, so then this node is equal to none.
    if peers.readiness.is_writable() && view.root_digest(&peers.state) == root {
        peers.found_equal(peers.links[&link].peer.node);
        let bootstrapped = peers.helps_to_catch_up(link);
        return peers.send(link, &Message::Equal { bootstrapped });
    }
    if peers.is_busy_for(link) {
        return peers.send(link, &Message::Busy);
    }
    let numbered = (0u8..).zip(theirs);
    let differing = numbered.filter(|&(number, &theirs)| {
        mark(group_digest(&peers.state, &view, usize::from(number)), salt) != theirs
    });
    let groups = differing.map(|(number, _)| {
        let first = usize::from(number) * GROUP_SLOTS;
        let digest = |slot| view.slot_digest(&peers.state, first + slot);
        (number, std::array::from_fn(|slot| mark(digest(slot), salt)))
    });
    let (bootstrapped, groups) = (peers.helps_to_catch_up(link), groups.collect());
    peers.send(link, &Message::Slots { bootstrapped, groups });
}

/// Both sides send these slots as a whole.
fn exchange_slots(link: LinkId, slots: &[u16], ours: u64, peers: &mut Peers) {
    if ours > 0 {
        let node = peers.links[&link].peer.node;
        peers.transfer_slots(node, &peers.view(link), slots);
    }
    peers.send(link, &Message::TransferSlots { missing: ours });
}

impl Repair {
    /// A peer wants some slots compared, and makes its sketch of them. This node makes its own meanwhile.
    pub(super) fn begin_response(&mut self, link: LinkId, request: Request, peers: &mut Peers) {
        let Request { salt, slots, entries: theirs, is_cover } = request;
        let is_taken = self.response.as_ref().is_some_and(|response| {
            response.link != link && peers.now < response.last_heard + REPAIR_TIMEOUT
        });
        let node = peers.links[&link].peer.node;
        let is_busy = match is_cover {
            // What this node still sends must not matter: the peer may have no room for it until it has dropped the slots.
            true => !peers.can_take_from(node),
            // A backlog refuses only sketches. By comparing, the peer learns soonest that nothing else is missing.
            false => peers.has_backlog_for(node) || peers.is_busy_for(link),
        };
        if is_taken || is_busy {
            return peers.send(link, &Message::Busy);
        }
        self.response = None;
        let view = view_of(peers, link, is_cover);
        let entries = slots.iter().map(|&slot| view.entries_in(&peers.state, slot) as u64);
        let ours = entries.sum();
        if is_transfer_cheaper(ours, theirs, 0) {
            if theirs > 0 {
                peers.transfer_from(node);
            }
            return exchange_slots(link, &slots, if is_cover { 0 } else { ours }, peers);
        }
        // The peer has chosen slots in which it has few enough entries, and there are not many times more here.
        if slots.len() > 1 && ours > 4 * peers.bounds.sketch_entries as u64 {
            let reason = format!("a repair of {ours} entries at once");
            return peers.close(link, reason);
        }
        self.response = Some(Response {
            link,
            sketch: SlotSketch::new(slots, view, salt, sketch_step(peers, is_cover)),
            theirs,
            is_cover,
            received: None,
            difference: Vec::new(),
            last_heard: peers.now,
        });
    }

    /// A peer has sent symbols of its sketch.
    pub(super) fn add_symbols(
        &mut self,
        link: LinkId,
        first: u64,
        symbols: Vec<u64>,
        peers: &mut Peers,
    ) {
        let response = self.response.as_mut().filter(|response| response.link == link);
        // If there is none, the symbols have crossed with `TransferSlots`.
        let Some(response) = response else { return };
        if response.received.is_some() || response.difference.len() as u64 != first {
            self.response = None;
            let reason = "symbols of a sketch out of order".to_owned();
            return peers.close(link, reason);
        }
        response.last_heard = peers.now;
        response.received = Some(symbols);
    }

    /// Does a part of the work on the sketch, and compares after the last part.
    pub(super) fn advance_response(&mut self, peers: &mut Peers) {
        let Some(response) = self.response.as_mut().filter(|it| it.has_work()) else { return };
        let received = response.received.as_ref().map(Vec::len);
        let until = received.map(|more| response.difference.len() + more);
        if response.sketch.advance(&peers.state, until) && until.is_some() {
            let response = self.response.take();
            self.compare_symbols(response.expect("it has just been looked at"), peers);
        }
    }

    /// Replies with the difference if the symbols show it, or else asks for more of them.
    fn compare_symbols(&mut self, mut response: Response, peers: &mut Peers) {
        let theirs = response.received.take().unwrap_or_default();
        let until = response.difference.len() + theirs.len();
        let ours = response.sketch.symbols(until);
        response.difference.extend(ours.iter().zip(theirs).map(|(ours, theirs)| ours ^ theirs));
        let (link, ours) = (response.link, response.sketch.len() as u64);
        if is_transfer_cheaper(ours, response.theirs, until) {
            let sent = if response.is_cover { 0 } else { ours };
            return exchange_slots(link, response.sketch.slots(), sent, peers);
        }
        let found = match decode(response.difference.clone()) {
            Ok(found) => found,
            Err(revealed) => {
                let least = symbols_at_least(ours, response.theirs);
                let until = next_symbols(until, revealed).max(least).min(SYMBOLS_MAX) as u64;
                self.response = Some(response);
                return peers.send(link, &Message::More { until });
            }
        };
        let is_ours = |element| found.binary_search(&element).is_ok();
        let (mut ours, entries): (Vec<u64>, Vec<EntryRef>) = response.sketch.find(is_ours).unzip();
        ours.sort_unstable();
        let theirs = found.iter().filter(|element| ours.binary_search(element).is_err());
        let elements = theirs.map(|&element| element as u32).collect();
        let entries = if response.is_cover { Vec::new() } else { entries };
        let missing = entries.len() as u64;
        peers.send_missing(peers.links[&link].peer.node, entries);
        peers.send(link, &Message::Want { elements, missing });
    }
}

/// How many symbols to have next, if `symbols` of them reveal only `revealed` elements. The closer they are to
/// being enough, the more they reveal: of the 1.38 symbols for each difference that nearly always suffice, half reveal
/// one element in twenty, and nine tenths one in five.
fn next_symbols(symbols: usize, revealed: usize) -> usize {
    let share = revealed as f64 / symbols.max(1) as f64;
    let growth = (0.5 - 1.7 * share).clamp(0.06, 0.5);
    symbols + 2 + (symbols as f64 * growth) as usize
}

/// How many symbols two sets need at least, because their sizes differ.
fn symbols_at_least(ours: u64, theirs: u64) -> usize {
    (ours.abs_diff(theirs) as f64 * SYMBOLS_PER_DIFFERENCE) as usize
}

/// Whether it costs less to send slots as a whole. A sketch takes some 41 bytes for each difference, symbols and entry
/// together; a transfer some 14 bytes for each entry, in both directions.
fn is_transfer_cheaper(ours: u64, theirs: u64, symbols: usize) -> bool {
    let enough = ours.saturating_add(theirs) / 2 + 64;
    let symbols = symbols.max(symbols_at_least(ours, theirs));
    symbols as u64 > enough || symbols >= SYMBOLS_MAX
}
