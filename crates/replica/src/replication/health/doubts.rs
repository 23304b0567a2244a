//! The facts behind each [`Doubt`](crate::cluster::health::Doubt), and how a learner comes to count.
//!
//! A node that begins empty is a [learner](Standing). It is current while it has a majority and is in touch with a current peer,
//! but no node counts it. A learner is *promoted* in one of two ways:
//!
//! - A peer [vouches](Standing::Vouching) for it, and the learner is in touch with a majority of the shard as that peer
//!   counts it. That takes about two round trips after the learner has caught up.
//! - It founds its shard: neither it nor a peer knows of an older member there, not even of one that is gone.
//!
//! ```text
//! learner ── Candidate ──> all peers   each peer sends its heartbeats at once, and so hears from a majority
//! learner <── Vouching ─── a peer
//! learner ── Current ────> all peers   they count it from now on
//! ```

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::HealthMonitor;
use super::contacts::{Contact, Contacts};
use crate::cluster::health::{Health, Standing, Tally};
use crate::cluster::member::NodeId;
use crate::cluster::shard::Shard;
use crate::limits::CONTACT_TIMEOUT;
use crate::replication::peers::Peers;
use crate::replication::runtime::Runtime;

/// The slots that this node serves, and the other shards that may take likes for some of them.
pub(crate) struct Serving {
    pub(crate) slots: Slots,
    /// The slots that the map gives to this shard.
    pub(crate) owned: Slots,
    /// The other shards that own served slots. Their nodes may begin to serve the slots at any moment.
    pub(crate) owners: BTreeSet<Shard>,
    /// The shards whose nodes served some of the slots when this node last heard from them.
    pub(crate) sharing: BTreeSet<Shard>,
}

impl Default for Serving {
    fn default() -> Self {
        Self {
            slots: Slots::ALL,
            owned: Slots::ALL,
            owners: BTreeSet::new(),
            sharing: BTreeSet::new(),
        }
    }
}

impl HealthMonitor {
    /// Whether this node alone is less than half of the expected nodes. A node without slots has no likes that could be
    /// old, so the nodes of a closed shard can stop in turn.
    pub(super) fn needs_peers(&self) -> bool {
        self.expected_nodes > 2 && !self.serving.slots.is_empty()
    }

    /// Notes whether this node is in touch with half of the expected nodes.
    ///
    /// Half is enough. A node that has stopped earlier knows that this node was still running, and counts it. So that node
    /// needs more than half. A learner counts here once it has caught up, because it may replace a lost node.
    pub(super) fn count_nodes(&mut self, now: Duration) {
        let peers = self.contacts.by_node.iter().filter(|&(&node, contact)| {
            let counts = self.contacts.members.counts(node) || contact.is_fit_learner(now);
            contact.is_same_shard && contact.is_in_touch(now) && counts
        });
        if 2 * (1 + peers.count()) >= self.expected_nodes {
            self.had_enough_nodes_at = Some(now);
        }
    }

    /// A member that has just left has handed its likes over. So this node may be alone for as long as a peer may be silent.
    pub(super) fn has_enough_nodes(&self, now: Duration) -> bool {
        !self.needs_peers() || self.had_enough_nodes_at.is_some_and(|at| now < at + CONTACT_TIMEOUT)
    }

    pub(super) fn lacks_current_peer(&self, now: Duration) -> bool {
        self.is_learner
            && !founds_shard(&self.contacts, now)
            && best_standing(&self.contacts, now) < Some(Standing::Current)
    }

    /// Promotes this node, which is current, if it is a learner and may count now.
    pub(super) fn promote_if_due(&mut self, now: Duration) {
        if self.is_learner {
            self.is_learner =
                !is_vouched_for(&self.contacts, now) && !founds_shard(&self.contacts, now);
        }
    }

