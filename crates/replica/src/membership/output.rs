//! What membership asks its node to do, and what can happen to a member.

use std::fmt;
use std::net::SocketAddr;

use super::roster::Member;
use crate::cluster::member::NodeId;

/// Something to do, or to tell the operator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send this packet.
    Packet {
        /// The address.
        to: SocketAddr,
        /// At most [`GOSSIP_BYTES_MAX`](crate::limits::GOSSIP_BYTES_MAX) bytes.
        packet: Vec<u8>,
    },
    /// Look up the addresses of the seeds, and [announce](super::Membership::announce) this node to them.
    FindSeeds,
    /// Send this over all links.
    Broadcast {
        /// For [`handle_notice`](super::Membership::handle_notice).
        notice: Vec<u8>,
    },
    /// Send this over the next [`VIEW_LINKS`](crate::limits::VIEW_LINKS) links, in turn.
    ShareView {
        /// For [`handle_notice`](super::Membership::handle_notice).
        notice: Vec<u8>,
    },
    /// Something has happened to a member.
    Event(Event),
    /// Another node uses the id of this one: it runs on a copy of the data.
    DuplicateId {
        /// Its address, if it is known.
        address: Option<SocketAddr>,
    },
    /// Two members that are alive have the same name.
    DuplicateName {
        /// The name.
        name: String,
        /// Their ids.
        nodes: [NodeId; 2],
    },
}

/// Something that has happened to a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// What has happened.
    pub kind: EventKind,
    /// The member, as it is now.
    pub member: Member,
}

/// What can happen to a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// It has joined, for the first time or again.
    Joined,
    /// It has told its name on a link.
    Introduced,
    /// It does not reply to probes.
    Suspected,
    /// It has refuted a suspicion.
    Recovered,
    /// It was marked down.
    Down,
    /// It has left by itself.
    Left,
    /// It has another incarnation or address, and was never suspected.
    Restarted,
    /// It has been gone for a day, and stays listed until it is forgotten or replaced.
    LongGone,
    /// It was forgotten.
    Forgotten,
    /// This node was marked down by others, and has taken a new incarnation.
    Renewed,
}

impl EventKind {
    /// The event in a word.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Joined => "joined",
            Self::Introduced => "introduced",
            Self::Suspected => "suspected",
            Self::Recovered => "recovered",
            Self::Down => "down",
            Self::Left => "left",
            Self::Restarted => "restarted",
            Self::LongGone => "gone for a day",
            Self::Forgotten => "forgotten",
            Self::Renewed => "renewed",
        }
    }
}

impl fmt::Display for EventKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Why a member can't be forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ForgetError {
    /// It is unknown.
    #[error("there is no such member: `likewise members` lists them")]
    Unknown,
    /// It is active.
    #[error(
        "the member takes part in the cluster: stop it first, only one that is down or has left can be forgotten"
    )]
    Active,
}
