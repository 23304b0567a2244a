//! Validates the settings for voters and consistency.

use likewise_journal::journal::Durability;
use likewise_journal::store::STORE_NAME;
use likewise_replica::cluster::voters::Voters;
use likewise_server::consistency::Consistency;

use crate::cluster::SET_CLUSTER;
use crate::error::{ConfigError, invalid};
use crate::settings::Settings;
use crate::{Config, name};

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
) -> Result<Consistency, ConfigError> {
    let remedy = || format!("use {}", Consistency::NAMES);
    let consistency =
        Consistency::parse(value).ok_or_else(|| invalid("consistency", value, &remedy()))?;
    if consistency != Consistency::Local && voters.is_none() {
        let remedy =
            "this needs voters; set voters too, with the same names on all nodes, or use local";
        return Err(invalid("consistency", value, remedy));
    }
    Ok(consistency)
}

impl Config {
    /// Checks the voters before a data folder is created with a name that can't work. An existing folder has the name
    /// that the host had then, so the server checks that name once it has read the folder.
    pub(super) fn check_voters_early(&self) -> Result<(), ConfigError> {
        let has_store = self.data.as_ref().is_some_and(|data| data.join(STORE_NAME).exists());
        if self.name_is_default && has_store { Ok(()) } else { self.check_voters(&self.name) }
    }

    /// Checks that a node with this name can reach the voters, and can be one itself. The name can differ from the
    /// setting, because a data folder keeps the first name that its node had.
    ///
    /// # Errors
    /// If the node can't reach the voters, or is one but could lose what it has confirmed.
    pub fn check_voters(&self, name: &str) -> Result<(), ConfigError> {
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
