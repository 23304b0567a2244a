//! The settings for visitors that must be the same on all nodes, because a load balancer sends a visitor to any of them.
//!
//! Nodes tell each other these settings when a link opens. Nodes that differ still link, because they differ during each
//! change of a setting. The check reports the difference instead.
//!
//! Release 0.9.0 sends and reads these settings only in the hello. Later releases also have them among their
//! [facts](crate::cluster::facts).

use serde::{Deserialize, Serialize};

/// Each value is a short digest. It is `None` if the setting does not concern the node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitorSettings {
    /// The kinds whose likers the node hides from visitors.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private_kinds: Option<u64>,
}

impl VisitorSettings {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
