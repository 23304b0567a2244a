//! The side that gets an image. It loads the image into its memory and checks it there, before anything reaches its disk.

use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::thread;
use std::time::Duration;

use bytesize::ByteSize;
use likewise_state::codec::DecodeError;
use likewise_state::image::copy::{self, Audit};
use likewise_state::state::State;
use tokio::io::{ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::message::Message;
use super::search::ImageOffer;
use super::{KEEP_ALIVE_INTERVAL, QUEUED_FRAMES_MAX, SILENCE_MAX};
use crate::cluster::links::handshake::SecureChannel;
use crate::cluster::links::link_error::LinkError;
use crate::cluster::links::stream::{FrameReader, FrameWriter};
use crate::memory::MemoryLimit;
use crate::node::Node;

/// The memory that loading a part may take for each of its bytes. A real part takes about two.
const MEMORY_PER_BYTE: u64 = 4;

/// The most bytes of a part, as in a snapshot. It applies if the node can't measure its memory.
const PART_BYTES_MAX: usize = u32::MAX as usize;

/// The time between two checks whether the node has caught up.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Why an image can't be used.
#[derive(Debug, thiserror::Error)]
pub enum ImageError {
    /// The donor is gone, or has given up.
    #[error(transparent)]
    Link(#[from] LinkError),
    /// The donor has closed the connection.
    #[error("the donor has stopped sending; see its log")]
    Ended,
    /// The image may not fit.
    #[error("it may need {0} of memory, and this node has room for {1}; raise memory-max")]
    TooLarge(ByteSize, ByteSize),
    /// A frame or a part can't be read.
    #[error("it is invalid: {0}")]
    Invalid(#[from] DecodeError),
    /// The memory of the donor is damaged.
    #[error(
        "the donor is damaged: {0}; check the memory of its machine, and replace that node once the others have all likes"
    )]
    Damaged(String),
}

/// How far a newcomer is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImageProgress {
    /// This percentage of the image has arrived.
    Copying(u8),
    /// All has arrived.
    Checking,
}

/// Keeps the donor aware of this node, until it is dropped.
pub struct Lease {
    _tasks: JoinSet<()>,
}

impl ImageOffer {
    /// Takes the offer, and returns the copy. It gets the keys of `empty`, except for the table key. This blocks the thread,
    /// which must be one that a runtime has for such work.
    ///
    /// # Errors
    /// If the image does not fit the memory, does not arrive, or is damaged.
    pub fn receive(
        self,
        empty: &State,
        memory: Option<&MemoryLimit>,
        mut report: impl FnMut(ImageProgress),
    ) -> Result<(State, Lease), ImageError> {
        let Self {
            memory_bytes, own_address, channel: SecureChannel { reader, writer, .. }, ..
        } = self;
        check_room(memory, |_| memory_bytes)?;
        let (sender, mut frames) = mpsc::channel(QUEUED_FRAMES_MAX);
        let mut tasks = JoinSet::new();
        tasks.spawn(accept_and_keep_alive(writer, own_address));
        let lease = Lease { _tasks: tasks };
        tokio::spawn(read_frames(reader, sender));
        let next_frame = || frames.blocking_recv().ok_or(ImageError::Ended)?;
        let on_piece = |percent: Option<u8>, part_bytes: usize| {
            report(percent.map_or(ImageProgress::Checking, ImageProgress::Copying));
            check_room(memory, |used| used + MEMORY_PER_BYTE * part_bytes as u64)
        };
        Ok((load(empty, next_frame, on_piece)?, lease))
    }
}

/// Loads and checks an image. `on_piece` gets the progress, which is `None` at the end, and the bytes of the open part.
pub(crate) fn load(
    empty: &State,
    mut next_frame: impl FnMut() -> Result<Vec<u8>, ImageError>,
    mut on_piece: impl FnMut(Option<u8>, usize) -> Result<(), ImageError>,
) -> Result<State, ImageError> {
    let mut next_part = || {
        let mut part = Vec::new();
        loop {
            match Message::decode(&next_frame()?)? {
                Message::Piece { ends_part, percent, bytes }
                    if part.len() + bytes.len() <= PART_BYTES_MAX =>
                {
                    on_piece(Some(percent), part.len() + bytes.len())?;
                    part.extend_from_slice(bytes);
                    if ends_part {
                        return Ok(Some(part));
                    }
                }
                Message::End if part.is_empty() => return on_piece(None, 0).map(|()| None),
                Message::KeepAlive => {}
                _ => return Err(ImageError::Ended),
            }
        }
    };
    let first = next_part()?.ok_or(ImageError::Ended)?;
    let state = copy::load(empty, &first, std::iter::from_fn(|| next_part().transpose()))?;
    audit(&state).damage().map_or(Ok(state), |damage| Err(ImageError::Damaged(damage)))
}

/// Audits a state on all cores, because nothing else runs yet.
fn audit(state: &State) -> Audit {
    let shares = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    thread::scope(|scope| {
        let spawn = |share| scope.spawn(move || Audit::of(state, share, shares));
        let others: Vec<_> = (1..shares).map(spawn).collect();
        let mut sum = Audit::of(state, 0, shares);
        for other in others {
            sum = sum + other.join().expect("a panic aborts the process");
        }
        sum
    })
}

/// Fails if the node would be full with the memory that is `needed`, given the memory that it uses now.
fn check_room(
    memory: Option<&MemoryLimit>,
    needed: impl FnOnce(u64) -> u64,
) -> Result<(), ImageError> {
    let Some(usage) = memory.map(MemoryLimit::measure) else { return Ok(()) };
    let needed = needed(usage.used);
    let room = usage.capacity();
    if needed <= room {
        Ok(())
    } else {
        Err(ImageError::TooLarge(ByteSize(needed), ByteSize(room)))
    }
}

/// Passes the frames of the donor on, until one fails or nothing receives them any more.
async fn read_frames(
    mut reader: FrameReader<ReadHalf<TcpStream>>,
    frames: mpsc::Sender<Result<Vec<u8>, ImageError>>,
) {
    let read = async {
        loop {
            let frame = reader.next_unless_silent(SILENCE_MAX).await;
            let Some(frame) = frame.transpose() else { return };
            let has_failed = frame.is_err();
            if frames.send(frame.map_err(Into::into)).await.is_err() || has_failed {
                return;
            }
        }
    };
    tokio::select! {
        () = read => {}
        () = frames.closed() => {}
    }
}

async fn accept_and_keep_alive(
    mut writer: FrameWriter<WriteHalf<TcpStream>>,
    own_address: SocketAddr,
) {
    let mut message = Message::Accept(own_address);
    while writer.write(&message.encode()).is_ok() && writer.flush().await.is_ok() {
        message = Message::KeepAlive;
        sleep(KEEP_ALIVE_INTERVAL).await;
    }
}

impl Lease {
    /// Keeps the lease until the node has caught up. From then on the node knows of each erasure, and reports on it itself.
    pub fn keep_until_caught_up(self, node: Node) {
        tokio::spawn(async move {
            while !node.health().has_caught_up() && !node.is_draining() {
                sleep(CHECK_INTERVAL).await;
            }
            drop(self);
        });
    }
}
