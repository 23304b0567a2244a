//! The status of the cluster, as reported by a node.

use std::collections::BTreeSet;

use serde::Deserialize;

/// The response of `GET /v1/cluster`, with the fields that tests use.
#[derive(Clone, Debug, Deserialize)]
pub struct View {
    /// The id of the node.
    pub id: String,
    /// The digest of its likes.
    pub digest: String,
    /// Whether all peers have the same digest.
    pub equal: bool,
    /// The voter status, or `None` without voters.
    pub standing: Option<String>,
    /// All known members, including the node itself.
    pub members: Vec<Member>,
}

/// A member in a [`View`].
#[derive(Clone, Debug, Deserialize)]
pub struct Member {
    /// The name, which is unknown until the first link.
    pub name: Option<String>,
    /// The id, which is stored in the data folder.
    pub id: String,
    /// The cluster address.
    pub address: String,
    /// `alive`, `suspect`, `down` or `left`.
    pub state: String,
    /// The incarnation, which grows with each restart and each refuted suspicion.
    pub incarnation: u64,
    /// Whether this is the node that sent the response.
    #[serde(rename = "self")]
    pub is_self: bool,
    /// Whether there is a link to the member.
    pub linked: bool,
    /// The number of entries in its outbox.
    pub outbox: u64,
    /// The number of entries that the member has not acknowledged.
    pub lag_entries: u64,
}

impl View {
    /// The names of all members that are alive, or their ids if the names are unknown.
    pub fn alive(&self) -> BTreeSet<&str> {
        let alive = self.members.iter().filter(|member| member.state == "alive");
        alive.map(|member| member.name.as_deref().unwrap_or(&member.id)).collect()
    }

    /// All members except the node itself.
    pub fn peers(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| !member.is_self)
    }

    /// The members with this name. There can be several after a node has lost its data.
    pub fn named(&self, name: &str) -> Vec<&Member> {
        self.members.iter().filter(|member| member.name.as_deref() == Some(name)).collect()
    }

    /// The member with this id.
    pub fn member(&self, id: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    /// The state of the member with this id, or "unknown".
    pub fn state(&self, id: &str) -> &str {
        self.member(id).map_or("unknown", |member| member.state.as_str())
    }

    /// Whether the node is an active voter.
    pub fn is_voting(&self) -> bool {
        self.standing.as_deref() == Some("active")
    }
}
