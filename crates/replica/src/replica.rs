//! The replica: hands each input to the state machine that it is for, and the changes to the journal, in batches.
//!
//! ```text
//!            ┌──> Replication   state, batches for the journal, outboxes of peers, repair
//! Replica ───┤
//!            ├──> Quorum        the requests at the levels `quorum` and `linearizable`
//!            ├──> Forwarding    what clients want of other shards, or of the journal of another node
//!            └──> Moving        the shard map, and the slots that change their shard
//! ```
//!
//! Each state machine has its own state. The quorum and moving call the replication to reach the likes and the peers.
//! The replication never calls them, but it has services that only they use, such as write pauses and relaying.
//!
//! | module | subject |
//! |---|---|
//! | `role` | which of the state machines a node has |
//! | `writes` | the first step of every write, and the loop that turns each answer into the next step |
//! | `bundling`, `dividing`, `erasing` | the writes that take several steps |
//! | `forwarding`, `long_reads` | how this node answers the questions of other nodes |
//! | `status` | what the node can ask about the replica |

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::mistake;
use likewise_state::removals::Removals;
use likewise_state::state::State;

use crate::cluster::copies::CopySettings;
use crate::cluster::directory::Directory;
use crate::cluster::member::{Direction, LinkId, NodeId, Peer};
use crate::cluster::shard::OwnShard;
use crate::cluster::start::Start;
use crate::input::Input;
use crate::limits::Bounds;
use crate::message::Message;
use crate::output::{BatchId, Output};
use crate::quorum::Quorum;
use crate::replication::Replication;
use crate::replication::group_commit::{JournalState, Waiter};
use crate::replication::receiving::{Entries, ReceivedFrame};
use crate::replication::recent::RecentChanges;
use crate::replication::shared_batch::SharedBatch;
use crate::request::answer::Answer;
use crate::request::id::{Origin, RequestId};
use crate::request::majority::Consistency;
use crate::request::write::Writes;
use crate::shards::forwarding::Forwarding;
use crate::shards::moving::Moving;
use crate::shards::moving::placement::Saved;
use crate::voters::VotersConfig;
use crate::voters::table::VoterTable;

mod role;
mod writes;
mod bundling;
mod dividing;
mod erasing;
mod forwarding;
mod long_reads;
mod status;

use bundling::Bundles;
use dividing::Divisions;
use erasing::Erasure;
use long_reads::LongReads;
use role::Role;
pub use status::Backlog;

/// One node's part of the protocol. [`crate`] says how to drive it.
pub struct Replica {
    replication: Replication,
    quorum: Quorum,
    role: Role,
    directory: Arc<Directory>,
    // Requests that take several steps. Each step waits in one of the state machines, whose limits bound these too.
    bundles: Bundles,
    divisions: Divisions,
    erasures: BTreeMap<RequestId, Erasure>,
    long_reads: LongReads,
}

impl Replica {
    /// The replica of node `me`, over a state that has been recovered. A real node also calls [`Self::with_shard`].
    #[must_use]
    pub fn new(me: NodeId, state: Arc<State>) -> Self {
        Self::with_bounds(me, state, Bounds::default())
    }

    /// Creates a replica with custom limits for its queues, for tests.
    #[must_use]
    pub fn with_bounds(me: NodeId, state: Arc<State>, bounds: Bounds) -> Self {
        let directory = Arc::<Directory>::default();
        Self {
            replication: Replication::new(me, state, bounds, directory.clone()),
            quorum: Quorum::default(),
            role: Role::default(),
            directory,
            bundles: Bundles::default(),
            divisions: Divisions::default(),
            erasures: BTreeMap::new(),
            long_reads: LongReads::default(),
        }
    }

    /// Sets the zone of the node, how it stores writes, and how many copies it waits for. Call this first.
    #[must_use]
    pub fn with_copies(mut self, settings: CopySettings) -> Self {
        let Replication { peers, health, runtime, .. } = &mut self.replication;
        peers.copy_settings = settings;
        health.update_copy_status(peers, runtime.now);
        self
    }

    /// Lets the replica time the steps of long jobs, so that they run as fast as the machine allows. `stopwatch` returns
    /// the time since a fixed moment. Without it, the replica depends on nothing but its inputs.
    #[must_use]
    pub fn with_stopwatch(mut self, stopwatch: fn() -> Duration) -> Self {
        self.replication.runtime.pace.stopwatch = Some(stopwatch);
        self
    }

