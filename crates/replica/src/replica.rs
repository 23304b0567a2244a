//! The replica: hands each input to the state machine that it is for, and the changes to the journal, in batches.
//!
//! ```text
//!            ┌──> Replication   state, batches for the journal, outboxes of peers, repair
//! Replica ───┤
//!            ├──> Quorum        requests that a majority of voters answers; only where there are voters
//!            ├──> Forwarding    what clients want of other shards, or of the journal of another node
//!            └──> Moving        the shard map, and the slots that change their shard; only where there are no voters
//! ```
//!
//! Each has its own state. The quorum and moving use the replication to reach the state and the peers; the
//! replication knows nothing of the others.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::mistake;
use likewise_state::removals::Removals;
use likewise_state::state::State;

use crate::cluster::directory::Directory;
use crate::cluster::member::{LinkId, NodeId};
use crate::input::Input;
use crate::limits::Bounds;
use crate::message::Message;
use crate::output::{BatchId, Output};
use crate::quorum::status::{QuorumStatus, VoterStatus};
use crate::quorum::{self, Quorum, QuorumConfig};
use crate::replication::group_commit::{Journal, Waiter};
use crate::replication::outbox::Outbox;
use crate::replication::peers::{PeerStatus, RepairMetrics};
use crate::replication::recent::RecentChanges;
use crate::replication::shared_batch::SharedBatch;
use crate::replication::write_pause::Paused;
use crate::replication::{Entries, Frame, Replication};
use crate::request::answer::Answer;
use crate::request::division::{Division, Part};
use crate::request::error::RequestError;
use crate::request::id::RequestId;
use crate::request::majority::Operation;
use crate::shards::forwarding::Reply;
use crate::shards::moving::Moving;

mod writes;
mod forwarding;
mod moving;

use forwarding::Forwarding;
use writes::MajorityWrite;

/// One node's part of the protocol. [`crate`] says how to drive it.
pub struct Replica {
    replication: Replication,
    quorum: Option<Box<Quorum>>,
    forwarding: Option<Box<Forwarding>>,
    moving: Option<Box<Moving>>,
    directory: Arc<Directory>,
    /// Writes of several steps. Each waits in one of the three state machines, whose limits bound them.
    divided: BTreeMap<RequestId, Division>,
    by_majority: BTreeMap<RequestId, MajorityWrite>,
    /// The parts of divided writes, each with its request, and how many there ever were.
    parts: BTreeMap<RequestId, (RequestId, Part)>,
    parts_begun: u64,
}

impl Replica {
    /// The replica of node `me`, over a state that has been recovered.
    #[must_use]
    pub fn new(me: NodeId, state: Arc<State>) -> Self {
        Self::with_bounds(me, state, Bounds::default())
    }

    /// The same with other bounds than the usual ones.
    #[must_use]
    pub fn with_bounds(me: NodeId, state: Arc<State>, bounds: Bounds) -> Self {
        let directory = Arc::<Directory>::default();
        Self {
            replication: Replication::new(me, state, bounds, directory.clone()),
            quorum: None,
            forwarding: None,
            moving: None,
            directory,
            parts: BTreeMap::new(),
            parts_begun: 0,
            divided: BTreeMap::new(),
            by_majority: BTreeMap::new(),
        }
    }

    /// The same in a cluster with voters. This node may be one of them or not.
    #[must_use]
    pub fn with_voters(mut self, me: NodeId, config: QuorumConfig) -> Self {
        self.replication.recent = Some(RecentChanges::default());
        // Voters pause writes, and remember the order of changes.
        self.replication.commit.shared = None;
        self.quorum = Some(Box::new(Quorum::new(me, config, &mut self.replication)));
        self
    }

    /// The same for a node that passes on questions to single nodes, as the change feed has them.
    #[must_use]
    pub fn with_forwarding(mut self, me: NodeId) -> Self {
        let open_max = self.replication.bounds().forwarded;
        self.forwarding = Some(Box::new(Forwarding::new(me, self.directory.clone(), open_max)));
        self
    }

    /// Merges writes on the threads of their clients, for this replica. `None` where there are voters.
    #[must_use]
    pub fn shared_batch(&self) -> Option<Arc<SharedBatch>> {
        self.replication.commit.shared.clone()
    }

