//! Raises the floors of posts, and drops the likes under them. [`crate::algebra::floor`] has the rules.
//!
//! The request of a client and the floor of a peer take the same way. They differ only in their [`FloorTarget`]: the request
//! computes the new length, and the floor of the peer brings that length along.
//!
//! The likes go in two steps. First they are *cut* off the post: taken out of its record all at once, so that no read
//! finds them. Their users still have links to the post. A [sweep](State::sweep) removes those links afterwards, a few
//! at a time. Until then, the removed entries of one kind wait in a value of the type `Cut`.

use crate::algebra::entry::Entry;
use crate::algebra::floor::{Floor, FloorChange, FloorTarget, Floors, Known, Rule};
use crate::algebra::id::{Kind, Like, PostId};
use crate::algebra::length::CausalLength;
use crate::mistake;
use crate::state::entry_ref::EntryRef;
use crate::state::sweep::AT_ONCE_MAX;
use crate::state::{OnChange, Raised, State};
use crate::storage::likers::Likers;
use crate::storage::posts::Found;
use crate::storage::slot::PostRef;
use crate::storage::user_floors::PseudonymKey;
use crate::store::{KIND_FLOOR, POST_FLOOR};

impl State {
    /// Clears, deletes or opens what a floor covers. `now` is in microseconds since 1970. O(likes that it covers).
    pub fn change_floor(&self, floor: Floor<'_>, change: FloorChange, now: u64) -> Raised {
        let raised = self.change_floor_with(floor, change, now, Rule::Generations, |_, _, _| {});
        let erased =
            self.sweep(usize::MAX).into_iter().find(|erased| Some(erased.floor) == raised.entry);
        Raised { likes: erased.map_or(raised.likes, |erased| erased.likes), ..raised }
    }

    /// Like [`Self::change_floor`], by a given rule, and reports the change. It may leave work for [`Self::sweep`].
    pub fn change_floor_with(
        &self,
        floor: Floor<'_>,
        change: FloorChange,
        now: u64,
        rule: Rule,
        on_change: impl OnChange,
    ) -> Raised {
        self.raise_floor(floor, FloorTarget::Change(change, now, rule), on_change)
    }

    /// The floor of a post. O(1).
    #[must_use]
    pub fn post_floor(&self, post: PostId<'_>) -> CausalLength {
        self.store.read(post, Kind::LIKE, |found, _| found.floors.post)
    }

    /// The floors that cover a like. O(1).
    #[must_use]
    pub fn floors_of(&self, like: Like<'_>) -> Floors {
        if !self.has_floors() {
            return Floors::default();
        }
        let floors = self.store.read(like.post, like.kind, |found, _| found.floors);
        Floors { user: self.user_floor(like.user), ..floors }
    }

    /// Raises the floors of an entry's post and user to the start of the entry's generations.
    ///
    /// A like can arrive before the reopening that it followed. The like shows that the reopening has happened, so this node
    /// reopens too. Otherwise a post that this node still knows as deleted would have a like.
    #[cold]
    pub(crate) fn begin_generations(
        &self,
        entry: Entry<'_>,
        length: CausalLength,
        mut on_change: impl OnChange,
    ) {
        let (Entry::Like(Like { post, .. }) | Entry::Floor(Floor::Kind(post, _))) = entry else {
            return;
        };
        let parts = length.parts();
        if self.post_floor(post) < parts.start_of_post() {
            let target = FloorTarget::Length(parts.start_of_post());
            self.raise_floor(Floor::Post(post), target, &mut on_change);
        }
        if let Entry::Like(Like { user, .. }) = entry
            && self.user_floor(user) < parts.start_of_user()
        {
            // The floor of a user is stored under a pseudonym, a keyed hash of the id. Every like must be checked under
            // each key that is in use, so each further key slows down all writes. Many nodes may get here at once
            // without knowing a key. They all derive the same key, so that the cluster gains only one.
            let new_key = PseudonymKey(!u128::from(self.keys.digest.of_id(b"\xffpseudonyms")));
            let pseudonym = self.user_floors.read().pseudonym(user.as_str(), new_key);
            pseudonym.with_floor(Some(user), |floor| {
                self.raise_floor(floor, FloorTarget::Length(parts.start_of_user()), on_change);
            });
        }
    }

