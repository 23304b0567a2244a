//! Nodes of different releases ask each other, so the bytes between shards never change. `payloads.txt` has a line for
//! each payload. A line stays unchanged for as long as the previous release sends that payload.

use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::footprint::{Footprint, SampledUser, SlotFootprint};
use likewise_state::hex;
use likewise_state::id::{Kinds, Like};
use likewise_state::kinds::{KindLikes, PostKinds};
use likewise_state::length::{Action, CausalLength};
use likewise_state::listing::Combination;
use likewise_state::page::{self, Listed, Order};
use likewise_state::query::by_time::{self, PageByTime, Ranks};
use likewise_state::query::{all, kinds, post_batch, posts, scans, users};
use likewise_state::scope::{Scope, Total};
use likewise_state::slot::Slots;
use likewise_state::state::{Keys, State, Totals};
use likewise_state::top::{PastRanking, ScoreRanking, Scored};
use likewise_state::value::{Time, Value};

use super::{Question, Received, Reply};
use crate::cluster::shard::map::ShardMap;
use crate::cluster::shard::{Shard, Shards};
use crate::message::Message;
use crate::message::moving::{Held, MoveMessage};
use crate::request::condition::{Condition, Replaces};
use crate::request::trace::TraceContext;
use crate::request::write::{Anew, Refusal, Writes, Written};
use crate::shards::moving::status::{MoveStatus, Obstacle};
use crate::shards::query::census::{CensusReport, Inventory};
use crate::shards::query::entries::WantedEntries;
use crate::shards::query::node_request::NodeRequest;
use crate::shards::query::streams::{Cursor, Event, EventData, NextRound, Position, StreamRound};
use crate::shards::query::{self, QueryError, Tagged, entries};

const GOLDEN: &str = include_str!("../../../tests/it/golden/payloads.txt");

const CURSOR: Cursor = Cursor { log: 7, offset: 300 };

fn like() -> Like<'static> {
    Like::new("post", "heart", "ann").unwrap()
}

fn length(length: u64) -> CausalLength {
    CausalLength::new(length).unwrap()
}

fn time() -> Time {
    Time::new(1_772_352_900).unwrap()
}

fn value() -> Value {
    Value::new(length(301), Some(time()))
}

fn check(line: &str) {
    assert!(
        GOLDEN.lines().any(|golden| golden == line),
        "changed, or new and to be added:\n{line}"
    );
}

fn query<Q: Tagged>(query: Q, answer: Q::Answer) {
    read(&Question::read(&query, Slots::ALL), &answer);
}

fn request(request: NodeRequest<'_>, answer: impl serde::Serialize) {
    read(&Question::request(&request, Slots::ALL), &answer);
}

fn read(question: &Question, answer: &impl serde::Serialize) {
    let (tag, reply) = (question.query()[0], Reply::Read(query::encode_answer(answer)).encode());
    check(&format!("query-{tag} {} {}", hex::encode(&question.bytes), hex::encode(&reply)));
}

fn write(name: &str, push: impl FnOnce(&mut Writes)) {
    let mut writes = Writes::default();
    push(&mut writes);
    let bytes = Question::write(&writes, Slots::ALL).bytes;
    check(&format!("write-{name} {}", hex::encode(&bytes)));
    assert_eq!(Received::decode(&bytes), Ok(Received::Write(writes)));
}

fn reply(name: &str, reply: Reply) {
    check(&format!("reply-{name} {}", hex::encode(&reply.encode())));
    assert_eq!(Reply::decode(&reply.encode()), Some(reply));
}

#[test]
fn every_query_has_golden_bytes() {
    for (tag, name, _) in query::rows() {
        assert!(GOLDEN.contains(&format!("query-{tag} ")), "add {name} to the tests of this file");
    }
}

