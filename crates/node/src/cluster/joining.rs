//! `expect-nodes`: a new node serves no likes until it has copied from each of its peers.
//!
//! An empty node that finds no peer can't tell whether it is the first of a cluster, or has lost its disk while DNS is
//! down. The setting tells it. The file `joining` marks the data folder until then, because a node that is restarted in the
//! middle of its first copy is not empty any more.

use std::io;
use std::path::Path;
use std::time::Duration;

use likewise_state::digest::Digest;

use crate::node::Node;

/// The name of the file. It has no content.
const JOINING_NAME: &str = "joining";

/// Time between two checks whether the node has caught up.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Makes the node wait for `nodes - 1` peers, unless its folder has a complete copy. Call it before the first link opens.
///
/// # Errors
/// If the folder can't be marked.
pub fn expect_nodes(node: &Node, nodes: usize, folder: Option<&Path>) -> io::Result<()> {
    let mark = folder.map(|folder| folder.join(JOINING_NAME));
    let is_marked = mark.as_ref().is_some_and(|mark| mark.exists());
    if !is_marked && node.state().root_digest() != Digest::default() {
        return Ok(());
    }
    node.expect_peers(nodes - 1);
    let Some(mark) = mark else { return Ok(()) };
    if nodes > 1 {
        std::fs::File::create(&mark)?.sync_all()?;
    }
    let node = node.clone();
    tokio::spawn(async move {
        while !node.health().has_caught_up() {
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
        // If the mark stays, the next start only waits for the peers again.
        tokio::task::spawn_blocking(|| std::fs::remove_file(mark));
    });
    Ok(())
}
