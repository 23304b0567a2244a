//! The event loop: it feeds events into the replica and executes what the replica asks for.
//!
//! The replica is a state machine that does no I/O. It takes an [`Input`] and queues [`Output`]s. One turn of the
//! loop is:
//!
//! ```text
//! 1. wait      for the next event, or until the replica's next deadline
//! 2. handle    that event and all that are already in the queue, up to a limit
//! 3. execute   all outputs: answer clients, send messages to peers, hand a batch to the journal
//! 4. publish   the state of the cluster for the API and the metrics
//! ```
//!
//! Handling many events before any output is what makes batches: their writes share one journal record and one
//! fsync, and the changes travel to each peer together.
//!
//! The replica has at most one batch at the journal. Writes that arrive while it is being synced are merged into
//! the state at once and collect in the next batch, which leaves when the first is durable. So the batch size
//! follows the speed of the disk, and each client waits for two syncs at most. Only a voter under load may let a batch
//! wait for more writes. Submitting
//! a second batch during the sync would save idle time of the disk, but make batches smaller and syncs more frequent:
//! each sync would serve a third of the waiting clients instead of half.

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::sync::mpsc::SyncSender;
use std::time::{Duration, Instant};

use foldhash::fast::FixedState;
use likewise_journal::error::JournalError;
use likewise_journal::placement::PlacementFile;
use likewise_journal::writer::turn::Turn;
use likewise_journal::writer::{self, Writer};
use likewise_replica::cluster::member::LinkId;
use likewise_replica::input::Input;
use likewise_replica::limits::DISK_HANG_TIME;
use likewise_replica::output::{BatchId, Output};
use likewise_replica::replica::Replica;
use likewise_replica::replication::peers::{OwnChanges, PeerStatus, RepairMetrics};
use likewise_replica::request::answer::{Answer, Durable, Lookup};
use likewise_replica::request::id::RequestId;
use likewise_replica::request::majority::Agreed;
use likewise_replica::request::memory::Memory;
use likewise_replica::shards::forwarding::is_read_or_reply;
use likewise_replica::voters::VoterStatus;
use likewise_state::delta::Delta;
use likewise_state::removals::Removals;
use likewise_state::state::Totals;
use tokio::sync::{mpsc, oneshot};

use super::clock::Uptime;
use super::moving::{ObstacleTimer, log_moves};
use super::requests::Reply;
use super::status::Decided;
use super::turns::{Loop, Next};
use super::{ClusterView, Event, Node, RequestError};
use crate::memory;
use crate::memory::caches::CacheDrops;
use crate::memory::release::{Releases, StateSample};

/// Time between two updates of the [`ClusterView`]. A link that opens or closes causes an update at once, because a script may
/// check the cluster right after it has started or stopped a node.
const VIEW_INTERVAL: Duration = Duration::from_millis(250);

/// The shortest time between two measurements of the memory. The fastest writers add about 1 MB in it.
const MEMORY_INTERVAL: Duration = Duration::from_millis(2);

/// A node with room for this many bytes measures [`RESERVE_INTERVAL`] apart, because no writer adds a tenth of them meanwhile.
const AMPLE_ROOM_BYTES: u64 = 256 << 20;

/// The shortest time between two looks at all slots, for the reserve of memory.
const RESERVE_INTERVAL: Duration = Duration::from_millis(50);

/// The longest time between two turns, so that an idle node measures its memory too.
const IDLE_TIME_MAX: Duration = Duration::from_secs(1);

/// No client can choose the number of a request, so a fast hash is safe.
type Replies<T> = HashMap<u64, Reply<T>, FixedState>;

