//! Anti-entropy repair: two nodes compare their states, and send each other the entries that the other one lacks.
//!
//! Replication sends each change to each peer once. A peer misses changes when their sender crashes, when the sender's
//! outbox overflows, when the peer was down for a long time, or when it is new. Repair finds such changes, however they
//! got lost.
//!
//! One repair between two nodes is a *round*. The *initiator* begins the round, and the *responder* replies. The
//! traffic of a round depends on how much differs, and its work on the size of the slots that differ:
//!
//! 1. **Compare** digests, which are hashes of sets of entries. The initiator sends the digest of its whole state.
//!    Usually the responder has the same digest, and the round ends here. The request also divides the 1,024 slots into
//!    128 groups of 8, and has a one-byte hash of each group's digest, a *fingerprint*. For each group whose
//!    fingerprint differs, the responder replies with the fingerprints of the 8 slots. The initiator then knows which
//!    slots differ. While clients write, it compares a few times, and keeps only the slots that differ every time.
//! 2. **Sketch** the slots that differ, one *portion* of them at a time, to limit the memory. A sketch is a short list
//!    of numbers, the *symbols*. Each symbol is the XOR of the hashes of many entries. The responder combines the
//!    initiator's sketch with its own, also by XOR, so the entries that both nodes have cancel out. What is left
//!    reveals the hashes of the entries that only one node has. That takes about 1.3 symbols for each such entry, and
//!    more if the entries are few. If the symbols were too few, the responder asks for a larger sketch.
//!    [`likewise_state::sketch`] has the details.
//! 3. **Send** the missing entries through the outboxes of both sides, where they are acknowledged like every other
//!    change. If too much differs for a sketch, both sides send the slots as a whole (*bulk transfer*).
//!
//! A round repairs both nodes, but it can overlook a difference: two digests have the same fingerprint once in 256
//! times. Each round mixes a new number, its *salt*, into the fingerprints and the hashes. So a later round finds that
//! difference.
//!
//! This file is the initiator, and [`responder`] is the other side. Both make a [`sketch`] in [`steps`]. [`push`] is a round in one
//! direction. The initiator goes through these stages:
//!
//! | stage           | waits for       | then                                                                  |
//! |-----------------|-----------------|-----------------------------------------------------------------------|
//! | comparing       | `Equal`         | done                                                                  |
//! | comparing       | `Slots`         | sketching the first slots; or confirming, if changes are in transit   |
//! | comparing       | `Slots`         | another round soon, if a [backlog](super::backlogs) is on its way     |
//! | confirming      | a moment        | comparing again; only slots that differ every time count              |
//! | sketching       | the sketch      | sends it, and is in stage *sent*                                      |
//! | sent            | `More`          | sketching with more symbols                                           |
//! | sent            | `Want`          | looking up                                                            |
//! | looking up      | those entries   | sends them; the next slots, or done                                   |
//! | sketching, sent | `TransferSlots` | sends the slots as a whole; the next slots, or done                   |

use std::collections::VecDeque;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::sketch::{Lookup, Sketch, UserHashes, salted};
use likewise_state::slot::SLOTS;
use likewise_state::state::State;

use crate::cluster::member::{Direction, LinkId, NodeId};
use crate::limits::{
    CATCH_UP_INTERVAL, REPAIR_CHECK_DELAY, REPAIR_COMPARISONS_MAX, REPAIR_RETRY_INTERVAL,
    REPAIR_TIMEOUT, SYMBOLS_MAX,
};
use crate::message::{GROUP_SLOTS, GROUPS, Message};
use crate::replication::health::HealthMonitor;
use crate::replication::health::catching_up::Compared;
use crate::replication::peers::view::View;
use crate::replication::peers::{Peers, RepairMetrics};
use crate::replication::runtime::{Runtime, Steps};

pub(crate) mod push;
mod responder;
mod sketch;
mod steps;

use push::{PushRepair, view_of};
use responder::{RepairRequest, Response, compare};
use sketch::SlotSketch;

