//! The update from a release without [lives](likewise_state::life), one node at a time.
//!
//! 1. While a member may be older, deletions and reopenings follow its rule, [`Rule::Clock`].
//! 2. When no member is, they follow [`Rule::Lives`]. After the first one, older nodes are refused: they would misread it.
//! 3. When all members are in sync, each node repeats the old deletions by the new rule. Any earlier, a deletion could
//!    override its own reopening.
//!
//! Older releases can't read most names of kinds either. Such kinds are refused in step 1, and the first one shuts older nodes out.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_state::codec::Format;
use likewise_state::delta::Delta;
use likewise_state::floor::Rule;
use likewise_state::slot::SLOTS;

use crate::cluster::member::NodeId;
use crate::limits::{REPEAT_DELETIONS_AFTER, REPEAT_DELETIONS_INTERVAL, REPEAT_DELETIONS_MAX};
use crate::replication::peers::Peers;

/// What the members understand.
#[derive(Clone, Copy, Default)]
pub(crate) struct Understood {
    /// The oldest format on a link.
    pub(crate) format: Format,
    pub(crate) rule: Rule,
}

/// What a node knows of the releases of the other members.
#[derive(Default)]
pub(crate) struct Update {
    /// Whether the node has run an older release. Then a member counts as older until a link shows that it is not.
    was_older: bool,
    /// `None` while the node has seeds, and has not met a member.
    members: Option<BTreeSet<NodeId>>,
    /// The format of the last link to each member.
    formats: BTreeMap<NodeId, Format>,
    /// The number of old deletions when the last pass began.
    old_deletions: u64,
    pass: Option<Pass>,
}

/// A pass over all slots that repeats old deletions.
#[derive(Clone, Copy, Default)]
struct Pass {
    due: Duration,
    /// Whether all members were updated and in sync at the last step too. By now they have dropped the old rule.
    was_in_sync: bool,
    slot: usize,
}

impl Update {
    pub(crate) fn after_older_release() -> Self {
        Self { was_older: true, ..Self::default() }
    }

    pub(crate) fn link_opened(&mut self, node: NodeId, format: Format) {
        self.formats.insert(node, format);
    }

    pub(crate) fn set_members(&mut self, members: BTreeSet<NodeId>, peers: &Peers) {
        let is_linked = |node| peers.links.values().any(|link| link.peer.node == node);
        self.formats.retain(|node, _| members.contains(node) || is_linked(*node));
        if self.members.is_none() && members.is_empty() && peers.state.old_deletions_seen() > 0 {
            // The node runs alone, so what it has recovered is complete.
            self.old_deletions = peers.state.old_deletions_seen();
            self.pass = Some(Pass { was_in_sync: true, ..Pass::default() });
        }
        self.members = Some(members);
    }

    pub(crate) fn understood(&self, peers: &Peers) -> Understood {
        let format = peers.links.values().map(|link| link.view.format).min().unwrap_or_default();
        let needs_proof = self.was_older || !peers.has_caught_up();
        let may_have_older = self.formats.values().any(|&format| format < Format::V3)
            || needs_proof && !self.all_members(|node| self.formats.contains_key(node));
        let keeps_old_rule = may_have_older && peers.state.oldest_format() < Format::V3;
        Understood { format, rule: if keeps_old_rule { Rule::Clock } else { Rule::Lives } }
    }

    /// Whether clients may use kinds that are not plain.
    pub(crate) fn allows_new_kinds(&self, peers: &Peers) -> bool {
        self.understood(peers).rule == Rule::Lives
    }

    fn all_members(&self, holds: impl FnMut(&NodeId) -> bool) -> bool {
        self.members.as_ref().is_some_and(|members| members.iter().all(holds))
    }

    /// The entries that repeat some old deletions, if it is time for them.
    #[inline]
    pub(crate) fn poll(&mut self, peers: &Peers, has_room: impl FnOnce() -> bool) -> Option<Delta> {
        if self.old_deletions != peers.state.old_deletions_seen() {
            self.old_deletions = peers.state.old_deletions_seen();
            self.pass = Some(Pass { due: peers.now + REPEAT_DELETIONS_AFTER, ..Pass::default() });
        }
        let pass = self.pass.take_if(|pass| pass.due <= peers.now)?;
        self.step(pass, peers, has_room())
    }

    #[cold]
    fn step(&mut self, pass: Pass, peers: &Peers, has_room: bool) -> Option<Delta> {
        let is_in_sync = self.is_in_sync(peers);
        if !is_in_sync || !pass.was_in_sync || !has_room {
            let due = peers.now + REPEAT_DELETIONS_AFTER;
            self.pass = Some(Pass { due, was_in_sync: is_in_sync, ..pass });
            return None;
        }
        let mut entries = Delta::default();
        for slot in pass.slot..SLOTS {
            peers.state.repeat_old_deletions(slot, &mut entries, REPEAT_DELETIONS_MAX);
            if entries.len() == REPEAT_DELETIONS_MAX {
                self.pass = Some(Pass { due: peers.now + REPEAT_DELETIONS_INTERVAL, slot, ..pass });
                break;
            }
        }
        Some(entries)
    }

    /// Whether all members are updated, and this node has what they have.
    fn is_in_sync(&self, peers: &Peers) -> bool {
        let mut in_sync = peers.statuses();
        in_sync.retain(|it| it.outgoing && !it.repair_pending && it.in_sync != Some(false));
        peers.has_caught_up()
            && !peers.is_stalled()
            && self.formats.values().all(|&format| format >= Format::V3)
            && self.all_members(|node| in_sync.iter().any(|it| it.peer.node == *node))
    }

    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        self.pass.map(|pass| pass.due)
    }
}
