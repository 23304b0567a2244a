//! Tells a member that has no links yet from a member that has lost them.
//!
//! A restarted member has a new incarnation, and gossip often tells that before the first link opens. What has happened to
//! the links of an earlier incarnation says nothing about the new one.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use likewise_replica::cluster::member::NodeId;
use parking_lot::Mutex;

/// What has happened to the links with each member.
#[derive(Default)]
pub(crate) struct LinkHistory(Mutex<BTreeMap<NodeId, Record>>);

#[derive(Default)]
struct Record {
    /// The latest incarnation with which a link has closed, or could not be opened.
    failed_incarnation: Option<u64>,
    /// When the member last took a new incarnation without having been marked down.
    restarted_at: Option<Instant>,
}

impl LinkHistory {
    /// Notes that a link with this incarnation of a member has closed, or could not be opened.
    pub(crate) fn note_failure(&self, node: NodeId, incarnation: u64) {
        let mut records = self.0.lock();
        let record = records.entry(node).or_default();
        record.failed_incarnation = record.failed_incarnation.max(Some(incarnation));
    }

    pub(crate) fn has_failed(&self, node: NodeId, incarnation: u64) -> bool {
        let records = self.0.lock();
        records.get(&node).is_some_and(|record| record.failed_incarnation >= Some(incarnation))
    }

    /// Notes that a member has restarted so quickly that it was never marked down.
    pub(crate) fn note_restart(&self, node: NodeId) {
        self.0.lock().entry(node).or_default().restarted_at = Some(Instant::now());
    }

    /// The time since the last such restart. [`Duration::MAX`] if there was none.
    pub(crate) fn time_since_restart(&self, node: NodeId) -> Duration {
        let restarted_at = self.0.lock().get(&node).and_then(|record| record.restarted_at);
        restarted_at.map_or(Duration::MAX, |at| at.elapsed())
    }

    /// Removes the records of nodes that are no longer members, which bounds the memory.
    pub(crate) fn retain(&self, is_member: impl Fn(NodeId) -> bool) {
        self.0.lock().retain(|&node, _| is_member(node));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_counts_until_the_next_incarnation_of_that_member() {
        let history = LinkHistory::default();
        history.note_failure(NodeId(1), 7);
        // A link of an earlier incarnation may notice its end late.
        history.note_failure(NodeId(1), 6);
        assert!(history.has_failed(NodeId(1), 7));
        assert!(!history.has_failed(NodeId(1), 8));
        assert!(!history.has_failed(NodeId(2), 7));
        history.retain(|node| node != NodeId(1));
        assert!(!history.has_failed(NodeId(1), 7));
    }
}
