//! One round of a stream: the events since the previous round.

use std::collections::{BTreeMap, BTreeSet};

use likewise_api::events::{ChangeData, CountData, GapData};
use likewise_api::time::At;
use likewise_node::changes::{Cursor, Gap, Unread, redact};
use likewise_replica::shards::query::streams;
use likewise_state::digest::Digest;
use likewise_state::entry::Entry;
use likewise_state::floor::Floor;
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::removals::Removal;
use likewise_state::value::Value;

use super::filter::{Filter, kind};
use crate::api::Api;
use crate::http::limits::{ROUND_CHANGES_MAX, ROUND_POSTS_MAX};
use crate::http::response::{non_default, sse};

const SLOW_CLIENT: &str =
    "the client reads more slowly than likes arrive; read faster, or select fewer posts";

pub(super) const CHANGES_UNAVAILABLE: &str = "the node no longer has the changes since the last event id, or the id is from another node; the counts that follow are current";

const TOO_MANY_POSTS: &str = "more than 1,000 posts changed at once, and the counts of the others are left out; select posts, or stream counts only";

const TOO_MANY_CHANGES: &str = "more than 100 changes arrived at once; the counts that follow are current, and GET /v1/changes has all changes";

const LIKES_REMOVED: &str =
    "a clear, a deletion or an erasure has removed likes; the counts that follow are current";

const SHORT_KIND_BYTES_MAX: usize = 32;

/// One round.
pub(super) struct Round<'a> {
    api: &'a Api,
    filter: &'a Filter,
    text: String,
    changes: Vec<Change>,
    /// The number of changes, including those that are not sent one by one.
    changes_total: usize,
    /// The number of changes by post and kind.
    changes_by_post: BTreeMap<String, BTreeMap<String, u64>>,
    /// The [`weight`] of the counts.
    posts: usize,
    /// The number of changes to posts beyond [`ROUND_POSTS_MAX`].
    uncounted: u64,
    /// Whether selected likes are gone without a change of their own.
    has_removals: bool,
}

/// A change that may be sent as an event of its own.
struct Change {
    post: String,
    kind: String,
    user: String,
    value: Value,
    /// The position in the change log after it.
    offset: u64,
}

/// The counts that a stream has sent.
#[derive(Default)]
pub(super) struct Counts {
    /// The last count sent, by post and kind.
    pub(super) sent: streams::Counts,
    /// The digest of each slot when it was last read: while it is unchanged, so are the counts.
    digests: BTreeMap<usize, Digest>,
}

/// The count of a post, and the like of the requested user.
type Count = (u64, Option<CausalLength>);

impl Counts {
    /// Continues a stream that another node may have begun.
    pub(super) fn sent_before(mut sent: streams::Counts) -> Self {
        sent.retain(|(_, kind), _| Kind::new_or_group(kind).is_ok());
        Self { sent, digests: BTreeMap::new() }
    }
}

impl<'a> Round<'a> {
    pub(super) const fn new(api: &'a Api, filter: &'a Filter) -> Self {
        Self {
            api,
            filter,
            text: String::new(),
            changes: Vec::new(),
            changes_total: 0,
            changes_by_post: BTreeMap::new(),
            posts: 0,
            uncounted: 0,
            has_removals: false,
        }
    }

    /// The text to send; empty if nothing happened.
    pub(super) fn into_text(self) -> String {
        self.text
    }

    /// Includes the counts of the named posts even if they did not change.
    pub(super) fn include_named(&mut self) {
        for name in self.filter.posts.iter().flat_map(BTreeMap::keys) {
            let post = PostId::new(name).expect("the id was validated before");
            let mut kinds = self.filter.kinds(post, self.api);
            if kinds.is_empty() {
                kinds.push(self.filter.kind_without_likes());
            }
            kinds.truncate(ROUND_POSTS_MAX.saturating_sub(self.posts));
            for kind in kinds {
                self.include(name, &kind, 0);
            }
        }
    }

    /// Adds changes to the round. One that `is_catching_up` leaves no change out: it ends when it is full, and returns the
    /// offset at which the next one begins.
    pub(super) fn add_changes(
        &mut self,
        missed: Option<Gap>,
        batches: &[Unread],
        is_catching_up: bool,
    ) -> Option<u64> {
        match missed {
            None => {}
            Some(Gap::Changes(missed)) => self.write_gap(Some(missed), SLOW_CLIENT, None),
            Some(Gap::Unknown) => self.write_gap(None, CHANGES_UNAVAILABLE, None),
        }
        for Unread { batch, skipped } in batches {
            if !self.filter.may_select(&batch.slots) {
                continue;
            }
            let entries = (batch.offset + 1..).zip(batch.delta.entries()).skip(*skipped);
            for (offset, (entry, value)) in entries {
                if entry.like().is_some_and(|like| !self.filter.includes(like.post, like.kind)) {
                    continue;
                }
                match redact(entry, value, self.api.node.state()) {
                    Entry::Like(like) => self.add_change(like, value, offset),
                    Entry::Floor(floor) => self.add_deletion(floor),
                }
                if is_catching_up && self.changes_total == ROUND_CHANGES_MAX {
                    return Some(offset);
                }
            }
            let removals = batch.removals.iter().skip(skipped.saturating_sub(batch.delta.len()));
            for Removal { post, kind, .. } in removals {
                if self.filter.includes(post, kind) {
                    self.has_removals = true;
                    self.include(post.as_str(), kind.as_str(), 0);
                }
            }
            self.has_removals |= batch.removals.is_incomplete;
        }
        None
    }

