//! Queries between nodes: encoded ones have the same answers, and those of several shards make one.

use likewise_replica::shards::query::entries::{Entries, Lacking, WantedEntries};
use likewise_replica::shards::query::node_request::NodeRequest;
use likewise_replica::shards::query::streams::{self, Cursor, NextRound};
use likewise_replica::shards::query::{QueryError, Tagged, answer, decode_answer, encode};
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::page::{Listed, Order, PageRequest};
use likewise_state::query::all::{CountOfUser, PageOfScope, StepsOfScope};
use likewise_state::query::kinds::{PageOfPost, Reactions, Steps};
use likewise_state::query::post_batch::PostBatch;
use likewise_state::query::posts::{Count, IsLiked, KindsBefore, Summary, ValueOf};
use likewise_state::query::{GlobalQuery, Query, SHORT_WORK_MAX};
use likewise_state::scope::Scope;
use likewise_state::slot::Slots;
use likewise_state::state::entries::Position;
use likewise_state::state::{Keys, State};
use likewise_state::top::Ranking;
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
    assert_eq!(decode_answer::<Q::Answer>(&answered).unwrap(), here);
    assert_eq!(
        answer(&bytes, state, &Slots::ALL, false).unwrap().is_none(),
        query.work(state) > SHORT_WORK_MAX
    );
    assert_prefixes_are_invalid(state, &bytes);
}

/// No prefix of a query is another valid one, and a node survives any of them.
fn assert_prefixes_are_invalid(state: &State, bytes: &[u8]) {
    for end in 1..bytes.len() {
        let answered = answer(&bytes[..end], state, &Slots::ALL, true);
        assert!(answered.is_err(), "{end} of {} bytes", bytes.len());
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
    let mut higher = likewise_state::delta::Delta::default();
    higher.push(like, CausalLength::new(3).unwrap());
    check(&state, &Lacking(higher.as_bytes()));
    assert_eq!(Lacking(higher.as_bytes()).answer(&state), Some(1));
    check(&state, &KindsBefore(Like { kind: Kind::new("new").unwrap(), ..like }));
    check(&state, &Reactions { post, kinds: Kinds::ALL, after: Some("heart") });
    let page = PageRequest::first(Order::Newest, 3);
    check(&state, &PageOfPost { post, kinds: kind.into(), page: page.clone() });
    check(&state, &Steps { post, kinds: kind.into(), starts: vec![since], end: since });
    let among = Some(vec![user, UserId::new("nobody").unwrap()]);
    check(
        &state,
        &PostBatch { posts: vec![post, post], kind, user: Some(user), among, names_max: 1 },
    );
    let scope = Scope::new("post-1", kind);
    check(&state, &CountOfUser(user, scope));
    check(&state, &PageOfScope { scope, user: Some(user), page });
    check(&state, &Ranking::first(scope, 5).by_score());
    check(&state, &StepsOfScope { scope, starts: vec![since], end: since });
    assert_eq!(answer(&[0, 1], &state, &Slots::ALL, true), Err(QueryError::Unknown(0)));
}

#[test]
fn a_request_to_a_node_is_checked_and_left_to_the_node() {
    let state = state(|_| false);
    let (posts, user) = (vec![PostId::new("post-0").unwrap()], UserId::new("user-0").ok());
    let counts = [(("post-0".to_owned(), "like".to_owned()), (3, None))];
    let log = streams::Position::Log(Cursor { log: 7, offset: 300 });
    let mut requests =
        vec![NodeRequest::Changes(&[1, 2]), NodeRequest::Census, NodeRequest::Inventory];
    for after in [log, streams::Position::Counts(counts.into())] {
        let next =
            NextRound { posts: posts.clone(), kind: None, user, is_catching_up: true, after };
        requests.push(NodeRequest::NextRound(next));
    }
    for request in requests {
        let bytes = request.encode();
        assert_eq!(answer(&bytes, &state, &Slots::ALL, true), Ok(None));
        assert_prefixes_are_invalid(&state, &bytes);
        assert_eq!(NodeRequest::decode(&bytes), Ok(request));
    }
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
        let scope = Scope::everywhere(kind);
        check(&whole, &shards, &CountOfUser(user, scope));
        let like = |at| Listed { post: "post-2".to_owned(), at, ..Listed::default() };
        for limit in [1, 4, 100] {
            for after in [None, Some(like(Time::new(1_003))), Some(like(None))] {
                let page = PageRequest { after, ..PageRequest::first(Order::Newest, limit) };
                check(&whole, &shards, &PageOfScope { scope, user: Some(user), page });
            }
            for since in [None, Time::new(1_004)] {
                let times = since.zip(Time::new(u32::MAX)).map(|(since, until)| since..=until);
                let first = Ranking::first(Scope::new("post-", kind), limit);
                check(&whole, &shards, &Ranking { times, ..first }.by_score());
            }
        }
    }
}

