//! What a stream is about: some posts or all, and one kind of like or several.

use std::collections::BTreeMap;

use likewise_replica::shards::query::streams::{NextRound, Position};
use likewise_state::id::{Kind, Kinds, PostId, UserId};
use likewise_state::slot::Slots;
use likewise_state::state::State;

/// The posts and kinds of a stream. It owns its ids, because a stream outlives its request.
#[derive(Clone, Debug)]
pub struct Selection {
    /// The named posts with their slots; `None` for all posts in `slots`.
    named: Option<BTreeMap<String, usize>>,
    slots: Slots,
    kinds: String,
    /// The user whose like each count includes.
    user: Option<String>,
}

impl Selection {
    /// Selects these posts, or all posts if there are none.
    #[must_use]
    pub fn new(
        state: &State,
        posts: &[PostId<'_>],
        kinds: Kinds<'_>,
        user: Option<UserId<'_>>,
    ) -> Self {
        let kinds = kinds.as_str().to_owned();
        let user = user.map(|user| user.as_str().to_owned());
        if posts.is_empty() {
            return Self { named: None, slots: Slots::ALL, kinds, user };
        }
        let named = posts.iter().map(|&post| (post.as_str().to_owned(), state.slot(post)));
        let named = BTreeMap::from_iter(named);
        Self { slots: named.values().copied().collect(), named: Some(named), kinds, user }
    }

    /// The selection in the request of another node.
    pub(super) fn of_request(state: &State, next: &NextRound<'_>) -> Self {
        Self::new(state, &next.posts, next.kind.map_or(Kinds::ALL, Kinds::from), next.user)
    }

    /// The request to another node for a round of this selection.
    pub(super) fn next_round(&self, after: Position, is_catching_up: bool) -> NextRound<'_> {
        // A request without posts would be about all posts.
        assert!(!self.slots.is_empty(), "a shard without selected posts is not asked");
        let posts = self.named().map(|(post, _)| post).collect();
        NextRound { posts, kind: self.kinds().named(), user: self.user(), is_catching_up, after }
    }

    /// The part of the selection that is in these slots.
    #[must_use]
    pub fn within(mut self, slots: Slots) -> Self {
        self.slots &= slots;
        if let Some(named) = &mut self.named {
            named.retain(|_, slot| slots.contains(*slot));
        }
        self
    }

    /// The slots of the selected posts.
    #[must_use]
    pub const fn slots(&self) -> Slots {
        self.slots
    }

    /// The named posts, each with its slot.
    pub(super) fn named(&self) -> impl Iterator<Item = (PostId<'_>, usize)> {
        let named = self.named.iter().flatten();
        named.map(|(post, &slot)| (PostId::new(post).expect("the id was valid"), slot))
    }

    pub(super) fn kinds(&self) -> Kinds<'_> {
        Kinds::new(&self.kinds).expect("the kinds were valid")
    }

    pub(super) fn user(&self) -> Option<UserId<'_>> {
        self.user.as_deref().map(|user| UserId::new(user).expect("the id was valid"))
    }

    /// Whether the changes of this post and kind are selected.
    pub(super) fn includes(&self, state: &State, post: PostId<'_>, kind: Kind<'_>) -> bool {
        let has_post = match &self.named {
            Some(named) => named.contains_key(post.as_str()),
            None => self.slots == Slots::ALL || self.slots.contains(state.slot(post)),
        };
        has_post && (self.kinds == kind.as_str() || self.kinds().contains(kind))
    }

    /// Whether a batch with changes in these slots may have selected ones.
    pub(super) fn may_select(&self, slots: &Slots) -> bool {
        self.named.is_none() || self.slots.intersects(slots)
    }
}