    /// A floor was raised, or stands for a change of a user who was erased since. The counts have new versions.
    fn add_deletion(&mut self, floor: Floor<'_>) {
        // The floor of a user may have removed likes of any post.
        let Some(post) = floor.post() else { return self.include_named() };
        let kinds = match floor {
            Floor::Kind(_, kind) if !kind.is_group() => vec![kind.as_str().to_owned()],
            _ => self.api.node.state().kinds(post),
        };
        for name in kinds {
            let is_covered =
                !matches!(floor, Floor::Kind(_, it) if !Kinds::from(it).contains(kind(&name)));
            if is_covered && self.filter.includes(post, kind(&name)) {
                self.has_removals |= matches!(floor, Floor::Kind(..));
                self.include(post.as_str(), &name, 0);
            }
        }
    }

    /// Includes the count of a post, and adds to its changes.
    fn include(&mut self, post: &str, kind: &str, changes: u64) {
        match self.changes_by_post.get_mut(post).and_then(|kinds| kinds.get_mut(kind)) {
            Some(counted) => *counted += changes,
            None if self.posts >= ROUND_POSTS_MAX => self.uncounted += 1,
            None => {
                self.posts += weight(kind);
                let kinds = self.changes_by_post.entry(post.to_owned()).or_default();
                kinds.insert(kind.to_owned(), changes);
            }
        }
    }

    fn add_change(&mut self, like: Like<'_>, value: Value, offset: u64) {
        let [post, kind, user] = [like.post.as_str(), like.kind.as_str(), like.user.as_str()];
        self.changes_total += 1;
        self.include(post, kind, 1);
        if self.changes_total <= ROUND_CHANGES_MAX {
            let [post, kind, user] = [post, kind, user].map(str::to_owned);
            self.changes.push(Change { post, kind, user, value, offset });
        }
    }

    /// Writes the events of the round: changes, or a gap if there are too many, then counts. `cursor` is
    /// the cursor of the last event.
    pub(super) fn write_events(&mut self, cursor: Cursor) {
        // First, so that a client which resumes after one of the changes has heard of it.
        if self.has_removals {
            self.write_gap(None, LIKES_REMOVED, None);
        }
        if self.changes_total > ROUND_CHANGES_MAX {
            self.write_gap(Some(self.changes_total as u64), TOO_MANY_CHANGES, None);
        } else {
            for change in std::mem::take(&mut self.changes) {
                self.write_change(&change, Cursor { offset: change.offset, ..cursor });
            }
        }
        let changes_by_post = std::mem::take(&mut self.changes_by_post);
        let counts = changes_by_post.iter().flat_map(|(post, kinds)| {
            kinds.iter().map(move |(kind, &changes)| (post.as_str(), kind.as_str(), changes))
        });
        let mut counts = counts.peekable();
        while let Some((post, kind_name, changes)) = counts.next() {
            let is_last = counts.peek().is_none() && self.uncounted == 0;
            let count = self.read_count(post, kind_name);
            let changes = Some(changes).filter(|&changes| changes > 0);
            self.write_count(post, kind(kind_name), count, changes, is_last.then_some(cursor));
        }
        if self.uncounted > 0 {
            self.write_gap(None, TOO_MANY_POSTS, Some(cursor));
        }
    }

    /// Writes the counts that differ from those already sent.
    pub(super) fn recount(&mut self, counts: &mut Counts) {
        let state = self.api.node.state();
        self.posts = counts.sent.keys().map(|(_, kind)| weight(kind)).sum();
        let slots = self.filter.posts.iter().flatten();
        let digests: BTreeMap<usize, Digest> =
            slots.map(|(_, &slot)| (slot, state.slot_digest(slot))).collect();
        for (name, slot) in self.filter.posts.iter().flatten() {
            if counts.digests.get(slot) != digests.get(slot) {
                self.recount_post(name, &mut counts.sent);
            }
        }
        counts.digests = digests;
    }

