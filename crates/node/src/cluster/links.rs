//! Keeps a link to each member, and accepts the links that peers open.
//!
//! | module | what it does |
//! |---|---|
//! | [`handshake`], `handshake_limit` | open an encrypted link |
//! | `hello`, `metadata`, [`visitor_settings`] | what a node tells about itself when a link opens |
//! | [`stream`], `link` | frame the messages, and carry them over one link |
//! | [`link_error`], `link_history` | why a link has failed, and whether a member has no links yet or has lost them |
//!
//! Two nodes have two links, one in each direction. The node that has opened a link sends its changes, repairs and
//! quorum requests on it; the other one answers. So a link has one flow control and one order of messages, and two
//! nodes that dial each other at the same time need not agree on which connection to keep.
//!
//! The gossip task publishes the [`LinkTargets`]: the members to link to. One task for each target dials it, carries
//! the link, and dials again with a growing pause when it breaks. The table in [`cluster`](super) says what happens
//! to the link when the state of the member changes.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use likewise_replica::cluster::member::{Direction, NodeId, Peer};
use likewise_replica::limits::PEERS_MAX;
use likewise_replica::membership::backoff::Backoff;
use likewise_replica::membership::{LinkTarget, LinkTargets};
use parking_lot::Mutex;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::io::{InspectReader, InspectWriter};

use crate::cluster::Shared;
use crate::cluster::gossip::Command;
use crate::cluster::image::donor;
use crate::cluster::keys::secret::Secret;
use crate::cluster::links::handshake::Versions;
use crate::cluster::links::handshake_limit::{HandshakeLimit, HandshakePermit};
use crate::cluster::links::hello::{Hello, HelloError};
use crate::cluster::links::link::{Connection, CountBytes, LinkStream};
use crate::cluster::links::link_error::LinkError;
use crate::cluster::log_limiter::LogLimiter;

pub(super) mod link;
pub mod link_error;
pub(super) mod link_history;
pub mod handshake;
pub(super) mod handshake_limit;
pub(crate) mod hello;
pub(crate) mod metadata;
pub mod visitor_settings;
pub mod stream;

/// Time limit for connecting and the handshake together.
pub(super) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// Links that peers have opened to this node. Further ones are closed at once. There is room for twice the number of
/// peers, because the old link of a peer may not have noticed its end when the new one opens.
const INCOMING_MAX: usize = 2 * PEERS_MAX;

/// Pause after a failed `accept`, for example when the process has no file descriptor left.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// All links of a node.
pub(crate) struct Links {
    shared: Arc<Shared>,
    secret: Arc<Secret>,
    versions: Versions,
    commands: mpsc::Sender<Command>,
    /// Limits log lines about links that this node opens.
    outgoing_log: Mutex<LogLimiter>,
    /// Limits log lines about incoming links. It is separate, because anyone can connect, and a flood must not
    /// suppress the lines about this node's own links.
    incoming_log: Mutex<LogLimiter>,
    /// The newest link that each peer has opened. Dropping its sender ends the link.
    incoming: Mutex<HashMap<NodeId, oneshot::Sender<()>>>,
    handshakes: HandshakeLimit,
    /// Whether the links of peers are carried yet.
    admits_peers: watch::Sender<bool>,
}

/// Why a link could not be opened.
#[derive(Debug, thiserror::Error)]
enum OpenError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("no handshake within {HANDSHAKE_TIMEOUT:?}")]
    Timeout,
    #[error(transparent)]
    Link(#[from] LinkError),
    #[error(transparent)]
    Hello(#[from] HelloError),
    #[error("another node ({0}) now has this address")]
    WrongNode(NodeId),
    #[error("the process at this address has the id of this node")]
    DuplicateId,
    #[error("too many connections from this address are in their handshake")]
    TooManyHandshakes,
    #[error("there are already {INCOMING_MAX} incoming links, the maximum for {PEERS_MAX} peers")]
    TooManyLinks,
}

impl OpenError {
    /// The value of the label `reason` in metrics and logs.
    const fn reason(&self) -> &'static str {
        match self {
            Self::Io(_) => "connect",
            Self::Timeout => "slow",
            Self::Link(error) => error.reason(),
            Self::Hello(HelloError::OldRelease) => "version",
            Self::Hello(_) => "hello",
            Self::WrongNode(_) => "stranger",
            Self::DuplicateId => "twin",
            Self::TooManyHandshakes | Self::TooManyLinks => "too-many",
        }
    }
}

