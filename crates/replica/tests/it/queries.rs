//! Queries between nodes: encoded ones have the same answers, and those of several shards make one.

use likewise_replica::shards::query::all::{LikedPosts, LikesOfUser, Top};
use likewise_replica::shards::query::entries::{Entries, Wanted};
use likewise_replica::shards::query::feed::Feed;
use likewise_replica::shards::query::posts::{
    Count, History, IsLiked, KindsBefore, Likers, NewestLikers, Reactions, Summary, ValueOf,
};
use likewise_replica::shards::query::streams::{self, NextRound};
use likewise_replica::shards::query::until::Until;
use likewise_replica::shards::query::{
    GlobalQuery, Query, QueryError, Tagged, answer, decode_answer, encode,
};
use likewise_state::delta::Delta;
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::slot::Slots;
use likewise_state::state::entries::Position;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};

/// A state with the posts whose numbers `is_held`. Most likes are of user 0, many at the same time.
fn state(is_held: impl Fn(usize) -> bool) -> State {
    let state = State::new(Keys::for_tests());
    for number in 0..600 {
        let (post, user) = (number % 37, if number % 3 == 0 { 0 } else { number % 11 });
        let kind = if number % 5 == 0 { "heart" } else { "like" };
        let (post_id, user) = (format!("post-{post}"), format!("user-{user}"));
        let like = Like::new(&post_id, kind, &user).unwrap();
        if is_held(post) {
            let at = Time::new(1_000 + number as u32 % 7);
            let length = CausalLength::UNTOUCHED.target(Action::Like).unwrap();
            state.raise(like, |_| Some(Value::new(length, at)));
        }
    }
    state
}

pub(crate) fn check<Q: Tagged<Answer: PartialEq + std::fmt::Debug>>(state: &State, query: &Q) {
    let bytes = encode(query);
    let answered = answer(&bytes, state, &Slots::ALL, true).unwrap().unwrap();
    let here = query.answer(state);
    assert_eq!(decode_answer::<Q>(&answered).unwrap(), here);
    assert_eq!(
        answer(&bytes, state, &Slots::ALL, false).unwrap().is_none(),
        query.work(state) > likewise_replica::shards::query::SHORT_WORK_MAX
    );
    // No prefix of a query is another valid one, and a node survives any of them.
    for end in 1..bytes.len() {
        assert!(
            answer(&bytes[..end], state, &Slots::ALL, true).is_err(),
            "{end} of {} bytes",
            bytes.len()
        );
    }
}

#[test]
fn an_encoded_query_has_the_same_answer() {
    let state = state(|_| true);
    let (post, kind) = (PostId::new("post-0").unwrap(), Kind::LIKE);
    let user = UserId::new("user-0").unwrap();
    let (like, since) = (Like { post, kind, user }, Time::new(1_000).unwrap());
    check(&state, &Count { post, kind });
    check(&state, &Summary { post, kind });
    check(&state, &ValueOf(like));
    check(&state, &IsLiked(like));
    check(&state, &Reactions(post));
    check(&state, &Likers { post, kind, after: Some("user-1"), limit: 3 });
    let after = Some((Time::new(1_004), "user-1"));
    check(&state, &NewestLikers { post, kind, after, limit: 3 });
    check(&state, &History { post, kind, since, step: 2, steps: 4 });
    let among = Some(vec![user, UserId::new("nobody").unwrap()]);
    check(&state, &Feed { posts: vec![post, post], kind, user: Some(user), among, names_max: 1 });
    check(&state, &LikesOfUser { user, kind });
    check(&state, &LikedPosts { user, kind, after: None, limit: 5 });
    check(&state, &Top { kind, since: None, prefix: "post-1", limit: 5 });
    check(&state, &KindsBefore(Like { kind: Kind::new("new").unwrap(), ..like }));
    check(&state, &Until { query: History { post, kind, since, step: 2, steps: 4 }, now: 1_003 });
    check(
        &state,
        &Until { query: Top { kind, since: Some(since), prefix: "", limit: 5 }, now: 1_003 },
    );
    let counts = [(("post-0".to_owned(), "like".to_owned()), (3, None))];
    let log = streams::Position::Log { log: 7, offset: 300 };
    for after in [log, streams::Position::Counts(counts.into())] {
        let (posts, user) = (vec![post], Some(user));
        check(&state, &NextRound { posts, kind: None, user, is_first: true, after });
    }
    assert_eq!(answer(&[0, 1], &state, &Slots::ALL, true), Err(QueryError::Unknown(0)));
}

