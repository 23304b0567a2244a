//! Replication: merges what clients write and what peers send, and passes on what clients have changed.
//!
//! ```text
//! client ── writes ──> merge ──> next batch ──> disk ──> client: done
//!                        └─────> outbox of each peer ──> its replica, its disk ──> acknowledged
//! ```
//!
//! An entry travels one hop: the node that took it from a client sends it to every peer that owns or serves its slot, and
//! peers don't pass it on. Anti-entropy repair finds what a peer has missed. The only exception is a slot that
//! [moves](crate::shards::moving): its old nodes *relay* every change to its new nodes.
//!
//! | module | subject |
//! |---|---|
//! | [`shared_batch`] | clients merge their writes on their own threads |
//! | `group_commit` | all changes that arrive during one sync share the next sync |
//! | [`peers`], `outbox`, `backlogs` | the links, and the changes that wait for each peer |
//! | `pending_copies` | with `min_copies` above 1, clients also wait for the disks of other zones |
//! | `repair` | anti-entropy |
//! | `pace` | how fast slots move |
//! | `sweeping`, `old_deletions` | the work that deletions leave |
//! | `write_pause`, `recent` | what the quorum needs: short pauses of writes, and the order of recent changes |
//!
//! When the disk is behind, this node first slows its peers down: it acknowledges frames late, and a peer sends only a
//! few before it waits for acknowledgements. Clients are turned away only when that is not enough.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::Floor;
use likewise_state::id::Like;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::state::entry_ref::EntryRef;
use likewise_state::value::Value;

use crate::cluster::directory::Directory;
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{
    BATCH_BYTES_WHEN_FULL, Bounds, ERASED_ID_TIME, MOVED_CHUNK_SYNC_DELAY, SWEEP_STEP, WRITE_PAUSE,
    WRITES_MAX,
};
use crate::output::{BatchId, Output};
use crate::replication::group_commit::{GroupCommit, JournalState, Waiter};
use crate::replication::old_deletions::OldDeletions;
use crate::replication::peers::Peers;
use crate::replication::pending_copies::{PendingCopies, PendingRequest, write_set_of};
use crate::replication::recent::RecentChanges;
use crate::replication::repair::Repair;
use crate::replication::shared_batch::{Merged, SharedBatch};
use crate::replication::sweeping::Sweeping;
use crate::replication::write_pause::{Paused, WritePauses};
use crate::request::answer::Answer;
use crate::request::error::RequestError;
use crate::request::id::Origin;
use crate::request::majority::PostKey;
use crate::request::memory::Memory;
use crate::request::trace::TraceContext;
use crate::request::write::{Refusal, Write, Writes};

pub(crate) mod group_commit;
pub mod shared_batch;
pub mod peers;
pub(crate) mod outbox;
mod backlogs;
pub(crate) mod pending_copies;
pub(crate) mod repair;
pub(crate) mod pace;
mod sweeping;
mod old_deletions;
pub(crate) mod write_pause;
pub(crate) mod recent;

/// The state of a node, and how it spreads. Others write to the state only through [`SharedBatch`].
pub(crate) struct Replication {
    pub(crate) state: Arc<State>,
    pub(crate) commit: GroupCommit,
    pub(crate) peers: Peers,
    pub(crate) pending_copies: PendingCopies,
    pub(crate) repair: Repair,
    /// Frames of peers that have not been merged yet, in order: at most [`Bounds::frames_in_flight`] a link.
    frames: VecDeque<(LinkId, ReceivedFrame)>,
    /// When the next chunk from another shard may be merged.
    moved_chunk_due: Duration,
    pub(crate) pauses: WritePauses,
    /// Kept where there are voters.
    pub(crate) recent: Option<RecentChanges>,
    pub(crate) answers: VecDeque<(Origin, Answer)>,
    old_deletions: OldDeletions,
    pub(crate) sweeping: Sweeping,
    /// When the ids of users who were erased here are forgotten.
    forget_ids_at: Option<Duration>,
}

/// A frame of a peer.
pub(crate) struct ReceivedFrame {
    pub(crate) number: u64,
    pub(crate) entries: Entries,
}

