//! The cluster: which nodes are members, and the encrypted links between them.
//!
//! Two protocols share the cluster port. Gossip (UDP) finds members and detects failures; it carries no likes.
//! Links (TCP) carry the messages of the replicas: likes, acknowledgements, repair and quorum messages.
//!
//! ```text
//!         UDP
//! peers <─────> gossip task ── members to link to ──┐
//!         TCP                                       v
//! peers <────────────────────────────> links, one task for each <──> node thread (replica)
//! ```
//!
//! | module | what it does |
//! |---|---|
//! | [`keys`] | the keys of the cluster, and the file that they come from |
//! | [`gossip`] | the task that owns the membership (SWIM), its timers and the UDP socket |
//! | [`links`] | keeps a link to each member, and accepts the links that peers open |
//! | [`joining`], [`leaving`] | a new node serves no likes before it has copied them, and a node that leaves hands its own over |
//! | [`image`] | an empty node begins with a copy of the memory of a peer |
//! | [`twins`] | of two processes with one node id, the later one goes silent |
//! | [`moves`] | opening and closing a shard |
//! | [`status`] | whether the cluster is in sync, and whether new likes fail at this node |
//! | `copies` | how many copies a write can get |
//! | `facts`, `survey` | what nodes tell each other about their setup, and the check of that setup |
//!
//! Each node opens a link to each member, so two nodes have two links. A node sends its changes only over the link
//! that it has opened, from an outbox. Without a link, the outbox is a bounded backlog that waits for the next one:
//!
//! | member | the link that this node opens to it |
//! |---|---|
//! | alive or suspect | opened, and reopened whenever it breaks |
//! | down | the same, because perhaps only UDP packets are lost; failed attempts are not reported |
//! | left or forgotten | closed at once |
//! | at a new address | closed, and opened to the new address |
//!
//! The link that a member opens to this node is independent of this. It ends when the member closes or replaces it,
//! or sends nothing for too long.
//!
//! The gossip task never waits for another task, because a late reply to a probe makes this node look dead. What it
//! can't hand on at once, it drops; the protocol sends it again.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};

use likewise_replica::cluster::copies::CopySettings;
use likewise_replica::cluster::health::{CatchUp, Health, HealthReport};
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::shard::Shard;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::limits::PEERS_MAX;
use likewise_replica::membership::{
    EventKind, ForgetError, Identity, JoinTimeout, LinkTargets, Member, MemberState, Membership,
};
use likewise_replica::replication::peers::PeerStatus;
use likewise_replica::shards::forwarding::ShardStatus;
use parking_lot::Mutex;
use tokio::net::{TcpListener, UdpSocket};
use tokio::sync::{broadcast, mpsc, oneshot, watch};

use crate::cluster::facts::KnownFacts;
use crate::cluster::faults::Faults;
use crate::cluster::gossip::{Command, Gossip};
use crate::cluster::image::newcomers::Newcomers;
use crate::cluster::joining::Beginning;
use crate::cluster::keys::secret::Secret;
use crate::cluster::links::Links;
use crate::cluster::links::handshake::Versions;
use crate::cluster::links::hello::Hello;
use crate::cluster::links::link_history::LinkHistory;
use crate::cluster::links::metadata::{NodeMetadata, PeerMetadata};
use crate::cluster::links::visitor_settings::VisitorSettings;
use crate::cluster::metrics::ClusterMetrics;
use crate::cluster::status::verdict::SyncState;
use crate::cluster::survey::Contacts;
use crate::cluster::twins::{TwinSearch, Twins};
use crate::node::{ClusterView, Node, clock};

pub mod keys;
pub mod gossip;
pub mod links;
pub mod joining;
pub mod image;
pub mod leaving;
pub mod twins;
pub mod metrics;
pub mod moves;
pub mod status;
mod copies;
mod facts;
mod survey;
mod log_limiter;
pub mod faults;

pub use gossip::members_file::MEMBERS_NAME;

/// Commands in the queue of the gossip task. When it is full, senders wait.
const COMMANDS_MAX: usize = 256;

/// Member events that a slow subscriber may lag behind. After that it loses the oldest and learns how many.
const EVENTS_MAX: usize = 256;

/// Attempts to find a port that is free for both TCP and UDP, if the system chooses it.
const PORTS_TRIED_MAX: usize = 32;

/// A handle to the cluster, as seen by this node. Cheap to clone.
#[derive(Clone)]
pub struct Cluster(Arc<Shared>);

