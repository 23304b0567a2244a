//! Why a node can't restore or write its backup, and what the operator can do.

use jiff::Timestamp;
use likewise_archive::error::{ArchiveError, SourceFailure};
use likewise_archive::s3::is_hiccup;
use likewise_journal::error::JournalError;
use likewise_node::memory::MemoryUsage;

use crate::settings::today;

/// The way out of a failure of the target.
const FIX_OR_REPLACE: &str = "fix the cause, or set --backup to a new target";

/// The same for an empty node, which must not be told that a new target has no cost.
const FIX_OR_START_OVER: &str = "fix the cause; if you can't, set --backup to a new target and add --backup-claim, so \
     that this node starts without likes, and run `likewise restore` with the old target before you let clients in";

/// The text names the cause, and [`Self::remedy`] what to do.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Trouble {
    #[error(transparent)]
    Target(#[from] ArchiveError),
    #[error("the lock in the target has changed")]
    Contested,
    #[error("the server of the target is too slow")]
    Slow,
    #[error("another node writes to the target, or has taken the target over from this node")]
    Rival,
    /// Like [`Self::Rival`], for a node that ends because of it.
    #[error("another node has taken the target over from this node")]
    Replaced,
    #[error("the target belongs to a site that has none of this node's tokens")]
    OtherTokens,
    #[error("the target has no backup, and this node has no likes")]
    Unclaimed,
    #[error("the newest file of the journal is gone, and the target has no whole backup")]
    NoRefill,
    #[error("the target has no backup, but the folder {0} has one")]
    TooDeep(String),
    #[error("the target has the backups of another site, or of another node")]
    Foreign,
    #[error("the target has had a backup, but its series are gone")]
    Emptied,
    #[error("the target lacks its newest files, which reach to {0:.3}")]
    MissingPoint(Timestamp),
    #[error(
        "the target has only a part of the likes, because its first full backup was never finished"
    )]
    Unfinished,
    #[error(
        "the target has likes or deletions that this node lacks, and their merge has failed: {0}"
    )]
    Lacking(String),
    #[error(
        "{0}; unless you can mend that file, delete it, and repeat the erasures and deletions of the time in its name"
    )]
    BadLateFile(String),
    #[error("the backup does not fit into the memory ({0})")]
    NoRoom(MemoryUsage),
    #[error("the likes of the backup can't be saved: {0}")]
    Disk(JournalError),
    /// The node has started without the merge, or has given up its start.
    #[error("the target has not answered in time")]
    Late,
}

impl Trouble {
    /// `has_likes` says whether the node serves likes that are not from the target.
    pub(crate) fn remedy(&self, has_likes: bool) -> String {
        let claim = format!("--backup-claim {}", today());
        let remedy = match self {
            Self::Target(_) | Self::Slow => remedy_for_target(has_likes),
            Self::OtherTokens => &format!(
                "set --backup to a target of this site; only if this node replaces the node of that site, restart it with \
                 that site's tokens, or with {claim}"
            ),
            Self::Unclaimed => &format!(
                "if this site has had likes, correct --backup, or mount the disk of the target; only for a first start, \
                 restart this node with {claim}"
            ),
            Self::TooDeep(_) => &format!(
                "set --backup to that folder, or move its content one level up; only if that backup is another site's, \
                 restart this node with {claim}"
            ),
            Self::MissingPoint(_) => &format!(
                "put those files back; if you can't, set --backup to a new target and add {claim}, so that this node starts \
                 without likes, and run `likewise restore --skip-damaged` with the old target before you let clients in"
            ),
            Self::Unfinished => &format!(
                "start this node on its old data folder; if you can't, set --backup to a new target and add {claim}, and run \
                 `likewise restore --skip-damaged` with the old target before you let clients in"
            ),
            Self::Emptied if !has_likes => &format!(
                "put the series back, or set --backup to a new target and add {claim}, so that this node starts without likes"
            ),
            Self::NoRefill => {
                "correct --backup, or mount the disk of the target; if the backup is lost, make a backup of the data folder with \
                 `likewise data salvage FOLDER FILE`, start with an empty data folder, and run `likewise restore FILE`"
            }
            Self::Replaced => "run only one node for each target",
            Self::Contested | Self::Emptied | Self::BadLateFile(_) | Self::Late => FIX_OR_REPLACE,
            Self::Rival | Self::Foreign => {
                "restart this node with --backup set to a new, empty target; each node needs a target of its own. If the \
                 target is this site's own backup, first stop any other writer, and run `likewise restore TARGET`. Without a \
                 lasting disk, run `likewise backup FILE` before you restart"
            }
            Self::Lacking(_) => "fix the cause, and the node merges them by itself",
            Self::NoRoom(_) => "restart this node with more memory, or with a higher --memory-max",
            Self::Disk(_) => {
                "make room on the disk of the data folder, or repair that disk; then restart this node"
            }
        };
        remedy.to_owned()
    }

    /// Whether only a restart can help.
    pub(crate) const fn is_final(&self) -> bool {
        matches!(
            self,
            Self::Rival | Self::Replaced | Self::Foreign | Self::NoRoom(_) | Self::Disk(_)
        )
    }

    /// Whether the target is probably the wrong one. A few requests show whether the operator has mounted or moved it.
    pub(crate) const fn is_wrong_target(&self) -> bool {
        matches!(self, Self::OtherTokens | Self::Unclaimed | Self::TooDeep(_) | Self::NoRefill)
    }

    /// Whether the cause is in the content of the target, so that another attempt is costly and will probably fail too.
    pub(crate) const fn is_lasting(&self) -> bool {
        use ArchiveError::{Broken, Damaged, WhichCluster};
        matches!(
            self,
            Self::Emptied
                | Self::MissingPoint(_)
                | Self::Unfinished
                | Self::Lacking(_)
                | Self::Target(Broken { .. } | Damaged { .. } | WhichCluster { .. })
        )
    }

    /// Whether the same request may succeed a moment later.
    pub(crate) fn is_hiccup(&self) -> bool {
        match self {
            Self::Target(error) => is_hiccup(error),
            other => matches!(other, Self::Slow),
        }
    }

    /// The error that ends a follower. The keeper then looks at the target anew.
    pub(crate) fn ending_follower(&self) -> ArchiveError {
        ArchiveError::Source(self.to_string(), SourceFailure::Lasting)
    }
}

/// The way out of a failure of the target. `has_likes` says whether the node serves likes that are not from the target.
pub(crate) const fn remedy_for_target(has_likes: bool) -> &'static str {
    if has_likes { FIX_OR_REPLACE } else { FIX_OR_START_OVER }
}
