//! Voter identities: which node is which voter.
//!
//! A voter is a name on the list of voters. A node with that name is the voter as long as it has its data: majorities
//! rely on what the voter has replied to earlier. A node that comes without the data, or with an older copy of it, is
//! not the same voter. It claims the next generation of the identity, and replies only after it has caught up.
//!
//! Identities are a join-semilattice, like everything else here: the [later one](VoterIdentity::join) wins. So nodes can tell each other
//! what they know in any order, and as often as they want. A node that knows of a later identity ignores replies of
//! the earlier one.

use likewise_state::codec::{DecodeCause, DecodeError, Reader, put_varint};
use likewise_state::lattice::{Changed, Lattice};
use likewise_state::mistake;

use crate::cluster::member::NodeId;
use crate::limits::VOTERS_MAX;

/// The identity of a voter. A later one is greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct VoterIdentity {
    /// How often a node has become this voter without its data; 0 if there was no node yet.
    pub generation: u64,
    /// The node.
    pub node: NodeId,
    /// The start of the node: see [`Self::start_number`].
    pub restarts: u64,
}

/// The lower bits of the number of a start, which tell two starts with the same count apart.
const TAG_BITS: u32 = 32;

/// The tag that stands for two different starts. No start has it.
const TAG_OF_CONFLICT: u32 = u32::MAX;

/// The largest count of starts that the number of a start has room for.
const STARTS_MAX: u64 = (1 << (62 - TAG_BITS)) - 1;

const fn tagged(count: u64, tag: u32) -> u64 {
    count << TAG_BITS | tag as u64
}

impl VoterIdentity {
    /// The identity of a voter that no node has ever been.
    pub const NONE: Self = Self { generation: 0, node: NodeId(0), restarts: 0 };

    /// The number of a start. `count` says how often the node has been started with its present data, and `tag` is random.
    ///
    /// An old copy of a data folder gives its next start the count that the original has used already. Only the tags differ.
    #[must_use]
    pub fn start_number(count: u64, tag: u32) -> u64 {
        mistake!("two starts with one count are the same" => let tag = 0);
        tagged(count.min(STARTS_MAX), tag.min(TAG_OF_CONFLICT - 1))
    }

    /// How often the node has been started. Release 0.10.0 tells and saves that count without a tag.
    const fn starts(self) -> u64 {
        match self.restarts >> TAG_BITS {
            0 => self.restarts,
            count => count,
        }
    }

    /// The later one of two identities. If they are two starts of one node, and the greater one has no higher count, one of them
    /// was on an old copy of the data. The result is then later than both, so that the node claims a new identity.
    #[must_use]
    pub fn join(self, other: Self) -> Self {
        let (lesser, greater) = (self.min(other), self.max(other));
        let is_same_data = (lesser.generation, lesser.node) == (greater.generation, greater.node);
        if is_same_data && lesser != greater && lesser.starts() >= greater.starts() {
            return Self {
                restarts: tagged(lesser.starts().min(STARTS_MAX), TAG_OF_CONFLICT),
                ..greater
            };
        }
        greater
    }
}

/// The identities of all voters, by their numbers on the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterIdentities(Vec<VoterIdentity>);

impl VoterIdentities {
    /// A list of `count` voters that no node has ever been.
    #[must_use]
    pub fn empty(count: usize) -> Self {
        Self(vec![VoterIdentity::NONE; count])
    }

    /// The identity of a voter.
    #[must_use]
    pub fn of(&self, voter: usize) -> VoterIdentity {
        self.0[voter]
    }

    /// The voter that this node is, if it is one.
    pub(crate) fn voter_of(&self, node: NodeId) -> Option<usize> {
        self.0.iter().position(|identity| identity.node == node && identity.generation > 0)
    }

    /// The nodes that are voters.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.0.iter().filter(|identity| identity.generation > 0).map(|identity| identity.node)
    }

    /// Raises the identity of a voter to `identity`, unless it is later already.
    pub fn raise(&mut self, voter: usize, identity: VoterIdentity) -> Changed {
        let before = self.0[voter];
        self.0[voter] = before.join(identity);
        Changed(self.0[voter] != before)
    }

    /// Whether each voter has an identity, which shows that each voter has started with this list.
    pub(crate) fn has_all(&self) -> bool {
        self.0.iter().all(|identity| identity.generation > 0)
    }

    /// The same without the identity of this voter.
    pub(crate) fn without(mut self, voter: usize) -> Self {
        self.0[voter] = VoterIdentity::NONE;
        self
    }

    /// The number of voters.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// How many voters make a majority.
    pub(crate) const fn majority(&self) -> usize {
        self.0.len() / 2 + 1
    }

    /// Whether there is none.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn put(&self, bytes: &mut Vec<u8>) {
        put_varint(bytes, self.0.len() as u64);
        for identity in &self.0 {
            put_varint(bytes, identity.generation);
            bytes.extend_from_slice(&identity.node.0.to_le_bytes());
            put_varint(bytes, identity.restarts);
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let count = reader.varint()?;
        if count > VOTERS_MAX as u64 {
            return Err(reader.error(DecodeCause::NumberTooLarge));
        }
        let mut identities = Vec::new();
        for _ in 0..count {
            let generation = number(reader)?;
            let node = NodeId(u64::from_le_bytes(reader.array()?));
            identities.push(VoterIdentity { generation, node, restarts: number(reader)? });
        }
        Ok(Self(identities))
    }
}

