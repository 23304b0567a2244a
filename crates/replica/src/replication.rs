//! Replication: merges what clients write and what peers send, and passes on what clients have changed.
//!
//! ```text
//! client ── writes ──> merge ──> next batch ──> disk ──> client: done
//!                        └─────> outbox of each peer ──> the peer's state, the peer's disk ──> acknowledged
//! ```
//!
//! The answer also waits until a majority of the [voters](crate::voters) has acknowledged the *write set* of the request. With one
//! copy it does not, so a client can then have its answer while the write is on one disk only.
//!
//! An entry travels one hop: the node that took it from a client sends it to every peer that owns or serves its slot, and
//! peers don't pass it on. Anti-entropy repair finds what a peer has missed. The only exception is a slot that
//! [moves](crate::shards::moving): its old nodes *relay* every change to its new nodes.
//!
//! | module | subject |
//! |---|---|
//! | `runtime` | the time, the state and the messages that wait to leave |
//! | `writing` | the writes of clients, from their admission to their answer |
//! | `receiving` | the frames of peers, from their arrival to their acknowledgement |
//! | [`shared_batch`] | request threads merge the writes of clients |
//! | `group_commit` | all changes that arrive during one sync share the next sync |
//! | [`peers`], `outbox`, `backlogs` | the links, and the changes that wait for each peer |
//! | `pending_copies`, `write_set` | clients wait for the disks of voters, and of other zones |
//! | `voter_messages`, `voter_copies` | the messages with which voters tell their identities, and copy each other's state |
//! | `health` | whether this node has caught up, and is still current |
//! | `redo` | a click runs again if a peer knows a newer click of its user |
//! | `missed_floors` | a deletion or a reopening fails if a peer knows a newer one |
//! | `repair` | anti-entropy |
//! | [`pace`] | how long jobs give way to clicks |
//! | `sweeping` | the work that deletions leave |
//! | `write_pause`, `recent` | what the quorum needs: short pauses of writes, and the order of recent changes |
//!
//! When the disk is too slow, this node first slows its peers down: it acknowledges frames late, and a peer sends only
//! a few before it waits for acknowledgements. Clients are turned away only when that is not enough.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::entry::Entry;
use likewise_state::mistake;
use likewise_state::state::State;
use likewise_state::state::entry_ref::EntryRef;
use likewise_state::value::Value;

use crate::cluster::directory::Directory;
use crate::cluster::member::{LinkId, NodeId};
use crate::limits::{Bounds, ERASED_ID_TIME, PAUSE_BETWEEN_INPUTS, REDO_TIME};
use crate::output::{BatchId, Output};
use crate::replication::group_commit::{GroupCommit, JournalState, Waiter};
use crate::replication::health::HealthMonitor;
use crate::replication::outbox::Source;
use crate::replication::peers::Peers;
use crate::replication::pending_copies::PendingCopies;
use crate::replication::receiving::ReceivedFrame;
use crate::replication::recent::RecentChanges;
use crate::replication::repair::{Repair, Surroundings};
use crate::replication::runtime::Runtime;
use crate::replication::shared_batch::SharedBatch;
use crate::replication::sweeping::Sweeping;
use crate::replication::voter_copies::StateCopy;
use crate::replication::write_pause::WritePauses;
use crate::request::answer::Answer;
use crate::request::error::RequestError;
use crate::request::id::Origin;
use crate::request::majority::PostKey;

pub(crate) mod runtime;
mod writing;
pub(crate) mod receiving;
pub(crate) mod group_commit;
pub mod shared_batch;
pub mod peers;
pub(crate) mod health;
pub(crate) mod outbox;
mod backlogs;
mod voter_messages;
mod voter_copies;
pub(crate) mod pending_copies;
mod write_set;
mod ties;
mod redo;
mod missed_floors;
pub(crate) mod repair;
pub mod pace;
mod load;
mod sweeping;
pub(crate) mod write_pause;
pub(crate) mod recent;

