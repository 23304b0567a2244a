//! One node: a [`Node`] handle for the async tasks, and the event loop that drives the replica.
//!
//! HTTP handlers, the Redis port and the links to peers run as tokio tasks. The replica is a state machine behind one
//! mutex, so one thread at a time runs the [`event_loop`]. A task sends the loop an event through a bounded queue, and
//! awaits the reply. Every write enters through [`Node::write`]. This is how a like travels:
//!
//! ```text
//! request handler             node thread                 journal thread
//!   │ merge into the state     │                             │
//!   │ event ─────────────────> │                             │
//!   │                          │ ──> links to the peers      │
//!   │                          │ batch ────────────────────> │
//!   │                          │                             │ write, fsync
//!   │ <──────────────────────────────────────────── outcome  │ runs a turn
//! ```
//!
//! Without syncs, the request handler does all of this itself if it can: see [`turns`] and [`likewise_journal::writer`].
//!
//! Reads of this node's posts skip the queue: [`reads`] goes to the shared [`State`], and [`streams`] also to the change log.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, mpsc as std_mpsc};
use std::thread::JoinHandle;
use std::time::Duration;

use likewise_changes::log::Log;
use likewise_changes::question::Followed;
use likewise_journal::disk::Disk;
use likewise_journal::error::JournalError;
use likewise_journal::journal::{Durability, Journal};
use likewise_journal::stats::{SharedStats, Stats};
use likewise_journal::writer::watch::FolderWatch;
use likewise_journal::writer::{self, Writer};
use likewise_replica::cluster::directory::{Directory, Layout};
use likewise_replica::cluster::member::{CountedMembers, Direction, LinkId, NodeId, Peer};
use likewise_replica::cluster::shard::{OwnShard, Shard};
use likewise_replica::cluster::start::Start;
use likewise_replica::input::Input;
use likewise_replica::membership::Member;
use likewise_replica::message::Message;
use likewise_replica::quorum::status::QuorumStatus;
use likewise_replica::replica::Replica;
use likewise_replica::replication::peers::{OwnChanges, PeerStatus, RepairMetrics};
use likewise_replica::replication::shared_batch::Merged;
use likewise_replica::replication::shared_batch::SharedBatch;
use likewise_replica::request::answer::Durable;
use likewise_replica::request::answer::Lookup;
use likewise_replica::request::majority::{Agreed, Operation};
use likewise_replica::request::memory::Memory;
use likewise_replica::request::write::Writes;
use likewise_replica::shards::forwarding::{Question, ShardStatus, is_read_or_reply};
use likewise_replica::shards::moving::placement::Saved;
use likewise_replica::shards::moving::status::MoveStatus;
use likewise_replica::voters::VotersConfig;
use likewise_state::id::UserId;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use crate::memory::MemoryLimit;
use crate::stream_log::StreamLog;
use crate::traces::Traces;

pub(crate) mod clock;
mod event_loop;
mod following;
mod own_feed;
mod entries;
mod moving;
mod pace;
mod persisting;
mod status;
mod reads;
mod refilling;
mod requests;
mod scheduling;
mod streams;
mod turns;

use clock::Clock;
pub use entries::EntryPages;
use event_loop::EventLoop;
pub use following::PAGE_WORK;
pub use likewise_replica::request::error::RequestError;
pub use own_feed::OwnFeedError;
use pace::SharedPace;
use persisting::Persisting;
pub use reads::Reading;
use reads::asking::WaitingPermits;
use reads::bundling::Bundling;
use reads::local::Lanes;
pub use reads::local::PageToKeep;
use refilling::Pause;
use requests::Reply;
pub use status::Status;
use status::{Decided, Readiness};
pub use streams::ShardStream;
pub use streams::round::CHANGES_UNAVAILABLE;
pub use streams::selection::Selection;
pub use streams::text::write_event;
use streams::watchlist::Watchlist;
use turns::{EventSender, Turns};

/// Peer messages in the queue of the event loop. When there are as many, links stop reading, and TCP flow control slows the peers down.
const RECEIVED_MAX: usize = 256;

/// A handle to the node. Cheap to clone.
#[derive(Clone)]
pub struct Node(Arc<Shared>);

