//! Gives likes again that a clear or a deletion has made void: their versions count from the present floor.
//!
//! So such a write can be repeated, and leaves a like alone that its user has given and removed since.

use likewise_state::floor::Floors;
use likewise_state::length::CausalLength;

/// Whose clears and deletions a write overrules. A post or a user that is still deleted refuses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Anew {
    /// Those of the post. The write has the version that the like had, and becomes the first change since.
    Post,
    /// Those of the user, in the same way.
    User,
    /// Those of both. The write has a version that counts from 0, as in an export.
    All,
}

impl Anew {
    /// The version to use in place of `seen`, or `None` if a floor that is not overruled covers the like.
    pub(super) fn seen(self, seen: CausalLength, floors: Floors) -> Option<CausalLength> {
        let is_kept = match self {
            Self::Post => Floors { user: floors.user, ..Floors::default() }.counts(seen),
            Self::User => Floors { user: CausalLength::UNTOUCHED, ..floors }.counts(seen),
            Self::All => true,
        };
        let counts_from_zero = self == Self::All && seen <= CausalLength::FROZEN;
        let changes = if counts_from_zero { seen } else { seen.first_alike() };
        if is_kept { CausalLength::new(floors.length().value() + changes.value()) } else { None }
    }
}