    /// During a move, both shards take likes for the moving slots. So a node needs a majority of each, as in Raft's joint
    /// consensus.
    pub(super) fn reaches_sharing_shards(&self, now: Duration) -> bool {
        let has_majority = |shard: &Shard| {
            let members = self.contacts.members.of_other_shards.get(shard)?;
            Some(self.contacts.tally(members, Duration::ZERO, now).has_majority())
        };
        // An owner without known members may be out of reach. Any other shard without members has been stopped.
        self.serving.owners.iter().all(|shard| has_majority(shard) == Some(true))
            && self.serving.sharing.iter().all(|shard| has_majority(shard) != Some(false))
    }
}

/// The highest standing among the peers of this shard that this node is in touch with.
fn best_standing(contacts: &Contacts, now: Duration) -> Option<Standing> {
    let in_touch = contacts.of_own_shard().filter(|contact| contact.is_in_touch(now));
    in_touch.filter_map(|contact| contact.standing(now)).max()
}

/// Whether a peer vouches for this learner, and the learner has met a majority of the nodes that the peer counts.
///
/// The learner's own count is not enough. It leaves out members that the learner has never had a link with, as soon as gossip
/// calls them down. Those members don't count the learner either, so each side could have a majority in a later split.
fn is_vouched_for(contacts: &Contacts, now: Duration) -> bool {
    let in_touch = contacts.tally_own_shard(Duration::ZERO, now).in_touch;
    let has_met_majority = |peer: &Contact| {
        mistake!("a learner counts before it has met a majority" => return true);
        let out_of_touch = (usize::from(peer.shard_size) + 1).saturating_sub(in_touch);
        Tally { in_touch, out_of_touch, excused: 0 }.has_majority()
    };
    let vouches =
        |peer: &&Contact| peer.is_in_touch(now) && peer.standing(now) == Some(Standing::Vouching);
    contacts.of_own_shard().filter(vouches).any(has_met_majority)
}

/// Whether this node and its peers know of no node in their shard but learners.
fn founds_shard(contacts: &Contacts, now: Duration) -> bool {
    mistake!("new nodes make a majority" => return true);
    !knows_older_member(contacts, now)
        && contacts.of_own_shard().all(|peer| peer.standing(now) <= Some(Standing::Founder))
}

/// A restarted node only assumes that its peers have finished their joins. So what a peer says about itself goes first.
fn knows_older_member(contacts: &Contacts, now: Duration) -> bool {
    let standing = |node| contacts.by_node.get(node)?.standing(now);
    contacts.members.older.iter().any(|node| !standing(node).is_some_and(Standing::is_learner))
}

impl HealthMonitor {
    /// The standing of this node, without regard to a receiver.
    pub(super) fn standing(&self, now: Duration) -> Standing {
        let is_current = self.verdict == Health::Current;
        match (self.is_learner, is_current) {
            (false, true) => Standing::Current,
            (false, false) => Standing::NotCurrent,
            (true, true) => Standing::Candidate,
            (true, false) if knows_older_member(&self.contacts, now) => Standing::Learner,
            (true, false) => Standing::Founder,
        }
    }

    /// The standing that this node tells a peer.
    pub(super) fn standing_for(&self, node: NodeId, now: Duration) -> Standing {
        let standing = self.standing(now);
        let contact = &self.contacts.by_node[&node];
        // A node that is cut off stays current for some seconds, so being current is not enough.
        let vouches = standing == Standing::Current
            && contact.is_candidate(now)
            && self.contacts.tally_own_shard(contact.candidate_since, now).has_majority();
        if vouches { Standing::Vouching } else { standing }
    }

    /// Sends a heartbeat to each learner that this node can newly vouch for.
    pub(super) fn vouch_for_learners(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        let now = runtime.now;
        let learners = self.contacts.by_node.iter().filter(|(_, peer)| peer.is_candidate(now));
        let learners: Vec<_> = learners.map(|(&node, _)| node).collect();
        for node in learners {
            let told = peers.receivers.get(&node).and_then(|receiver| receiver.told_standing);
            if told != Some(Standing::Vouching)
                && self.standing_for(node, now) == Standing::Vouching
            {
                self.send_heartbeat(node, peers, runtime);
            }
        }
    }
}
