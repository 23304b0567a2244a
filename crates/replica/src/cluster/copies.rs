//! Copies and zones: how many failure domains must have a write on disk before a client is told that the write is done.
//!
//! The copies that count are the disk of the node that takes the write, and the disks of the peers in its shard. Nodes of
//! one zone may fail together, so they count as one copy.
//!
//! With `min_copies` N on all nodes, an acknowledged write survives the loss of any N-1 zones together with a power
//! failure everywhere. [`crate::replication`] waits for the copies, and [`crate::shards::moving`] keeps them when a slot
//! changes its shard. Both count with [`count_zones`].

use likewise_state::mistake;

/// The settings of a node that concern copies. A node tells them to its peers when a link opens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopySettings {
    /// The failure domain of the node. A node without one is a zone of its own.
    pub zone: Option<String>,
    /// In how many zones a write must be on disk before this node acknowledges it. At least 1.
    pub min_copies: usize,
    /// Where the node keeps its likes.
    pub storage: Storage,
}

impl CopySettings {
    /// Whether a copy at this node can replace one at `other`. A copy in memory can't replace one on a disk.
    pub(crate) fn can_replace(&self, other: &Self) -> bool {
        self.storage != Storage::Memory || other.storage == Storage::Memory
    }
}

impl Default for CopySettings {
    /// The settings that are assumed for a node until the node has told its own. The node is assumed to have a disk but
    /// not to sync it, so [`count_zones`] leaves the node out.
    fn default() -> Self {
        Self { zone: None, min_copies: 1, storage: Storage::Disk }
    }
}

/// Where a node keeps its likes, and so what its acknowledgement of a change proves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Storage {
    /// The node has no data folder, and loses everything when it stops.
    Memory,
    /// The node has a data folder, but it may acknowledge a change before the change is synced.
    Disk,
    /// The node syncs each change before it acknowledges the change.
    SyncedDisk,
}

/// The number of different zones that these nodes are in. A node that does not sync is left out, because a power failure
/// can take what it has acknowledged.
pub fn count_zones<'a>(nodes: impl IntoIterator<Item = &'a CopySettings>) -> usize {
    let mut named: Vec<&str> = Vec::new();
    let mut unnamed = 0;
    for node in nodes {
        if node.storage != Storage::SyncedDisk
            && !mistake!("a node that does not sync counts as a copy")
        {
            continue;
        }
        match node.zone.as_deref() {
            Some(zone)
                if named.contains(&zone)
                    && !mistake!("two nodes of one zone count as two copies") => {}
            Some(zone) => named.push(zone),
            None => unnamed += 1,
        }
    }
    named.len() + unnamed
}

/// Whether a node can make the copies that its settings ask for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CopyStatus {
    /// The `min_copies` of this node.
    pub wanted: usize,
    /// The zones that would get a write of this node now. They are those of this node, and of the peers of its shard that
    /// are linked, and have recently said that they have caught up and take changes. Only nodes that sync count.
    pub reachable: usize,
    /// Whether the node has caught up, and is in touch with at least one peer now. This becomes false again when the
    /// node is cut off. It is always true if `wanted` is 1.
    pub is_in_touch: bool,
    /// Whether a linked peer of the shard does not count because its memory or its disk takes no changes.
    pub has_stalled_peer: bool,
    /// The lowest `min_copies` of this node and of the linked nodes of all shards. Whichever of these nodes has
    /// acknowledged a write, the write has this many copies.
    pub lowest_wanted: usize,
    /// `None` if writes wait for no voters.
    pub voters: Option<VoterCount>,
}

/// The voters of a node's shard that could confirm a write of that node now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VoterCount {
    /// How many they are, the node itself included.
    pub reachable: usize,
    /// How many must confirm each write.
    pub majority: usize,
    /// Whether the node is a voter that has not begun to confirm writes since its start. Other voters may be enough
    /// for its writes, but a rolling update must not stop one of them yet.
    pub has_yet_to_confirm: bool,
}

impl Default for CopyStatus {
    fn default() -> Self {
        Self {
            wanted: 1,
            reachable: 1,
            is_in_touch: true,
            has_stalled_peer: false,
            lowest_wanted: 1,
            voters: None,
        }
    }
}

impl CopyStatus {
    /// Why the node refuses writes, if it does so for lack of copies.
    #[must_use]
    pub const fn shortage(self) -> Option<Shortage> {
        let Self { wanted, reachable, is_in_touch, has_stalled_peer, .. } = self;
        if let Some(VoterCount { reachable, majority, .. }) = self.voters
            && reachable < majority
        {
            return Some(Shortage::Voters { majority, reachable, has_stalled_peer });
        }
        // One copy is always there, also on a node that does not sync.
        if wanted > 1 && reachable < wanted {
            return Some(Shortage::Zones { wanted, reachable, has_stalled_peer });
        }
        if is_in_touch { None } else { Some(Shortage::CatchingUp) }
    }
}

/// Why a node that waits for copies takes no writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Shortage {
    /// The node reaches too few zones.
    #[error(
        "min-copies is {wanted}, but this node reaches only {reachable} of the {wanted} zones that must store each write; {}",
        cause(*.has_stalled_peer, "its peers are down, cut off, catching up or in the same zone")
    )]
    Zones {
        /// See [`CopyStatus::wanted`].
        wanted: usize,
        /// See [`CopyStatus::reachable`].
        reachable: usize,
        /// See [`CopyStatus::has_stalled_peer`].
        has_stalled_peer: bool,
    },
    /// The node reaches too few voters.
    #[error(
        "this node reaches only {reachable} of the {majority} voters that must store each write; {}",
        cause(*.has_stalled_peer, "the voters are down, cut off, catching up or have another list")
    )]
    Voters {
        /// See [`VoterCount::majority`].
        majority: usize,
        /// See [`VoterCount::reachable`].
        reachable: usize,
        /// See [`CopyStatus::has_stalled_peer`].
        has_stalled_peer: bool,
    },
    /// No majority of voters confirms a slot of the write, because a move is stuck.
    #[error(
        "the post is moving to another shard, whose voters have not taken it over yet; `likewise shard list` says why"
    )]
    Moving,
    /// The node reaches enough zones, but may lack the likes that a write is about.
    #[error(
        "min-copies is above 1, and this node has not yet caught up with a peer since its start or its return"
    )]
    CatchingUp,
}

/// Why peers don't count, and where to look.
fn cause(has_stalled_peer: bool, otherwise: &str) -> String {
    if has_stalled_peer {
        "a peer can store no more likes, so check its disk and its memory-max, and see `likewise members`".to_owned()
    } else {
        format!("{otherwise}; `likewise members` says which")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(zone: Option<&str>, storage: Storage) -> CopySettings {
        CopySettings { zone: zone.map(str::to_owned), min_copies: 2, storage }
    }

    #[test]
    fn a_zone_counts_once_and_a_node_without_a_zone_counts_alone() {
        let zones = [Some("a"), Some("a"), Some("b"), None, None];
        assert_eq!(count_zones(&zones.map(|zone| node(zone, Storage::SyncedDisk))), 4);
    }

    #[test]
    fn only_nodes_that_sync_count() {
        let storages = [Storage::Memory, Storage::Disk, Storage::SyncedDisk];
        assert_eq!(count_zones(&storages.map(|storage| node(None, storage))), 1);
    }
}
