//! The settings for visitors, as release 0.10.0 expects them in the hello.
//!
//! The check of release 0.10.0 reads these settings only in the hello. This release sends them there too, but reads them
//! among the [facts](crate::cluster::facts) of a peer.

use serde::Serialize;

/// Each value is a short digest. It is `None` if the setting does not concern the node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct VisitorSettings {
    /// The kinds whose likers the node hides from visitors.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub private_kinds: Option<u64>,
}

impl VisitorSettings {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
