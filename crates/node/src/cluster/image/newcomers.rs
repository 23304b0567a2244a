//! The nodes that have accepted an image of this node, and have not caught up yet.
//!
//! Such a node is no member at first, so only its donor knows of it. And the image may have the id of a user who is erased
//! a moment later. So the donor must not report that the id has left all disks until the newcomer can answer for itself.
//! If the newcomer disappears instead, it stays known as a member that has left.

use std::collections::BTreeMap;

use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::membership::{Member, MemberState};
use parking_lot::Mutex;

use crate::cluster::Cluster;

/// Newcomers at one donor. They get their images one after the other. Further ones are refused, and start empty.
const NEWCOMERS_MAX: usize = 16;

/// How far a newcomer is.
#[derive(Clone, Copy)]
pub(super) enum Stage {
    /// A snapshot or the image of another newcomer goes first.
    Waiting,
    /// This percentage of the image was sent.
    Copying(u8),
    Saving,
}

/// The newcomers with their names.
#[derive(Default)]
pub(crate) struct Newcomers(Mutex<BTreeMap<NodeId, (String, Stage)>>);

/// The place of one newcomer in the list, until it is dropped.
pub(super) struct Listed<'a>(&'a Newcomers, NodeId);

impl Newcomers {
    /// Adds a newcomer, unless there are too many or an earlier attempt of the same node is still listed.
    pub(super) fn add(&self, peer: &Peer) -> Option<Listed<'_>> {
        let mut newcomers = self.0.lock();
        if newcomers.len() >= NEWCOMERS_MAX || newcomers.contains_key(&peer.node) {
            return None;
        }
        newcomers.insert(peer.node, (peer.name.clone(), Stage::Waiting));
        Some(Listed(self, peer.node))
    }

    /// Whether a member is only the entry that stands for a newcomer in case it disappears.
    pub(crate) fn stands_in(&self, member: &Member) -> bool {
        member.state == MemberState::Left && self.0.lock().contains_key(&member.identity.node)
    }
}

impl Listed<'_> {
    pub(super) fn set(&self, stage: Stage) {
        self.0.0.lock().entry(self.1).and_modify(|newcomer| newcomer.1 = stage);
    }
}

impl Drop for Listed<'_> {
    fn drop(&mut self) {
        self.0.0.lock().remove(&self.1);
    }
}

impl Cluster {
    /// Whether a node has an image of this node, or is about to get one, and has not caught up yet.
    #[must_use]
    pub fn has_newcomers(&self) -> bool {
        !self.0.newcomers.0.lock().is_empty()
    }

    /// A sentence for each such node that is no member yet.
    #[must_use]
    pub fn newcomers(&self) -> Vec<String> {
        let (shared, donor) = (&self.0, &self.0.me.name);
        let mut newcomers = shared.newcomers.0.lock().clone();
        for member in
            shared.members.lock().iter().filter(|member| member.state != MemberState::Left)
        {
            newcomers.remove(&member.identity.node);
        }
        let sentence = |(name, stage)| match stage {
            Stage::Waiting => format!("{name} is joining, and waits for the likes of {donor}."),
            Stage::Copying(percent) => {
                format!("{name} is joining, and has copied {percent}% of the likes of {donor}.")
            }
            Stage::Saving => {
                format!("{name} is joining, and checks and saves the likes that it has copied.")
            }
        };
        newcomers.into_values().map(sentence).collect()
    }
}
