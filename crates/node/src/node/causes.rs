//! Why a node is not current, in words. Each text names one cause, and docs/operating/health.md has a row for each.

use likewise_api::wording::counted;
use likewise_replica::cluster::health::{HealthReport, Wait};
use likewise_replica::cluster::member::NodeId;

use super::Node;
use crate::memory;

impl Node {
    /// Why this node is not current, if it is not.
    #[must_use]
    pub fn explain(&self, report: HealthReport) -> Option<String> {
        if let Some(reason) = self.why_silent() {
            return Some(reason.to_owned());
        }
        let stall = if report.is_stalled {
            self.read_only().or_else(|| self.memory_problem())
        } else {
            None
        };
        let Some(wait) = report.wait else {
            let general_cause = report.cause()?;
            let cause = stall.as_deref().unwrap_or(general_cause);
            return Some(format!("{} is {}: {cause}", self.name(), report.health.name()));
        };
        let image = self.0.readiness.copying.lock().as_ref().map(|(doing, _)| doing.clone());
        let cause = stall.or(image).unwrap_or_else(|| match report.catch_up {
            Some(progress) => format!("{} ({progress})", self.describe(wait)),
            None => self.describe(wait),
        });
        Some(format!("catching up with the cluster: {cause}"))
    }

    /// What this node refuses because its memory is full, if it is.
    pub(super) fn memory_problem(&self) -> Option<String> {
        let (level, usage) = self.memory()?;
        memory::problem(level, usage)
    }

    pub(super) fn describe(&self, wait: Wait) -> String {
        match wait {
            Wait::AnyPeer => match self.0.cluster.lock().peers.len() {
                0 => "no link to any member yet".to_owned(),
                linked => format!("{} linked, but this node has not caught up with any yet", counted(linked as u64, "member")),
            },
            Wait::Nodes { expected, found } => {
                let scope = if self.has_shards() { " for this shard" } else { "" };
                format!(
                    "expect-nodes is {expected}{scope}, but this node has found only {found}, itself included; start or \
                     reconnect the others"
                )
            }
            Wait::Absent(member) => {
                let name = self.name_of(member);
                format!(
                    "this node can't reach {name}, which may have the only copy of some likes; start or reconnect {name}, or \
                     run `likewise forget {name}` at this node if the disk of {name} is lost"
                )
            }
            Wait::Silent(peer) => format!(
                "nothing arrives from {} yet; if that lasts, check that this peer can reach the cluster port of this node, and \
                 that the peer's disk does not hang",
                self.name_of(peer)
            ),
            Wait::OldRelease(peer) => format!(
                "{} can store no more likes, and release 0.6.0 then sends none; update that peer",
                self.name_of(peer)
            ),
            Wait::Likes(peer) => format!("this node is getting the likes of {}", self.name_of(peer)),
            Wait::Disk => "this node is saving the likes that it has copied".to_owned(),
            Wait::Slots => "this node has yet to get the posts of its shard, or to hear which nodes hold the other posts".to_owned(),
        }
    }

    /// The name of a member, or else its id. `likewise forget` takes both.
    fn name_of(&self, member: NodeId) -> String {
        self.0.member_names.lock().get(&member).cloned().unwrap_or_else(|| member.to_string())
    }
}