    fn recount_post(&mut self, name: &str, sent: &mut streams::Counts) {
        let post = PostId::new(name).expect("the id was validated before");
        let mut kinds: BTreeSet<String> = self.filter.kinds(post, self.api).into_iter().collect();
        // Include kinds whose count dropped to 0.
        let known = sent.range((name.to_owned(), String::new())..);
        let known = known.take_while(|((post, _), _)| post == name);
        kinds.extend(known.map(|((_, kind), _)| kind.clone()));
        if kinds.is_empty() {
            kinds.insert(self.filter.kind_without_likes());
        }
        for kind_name in kinds {
            let key = (name.to_owned(), kind_name.clone());
            if !sent.contains_key(&key) {
                if self.posts >= ROUND_POSTS_MAX {
                    continue;
                }
                self.posts += weight(&kind_name);
            }
            let count = self.read_count(name, &kind_name);
            let last = sent.insert(key, count);
            if last != Some(count) {
                self.write_count(name, kind(&kind_name), count, None, None);
            }
        }
    }

    /// Reads the current count.
    fn read_count(&self, post: &str, kind_name: &str) -> Count {
        let state = self.api.node.state();
        let post = PostId::new(post).expect("the id was validated before");
        let kind = kind(kind_name);
        let length = self.filter.user.as_ref().map(|user| {
            let user = UserId::new(user).expect("the id was validated before");
            state.length(Like { post, kind, user })
        });
        (state.count(post, kind), length)
    }

    fn write_change(&mut self, change: &Change, cursor: Cursor) {
        let Change { post, user, value, .. } = change;
        let data = ChangeData {
            post,
            kind: non_default(kind(&change.kind)),
            user,
            liked: value.liked(),
            version: value.length().value(),
            at: value.at().map(At),
        };
        self.api.metrics.streams.changes.inc();
        sse::event(&mut self.text, "change", &data, Some(&cursor));
    }

    fn write_count(
        &mut self,
        post: &str,
        kind: Kind<'_>,
        (likes, length): Count,
        changes: Option<u64>,
        cursor: Option<Cursor>,
    ) {
        let data = CountData {
            post,
            kind: non_default(kind),
            likes,
            changes,
            liked: length.map(CausalLength::liked),
            version: length.map(CausalLength::value),
        };
        self.api.metrics.streams.counts.inc();
        let cursor = cursor.as_ref().map(|cursor| cursor as &dyn std::fmt::Display);
        sse::event(&mut self.text, "count", &data, cursor);
    }

    fn write_gap(&mut self, missed: Option<u64>, reason: &'static str, cursor: Option<Cursor>) {
        self.api.metrics.streams.gaps.inc();
        let cursor = cursor.as_ref().map(|cursor| cursor as &dyn std::fmt::Display);
        sse::event(&mut self.text, "gap", &GapData { missed, reason }, cursor);
    }
}

/// Whether a round that catches up has left changes for the next one.
pub(super) fn is_full(round: &str) -> bool {
    round.split_inclusive("\n\n").filter(|it| it.starts_with("event: change\n")).count()
        >= ROUND_CHANGES_MAX
}

/// A count with a long kind takes the room of two, so that a round fits a frame between nodes.
fn weight(kind: &str) -> usize {
    if kind.len() > SHORT_KIND_BYTES_MAX { 2 } else { 1 }
}

#[cfg(test)]
mod tests {
    use likewise_node::cluster::stream::FRAME_BYTES_MAX;
    use likewise_replica::limits::FORWARDED_MESSAGE_BYTES;
    use likewise_state::id::{ID_BYTES_MAX, KIND_BYTES_MAX};
    use likewise_state::value::Time;

    use super::*;

    /// Nodes of other shards get a round as one message, which may have other replies before it.
    #[test]
    fn the_longest_round_fits_a_frame() {
        // JSON escapes these characters with six and with two.
        let (id, long) = ("\u{1}".repeat(ID_BYTES_MAX), "\"".repeat(KIND_BYTES_MAX));
        let (post, user, kind) = (&*id, &*id, Some(&*long));
        let (max, cursor) = (u64::MAX, Cursor { log: u32::MAX, offset: u64::MAX });
        let at = Time::new(1).map(At);
        let change = ChangeData { post, kind, user, liked: false, version: max, at };
        let (changes, liked, version) = (Some(max), Some(false), Some(max));
        let count = CountData {
            post,
            kind: Some(&long[..SHORT_KIND_BYTES_MAX]),
            likes: max,
            changes,
            liked,
            version,
        };
        let mut text = String::new();
        (0..ROUND_CHANGES_MAX)
            .for_each(|_| sse::event(&mut text, "change", &change, Some(&cursor)));
        (0..ROUND_POSTS_MAX).for_each(|_| sse::event(&mut text, "count", &count, Some(&cursor)));
        assert!(text.len() + 2 * FORWARDED_MESSAGE_BYTES < FRAME_BYTES_MAX, "{}", text.len());
    }
}
