//! Carries messages over one open link, in both directions, until it ends.
//!
//! Each message on the link is one of four things:
//!
//! | first byte | meaning |
//! |---|---|
//! | none, it is empty | keep-alive, sent when there is nothing else to send |
//! | 0 | a notice for the membership; it begins with the next byte |
//! | 255 | the [facts](crate::cluster::facts) of the sender; they begin with the next byte |
//! | any other | a message for the replica; this byte is its kind |
//!
//! Back pressure differs by direction. If this node is busy, it stops reading, and TCP slows the peer down. If the
//! peer does not read, messages for it collect in a queue, and when that is full the node closes the link: the event
//! loop must never wait for a peer.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::member::{Direction, NodeId, Peer};
use tokio::io::{ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::io::{InspectReader, InspectWriter};

use crate::cluster::Shared;
use crate::cluster::facts::FactsToSend;
use crate::cluster::faults::PeerFaults;
use crate::cluster::gossip::Command;
use crate::cluster::links::handshake::SecureChannel;
use crate::cluster::links::link_error::LinkError;
use crate::cluster::links::stream::{FrameReader, FrameWriter};
use crate::node::Node;

/// Replica messages in the queue of a link. When it is full, the link is closed, and repair finds what the peer lacks
/// when the next one opens. Of these messages at most 32 are frames of likes. The rest is room for quorum messages:
/// the node thread sends one in each turn of its event loop, and may take many turns before this task runs.
const OUTGOING_MAX: usize = 1_024;

/// Notices in the queue of a link. Further ones are dropped; the membership repeats them.
const NOTICES_MAX: usize = 16;

/// Messages that are encrypted and written to the socket together.
const BATCH_MAX: usize = 16;

/// The longest time between two messages on a link. A keep-alive leaves at the last full second of the node's uptime before that
/// time is over. So an idle node wakes up once for the keep-alives of all its links.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(2);

/// A link on which nothing arrives for so long is dead. TCP alone may need many minutes to notice that a peer is gone.
const READ_TIMEOUT: Duration = Duration::from_secs(6);

/// How long a write may wait for a peer that reads nothing.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

const NOTICE: u8 = 0;
const FACTS: u8 = 255;

/// A connection whose bytes are counted in both directions.
pub(crate) type Connection = InspectReader<InspectWriter<TcpStream, CountBytes>, CountBytes>;

/// Adds the length of some bytes to a counter.
pub(crate) type CountBytes = Box<dyn Fn(&[u8]) + Send + Sync>;

/// The two directions of an open link.
pub(crate) type LinkStream = SecureChannel<Connection>;

/// Tells the node that the link is closed when it is dropped, also if the task is aborted.
struct LinkGuard<'a> {
    shared: &'a Shared,
    peer: NodeId,
    incarnation: u64,
    link: likewise_replica::cluster::member::LinkId,
}

impl Drop for LinkGuard<'_> {
    fn drop(&mut self) {
        self.shared.link_history.note_failure(self.peer, self.incarnation);
        self.shared.node.link_closed(self.link);
    }
}

/// Carries messages between this node and `peer` until the link breaks or the node closes it.
pub(crate) async fn carry(
    shared: &Arc<Shared>,
    commands: &mpsc::Sender<Command>,
    stream: LinkStream,
    peer: Peer,
    direction: Direction,
) -> Result<(), LinkError> {
    let (outgoing, messages) = mpsc::channel(OUTGOING_MAX);
    let (notify, notices) = mpsc::channel(NOTICES_MAX);
    // An error means that the gossip task has ended, and it ends only when the node shuts down.
    let _ = commands.send(Command::LinkOpened { peer: peer.clone(), notices: notify }).await;
    wait_for_gossip(commands).await;
    let SecureChannel { reader, writer, version, .. } = stream;
    tracing::debug!(peer = peer.name, ?direction, version, "link opened");
    let faults = PeerFaults::new(shared, peer.node);
    let facts = (direction == Direction::Outgoing).then(|| shared.facts.to_send());
    let guard = LinkGuard {
        shared,
        peer: peer.node,
        incarnation: peer.incarnation,
        link: shared.node.link_opened(peer, direction, outgoing),
    };
    tokio::select! {
        ended = receive(&guard, commands, reader, faults.clone()) => ended,
        ended = send(&shared.node, writer, messages, notices, facts, faults) => ended,
    }
}

