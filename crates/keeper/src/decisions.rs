//! Decides whether a node may serve, merge or write. Each decision is a function of plain facts, and reads no clock and no
//! file. Another thread can change some of these facts, so the caller reads each fact once for each decision.

use jiff::civil::Date;
use likewise_archive::writer::Record;

use crate::settings::SILENT_POLLS;

/// After so many changes of a lock, its owner is known to run. One change can be the last write of a process that has died.
const SIGNS_OF_LIFE_MIN: u32 = 2;

/// What the file `writer` has to do with this process. All facts are false if there is no such file.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LockFacts {
    /// The file says that its writer has not released the lock.
    pub(crate) is_held: bool,
    /// This process has written the file.
    pub(crate) is_own_process: bool,
    /// The writer of the file has had this node's data folder, on this running system.
    pub(crate) is_own_folder: bool,
    /// This process has had the lock of the history that the file names.
    pub(crate) has_owned_history: bool,
    /// The journal of this node has the records of the file's proof.
    pub(crate) passes_proof: bool,
    /// This process has found a later write of its own, so its machine may have gone back to a snapshot with memory. The
    /// journal then reuses the numbers of lost records.
    pub(crate) may_have_gone_back: bool,
}

/// What a node that serves does if it lacks something of the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AfterLack {
    /// The node has gone back to a snapshot, or a separate follower has written after it.
    Refill,
    /// Another node has continued the history while this one was cut off or stood still.
    KeepOut,
}

/// What a node does before it tries again to take a lock that it could not write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AfterFailedWrite {
    Nothing,
    /// The owner may have been silent only because its writes fail too.
    WatchAgain,
    /// The target may be full.
    DeleteExpired,
}

impl LockFacts {
    /// Whether the node has all that the pieces of the lock's owners have.
    pub(crate) const fn is_proven(self) -> bool {
        let is_owner = self.has_owned_history && self.is_own_process;
        (is_owner || self.passes_proof) && !self.may_have_gone_back
    }

    /// Whether the lock is that of another process, which is not known to have ended.
    pub(crate) const fn may_be_running(self) -> bool {
        // An empty folder can get the identity of a removed one, and must wait like any other.
        let is_predecessor = self.is_own_folder && self.is_proven();
        self.is_held && !self.is_own_process && !is_predecessor
    }

    pub(crate) const fn after_lack(self) -> AfterLack {
        if self.has_owned_history && !self.is_own_process && !self.is_proven() {
            AfterLack::KeepOut
        } else {
            AfterLack::Refill
        }
    }

    /// Whether another process has the lock that this one had, and no peer saves the changes of this node. If such a node must
    /// keep out, it ends: it can't know whether its disk outlasts the process.
    pub(crate) const fn is_replaced(self, has_peers: bool) -> bool {
        self.has_owned_history && !self.is_own_process && !has_peers
    }

    pub(crate) const fn after_failed_write(self, has_own_likes: bool) -> AfterFailedWrite {
        if self.may_be_running() && !has_own_likes {
            AfterFailedWrite::WatchAgain
        } else if self.is_proven() && !self.may_be_running() {
            AfterFailedWrite::DeleteExpired
        } else {
            AfterFailedWrite::Nothing
        }
    }
}

/// Whether an owner still has its lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Holding {
    Held,
    /// The file is gone, or is that of another process.
    Lost,
    /// The file has a write of this process that the process does not remember.
    GoneBack,
}

/// Compares the owner's last write with the file that the owner has found.
pub(crate) fn holding(written: &Record, found: Option<&Record>) -> Holding {
    let Some(found) = found else { return Holding::Lost };
    if found.process != written.process || found.history != written.history {
        Holding::Lost
    } else if found.beat > written.beat {
        Holding::GoneBack
    } else {
        // A lower beat is that of a write that has failed or has arrived late.
        Holding::Held
    }
}

/// What the reads of another process's lock have shown so far.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Watch {
    /// The reads in a row that have found the lock unchanged.
    silent_polls: u32,
    /// The reads that have found a change.
    signs_of_life: u32,
}

/// What a node does about the lock that it watches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Waiting {
    /// No other process has the lock.
    Over,
    /// The node does not know yet whether the other process runs.
    Checking,
    /// The other process runs, and this empty node will replace it.
    UntilItStops,
    /// The other process runs, and this node has likes of its own.
    KeepOut,
}

impl Watch {
    pub(crate) fn count_poll(&mut self, has_changed: bool) {
        assert!(self.silent_polls < SILENT_POLLS, "a silent lock is not polled again");
        if has_changed {
            self.silent_polls = 0;
            self.signs_of_life = self.signs_of_life.saturating_add(1);
        } else {
            self.silent_polls += 1;
        }
    }