pub(crate) enum Entries {
    /// Changed entries, and until when a write pause delays them. `None` until that has been checked.
    Delta(Delta, Option<Duration>),
    /// A part of whole slots, and whether it is the first of a transfer.
    Chunk { first: bool, chunk: Vec<u8> },
}

impl Replication {
    pub(crate) fn new(
        me: NodeId,
        state: Arc<State>,
        bounds: Bounds,
        directory: Arc<Directory>,
    ) -> Self {
        let shared = SharedBatch::new(state.clone(), bounds, directory);
        Self {
            peers: Peers::new(me, state.clone(), bounds),
            pending_copies: PendingCopies::default(),
            repair: Repair::default(),
            state,
            commit: GroupCommit::new(shared),
            frames: VecDeque::new(),
            moved_chunk_due: Duration::ZERO,
            pauses: WritePauses::default(),
            recent: None,
            answers: VecDeque::new(),
            old_deletions: OldDeletions::default(),
            sweeping: Sweeping::default(),
            forget_ids_at: None,
        }
    }

    /// The present time.
    pub(crate) const fn now(&self) -> Duration {
        self.peers.now
    }

    pub(crate) const fn bounds(&self) -> &Bounds {
        &self.peers.bounds
    }

    pub(crate) fn answer(&mut self, origin: Origin, answer: Answer) {
        self.answers.push_back((origin, answer));
    }

    /// An input comes in at `now`. Does what has become due since the last one.
    pub(crate) fn begin_input(&mut self, now: Duration) {
        self.peers.begin_input(now);
        self.sweeping.begin_input();
        if self.commit.has_begun_to_hang(now) {
            self.journal_stopped(JournalState::Stalled);
        }
        if self.forget_ids_at.take_if(|at| *at <= now).is_some() {
            self.state.forget_ids();
        }
    }

    /// Decides anew whether the likes of this node are current.
    pub(crate) fn review(&mut self) {
        self.peers.review();
        if self.peers.readiness.begin_saving_copies() {
            mistake!("a new node is ready before its copy is on disk" => return self.peers.readiness.copies_saved());
            self.commit.wait(Waiter::Join);
        }
    }

    /// The membership has reported the other members.
    pub(crate) fn set_members(&mut self, members: BTreeSet<NodeId>) {
        self.peers.set_members(members);
        self.old_deletions.members_changed(&self.peers);
    }

    /// Repeats deletions of release 0.2.0 if it is time to, and the next batch has room.
    #[inline]
    pub(crate) fn repeat_old_deletions(&mut self) {
        let has_room = || self.commit.bytes() < self.peers.bounds.batch_bytes_from_peers;
        let Some(entries) = self.old_deletions.poll(&self.peers, has_room) else { return };
        let state = self.state.clone();
        for (entry, value) in entries.entries() {
            state.merge_entry(entry, value, |entry, value, at| self.changed(entry, value, at));
        }
        state.begin_search(SWEEP_STEP);
    }

    /// Writes what a client wants, once no write pause covers any of its posts. Only voters make such pauses. A request
    /// that must wait for the handover of a slot does not get here.
    pub(crate) fn write_or_wait(&mut self, origin: Origin, writes: Writes) {
        assert!(writes.len() <= WRITES_MAX, "a request of {} writes", writes.len());
        let slots = writes.iter().map(|write| self.state.slot_of(write.entry()));
        if !self.pauses.covers_any(slots, self.now()) {
            self.write(origin, &writes);
        } else if self.may_pause() {
            self.pauses.wait(Paused::Client(origin, writes));
        } else {
            self.answer(origin, Answer::Write(Err(RequestError::Overloaded)));
        }
    }

    /// Whether another write may wait for a pause to end.
    pub(crate) fn may_pause(&self) -> bool {
        let (count, bytes) = self.pauses.waiting();
        count < self.bounds().batch_requests && bytes < self.bounds().batch_bytes
    }

