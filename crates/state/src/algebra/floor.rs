//! Floors: how a deletion of a post or a user wins over every like that did not know of the deletion.
//!
//! A floor is one more causal length, and covers many likes at once. A like counts only if its length is above all floors that
//! cover it. Otherwise the like is *void*: its entry is dropped, and is ignored when a lagging node, a delayed request or an
//! old backup brings the entry again.
//!
//! The lengths are divided into [generations](crate::algebra::generation). A deletion ends a generation, and a reopening
//! begins the next one. Within a generation, a length has a *position*, which likes, unlikes and clears raise. Until
//! the first reopening, the position is simply the length. There are three changes of a floor:
//!
//! | change | the floor moves | the new floor modulo 4 |
//! |---|---|---|
//! | clear | above the clock and above all likes that the node knows, within the present generation | 0 |
//! | delete | to the end of the generation | 2 |
//! | reopen | to the start of the next generation | 0 |
//!
//! A floor is even, and so reads as "not liked". The next like after a clear or a reopening gets the floor plus 1.
//!
//! The floor of a deleted post or user is called *closed*, and is recognized by its remainder of 2. So the change that
//! deletes is [`FloorChange::Close`]. The deletion of a user is also called an *erasure*.
//!
//! # A deletion and a late like
//!
//! Node A deletes a post, and node B takes a like of that post before B hears of the deletion. The like has a length in the
//! same generation, and no like can reach the end of a generation. So the like is void, in either order of arrival:
//!
//! - A has the floor first. When the like arrives, [`Floors::keeps`] rejects the like (`state/merging.rs`).
//! - B has the like first. When the floor arrives, B drops all entries under the floor (`state/deletion.rs`, or
//!   `state/erasure.rs` for the floor of a user). From then on, B refuses the writes of its clients as [`Deleted`].
//!
//! No clock takes part in this. A reopening does not bring the like back, because a reopening raises the floor further.
//!
//! There is one exception. After 63 reopenings, a post or a user has no further generation, and its deletions follow
//! the clock as clears do: see [`Rule::Clock`].
//!
//! # Clears and clocks
//!
//! A clear uses the time as a length: it raises the floor at least to the node's clock, in microseconds since 1970.
//! That is how a clear covers likes that the clearing node has not seen. The first clear of a post covers all older
//! likes, because their lengths are small. New likes then count on from that floor, so their lengths are just above the
//! time of the first clear. Whether a second clear covers them depends on the clocks:
//!
//! - A node whose clock is a minute fast clears, and another node clears half a minute later. The second floor is then
//!   lower than a like from between the two clears. That like survives if the second node had not received it.
//! - Two sides of a partition clear, at 12:00 and at 12:05. New likes on the first side stay just above 12:00. When the
//!   partition ends, the floor of 12:05 covers all of them, even those that were given after 12:05.

use crate::algebra::generation::{
    CLOCK_MAX, END, LAST_GENERATION, LIKE_MAX, LengthParts, POSITIONS_PER_STEP,
};
use crate::algebra::id::{Kind, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::mistake;

/// An erasure by [`Rule::Clock`] covers likes of nodes whose clocks are up to a minute ahead, in microseconds.
const CLOCKS_AHEAD: u64 = 60_000_000;

/// How far the user's own clicks can be ahead of a write, in versions. *Version* is the API's word for a length.
///
/// If a client finds a version that is further ahead, it concludes that there was a clear or a deletion.
///
/// Released client packages rely on this number.
pub const CLICKS_AHEAD_MAX: u64 = 100;

/// A clear raises the versions that it covers by at least this much, whatever the clock shows.
///
/// So a client can tell a clear from clicks. A larger minimum would let many clears in a row move the floor ahead of
/// the clock.
const CLEAR_RISE_MIN: u64 = CLICKS_AHEAD_MAX + 4;

/// [`CLEAR_RISE_MIN`] in positions, for a post or a user that was reopened.
///
/// After a reopening, the position must rise by [`POSITIONS_PER_STEP`] to raise the length by 1.
pub(crate) const CLEAR_RISE_MIN_REOPENED: u64 = CLEAR_RISE_MIN * POSITIONS_PER_STEP;

/// Names a floor by the likes that it covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Floor<'a> {
    /// The likes of a post, of all kinds.
    Post(PostId<'a>),
    /// The likes of a post that are of one kind, or of one [group](crate::algebra::exclusive).
    Kind(PostId<'a>, Kind<'a>),
    /// The likes of a user. This is how a request names the floor. It is never stored in this form.
    User(UserId<'a>),
    /// The likes of the user with this pseudonym. The id is only present on the way to peers, to save them a search.
    Pseudonym(PseudonymText<'a>, Option<UserId<'a>>),
}

/// The pseudonym that the floor of a user has in place of the user's id. The floor stays after an erasure, and the id
/// must not.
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
    /// The floor of its kind or its group on that post.
    pub kind: CausalLength,
    /// The floor of its user.
    pub user: CausalLength,
}

/// Whether the post or the user of a like is deleted. In both cases the like is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deleted {
    /// The post.
    Post,
    /// The user.
    User,
}

