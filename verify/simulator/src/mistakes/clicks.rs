//! The planted mistakes that make a plain click lose.

use super::Mistake;
use crate::scenario::Scenario::Clicks;

pub(super) const OF_CLICKS: &[Mistake] = &[
    lost_in(1, "no click is redone"),
    lost_in(1, "an untouched like is confirmed alone"),
    lost_in(12, "a report overlooks a rival"),
    lost_in(19, "an older click is redone"),
    lost_in(4, "a redo beats a later clear"),
    lost_in(281, "nothing is left of a vote that was taken back"),
    lost_in(238, "a click is redone however late"),
    lost_in(115, "a click is redone after its client has gone"),
];

const fn lost_in(seed: u64, name: &'static str) -> Mistake {
    Mistake {
        name,
        run: (Clicks, seed),
        found_by: &["the last click stands", "a majority has met"],
    }
}
