//! Opening and closing shards: a survey of what all nodes hold, what would move under a map, and whether an operator may
//! change it. The checks only spare operators a move that would get stuck, or that would leave nodes full. Nothing is lost
//! without them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytesize::ByteSize;
use likewise_replica::cluster::copies::CopySettings;
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::shard::map::ShardMap;
use likewise_replica::cluster::shard::{Shard, Shards};
use likewise_replica::limits::{MAP_SHARDS_MAX, SHARDS_MAX};
use likewise_replica::membership::MemberState;
use likewise_replica::request::error::RequestError;
use likewise_replica::shards::query::census::{CensusReport, Inventory};
use likewise_state::lattice::Lattice;
use likewise_state::slot::Slots;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::{Cluster, MemberView};

pub mod estimate;
mod checks;

/// The nodes of a shard that must have a slot before another shard drops it, unless it has only one.
const COPIES_DEFAULT: usize = 2;

/// How often a change looks for the settings of a node that has just linked, and the time between two polls.
const PEER_POLLS_MAX: usize = 20;
const PEER_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The longest name of a shard that is opened.
const NAME_BYTES_MAX: usize = 32;

/// What an operator wants.
#[derive(Clone, Debug)]
pub enum MapChange {
    /// Opens a shard, with these copies or the default.
    Open(Shard, Option<u8>),
    /// Lets a shard whose voters have all returned empty begin without its likes.
    OpenEmpty(Shard),
    /// Closes one.
    Close(Shard),
}

/// How a change is made.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// Whether it is only checked.
    pub is_dry_run: bool,
    /// Whether it is allowed even if the estimate says that a node would be full.
    pub ignores_memory: bool,
}

/// Why a shard is not opened or closed. Nothing has changed, except perhaps with [`Self::Unconfirmed`].
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages explain the variants")]
pub enum ChangeError {
    #[error(
        "the default consistency of this node is not local, and a cluster with shards offers no other; change clients to \
         local, restart the nodes one by one without --consistency, and repeat this"
    )]
    Consistency,
    #[error(
        "{without} has no voters, but {with} has; give the nodes of each shard their own --voters, and repeat this"
    )]
    SomeWithoutVoters { with: String, without: String },
    #[error(
        "shard {0} is not lost, because it has a ready node, or was never open; leave out --empty"
    )]
    NotLost(Shard),
    #[error(
        "{0} keeps its own backup, which would lack the posts of other shards; restart each node without --backup, run \
         `likewise backup --follow`, and repeat this"
    )]
    OwnBackup(String),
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
        "shard {shard} has too few ready nodes to take slots: {ready} of {copies}; start them with --shard {shard} and --join, \
         and repeat this when they are ready"
    )]
    TooFewNodes { shard: Shard, ready: usize, copies: usize },
    #[error(
        "shard {shard} has too few ready nodes with a data folder: {disks} of {copies}, and a restart would lose likes that are \
         on disk now; start its nodes without --in-memory, and repeat this"
    )]
    TooFewDisks { shard: Shard, disks: usize, copies: usize },
    #[error(
        "shard {shard} has ready nodes in too few zones: {zones} of the {min_copies} that min-copies requires; start nodes with \
         --shard {shard}, another --zone and --durability always, and repeat this"
    )]
    TooFewZones { shard: Shard, zones: usize, min_copies: usize },
    #[error(
        "shard {0} has slots to give that no reachable node serves; start its nodes that are down, or, if their likes are lost, \
         run `likewise forget` for them at a node of that shard; then repeat this"
    )]
    NoSource(Shard),
    #[error(
        "{node} of shard {shard} would use about {}, and refuses likes from {} on{}; raise its memory-max, open another shard \
         first, or overrule this estimate with --ignore-memory",
        ByteSize(*.needed),
        ByteSize(*.room),
        if *.has_popular_post { " after the move, because a very popular post needs a large reserve" } else { "" }
    )]
    NoRoom { node: String, shard: Shard, needed: u64, room: u64, has_popular_post: bool },
    #[error(
        "the change may have begun, but this node could not confirm that it has saved the change ({0}); see `likewise shard list`, \
         or repeat this, which is safe"
    )]
    Unconfirmed(RequestError),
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
    /// Its id.
    pub id: NodeId,
    /// Its name, or its id.
    pub name: String,
    /// Its shard, if this node has had a link to it.
    pub shard: Option<Shard>,
    /// `None` if it does not answer.
    pub report: Option<CensusReport>,
    /// Its zone, and how it stores writes. Only the survey of a change has more than the defaults.
    pub copies: CopySettings,
    /// `None` except in the survey of a change, and there too if it does not tell.
    pub inventory: Option<Inventory>,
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

