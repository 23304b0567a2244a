//! The settings for visitors that must be the same on all nodes, because a load balancer sends a visitor to any of them.
//!
//! Nodes tell each other these settings when a link opens. Nodes that differ still link, because they differ during each
//! change of a setting. They warn instead.

use serde::{Deserialize, Serialize};

use super::MemberView;
use super::verdict::names;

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

/// A setting, and what to say if nodes differ in it.
struct Setting {
    value: fn(&VisitorSettings) -> Option<u64>,
    name: &'static str,
    advice: &'static str,
}

const SETTINGS: [Setting; 2] = [
    Setting {
        value: |settings| settings.private_kinds,
        name: "private-kinds",
        advice: "A node that lacks a kind in this list shows visitors who gave such likes, so start all nodes with the \
                 same --private-kinds.",
    },
    Setting {
        value: |settings| settings.anonymous_secrets,
        name: "their secrets for anonymous visitors",
        advice: "A visitor whose token a node rejects gets a new id. Copy the file anonymous.key from the data folder of the \
                 oldest node into the data folders of all nodes, and restart them.",
    },
];

impl VisitorSettings {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Logs a warning for each setting in which a peer differs from this node.
    pub(crate) fn log_differences(&self, peer_name: &str, of_peer: &Self) {
        for setting in SETTINGS.iter().filter(|setting| setting.differs(self, of_peer)) {
            tracing::warn!("{}", setting.warning(peer_name));
        }
    }
}

impl Setting {
    fn differs(&self, own: &VisitorSettings, other: &VisitorSettings) -> bool {
        (self.value)(own).zip((self.value)(other)).is_some_and(|(own, other)| own != other)
    }

    fn warning(&self, others: &str) -> String {
        format!("This node and {others} differ in {}. {}", self.name, self.advice)
    }
}

/// A warning for each setting in which active members differ from this node, which is the first of the `members`.
#[must_use]
pub fn warnings(members: &[MemberView]) -> Vec<String> {
    let Some((me, others)) = members.split_first() else { return Vec::new() };
    let warning = |setting: &Setting| {
        let active = others.iter().filter(|member| member.state.is_active());
        let differing = Vec::from_iter(
            active.filter(|member| setting.differs(&me.visitor_settings, &member.visitor_settings)),
        );
        (!differing.is_empty()).then(|| setting.warning(&names(&differing)))
    };
    SETTINGS.iter().filter_map(warning).collect()
}

#[cfg(test)]
mod tests {
    use likewise_replica::membership::MemberState;

    use super::*;
    use crate::cluster::verdict::tests::member;

    fn node(number: u64, private_kinds: Option<u64>) -> MemberView {
        let visitor_settings = VisitorSettings { private_kinds, anonymous_secrets: Some(7) };
        MemberView { visitor_settings, ..member(number, None, None) }
    }

    #[test]
    fn only_active_members_that_tell_another_value_are_named() {
        let down = MemberView { state: MemberState::Down, ..node(4, Some(2)) };
        let members = [node(0, Some(1)), node(1, Some(1)), node(2, Some(2)), node(3, None), down];
        let [warning] = &warnings(&members)[..] else { panic!("not one warning") };
        assert!(warning.starts_with("This node and n2 differ in private-kinds."), "{warning}");
        assert!(warnings(&members[..2]).is_empty());
    }
}
