//! The limit of open files. Connections count as open files, too.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Files that a node keeps for other things than HTTP connections: links, the journal, gossip, and a reserve. That is an
/// eighth of the limit, within these bounds.
const OTHERS_MIN: u64 = 128;
const OTHERS_MAX: u64 = 1_024;

/// If the operator has set no limit of connections, a node warns when it has files for fewer than this.
const CONNECTIONS_EXPECTED: usize = 10_000;

/// Raises the soft limit of open files to the hard limit. Logs a warning if that is not enough for `connections_max`.
///
/// The soft limit is usually 1,024, and exists only for old programs that can't handle more. With it, a node would
/// reject clients long before it is busy.
pub fn raise_limit(connections_max: Option<usize>) {
    let limit = getrlimit(Resource::Nofile);
    let raised = Rlimit { current: limit.maximum, ..limit };
    if let Err(error) = setrlimit(Resource::Nofile, raised) {
        tracing::warn!(%error, "can't raise the limit of open files");
    }
    let (available, needed) = (connections(), connections_max.unwrap_or(CONNECTIONS_EXPECTED));
    if available < needed {
        tracing::warn!(
            "the limit of open files is too low for {needed} connections, and has room for {available}: raise the hard \
             limit (ulimit -Hn), or lower connections-max"
        );
    }
}

/// How many connections the limit of open files has room for.
pub(crate) fn connections() -> usize {
    // `None` means that there is no limit.
    let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    let others = (files / 8).clamp(OTHERS_MIN, OTHERS_MAX).min(files / 2);
    usize::try_from(files - others).unwrap_or(usize::MAX)
}
