//! One fault gives one finding. If a shard lacks a spare voter or zone because a node has a fault, the finding about that
//! fault also says what the lack means for clients.

use likewise_api::check::names::Name;

use crate::report::{Effect, Finding, Report};

/// The findings whose remedy lets a node store and confirm writes again.
const CAUSES: [Name; 9] = [
    Name::NodeDown,
    Name::NodesMissing,
    Name::ShardLost,
    Name::NotCurrent,
    Name::NotWritable,
    Name::VotersDiffer,
    Name::NoSyncs,
    Name::InMemory,
    Name::MemoryLow,
];

impl Finding {
    /// Whether this finding says why the node with this name does not count.
    fn explains(&self, node: &str) -> bool {
        // A node that has found no peer knows nothing about any other node.
        self.name == Name::JoinUnanswered
            || CAUSES.contains(&self.name) && self.nodes.iter().any(|name| name == node)
    }
}

impl Report {
    /// Adds an effect to the first finding about each of these nodes. Returns the nodes that have no such finding.
    pub(super) fn add_to_causes<'a>(&mut self, nodes: &[&'a str], effect: Effect) -> Vec<&'a str> {
        let mut unexplained = Vec::new();
        for &node in nodes {
            match self.findings.iter_mut().find(|finding| finding.explains(node)) {
                Some(cause) => cause.effect = cause.effect.max(Some(effect)),
                None => unexplained.push(node),
            }
        }
        unexplained
    }
}