/// Both sides of repair at one node. [`Peers`] decides which peer is repaired next, and sends the entries that repair
/// finds.
#[derive(Default)]
pub(crate) struct Repair {
    round: Option<Round>,
    /// The repair of a peer that this node responds to.
    response: Option<Response>,
    /// The link and the salt of the last round that this node has responded to.
    answered_round: Option<(LinkId, u64)>,
    steps: Steps,
    /// A cache of the hashes of user ids. This node uses it both as initiator and as responder.
    user_hashes: UserHashes,
    /// When that cache is dropped.
    user_hashes_until: Option<Duration>,
    /// The result of the last push repair, until it is taken.
    finished_push: Option<PushRepair>,
    /// Whether a voter copies the state of this node, and so waits for the present round or for the next one.
    pub(super) is_awaited_by_voter: bool,
    /// How the rounds have ended. [`Peers`] counts the traffic.
    metrics: RepairMetrics,
}

/// A repair that this node has begun.
struct Round {
    link: LinkId,
    node: NodeId,
    salt: u64,
    stage: Stage,
    /// Whether no entry had changed for a while at each comparison. Then no difference is due to a change in transit.
    is_quiet: bool,
    /// Slots that differed in each comparison so far.
    suspected: Option<Vec<u16>>,
    comparisons: u32,
    /// The slots that are still to be sketched, in portions. Each portion gets one sketch.
    portions: VecDeque<Vec<u16>>,
    /// Whether the timer has begun this round, and not an event such as a new link or an overflow.
    is_regular: bool,
    /// Whether the responder has accepted a request for a sketch in this round. The round then has priority over a new
    /// round that the peer begins with this node.
    is_accepted: bool,
    /// How many differences the sketches of this round have found so far.
    found: u64,
    /// How many entries of this node the finished sketches of this round have covered.
    entries_done: usize,
    /// How many differences a slot is likely to have, before any is known.
    differences_per_slot: f64,
    /// Whether the responder has said that it is *bootstrapped*: it has caught up itself, or has started with data.
    /// Only a round with such a peer shows that this node has the likes of its shard.
    is_peer_bootstrapped: bool,
    /// How many entries this node lacks and expects from the responder, by the responder's replies so far.
    missing: u64,
    /// The slots that both nodes served when the round began.
    view: View,
    began_at: Duration,
    /// When this node last sent a request of this round, or got a reply. The timeout runs from this time.
    last_message_at: Duration,
    /// When this node sent the request that was answered last.
    asked_at: Duration,
    /// Set in a push repair.
    push_repair: Option<PushRepair>,
}

enum Stage {
    Comparing,
    /// Changes are on their way, so some slots differ only for a moment. They are compared again at this time.
    Confirming(Duration),
    /// The symbols for a sketch of this size are being made.
    Sketching(SlotSketch, usize),
    Sent(SlotSketch),
    /// The entries that the responder wants are being looked up.
    LookingUp(SlotSketch, Lookup),
}

impl Round {
    fn new(node: NodeId, link: LinkId, salt: u64, peers: &Peers, runtime: &Runtime) -> Self {
        Self {
            link,
            node,
            salt,
            stage: Stage::Comparing,
            is_quiet: peers.receivers.quiet_time(runtime.now) > REPAIR_RETRY_INTERVAL,
            suspected: None,
            comparisons: 0,
            portions: VecDeque::new(),
            is_regular: false,
            is_accepted: false,
            found: 0,
            entries_done: 0,
            differences_per_slot: 0.0,
            is_peer_bootstrapped: false,
            missing: 0,
            view: peers.view(link),
            began_at: runtime.now,
            last_message_at: runtime.now,
            asked_at: runtime.now,
            push_repair: None,
        }
    }

    fn send_compare(&self, peers: &mut Peers, runtime: &mut Runtime) {
        let view = peers.view(self.link);
        let mut fingerprints = Box::new([0; GROUPS]);
        let mut root = Digest::default();
        for (number, group) in fingerprints.iter_mut().enumerate() {
            let digest = group_digest(&runtime.state, &view, number);
            root += digest;
            *group = fingerprint(digest, self.salt);
        }
        runtime.send(self.link, &Message::Compare { salt: self.salt, root, fingerprints });
    }

    /// The result of this round for catching up: when the peer was compared, and whether the peer is bootstrapped.
    fn compared(&self, health: &HealthMonitor, peers: &Peers) -> Compared {
        let has_common_slots = self.view == peers.view(self.link);
        Compared {
            began_at: self.began_at,
            at: self.asked_at,
            is_bootstrapped: self.is_peer_bootstrapped,
            slots: self.view.slots,
            has_all_slots: has_common_slots && health.serves_all_to_copy(self.link, peers),
            has_common_slots,
        }
    }