    /// Makes this the replica of a node in a cluster with voters. The node may be a voter or not. Call this before
    /// [`Self::with_shard`].
    #[must_use]
    pub fn with_voters(mut self, me: NodeId, config: VotersConfig) -> Self {
        self.replication.recent = Some(RecentChanges::default());
        // Write pauses, the order of recent changes and write sets all need every write to pass through the replica.
        self.replication
            .commit
            .shared
            .take_if(|_| !mistake!("clients merge writes that wait for copies"));
        let peers = &mut self.replication.peers;
        peers.voters = VoterTable::new(me, config, &peers.copy_settings);
        self
    }

    /// Makes this the replica of a node in a shard. `saved` is the placement that the node has saved last.
    #[must_use]
    pub fn with_shard(mut self, me: NodeId, own: &OwnShard, saved: Option<Saved>) -> Self {
        self.replication.peers.set_shard(own.shard.clone());
        let moving = Moving::new(own, saved, self.replication.peers.voters.list().is_some());
        let mut forwarding =
            Forwarding::new(me, self.directory.clone(), self.replication.bounds().forwarded);
        forwarding.asking.routes.zone.clone_from(&self.replication.peers.copy_settings.zone);
        self.role.shard = Some(Box::new((moving, forwarding)));
        self.advance_moving();
        self
    }

    /// Decides how the node starts. Call this last. Without it, the replica waits for one peer to catch up with.
    #[must_use]
    pub fn with_start(mut self, start: Start) -> Self {
        let has_voters = self.replication.peers.voters.list().is_some();
        assert!(has_voters || !self.replication.peers.counts_voters(), "copies need voters");
        self.replication.health.begin(start);
        if start.is_alone() {
            self.replication.health.end_first_catch_up(&mut self.replication.peers);
            self.replication.peers.set_members(BTreeSet::new());
        }
        self.advance_moving();
        self.review_health();
        self
    }

    /// Merges writes on request threads, for this replica. `None` in a cluster with voters.
    #[must_use]
    pub fn shared_batch(&self) -> Option<Arc<SharedBatch>> {
        self.replication.commit.shared.clone()
    }

    /// Until when users count as clicking, so that long jobs [give way](crate::replication::pace).
    #[must_use]
    pub const fn clicks_until(&self) -> Duration {
        self.replication.runtime.pace.clicks_until
    }

    /// Tells request threads where posts are.
    #[must_use]
    pub fn directory(&self) -> Arc<Directory> {
        self.directory.clone()
    }

    /// Handles an event. `now` is the time since a fixed moment. Then call [`Self::poll_output`] until it returns
    /// `None`. Events that are handled before the first such call share a batch.
    pub fn handle(&mut self, input: Input, now: Duration) {
        // Timers go first. So a write whose pause has ended stays ahead of a new write.
        self.replication.begin_input(now);
        self.review_health();
        self.resume_writes();
        if let Some(forwarding) = self.role.forwarding_mut() {
            forwarding.asking.expire(now);
        }
        // Any other input may move a slot, and a handover waits only for the questions that were sent.
        if !matches!(input, Input::Write { .. } | Input::Merged { .. }) {
            self.send_bundles();
        }
        match input {
            Input::Write { request, writes } => self.write(request, writes),
            Input::Merged { request, merged } => self.accept_merged(request, merged),
            Input::Coordinate { request, operation, timeout } => {
                let terms = Consistency::Majority(operation.level, timeout);
                let writes = Writes::default().with_consistency(terms);
                self.quorum.begin(request, Some(operation), writes, &mut self.replication);
            }
            Input::Ask { request, question } => self.ask(Origin::Client(request), question),
            Input::Map(map) => {
                self.with_moving(|moving, replication| moving.merge(&map, replication))
            }
            Input::Read { request, answer } => self.long_read_done(request, answer),
            Input::Leaving => self.leave(),
            Input::Persisted { batch } => self.persisted(batch),
            Input::LinkOpened { link, peer, direction } => self.link_opened(link, peer, direction),
            Input::Received { link, message } => self.received(link, &message),
            Input::LinkClosed { link } => self.link_closed(link),
            Input::Tick => {}
            Input::Alone => self.replication.health.end_first_catch_up(&mut self.replication.peers),
            Input::CountedMembers(members) => {
                self.replication.health.set_counted_members(members, now)
            }
            Input::Members(members) => self.replication.peers.set_members(members),
            Input::OldData => self.replication.distrust_data(),
            Input::Memory(memory) => {
                self.replication.runtime.memory = memory;
                self.replication.health.review_soon();
            }
            Input::JournalStalled => self.replication.journal_stopped(JournalState::Stalled),
            Input::JournalFailed => self.replication.journal_stopped(JournalState::Failed),
        }
        // Work in the background goes last, because the input may have made some of it possible.
        self.replication.advance_voter();
        self.quorum.tick(&mut self.replication);
        self.advance_moving();
    }

