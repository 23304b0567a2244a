//! The write path that both ports share.

use std::sync::Arc;

use likewise_node::cluster::Cluster;
use likewise_node::node::RequestError;
use likewise_replica::request::client::Client;
use likewise_replica::request::majority::Consistency;
use likewise_replica::request::write::{Outcome, Writes};
use prometheus_client::metrics::counter::Counter;

use crate::presence::Presence;
use crate::presence::pauses::Pauses;

/// Gives the writes of clients to a node.
pub(crate) struct WritePath {
    cluster: Cluster,
    /// `None` for a node without a cluster port, which never drops a click.
    pauses: Option<Pauses>,
    /// Counts the writes that were dropped after a pause.
    dropped: Counter,
    waits_for_copies: bool,
}

impl WritePath {
    pub(crate) fn new(cluster: Cluster, dropped: Counter) -> Self {
        let waits_for_copies = cluster.node().copy_status().wanted > 1;
        let has_cluster_port = cluster.address().is_some();
        let pauses = has_cluster_port.then(|| Pauses::watch(log_new_drops(dropped.clone())));
        Self { cluster, pauses, dropped, waits_for_copies }
    }

    /// Gives the writes to the node, unless they could undo a later click.
    pub(crate) async fn write(
        &self,
        mut writes: Writes,
        consistency: Consistency,
        client: &Presence,
    ) -> Result<Vec<Outcome>, RequestError> {
        if self.may_undo_later_click(&writes, client) {
            self.dropped.inc_by(writes.len() as u64);
            return Err(RequestError::Abandoned);
        }
        // Only a node that waits for copies redoes clicks. This future owns `waiting`, so the client also counts as gone
        // once the future is dropped, as for a cancelled request of HTTP/2.
        let waiting = self.waits_for_copies.then(|| Arc::new(client.clone()));
        if let Some(waiting) = &waiting {
            writes = writes.awaited_by(Arc::<Presence>::downgrade(waiting));
        }
        self.cluster.node().write(writes, consistency).await
    }

    /// Whether a click always learns of the user's previous click. That is not so in a shard of several nodes with one copy, where both
    /// sides of a split take writes.
    pub(crate) fn finds_each_click(&self) -> bool {
        self.waits_for_copies || self.cluster.has_one_node_per_shard()
    }

    /// Whether the client has given up on a click while the process stood still, and may have clicked at another node since.
    fn may_undo_later_click(&self, writes: &Writes, client: &Presence) -> bool {
        self.pauses.as_ref().is_some_and(Pauses::is_waking)
            && writes.has_plain_click()
            && self.cluster.has_other_members()
            && client.has_gone()
    }
}

/// Returns a function that logs one line if the counter has grown since the last call.
fn log_new_drops(dropped: Counter) -> impl FnMut() {
    let mut logged = 0;
    move || {
        let clicks = dropped.get() - logged;
        logged += clicks;
        if clicks > 0 {
            tracing::warn!(
                clicks,
                "this node stood still for over a second, and has dropped the clicks whose clients had closed their \
                 connections, because those users may have clicked again at another node; let your clients wait for \
                 the answer, or send `seen`"
            );
        }
    }
}
