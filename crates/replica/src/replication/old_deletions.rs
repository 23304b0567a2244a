//! Converts the deletions of release 0.2.0, which come from old data folders and backups.
//!
//! Such an *old deletion* depends on clocks, so a like can survive it. Each node repeats the old deletions by today's
//! rule, which [ends a generation](likewise_state::generation). The node does so only while all members are in sync. Any
//! earlier, the node might lack the reopening of a deleted post, and the repeated deletion would override that reopening.
//!
//! A reopening can still be overridden in two cases. In the first, only an unreachable node has the reopening, and the
//! other nodes don't wait for that node, because the old data folders list no members. In the second, the operator restores
//! a backup with the deletion before the backup with the reopening.

use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::slot::SLOTS;

use crate::limits::{REPEAT_DELETIONS_AFTER, REPEAT_DELETIONS_INTERVAL, REPEAT_DELETIONS_MAX};
use crate::replication::peers::Peers;
use crate::replication::runtime::Runtime;

/// The progress of the conversion at one node.
#[derive(Default)]
pub(crate) struct OldDeletions {
    /// False while a node with seeds has not met its cluster, and so can't tell whether all members are in sync.
    knows_members: bool,
    /// How many old deletions the state had seen when the last pass began.
    seen: u64,
    pass: Option<Pass>,
}

/// A pass over all slots that repeats old deletions.
#[derive(Clone, Copy, Default)]
struct Pass {
    /// When the next step is due.
    due: Duration,
    /// Whether all members were in sync at the last step too.
    was_in_sync: bool,
    /// The slot at which the next step begins.
    slot: usize,
}

impl OldDeletions {
    /// The membership has reported the members, which `peers` now has.
    pub(crate) fn members_changed(&mut self, peers: &Peers, runtime: &Runtime) {
        let runs_alone = !self.knows_members && peers.members.is_empty();
        if runs_alone && runtime.state.old_deletions_seen() > 0 {
            // No other node can have a reopening, so the pass begins at once.
            self.seen = runtime.state.old_deletions_seen();
            self.pass = Some(Pass { was_in_sync: true, ..Pass::default() });
        }
        self.knows_members = true;
    }

    /// The entries that repeat some old deletions, if it is time for them. `has_room` tells whether the next batch can
    /// take them.
    #[inline]
    pub(crate) fn poll(
        &mut self,
        peers: &Peers,
        has_room: impl FnOnce() -> bool,
        runtime: &Runtime,
    ) -> Option<Delta> {
        if self.seen != runtime.state.old_deletions_seen() {
            // More old deletions have arrived, for example from a restore. Their reopenings may still be on the way.
            self.seen = runtime.state.old_deletions_seen();
            self.pass = Some(Pass { due: runtime.now + REPEAT_DELETIONS_AFTER, ..Pass::default() });
        }
        let pass = self.pass.take_if(|pass| pass.due <= runtime.now)?;
        self.step(pass, peers, has_room(), runtime)
    }

    #[cold]
    fn step(
        &mut self,
        pass: Pass,
        peers: &Peers,
        has_room: bool,
        runtime: &Runtime,
    ) -> Option<Delta> {
        let is_in_sync = self.is_in_sync(peers, runtime);
        if !is_in_sync || !pass.was_in_sync || !has_room {
            let due = runtime.now + REPEAT_DELETIONS_AFTER;
            self.pass = Some(Pass { due, was_in_sync: is_in_sync, ..pass });
            return None;
        }
        let mut entries = Delta::default();
        for slot in pass.slot..SLOTS {
            runtime.state.repeat_old_deletions(slot, &mut entries, REPEAT_DELETIONS_MAX);
            if entries.len() == REPEAT_DELETIONS_MAX {
                self.pass =
                    Some(Pass { due: runtime.now + REPEAT_DELETIONS_INTERVAL, slot, ..pass });
                break;
            }
        }
        Some(entries)
    }

    /// Whether this node has what all members have.
    fn is_in_sync(&self, peers: &Peers, runtime: &Runtime) -> bool {
        let mut in_sync = peers.statuses(runtime);
        in_sync.retain(|peer| peer.outgoing && !peer.repair_pending && peer.in_sync != Some(false));
        let in_sync = Vec::from_iter(in_sync.iter().map(|status| status.peer.node));
        self.knows_members
            && peers.readiness.has_caught_up()
            && !peers.readiness.is_stalled()
            && peers.members.iter().all(|node| in_sync.contains(node))
    }

    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        self.pass.map(|pass| pass.due)
    }
}
