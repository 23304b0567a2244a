//! Anti-entropy repair: two nodes compare their states, and send each other the entries that the other one lacks.
//!
//! Replication sends each change to each peer once. A peer misses changes when its link breaks, when its outbox
//! overflows, when it was down, or when it is new. Repair finds them, however they got lost. Its cost depends on how
//! much differs, not on how much there is:
//!
//! 1. **Compare** digests: of the whole state, then of groups of slots, then of slots. Usually all are equal,
//!    and repair ends here.
//! 2. **Sketch** the slots that differ. A sketch is a stream of numbers, each the XOR of the hashes of many entries. The
//!    other node combines it with its own sketch, also by XOR. What is left reveals the entries that only one of the
//!    two has, once there are about 1.35 to 1.75 numbers for each such entry. `likewise_state::sketch` explains how.
//! 3. **Send** the missing entries through the outboxes of both sides, where they are acknowledged like every other
//!    change. If too much differs for a sketch, both sides send the slots as a whole (*bulk transfer*).
//!
//! This file is the side that begins a repair, and [`responder`] the other side. Both use [`sketch`].
//!
//! | stage           | waits for       | then                                                                  |
//! |-----------------|-----------------|-----------------------------------------------------------------------|
//! | comparing       | `Equal`         | done                                                                  |
//! | comparing       | `Slots`         | sketching the first slots; or confirming, if changes are in transit   |
//! | confirming      | a moment        | comparing again; only slots that differ every time count              |
//! | sketching       | the sketch      | sends it, and is in stage *sent*                                      |
//! | sent            | `More`          | sketching more                                                        |
//! | sent            | `Want`          | sends those entries; the next slots, or done                          |
//! | sketching, sent | `TransferSlots` | sends the slots as a whole; the next slots, or done                   |

use std::collections::VecDeque;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::entry_ref::EntryRef;
use likewise_state::sketch::salted;
use likewise_state::slot::SLOTS;
use likewise_state::state::State;

use crate::limits::{
    REPAIR_CHECK_DELAY, REPAIR_COMPARISONS_MAX, REPAIR_INTERVAL, REPAIR_RETRY_INTERVAL,
    REPAIR_TIMEOUT, ROUNDS_TO_CATCH_UP, SYMBOLS_FIRST, SYMBOLS_MAX, SYMBOLS_PER_DIFFERENCE,
};
use crate::member::{LinkId, NodeId};
use crate::message::{GROUP_SLOTS, GROUPS, Message};
use crate::output::Output;
use crate::peers::scope::{Scope, View};
use crate::peers::{Awaited, Peers};

pub(crate) mod responder;
pub(crate) mod sketch;

use sketch::SlotSketch;

/// A repair that this node has begun.
pub(crate) struct Repair {
    pub(crate) link: LinkId,
    node: NodeId,
    salt: u64,
    stage: Stage,
    /// Whether no entry had changed for a while when it began.
    is_quiet: bool,
    /// Slots that differed in each comparison so far.
    suspected: Option<Vec<u16>>,
    comparisons: u32,
    /// Slots that are still to be sketched.
    batches: VecDeque<Vec<u16>>,
    /// Differences that were found, in so many slots.
    found: u64,
    slots_done: usize,
    /// How many differences a slot is likely to have, before any is known.
    differences_per_slot: f64,
    /// Whether other nodes can catch up with the other side.
    bootstrapped: bool,
    /// Entries that are missing here, as far as the other side has said.
    missing: u64,
    last_heard: Duration,
}

enum Stage {
    Comparing,
    /// Changes are on their way, so some slots differ only for a moment. They are compared again at this time.
    Confirming(Duration),
    /// The symbols up to this number are being made.
    Sketching(SlotSketch, usize),
    Sent(SlotSketch),
}

impl Repair {
    /// When there is something to do.
    pub(crate) fn deadline(&self) -> Duration {
        match self.stage {
            Stage::Confirming(at) => at,
            Stage::Sketching(..) => Duration::ZERO,
            Stage::Comparing | Stage::Sent(_) => self.last_heard + REPAIR_TIMEOUT,
        }
    }

    /// How many symbols these slots are likely to take. The first batches have shown how much the others differ.
    fn symbols_for(&self, slots: &[u16]) -> usize {
        let per_slot = match self.slots_done {
            0 => self.differences_per_slot,
            done => self.found as f64 / done as f64,
        };
        let differences = per_slot * slots.len() as f64;
        (SYMBOLS_FIRST + (differences * SYMBOLS_PER_DIFFERENCE) as usize).min(SYMBOLS_MAX)
    }
}

