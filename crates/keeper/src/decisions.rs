//! Decides whether a node may serve, merge or write. Each decision is a function of plain facts, and reads no clock and no
//! file. Another thread can change some of these facts, so the caller reads each fact once for each decision.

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
}

impl LockFacts {
    /// Whether the node has all that the pieces of the lock's owners have.
    pub(crate) const fn is_proven(self) -> bool {
        (self.has_owned_history && self.is_own_process) || self.passes_proof
    }

    /// Whether the lock is that of another process, which is not known to have ended.
    pub(crate) const fn may_be_running(self) -> bool {
        // An empty folder can get the identity of a removed one, and must wait like any other.
        let is_predecessor = self.is_own_folder && self.is_proven();
        self.is_held && !self.is_own_process && !is_predecessor
    }

    /// Whether another node has had the lock and has written pieces, while this one was cut off or stood still.
    pub(crate) const fn was_replaced(self) -> bool {
        self.has_owned_history && !self.is_proven()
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

/// What the latest history of a target has to do with this node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct HistoryFacts {
    /// The target has a piece.
    pub(crate) exists: bool,
    /// The history has a restore point.
    pub(crate) is_complete: bool,
    /// The file `writer` says that the target has had a restore point.
    pub(crate) was_complete: bool,
    /// This node has written the history, or has continued it.
    pub(crate) is_own: bool,
    /// Another node has continued the history while this one was running.
    pub(crate) is_refused: bool,
}

/// Which history a node writes, or why the node writes none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Claim {
    Begin,
    Continue,
    Emptied,
    Foreign,
    Rival,
}

impl HistoryFacts {
    pub(crate) fn claim(self, has_own_likes: bool) -> Claim {
        assert!(self.exists || !self.is_complete, "a restore point is a piece");
        if !has_own_likes && self.was_complete && !self.is_complete {
            Claim::Emptied
        } else if !self.exists {
            Claim::Begin
        } else if !has_own_likes {
            // An empty node can't know its site, and replaces the node that has written the history.
            Claim::Continue
        } else if !self.is_own {
            Claim::Foreign
        } else if self.is_refused {
            Claim::Rival
        } else {
            Claim::Continue
        }
    }
}

#[cfg(test)]
mod tests;
