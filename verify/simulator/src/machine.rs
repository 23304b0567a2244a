//! A machine: a disk, a clock and an address, and the node that runs on it.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use likewise_journal::disk::memory::{Faults, MemoryDisk};
use likewise_journal::journal::Durability;
use likewise_replica::cluster::member::{CountedMembers, LinkId, NodeId, Peer};
use likewise_replica::cluster::shard::OwnShard;
use likewise_replica::input::Input;
use likewise_replica::membership::backoff::Backoff;
use likewise_replica::membership::{JoinTimeout, LinkTarget, LinkTargets, Membership, Remembered};
use likewise_replica::replica::Replica;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::memory::Memory;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use crate::clients::RequestRef;
use crate::clock::Clock;
use crate::ledger::Ledger;
use crate::model::Lengths;
use crate::storage::Storage;
use crate::world::{
    Ballot, CallAttempt, ChoiceRequest, Confirmations, DeletionRequest, Observed, ShardRequests,
    Versions, Waiting,
};

/// A machine, which survives its process.
pub(crate) struct Machine {
    pub(crate) address: SocketAddr,
    pub(crate) own: OwnShard,
    /// The slots that its last node served, in a run with moves.
    pub(crate) serving: Slots,
    pub(crate) disk: MemoryDisk,
    /// All that its disks have ever synced. Only a machine that syncs has it, in a run with zones.
    pub(crate) synced: Option<Arc<State>>,
    /// An older image of the disk, taken by a fault.
    pub(crate) image: Option<MemoryDisk>,
    /// What its journal has, and what it had in the image.
    pub(crate) ledger: Ledger,
    pub(crate) image_ledger: Ledger,
    /// Whether anything worse than a restart or a killed process has happened to its journal.
    pub(crate) may_have_lost_records: bool,
    pub(crate) durability: Option<Durability>,
    /// The speed of its clock.
    pub(crate) rate: f64,
    /// The clock of the replica, which counts the time that the machine sleeps.
    pub(crate) clock: Clock,
    /// The clock of gossip and of the timeouts of links, which does not.
    pub(crate) monotonic: Clock,
    /// The number of starts. Events of an earlier process are dropped.
    pub(crate) epoch: u64,
    /// The addresses of the members that the last process knew.
    pub(crate) known_addresses: Vec<SocketAddr>,
    /// What the last process has saved about the members.
    pub(crate) remembered: Vec<Remembered>,
    /// Whether the last process has saved that it is a learner.
    pub(crate) is_learner: bool,
    /// Whether its node expects more nodes than there will ever be.
    pub(crate) never_joins: bool,
    /// Whether it has started empty in a run with `expect-nodes`, and has not been ready since. Only the checks read this.
    pub(crate) is_joining: bool,
    /// Whether its data folder has the mark of a node that has not finished its first copy.
    pub(crate) has_joining_mark: bool,
    pub(crate) ballot: Ballot,
    pub(crate) confirmations: Confirmations,
    pub(crate) node: Option<Node>,
    /// Whether it has power. If it has, but no process runs, it refuses connections at once.
    pub(crate) has_power: bool,
    /// Whether it was removed for good.
    pub(crate) is_gone: bool,
    /// How many faults pause it.
    pub(crate) pauses: u32,
    /// The duration of a turn while the process is slow.
    pub(crate) slow_turn: Option<Duration>,
    /// The duration of a sync while the disk is slow.
    pub(crate) slow_sync: Option<Duration>,
    /// How many faults make its disk hang.
    pub(crate) hangs: u32,
    pub(crate) disk_faults: Faults,
}

/// A running node: the replica with what surrounds it in `likewise-node`, without sockets and threads.
pub(crate) struct Node {
    pub(crate) me: Peer,
    pub(crate) state: Arc<State>,
    pub(crate) replica: Replica,
    pub(crate) membership: Membership,
    /// What the replica was last told about the members that count.
    pub(crate) counted: CountedMembers,
    pub(crate) join_timeout: JoinTimeout,
    /// `None` keeps everything in memory only.
    pub(crate) storage: Option<Storage>,
    pub(crate) links: BTreeMap<LinkId, ConnectionEnd>,
    pub(crate) links_opened: u64,
    /// How many views were sent, so that all links get one in turn.
    pub(crate) views_sent: usize,
    pub(crate) targets: LinkTargets,
    pub(crate) dials: BTreeMap<NodeId, Dial>,
    /// The input queue of the replica's thread.
    pub(crate) inbox: VecDeque<Input>,
    /// The time of the next turn, if one is scheduled.
    pub(crate) turn_at: Option<Duration>,
    pub(crate) gossip_at: Option<Duration>,
    /// Packets and notices that arrived during a pause.
    pub(crate) deferred: VecDeque<GossipInput>,
    pub(crate) requests: BTreeMap<u64, RequestRef>,
    /// Requests of quorum clients.
    pub(crate) quorum_calls: BTreeMap<u64, CallAttempt>,
    /// Requests about posts and users that are deleted, with the floor that they raise, if they do.
    pub(crate) deletions: BTreeMap<u64, DeletionRequest>,
    /// Requests about exclusive kinds.
    pub(crate) choices: BTreeMap<u64, ChoiceRequest>,
    /// Barriers, and questions of the change feed.
    pub(crate) waiting: BTreeMap<u64, Waiting>,
    /// The versions of their likes at the last check.
    pub(crate) versions: Versions,
    /// Requests to other shards.
    pub(crate) shards: ShardRequests,
    /// The replica's number of moves at the last check.
    pub(crate) moves: Option<u64>,
    /// Whether it has had a link to a node of its shard, or is alone.
    pub(crate) may_be_ready: bool,
    /// The level of its memory.
    pub(crate) memory: Memory,
    /// Requests that were merged on the threads of their clients, and that the replica has not heard of. The number now,
    /// and the largest one so far.
    pub(crate) merged: (usize, usize),
    /// How many requests it has taken.
    pub(crate) requests_taken: u64,
    /// The entries in unacknowledged frames of peers.
    pub(crate) frames: BTreeMap<(LinkId, u64), Lengths>,
    /// The digest of the state when it was checked last.
    pub(crate) mark: u128,
    pub(crate) leaving: Option<Leaving>,
    /// What the checks of health have seen of it.
    pub(crate) observed: Observed,
}

