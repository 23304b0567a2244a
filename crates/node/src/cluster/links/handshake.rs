//! The handshake that opens a link: it agrees on a version, authenticates both nodes and sets up encryption.
//!
//! ```text
//! opener                                                           accepter
//!   │ preamble: magic, versions, cluster tag, key tag ──────────────> │
//!   │ <───────────────────────── reply: magic, verdict, versions      │  plain text up to here
//!   │ Noise message 1: a new public key ────────────────────────────> │
//!   │ <──────────────────────────── Noise message 2: a new public key │
//!   │ hello ────────────────────────────────────────────────────────> │  encrypted from here on
//!   │ <───────────────────────────────────────────────────────── hello│
//! ```
//!
//! 1. **Preamble and reply** are in plain text so that two nodes that can't talk to each other can both log the
//!    reason: another protocol version, another cluster, another secret. The tags are hashes. They let an observer
//!    see which connections belong to the same cluster, and nothing else.
//! 2. **The Noise handshake** combines two key pairs that are made for this link with the pre-shared key from the
//!    cluster secret. Only a node that knows the secret can complete it. The keys of each link are new, so someone
//!    who learns the secret later can't decrypt recorded traffic (forward secrecy).
//! 3. Both sides mix **the plain text** into the handshake as its prologue. If anyone has changed a byte of it, for
//!    example to force an older version, the handshake fails.
//! 4. **The hellos** tell who the nodes are: see [`hello`](crate::cluster::links::hello). They cross on the wire.
//!
//! Source: T. Perrin, "The Noise Protocol Framework", revision 34, pattern NNpsk0.

use std::sync::Arc;
use std::time::{Duration, Instant};

use likewise_replica::cluster::member::PROTOCOL;
use snow::{Builder, HandshakeState};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf, split};
use tokio::time::timeout;

use crate::cluster::keys::secret::{Keys, Secret, TAG_BYTES, Tag};
use crate::cluster::links::link_error::LinkError;
use crate::cluster::links::stream::{FrameReader, FrameWriter};

/// Bytes of a hello. A longer one is rejected.
pub const HELLO_BYTES_MAX: usize = 4 << 10;

/// The range of protocol versions that a node speaks. A link uses the newest one that both nodes speak.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Versions {
    /// The oldest version.
    pub oldest: u8,
    /// The newest version.
    pub newest: u8,
}

impl Versions {
    /// The versions that this release speaks: its own, and that of the previous release. Both have version 4.
    pub const SPOKEN: Self = Self { oldest: 4, newest: PROTOCOL };
}

/// How long the accepter waits for the preamble. A node sends it as soon as it has connected. Anything else that
/// connects and stays silent is disconnected early, so that it can't use up the limit of open handshakes.
const PREAMBLE_TIMEOUT: Duration = Duration::from_secs(1);

const MAGIC: [u8; 4] = *b"LWl\0";
const PREAMBLE_BYTES: usize = MAGIC.len() + 2 + 2 * TAG_BYTES;
const REPLY_BYTES: usize = MAGIC.len() + 4;

/// Bytes of a Noise handshake message: a public key and an authentication tag.
const NOISE_BYTES: usize = 32 + 16;

const NOISE: &str = "Noise_NNpsk0_25519_ChaChaPoly_SHA256";

/// An encrypted and authenticated connection to a peer.
pub struct SecureChannel<S> {
    /// Frames from the peer.
    pub reader: FrameReader<ReadHalf<S>>,
    /// Frames to the peer.
    pub writer: FrameWriter<WriteHalf<S>>,
    /// The encoded hello of the peer.
    pub hello: Vec<u8>,
    /// The negotiated version of the protocol.
    pub version: u8,
    /// The shortest round trip of the handshake, or 0 at the node that has accepted the connection.
    pub round_trip: Duration,
}

/// What the accepter replies to a preamble: it accepts the link, or names what the two nodes don't share.
const ACCEPTED: u8 = 0;
const OTHER_VERSIONS: u8 = 1;
const OTHER_CLUSTER: u8 = 2;
const OTHER_SECRET: u8 = 3;

