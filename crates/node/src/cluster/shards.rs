//! The shards of the cluster, as this node sees them.

use std::collections::BTreeSet;

use likewise_replica::cluster::shard::Shard;
use likewise_replica::shards::forwarding::ShardStatus;

use super::Cluster;

/// A shard as this node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardView {
    /// Its name.
    pub name: String,
    /// Whether this node is of it, or can reach a node there that has not just said that it is not ready. If not, this
    /// node can't read or write its posts.
    pub is_reachable: bool,
    /// How many slots it owns.
    pub slots: usize,
    /// What became of the requests that this node forwarded to it. `None` for the shard of this node.
    pub forwarded: Option<ShardStatus>,
}

impl Cluster {
    /// Whether the cluster has shards or has had any, or a linked node is of one that is to come.
    pub(super) fn has_shards(&self) -> bool {
        self.0.node.has_shards() || !self.0.node.other_shards().is_empty()
    }

    /// The shards that own slots or still answer for any, and that of this node, sorted by name. Empty if every node holds
    /// everything.
    #[must_use]
    pub fn shards(&self) -> Vec<ShardView> {
        let node = &self.0.node;
        let Some(status) = node.move_status().filter(|_| self.has_shards()) else {
            return Vec::new();
        };
        let (owners, layout, others) = (status.owners, node.layout(), node.other_shards());
        let own = &node.own_shard().shard;
        let shards = owners.iter().chain(layout.shards.iter()).map(|(shard, _)| shard).chain([own]);
        let view = |shard: &Shard| {
            let forwarded = (shard != own).then(|| others.get(shard).copied().unwrap_or_default());
            let is_reachable = forwarded.is_none_or(|status| status.is_reachable);
            ShardView {
                name: shard.to_string(),
                is_reachable,
                slots: owners.slots(shard).len(),
                forwarded,
            }
        };
        BTreeSet::from_iter(shards).into_iter().map(view).collect()
    }
}
