//! The changes that wait for peers without a link.
//!
//! A peer that restarts misses changes in nearly all slots, and repair would hash the whole state to find them. So the
//! entries of an outbox outlive its link as a *backlog*, with which the next link to the same node begins.
//!
//! A backlog only saves work. It may be dropped at any time, and never shows that a peer lacks nothing else.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::state::entry_ref::EntryRef;

use crate::cluster::member::NodeId;
use crate::limits::{BACKLOG_TIME, BACKLOGS_MAX};

/// The backlogs of a node.
pub(crate) struct Backlogs {
    backlogs: BTreeMap<Recipient, Backlog>,
    /// The most entries of all backlogs together.
    entries_max: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Recipient {
    /// Each peer without a backlog of its own. After a restart, clients may write before the first link opens.
    Any,
    Peer(NodeId),
}

struct Backlog {
    entries: Vec<EntryRef>,
    expires: Duration,
}

impl Backlogs {
    /// A node that has restarted collects its changes for all peers, until [`Self::end_restart`].
    pub(crate) fn new(entries_max: usize, has_restarted: bool) -> Self {
        let mut backlogs = BTreeMap::new();
        if has_restarted {
            let backlog = Backlog { entries: Vec::new(), expires: Duration::MAX };
            backlogs.insert(Recipient::Any, backlog);
        }
        Self { backlogs, entries_max }
    }

    pub(crate) fn end_restart(&mut self) {
        self.backlogs.remove(&Recipient::Any);
    }

    /// Begins the backlog of a peer with the entries that the peer has not acknowledged.
    pub(crate) fn begin(&mut self, node: NodeId, entries: Vec<EntryRef>, now: Duration) {
        let backlog = Backlog { entries, expires: now + BACKLOG_TIME };
        self.backlogs.insert(Recipient::Peer(node), backlog);
        self.enforce_bounds();
    }

    /// Adds a change to each backlog.
    #[inline]
    pub(crate) fn push(&mut self, entry: EntryRef) {
        if !self.backlogs.is_empty() {
            self.backlogs.values_mut().for_each(|backlog| backlog.entries.push(entry));
            self.enforce_bounds();
        }
    }

    /// The entries with which a new link to a peer begins.
    pub(crate) fn take(&mut self, node: NodeId) -> Vec<EntryRef> {
        if let Some(backlog) = self.backlogs.remove(&Recipient::Peer(node)) {
            return backlog.entries;
        }
        let for_all = self.backlogs.get(&Recipient::Any);
        for_all.map(|backlog| backlog.entries.clone()).unwrap_or_default()
    }

    /// Drops the backlogs of peers that have been absent for too long.
    #[inline]
    pub(crate) fn expire(&mut self, now: Duration) {
        if !self.backlogs.is_empty() {
            self.backlogs.retain(|_, backlog| now < backlog.expires);
        }
    }

    /// Drops the longest backlog, or the oldest of equally long ones, until the others fit.
    fn enforce_bounds(&mut self) {
        while self.backlogs.len() > BACKLOGS_MAX || self.entries() > self.entries_max {
            let backlogs = self.backlogs.iter();
            let longest = backlogs
                .min_by_key(|(_, backlog)| (Reverse(backlog.entries.len()), backlog.expires));
            let (&recipient, _) = longest.expect("only backlogs exceed a bound");
            self.backlogs.remove(&recipient);
        }
    }

    fn entries(&self) -> usize {
        self.backlogs.values().map(|backlog| backlog.entries.len()).sum()
    }
}
