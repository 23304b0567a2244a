//! What the node of a consumer asks a node of each shard.
//!
//! Questions, answers and cursors are encoded with `postcard`. Nodes of different releases exchange them, and consumers keep
//! cursors: never change a field, and add variants only at the end.

use std::fmt;
use std::hash::Hasher;
use std::time::Duration;

use likewise_journal::tail::{Bookmark, Position};
use serde::{Deserialize, Serialize};
use siphasher::sip::SipHasher13;

use crate::scan::Scan;

/// A question for a node of one shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Question {
    /// Asks for an [`Answer`](crate::answer::Answer).
    Read(Read),
    /// Asks the node to reply once it has changes after this progress, and at the latest after this time.
    Wait(FeedProgress, Duration),
}

/// Asks for the next changes of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Read {
    pub(crate) start: Start,
    pub(crate) wanted: WantedItems,
    /// The source if the node begins anew.
    pub(crate) source: Source,
    /// The most entries to examine, and the most bytes of them.
    pub(crate) entries: u32,
    pub(crate) bytes: u32,
}

/// Where the changes begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Start {
    Replay,
    Now,
    After(FeedProgress),
}

/// What a consumer gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WantedItems {
    /// Likes, removals and counts.
    Likes,
    /// Only counts.
    Counts,
    /// Entries, floors included, for a backup.
    Entries,
}

/// Marks the rows that one replay of a shard, and the changes since it began, have written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Source(#[serde(with = "postcard::fixint::le")] pub u64);

/// How far a consumer has come at one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedProgress {
    pub(crate) source: Source,
    #[serde(with = "StoredBookmark")]
    pub(crate) bookmark: Bookmark,
    /// What is left of the replay.
    pub(crate) scan: Option<Scan>,
}

/// The node that a consumer follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Followed {
    /// Its id, which is that of its data folder.
    #[serde(with = "postcard::fixint::le")]
    pub id: u64,
    /// A hash of its name.
    #[serde(with = "postcard::fixint::le")]
    name: u32,
}

impl Question {
    /// The question as bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("a question fits the memory")
    }

    /// The question in these bytes, unless they are invalid or of a later release.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes).ok()
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl FeedProgress {
    /// The source of the consumer's rows.
    #[must_use]
    pub const fn source(&self) -> Source {
        self.source
    }

    /// Whether a consumer that has come so far has nothing to read before this end of a log.
    #[must_use]
    pub const fn has_reached(&self, end: Bookmark) -> bool {
        let Bookmark { run, position, .. } = self.bookmark;
        self.scan.is_none() && run == end.run && position.record >= end.position.record
    }
}

impl Followed {
    /// The node with this id and name.
    #[must_use]
    pub fn new(id: u64, name: &str) -> Self {
        Self { id, name: hash([name]) as u32 }
    }

    /// Whether another node has its name: then it has lost its data, and won't come back.
    #[must_use]
    pub const fn is_replaced_by(self, other: Self) -> bool {
        self.name == other.name && self.id != other.id
    }
}

/// A hash of names, which is the same in all releases.
pub(crate) fn hash<'a>(names: impl IntoIterator<Item = &'a str>) -> u64 {
    let mut hasher = SipHasher13::new();
    for name in names {
        hasher.write(name.as_bytes());
        hasher.write_u8(0xff);
    }
    hasher.finish()
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Bookmark")]
struct StoredBookmark {
    #[serde(with = "postcard::fixint::le")]
    run: u64,
    seen: u64,
    #[serde(with = "StoredPosition")]
    position: Position,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Position")]
struct StoredPosition {
    record: u64,
    offset: u32,
    skipped: u32,
}