struct Shared {
    name: String,
    state: Arc<State>,
    turns: Arc<Turns<EventLoop>>,
    /// Merges writes on request threads. `None` with voters, and if writes wait for copies.
    shared_batch: Option<Arc<SharedBatch>>,
    queued: Arc<AtomicU64>,
    shed: AtomicU64,
    /// Whether the event loop has exactly one unanswered write.
    has_one_write: AtomicBool,
    pace: SharedPace,
    journal: Option<SharedStats>,
    folder_watch: Option<FolderWatch>,
    erase_within: Option<Duration>,
    persisting: Persisting,
    /// The disk error that made the node read-only, while it lasts.
    read_only: Mutex<Option<String>>,
    readiness: Readiness,
    pause: Pause,
    memory_limit: OnceLock<MemoryLimit>,
    /// The level that the replica knows.
    memory: Mutex<Memory>,
    next_link: AtomicU64,
    received: Arc<Semaphore>,
    long_reads: Lanes,
    waiting_permits: WaitingPermits,
    bundling: Bundling,
    own_shard: OwnShard,
    directory: Arc<Directory>,
    /// Runs bundles, and long reads for other shards. `None` if the node was started outside of a runtime, and so without links.
    runtime: Option<Handle>,
    cluster: Mutex<ClusterView>,
    /// The other members, for messages.
    members: Mutex<Vec<Member>>,
    traces: OnceLock<Traces>,
    stream_log: Arc<StreamLog>,
    watchlist: Arc<Watchlist>,
    /// What consumers of the change feed follow: the journal, or else `changes`.
    log: Arc<dyn Log>,
    me: Followed,
    clock: Clock,
}

/// What a node is in its cluster. The default is a node of the only shard, without voters.
#[derive(Default)]
pub struct Role {
    /// The shard of the node.
    pub shard: OwnShard,
    /// The placement that the node has saved.
    pub placement: Option<Box<Saved>>,
    /// `None` if the node has no list of voters.
    pub voting: Option<VotersConfig>,
}

impl Role {
    fn assign(self, mut replica: Replica, me: NodeId) -> (Replica, OwnShard) {
        if let Some(config) = self.voting {
            replica = replica.with_voters(me, config);
        }
        (replica.with_shard(me, &self.shard, self.placement.map(|saved| *saved)), self.shard)
    }
}

impl From<Option<VotersConfig>> for Role {
    fn from(voting: Option<VotersConfig>) -> Self {
        Self { voting, ..Self::default() }
    }
}

/// A snapshot of the cluster. The node thread publishes one every 250 ms while anything happens.
#[derive(Clone, Debug, Default)]
pub struct ClusterView {
    /// The peers that this node has a link with.
    pub peers: Vec<PeerStatus>,
    /// About how many changes each peer is missing, also those without a link.
    pub missing: BTreeMap<NodeId, u64>,
    /// Counters of repair.
    pub repair: RepairMetrics,
    /// Links that were closed because the peer did not read and their queue filled up.
    pub links_overflowed: u64,
    /// The state of the quorum; `None` if no voters are configured.
    pub votes: Option<QuorumStatus>,
    /// The other shards that this node has a link to, or has asked.
    pub other_shards: BTreeMap<Shard, ShardStatus>,
    /// The shard map, and what moves here.
    pub moves: MoveStatus,
}

/// What tasks and other threads tell the event loop. `Received` carries its permit until the message is handled:
/// see [`RECEIVED_MAX`].
enum Event {
    Write { writes: Writes, reply: Reply<Durable> },
    Merged { merged: Merged, reply: Reply<Durable> },
    Coordinate { operation: Operation, timeout: Duration, reply: Reply<Agreed> },
    Ask { question: Question, reply: Reply<Lookup> },
    Input(Input),
    Decide { done: std_mpsc::SyncSender<()> },
    Journal(writer::Event),
    LinkOpened { link: LinkId, peer: Peer, direction: Direction, outgoing: mpsc::Sender<Vec<u8>> },
    Received { link: LinkId, message: Vec<u8>, _permit: OwnedSemaphorePermit },
    LinkClosed { link: LinkId },
    Flush { done: oneshot::Sender<()> },
    OwnChanges { reply: oneshot::Sender<OwnChanges> },
    Stop,
}

/// Counters and gauges of the node.
#[derive(Clone, Copy, Debug, Default)]
pub struct NodeMetrics {
    /// Those of the journal; `None` for a node that keeps everything in memory.
    pub journal: Option<Stats>,
    /// Gauge: age of the batch that the journal is writing. It grows while a disk hangs.
    pub persisting: Duration,
    /// Gauge: requests in the queue of the event loop.
    pub queued: u64,
    /// Requests that were rejected because a queue was full.
    pub shed: u64,
    /// Gauge: whether the node is read-only, because its disk has failed, is full or hangs.
    pub read_only: bool,
}

