//! Asks another member of the cluster for its number of likes.

use std::time::Duration;

use likewise_args::NodeArgs;
use serde_json::Value;

use crate::client::Client;
use crate::client::trust::Trust;
use crate::error::ClientError;
use crate::top::rates::Metrics;

/// How long a member may take for each answer. After that its number of likes is unknown.
const TIMEOUT: Duration = Duration::from_millis(500);

/// The clients of one member's address.
pub(super) struct Peer {
    without_token: Client,
    with_token: Client,
}

impl Peer {
    pub(super) fn new(connection: &NodeArgs) -> Result<Self, ClientError> {
        Ok(Self {
            without_token: Client::trusting(&connection.url, &Trust::of(connection))?,
            with_token: Client::of(connection)?,
        })
    }

    /// The number of likes of the member with this name, if that member answers at the address.
    pub(super) fn likes(&self, name: &str) -> Option<u64> {
        // The address belongs to the cluster's network. If `top` reaches the cluster through a tunnel, another machine may have
        // the same address here, and that machine must not get the token.
        let greeting = self.without_token.within(TIMEOUT, "/").ok()?;
        if serde_json::from_str::<Value>(&greeting).ok()?["node_name"] != name {
            return None;
        }
        let metrics = self.with_token.within(TIMEOUT, "/metrics").ok()?;
        Some(Metrics::parse(&metrics).likes as u64)
    }
}
