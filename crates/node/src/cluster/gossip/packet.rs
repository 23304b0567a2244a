//! Encrypted gossip packets: only nodes that know the cluster secret can read or create one.
//!
//! Without this, anyone who reaches the port could remove nodes from the cluster with a single packet. Packets that
//! fail authentication are dropped. The format of version 1:
//!
//! ```text
//! field         bytes
//! magic "LWg\0"     4
//! version           1   magic and version stay at their place in every version
//! cluster tag       8   identifies the cluster
//! key tag           8   identifies the key
//! nonce            24   random
//! send time         8   encrypted; milliseconds since 1970, little-endian
//! body              n   encrypted
//! tag              16   authenticates everything above
//! ```
//!
//! A nonce must never repeat under the same key. With 24 random bytes it does not in practice, so no counter has to
//! survive a restart.
//!
//! Source: S. Arciszewski, "XChaCha: eXtended-nonce ChaCha and AEAD_XChaCha20_Poly1305",
//! draft-irtf-cfrg-xchacha.

use std::time::Duration;

use chacha20poly1305::XChaCha20Poly1305;
use chacha20poly1305::aead::{AeadInOut, KeyInit};

use crate::cluster::keys::secret::{Secret, TAG_BYTES, Tag};

/// Bytes of a packet. Longer ones are rejected. It fits the MTU of all common networks, so that datagrams are not
/// fragmented. The membership protocol needs the same limit on all nodes.
pub const PACKET_BYTES_MAX: usize = 1_400;

/// Bytes that a packet adds to its body.
pub const ENVELOPE_BYTES: usize = HEAD_BYTES + TIME_BYTES + SEAL_BYTES;

/// The longest body that fits into a packet.
pub const BODY_BYTES_MAX: usize = PACKET_BYTES_MAX - ENVELOPE_BYTES;

/// Bytes of a nonce.
pub const NONCE_BYTES: usize = 24;

/// How far the send time of a packet may differ from the receiver's clock. It covers clock skew and latency, and
/// limits replays: an older recorded packet is rejected. A replay within the window does no harm, because the
/// membership protocol ignores what it already knows.
pub const WINDOW: Duration = Duration::from_secs(60);

const MAGIC: [u8; 4] = *b"LWg\0";
const VERSION: u8 = 1;
const CLUSTER_AT: usize = MAGIC.len() + 1;
const KEY_AT: usize = CLUSTER_AT + TAG_BYTES;
const NONCE_AT: usize = KEY_AT + TAG_BYTES;
const HEAD_BYTES: usize = NONCE_AT + NONCE_BYTES;
const TIME_BYTES: usize = 8;
const SEAL_BYTES: usize = 16;

/// Why a packet was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PacketError {
    /// It is not a gossip packet of Likewise.
    #[error("not a packet from a Likewise node; find out what else sends to the cluster port")]
    NotLikewise,
    /// It has an unknown version.
    #[error(
        "unknown version {found} of the packet format (this node knows {VERSION}); upgrade the older node"
    )]
    Version {
        /// That version.
        found: u8,
    },
    /// It belongs to another cluster.
    #[error(
        "it belongs to another cluster; give both the same --cluster-name, or don't let them reach each other"
    )]
    OtherCluster,
    /// It is encrypted with a key that this node does not have.
    #[error(
        "it is encrypted with a key that this node does not have; give both nodes the same --cluster-key-file"
    )]
    OtherSecret,
    /// It failed authentication.
    #[error(
        "it failed authentication: it was damaged in transit or forged; if this happens often, let only the nodes \
         reach the cluster port"
    )]
    Forged,
    /// Its send time is outside of [`WINDOW`].
    #[error(
        "its send time is {} s off this node's clock; synchronize the clocks of both nodes; if they are right, \
         someone is replaying recorded packets",
        by.as_secs()
    )]
    Stale {
        /// How far it is from this node's clock.
        by: Duration,
    },
}