/// Keeps the first notices of a link ahead of the messages of the replicas, at both ends. Otherwise a new node could finish its
/// join before it has heard of an older member that it must wait for.
async fn wait_for_gossip(commands: &mpsc::Sender<Command>) {
    let (done, answer) = oneshot::channel();
    let _ = commands.send(Command::Barrier { done }).await;
    let _ = answer.await;
}

async fn receive(
    guard: &LinkGuard<'_>,
    commands: &mpsc::Sender<Command>,
    mut reader: FrameReader<ReadHalf<Connection>>,
    mut faults: Option<PeerFaults>,
) -> Result<(), LinkError> {
    loop {
        let Some(frame) = next(&mut reader, faults.as_mut()).await? else { return Ok(()) };
        match frame.first() {
            None => {}
            Some(&NOTICE) => {
                let _ = commands.send(Command::Notice(frame[1..].to_vec())).await;
                if !guard.shared.node.health().has_caught_up() {
                    wait_for_gossip(commands).await;
                }
            }
            Some(&FACTS) => guard.shared.facts.receive(guard.peer, &frame[1..]),
            // Waits while the node is busy. Nothing is read from the socket meanwhile, so the peer waits too.
            Some(_) => {
                guard.shared.node.link_received(guard.link, frame, !reader.has_buffered()).await
            }
        }
    }
}

/// Reads the next frame. During an injected fault, it reads nothing.
async fn next(
    reader: &mut FrameReader<ReadHalf<Connection>>,
    faults: Option<&mut PeerFaults>,
) -> Result<Option<Vec<u8>>, LinkError> {
    let Some(faults) = faults else { return reader.next_unless_silent(READ_TIMEOUT).await };
    loop {
        timeout(READ_TIMEOUT, faults.restored()).await.map_err(|_| LinkError::ReadTimeout)?;
        tokio::select! {
            biased;
            () = faults.cut() => {}
            frame = reader.next_unless_silent(READ_TIMEOUT) => return frame,
        }
    }
}

async fn send(
    node: &Node,
    mut writer: FrameWriter<WriteHalf<Connection>>,
    mut messages: mpsc::Receiver<Vec<u8>>,
    mut notices: mpsc::Receiver<Vec<u8>>,
    mut facts: Option<FactsToSend>,
    mut faults: Option<PeerFaults>,
) -> Result<(), LinkError> {
    // The first keep-alive leaves at once. The accepter of a link waits for that frame before it uses the link.
    let mut keep_alive = pin!(sleep(Duration::ZERO));
    let mut batch = Vec::with_capacity(BATCH_MAX);
    while let Ok(first_notice) = notices.try_recv() {
        writer.write(&[&[NOTICE], &*first_notice].concat())?;
    }
    loop {
        tokio::select! {
            received = messages.recv_many(&mut batch, BATCH_MAX) => {
                // The node has dropped its end of the queue, which closes the link.
                if received == 0 {
                    return Ok(());
                }
                for message in batch.drain(..) {
                    writer.write(&message)?;
                }
            }
            Some(notice) = notices.recv() => {
                writer.write(&[&[NOTICE], &*notice].concat())?;
            }
            Some(facts) = async { facts.as_mut()?.next().await } => {
                writer.write(&[&[FACTS], &*facts].concat())?;
            }
            () = &mut keep_alive => writer.write(&[])?,
        }
        let into_second = Duration::from_nanos(node.uptime().subsec_nanos().into());
        keep_alive.as_mut().reset(Instant::now() + KEEP_ALIVE_INTERVAL - into_second);
        if let Some(faults) = &mut faults {
            timeout(WRITE_TIMEOUT, faults.restored()).await.map_err(|_| LinkError::WriteTimeout)?;
        }
        writer.flush_unless_stuck(WRITE_TIMEOUT).await?;
    }
}
