//! A slot: one of 1,024 partitions of the state, and the unit of locking, digests and bulk transfer.
//!
//! The slot of a post is a hash of its id under the cluster's key. So all nodes agree on it, and a client can't fill
//! one slot on purpose. Within a slot, posts are numbered in order of arrival. Each kind of reaction to a post is a
//! post of its own here.

use std::collections::BTreeSet;

use crate::algebra::floor::Floors;
use crate::algebra::id::{Kind, PostId};
use crate::algebra::length::CausalLength;
use crate::encoding::digest::{Digest, Digests};
use crate::storage::id_arena::IdArena;
use crate::storage::id_codec::IdCodec;
use crate::storage::index::Index;
use crate::storage::likers::{Likers, SlotLikers};
use crate::storage::short_id::{ShortId, TextBuffer, label};

mod image;
mod totals;

use totals::SlotTotals;

/// The number of slots. It is part of the protocol: peers refer to slots by number.
pub const SLOTS: usize = 1_024;

/// The posts of one slot.
#[derive(Clone, Default)]
pub(crate) struct Slot {
    index: Index,
    /// The posts of other kinds than the default one: the hash of the id, and the number.
    reactions: BTreeSet<(u64, u32)>,
    pub(crate) posts: Posts,
    /// The digests of all entries in the slot.
    pub(crate) digests: Digests,
    totals: SlotTotals,
}

/// The posts by number. They are never removed.
#[derive(Clone, Default)]
pub(crate) struct Posts {
    /// The ids, each with its kind as the label.
    ids: IdArena,
    pub(crate) likers: SlotLikers,
}

/// A post id that is hashed and encoded, which takes no lock.
pub(crate) struct PostKey<'a> {
    hash: u64,
    id: ShortId<'a>,
    kind: Kind<'a>,
}

impl<'a> PostKey<'a> {
    pub(crate) fn new(codec: &IdCodec, id: ShortId<'a>, kind: Kind<'a>) -> Self {
        Self { hash: codec.hash(id.text()), id, kind }
    }
}

/// The label of a kind. The default kind has none, and takes no space.
fn label_of(kind: Kind<'_>) -> &str {
    if kind.is_like() { "" } else { kind.as_str() }
}

fn kind_of(label: &str) -> Kind<'_> {
    if label.is_empty() { Kind::LIKE } else { Kind::of_entry(label).expect("labels are kinds") }
}

/// The hash of a post and a kind. For the default kind it is the hash of the post.
fn hash_of(codec: &IdCodec, post: u64, label: &str) -> u64 {
    if label.is_empty() { post } else { post ^ codec.hash(label) }
}

impl Slot {
    /// Prefetches the index cell of the post with this hash and the default kind. Other kinds are rare, and work
    /// without it.
    pub(crate) fn prefetch_cell(&self, hash: u64) {
        self.index.prefetch_cell(hash);
    }

    /// Prefetches the user set of the post that probably has this hash, and the offset of its id.
    pub(crate) fn prefetch_set(&self, hash: u64) -> Option<u32> {
        let number = self.index.find(hash, |_| true)?;
        self.posts.ids.prefetch_offset(number);
        self.posts.likers.prefetch_set(number);
        Some(number)
    }

    /// Prefetches the id of a post and its list of users.
    pub(crate) fn prefetch_post(&self, number: u32) {
        self.posts.ids.prefetch_id(number);
        self.posts.likers.prefetch_list(number);
    }

    /// The number of a post, if it ever had a like. O(1).
    pub(crate) fn find(&self, key: &PostKey<'_>, codec: &IdCodec) -> Option<u32> {
        let label = label_of(key.kind);
        let matches = |number| key.id.matches(label, self.posts.ids.get(number));
        self.index.find(hash_of(codec, key.hash, label), matches)
    }

