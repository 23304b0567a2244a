//! The format of the file `writer`, which a node with `--backup` keeps in its target. The file is the lock of the target,
//! has the proof for the node's next start, says how far the backup must reach, and tells which site the target belongs to.
//! `likewise init` and the separate follower write only the site.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::catalog::Catalog;
use crate::error::ArchiveError;
use crate::fingerprints::Fingerprints;
use crate::piece::millisecond;
use crate::target::Target;

/// The name of the file.
pub const NAME: &str = "writer";

/// The file, as JSON. A later release may add fields.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// The name of the owner, only for messages.
    pub name: String,
    /// A random number of the owner's process.
    pub process: u64,
    /// Names the owner's data folder and the boot of its system.
    #[serde(rename = "seat")]
    pub folder_identity: Option<String>,
    /// Grows with each write, so that each write differs from the previous one.
    pub beat: u64,
    /// Whether the owner has stopped writing.
    pub is_released: bool,
    /// The id of the [cluster](crate::catalog::Cluster) whose series the owner continues.
    pub history: u64,
    /// Whether that history has had a restore point.
    pub has_stored: bool,
    /// The time of the latest piece that an owner has announced, in milliseconds since 1970. A crash or a fast clock can put
    /// this time after all pieces.
    pub announced: i64,
    /// The time of the last stored restore point that has changes, in milliseconds since 1970. Older files lack this field.
    pub stored: Option<i64>,
    /// The proof for the announced pieces.
    pub proof: Option<Proof>,
    /// The tokens of the site. Older files lack this field.
    pub site: Fingerprints,
}

/// A journal that has these records has all that the announced pieces have.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof {
    /// The id of the node, and so of its data folder.
    pub node: u64,
    /// The start of the node that has written the last of the records.
    pub run: u64,
    /// The number of the first record after them.
    pub seen: u64,
}

impl Record {
    /// The file of a target that no node has written yet.
    pub(crate) fn released() -> Self {
        Self { is_released: true, ..Self::default() }
    }

    /// The file of a target, if there is one. `silence_max` shortens the wait for an answer of S3.
    pub fn read(target: &Target, silence_max: Duration) -> Result<Option<Self>, ArchiveError> {
        Ok(target.read_top(NAME, Some(silence_max))?.as_deref().map(Self::parse))
    }

    /// A file that can't be parsed has the defaults, which prove nothing.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Self {
        serde_json::from_slice(bytes).unwrap_or_default()
    }

    /// The content of the file.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("texts and numbers fit JSON")
    }

    /// Whether the proof is about a piece of this time. A separate follower writes pieces without announcing them.
    #[must_use]
    pub fn covers(&self, piece: Timestamp) -> bool {
        piece.as_millisecond() <= self.announced
    }

    /// The time of the [stored](Self::stored) restore point, if the target has neither that point nor a later one. Read the
    /// catalog after this file, because the owner may still be writing.
    #[must_use]
    pub fn missing_point(&self, catalog: &Catalog<'_>) -> Option<Timestamp> {
        let stored = millisecond(self.stored?);
        for (_, series) in catalog.clusters.iter().flat_map(|cluster| &cluster.series) {
            if series.point(Timestamp::MAX) >= Some(stored) {
                return None;
            }
        }
        Some(stored)
    }
}
