//! The side that gives an image.
//!
//! The image is written from the memory, because a snapshot on the disk may have the ids of erased users. The newcomer may read
//! at any speed. The donor gives up only if the newcomer falls silent, or if a snapshot [can't wait any longer](super::delays).

use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use likewise_replica::cluster::member::Peer;
use likewise_replica::membership::MemberState;
use likewise_replica::replication::pace::rest_after;
use likewise_state::image;
use likewise_state::slot::SLOTS;
use tokio::io::{ReadHalf, WriteHalf};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::delays::{self, Overdue};
use super::message::{Message, REFERRALS_MAX};
use super::newcomers::{Listed, Stage};
use super::{KEEP_ALIVE_INTERVAL, QUEUED_FRAMES_MAX, SILENCE_MAX};
use crate::cluster::Shared;
use crate::cluster::gossip::Command;
use crate::cluster::links::link::{Connection, LinkStream};
use crate::cluster::links::link_error::LinkError;
use crate::cluster::links::stream::{FrameReader, FrameWriter};
use crate::node::Node;

/// A node with fewer entries gives no image. Repair sends that many in a tenth of a second, while the newcomer already serves.
const ENTRIES_MIN: usize = 100_000;

/// The bytes of a part in one frame.
const PIECE_BYTES: usize = 128 << 10;

/// How long a newcomer waits for a snapshot or for the images of others. A snapshot of 400 million likes takes two minutes.
const WAIT_MAX: Duration = Duration::from_secs(600);

/// The time between two attempts to begin the image.
const WAIT_INTERVAL: Duration = Duration::from_millis(20);

type Writer = FrameWriter<WriteHalf<Connection>>;

