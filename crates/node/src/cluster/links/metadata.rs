//! The release, the uptime, the shard and the zone of each node, as nodes report them when a link opens.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use likewise_replica::cluster::copies::CopySettings;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::cluster::shard::Shard;
use parking_lot::Mutex;

/// What a node reports about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeMetadata {
    /// Its release, once it has told it.
    pub(crate) version: Option<String>,
    /// How long it has been running. Not the time of its start, because clocks differ.
    pub(crate) uptime: Option<Duration>,
    /// Its shard, once it has told it.
    pub(crate) shard: Option<Shard>,
    /// Its zone and its `min-copies`, once it has told them.
    pub(crate) copies: Option<CopySettings>,
    /// Whether it is no member yet, and asks for an image.
    pub(crate) wants_image: bool,
    /// Whether it is about to leave its id to a [twin](crate::cluster::twins).
    pub(crate) is_yielding: bool,
}

/// What the peers have reported, and when.
#[derive(Debug, Default)]
pub(crate) struct PeerMetadata(Mutex<BTreeMap<NodeId, (NodeMetadata, Instant)>>);

impl PeerMetadata {
    /// Keeps the metadata of `node`, and removes that of nodes that are no longer members, which bounds the map.
    pub(crate) fn keep(
        &self,
        node: NodeId,
        metadata: NodeMetadata,
        is_member: impl Fn(NodeId) -> bool,
    ) {
        let mut peers = self.0.lock();
        peers.retain(|&node, _| is_member(node));
        peers.insert(node, (metadata, Instant::now()));
    }

    /// The metadata of `node`, with its present uptime.
    pub(crate) fn of(&self, node: NodeId) -> NodeMetadata {
        let peers = self.0.lock();
        let Some((metadata, received)) = peers.get(&node) else { return NodeMetadata::default() };
        let uptime = metadata.uptime.map(|uptime| uptime.saturating_add(received.elapsed()));
        NodeMetadata { uptime, ..metadata.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_uptime_grows_and_former_members_are_removed() {
        let peers = PeerMetadata::default();
        let hour = Duration::from_secs(3_600);
        let metadata = NodeMetadata {
            version: Some("1.2.3".to_owned()),
            uptime: Some(hour),
            ..NodeMetadata::default()
        };
        peers.keep(NodeId(1), metadata.clone(), |_| true);
        let now = peers.of(NodeId(1));
        assert_eq!(now.version, metadata.version);
        assert!(now.uptime >= Some(hour) && now.uptime < Some(2 * hour), "{now:?}");
        assert_eq!(peers.of(NodeId(2)), NodeMetadata::default());
        let forever = NodeMetadata { uptime: Some(Duration::MAX), ..metadata };
        peers.keep(NodeId(2), forever, |node| node != NodeId(1));
        assert_eq!(peers.of(NodeId(1)), NodeMetadata::default());
        assert_eq!(peers.of(NodeId(2)).uptime, Some(Duration::MAX));
    }
}
