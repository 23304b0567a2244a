//! A slot: one of 1,024 partitions of the state, and the unit of locking, digests and bulk transfer.
//!
//! The slot of a post is a hash of its id under the cluster's key. So all nodes agree on it, and a client can't fill
//! one slot on purpose. Within a slot, each kind of each post has a number, in order of arrival.

/// The number of slots. It is part of the protocol: peers refer to slots by number.
pub const SLOTS: usize = 1_024;

/// One kind of one post on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PostRef {
    slot: u16,
    pub(crate) number: u32,
}

impl PostRef {
    pub(crate) const fn new(slot: usize, number: u32) -> Self {
        Self { slot: slot as u16, number }
    }

    pub(crate) const fn slot(self) -> usize {
        self.slot as usize
    }

    /// The same as a link of a user or a folder.
    pub(crate) const fn to_link(self) -> u64 {
        self.number as u64 * SLOTS as u64 + self.slot as u64
    }

    pub(crate) const fn from_link(link: u64) -> Self {
        Self::new((link % SLOTS as u64) as usize, (link / SLOTS as u64) as u32)
    }
}