impl Floors {
    /// Whether these floors keep an entry with this length. Such an entry *counts*. Every other entry is void, and is
    /// dropped.
    ///
    /// An entry of a later generation proves that its post or its user was reopened, even if these floors don't show
    /// that yet. The entry is then judged as if the reopening had arrived. So the result does not depend on the order
    /// in which floors and entries arrive.
    #[must_use]
    #[inline]
    pub fn keeps(self, length: CausalLength) -> bool {
        // The usual case: the entry is in generation 0, and below its end. Every deletion and every reopening is a
        // larger number, so the numbers can be compared as they are.
        if !length.is_past_first_generation() {
            return length > self.highest();
        }
        let parts = length.parts();
        let post = self.post.max(parts.start_of_post());
        let user = self.user.max(parts.start_of_user());
        // Only a deletion may be beyond `LIKE_MAX`. An entry there could beat a deletion, so it never counts.
        parts.position <= LIKE_MAX && length > Self { post, user, ..self }.length()
    }

    /// Combines the three floors into one. The result is the length of a like that has no entry, and the next like gets
    /// this length plus 1.
    ///
    /// Until a deletion, this is the highest of the three floors. After one, it is put together from
    /// [three parts](crate::algebra::generation): the generation of the post's floor, the generation of the user's
    /// floor, and the highest position of the floors.
    ///
    /// The highest floor alone would be wrong after a reopening. The floor of a reopened post is a larger number than any floor of
    /// a user, and would hide that the user is deleted.
    #[must_use]
    #[inline]
    pub fn length(self) -> CausalLength {
        if !self.highest().is_past_first_generation()
            || mistake!("the floor of a like is the highest floor")
        {
            return self.highest();
        }
        let post = self.post.max(self.kind).parts();
        let user = self.user.parts();
        let position = post.position.max(user.position);
        let combined = LengthParts {
            post_generation: post.post_generation,
            user_generation: user.user_generation,
            position,
        };
        // For floors that a node has made, `combined` is never below the highest floor. The maximum guards against
        // other input.
        combined.floor().max(self.highest())
    }

    #[inline]
    fn highest(self) -> CausalLength {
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

/// A change of the floor of a post or a user. The floor of a single kind can only be cleared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FloorChange {
    /// Removes all likes. New likes are accepted at once.
    Clear,
    /// Deletes the post or erases the user: removes all likes, and refuses new ones. The floor is then *closed*.
    Close,
    /// Reopens a deleted post or an erased user, so that new likes are accepted again.
    Open,
}

/// How deletions and reopenings move a floor.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rule {
    /// A deletion ends a generation, and a reopening begins the next one.
    #[default]
    Generations,
    /// A deletion raises the floor as a clear does, and adds 2 to close it. A reopening adds 2 more.
    ///
    /// Such a deletion loses against a later clear on a node that has not heard of the deletion. This is the rule of
    /// the [last generation](LAST_GENERATION), and of the deletions that were stored in format 2.
    Clock,
}

/// What a node knows when it changes a floor.
#[derive(Clone, Copy, Default)]
pub(crate) struct Known {
    /// The floor of the post or the user before the change. It tells the generation, and whether the post or the user
    /// is deleted.
    ///
    /// A kind shares both with its post. So the clear of one kind also has the floor of the post here.
    pub(crate) present: CausalLength,
    /// The highest position of the likes and floors that are to be covered.
    pub(crate) position: u64,
}

/// How far to raise a floor.
#[derive(Clone, Copy)]
pub(crate) enum FloorTarget {
    /// To this length, which a peer or a file has brought as an entry.
    Length(CausalLength),
    /// As a client asks for, at this time in microseconds since 1970.
    Change(FloorChange, u64, Rule),
}

impl FloorTarget {
    /// The next length of a floor, or `None` if nothing is to be done. `known` is only called for a change.
    pub(crate) fn length(
        self,
        floor: Floor<'_>,
        known: impl FnOnce() -> Known,
    ) -> Option<CausalLength> {
        match self {
            Self::Length(length) => Some(length),
            Self::Change(change, now, rule) => change.target(floor, known(), now, rule),
        }
    }
}