#[test]
fn queries_about_one_post_keep_their_bytes() {
    let Like { post, kind, user } = like();
    let at = Some(time());
    query(posts::Count { post, kind }, 300);
    query(posts::Summary { post, kind }, (300, Digest::from_bytes(*b"0123456789abcdef")));
    query(posts::ValueOf(like()), value());
    query(posts::IsLiked(like()), true);
    query(posts::KindsBefore(like()), Some(3));
    query(by_time::CountBetween { post, kind, times: None..=at }, 300);
    query(by_time::RankOf(like()), Some(([1, 300], at)));
    for page in [
        PageByTime::First(None..=at, Ranks::Between(1, -2)),
        PageByTime::First(None..=at, Ranks::Limit { offset: 1, count: 2 }),
        PageByTime::After { user: ("al", at), last: ("cid", None) },
    ] {
        let answer = (vec![("bob".into(), at)], Some(("cid".into(), None)));
        query(by_time::LikersByTime { post, kind, is_reversed: true, page }, answer);
    }
    query(users::ValuesOfUsers { post, kind, users: vec![user] }, vec![value()]);
    let random = users::RandomLikers { post, kind, many: 2, is_distinct: true, seed: 7 };
    query(random, vec!["bob".into()]);
}

#[test]
fn queries_about_many_posts_keep_their_bytes() {
    let Like { post, kind, user } = like();
    let among = Some((2, vec!["bob".into()]));
    let items = vec![post_batch::PostBatchItem { likes: 300, length: Some(length(3)), among }];
    let among = Some(vec![user]);
    query(
        post_batch::PostBatch { posts: vec![post], kind, user: Some(user), among, names_max: 2 },
        items,
    );
    query(users::AreLiked { posts: vec![post], kind, users: vec![user], is_all: true }, vec![true]);
    for combination in [Combination::Intersection, Combination::Union, Combination::Difference] {
        let scan = scans::ScanLikers { posts: vec![post], kind, combination, cursor: 0, limit: 3 };
        query(scan, Some((vec!["bob".into()], 300)));
    }
    query(scans::ScanPosts { cursor: 0, limit: 2 }, Some((vec!["post".into()], 300)));
    query(scans::LikedPostsTotal, 300);
    query(entries::CountAll, Totals { posts: 1, likes: 300, users: 2 });
    let position = postcard::from_bytes(&[4, 5, 1, 6]).unwrap();
    assert_eq!(format!("{position:?}"), "Position { slot: 4, post: 5, after: Some(6) }");
    for wanted in [WantedEntries::Everything, WantedEntries::Floors, WantedEntries::Exported] {
        let page =
            entries::EntriesPage { delta: Delta::default(), next: Some(position), instance: 8 };
        query(entries::Entries { wanted, position, instance: 7 }, page);
    }
    query(entries::Lacking(&[1, 2]), Some(300));
}

#[test]
fn a_bundle_keeps_its_bytes() {
    let Like { post, kind, .. } = like();
    let queries =
        [query::encode(&posts::Count { post, kind }), query::encode(&posts::IsLiked(like()))];
    let answers = [query::encode_answer(&300_u64), query::encode_answer(&true)];
    let question = Question::bundle(queries.iter().map(Vec::as_slice), Slots::ALL);
    read(&question, &query::bundle::join(answers.iter()));
}

/// The golden file keeps the queries of releases that can no longer be peers. Their tags must get no new meaning.
#[test]
fn a_retired_tag_is_unknown() {
    let state = State::new(Keys::for_tests());
    for tag in [4, 5, 6, 7, 9, 10, 11, 15, 30, 31, 39] {
        let answer = query::answer(&[tag], &state, &Slots::ALL, true);
        assert_eq!(answer, Err(QueryError::Unknown(tag)));
    }
}

fn next_rounds() -> [NextRound<'static>; 3] {
    let Like { post, kind, user } = like();
    let counts = [(("post".into(), "heart".into()), (300, Some(length(3))))].into();
    let positions = [Position::Now, Position::Log(CURSOR), Position::Counts(counts)];
    let (kind, user) = (Some(kind), Some(user));
    positions.map(|after| NextRound { posts: vec![post], kind, user, is_catching_up: true, after })
}