    /// Handles an event. `now` is the time since a fixed moment. Then call [`Self::poll_output`] until it returns
    /// `None`. Events that are handled before the first such call share a batch.
    pub fn handle(&mut self, input: Input, now: Duration) {
        self.replication.peers.begin_turn(now);
        self.replication.sweeping.begin_turn();
        self.replication.forget_ids();
        self.resume_writes();
        if let Some(forwarding) = self.forwarding.as_mut().filter(|_| cfg!(feature = "shards")) {
            forwarding.asking.expire(now);
        }
        match input {
            Input::Write { request, writes } => self.write(request, writes),
            Input::Merged { request, merged } => self.merged(request, merged),
            Input::Coordinate { request, operation, timeout } => {
                self.coordinate(request, operation, timeout);
            }
            Input::Ask { request, question } => self.ask(request, question),
            Input::Map(map) => self.with_moving(|moving, it| moving.merge(&map, it)),
            Input::Read { request, answer } => self.forwarded(request, Reply::Read(answer)),
            Input::Leaving => self.leave(),
            Input::Persisted { batch } => self.persisted(batch),
            Input::LinkOpened { link, peer, direction } => {
                self.route_opened(link, &peer, direction);
                self.replication.peers.opened(link, peer, direction);
                self.route_to_quorum(quorum::Input::LinkOpened(link));
                self.with_moving(|moving, it| moving.link_opened(link, it));
            }
            Input::Received { link, message } => self.received(link, &message),
            Input::LinkClosed { link } => {
                self.route_to_quorum(quorum::Input::LinkClosed(link));
                self.replication.link_closed(link);
                self.route_closed(link);
                self.with_moving(|moving, _| moving.link_closed(link));
            }
            Input::Tick => {}
            Input::Alone => self.replication.peers.set_caught_up(),
            Input::Joining { peers } => self.replication.peers.expect(peers),
            Input::Members(members) => self.replication.set_members(members),
            Input::Memory(memory) => self.replication.peers.set_memory(memory),
            Input::JournalStalled => self.replication.journal_stopped(Journal::Stalled),
            Input::JournalFailed => self.replication.journal_stopped(Journal::Failed),
        }
        self.replication.repeat_old_deletions();
        self.route_to_quorum(quorum::Input::Tick);
        self.advance_moving();
    }

