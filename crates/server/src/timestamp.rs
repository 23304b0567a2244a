//! The clock, and durations, in whole seconds.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The present time, in seconds since 1970.
pub(crate) fn now() -> u32 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u32::try_from(since.as_secs()).unwrap_or(u32::MAX)
}

/// Rounds up to whole seconds, at least one, so that a client that waits this long succeeds.
pub(crate) fn seconds(time: Duration) -> u32 {
    let seconds = time.as_secs() + u64::from(time.subsec_nanos() > 0);
    u32::try_from(seconds.max(1)).unwrap_or(u32::MAX)
}
