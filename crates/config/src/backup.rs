//! Validates the settings for the backup that a node keeps of itself.

use std::time::Duration;

use jiff::civil::Date;
use likewise_args::backup::refuse_bare_m;
use likewise_keeper::settings::{self, TICK};
use likewise_replica::cluster::shard::OwnShard;

use crate::error::{ConfigError, invalid};
use crate::settings::Settings;

/// The backup, if the node keeps one.
pub(super) fn backup(
    typed: &Settings,
    own_shard: &OwnShard,
) -> Result<Option<settings::Settings>, ConfigError> {
    let Some(target) = typed.backup.as_deref().filter(|target| !target.is_empty()) else {
        return Ok(None);
    };
    let keep = typed.backup_keep.as_deref().expect("it has a default");
    refuse_bare_m(keep).map_err(|remedy| invalid("backup-keep", keep, remedy))?;
    let time = humantime::parse_duration(keep).ok().filter(|&time| time >= Duration::from_secs(1));
    let keep = time.ok_or_else(|| {
        invalid("backup-keep", keep, "use a time of at least 1s, such as 12h or 7d")
    })?;
    let claim = typed.backup_claim.as_deref().filter(|claim| !claim.is_empty());
    let claim = claim.map(claimed_day).transpose()?;
    let scheme = target.split_once("://").map(|(scheme, _)| scheme);
    if let Some(scheme) = scheme.filter(|&scheme| scheme != "s3") {
        // The rest of such an address may have a password.
        let remedy = "use a folder, or s3://bucket/prefix with the server in AWS_ENDPOINT_URL";
        return Err(invalid("backup", format!("{scheme}://…"), remedy));
    }
    // An address in S3 is checked later, and is not shown before then.
    let shown = if scheme.is_some() { "s3://…" } else { target };
    if *own_shard != OwnShard::default() {
        let remedy = "a node of a shard has only a part of the likes; unset backup, and run `likewise backup --follow`";
        return Err(invalid("backup", shown, remedy));
    }
    if typed.anonymous == Some(true)
        && typed.cluster.is_none()
        && typed.anonymous_secret_file.is_none()
    {
        let remedy = "the secret for anonymous visitors would be lost with the data folder, and no backup has it; set \
                      anonymous-secret-file to a file that you keep elsewhere too: a copy of anonymous.key from the data \
                      folder, or for a new site a file from `likewise keygen FILE`";
        return Err(invalid("backup", shown, remedy));
    }
    Ok(Some(settings::Settings { target: target.into(), keep, claim, tick: TICK }))
}

fn claimed_day(text: &str) -> Result<Date, ConfigError> {
    let remedy = "use today's date in UTC, as `date -u +%F` prints it";
    text.parse().map_err(|_| invalid("backup-claim", text, remedy))
}
