//! Nodes of different releases ask each other, so the bytes between shards never change. `payloads.txt` has a line for
//! each payload; lines are only added. Release 0.2.0 wrote those above the empty line.

use likewise_state::digest::Digest;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Kinds, Like};
use likewise_state::kinds::{KindLikes, PostKinds};
use likewise_state::length::{Action, CausalLength};
use likewise_state::listing::Combination;
use likewise_state::page::{self, Listed, Order};
use likewise_state::scope::{Scope, Total};
use likewise_state::slot::Slots;
use likewise_state::state::Totals;
use likewise_state::top::Ranking;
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
use crate::shards::query::by_time::{Page, Ranks};
use crate::shards::query::census::{Census, Report};
use crate::shards::query::entries::Wanted;
use crate::shards::query::streams::Position;
use crate::shards::query::{
    TABLE, Tagged, all, by_time, changes, entries, feed, kinds, posts, scans, streams, until, users,
};

const GOLDEN: &str = include_str!("../../../tests/it/golden/payloads.txt");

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

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn check(line: &str) {
    assert!(
        GOLDEN.lines().any(|golden| golden == line),
        "changed, or new and to be added:\n{line}"
    );
}

fn query<Q: Tagged>(query: Q, answer: Q::Answer) {
    let reply = Reply::Read(postcard::to_allocvec(&answer).unwrap()).encode();
    check(&format!(
        "query-{} {} {}",
        Q::TAG,
        hex(&Question::read(&query, Slots::ALL).bytes),
        hex(&reply)
    ));
}

fn write(name: &str, push: impl FnOnce(&mut Writes)) {
    let mut writes = Writes::default();
    push(&mut writes);
    let bytes = Question::write(&writes, Slots::ALL).bytes;
    check(&format!("write-{name} {}", hex(&bytes)));
    assert_eq!(Received::decode(&bytes), Ok(Received::Write(writes)));
}

fn reply(name: &str, reply: Reply) {
    check(&format!("reply-{name} {}", hex(&reply.encode())));
    assert_eq!(Reply::decode(&reply.encode()), Some(reply));
}

