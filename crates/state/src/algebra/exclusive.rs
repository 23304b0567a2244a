//! Exclusive kinds: a choice such as `vote:up` excludes the other choices of its group, `vote:`.
//!
//! A node keeps one entry for each post, group and user. Lengths 1 and 2 form *round* 1, lengths 3 and 4 round 2, and so
//! on. A merge keeps the entry with the greatest (round, kind, length):
//!
//! ```text
//! down 1 < down 2 < up 1 < up 2 < down 3 < down 4 < up 3 ...
//! ```
//!
//! Each other choice has its last length in this order, up to the entry. That length is even, so at most one choice is liked.
//! An entry wins exactly if it is above the length of its own kind, so choices are written and merged like any other like.
//! Floors are even too, and so they cover whole rounds: a loser can't outlive the entry that beat it.
//!
//! The name decides within a round even if the user has removed that choice: `up 2` beats `down 1`. So a user who votes
//! down on one side of a partition, and votes up and takes that back on the other side, ends without a vote.
//!
//! Groups follow from names and not from settings, because nodes that disagreed on a group would drop different entries.

use std::cmp::Ordering;

use crate::algebra::id::Kind;
use crate::algebra::length::CausalLength;
use crate::algebra::value::Value;
use crate::mistake;

/// The place of an entry among those of its post, group and user. A merge keeps the entry with the greatest rank.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank<'a> {
    /// The round of the entry. The fields are compared in the order in which they stand here.
    pub round: u64,
    kind: &'a str,
    length: u64,
}

/// The rank of an entry with this kind and length.
#[must_use]
pub const fn rank(kind: &str, length: u64) -> Rank<'_> {
    Rank { round: length.div_ceil(2), kind, length }
}

/// The value of `kind` for a user whose entry in the group is `entry`, of the kind `chosen`.
///
/// The name of the group comes before its choices. So the group has the end of the round, from which any choice wins.
#[must_use]
pub fn value(kind: Kind<'_>, chosen: Kind<'_>, entry: Value) -> Value {
    let round_end = entry.length().value().next_multiple_of(2);
    let length = match kind.cmp(&chosen) {
        Ordering::Equal => return entry,
        Ordering::Greater if !mistake!("the choice that arrives first wins") => {
            round_end.saturating_sub(2)
        }
        _ => round_end,
    };
    // No entry that counts is in the last round, whose end is not a length.
    CausalLength::new(length).unwrap_or_default().into()
}
