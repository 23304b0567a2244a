//! The sorts of floors that a state has had.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::algebra::generation::CLOCK_MAX;
use crate::algebra::length::CausalLength;
use crate::state::State;

#[derive(Default)]
pub(crate) struct SeenFloors {
    any: AtomicBool,
    far_future: AtomicBool,
}

impl SeenFloors {
    pub(crate) fn add(&self, floor: CausalLength) {
        self.any.store(true, Ordering::Relaxed);
        if !floor.is_past_first_generation() && floor.value() > CLOCK_MAX {
            self.far_future.store(true, Ordering::Relaxed);
        }
    }
}

impl State {
    /// Whether any post or user was ever cleared or deleted.
    #[must_use]
    pub fn has_floors(&self) -> bool {
        self.seen_floors.any.load(Ordering::Relaxed)
    }

    /// Whether a floor was made by a clock that showed the year 2103 or later.
    ///
    /// Only lengths from the year 2112 on are renumbered. The warning begins earlier, to leave a margin.
    #[must_use]
    pub fn has_far_future_floors(&self) -> bool {
        self.seen_floors.far_future.load(Ordering::Relaxed)
    }
}
