//! Which members a node has links to.

use std::collections::{BTreeMap, BTreeSet};

use likewise_state::mistake;
use likewise_state::sketch::salted;

use super::{Identity, MemberState, Membership};
use crate::cluster::member::NodeId;
use crate::cluster::voters::Voters;
use crate::limits::PEERS_MAX;

/// The members to have a link to.
pub type LinkTargets = BTreeMap<NodeId, LinkTarget>;

/// A member to have a link to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkTarget {
    /// Its id, incarnation and address.
    pub identity: Identity,
    /// Whether to open a link if there is none. False if another node has taken over the member's address.
    pub dial: bool,
    /// Whether the member is down. It keeps its link and is still dialled, because perhaps only gossip packets are lost.
    pub is_down: bool,
}

impl LinkTarget {
    /// Whether the link that was opened to `before` must end.
    ///
    /// A new incarnation is no reason. A node that returns from a partition tells healthy nodes that they were marked down,
    /// and each of them then takes one. If the member has really restarted, its old link breaks by itself.
    #[must_use]
    pub fn ends_link_to(&self, before: &Self) -> bool {
        self.identity.address != before.identity.address
    }

    /// Whether to give up an attempt to reach `before`, and to dial at once.
    #[must_use]
    pub fn ends_attempts_at(&self, before: &Self) -> bool {
        self.ends_link_to(before)
            || !self.is_down && (before.is_down || self.identity != before.identity)
    }
}

impl Membership {
    /// The same in a cluster with voters. Links to voters come first.
    #[must_use]
    pub fn with_voters(self, voters: Option<Voters>) -> Self {
        Self { voters, ..self }
    }

    /// The members to have links to: all of them, but not more than [`PEERS_MAX`] that are dialled.
    /// O(members log members).
    #[must_use]
    pub fn targets(&self) -> LinkTargets {
        let targets = self.members().filter(|member| member.state != MemberState::Left);
        let mine = self.me().address;
        let taken: BTreeSet<_> =
            self.roster.active().map(|member| member.identity.address).collect();
        let targets = targets.map(|member| {
            let identity = member.identity;
            let is_down = !member.state.is_active();
            let is_replaced =
                identity.address == mine || is_down && taken.contains(&identity.address);
            mistake!("a member that is down is not dialled" => let is_replaced = is_replaced || is_down);
            (identity.node, LinkTarget { identity, dial: !is_replaced, is_down })
        });
        let mut targets: LinkTargets = targets.collect();
        for node in self.too_many(&targets) {
            targets.remove(&node);
        }
        targets
    }

    /// The members beyond [`PEERS_MAX`], first of all those that are down. The replica would refuse a link to them.
    ///
    /// The choice is random. If each node kept the peers that it has, no one would send changes to a new node. Each
    /// pair of nodes has a random number that never changes. So a new node costs others one link at most, and because
    /// both nodes of a pair have the same number, most pairs have links in both directions.
    fn too_many(&self, targets: &LinkTargets) -> Vec<NodeId> {
        let me = self.me().node.0;
        let dialled = targets.iter().filter(|(_, target)| target.dial);
        let lots = dialled.map(|(&node, target)| {
            (target.is_down, !self.is_voter(node), salted(node.0, me), node)
        });
        let mut lots: Vec<_> = lots.collect();
        lots.sort_unstable();
        lots.into_iter().skip(PEERS_MAX).map(|(.., node)| node).collect()
    }

    /// Whether a member is a voter, if its name is known.
    fn is_voter(&self, node: NodeId) -> bool {
        let name = self.roster.find(node).and_then(|member| member.name.as_ref());
        let voters = self.voters.as_ref().zip(name);
        voters.is_some_and(|(voters, name)| voters.number(name).is_some())
    }
}
