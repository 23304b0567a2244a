//! Opening and closing shards: a survey of what all nodes hold, what would move under a map, and whether an operator may
//! change it. The checks only spare operators a move that would get stuck. Nothing is lost without them.

use std::collections::{BTreeMap, BTreeSet};

use bytesize::ByteSize;
use likewise_replica::cluster::shard::map::ShardMap;
use likewise_replica::cluster::shard::{Shard, Shards};
use likewise_replica::limits::{MAP_SHARDS_MAX, SHARDS_MAX};
use likewise_replica::membership::MemberState;
use likewise_replica::request::error::RequestError;
use likewise_replica::shards::query::census::Report;
use likewise_state::lattice::Lattice;
use likewise_state::slot::{SLOTS, Slots};
use tokio::task::JoinSet;

use super::{Cluster, MemberView};

/// The nodes of a shard that must have a slot before another shard drops it, unless it has only one.
const COPIES_DEFAULT: usize = 2;

/// The memory of a node without likes. The rest is taken to grow with its entries.
const EMPTY_NODE_BYTES: u64 = 2 << 20;

/// The longest name of a shard that is opened.
const NAME_BYTES_MAX: usize = 32;

/// What an operator wants.
#[derive(Clone, Debug)]
pub enum Change {
    /// Opens a shard, with these copies or the default.
    Open(Shard, Option<u8>),
    /// Closes one.
    Close(Shard),
}

/// Why a shard is not opened or closed. Nothing has changed.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages explain the variants")]
pub enum ChangeError {
    #[error(
        "the cluster has voters, which rule out shards; change clients to consistency local, restart the nodes one by one \
         without --voters and --consistency, and repeat this: see docs/operating/scaling.md"
    )]
    Voters,
    #[error("{0} has voters; restart it without --voters, and repeat this")]
    CannotMove(String),
    #[error(
        "{0:?} can't be the name of a new shard; use 1 to {NAME_BYTES_MAX} of a-z, 0-9, _ and -"
    )]
    Name(String),
    #[error("there is no shard {name:?}; the open ones are {open}")]
    Unknown { name: String, open: String },
    #[error("{0} is the only open shard; open another one first")]
    Last(Shard),
    #[error("a cluster can have {SHARDS_MAX} open shards, and {} names in all; close one, or use an earlier name", MAP_SHARDS_MAX / 4)]
    TooMany,
    #[error(
        "shard {shard} has too few ready nodes to take slots: {linked} of {copies}; start them with --shard {shard} and --join, \
         and repeat this when they are ready"
    )]
    TooFewNodes { shard: Shard, linked: usize, copies: usize },
    #[error("no node of shard {0} answers, and it has slots to give; start one, and repeat this")]
    NoSource(Shard),
    #[error(
        "{node} of shard {shard} would use about {}, and refuses likes from {} on; raise its memory-max, or open another shard first",
        ByteSize(*.needed), ByteSize(*.room)
    )]
    NoRoom { node: String, shard: Shard, needed: u64, room: u64 },
    #[error(transparent)]
    Request(#[from] RequestError),
}

/// What the members hold, and a map to compare that with.
#[derive(Clone, Debug)]
pub struct Survey {
    /// The latest map that any of them knows, or the one after a change.
    pub map: ShardMap,
    /// The owners of the slots by it.
    pub owners: Shards,
    /// The members that have not left, this node first.
    pub nodes: Vec<Surveyed>,
}

/// A member in a survey.
#[derive(Clone, Debug)]
pub struct Surveyed {
    /// Its name, or its id.
    pub name: String,
    /// Its shard, if this node has had a link to it.
    pub shard: Option<Shard>,
    /// `None` if it does not answer.
    pub report: Option<Report>,
}

/// Slots that are to change their shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// The shard that has them.
    pub from: Shard,
    /// Their owner.
    pub to: Shard,
    /// How many they are.
    pub slots: usize,
    /// Their likes and unlikes.
    pub entries: u64,
}

impl Cluster {
    /// Asks all members what they hold.
    ///
    /// # Errors
    /// [`ChangeError::Voters`].
    pub async fn survey(&self) -> Result<Survey, ChangeError> {
        let node = self.node();
        let own = node.report().ok_or(ChangeError::Voters)?;
        let mut map = own.status.map.clone();
        let mut asked = JoinSet::new();
        let members = self.members();
        // A node that has lost its disk is back under its name.
        let is_back =
            |old: &MemberView| members.iter().any(|it| it.link.is_some() && it.name == old.name);
        let others = members[1..]
            .iter()
            .filter(|it| it.link.is_some() || it.state != MemberState::Left && !is_back(it));
        for member in others {
            let name = member.name.clone().unwrap_or_else(|| member.node.to_string());
            let (node, id, shard) =
                (node.clone(), member.node, self.0.peer_metadata.of(member.node).shard);
            asked.spawn(async move { Surveyed { name, shard, report: node.report_of(id).await } });
        }
        let mut nodes = asked.join_all().await;
        nodes.sort_by(|one, other| one.name.cmp(&other.name));
        nodes.iter().flat_map(|it| &it.report).for_each(|it| _ = map.merge(&it.status.map));
        let shard = Some(node.own_shard().shard.clone());
        nodes.insert(0, Surveyed { name: node.name().to_owned(), shard, report: Some(own) });
        Ok(Survey { owners: map.owners(), map, nodes })
    }

