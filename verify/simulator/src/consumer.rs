//! A consumer of the change feed, as docs/building/changes.md describes one, and what it should hold.

use std::collections::BTreeMap;

use likewise_changes::page::Item;
use likewise_changes::question::Source;
use likewise_state::id::{Like, PostId};
use likewise_state::removals::{LikeId, Removal};
use likewise_state::state::State;

/// A post and a kind.
pub(crate) type Key = (String, String);

/// The versions of some likes.
pub(crate) type Likes = BTreeMap<(Key, LikeId), u64>;

/// The tables of a consumer.
#[derive(Default)]
pub(crate) struct Tables {
    rows: BTreeMap<(Key, LikeId), (u64, Source)>,
    counts: BTreeMap<Key, (u64, Source)>,
}

impl Tables {
    /// Applies an item. `state` has the key of the ids.
    pub(crate) fn apply(&mut self, item: Item<'_>, state: &State) {
        match item {
            Item::Like { like, value, source, .. } if value.liked() => {
                self.rows.insert(row(like, state), (value.length().value(), source));
            }
            Item::Like { like, .. } => _ = self.rows.remove(&row(like, state)),
            Item::Removed(Removal { post, kind, id, length }) => {
                self.rows.retain(|((of_post, of_kind), of_id), (version, _)| {
                    let is_named = of_post == post.as_str() && of_kind == kind.as_str();
                    !(is_named && id.is_none_or(|id| id == *of_id) && *version <= length.value())
                });
            }
            Item::Count { post, kind, likes, source } => {
                self.counts.insert((post.as_str().into(), kind.as_str().into()), (likes, source));
            }
            Item::Sweep(keep) => {
                self.rows.retain(|_, (_, source)| keep.contains(source));
                self.counts.retain(|_, (_, source)| keep.contains(source));
            }
        }
    }

    /// Whether it has a row for this like.
    pub(crate) fn has_row(&self, like: &(Key, LikeId)) -> bool {
        self.rows.contains_key(like)
    }

    /// Its rows, with their versions.
    pub(crate) fn rows(&self) -> impl Iterator<Item = (&(Key, LikeId), u64)> {
        self.rows.iter().map(|(like, &(version, _))| (like, version))
    }

    /// Compares the counts, and the rows if it `has_rows`, of the selected posts with some likes.
    pub(crate) fn compare(
        &self,
        likes: &Likes,
        has_rows: bool,
        is_selected: impl Fn(PostId<'_>) -> bool,
    ) -> Result<(), String> {
        let is_selected = |key: &Key| PostId::new(&key.0).is_ok_and(&is_selected);
        let rows = self.rows.iter().filter(|((key, _), _)| is_selected(key));
        let rows = rows.map(|(like, (version, _))| (like, version));
        if has_rows {
            difference("row", rows.collect(), likes.iter().collect())?;
        }
        let mut expected = BTreeMap::new();
        likes.keys().for_each(|(key, _)| *expected.entry(key).or_default() += 1);
        let counts = self.counts.iter().filter(|&(key, &(likes, _))| likes > 0 && is_selected(key));
        difference("count", counts.map(|(key, &(likes, _))| (key, likes)).collect(), expected)
    }
}

/// The likes of a state in these slots.
pub(crate) fn likes_in(state: &State, slots: &[usize]) -> Likes {
    let entries = slots.iter().flat_map(|&slot| state.entries(slot));
    let liked = entries.filter(|(.., value)| value.liked()).map(|(post, kind, user, value)| {
        let like = Like::new(&post, &kind, &user).expect("no floor is odd");
        (row(like, state), value.length().value())
    });
    liked.collect()
}

pub(crate) fn row(like: Like<'_>, state: &State) -> (Key, LikeId) {
    ((like.post.as_str().into(), like.kind.as_str().into()), state.like_id(like))
}

fn difference<K: Ord + std::fmt::Debug, V: PartialEq + std::fmt::Debug>(
    what: &str,
    found: BTreeMap<K, V>,
    expected: BTreeMap<K, V>,
) -> Result<(), String> {
    let mut keys = found.keys().chain(expected.keys());
    keys.find(|key| found.get(key) != expected.get(key)).map_or(Ok(()), |key| {
        Err(format!(
            "the {what} {key:?} is {:?}, and {:?} at the node",
            found.get(key),
            expected.get(key)
        ))
    })
}
