//! All that one node knows about its cluster. This is the input of the rules.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use likewise_replica::cluster::copies::{CopySettings, Storage};

use crate::facts::{Facts, Shared};

/// The members of a cluster, or a single node.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// The members that have not left, with the node itself. They are sorted by name, so that all nodes word a finding alike.
    pub members: Vec<Member>,
    /// The names of the nodes that have stopped cleanly, and so are no members any more.
    pub stopped: Vec<String>,
    /// The shards that own posts. The list is empty if the cluster has no shards.
    pub open_shards: Vec<String>,
    /// The addresses in `--join`, if the node has looked for a peer there for a while, and knows none.
    pub silent_seeds: Vec<String>,
    /// The address of a peer that the node has just refused or could not link to, and the cause.
    pub failed_contact: Option<(SocketAddr, String)>,
    /// The clock of the node that makes the survey, in seconds since 1970.
    pub now: i64,
}

/// One node.
#[derive(Clone, Debug, Default)]
pub struct Member {
    /// Its name, or its address while the name is unknown.
    pub name: String,
    /// Its id.
    pub id: String,
    /// Its cluster address.
    pub address: Option<SocketAddr>,
    /// Its shard, if the cluster has shards and the member has told its own.
    pub shard: Option<String>,
    /// Whether it is down, or has no links with the node that makes the survey.
    pub is_unreachable: bool,
    /// Whether its disk or its memory takes no likes of peers.
    pub is_stalled: bool,
    /// Its release.
    pub release: Option<String>,
    /// How long it has been running.
    pub uptime: Option<Duration>,
    /// Its zone, its `min-copies` and its storage.
    pub copies: Option<CopySettings>,
    /// The member's facts. `None` while the member is unreachable, and until the facts arrive on the link.
    pub facts: Option<Facts>,
    /// The seconds by which its clock is ahead of the clock of the node that makes the survey.
    pub clock_lead: Option<i64>,
}

/// The members of one shard. A cluster without shards counts as one shard.
pub(crate) struct Shard<'a> {
    pub(crate) name: Option<&'a str>,
    pub(crate) members: Vec<&'a Member>,
}

impl Survey {
    /// The members that can be reached. Only their settings count, because a node may return with other settings.
    pub(crate) fn running(&self) -> impl Iterator<Item = &Member> + Clone {
        self.members.iter().filter(|member| !member.is_unreachable)
    }

    /// The members that have told their facts.
    pub(crate) fn facts(&self) -> impl Iterator<Item = (&Member, &Facts)> {
        self.running().filter_map(|member| Some((member, member.facts.as_ref()?)))
    }

    /// The members whose facts meet a condition.
    pub(crate) fn with(&self, condition: impl Fn(&Facts) -> bool) -> Vec<&Member> {
        self.facts().filter(|(_, facts)| condition(facts)).map(|(member, _)| member).collect()
    }

    /// The running members, grouped by a value. Members without the value are left out.
    pub(crate) fn grouped_by<'a, T: Ord>(
        &'a self,
        value_of: impl Fn(&'a Member) -> Option<T>,
    ) -> BTreeMap<T, Vec<&'a Member>> {
        group(self.running(), value_of)
    }

    /// The shards that have members or posts.
    pub(crate) fn shards(&self) -> Vec<Shard<'_>> {
        let mut shards: BTreeMap<Option<&str>, Vec<&Member>> =
            self.open_shards.iter().map(|name| (Some(name.as_str()), Vec::new())).collect();
        for member in &self.members {
            let has_known_shard = member.shard.is_some() || self.open_shards.is_empty();
            if has_known_shard {
                shards.entry(member.shard.as_deref()).or_default().push(member);
            }
        }
        shards.into_iter().map(|(name, members)| Shard { name, members }).collect()
    }

    /// The voters of a shard whose names no member has. A member that is down may not have told its shard.
    pub(crate) fn missing_voters<'a>(&self, shard: &Shard<'a>) -> Vec<&'a str> {
        let unplaced = self.members.iter().filter(|member| member.shard.is_none());
        let known = shard.members.iter().copied().chain(unplaced);
        let is_missing = |voter: &&str| known.clone().all(|member| member.name != *voter);
        shard.voters().iter().map(String::as_str).filter(is_missing).collect()
    }

    pub(crate) const fn is_single_node(&self) -> bool {
        self.members.len() == 1
    }
}