    /// Writes what a client wants. A write that changes nothing waits for the disk like any other: the change that
    /// it found may not be durable yet.
    pub(crate) fn write(&mut self, origin: Origin, writes: &Writes) {
        mistake!("a barrier does not wait for the batch" => if writes.is_empty() && self.commit.is_writable() {
            return self.answer(origin, Answer::written(Vec::new()));
        });
        if let Err(error) = self.admit(writes) {
            return self.answer(origin, Answer::Write(Err(error)));
        }
        let state = self.state.clone();
        let memory = self.peers.readiness.memory();
        let mut last_changed = None;
        let (outcomes, trace) = writes.merge(&state, memory, |entry, value, at| {
            last_changed = Some(at);
            self.changed(entry, value, at);
        });
        // The floor of a user takes effect at once, but the state must search for the likes under it.
        state.begin_search(SWEEP_STEP);
        let needs_copies =
            self.peers.copy_settings.min_copies > 1 && !mistake!("one disk is enough");
        let write_set = needs_copies.then(|| Box::new(write_set_of(writes, &outcomes, &state)));
        let merged =
            Merged { outcomes, trace, batch: self.commit.next(), write_set, division: None };
        if state.is_erasing()
            && let Some(Write::Floor(Floor::User(user), ..)) = writes.iter().last()
            && state.is_erasing_user(user)
        {
            // The client is told how many likes were removed, so the answer waits for the end of that search.
            return self.sweeping.wait(origin, merged, last_changed);
        }
        self.wait_for_disk(origin, merged);
    }

    /// Checks that this node can take these writes now.
    fn admit(&self, writes: &Writes) -> Result<(), RequestError> {
        if !self.commit.is_writable() {
            return Err(RequestError::ReadOnly(None));
        }
        let bounds = self.bounds();
        // An empty write is a barrier. Snapshots and the change feed need those, whether there are peers or not.
        if !writes.is_empty() {
            if let Some(shortage) = self.peers.copy_status.shortage() {
                return Err(RequestError::TooFewCopies(shortage));
            }
            if self.pending_copies.is_full(bounds) {
                return Err(RequestError::Overloaded);
            }
        }
        let is_full = self.commit.bytes() + writes.bytes() > bounds.batch_bytes;
        if is_full || self.commit.waiting() + self.sweeping.waiting() >= bounds.batch_requests {
            return Err(RequestError::Overloaded);
        }
        Ok(())
    }

    /// Does a step of the work that deletions have left.
    #[inline]
    pub(crate) fn sweep(&mut self) {
        for (origin, merged) in self.sweeping.advance(&self.state, self.peers.now) {
            self.merged(origin, merged);
        }
    }

    /// A client has merged its writes on its own thread.
    pub(crate) fn merged(&mut self, origin: Origin, merged: Merged) {
        if !self.commit.is_writable() && !self.commit.is_durable(merged.batch) {
            return self.answer(origin, Answer::Write(Err(RequestError::ReadOnly(None))));
        }
        self.wait_for_disk(origin, merged);
    }

    /// Answers a client when its writes are durable.
    fn wait_for_disk(&mut self, origin: Origin, merged: Merged) {
        let Merged { outcomes, trace, batch, write_set, .. } = merged;
        if outcomes.contains(&Err(Refusal::Behind)) {
            // The client has seen a deletion that this node has missed. Repair fetches it before the client retries.
            self.peers.look_for_deletions();
        }
        if let Some(context) = trace {
            // The trace context must follow its changes in the outboxes.
            self.send_merged();
            self.peers.trace(context);
        }
        // An empty write set means that the answer rests on no entry, as with an unlike of a like that never existed.
        if let Some(write_set) = write_set
            && !write_set.is_empty()
        {
            if !self.commit.is_durable(batch) {
                self.commit.add_client(batch, Waiter::Copies);
            }
            let request = PendingRequest::new(origin, outcomes, batch, self.now());
            return self.pending_copies.push(request, *write_set, self.peers.bounds.frame_entries);
        }
        if self.commit.is_durable(batch) {
            // The client has merged on its own thread, and the disk was faster than the news of that.
            return self.answer(origin, Answer::written(outcomes));
        }
        mistake!("writes are acknowledged before the sync" => return self.answer(origin, Answer::written(outcomes)));
        self.commit.add_client(batch, Waiter::Client(origin, outcomes));
    }

