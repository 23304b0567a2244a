//! How far this node has come in a long repair, for its operator. Nothing else depends on it.
//!
//! Sketches and bulk transfers both go through the slots in ascending order, and the slots are about equally large. So
//! the number of a slot tells how much is done.

use std::time::Duration;

use likewise_state::slot::SLOTS;

use super::Peers;
use crate::cluster::health::{CatchUp, Health};
use crate::cluster::member::LinkId;

/// A pass that has not advanced for so long is over. One batch of a sketch takes about a tenth of a second.
const PASS_OVER_AFTER: Duration = Duration::from_secs(2);

/// The pass over the slots that is shown.
#[derive(Clone, Copy)]
pub(super) struct Pass {
    link: LinkId,
    catch_up: CatchUp,
    advanced_at: Duration,
}

impl Peers {
    /// A sketch or a bulk transfer on a link has reached a slot.
    pub(crate) fn reached_slot(
        &mut self,
        link: LinkId,
        slot: usize,
        is_copying: bool,
        now: Duration,
    ) {
        // The figure must not jump between two passes that run at once. Copying takes longer, so it goes first.
        let is_shown = self.open_pass(now).is_none_or(|shown| {
            let has_same_activity = shown.catch_up.is_copying == is_copying;
            if has_same_activity { shown.link == link } else { is_copying }
        });
        if is_shown && self.is_same_shard(link) {
            let catch_up = CatchUp { is_copying, percent: (100 * slot / SLOTS) as u8 };
            self.pass = Some(Pass { link, catch_up, advanced_at: now });
        }
    }

    fn open_pass(&self, now: Duration) -> Option<Pass> {
        self.pass.filter(|pass| now < pass.advanced_at + PASS_OVER_AFTER)
    }

    /// How far this node is. A node that is current repairs too, but nothing waits for that.
    pub(super) fn catch_up(&self, now: Duration) -> Option<CatchUp> {
        let pass = self.open_pass(now).filter(|_| self.readiness.health() != Health::Current)?;
        Some(pass.catch_up)
    }
}
