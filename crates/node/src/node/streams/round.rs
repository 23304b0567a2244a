//! Builds one round of a stream: the events since the previous round.

use std::collections::{BTreeMap, BTreeSet};

use likewise_replica::shards::query::streams::{Counts, Cursor, Event, EventData, StreamRound};
use likewise_state::digest::Digest;
use likewise_state::entry::Entry;
use likewise_state::floor::Floor;
use likewise_state::id::{Kind, Kinds, Like, PostId};
use likewise_state::length::CausalLength;
use likewise_state::removals::Removal;
use likewise_state::state::State;
use likewise_state::value::Value;

use super::selection::Selection;
use crate::stream_log::{Gap, Subscription, Unread, redact};

/// Changes that one round sends as events of their own. With more changes, a gap and the counts are sent, unless the stream
/// is catching up.
const ROUND_CHANGES_MAX: usize = 100;

/// Counts that one round sends, one per post and kind; a long kind takes two. Changes beyond them are reported as a gap;
/// for named posts, further kinds are not counted.
const ROUND_POSTS_MAX: usize = 1_000;

/// A kind with more bytes is long: see [`weight`].
const SHORT_KIND_BYTES_MAX: usize = 32;

/// The reason of the gap for a client whose event id belongs to no log of this cluster.
pub const CHANGES_UNAVAILABLE: &str = "the node no longer has the changes since the last event id, or the id is from another node; the counts that follow are current";

const SLOW_CLIENT: &str =
    "the client reads more slowly than likes arrive; read faster, or select fewer posts";

const TOO_MANY_POSTS: &str = "more than 1,000 posts changed at once, and the counts of the others are left out; select posts, or stream counts only";

const TOO_MANY_CHANGES: &str = "more than 100 changes arrived at once; the counts that follow are current, and GET /v1/changes has all changes";

const LIKES_REMOVED: &str =
    "a clear, a deletion or an erasure has removed likes; the counts that follow are current";

/// Collects what one round has to tell.
pub(super) struct RoundBuilder<'a> {
    state: &'a State,
    selection: &'a Selection,
    /// The first [`ROUND_CHANGES_MAX`] changes.
    changes: Vec<Event>,
    /// The number of all changes.
    changes_total: usize,
    /// The posts and kinds to count, each with its number of changes.
    to_count: BTreeMap<String, BTreeMap<String, u64>>,
    /// The [`weight`] of the counts.
    weight: usize,
    /// Whether there are changes of posts beyond [`ROUND_POSTS_MAX`].
    has_uncounted: bool,
    /// Whether selected likes are gone without a change of their own.
    has_removals: bool,
}

impl<'a> RoundBuilder<'a> {
    pub(super) const fn new(state: &'a State, selection: &'a Selection) -> Self {
        Self {
            state,
            selection,
            changes: Vec::new(),
            changes_total: 0,
            to_count: BTreeMap::new(),
            weight: 0,
            has_uncounted: false,
            has_removals: false,
        }
    }

    /// The round of a stream of changes: gaps, then changes, then the counts of the changed posts.
    pub(super) fn read_log(
        mut self,
        subscription: &mut Subscription,
        is_catching_up: bool,
    ) -> StreamRound {
        let (missed, batches) = subscription.read();
        if is_catching_up || missed.is_some() {
            self.include_named();
        }
        // After a gap the client has to read the state anyway, so there is nothing to catch up with.
        let stops_when_full = is_catching_up && missed.is_none();
        let stopped_at = self.add_batches(&batches, subscription.cursor().log, stops_when_full);
        if let Some(offset) = stopped_at {
            subscription.rewind(offset);
        }

        let mut events = Vec::new();
        match missed {
            None => {}
            Some(Gap::Changes(missed)) => events.push(gap(Some(missed), SLOW_CLIENT)),
            Some(Gap::Unknown) => events.push(gap(None, CHANGES_UNAVAILABLE)),
        }
        // This gap comes before the changes, so that a client which resumes after one of them has received it.
        if self.has_removals {
            events.push(gap(None, LIKES_REMOVED));
        }
        if self.changes_total > ROUND_CHANGES_MAX {
            events.push(gap(Some(self.changes_total as u64), TOO_MANY_CHANGES));
        } else {
            events.append(&mut self.changes);
        }
        for (post, kinds) in &self.to_count {
            let post = PostId::new(post).expect("the id was valid");
            for (name, &changes) in kinds {
                events.push(count_event(post, name, self.count(post, kind(name)), changes));
            }
        }
        if self.has_uncounted {
            events.push(gap(None, TOO_MANY_POSTS));
        }
        // A client that resumes at the end of the round must have received its counts. So only the last event has that cursor.
        let end = Some(subscription.cursor());
        if let Some(last) = events.last_mut()
            && !self.to_count.is_empty()
        {
            last.cursor = end;
        }
        StreamRound { events, end, has_more: stopped_at.is_some(), is_leaving: false }
    }

