//! Validates the settings for shards.

use likewise_replica::cluster::shard::{ONLY_SHARD, OwnShard, Shards};

use crate::cluster::SET_CLUSTER;
use crate::error::{ConfigError, invalid};
use crate::name;
use crate::settings::Settings;

/// The shard of this node, and the list with which its cluster began.
pub(super) fn own_shard(settings: &Settings) -> Result<OwnShard, ConfigError> {
    let shard = settings.shard.clone().map(|shard| name("shard", shard)).transpose()?;
    let (setting, value) = match (&settings.shards, &shard) {
        (Some(names), _) => ("shards", names.join(",")),
        (None, Some(shard)) if shard != ONLY_SHARD => ("shard", shard.clone()),
        (None, _) => return Ok(OwnShard::default()),
    };
    for shard in settings.shards.iter().flatten() {
        drop(name("shards", shard.clone())?);
    }
    if settings.cluster.is_none() {
        let remedy = format!("{SET_CLUSTER}; a single node can't have shards");
        return Err(invalid(setting, value, &remedy));
    }
    let list = settings.shards.clone().map(Shards::new).transpose();
    let list = list.map_err(|error| invalid("shards", value.clone(), &error.to_string()))?;
    let remedy = "set shard too, to say which of these shards this node belongs to";
    Ok(OwnShard { list, shard: shard.ok_or_else(|| invalid("shards", value, remedy))?.into() })
}