    /// Opens or closes a shard, unless this `is_dry_run`. Returns what the nodes held before, with the new map.
    ///
    /// # Errors
    /// If the move could not end, or if this node can't save the map.
    pub async fn change_shards(
        &self,
        change: &Change,
        is_dry_run: bool,
    ) -> Result<Survey, ChangeError> {
        let before = self.survey().await?;
        let peers = self.node().cluster().peers;
        if let Some(it) = peers.into_iter().find(|it| !it.peer.can_move) {
            return Err(ChangeError::CannotMove(it.peer.name));
        }
        let after = before.after(change)?;
        if !is_dry_run && after.map != before.map {
            self.node().raise_map(after.map.clone()).await?;
        }
        Ok(after)
    }
}

impl Survey {
    /// The same nodes under the map after a change, if it is allowed.
    fn after(&self, change: &Change) -> Result<Self, ChangeError> {
        let copies = |shard: &Shard| {
            let nodes = self.nodes.iter().filter(|it| it.shard.as_ref() == Some(shard));
            nodes.count().clamp(1, COPIES_DEFAULT) as u8
        };
        let map = self.map.clone().completed(copies);
        let is_known = |shard| map.all().any(|known| known == shard);
        let open = map.all().filter(|shard| map.is_open(shard)).count();
        let map = match change {
            Change::Open(shard, _) if map.is_open(shard) => return Ok(self.clone()),
            Change::Open(shard, _) if !is_known(shard) && !is_name(shard.name()) => {
                return Err(ChangeError::Name(shard.to_string()));
            }
            Change::Open(shard, _)
                if open >= SHARDS_MAX
                    || !is_known(shard) && map.all().len() >= MAP_SHARDS_MAX / 4 =>
            {
                return Err(ChangeError::TooMany);
            }
            Change::Open(shard, given) => map.opened(shard, given.unwrap_or_else(|| copies(shard))),
            Change::Close(shard) if !is_known(shard) && self.reports_of(shard).next().is_none() => {
                return Err(ChangeError::Unknown {
                    name: shard.to_string(),
                    open: self.owners.names().join(", "),
                });
            }
            Change::Close(shard) if !map.is_open(shard) => return Ok(self.clone()),
            Change::Close(shard) if open == 1 => return Err(ChangeError::Last(shard.clone())),
            Change::Close(shard) => map.closed(shard),
        };
        let after = Self { owners: map.owners(), map, nodes: self.nodes.clone() };
        after.check(&self.owners).map(|()| after)
    }

    /// Checks that each slot with a new owner has a node to give it, and enough nodes with room to take it.
    fn check(&self, before: &Shards) -> Result<(), ChangeError> {
        let mut moved = Slots::NONE;
        for (shard, slots) in self.owners.iter() {
            let (linked, copies) = (self.reports_of(shard).count(), self.map.copies(shard));
            let gained = slots - before.slots(shard);
            let has_them = self.reports_of(shard).any(|it| served(it).includes(&gained));
            if linked < copies && !gained.is_empty() && !has_them {
                return Err(ChangeError::TooFewNodes { shard: shard.clone(), linked, copies });
            }
            moved |= gained;
        }
        let served: Slots = self.reports().map(|(_, report)| served(report)).collect();
        if let Some(slot) = (moved - served).iter().next() {
            return Err(ChangeError::NoSource(before.holder(slot).clone()));
        }
        for node in &self.nodes {
            let memory = node.report.as_ref().and_then(|report| report.memory);
            if let (Some(shard), Some((used, room)), Some(needed)) =
                (&node.shard, memory, self.memory_after(node))
                && needed > room.max(used)
            {
                return Err(ChangeError::NoRoom {
                    node: node.name.clone(),
                    shard: shard.clone(),
                    needed,
                    room,
                });
            }
        }
        Ok(())
    }

    fn reports(&self) -> impl Iterator<Item = (&Shard, &Report)> {
        self.nodes.iter().filter_map(|it| it.shard.as_ref().zip(it.report.as_ref()))
    }

    fn reports_of(&self, shard: &Shard) -> impl Iterator<Item = &Report> {
        self.reports().filter(move |it| it.0 == shard).map(|(_, report)| report)
    }

    /// The shards that are open or have a node, sorted.
    #[must_use]
    pub fn shards(&self) -> BTreeSet<&Shard> {
        self.owners
            .iter()
            .map(|(shard, _)| shard)
            .chain(self.nodes.iter().flat_map(|it| &it.shard))
            .collect()
    }

