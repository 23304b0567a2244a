//! Whether this node can make the [copies](crate::cluster::copies) that its writes wait for.

use std::time::Duration;

use likewise_state::mistake;
use likewise_state::slot::Slots;

use super::HealthMonitor;
use super::heartbeat::Heartbeat;
use crate::cluster::copies::CopyStatus;
use crate::cluster::health::Health;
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
        // peer again. Reports would not be enough, because a clear or a refusal gets none.
        let needed_slots = self.slots_only_from_own_shard(peers, now);
        let is_in_touch = self.verdict.has_caught_up()
            && self
                .contacts
                .of_own_shard()
                .any(|peer| peer.is_in_touch(now) && peer.common.includes(&needed_slots));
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

    /// The slots that a peer of this shard must still serve, so that being in touch with the peer lets this node take writes.
    ///
    /// These are the slots that this node still serves although they are moving to another shard. A peer that has
    /// handed such a slot over takes no more likes for it. So hearing from that peer no longer shows that this node has
    /// the latest likes of the slot.
    ///
    /// A slot is left out if a fit, linked node of another shard serves it too, because that node sends the new likes
    /// itself. That does not make up for likes that were missed earlier, so it applies only while this node is current.
    fn slots_only_from_own_shard(&self, peers: &Peers, now: Duration) -> Slots {
        let serving = &self.serving;
        let mut slots = serving.slots - serving.owned;
        if !slots.is_empty() && self.verdict == Health::Current {
            let of_other_shards = peers.links.values().filter(|link| !link.is_same_shard);
            for link in of_other_shards.filter(|link| self.contacts.is_fit(link.peer.node, now)) {
                slots -= link.view.slots;
            }
        }
        slots
    }
}