/// A counter that grows by one at a time. No honest one is larger than this, and a larger one could hardly grow.
fn number(reader: &mut Reader<'_>) -> Result<u64, DecodeError> {
    let number = reader.varint()?;
    if number < 1 << 62 { Ok(number) } else { Err(reader.error(DecodeCause::NumberTooLarge)) }
}

impl Lattice for VoterIdentities {
    /// Both must be of the same list of voters. That is why messages carry a hash of the list.
    fn merge(&mut self, other: &Self) -> Changed {
        let mut changed = false;
        for (voter, &theirs) in (0..self.len()).zip(&other.0) {
            changed |= self.raise(voter, theirs) == Changed(true);
        }
        Changed(changed)
    }
}

/// What a voter saves about voter identities, and finds again when it is restarted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PersistedIdentities {
    /// The hash of the list of voters. Under another list the identities are those of other voters.
    pub voters_hash: u64,
    /// Whether this node's data holds everything that the voter has ever replied to. If not, its replies don't count.
    pub is_complete: bool,
    /// The identities that it knows.
    pub identities: VoterIdentities,
}

const VERSION: u8 = 1;

impl PersistedIdentities {
    /// The bytes that are saved.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        bytes.extend_from_slice(&self.voters_hash.to_le_bytes());
        bytes.push(u8::from(self.is_complete));
        self.identities.put(&mut bytes);
        bytes
    }

    /// Reads what [`Self::encode`] made.
    ///
    /// # Errors
    /// The first thing that is wrong, and where.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::versioned(bytes, VERSION)?;
        let voters_hash = u64::from_le_bytes(reader.array()?);
        let is_complete = reader.byte()? != 0;
        let identities = VoterIdentities::read(&mut reader)?;
        if reader.is_at_end() {
            Ok(Self { voters_hash, is_complete, identities })
        } else {
            Err(reader.error(DecodeCause::TrailingBytes))
        }
    }
}

#[cfg(test)]
mod tests {
    use likewise_state::lattice_laws;
    use proptest::prelude::*;

    use super::*;

    fn any_identity() -> impl Strategy<Value = VoterIdentity> {
        let tagged =
            (1..4u64, 0..2u32).prop_map(|(count, tag)| VoterIdentity::start_number(count, tag));
        (0..2u64, 0..2u64, prop_oneof![0..4u64, tagged]).prop_map(|(generation, node, restarts)| {
            VoterIdentity { generation, node: NodeId(node), restarts }
        })
    }

    fn any_identities() -> impl Strategy<Value = VoterIdentities> {
        prop::collection::vec(any_identity(), 3).prop_map(VoterIdentities)
    }

    lattice_laws!(voter_identities, any_identities());

    proptest! {
        #[test]
        fn saved_identities_are_read_back(identities in any_identities(), voters_hash: u64, is_complete: bool) {
            let saved = PersistedIdentities { voters_hash, is_complete, identities };
            let bytes = saved.encode();
            prop_assert_eq!(PersistedIdentities::decode(&bytes), Ok(saved));
            prop_assert!(PersistedIdentities::decode(&bytes[..bytes.len() - 1]).is_err());
            let longer = [bytes, vec![0]].concat();
            prop_assert_eq!(PersistedIdentities::decode(&longer).unwrap_err().cause, DecodeCause::TrailingBytes);
        }
    }

    #[test]
    fn a_start_on_an_old_copy_loses_whatever_its_tag_is() {
        let of = |restarts| VoterIdentity { generation: 1, node: NodeId(9), restarts };
        let start = |count, tag| of(VoterIdentity::start_number(count, tag));
        // The second of these starts is one of release 0.10.0.
        for known in [start(5, 7), of(5)] {
            for copy in [start(4, 9), start(5, 0), start(5, 8), start(5, u32::MAX)] {
                assert!(known.join(copy) > copy, "{known:?} and {copy:?}");
                assert_eq!(known.join(copy).join(start(6, 0)), start(6, 0));
            }
        }
    }

    #[test]
    fn a_later_generation_beats_a_later_restart() {
        let before = VoterIdentity { generation: 1, node: NodeId(9), restarts: 40 };
        assert!(VoterIdentity { generation: 1, node: NodeId(9), restarts: 41 } > before);
        assert!(VoterIdentity { generation: 2, node: NodeId(3), restarts: 1 } > before);
        assert!(
            VoterIdentity::NONE < VoterIdentity { generation: 1, node: NodeId(1), restarts: 1 }
        );
    }
}
