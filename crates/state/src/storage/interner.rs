//! User ids, each stored once and replaced by a 32-bit number everywhere else.
//!
//! There are 64 shards, so that adding a user blocks lookups of only one user in 64.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::{Mutex, RwLock};

use crate::storage::id_arena::IdArena;
use crate::storage::id_codec::IdCodec;
use crate::storage::index::{Index, NUMBERS_MAX};
use crate::storage::short_id::{ShortId, TextBuffer, is_erased};

pub(crate) mod image;
pub(crate) mod listed;

/// The number of a user on this node, in order of arrival. It means nothing to other nodes. An index holds fewer than
/// [`NUMBERS_MAX`] users, so none has one of the numbers below.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct UserIndex(pub(crate) u32);

impl UserIndex {
    /// The user of floors, whose id is empty. It is not in the table.
    pub(crate) const FLOOR: Self = Self(u32::MAX);

    /// A user in a stream of chunks who gets no number here.
    pub(crate) const UNNUMBERED: Self = Self(u32::MAX - 1);
}

const SHARD_BITS: u32 = 6;
const SHARDS: u32 = 1 << SHARD_BITS;

const _: () = assert!(NUMBERS_MAX as u64 * SHARDS as u64 <= u32::MAX as u64);

/// All users that this node knows.
pub(crate) struct Users {
    codec: Arc<IdCodec>,
    shards: Box<[RwLock<Shard>]>,
    /// Whether a memory image is being written, which needs the ids of users who are erased meanwhile.
    keeps_erased: AtomicBool,
    listed: Arc<Mutex<listed::ListedIds>>,
}

/// A user id that is hashed and encoded, which takes no lock.
pub(crate) struct UserKey<'a> {
    hash: u64,
    id: ShortId<'a>,
}

/// An erased user whose likes may be in a memory image.
pub(crate) struct ErasedUser {
    pub(crate) user: UserIndex,
    pub(crate) id: Vec<u8>,
}

#[derive(Default)]
struct Shard {
    ids: IdArena,
    index: Index,
    /// How many of the ids were erased.
    erased: u32,
    /// The ids of users who were erased since a memory image was begun.
    kept: Vec<ErasedUser>,
}

impl Users {
    pub(crate) fn new(codec: Arc<IdCodec>) -> Self {
        let shards = (0..SHARDS).map(|_| RwLock::default()).collect();
        Self { codec, shards, keeps_erased: AtomicBool::new(false), listed: Arc::default() }
    }

    /// Prefetches the index cell of the user with this hash.
    pub(crate) fn prefetch_cell(&self, hash: u64) {
        self.shards[shard_of(hash)].read().index.prefetch_cell(hash);
    }

    /// The user that probably has this hash, by six of its bits and without reading the id.
    pub(crate) fn guess(&self, hash: u64) -> Option<UserIndex> {
        let shard = shard_of(hash);
        self.shards[shard].read().index.find(hash, |_| true).map(|local| index(shard, local))
    }

    /// Prefetches the offset of a user's id.
    pub(crate) fn prefetch_offset(&self, user: UserIndex) {
        self.shard(user).read().ids.prefetch_offset(user.local());
    }

    /// Prefetches a user's id.
    pub(crate) fn prefetch_id(&self, user: UserIndex) {
        self.shard(user).read().ids.prefetch_id(user.local());
    }

    /// Prefetches the ids of some users.
    pub(crate) fn prefetch_ids(&self, users: impl Iterator<Item = UserIndex> + Clone) {
        users.clone().for_each(|user| self.prefetch_offset(user));
        users.for_each(|user| self.prefetch_id(user));
    }