#[test]
fn rounds_of_streams_keep_their_bytes() {
    let [post, kind, user] = ["post", "heart", "ann"].map(str::to_owned);
    let change = EventData::Change { post: post.clone(), kind: kind.clone(), user, value: value() };
    let count = EventData::Count { post, kind, likes: 300, length: Some(length(3)), changes: 2 };
    let gap = EventData::Gap { missed: Some(5), reason: "why".into() };
    for (next, data) in next_rounds().into_iter().zip([change, count, gap]) {
        let events = vec![Event { data, cursor: Some(CURSOR) }];
        let round = StreamRound { events, end: Some(CURSOR), has_more: true, is_leaving: false };
        request(NodeRequest::NextRound(next), round);
    }
}

#[test]
fn queries_about_several_kinds_keep_their_bytes() {
    let (Like { post, user, .. }, at) = (like(), Some(time()));
    let kinds = Kinds::new("vote:").unwrap();
    let (newest, among) = (vec![("bob".into(), at)], Some((2, vec!["bob".into()])));
    let up = KindLikes { kind: "vote:up".into(), likes: 300, value: value(), newest, among };
    let votes = PostKinds { likes: 300, length: length(302), kinds: vec![up] };
    let digest = Digest::from_bytes(*b"0123456789abcdef");
    query(kinds::SummaryOfKinds(post, kinds), (votes.clone(), digest));
    let (kind, among) = (kinds::PostBatchKinds { kinds, newest: 1 }, Some(vec![user]));
    let batch =
        post_batch::PostBatch { posts: vec![post], kind, user: Some(user), among, names_max: 2 };
    query(batch, vec![Some(votes), None]);
    query(kinds::Steps { post, kinds, starts: vec![time()], end: time() }, vec![300]);
    let scope = Scope::new("ann/", kinds);
    query(all::CountOfUser(user, scope), (300, true));
    query(all::StepsOfScope { scope, starts: vec![time()], end: time() }, vec![300]);
    query(scope, Total { posts: 1, kinds: [("vote:up".into(), 300)].into() });
    let minus = Kinds::new("vote:down").ok();
    let times = Some(time()..=time());
    let by_score = ScoreRanking { scope, minus, times, after: Some(("p", -301)), limit: 2 };
    let scored = vec![Scored { post: "post".into(), likes: 300, score: -302 }];
    query(PastRanking(by_score.clone()), scored.clone());
    query(by_score, scored);
    let listed = Listed { post: "p".into(), user: "al".into(), kind: "vote:up".into(), at };
    for order in [Order::Newest, Order::Oldest, Order::ById] {
        let page =
            page::PageRequest { order, times: None..=at, after: Some(listed.clone()), limit: 2 };
        query(kinds::PageOfPost { post, kinds, page: page.clone() }, vec![listed.clone()].into());
        query(all::PageOfScope { scope, user: Some(user), page }, vec![listed.clone()].into());
    }
    let page = kinds::ReactionsPage { counts: vec![("vote:up".into(), 300)], has_more: true };
    query(kinds::Reactions { post, kinds, after: Some("vote:a") }, page);
}

#[test]
fn questions_of_the_change_feed_keep_their_bytes() {
    request(NodeRequest::Changes(&[1, 2]), Some(vec![3_u8]));
}