pub(crate) struct Shared {
    cluster: String,
    /// This node as it was at its start. The incarnation may have grown since: see the next field.
    me: Peer,
    incarnation: AtomicU64,
    address: Option<SocketAddr>,
    node: Node,
    started: SystemTime,
    /// The same moment on the monotonic clock.
    began: Instant,
    members: Mutex<Vec<Member>>,
    peer_metadata: PeerMetadata,
    facts: KnownFacts,
    contacts: Contacts,
    link_history: LinkHistory,
    newcomers: Newcomers,
    twins: Twins,
    visitor_settings: VisitorSettings,
    targets: watch::Sender<LinkTargets>,
    events: broadcast::Sender<MemberEvent>,
    metrics: ClusterMetrics,
    commands: Option<mpsc::Sender<Command>>,
    /// Injected network faults. Only the demo and the tests start nodes with them.
    faults: Option<Faults>,
    /// Whether an operator has asked this node to leave.
    leave_requested: watch::Sender<bool>,
    /// Whether this node has left the cluster or has gone silent, which ends its gossip and its links.
    left: watch::Sender<bool>,
}

/// A change in the state of a member.
#[derive(Clone, Debug)]
pub struct MemberEvent {
    /// What happened.
    pub what: EventKind,
    /// The member after the change.
    pub member: Member,
    /// When this node noticed it.
    pub at: SystemTime,
}

/// A member as this node sees it.
#[derive(Clone, Debug)]
pub struct MemberView {
    /// The id of its data.
    pub node: NodeId,
    /// Whether it is this node.
    pub is_self: bool,
    /// Its name; `None` before the first link.
    pub name: Option<String>,
    /// Its cluster address; `None` for a standalone node.
    pub address: Option<SocketAddr>,
    /// Its HTTP address; `None` before the first link.
    pub http: Option<String>,
    /// Whether it is alive.
    pub state: MemberState,
    /// Since when it has been in that state.
    pub since: SystemTime,
    /// Its incarnation: grows with each restart, and each time that it was marked down by mistake.
    pub incarnation: u64,
    /// Its release, if it has told us.
    pub version: Option<String>,
    /// How long it has been running, if it is alive and has told us.
    pub uptime: Option<Duration>,
    /// The name of its shard, if there are several and it has told us.
    pub shard: Option<String>,
    /// Its zone and its `min-copies`, if it has told us.
    pub copies: Option<CopySettings>,
    /// The state of the links with it; `None` if there is none.
    pub link: Option<PeerStatus>,
    /// Whether it is in sync with this node. `None` if it has left, or if this cluster is so large that not all nodes
    /// have links with each other.
    pub sync: Option<SyncState>,
    /// About how many changes it is missing, if that is known.
    pub missing: Option<u64>,
    /// How far it is, if it is in a long repair.
    pub catch_up: Option<CatchUp>,
    /// The health of this node. Of another member, this node knows only what the member has said: that it is behind
    /// because it is stalled, or, if it is of another shard, that it is unsure.
    pub health: Option<Health>,
    /// What is wrong with it, if that is known.
    pub cause: Option<&'static str>,
    /// Whether its memory or its disk takes no changes of other nodes.
    pub is_stalled: bool,
}

/// The TCP and UDP sockets of the cluster address.
pub struct Sockets {
    pub(crate) tcp: TcpListener,
    pub(crate) udp: UdpSocket,
    /// The address that both are bound to.
    pub address: SocketAddr,
}

impl Sockets {
    /// Binds both sockets to `address`. With port 0, finds a port that is free for both.
    pub async fn bind(address: SocketAddr) -> io::Result<Self> {
        let mut tries = 0;
        loop {
            tries += 1;
            let tcp = TcpListener::bind(address).await?;
            let bound = tcp.local_addr()?;
            match UdpSocket::bind(bound).await {
                Ok(udp) => return Ok(Self { tcp, udp, address: bound }),
                Err(error) if address.port() != 0 || tries >= PORTS_TRIED_MAX => return Err(error),
                Err(_) => {}
            }
        }
    }
}

/// How to start a node as a member of a cluster.
pub struct StartOptions<'a> {
    /// The name of the cluster.
    pub cluster: String,
    /// This node, as it introduces itself to its peers.
    pub me: Peer,
    /// The address that peers use to reach this node.
    pub advertise: SocketAddr,
    /// What the node knows about its cluster so far.
    pub beginning: Beginning,
    /// How long the node looks for a member to catch up with.
    pub join_timeout: Duration,
    /// The data folder, in which the members are saved.
    pub data: Option<&'a Path>,
    /// The cluster secret.
    pub secret: Arc<Secret>,
    /// The protocol versions to speak.
    pub versions: Versions,
    /// The voters, if there are any.
    pub voters: Option<Voters>,
    /// The settings for visitors, which the node tells peers of release 0.10.0.
    pub visitor_settings: VisitorSettings,
    /// A random seed for the choices of the membership protocol.
    pub seed: u64,
    /// Injected network faults, for the demo and the tests.
    pub faults: Option<Faults>,
}

