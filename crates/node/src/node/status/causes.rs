//! Why a node is not current, in words. Each text names one cause, and docs/operating/health.md has a row for each.

use likewise_api::wording::counted;
use likewise_replica::cluster::health::{HealthReport, Wait};
use likewise_replica::cluster::member::NodeId;
use likewise_replica::request::majority::ReplyStatus;

use crate::memory;
use crate::node::Node;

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
        let Some(wait) = report.wait() else {
            let general_cause = report.cause()?;
            let cause = stall.as_deref().unwrap_or(general_cause);
            return Some(format!("{} is {}: {cause}", self.name(), report.health.name()));
        };
        if let Some((doing, _)) = &*self.0.readiness.copying.lock() {
            return Some(doing.clone());
        }
        // A node without a link has nothing to store yet.
        let stall = stall.filter(|_| !self.0.cluster.lock().peers.is_empty());
        // Beside a cause that needs the operator, a percentage would suggest that waiting helps.
        let progress = report.catch_up.filter(|_| matches!(wait, Wait::AnyPeer | Wait::Likes(_)));
        let cause = stall.unwrap_or_else(|| match progress {
            Some(progress) => format!("{} ({progress})", self.describe_wait(wait)),
            None => self.describe_wait(wait),
        });
        Some(format!("catching up with the cluster: {cause}"))
    }

    /// What this node refuses because its memory is full, if it is.
    pub(crate) fn memory_problem(&self) -> Option<String> {
        let (level, usage) = self.memory()?;
        memory::problem(level, usage)
    }

    pub(crate) fn describe_wait(&self, wait: Wait) -> String {
        match wait {
            Wait::AnyPeer | Wait::Stranger => self.describe_search(),
            Wait::Voters => format!("this node waits for the voters{}", self.missing_voters()),
            Wait::OtherList(peer) => {
                let name = self.name_of(peer);
                let members = self.0.members.lock();
                let found = members.iter().find(|member| member.identity.node == peer);
                let list = found.and_then(|member| member.voters.as_ref());
                format!(
                    "{name} has the voters {}, and the list of this node lacks most of them; give all nodes of a shard the same \
                     --voters, or start the nodes of a new shard with --shard and empty data folders; if {name} is gone for good, run `likewise forget \
                     {name}` at this node",
                    list.map(ToString::to_string).unwrap_or_default()
                )
            }
            Wait::LostShard => format!(
                "all voters of shard {0} have returned empty, and its likes would be missing; bring a data folder back, or run \
                 `likewise shard open {0} --empty` at a node of another shard, and then restore a backup",
                self.own_shard().shard
            ),
            Wait::Nodes { expected, found } => {
                let scope = if self.has_shards() { " for this shard" } else { "" };
                format!(
                    "expect-nodes is {expected}{scope}, but this node has found only {found}, itself included; start or \
                     reconnect the others"
                )
            }
            Wait::Absent(member) if self.name_of(member) == self.name() => {
                "an earlier node with the name of this node still counts as running; if that lasts, stop that node".to_owned()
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
            Wait::Likes(peer) => format!("this node is getting the likes of {}", self.name_of(peer)),
            Wait::Disk => "this node is saving the likes that it has copied".to_owned(),
            Wait::Slots => "this node has yet to get the posts of its shard, or to hear which nodes hold the other posts".to_owned(),
        }
    }

    /// Why a voter is not ready for writes, although other voters may be enough for them.
    pub(crate) fn describe_missing_vote(&self) -> String {
        format!(
            "this node does not vote yet, because it must first get the latest writes of the other voters{}",
            self.missing_voters()
        )
    }

    /// The end of a sentence that names the other voters that can't be reached, or have another list.
    fn missing_voters(&self) -> String {
        let voters = self.quorum().into_iter().flat_map(|quorum| quorum.voters);
        let is_missing = |(name, status): &(String, ReplyStatus)| {
            name != self.name()
                && matches!(status, ReplyStatus::Unreachable | ReplyStatus::OtherVoters)
        };
        let missing = voters.filter(is_missing);
        let missing =
            Vec::from_iter(missing.map(|(name, status)| format!("{name}: {}", status.as_str())));
        if missing.is_empty() {
            return String::new();
        }
        let scope = if self.has_shards() { " in this shard" } else { "" };
        format!(
            " ({}); start nodes with these names{scope}, and with the same --voters",
            missing.join(", ")
        )
    }

    /// Why this node still looks for a peer to catch up with.
    fn describe_search(&self) -> String {
        let linked = self.0.cluster.lock().peers.len() as u64;
        if linked == 0 {
            return "no link to any member yet".to_owned();
        }
        // A member tells its shard with its first link.
        let members = self.0.members.lock();
        match members.iter().find(|member| member.state.is_active() && member.shard.is_none()) {
            Some(member) => format!(
                "no link yet to the member at {}, which may have likes; if that lasts, let this node reach that TCP port, or \
                 stop that member",
                member.identity.address
            ),
            None => format!(
                "{} linked, but this node has not caught up with any yet",
                counted(linked, "member")
            ),
        }
    }

    /// The name of a member, or else its id. `likewise forget` takes both.
    fn name_of(&self, member: NodeId) -> String {
        let members = self.0.members.lock();
        let known = members.iter().find(|known| known.identity.node == member);
        known.and_then(|known| known.name.clone()).unwrap_or_else(|| member.to_string())
    }
}
