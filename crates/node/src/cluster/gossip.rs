//! The gossip task: it drives the membership protocol (SWIM) over the UDP socket.
//!
//! | module | what it does |
//! |---|---|
//! | [`packet`] | encrypts gossip packets |
//! | [`seeds`] | resolves the addresses through which a node joins |
//! | `members_file` | saves the members for the next start |
//!
//! ```text
//! packets, timers, commands ──> membership ──> packets, targets for links, member events
//! ```
//!
//! [`Membership`] is a state machine without I/O, like the replica. This task feeds it and executes its outputs. It
//! waits for nothing but the next input: a peer that probes this node marks it as suspect if the reply is late. So
//! name look-ups and files are left to other tasks, and a link that is busy misses a notice.
//!
//! Besides gossip packets, members exchange notices over the links: a view of all members, a leave, a removal. They
//! are encrypted by the link, arrive in order, and get through where UDP is blocked.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime};

use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::limits::VIEW_LINKS;
use likewise_replica::membership::{
    Event, EventKind, ForgetError, Identity, JoinTimeout, Membership, Output,
};
use likewise_replica::replication::peers::PeerStatus;
use tokio::net::UdpSocket;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::sleep_until;

use crate::cluster::gossip::members_file::Kept;
use crate::cluster::gossip::packet::{NONCE_BYTES, PACKET_BYTES_MAX};
use crate::cluster::gossip::seeds::{Seeds, canonical};
use crate::cluster::keys::secret::Secret;
use crate::cluster::log_limiter::LogLimiter;
use crate::cluster::{MemberEvent, Shared};
use crate::node::clock::since_1970;

pub mod packet;
pub mod seeds;
pub(super) mod members_file;

pub(super) mod thread;

/// Pause after an error of the UDP socket.
const READ_RETRY_DELAY: Duration = Duration::from_millis(10);

/// A command to the gossip task.
pub(crate) enum Command {
    /// The addresses of the seeds were resolved: join through them.
    Seeds(Vec<SocketAddr>),
    /// A notice from a peer has arrived over a link.
    Notice(Vec<u8>),
    /// A link has opened. Notices for its peer go into `notices`.
    LinkOpened { peer: Peer, notices: mpsc::Sender<Vec<u8>> },
    /// Does nothing but answer. All earlier commands have then had their effect, also on the replica.
    Barrier { done: oneshot::Sender<()> },
    /// A node that is no member yet gets an image of this node.
    Newcomer { peer: Peer, address: SocketAddr },
    /// Remove a member that will not come back.
    Forget { node: NodeId, done: oneshot::Sender<Result<(), ForgetError>> },
    /// Leave the cluster and end the task.
    Leave { done: oneshot::Sender<()> },
}

/// The state of the gossip task.
pub(crate) struct Gossip {
    membership: Membership,
    /// Zero of the membership's clock.
    started: Instant,
    socket: UdpSocket,
    secret: Arc<Secret>,
    shared: Arc<Shared>,
    seeds: Arc<Seeds>,
    /// Whether the seeds are being resolved. This happens once at a time.
    resolving: Arc<std::sync::atomic::AtomicBool>,
    /// When to give up on finding a peer to catch up with.
    join_timeout: JoinTimeout,
    /// The queue for notices of each open link.
    notices: Vec<mpsc::Sender<Vec<u8>>>,
    /// Takes the members to save for the next start. `None` without a data folder.
    saved: Option<watch::Sender<Kept>>,
    /// Limits log lines about rejected packets, which anyone can send.
    rejected_log: LogLimiter,
    /// Limits log lines about duplicates of this node. It is separate, so that a flood of rejected packets can't
    /// suppress them.
    duplicate_log: LogLimiter,
    /// The other identity with the id of this node that was last passed on as a hint.
    other_identity: Option<Identity>,
    leaving: Option<oneshot::Sender<()>>,
}

impl Gossip {
    pub(crate) fn new(
        membership: Membership,
        socket: UdpSocket,
        secret: Arc<Secret>,
        shared: Arc<Shared>,
        seeds: Seeds,
        join_timeout: JoinTimeout,
        saved: Option<watch::Sender<Kept>>,
    ) -> Self {
        Self {
            membership,
            started: Instant::now(),
            socket,
            secret,
            shared,
            seeds: Arc::new(seeds),
            resolving: Arc::default(),
            join_timeout,
            notices: Vec::new(),
            saved,
            rejected_log: LogLimiter::default(),
            duplicate_log: LogLimiter::default(),
            other_identity: None,
            leaving: None,
        }
    }