    /// The next thing to do, if there is any.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.replication.sweep();
        if let Some(answer) = self.next_answer() {
            return Some(answer);
        }
        self.replication.merge_frames();
        if let Some(quorum) = &mut self.quorum {
            quorum.poll(&mut self.replication);
        }
        if !mistake!("changes of clients are taken after the batch was closed") {
            self.replication.send_merged();
        }
        // A part of a request goes first. If the floor of a user came earlier, that part could not count the likes that it removes.
        let part = if self.divided.is_empty() { None } else { self.poll_forwarding() };
        if let Some(output) = part.or_else(|| self.replication.poll()) {
            return Some(output);
        }
        if let Some(batch) = self.next_batch() {
            return Some(batch);
        }
        let output = if self.forwarding.is_some() { self.poll_forwarding() } else { None };
        if output.is_none() {
            self.replication.commit.publish_pending(self.replication.peers.memory);
        }
        output
    }

    /// Hands an input to the quorum, if there are voters.
    ///
    /// Inlined, because an input is large, and most nodes have no voters.
    #[inline]
    fn route_to_quorum(&mut self, input: quorum::Input) {
        if let Some(quorum) = &mut self.quorum {
            quorum.handle(input, &mut self.replication);
        }
    }

    /// Asks the voters for a client.
    fn coordinate(&mut self, request: RequestId, operation: Operation, timeout: Duration) {
        if self.quorum.is_none() {
            return self.replication.answer(request, Answer::Quorum(Err(RequestError::NoVoters)));
        }
        self.route_to_quorum(quorum::Input::Begin { request, operation, timeout });
    }

    /// Goes on with writes whose pause has ended.
    fn resume_writes(&mut self) {
        if self.replication.pauses.is_empty() {
            return;
        }
        for paused in self.replication.pauses.take_resumed(self.replication.now()) {
            match paused {
                Paused::Client(request, writes) => self.replication.write(request, &writes),
                Paused::Target(target) => {
                    self.route_to_quorum(quorum::Input::TargetResumed(target))
                }
                Paused::Merge { from, round, entries } => {
                    self.route_to_quorum(quorum::Input::MergeResumed { from, round, entries });
                }
            }
        }
    }

    /// A peer has sent a message. Nothing is believed before all of it has been decoded.
    fn received(&mut self, link: LinkId, bytes: &[u8]) {
        let (number, entries) = match Message::decode(bytes) {
            Ok(Message::Delta { frame, delta }) => (frame, Entries::Delta(delta, None)),
            Ok(Message::Chunk { frame, first, chunk }) => (frame, Entries::Chunk { first, chunk }),
            Ok(message) if message.is_quorum() => {
                return self.quorum_message(link, message);
            }
            Ok(message @ (Message::Forward { .. } | Message::Forwarded { .. })) => {
                return self.shard_message(link, &message);
            }
            Ok(Message::Moving(message)) if self.moving.is_some() => {
                return self.with_moving(|moving, it| moving.received(link, *message, it));
            }
            Ok(message) if message.is_repair() => {
                let Replication { repair, peers, .. } = &mut self.replication;
                return repair.received(link, message, peers);
            }
            Ok(message) => return self.replication.peers.received(link, message),
            Err(error) => {
                return self.replication.peers.close(link, format!("invalid message: {error}"));
            }
        };
        self.replication.frame_received(link, Frame { number, entries });
    }

    fn quorum_message(&mut self, link: LinkId, message: Message) {
        match self.replication.peers.links.get(&link) {
            Some(known) if message.may_come_in(known.direction) => {
                self.route_to_quorum(quorum::Input::Received(link, message));
            }
            Some(_) => {
                let reason = format!("{} in the wrong direction", message.name());
                self.replication.peers.close(link, reason);
            }
            None => {}
        }
    }

    /// Gives the journal the next batch, if it can take one.
    fn next_batch(&mut self) -> Option<Output> {
        let has_identities = self.quorum.as_ref().is_some_and(|quorum| quorum.has_unsaved());
        let has_placement = self.moving.as_ref().is_some_and(|moving| moving.has_unsaved());
        let Replication { commit, state, peers, .. } = &mut self.replication;
        let has_more = has_identities || has_placement || state.has_removals();
        let (batch, delta) = commit.begin(has_more, peers.now)?;
        let moving = self.moving.as_mut().filter(|_| has_placement && cfg!(feature = "shards"));
        let placement = moving.map(|moving| Box::new(moving.save(batch, state)));
        let removals = state.take_removals();
        let identities = self.quorum.as_mut().and_then(|quorum| quorum.save(batch));
        Some(Output::Persist { batch, delta, removals, identities, placement })
    }

    /// Ends the replica. Returns what it has merged and has not handed out yet, as a last batch.
    #[must_use]
    pub fn into_last_batch(mut self) -> (BatchId, Delta, Removals) {
        let (batch, delta) = self.replication.commit.end();
        (batch, delta, self.replication.state.take_removals())
    }

    /// Answers those who waited for a batch.
    fn persisted(&mut self, batch: BatchId) {
        for waiter in self.replication.commit.persisted(batch) {
            match waiter {
                Waiter::Client(request, outcomes) => {
                    self.replication.answer(request, Answer::written(outcomes));
                }
                Waiter::Peer(link, frame) => self.replication.peers.acknowledge(link, frame),
                Waiter::Coordinator(link, reply) => {
                    self.route_to_quorum(quorum::Input::Durable(link, reply));
                }
            }
        }
        self.route_to_quorum(quorum::Input::Persisted(batch));
        self.replication.journal_resumed();
        self.with_moving(|moving, it| moving.persisted(batch, it));
    }

    /// The time of the next timer. The caller must pass a [`Tick`](Input::Tick) then, unless another event comes first.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Duration> {
        let now = self.replication.now();
        let quorum = self.quorum.as_ref().and_then(|quorum| quorum.next_deadline(now));
        let forwarded = self.forwarding.as_ref().and_then(|it| it.asking.next_deadline());
        let moving = self.moving.as_ref().and_then(|moving| moving.next_deadline());
        [self.replication.next_deadline(), quorum, forwarded, moving].into_iter().flatten().min()
    }

    /// Whether this replica has caught up with the cluster: it holds what a peer held when this node started, or
    /// there is no peer to catch up with. After a move it also knows who serves which slots.
    #[must_use]
    pub fn has_caught_up(&self) -> bool {
        self.replication.peers.has_caught_up() && !self.is_starting()
    }

    /// Whether it has had links to as many peers as [`Input::Joining`] asks for.
    #[must_use]
    pub const fn has_met_peers(&self) -> bool {
        self.replication.peers.has_met_peers()
    }

    /// Whether its memory or disk is too full for the changes of peers, while a peer with other likes has room. Clients
    /// should read there. O(links) while it is that full.
    #[must_use]
    pub fn is_behind(&self) -> bool {
        self.replication.peers.is_behind()
    }

    /// Whether all peers have acknowledged everything.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        let forwarded = self.forwarding.as_ref().map_or(0, |forwarding| forwarding.serving.len());
        self.replication.commit.is_sent() && self.replication.peers.is_flushed() && forwarded == 0
    }

    /// Whether a peer is bootstrapped, as far as it has said: see [`PeerStatus::bootstrapped`].
    #[must_use]
    pub fn is_bootstrapped(&self, peer: NodeId) -> Option<bool> {
        self.replication.peers.can_catch_up_with(peer)
    }

    /// The peers that there is a link with. O(slots).
    #[must_use]
    pub fn peers(&self) -> Vec<PeerStatus> {
        self.replication.peers.statuses()
    }

    /// About how many changes each peer is missing, also those that there is no link with. Peers of which that is unknown
    /// are left out.
    #[must_use]
    pub fn missing(&self) -> BTreeMap<NodeId, u64> {
        self.replication.peers.missing()
    }

    /// Voters and their requests as this node sees them, if there are voters. O(voters).
    #[must_use]
    pub fn quorum_status(&self) -> Option<QuorumStatus> {
        self.quorum.as_ref().map(|quorum| quorum.status(&self.replication))
    }

    /// The status of this node as a voter, if it is one.
    #[must_use]
    pub fn voter_status(&self) -> Option<VoterStatus> {
        self.quorum.as_ref()?.voter_status()
    }

    /// What repair has done so far.
    #[must_use]
    pub const fn repair_metrics(&self) -> RepairMetrics {
        self.replication.repair.metrics(&self.replication.peers)
    }

    /// How much waits in this replica. All of it is bounded. O(peers and waiting requests).
    #[must_use]
    pub fn backlog(&self) -> Backlog {
        let Replication { commit, peers, pauses, recent, .. } = &self.replication;
        let outboxes = peers.receivers.values().map(|receiver| &receiver.outbox);
        Backlog {
            links: peers.links.len(),
            batch_bytes: commit.bytes(),
            waiting: commit.waiting(),
            frames: self.replication.frames(),
            outbox: outboxes.clone().map(Outbox::waiting).max().unwrap_or(0),
            in_flight: outboxes.map(Outbox::in_flight).max().unwrap_or(0),
            operations: self.quorum.as_ref().map_or(0, |quorum| quorum.operations()),
            paused_writes: pauses.waiting().0,
            voter_replies: commit.voter_replies(),
            recent_changes: recent.as_ref().map_or(0, RecentChanges::len),
            forwarded: self
                .forwarding
                .as_ref()
                .map_or([0; 2], |it| [it.asking.len(), it.serving.len()]),
        }
    }
}

