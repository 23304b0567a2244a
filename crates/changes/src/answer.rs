//! The followed node: it turns its journal and its state into the next changes of a shard.
//!
//! 1. [`Draft::read`] takes entries and removals from the log, and during a replay as many from the scan.
//! 2. The draft gets their present values and counts from the state. So it never has a like that the node has removed since.
//!    A backup needs no counts, and keeps the values that the scan has just read from the state.
//! 3. The caller waits at a *barrier*: an empty write, which returns when all that was merged into the state is in the log.
//!    Without the barrier, the consumer could get a value that a crash takes back, and no record would show that.
//! 4. [`Draft::finish`] notes the end of the log as `seen`. The answer reflects nothing beyond it, so the consumer is right
//!    as long as the log keeps these records.
//!
//! A consumer must save its cursor together with the page. If the consumer crashes in between, and this node loses the end
//! of its log at the same time, the older cursor is still valid. No replay then removes the lost changes from the consumer.

use likewise_journal::error::JournalError;
use likewise_journal::tail::{Bookmark, Excerpt, Size, TailError};
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::Floor;
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::length::CausalLength;
use likewise_state::mistake;
use likewise_state::packed::Packed;
use likewise_state::removals::{Removal, Removals};
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};

use crate::limits::{LIMIT_MAX, PAGE_BYTES};
use crate::log::Log;
use crate::question::{FeedProgress, Followed, Read, Start, WantedItems, hash};
use crate::scan::Scan;

/// An answer that must wait at a barrier.
#[derive(Clone, Debug)]
pub struct Draft {
    progress: FeedProgress,
    changes: Changes,
    /// Whether changes are left of those that the log had before the read. Later ones don't count, or a consumer of a busy
    /// node would never have caught up.
    more: bool,
    /// Why the node could not continue, for the operator.
    pub lost: Option<TailError>,
}

/// The next changes of one shard.
#[derive(Clone, Debug)]
pub struct Answer {
    pub(crate) head: Head,
    pub(crate) changes: Changes,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Head {
    pub(crate) node: Followed,
    pub(crate) progress: FeedProgress,
    pub(crate) more: bool,
}

/// Present values. No like and no count is there twice, except that a backup can get an entry from both the log and the scan.
#[derive(Clone, Debug, Default)]
pub(crate) struct Changes {
    /// The entries that the log has named, and those that only the scan has.
    pub(crate) logged: Delta,
    pub(crate) replayed: Delta,
    pub(crate) removals: Removals,
    /// The number of likes of each kind, with the kind's floor as the entry.
    pub(crate) counts: Packed,
}

/// An entry with the value that the log or the scan had, and whether it is only from the scan.
type Named<'a> = (Entry<'a>, (Value, bool));

impl Draft {
    /// Reads the next changes of some slots, or begins anew if the log can't be continued. O(entries).
    ///
    /// # Errors
    /// If the journal can't be read at present.
    pub fn read(
        question: &Read,
        log: &dyn Log,
        state: &State,
        slots: &Slots,
    ) -> Result<Self, JournalError> {
        let end = log.end();
        let (lost, scan) = match question.start {
            Start::After(progress) => match Self::go_on(progress, question, log, state, slots) {
                Ok(draft) => return Ok(draft),
                Err(TailError::Unreadable(error)) if error.is_transient() => return Err(error),
                Err(lost) => (Some(lost), Some(Scan::begin(question.wanted))),
            },
            Start::Replay => (None, Some(Scan::begin(question.wanted))),
            Start::Now => (None, None),
        };
        let progress = FeedProgress { source: question.source, bookmark: end, scan };
        mistake!("the first page of a replay has items" => if let Ok(draft) = Self::go_on(progress, question, log, state, slots) {
            return Ok(draft);
        });
        // The first page of a replay has no items. The consumer must save the cursor with the new source before any of its
        // rows has that source. Otherwise, after a crash, the consumer would have rows from a source that its cursor lacks.
        Ok(Self { progress, changes: Changes::default(), more: scan.is_some(), lost })
    }

