//! Decides the kind, the time and the version that a like gets at its new id.
//!
//! **The version of a like rises with each move.** Suppose that a like moves from A to B, and then back at a node that has
//! missed its removal from A:
//!
//! | step | A | B |
//! |---|---|---|
//! | the user likes A | 1 | 0 |
//! | merge A into B | 2 | 3 |
//! | merge B into A, at a node that has 0 or 1 for A | 5 | 4 |
//!
//! If the second merge wrote only the lowest version that means "liked", the 2 would later beat that copy, and neither id
//! would have the like.

use likewise_state::floor::CLICKS_AHEAD_MAX;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::value::Value;

/// The most versions that a copy skips. Clients would take a much larger step for a clear.
const SKIPPED_MAX: u64 = CLICKS_AHEAD_MAX / 2;

/// What an id holds for one kind or group: a like, an unlike, or only the version of a floor.
#[derive(Clone, Copy)]
pub(super) struct Held<'a> {
    pub(super) like: Like<'a>,
    pub(super) value: Value,
}

/// What to write at the new id, which holds `target`, so that the likes in `sources` can be removed from their old ids.
///
/// The version of the result is above that of `target`, even if the new id has the like already.
pub(super) fn merged<'a>(target: Held<'a>, sources: &[Held<'a>]) -> Held<'a> {
    let likes = std::iter::once(&target).chain(sources).filter(|held| held.value.liked());
    let winner = if target.like.kind.or_group().is_group() {
        // Of equal times, the last one wins. So a vote that was switched at the old id beats its own earlier copy.
        likes.max_by_key(|held| held.value.at())
    } else {
        likes.min_by_key(|held| (held.value.at().is_none(), held.value.at()))
    };
    let winner = winner.expect("a move has a source, and each source is a like");
    let versions =
        sources.iter().map(|source| version_above(target.value.length(), source.value.length()));
    let version = versions.max().and_then(CausalLength::new).unwrap_or(CausalLength::MAX);
    // The old ids lose their likes once this copy stands, so the copy must be a like that beats what the new id holds.
    assert!(version.liked(), "a copy is a like");
    assert!(
        version > target.value.length() || version == CausalLength::MAX,
        "a copy raises the version"
    );
    Held {
        like: Like { kind: winner.like.kind, ..target.like },
        value: Value::new(version, winner.value.at()),
    }
}

fn version_above(target: CausalLength, source: CausalLength) -> u64 {
    let above_target = target.value().next_multiple_of(2) + 1;
    let above_removal = source.value() + 2;
    // After a clear, the versions of the two ids count from different floors, and can't be compared.
    if above_target.abs_diff(above_removal) > SKIPPED_MAX {
        above_target + SKIPPED_MAX
    } else {
        above_target.max(above_removal)
    }
}