/// Encrypts a body. `now` is the time since 1970. `nonce` must be random and used only once.
///
/// # Panics
/// If the body is longer than [`BODY_BYTES_MAX`].
#[must_use]
pub fn seal(secret: &Secret, body: &[u8], now: Duration, nonce: [u8; NONCE_BYTES]) -> Vec<u8> {
    assert!(body.len() <= BODY_BYTES_MAX, "a body of {} bytes fits no packet", body.len());
    let keys = secret.first();
    let mut packet = Vec::with_capacity(ENVELOPE_BYTES + body.len());
    packet.extend_from_slice(&MAGIC);
    packet.push(VERSION);
    packet.extend_from_slice(&secret.cluster().0);
    packet.extend_from_slice(&keys.tag.0);
    packet.extend_from_slice(&nonce);
    packet.extend_from_slice(&(now.as_millis() as u64).to_le_bytes());
    packet.extend_from_slice(body);
    let (head, sealed) = packet.split_at_mut(HEAD_BYTES);
    let seal = XChaCha20Poly1305::new(&keys.gossip.into())
        .encrypt_inout_detached(&nonce.into(), head, sealed.into())
        .expect("a packet is far shorter than the limit of the cipher");
    packet.extend_from_slice(&seal);
    packet
}

/// Decrypts a packet and returns its body. `now` is the time since 1970. Safe for arbitrary bytes.
///
/// # Errors
/// If the packet does not come from a node of this cluster, or was sent at another time.
pub fn open(secret: &Secret, packet: &[u8], now: Duration) -> Result<Vec<u8>, PacketError> {
    if packet.len() <= MAGIC.len() || packet[..MAGIC.len()] != MAGIC {
        return Err(PacketError::NotLikewise);
    }
    // The version comes before the length, because another version may allow other lengths.
    let version = packet[MAGIC.len()];
    if version != VERSION {
        return Err(PacketError::Version { found: version });
    }
    if !(ENVELOPE_BYTES..=PACKET_BYTES_MAX).contains(&packet.len()) {
        return Err(PacketError::NotLikewise);
    }
    let (head, sealed) = packet.split_at(HEAD_BYTES);
    let (sealed, seal) = sealed.split_at(sealed.len() - SEAL_BYTES);
    if head[CLUSTER_AT..KEY_AT] != secret.cluster().0 {
        return Err(PacketError::OtherCluster);
    }
    let tag = Tag(array(&head[KEY_AT..NONCE_AT]));
    let keys = secret.keys(tag).ok_or(PacketError::OtherSecret)?;
    let nonce: [u8; NONCE_BYTES] = array(&head[NONCE_AT..]);
    let seal: [u8; SEAL_BYTES] = array(seal);
    let mut body = sealed.to_vec();
    XChaCha20Poly1305::new(&keys.gossip.into())
        .decrypt_inout_detached(&nonce.into(), head, body.as_mut_slice().into(), &seal.into())
        .map_err(|_| PacketError::Forged)?;
    let sent = Duration::from_millis(u64::from_le_bytes(array(&body[..TIME_BYTES])));
    body.drain(..TIME_BYTES);
    let by = now.abs_diff(sent);
    // Without a secret, anyone can create a packet with the right time. Then the window protects nothing, and would
    // only exclude nodes whose clock is wrong.
    if secret.is_secret() && by > WINDOW {
        return Err(PacketError::Stale { by });
    }
    Ok(body)
}

fn array<const N: usize>(bytes: &[u8]) -> [u8; N] {
    bytes.try_into().expect("the parts of a packet have their lengths")
}

impl PacketError {
    /// The value of the label `reason` in metrics and logs.
    #[must_use]
    pub fn reason(&self) -> &'static str {
        match self {
            Self::NotLikewise => "not_likewise",
            Self::Version { .. } => "version",
            Self::OtherCluster => "cluster",
            Self::OtherSecret => "secret",
            Self::Forged => "forged",
            Self::Stale { .. } => "stale",
        }
    }
}

#[cfg(test)]
mod tests;