impl Node {
    /// Starts the node thread over a recovered state, and the journal thread if there is a `journal`. Without
    /// one, all likes are lost when the process ends.
    ///
    /// The node knows of no other node, has no zone, and waits for no copies. [`Self::start_as`] takes these settings.
    ///
    /// # Panics
    /// If the system can't start a thread.
    #[must_use]
    pub fn start<D: Disk>(
        me: NodeId,
        name: String,
        state: Arc<State>,
        journal: Option<Journal<D>>,
        role: Role,
    ) -> (Self, NodeThread) {
        Self::start_as(&Peer::named(me, name), Start::ALONE, state, journal, role)
    }

    /// Like [`Self::start`], with the id, the name and the settings of copies that `peer` tells other nodes.
    ///
    /// # Panics
    /// If the system can't start a thread.
    #[must_use]
    pub fn start_as<D: Disk>(
        peer: &Peer,
        start: Start,
        state: Arc<State>,
        journal: Option<Journal<D>>,
        role: Role,
    ) -> (Self, NodeThread) {
        let me = peer.node;
        let name = peer.name.clone();
        let (thread, events, to_thread) = start_thread();
        // Clients that wait for a sync get more likes into each one if the node thread collects them.
        let waits_for_syncs =
            journal.as_ref().is_some_and(|journal| journal.durability() == Durability::Always);
        // Random in each process, so that a cursor from another node or an earlier start is recognised.
        let stream_log = StreamLog::new(state.instance_id() as u32);
        let log: Arc<dyn Log> = match &journal {
            Some(journal) => Arc::new(journal.tail()),
            None => stream_log.clone(),
        };
        let queued = Arc::<AtomicU64>::default();
        let erase_within = journal.as_ref().map(Journal::erase_within);
        let turns = Arc::new(Turns::new(events, !waits_for_syncs));
        let writer =
            journal.map(|journal| start_writer(journal, state.clone(), &turns, queued.clone()));
        let replica = Replica::new(me, state.clone())
            .with_copies(peer.copies.clone())
            .with_stopwatch(clock::stopwatch);
        let (replica, own_shard) = role.assign(replica, me);
        let replica = replica.with_start(start);
        let node = Self(Arc::new(Shared {
            me: Followed::new(me.0, &name),
            name,
            shared_batch: replica.shared_batch(),
            watchlist: Watchlist::new(state.clone(), stream_log.clone()),
            state,
            turns,
            queued,
            shed: AtomicU64::new(0),
            has_one_write: AtomicBool::new(false),
            pace: SharedPace::default(),
            journal: writer.as_ref().map(Writer::stats),
            folder_watch: writer.as_ref().and_then(Writer::watch),
            erase_within,
            persisting: Persisting::default(),
            read_only: Mutex::new(None),
            readiness: Readiness::new(Decided::by(&replica)),
            pause: Pause::default(),
            memory_limit: OnceLock::new(),
            memory: Mutex::default(),
            next_link: AtomicU64::new(0),
            received: Arc::new(Semaphore::new(RECEIVED_MAX)),
            long_reads: Lanes::default(),
            waiting_permits: WaitingPermits::default(),
            bundling: Bundling::default(),
            directory: replica.directory(),
            own_shard,
            runtime: Handle::try_current().ok(),
            members: Mutex::default(),
            cluster: Mutex::new(ClusterView {
                moves: replica.move_status().unwrap_or_default(),
                votes: replica.quorum_status(),
                ..ClusterView::default()
            }),
            traces: OnceLock::new(),
            stream_log,
            log,
            clock: Clock::start(),
        }));
        let _ = to_thread.send(EventLoop::new(replica, node.clone(), writer));
        node.await_first_turn();
        (node.clone(), NodeThread { node, thread })
    }

    /// The likes that this node holds. Change them only with [`Self::write`]. Handlers read them with [`Self::read`].
    #[must_use]
    pub fn state(&self) -> &Arc<State> {
        &self.0.state
    }

    /// Recent likes and unlikes that are durable on this node, for event streams.
    #[must_use]
    pub fn stream_log(&self) -> &Arc<StreamLog> {
        &self.0.stream_log
    }