#[test]
fn invalid_ids_in_a_query_are_errors() {
    let state = state(|_| false);
    for query in [[1, 0, 0].as_slice(), &[1, 1, b'p', 1, b'*'], &[1, 1, 0xff, 1, b'k']] {
        assert!(
            matches!(answer(query, &state, &Slots::ALL, true), Err(QueryError::Invalid(_))),
            "{query:?}"
        );
    }
}

#[test]
fn the_answers_of_all_shards_make_the_answer_of_one_node() {
    let whole = state(|_| true);
    let shards = [0, 1, 2].map(|shard| state(|post| post % 3 == shard));
    fn check<Q: GlobalQuery<Answer: PartialEq + std::fmt::Debug>>(
        whole: &State,
        shards: &[State],
        query: &Q,
    ) {
        let answers = shards.iter().map(|shard| query.answer(shard)).collect();
        assert_eq!(query.combine(answers), query.answer(whole));
    }
    let user = UserId::new("user-0").unwrap();
    for kind in ["like", "heart"].map(|kind| Kind::new(kind).unwrap()) {
        check(&whole, &shards, &LikesOfUser { user, kind });
        for limit in [1, 4, 100] {
            for after in [None, Some((Time::new(1_003), "post-2")), Some((None, "post-2"))] {
                check(&whole, &shards, &LikedPosts { user, kind, after, limit });
            }
            for since in [None, Time::new(1_004)] {
                check(&whole, &shards, &Top { kind, since, prefix: "post-", limit });
            }
        }
    }
}

/// Pages of entries, merged, are the whole state, whatever process has answered each of them.
#[test]
fn pages_of_entries_leave_nothing_out() {
    let state = State::new(Keys::for_tests());
    let padding = "x".repeat(200);
    for number in 0..20_000 {
        let (post, user) = (format!("post-{}", number % 7), format!("{padding}-{number}"));
        let like = Like::new(&post, "like", &user).unwrap();
        state.raise(like, |_| CausalLength::new(1 + number % 3).map(Value::from));
    }
    let deleted = likewise_state::floor::Floor::Post(PostId::new("post-3").unwrap());
    let floor = CausalLength::new(4_002).unwrap();
    state.merge_entry(deleted.into(), floor.into(), |_, _, _| {});
    for changes_process in [false, true] {
        let (merged, mut pages) = (State::new(Keys::for_tests()), 0);
        let (wanted, mut floors) = (Wanted::Everything, 0);
        let mut query = Entries { wanted, position: Position::default(), instance: 0 };
        loop {
            let page = query.answer(&state);
            let delta = Delta::decode(page.delta).unwrap();
            floors += delta.len() - delta.likes().count();
            merged.merge_delta(&delta);
            pages += 1;
            let Some(next) = page.next else { break };
            query.position = next;
            // Another node answers once.
            query.instance = u64::from(changes_process && pages == 2);
        }
        assert!(pages > 3 && floors == 1, "{pages} pages, {floors} floors");
        assert_eq!(merged.root_digest(), state.root_digest());
    }
    let floors = Entries { wanted: Wanted::Floors, position: Position::default(), instance: 0 };
    let page = floors.answer(&state);
    assert_eq!((Delta::decode(page.delta).unwrap().len(), page.next), (1, None));
}