    /// Runs until the node has left the cluster, goes silent or shuts down.
    pub(crate) async fn run(
        mut self,
        mut queue: mpsc::Receiver<Command>,
        commands: mpsc::Sender<Command>,
    ) {
        // One byte longer than the longest packet: a longer datagram fills it and is rejected by its length.
        let mut buffer = [0; PACKET_BYTES_MAX + 1];
        let mut left = self.shared.left.subscribe();
        self.handle_outputs(&commands);
        while !self.membership.has_left() {
            if *left.borrow_and_update() {
                // A silent node hears nothing of the members, so it lists none.
                self.shared.members.lock().clear();
                break;
            }
            let due = self.started + self.membership.next_deadline();
            let may_matter = tokio::select! {
                received = self.socket.recv_from(&mut buffer) => match received {
                    Ok((length, from)) => self.received(&buffer[..length], canonical(from)),
                    Err(error) => {
                        tracing::debug!(%error, "can't read from the gossip socket");
                        tokio::time::sleep(READ_RETRY_DELAY).await;
                        false
                    }
                },
                command = queue.recv() => match command {
                    Some(command) => {
                        self.command(command);
                        true
                    }
                    None => break,
                },
                () = sleep_until(due.into()) => true,
                _ = left.changed() => continue,
            };
            // A packet that does not authenticate must cost no more than the attempt to decrypt it. The deadline is
            // checked in any case, so that timers fire on time during a flood of such packets.
            if may_matter || Instant::now() >= due {
                self.membership.tick(self.started.elapsed());
                self.check_join_timeout();
                self.handle_outputs(&commands);
            }
        }
        if let Some(done) = self.leaving.take() {
            let _ = done.send(());
        }
    }

    /// Handles a packet. Returns whether its sender knows the cluster secret, and so may have changed the membership.
    fn received(&mut self, bytes: &[u8], from: SocketAddr) -> bool {
        if self.shared.is_cut(from) {
            return false;
        }
        let metrics = &self.shared.metrics;
        metrics.packets_received.fetch_add(1, Ordering::Relaxed);
        metrics.packet_bytes_received.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        let opened = packet::open(&self.secret, bytes, since_1970());
        let is_authentic = opened.is_ok();
        let (reason, why) = match opened {
            Ok(body) => match self.membership.handle_packet(&body, self.started.elapsed()) {
                Ok(()) => return true,
                Err(error) => ("senseless", error.to_string()),
            },
            Err(refused) => (refused.reason(), refused.to_string()),
        };
        metrics.packets_refused.count(reason);
        self.shared.contacts.note_failure(from, &why);
        if self.rejected_log.allows(from.ip(), reason, Instant::now()) {
            tracing::warn!(%from, reason, "gossip packet rejected: {why}");
        }
        is_authentic
    }

    fn command(&mut self, command: Command) {
        let now = self.started.elapsed();
        match command {
            Command::Seeds(addresses) => self.membership.announce(addresses, now),
            Command::Notice(notice) => {
                if let Err(error) = self.membership.handle_notice(&notice, now) {
                    tracing::warn!(%error, "invalid membership notice from a peer");
                }
            }
            Command::LinkOpened { peer, notices } => {
                self.membership.handle_introduction(&peer, now);
                for notice in self.membership.first_notices(&peer, &self.shared.me.shard, now) {
                    // The queue of a new link is empty, so this can't fail for lack of space.
                    let _ = notices.try_send(notice);
                }
                self.notices.retain(|link| !link.is_closed());
                self.notices.push(notices);
            }
            Command::Barrier { done } => _ = done.send(()),
            Command::Newcomer { peer, address } => self.membership.add_newcomer(peer, address, now),
            Command::Forget { node, done } => {
                // The client may have disconnected.
                let _ = done.send(self.membership.forget(node, now));
            }
            Command::Leave { done } => {
                self.leaving = Some(done);
                match *self.shared.leave_requested.borrow() {
                    true => self.membership.leave_for_good(now),
                    false => self.membership.leave(now),
                }
            }
        }
    }

    /// Tells the replica when the search for a peer to catch up with has timed out.
    fn check_join_timeout(&mut self) {
        if !self.join_timeout.is_running() {
            return;
        }
        let report = self.shared.node.health_report();
        let peers = self.shared.node.cluster().peers;
        // Each peer says whether other nodes can catch up with it. The timeout does not run while an active member says yes,
        // or has said nothing yet.
        let is_bootstrapped = |node| peers.iter().find(|peer| peer.peer.node == node)?.bootstrapped;
        let own = &self.shared.me.shard;
        if self.join_timeout.expires(
            &self.membership,
            own,
            report,
            is_bootstrapped,
            self.started.elapsed(),
        ) {
            tracing::info!(
                "found no member to catch up with: starting without one, and still trying to reach the seeds"
            );
            self.shared.node.skip_catch_up();
        }
    }