impl Cluster {
    /// The cluster of a standalone node, which has no peers and opens no port for them.
    #[must_use]
    pub fn standalone(cluster: String, me: Peer, node: Node) -> Self {
        Self(Arc::new(Shared::new(cluster, me, None, node, None, None)))
    }

    /// The cluster of a [stand-in](Node::stand_in), which knows no other member. `address` is where peers will reach the node.
    #[must_use]
    pub fn of_stand_in(cluster: String, me: Peer, address: Option<SocketAddr>, node: Node) -> Self {
        Self(Arc::new(Shared::new(cluster, me, address, node, None, None)))
    }

    /// Starts gossip and links: the node joins through its seeds, and peers can reach it. A node that has a
    /// [twin](twins) may go silent instead.
    pub async fn start(options: StartOptions<'_>, sockets: Sockets, node: Node) -> Self {
        let (commands, queue) = mpsc::channel(COMMANDS_MAX);
        let StartOptions { cluster, me, advertise, data, secret, faults, .. } = options;
        let identity = Identity { node: me.node, incarnation: me.incarnation, address: advertise };
        let Beginning { start, members, seeds, previous_address } = options.beginning;
        // The file `members` may lack the address. A copy of a whole machine may still advertise that of the original.
        let previous_address =
            previous_address.or_else(|| (!members.is_empty()).then_some(advertise));
        let membership = Membership::new(identity, options.seed, Duration::ZERO)
            .with_voters(options.voters)
            .with_remembered(members, &me.shard);
        let queued = Some(commands.clone());
        let shared = Shared::new(cluster, me, Some(advertise), node, queued, faults);
        let (twins, hints) = Twins::new();
        let shared =
            Arc::new(Shared { visitor_settings: options.visitor_settings, twins, ..shared });
        let targets = shared.targets.subscribe();
        let links = Links::new(shared.clone(), secret.clone(), options.versions, commands.clone());
        // A node without a folder has a new id in each run.
        let search = data.map(|folder| TwinSearch {
            shared: shared.clone(),
            secret: secret.clone(),
            versions: options.versions,
            bound: sockets.address,
            folder: folder.to_owned(),
        });
        if search.as_ref().is_some_and(TwinSearch::stay_silent_if_marked) {
            return Self(shared);
        }
        tokio::spawn(links.clone().run(sockets.tcp, targets, shared.left.subscribe()));
        if let Some(search) = search {
            search.start(previous_address, hints).await;
        }
        let saved = data.map(|folder| gossip::members_file::keep_saved(folder.to_owned()));
        let for_gossip = shared.clone();
        let join_timeout = JoinTimeout::new(start, Duration::ZERO, options.join_timeout);
        gossip::thread::spawn(sockets.udp, move |socket| {
            Gossip::new(membership, socket, secret, for_gossip, seeds, join_timeout, saved)
                .run(queue, commands)
        });
        links.admit_peers();
        Self(shared)
    }