    fn go_on(
        FeedProgress { source, bookmark, scan }: FeedProgress,
        question: &Read,
        log: &dyn Log,
        state: &State,
        slots: &Slots,
    ) -> Result<Self, TailError> {
        let end @ Bookmark { run, .. } = log.end();
        // During a replay, half of each page is for the log. The position in the log keeps advancing, so the replay may take
        // longer than the log is kept.
        let parts = if scan.is_some() { 2 } else { 1 };
        let changes = question.entries.min(LIMIT_MAX) as usize;
        let bytes = (question.bytes as usize).min(PAGE_BYTES);
        let size = Size { changes: (changes / parts).max(1), bytes: (bytes / parts).max(2) };
        let excerpt = log.read(bookmark, size)?;
        let is_restarted = run != bookmark.run && !mistake!("a scan goes on in another process");
        let scan = scan.map(|scan| if is_restarted { scan.after_restart() } else { scan });
        let left = changes.saturating_sub(excerpt.entries.len() + excerpt.removals.len());
        let size = Size { changes: left.max(1), ..size };
        let (scanned, scan) =
            scan.map(|scan| scan.read(state, slots, question.wanted, size)).unwrap_or_default();
        let bookmark = Bookmark { run, position: excerpt.next, ..bookmark };
        let excerpt = within(excerpt, state, slots);
        let changes = match question.wanted {
            // A restore merges entries, so their order and their repeats don't matter. The scan has read its values after
            // the log was read, so the next pages get every later change from the log.
            wanted @ WantedItems::Entries => {
                let logged = Changes::look_up(excerpt, &Delta::default(), wanted, state);
                Changes { replayed: scanned, ..logged }
            }
            // These consumers overwrite rows and counts, so they must get each of them only once.
            wanted @ (WantedItems::Likes | WantedItems::Counts) => {
                Changes::look_up(excerpt, &scanned, wanted, state)
            }
        };
        let progress = FeedProgress { source, bookmark, scan };
        Ok(Self { progress, changes, more: !progress.has_reached(end), lost: None })
    }

    /// The answer of this node, after a barrier that began after [`Self::read`].
    #[must_use]
    pub fn finish(mut self, log: &dyn Log, node: Followed) -> Answer {
        self.progress.bookmark.seen = log.end().seen;
        let Self { progress, changes, more, .. } = self;
        Answer { head: Head { node, progress, more }, changes }
    }
}

impl Changes {
    fn look_up(excerpt: Excerpt, scanned: &Delta, wanted: WantedItems, state: &State) -> Self {
        let Excerpt { entries, removals, .. } = excerpt;
        let named = distinct(&entries, scanned);
        let (mut changes, mut counts) = (Self::default(), Vec::new());
        if wanted == WantedItems::Counts {
            let kinds = named.iter().filter_map(|&(entry, (_, is_replay))| match entry {
                Entry::Like(Like { post, kind, .. }) => Some((post, kind, None)),
                Entry::Floor(Floor::Kind(post, kind)) if is_replay => Some((post, kind, None)),
                Entry::Floor(_) => None,
            });
            counts.extend(kinds);
        } else {
            let add = |named| changes.add(named, wanted, state);
            // What the scan has just read is in the cache.
            match entries.is_empty() {
                true => counts.extend(named.iter().copied().filter_map(add)),
                false => counts.extend(state.prefetch(named.iter().copied()).filter_map(add)),
            }
        }
        if wanted != WantedItems::Entries {
            counts.extend(removals.iter().map(|removal| (removal.post, removal.kind, None)));
            changes.count(counts, state);
        }
        if wanted == WantedItems::Likes {
            removals.iter().for_each(|removal| changes.removals.push(removal));
        }
        changes
    }