    /// Executes the outputs of the membership.
    fn handle_outputs(&mut self, commands: &mpsc::Sender<Command>) {
        while let Some(output) = self.membership.poll_output() {
            match output {
                Output::Packet { to, packet } => self.send(&packet, to),
                Output::FindSeeds => self.resolve_seeds(commands),
                Output::Broadcast { notice } => {
                    // A link whose queue is full misses the notice. The regular exchange of views repeats it.
                    for link in &self.notices {
                        let _ = link.try_send(notice.clone());
                    }
                }
                Output::ShareView { notice } => {
                    let links = self.notices.len().min(VIEW_LINKS);
                    self.notices.rotate_left(links);
                    // These are the links that were just moved to the end. The next notice goes to others.
                    for link in self.notices.iter().rev().take(links) {
                        let _ = link.try_send(notice.clone());
                    }
                }
                Output::Event(event) => self.report(event),
                Output::DuplicateId { address: Some(address) } => self.shared.twins.hint(address),
                Output::DuplicateId { address: None } => self.report_renewals(),
                Output::DuplicateName { name, nodes: [one, other] } => tracing::error!(
                    name,
                    "two running nodes ({one} and {other}) have the same name; give each its own"
                ),
            }
        }
        if let Some(other) = self.membership.other_identity()
            && self.other_identity != Some(other)
        {
            self.other_identity = Some(other);
            self.shared.twins.hint(other.address);
        }
        // Also without an event: a new link can bring the name of a member.
        self.publish();
    }

    /// Publishes the members to the [`Cluster`](super::Cluster) handles, to the replica, to the task that keeps the links,
    /// and to the task that saves them.
    fn publish(&mut self) {
        if self.membership.has_learners() {
            let peers = self.shared.node.cluster().peers;
            self.membership.promote_learners(peers.iter().filter_map(PeerStatus::id_if_promoted));
        }
        let is_learner = self.shared.node.health_report().is_learner;
        let is_promoted =
            self.saved.as_ref().is_some_and(|saved| saved.borrow().is_learner && !is_learner);
        let mut known = self.shared.members.lock();
        // Most packets change nothing, and then nothing is copied.
        if known.iter().eq(self.membership.members()) && !is_promoted {
            return;
        }
        *known = self.membership.members().cloned().collect();
        self.shared
            .node
            .set_members(&known, self.membership.counted_members(&self.shared.me.shard));
        drop(known);
        let targets = self.membership.targets();
        self.shared.targets.send_if_modified(|current| {
            let is_other = *current != targets;
            *current = targets;
            is_other
        });
        if let Some(saved) = &self.saved {
            let members = self.membership.remembered(self.started.elapsed());
            saved.send_replace(Kept { members, is_learner, address: self.shared.address });
        }
    }

    /// Encrypts a packet and sends it, or drops it if the socket is busy. SWIM tolerates lost packets.
    fn send(&self, body: &[u8], to: SocketAddr) {
        if self.shared.is_cut(to) {
            return;
        }
        let metrics = &self.shared.metrics;
        let mut nonce = [0; NONCE_BYTES];
        if getrandom::fill(&mut nonce).is_err() {
            metrics.packets_dropped.fetch_add(1, Ordering::Relaxed);
            return;
        }
        let packet = packet::seal(&self.secret, body, since_1970(), nonce);
        if self.socket.try_send_to(&packet, to).is_ok() {
            metrics.packets_sent.fetch_add(1, Ordering::Relaxed);
            metrics.packet_bytes_sent.fetch_add(packet.len() as u64, Ordering::Relaxed);
        } else {
            metrics.packets_dropped.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Resolves the seeds in a task of its own, because a name server may take seconds.
    fn resolve_seeds(&self, commands: &mpsc::Sender<Command>) {
        if self.seeds.is_empty() || self.resolving.swap(true, Ordering::Relaxed) {
            return;
        }
        let seeds = self.seeds.clone();
        let commands = commands.clone();
        let resolving = self.resolving.clone();
        let shared = self.shared.clone();
        tokio::spawn(async move {
            let found = seeds.resolve(shared.address).await;
            *shared.contacts.other_seeds.lock() = found.other_names;
            resolving.store(false, Ordering::Relaxed);
            let _ = commands.send(Command::Seeds(found.addresses)).await;
        });
    }

    /// Logs a member event and passes it to the subscribers.
    fn report(&self, event: Event) {
        let Event { kind: what, member } = event;
        let Identity { node, incarnation, address } = member.identity;
        if matches!(what, EventKind::Restarted) {
            self.shared.link_history.note_restart(node);
        }
        let id = node.to_string();
        // The name is known only after the first link.
        let name = member.name.as_deref().unwrap_or(&id);
        match what {
            EventKind::Renewed => {
                self.shared.incarnation.store(incarnation, Ordering::Relaxed);
                tracing::warn!(
                    incarnation,
                    "the other members had marked this node as down: it was paused, overloaded or cut off; \
                     rejoining as a new incarnation"
                );
            }
            EventKind::Suspected | EventKind::Down => {
                tracing::warn!(member = name, id, %address, incarnation, "member {what}");
            }
            _ => tracing::info!(member = name, id, %address, incarnation, "member {what}"),
        }
        // An error only means that there are no subscribers.
        let _ = self.shared.events.send(MemberEvent { what, member, at: SystemTime::now() });
    }

    /// Logs that this node has had to rejoin again and again.
    fn report_renewals(&mut self) {
        if self.duplicate_log.allows(self.membership.me().address.ip(), "twin", Instant::now()) {
            tracing::error!(
                "the other members keep marking this node as down: either another node runs on a copy of its data \
                 folder, or this machine is overloaded"
            );
        }
    }
}

#[cfg(test)]
mod tests;
