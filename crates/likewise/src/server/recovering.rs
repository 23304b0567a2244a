//! Recovers the likes from the data folder, and tells the operator what was wrong with it.

use std::sync::Arc;

use likewise_journal::disk::file::FileDisk;
use likewise_journal::journal::{Journal, Options};
use likewise_journal::recovery::Recovery;
use likewise_journal::snapshot;
use likewise_journal::store::StoreId;
use likewise_node::cluster::keys::secret::Secret;
use likewise_state::state::{Keys, State};
use likewise_state::table_key::TableKey;

use super::error::StartError;
use super::identity::random;
use crate::config::Config;

/// An open journal, and what its recovery has found.
type Opened = (Journal<FileDisk>, Recovery);

/// The likes in the data folder, and its journal. Without a folder the state is empty.
pub(super) fn recover(
    config: &Config,
    secret: &Secret,
    disk: Option<FileDisk>,
) -> Result<(Arc<State>, Option<Opened>), StartError> {
    // The hash tables in a snapshot can be used again with their key.
    let known = disk.as_ref().and_then(snapshot::table_key);
    let table = known.map_or_else(|| random().map(TableKey::new), Ok)?;
    let instance = u64::from_le_bytes(*random()?.first_chunk().expect("it has 16 bytes"));
    let empty_state = || State::new(Keys { digest: secret.digest_key(), table, instance });
    let Some(disk) = disk else { return Ok((Arc::new(empty_state()), None)) };

    let mut options = Options::new(StoreId(random()?), config.name.clone());
    options.keeps_node = config.name_is_default;
    // The backup may lack the last writes that a voter has confirmed.
    options.accepts_lost_end = config.backup.is_some() && config.voters.is_none();
    options.durability = config.durability;
    options.erase_within = config.erase_within;
    options.keep_changes = config.keep_changes;
    options.now = likewise_journal::writer::wall_clock();
    // Recovery may use all cores, because nothing else runs yet.
    options.threads = std::thread::available_parallelism().unwrap_or(options.threads);
    let opened = Journal::open_despite_damage(&disk, &options, empty_state);
    let (journal, recovery, state) = opened.map_err(StartError::Journal)?;
    if journal.has_lost_end() {
        tracing::error!(
            "the newest file of the journal is gone, so the node waits until it has merged its backup; find out what has \
             removed the file"
        );
    }
    // Recovery has freed its buffers, and the likes that were deleted since the snapshot.
    likewise_node::memory::release();
    Ok((Arc::new(state), Some((journal, recovery))))
}

/// Logs the damage that the recovery has overcome.
pub(super) fn warn_of_damage(recovery: &Recovery) {
    if let Some(torn) = &recovery.torn {
        tracing::warn!(
            file = torn.file,
            offset = torn.offset,
            bytes = torn.bytes,
            "the last write before the crash was incomplete: dropped; it had not been acknowledged"
        );
    }
    if let Some(damaged) = &recovery.damaged {
        tracing::error!(
            file = damaged.file,
            problem = damaged.problem,
            "the newest snapshot is damaged, and was set aside; older files had the same likes, so none is lost; check \
             the disk of this node"
        );
    }
}
