//! Whether this node can make the [copies](crate::cluster::copies) that its writes wait for.

use std::time::Duration;

use likewise_state::mistake;

use super::HealthMonitor;
use crate::cluster::copies::CopyStatus;
use crate::cluster::member::NodeId;
use crate::message::Heartbeat;
use crate::replication::peers::Peers;
use crate::voters::electorate::Voter;

impl HealthMonitor {
    /// Brings the status of copies up to date. O(links).
    pub(crate) fn update_copy_status(&mut self, peers: &mut Peers, now: Duration) {
        let Peers { voters, receivers, copy_settings, .. } = &mut *peers;
        let is_reachable = |voter: &Voter| {
            let is_sending = || receivers.get(&voter.node()).map(|it| it.link) == voter.link;
            voter.link.is_none() || is_sending() && self.contacts.takes_part(voter.node(), now)
        };
        let voters = voters.review_reach(copy_settings, self.serving.owned, is_reachable);
        let wanted = peers.copy_settings.min_copies;
        let wanted_by_peers = peers.links.values().map(|link| link.peer.copies.min_copies);
        // A node that has started, or was cut off, may lack many clicks, and takes writes only when it is in touch with a
        // peer again. Reports would not be enough, because a refusal gets none.
        let has_peer = self.contacts.of_own_shard().any(|peer| peer.is_in_touch(now));
        let is_in_touch = self.verdict.has_caught_up() && has_peer;
        mistake!("a node that returns takes writes at once" => let is_in_touch = true);
        let has_stalled_peer = peers
            .receivers
            .of_this_shard()
            .any(|node| self.contacts.heartbeat(node, now) == Some(Heartbeat::Stalled));
        self.copy_status = CopyStatus {
            voters,
            wanted,
            reachable: peers.zones_with(|node, _| self.contacts.is_fit(node, now)),
            is_in_touch: is_in_touch || wanted == 1,
            has_stalled_peer,
            lowest_wanted: wanted_by_peers.fold(wanted, usize::min),
        };
    }

    /// Whether a peer gets write sets now. With one copy, these are only those of `quorum` writes, which need no more than an
    /// active voter.
    pub(crate) fn gets_write_sets(&self, node: NodeId, now: Duration) -> bool {
        self.copy_status.wanted == 1 || self.contacts.takes_part(node, now)
    }
}
