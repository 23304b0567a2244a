//! Reading the counts of many posts together, each with the like of one user.

use crate::algebra::id::{Kind, Like, PostId, UserId};
use crate::algebra::value::Value;
use crate::state::State;

/// A post to count, and perhaps a user whose like of that post is wanted.
#[derive(Clone, Copy, Debug)]
pub struct Lookup<'a> {
    /// The post.
    pub post: PostId<'a>,
    /// The user. Lookups in a row that borrow the very same text share the search for that user.
    pub user: Option<UserId<'a>>,
    /// Whether the time of the like is wanted. The like of a large post takes less reading without its time.
    pub needs_time: bool,
}

/// The answer to a [`Lookup`].
#[derive(Clone, Copy, Debug, Default)]
pub struct LookedUp {
    /// How many users like the post.
    pub likes: u64,
    /// The value of the user's like, or the default if the lookup has no user.
    pub value: Value,
}

impl State {
    /// Calls `visit` with the answer to the lookup of each item in turn. `visit` must not read the state.
    pub fn look_up<'a, T>(
        &self,
        items: &[T],
        lookup_of: impl Fn(&T) -> Lookup<'a>,
        kind: Kind<'_>,
        mut visit: impl FnMut(&T, LookedUp),
    ) {
        // The lookups of a feed have the same user. An unknown user is searched again, because that user may like a
        // later post meanwhile.
        let mut known: Option<(UserId<'a>, u32)> = None;
        let mut number_of = |user| {
            if known.is_none_or(|(known_user, _)| !known_user.is_same_text(user)) {
                known = self.store.ids.find_user(user).map(|named| (user, named.number));
            }
            known.map(|(_, number)| number)
        };
        let ids_of = |item: &T| (lookup_of(item).post, lookup_of(item).user);
        self.store.read_each(items, ids_of, kind, |item, found, posts| {
            let Lookup { post, user, needs_time } = lookup_of(item);
            let value = user.map_or_else(Value::default, |user| {
                let may_have_entry = found.likers.entries_len() > 0 || kind.group().is_some();
                let number = if may_have_entry { number_of(user) } else { None };
                self.like_in(Like { post, kind, user }, found, posts, number, |likers, user| {
                    if needs_time { likers.get(user) } else { likers.length(user).map(Value::from) }
                })
            });
            visit(item, LookedUp { likes: self.count_of(kind.into(), found, posts), value });
        });
    }
}