    /// The next thing to do, if there is any.
    ///
    /// Each call goes through the steps from the top. So a step is reached only when the steps above have nothing left.
    pub fn poll_output(&mut self) -> Option<Output> {
        // 1. Answers go first, because clients wait for them. A step of an erasure can produce one.
        self.replication.sweep();
        self.replication.answer_copied(|| self.role.open_for_redos());
        if let Some(answer) = self.next_answer() {
            return Some(answer);
        }
        // 2. Collect the changes of this turn: from peers, from voters, and from request threads.
        self.replication.merge_frames();
        self.review_health();
        self.replication.advance_copies();
        self.quorum.poll(&mut self.replication);
        if !mistake!("changes of clients are taken after the batch was closed") {
            self.replication.fill_outboxes();
        }
        // 3. The parts of a divided request leave before replication does. If the floor of a user reached another shard
        //    by replication first, that shard would report that its part has changed nothing. Single writes leave here too, so
        //    that the other shard's disk need not wait for this node's.
        let has_singles = self.role.forwarding().is_some_and(|both| both.asking.has_singles());
        if (!self.divisions.is_empty() || has_singles)
            && let Some(output) = self.poll_forwarding()
        {
            return Some(output);
        }
        // 4. Send changes to the peers. They need not wait for the disk of this node.
        if let Some(output) = self.replication.poll() {
            return Some(output);
        }
        // 5. Close the batch. It now has all changes of this turn, so they share one sync.
        self.replication.hurry_own_copy();
        if let Some(batch) = self.next_batch() {
            return Some(batch);
        }
        // 6. The other questions and replies leave last, so that all those of this turn share a message.
        if let Some(output) = self.poll_forwarding() {
            return Some(output);
        }
        // 7. The turn is over. Request threads learn how much waits for the disk, so that they respect the limits.
        self.replication.commit.publish_pending(self.replication.runtime.memory);
        debug_assert!(
            !self.replication.is_own_copy_put_off(),
            "no click waits only for a sync that is put off"
        );
        None
    }