impl Links {
    pub(crate) fn new(
        shared: Arc<Shared>,
        secret: Arc<Secret>,
        versions: Versions,
        commands: mpsc::Sender<Command>,
    ) -> Arc<Self> {
        Arc::new(Self {
            shared,
            secret,
            versions,
            commands,
            outgoing_log: Mutex::default(),
            incoming_log: Mutex::default(),
            incoming: Mutex::default(),
            handshakes: HandshakeLimit::new(),
            admits_peers: watch::Sender::new(false),
        })
    }

    /// Carries the links of peers from now on. Until this call, the node only answers handshakes, which the search for a
    /// [twin](super::twins) needs.
    pub(crate) fn admit_peers(&self) {
        self.admits_peers.send_replace(true);
    }

    /// Runs until the node has left the cluster.
    pub(crate) async fn run(
        self: Arc<Self>,
        listener: TcpListener,
        mut targets: watch::Receiver<LinkTargets>,
        mut left: watch::Receiver<bool>,
    ) {
        let mut outgoing: BTreeMap<NodeId, watch::Sender<LinkTarget>> = BTreeMap::new();
        let mut tasks = JoinSet::new();
        loop {
            tokio::select! {
                Some(_) = tasks.join_next() => {}
                _ = left.changed() => break,
                Ok(()) = targets.changed() => {
                    let wanted = targets.borrow_and_update().clone();
                    // Dropping the sender of a target ends its task.
                    outgoing.retain(|node, _| wanted.contains_key(node));
                    for (node, target) in wanted {
                        outgoing.entry(node).and_modify(|known| {
                            known.send_if_modified(|known| std::mem::replace(known, target) != target);
                        }).or_insert_with(|| {
                            let (sender, receiver) = watch::channel(target);
                            tasks.spawn(self.clone().maintain(receiver));
                            sender
                        });
                    }
                }
                (slot, accepted) = async {
                    (self.handshakes.slot().await, listener.accept().await)
                } => match accepted {
                    Ok((stream, from)) => {
                        let Some(permit) = self.handshakes.admit(from.ip(), slot) else {
                            self.open_failed(Direction::Incoming, from, &OpenError::TooManyHandshakes);
                            continue;
                        };
                        tasks.spawn(self.clone().accept(stream, from, permit));
                    }
                    Err(error) => {
                        tracing::error!(%error, "can't accept links from peers; retrying");
                        sleep(ACCEPT_RETRY_DELAY).await;
                    }
                },
            }
        }
    }

    /// Keeps a link to one member: dials, carries messages until the link breaks, and dials again. Ends when the
    /// member is no longer a target.
    async fn maintain(self: Arc<Self>, mut target: watch::Receiver<LinkTarget>) {
        let me = self.shared.me.node;
        let member = target.borrow().identity.node;
        let mut backoff = Backoff::new(me, member);
        // Each wait for a change of the target also ends when the member is no longer a target.
        while let Ok(goal) = target.wait_for(|now| now.dial).await.map(|now| *now) {
            let opened = tokio::select! {
                opened = self.attempt(goal) => opened,
                () = until(&mut target, |now| now.ends_attempts_at(&goal)) => None,
            };
            if let Some((stream, peer)) = opened {
                let since = Instant::now();
                tokio::select! {
                    ended = link::carry(&self.shared, &self.commands, stream, peer, Direction::Outgoing) => if let Err(error) = ended {
                        self.link_broken(Direction::Outgoing, goal.identity.address, &error);
                    },
                    () = until(&mut target, |now| now.ends_link_to(&goal)) => {}
                }
                backoff.link_ended(since.elapsed());
            }
            // The member may have been marked down since the attempt began.
            let before = LinkTarget { is_down: goal.is_down || target.borrow().is_down, ..goal };
            tokio::select! {
                () = sleep(backoff.next_wait()) => {}
                () = until(&mut target, |now| *now != before) => {}
            }
            if target.has_changed().is_err() {
                return;
            }
            if target.borrow().ends_attempts_at(&before) {
                backoff = Backoff::new(me, member);
            }
        }
    }

