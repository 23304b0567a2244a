//! Finds the history in a target, and reads its entries.

use std::sync::mpsc;
use std::thread;

use jiff::Timestamp;
use likewise_archive::catalog::{Catalog, Cluster};
use likewise_archive::error::ArchiveError;
use likewise_archive::parallel::{self, IN_FLIGHT_MAX, SMALL_IN_FLIGHT_MAX};
use likewise_archive::piece::Piece;
use likewise_archive::reading::for_each_part;
use likewise_archive::series::Series;
use likewise_backup::reader::{Content, Reader};
use likewise_state::delta::Delta;

use crate::trouble::Trouble;

/// Pieces are fetched together until they have this many entries. So the fetched pieces take a few megabytes.
const FETCHED_ENTRIES_MAX: u64 = 50_000;

/// A node gets one read at a time for so many bytes of its memory limit. A read takes far less, but `ulimit -d` counts the
/// whole stacks of its threads.
const MEMORY_PER_READ: u64 = 16 << 20;

/// The decoded blocks that wait for the merge, each of at most 256 KiB.
const WAITING_BLOCKS_MAX: usize = 8;

/// The latest history of a target.
pub(crate) struct History<'a> {
    id: u64,
    cluster: &'a Cluster<'a>,
    /// The latest complete series, if there is one, and then those whose full backup has begun later and has not ended.
    series: Vec<&'a Series<'a>>,
}

impl<'a> History<'a> {
    /// `None` if the target has no piece. Of histories that were written at the same time, the `locked` one is taken.
    pub(crate) fn latest(
        catalog: &'a Catalog<'a>,
        locked: Option<u64>,
    ) -> Result<Option<Self>, ArchiveError> {
        let chosen = match catalog.choose(None, Timestamp::MAX) {
            Err(ArchiveError::WhichCluster { .. }) if locked.is_some() => {
                catalog.choose(locked, Timestamp::MAX)
            }
            chosen => chosen,
        };
        let (cluster, complete) = match chosen {
            Ok((cluster, series)) => (cluster, Some(series)),
            Err(ArchiveError::Empty { .. } | ArchiveError::Unfinished { .. }) => {
                let has_pieces = |cluster: &&Cluster<'_>| {
                    cluster.series.iter().any(|(_, series)| !series.pieces.is_empty())
                };
                let Some(cluster) = catalog.clusters.iter().rfind(has_pieces) else {
                    return Ok(None);
                };
                (cluster, None)
            }
            Err(error) => return Err(error),
        };
        let mut series = Vec::from_iter(complete);
        for (_, other) in &cluster.series {
            let is_later = complete.is_none_or(|complete| other.name > complete.name);
            if is_later && !other.pieces.is_empty() && other.points().next().is_none() {
                series.push(other);
            }
        }
        // If no piece can be read, only the lock says which history this is.
        let id = locked.filter(|_| cluster.id == 0).unwrap_or(cluster.id);
        Ok(Some(Self { id, cluster, series }))
    }

    pub(crate) const fn id(&self) -> u64 {
        self.id
    }

    /// Whether a piece says that it is from the node with this id.
    pub(crate) fn names_node(&self, node: u64) -> bool {
        self.cluster.has_any(&[node])
    }

    /// The complete series, if there is one.
    pub(crate) fn complete(&self) -> Option<&Series<'a>> {
        self.series.first().copied().filter(|series| series.points().next().is_some())
    }

    /// Whether the complete series alone has all entries.
    pub(crate) fn is_one_series(&self) -> bool {
        self.series.len() == 1 && self.complete().is_some()
    }

    /// The time of the last piece.
    pub(crate) fn end(&self) -> Timestamp {
        self.series.iter().map(|series| series.end()).max().unwrap_or_default()
    }

    /// Passes each block to `visit`, with the percentage of the entries that are done. Another thread fetches and decodes.
    pub(crate) fn for_each_block(
        &self,
        order: Order,
        mut pace: Pace,
        mut visit: impl FnMut(&Delta, u8) -> Result<(), Trouble>,
    ) -> Result<(), Trouble> {
        self.series.iter().try_for_each(|series| series.check(Timestamp::MAX))?;
        let pieces = self.series.iter().flat_map(|series| &series.pieces);
        let entries = pieces.fold(1_u64, |sum, piece| sum.saturating_add(piece.entries));
        let (sender, blocks) = mpsc::sync_channel(WAITING_BLOCKS_MAX);
        thread::scope(|scope| {
            let fetching = scope.spawn(move || {
                // Sending fails once `visit` has failed, and that error is the one to report.
                let send = |block| sender.send(block).map_err(|_| Trouble::Late);
                self.series.iter().try_for_each(|series| fetch(series, order, &mut pace, &send))
            });
            let mut done = 0;
            for block in blocks {
                done += block.len() as u64;
                visit(&block, (done * 100 / entries).min(99) as u8)?;
            }
            fetching.join().expect("a panic aborts the process")
        })
    }
}

