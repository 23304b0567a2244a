//! Notices: what members tell each other over links, in addition to gossip. Gossip packets are small and get lost, so a
//! view of the cluster could miss a member forever. A notice has the whole view.
//!
//! ```text
//! version 1
//! 1  members:      the id, incarnation and state of each as in gossip, and whether it has left by itself
//! 2  leaving:      the sender is about to leave. A byte follows its id if it leaves for good.
//! 3  forget:       id and incarnation of a member that will not come back
//! 4  shard peers:  how many (2 bytes), the id and the name of each, and then the members as in 1
//! 5  member names: the name of the receiver, and for each member: as in 1, the seconds for which it has been gone
//!                  (4 bytes), its name and its HTTP address. The byte for "has left" gets the bit 2 for a member
//!                  of the receiver's shard that is no learner, and the bit 4 for a member without a disk.
//! ```

use std::time::Duration;

use bytes::{Buf, BufMut};
use foca::{Member, State};

use super::Remembered;
use super::identity::{GossipError, Identity, put_member, read_member};
use crate::cluster::member::NodeId;
use crate::limits::MEMBERS_MAX;

const VERSION: u8 = 1;

const MEMBERS: u8 = 1;
const LEAVING: u8 = 2;
const FORGET: u8 = 3;
const SHARD_PEERS: u8 = 4;
const MEMBER_NAMES: u8 = 5;

/// A notice to a peer.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Notice {
    /// All members that the sender knows, itself included, and whether each has left by itself. Only a receiver that has
    /// said that it started empty gets `shard_peers`.
    Members { members: Vec<(Member<Identity>, bool)>, shard_peers: Vec<ShardPeer> },
    /// The sender is about to leave: for good at an operator's request, or else perhaps only for a restart.
    Leaving { identity: Identity, is_for_good: bool },
    /// An operator has decided that this member will not come back.
    Forget { node: NodeId, incarnation: u64 },
    /// The members whose names the sender knows, without their shards, for a receiver that has started empty.
    MemberNames { receiver: String, members: Vec<Remembered> },
}

/// A member of the receiver's shard.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ShardPeer {
    pub(super) node: NodeId,
    pub(super) name: String,
}

impl ShardPeer {
    fn put(&self, bytes: &mut Vec<u8>) {
        bytes.put_u64_le(self.node.0);
        put_text(bytes, &self.name);
    }

    fn read(bytes: &mut &[u8]) -> Result<Self, GossipError> {
        Ok(Self { node: NodeId(bytes.try_get_u64_le()?), name: read_text(bytes)? })
    }
}

fn put_text(bytes: &mut Vec<u8>, text: &str) {
    bytes.put_u16_le(text.len() as u16);
    bytes.put_slice(text.as_bytes());
}

fn read_text(bytes: &mut &[u8]) -> Result<String, GossipError> {
    let length = usize::from(bytes.try_get_u16_le()?);
    let Some((text, rest)) = bytes.split_at_checked(length) else {
        return Err(bytes::TryGetError { requested: length, available: bytes.len() }.into());
    };
    *bytes = rest;
    Ok(String::from_utf8_lossy(text).into_owned())
}

fn put_inherited(bytes: &mut Vec<u8>, member: &Remembered) {
    let state = if member.gone_for.is_some() { State::Down } else { State::Alive };
    put_member(bytes, &Member::new(member.identity, 0, state));
    let flags = [member.has_left, member.is_inherited_peer, !member.has_disk].map(u8::from);
    bytes.push(flags[0] | (flags[1] << 1) | (flags[2] << 2));
    bytes.put_u32_le(member.gone_for.unwrap_or_default().as_secs() as u32);
    put_text(bytes, member.name.as_deref().unwrap_or_default());
    put_text(bytes, member.http.as_deref().unwrap_or_default());
}

fn read_inherited(bytes: &mut &[u8]) -> Result<Remembered, GossipError> {
    let member = read_member(&mut *bytes)?;
    let flags = bytes.try_get_u8()?;
    let gone_for = Duration::from_secs(bytes.try_get_u32_le()?.into());
    Ok(Remembered {
        identity: *member.id(),
        name: Some(read_text(bytes)?),
        http: Some(read_text(bytes)?),
        shard: None,
        voters: None,
        is_learner: false,
        has_disk: flags & 4 == 0,
        is_inherited_peer: flags & 2 != 0,
        has_left: flags & 1 != 0,
        has_left_for_good: false,
        gone_for: (member.state() == State::Down).then_some(gone_for),
    })
}

impl Notice {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        match self {
            Self::Members { members, shard_peers } => {
                if shard_peers.is_empty() {
                    bytes.push(MEMBERS);
                } else {
                    let shard_peers = &shard_peers[..shard_peers.len().min(MEMBERS_MAX)];
                    bytes.push(SHARD_PEERS);
                    bytes.put_u16_le(shard_peers.len() as u16);
                    shard_peers.iter().for_each(|shard_peer| shard_peer.put(&mut bytes));
                }
                for (member, left) in members.iter().take(MEMBERS_MAX) {
                    put_member(&mut bytes, member);
                    bytes.push(u8::from(*left));
                }
            }
            Self::Leaving { identity, is_for_good } => {
                bytes.push(LEAVING);
                put_member(&mut bytes, &Member::down(*identity));
                bytes.extend(is_for_good.then_some(1));
            }
            Self::Forget { node, incarnation } => {
                bytes.push(FORGET);
                bytes.put_u64_le(node.0);
                bytes.put_u64_le(*incarnation);
            }
            Self::MemberNames { receiver, members } => {
                bytes.push(MEMBER_NAMES);
                put_text(&mut bytes, receiver);
                for member in members.iter().take(MEMBERS_MAX) {
                    put_inherited(&mut bytes, member);
                }
            }
        }
        bytes
    }

    /// Reads what [`Self::encode`] made. Ignores members after the first [`MEMBERS_MAX`].
    pub(super) fn decode(mut bytes: &[u8]) -> Result<Self, GossipError> {
        match bytes.try_get_u8()? {
            VERSION => {}
            version => return Err(GossipError::UnknownTag(version)),
        }
        Ok(match bytes.try_get_u8()? {
            tag @ (MEMBERS | SHARD_PEERS) => {
                let count = if tag == SHARD_PEERS { bytes.try_get_u16_le()? } else { 0 };
                let shard_peers =
                    (0..count).map(|_| ShardPeer::read(&mut bytes)).collect::<Result<_, _>>()?;
                let mut members = Vec::new();
                while !bytes.is_empty() && members.len() < MEMBERS_MAX {
                    let member = read_member(&mut bytes)?;
                    members.push((member, bytes.try_get_u8()? != 0));
                }
                Self::Members { members, shard_peers }
            }
            LEAVING => {
                let identity = *read_member(&mut bytes)?.id();
                Self::Leaving { identity, is_for_good: !bytes.is_empty() }
            }
            FORGET => {
                let node = NodeId(bytes.try_get_u64_le()?);
                Self::Forget { node, incarnation: bytes.try_get_u64_le()? }
            }
            MEMBER_NAMES => {
                let receiver = read_text(&mut bytes)?;
                let mut members = Vec::new();
                while !bytes.is_empty() && members.len() < MEMBERS_MAX {
                    members.push(read_inherited(&mut bytes)?);
                }
                Self::MemberNames { receiver, members }
            }
            tag => return Err(GossipError::UnknownTag(tag)),
        })
    }
}
