//! How gossip identifies a node: by its id, its incarnation and its address.
//!
//! Two identities with the same [`NodeId`] are the same node, whatever their addresses. The later incarnation is the
//! valid one. A node that knows only an address can send an announcement to *anyone* there, and nothing else.

use std::net::{IpAddr, SocketAddr};

use bytes::{Buf, BufMut, TryGetError};
use foca::{Codec, Header, Member, Message, State};
use likewise_state::mistake;

use crate::cluster::member::NodeId;
use crate::limits::GOSSIP_BYTES_MAX;

/// Stands for the unknown node at an address. No node has this id.
const ANYONE: NodeId = NodeId(0);

/// A node in one of its incarnations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The id of its data.
    pub node: NodeId,
    /// Grows with each start, and when the node learns that it was marked down.
    pub incarnation: u64,
    /// The address for gossip and links.
    pub address: SocketAddr,
}

impl Identity {
    pub(super) const fn anyone_at(address: SocketAddr) -> Self {
        Self { node: ANYONE, incarnation: 0, address }
    }
}

/// Equal for all identities of one node.
pub struct SameNode(NodeId);

impl PartialEq for SameNode {
    /// The unknown node at an address may be any node: the packet has reached the address, which is enough.
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0 || self.0 == ANYONE || other.0 == ANYONE
    }
}

impl foca::Identity for Identity {
    type Addr = SameNode;

    /// [`Membership`](super::Membership) does that itself: it decides which incarnation comes next.
    fn renew(&self) -> Option<Self> {
        None
    }

    fn addr(&self) -> SameNode {
        SameNode(self.node)
    }

    fn win_addr_conflict(&self, adversary: &Self) -> bool {
        // Two nodes with one id and incarnation: one of them must lose, and the same one on all members.
        (self.incarnation, self.address) > (adversary.incarnation, adversary.address)
    }
}

/// Why a gossip packet or notice is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GossipError {
    /// It ends too early, or there is no room for all of it.
    #[error("the packet is truncated")]
    Truncated,
    /// It has a tag that this version does not know.
    #[error("unknown tag {0}")]
    UnknownTag(u8),
    /// A member has no id.
    #[error("a member has no id")]
    MissingId,
    /// It has more bytes than it should.
    #[error("unexpected bytes at the end of the packet")]
    TrailingBytes,
}

impl From<TryGetError> for GossipError {
    fn from(_: TryGetError) -> Self {
        Self::Truncated
    }
}

/// The bytes of gossip, version 1. All numbers are little-endian.
pub(super) struct Bytes;

impl Codec<Identity> for Bytes {
    type Error = GossipError;

    fn encode_header(
        &mut self,
        header: &Header<Identity>,
        mut buf: impl BufMut,
    ) -> Result<(), GossipError> {
        mistake!("suspicion is not refuted" => let header = &Header { src_incarnation: 0, ..header.clone() });
        let mut bytes = Vec::with_capacity(128);
        put_identity(&mut bytes, &header.src);
        bytes.put_u16_le(header.src_incarnation);
        put_identity(&mut bytes, &header.dst);
        put_message(&mut bytes, &header.message);
        put_whole(&bytes, &mut buf)
    }

    fn decode_header(&mut self, mut buf: impl Buf) -> Result<Header<Identity>, GossipError> {
        let src = member(identity(&mut buf)?)?;
        let src_incarnation = buf.try_get_u16_le()?;
        let dst = identity(&mut buf)?;
        let message = message(&mut buf)?;
        Ok(Header { src, src_incarnation, dst, message })
    }

    fn encode_member(
        &mut self,
        member: &Member<Identity>,
        mut buf: impl BufMut,
    ) -> Result<(), GossipError> {
        let mut bytes = Vec::with_capacity(48);
        put_member(&mut bytes, member);
        put_whole(&bytes, &mut buf)
    }

    fn decode_member(&mut self, buf: impl Buf) -> Result<Member<Identity>, GossipError> {
        read_member(buf)
    }
}

/// Checks all of a packet: header, number of members, members, and nothing after them. No release has sent
/// announcements with members, or broadcasts.
pub(super) fn check_packet(packet: &[u8]) -> Result<(), GossipError> {
    if packet.len() > GOSSIP_BYTES_MAX {
        return Err(GossipError::TrailingBytes);
    }
    let mut buf = packet;
    let header = Bytes.decode_header(&mut buf)?;
    let has_members = !matches!(header.message, Message::Announce | Message::Broadcast);
    if has_members && !buf.is_empty() {
        // Written by foca, and so big-endian.
        let members = buf.try_get_u16()?;
        for _ in 0..members {
            read_member(&mut buf)?;
        }
    }
    if buf.is_empty() { Ok(()) } else { Err(GossipError::TrailingBytes) }
}