    /// Raises a floor to its target, and drops the entries under it.
    pub(crate) fn raise_floor(
        &self,
        floor: Floor<'_>,
        target: FloorTarget,
        mut on_change: impl OnChange,
    ) -> Raised {
        let (floor, post, kind) = match floor {
            Floor::Post(post) => (floor, post, Kind::LIKE),
            // Kinds that exclude each other, such as `vote:up` and `vote:down`, share the floor of their group. A floor
            // on `vote:up` alone would drop the user's present vote, and a delayed older `vote:down` could then come
            // back.
            Floor::Kind(post, kind) => (Floor::Kind(post, kind.or_group()), post, kind.or_group()),
            _ => return self.raise_user_floor(floor, target, on_change),
        };
        let raised = self.raise_post_floor(floor, (post, kind), target);
        if let Some(entry) = raised.entry {
            on_change(floor.into(), raised.after, entry);
        }
        raised
    }

    /// Raises the floor of a post, a kind or a group. The record of `kind` holds the floor.
    ///
    /// The floor is raised and the likes under it are removed under one lock of the slot. So no reader sees one change
    /// without the other.
    fn raise_post_floor(
        &self,
        floor: Floor<'_>,
        (post, kind): (PostId<'_>, Kind<'_>),
        target: FloorTarget,
    ) -> Raised {
        let is_of_post = matches!(floor, Floor::Post(_));
        let key = self.store.ids.post_key(post);
        let mut writer = self.store.write(key.slot);
        // A post has one record for each kind. `default_record` is the number of the record of the default kind `like`,
        // and `number` is the number of the record of `kind`.
        let Found { post: default_record, number, floors, .. } = writer.find(&key, kind);
        let own = if is_of_post { floors.post } else { floors.kind };
        // The other records that the floor covers: all kinds of the post, or all kinds of the group. Each record has a
        // copy of the floor.
        let others: Vec<u32> = match default_record {
            Some(default_record) if is_of_post => {
                writer.posts().other_kinds(default_record).collect()
            }
            _ if kind.is_group() => {
                let choices = writer.posts().select(&self.store.ids, default_record, kind.into());
                choices.map(|choice| choice.number).collect()
            }
            _ => Vec::new(),
        };
        let known = || {
            let covered = number.iter().chain(&others).map(|&number| writer.posts().likers(number));
            let of_floors = own.max(floors.post).parts().position;
            let position = covered.map(Likers::highest_position).fold(of_floors, u64::max);
            Known { present: floors.post, position }
        };
        // Floors merge by the maximum, like all lengths. So an old floor that arrives late changes nothing.
        let to = target.length(floor, known).filter(|&to| to > own);
        mistake!("a deletion that has not heard of another one does nothing" =>
            let to = to.filter(|_| own == CausalLength::UNTOUCHED));
        let Some(to) = to else { return Raised::unchanged(own.into(), 0) };
        self.seen_floors.add(to);
        writer.replace_floor(floor, own, to);
        let default_record = default_record.or_else(|| Some(writer.insert_post(post, &key)));
        let holder = writer.target(post, kind, [default_record, number]);
        let raise =
            |old| if is_of_post { Floors { post: to, ..old } } else { Floors { kind: to, ..old } };
        // This removes the likes: `cut` stores the new floor in a record, and takes out the entries under that floor.
        // `note_cut` notes the removal for the change feed. The loop does the same for the other records.
        let cut = writer.cut(&holder, raise(floors)).inspect(|cut| self.note_cut(post, kind, cut));
        let mut cuts: Vec<_> = cut.into_iter().collect();
        let mut buffer = Vec::new();
        for &other in &others {
            let Some((_, kind)) = writer.posts().ids(&self.store.ids, other, &mut buffer) else {
                continue;
            };
            let floors = raise(writer.posts().likers(other).floors());
            let target = writer.target(post, kind, [default_record, Some(other)]);
            cuts.extend(writer.cut(&target, floors).inspect(|cut| self.note_cut(post, kind, cut)));
        }
        let emptied = others.iter().map(|&other| PostRef::new(holder.at.slot(), other));
        self.sweep_tasks.add_deletion(cuts, emptied);
        drop(writer);
        // The likes are gone, but their users still have links to the post. A small number of links is removed now, and
        // the sweep removes the rest.
        self.unlink_cuts(AT_ONCE_MAX);
        let entry = EntryRef::new(holder.at, if is_of_post { POST_FLOOR } else { KIND_FLOOR });
        Raised { after: to.into(), entry: Some(entry), ..Raised::unchanged(own.into(), 0) }
    }
}
