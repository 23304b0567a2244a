//! How many copies the writes of this node can get.

use likewise_replica::cluster::copies::Storage;

use super::Cluster;

impl Cluster {
    /// The zones that would store a write of this node now. A node that can't store likes does not count as a copy, here
    /// as at its peers.
    #[must_use]
    pub fn usable_zones(&self) -> usize {
        let node = &self.0.node;
        node.copy_status().reachable.saturating_sub(node.health_report().is_stalled.into())
    }

    /// Whether each write of this node's clients is synced by the node that merges it, which may be of another shard.
    #[must_use]
    pub fn syncs_all_writes(&self) -> bool {
        let me = &self.0.me;
        let peers = self.0.node.cluster().peers;
        let others = peers.iter().map(|link| &link.peer).filter(|peer| peer.shard != me.shard);
        others.chain([me]).all(|node| node.copies.storage == Storage::SyncedDisk)
    }
}