    /// The time of the next timer. The caller must pass a [`Tick`](Input::Tick) then, unless another event comes first.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Duration> {
        let quorum = self.quorum.next_deadline();
        let forwarded =
            self.role.forwarding().and_then(|forwarding| forwarding.asking.next_deadline());
        let moving = self.role.moving().and_then(Moving::next_deadline);
        [self.replication.next_deadline(), quorum, forwarded, moving].into_iter().flatten().min()
    }

    /// Ends the replica. Returns what it has merged and has not handed out yet, as a last batch.
    #[must_use]
    pub fn into_last_batch(mut self) -> (BatchId, Delta, Removals) {
        let (batch, delta) = self.replication.commit.end();
        (batch, delta, self.replication.state.take_removals())
    }

    /// Decides anew whether this node is current and whom it asks, if anything may have changed.
    #[inline]
    fn review_health(&mut self) {
        if self.next_review().is_none_or(|at| self.replication.now() < at) {
            return;
        }
        self.replication.review();
        if let Some(forwarding) = self.role.forwarding_mut() {
            let Replication { health, runtime, .. } = &self.replication;
            forwarding
                .asking
                .routes
                .review(|node| health.contacts.is_current(node, runtime.now), runtime.now);
        }
    }

    /// Goes on with writes whose pause has ended.
    fn resume_writes(&mut self) {
        if self.replication.pauses.is_empty() {
            return;
        }
        for (origin, writes) in self.replication.pauses.take_resumed(self.replication.now()) {
            self.replication.write(origin, writes);
        }
    }

    fn link_opened(&mut self, link: LinkId, peer: Peer, direction: Direction) {
        // A node asks only on the links that it has opened.
        if direction == Direction::Outgoing
            && let Some(forwarding) = self.role.forwarding_mut()
        {
            forwarding.asking.routes.opened(link, &peer, self.replication.now());
        }
        // The replication goes before moving, which looks the link up there.
        let Replication { peers, health, runtime, .. } = &mut self.replication;
        peers.opened(link, peer, direction, runtime);
        health.link_opened(link, peers, runtime);
        self.replication.tell_identities(link);
        self.with_moving(|moving, replication| moving.link_opened(link, replication));
    }

    fn link_closed(&mut self, link: LinkId) {
        self.quorum.link_closed(link);
        self.replication.link_closed(link);
        if let Some(forwarding) = self.role.forwarding_mut() {
            forwarding.asking.closed(link, self.replication.now());
            forwarding.serving.closed(link);
        }
        self.with_moving(|moving, _| moving.link_closed(link));
    }

    /// This node is about to leave. It gives its peers what they lack, and takes no more questions.
    fn leave(&mut self) {
        self.replication.peers.compare_with_all(&self.replication.runtime);
        if let Some(forwarding) = self.role.forwarding_mut() {
            forwarding.serving.is_leaving = true;
        }
    }

    /// A peer has sent a message. The whole message is decoded and checked before any part of it takes effect.
    fn received(&mut self, link: LinkId, bytes: &[u8]) {
        let (number, entries) = match Message::decode(bytes) {
            Ok(Message::Delta { frame, delta }) => (frame, Entries::Delta(delta)),
            Ok(Message::WriteSet { frame, write_set }) => {
                (frame, Entries::WriteSet(Box::new(write_set)))
            }
            Ok(Message::Newer { frame, delta }) => {
                return self.replication.report_received(link, frame, delta);
            }
            Ok(Message::Chunk { frame, first, chunk }) => (frame, Entries::Chunk { first, chunk }),
            Ok(message) if message.is_quorum() => {
                return self.quorum.received(link, message, &mut self.replication);
            }
            Ok(message @ (Message::Forward { .. } | Message::Forwarded { .. })) => {
                return self.forwarding_message(link, &message);
            }
            Ok(Message::Moving(message)) if self.role.moving().is_some() => {
                return self.with_moving(|moving, replication| {
                    moving.received(link, *message, replication)
                });
            }
            Ok(message) if message.is_repair() => {
                let (repair, mut around) = self.replication.repair();
                return repair.received(link, message, &mut around);
            }
            Ok(message) => return self.replication.received(link, message),
            Err(error) => {
                return self.replication.runtime.close(link, format!("invalid message: {error}"));
            }
        };
        self.replication
            .frame_received(link, ReceivedFrame { number, entries, paused_until: None });
    }

    /// Gives the journal the next batch, if it can take one. The voter identities and the placement travel with a batch,
    /// because they may reach the disk only after the entries that they vouch for.
    fn next_batch(&mut self) -> Option<Output> {
        let has_identities = self.replication.peers.voters.local().is_some_and(|me| me.has_unsaved);
        let has_placement = self.role.moving().is_some_and(Moving::has_unsaved);
        let Replication { commit, peers, state, runtime, .. } = &mut self.replication;
        let has_more = has_identities || has_placement || state.has_removals();
        let (batch, delta) = commit.begin(has_more, runtime.now)?;
        let placement = match self.role.moving_mut() {
            Some(moving) if has_placement => Some(Box::new(moving.save(batch, state))),
            _ => None,
        };
        let removals = state.take_removals();
        let identities = peers.voters.save(batch);
        Some(Output::Persist { batch, delta, removals, identities, placement })
    }

    /// A batch is durable. Answers the clients, peers and coordinators that have waited for it.
    fn persisted(&mut self, batch: BatchId) {
        for waiter in self.replication.commit.persisted(batch) {
            match waiter {
                Waiter::Client(origin, outcomes) => {
                    self.replication.answer(origin, Answer::written(outcomes));
                }
                Waiter::Copies => {}
                Waiter::Join => self.replication.health.join_saved(self.replication.now()),
                Waiter::Peer(link, frame) => {
                    self.replication.peers.acknowledge(link, frame, &mut self.replication.runtime)
                }
                Waiter::Coordinator(link, reply) => {
                    self.quorum.reply(link, reply, &mut self.replication);
                }
            }
        }
        if self.replication.peers.voters.saved(batch) {
            self.replication.tell_identities_to_all();
        }
        self.replication.journal_resumed();
        self.with_moving(|moving, replication| moving.persisted(batch, replication));
    }
}

/// How the replica takes part in [moving](crate::shards::moving): requests follow the slots.
impl Replica {
    /// Calls the state machine for moving, if the node has one.
    #[inline]
    fn with_moving(&mut self, call: impl FnOnce(&mut Moving, &mut Replication)) {
        if let Some(moving) = self.role.moving_mut() {
            call(moving, &mut self.replication);
        }
    }

    /// How often this node has stopped answering for slots.
    fn departures(&self) -> u64 {
        self.role.moving().map_or(0, |moving| moving.placement.departures)
    }

    /// Does the steps of a move that are due. Whenever slots have come or gone, requests follow before the next step.
    #[inline]
    fn advance_moving(&mut self) {
        let Some((moving, forwarding)) = self.role.shard_mut() else { return };
        while moving.advance(&mut self.replication) {
            let before = self.directory.here();
            forwarding.asking.follow(moving, self.replication.now());
            let here = self.directory.here();
            assert!(
                moving.placement.answered().includes(&here),
                "clients use a slot that this node does not answer for"
            );
            if !here.includes(&before) {
                // A request thread may have seen the old directory, and may still be writing to a slot that has
                // left. The handover must include that write, so the replica waits until the write is in the batch.
                self.replication.state.wait_for_writers();
            }
        }
    }
}