    /// The users of a post, if it ever had a like. O(1).
    pub(crate) fn likers(&self, key: &PostKey<'_>, codec: &IdCodec) -> Option<Likers<'_>> {
        self.find(key, codec).map(|number| self.posts.likers.of(number))
    }

    /// Adds a post that [`Self::find`] has not found and returns its number. The id in the key must be from
    /// [`Prefixes::encode_to_insert`](crate::storage::short_id::Prefixes::encode_to_insert). O(1) amortised.
    pub(crate) fn insert(&mut self, key: &PostKey<'_>, codec: &IdCodec) -> u32 {
        let label = label_of(key.kind);
        let number = self.posts.ids.push(label, &key.id);
        self.posts.likers.push();
        let ids = &self.posts.ids;
        self.index.insert(hash_of(codec, key.hash, label), number, |number| {
            let id = ids.get(number);
            hash_of(codec, codec.hash_encoded(id), crate::storage::short_id::label(id))
        });
        if !label.is_empty() {
            self.reactions.insert((key.hash, number));
        }
        if self.posts.likers.has_floors() {
            let floors = self.floors(key, codec);
            let base = floors.post.max(floors.kind);
            let void = self
                .change(number, |likers| likers.raise_base(number, base, |_, _| Digest::default()));
            debug_assert!(void.is_empty(), "a new post has no likes");
        }
        number
    }

    /// The numbers of the posts that hold the floor of a post, and the floor of its kind.
    pub(crate) fn floor_holders(&self, key: &PostKey<'_>, codec: &IdCodec) -> [Option<u32>; 2] {
        if !self.posts.likers.has_floors() || key.kind == Kind::LIKE_FLOOR {
            return [None; 2];
        }
        let kinds = [Kind::LIKE, if key.kind.is_like() { Kind::LIKE_FLOOR } else { key.kind }];
        kinds.map(|kind| self.find(&PostKey { kind, ..*key }, codec))
    }

    /// The floors that cover the likes of a post and a kind, without those of users.
    #[inline]
    pub(crate) fn floors(&self, key: &PostKey<'_>, codec: &IdCodec) -> Floors {
        let floor =
            |holder: Option<u32>| holder.map(|it| self.posts.likers.floor(it)).unwrap_or_default();
        let [post, kind] = self.floor_holders(key, codec);
        Floors { post: floor(post), kind: floor(kind), user: CausalLength::UNTOUCHED }
    }

    /// The posts whose likes are covered by the floor in this one.
    pub(crate) fn covered_by(&self, key: &PostKey<'_>, codec: &IdCodec) -> Vec<u32> {
        let default = self.find(&PostKey { kind: Kind::LIKE, ..*key }, codec);
        match key.kind {
            Kind::LIKE_FLOOR => default.into_iter().collect(),
            kind if kind.is_like() => {
                let of_post = self.reactions.range((key.hash, 0)..=(key.hash, u32::MAX));
                let is_of_post = |&number: &u32| {
                    let id = self.posts.ids.get(number);
                    label(id) != Kind::LIKE_FLOOR.as_str() && key.id.matches(label(id), id)
                };
                default
                    .into_iter()
                    .chain(of_post.map(|&(_, number)| number).filter(is_of_post))
                    .collect()
            }
            _ => self.find(key, codec).into_iter().collect(),
        }
    }

    /// The kinds of reactions to one post, with their counts. O(kinds of the post).
    pub(crate) fn kinds(&self, post: &PostKey<'_>, codec: &IdCodec) -> Vec<(String, u64)> {
        let default = PostKey { kind: Kind::LIKE, ..*post };
        let default = self.likers(&default, codec).map(|likers| (Kind::LIKE, likers.count()));
        let others = self.reactions.range((post.hash, 0)..=(post.hash, u32::MAX));
        let others = others.filter_map(|&(_, number)| {
            let id = self.posts.ids.get(number);
            let label = label(id);
            let count = || (kind_of(label), self.posts.likers.of(number).count());
            post.id.matches(label, id).then(count)
        });
        let kinds = default.into_iter().chain(others);
        kinds.map(|(kind, count)| (kind.as_str().to_owned(), count)).collect()
    }
}

impl Posts {
    /// The numbers of all posts.
    pub(crate) const fn numbers(&self) -> std::ops::Range<u32> {
        0..self.ids.len()
    }

    /// Whether the likes of a post are of the default kind. O(1).
    pub(crate) fn is_default_kind(&self, number: u32) -> bool {
        label(self.ids.get(number)).is_empty()
    }

    /// The id and the kind of a post. O(1).
    pub(crate) fn ids<'a>(
        &'a self,
        number: u32,
        codec: &IdCodec,
        buffer: &'a mut TextBuffer,
    ) -> (PostId<'a>, Kind<'a>) {
        let id = self.ids.get(number);
        let post = PostId::new(codec.prefixes.text(id, buffer)).expect("only ids are inserted");
        (post, kind_of(label(id)))
    }
}
