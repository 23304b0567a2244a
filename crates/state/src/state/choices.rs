//! The entries of [exclusive kinds](crate::algebra::exclusive): finding a user's choice, and displacing it.

use crate::algebra::exclusive;
use crate::algebra::floor::Floors;
use crate::algebra::id::{Kind, Like, PostId};
use crate::algebra::value::Value;
use crate::encoding::delta::Delta;
use crate::mistake;
use crate::state::entry_ref::EntryRef;
use crate::state::{OnChange, State};
use crate::storage::posts::Posts;
use crate::storage::slot::PostRef;
use crate::store::writer::Writer;

/// The entry that a user has in the group of a like, under another kind.
#[derive(Clone, Copy)]
pub(super) struct Rival {
    post: u32,
    number: u32,
    pub(super) entry: Value,
    /// What the entry implies for the like.
    pub(super) implied: Value,
    /// What the entry implies for the group. That is the end of the entry's round.
    pub(super) of_group: Value,
}

impl State {
    /// The rival of a like that has no entry. `post` is the number of its default kind.
    #[inline]
    pub(super) fn rival(
        &self,
        posts: &Posts,
        like: Like<'_>,
        post: Option<u32>,
        user: Option<u32>,
    ) -> Option<Rival> {
        let (group, post, user) = (like.kind.group()?, post?, user?);
        let at = PostRef::new(self.slot(like.post), post);
        let (chosen, entry) = posts.choice(&self.store.ids, at, group, user)?;
        let implied = exclusive::value(like.kind, chosen.kind, entry);
        let of_group = exclusive::value(group, chosen.kind, entry);
        Some(Rival { post, number: chosen.number, entry, implied, of_group })
    }

    /// Removes the rival of a like that has just got its entry. A rival that counted is reported as an unlike, which the
    /// new entry implies. So a stream shows it, and merging it with the new entry changes nothing.
    #[cold]
    pub(super) fn displace(
        &self,
        writer: &mut Writer<'_>,
        rival: Rival,
        (like, user, value): (Like<'_>, u32, Value),
        floors: Floors,
        mut on_change: impl OnChange,
    ) {
        mistake!("a displaced choice stays" => return);
        let mut buffer = Vec::new();
        let ids = writer.posts().ids(&self.store.ids, rival.number, &mut buffer);
        let (post, kind): (PostId<'_>, Kind<'_>) = ids.expect("the slot is still locked");
        let target = writer.target(post, kind, [Some(rival.post), Some(rival.number)]);
        writer.remove(&target, user, like.user.as_str().as_bytes(), rival.entry);
        // A few empty kinds stay, because each new record takes a number that is never used again.
        if writer.posts().has_many_kinds(rival.post) {
            writer.remove_unused(rival.number);
        }
        if !floors.keeps(rival.entry.length()) {
            // The erasure that would have noted it won't find it any more.
            self.note_removed(Like { kind, ..like }, rival.entry);
        } else if rival.entry.liked() {
            mistake!("a displaced choice is not journaled" => return);
            let unliked = exclusive::value(kind, like.kind, value);
            on_change(Like { kind, ..like }.into(), unliked, EntryRef::displaced(target.at));
        }
    }

    /// The entry that the user of a like has in its group, if it is of another kind. O(1) for a kind without a group.
    #[must_use]
    pub fn rival_entry(&self, like: Like<'_>) -> Delta {
        if like.kind.group().is_none() {
            return Delta::default();
        }
        let user = self.store.ids.find_user(like.user).map(|user| user.number);
        let entry = self.store.read(like.post, like.kind, |found, posts| {
            let rival = self.rival(posts, like, found.post, user)?;
            let at = PostRef::new(self.slot(like.post), rival.number);
            (found.number != Some(rival.number)).then_some(EntryRef::new(at, user?))
        });
        self.delta_of(entry.as_slice())
    }
}
