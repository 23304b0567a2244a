//! Floors: how a deletion of a post or a user wins over everything that came before it.
//!
//! A floor is one more causal length, and covers many likes at once:
//!
//! ```text
//! length of a like = max(its own, the floors that cover it)        liked = its own is odd, and above all of them
//! ```
//!
//! Likes under a floor are void: their entries are dropped, and if a lagging node, a delayed request or an old backup
//! brings one of them again, nothing happens. The versions that clients know never go back, so a like from before a
//! deletion that is sent again after it changes nothing either.
//!
//! | floor modulo 4 | the post or the user |
//! |---|---|
//! | 0 | has likes again, which begin from zero |
//! | 2 | is deleted, and has no likes until it is opened |
//!
//! A floor is the clock in microseconds, or just above everything that the node knows under it if that is more. So the
//! clock decides only between deletions that have not heard of each other, and never whether a like counts. The floor
//! of an erased user is a minute more, to cover the likes of a node whose clock is ahead.

use crate::id::{Kind, PostId, UserId};
use crate::length::CausalLength;

/// An erasure covers likes of nodes whose clocks are up to a minute ahead, in microseconds.
const CLOCKS_AHEAD: u64 = 60_000_000;

/// Names a floor by the likes that it covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Floor<'a> {
    /// The likes of a post, of all kinds.
    Post(PostId<'a>),
    /// The likes of a post that are of one kind.
    Kind(PostId<'a>, Kind<'a>),
    /// The likes of a user. This is how a request names the floor. It is never stored in this form.
    User(UserId<'a>),
    /// The likes of the user with this pseudonym. The id is only present on the way to peers, to save them a search.
    Pseudonym(PseudonymText<'a>, Option<UserId<'a>>),
}

/// What a floor has in place of a user's id, because the floor outlives the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PseudonymText<'a>(pub(crate) PostId<'a>);

impl<'a> Floor<'a> {
    /// The post, unless this is the floor of a user.
    #[must_use]
    pub const fn post(self) -> Option<PostId<'a>> {
        match self {
            Self::Post(post) | Self::Kind(post, _) => Some(post),
            Self::User(_) | Self::Pseudonym(..) => None,
        }
    }
}

/// The lengths of the floors that cover one like.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Floors {
    /// The floor of its post.
    pub post: CausalLength,
    /// The floor of its kind on that post.
    pub kind: CausalLength,
    /// The floor of its user.
    pub user: CausalLength,
}

/// What takes no likes any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deleted {
    /// The post.
    Post,
    /// The user.
    User,
}

impl Floors {
    /// Whether an entry of the like with this length counts. Every other entry is void, and is not kept.
    #[must_use]
    pub fn counts(self, length: CausalLength) -> bool {
        length > self.length()
    }

    /// The length of the like while it has no entry.
    #[must_use]
    pub fn length(self) -> CausalLength {
        self.post.max(self.kind).max(self.user)
    }

    /// Whether the user or the post is deleted.
    #[must_use]
    pub const fn deleted(self) -> Option<Deleted> {
        match (is_closed(self.user), is_closed(self.post)) {
            (true, _) => Some(Deleted::User),
            (false, true) => Some(Deleted::Post),
            (false, false) => None,
        }
    }
}

/// What to do with a post, with one kind of its likes, or with a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FloorChange {
    /// Start again from zero. New likes are welcome at once.
    Clear,
    /// Delete it.
    Close,
    /// Take likes again.
    Open,
}

impl FloorChange {
    /// The next floor. `own` is the present one, `known` the greatest length that the node knows under it, and `now` is
    /// in microseconds since 1970. `None` if nothing is to be done.
    #[must_use]
    pub fn target(
        self,
        floor: Floor<'_>,
        own: CausalLength,
        known: CausalLength,
        now: u64,
    ) -> Option<CausalLength> {
        let is_erasure = self == Self::Close && floor.post().is_none();
        let now = if is_erasure { now + CLOCKS_AHEAD } else { now };
        let next = |state: u64| {
            let above = now.max(own.value()).max(known.value());
            CausalLength::new((above / 4 + 1) * 4 + state)
        };
        match (self, is_closed(own)) {
            (Self::Clear, false) => next(0),
            (Self::Close, false) => next(2),
            // A node that had not heard of an erasure can have taken a like above its floor.
            (Self::Close, true) if is_erasure && known > own => next(2),
            (Self::Open, true) => CausalLength::new(own.value() + 2),
            (Self::Clear | Self::Close, true) | (Self::Open, false) => None,
        }
    }
}

/// Whether a post or a user with this floor is deleted.
#[must_use]
pub const fn is_closed(floor: CausalLength) -> bool {
    floor.value() % 4 == 2
}

#[cfg(test)]
mod tests {
    use super::{FloorChange::*, *};

    #[test]
    fn a_floor_is_above_everything_known_and_opening_it_keeps_it() {
        let length = |n: u64| CausalLength::new(n).unwrap();
        let target = |change: FloorChange, own, known, now| {
            change
                .target(Floor::Post(PostId::ALL), length(own), length(known), now)
                .map(CausalLength::value)
        };
        assert_eq!(target(Clear, 0, 7, 1_000), Some(1_004));
        assert_eq!(target(Close, 0, 7, 1_000), Some(1_006));
        // A clock that is behind does not matter.
        assert_eq!(target(Close, 1_004, 1_009, 5), Some(1_014));
        assert_eq!(target(Open, 1_014, 0, 5), Some(1_016));
        // Repeated requests change nothing.
        assert_eq!(target(Close, 1_014, 1_014, 5_000), None);
        assert_eq!(target(Clear, 1_014, 1_014, 5_000), None);
        assert_eq!(target(Open, 1_016, 1_016, 5_000), None);
    }
}
