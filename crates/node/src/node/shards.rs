//! Which shards answer for the slots, as far as this node knows.

use std::sync::Arc;

use likewise_replica::cluster::directory::Layout;
use likewise_replica::cluster::shard::OwnShard;
use likewise_state::slot::Slots;

use super::Node;

impl Node {
    /// What the settings of this node say about shards.
    #[must_use]
    pub fn own_shard(&self) -> &OwnShard {
        &self.0.own_shard
    }

    /// The shards that answer for the slots at present.
    #[must_use]
    pub fn layout(&self) -> Arc<Layout> {
        self.0.directory.layout()
    }

    /// Whether the shards still answer for the slots as in this layout.
    #[must_use]
    pub fn has_layout(&self, layout: &Arc<Layout>) -> bool {
        Arc::ptr_eq(layout, &self.layout())
    }

    /// Returns when this node has another layout, or is shutting down.
    pub async fn interrupted(&self, layout: &Arc<Layout>) {
        let mut interruptions = self.changes().watch_interruptions();
        while self.has_layout(layout) && !self.is_draining() {
            interruptions.changed().await.expect("the node keeps the sender");
        }
    }

    /// Whether this node answers for all slots at present.
    pub(super) fn has_all_slots(&self) -> bool {
        self.0.directory.here() == Slots::ALL
    }

    /// The name of the shard that answers for the first of these slots.
    pub(super) fn shard_name(&self, slots: Slots) -> String {
        self.layout().shards.owner(slots.iter().next().unwrap_or(0)).to_string()
    }
}