/// How many differences there are in each of `slots` slots that differ, if all differences are spread at random: d of
/// them hit 1,024 (1 - e^(-d / 1,024)) of 1,024 slots. If nearly all slots are hit it could be any number, and the
/// first batch will tell.
fn differences_per_slot(slots: usize) -> f64 {
    let share = (slots as f64 / SLOTS as f64).clamp(0.001, 0.99);
    -(1.0 - share).ln() / share
}

/// The digest of a group of slots, for a link with this view.
fn group_digest(state: &State, view: View, group: usize) -> Digest {
    view.slots_digest(state, group * GROUP_SLOTS..(group + 1) * GROUP_SLOTS)
}

/// The byte of a digest that a comparison sends. Another salt makes another byte, so that a difference that one
/// comparison overlooks is found by the next one.
fn mark(digest: Digest, salt: u64) -> u8 {
    salted(digest.low(), salt) as u8
}

impl Peers {
    pub(crate) fn begin_repair(&mut self, node: NodeId) {
        let Some(receiver) = self.receivers.get(&node) else { return };
        // Repair would only find what is on its way.
        if receiver.outbox.is_transferring() {
            self.repairs_due.insert(node, self.now + REPAIR_RETRY_INTERVAL);
            return;
        }
        self.repairs_due.remove(&node);
        let link = receiver.link;
        self.repairs += 1;
        let salt = salted(self.repairs, self.now.as_nanos() as u64);
        self.repair = Some(Repair {
            link,
            node,
            salt,
            stage: Stage::Comparing,
            is_quiet: self.now.saturating_sub(self.last_change) > REPAIR_RETRY_INTERVAL,
            suspected: None,
            comparisons: 0,
            batches: VecDeque::new(),
            found: 0,
            slots_done: 0,
            differences_per_slot: 0.0,
            bootstrapped: false,
            missing: 0,
            last_heard: self.now,
        });
        self.send_compare(link, salt);
    }

    fn send_compare(&mut self, link: LinkId, salt: u64) {
        let view = self.view(link);
        let mut marks = Box::new([0; GROUPS]);
        let mut root = Digest::default();
        for (number, group) in marks.iter_mut().enumerate() {
            let digest = group_digest(&self.state, view, number);
            root += digest;
            *group = mark(digest, salt);
        }
        self.send(link, &Message::Compare { salt, root, marks });
    }

    /// Compares again if it is time to, and gives up if no reply has come.
    pub(crate) fn advance_repair(&mut self) {
        let Some(repair) = self.repair.as_mut().filter(|repair| repair.deadline() <= self.now)
        else {
            return;
        };
        match repair.stage {
            Stage::Confirming(_) => {
                repair.stage = Stage::Comparing;
                repair.last_heard = self.now;
                let (link, salt) = (repair.link, repair.salt);
                self.send_compare(link, salt);
            }
            Stage::Sketching(..) => {}
            Stage::Comparing | Stage::Sent(_) => {
                let (link, node) = (repair.link, repair.node);
                self.repair = None;
                self.metrics.failed += 1;
                let reason = format!("node {node} did not answer a repair for {REPAIR_TIMEOUT:?}");
                self.outputs.push_back(Output::Close { link, reason });
            }
        }
    }

