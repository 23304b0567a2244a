//! The settings for visitors that must be the same on all nodes, because a load balancer sends a visitor to any of them.
//!
//! Nodes tell each other these settings when a link opens. Nodes that differ still link, because they differ during each
//! change of a setting. The check reports the difference instead.

use likewise_check::facts::{Digests, Shared};
use serde::{Deserialize, Serialize};

/// Each value is a short digest. It is `None` if the setting does not concern the node, or if the node's release does not
/// tell it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitorSettings {
    /// The kinds whose likers the node hides from visitors.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private_kinds: Option<u64>,
    /// The secrets whose anonymous tokens the node accepts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anonymous_secrets: Option<u64>,
}

impl VisitorSettings {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The settings in the form in which the check compares them.
    pub(super) fn digests(&self) -> Digests {
        let private_kinds = self.private_kinds.map(|digest| (Shared::PrivateKinds, digest));
        let secrets = self.anonymous_secrets.map(|digest| (Shared::AnonymousSecrets, digest));
        private_kinds.into_iter().chain(secrets).collect()
    }
}
