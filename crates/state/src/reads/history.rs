//! How many likes a post got when, for a plot.

use std::ops::RangeInclusive;

use crate::algebra::id::{Kind, PostId};
use crate::algebra::value::Time;
use crate::state::State;

impl State {
    /// The likes of a post by when they were given: one count for each `step` seconds of the `window`. Likes that were
    /// removed don't count, and neither do those whose time is unknown. O(likes of the post), at a few nanoseconds each.
    #[must_use]
    pub fn history(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        window: RangeInclusive<u32>,
        step: u32,
        steps: usize,
    ) -> Vec<u64> {
        let mut counts = vec![0; steps];
        let (key, slot) = self.key(post, kind);
        if let Some(likers) = self.slots[slot].read().likers(&key, &self.codec) {
            likers.for_each_time(|time| {
                let time = time.map(Time::seconds).filter(|time| window.contains(time));
                let since = time.map(|time| time - window.start());
                let count = since.and_then(|since| counts.get_mut((since / step.max(1)) as usize));
                count.into_iter().for_each(|count| *count += 1);
            });
        }
        counts
    }
}
