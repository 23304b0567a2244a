//! Validates the settings for the backup that a node keeps of itself.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

use likewise_keeper::settings::{self, TICK};
use likewise_replica::cluster::shard::OwnShard;

use crate::Config;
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
    let time = humantime::parse_duration(keep).ok().filter(|&time| time >= Duration::from_secs(1));
    let keep = time.ok_or_else(|| {
        invalid("backup-keep", keep, "use a time of at least 1s, such as 12h or 7d")
    })?;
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
    Ok(Some(settings::Settings { target: target.into(), keep, tick: TICK }))
}

/// The warning about a target that would be lost together with the data folder.
pub(super) fn same_disk(config: &Config) -> Option<String> {
    let target = &config.backup.as_ref()?.target;
    // A folder on the network could hang, but the list of mounts can't.
    let mounts = std::fs::read_to_string("/proc/self/mountinfo").ok()?;
    let absolute = std::path::absolute(target).ok().filter(|_| !target.starts_with("s3:"))?;
    let data = config.data.as_deref()?.metadata().ok()?.dev();
    let device = format!("{}:{}", rustix::fs::major(data as _), rustix::fs::minor(data as _));
    (device_of(&absolute, &mounts)? == device && !absolute.is_symlink()).then(|| {
        format!(
            "the backup {} is on the disk of the data folder, and would be lost with that disk; use another disk, or S3",
            target.display()
        )
    })
}

/// The device of the innermost mount that has a path.
fn device_of<'a>(path: &Path, mounts: &'a str) -> Option<&'a str> {
    let mounts = mounts.lines().filter_map(|line| {
        let mut fields = line.split(' ');
        Some((fields.nth(2)?, fields.nth(1)?.replace("\\040", " ")))
    });
    let around = mounts.filter(|(_, point)| path.starts_with(point));
    Some(around.max_by_key(|(_, point)| point.len())?.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_on_the_device_of_its_innermost_mount() {
        let mounts = "21 1 8:1 / / rw - ext4 /dev/sda1 rw\n30 21 8:16 / /mnt/second\\040disk rw - ext4 /dev/sdb rw\n";
        assert_eq!(device_of("/mnt/second disk/likes".as_ref(), mounts), Some("8:16"));
        assert_eq!(device_of("/mnt/second disks".as_ref(), mounts), Some("8:1"));
    }
}
