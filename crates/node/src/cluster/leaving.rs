//! How a node leaves its cluster, and whether it takes the only copy of a like along.

use std::time::{Duration, Instant};

use likewise_api::wording::counted;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::Cluster;
use super::gossip::Command;

/// How long a leaving node waits for its peers to acknowledge its last changes. After that it leaves anyway: the
/// changes are on its disk, and reach the peers when it starts again.
pub const FLUSH_TIME: Duration = Duration::from_secs(5);

/// The time between two looks at what the peers have confirmed.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

impl Cluster {
    /// Asks the node to leave the cluster and shut down, like SIGTERM.
    pub fn request_leave(&self) {
        self.0.leave_requested.send_replace(true);
    }

    /// Completes once [`Self::request_leave`] was called.
    pub async fn leave_requested(&self) {
        let mut leave = self.0.leave_requested.subscribe();
        // The sender lives as long as this handle.
        let _ = leave.wait_for(|&leave| leave).await;
    }

    /// Waits until a peer has the changes that clients have made here so far, for at most [`FLUSH_TIME`]. If none has them
    /// by then, returns a sentence for the operator. The last node of a shard has no one to wait for.
    pub async fn wait_for_copy(&self) -> Result<(), String> {
        let node = &self.0.node;
        let end = Instant::now() + FLUSH_TIME;
        if let Some(reason) = node.why_silent() {
            return Err(reason.to_owned());
        }
        let made = node.own_changes().await.made;
        loop {
            let now = node.own_changes().await;
            // Clients may still be writing, and their later changes are on their way.
            let unshared = now.unshared.saturating_sub(now.made.saturating_sub(made));
            // The count covers only this run. The disk may also have the only copy of a change from an earlier run, until a peer has
            // confirmed all that the node had at its start.
            if !now.has_peers || unshared == 0 && now.has_shared_older {
                return Ok(());
            }
            if Instant::now() >= end {
                return Err(only_copy(node.name(), unshared, node.metrics().journal.is_some()));
            }
            sleep(CHECK_INTERVAL).await;
        }
    }

    /// Waits until the peers have acknowledged all changes, for at most [`FLUSH_TIME`], then leaves the cluster. A
    /// [silent](super::twins) node tells its peers nothing.
    pub async fn leave(&self) {
        let Some(commands) = &self.0.commands else { return };
        if self.0.node.why_silent().is_some() {
            return;
        }
        self.0.node.refuse_other_shards();
        if timeout(FLUSH_TIME, self.0.node.flushed()).await.is_err() {
            tracing::warn!(
                "leaving before all peers have acknowledged all changes: they are on this disk, and \
                 reach the peers after the next start"
            );
        }
        let (done, left) = oneshot::channel();
        let _ = commands.send(Command::Leave { done }).await;
        let _ = left.await;
        self.0.left.send_replace(true);
    }
}

fn only_copy(name: &str, changes: u64, has_folder: bool) -> String {
    let what = match changes {
        0 => "no peer has confirmed the likes that it had at its start".to_owned(),
        _ => format!("has {} that no peer has confirmed", counted(changes, "change")),
    };
    let remedy = match has_folder {
        true => "keep its data folder, and start the node again where it can reach its peers",
        false => "the node has no data folder, so these are lost",
    };
    format!("{name} is stopping, but {what}: {remedy}")
}