/// The state of the event loop. [`turns`](super::turns) says which thread runs it.
pub(super) struct EventLoop {
    pub(super) node: Node,
    replica: Replica,
    writer: Option<Writer>,
    uptime: Uptime,
    /// When the replica got its last input.
    last_input: Duration,
    last_request: u64,
    /// Where the answer to each open request goes, by the kind of the request.
    writes: Replies<Durable>,
    quorum_reads: Replies<Agreed>,
    queries: Replies<Lookup>,
    links: HashMap<LinkId, mpsc::Sender<Vec<u8>>>,
    links_overflowed: u64,
    /// Callers of [`Node::flushed`].
    flushes: Vec<oneshot::Sender<()>>,
    /// The changes of the batch that is at the journal. Event streams get them once they are durable.
    unpublished: Option<(Delta, Removals)>,
    next_view: Duration,
    /// The turn for snapshots that the writer got last.
    turn: Turn,
    next_measurement: Duration,
    next_reserve: Duration,
    releases: Releases,
    cache_drops: CacheDrops,
    /// The counters of repair that were published last.
    repair: RepairMetrics,
    /// The voter status that was published last.
    voter_status: Option<VoterStatus>,
    /// The health and the status of copies that were published last.
    decided: Decided,
    /// Stands for a caller who waits for the health that this turn publishes. Dropping the sender wakes that caller.
    deciding: Option<SyncSender<()>>,
    /// The numbers of moves and of layouts that were published last.
    moves: u64,
    layouts: u64,
    obstacle_timer: ObstacleTimer,
    stopping: bool,
}

impl Loop for EventLoop {
    type Event = Event;

    fn turn(&mut self, events: impl Iterator<Item = Event>) -> Next {
        let mut is_idle = true;
        for event in events {
            self.handle_event(event);
            is_idle = false;
        }
        if is_idle {
            self.handle(Input::Tick);
        }
        while let Some(output) = self.replica.poll_output() {
            self.handle_output(output);
        }
        let now = self.uptime.now();
        self.publish_state(now);
        let measurement =
            self.node.0.memory_limit.get().map(|_| self.next_measurement + IDLE_TIME_MAX);
        match self.replica.next_deadline().into_iter().chain(measurement).min() {
            _ if self.is_over() => Next::Over,
            Some(deadline) => Instant::now()
                .checked_add(deadline.saturating_sub(now))
                .map_or(Next::Idle, Next::At),
            None => Next::Idle,
        }
    }
}

impl EventLoop {
    pub(super) fn new(replica: Replica, node: Node, writer: Option<Writer>) -> Self {
        Self {
            decided: Decided::assumed(&replica),
            deciding: None,
            replica,
            voter_status: None,
            uptime: node.0.readiness.uptime,
            node,
            writer,
            last_input: Duration::ZERO,
            last_request: 0,
            writes: Replies::default(),
            quorum_reads: Replies::default(),
            queries: Replies::default(),
            links: HashMap::new(),
            links_overflowed: 0,
            flushes: Vec::new(),
            unpublished: None,
            next_view: Duration::ZERO,
            turn: Turn::ALONE,
            next_measurement: Duration::ZERO,
            next_reserve: Duration::ZERO,
            releases: Releases::default(),
            cache_drops: CacheDrops::default(),
            repair: RepairMetrics::default(),
            moves: 0,
            layouts: 0,
            obstacle_timer: ObstacleTimer::default(),
            stopping: false,
        }
    }

    /// Makes all that was accepted durable. Blocks until then.
    pub(super) fn close(self) -> Result<(), JournalError> {
        self.warn_of_unshared_changes();
        let Self { writer, replica, .. } = self;
        let Some(writer) = writer else { return Ok(()) };
        // No one waits for these changes of peers, but the last snapshot must have nothing that the journal lacks.
        let (batch, delta, removals) = replica.into_last_batch();
        let id = writer::BatchId(batch.0);
        let last = writer::Batch { id, delta, removals, voter_state: None, placement: None };
        writer.submit_batch(last);
        writer.close()
    }

    /// An operator who has stopped a node cleanly expects that its disk is no longer needed.
    fn warn_of_unshared_changes(&self) {
        let OwnChanges { unshared: changes, has_peers, has_shared_older, .. } =
            self.replica.own_changes();
        if changes == 0 {
            if has_peers && !has_shared_older {
                tracing::warn!(
                    "no peer has confirmed the likes that this node had at its start, so it may have the only copy of some: keep its data folder"
                );
            }
            return;
        }
        let consequence = match self.writer {
            Some(_) => {
                "keep its data folder, and start the node again where it can reach its peers"
            }
            None => "the node has no data folder, so they are lost",
        };
        tracing::warn!(
            changes,
            "this node stops with acknowledged likes or other changes that no peer has confirmed: {consequence}"
        );
    }