impl Surveyed {
    fn new(id: NodeId, name: String, shard: Option<Shard>, report: Option<CensusReport>) -> Self {
        Self { id, name, shard, report, copies: CopySettings::default(), inventory: None }
    }
}

impl Cluster {
    /// Asks all members what they hold.
    pub async fn survey(&self) -> Survey {
        let node = self.node();
        let own = node.report();
        let mut map = own.status.map.clone();
        let mut asked = JoinSet::new();
        let members = self.members();
        // A node that has lost its disk is back under its name.
        let is_back =
            |old: &MemberView| members.iter().any(|new| new.link.is_some() && new.name == old.name);
        for member in &members[1..] {
            if member.link.is_none() && (member.state == MemberState::Left || is_back(member)) {
                continue;
            }
            let name = member.name.clone().unwrap_or_else(|| member.node.to_string());
            let (node, id, shard) =
                (node.clone(), member.node, self.0.peer_metadata.of(member.node).shard);
            asked.spawn(async move { Surveyed::new(id, name, shard, node.report_of(id).await) });
        }
        let mut nodes = asked.join_all().await;
        nodes.sort_by(|one, other| one.name.cmp(&other.name));
        for report in nodes.iter().flat_map(|other| &other.report) {
            let _ = map.merge(&report.status.map);
        }
        let shard = Some(node.own_shard().shard.clone());
        nodes.insert(0, Surveyed::new(self.0.me.node, node.name().to_owned(), shard, Some(own)));
        Survey { owners: map.owners(), map, nodes }
    }

    /// Opens or closes a shard, unless this is a dry run. Returns what the nodes held before, with the new map.
    ///
    /// # Errors
    /// If the move could not end, or if this node can't save the map.
    pub async fn change_shards(
        &self,
        change: &MapChange,
        options: Options,
    ) -> Result<Survey, ChangeError> {
        let mut before = self.survey().await;
        let peers = self.peers_in(&before).await;
        let all = || peers.iter().chain([&self.0.me]);
        let with_list = all().find(|peer| peer.voters.is_some() && peer.copies.min_copies > 1);
        if let Some((with, without)) = with_list.zip(all().find(|peer| peer.voters.is_none())) {
            let (with, without) = (with.name.clone(), without.name.clone());
            return Err(ChangeError::SomeWithoutVoters { with, without });
        }
        if let Some(name) = self.member_with_own_backup() {
            return Err(ChangeError::OwnBackup(name));
        }
        for node in &mut before.nodes {
            let peer = all().find(|peer| peer.node == node.id);
            node.copies = peer.map(|peer| peer.copies.clone()).unwrap_or_default();
        }
        self.add_inventories(&mut before).await;
        let after = before.after(change, options)?;
        if !options.is_dry_run && after.map != before.map {
            // A node that can't write must not take a map that the operator is told has failed.
            self.node().barrier().await?;
            self.node().raise_map(after.map.clone()).await.map_err(ChangeError::Unconfirmed)?;
        }
        Ok(after)
    }

    /// The linked peers. Their list lags behind the links, so this waits briefly until it has all that answered a survey.
    async fn peers_in(&self, survey: &Survey) -> Vec<Peer> {
        let peers =
            || Vec::from_iter(self.node().cluster().peers.into_iter().map(|link| link.peer));
        for _ in 0..PEER_POLLS_MAX {
            let listed = BTreeSet::from_iter(peers().iter().map(|peer| peer.node));
            let mut answered = survey.nodes[1..].iter().filter(|node| node.report.is_some());
            if answered.all(|node| listed.contains(&node.id)) {
                break;
            }
            sleep(PEER_POLL_INTERVAL).await;
        }
        peers()
    }

    /// Asks the nodes that answered a survey for their inventories. Those cost too much for the surveys that follow a move.
    async fn add_inventories(&self, survey: &mut Survey) {
        let mut asked = JoinSet::new();
        for (index, other) in survey.nodes.iter().enumerate().skip(1) {
            if other.report.is_some() {
                let (node, id) = (self.node().clone(), other.id);
                asked.spawn(async move { (index, node.inventory_of(id).await) });
            }
        }
        survey.nodes[0].inventory = Some(self.node().inventory().await);
        for (index, inventory) in asked.join_all().await {
            survey.nodes[index].inventory = inventory;
        }
    }
}