    /// Dials a member once, and reports a failure. That a member which is down does not answer is no news.
    async fn attempt(&self, target: LinkTarget) -> Option<(LinkStream, Peer)> {
        if target.is_down {
            return self.dial(target).await.ok();
        }
        let metrics = &self.shared.metrics;
        metrics.link_attempts.fetch_add(1, Ordering::Relaxed);
        let failed = |error: &OpenError| {
            metrics.link_failures.fetch_add(1, Ordering::Relaxed);
            self.shared
                .link_history
                .note_failure(target.identity.node, target.identity.incarnation);
            self.shared.contacts.note_failure(target.identity.address, &error.to_string());
            self.open_failed(Direction::Outgoing, target.identity.address, error);
        };
        self.dial(target).await.inspect_err(failed).ok()
    }

    /// Connects to a member and does the handshake.
    async fn dial(&self, target: LinkTarget) -> Result<(LinkStream, Peer), OpenError> {
        let address = target.identity.address;
        let opening = async {
            if let Some(faults) = &self.shared.faults {
                faults.restored(address).await;
            }
            let stream = self.metered(TcpStream::connect(address).await?)?;
            let hello = self.shared.hello(&self.secret);
            Ok(handshake::open(stream, &self.secret, &hello, self.versions).await?)
        };
        let opened =
            timeout(HANDSHAKE_TIMEOUT, opening).await.unwrap_or(Err(OpenError::Timeout))?;
        let (mut peer, _) = self.check_hello(&opened.hello)?;
        peer.round_trip = opened.round_trip;
        if peer.node == target.identity.node {
            Ok((opened, peer))
        } else {
            Err(OpenError::WrongNode(peer.node))
        }
    }

    /// Does the handshake on a connection from outside, and carries the link until it ends or is replaced.
    async fn accept(self: Arc<Self>, stream: TcpStream, from: SocketAddr, permit: HandshakePermit) {
        let opening = async {
            let stream = self.metered(stream)?;
            let hello = self.shared.hello(&self.secret);
            let mut opened = handshake::accept(stream, &self.secret, &hello, self.versions).await?;
            let (peer, wants_image) = match self.check_hello(&opened.hello) {
                Err(OpenError::DuplicateId) => {
                    if let Some(frame) = opened.reader.next().await? {
                        self.shared.hear_twin(&frame);
                    }
                    return Ok(None);
                }
                checked => checked?,
            };
            // The peer may have dialled a member that had this address before. Then it hangs up after the hellos, and
            // its link to this node must stay. A peer that wants the new link sends a frame at once.
            let is_wanted = wants_image || opened.reader.has_more().await?;
            Ok(is_wanted.then_some((opened, peer, wants_image)))
        };
        let opened = timeout(HANDSHAKE_TIMEOUT, opening).await.unwrap_or(Err(OpenError::Timeout));
        drop(permit);
        let _ = self.admits_peers.subscribe().wait_for(|&admits| admits).await;
        let (stream, peer) = match opened {
            Ok(Some((stream, peer, true))) => {
                return donor::serve(self.shared.clone(), stream, peer).await;
            }
            Ok(Some((stream, peer, false))) => (stream, peer),
            Ok(None) => return,
            Err(error) => return self.open_failed(Direction::Incoming, from, &error),
        };
        let (current, replaced) = oneshot::channel();
        {
            let mut incoming = self.incoming.lock();
            incoming.retain(|_, link| !link.is_closed());
            if incoming.len() >= INCOMING_MAX {
                return self.open_failed(Direction::Incoming, from, &OpenError::TooManyLinks);
            }
            // A peer opens a new link only when it has given up the old one, which may not have noticed yet. Dropping
            // the sender of the old link ends it.
            incoming.insert(peer.node, current);
        }
        tokio::select! {
            ended = link::carry(&self.shared, &self.commands, stream, peer, Direction::Incoming) => if let Err(error) = ended {
                self.link_broken(Direction::Incoming, from, &error);
            },
            _ = replaced => {}
        }
    }

