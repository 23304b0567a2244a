//! The steps with nodes that the site and its jobs share.

use std::thread;
use std::time::Duration;

use super::data::{huge_post_like, unlike};
use crate::cpu::CpuClock;
use crate::node::Node;
use crate::protocol::Protocol;
use crate::service::Service;

/// The likes of the huge post that are unliked while a node is away. They are few enough for a sketch.
pub(super) const MISSED_UNLIKES: u32 = 100;

/// The longest wait for the background work of nodes.
const SETTLE_TIME_MAX: Duration = Duration::from_secs(20);

/// Does the same with all nodes at once.
pub(super) fn in_parallel(nodes: &mut [Node], step: impl Fn(&mut Node) + Sync) {
    thread::scope(|scope| {
        for node in nodes {
            scope.spawn(|| step(node));
        }
    });
}

/// Waits until the nodes have finished their background work.
pub(super) fn settle(nodes: &mut [Node]) {
    in_parallel(nodes, |node| CpuClock::of(node.process()).settle(SETTLE_TIME_MAX));
}

/// Changes the huge post by [`MISSED_UNLIKES`].
pub(super) fn unlike_some(node: &Node) {
    let mut connection = node.connection();
    for user in 0..MISSED_UNLIKES {
        let call = unlike(Protocol::Http, huge_post_like(user));
        connection.exchange(&call.bytes).expect("the node accepts unlikes");
    }
}
