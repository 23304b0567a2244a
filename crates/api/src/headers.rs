//! The names of the headers that the commands read or send.

/// The header of a page of a backup with the cursor for the next request.
pub const NEXT: &str = "likewise-next";

/// The header that says whether another page is ready.
pub const MORE: &str = "likewise-more";

/// The header that says whether a replay is in progress.
pub const REPLAYING: &str = "likewise-replaying";

/// The header with the names of the shards that the feed waits for, separated by commas. Absent if there are none.
pub const UNAVAILABLE: &str = "likewise-unavailable";

/// The header of a page from a node of a cluster that has no link to any other node, or whose answers may be old.
pub const ALONE: &str = "likewise-alone";

/// The header of an answer that may be old, because the node is not current or has asked a node that may not be.
pub const STALE: &str = "likewise-stale";

/// The request header that is `true` if the client will not keep a backup.
pub const TEMPORARY: &str = "likewise-temporary";