    /// Answers the clients whose writes have their copies, and those who have waited too long for them.
    #[inline]
    pub(crate) fn answer_copied(&mut self) {
        while let Some(first) = self.pending_copies.first() {
            let is_durable = self.commit.is_durable(first.batch)
                || mistake!("the own disk counts before its sync");
            let has_copies = is_durable && self.peers.has_enough_copies(first.end);
            let is_writable = self.commit.is_writable();
            if !has_copies && is_writable && self.now() < first.deadline {
                return;
            }
            let PendingRequest { origin, outcomes, .. } =
                self.pending_copies.pop().expect("the queue has a first request");
            mistake!("a write without copies is acknowledged at its deadline" => let has_copies = is_durable);
            let answer = match (has_copies, is_writable) {
                (true, _) => Answer::written(outcomes),
                (false, true) if !is_durable => Answer::Write(Err(RequestError::DiskLate)),
                (false, true) => Answer::Write(Err(RequestError::CopiesUnconfirmed)),
                (false, false) => Answer::Write(Err(RequestError::ReadOnly(None))),
            };
            self.answer(origin, answer);
        }
    }

    /// Puts the changes into the outboxes that clients have merged on their own threads.
    #[inline]
    pub(crate) fn send_merged(&mut self) {
        if !self.commit.is_sent() {
            self.commit.take_unsent().into_iter().for_each(|entry| self.peers.changed(entry));
        }
    }

    /// Writes what a coordinator has decided for a client of this node.
    pub(crate) fn write_target(
        &mut self,
        like: Like<'_>,
        target: Value,
        trace: Option<TraceContext>,
    ) {
        let state = self.state.clone();
        if state
            .merge_entry(like.into(), target, |entry, value, at| self.changed(entry, value, at))
            .changed()
        {
            trace.into_iter().for_each(|context| self.peers.trace(context));
        }
    }

    /// Takes what a client has changed to the disk and to every peer.
    fn changed(&mut self, entry: Entry<'_>, value: Value, at: EntryRef) {
        if entry.post().is_none() {
            // A later erasure must not postpone it, or a steady stream of erasures would keep all ids.
            self.forget_ids_at.get_or_insert(self.peers.now + ERASED_ID_TIME);
        }
        self.commit_entry(entry, value, at);
        // A choice that has lost to another one, such as `vote:up` to `vote:down`, is not sent. Peers derive the loss
        // from the winner.
        if !at.is_displaced() {
            self.peers.changed(at);
        }
    }

    /// Merges entries of another node. The node that took them from a client sends them to all peers, so this node passes
    /// them on only to the destinations of slots that move.
    pub(crate) fn merge(&mut self, entries: &Delta) {
        let state = self.state.clone();
        for (entry, value) in state.prefetch(entries.entries()) {
            state.merge_entry(entry, value, |entry, value, at| {
                self.commit_entry(entry, value, at);
                self.peers.changed_by_peer(at);
            });
        }
        state.begin_search(SWEEP_STEP);
    }

    fn commit_entry(&mut self, entry: Entry<'_>, value: Value, at: EntryRef) {
        let batch = self.commit.next();
        self.commit.push(entry, value);
        if let Some(recent) = &mut self.recent {
            recent.push(at, batch);
        }
    }

    /// A peer has sent a frame. Frames of a link are merged in order.
    pub(crate) fn frame_received(&mut self, link: LinkId, frame: ReceivedFrame) {
        match self.peers.frame_received(link) {
            Ok(()) => self.frames.push_back((link, frame)),
            Err(reason) => self.peers.close(link, reason),
        }
    }

    /// Merges the frames of peers that may be merged now.
    #[inline]
    pub(crate) fn merge_frames(&mut self) {
        while !self.frames.is_empty()
            && self.takes_entries()
            && self.commit.bytes() < self.batch_bytes_from_peers()
            && let Some(index) = self.next_frame()
            && !self.is_frame_paused(index)
            && let Some((link, frame)) = self.frames.remove(index)
        {
            if self.is_moved_chunk(link, &frame) {
                let (pace, now) = (self.peers.pace, self.now());
                ((), self.moved_chunk_due) = pace.step(now, || self.merge_frame(link, frame));
            } else {
                self.merge_frame(link, frame);
            }
        }
    }

    /// The index of the frame to merge next. During a rest, a chunk from another shard holds up only its own link.
    fn next_frame(&self) -> Option<usize> {
        if self.now() >= self.moved_chunk_due {
            return Some(0);
        }
        let mut held_up = BTreeSet::new();
        self.frames.iter().position(|(link, frame)| {
            if self.is_moved_chunk(*link, frame) {
                held_up.insert(*link);
            }
            !held_up.contains(link)
        })
    }

