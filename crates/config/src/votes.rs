//! Validates the settings for voters and consistency.

use likewise_journal::journal::Durability;
use likewise_journal::store::STORE_NAME;
use likewise_replica::cluster::copies::Storage;
use likewise_replica::cluster::shard::OwnShard;
use likewise_replica::cluster::voters::Voters;
use likewise_server::consistency::Consistency;

use crate::cluster::SET_CLUSTER;
use crate::error::{ConfigError, invalid};
use crate::settings::Settings;
use crate::{Config, name};

/// The copies that a write waits for in a cluster with voters, unless the operator has chosen a number.
const COPIES_WITH_VOTERS: usize = 2;

/// How many voters a list should have.
const USUAL_VOTERS: usize = 3;

/// The voters, if there are any.
pub(super) fn voters(settings: &Settings) -> Result<Option<Voters>, ConfigError> {
    let Some(names) = &settings.voters else { return Ok(None) };
    for voter in names {
        drop(name("voters", voter.clone())?);
    }
    let voters = Voters::new(names.iter().cloned());
    voters.map(Some).map_err(|error| invalid("voters", names.join(","), &error.to_string()))
}

/// The default consistency of requests.
pub(super) fn consistency(
    value: &str,
    voters: Option<&Voters>,
    own_shard: &OwnShard,
) -> Result<Consistency, ConfigError> {
    let remedy = || format!("use {}", Consistency::NAMES);
    let consistency =
        Consistency::parse(value).ok_or_else(|| invalid("consistency", value, &remedy()))?;
    if consistency != Consistency::Local && voters.is_none() {
        let remedy =
            "this needs voters; set voters too, with the same names on all nodes, or use local";
        return Err(invalid("consistency", value, remedy));
    }
    if consistency != Consistency::Local && *own_shard != OwnShard::default() {
        return Err(invalid("consistency", value, "a cluster with shards offers only local"));
    }
    Ok(consistency)
}

impl Config {
    /// Settles the voters before a data folder is created with a name that can't work. An existing folder has its own facts,
    /// so the server settles the voters once it has read the folder.
    pub(super) fn settle_voters_early(&mut self) -> Result<(), ConfigError> {
        let has_store = self.data.as_ref().is_some_and(|data| data.join(STORE_NAME).exists());
        if has_store && (self.name_is_default || self.voters.is_none()) {
            return Ok(());
        }
        self.settle_voters(&self.name.clone(), &[], false)
    }

    /// Checks the voters for a node with this name, and gives `min-copies` its default. The name can differ from the setting,
    /// because a data folder keeps the first name that its node had.
    ///
    /// `peers` are the names of the members that the node remembers in its shard. A node that has likes, and has never met
    /// another node, `is_single`. It is its own sole voter unless the settings name others.
    ///
    /// # Errors
    /// If a node of a cluster has no voters, can't reach them, or could lose what it has confirmed.
    pub fn settle_voters(
        &mut self,
        name: &str,
        peers: &[String],
        is_single: bool,
    ) -> Result<(), ConfigError> {
        if self.voters.is_none() && self.copies.min_copies > 1 {
            let (copies, example) = (self.copies.min_copies, example_list(name, peers));
            return Err(ConfigError::CopiesWithoutVoters { copies, example });
        }
        if self.cluster.is_some() && self.voters.is_none() && !self.has_min_copies {
            if !is_single || self.copies.storage != Storage::SyncedDisk {
                return Err(ConfigError::NoVoters { example: example_list(name, peers) });
            }
            self.voters = Voters::new([name.to_owned()]).ok();
        }
        self.check_voters(name)?;
        let has_other_voter = self.voters.as_ref().is_some_and(|voters| voters.names() != [name]);
        if self.has_min_copies || !has_other_voter {
            return Ok(());
        }
        let (setting, value) = match self.copies.storage {
            Storage::SyncedDisk => {
                self.copies.min_copies = COPIES_WITH_VOTERS;
                return Ok(());
            }
            Storage::Memory => ("in-memory", "true"),
            Storage::Disk if self.durability == Durability::Never => ("durability", "never"),
            Storage::Disk => ("durability", "interval"),
        };
        let remedy = "with voters, each write waits until two disks have synced it; unset this, or set min-copies to 1 and \
                      accept that clicks can be lost";
        Err(invalid(setting, value, remedy))
    }

    /// Checks that a node with this name can reach the voters, and can be one itself.
    fn check_voters(&self, name: &str) -> Result<(), ConfigError> {
        let Some(voters) = &self.voters else { return Ok(()) };
        if self.cluster.is_none() && voters.names() != [name] {
            let remedy = format!("{SET_CLUSTER}; or list only this node, {name:?}");
            return Err(invalid("voters", voters.names().join(","), &remedy));
        }
        let is_voter = voters.number(name).is_some();
        let (value, cause) = match self.durability {
            Durability::Always => return Ok(()),
            Durability::Interval => ("interval", "power loss"),
            Durability::Never => ("never", "a crash of the machine"),
        };
        if is_voter && self.data.is_some() {
            let remedy = format!(
                "this node, {name:?}, is a voter, and {cause} could undo what it has confirmed; use always or \
                 in-memory, or remove the node from voters"
            );
            return Err(invalid("durability", value, &remedy));
        }
        Ok(())
    }
}

/// The first names of the known nodes, which are the same at each of them. Placeholders stand for the nodes that are unknown.
fn example_list(name: &str, peers: &[String]) -> String {
    let mut names = Vec::from_iter(peers.iter().map(String::as_str).chain([name]));
    names.sort_unstable();
    names.dedup();
    names.extend(["SECOND-NODE", "THIRD-NODE"].into_iter().skip(names.len() - 1));
    names[..USUAL_VOTERS].join(",")
}
