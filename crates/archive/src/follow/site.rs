//! Tells the target of a separate follower which site it belongs to, so that an empty node of another site does not restore it.
//!
//! The follower adds the [fingerprint](crate::fingerprints) of its token to the file [`writer`], as a node does with its
//! tokens. The follower takes no lock, so the file stays released.

use crate::catalog::Catalog;
use crate::error::ArchiveError;
use crate::source::Source;
use crate::target::Target;
use crate::writer::{self, Record};

/// Adds the token of the source unless the target knows that token. A failure must not stop the backup, so the caller just
/// calls again later. That also replaces a file that a cleanup job has deleted.
pub(super) fn record_token(target: &Target, nodes: &dyn Source) {
    if let Err(error) = try_to_record(target, nodes) {
        target.log(format!(
            "warning: can't note in {target} which site it belongs to, so a node of another site could restore it: {error}"
        ));
    }
}

fn try_to_record(target: &Target, nodes: &dyn Source) -> Result<(), ArchiveError> {
    let Some(token) = nodes.token() else { return Ok(()) };
    let found = target.read_top(writer::NAME, None)?;
    let mut record = found.as_deref().map_or_else(Record::released, Record::parse);
    // A lock that is not released may belong to a running node.
    if record.site.has_any(&[token]) || !record.is_released {
        return Ok(());
    }
    if !may_claim(target, nodes, &record)? {
        if record.site.is_empty() {
            target.log(format!(
                "warning: {target} has the series of another cluster, so this follower does not note which site the target \
                 belongs to, and a node of any site could restore it; give each cluster its own target"
            ));
        }
        return Ok(());
    }
    record.site.add(&[token]);
    target.write_top(writer::NAME, record.to_bytes(), None)
}

/// Tells the target's own follower, which may have a new token, from the follower of a staging cluster, which must not let
/// its nodes in.
fn may_claim(target: &Target, nodes: &dyn Source, record: &Record) -> Result<bool, ArchiveError> {
    let catalog = Catalog::read(target)?;
    Ok(match catalog.clusters.len() {
        0 => record.site.is_empty(),
        1 => catalog.own(&nodes.members()?).is_some(),
        _ => false,
    })
}