/// Does the handshake as the node that has opened the connection. The caller sets the time limit.
///
/// # Errors
/// If the connection fails, or if the two nodes have no version, cluster or secret in common.
pub async fn open<S: AsyncRead + AsyncWrite + Unpin>(
    mut io: S,
    secret: &Secret,
    hello: &[u8],
    ours: Versions,
) -> Result<SecureChannel<S>, LinkError> {
    let keys = secret.first();
    let preamble = preamble(ours, secret.cluster(), keys.tag);
    let preamble_sent_at = Instant::now();
    io.write_all(&preamble).await?;
    let mut reply = [0; REPLY_BYTES];
    io.read_exact(&mut reply).await?;
    let first_round_trip = preamble_sent_at.elapsed();
    let version = check_reply(&reply, ours)?;
    let mut noise = noise(keys, &preamble, &reply, true);
    let key_sent_at = Instant::now();
    send(&mut io, &mut noise).await?;
    receive(&mut io, &mut noise).await?;
    let round_trip = key_sent_at.elapsed().min(first_round_trip);
    let channel = exchange_hellos(io, noise, hello, version).await?;
    Ok(SecureChannel { round_trip, ..channel })
}

/// Does the handshake as the node that has accepted the connection. The caller sets the time limit; the preamble has
/// a shorter one of its own.
///
/// # Errors
/// If the connection fails, or if the two nodes have no version, cluster or secret in common.
pub async fn accept<S: AsyncRead + AsyncWrite + Unpin>(
    mut io: S,
    secret: &Secret,
    hello: &[u8],
    ours: Versions,
) -> Result<SecureChannel<S>, LinkError> {
    let mut preamble = [0; PREAMBLE_BYTES];
    let received = timeout(PREAMBLE_TIMEOUT, io.read_exact(&mut preamble)).await;
    received.map_err(|_| LinkError::ReadTimeout)??;
    let checked = check_preamble(&preamble, secret, ours);
    let (verdict, version) = match &checked {
        Ok((_, version)) => (ACCEPTED, *version),
        Err(LinkError::Version { .. }) => (OTHER_VERSIONS, 0),
        Err(LinkError::OtherCluster) => (OTHER_CLUSTER, 0),
        Err(LinkError::OtherSecret) => (OTHER_SECRET, 0),
        // Not a node, so it would not understand a reply.
        Err(_) => return Err(LinkError::NotLikewise),
    };
    let reply = reply(verdict, version, ours);
    let sent = async {
        io.write_all(&reply).await?;
        io.flush().await
    };
    let sent = sent.await;
    // The reason for a rejection comes first, so that the log has it even if the opener has hung up.
    let (keys, version) = checked?;
    sent?;
    let mut noise = noise(keys, &preamble, &reply, false);
    receive(&mut io, &mut noise).await?;
    send(&mut io, &mut noise).await?;
    exchange_hellos(io, noise, hello, version).await
}

fn preamble(Versions { oldest, newest }: Versions, cluster: Tag, key: Tag) -> Vec<u8> {
    [&MAGIC[..], &[oldest, newest], &cluster.0, &key.0].concat()
}

fn reply(verdict: u8, version: u8, Versions { oldest, newest }: Versions) -> Vec<u8> {
    [&MAGIC[..], &[verdict, version, oldest, newest]].concat()
}

/// Checks the preamble of an opener. Returns the keys of the link and the version to speak.
fn check_preamble<'a>(
    preamble: &[u8; PREAMBLE_BYTES],
    secret: &'a Secret,
    ours: Versions,
) -> Result<(&'a Keys, u8), LinkError> {
    let rest = preamble.strip_prefix(&MAGIC).ok_or(LinkError::NotLikewise)?;
    let (cluster, key) = rest[2..].split_at(TAG_BYTES);
    let theirs = Versions { oldest: rest[0], newest: rest[1] };
    let version = theirs.newest.min(ours.newest);
    if version < theirs.oldest.max(ours.oldest) {
        return Err(LinkError::Version { theirs, ours });
    }
    if *cluster != secret.cluster().0 {
        return Err(LinkError::OtherCluster);
    }
    let tag = Tag(key.try_into().expect("a preamble ends with a tag"));
    Ok((secret.keys(tag).ok_or(LinkError::OtherSecret)?, version))
}

