//! Finds many posts together, in [rounds](crate::storage::round).
//!
//! The lookup of a post waits for up to six cache misses in a row: the slot, the cell of the index, the offset and the
//! record, and the offset and the name of the folder. So each loop here does one step for all posts of a round, and reads only
//! what the loop before has prefetched.
//!
//! Source: S. Chen, A. Ailamaki, P. Gibbons and T. Mowry, "Improving hash join performance through prefetching",
//! ICDE 2004 (group prefetching).

use crate::algebra::id::{Kind, PostId};
use crate::storage::ids::Ids;
use crate::storage::post_key::{Fit, PostKey, is_folder};
use crate::storage::posts::Found;
use crate::storage::prefetch::prefetch;
use crate::storage::records::Record;
use crate::storage::round::{ROUND_LEN, Round, in_rounds};
use crate::store::{Slot, Store};

/// The post of an item, whose slot is locked.
pub(crate) struct LockedPost<'a, T> {
    pub(crate) item: &'a T,
    pub(crate) slot: &'a Slot,
    pub(crate) slot_number: usize,
    /// The number and the record of the post's default kind, if the post exists.
    pub(crate) default: Option<(u32, Record<'a>)>,
}

impl<'a, T> LockedPost<'a, T> {
    /// One kind of the post.
    #[inline(always)]
    pub(crate) fn find(&self, ids: &Ids, kind: Kind<'_>) -> Found<'a> {
        self.slot.posts.kind_of(ids, self.default, kind)
    }

    /// How many kinds the post has, up to the [limit](crate::storage::posts::Posts::kinds_len) of that count.
    pub(crate) fn kinds_len(&self) -> usize {
        self.default.map_or(0, |(number, _)| self.slot.posts.kinds_len(number))
    }
}

impl Store {
    /// Calls `read` with the posts of all items, in their order and round by round. `read` must lock no slot.
    #[inline]
    pub(crate) fn read_rounds<'a, T>(
        &self,
        items: &[T],
        post_of: impl Fn(&T) -> PostId<'a>,
        mut read: impl FnMut(&[LockedPost<'_, T>]),
    ) {
        for items in items.chunks(ROUND_LEN) {
            let mut keyed = Round::new();
            for item in items {
                let key = self.ids.post_key(post_of(item));
                prefetch(&self.slots[key.slot]);
                keyed.push((item, key));
            }
            let lock_of = |(_, key): &(&T, PostKey<'_>)| &*self.slots[key.slot];
            in_rounds(&keyed, lock_of, |keyed, slots| {
                let mut round = Round::new();
                for (&(item, key), slot) in keyed.iter().zip(slots) {
                    slot.posts.table.prefetch_cell(key.hash);
                    round.push(LockedPost { item, slot, slot_number: key.slot, default: None });
                }
                self.find_posts(keyed, &mut round);
                read(&round);
            });
        }
    }

    /// Sets the default kind of each post of a round. The cells of the posts must be prefetched.
    #[inline]
    fn find_posts<T>(&self, keyed: &[(&T, PostKey<'_>)], round: &mut [LockedPost<'_, T>]) {
        let ids = &self.ids;
        let mut guesses = Round::new();
        for (index, (post, (_, key))) in round.iter().zip(keyed).enumerate() {
            if let Some((number, place)) = post.slot.posts.table.guess(key.hash) {
                guesses.push((index, number, place));
            }
        }
        guesses.iter().for_each(|(_, _, place)| place.follow().prefetch_name());

        // Nearly all guesses are right. A wrong one is the record of another post whose cell has the same bits of the hash.
        let (mut in_folders, mut wrong) = (Round::new(), Round::new());
        for &(index, number, place) in &guesses {
            let record = place.follow().read().expect("the index has only records that exist");
            round[index].default = Some((number, record));
            match keyed[index].1.fit(ids, record.name) {
                Fit::Whole => {}
                Fit::IfFolderIs(folder, text) => in_folders.push((index, folder, text)),
                Fit::None => wrong.push(index),
            }
        }
        let folder_of = |&(_, folder, _): &_| folder;
        ids.folders.read_each(&in_folders, folder_of, |&(index, _, text), name| {
            if !name.is_some_and(|name| is_folder(name, text)) {
                wrong.push(index);
            }
        });
        for &index in &wrong {
            round[index].default = round[index].slot.posts.find_post(ids, &keyed[index].1);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::algebra::id::Like;
    use crate::algebra::length::CausalLength;
    use crate::state::{Keys, State};

    fn like(state: &State, post: &str, user: &str) {
        let _ =
            state.raise(Like::new(post, "like", user).unwrap(), |_| Some(CausalLength::LIKED_ONCE));
    }

    fn counts(state: &State, posts: &[String]) -> Vec<u64> {
        let (store, mut counts) = (&state.store, Vec::new());
        let ids = Vec::from_iter(posts.iter().map(|post| PostId::new(post).unwrap()));
        store.read_rounds(
            &ids,
            |&post| post,
            |round| {
                counts.extend(
                    round.iter().map(|post| post.find(&store.ids, Kind::LIKE).likers.count()),
                )
            },
        );
        assert!(ids.iter().map(|&post| state.count(post, Kind::LIKE)).eq(counts.iter().copied()));
        counts
    }

    fn key_of<'a>(state: &State, post: &'a str) -> PostKey<'a> {
        state.store.ids.post_key(PostId::new(post).unwrap())
    }

    #[test]
    fn posts_whose_cells_look_alike_are_told_apart() {
        let forms: [fn(u32) -> String; 3] =
            [|n| format!("post-{n}"), |n| format!("blog/{n}"), |n| format!("{n}/index.html")];
        for form in forms {
            let state = State::new(Keys::for_tests());
            let mut seen = BTreeMap::new();
            let twins = (0..).map(form).find_map(|post| {
                let PostKey { slot, hash, .. } = key_of(&state, &post);
                Some([seen.insert((slot, hash >> 20 & 0x3f_ffff), post.clone())?, post])
            });
            let twins = twins.unwrap();
            like(&state, &twins[0], "ann");
            let second = key_of(&state, &twins[1]);
            let slot = &state.store.slots[second.slot];
            assert!(
                slot.read().posts.table.guess(second.hash).is_some(),
                "{twins:?} have different cells"
            );
            assert_eq!(counts(&state, &twins), [1, 0]);
            like(&state, &twins[1], "ann");
            like(&state, &twins[1], "bob");
            assert_eq!(counts(&state, &twins), [1, 2]);
        }
    }

    #[test]
    fn the_posts_of_a_slot_are_found_after_its_index_has_split() {
        let state = State::new(Keys::for_tests());
        let all = (0..).map(|n| format!("author-{}/post-{n}", n % 500));
        let posts = Vec::from_iter(all.filter(|post| key_of(&state, post).slot == 7).take(2_200));
        posts[..2_100].iter().for_each(|post| like(&state, post, "ann"));
        assert_eq!(counts(&state, &posts), [vec![1; 2_100], vec![0; 100]].concat());
    }
}