    /// The round of a stream of counts: the counts that differ from those that it has `sent`. Skips the slots that still have
    /// their `digests`, and updates these.
    pub(super) fn recount(
        mut self,
        sent: &Counts,
        digests: &mut BTreeMap<usize, Digest>,
    ) -> StreamRound {
        let (state, selection) = (self.state, self.selection);
        self.weight = sent.keys().map(|(_, kind)| weight(kind)).sum();
        // The digests are read first. If a like comes in between, the next round reads its post again.
        let slots = selection.slots();
        let current = BTreeMap::from_iter(slots.iter().map(|slot| (slot, state.slot_digest(slot))));
        let mut events = Vec::new();
        for (post, slot) in selection.named() {
            if digests.get(&slot) != current.get(&slot) {
                self.recount_post(post, sent, &mut events);
            }
        }
        *digests = current;
        StreamRound { events, end: None, has_more: false, is_leaving: false }
    }

    fn recount_post(&mut self, post: PostId<'_>, sent: &Counts, events: &mut Vec<Event>) {
        let mut kinds = BTreeSet::from_iter(self.kinds_with_likes(post));
        // The client must also learn of the kinds whose count has dropped to 0. Another node may have sent these names.
        let known = sent.range((post.as_str().to_owned(), String::new())..).map(|(key, _)| key);
        let known = known.take_while(|(other, _)| other == post.as_str()).map(|(_, name)| name);
        kinds.extend(known.filter(|name| Kind::new_or_group(name).is_ok()).cloned());
        if kinds.is_empty() {
            kinds.insert(self.kind_without_likes());
        }
        for name in kinds {
            let key = (post.as_str().to_owned(), name);
            let (last, name) = (sent.get(&key), &key.1);
            if last.is_none() {
                if self.weight >= ROUND_POSTS_MAX {
                    continue;
                }
                self.weight += weight(name);
            }
            let count = self.count(post, kind(name));
            if last != Some(&count) {
                events.push(count_event(post, name, count, 0));
            }
        }
    }

    /// Includes the counts of the named posts even if they did not change.
    fn include_named(&mut self) {
        for (post, _) in self.selection.named() {
            let mut kinds = self.kinds_with_likes(post);
            if kinds.is_empty() {
                kinds.push(self.kind_without_likes());
            }
            kinds.truncate(ROUND_POSTS_MAX.saturating_sub(self.weight));
            for kind in kinds {
                self.include(post, &kind, 0);
            }
        }
    }

    /// Adds the selected changes of some batches of a log. If it stops because the round is full, it returns the offset at
    /// which the next round begins.
    fn add_batches(&mut self, batches: &[Unread], log: u32, stops_when_full: bool) -> Option<u64> {
        let (state, selection) = (self.state, self.selection);
        for Unread { batch, skipped } in batches {
            if !selection.may_select(&batch.slots) {
                continue;
            }
            let entries = (batch.offset + 1..).zip(batch.delta.entries()).skip(*skipped);
            for (offset, (entry, value)) in entries {
                if entry.like().is_some_and(|like| !selection.includes(state, like.post, like.kind))
                {
                    continue;
                }
                match redact(entry, value, state) {
                    Entry::Like(like) => self.add_change(like, value, Cursor { log, offset }),
                    Entry::Floor(floor) => self.add_deletion(floor),
                }
                if stops_when_full && self.changes_total == ROUND_CHANGES_MAX {
                    return Some(offset);
                }
            }
            let removals = batch.removals.iter().skip(skipped.saturating_sub(batch.delta.len()));
            for Removal { post, kind, .. } in removals {
                if selection.includes(state, post, kind) {
                    self.has_removals = true;
                    self.include(post, kind.as_str(), 0);
                }
            }
            self.has_removals |= batch.removals.is_incomplete;
        }
        None
    }

    fn add_change(&mut self, like: Like<'_>, value: Value, cursor: Cursor) {
        self.changes_total += 1;
        self.include(like.post, like.kind.as_str(), 1);
        if self.changes_total <= ROUND_CHANGES_MAX {
            let ids = [like.post.as_str(), like.kind.as_str(), like.user.as_str()];
            let [post, kind, user] = ids.map(str::to_owned);
            let data = EventData::Change { post, kind, user, value };
            self.changes.push(Event { data, cursor: Some(cursor) });
        }
    }

