//! Writes that bring back likes after a clear or a deletion: `likewise import --anew` and `likewise restore --anew`.
//!
//! A clear or a deletion raises a [floor](likewise_state::floor), and a like counts only if its version is above the floor.
//! The likes in an export or a backup have older versions, so an ordinary write of such a like changes nothing.
//!
//! A write *anew* moves the version to just above the present floor. For a post that was cleared at the floor F:
//!
//! | version here | an ordinary like with `seen=1` | the same like anew |
//! |---|---|---|
//! | F: nothing has happened since the clear | changes nothing | raises the version to F + 1, so the user likes the post |
//! | F + 1: the user likes the post | changes nothing | leaves the version |
//! | F + 2: the user has liked and unliked the post since | changes nothing | leaves the version |
//!
//! The new version depends only on the floors and on `seen`, and not on the present version. So the write can be repeated,
//! and it does not undo the clicks that the user has made since the clear.

use likewise_state::floor::Floors;
use likewise_state::length::CausalLength;

/// Whose clears and deletions a write overrules. A post or a user that is still deleted refuses the write, and must be
/// reopened first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Anew {
    /// The floors of the post and its kinds, for a restore. `seen` is the version that the like had in the backup. The like
    /// stays removed if the floor of its user covers that version.
    Post,
    /// The floor of the user, for a restore. The like stays removed if a floor of its post covers `seen`.
    User,
    /// All floors, for an import. `seen` counts the changes of the like from 0, as if no floor had ever been raised.
    All,
}

impl Anew {
    /// The version to use in place of `seen`, or `None` if a floor that is not overruled covers the like.
    pub(super) fn seen(self, seen: CausalLength, floors: Floors) -> Option<CausalLength> {
        // To undo the deletion of a post must not bring back the likes of a user who was erased too, and vice versa.
        let is_kept = match self {
            Self::Post => Floors { user: floors.user, ..Floors::default() }.keeps(seen),
            Self::User => Floors { user: CausalLength::UNTOUCHED, ..floors }.keeps(seen),
            Self::All => true,
        };
        // A version from a backup, or one above `FROZEN`, may include an earlier floor, and so is no number of changes.
        // Only its parity is kept: a like becomes the first change above the floor, and an unlike the second.
        let counts_from_zero = self == Self::All && seen <= CausalLength::FROZEN;
        let changes = if counts_from_zero { seen } else { seen.one_or_two() };
        if is_kept { CausalLength::new(floors.length().value() + changes.value()) } else { None }
    }
}
