//! A field in the footer of a piece of a continuous backup: which cluster the piece is from.
//!
//! It consists of varints: `cluster`, `since`, `era`, the number of `nodes`, and their ids.

use likewise_state::codec::{DecodeError, Reader, put_varint};

/// The most nodes that a piece names. The others are left out, because one common node is enough to recognize a cluster.
pub const NODES_MAX: usize = 256;

/// Where a piece is from. A series takes the first three fields from the earlier series of its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    /// The id of the cluster, which stays the same while its nodes are replaced.
    pub cluster: u64,
    /// When the first series of the cluster began, in milliseconds since 1970. If another cluster's series in the
    /// target ended in the future at that moment, this is just after that end instead.
    pub since: u64,
    /// How often a follower has found times of the future in the target. A later era is newer, whatever its times are.
    /// A cluster that replaces another one in the same target continues the count.
    pub era: u64,
    /// The ids of the members of the cluster.
    pub nodes: Vec<u64>,
}

impl Origin {
    pub(crate) fn encode(&self, bytes: &mut Vec<u8>) {
        let nodes = &self.nodes[..self.nodes.len().min(NODES_MAX)];
        for &number in [self.cluster, self.since, self.era, nodes.len() as u64].iter().chain(nodes)
        {
            put_varint(bytes, number);
        }
    }

    pub(crate) fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (cluster, since, era) = (reader.varint()?, reader.varint()?, reader.varint()?);
        let count = reader.varint()?.min(NODES_MAX as u64);
        let nodes = (0..count).map(|_| reader.varint()).collect::<Result<_, _>>()?;
        Ok(Self { cluster, since, era, nodes })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_has_the_documented_form() {
        let origin = Origin { cluster: 1, since: 2, era: 3, nodes: vec![4, u64::MAX] };
        let mut bytes = Vec::new();
        origin.encode(&mut bytes);
        assert_eq!(bytes, [&[1, 2, 3, 2, 4][..], &[0xff; 9], &[1]].concat());
        assert_eq!(Origin::decode(&mut Reader::new(&bytes)), Ok(origin));
    }
}