impl Member {
    pub(crate) fn min_copies(&self) -> Option<usize> {
        self.copies.as_ref().map(|copies| copies.min_copies)
    }

    pub(crate) fn zone(&self) -> Option<&str> {
        self.copies.as_ref()?.zone.as_deref()
    }

    /// The setting `expect-nodes`, unless the member ignores it.
    pub(crate) fn expect_nodes(&self) -> Option<usize> {
        self.facts.as_ref().filter(|_| !self.counts_voters()).map(|facts| facts.setup.expect_nodes)
    }

    /// Its list of voters, if it has told its facts. The list is empty if the member has no voters.
    pub(crate) fn voters(&self) -> Option<&[String]> {
        Some(&self.facts.as_ref()?.setup.voters)
    }

    /// Whether each of its writes is known to wait for a majority of the voters.
    pub(crate) fn counts_voters(&self) -> bool {
        self.min_copies() > Some(1)
    }

    /// Whether it is known to store no copies of its peers' writes now.
    pub(crate) fn stores_no_copies(&self) -> bool {
        let is_current = self.facts.as_ref().is_none_or(|facts| facts.not_current.is_none());
        self.is_unreachable || self.is_stalled || !is_current || !self.syncs()
    }

    /// Whether it syncs each write. A member that has not told its storage counts as syncing.
    pub(crate) fn syncs(&self) -> bool {
        self.copies.as_ref().is_none_or(|copies| copies.storage == Storage::SyncedDisk)
    }

    pub(crate) fn digest(&self, setting: Shared) -> Option<u64> {
        self.facts.as_ref()?.setup.digests.get(setting)
    }
}

impl<'a> Shard<'a> {
    /// The shard as the subject of a sentence.
    pub(crate) fn subject(&self) -> String {
        self.name.map_or_else(|| "The cluster".to_owned(), |name| format!("Shard {name}"))
    }

    pub(crate) fn running(&self) -> impl Iterator<Item = &'a Member> + Clone {
        self.members.iter().copied().filter(|member| !member.is_unreachable)
    }

    /// The highest `min-copies` of the running members.
    pub(crate) fn min_copies(&self) -> usize {
        self.running().filter_map(Member::min_copies).max().unwrap_or(1)
    }

    /// The list of voters that most running members have. It is empty if no member has told of any voter.
    pub(crate) fn voters(&self) -> &'a [String] {
        let lists = group(self.running(), |member| member.voters().filter(|it| !it.is_empty()));
        let commonest = lists.into_iter().min_by_key(|(_, members)| Reverse(members.len()));
        commonest.map(|(voters, _)| voters).unwrap_or_default()
    }

    /// Whether a running member confirms writes under this name. What a member has not told does not count against it.
    pub(crate) fn has_vote_of(&self, voter: &str) -> bool {
        self.running().filter(|member| member.name == voter).any(|member| {
            let is_active = member.facts.as_ref().is_none_or(|facts| facts.has_vote != Some(false));
            let has_same_list = member.voters().is_none_or(|list| list == self.voters());
            let is_durable = member.syncs() || !self.counts_voters();
            is_active && has_same_list && is_durable && !member.is_stalled
        })
    }

    /// Whether the writes of any running member wait for a majority of the voters.
    pub(crate) fn counts_voters(&self) -> bool {
        self.running().any(Member::counts_voters)
    }
}

/// The members, grouped by a value. Members without the value are left out.
pub(crate) fn group<'a, T: Ord>(
    members: impl Iterator<Item = &'a Member>,
    value_of: impl Fn(&'a Member) -> Option<T>,
) -> BTreeMap<T, Vec<&'a Member>> {
    let mut groups: BTreeMap<T, Vec<&Member>> = BTreeMap::new();
    for member in members {
        if let Some(value) = value_of(member) {
            groups.entry(value).or_default().push(member);
        }
    }
    groups
}