/// The state of a node, and the queues that take its changes to the disk and to the peers. Other threads write to the state
/// only through [`SharedBatch`].
pub(crate) struct Replication {
    pub(crate) state: Arc<State>,
    pub(crate) runtime: Runtime,
    pub(crate) commit: GroupCommit,
    pub(crate) peers: Peers,
    pub(crate) health: HealthMonitor,
    pub(crate) pending_copies: PendingCopies,
    /// The voters that copy the state of this node, by the links that they have asked on.
    voter_copies: BTreeMap<LinkId, StateCopy>,
    /// How many requests have waited for copies.
    first_runs: u64,
    /// Until when the inputs may be ones that have waited for the end of a pause of this process.
    waking_until: Duration,
    pub(crate) repair: Repair,
    /// Frames of peers that have not been merged yet, in order: at most [`Bounds::frames_in_flight`] a link.
    frames: VecDeque<(LinkId, ReceivedFrame)>,
    /// How many more entries of these frames may be merged before the next input.
    entries_to_merge: usize,
    /// When the next chunk from another shard may be merged.
    moved_chunk_due: Duration,
    pub(crate) pauses: WritePauses,
    /// The order of the newest changes. `None` in a cluster without voters.
    pub(crate) recent: Option<RecentChanges>,
    /// The answers that the replica has not handed out yet.
    pub(crate) answers: VecDeque<(Origin, Answer)>,
    pub(crate) sweeping: Sweeping,
    /// When the ids of users who were erased here are forgotten.
    forget_ids_at: Option<Duration>,
}

impl Replication {
    pub(crate) fn new(
        me: NodeId,
        state: Arc<State>,
        bounds: Bounds,
        directory: Arc<Directory>,
    ) -> Self {
        let shared = SharedBatch::new(state.clone(), bounds, directory);
        let runtime = Runtime::new(me, state.clone(), bounds);
        let came_with_data = state.root_digest() != Digest::default();
        Self {
            peers: Peers::new(came_with_data, &runtime),
            health: HealthMonitor::new(came_with_data),
            runtime,
            pending_copies: PendingCopies::default(),
            voter_copies: BTreeMap::new(),
            first_runs: 0,
            waking_until: Duration::ZERO,
            repair: Repair::default(),
            state,
            commit: GroupCommit::new(shared),
            frames: VecDeque::new(),
            entries_to_merge: 0,
            moved_chunk_due: Duration::ZERO,
            pauses: WritePauses::default(),
            recent: None,
            answers: VecDeque::new(),
            sweeping: Sweeping::default(),
            forget_ids_at: None,
        }
    }

    /// The present time.
    pub(crate) const fn now(&self) -> Duration {
        self.runtime.now
    }

    pub(crate) const fn bounds(&self) -> &Bounds {
        &self.runtime.bounds
    }

    /// A client of this node has [clicked](pace).
    pub(crate) fn client_clicked(&mut self) {
        let now = self.now();
        self.runtime.pace.note_click(now);
        if self.runtime.pace.take_due_message(now) {
            self.peers.tell_clicks(&mut self.runtime);
        }
    }

    pub(crate) fn answer(&mut self, origin: Origin, answer: Answer) {
        self.answers.push_back((origin, answer));
    }

    /// An input comes in at `now`. Does what has become due since the last input.
    pub(crate) fn begin_input(&mut self, now: Duration) {
        if now > self.now() + PAUSE_BETWEEN_INPUTS {
            self.waking_until = now + REDO_TIME;
        }
        self.runtime.begin_input(now);
        self.peers.receivers.backlogs.expire(now);
        self.entries_to_merge = self.bounds().frame_entries;
        if self.commit.has_begun_to_hang(now) {
            self.journal_stopped(JournalState::Stalled);
        }
        if self.forget_ids_at.take_if(|at| *at <= now).is_some() {
            self.state.forget_ids();
        }
    }

    /// Decides anew whether the likes of this node are current.
    pub(crate) fn review(&mut self) {
        self.pending_copies.trim_slots();
        self.health.review(&mut self.peers, &mut self.runtime);
        if self.health.stage.begin_saving() {
            mistake!("a new node is ready before its copy is on disk" => return self.health.join_saved(self.runtime.now));
            // Once the new node is ready, an operator may destroy the peers that it has copied from. The copied entries are
            // in the next batch or in earlier ones, so the node waits for that batch.
            self.commit.wait(Waiter::Join);
        }
    }

    /// Adds the change of a client to the next batch, and to the outboxes of the peers. `at` refers to the entry in the
    /// state.
    fn changed(&mut self, entry: Entry<'_>, value: Value, at: EntryRef, source: Source) {
        if entry.post().is_none() {
            // This is the floor of a user. A later floor must not postpone the timer, or a steady stream of erasures would
            // keep all ids in memory.
            self.forget_ids_at.get_or_insert(self.runtime.now + ERASED_ID_TIME);
        }
        self.commit_entry(entry, value, at);
        // A choice that has lost to another one, such as `vote:up` to `vote:down`, is not sent. Peers derive the loss
        // from the winner.
        if !at.is_displaced() {
            self.peers.receivers.changed(at, source, self.runtime.now);
        }
    }

