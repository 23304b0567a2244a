//! The response to a bulk write. The error `nothing-accepted` has the same fields.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The result of a bulk write.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = BulkWritten)]
pub struct BulkAnswer {
    /// Lines that were applied and are durable.
    pub accepted: u64,
    /// Accepted lines that changed something.
    pub changed: u64,
    /// Accepted lines without effect, because their `seen` is from before a clear or a deletion. Absent if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub void: u64,
    /// Invalid lines, which were skipped.
    pub rejected: u64,
    /// The first 100 rejected lines.
    pub errors: Vec<LineError>,
}

/// Why a line was rejected.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LineError {
    /// The line number, or the position in the array, starting at 1.
    pub line: u64,
    /// What is wrong with the line, and how to fix it.
    pub detail: String,
}

pub(crate) const fn is_zero(count: &u64) -> bool {
    *count == 0
}