    /// The report with the most entries of a slot.
    fn fullest(&self, slot: usize) -> Option<&Report> {
        self.reports().map(|(_, report)| report).max_by_key(|report| entries(report, slot))
    }

    /// The slots that nodes still have although their shard does not own them.
    #[must_use]
    pub fn moves(&self) -> Vec<Move> {
        let mut leaving: BTreeMap<&Shard, Slots> = BTreeMap::new();
        for (shard, report) in self.reports() {
            *leaving.entry(shard).or_default() |=
                (served(report) | report.status.orphaned) - self.owners.slots(shard);
        }
        let pairs = leaving
            .into_iter()
            .flat_map(|(from, all)| self.owners.iter().map(move |(to, it)| (from, to, all & it)));
        let of = |(from, to, slots): (&Shard, &Shard, Slots)| {
            let entries =
                slots.iter().filter_map(|slot| Some(entries(self.fullest(slot)?, slot))).sum();
            Move { from: from.clone(), to: to.clone(), slots: slots.len(), entries }
        };
        pairs.filter(|(.., slots)| !slots.is_empty()).map(of).collect()
    }

    /// The entries that nodes still have to get, and those that they have to drop.
    #[must_use]
    pub fn work(&self) -> (u64, u64) {
        let (mut to_copy, mut to_drop) = (0, 0);
        for (shard, report) in self.reports() {
            let owned = self.owners.slots(shard);
            let lacking =
                |slot| self.fullest(slot).map_or(0, |it| entries(it, slot) - entries(report, slot));
            to_copy += (owned - served(report)).iter().map(lacking).sum::<u64>();
            to_drop += (Slots::ALL - owned).iter().map(|slot| entries(report, slot)).sum::<u64>();
        }
        (to_copy, to_drop)
    }

    /// Whether each node that answers has the map, and holds exactly the slots of its shard.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        let is_done = |it: &Report| it.status.owners == self.owners && !it.status.is_moving();
        self.reports().all(|(_, report)| is_done(report))
    }

    /// About how much memory a node will use when the move is over.
    #[must_use]
    pub fn memory_after(&self, node: &Surveyed) -> Option<u64> {
        let (shard, report) = node.shard.as_ref().zip(node.report.as_ref())?;
        let (used, owned) = (report.memory?.0, self.owners.slots(shard));
        let mut bytes = used as f64;
        let own_cost = bytes_per_entry(report);
        let cost = self
            .reports()
            .map(|(_, it)| (it.entries.iter().sum::<u64>(), it))
            .max_by_key(|it| it.0);
        // The node with the most entries tells best what one takes.
        let cost = cost.map_or(own_cost, |(_, it)| bytes_per_entry(it));
        for slot in 0..SLOTS {
            if !owned.contains(slot) {
                bytes -= entries(report, slot) as f64 * own_cost;
            } else if let Some(source) =
                self.fullest(slot).filter(|_| !served(report).contains(slot))
            {
                bytes += (entries(source, slot) - entries(report, slot)) as f64 * cost;
            }
        }
        Some(bytes as u64)
    }
}

fn is_name(name: &str) -> bool {
    let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-');
    (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_allowed)
}

fn served(report: &Report) -> Slots {
    report.status.held | report.status.outgoing
}

fn entries(report: &Report, slot: usize) -> u64 {
    report.entries.get(slot).copied().unwrap_or(0)
}

fn bytes_per_entry(report: &Report) -> f64 {
    let bytes = report.memory.map_or(0, |(used, _)| used.saturating_sub(EMPTY_NODE_BYTES));
    bytes as f64 / report.entries.iter().sum::<u64>().max(1) as f64
}

#[cfg(test)]
mod tests {
    use likewise_replica::shards::moving::status::MoveStatus;

    use super::*;

    /// Shard b still serves its first slots, and no node of shard 0 answers.
    fn without_shard_0(is_b_open: bool) -> Survey {
        let b = Shard::from("b");
        let both = ShardMap::default().completed(|_| 2).opened(&b, 2);
        let outgoing = both.owners().slots(&b);
        let map = if is_b_open { both } else { both.closed(&b) };
        let status = MoveStatus { outgoing, ..MoveStatus::default() };
        let report = Some(Report { status, entries: Vec::new(), memory: None });
        let node = Surveyed { name: "b-1".to_owned(), shard: Some(b), report };
        Survey { owners: map.owners(), map, nodes: vec![node; 2] }
    }

    #[test]
    fn a_close_whose_takers_are_down_is_refused_and_can_be_undone() {
        let refused = without_shard_0(true).after(&Change::Close("b".into()));
        assert!(matches!(refused, Err(ChangeError::TooFewNodes { linked: 0, .. })), "{refused:?}");
        let undone = without_shard_0(false).after(&Change::Open("b".into(), None));
        assert_eq!(undone.unwrap().owners.names(), ["0", "b"]);
    }
}
