//! What a node can ask about its replica, for readiness, metrics and tests. Nothing here changes the replica.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_state::slot::Slots;

use crate::cluster::copies::CopyStatus;
use crate::cluster::health::{Health, HealthReport};
use crate::cluster::member::NodeId;
use crate::cluster::shard::Shard;
use crate::quorum::status::QuorumStatus;
use crate::replica::Replica;
use crate::replication::Replication;
use crate::replication::outbox::Outbox;
use crate::replication::peers::{OwnChanges, PeerStatus, RepairMetrics};
use crate::replication::recent::RecentChanges;
use crate::shards::forwarding::ShardStatus;
use crate::shards::moving::status::MoveStatus;
use crate::voters::VoterStatus;

impl Replica {
    /// Whether the likes of this node are current. O(1).
    #[must_use]
    pub const fn health(&self) -> Health {
        self.replication.health.verdict
    }

    /// The same with details. O(1).
    #[must_use]
    pub fn health_report(&self) -> HealthReport {
        let routes = self.role.forwarding().map(|forwarding| &forwarding.asking.routes);
        let asks_doubtful_node = routes.is_some_and(|routes| routes.asks_doubtful_node);
        self.replication.health.report(asks_doubtful_node, &self.replication.runtime)
    }

    /// When the replica reviews its health next. `None` if it has no peers, so that its health does not depend on time.
    #[must_use]
    pub fn next_review(&self) -> Option<Duration> {
        self.replication.health.next_review(&self.replication.peers)
    }

    /// Whether this replica has caught up since its start: see [`Health::has_caught_up`].
    #[must_use]
    pub const fn has_caught_up(&self) -> bool {
        self.health().has_caught_up()
    }

    /// Whether this node reaches enough zones to take writes. O(1).
    #[must_use]
    pub const fn copy_status(&self) -> CopyStatus {
        self.replication.health.copy_status
    }

    /// Whether all peers have acknowledged everything.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        let forwarded = self.role.forwarding().map_or(0, |forwarding| forwarding.serving.len());
        self.replication.commit.is_all_in_outboxes()
            && self.replication.peers.receivers.is_flushed()
            && forwarded == 0
    }

    /// Whether a peer is bootstrapped, as far as it has said: see [`PeerStatus::bootstrapped`].
    #[must_use]
    pub fn is_bootstrapped(&self, peer: NodeId) -> Option<bool> {
        self.replication.health.can_catch_up_with(
            peer,
            &self.replication.peers,
            self.replication.now(),
        )
    }

    /// The peers that there is a link with. O(slots).
    #[must_use]
    pub fn peers(&self) -> Vec<PeerStatus> {
        self.replication.health.statuses(&self.replication.peers, &self.replication.runtime)
    }

    /// About how many changes each peer is missing, also those that there is no link with. Peers of which that is unknown
    /// are left out.
    #[must_use]
    pub fn missing(&self) -> BTreeMap<NodeId, u64> {
        self.replication.peers.receivers.missing()
    }

    /// The changes that clients have made here, and whether other nodes have them. O(links).
    #[must_use]
    pub fn own_changes(&self) -> OwnChanges {
        self.replication.peers.own_changes(self.replication.health.contacts.members.has_peer)
    }

    /// Voters and their requests as this node sees them, if there are voters. O(voters).
    #[must_use]
    pub fn quorum_status(&self) -> Option<QuorumStatus> {
        self.quorum.status(&self.replication)
    }

    /// The status of this node as a voter, if it is one.
    #[must_use]
    pub fn voter_status(&self) -> Option<VoterStatus> {
        self.replication.peers.voters.local().map(|local| local.status)
    }

    /// The slots for which this node confirms writes. Only an active voter has any.
    #[must_use]
    pub fn confirmed_slots(&self) -> Slots {
        self.replication.peers.voters.own_slots()
    }

    /// The other node that gets the questions for a slot at present.
    #[must_use]
    pub fn asked_node(&self, slot: usize) -> Option<NodeId> {
        self.role.forwarding()?.asking.routes.chosen_node(slot)
    }

    /// The other shards that this node has a link to, or has asked. O(links).
    #[must_use]
    pub fn other_shards(&self) -> BTreeMap<Shard, ShardStatus> {
        let now = self.replication.now();
        self.role.forwarding().map(|forwarding| forwarding.asking.shards(now)).unwrap_or_default()
    }

    /// The shard map, and what is moving here. O(links).
    #[must_use]
    pub fn move_status(&self) -> Option<MoveStatus> {
        Some(self.role.moving()?.status(&self.replication))
    }

    /// Whether this node has yet to hear who serves which slots, because they may have moved.
    #[must_use]
    pub fn is_starting(&self) -> bool {
        self.role.moving().is_some_and(|moving| !moving.has_started())
    }

    /// A number that grows whenever the map changes or is saved, or the slots that this node serves.
    #[must_use]
    pub fn moves(&self) -> u64 {
        self.role.moving().map_or(0, |moving| moving.placement.changes)
    }

    /// What repair has done so far.
    #[must_use]
    pub const fn repair_metrics(&self) -> RepairMetrics {
        self.replication.repair.metrics(&self.replication.peers, &self.replication.runtime)
    }

    /// How much waits in this replica. All of it is bounded. O(peers and waiting requests).
    #[must_use]
    pub fn backlog(&self) -> Backlog {
        let Replication { commit, peers, pauses, recent, .. } = &self.replication;
        let outboxes = peers.receivers.by_node.values().map(|receiver| &receiver.outbox);
        let forwarding = self.role.forwarding();
        Backlog {
            links: peers.links.len(),
            batch_bytes: commit.bytes(),
            waiting: commit.waiting(),
            pending_copies: self.replication.pending_copies.len(),
            frames: self.replication.frames(),
            outbox: outboxes.clone().map(Outbox::waiting).max().unwrap_or(0),
            in_flight: outboxes.map(Outbox::in_flight).max().unwrap_or(0),
            operations: self.quorum.operations(),
            paused_writes: pauses.waiting().0,
            voter_replies: commit.voter_replies(),
            recent_changes: recent.as_ref().map_or(0, RecentChanges::len),
            forwarded: forwarding.map_or([0; 2], |both| [both.asking.len(), both.serving.len()]),
        }
    }
}

/// How much waits in a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backlog {
    /// Open links.
    pub links: usize,
    /// Bytes of entries in the next batch.
    pub batch_bytes: usize,
    /// Requests and frames that wait for the next batch.
    pub waiting: usize,
    /// Requests that wait for copies.
    pub pending_copies: usize,
    /// Frames of peers that have not been merged.
    pub frames: usize,
    /// Entries in the fullest outbox.
    pub outbox: usize,
    /// The most frames that one peer has not acknowledged.
    pub in_flight: usize,
    /// Requests that wait for voters: at most [`OPERATIONS_MAX`](crate::limits::OPERATIONS_MAX).
    pub operations: usize,
    /// Writes that wait for a write pause to end: at most as many, and as many requests as may wait for a batch.
    pub paused_writes: usize,
    /// Voter replies that wait for the disk: for the batch on its way and for the next one, at most as many each as
    /// requests may wait for a batch.
    pub voter_replies: usize,
    /// Changes that are remembered in order: at most [`RECENT_CHANGES_MAX`](crate::limits::RECENT_CHANGES_MAX).
    pub recent_changes: usize,
    /// Questions to other shards, and those of other shards, that wait for an answer: at most
    /// [`FORWARDED_MAX`](crate::limits::FORWARDED_MAX) for each shard, and from each peer.
    pub forwarded: [usize; 2],
}