    /// Adds a changed entry to the next batch.
    fn commit_entry(&mut self, entry: Entry<'_>, value: Value, at: EntryRef) {
        let batch = self.commit.next();
        self.commit.push(entry, value);
        if let Some(recent) = &mut self.recent {
            recent.push(at, batch);
        }
    }

    /// The journal can't write. Every client that waits is told so at once.
    ///
    /// The writes of these clients are in memory, and in the journal's queue or in the next batch. If the journal has only
    /// stalled, the writes become durable when the journal goes on. Until then, or after a failure until the restart, a
    /// repeated request gets the same error. Peers get no acknowledgements, so each stops sending when its window is full.
    pub(crate) fn journal_stopped(&mut self, journal: JournalState) {
        self.runtime.is_writable = false;
        self.health.review_soon();
        for origin in self.commit.stop(journal) {
            self.answer(origin, Answer::Write(Err(RequestError::ReadOnly(None))));
        }
    }

    /// The journal has confirmed a batch. If the journal had stalled, the node now takes writes again.
    pub(crate) fn journal_resumed(&mut self) {
        if self.commit.resume() {
            mistake!("no repair after a stall" => return);
            self.runtime.is_writable = true;
            self.health.review_soon();
        }
    }

    pub(crate) fn link_closed(&mut self, link: LinkId) {
        self.frames.retain(|&(of, _)| of != link);
        self.commit.link_closed(link);
        self.voter_copies.remove(&link);
        if let Some(node) = self.peers.closed(link, self.runtime.now) {
            self.health.link_closed(link, node, &mut self.peers, self.runtime.now);
        }
        self.repair.link_closed(link);
    }

    /// The repair, with what it works on.
    pub(crate) const fn repair(&mut self) -> (&mut Repair, Surroundings<'_>) {
        let Self { repair, health, peers, runtime, .. } = self;
        (repair, Surroundings { health, peers, runtime })
    }

    /// The next message to a peer.
    #[inline]
    pub(crate) fn poll(&mut self) -> Option<Output> {
        if self.peers.links.is_empty() {
            return self.runtime.outputs.pop_front();
        }
        self.runtime.outputs.pop_front().or_else(|| {
            // Write sets go first, because clients wait for them.
            if self.pending_copies.len() > 0 {
                let now = self.now();
                let is_fit = |node| self.health.gets_write_sets(node, now);
                self.peers.send_write_sets(&self.pending_copies, is_fit, &mut self.runtime);
            }
            self.health.tell_gaps(&mut self.peers, &mut self.runtime);
            self.peers.receivers.advance(self.runtime.memory, &mut self.runtime);
            let (repair, mut around) = self.repair();
            repair.advance(&mut around);
            self.runtime.outputs.pop_front()
        })
    }

    /// The time of the next timer.
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        let frame = self.next_merge_at();
        let pause = self.pauses.next_deadline();
        let repair = self.repair.next_deadline(&self.peers, &self.runtime);
        let sweep = self.sweeping.next_deadline(&self.state);
        let copies = self.pending_copies.first().map(|first| {
            let is_fit = |node| self.health.gets_write_sets(node, self.now());
            let send_at = self.peers.next_write_sets_at(&self.pending_copies, is_fit);
            send_at.map_or(first.deadline, |at| at.min(first.deadline))
        });
        let review = self.health.next_review(&self.peers);
        let receivers = &self.peers.receivers;
        let outboxes = (!receivers.by_node.is_empty()).then_some(receivers.frames_due);
        let disk = self.commit.next_deadline();
        let voter = self.peers.voters.next_deadline(self.now());
        let timers = [
            review,
            voter,
            outboxes,
            disk,
            repair,
            pause,
            frame,
            sweep,
            copies,
            self.next_copy_step(),
            self.forget_ids_at,
        ];
        timers.into_iter().flatten().min()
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
        self.pauses.begin(self.state.slot(post.id()), self.runtime.now);
    }

    /// Ends such a pause early.
    pub(crate) fn resume_writes(&mut self, post: &PostKey) {
        self.pauses.end(self.state.slot(post.id()), self.runtime.now);
    }

    /// The newest entries of a post, or all of it if it has no more than `entries_max`.
    pub(crate) fn newest_entries(&self, post: &PostKey, entries_max: usize) -> Delta {
        let recent = self.recent.iter().flat_map(RecentChanges::entries);
        let entries = self.state.entry_refs(post.id(), post.kind(), entries_max, recent);
        self.state.delta_of(&entries)
    }
}
