//! Merges many entries that come sorted by post, as they do in a backup and in a bulk transfer.
//!
//! The result is the same as that of merging them [one by one](super::merging). But the slot is locked once for all likes
//! of a post, and the post is looked up once. If the post has no entries yet, its record is also written only once.

use crate::algebra::entry::Entry;
use crate::algebra::floor::Floors;
use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::value::Value;
use crate::encoding::digest::Digests;
use crate::mistake;
use crate::state::entry_ref::EntryRef;
use crate::state::{OnChange, Raised, State};
use crate::storage::gaps::UserEntry;
use crate::storage::names::{Named, NamesByNumber};
use crate::storage::post_key::PostKey;
use crate::storage::posts::Found;
use crate::storage::prefetch::GROUP_LEN;
use crate::storage::table::Key;
use crate::store::writer::{EntryChange, OpenPost, Writer};

/// The most entries that [`State::merge_entries`] takes at a time. Readers of their slot wait for about a millisecond.
const STEP_ENTRIES: usize = 512;

/// How the user of an entry is found.
#[derive(Clone, Copy)]
enum User<'a> {
    /// The user had this number a moment ago.
    Number(u32),
    /// The user may be new.
    Key(&'a Key<'a>),
}

impl State {
    /// Merges entries like [`Self::merge_entry`], and returns what became of each of them.
    pub fn merge_entries(
        &self,
        entries: &[(Entry<'_>, Value)],
        mut on_change: impl OnChange,
    ) -> Vec<Raised> {
        let (ids, mut raised) = (&self.store.ids, Vec::with_capacity(entries.len()));
        for step in entries.chunks(STEP_ENTRIES) {
            let likes = step.iter().filter_map(plain_like);
            let keys = Vec::from_iter(likes.map(|like| ids.new_user_key(like.user)));
            let prefetch =
                |group: &&[Key<'_>]| ids.users.prefetch_hashes(group.iter().map(|key| key.hash));
            let mut prefetched = keys.chunks(GROUP_LEN).inspect(prefetch).flatten();
            let mut keys = keys.as_slice();
            for group in step.chunk_by(|one, next| post_of(one) == post_of(next)) {
                let Some((post, kind)) = post_of(&group[0]) else {
                    for &(entry, value) in group {
                        raised.push(self.merge_entry(entry, value, &mut on_change));
                    }
                    continue;
                };
                let keys = keys.split_off(..group.len()).expect("each plain like has a key");
                let hashes = keys.iter().map(|key| key.hash);
                let mut merge = PostMerge::begin(self, post, kind, hashes);
                let likes = group.iter().filter_map(|&(entry, value)| Some((entry.like()?, value)));
                for ((like, value), key) in likes.zip(&mut prefetched) {
                    raised.push(merge.add(like.user, User::Key(key), value, &mut on_change));
                }
                merge.end();
            }
        }
        raised
    }

    /// Merges entries of one post whose users have numbers, and calls `on_new` for each entry that has changed the state.
    ///
    /// A user who was erased since getting the number is left out. If that user is reopened, repair brings the new likes.
    pub(crate) fn merge_post(
        &self,
        post: PostId<'_>,
        kind: Kind<'_>,
        entries: &mut Vec<UserEntry>,
        mut on_new: impl FnMut(Entry<'_>, Value),
    ) {
        let (ids, mut buffer) = (&self.store.ids, Vec::new());
        let mut on_change = |entry: Entry<'_>, value, _| on_new(entry, value);
        let is_floor = kind == Kind::USER_FLOOR || kind == Kind::LIKE_FLOOR;
        for (user, value) in entries.extract_if(.., |entry| is_floor || !is_plain(kind, entry.1)) {
            if let Some(user) = ids.user(user, &mut buffer).filter(|_| !is_floor) {
                self.merge_entry(Entry::decode(post, kind, user), value, &mut on_change);
            }
        }
        let numbers = entries.iter().map(|&(user, _)| user.into());
        let mut merge = PostMerge::begin(self, post, kind, numbers);
        let prefetch = |group: &&[UserEntry]| ids.users.prefetch(group.iter().map(|entry| entry.0));
        for &(user, value) in entries.chunks(GROUP_LEN).inspect(prefetch).flatten() {
            let Some(id) = ids.user(user, &mut buffer) else { continue };
            if !merge.add(id, User::Number(user), value, &mut on_change).changed() {
                self.note_if_void(Like { post, kind, user: id }, value);
            }
        }
        merge.end();
    }
}

/// Whether a like changes only its own record. A vote can also change the record of another choice, and a like of a
/// later generation can raise floors. So such likes are merged one by one, and so are floors.
fn is_plain(kind: Kind<'_>, value: Value) -> bool {
    kind.group().is_none() && !value.length().is_past_first_generation()
}

#[inline]
fn plain_like<'a>(&(entry, value): &(Entry<'a>, Value)) -> Option<Like<'a>> {
    entry.like().filter(|like| is_plain(like.kind, value))
}

#[inline]
fn post_of<'a>(entry: &(Entry<'a>, Value)) -> Option<(PostId<'a>, Kind<'a>)> {
    plain_like(entry).map(|like| (like.post, like.kind))
}

