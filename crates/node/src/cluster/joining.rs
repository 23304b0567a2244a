//! `expect-nodes`: a new node serves no likes until it has copied from each of its peers.
//!
//! An empty node that finds no peer can't tell whether it is the first of a cluster, or has lost its disk while DNS is
//! down. The setting tells the node how many peers exist.
//!
//! The setting also holds later: a node that reaches fewer than half as many nodes is unsure.
//!
//! The file `joining` marks the data folder until the node has caught up. A node that is restarted in the middle of its first
//! copy is not empty any more, and without the file it would take a part of the likes for all of them.

use std::fs::File;
use std::io;
use std::path::Path;
use std::time::Duration;

use likewise_replica::cluster::member::Peer;

use crate::node::Node;

/// The name of the file. It has no content.
const JOINING_NAME: &str = "joining";

/// Time between two checks whether the node has caught up.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Marks a data folder before it gets the image of a peer. An image is only the beginning of a copy.
///
/// # Errors
/// If the folder can't be marked.
pub fn mark(folder: &Path) -> io::Result<()> {
    File::create(folder.join(JOINING_NAME))?.sync_all()
}

/// Whether the node has no data, or only a part of its first copy.
pub(super) fn is_new(me: &Peer, folder: Option<&Path>) -> bool {
    me.started_empty || folder.is_some_and(|folder| folder.join(JOINING_NAME).exists())
}

/// Makes the node wait for `nodes - 1` peers, unless its folder has a complete copy. Call it before the first link opens.
///
/// # Errors
/// If the folder can't be marked.
pub fn expect_nodes(node: &Node, me: &Peer, nodes: usize, folder: Option<&Path>) -> io::Result<()> {
    node.expect_nodes(nodes);
    if !is_new(me, folder) {
        return Ok(());
    }
    node.expect_peers(nodes - 1);
    let Some(folder) = folder else { return Ok(()) };
    if nodes > 1 {
        mark(folder)?;
    }
    let (node, mark) = (node.clone(), folder.join(JOINING_NAME));
    tokio::spawn(async move {
        while !node.health().has_caught_up() {
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
        // If the mark stays, the next start only waits for the peers again.
        tokio::task::spawn_blocking(|| std::fs::remove_file(mark));
    });
    Ok(())
}