    /// The reads that must still find the lock unchanged.
    pub(crate) const fn polls_left(self) -> u32 {
        SILENT_POLLS - self.silent_polls
    }

    pub(crate) const fn decide(self, lock: LockFacts, has_own_likes: bool) -> Waiting {
        if !lock.may_be_running() || self.polls_left() == 0 {
            Waiting::Over
        } else if self.signs_of_life < SIGNS_OF_LIFE_MIN {
            Waiting::Checking
        } else if has_own_likes {
            Waiting::KeepOut
        } else {
            Waiting::UntilItStops
        }
    }
}

/// Whether `--backup-claim` counts today. The setting expires, so that it does no harm if it stays in the settings.
pub(crate) fn is_claimed(claim: Option<Date>, today: Date) -> bool {
    claim.is_some_and(|day| day == today || day.tomorrow().is_ok_and(|next| next == today))
}

/// Whether the target is meant for the site of this node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SiteFacts {
    /// The target has the file `writer`, from `likewise init` or from a node.
    pub(crate) has_writer: bool,
    /// That file has the fingerprints of tokens, and this node has none of those tokens.
    pub(crate) has_other_tokens: bool,
    /// The data folder of this node has continued the history that the file names.
    pub(crate) was_continued: bool,
    /// See [`is_claimed`].
    pub(crate) is_claimed: bool,
}

impl SiteFacts {
    pub(crate) const fn is_of_other_site(self) -> bool {
        self.has_other_tokens && !self.was_continued && !self.is_claimed
    }

    /// Only an empty node must wait. The likes of any other node tell whether the history is its own.
    pub(crate) const fn must_wait(self, has_own_likes: bool) -> bool {
        self.is_of_other_site() && !has_own_likes
    }
}

/// What the latest history of a target has to do with this node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct HistoryFacts {
    /// The target has a piece.
    pub(crate) exists: bool,
    /// The history has a restore point.
    pub(crate) is_complete: bool,
    /// The file `writer` says that the target has had a restore point.
    pub(crate) was_complete: bool,
    /// The file `writer` names a restore point that the target lacks, and the lock is released. The copy of a target whose
    /// owner runs often lacks that point.
    pub(crate) lacks_last_point: bool,
    /// This node has written the history, or has continued it.
    pub(crate) is_own: bool,
    /// Another node has continued the history while this one was running.
    pub(crate) is_refused: bool,
    /// The target has no piece, but a folder directly below it has a backup.
    pub(crate) has_backup_below: bool,
    /// The journal of this node has lost its end, which only a whole history replaces.
    pub(crate) node_lacks_end: bool,
    pub(crate) site: SiteFacts,
}

/// Which history a node writes, or why the node writes none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Claim {
    Begin,
    Continue,
    Emptied,
    MissingPoint,
    Unfinished,
    Foreign,
    Rival,
    TooDeep,
    Unclaimed,
    NoRefill,
}

impl HistoryFacts {
    /// A node that `has_peers` gets from its peers what a gap in the history has lost.
    pub(crate) fn claim(self, has_own_likes: bool, has_peers: bool) -> Claim {
        assert!(self.exists || !self.is_complete, "a restore point is a piece");
        let has_only_the_target = !has_own_likes && !has_peers;
        if self.node_lacks_end && (!self.is_complete || self.lacks_last_point) {
            Claim::NoRefill
        } else if !has_own_likes && self.was_complete && !self.is_complete {
            Claim::Emptied
        } else if has_only_the_target && self.lacks_last_point {
            Claim::MissingPoint
        } else if has_only_the_target && self.exists && !self.is_complete {
            Claim::Unfinished
        } else if !self.exists {
            self.claim_unused(has_own_likes, has_peers)
        } else if !has_own_likes {
            // An empty node of this site replaces the node that has written the history.
            Claim::Continue
        } else if !self.is_own {
            Claim::Foreign
        } else if self.is_refused {
            Claim::Rival
        } else {
            Claim::Continue
        }
    }

    /// An empty node can't tell a first start from a mistyped target, in which it would serve zeros.
    const fn claim_unused(self, has_own_likes: bool, has_peers: bool) -> Claim {
        if self.site.is_of_other_site() {
            Claim::Foreign
        } else if has_own_likes || self.site.is_claimed {
            Claim::Begin
        } else if self.has_backup_below {
            Claim::TooDeep
        } else if has_peers || self.site.has_writer {
            Claim::Begin
        } else {
            Claim::Unclaimed
        }
    }
}

#[cfg(test)]
mod tests;