    /// The name of the cluster.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.0.cluster
    }

    /// The local node.
    #[must_use]
    pub fn node(&self) -> &Node {
        &self.0.node
    }

    /// The address that peers use to reach this node; `None` for a standalone node.
    #[must_use]
    pub fn address(&self) -> Option<SocketAddr> {
        self.0.address
    }

    /// Whether this node knows of any other member, even of one that is down.
    #[must_use]
    pub fn has_other_members(&self) -> bool {
        !self.0.members.lock().is_empty()
    }

    /// Whether no shard has a second node, as far as this node knows. Members that are down count too, and so do members
    /// that have not told their shard. A single node passes.
    #[must_use]
    pub fn has_one_node_per_shard(&self) -> bool {
        let own = &self.0.node.own_shard().shard;
        let members = self.0.members.lock();
        members.iter().enumerate().all(|(index, member)| {
            let is_shared = |other: &Member| other.shard == member.shard;
            member.shard.as_ref().is_some_and(|shard| shard != own)
                && !members[..index].iter().any(is_shared)
        })
    }

    /// All known members: this node first, then the others sorted by name, those of its shard before those of other ones.
    #[must_use]
    pub fn members(&self) -> Vec<MemberView> {
        let shared = &self.0;
        let ClusterView { peers, missing, .. } = shared.node.cluster();
        let mut peers: BTreeMap<NodeId, PeerStatus> =
            peers.into_iter().map(|peer| (peer.peer.node, peer)).collect();
        let mut members = shared.members.lock().clone();
        members.retain(|member| !shared.newcomers.stands_in(member));
        let are_all_linked = members.len() <= PEERS_MAX;
        let own = &shared.node.own_shard().shard;
        let has_shards = self.has_shards();
        let others = members.into_iter().map(|member| {
            let NodeMetadata { version, uptime, shard, copies, .. } =
                shared.peer_metadata.of(member.identity.node);
            let since =
                shared.started() + member.since - member.gone_before_start.unwrap_or_default();
            let link = peers.remove(&member.identity.node);
            let since_restart = shared.link_history.time_since_restart(member.identity.node);
            let age = status::verdict::age(since).min(since_restart);
            let sync = SyncState::of(member.state, age, link.as_ref(), own);
            let is_stalled = link.as_ref().is_some_and(|link| link.is_stalled);
            let health = link.as_ref().and_then(status::verdict::told_health);
            MemberView {
                node: member.identity.node,
                is_self: false,
                name: member.name,
                address: Some(member.identity.address),
                http: member.http,
                state: member.state,
                since,
                incarnation: member.identity.incarnation,
                version,
                uptime: uptime.filter(|_| member.state == MemberState::Alive),
                shard: shard.or(member.shard).filter(|_| has_shards).map(String::from),
                copies: link.as_ref().map(|link| link.peer.copies.clone()).or(copies),
                sync: sync.filter(|_| are_all_linked || link.is_some()),
                is_stalled,
                health,
                cause: health.and_then(|health| health.cause(is_stalled)),
                catch_up: link.as_ref().and_then(|link| link.catch_up),
                link,
                missing: missing.get(&member.identity.node).copied(),
            }
        });
        let mut others: Vec<MemberView> = others.collect();
        let me = self.local_member();
        others.sort_by_cached_key(|MemberView { shard, name, node, .. }| {
            (shard.is_none(), *shard != me.shard, shard.clone(), name.clone(), *node)
        });
        [me].into_iter().chain(others).collect()
    }

    fn local_member(&self) -> MemberView {
        let shared = &self.0;
        let NodeMetadata { version, uptime, shard, copies, .. } = shared.metadata();
        let report @ HealthReport { health, is_stalled, .. } = shared.node.health_report();
        MemberView {
            node: shared.me.node,
            is_self: true,
            name: Some(shared.me.name.clone()),
            address: shared.address,
            http: Some(shared.me.http.clone()),
            state: MemberState::Alive,
            since: shared.started(),
            incarnation: shared.incarnation.load(Ordering::Relaxed),
            version,
            uptime,
            shard: shard.filter(|_| self.has_shards()).map(String::from),
            copies,
            link: None,
            sync: Some(SyncState::of_this_node(health)),
            missing: None,
            catch_up: report.catch_up,
            health: Some(health),
            cause: status::verdict::own_cause(report),
            is_stalled,
        }
    }

    /// Subscribes to the member events from now on.
    #[must_use]
    pub fn events(&self) -> broadcast::Receiver<MemberEvent> {
        self.0.events.subscribe()
    }

    /// Removes a member that will not come back, given by its name or its id.
    ///
    /// # Errors
    /// If there is no such member, or if it is still active.
    pub async fn forget(&self, name: &str) -> Result<(), ForgetError> {
        let is_named = |member: &MemberView| {
            member.name.as_deref() == Some(name) || member.node.to_string() == name
        };
        let mut members: Vec<MemberView> = self.members().into_iter().filter(is_named).collect();
        // A node that lost its data has a new id under the old name. Then the inactive one is meant.
        members.sort_by_key(|member| member.state.is_active());
        let node = members.first().ok_or(ForgetError::Unknown)?.node;
        let Some(commands) = &self.0.commands else { return Err(ForgetError::Active) };
        let (done, forgotten) = oneshot::channel();
        let _ = commands.send(Command::Forget { node, done }).await;
        // The gossip task ends only when the node does.
        forgotten.await.unwrap_or(Err(ForgetError::Unknown))
    }

    /// Counters of gossip and links.
    pub fn metrics(&self) -> &ClusterMetrics {
        &self.0.metrics
    }
}