#[test]
fn every_query_has_golden_bytes() {
    for (tag, name, _) in TABLE {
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
    query(posts::Reactions(post), vec![("heart".into(), 300)]);
    query(posts::KindsBefore(like()), Some(3));
    query(posts::Likers { post, kind, after: Some("al"), limit: 2 }, vec!["bob".into()]);
    let after = Some((at, "al"));
    query(posts::NewestLikers { post, kind, after, limit: 2 }, vec![("bob".into(), at)]);
    let history = posts::History { post, kind, since: time(), step: 60, steps: 2 };
    query(history, vec![0, 300]);
    query(until::Until { query: history, now: 1_772_353_000 }, vec![0, 300]);
    query(by_time::CountBetween { post, kind, times: None..=at }, 300);
    query(by_time::RankOf(like()), Some(([1, 300], at)));
    for page in [
        Page::First(None..=at, Ranks::Between(1, -2)),
        Page::First(None..=at, Ranks::Limit { offset: 1, count: 2 }),
        Page::After { user: ("al", at), last: ("cid", None) },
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
    let at = Some(time());
    let among = Some((2, vec!["bob".into()]));
    let items = vec![feed::FeedItem { likes: 300, length: Some(length(3)), among }];
    let among = Some(vec![user]);
    query(feed::Feed { posts: vec![post], kind, user: Some(user), among, names_max: 2 }, items);
    query(users::AreLiked { posts: vec![post], kind, users: vec![user], is_all: true }, vec![true]);
    query(all::LikesOfUser { user, kind }, (300, true));
    query(all::LikedPosts { user, kind, after: Some((at, "p")), limit: 2 }, vec![("q".into(), at)]);
    let top = all::Top { kind, since: at, prefix: "p", limit: 2 };
    query(top, vec![("post".into(), 300)]);
    query(until::Until { query: top, now: 1_772_353_000 }, vec![("post".into(), 300)]);
    for combination in [Combination::Intersection, Combination::Union, Combination::Difference] {
        let scan = scans::ScanLikers { posts: vec![post], kind, combination, cursor: 0, limit: 3 };
        query(scan, Some((vec!["bob".into()], 300)));
    }
    query(scans::ScanPosts { cursor: 0, limit: 2 }, Some((vec!["post".into()], 300)));
    query(scans::LikedPostsTotal, 300);
    query(entries::CountAll, Totals { posts: 1, likes: 300, users: 2 });
    let position = postcard::from_bytes(&[4, 5, 1, 6]).unwrap();
    assert_eq!(format!("{position:?}"), "Position { slot: 4, post: 5, after: Some(6) }");
    for wanted in [Wanted::Everything, Wanted::Floors, Wanted::Exported] {
        let page = entries::EntriesPage { delta: vec![2], next: Some(position), instance: 8 };
        query(entries::Entries { wanted, position, instance: 7 }, page);
    }
    let counts = [(("post".into(), "heart".into()), (300, Some(length(3))))].into();
    for after in [Position::Now, Position::Log { log: 7, offset: 300 }, Position::Counts(counts)] {
        let round =
            streams::Round { text: ":\n".into(), position: after.clone(), is_leaving: true };
        let posts = vec![post];
        let next =
            streams::NextRound { posts, kind: Some(kind), user: Some(user), is_first: true, after };
        query(next, Some(round));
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
    let (kind, among) = (kinds::FeedKinds { kinds, newest: 1 }, Some(vec![user]));
    let feed = feed::Feed { posts: vec![post], kind, user: Some(user), among, names_max: 2 };
    query(feed, vec![Some(votes), None]);
    query(kinds::Steps { post, kinds, starts: vec![time()], end: time() }, vec![300]);
    let scope = Scope::new("ann/", kinds);
    query(kinds::CountOfUser(user, scope), (300, true));
    query(scope, Total { posts: 1, kinds: [("vote:up".into(), 300)].into() });
    let ranking =
        Ranking { scope, times: Some(time()..=time()), after: Some(("p", 301)), limit: 2 };
    query(ranking, vec![("post".into(), 300)]);
    let listed = Listed { post: "p".into(), user: "al".into(), kind: "vote:up".into(), at };
    for order in [Order::Newest, Order::Oldest, Order::ById] {
        let page = page::Page { order, times: None..=at, after: Some(listed.clone()), limit: 2 };
        query(kinds::PageOfPost { post, kinds, page: page.clone() }, vec![listed.clone()]);
        query(kinds::PageOfScope { scope, user: Some(user), page }, vec![listed.clone()]);
    }
    // Release 0.2.0 does not know this tag.
    query(posts::Count { post, kind: Kind::new("👍").unwrap() }, 300);
}

#[test]
fn questions_of_the_change_feed_keep_their_bytes() {
    query(changes::Changes(&[1, 2]), Some(vec![3]));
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
    query(Census, Some(Report { status, entries: vec![300], memory: Some((5, 7)) }));
    let question = Question::read(&entries::CountAll, slots);
    check(&format!("within {}", hex(&question.encode(&slots))));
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
        MoveMessage::Covered { number, map: 7, served: slots },
        MoveMessage::Confirm { number },
        MoveMessage::Refusal { number },
    ] {
        let name = message.name();
        check(&format!("moving-{name} {}", hex(&Message::Moving(Box::new(message)).encode())));
    }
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
    let written = Written { value: value(), changed: true, is_new: false, likes: 5 };
    reply("Written", Reply::Written(vec![Ok(written)]));
    for failure in
        [Reply::NotReady, Reply::Overloaded, Reply::Unavailable, Reply::Unanswerable, Reply::Moved]
    {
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