    /// Whether the node is stopped and all requests are answered. A request whose client has disconnected does not count:
    /// it may wait for voters that never answer, and must not keep the node from stopping.
    fn is_over(&self) -> bool {
        self.stopping
            && self.writes.values().all(Reply::is_closed)
            && self.quorum_reads.values().all(Reply::is_closed)
            && self.queries.values().all(Reply::is_closed)
    }

    fn handle(&mut self, input: Input) {
        let now = self.uptime.now();
        self.last_input = now;
        if now >= self.next_measurement && !self.can_skip_measurement(&input, now) {
            self.measure_memory(now);
        }
        let writes = if let Input::Write { writes, .. } = &input { writes.len() } else { 0 };
        self.node.0.pace.timed(writes, || self.replica.handle(input, now));
    }

    /// Whether this input may skip measuring the memory. Reads between shards keep no memory, and measuring would be much of
    /// their cost. A write among them puts a batch at the journal, and so ends the skipping.
    fn can_skip_measurement(&self, input: &Input, now: Duration) -> bool {
        let is_question = match input {
            Input::Received { message, .. } => is_read_or_reply(message),
            input => matches!(input, Input::Ask { .. }),
        };
        is_question
            && now < self.next_measurement + IDLE_TIME_MAX
            && self.node.0.persisting.time(now).is_zero()
    }

    /// Tells the replica and the operator when the memory has reached another level.
    fn measure_memory(&mut self, now: Duration) {
        let Some(limit) = self.node.0.memory_limit.get() else { return };
        self.next_measurement = now + MEMORY_INTERVAL;
        let before = *self.node.0.memory.lock();
        let state = self.node.state();
        if now >= self.next_reserve {
            self.next_reserve = now + RESERVE_INTERVAL;
            let Totals { posts, likes, users } = state.totals();
            limit.adapt_reserve(state);
            let is_full = before >= Memory::Full;
            let sample =
                StateSample { size: posts + likes + users, sweep: state.sweep_due(), is_full };
            self.releases.poll(state, sample, now);
        }
        let measure = || limit.measure_with(state, || self.node.has_long_read());
        let mut usage =
            if before == Memory::Available { self.releases.make_room(measure) } else { measure() };
        if self.cache_drops.take_due(usage, before, now) {
            // Clients had better wait for a moment than be refused.
            state.drop_caches();
            memory::release();
            usage = measure();
        }
        if usage.used + AMPLE_ROOM_BYTES < usage.capacity() {
            self.next_measurement = self.next_reserve;
        }
        let level = usage.level(before);
        if level == before {
            return;
        }
        *self.node.0.memory.lock() = level;
        self.replica.handle(Input::Memory(level), now);
        match memory::problem(level, usage) {
            Some(problem) => tracing::error!("{problem}"),
            None => tracing::info!("the memory has room again ({usage}): likes resume"),
        }
    }

    /// Publishes the state of the replica to the [`Node`] handles, and wakes callers of [`Node::flushed`].
    fn publish_state(&mut self, now: Duration) {
        // The view comes first, because a change of the health wakes a task that tells the peers this node's voter status.
        self.publish_view(now);
        let shared = &self.node.0;
        shared.has_one_write.store(self.writes.len() == 1, Ordering::Relaxed);
        shared.pace.set_clicks_until(self.replica.clicks_until());
        let decided = Decided::by(&self.replica);
        if self.decided != decided {
            self.node.publish(&self.decided, &decided);
            self.decided = decided;
        }
        // The health is published, so a caller who waits for that can go on.
        self.deciding = None;
        if self.layouts != shared.directory.layouts() {
            // Open event streams check for this when they wake up.
            self.layouts = shared.directory.layouts();
            shared.stream_log.interrupt();
        }
        if !self.flushes.is_empty() && self.replica.is_flushed() {
            for done in self.flushes.drain(..) {
                // The caller may have given up.
                let _ = done.send(());
            }
        }
    }