/// While slots move, both nodes have their posts, and each node answers only for its own slots.
#[test]
fn the_history_of_a_scope_counts_each_like_once_while_slots_move() {
    let state = State::new(Keys::for_tests());
    let starts = [1_000, 1_002].map(|seconds| Time::new(seconds).unwrap());
    // A search of the slots reads the large scopes, and a list of its posts the small one.
    for (folder, posts) in [("large", 600), ("small", 20)] {
        for number in 0..posts {
            let post = format!("{folder}/{number}");
            let value = Value::new(CausalLength::LIKED_ONCE, Time::new(999 + number % 5));
            state.raise(Like::new(&post, "heart", "ann").unwrap(), |_| Some(value));
        }
    }
    let halves: [Slots; 2] =
        [0, 1].map(|half| Slots::ALL.iter().filter(|slot| slot % 2 == half).collect());
    for (prefix, expected) in [("", [248, 124]), ("large/", [240, 120]), ("small/", [8, 4])] {
        let scope = Scope::new(prefix, Kinds::ALL);
        let query = StepsOfScope { scope, starts: starts.to_vec(), end: starts[1] };
        assert_eq!(query.answer(&state), expected, "{prefix}");
        let parts = halves.iter().map(|slots| query.answer_in(&state, slots)).collect();
        assert_eq!(query.combine(parts), expected, "{prefix}");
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
        let (wanted, mut floors) = (WantedEntries::Everything, 0);
        let mut query = Entries { wanted, position: Position::default(), instance: 0 };
        loop {
            let page = query.answer(&state);
            let delta = page.delta;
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
    let floors =
        Entries { wanted: WantedEntries::Floors, position: Position::default(), instance: 0 };
    let page = floors.answer(&state);
    assert_eq!((page.delta.len(), page.next), (1, None));
}

/// The replica answers short queries itself, and would stop the protocol for as long as it reads.
#[test]
fn reading_all_kinds_of_a_post_with_many_is_a_long_query() {
    let state = State::new(Keys::for_tests());
    for number in 0..=SHORT_WORK_MAX {
        let kind = format!("kind-{number}");
        let _ =
            state.raise(Like::new("p", &kind, "ann").unwrap(), |_| Some(CausalLength::LIKED_ONCE));
    }
    let is_long = |query: Vec<u8>| answer(&query, &state, &Slots::ALL, false).unwrap().is_none();
    let like = |post, kind| Like::new(post, kind, "ann").unwrap();
    for (post, expected) in [("p", true), ("other", false)] {
        let new = like(post, "new");
        let reactions = Reactions { post: new.post, kinds: Kinds::ALL, after: None };
        assert_eq!(is_long(encode(&reactions)), expected, "{post}");
        assert_eq!(is_long(encode(&KindsBefore(new))), expected, "{post}");
    }
    // The kinds are only counted for a kind that is new to the post.
    assert!(!is_long(encode(&KindsBefore(like("p", "kind-0")))));
}