    /// The key to look up a user.
    pub(crate) fn key<'a>(&self, id: &'a str) -> UserKey<'a> {
        UserKey { hash: self.codec.hash(id), id: self.codec.prefixes.encode(id) }
    }

    /// The key to look up a user and to add it if it is new.
    pub(crate) fn key_to_insert<'a>(&self, id: &'a str) -> UserKey<'a> {
        UserKey { hash: self.codec.hash(id), id: self.codec.prefixes.encode_to_insert(id) }
    }

    /// The number of a user, if it has one. O(1).
    pub(crate) fn find(&self, key: &UserKey<'_>) -> Option<UserIndex> {
        let shard = shard_of(key.hash);
        self.shards[shard].read().find(key).map(|local| index(shard, local))
    }

    /// The number of a user that [`Self::find`] has not found. The user gets one, unless another thread has just added
    /// it. The key must be from [`Self::key_to_insert`]. O(1) amortised.
    pub(crate) fn add(&self, key: &UserKey<'_>) -> UserIndex {
        let shard = shard_of(key.hash);
        index(shard, self.shards[shard].write().intern(key, &self.codec))
    }

    /// Calls `read` with the id of a user, unless the user was erased. O(1).
    pub(crate) fn with_text<T>(&self, user: UserIndex, read: impl FnOnce(&str) -> T) -> Option<T> {
        if user == UserIndex::FLOOR {
            return Some(read(""));
        }
        let shard = self.shard(user).read();
        let id = shard.ids.get(user.local());
        (!is_erased(id)).then(|| read(self.codec.prefixes.text(id, &mut TextBuffer::default())))
    }

    /// Calls `read` with the bytes of a user's id, without the cost of a check for UTF-8. O(1).
    pub(crate) fn with_bytes<T>(&self, user: UserIndex, read: impl FnOnce(&[u8]) -> T) -> T {
        if user == UserIndex::FLOOR {
            return read(b"");
        }
        let shard = self.shard(user).read();
        let id = shard.ids.get(user.local());
        read(self.codec.prefixes.bytes(id, &mut TextBuffer::default()))
    }

    /// Calls `visit` for each user with the bytes of the id. O(users).
    pub(crate) fn for_each(&self, mut visit: impl FnMut(UserIndex, &[u8])) {
        let mut buffer = TextBuffer::default();
        for (shard, users) in self.shards.iter().enumerate() {
            let ids = &users.read().ids;
            for local in 0..ids.len() {
                let id = ids.get(local);
                if !is_erased(id) {
                    visit(index(shard, local), self.codec.prefixes.bytes(id, &mut buffer));
                }
            }
        }
    }

    /// Overwrites the id of a user, who gets another number after a return. This one is not used again.
    pub(crate) fn forget(&self, user: UserIndex) {
        let mut shard = self.shard(user).write();
        if !is_erased(shard.ids.get(user.local())) {
            if self.keeps_erased.load(Ordering::SeqCst) {
                let (mut buffer, id) = (TextBuffer::default(), shard.ids.get(user.local()));
                let id = self.codec.prefixes.bytes(id, &mut buffer).to_vec();
                shard.kept.push(ErasedUser { user, id });
            }
            let id = shard.ids.get(user.local());
            self.listed.lock().keep(user, self.codec.prefixes.text(id, &mut TextBuffer::default()));
            shard.ids.erase(user.local());
            shard.erased += 1;
        }
    }

    /// Calls `read` with the id of each user in an open list. It sorts them by shard to lock each shard once.
    pub(crate) fn with_texts(&self, users: &mut [UserIndex], mut read: impl FnMut(&str)) {
        users.sort_unstable_by_key(|user| (user.0 % SHARDS, user.0));
        let mut buffer = TextBuffer::default();
        for group in users.chunk_by(|a, b| a.0 % SHARDS == b.0 % SHARDS) {
            let shard = self.shard(group[0]).read();
            for &user in group {
                let id = shard.ids.get(user.local());
                if !is_erased(id) {
                    read(self.codec.prefixes.text(id, &mut buffer));
                } else if let Some(id) = self.listed.lock().id(user) {
                    read(&id);
                }
            }
        }
    }

    fn shard(&self, user: UserIndex) -> &RwLock<Shard> {
        &self.shards[(user.0 % SHARDS) as usize]
    }

    /// The number of users. O(shards).
    pub(crate) fn len(&self) -> u64 {
        let shards = self.shards.iter().map(|shard| shard.read());
        shards.map(|shard| u64::from(shard.ids.len() - shard.erased)).sum()
    }
}