    /// Publishes the [`ClusterView`], if that is due.
    fn publish_view(&mut self, now: Duration) {
        let voter_status = self.replica.voter_status();
        // A new voter status is published at once: a client whose quorum request succeeded must not then read that
        // there is no quorum.
        // The same goes for an operator who has changed the map.
        if now >= self.next_view
            || self.voter_status != voter_status
            || self.moves != self.replica.moves()
        {
            (self.next_view, self.moves) = (now + VIEW_INTERVAL, self.replica.moves());
            let before = self.node.move_status();
            let mut moves = self.replica.move_status().unwrap_or_default();
            self.obstacle_timer.hide_recent(&before, &mut moves, now);
            log_moves(&before, &moves);
            let peers = self.replica.peers();
            let turn = turn_among(&self.node, &peers);
            if let Some(writer) = self.writer.as_ref().filter(|_| turn != self.turn) {
                self.turn = turn;
                writer.set_turn(turn);
            }
            *self.node.0.cluster.lock() = ClusterView {
                peers,
                missing: self.replica.missing(),
                repair: self.replica.repair_metrics(),
                links_overflowed: self.links_overflowed,
                votes: self.replica.quorum_status(),
                other_shards: self.replica.other_shards(),
                moves,
            };
        }
        if self.voter_status != voter_status {
            self.voter_status = voter_status;
            if let Some(voter_status) = voter_status {
                tracing::info!(standing = voter_status.as_str(), "voter status changed");
            }
        }
    }