#[test]
fn what_moving_needs_keeps_its_bytes() {
    let (shard, slots) = (Shard::from("b"), Slots::one(9));
    let map = ShardMap::default().completed(|_| 2).opened(&shard, 1);
    let (owners, obstacle) =
        (Shards::default(), Some(Obstacle::NoRoom { shard, node: "b1".into() }));
    let status = MoveStatus {
        map: map.clone(),
        owners,
        held: slots,
        dropped: 3,
        obstacle,
        ..MoveStatus::default()
    };
    request(
        NodeRequest::Census,
        Some(CensusReport { status, entries: vec![300], memory: Some((5, 7)) }),
    );
    let question = Question::read(&entries::CountAll, slots);
    check(&format!("within {}", hex::encode(&question.encode(&slots))));
    let (number, digest) = (300, Digest::from_bytes(*b"0123456789abcdef"));
    for message in [
        MoveMessage::Holding { map: map.clone(), held: Held::of_ready(slots) },
        MoveMessage::Offer {
            number,
            map: map.hash(),
            slots,
            digests: vec![digest],
            floors: digest,
        },
        MoveMessage::Equal { number, slots, floors: true },
        MoveMessage::Delivered { number, map: 7, served: slots },
        MoveMessage::Confirm { number },
        MoveMessage::Refusal { number },
    ] {
        // The golden file has the earlier name of this message.
        let name = message.name().replace("Delivered", "Covered");
        check(&format!(
            "moving-{name} {}",
            hex::encode(&Message::Moving(Box::new(message)).encode())
        ));
    }
}

#[test]
fn an_inventory_keeps_its_bytes() {
    let footprint = Footprint {
        slots: vec![SlotFootprint { likes: 300, bytes: 5 }],
        users: vec![SampledUser { hash: 6, bytes: 40, slots: Slots::one(9) }],
        hash_max: 8,
    };
    request(NodeRequest::Inventory, Inventory { is_ready: true, memory_max: Some(7), footprint });
}

#[test]
fn writes_keep_their_bytes() {
    let Like { post, kind, user } = like();
    write("like", |it| it.push(like(), Action::Like, Some(length(2)), Some(time())));
    write("unlike", |it| it.push(like(), Action::Unlike, None, None));
    let context = TraceContext { trace: [1; 16], span: [2; 8], flags: 3 };
    let traced = Writes::one(like(), Action::Like, None).made_at(Some(time())).traced(context);
    write("traced", |it| *it = traced);
    for replaces in [Replaces::Any, Replaces::Nothing, Replaces::Earlier, Replaces::Later] {
        let condition = Condition { adds: replaces != Replaces::Any, replaces };
        write(&format!("if-{replaces:?}"), |it| it.push_if(condition, like(), time()));
    }
    for anew in [Anew::Post, Anew::User, Anew::All] {
        write(&format!("anew-{anew:?}"), |it| {
            it.push_anew(anew, like(), Action::Like, length(2), None)
        });
    }
    write("entry", |it| it.push_entry(like(), value()));
    write("post-entry", |it| it.push_entry(Floor::Post(post), length(1_000).into()));
    write("user-entry", |it| it.push_entry(Floor::User(user), length(1_000).into()));
    write("kind-Clear", |it| it.push_floor(Floor::Kind(post, kind), FloorChange::Clear, 1_000));
    for change in [FloorChange::Clear, FloorChange::Close, FloorChange::Open] {
        write(&format!("post-{change:?}"), |it| it.push_floor(Floor::Post(post), change, 1_000));
        write(&format!("user-{change:?}"), |it| it.push_floor(Floor::User(user), change, 1_000));
    }
}

#[test]
fn replies_keep_their_bytes() {
    let written = Written { value: value(), changed: true, likes: 5, ..Written::default() };
    reply("Written", Reply::Written(vec![Ok(written.clone())]));
    let switched = Written { replaced: Some("vote:up".into()), ..written };
    reply("Written-replaced", Reply::Written(vec![Ok(switched)]));
    for failure in [
        Reply::NotReady,
        Reply::Overloaded,
        Reply::Unavailable,
        Reply::Unanswerable,
        Reply::Moved,
        Reply::TooFewCopies,
    ] {
        reply(&format!("{failure:?}"), failure);
    }
    // Every refusal, found by its number. Only those with fields read the other two bytes.
    let refusals = (0..).map_while(|number| postcard::from_bytes::<Refusal>(&[number, 9, 7]).ok());
    let mut count = 0;
    for refusal in refusals {
        reply(&format!("refused-{refusal:?}").replace(' ', ""), Reply::Written(vec![Err(refusal)]));
        count += 1;
    }
    assert_eq!(count, GOLDEN.matches("reply-refused-").count());
}