    /// Ends a round whose missing entries are all on their way, and plans the next round with the same peer.
    ///
    /// A node that has not caught up waits for the entries, and compares again. Any other node checks the result with
    /// another round: soon if the peer may still lack entries, and a little later if no client writes. Otherwise the
    /// next regular round is enough.
    fn end(self, around: &mut Surroundings<'_>) {
        let Surroundings { health, peers, runtime } = around;
        health.round_done(self.node, peers, runtime);
        if self.is_regular {
            peers.receivers.schedule.rest_after_sketching(self.entries_done, runtime);
        }
        if health.needs_another_round(self.link, peers, runtime.now) {
            let compared = self.compared(health, peers);
            health.await_missing(self.node, compared, self.missing, peers, runtime.now);
            peers.receivers.repair_again(self.node, REPAIR_RETRY_INTERVAL, runtime.now);
        } else if peers.receivers.is_repair_pending(self.node) {
            peers.receivers.repair_again(self.node, REPAIR_RETRY_INTERVAL, runtime.now);
        } else if self.is_quiet {
            peers.receivers.repair_again(self.node, REPAIR_CHECK_DELAY, runtime.now);
        }
    }

    /// Sends the slots of a sketch as a whole. The responder does the same, and `missing` is the number of entries that
    /// it sends.
    fn transfer(
        &mut self,
        sketch: &SlotSketch,
        missing: u64,
        peers: &mut Peers,
        runtime: &Runtime,
    ) {
        self.push_repair.iter_mut().for_each(|push| push.whole |= sketch.set());
        let view = view_of(peers, self.link, self.push_repair.is_some());
        if sketch.slots().iter().any(|&slot| view.entries_in(&runtime.state, slot) > 0) {
            peers.receivers.transfer_slots(self.node, &view, sketch.slots(), runtime);
        }
        if missing > 0 {
            peers.receivers.schedule.transfer_from(self.node, runtime.now);
        }
        self.missing = self.missing.saturating_add(missing);
    }

    /// When there is something to do.
    fn deadline(&self) -> Duration {
        match self.stage {
            Stage::Confirming(at) => at,
            Stage::Sketching(..) | Stage::LookingUp(..) => Duration::ZERO,
            Stage::Comparing | Stage::Sent(_) => self.last_message_at + REPAIR_TIMEOUT,
        }
    }

    /// Estimates the differences in a portion with this many slots and entries, from the earlier portions of the round.
    ///
    /// Popular posts get most changes, so the number of entries is a better guide than the number of slots.
    fn differences_in(&self, slots: usize, entries: usize) -> f64 {
        match self.entries_done {
            0 => self.differences_per_slot * slots as f64,
            done => (self.found as f64 / done as f64 * entries as f64).max(slots as f64),
        }
    }
}

/// Estimates how many entries differ in each differing slot, from the number of slots that differ.
///
/// Assume that the differences are spread at random, with an average of `x` in each of the 1,024 slots. Then the share
/// of the slots that differ is `1 - e^(-x)`, and so `x = -ln(1 - share)`. Dividing by the share gives the average among
/// the slots that differ. For example, if half of the slots differ, each of them has about 1.4 differences.
///
/// If nearly all slots differ, the true number can be much higher. The sketch of the first portion then corrects the
/// estimate.
fn differences_per_slot(slots: usize) -> f64 {
    let share = (slots as f64 / SLOTS as f64).clamp(0.001, 0.99);
    -(1.0 - share).ln() / share
}

/// The other parts of the replication, which a step of repair reads and changes.
pub(crate) struct Surroundings<'a> {
    pub(crate) health: &'a mut HealthMonitor,
    pub(crate) peers: &'a mut Peers,
    pub(crate) runtime: &'a mut Runtime,
}

/// The digest of a group of slots, for a link with this view.
fn group_digest(state: &State, view: &View, group: usize) -> Digest {
    view.slots_digest(state, group * GROUP_SLOTS..(group + 1) * GROUP_SLOTS)
}