/// Checks the reply of an accepter. Returns the version to speak.
fn check_reply(reply: &[u8; REPLY_BYTES], ours: Versions) -> Result<u8, LinkError> {
    let rest = reply.strip_prefix(&MAGIC).ok_or(LinkError::NotLikewise)?;
    let [verdict, version, oldest, newest] = *rest else { return Err(LinkError::NotLikewise) };
    match verdict {
        ACCEPTED if (ours.oldest..=ours.newest).contains(&version) => Ok(version),
        ACCEPTED => Err(LinkError::NotLikewise),
        OTHER_VERSIONS => Err(LinkError::Version { theirs: Versions { oldest, newest }, ours }),
        OTHER_CLUSTER => Err(LinkError::OtherCluster),
        OTHER_SECRET => Err(LinkError::OtherSecret),
        unknown => Err(LinkError::Refused(unknown)),
    }
}

/// The Noise handshake, with the pre-shared key of the cluster, and the plain text before it as prologue.
fn noise(keys: &Keys, preamble: &[u8], reply: &[u8], opens: bool) -> HandshakeState {
    let prologue = [preamble, reply].concat();
    let builder = Builder::new(NOISE.parse().expect("the pattern is a valid one"));
    let builder = builder.psk(0, &keys.streams).and_then(|builder| builder.prologue(&prologue));
    let built = builder.and_then(|builder| match opens {
        true => builder.build_initiator(),
        false => builder.build_responder(),
    });
    built.expect("the pattern needs nothing but one pre-shared key")
}

async fn send(
    io: &mut (impl AsyncWrite + Unpin),
    noise: &mut HandshakeState,
) -> Result<(), LinkError> {
    let mut message = [0; NOISE_BYTES];
    let length = noise.write_message(&[], &mut message).map_err(|_| LinkError::Forged)?;
    io.write_all(&message[..length]).await?;
    io.flush().await?;
    Ok(())
}

async fn receive(
    io: &mut (impl AsyncRead + Unpin),
    noise: &mut HandshakeState,
) -> Result<(), LinkError> {
    let mut message = [0; NOISE_BYTES];
    io.read_exact(&mut message).await?;
    noise.read_message(&message, &mut []).map_err(|_| LinkError::Forged)?;
    Ok(())
}

/// Sends `hello` as the first encrypted frame, and receives that of the peer.
async fn exchange_hellos<S: AsyncRead + AsyncWrite + Unpin>(
    io: S,
    noise: HandshakeState,
    hello: &[u8],
    version: u8,
) -> Result<SecureChannel<S>, LinkError> {
    let noise = noise.into_stateless_transport_mode().map_err(|_| LinkError::Forged)?;
    let noise = Arc::new(noise);
    let (reading, writing) = split(io);
    let mut writer = FrameWriter::new(writing, noise.clone());
    let mut reader = FrameReader::new(reading, noise);
    writer.write(hello)?;
    // Both nodes send first. If each finished sending before it started to receive, two hellos that exceed the socket
    // buffers would block each other.
    let (sent, received) = tokio::join!(writer.flush(), reader.next());
    sent?;
    let hello = received?.ok_or(LinkError::Truncated)?;
    if hello.len() > HELLO_BYTES_MAX {
        let bytes = hello.len() as u64;
        return Err(LinkError::FrameTooLarge { bytes, bytes_max: HELLO_BYTES_MAX });
    }
    Ok(SecureChannel { reader, writer, hello, version, round_trip: Duration::ZERO })
}

#[cfg(test)]
mod tests;