/// The shard of a hash, by its highest bits: the index of the shard uses the lower ones.
fn shard_of(hash: u64) -> usize {
    (hash >> (64 - SHARD_BITS)) as usize
}

fn index(shard: usize, local: u32) -> UserIndex {
    UserIndex(local << SHARD_BITS | shard as u32)
}

impl UserIndex {
    /// The number of the shard.
    #[inline]
    pub(crate) const fn shard(self) -> usize {
        (self.0 % SHARDS) as usize
    }

    /// The number within the shard.
    const fn local(self) -> u32 {
        self.0 >> SHARD_BITS
    }
}

impl Shard {
    fn find(&self, key: &UserKey<'_>) -> Option<u32> {
        self.index.find(key.hash, |local| key.id.matches("", self.ids.get(local)))
    }

    fn intern(&mut self, key: &UserKey<'_>, codec: &IdCodec) -> u32 {
        if let Some(local) = self.find(key) {
            return local;
        }
        let local = self.ids.push("", &key.id);
        let Self { ids, index, .. } = self;
        index.insert(key.hash, local, |local| match ids.get(local) {
            // No lookup finds it. Equal hashes would slow down the others.
            id if is_erased(id) => codec.hash_number(local),
            id => codec.hash_encoded(id),
        });
        local
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::table_key::TableKey;

    impl Users {
        /// The number of a user, who gets one if there is none.
        fn intern(&self, id: &str) -> UserIndex {
            let key = self.key_to_insert(id);
            self.find(&key).unwrap_or_else(|| self.add(&key))
        }
    }

    #[test]
    fn users_keep_their_numbers_and_ids() {
        let users = Users::new(Arc::new(IdCodec::new(TableKey::new([7; 16]))));
        // Every length up to the longest, so that ids end anywhere in their chunks.
        let name = |n: usize| format!("user-{n}-{}", "x".repeat((n * 7) % 500));
        let names: Vec<String> = (0..5_000).map(name).collect();
        let indexes: Vec<UserIndex> = names.iter().map(|name| users.intern(name)).collect();
        for (name, &index) in names.iter().zip(&indexes) {
            assert_eq!(users.find(&users.key(name)), Some(index));
            assert_eq!(users.intern(name), index);
            assert_eq!(users.with_text(index, str::to_owned).as_ref(), Some(name));
        }
        assert_eq!(users.find(&users.key("user-5000")), None);
        assert_eq!(users.len(), 5_000);

        let mut read = Vec::new();
        users.with_texts(&mut indexes.clone(), |text| read.push(text.to_owned()));
        read.sort();
        let mut sorted = names.clone();
        sorted.sort();
        assert_eq!(read, sorted);
    }

    #[test]
    fn an_erased_id_is_gone_and_leaves_the_others_findable() {
        let users = Users::new(Arc::new(IdCodec::new(TableKey::new([7; 16]))));
        let uuid = |n: usize| format!("{n:08x}-0000-4000-8000-000000000000");
        let name = |n: usize| match n % 3 {
            0 => format!("user-{n}"),
            1 => uuid(n),
            _ => format!("{n}.{}", "x".repeat(n % 400)),
        };
        let indexes: Vec<UserIndex> = (0..3_000).map(|n| users.intern(&name(n))).collect();
        (0..3_000).step_by(2).for_each(|n| users.forget(indexes[n]));
        // The tables grow, and hash all ids again.
        (3_000..200_000).for_each(|n| {
            let _ = users.intern(&format!("user-{n}"));
        });
        for (n, &index) in indexes.iter().enumerate() {
            let is_left = n % 2 == 1;
            assert_eq!(users.find(&users.key(&name(n))), is_left.then_some(index), "{}", name(n));
            assert_eq!(users.with_text(index, str::to_owned), is_left.then(|| name(n)));
        }
        assert_eq!(users.len(), 198_500);
        assert_ne!(users.intern(&name(0)), indexes[0], "the number would be used again");
    }
}
