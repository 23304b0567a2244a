//! Counting voters. The voters of one shard that have one list are an *electorate*.
//!
//! While a slot moves, the nodes of both shards take its writes, and wait for the electorate that confirms the slot at that moment.

use likewise_state::slot::Slots;

use crate::cluster::identities::{VoterIdentities, VoterIdentity};
use crate::cluster::member::{LinkId, NodeId};
use crate::cluster::shard::Shard;
use crate::limits::VOTERS_MAX;

/// The voters of one shard that have one list.
pub(crate) struct Electorate {
    pub(crate) shard: Shard,
    /// Stands for the list in messages.
    pub(crate) voters_hash: u64,
    /// The latest identity of each voter that this node has heard of.
    pub(crate) known: VoterIdentities,
    /// The voters whose confirmations count, sorted by number. A voter is here once for each of its links.
    pub(crate) voters: Vec<Voter>,
}

/// A voter whose confirmations count.
#[derive(Clone, Copy)]
pub(crate) struct Voter {
    /// The link on which the voter has said so. `None` for this node.
    pub(crate) link: Option<LinkId>,
    /// Its number on the list.
    pub(crate) number: usize,
    pub(crate) identity: VoterIdentity,
    /// The slots that it confirms.
    pub(crate) slots: Slots,
}

/// How many voters these numbers stand for. A voter has several links, and several nodes may bear its name.
pub(crate) fn count(numbers: impl Iterator<Item = usize>) -> usize {
    numbers.fold(0u32, |set, number| set | 1 << number).count_ones() as usize
}

impl Voter {
    pub(crate) const fn node(&self) -> NodeId {
        self.identity.node
    }
}

impl Electorate {
    pub(super) const fn new(shard: Shard, voters_hash: u64, known: VoterIdentities) -> Self {
        Self { shard, voters_hash, known, voters: Vec::new() }
    }

    /// How many voters meet a condition.
    pub(crate) fn count(&self, counts: impl Fn(&Voter) -> bool) -> usize {
        count(self.voters.iter().filter(|voter| counts(voter)).map(|voter| voter.number))
    }

    /// Whether a majority of the list meets a condition.
    pub(crate) fn has_majority(&self, counts: impl Fn(&Voter) -> bool) -> bool {
        self.count(counts) >= self.known.majority()
    }

    /// The slots for which the voters that meet a condition are a majority.
    pub(crate) fn slots_confirmed_by(&self, counts: impl Fn(&Voter) -> bool) -> Slots {
        self.slots_of_majority(|voter| if counts(voter) { voter.slots } else { Slots::NONE })
    }

    /// The slots that `slots_of` returns for a majority of the list.
    pub(crate) fn slots_of_majority(&self, slots_of: impl Fn(&Voter) -> Slots) -> Slots {
        // The item `n` has the slots of more than `n` voters so far.
        let mut of_more_than = [Slots::NONE; VOTERS_MAX / 2 + 1];
        for on_links in self.voters.chunk_by(|one, other| one.number == other.number) {
            let slots: Slots = on_links.iter().map(&slots_of).collect();
            for count in (1..self.known.majority()).rev() {
                of_more_than[count] |= of_more_than[count - 1] & slots;
            }
            of_more_than[0] |= slots;
        }
        of_more_than[self.known.majority() - 1]
    }
}
