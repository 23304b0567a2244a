//! Validates the settings for copies and zones.

use likewise_journal::journal::Durability;
use likewise_replica::cluster::copies::{CopySettings, Storage};

use crate::cluster::SET_CLUSTER;
use crate::error::{ConfigError, invalid};
use crate::name;
use crate::settings::Settings;

/// The highest `min-copies`. Each copy is a sync that every write waits for, so a higher number is probably a mistake.
const MIN_COPIES_MAX: usize = 8;

/// The zone of this node, how many copies it waits for, and whether it counts as a copy itself.
pub(super) fn copies(
    settings: &Settings,
    durability: Durability,
) -> Result<CopySettings, ConfigError> {
    let zone = settings.zone.clone().map(|zone| name("zone", zone)).transpose()?;
    // With voters, the default depends on the name of the node: see `Config::settle_voters`.
    let min_copies = settings.min_copies.unwrap_or(1) as usize;
    let storage = if settings.in_memory == Some(true) {
        Storage::Memory
    } else if durability == Durability::Always {
        Storage::SyncedDisk
    } else {
        Storage::Disk
    };
    let refuse = |remedy: &str| Err(invalid("min-copies", min_copies, remedy));
    match storage {
        _ if !(1..=MIN_COPIES_MAX).contains(&min_copies) => {
            refuse(&format!("use 1 to {MIN_COPIES_MAX}"))
        }
        _ if min_copies > 1 && settings.cluster.is_none() => {
            refuse(&format!("{SET_CLUSTER}; a single node has only one copy"))
        }
        Storage::Memory if min_copies > 1 => {
            refuse("unset in-memory, because only a write on disk counts as a copy")
        }
        Storage::Disk if min_copies > 1 => {
            refuse("set durability to always, because only a synced write counts as a copy")
        }
        _ => Ok(CopySettings { zone, min_copies, storage }),
    }
}
