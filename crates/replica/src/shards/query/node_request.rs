//! Requests that need more than the likes of a node: its change log, its journal, or its shard map.
//!
//! The replica only checks that such a request is valid, and hands it to its node like a long query.

use super::census::{CensusReport, Inventory};
use super::streams::{NextRound, StreamRound};
use super::{QueryError, Row, decode, encode_with_tag, is_answer, tag};

const CHANGES: u8 = 40;
const CENSUS: u8 = 41;
const NEXT_ROUND: u8 = 43;
const INVENTORY: u8 = 44;

/// A request that a node answers itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeRequest<'a> {
    /// Asks for the next events of a stream. The answer is a [`StreamRound`].
    NextRound(NextRound<'a>),
    /// A question of the change feed, which `likewise_changes` has encoded. The answer is an `Option` of the encoded page:
    /// `None` if the node has no page to give at present.
    Changes(&'a [u8]),
    /// Asks what the node holds. It is about no slot. The answer is an `Option` of a [`CensusReport`]: `None` if the node
    /// has voters.
    Census,
    /// Asks whether the node can take slots, and where its memory goes. It is about no slot. The answer is an [`Inventory`].
    Inventory,
}

impl<'a> NodeRequest<'a> {
    pub(super) const ROWS: &'static [Row] = &[
        (CHANGES, "Changes", is_answer::<Option<Vec<u8>>>),
        (CENSUS, "Census", is_answer::<Option<CensusReport>>),
        (NEXT_ROUND, "NextRound", is_answer::<StreamRound>),
        (INVENTORY, "Inventory", is_answer::<Inventory>),
    ];

    /// The request as bytes: a tag and the fields, like a query.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::NextRound(next) => encode_with_tag(NEXT_ROUND, next),
            Self::Changes(question) => encode_with_tag(CHANGES, question),
            Self::Census => vec![CENSUS],
            Self::Inventory => vec![INVENTORY],
        }
    }

    /// Reads an encoded request.
    ///
    /// # Errors
    /// [`QueryError::Unknown`] if the tag is not that of a request to a node, which includes the tags of all queries.
    pub fn decode(bytes: &'a [u8]) -> Result<Self, QueryError> {
        match tag(bytes) {
            NEXT_ROUND => decode(bytes).map(Self::NextRound),
            CHANGES => decode(bytes).map(Self::Changes),
            CENSUS => Ok(Self::Census),
            INVENTORY => Ok(Self::Inventory),
            unknown => Err(QueryError::Unknown(unknown)),
        }
    }

    /// Whether these bytes are a request whose answer may wait for changes.
    pub(crate) fn may_wait(bytes: &[u8]) -> bool {
        matches!(tag(bytes), NEXT_ROUND | CHANGES)
    }
}