    fn is_moved_chunk(&self, link: LinkId, frame: &ReceivedFrame) -> bool {
        matches!(frame.entries, Entries::Chunk { .. }) && !self.peers.is_same_shard(link)
    }

    /// The node measures its memory between batches, so a full node takes smaller steps.
    fn batch_bytes_from_peers(&self) -> usize {
        let bytes = self.bounds().batch_bytes_from_peers;
        if self.peers.readiness.memory() == Memory::Available {
            bytes
        } else {
            bytes.min(BATCH_BYTES_WHEN_FULL)
        }
    }

    /// Whether a frame waits for a write pause. It waits only once, and the frames after it wait too.
    fn is_frame_paused(&mut self, index: usize) -> bool {
        if self.pauses.is_empty() {
            return false;
        }
        let Some((_, ReceivedFrame { entries: Entries::Delta(delta, until), .. })) =
            self.frames.get_mut(index)
        else {
            return false;
        };
        let now = self.peers.now;
        let until = until.get_or_insert_with(|| {
            let slots = delta.entries().map(|(entry, _)| self.state.slot_of(entry));
            if self.pauses.covers_any(slots, now) { now + WRITE_PAUSE } else { now }
        });
        now < *until
    }

    /// Merges a frame, which is acknowledged when its changes are durable.
    fn merge_frame(&mut self, link: LinkId, frame: ReceivedFrame) {
        if !self.peers.links.contains_key(&link) {
            return;
        }
        let before = self.commit.pushed();
        let merged = match frame.entries {
            Entries::Delta(delta, _) => {
                self.merge(&delta);
                Ok(Some(delta.len()))
            }
            Entries::Chunk { first, chunk } => self.merge_chunk(link, first, &chunk).map(|()| None),
        };
        let new = self.commit.pushed() - before;
        // A delta holds only entries that were missing here when it was sent, though another peer may have brought
        // them since. A chunk also holds entries that were here all along, so only the new ones count as missing.
        let missing = merged.as_ref().map_or(0, |entries| entries.unwrap_or(new));
        self.peers.merged(link, missing as u64, new as u64);
        mistake!("frames are acknowledged before the sync" => return self.peers.acknowledge(link, frame.number));
        let waiter = Waiter::Peer(link, frame.number);
        // No client waits for a chunk of a slot that moves here, so the chunk can share the sync of the next write. But
        // the peer must not run out of frames that it may send.
        let has_time = self.commit.waiting() < self.bounds().frames_in_flight / 2;
        match merged {
            Ok(None) if has_time && !self.peers.is_same_shard(link) => {
                self.commit.wait_for_later_sync(waiter, self.now() + MOVED_CHUNK_SYNC_DELAY);
            }
            Ok(_) => self.commit.wait(waiter),
            Err(error) => self.peers.close(link, format!("invalid entries: {error}")),
        }
    }

