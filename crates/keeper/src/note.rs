//! The file `backup` in the data folder: the histories that this node has continued, and those that it must keep out of.
//!
//! Histories are known by their ids, and never by the address of a target or by a name. So the note holds whatever path
//! leads to a target, and an emptied target counts as a new one.

use std::path::{Path, PathBuf};

use likewise_journal::disk::replace::replace_file;
use serde::{Deserialize, Serialize};

const NAME: &str = "backup";

/// The histories in each list. Beyond that, the oldest one is forgotten.
const HISTORIES_MAX: usize = 64;

/// The file, as JSON.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Note {
    #[serde(skip)]
    folder: Option<PathBuf>,
    own: Vec<u64>,
    refused: Vec<u64>,
}

impl Note {
    /// Reads the note. Without one, only the histories that name this node are its own.
    pub(crate) fn read(folder: Option<&Path>) -> Self {
        let bytes = folder.and_then(|folder| std::fs::read(folder.join(NAME)).ok());
        let saved = bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        Self { folder: folder.map(Path::to_owned), ..saved.unwrap_or_default() }
    }

    pub(crate) fn is_own(&self, history: u64) -> bool {
        self.own.contains(&history)
    }

    pub(crate) fn is_refused(&self, history: u64) -> bool {
        self.refused.contains(&history)
    }

    /// Notes that this node continues a history.
    pub(crate) fn adopt(&mut self, history: u64) {
        if !self.is_own(history) || self.is_refused(history) {
            self.refused.retain(|&other| other != history);
            add(&mut self.own, history);
            self.save();
        }
    }

    /// Notes that another node has continued a history while this one was running.
    pub(crate) fn refuse(&mut self, history: u64) {
        if !self.is_refused(history) {
            add(&mut self.refused, history);
            self.save();
        }
    }

    /// A node with a full disk must still serve and back up, so a failure is only logged.
    fn save(&self) {
        let Some(folder) = &self.folder else { return };
        let bytes = serde_json::to_vec(self).expect("numbers fit JSON");
        if let Err(error) = replace_file(folder, NAME, &bytes) {
            tracing::warn!(%error, "can't write the file `{NAME}` in the data folder; check its permissions and free space");
        }
    }
}

fn add(histories: &mut Vec<u64>, history: u64) {
    histories.push(history);
    histories.drain(..histories.len().saturating_sub(HISTORIES_MAX));
}