impl Node {
    /// How the node introduces itself on a new link.
    pub(crate) fn hello(&self) -> Peer {
        Peer { is_learner: self.replica.health_report().is_learner, ..self.me.clone() }
    }

    /// Numbers a request that arrives now.
    pub(crate) fn next_request(&mut self) -> RequestId {
        self.requests_taken += 1;
        RequestId(self.requests_taken)
    }
}

/// An input for the membership.
pub(crate) enum GossipInput {
    Packet(Vec<u8>),
    Notice(Vec<u8>),
    Seeds(Vec<SocketAddr>),
}

/// One end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ConnectionEnd {
    pub(crate) connection: u64,
    pub(crate) side: usize,
}

/// The state of the outgoing link to a member.
pub(crate) struct Dial {
    pub(crate) target: LinkTarget,
    pub(crate) backoff: Backoff,
    /// Events of an earlier attempt are dropped.
    pub(crate) attempt: u64,
    pub(crate) stage: Stage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Idle,
    Trying,
    Open { connection: u64, since: Duration },
    Resting,
}

/// A node that leaves the cluster.
pub(crate) struct Leaving {
    /// When it stops waiting for its peers.
    pub(crate) until: Duration,
    /// Whether all peers have everything.
    pub(crate) is_flushed: bool,
    /// Whether another node has lost data meanwhile: a peer that had acknowledged entries, or the source of entries
    /// that others don't have yet. The node then can't guarantee a complete handover.
    pub(crate) is_doubtful: bool,
    /// When it restarts; `None` if the machine is removed.
    pub(crate) back_after: Option<Duration>,
}

impl Machine {
    pub(crate) fn new(
        address: SocketAddr,
        own: OwnShard,
        durability: Option<Durability>,
        rate: f64,
    ) -> Self {
        Self {
            address,
            serving: own.first_shards().map_or(Slots::NONE, |first| first.slots(&own.shard)),
            own,
            disk: MemoryDisk::default(),
            synced: None,
            image: None,
            ledger: Ledger::default(),
            image_ledger: Ledger::default(),
            may_have_lost_records: false,
            durability,
            rate,
            clock: Clock::new(Duration::ZERO, rate),
            monotonic: Clock::new(Duration::ZERO, rate),
            epoch: 0,
            known_addresses: Vec::new(),
            remembered: Vec::new(),
            is_learner: false,
            never_joins: false,
            is_joining: false,
            has_joining_mark: false,
            ballot: Ballot::default(),
            confirmations: Confirmations::default(),
            node: None,
            has_power: true,
            is_gone: false,
            pauses: 0,
            slow_turn: None,
            slow_sync: None,
            hangs: 0,
            disk_faults: Faults::default(),
        }
    }

    pub(crate) const fn is_paused(&self) -> bool {
        self.pauses > 0
    }

    /// Whether its node runs and accepts requests.
    pub(crate) fn is_open(&self) -> bool {
        self.node.as_ref().is_some_and(|node| node.leaving.is_none())
    }

    /// Whether a load balancer would send requests to it.
    pub(crate) fn is_ready(&self) -> bool {
        self.is_open() && self.node.as_ref().is_some_and(|node| node.replica.has_caught_up())
    }

    /// Whether the process of this epoch still runs.
    pub(crate) fn is_current(&self, epoch: u64) -> bool {
        self.node.is_some() && self.epoch == epoch
    }

    pub(crate) fn set_disk_faults(&mut self, change: impl FnOnce(&mut Faults)) {
        change(&mut self.disk_faults);
        self.may_have_lost_records |= self.disk_faults != Faults::default();
        self.disk.set_faults(self.disk_faults);
    }
}
