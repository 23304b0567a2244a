//! How long an image may delay the snapshots of its donor.
//!
//! While an image is open, the donor takes no snapshot. Snapshots have two jobs, and each job sets a bound:
//!
//! | job | the donor gives the image up when |
//! |---|---|
//! | remove the id of an erased user from the disk | an erasure has waited for the part of `--erase-within` that is left for delays |
//! | keep the journal short | the journal has grown by more than a snapshot, and by more than an import may add |

use std::time::{Duration, Instant};

use bytesize::ByteSize;
use likewise_journal::limits::{
    ERASE_DELAY_SHARE, SNAPSHOT_FILLING_FACTOR, SNAPSHOT_JOURNAL_BYTES_MIN,
};
use likewise_journal::stats::Stats;

use super::SILENCE_MAX;
use crate::node::Node;

/// The time between two looks at the journal.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The journal grows by this much during an import too, so each disk must have room for it.
const GROWTH_BYTES_ALLOWED: u64 = SNAPSHOT_FILLING_FACTOR * SNAPSHOT_JOURNAL_BYTES_MIN;

/// Why a snapshot can't wait any longer.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Overdue {
    #[error(
        "the image has delayed the erasure of a user for {0:?}, and erase-within allows no longer delay"
    )]
    Erasure(Duration),
    #[error("the journal has grown by more than {0} meanwhile, and needs a snapshot")]
    Journal(ByteSize),
}

/// What one image has delayed so far.
struct Delays {
    erase_within: Duration,
    /// The journal when the image began.
    before: Stats,
    /// Since when an erasure needs a snapshot.
    erasure_since: Option<Instant>,
}

/// Returns when the image that the node has just begun must end. A node without a journal takes no snapshots, and has no bound.
pub(super) async fn overdue(node: &Node) -> Overdue {
    let Some((erase_within, before)) = node.erase_within().zip(node.metrics().journal) else {
        return std::future::pending().await;
    };
    let mut delays = Delays { erase_within, before, erasure_since: None };
    loop {
        let journal = node.metrics().journal.expect("a node keeps its journal");
        if let Err(reason) = delays.check(&journal, node.state().clean_snapshot(), Instant::now()) {
            return reason;
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

impl Delays {
    /// `clean_snapshot` is the number of the first snapshot without the id of any erased user.
    fn check(&mut self, journal: &Stats, clean_snapshot: u64, now: Instant) -> Result<(), Overdue> {
        if journal.oldest_snapshot < clean_snapshot {
            // With an `--erase-within` of seconds, even an image on a fast line would be too slow.
            let delay_max = (self.erase_within / ERASE_DELAY_SHARE).max(SILENCE_MAX);
            let since = *self.erasure_since.get_or_insert(now);
            if now >= since + delay_max {
                return Err(Overdue::Erasure(delay_max));
            }
        }
        let growth_max = journal.snapshot_bytes.max(GROWTH_BYTES_ALLOWED);
        if journal.committed_bytes - self.before.committed_bytes > growth_max {
            return Err(Overdue::Journal(ByteSize(growth_max)));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3_600);

    fn delays(before: Stats) -> Delays {
        Delays { erase_within: 20 * HOUR, before, erasure_since: None }
    }

    #[test]
    fn time_counts_only_while_an_erasure_waits() {
        let journal = Stats { oldest_snapshot: 5, ..Stats::default() };
        let mut delays = delays(journal);
        let began = Instant::now();
        for (hour, clean_snapshot) in [(0, 5), (100, 5), (101, 8), (102, 8)] {
            assert_eq!(delays.check(&journal, clean_snapshot, began + hour * HOUR), Ok(()));
        }
        assert_eq!(delays.check(&journal, 8, began + 103 * HOUR), Err(Overdue::Erasure(2 * HOUR)));
    }

    #[test]
    fn the_journal_may_grow_by_a_snapshot_or_as_in_an_import() {
        for (snapshot_bytes, growth_max) in [(1 << 20, 256 << 20), (1 << 30, 1 << 30)] {
            let grown = |bytes: u64| Stats {
                committed_bytes: 7_000 + bytes,
                snapshot_bytes,
                ..Stats::default()
            };
            let check = |bytes| delays(grown(0)).check(&grown(bytes), 0, Instant::now());
            assert_eq!(check(growth_max), Ok(()));
            assert_eq!(check(growth_max + 1), Err(Overdue::Journal(ByteSize(growth_max))));
        }
    }
}
