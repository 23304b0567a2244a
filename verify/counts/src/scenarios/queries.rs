//! The narrow queries for one kind, each next to the general query with the same answer. A narrow query is only worth its
//! code while it takes clearly fewer instructions.

use likewise_state::id::{Kind, Kinds, PostId};
use likewise_state::length::CausalLength;
use likewise_state::page::{Order, PageRequest};
use likewise_state::query::Query;
use likewise_state::query::kinds::{PageOfPost, PostBatchKinds, SummaryOfKinds};
use likewise_state::query::post_batch::PostBatch;
use likewise_state::query::posts::Summary;
use likewise_state::state::{Keys, State};

use crate::callgrind::counted;
use crate::scenarios::{Scenario, TIMES, likes, names};

pub(super) const SCENARIOS: &[Scenario] = &[
    Scenario { name: "queries: 100 counts with digests, narrow", run: narrow_counts },
    Scenario { name: "queries: 100 counts with digests, general", run: general_counts },
    Scenario { name: "queries: a feed of 100 posts, narrow", run: narrow_feed },
    Scenario { name: "queries: a feed of 100 posts, general", run: general_feed },
    Scenario { name: "queries: 100 users of a sorted post, by id", run: || page(Order::ById) },
    Scenario { name: "queries: 100 users of a sorted post, by time", run: || page(Order::Newest) },
];

/// The likes of each post in the scenarios about many posts.
const LIKES: usize = 5;

/// Calls `read` with a state, and with its posts.
fn with_posts(posts: usize, likes_each: usize, read: impl FnOnce(&State, Vec<PostId<'_>>)) {
    let state = State::new(Keys::for_tests());
    let names = names((0..posts * likes_each).map(|n| (n % posts, n / posts)));
    let likes = likes(&names);
    for &like in &likes {
        let _ = state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
    }
    read(&state, likes[..posts].iter().map(|like| like.post).collect());
}

/// Estimates the work first, as a node does.
fn answer<Q: Query>(query: &Q, state: &State) -> Q::Answer {
    std::hint::black_box(query.work(state));
    query.answer(state)
}

fn counts(count: impl Fn(&State, PostId<'_>) -> u64) {
    with_posts(TIMES, LIKES, |state, posts| {
        let sum: u64 = counted(|| posts.iter().map(|&post| count(state, post)).sum());
        assert_eq!(sum as usize, TIMES * LIKES);
    });
}

fn narrow_counts() {
    counts(|state, post| answer(&Summary { post, kind: Kind::LIKE }, state).0);
}

fn general_counts() {
    counts(|state, post| answer(&SummaryOfKinds(post, Kind::LIKE.into()), state).0.likes);
}

fn post_batch<K>(posts: Vec<PostId<'_>>, kind: K) -> PostBatch<'_, K> {
    let user = likewise_state::id::UserId::new("user-1").ok();
    PostBatch { posts, kind, user, among: None, names_max: 0 }
}

fn narrow_feed() {
    with_posts(TIMES, LIKES, |state, posts| {
        let batch = post_batch(posts, Kind::LIKE);
        let items = counted(|| answer(&batch, state));
        assert_eq!(items.iter().map(|item| item.likes as usize).sum::<usize>(), TIMES * LIKES);
    });
}

fn general_feed() {
    with_posts(TIMES, LIKES, |state, posts| {
        let batch = post_batch(posts, PostBatchKinds { kinds: Kind::LIKE.into(), newest: 0 });
        let items = counted(|| answer(&batch, state));
        let likes = items.iter().flatten().map(|item| item.likes as usize);
        assert_eq!(likes.sum::<usize>(), TIMES * LIKES);
    });
}

/// Lists have no narrow query. The first read sorts the post, and is not counted.
fn page(order: Order) {
    with_posts(1, 5_000, |state, posts| {
        let kinds = Kinds::from(Kind::LIKE);
        let query = PageOfPost { post: posts[0], kinds, page: PageRequest::first(order, TIMES) };
        let first = query.answer(state);
        assert_eq!((counted(|| answer(&query, state)), first.len()), (first.clone(), TIMES));
    });
}