impl Survey {
    /// The same nodes under the map after a change, if it is allowed.
    fn after(&self, change: &MapChange, options: Options) -> Result<Self, ChangeError> {
        let copies = |shard: &Shard| {
            let nodes = self.nodes.iter().filter(|node| node.shard.as_ref() == Some(shard));
            nodes.count().clamp(1, COPIES_DEFAULT) as u8
        };
        let map = self.map.clone().completed(copies);
        let is_known = |shard| map.all().any(|known| known == shard);
        let open = map.all().filter(|shard| map.is_open(shard)).count();
        let map = match change {
            MapChange::OpenEmpty(shard) => return self.with_empty_shard(map, shard),
            MapChange::Open(shard, _) if map.is_open(shard) => return Ok(self.clone()),
            MapChange::Open(shard, _) if !is_known(shard) && !is_name(shard.name()) => {
                return Err(ChangeError::Name(shard.to_string()));
            }
            MapChange::Open(shard, _)
                if open >= SHARDS_MAX
                    || !is_known(shard) && map.all().len() >= MAP_SHARDS_MAX / 4 =>
            {
                return Err(ChangeError::TooMany);
            }
            MapChange::Open(shard, given) => {
                map.opened(shard, given.unwrap_or_else(|| copies(shard)))
            }
            MapChange::Close(shard)
                if !is_known(shard) && self.reports_of(shard).next().is_none() =>
            {
                return Err(ChangeError::Unknown {
                    name: shard.to_string(),
                    open: self.owners.names().join(", "),
                });
            }
            MapChange::Close(shard) if !map.is_open(shard) => return Ok(self.clone()),
            MapChange::Close(shard) if open == 1 => return Err(ChangeError::Last(shard.clone())),
            MapChange::Close(shard) => map.closed(shard),
        };
        let after = Self { owners: map.owners(), map, nodes: self.nodes.clone() };
        after.check_nodes(&self.owners)?;
        if !options.ignores_memory {
            after.check_memory()?;
        }
        Ok(after)
    }

    /// The same nodes under a map in which a lost shard was closed and opened at once.
    fn with_empty_shard(&self, map: ShardMap, shard: &Shard) -> Result<Self, ChangeError> {
        let mut nodes = self.nodes.iter().filter(|node| node.shard.as_ref() == Some(shard));
        let is_ready = |node: &Surveyed| node.inventory.as_ref().is_some_and(|it| it.is_ready);
        if map.changes_of(shard) == 0 || nodes.any(is_ready) {
            return Err(ChangeError::NotLost(shard.clone()));
        }
        let copies = map.copies(shard) as u8;
        let map = map.closed(shard).opened(shard, copies);
        Ok(Self { owners: map.owners(), map, nodes: self.nodes.clone() })
    }

    fn reports(&self) -> impl Iterator<Item = (&Shard, &CensusReport)> {
        self.nodes.iter().filter_map(|node| node.shard.as_ref().zip(node.report.as_ref()))
    }

    fn reports_of(&self, shard: &Shard) -> impl Iterator<Item = &CensusReport> {
        self.reports().filter(move |&(other, _)| other == shard).map(|(_, report)| report)
    }

    /// The shards that are open or have a node, sorted.
    #[must_use]
    pub fn shards(&self) -> BTreeSet<&Shard> {
        let open = self.owners.iter().map(|(shard, _)| shard);
        open.chain(self.nodes.iter().flat_map(|node| &node.shard)).collect()
    }

    /// The report with the most entries of a slot.
    fn fullest(&self, slot: usize) -> Option<&CensusReport> {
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
        let mut moves = Vec::new();
        for (from, leaving) in leaving {
            for (to, owned) in self.owners.iter() {
                let slots = leaving & owned;
                if slots.is_empty() {
                    continue;
                }
                let of_slot = |slot| Some(entries(self.fullest(slot)?, slot));
                let entries = slots.iter().filter_map(of_slot).sum();
                moves.push(Move {
                    from: from.clone(),
                    to: to.clone(),
                    slots: slots.len(),
                    entries,
                });
            }
        }
        moves
    }

    /// The entries that nodes still have to get, and those that they have to drop.
    #[must_use]
    pub fn work(&self) -> (u64, u64) {
        let (mut to_copy, mut to_drop) = (0, 0);
        for (shard, report) in self.reports() {
            let owned = self.owners.slots(shard);
            let most = |slot| self.fullest(slot).map_or(0, |fullest| entries(fullest, slot));
            let lacking = |slot| most(slot) - entries(report, slot);
            to_copy += (owned - served(report)).iter().map(lacking).sum::<u64>();
            to_drop += (Slots::ALL - owned).iter().map(|slot| entries(report, slot)).sum::<u64>();
        }
        (to_copy, to_drop)
    }

    /// Whether each node that answers has the map, and holds exactly the slots of its shard.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        let mut statuses = self.reports().map(|(_, report)| &report.status);
        statuses.all(|status| status.owners == self.owners && !status.is_moving())
    }
}

fn is_name(name: &str) -> bool {
    let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-');
    (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_allowed)
}

fn served(report: &CensusReport) -> Slots {
    report.status.held | report.status.outgoing
}

fn entries(report: &CensusReport, slot: usize) -> u64 {
    report.entries.get(slot).copied().unwrap_or(0)
}

#[cfg(test)]
mod tests;
