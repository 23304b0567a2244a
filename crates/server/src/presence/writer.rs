//! The write path that both ports share.

use std::sync::Arc;

use likewise_node::node::{Node, RequestError};
use likewise_replica::request::client::Client;
use likewise_replica::request::majority::Consistency;
use likewise_replica::request::write::{Outcome, Writes};

use super::Presence;
use super::pauses::Pauses;

/// Gives the writes of clients to a node.
pub(crate) struct Writer {
    node: Node,
    pauses: Pauses,
    waits_for_copies: bool,
}

impl Writer {
    pub(crate) fn new(node: Node) -> Self {
        let waits_for_copies = node.copy_status().wanted > 1;
        Self { node, pauses: Pauses::watch(), waits_for_copies }
    }

    /// Like [`Node::write`], unless the client has given up on a click while the process stood still.
    pub(crate) async fn write(
        &self,
        mut writes: Writes,
        consistency: Consistency,
        client: &Presence,
    ) -> Result<Vec<Outcome>, RequestError> {
        if self.pauses.is_waking() && writes.has_plain_click() && client.has_gone() {
            return Err(RequestError::Abandoned);
        }
        // Only a node that waits for copies redoes clicks. This future owns `waiting`, so the client also counts as gone
        // once the future is dropped, as for a cancelled request of HTTP/2.
        let waiting = self.waits_for_copies.then(|| Arc::new(client.clone()));
        if let Some(waiting) = &waiting {
            writes = writes.awaited_by(Arc::<Presence>::downgrade(waiting));
        }
        self.node.write(writes, consistency).await
    }
}
