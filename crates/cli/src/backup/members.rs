//! The members of a cluster. A copy of a cluster may have its name, its key and its likes, but not the ids of its nodes.

use jiff::Timestamp;
use jiff::fmt::rfc2822;
use likewise_api::cluster::ClusterAnswer;

use crate::client::{Client, header_text};
use crate::error::ClientError;

/// The members as one node knows them, also those that are down.
pub(super) struct Members {
    /// The URL of that node.
    pub(super) url: String,
    /// The clock of that node, rounded down to a second.
    pub(super) clock: Option<Timestamp>,
    pub(super) ids: Vec<u64>,
    pub(super) names: Vec<String>,
}

impl Members {
    pub(super) fn ask(nodes: &Client) -> Result<Self, ClientError> {
        let fetched = nodes.fetch("/v1/cluster", std::time::Duration::ZERO)?;
        let answer = serde_json::from_slice::<ClusterAnswer<'_>>(&fetched.body);
        let members = answer.map(|answer| answer.members).unwrap_or_default();
        let ids = members.iter().filter_map(|member| u64::from_str_radix(&member.id, 16).ok());
        let ids = Vec::from_iter(ids);
        if ids.is_empty() {
            let answer = String::from_utf8_lossy(&fetched.body).into_owned();
            return Err(ClientError::Answer { url: fetched.url, answer });
        }
        let names = members.into_iter().filter_map(|member| member.name).collect();
        let date = header_text(&fetched.headers, "date").and_then(|date| rfc2822::parse(date).ok());
        Ok(Self { url: fetched.url, clock: date.map(|date| date.timestamp()), ids, names })
    }
}