    /// The other side has replied.
    pub(crate) fn repair_reply(&mut self, link: LinkId, reply: Message) {
        // If there is none, the reply is to a repair that has been given up.
        let Some(mut repair) = self.repair.take_if(|repair| repair.link == link) else { return };
        repair.last_heard = self.now;
        let stage = std::mem::replace(&mut repair.stage, Stage::Comparing);
        match (stage, reply) {
            (_, Message::Busy) => {
                self.metrics.busy += 1;
                // It may stay busy for long: the delay doubles each time in a row.
                let receiver = self.receivers.get_mut(&repair.node);
                let delay = receiver.map_or(REPAIR_RETRY_INTERVAL, |receiver| {
                    let doubled = receiver.busy_delay * 2;
                    receiver.busy_delay = doubled.clamp(REPAIR_RETRY_INTERVAL, REPAIR_INTERVAL);
                    receiver.busy_delay
                });
                self.repair_again(&repair, delay);
            }
            (Stage::Comparing, Message::Equal { bootstrapped }) => {
                self.metrics.equal += 1;
                self.caught_up |= bootstrapped;
                self.round_done(repair.node);
                self.found_equal(repair.node);
                self.heard_bootstrapped(&mut repair, bootstrapped);
                if self.catches_up_with(&repair) {
                    self.repair_again(&repair, REPAIR_RETRY_INTERVAL);
                }
            }
            (Stage::Comparing, Message::Slots { bootstrapped, groups }) => {
                self.heard_bootstrapped(&mut repair, bootstrapped);
                self.compare_slots(repair, &groups);
            }
            (Stage::Sent(sketch), Message::More { until })
                if until > sketch.symbols_made() as u64 =>
            {
                repair.stage = Stage::Sketching(sketch, (until as usize).min(SYMBOLS_MAX));
                self.repair = Some(repair);
            }
            (Stage::Sent(sketch), Message::Want { mut elements, missing }) => {
                repair.found =
                    repair.found.saturating_add(elements.len() as u64).saturating_add(missing);
                repair.slots_done += sketch.slots().len();
                elements.sort_unstable();
                let found =
                    sketch.find(|element| elements.binary_search(&(element as u32)).is_ok());
                self.send_missing(repair.node, found.map(|(_, entry)| entry).collect());
                repair.missing = repair.missing.saturating_add(missing);
                self.next_batch(repair);
            }
            (
                Stage::Sent(sketch) | Stage::Sketching(sketch, _),
                Message::TransferSlots { missing },
            ) => {
                let (view, mut slots) = (self.view(link), sketch.slots().iter());
                if slots.any(|&slot| view.entries_in(&self.state, slot) > 0) {
                    self.transfer_slots(repair.node, sketch.slots());
                }
                if missing > 0 {
                    self.transfer_from(repair.node);
                }
                repair.missing = repair.missing.saturating_add(missing);
                self.next_batch(repair);
            }
            (_, reply) => {
                self.metrics.failed += 1;
                let reason = format!("unexpected reply to a repair: {}", reply.name());
                self.outputs.push_back(Output::Close { link, reason });
            }
        }
    }

    /// The other side has sent the marks of the slots in all groups that differ.
    fn compare_slots(&mut self, mut repair: Repair, groups: &[(u8, [u8; GROUP_SLOTS])]) {
        let (mut differing, view) = (Vec::new(), self.view(repair.link));
        for (group, marks) in groups {
            let first = usize::from(*group) * GROUP_SLOTS;
            let slots = (first..).zip(marks);
            let digest = |slot| view.slot_digest(&self.state, slot);
            let other = slots.filter(|&(slot, &theirs)| mark(digest(slot), repair.salt) != theirs);
            differing.extend(other.map(|(slot, _)| slot as u16));
        }
        let mut is_narrowing = true;
        if let Some(suspected) = repair.suspected.take() {
            differing.retain(|slot| suspected.binary_search(slot).is_ok());
            is_narrowing = differing.len() * 8 < suspected.len() * 7;
        }
        repair.comparisons += 1;
        if differing.is_empty() {
            self.metrics.equal += 1;
            self.round_done(repair.node);
            if self.catches_up_with(&repair) {
                return self.await_missing(&repair);
            }
            return self.schedule_check(&repair);
        }
        // A node that has not caught up loses nothing by sketching slots that differ only for a moment.
        let is_in_doubt = !repair.is_quiet && self.caught_up;
        if is_in_doubt && is_narrowing && repair.comparisons < REPAIR_COMPARISONS_MAX {
            repair.suspected = Some(differing);
            repair.stage = Stage::Confirming(self.now + REPAIR_RETRY_INTERVAL);
            self.repair = Some(repair);
            return;
        }
        repair.differences_per_slot = differences_per_slot(differing.len());
        repair.batches = self.batches(view, differing);
        self.next_batch(repair);
    }

    /// Divides slots into batches of a bounded number of entries.
    fn batches(&self, view: View, slots: Vec<u16>) -> VecDeque<Vec<u16>> {
        let mut batches = VecDeque::new();
        let (mut batch, mut entries) = (Vec::new(), 0);
        for slot in slots {
            let more = view.entries_in(&self.state, slot);
            if !batch.is_empty() && entries + more > self.bounds.sketch_entries {
                batches.push_back(std::mem::take(&mut batch));
                entries = 0;
            }
            batch.push(slot);
            entries += more;
        }
        batches.extend((!batch.is_empty()).then_some(batch));
        batches
    }

