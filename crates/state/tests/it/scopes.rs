//! Reads of several kinds and of scopes give the answers of a scan. [`indexes`](crate::indexes) calls these checks.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use likewise_state::id::{Kind, Kinds, PostId, UserId};
use likewise_state::page::{Listed, Order, PageRequest};
use likewise_state::scope::{Scope, Total};
use likewise_state::state::State;
use likewise_state::top::Ranking;
use likewise_state::value::Time;

/// Checks reads with one of several selections, prefixes and orders. `likes` are all likes of the state.
pub(crate) fn check(state: &State, likes: &[Listed], posts: [&str; 2], users: [&str; 2]) {
    let scopes = [("*", ""), ("*", "a/"), ("vote:", "a/1/"), ("like", "b/"), ("vote:up", "b/3/")];
    for (kinds, prefix) in scopes {
        let scope = Scope::new(prefix, Kinds::new(kinds).unwrap());
        let of_kinds =
            likes.iter().filter(|like| scope.kinds.contains(Kind::new(&like.kind).unwrap()));
        let in_scope =
            Vec::from_iter(of_kinds.clone().filter(|like| like.post.starts_with(prefix)));
        let kind = |like: &Listed| {
            if scope.kinds.one().is_some() { String::new() } else { like.kind.clone() }
        };
        check_total_and_top(state, scope, &in_scope);
        check_history(state, scope, &in_scope);
        let received = in_scope.iter().map(|&like| Listed { kind: kind(like), ..like.clone() });
        check_pages(received.collect(), &ORDERS[..2], |page| {
            state.likes_of_scope(scope, page).to_vec()
        });
        for id in users {
            let (user, own) =
                (UserId::new(id).unwrap(), in_scope.iter().filter(|like| like.user == id));
            let own = Vec::from_iter(own.map(|&like| Listed {
                user: String::new(),
                kind: kind(like),
                ..like.clone()
            }));
            assert_eq!(state.count_of_user(user, scope), own.len() as u64);
            check_pages(own, &ORDERS[..2], |page| state.likes_of_user(user, scope, page).to_vec());
        }
        for id in posts {
            let (post, own) =
                (PostId::new(id).unwrap(), of_kinds.clone().filter(|like| like.post == id));
            let own = Vec::from_iter(own.map(|like| Listed {
                post: String::new(),
                kind: kind(like),
                ..like.clone()
            }));
            assert_eq!(state.kinds_of(post, scope.kinds, None).likes, own.len() as u64);
            let read = |page: &PageRequest| state.likes_of_post(post, scope.kinds, page).to_vec();
            check_pages(own.clone(), &ORDERS[..2], read);
            // The list of one kind by id has no times.
            let at = |like: &Listed| if scope.kinds.one().is_some() { None } else { like.at };
            let by_id = own.into_iter().map(|like| Listed { at: at(&like), ..like });
            check_pages(by_id.collect(), &[Order::ById], read);
        }
    }
}

const ORDERS: [Order; 3] = [Order::Newest, Order::Oldest, Order::ById];

fn check_pages(all: Vec<Listed>, orders: &[Order], read: impl Fn(&PageRequest) -> Vec<Listed>) {
    let some_times = Time::new(5)..=Time::new(12);
    let windows = |order| {
        [PageRequest::ALL_TIMES]
            .into_iter()
            .chain((order != Order::ById).then(|| some_times.clone()))
    };
    for (order, times) in
        orders.iter().flat_map(|&order| windows(order).map(move |times| (order, times)))
    {
        let mut likes = Vec::from_iter(all.iter().filter(|like| times.contains(&like.at)).cloned());
        likes.sort();
        match order {
            Order::Newest => likes.sort_by_key(|like| Reverse(like.at)),
            Order::Oldest => likes.sort_by_key(|like| like.at),
            Order::ById => {}
        }
        for start in [0, 1, likes.len() / 2, likes.len()].map(|start| start.min(likes.len())) {
            let after = start.checked_sub(1).map(|last| likes[last].clone());
            let page = PageRequest { order, times: times.clone(), after, limit: 20 };
            assert_eq!(read(&page), likes[start..likes.len().min(start + 20)], "{page:?}");
        }
    }
}

fn check_total_and_top(state: &State, scope: Scope<'_>, likes: &[&Listed]) {
    let mut expected = Total::default();
    likes.iter().for_each(|like| *expected.kinds.entry(like.kind.clone()).or_default() += 1);
    expected.posts = BTreeSet::from_iter(likes.iter().map(|like| &like.post)).len() as u64;
    assert_eq!(state.total(scope), expected, "{scope:?}");
    for times in [None, Time::new(15).zip(Time::new(20)).map(|(since, until)| since..=until)] {
        let mut counts = BTreeMap::<String, u64>::new();
        let is_within = |at: Option<Time>| {
            times.as_ref().is_none_or(|times| at.is_some_and(|at| times.contains(&at)))
        };
        let within = likes.iter().filter(|like| is_within(like.at));
        within.for_each(|like| *counts.entry(like.post.clone()).or_default() += 1);
        let mut top = Vec::from_iter(counts);
        top.sort_by_key(|&(_, likes)| Reverse(likes));
        for start in [0, top.len() / 3] {
            let after = start.checked_sub(1).map(|last| (top[last].0.as_str(), top[last].1));
            let ranking = Ranking { scope, times: times.clone(), after, limit: 7 };
            assert_eq!(state.top(&ranking), top[start..top.len().min(start + 7)], "{ranking:?}");
        }
    }
}

fn check_history(state: &State, scope: Scope<'_>, likes: &[&Listed]) {
    let [first, second, end] = [5, 12, 18].map(|seconds| Time::new(seconds).unwrap());
    let times = || likes.iter().filter_map(|like| like.at).map(Time::seconds);
    let expected =
        [5..12, 12..19].map(|step| times().filter(|at| step.contains(at)).count() as u64);
    assert_eq!(state.history_of_scope(scope, &[first, second], end), expected, "{scope:?}");
}