/// One kind of a post, whose slot is locked while plain likes are added. Call [`Self::end`] after the last one.
struct PostMerge<'a> {
    state: &'a State,
    writer: Writer<'a>,
    post: PostId<'a>,
    key: PostKey<'a>,
    kind: Kind<'a>,
    /// The numbers of the records of the default kind `like` and of `kind`, if the records were there at the beginning.
    numbers: [Option<u32>; 2],
    /// The record of `kind`, from its first change on.
    record: Option<OpenPost<'a>>,
    floors: Floors,
    likes: u64,
    /// The entries of a post that had none, and their digests. Writing them together is much faster.
    collected: Option<(Vec<(Named, Value)>, Digests)>,
}

impl<'a> PostMerge<'a> {
    /// `users` shows whether a user will come twice. It has the hash or the number of the user of each like.
    #[inline]
    fn begin(
        state: &'a State,
        post: PostId<'a>,
        kind: Kind<'a>,
        users: impl ExactSizeIterator<Item = u64>,
    ) -> Self {
        let len = users.len();
        let can_collect = len > 1 && are_distinct(users);
        let key = state.store.ids.post_key(post);
        let writer = state.store.write(key.slot);
        let Found { post: default, number, likers, floors } = writer.find(&key, kind);
        let collected = (can_collect && likers.entries_len() == 0)
            .then(|| (Vec::with_capacity(len), Digests::default()));
        let (numbers, likes) = ([default, number], likers.count());
        Self { state, writer, post, key, kind, numbers, record: None, floors, likes, collected }
    }

    /// Raises the like of a user, unless a floor or a greater value is in the way.
    #[inline]
    fn add(
        &mut self,
        id: UserId<'_>,
        user: User<'_>,
        after: Value,
        on_change: &mut impl OnChange,
    ) -> Raised {
        let Self { state, post, kind, numbers, .. } = *self;
        let user_floor = state.user_floor(id);
        mistake!("a chunk brings an erased user back" => let user_floor = self.floors.user);
        let floors = Floors { user: user_floor, ..self.floors };
        let held = self.entry_of(user);
        let before = held.map(|(_, value)| value).unwrap_or_default().max(floors.length().into());
        let unchanged = Raised::unchanged(before, self.likes);
        if after <= before || !floors.keeps(after.length()) {
            return unchanged;
        }
        let writer = &mut self.writer;
        let record = self.record.get_or_insert_with(|| {
            let default = numbers[0].unwrap_or_else(|| writer.insert_post(post, &self.key));
            writer.target(post, kind, [Some(default), numbers[1]])
        });
        let linked = held.map(|(user, _)| user).or_else(|| match user {
            User::Number(number) => writer.link_number(record, number),
            User::Key(key) => Some(writer.link(record, key, None)),
        });
        let Some(user) = linked else { return unchanged };
        let (like, id) = (Like { post, kind, user: id }, id.as_str().as_bytes());
        if let Some((entries, digests)) = &mut self.collected {
            entries.push((user, after));
            *digests += record.hasher.digests(id, after);
            self.likes += u64::from(after.liked());
        } else {
            let before = held.map(|(_, value)| value);
            self.likes = writer.set(record, EntryChange { user, id, before, after: Some(after) });
        }
        let entry = EntryRef::new(record.at, user.number);
        on_change(like.into(), after, entry);
        Raised { before, after, likes: self.likes, entry: Some(entry), deleted: None }
    }

    /// The entry that a user has in the record.
    #[inline]
    fn entry_of(&self, user: User<'_>) -> Option<(Named, Value)> {
        if self.collected.is_some() {
            return None;
        }
        // An earlier like may have created the record, and may even be of the same user.
        let record = self.record.as_ref().map(|record| record.at.number).or(self.numbers[1])?;
        let user = match user {
            // To assume many links is always safe: it only costs a look at the sorted lists of the user.
            User::Number(number) => Named { number, has_many: true },
            User::Key(key) => self.state.store.ids.users.find(key)?,
        };
        Some((user, self.writer.posts().likers(record).get(user.number)?))
    }

    #[inline]
    fn end(mut self) {
        if let (Some(record), Some((entries, digests))) = (&self.record, &self.collected) {
            self.writer.fill(record, entries, *digests);
        }
    }
}

fn are_distinct(users: impl Iterator<Item = u64>) -> bool {
    let mut users = Vec::from_iter(users);
    users.sort_unstable();
    users.is_sorted_by(|one, next| one < next)
}