impl FloorChange {
    /// The length to which this change raises a floor, or `None` if the change has nothing to do.
    ///
    /// Only the node that gets the request runs this. The result travels as an entry, which all other nodes merge by taking the
    /// maximum. So the result must be above every like that the change is meant to remove, even one that this node has not seen.
    fn target(self, floor: Floor<'_>, known: Known, now: u64, rule: Rule) -> Option<CausalLength> {
        mistake!("a deletion is a floor at the clock" => let rule = Rule::Clock);
        let present = known.present.parts();
        let is_of_user = floor.post().is_none();
        // No generation follows the last one, so a deletion at its end could never be reopened.
        let can_end_generation = rule == Rule::Generations
            && present.post_generation.max(present.user_generation) < LAST_GENERATION;
        let highest_known = present.position.max(known.position);
        let clear_rise = if known.present.is_past_first_generation() {
            CLEAR_RISE_MIN_REOPENED
        } else {
            CLEAR_RISE_MIN
        };
        // The next multiple of 4, and so the next floor that is not closed, above the clock and above the known likes.
        // The clock covers the likes that this node has not seen. The known likes matter too, because an earlier clear
        // by a faster clock may have lifted them above this clock.
        let floor_above = |clock: u64, rise: u64| {
            let highest = clock.min(CLOCK_MAX).max(highest_known + rise);
            let next_multiple_of_4 = highest / 4 * 4 + 4;
            LengthParts { position: next_multiple_of_4.min(LIKE_MAX), ..present }.floor()
        };
        match (self, is_closed(known.present)) {
            // A clear must not reopen what is deleted, and what is open needs no reopening.
            //
            // A node that has missed a reopening still sees a deleted post, and so ignores a clear. A deletion on that node only
            // ends the old generation again. In both cases the reopening wins when it arrives.
            (Self::Clear, true) | (Self::Open, false) => None,
            (Self::Clear, false) if rule == Rule::Clock => Some(floor_above(now, 0)),
            (Self::Clear, false) => Some(floor_above(now, clear_rise)),
            // One kind of a post can be cleared, but not deleted or reopened.
            _ if matches!(floor, Floor::Kind(..)) => None,

            // The usual deletion. No like and no clear of this generation can pass `LIKE_MAX`, and `END` is above `LIKE_MAX`. So the
            // deletion needs neither the clock nor the known likes to beat all of them.
            (Self::Close, _) if can_end_generation => {
                Some(LengthParts { position: END, ..present }.floor())
            }
            // The usual reopening. The next generation begins above the end of this one, so the old likes stay void.
            (Self::Open, true) if can_end_generation => {
                let post_generation = present.post_generation + 1;
                let user_generation = present.user_generation + 1;
                let next = LengthParts { post_generation, user_generation, position: 0 };
                Some(if is_of_user { next.start_of_user() } else { next.start_of_post() })
            }

            // The other arms follow `Rule::Clock`, where adding 2 turns an open floor into a closed one, and back. A like can beat
            // such a deletion. Deleting again removes that like, and does nothing if there is none.
            (Self::Close, true) if known.position <= present.position => None,
            (Self::Close, _) => {
                let clock = if is_of_user { now.saturating_add(CLOCKS_AHEAD) } else { now };
                CausalLength::new(floor_above(clock, 0).value() + 2)
            }
            (Self::Open, true) => CausalLength::new(known.present.value() + 2),
        }
    }
}

/// Whether a post or a user with this floor is deleted.
#[must_use]
pub const fn is_closed(floor: CausalLength) -> bool {
    floor.value() % 4 == 2
}

/// Whether a deletion or a reopening has made this floor of a post or a user. Otherwise a clear has made it.
#[must_use]
pub const fn is_deletion_or_reopening(floor: CausalLength) -> bool {
    is_closed(floor) || (floor.is_past_first_generation() && floor.parts().position == 0)
}

#[cfg(test)]
mod tests {
    use super::{FloorChange::*, *};

    #[test]
    fn a_clear_is_further_ahead_than_clicks_whatever_the_clock_shows() {
        let post = Floor::Post(PostId::new("p").unwrap());
        let now = 1_800_000_000_000_000;
        for post_generation in [0, 1, LAST_GENERATION] {
            let first = LengthParts { post_generation, user_generation: 0, position: now }.floor();
            let liked = CausalLength::new(first.value() + 1).unwrap();
            let known = Known { present: first, position: liked.parts().position };
            for clock in [now - 120_000_000, now, now + 50] {
                let second = Clear.target(post, known, clock, Rule::Generations).unwrap();
                assert!(
                    second.value() > liked.value() + CLICKS_AHEAD_MAX,
                    "{post_generation} {clock}"
                );
            }
        }
    }

    #[test]
    fn the_rule_of_the_clock_makes_the_floors_of_release_0_2() {
        let target = |change: FloorChange, floor, present, position, now| {
            let known = Known { present: CausalLength::new(present).unwrap(), position };
            change.target(floor, known, now, Rule::Clock).map(CausalLength::value)
        };
        let post = Floor::Post(PostId::new("p").unwrap());
        let user = Floor::User(UserId::new("ann").unwrap());
        assert_eq!(target(Clear, post, 0, 7, 1_000), Some(1_004));
        assert_eq!(target(Close, post, 0, 7, 1_000), Some(1_006));
        assert_eq!(target(Close, user, 0, 7, 1_000), Some(60_001_006));
        // A clock that is behind does not matter.
        assert_eq!(target(Close, post, 1_004, 1_009, 5), Some(1_014));
        assert_eq!(target(Open, post, 1_014, 0, 5), Some(1_016));
        // Repeated requests change nothing.
        assert_eq!(target(Close, post, 1_014, 1_014, 5_000), None);
        assert_eq!(target(Clear, post, 1_014, 1_014, 5_000), None);
        assert_eq!(target(Open, post, 1_016, 1_016, 5_000), None);
    }
}
