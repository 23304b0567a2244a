//! Notices: what members tell each other over links, in addition to gossip. Gossip packets are small and get lost, so a
//! view of the cluster could miss a member forever. A notice has the whole view.
//!
//! ```text
//! version 1
//! 1  members: the id, incarnation and state of each as in gossip, and whether it has left by itself
//! 2  leaving: the sender is about to leave
//! 3  forget:  id and incarnation of a member that will not come back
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
    /// All members that the sender knows, itself included, and whether each has left by itself.
    Members(Vec<(Member<Identity>, bool)>),
    /// The sender is about to leave.
    Leaving(Identity),
    /// An operator has decided that this member will not come back.
    Forget { node: NodeId, incarnation: u64 },
}

impl Notice {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        match self {
            Self::Members(members) => {
                bytes.push(1);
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
            1 => {
                let mut members = Vec::new();
                while !bytes.is_empty() && members.len() < MEMBERS_MAX {
                    let member = read_member(&mut bytes)?;
                    members.push((member, bytes.try_get_u8()? != 0));
                }
                Self::Members(members)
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
