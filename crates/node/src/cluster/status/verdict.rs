//! Whether the cluster is in sync, as this node sees it. The API, the pages, the commands and the metrics all say this.

use std::time::{Duration, SystemTime};

use likewise_api::wording::{NAMES_MAX, count, listed};
use likewise_replica::cluster::health::{Health, HealthReport, STALLED};
use likewise_replica::cluster::shard::Shard;
use likewise_replica::membership::MemberState;
use likewise_replica::replication::peers::PeerStatus;

use crate::cluster::MemberView;
use crate::cluster::ShardView;

mod sharded;
mod voters;

/// How long it may take until there are links in both directions with a member that has just appeared.
const LINK_TIME: Duration = Duration::from_secs(5);

/// How the likes of a member compare with those of this node. The worst state of a member is that of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SyncState {
    /// It is of another shard, and can be reached. The likes of two shards can't be compared.
    Reachable,
    /// It has the same likes, except for those of the last moments.
    InSync,
    /// It has just appeared, and has not reported yet. For this node itself: it waits to hear from most of its shard.
    Waiting,
    /// One of the two nodes is missing older changes.
    CatchingUp,
    /// It is down, or there is no link to it.
    Unreachable,
}

impl SyncState {
    /// All states of a cluster.
    pub const ALL: [Self; 4] = [Self::InSync, Self::Waiting, Self::CatchingUp, Self::Unreachable];

    /// The state in a word.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Reachable => "reachable",
            Self::InSync => "in-sync",
            Self::Waiting => "waiting",
            Self::CatchingUp => "catching-up",
            Self::Unreachable => "unreachable",
        }
    }

    /// The state in the row of this node itself.
    pub(crate) const fn of_this_node(health: Health) -> Self {
        match health {
            Health::Joining | Health::Starting | Health::Behind => Self::CatchingUp,
            Health::Unsure => Self::Waiting,
            Health::Current => Self::InSync,
        }
    }

    /// The state of a member that entered its membership state, or restarted, `age` ago; `None` if it has left. `own` is
    /// the shard of this node.
    pub(crate) fn of(
        state: MemberState,
        age: Duration,
        link: Option<&PeerStatus>,
        own: &Shard,
    ) -> Option<Self> {
        let link = link.filter(|link| link.outgoing && link.incoming);
        Some(match (state, link) {
            (MemberState::Left, _) => return None,
            (MemberState::Down, _) => Self::Unreachable,
            (_, None) if age < LINK_TIME => Self::Waiting,
            (_, None) => Self::Unreachable,
            (_, Some(link)) if link.peer.shard != *own => Self::Reachable,
            (_, Some(link)) => match link.in_sync {
                Some(true) => Self::InSync,
                Some(false) => Self::CatchingUp,
                None => Self::Waiting,
            },
        })
    }
}

/// What a linked peer has said about its health, if it has a problem.
pub(crate) const fn told_health(link: &PeerStatus) -> Option<Health> {
    match link {
        PeerStatus { is_stalled: true, .. } => Some(Health::Behind),
        PeerStatus { is_unsure: true, .. } => Some(Health::Unsure),
        _ => None,
    }
}

/// What is wrong with this node. A stalled node stays current until it lacks a like, but its operator must hear of it.
pub(crate) fn own_cause(report: HealthReport) -> Option<&'static str> {
    let is_stalled = report.is_stalled && report.health == Health::Current;
    report.cause().or_else(|| is_stalled.then_some(STALLED))
}

/// The state of the whole cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The worst state of a member.
    pub sync: SyncState,
    /// The same in one or two sentences, with names and numbers.
    pub sentence: String,
}

impl Verdict {
    /// The verdict on these members, of which the first one is this node. `shards` has all shards, if there are any.
    #[must_use]
    pub fn of(members: &[MemberView], shards: &[ShardView]) -> Self {
        let mut verdict = if shards.is_empty() {
            Self::of_one_shard(members)
        } else {
            sharded::verdict(members, shards)
        };
        // The problem of this node comes first, because it limits what the node knows about the others.
        if members[0].health != Some(Health::Behind) && members[0].cause.is_some() {
            verdict.sentence =
                format!("{} {}", health_sentences(&[&members[0]]).join(" "), verdict.sentence);
        }
        verdict.sentence.truncate(verdict.sentence.trim_end().len());
        let in_repair = members.iter().filter_map(|member| Some((name(member), member.catch_up?)));
        for (name, catch_up) in in_repair.take(NAMES_MAX) {
            verdict.sentence += &format!(" {name} is {catch_up}.");
        }
        verdict
    }