    fn merge_chunk(&mut self, link: LinkId, first: bool, chunk: &[u8]) -> Result<(), String> {
        let (batch, is_relaying, mut slots) =
            (self.commit.next(), self.peers.is_relaying(), Slots::NONE);
        let loader = self.peers.chunk_received(link, first).ok_or("their transfer is over")?;
        let mut first_slot = None;
        let on_change = |entry: Entry<'_>, value| {
            mistake!("a bulk transfer is not journaled" => return);
            first_slot.get_or_insert_with(|| self.state.slot_of(entry));
            self.commit.push(entry, value);
            if is_relaying {
                slots |= entry.post().map_or(Slots::ALL, |post| Slots::one(self.state.slot(post)));
            }
            if let Some(recent) = &mut self.recent {
                recent.slot_changed(self.state.slot_of(entry), batch);
            }
        };
        mistake!("chunks are not merged" => return Ok(()));
        let loaded = loader.load_with(&self.state, chunk, on_change);
        self.peers.changed_in_bulk(&slots);
        first_slot.into_iter().for_each(|slot| self.peers.reached_slot(link, slot, true));
        self.state.begin_search(SWEEP_STEP);
        loaded.map(drop).map_err(|error| error.to_string())
    }

    /// Whether entries of other nodes can be merged: memory and disk take them, and not too many wait for the disk.
    pub(crate) fn takes_entries(&self) -> bool {
        self.commit.is_writable()
            && self.peers.readiness.memory() < Memory::Critical
            && self.commit.bytes() <= self.bounds().batch_bytes
    }

    /// The journal can't write. Every client that waits is told so at once.
    ///
    /// Their writes are in memory, and in the journal's queue or in the next batch. If the journal has only stalled,
    /// they become durable when it goes on. Until it does, or after a failure until the restart, a repeated request
    /// gets the same error. Peers wait for their acknowledgements, and send no more than fits their window.
    pub(crate) fn journal_stopped(&mut self, journal: JournalState) {
        self.peers.readiness.set_writable(false);
        for origin in self.commit.stop(journal) {
            self.answer(origin, Answer::Write(Err(RequestError::ReadOnly(None))));
        }
    }

    /// The journal has confirmed a batch. If it had stalled, it may be able to write again.
    pub(crate) fn journal_resumed(&mut self) {
        if self.commit.resume() {
            mistake!("no repair after a stall" => return);
            self.peers.readiness.set_writable(true);
        }
    }

    pub(crate) fn link_closed(&mut self, link: LinkId) {
        self.frames.retain(|&(of, _)| of != link);
        self.commit.link_closed(link);
        self.peers.closed(link);
        self.repair.link_closed(link);
    }

    /// The next message to a peer.
    #[inline]
    pub(crate) fn poll(&mut self) -> Option<Output> {
        if self.peers.links.is_empty() {
            return self.peers.poll();
        }
        self.peers.poll().or_else(|| {
            // Write sets go first, because clients wait for them.
            if self.pending_copies.len() > 0 {
                self.peers.send_write_sets(&self.pending_copies);
            }
            self.peers.advance();
            self.repair.advance(&mut self.peers);
            self.peers.poll()
        })
    }

    /// The time of the next timer.
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        let frame = self.frames.front().and_then(|(_, frame)| match frame.entries {
            Entries::Delta(_, until) => until,
            Entries::Chunk { .. } => Some(self.moved_chunk_due),
        });
        let frame = frame.filter(|&until| until > self.now());
        let pause = self.pauses.next_deadline();
        let repair = self.repair.next_deadline(&self.peers);
        let sweep = self.sweeping.next_deadline(&self.state);
        let copies = self.pending_copies.first().map(|first| {
            self.peers
                .next_write_sets_at(&self.pending_copies)
                .map_or(first.deadline, |at| at.min(first.deadline))
        });
        let timers = [
            repair,
            pause,
            frame,
            sweep,
            copies,
            self.forget_ids_at,
            self.old_deletions.next_deadline(),
        ]
        .into_iter()
        .flatten();
        self.peers
            .next_deadline()
            .into_iter()
            .chain(self.commit.next_deadline())
            .chain(timers)
            .min()
    }

    /// Frames that have not been merged yet.
    pub(crate) fn frames(&self) -> usize {
        self.frames.len()
    }
}

/// What voters and coordinators need of replication, beyond merging and writing.
impl Replication {
    /// The batch that makes all of a slot durable.
    pub(crate) fn batch_of(&self, slot: usize) -> BatchId {
        self.recent.as_ref().map(|recent| recent.batch_of(slot)).unwrap_or_default()
    }

    /// Pauses writes to a post, so that the voters' next reports are the same.
    pub(crate) fn pause_writes(&mut self, post: &PostKey) {
        self.pauses.begin(self.state.slot(post.id()), self.peers.now);
    }

    /// Ends such a pause early.
    pub(crate) fn resume_writes(&mut self, post: &PostKey) {
        self.pauses.end(self.state.slot(post.id()), self.peers.now);
    }

    /// The newest entries of a post, or all of it if it has no more than `entries_max`.
    pub(crate) fn newest_entries(&self, post: &PostKey, entries_max: usize) -> Delta {
        let recent = self.recent.iter().flat_map(RecentChanges::entries);
        let entries = self.state.entry_refs(post.id(), post.kind(), entries_max, recent);
        self.state.delta_of(&entries)
    }
}
