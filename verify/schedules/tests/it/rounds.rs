//! Reads that hold the locks of several slots or users at once, or that keep their page, beside writers.

use std::sync::Arc;

use likewise_schedules::thread;
use likewise_state::floor::Floor;
use likewise_state::id::{Kind, Kinds, Like, UserId};
use likewise_state::kept_pages::{Kept, PageForm};
use likewise_state::length::CausalLength;
use likewise_state::page::{Order, PageRequest};
use likewise_state::scope::Scope;
use likewise_state::state::State;
use likewise_state::state::lookups::Lookup;

use crate::{explore, post, raise_to, state};

/// Posts in three slots and two folders.
const POSTS: [&str; 3] = ["blog/a", "blog/b", "docs/c"];

/// Users in one group, under the keys of the tests.
const USERS: [&str; 3] = ["user-64", "user-77", "user-114"];

fn user(id: &str) -> UserId<'_> {
    UserId::new(id).unwrap()
}

/// The count of each post, and whether the viewer likes that post.
fn feed(state: &State, posts: &[&str], viewer: &str) -> Vec<(u64, bool)> {
    let mut feed = Vec::new();
    let lookup_of =
        |&id: &_| Lookup { post: post(id), user: Some(user(viewer)), needs_time: false };
    state.look_up(posts, lookup_of, Kind::LIKE, |_, found| {
        feed.push((found.likes, found.value.liked()));
    });
    feed
}

#[test]
fn readers_with_several_locks_and_writers_never_deadlock() {
    explore(2_000, || {
        let state = Arc::new(state());
        let [a, b, c] = POSTS;
        let [ann, bob, cid] = USERS;
        for (post, user) in [(a, ann), (a, bob), (b, ann)] {
            raise_to(&state, post, user, 1);
        }
        let spawn = |run: Box<dyn FnOnce(&State) + Send>| {
            let state = state.clone();
            thread::spawn(move || run(&state))
        };
        // The readers want the same locks in opposite orders, and some of the locks twice.
        let threads = [
            spawn(Box::new(move |state| assert_eq!(feed(state, &[a, b, c, a], ann).len(), 4))),
            spawn(Box::new(move |state| {
                let posts = [c, b, a, b].map(post);
                assert_eq!(state.kinds_of_each(&posts, Kinds::ALL, Some(user(bob))).len(), 4);
            })),
            spawn(Box::new(move |state| {
                let page = PageRequest::first(Order::Newest, 10);
                assert!(!state.likes_of_post(post(a), Kind::LIKE.into(), &page).is_empty());
                let scope = Scope::everywhere(Kind::LIKE);
                assert_eq!(state.likes_of_user(user(ann), scope, &page).len(), 2);
            })),
            spawn(Box::new(move |state| {
                for post in [a, b, c] {
                    raise_to(state, post, cid, 1);
                }
            })),
            spawn(Box::new(move |state| {
                raise_to(state, c, bob, 1);
                let floor = CausalLength::new(2).unwrap();
                state.merge_entry(Floor::User(user(bob)).into(), floor.into(), |_, _, _| {});
            })),
        ];
        for thread in threads {
            thread.join().unwrap();
        }
        assert_eq!(feed(&state, &POSTS, cid), [(2, true), (2, true), (1, true)]);
    });
}

#[test]
fn a_feed_shows_the_like_of_its_viewer_exactly_if_it_counts_that_like() {
    explore(2_000, || {
        let state = Arc::new(state());
        let writer = {
            let state = state.clone();
            thread::spawn(move || POSTS.iter().all(|post| raise_to(&state, post, USERS[0], 1)))
        };
        for _ in 0..2 {
            for (likes, is_liked) in feed(&state, &POSTS, USERS[0]) {
                assert_eq!(likes, u64::from(is_liked));
            }
        }
        assert!(writer.join().unwrap());
    });
}

#[test]
fn the_first_like_of_a_prefix_of_users_is_shown_exactly_if_it_is_counted() {
    explore(400, || {
        let state = Arc::new(state());
        let writer = {
            let state = state.clone();
            thread::spawn(move || raise_to(&state, POSTS[0], USERS[0], 1))
        };
        let (value, likes) = state.value_and_count(Like::new(POSTS[0], "like", USERS[0]).unwrap());
        assert_eq!(likes, u64::from(value.liked()));
        assert!(writer.join().unwrap());
    });
}

/// The users who like a post, as a server reads them: from the kept page, or else anew.
fn first_page(state: &State, id: &str) -> Vec<u8> {
    let form = PageForm { encoding: "test", order: Order::ById, len: 50 };
    match state.kept_page(post(id), Kind::LIKE, form) {
        Kept::Page(page) => page.as_ref().to_vec(),
        Kept::Missing(missing) => {
            let page = state.likers(post(id), Kind::LIKE, None, form.len).concat().into_bytes();
            state.keep_page(missing, &page);
            page
        }
        Kept::Never => panic!("the post has enough likes"),
    }
}

#[test]
fn no_kept_page_has_a_user_who_liked_the_post_and_was_erased_during_the_read() {
    explore(600, || {
        let state = Arc::new(state());
        for fan in 0..16 {
            raise_to(&state, POSTS[0], &format!("fan-{fan}"), 1);
        }
        let expected = state.likers(post(POSTS[0]), Kind::LIKE, None, 50).concat().into_bytes();
        let reader = {
            let state = state.clone();
            thread::spawn(move || first_page(&state, POSTS[0]))
        };
        raise_to(&state, POSTS[0], "ann", 1);
        let floor = CausalLength::new(2).unwrap();
        state.merge_entry(Floor::User(user("ann")).into(), floor.into(), |_, _, _| {});
        reader.join().unwrap();
        assert_eq!(first_page(&state, POSTS[0]), expected);
    });
}
