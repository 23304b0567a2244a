//! Rankings by score: the posts that are too large to count under a lock, and the searches that read all posts.
//!
//! The tests of `likewise-replica` compare these rankings with a model, on two shards.

use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kinds, Like, PostId};
use likewise_state::length::CausalLength;
use likewise_state::query::{Query, SHORT_WORK_MAX};
use likewise_state::scope::Scope;
use likewise_state::state::{Keys, State};
use likewise_state::top::{PastRanking, ScoreRanking};
use likewise_state::value::{Time, Value};

/// Gives a post this many votes of a kind. Every second vote is at second 1, and the others are at second 2.
fn vote(state: &State, post: &str, kind: &str, votes: u32) {
    for number in 0..votes {
        let user = format!("{kind}-{number}");
        let value = Value::new(CausalLength::LIKED_ONCE, Time::new(1 + number % 2));
        state.raise(Like::new(post, kind, &user).unwrap(), |_| Some(value));
    }
}

fn first_ten<'a>(kinds: &'a str, prefix: &'a str) -> ScoreRanking<'a> {
    let scope = Scope::new(prefix, Kinds::new(kinds).unwrap());
    let minus = Some(Kinds::new("vote:down").unwrap());
    ScoreRanking { scope, minus, times: None, after: None, limit: 10 }
}

#[test]
fn the_huge_side_of_a_post_is_counted_within_a_period() {
    let state = State::new(Keys::for_tests());
    for (post, up, down) in [("a/loved", 70_000, 4), ("a/hated", 6, 70_000), ("a/small", 8, 2)] {
        vote(&state, post, "vote:up", up);
        vote(&state, post, "vote:down", down);
    }
    state.settle();
    let second = Time::new(2).unwrap();
    for (kinds, prefix) in [("vote:up", ""), ("vote:up", "a/"), ("*", "")] {
        let ranking = ScoreRanking { times: Some(second..=second), ..first_ten(kinds, prefix) };
        let of_past = state.top_of_past(&PastRanking(ranking.clone()));
        let top = state.top_by_score(&ranking);
        assert_eq!(of_past, top);
        let top = Vec::from_iter(top.iter().map(|one| (one.post.as_str(), one.likes, one.score)));
        assert_eq!(top, [("a/loved", 35_000, 34_998), ("a/small", 4, 3), ("a/hated", 3, -34_997)]);
    }
}

/// A node answers a short query on a thread that also serves clicks.
#[test]
fn a_search_that_will_read_all_posts_is_long() {
    let state = State::new(Keys::for_tests());
    let posts = Vec::from_iter((0..20_000).map(|number| format!("post-{number:05}")));
    for post in &posts {
        vote(&state, post, "vote:up", 1);
        vote(&state, post, "vote:down", 1);
    }
    let ranking = first_ten("vote:up", "");
    assert!(ranking.work(&state) > SHORT_WORK_MAX, "the first search");
    assert_eq!(state.top_by_score(&ranking)[0].post, posts[0]);
    assert!(ranking.work(&state) <= SHORT_WORK_MAX, "a search that only reads its board");

    for post in &posts[..25] {
        state.change_floor(Floor::Post(PostId::new(post).unwrap()), FloorChange::Close, 0);
    }
    assert!(ranking.work(&state) > 20_000, "a search whose board has lost most of its posts");
    assert_eq!(state.top_by_score(&ranking)[0].post, posts[25]);
}

#[test]
fn a_past_period_is_a_long_search_that_leaves_the_trees_alone() {
    let state = State::new(Keys::for_tests());
    for number in 0..20_000 {
        vote(&state, &format!("post-{number:05}"), "vote:up", 2);
    }
    let second = Time::new(1).unwrap();
    let ranking = ScoreRanking { times: Some(second..=second), ..first_ten("vote:up", "") };
    let work_without_tree = ranking.work(&state);
    let past = PastRanking(ranking.clone());
    let top = state.top_of_past(&past);
    assert_eq!(ranking.work(&state), work_without_tree, "no tree was made");
    assert_eq!(state.top_by_score(&ranking), top);
    assert!(ranking.work(&state) < work_without_tree / 4, "now there is a tree");
    assert!(past.work(&state) > 20_000, "the estimate still counts each post");
}