/// Why an image was not sent to its end.
#[derive(Debug, thiserror::Error)]
enum Stopped {
    #[error(transparent)]
    Link(#[from] LinkError),
    #[error("the newcomer has hung up, or has sent nothing for {SILENCE_MAX:?}")]
    Gone,
    #[error(transparent)]
    Overdue(#[from] Overdue),
    #[error("a snapshot or another image has taken more than {WAIT_MAX:?}")]
    Busy,
    #[error("too many nodes are joining at once")]
    TooMany,
    #[error("this node has begun to stop or to move slots, or has fallen behind")]
    Unfit,
}

/// Answers a node that asks for an image, and returns when that node has hung up.
pub(crate) async fn serve(shared: Arc<Shared>, mut stream: LinkStream, newcomer: Peer) {
    // A newcomer asks all its seeds, and hangs up on all but one.
    let reply = reply_to(&newcomer, &shared);
    if send(&mut stream.writer, &reply.encode()).await.is_ok()
        && matches!(reply, Message::Offer { .. })
        && let Some(frame) = receive(&mut stream.reader).await
        && let Ok(Message::Accept(address)) = Message::decode(&frame)
        && let Err(error) = donate(&shared, &mut stream, &newcomer, address).await
    {
        tracing::warn!(newcomer = newcomer.name, "stopped sending an image: {error}");
    }
}

/// An offer or a refusal.
fn reply_to(newcomer: &Peer, shared: &Shared) -> Message<'static> {
    let node = &shared.node;
    if newcomer.shard != shared.me.shard || !is_fit(node) {
        let members = shared.members.lock();
        let of_shard = members.iter().filter(|member| {
            member.state == MemberState::Alive && member.shard.as_ref() == Some(&newcomer.shard)
        });
        let addresses = of_shard.map(|member| member.identity.address);
        return Message::Refusal(addresses.take(REFERRALS_MAX).collect());
    }
    if (0..SLOTS).map(|slot| node.state().entries_in(slot)).sum::<usize>() < ENTRIES_MIN {
        return Message::Refusal(Vec::new());
    }
    Message::Offer { memory_bytes: node.memory().map_or(0, |(_, usage)| usage.used) }
}

/// Whether the state of a node is a good beginning for another one.
fn is_fit(node: &Node) -> bool {
    let is_moving = node.move_status().is_moving();
    node.health_report().may_give_image(is_moving, node.is_draining())
}

/// Sends an image, and lists the newcomer until it hangs up.
async fn donate(
    shared: &Shared,
    stream: &mut LinkStream,
    newcomer: &Peer,
    address: SocketAddr,
) -> Result<(), Stopped> {
    let listed = shared.newcomers.add(newcomer).ok_or(Stopped::TooMany)?;
    let commands = shared.commands.as_ref().ok_or(Stopped::Unfit)?;
    let command = Command::Newcomer { peer: newcomer.clone(), address };
    commands.send(command).await.map_err(|_| Stopped::Unfit)?;
    tracing::info!(newcomer = newcomer.name, "sending an image to a new node");
    // The keep-alives of the newcomer show that it is there. The time of a write would not show that: on a slow line, the
    // system takes no further byte until much of its buffer has drained.
    let mut gone = pin!(async { while receive(&mut stream.reader).await.is_some() {} });
    tokio::select! {
        sent = send_image(shared.node.clone(), &mut stream.writer, &listed) => sent?,
        () = &mut gone => return Err(Stopped::Gone),
    }
    listed.set(Stage::Saving);
    gone.await;
    Ok(())
}

/// Sends the frames that another thread writes. That thread ends as soon as this future does.
async fn send_image(node: Node, writer: &mut Writer, listed: &Listed<'_>) -> Result<(), Stopped> {
    let (sender, mut frames) = mpsc::channel(QUEUED_FRAMES_MAX);
    let for_thread = node.clone();
    let writing = tokio::task::spawn_blocking(move || write_image(&for_thread, &sender));
    // This future is first polled with the first frame, so the wait for a snapshot or another image does not count.
    let mut overdue = pin!(delays::overdue(&node));
    loop {
        let Ok(next) = timeout(KEEP_ALIVE_INTERVAL, frames.recv()).await else {
            send(writer, &Message::KeepAlive.encode()).await?;
            continue;
        };
        let Some((percent, frame)) = next else { break };
        listed.set(Stage::Copying(percent));
        tokio::select! {
            biased;
            reason = &mut overdue => return Err(reason.into()),
            sent = send(writer, &frame) => sent?,
        }
    }
    // An error means that the process is ending.
    writing.await.unwrap_or(Err(Stopped::Unfit))?;
    Ok(send(writer, &Message::End.encode()).await?)
}

/// Writes an image as frames, each with its percent, until nothing receives them any more.
fn write_image(node: &Node, frames: &mpsc::Sender<(u8, Vec<u8>)>) -> Result<(), Stopped> {
    let check = || if is_fit(node) && !frames.is_closed() { Ok(()) } else { Err(Stopped::Unfit) };
    let began = Instant::now();
    let mut image = loop {
        check()?;
        match image::try_write_for_peer(node.state()) {
            Some(image) => break image,
            None if began.elapsed() >= WAIT_MAX => return Err(Stopped::Busy),
            None => std::thread::sleep(WAIT_INTERVAL),
        }
    };
    loop {
        let percent = image.percent();
        let step_began = Instant::now();
        let Some(written) = image.next_piece() else { return check() };
        if node.has_clicks() {
            std::thread::sleep(rest_after(step_began.elapsed()));
        }
        for piece in Message::pieces(written, PIECE_BYTES, percent) {
            frames.blocking_send((percent, piece.encode())).map_err(|_| Stopped::Unfit)?;
        }
    }
}

async fn send(writer: &mut Writer, frame: &[u8]) -> Result<(), LinkError> {
    writer.write(frame)?;
    writer.flush().await
}

/// The next frame, or `None` if the newcomer is gone.
async fn receive(reader: &mut FrameReader<ReadHalf<Connection>>) -> Option<Vec<u8>> {
    reader.next_unless_silent(SILENCE_MAX).await.ok()?
}