/// The one-byte hash of a digest that a comparison sends. Another salt gives another byte, so the next round finds a
/// difference that this round overlooks.
fn fingerprint(digest: Digest, salt: u64) -> u8 {
    salted(digest.low(), salt) as u8
}

/// Whether repair on a link waits until this node has removed the likes of an erased user. Each node removes them at its own
/// speed, so a sketch would find many differences that need no repair.
fn waits_for_erasure(link: LinkId, around: &Surroundings<'_>) -> bool {
    let Surroundings { health, peers, runtime } = around;
    runtime.state.is_erasing() && !health.is_repair_urgent(link, peers, runtime.now)
}

/// Divides slots into portions with a bounded number of entries.
fn portions(view: View, slots: Vec<u16>, runtime: &Runtime) -> VecDeque<Vec<u16>> {
    let mut portions = VecDeque::new();
    let mut portion = Vec::new();
    let mut entries = 0;
    for slot in slots {
        let more = view.entries_in(&runtime.state, slot);
        if !portion.is_empty() && entries + more > runtime.bounds.sketch_entries {
            portions.push_back(std::mem::take(&mut portion));
            entries = 0;
        }
        portion.push(slot);
        entries += more;
    }
    portions.extend((!portion.is_empty()).then_some(portion));
    portions
}

impl Repair {
    /// A [message of repair](Message::is_repair) has come in.
    pub(crate) fn received(
        &mut self,
        link: LinkId,
        message: Message,
        around: &mut Surroundings<'_>,
    ) {
        let Some(known) = around.peers.links.get(&link) else { return };
        match message {
            reply if known.direction == Direction::Outgoing => self.replied(link, reply, around),
            Message::Compare { salt, root, fingerprints } => {
                compare(link, salt, root, &fingerprints, around)
            }
            Message::SketchSlots { salt, slots, entries } => {
                let request = RepairRequest { salt, slots, entries, is_push: false };
                self.begin_response(link, request, around);
            }
            Message::PushSlots { salt, slots, entries } => {
                let request = RepairRequest { salt, slots, entries, is_push: true };
                self.begin_response(link, request, around);
            }
            Message::Sketch { first, symbols } => {
                self.add_symbols(link, first, symbols, around.runtime)
            }
            reply => around.runtime.close(link, format!("{} without a request", reply.name())),
        }
    }

    pub(crate) fn link_closed(&mut self, link: LinkId) {
        if self.round.take_if(|round| round.link == link).is_some() {
            self.metrics.failed += 1;
        }
        self.response.take_if(|response| response.link == link);
        // Repair does not advance on a node without links, so the timer would never drop the hashes.
        self.user_hashes = UserHashes::default();
    }

    /// Does what is due.
    #[inline]
    pub(crate) fn advance(&mut self, around: &mut Surroundings<'_>) {
        self.advance_round(around.peers, around.runtime);
        if self.round.is_none() {
            self.begin_round(around.peers, around.runtime);
        }
        self.work_on_sketches(around);
        if self.user_hashes_until.take_if(|until| *until <= around.runtime.now).is_some() {
            self.user_hashes = UserHashes::default();
        }
    }

    /// When [`Self::advance`] has something to do, if nothing else happens before.
    pub(crate) fn next_deadline(&self, peers: &Peers, runtime: &Runtime) -> Option<Duration> {
        if self.working_since().is_some() {
            return Some(self.steps.next_at());
        }
        match &self.round {
            Some(round) => Some(round.deadline()),
            // A stalled node begins no round until an input says that its disk and its memory have room again.
            None if runtime.is_stalled() => None,
            None => peers.receivers.next_repair_at(runtime.now),
        }
    }

    pub(crate) const fn metrics(&self, peers: &Peers, runtime: &Runtime) -> RepairMetrics {
        let RepairMetrics { equal, repaired, busy, failed, .. } = self.metrics;
        let bytes_sent = runtime.repair_bytes_sent;
        RepairMetrics { equal, repaired, busy, failed, bytes_sent, ..peers.receivers.metrics }
    }

    fn begin_round(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        if runtime.is_stalled() {
            return;
        }
        let Some(due) = peers.receivers.take_due_repair(runtime.now) else { return };
        let mut round = Round::new(due.node, due.link, due.salt, peers, runtime);
        round.is_regular = due.is_regular;
        round.send_compare(peers, runtime);
        self.round = Some(round);
    }