    /// Enables tracing. A second call has no effect.
    pub fn trace(&self, traces: Traces) {
        let _ = self.0.traces.set(traces);
    }

    /// The trace exporter, if tracing is enabled.
    #[must_use]
    pub fn traces(&self) -> Option<&Traces> {
        self.0.traces.get()
    }

    /// The name of the node.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.0.name
    }

    /// The state of the quorum, at most 250 ms old; `None` if no voters are configured.
    #[must_use]
    pub fn quorum(&self) -> Option<QuorumStatus> {
        self.0.cluster.lock().votes.clone()
    }

    /// Tells the replica that the data folder is an old copy, with which a voter must confirm nothing.
    pub fn distrust_data(&self) {
        self.0.turns.events.send(Event::Input(Input::OldData));
    }

    /// Tells the replica who the other members are: all of them, and those that count for its health.
    pub(crate) fn set_members(&self, members: &[Member], counted: CountedMembers) {
        *self.0.members.lock() = members.to_vec();
        let all = members.iter().map(|member| member.identity.node).collect();
        self.0.turns.events.send(Event::Input(Input::Members(all)));
        self.0.turns.events.send(Event::Input(Input::CountedMembers(counted)));
    }

    /// The changes that clients have made here, and whether other nodes have them.
    pub(crate) async fn own_changes(&self) -> OwnChanges {
        let (reply, changes) = oneshot::channel();
        self.0.turns.events.send(Event::OwnChanges { reply });
        // An error means that the node has stopped.
        changes.await.unwrap_or_default()
    }

    /// Takes no more requests of other shards. Their nodes ask others instead.
    pub fn refuse_other_shards(&self) {
        self.0.turns.events.send(Event::Input(Input::Leaving));
    }

    /// Waits until the peers have acknowledged every change that was sent to them, and requests of other shards have their
    /// answers.
    pub async fn flushed(&self) {
        let (done, flushed) = oneshot::channel();
        if self.0.turns.events.send(Event::Flush { done }) {
            let _ = flushed.await;
        }
    }

    /// The cluster as this node sees it, at most 250 ms old while there is any activity.
    #[must_use]
    pub fn cluster(&self) -> ClusterView {
        self.0.cluster.lock().clone()
    }

    /// Registers a new link. The node sends messages through `outgoing`, and closes the link by dropping it.
    pub fn link_opened(
        &self,
        peer: Peer,
        direction: Direction,
        outgoing: mpsc::Sender<Vec<u8>>,
    ) -> LinkId {
        let link = LinkId(self.0.next_link.fetch_add(1, Ordering::Relaxed));
        self.0.turns.events.send(Event::LinkOpened { link, peer, direction, outgoing });
        link
    }

    /// Delivers a message from a peer. Waits while the node is busy; the link then reads no further, which slows
    /// the peer down. A message `is_alone` if nothing more has arrived behind it.
    pub async fn link_received(&self, link: LinkId, message: Vec<u8>, is_alone: bool) {
        self.heard_peer();
        let permit = self.0.received.clone().acquire_owned().await.expect("it is never closed");
        // The node thread collects many writes for one sync, and answers a backlog of questions in few frames.
        let is_read = is_read_or_reply(&message);
        // Under load, a turn for each acknowledgement would start syncs that the frames of other links just miss.
        let is_for_one_client =
            Message::is_ack(&message) && self.0.has_one_write.load(Ordering::Relaxed);
        let event = Event::Received { link, message, _permit: permit };
        if is_alone && (is_read || is_for_one_client) {
            self.0.turns.queue(event);
            self.0.turns.run_here();
        } else {
            self.0.turns.events.send(event);
        }
    }

    /// Reports that a link has ended.
    pub fn link_closed(&self, link: LinkId) {
        self.0.turns.events.send(Event::LinkClosed { link });
    }

    /// Whether files of this node may still have the id of an erased user.
    #[must_use]
    pub fn has_on_disk(&self, user: UserId<'_>) -> bool {
        let clean = self.state().clean_snapshot_of(user);
        self.0.journal.as_ref().is_some_and(|stats| stats.read().oldest_file < clean)
    }

    /// How soon the id of an erased user must leave the files of this node; `None` if the node has no files.
    pub(crate) fn erase_within(&self) -> Option<Duration> {
        self.0.erase_within
    }

    /// Counters and gauges.
    #[must_use]
    pub fn metrics(&self) -> NodeMetrics {
        NodeMetrics {
            journal: self.0.journal.as_ref().map(SharedStats::read),
            persisting: self.0.persisting.time(self.uptime()),
            queued: self.0.queued.load(Ordering::Relaxed),
            shed: self.0.shed.load(Ordering::Relaxed),
            read_only: self.read_only().is_some(),
        }
    }

    /// The watch over the files in the data folder, if the node has such a folder.
    #[must_use]
    pub fn folder_watch(&self) -> Option<&FolderWatch> {
        self.0.folder_watch.as_ref()
    }

    fn read_only(&self) -> Option<String> {
        let error = self.0.read_only.lock().clone();
        error.or_else(|| self.0.persisting.hang(self.uptime()))
    }

    fn set_read_only(&self, detail: Option<String>) {
        *self.0.read_only.lock() = detail;
    }
}