    /// Prepares a new connection: messages leave at once, and its bytes are counted.
    fn metered(&self, stream: TcpStream) -> io::Result<Connection> {
        stream.set_nodelay(true)?;
        let count_in = |counter: Arc<AtomicU64>| -> CountBytes {
            Box::new(move |bytes: &[u8]| {
                counter.fetch_add(bytes.len() as u64, Ordering::Relaxed);
            })
        };
        let metrics = &self.shared.metrics;
        let stream = InspectWriter::new(stream, count_in(metrics.link_bytes_sent.clone()));
        Ok(InspectReader::new(stream, count_in(metrics.link_bytes_received.clone())))
    }

    /// Checks how a peer introduces itself, and keeps its metadata. Also returns whether the peer wants an image.
    fn check_hello(&self, hello: &[u8]) -> Result<(Peer, bool), OpenError> {
        let own = self.shared.node.own_shard();
        let (peer, metadata) = Hello::read(hello, &self.secret.digest_key(), own)?;
        if peer.node == self.shared.me.node {
            return Err(OpenError::DuplicateId);
        }
        let wants_image = metadata.wants_image;
        if !wants_image {
            self.shared.keep_metadata(&peer, metadata);
        }
        Ok((peer, wants_image))
    }

    fn open_failed(&self, direction: Direction, address: SocketAddr, error: &OpenError) {
        let what = match direction {
            Direction::Outgoing => "can't open a link to a member",
            Direction::Incoming => "rejected an incoming link",
        };
        self.shared.metrics.links_refused.count(error.reason());
        // A node gives up a handshake when it stops, and when it dials anew because it has just heard of a restart. This node
        // has rejected nothing then. If the network has cut the connection, the node that dialled logs the warning.
        let has_hung_up = matches!(error, OpenError::Link(error) if error.is_hang_up());
        if direction == Direction::Incoming && has_hung_up {
            tracing::debug!(%address, %error, "the other end gave up a handshake");
            return;
        }
        self.warn(direction, address, error.reason(), &format!("{what}: {error}"));
    }

    fn link_broken(&self, direction: Direction, address: SocketAddr, error: &LinkError) {
        self.shared.metrics.links_broken.count(error.reason());
        // Links break while a node shuts down, its own and those of peers that stop with it. That is expected.
        if self.shared.node.is_draining() {
            return;
        }
        self.warn(direction, address, error.reason(), &format!("link broken: {error}"));
    }

    fn warn(&self, direction: Direction, address: SocketAddr, reason: &'static str, text: &str) {
        let limiter = match direction {
            Direction::Outgoing => &self.outgoing_log,
            Direction::Incoming => &self.incoming_log,
        };
        if limiter.lock().allows(address.ip(), reason, Instant::now()) {
            tracing::warn!(%address, reason, "{text}");
        }
    }
}

/// Waits until a target meets a condition, or the member is no longer a target.
async fn until(
    target: &mut watch::Receiver<LinkTarget>,
    condition: impl FnMut(&LinkTarget) -> bool,
) {
    let _ = target.wait_for(condition).await;
}