    /// Compares again if it is time to, and gives up if no reply has come.
    fn advance_round(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        let Some(round) = self.round.as_mut().filter(|round| round.deadline() <= runtime.now)
        else {
            return;
        };
        match round.stage {
            Stage::Confirming(_) => {
                round.stage = Stage::Comparing;
                round.last_message_at = runtime.now;
                round.send_compare(peers, runtime);
            }
            Stage::Sketching(..) | Stage::LookingUp(..) => {}
            Stage::Comparing | Stage::Sent(_) => {
                let link = round.link;
                let node = round.node;
                self.round = None;
                self.metrics.failed += 1;
                let reason = format!("node {node} did not answer a repair for {REPAIR_TIMEOUT:?}");
                runtime.close(link, reason);
            }
        }
    }

    /// Handles a reply of the responder.
    fn replied(&mut self, link: LinkId, reply: Message, around: &mut Surroundings<'_>) {
        let Surroundings { health, peers, runtime } = around;
        // Without a round on this link, the reply belongs to a round that was given up.
        let Some(mut round) = self.round.take_if(|round| round.link == link) else { return };
        // The reply describes the peer at some moment after the request, so only the time of the request is certain.
        // Until this line, `last_message_at` is the time at which that request was sent.
        round.asked_at = std::mem::replace(&mut round.last_message_at, runtime.now);
        let stage = std::mem::replace(&mut round.stage, Stage::Comparing);
        round.is_accepted |= matches!(stage, Stage::Sketching(..) | Stage::Sent(_));
        match (stage, reply) {
            (_, Message::Busy) if round.push_repair.is_some() => {
                self.finished_push = round.push_repair
            }
            (_, Message::Busy) => {
                self.metrics.busy += 1;
                peers.receivers.found_busy(round.node, runtime.now);
            }
            (Stage::Comparing, Message::Equal { bootstrapped }) => {
                self.metrics.equal += 1;
                round.is_peer_bootstrapped = bootstrapped;
                health.caught_up_with(round.node, round.compared(health, peers), peers);
                health.round_done(round.node, peers, runtime);
                health.found_equal(round.node, peers, runtime);
                peers.heard_bootstrapped(round.node, bootstrapped);
                if health.needs_another_round(link, peers, runtime.now) {
                    peers.receivers.repair_again(round.node, REPAIR_RETRY_INTERVAL, runtime.now);
                }
            }
            (Stage::Comparing, Message::Slots { bootstrapped, groups }) => {
                round.is_peer_bootstrapped = bootstrapped;
                peers.heard_bootstrapped(round.node, bootstrapped);
                self.compare_slots(round, &groups, around);
            }
            (Stage::Sent(slot_sketch), Message::More { until })
                if until > slot_sketch.sketch.size() as u64 =>
            {
                // The sketch was too small. This node makes a larger one, with `until` symbols.
                round.stage = Stage::Sketching(slot_sketch, (until as usize).min(SYMBOLS_MAX));
                self.round = Some(round);
            }
            (Stage::Sent(slot_sketch), Message::Want { elements, missing }) => {
                round.found =
                    round.found.saturating_add(elements.len() as u64).saturating_add(missing);
                round.entries_done += slot_sketch.len();
                // The responder is sending `missing` entries that this node lacks.
                round.missing = round.missing.saturating_add(missing);
                // The responder lacks some entries too, and `elements` has the lower 32 bits of the hash of each.
                round.stage = Stage::LookingUp(slot_sketch, Lookup::new(elements));
                self.round = Some(round);
                self.advance_lookup(around);
            }
            (
                Stage::Sent(slot_sketch) | Stage::Sketching(slot_sketch, _),
                Message::TransferSlots { missing },
            ) => {
                round.transfer(&slot_sketch, missing, peers, runtime);
                self.next_portion(round, around);
            }
            (_, reply) => {
                self.metrics.failed += 1;
                let reason = format!("unexpected reply to a repair: {}", reply.name());
                runtime.close(link, reason);
            }
        }
    }

