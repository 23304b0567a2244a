//! A question of the change feed, for the node whose journal a consumer follows.
//!
//! The replica knows no journal, so it only carries the bytes. `likewise_changes` says what they mean, and the node answers.

use likewise_state::state::State;
use serde::{Deserialize, Serialize};

use super::{Query, Tagged};

/// An encoded question of the change feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes<'a>(pub &'a [u8]);

impl Changes<'_> {
    /// Whether an encoded query is one of these.
    #[must_use]
    pub fn is(query: &[u8]) -> bool {
        super::tag(query) == Self::TAG
    }
}

impl Query for Changes<'_> {
    /// The encoded page, or `None` if the node has none to give at present.
    type Answer = Option<Vec<u8>>;

    fn work(&self, _: &State) -> u64 {
        u64::MAX
    }

    /// A state alone has no journal.
    fn answer(&self, _: &State) -> Option<Vec<u8>> {
        None
    }
}