/// How much waits in a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backlog {
    /// Open links.
    pub links: usize,
    /// Bytes of entries in the next batch.
    pub batch_bytes: usize,
    /// Requests and frames that wait for the next batch.
    pub waiting: usize,
    /// Frames of peers that have not been merged.
    pub frames: usize,
    /// Entries in the fullest outbox.
    pub outbox: usize,
    /// The most frames that one peer has not acknowledged.
    pub in_flight: usize,
    /// Requests that wait for voters: at most [`OPERATIONS_MAX`](crate::limits::OPERATIONS_MAX).
    pub operations: usize,
    /// Writes that wait for a write pause to end: at most as many, and as many requests as may wait for a batch.
    pub paused_writes: usize,
    /// Voter replies that wait for the disk: for the batch on its way and for the next one, at most as many each as
    /// requests may wait for a batch.
    pub voter_replies: usize,
    /// Changes that are remembered in order: at most [`RECENT_CHANGES_MAX`](crate::limits::RECENT_CHANGES_MAX).
    pub recent_changes: usize,
    /// Questions to other shards, and those of other shards, that wait for an answer: at most
    /// [`FORWARDED_MAX`](crate::limits::FORWARDED_MAX) for each shard, and from each peer.
    pub forwarded: [usize; 2],
}