    fn next_batch(&mut self, mut repair: Repair) {
        let Some(slots) = repair.batches.pop_front() else { return self.repaired(&repair) };
        // Slots may have grown since they were divided, and the other side refuses too many entries at once.
        let view = self.view(repair.link);
        let mut parts = self.batches(view, slots);
        let slots = parts.pop_front().expect("no batch is empty");
        parts.into_iter().rev().for_each(|part| repair.batches.push_front(part));
        let entries = slots.iter().map(|&slot| view.entries_in(&self.state, slot) as u64);
        let (salt, entries) = (repair.salt, entries.sum());
        self.send(repair.link, &Message::SketchSlots { salt, entries, slots: slots.clone() });
        let until = repair.symbols_for(&slots);
        let sketch = SlotSketch::new(slots, view, salt, self.bounds.sketch_step);
        repair.stage = Stage::Sketching(sketch, until);
        self.repair = Some(repair);
    }

    /// Does a part of the work on a sketch, and sends its symbols after the last part.
    pub(crate) fn advance_sketch(&mut self) {
        let Some(repair) = &mut self.repair else { return };
        let Stage::Sketching(sketch, until) = &mut repair.stage else { return };
        let until = *until;
        if !sketch.advance(&self.state, Some(until)) {
            return;
        }
        let first = sketch.symbols_made() as u64;
        let message = Message::Sketch { first, symbols: sketch.symbols(until) };
        let link = repair.link;
        repair.last_heard = self.now;
        let stage = std::mem::replace(&mut repair.stage, Stage::Comparing);
        if let Stage::Sketching(sketch, _) = stage {
            repair.stage = Stage::Sent(sketch);
        }
        self.send(link, &message);
    }

    /// All batches are done: what was missing is on its way.
    fn repaired(&mut self, repair: &Repair) {
        self.metrics.repaired += 1;
        self.round_done(repair.node);
        if self.catches_up_with(repair) {
            self.await_missing(repair);
        } else {
            self.schedule_check(repair);
        }
    }

    /// Whether this node has not caught up yet, and could with the other side.
    fn catches_up_with(&self, repair: &Repair) -> bool {
        !self.caught_up && self.view(repair.link).scope == Scope::Everything
    }

    /// This node has not caught up yet: it waits for what the other side is sending, and compares again.
    fn await_missing(&mut self, repair: &Repair) {
        // To hold what another new node holds is not enough.
        if repair.bootstrapped {
            self.awaited = Some(Awaited { from: repair.node, entries: repair.missing });
        }
        self.repair_again(repair, REPAIR_RETRY_INTERVAL);
        self.check_caught_up();
    }

    fn heard_bootstrapped(&mut self, repair: &mut Repair, bootstrapped: bool) {
        repair.bootstrapped = bootstrapped;
        if let Some(receiver) = self.receivers.get_mut(&repair.node) {
            receiver.bootstrapped = Some(bootstrapped);
        }
    }

    /// This node has caught up after enough rounds in which everything arrived that was missing.
    pub(crate) fn check_caught_up(&mut self) {
        if self.awaited.take_if(|awaited| awaited.entries == 0).is_some() {
            self.completed_rounds += 1;
            self.caught_up |= self.completed_rounds >= ROUNDS_TO_CATCH_UP;
        }
    }

    /// A round is over, and everything that it found missing at a peer is in the outbox.
    fn round_done(&mut self, node: NodeId) {
        let Some(receiver) = self.receivers.get_mut(&node) else { return };
        receiver.busy_delay = Duration::ZERO;
        // If the outbox could not hold all of it, another repair is due already.
        if !self.repairs_due.contains_key(&node) {
            receiver.pending_rounds = receiver.pending_rounds.saturating_sub(1);
        }
    }

    /// Lets another round check that this one has found everything: soon if repair is pending, later if nothing else
    /// is going on.
    fn schedule_check(&mut self, repair: &Repair) {
        let receiver = self.receivers.get(&repair.node);
        if receiver.is_some_and(|receiver| receiver.pending_rounds > 0) {
            self.repair_again(repair, REPAIR_RETRY_INTERVAL);
        } else if repair.is_quiet {
            self.repair_again(repair, REPAIR_CHECK_DELAY);
        }
    }

    fn repair_again(&mut self, repair: &Repair, delay: Duration) {
        // The link may have been replaced and closed by now.
        if self.receivers.contains_key(&repair.node) {
            self.repairs_due.insert(repair.node, self.now + delay);
        }
    }

    /// Puts entries that a peer lacks into its outbox. Without a link to it, another repair will find them.
    ///
    /// The same goes for entries that the outbox has no room for. To let them overflow it would empty it, and repair
    /// would begin anew forever.
    fn send_missing(&mut self, node: NodeId, entries: Vec<EntryRef>) {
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
