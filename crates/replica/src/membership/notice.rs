//! Notices: what members tell each other over links, in addition to gossip. Gossip packets are small and get lost, so a
//! view of the cluster could miss a member forever. A notice has the whole view.
//!
//! ```text
//! version 1
//! 1  members: the id, incarnation and state of each as in gossip, and whether it has left by itself
//! 2  leaving: the sender is about to leave
//! 3  forget:  id and incarnation of a member that will not come back
//! 4  mates:   how many (2 bytes), the id and the name of each, and then the members as in 1
//! ```

use bytes::{Buf, BufMut};
use foca::Member;

use super::identity::{GossipError, Identity, put_member, read_member};
use crate::cluster::member::NodeId;
use crate::limits::MEMBERS_MAX;

const VERSION: u8 = 1;

/// A notice to a peer.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Notice {
    /// All members that the sender knows, itself included, and whether each has left by itself. Only a receiver that has
    /// said that it started empty gets `mates`.
    Members { members: Vec<(Member<Identity>, bool)>, mates: Vec<Mate> },
    /// The sender is about to leave.
    Leaving(Identity),
    /// An operator has decided that this member will not come back.
    Forget { node: NodeId, incarnation: u64 },
}

/// A member of the receiver's shard.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Mate {
    pub(super) node: NodeId,
    pub(super) name: String,
}

impl Mate {
    fn put(&self, bytes: &mut Vec<u8>) {
        bytes.put_u64_le(self.node.0);
        bytes.put_u16_le(self.name.len() as u16);
        bytes.put_slice(self.name.as_bytes());
    }

    fn read(bytes: &mut &[u8]) -> Result<Self, GossipError> {
        let node = NodeId(bytes.try_get_u64_le()?);
        let length = usize::from(bytes.try_get_u16_le()?);
        let Some((name, rest)) = bytes.split_at_checked(length) else {
            return Err(bytes::TryGetError { requested: length, available: bytes.len() }.into());
        };
        *bytes = rest;
        Ok(Self { node, name: String::from_utf8_lossy(name).into_owned() })
    }
}

impl Notice {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        match self {
            Self::Members { members, mates } => {
                if mates.is_empty() {
                    bytes.push(1);
                } else {
                    let mates = &mates[..mates.len().min(MEMBERS_MAX)];
                    bytes.push(4);
                    bytes.put_u16_le(mates.len() as u16);
                    mates.iter().for_each(|mate| mate.put(&mut bytes));
                }
                for (member, left) in members.iter().take(MEMBERS_MAX) {
                    put_member(&mut bytes, member);
                    bytes.push(u8::from(*left));
                }
            }
            Self::Leaving(identity) => {
                bytes.push(2);
                put_member(&mut bytes, &Member::down(*identity));
            }
            Self::Forget { node, incarnation } => {
                bytes.push(3);
                bytes.put_u64_le(node.0);
                bytes.put_u64_le(*incarnation);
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
            tag @ (1 | 4) => {
                let count = if tag == 4 { bytes.try_get_u16_le()? } else { 0 };
                let mates = (0..count).map(|_| Mate::read(&mut bytes)).collect::<Result<_, _>>()?;
                let mut members = Vec::new();
                while !bytes.is_empty() && members.len() < MEMBERS_MAX {
                    let member = read_member(&mut bytes)?;
                    members.push((member, bytes.try_get_u8()? != 0));
                }
                Self::Members { members, mates }
            }
            2 => Self::Leaving(*read_member(&mut bytes)?.id()),
            3 => {
                let node = NodeId(bytes.try_get_u64_le()?);
                Self::Forget { node, incarnation: bytes.try_get_u64_le()? }
            }
            tag => return Err(GossipError::UnknownTag(tag)),
        })
    }
}