    /// Publishes the counters of repair. Called before each message leaves: once an operator sees that two nodes are
    /// in sync, the metrics already include the repair that did it.
    fn publish_repair(&mut self) {
        let repair = self.replica.repair_metrics();
        if self.repair != repair {
            self.repair = repair;
            self.node.0.cluster.lock().repair = repair;
        }
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::Write { writes, reply } => {
                let request = self.next_request();
                self.writes.insert(request.0, reply);
                self.handle(Input::Write { request, writes });
            }
            Event::Merged { merged, reply } => {
                let request = self.next_request();
                self.writes.insert(request.0, reply);
                self.handle(Input::Merged { request, merged });
            }
            Event::Coordinate { operation, timeout, reply } => {
                let request = self.next_request();
                self.quorum_reads.insert(request.0, reply);
                self.handle(Input::Coordinate { request, operation, timeout });
            }
            Event::Ask { question, reply } => {
                let request = self.next_request();
                self.queries.insert(request.0, reply);
                self.handle(Input::Ask { request, question });
            }
            Event::Input(input) => self.handle(input),
            Event::Decide { done } => {
                self.deciding = Some(done);
                self.handle(Input::Tick);
            }
            Event::Journal(event) => self.handle_journal_event(event),
            Event::LinkOpened { link, peer, direction, outgoing } => {
                self.links.insert(link, outgoing);
                self.next_view = Duration::ZERO;
                self.handle(Input::LinkOpened { link, peer, direction });
            }
            Event::Received { link, message, .. } => {
                self.handle(Input::Received { link, message });
            }
            Event::LinkClosed { link } => {
                self.links.remove(&link);
                self.next_view = Duration::ZERO;
                self.handle(Input::LinkClosed { link });
            }
            Event::Flush { done } => self.flushes.push(done),
            Event::OwnChanges { reply } => _ = reply.send(self.replica.own_changes()),
            Event::Stop => self.stopping = true,
        }
    }

    /// Assigns a request the id that its answer will carry.
    fn next_request(&mut self) -> RequestId {
        self.node.0.queued.fetch_sub(1, Ordering::Relaxed);
        self.last_request += 1;
        RequestId(self.last_request)
    }

    fn handle_journal_event(&mut self, event: writer::Event) {
        match event {
            writer::Event::Persisted(batch) => {
                if self.node.0.persisting.end(self.uptime.now()) >= DISK_HANG_TIME {
                    tracing::info!("the disk has finished the write that hung: writes resume");
                }
                self.persisted(BatchId(batch.0));
            }
            writer::Event::Stalled { error } => {
                tracing::error!(%error, "the journal can't grow: reads go on, writes are rejected until it can");
                self.node.set_read_only(Some(error.to_string()));
                self.handle(Input::JournalStalled);
            }
            writer::Event::Resumed => {
                tracing::info!("the journal can grow again: writes resume");
                self.node.set_read_only(None);
            }
            writer::Event::Failed { error } => {
                tracing::error!(%error, "the journal has failed: reads go on, but writes are refused");
                self.node.set_read_only(Some(error.to_string()));
                self.handle(Input::JournalFailed);
            }
            writer::Event::SnapshotWritten { bytes, took } => {
                tracing::info!(bytes, seconds = took.as_secs_f64(), "snapshot written");
            }
            writer::Event::SnapshotFailed { error } => {
                tracing::warn!(%error, "snapshot failed: the journal is not affected, and the node will retry");
            }
        }
    }

    /// A batch is durable: publishes its changes and answers the requests that waited for it.
    fn persisted(&mut self, batch: BatchId) {
        let stream_log = self.node.stream_log();
        if let Some((delta, removals)) = self.unpublished.take() {
            stream_log.publish(delta, removals, self.node.state(), Instant::now());
        }
        stream_log.wake();
        self.handle(Input::Persisted { batch });
    }

    fn handle_output(&mut self, output: Output) {
        match output {
            Output::Persist { batch, delta, removals, identities, placement } => {
                if self.node.stream_log().is_recording()
                    && !(delta.is_empty() && removals.is_empty())
                {
                    self.unpublished = Some((delta.clone(), removals.clone()));
                }
                let Some(writer) = &self.writer else { return self.persisted(batch) };
                // By the replica's clock, so that both agree on the moment at which a disk hangs.
                self.node.0.persisting.begin(self.last_input);
                // A batch with nothing but entries can often be written by this thread, which saves waking the journal thread.
                if identities.is_none()
                    && placement.is_none()
                    && removals.is_empty()
                    && writer.try_commit(&delta)
                {
                    self.node.0.persisting.end_at_once();
                    return self.persisted(batch);
                }
                let id = writer::BatchId(batch.0);
                let placement = placement.map(|saved| PlacementFile {
                    bytes: saved.bytes,
                    has_shrunk: saved.has_shrunk,
                    is_filling: saved.is_filling,
                });
                let voter_state = identities;
                writer.submit_batch(writer::Batch { id, delta, removals, voter_state, placement });
            }
            Output::Send { link, message } => {
                self.publish_repair();
                let Some(outgoing) = self.links.get(&link) else { return };
                // A full queue means that the peer does not read. Dropping the sender closes the link, and repair
                // finds what was lost when the next one opens.
                if outgoing.try_send(message).is_err() && self.links.remove(&link).is_some() {
                    self.links_overflowed += 1;
                }
            }
            Output::Close { link, reason } => {
                if self.links.remove(&link).is_some() {
                    tracing::warn!(link = link.0, reason, "link closed");
                }
            }
            Output::Applied { peer, since, contexts } => {
                let took = self.uptime.now().saturating_sub(since);
                if let Some(traces) = self.node.traces() {
                    traces.applied(&peer, took, &contexts);
                }
            }
            Output::Read { request, query, slots } => {
                self.node.read_for_other_shard(request, query, *slots)
            }
            Output::Answer { request, answer } => match answer {
                Answer::Write(result) => reply(&mut self.writes, request, result),
                Answer::Quorum(result) => reply(&mut self.quorum_reads, request, result),
                Answer::Query(result) => reply(&mut self.queries, request, result),
            },
        }
    }
}

fn reply<T>(replies: &mut Replies<T>, request: RequestId, result: Result<T, RequestError>) {
    let reply = replies.remove(&request.0).expect("each request is answered once");
    // The client may have disconnected.
    let _ = reply.send(result);
}

/// The turn of a node for snapshots, among the linked peers of its shard.
fn turn_among(node: &Node, peers: &[PeerStatus]) -> Turn {
    // Only a peer of the same shard can be in sync or not.
    let of_shard = peers.iter().filter(|status| status.in_sync.is_some());
    let names = Vec::from_iter(of_shard.map(|status| status.peer.name.as_str()));
    if names.is_empty() {
        return Turn::ALONE;
    }
    Turn::among(node.name(), &names, node.state().totals())
}