    fn of_one_shard(members: &[MemberView]) -> Self {
        let (me, others) = members.split_first().expect("a node is a member of its cluster");
        let sync = members.iter().filter_map(|member| member.sync).max();
        let sync = sync.unwrap_or(SyncState::InSync);
        let groups = Groups::of(others.iter());
        let staying = others.iter().filter(|member| member.sync.is_some()).count();
        let me_name = name(me);
        let sentence = match staying {
            _ if me.health == Some(Health::Behind) => health_sentences(&[me]).join(" "),
            _ if me.sync == Some(SyncState::CatchingUp) => {
                format!("{me_name} is catching up with the cluster.")
            }
            0 if others.is_empty() => "Single node. Add another to replicate.".to_owned(),
            0 => format!("{me_name} is on its own: all other nodes have left."),
            all if all > 1 && groups.unreachable.len() == all => {
                let lag = describe_lag(&groups.unreachable, " (", ")");
                format!("{me_name} can't reach any other node{lag}.")
            }
            1 if sync == SyncState::InSync => "Both nodes are in sync.".to_owned(),
            all if sync == SyncState::InSync => format!("All {} nodes are in sync.", all + 1),
            _ => {
                let mut sentences = groups.problems();
                if !groups.in_sync.is_empty() {
                    let in_sync = groups.in_sync.len() + 1;
                    sentences.push(format!("The other {in_sync} nodes are in sync."));
                }
                sentences.join(" ")
            }
        };
        Self { sync, sentence }
    }
}

/// The other members by their states.
struct Groups<'a> {
    /// Those that have said that they are behind or unsure. They are in no other group.
    sick: Vec<&'a MemberView>,
    in_sync: Vec<&'a MemberView>,
    waiting: Vec<&'a MemberView>,
    catching_up: Vec<&'a MemberView>,
    unreachable: Vec<&'a MemberView>,
}

impl<'a> Groups<'a> {
    fn of(others: impl Iterator<Item = &'a MemberView> + Clone) -> Self {
        let is_sick = |member: &&MemberView| {
            member.health.is_some() && member.sync != Some(SyncState::Unreachable)
        };
        let sick = others.clone().filter(is_sick).collect();
        let others = others.filter(|member| !is_sick(member));
        let in_state = |state| others.clone().filter(|member| member.sync == Some(state)).collect();
        let [in_sync, waiting, catching_up, unreachable] = SyncState::ALL.map(in_state);
        Self { sick, in_sync, waiting, catching_up, unreachable }
    }

    /// A sentence for each problem.
    fn problems(&self) -> Vec<String> {
        let Self { waiting, catching_up, unreachable, .. } = self;
        let mut sentences = health_sentences(&self.sick);
        if !catching_up.is_empty() {
            let verb = if catching_up.len() == 1 { "is" } else { "are" };
            let lag = describe_lag(catching_up, ", ", "");
            sentences.push(format!("{} {verb} catching up{lag}.", names(catching_up)));
        }
        if !unreachable.is_empty() {
            let lag = describe_lag(unreachable, " (", ")");
            sentences.push(format!("Can't reach {}{lag}.", names(unreachable)));
        }
        if !waiting.is_empty() {
            sentences.push(format!("Waiting for {} to report.", names(waiting)));
        }
        sentences
    }
}

/// A sentence for each of these members whose health has a cause. Beyond [`NAMES_MAX`], the others are only named.
fn health_sentences(members: &[&MemberView]) -> Vec<String> {
    let (told, others) = members.split_at(members.len().min(NAMES_MAX));
    let sentence = |member: &&MemberView| {
        let name = name(member);
        let cause = member.cause?;
        Some(match member.health? {
            Health::Current => format!("{name} can't store likes: {cause}."),
            health => format!("{name} is {}: {cause}.", health.name()),
        })
    };
    let more = (!others.is_empty()).then(|| format!("Also behind or unsure: {}.", names(others)));
    told.iter().filter_map(sentence).chain(more).collect()
}

pub(crate) fn name(member: &MemberView) -> String {
    member.name.clone().unwrap_or_else(|| match member.address {
        Some(address) => address.to_string(),
        None => member.node.to_string(),
    })
}

pub(crate) fn names(members: &[&MemberView]) -> String {
    listed(members.iter().map(|member| name(member)))
}

/// How far the last of these members is behind, between `before` and `after`; empty if that is unknown.
fn describe_lag(members: &[&MemberView], before: &str, after: &str) -> String {
    match members.iter().filter_map(|member| member.missing).max() {
        None | Some(0) => String::new(),
        Some(1) => format!("{before}1 change behind{after}"),
        Some(changes) => format!("{before}about {} changes behind{after}", rounded(changes)),
    }
}

/// Two digits of a number, with thousands separators: a sentence that changes with each like can't be read.
fn rounded(number: u64) -> String {
    let unit = 10_u64.pow(number.max(1).ilog10().saturating_sub(1));
    count(number / unit * unit)
}

/// How long a member has been in its state.
pub(crate) fn age(since: SystemTime) -> Duration {
    SystemTime::now().duration_since(since).unwrap_or_default()
}

#[cfg(test)]
pub(crate) mod tests {
    use likewise_replica::cluster::member::{NodeId, Peer};

    use super::*;

