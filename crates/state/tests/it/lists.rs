//! Checks lists and counts by time against the reference implementation.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use likewise_state::by_time::TimedUser;
use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::page::{Listed, Order, PageRequest};
use likewise_state::scope::Scope;
use likewise_state::state::State;
use likewise_state::value::{Time, Value};

use crate::reference::{KINDS, Reference};

/// A post that a user likes, and since when, if that is known.
type TimedPost = (String, Option<Time>);

/// The first `limit` posts after `after` that a user likes, the newest like first.
pub(crate) fn liked_posts(
    state: &State,
    user: UserId<'_>,
    kind: Kind<'_>,
    after: Option<(Option<Time>, &str)>,
    limit: usize,
) -> Vec<TimedPost> {
    let after = after.map(|(at, post)| Listed { post: post.to_owned(), at, ..Listed::default() });
    let page = PageRequest { after, ..PageRequest::first(Order::Newest, limit) };
    let likes = state.likes_of_user(user, Scope::everywhere(kind), &page).to_vec();
    likes.into_iter().map(|like| (like.post, like.at)).collect()
}

pub(crate) fn check_liked_posts(state: &State, reference: &Reference, user: &str) {
    for kind in KINDS {
        let of_kind = reference.0.iter().filter(|((_, of), _)| of == kind);
        let liked = of_kind.filter_map(|((post, _), users)| {
            let value = users.get(user).filter(|value| value.liked())?;
            Some((post.clone(), value.at()))
        });
        let mut expected: Vec<TimedPost> = liked.collect();
        expected.sort_by(|(one, at), (other, then)| then.cmp(at).then_with(|| one.cmp(other)));
        let (user, kind) = (UserId::new(user).unwrap(), Kind::new(kind).unwrap());
        assert_eq!(state.count_of_user(user, Scope::everywhere(kind)), expected.len() as u64);
        for limit in [1 + expected.len() / 3, 1_000] {
            let mut read: Vec<TimedPost> = Vec::new();
            loop {
                let after = read.last().map(|(post, at)| (*at, post.as_str()));
                let page = liked_posts(state, user, kind, after, limit);
                if page.is_empty() {
                    break;
                }
                read.extend(page);
            }
            assert_eq!(read, expected, "{user:?} in pages of {limit}");
        }
    }
}

pub(crate) fn check_friends(state: &State, reference: &Reference, users: &BTreeSet<&String>) {
    let some: Vec<&String> = users.iter().copied().step_by(3).collect();
    let friends = state.friends(some.iter().map(|user| UserId::new(user).unwrap()));
    for ((post, kind), users) in &reference.0 {
        let (post, kind) = (PostId::new(post).unwrap(), Kind::new(kind).unwrap());
        let mut liked: Vec<(Option<Time>, &str)> = users
            .iter()
            .filter(|(user, value)| value.liked() && some.contains(user))
            .map(|(user, value)| (value.at(), user.as_str()))
            .collect();
        liked.sort_by_key(|&(at, user)| (Reverse(at), user));
        for names_max in [0, 1, 2, 50] {
            let (likes, names) = state.liked_by(post, kind, &friends, names_max);
            let named = liked.iter().take(names_max).map(|&(_, user)| user);
            assert_eq!(likes, liked.len() as u64, "{post:?}");
            assert_eq!(names, named.collect::<Vec<_>>(), "{post:?}");
        }
    }
}

/// Reads the list of users by time in pages of different sizes.
pub(crate) fn check_newest(
    state: &State,
    post: PostId<'_>,
    kind: Kind<'_>,
    users: &BTreeMap<String, Value>,
) {
    let liked = users.iter().filter(|(_, value)| value.liked());
    let mut expected: Vec<TimedUser> =
        liked.map(|(user, value)| (user.clone(), value.at())).collect();
    expected.sort_by(|(one, at), (other, then)| then.cmp(at).then_with(|| one.cmp(other)));
    for limit in [1 + expected.len() / 5, 1_000] {
        let mut read: Vec<TimedUser> = Vec::new();
        loop {
            let after = read.last().map(|(user, at)| (*at, user.as_str()));
            let page = state.newest(post, kind, after, limit);
            assert!(page.len() <= limit);
            if page.is_empty() {
                break;
            }
            read.extend(page);
        }
        assert_eq!(read, expected, "{post:?} in pages of {limit}");
    }
}