/// Appends a member.
pub(super) fn put_member(bytes: &mut Vec<u8>, member: &Member<Identity>) {
    put_identity(bytes, member.id());
    bytes.put_u16_le(member.incarnation());
    bytes.put_u8(match member.state() {
        State::Alive => 0,
        State::Suspect => 1,
        State::Down => 2,
    });
}

/// Reads what [`put_member`] appended.
pub(super) fn read_member(mut buf: impl Buf) -> Result<Member<Identity>, GossipError> {
    let id = member(identity(&mut buf)?)?;
    let incarnation = buf.try_get_u16_le()?;
    let state = match buf.try_get_u8()? {
        0 => State::Alive,
        1 => State::Suspect,
        2 => State::Down,
        tag => return Err(GossipError::UnknownTag(tag)),
    };
    Ok(Member::new(id, incarnation, state))
}

fn put_whole(bytes: &[u8], buf: &mut impl BufMut) -> Result<(), GossipError> {
    if buf.remaining_mut() < bytes.len() {
        return Err(GossipError::Truncated);
    }
    buf.put_slice(bytes);
    Ok(())
}

fn put_identity(bytes: &mut Vec<u8>, identity: &Identity) {
    bytes.put_u64_le(identity.node.0);
    bytes.put_u64_le(identity.incarnation);
    match identity.address.ip() {
        IpAddr::V4(ip) => {
            bytes.put_u8(4);
            bytes.put_slice(&ip.octets());
        }
        IpAddr::V6(ip) => {
            bytes.put_u8(6);
            bytes.put_slice(&ip.octets());
        }
    }
    bytes.put_u16_le(identity.address.port());
}

fn put_message(bytes: &mut Vec<u8>, message: &Message<Identity>) {
    let (tag, number, other) = match message {
        Message::Ping(number) => (1, Some(number), None),
        Message::Ack(number) => (2, Some(number), None),
        Message::PingReq { target, probe_number } => (3, Some(probe_number), Some(target)),
        Message::IndirectPing { origin, probe_number } => (4, Some(probe_number), Some(origin)),
        Message::IndirectAck { target, probe_number } => (5, Some(probe_number), Some(target)),
        Message::ForwardedAck { origin, probe_number } => (6, Some(probe_number), Some(origin)),
        Message::Announce => (7, None, None),
        Message::Feed => (8, None, None),
        Message::Gossip => (9, None, None),
        Message::Broadcast => (10, None, None),
        Message::TurnUndead => (11, None, None),
    };
    bytes.put_u8(tag);
    bytes.extend(number);
    if let Some(other) = other {
        put_identity(bytes, other);
    }
}

fn message(buf: &mut impl Buf) -> Result<Message<Identity>, GossipError> {
    let tag = buf.try_get_u8()?;
    let number = if (1..=6).contains(&tag) { buf.try_get_u8()? } else { 0 };
    let other = if (3..=6).contains(&tag) { Some(member(identity(buf)?)?) } else { None };
    Ok(match (tag, other) {
        (1, _) => Message::Ping(number),
        (2, _) => Message::Ack(number),
        (3, Some(target)) => Message::PingReq { target, probe_number: number },
        (4, Some(origin)) => Message::IndirectPing { origin, probe_number: number },
        (5, Some(target)) => Message::IndirectAck { target, probe_number: number },
        (6, Some(origin)) => Message::ForwardedAck { origin, probe_number: number },
        (7, _) => Message::Announce,
        (8, _) => Message::Feed,
        (9, _) => Message::Gossip,
        (10, _) => Message::Broadcast,
        (11, _) => Message::TurnUndead,
        _ => return Err(GossipError::UnknownTag(tag)),
    })
}

fn identity(buf: &mut impl Buf) -> Result<Identity, GossipError> {
    let (node, incarnation) = (NodeId(buf.try_get_u64_le()?), buf.try_get_u64_le()?);
    let ip = match buf.try_get_u8()? {
        4 => IpAddr::V4(buf.try_get_u32()?.into()),
        6 => IpAddr::V6(buf.try_get_u128()?.into()),
        tag => return Err(GossipError::UnknownTag(tag)),
    };
    Ok(Identity { node, incarnation, address: SocketAddr::new(ip, buf.try_get_u16_le()?) })
}

/// Refuses [`ANYONE`] as a member: it would be equal to every node.
fn member(identity: Identity) -> Result<Identity, GossipError> {
    if identity.node == ANYONE { Err(GossipError::MissingId) } else { Ok(identity) }
}