/// The order in which the pieces of a series are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    OldestFirst,
    /// This finds a loss soonest.
    NewestFirst,
}

/// How many pieces are read at once. The number grows while the store keeps up, and halves after each hiccup.
#[derive(Clone, Copy)]
pub(crate) struct Pace {
    reads: usize,
    reads_max: usize,
}

impl Pace {
    pub(crate) fn new(memory_max: Option<u64>) -> Self {
        let affordable = memory_max.unwrap_or(u64::MAX) / MEMORY_PER_READ;
        let reads_max = affordable.clamp(IN_FLIGHT_MAX as u64, SMALL_IN_FLIGHT_MAX as u64);
        Self { reads: IN_FLIGHT_MAX, reads_max: reads_max as usize }
    }

    /// The first of these pieces, and those that are read together with it.
    fn next_group<'a>(self, pieces: &'a [&'a Piece]) -> &'a [&'a Piece] {
        let mut entries = 0_u64;
        let mut length = 0;
        for piece in pieces.iter().take(self.reads) {
            entries = entries.saturating_add(piece.entries);
            if length > 0 && entries > FETCHED_ENTRIES_MAX {
                break;
            }
            length += 1;
        }
        &pieces[..length]
    }

    fn adapt(&mut self, had_hiccup: bool) {
        self.reads = if had_hiccup {
            self.reads.div_ceil(2)
        } else {
            (self.reads + IN_FLIGHT_MAX / 2).min(self.reads_max)
        };
    }
}

fn fetch(
    series: &Series<'_>,
    order: Order,
    pace: &mut Pace,
    send: &impl Fn(Delta) -> Result<(), Trouble>,
) -> Result<(), Trouble> {
    // The name of an empty piece says all that a restore needs.
    let mut pieces = Vec::from_iter(series.pieces.iter().filter(|piece| piece.entries > 0));
    if order == Order::NewestFirst {
        pieces.reverse();
    }
    let mut left = &pieces[..];
    while !left.is_empty() {
        let group = pace.next_group(left);
        left = &left[group.len()..];
        let hiccups = series.target().hiccups();
        let fetched = parallel::all(group, &|piece| series.read(piece));
        pace.adapt(series.target().hiccups() != hiccups);
        for (piece, bytes) in group.iter().zip(fetched) {
            let name = format!("{series}/{piece}");
            for_each_part(Reader::default(), &name, &bytes?[..], |part| match part.content {
                Content::Block(block) => send(block),
                Content::Header(_) | Content::Footer(_) => Ok(()),
            })?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group_length(pace: Pace, entries: u64) -> usize {
        let time = Timestamp::UNIX_EPOCH;
        let piece = Piece { time, number: 0, entries, id: 0, previous: 0, is_point: true };
        pace.next_group(&[&piece; 100]).len()
    }

    #[test]
    fn the_memory_limits_the_reads_and_a_hiccup_halves_them() {
        for (mebibytes, reads_max) in [(64, 8), (512, 32), (1024, 64), (1 << 20, 64)] {
            let mut pace = Pace::new(Some(mebibytes << 20));
            (0..20).for_each(|_| pace.adapt(false));
            assert_eq!(group_length(pace, 1), reads_max);
            assert_eq!(group_length(pace, 10_000), 5);
            assert_eq!(group_length(pace, u64::MAX), 1);
            pace.adapt(true);
            assert_eq!(group_length(pace, 1), reads_max / 2);
            (0..20).for_each(|_| pace.adapt(true));
            assert_eq!(group_length(pace, 1), 1);
        }
    }
}