    /// Adds the present value of an entry. Returns the kind whose count the consumer needs, and that count.
    fn add<'a>(
        &mut self,
        (entry, (named, is_replay)): Named<'a>,
        wanted: WantedItems,
        state: &State,
    ) -> Option<(PostId<'a>, Kind<'a>, Option<u64>)> {
        let delta = if is_replay { &mut self.replayed } else { &mut self.logged };
        let Entry::Like(like @ Like { post, kind, .. }) = entry else {
            if wanted == WantedItems::Entries {
                delta.push(entry, named);
            }
            return None;
        };
        // The value is read before the floors. Floors only rise, so if the entry counts now, no floor had replaced the value.
        let (value, likes) = state.value_and_count(like);
        let counts = state.floors_of(like).keeps(named.length());
        mistake!("the feed sends the values in the journal" => let value = named);
        mistake!("the feed sends the values in the journal" => let counts = true);
        if wanted == WantedItems::Likes && is_replay && !(counts && value.liked()) {
            return None;
        }
        // If the data folder was replaced under the running node, its journal can name a like of another process.
        if counts && value == Value::default() {
            return None;
        }
        if counts {
            delta.push(like, value);
        } else if wanted == WantedItems::Likes && !named.liked() {
            // A floor leaves removals only for likes. The consumer may still have the like that this unlike has ended.
            mistake!("the feed skips a void unlike" => return Some((post, kind, Some(likes))));
            let id = Some(state.like_id(like));
            self.removals.push(Removal { post, kind, id, length: named.length() });
        } else {
            return None;
        }
        Some((post, kind, Some(likes)))
    }

    /// Adds the count of each of these kinds once, and looks up those that are unknown. Equal kinds with known counts are
    /// next to each other.
    fn count(&mut self, mut kinds: Vec<(PostId<'_>, Kind<'_>, Option<u64>)>, state: &State) {
        kinds.dedup_by_key(|&mut (post, kind, _)| (post, kind));
        if kinds.iter().any(|(.., likes)| likes.is_none()) {
            kinds.sort_by_key(|&(post, kind, _)| (post, kind));
            kinds.dedup_by_key(|&mut (post, kind, _)| (post, kind));
        }
        for (post, kind, likes) in kinds {
            let likes = likes.unwrap_or_else(|| state.count(post, kind));
            self.counts.push(Floor::Kind(post, kind).into(), likes, None);
        }
    }
}

/// The part of an excerpt that is about some slots. A node also journals slots that come to it or leave it.
fn within(excerpt: Excerpt, state: &State, slots: &Slots) -> Excerpt {
    if *slots == Slots::ALL || mistake!("the feed has slots that the node does not answer for") {
        return excerpt;
    }
    let is_within = |post| slots.contains(state.slot(post));
    let (mut entries, mut removals) = (Delta::default(), Removals::default());
    let kept = excerpt.entries.entries().filter(|(entry, _)| entry.post().is_none_or(is_within));
    kept.for_each(|(entry, value)| entries.push(entry, value));
    let kept = excerpt.removals.iter().filter(|removal| is_within(removal.post));
    kept.for_each(|removal| removals.push(removal));
    Excerpt { entries, removals, ..excerpt }
}

/// Each entry once, with its highest value. The likes of one post and kind are next to each other.
fn distinct<'a>(logged: &'a Delta, scanned: &'a Delta) -> Vec<Named<'a>> {
    let logged = logged.entries().map(|(entry, value)| (entry, (value, false)));
    let scanned = scanned.entries().map(|(entry, value)| (entry, (value, true)));
    let all = Vec::from_iter(logged.chain(scanned));
    // Hashes are sorted several times as fast as ids, which only decide between equal hashes.
    let hash_of = |Like { post, kind, .. }: Like<'_>| hash([post.as_str(), kind.as_str()]);
    let hashes = all.iter().map(|(entry, _)| entry.like().map_or(0, hash_of));
    let mut order = Vec::from_iter(hashes.zip(&all));
    order.sort_unstable_by_key(|&(hash, (entry, _))| (hash, entry));
    let mut named = Vec::from_iter(order.into_iter().map(|(_, &named)| named));
    named.dedup_by(|(entry, (value, is_replay)), (kept, (highest, is_only_replay))| {
        if entry == kept {
            (*highest, *is_only_replay) = ((*highest).max(*value), *is_only_replay && *is_replay);
        }
        entry == kept
    });
    named
}

impl Answer {
    /// The answer as bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let Changes { logged, replayed, removals, counts } = &self.changes;
        let lists =
            [logged.as_bytes(), replayed.as_bytes(), removals.as_bytes(), counts.as_bytes()];
        postcard::to_vec(&(self.head, lists)).expect("an answer fits the memory")
    }

    /// The answer in these bytes, unless they are invalid.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (head, lists): (Head, [&[u8]; 4]) = postcard::from_bytes(bytes).ok()?;
        let [logged, replayed, removals, counts] = lists.map(<[u8]>::to_vec);
        let changes = Changes {
            logged: Delta::decode(logged).ok()?,
            replayed: Delta::decode(replayed).ok()?,
            removals: Removals::decode(removals).ok()?,
            counts: Packed::decode(counts, |likes| likes <= CausalLength::MAX.value()).ok()?,
        };
        Some(Self { head, changes })
    }

    /// How far the consumer has come with it.
    #[must_use]
    pub const fn progress(&self) -> FeedProgress {
        self.head.progress
    }
}