impl Shared {
    fn new(
        cluster: String,
        me: Peer,
        address: Option<SocketAddr>,
        node: Node,
        commands: Option<mpsc::Sender<Command>>,
        faults: Option<Faults>,
    ) -> Self {
        Self {
            cluster,
            incarnation: AtomicU64::new(me.incarnation),
            me,
            address,
            node,
            started: SystemTime::now(),
            began: Instant::now(),
            members: Mutex::default(),
            peer_metadata: PeerMetadata::default(),
            facts: KnownFacts::default(),
            contacts: Contacts::default(),
            link_history: LinkHistory::default(),
            newcomers: Newcomers::default(),
            twins: Twins::default(),
            visitor_settings: VisitorSettings::default(),
            targets: watch::Sender::new(LinkTargets::new()),
            events: broadcast::Sender::new(EVENTS_MAX),
            metrics: ClusterMetrics::new(),
            commands,
            faults,
            leave_requested: watch::Sender::new(false),
            left: watch::Sender::new(false),
        }
    }

    /// When this node started, by the clock as it is set now.
    fn started(&self) -> SystemTime {
        clock::corrected(self.started, self.began.elapsed())
    }

    /// The metadata that this node sends to its peers.
    fn metadata(&self) -> NodeMetadata {
        NodeMetadata {
            version: Some(env!("CARGO_PKG_VERSION").to_owned()),
            uptime: Some(self.began.elapsed()),
            shard: Some(self.node.own_shard().shard.clone()),
            copies: Some(self.me.copies.clone()),
            wants_image: false,
            is_yielding: self.twins.is_yielding(),
        }
    }

    /// How this node introduces itself.
    fn hello(&self, secret: &Secret) -> Vec<u8> {
        Hello::new(&self.me(), self.metadata(), &secret.digest_key(), self.node.own_shard())
            .with_visitors(self.visitor_settings.clone())
            .encode()
    }

    /// Keeps the metadata that a node sent when a link to it opened.
    fn keep_metadata(&self, peer: &Peer, metadata: NodeMetadata) {
        let node = peer.node;
        let members = self.members.lock().clone();
        let is_member = |id| members.iter().any(|member| member.identity.node == id);
        self.link_history.retain(is_member);
        self.peer_metadata.keep(node, metadata, is_member);
    }

    /// The cluster address of a member.
    fn address_of(&self, node: NodeId) -> Option<SocketAddr> {
        let members = self.members.lock();
        Some(members.iter().find(|member| member.identity.node == node)?.identity.address)
    }

    /// Whether an injected fault cuts this node off from `address`.
    fn is_cut(&self, address: SocketAddr) -> bool {
        self.faults.as_ref().is_some_and(|faults| faults.is_cut(address))
    }

    /// This node as it introduces itself at present.
    fn me(&self) -> Peer {
        let incarnation = self.incarnation.load(Ordering::Relaxed);
        Peer { incarnation, is_learner: self.node.health_report().is_learner, ..self.me.clone() }
    }
}

/// A shard as this node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardView {
    /// Its name.
    pub name: String,
    /// Whether this node is of it, or can reach a node there that has not just said that it is not ready. If not, this
    /// node can't read or write its posts.
    pub is_reachable: bool,
    /// How many slots it owns.
    pub slots: usize,
    /// What became of the requests that this node forwarded to it. `None` for the shard of this node.
    pub forwarded: Option<ShardStatus>,
}

/// The shards of the cluster, as this node sees them.
impl Cluster {
    /// Whether the cluster has shards or has had any, or a linked node is of one that is to come.
    fn has_shards(&self) -> bool {
        self.0.node.has_shards() || !self.0.node.other_shards().is_empty()
    }

    /// The shards that own slots or still answer for any, and that of this node, sorted by name. Empty if every node holds
    /// everything.
    #[must_use]
    pub fn shards(&self) -> Vec<ShardView> {
        let node = &self.0.node;
        let Some(status) = self.has_shards().then(|| node.move_status()) else {
            return Vec::new();
        };
        let owners = status.owners;
        let layout = node.layout();
        let others = node.other_shards();
        let own = &node.own_shard().shard;
        let shards = owners.iter().chain(layout.shards.iter()).map(|(shard, _)| shard).chain([own]);
        let view = |shard: &Shard| {
            let forwarded = (shard != own).then(|| others.get(shard).copied().unwrap_or_default());
            let is_reachable = forwarded.is_none_or(|status| status.is_reachable);
            ShardView {
                name: shard.to_string(),
                is_reachable,
                slots: owners.slots(shard).len(),
                forwarded,
            }
        };
        let shards: BTreeSet<_> = shards.collect();
        shards.into_iter().map(view).collect()
    }
}