/// Starts the node thread. The event loop needs the node, and the node needs the handle of the thread. So the thread starts
/// first, and gets its event loop through the channel that is returned last.
fn start_thread()
-> (JoinHandle<Result<(), JournalError>>, EventSender<Event>, std_mpsc::Sender<EventLoop>) {
    let (queue, events) = std_mpsc::channel();
    let (to_thread, started) = std_mpsc::channel::<EventLoop>();
    let run = move || {
        scheduling::use_batch_scheduling();
        let Ok(event_loop) = started.recv() else { return Ok(()) };
        let node = event_loop.node.clone();
        node.0.turns.run(event_loop, events).close()
    };
    let thread = std::thread::Builder::new().name("node".to_owned()).spawn(run);
    let thread = thread.expect("the system starts a thread");
    let events = EventSender::new(queue, thread.thread().clone());
    (thread, events, to_thread)
}

/// Starts the journal thread, which reports to the event loop.
fn start_writer<D: Disk>(
    journal: Journal<D>,
    state: Arc<State>,
    turns: &Arc<Turns<EventLoop>>,
    queued: Arc<AtomicU64>,
) -> Writer {
    let (events, turns) = (turns.events.clone(), turns.clone());
    let syncs_each_batch = journal.durability() == Durability::Always;
    let barrier = move || requests::blocking_barrier(&events, &queued);
    Writer::spawn(journal, state, barrier, move |event| {
        let is_sync = syncs_each_batch && matches!(event, writer::Event::Persisted(_));
        turns.queue(Event::Journal(event));
        // After a sync, the journal thread has nothing to do until a turn hands it the next batch.
        turns.run_at_most(usize::from(is_sync));
    })
}

/// The node thread. Stop it after the servers, when no more writes arrive.
pub struct NodeThread {
    node: Node,
    thread: JoinHandle<Result<(), JournalError>>,
}

impl NodeThread {
    /// Makes all accepted writes durable and ends the thread. Blocks until then.
    ///
    /// # Errors
    /// If the journal could not write everything.
    pub fn stop(self) -> Result<(), JournalError> {
        // An error means that the thread has ended already; then `join` returns the reason.
        self.node.0.turns.events.send(Event::Stop);
        self.thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

/// Which shards answer for the slots, as far as this node knows.
impl Node {
    /// What the settings of this node say about shards.
    #[must_use]
    pub fn own_shard(&self) -> &OwnShard {
        &self.0.own_shard
    }

    /// The shards that answer for the slots at present.
    #[must_use]
    pub fn layout(&self) -> Arc<Layout> {
        self.0.directory.layout()
    }

    /// Whether the shards still answer for the slots as in this layout.
    #[must_use]
    pub fn has_layout(&self, layout: &Arc<Layout>) -> bool {
        Arc::ptr_eq(layout, &self.layout())
    }

    /// Returns when this node has another layout, or is shutting down.
    pub async fn interrupted(&self, layout: &Arc<Layout>) {
        let mut interruptions = self.stream_log().watch_interruptions();
        while self.has_layout(layout) && !self.is_draining() {
            interruptions.changed().await.expect("the node keeps the sender");
        }
    }

    /// Whether this node answers for all slots at present.
    fn has_all_slots(&self) -> bool {
        self.0.directory.here() == Slots::ALL
    }

    /// The name of the shard that answers for the first of these slots.
    fn shard_name(&self, slots: Slots) -> String {
        self.layout().shards.owner(slots.iter().next().unwrap_or(0)).to_string()
    }
}

#[cfg(test)]
mod tests;