    /// Finds the slots that differ. The responder has sent the fingerprints of the slots in all groups that differ.
    fn compare_slots(
        &mut self,
        mut round: Round,
        groups: &[(u8, [u8; GROUP_SLOTS])],
        around: &mut Surroundings<'_>,
    ) {
        let waits_for_erasure = waits_for_erasure(round.link, around);
        let Surroundings { health, peers, runtime } = around;
        let mut differing = Vec::new();
        let view = peers.view(round.link);
        for (group, fingerprints) in groups {
            let first = usize::from(*group) * GROUP_SLOTS;
            let slots = (first..).zip(fingerprints);
            let digest = |slot| view.slot_digest(&runtime.state, slot);
            let other =
                slots.filter(|&(slot, &theirs)| fingerprint(digest(slot), round.salt) != theirs);
            differing.extend(other.map(|(slot, _)| slot as u16));
        }
        // A change in transit makes a slot differ for a moment, and a lost change makes it differ permanently. So only
        // the slots that differ in every comparison count. This node compares again as long as each comparison rules
        // out more than an eighth of the remaining slots.
        let mut is_narrowing = true;
        if let Some(suspected) = round.suspected.take() {
            differing.retain(|slot| suspected.binary_search(slot).is_ok());
            is_narrowing = differing.len() * 8 < suspected.len() * 7;
        }
        round.comparisons += 1;
        if differing.is_empty() {
            self.metrics.equal += 1;
            return round.end(around);
        }
        // A sketch would only find the entries of a backlog, which are on their way already.
        if peers.receivers.has_backlog_for(round.node) || health.awaits_backlogs(peers, runtime.now)
        {
            return peers.receivers.repair_again(round.node, CATCH_UP_INTERVAL, runtime.now);
        }
        if waits_for_erasure {
            return peers.receivers.found_busy(round.node, runtime.now);
        }
        round.is_quiet &= peers.receivers.quiet_time(runtime.now) > REPAIR_RETRY_INTERVAL;
        if !round.is_quiet && is_narrowing && round.comparisons < REPAIR_COMPARISONS_MAX {
            let is_urgent = health.is_repair_urgent(round.link, peers, runtime.now);
            let delay = if is_urgent { CATCH_UP_INTERVAL } else { REPAIR_RETRY_INTERVAL };
            round.suspected = Some(differing);
            round.stage = Stage::Confirming(runtime.now + delay);
            self.round = Some(round);
            return;
        }
        round.differences_per_slot = differences_per_slot(differing.len());
        round.portions = portions(view, differing, runtime);
        self.next_portion(round, around);
    }

    /// Begins the sketch of the next portion of slots, or ends the round after the last portion.
    fn next_portion(&mut self, mut round: Round, around: &mut Surroundings<'_>) {
        let Surroundings { health, peers, runtime } = around;
        assert!(self.round.is_none(), "a node runs one round of repair at a time");
        let is_push = round.push_repair.is_some();
        let Some(slots) = round.portions.pop_front() else {
            if is_push {
                self.finished_push = round.push_repair;
                return;
            }
            self.metrics.repaired += 1;
            return round.end(around);
        };
        // Slots may have grown since they were divided, and the responder refuses too many entries at once.
        let view = view_of(peers, round.link, is_push);
        let mut parts = portions(view, slots, runtime);
        let slots = parts.pop_front().expect("no portion is empty");
        debug_assert!(
            slots.is_sorted(),
            "the slots of a portion ascend, as their encoding requires"
        );
        parts.into_iter().rev().for_each(|part| round.portions.push_front(part));
        if round.entries_done > 0 {
            // This only updates the progress that operators see. `false` reports it as comparing, and not as copying.
            health.reached_slot(round.link, slots[0].into(), false, peers, runtime.now);
        }
        let entries = view.entries_in_all(&runtime.state, &slots);
        let differences = round.differences_in(slots.len(), entries);
        let salt = round.salt;
        let entries = entries as u64;
        let request = match is_push {
            true => Message::PushSlots { salt, entries, slots: slots.clone() },
            false => Message::SketchSlots { salt, entries, slots: slots.clone() },
        };
        // The request leaves before the sketch is made, so that both nodes hash their entries at the same time.
        runtime.send(round.link, &request);
        let slot_sketch = SlotSketch::new(slots, salt, is_push, round.link, peers, runtime);
        let size = Sketch::size_for(differences).min(SYMBOLS_MAX);
        round.stage = Stage::Sketching(slot_sketch, size);
        self.round = Some(round);
    }
}