    pub(crate) fn member(number: u64, sync: Option<SyncState>, missing: Option<u64>) -> MemberView {
        MemberView {
            node: NodeId(number),
            is_self: number == 0,
            name: Some(format!("n{number}")),
            address: None,
            http: None,
            state: MemberState::Alive,
            since: SystemTime::UNIX_EPOCH,
            incarnation: 1,
            version: None,
            uptime: None,
            shard: None,
            copies: None,
            link: None,
            sync,
            missing,
            catch_up: None,
            health: None,
            cause: None,
            is_stalled: false,
        }
    }

    fn sentence(others: &[(SyncState, u64)]) -> String {
        let others = (1..).zip(others);
        let others =
            others.map(|(number, &(sync, missing))| member(number, Some(sync), Some(missing)));
        let members: Vec<_> =
            [member(0, Some(SyncState::InSync), None)].into_iter().chain(others).collect();
        let verdict = Verdict::of(&members, &[]);
        assert_eq!(Some(verdict.sync), members.iter().filter_map(|member| member.sync).max());
        verdict.sentence
    }

    #[test]
    fn the_sentence_names_the_nodes_with_problems() {
        use SyncState::{CatchingUp, InSync, Unreachable, Waiting};
        let (good, late, gone, new) =
            ((InSync, 3), (CatchingUp, 1_234), (Unreachable, 1), (Waiting, 0));
        for (others, expected) in [
            (&[][..], "Single node. Add another to replicate."),
            (&[good], "Both nodes are in sync."),
            (&[good; 4], "All 5 nodes are in sync."),
            (
                &[good, late],
                "n2 is catching up, about 1,200 changes behind. The other 2 nodes are in sync.",
            ),
            (&[late, late], "n1 and n2 are catching up, about 1,200 changes behind."),
            (&[gone], "Can't reach n1 (1 change behind)."),
            (&[gone; 4], "n0 can't reach any other node (1 change behind)."),
            (
                &[good, gone, new],
                "Can't reach n2 (1 change behind). Waiting for n3 to report. The other 2 nodes are in sync.",
            ),
            (&[new; 6], "Waiting for n1, n2, n3 and 3 more to report."),
        ] {
            assert_eq!(sentence(others), expected);
        }
        let left = [member(0, Some(InSync), None), member(1, None, None)];
        assert_eq!(
            Verdict::of(&left, &[]).sentence,
            "n0 is on its own: all other nodes have left."
        );
    }

    #[test]
    fn a_sick_node_is_named_with_its_cause() {
        use SyncState::{CatchingUp, InSync, Unreachable, Waiting};
        let with = |number, sync, health: Health| MemberView {
            health: Some(health),
            cause: health.cause(false),
            ..member(number, Some(sync), None)
        };
        let sentence = |members: &[MemberView]| Verdict::of(members, &[]).sentence;
        let behind = "n1 is behind: its disk hangs, has failed or is full, or its memory is full.";
        let sick = with(1, CatchingUp, Health::Behind);
        assert_eq!(sentence(&[with(0, InSync, Health::Current), sick.clone()]), behind);
        assert_eq!(sentence(&[sick, member(0, Some(InSync), None)]), behind);
        let hung = MemberView { cause: Some(STALLED), ..with(0, InSync, Health::Current) };
        let said = sentence(&[hung, member(1, Some(InSync), None)]);
        assert!(said.starts_with("n0 can't store likes: its disk hangs"), "{said}");
        assert_eq!(
            sentence(&[with(0, Waiting, Health::Unsure), member(1, Some(Unreachable), None)]),
            "n0 is unsure: it has lost touch with half or more of the nodes that hold its posts, so its answers may be old. Can't reach n1."
        );
    }

    #[test]
    fn a_member_without_links_is_unreachable_after_a_moment() {
        let name = String::new();
        let peer = Peer::named(NodeId(1), name);
        let half = PeerStatus { outgoing: true, in_sync: Some(true), ..PeerStatus::new(peer) };
        let whole = PeerStatus { incoming: true, ..half.clone() };
        let of = |state, age, link| {
            SyncState::of(state, Duration::from_secs(age), link, &Shard::default())
        };
        assert_eq!(of(MemberState::Alive, 1, None), Some(SyncState::Waiting));
        assert_eq!(of(MemberState::Alive, 60, Some(&half)), Some(SyncState::Unreachable));
        assert_eq!(of(MemberState::Suspect, 60, Some(&whole)), Some(SyncState::InSync));
        assert_eq!(of(MemberState::Down, 0, Some(&whole)), Some(SyncState::Unreachable));
        assert_eq!(of(MemberState::Left, 0, None), None);
    }

    #[test]
    fn a_member_of_another_shard_is_reachable_or_not_whatever_its_likes() {
        let peer = Peer { shard: "b".into(), ..Peer::named(NodeId(1), "") };
        let link = PeerStatus { outgoing: true, incoming: true, ..PeerStatus::new(peer) };
        let of = |state, link| SyncState::of(state, Duration::from_secs(60), link, &"a".into());
        assert_eq!(of(MemberState::Alive, Some(&link)), Some(SyncState::Reachable));
        assert_eq!(of(MemberState::Alive, None), Some(SyncState::Unreachable));
        assert_eq!(of(MemberState::Down, Some(&link)), Some(SyncState::Unreachable));
    }
}