    /// A floor was raised, or stands for a change of a user who was erased since. The counts have new versions.
    fn add_deletion(&mut self, floor: Floor<'_>) {
        // The floor of a user may have removed likes of any post.
        let Some(post) = floor.post() else { return self.include_named() };
        let covered = match floor {
            Floor::Kind(_, kind) => Kinds::from(kind),
            _ => Kinds::ALL,
        };
        let names = match covered.one() {
            Some(kind) => vec![kind.as_str().to_owned()],
            None => self.state.kinds(post),
        };
        for name in names {
            if covered.contains(kind(&name))
                && self.selection.includes(self.state, post, kind(&name))
            {
                self.has_removals |= matches!(floor, Floor::Kind(..));
                self.include(post, &name, 0);
            }
        }
    }

    /// Includes the count of a post, and adds to its changes.
    fn include(&mut self, post: PostId<'_>, kind: &str, changes: u64) {
        match self.to_count.get_mut(post.as_str()).and_then(|kinds| kinds.get_mut(kind)) {
            Some(counted) => *counted += changes,
            None if self.weight >= ROUND_POSTS_MAX => self.has_uncounted = true,
            None => {
                self.weight += weight(kind);
                let kinds = self.to_count.entry(post.as_str().to_owned()).or_default();
                kinds.insert(kind.to_owned(), changes);
            }
        }
    }

    /// The selected kinds of a post that have likes. A single selected kind is counted even without likes.
    fn kinds_with_likes(&self, post: PostId<'_>) -> Vec<String> {
        let kinds = self.selection.kinds();
        match kinds.one() {
            Some(kind) => vec![kind.as_str().to_owned()],
            None => self.state.reactions(post, kinds).into_iter().map(|(kind, _)| kind).collect(),
        }
    }

    /// The kind in the count of a post that has no likes of the selected kinds.
    fn kind_without_likes(&self) -> String {
        self.selection.kinds().named().unwrap_or(Kind::LIKE).as_str().to_owned()
    }

    /// The current count, and the like of the stream's user.
    fn count(&self, post: PostId<'_>, kind: Kind<'_>) -> (u64, Option<CausalLength>) {
        let length = self.selection.user().map(|user| self.state.length(Like { post, kind, user }));
        (self.state.count(post, kind), length)
    }
}

fn count_event(
    post: PostId<'_>,
    kind: &str,
    (likes, length): (u64, Option<CausalLength>),
    changes: u64,
) -> Event {
    let (post, kind) = (post.as_str().to_owned(), kind.to_owned());
    Event { data: EventData::Count { post, kind, likes, length, changes }, cursor: None }
}

fn gap(missed: Option<u64>, reason: &str) -> Event {
    Event { data: EventData::Gap { missed, reason: reason.to_owned() }, cursor: None }
}

/// Converts a kind or a group that was valid before.
fn kind(name: &str) -> Kind<'_> {
    Kind::new_or_group(name).expect("the kind was valid")
}

/// A count with a long kind takes the room of two, so that a round fits a frame between nodes.
fn weight(kind: &str) -> usize {
    if kind.len() > SHORT_KIND_BYTES_MAX { 2 } else { 1 }
}

#[cfg(test)]
mod tests {
    use likewise_replica::limits::FORWARDED_ANSWER_BYTES_MAX;
    use likewise_replica::shards::query::encode_answer;
    use likewise_state::id::{ID_BYTES_MAX, KIND_BYTES_MAX};
    use likewise_state::value::Time;

    use super::*;

    #[test]
    fn the_longest_round_fits_an_answer() {
        let id = "i".repeat(ID_BYTES_MAX);
        let length = CausalLength::new((1 << 53) - 1).unwrap();
        let change = EventData::Change {
            post: id.clone(),
            kind: "k".repeat(KIND_BYTES_MAX),
            user: id.clone(),
            value: Value::new(length, Time::new(u32::MAX)),
        };
        let count = EventData::Count {
            post: id,
            kind: "k".repeat(SHORT_KIND_BYTES_MAX),
            likes: u64::MAX,
            length: Some(length),
            changes: u64::MAX,
        };
        let cursor = Some(Cursor { log: u32::MAX, offset: u64::MAX });
        let mut events = vec![Event { data: change, cursor }; ROUND_CHANGES_MAX];
        events.extend(vec![Event { data: count, cursor }; ROUND_POSTS_MAX]);
        let round = StreamRound { events, end: cursor, has_more: false, is_leaving: false };
        assert!(encode_answer(&round).len() < FORWARDED_ANSWER_BYTES_MAX);
    }
}
