//! Finds the moves of all pairs in one backup, which has every version and every floor. An export would not do, because
//! its versions count from the last clear.
//!
//! The likes of an old id and those of its new id are far apart in a backup. They meet in [`Buckets`], whose key is the id
//! that the merge leaves alone. So even the likes of one huge post are spread over all buckets.
//!
//! The copy of a vote would replace a later vote that the backup lacks. So a merge with votes moves a few buckets in each
//! *step*, and adds the latest [`Changes`] to the remaining buckets before each step. A vote that arrives during a
//! step, or that the node has not received yet, can still be replaced.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use likewise_args::merge::Side;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::exclusive;
use likewise_state::id::Kind;
use likewise_state::state::State;
use likewise_state::value::Value;

use crate::bulk::buckets::{BUCKETS, Buckets};
use crate::bulk::download;
use crate::bulk::floors::scratch_state;
use crate::client::Client;
use crate::error::ClientError;
use crate::merge::changes::Changes;
use crate::merge::mover::{Mover, Progress};
use crate::merge::plan::{Plan, ids_of, renamed};
use crate::merge::rule::Held;

/// The requests in flight. More would take more of a node's cores from its other clients.
const LANES: usize = 2;

/// About how many entries a step has. With short ids, each lane then sends its copies in one request.
const STEP_ENTRIES: usize = LANES * 2_500;

/// The part of a backup that concerns a merge.
struct Scan<'a> {
    side: Side,
    /// The new id for each old id. Each new id leads to itself.
    new_ids: HashMap<&'a str, &'a str>,
    /// This state has only floors.
    floors: State,
    buckets: Buckets<Delta>,
    /// Chooses the bucket of an id. Visitors choose ids, so the key is random.
    hasher: RandomState,
    /// The buckets with lower numbers are being moved or done, and ignore further likes.
    closed: usize,
    /// How many entries were found at the old and the new ids.
    entries: usize,
    /// Whether any of those entries is of a group.
    has_votes: bool,
}

/// An entry at an old or a new id.
struct Found<'a> {
    /// The new id, the id that stays, and the kind or its group. Entries with the same destination become one like.
    destination: (&'a str, &'a str, Kind<'a>),
    /// The id that holds the entry now.
    id: &'a str,
    held: Held<'a>,
}

/// Moves the likes of the old ids. Nothing is written before the whole backup has been read.
pub(super) fn run(
    client: &Client,
    plan: &Plan,
    mut changes: Changes<'_>,
    progress: &Progress,
) -> Result<(), ClientError> {
    let mut scan = Scan::new(plan)?;
    download::for_each_entry(client, |entry, value| scan.add(entry, value))?;

    if !scan.has_votes {
        return move_buckets(client, &scan, 0..BUCKETS, progress);
    }
    let step_buckets = (BUCKETS * STEP_ENTRIES / scan.entries).max(1).next_multiple_of(LANES);
    for first in (0..BUCKETS).step_by(step_buckets) {
        changes.catch_up(|entry, value| scan.add(entry, value))?;
        scan.closed = BUCKETS.min(first + step_buckets);
        move_buckets(client, &scan, first..scan.closed, progress)?;
    }
    Ok(())
}

fn move_buckets(
    client: &Client,
    scan: &Scan<'_>,
    buckets: Range<usize>,
    progress: &Progress,
) -> Result<(), ClientError> {
    let next_bucket = AtomicUsize::new(buckets.start);
    let lane = || {
        let mut mover = Mover::new(client, progress);
        let numbers = std::iter::repeat_with(|| next_bucket.fetch_add(1, Ordering::Relaxed));
        let mut numbers = numbers.take_while(|&number| number < buckets.end);
        let result = numbers.try_for_each(|number| scan.move_bucket(number, &mut mover));
        // After an error, the other lanes begin no further bucket.
        next_bucket.store(buckets.end, Ordering::Relaxed);
        result.and_then(|()| mover.flush())
    };
    thread::scope(|scope| {
        let lanes: [_; LANES] = std::array::from_fn(|_| scope.spawn(lane));
        lanes.into_iter().try_for_each(|lane| lane.join().expect("a panic aborts the process"))
    })
}

impl<'a> Scan<'a> {
    fn new(plan: &'a Plan) -> Result<Self, ClientError> {
        let mut new_ids = HashMap::new();
        for pair in &plan.pairs {
            new_ids.insert(pair.old.as_str(), pair.new.as_str());
            new_ids.insert(pair.new.as_str(), pair.new.as_str());
        }
        Ok(Self {
            side: plan.side,
            new_ids,
            floors: scratch_state(),
            buckets: Buckets::new()?,
            hasher: RandomState::new(),
            closed: 0,
            entries: 0,
            has_votes: false,
        })
    }

    fn add(&mut self, entry: Entry<'_>, value: Value) -> Result<(), ClientError> {
        let Some(like) = entry.like() else {
            self.floors.merge_entry(entry, value, |_, _, _| {});
            return Ok(());
        };
        let (id, staying_id) = ids_of(self.side, like);
        if self.new_ids.contains_key(id) {
            self.entries += 1;
            self.has_votes |= like.kind.or_group().is_group();
            let number = self.hasher.hash_one(staying_id) as usize % BUCKETS;
            if number >= self.closed {
                self.buckets.push(number, |block| block.push(like, value))?;
            }
        }
        Ok(())
    }

    fn move_bucket(&self, number: usize, mover: &mut Mover<'_>) -> Result<(), ClientError> {
        let decode = |block| Delta::decode(block).expect("this process wrote the block");
        let blocks = Vec::from_iter(self.buckets.load(number)?.into_iter().map(decode));
        let entries = self.sorted_entries(&blocks);
        let mut sources = Vec::new();
        for meeting in entries.chunk_by(|first, second| first.destination == second.destination) {
            let (new_id, ..) = meeting[0].destination;
            let at_old_ids = meeting.iter().filter(|found| found.id != new_id);
            sources.clear();
            sources.extend(at_old_ids.map(|found| found.held).filter(|held| held.value.liked()));
            let Some(source) = sources.first() else { continue };
            let target = if let Some(found) = meeting.iter().find(|found| found.id == new_id) {
                found.held
            } else {
                let like = renamed(self.side, source.like, new_id);
                Held { like, value: self.floors.floors_of(like).length().into() }
            };
            mover.push(target, &sources)?;
        }
        Ok(())
    }

    /// The entries that count, sorted by their destination.
    ///
    /// A backup is written while users click. So it can have an entry that a later floor has removed, and two states of the
    /// same like. Of those, the state stays that a node would keep.
    fn sorted_entries<'b>(&'b self, blocks: &'b [Delta]) -> Vec<Found<'b>> {
        let mut entries = Vec::new();
        for (like, value) in blocks.iter().flat_map(Delta::likes) {
            if self.floors.floors_of(like).keeps(value.length()) {
                let (id, staying_id) = ids_of(self.side, like);
                let destination = (self.new_ids[id], staying_id, like.kind.or_group());
                entries.push(Found { destination, id, held: Held { like, value } });
            }
        }
        let newest_first = |found: &Found<'b>| {
            let Held { like, value } = found.held;
            let rank = exclusive::rank(like.kind.as_str(), value.length().value());
            (found.id, Reverse((rank, value)))
        };
        entries.sort_unstable_by(|first, second| {
            let order = first.destination.cmp(&second.destination);
            order.then_with(|| newest_first(first).cmp(&newest_first(second)))
        });
        entries.dedup_by_key(|found| (found.id, found.destination));
        entries
    }
}
