//! Shards: each holds its own posts, any node takes any request, and the floors of users are everywhere.

use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::member::NodeId;
use likewise_replica::cluster::shard::{Shard, Shards};
use likewise_replica::input::Input;
use likewise_replica::limits::{Bounds, FORWARDED_WRITE_TIMEOUT, NOT_READY_TIME};
use likewise_replica::request::answer::{Answer, Lookup};
use likewise_replica::request::error::RequestError::{self, *};
use likewise_replica::request::write::{Refusal, Writes, Written};
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::{Tagged, decode_answer};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::page::{Listed, Order, PageRequest};
use likewise_state::query::kinds::PageOfPost;
use likewise_state::query::post_batch::{AMONG_POSTS_MAX, PostBatch};
use likewise_state::query::posts::Count;
use likewise_state::query::{PostQuery, Query};
use likewise_state::slot::Slots;
use likewise_state::state::{Keys, State};
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};

use crate::cluster::Cluster;
use crate::deletions::change_at;

/// Nodes of each shard.
const NODES: usize = 2;

/// The name of the shard that most tests ask.
pub(crate) const OTHER: &str = "shard-1";

type Result<T> = std::result::Result<T, RequestError>;

pub(crate) fn shard(number: usize) -> Shard {
    format!("shard-{number}").into()
}

pub(crate) struct Sharded {
    pub(crate) cluster: Cluster,
    shards: Shards,
}

impl Sharded {
    /// Connected nodes: the first two are of shard 0, the next two of shard 1, and so on.
    pub(crate) fn new(count: usize, bounds: Bounds) -> Self {
        let names = (0..count).map(|number| format!("shard-{number}"));
        let shards = Shards::new(names).unwrap();
        let mut cluster = Cluster::with_bounds(count * NODES, bounds);
        for node in 0..count * NODES {
            cluster.nodes[node].shard = shard(node / NODES);
            cluster.start_in_shard(node, Some(shards.clone()));
        }
        cluster.form();
        Self { cluster, shards }
    }

    /// Two shards. The nodes of the second one are not ready, and have links only to node 0.
    fn starting() -> Self {
        let mut world = Self::new(2, Bounds::default());
        for node in [2, 3] {
            world.wipe(node);
            world.cluster.connect(node, 0);
        }
        world
    }

    /// Restarts a node without data and without links.
    fn wipe(&mut self, number: usize) {
        self.cluster.disconnect_from(number, 0..self.cluster.nodes.len());
        self.cluster.nodes[number].state = Arc::new(State::new(Keys::for_tests()));
        self.cluster.nodes[number].placement = None;
        self.cluster.start_in_shard(number, Some(self.shards.clone()));
    }

    /// A post of a shard.
    pub(crate) fn post_of(&self, number: usize) -> String {
        let state = &self.cluster.nodes[0].state;
        let holder = |post: &String| self.shards.owner(state.slot(PostId::new(post).unwrap()));
        (0..)
            .map(|number| format!("post-{number}"))
            .find(|post| *holder(post) == shard(number))
            .unwrap()
    }

    fn ask(&mut self, node: usize, shard: &Shard, query: &impl Tagged) -> u64 {
        let question = Question::read(query, self.shards.slots(shard));
        self.cluster.request(node, |request| Input::Ask { request, question })
    }

    pub(crate) fn like(&mut self, node: usize, post: &str, user: &str) -> Result<Written> {
        let like = Like::new(post, "like", user).unwrap();
        Ok(self.cluster.commit(node, Writes::one(like, Action::Like, None))?.remove(0)?)
    }

    fn change(&mut self, node: usize, user: &str, change: FloorChange) -> Result<Written> {
        let writes = change_at(Floor::User(UserId::new(user).unwrap()), change, 1_000);
        Ok(self.cluster.commit(node, writes)?.remove(0)?)
    }

    fn count(&mut self, node: usize, post: &str) -> Result<u64> {
        let query = Count { post: PostId::new(post).unwrap(), kind: Kind::LIKE };
        self.read(node, &query)
    }

    fn read<Q: PostQuery + Tagged>(&mut self, node: usize, query: &Q) -> Result<Q::Answer> {
        let shard = self.shards.owner(self.cluster.nodes[0].state.slot(query.post())).clone();
        if shard == self.cluster.nodes[node].shard {
            return Ok(query.answer(&self.cluster.nodes[node].state));
        }
        let request = self.ask(node, &shard, query);
        let Answer::Query(answer) = self.cluster.answer(node, request) else { panic!("no query") };
        let Lookup::Answered(read) = answer? else { panic!("the slot has moved here") };
        Ok(decode_answer(&read.answer).unwrap())
    }

    /// Stops the disk of a node that node 0 asks, and sends it a like with `seen`, which may be done twice, and one
    /// without.
    fn ask_hanging_disk(&mut self, asked: usize, post: &str) -> [u64; 2] {
        self.cluster.nodes[asked].disk_is_paused = true;
        [("bob", Some(CausalLength::UNTOUCHED)), ("cid", None)].map(|(user, seen)| {
            let like = Like::new(post, "like", user).unwrap();
            self.cluster.write_all(0, Writes::one(like, Action::Like, seen))
        })
    }

    /// The node that `node` asks for a shard, and the other one there.
    pub(crate) fn asked(&self, node: usize, number: usize) -> [usize; 2] {
        let slot = self.shards.slots(&shard(number)).iter().next().unwrap();
        let asked = self.cluster.nodes[node].replica.asked_node(slot).unwrap().0 as usize;
        [asked, asked ^ 1]
    }
}

#[test]
fn any_node_takes_any_write_and_only_the_shard_of_the_post_keeps_it() {
    let mut world = Sharded::new(3, Bounds::default());
    for (node, shard) in (0..6).flat_map(|node| (0..3).map(move |shard| (node, shard))) {
        let post = world.post_of(shard);
        let written = world.like(node, &post, &format!("user-{node}")).unwrap();
        assert_eq!((written.likes, written.is_new), (node as u64 + 1, true));
        world.cluster.run_for(Duration::from_millis(50));
        assert_eq!(world.count(5 - node, &post), Ok(node as u64 + 1));
    }
    for node in &world.cluster.nodes {
        assert_eq!(node.likes(), 6, "of its own shard");
    }
    assert!(world.cluster.closed.is_empty(), "{:?}", world.cluster.closed);
}

#[test]
fn one_request_can_write_to_all_shards_and_its_outcomes_are_in_order() {
    let mut world = Sharded::new(3, Bounds::default());
    let posts = [0, 2, 1, 0, 1].map(|shard| world.post_of(shard));
    let mut writes = Writes::default();
    for (number, post) in posts.iter().enumerate() {
        let user = format!("user-{number}");
        let seen = CausalLength::new(2 * number as u64);
        writes.push(Like::new(post, "like", &user).unwrap(), Action::Like, seen, None);
    }
    let outcomes = world.cluster.commit(4, writes).unwrap();
    let lengths = outcomes.iter().map(|outcome| outcome.as_ref().unwrap().value.length().value());
    assert_eq!(lengths.collect::<Vec<_>>(), [1, 3, 5, 7, 9]);
}

#[test]
fn a_long_list_comes_from_another_thread() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    for user in 0..1_001 {
        let (user, state) = (format!("user-{user}"), &world.cluster.nodes);
        let like = Like::new(&post, "like", &user).unwrap();
        state[2..].iter().for_each(|node| {
            let _ = node.state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
        });
    }
    let id = PostId::new(&post).unwrap();
    let after = Some(Listed { user: "user-1".to_owned(), ..Listed::default() });
    let page = PageRequest { after, ..PageRequest::first(Order::ById, 2) };
    let likes = world.read(0, &PageOfPost { post: id, kinds: Kind::LIKE.into(), page }).unwrap();
    assert_eq!(Vec::from_iter(likes.likes().map(|like| like.user)), ["user-10", "user-100"]);
}

#[test]
fn when_a_link_breaks_only_what_may_be_done_twice_goes_to_another_node() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    world.like(0, &post, "ann").unwrap();
    let [asked, other] = world.asked(0, 1);
    let [with, without] = world.ask_hanging_disk(asked, &post);
    world.cluster.run_for(Duration::from_millis(5));
    world.cluster.disconnect(0, asked);
    assert_eq!(world.cluster.answer(0, without), Answer::Write(Err(OutcomeUnknown(OTHER.into()))));
    let Answer::Write(Ok(mut done)) = world.cluster.answer(0, with) else { panic!("not written") };
    assert!(done.outcomes.remove(0).unwrap().was_resent);
    assert_eq!(world.asked(0, 1)[0], other);
    world.cluster.disconnect(0, other);
    assert_eq!(world.like(0, &post, "dan"), Err(ShardUnreachable(OTHER.into())));
    assert_eq!(world.count(0, &post), Err(ShardUnreachable(OTHER.into())));
    let own = world.post_of(0);
    world.like(0, &own, "dan").unwrap();
    let status = world.cluster.nodes[0].replica.other_shards()[&shard(1)];
    assert!(!status.is_reachable && status.answer_time > Duration::ZERO, "{status:?}");
    assert_eq!((status.waiting, status.answered), (0, 2));
    assert_eq!((status.unreachable, status.overloaded, status.outcome_unknown), (2, 0, 1));
}

#[test]
fn if_a_disk_hangs_writes_go_to_another_node() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    world.like(0, &post, "ann").unwrap();
    world.cluster.run_for(Duration::from_secs(1));
    let [asked, other] = world.asked(0, 1);
    let [with, without] = world.ask_hanging_disk(asked, &post);
    world.cluster.run_for(FORWARDED_WRITE_TIMEOUT / 2);
    assert_eq!(world.count(0, &post), Ok(3), "reads don't wait for the disk");
    assert_eq!(world.cluster.answer(0, without), Answer::Write(Err(OutcomeUnknown(OTHER.into()))));
    assert!(
        matches!(world.cluster.answer(0, with), Answer::Write(Ok(done)) if done.outcomes[0].is_ok())
    );
    assert_eq!(world.asked(0, 1)[0], other);
    world.like(0, &post, "dan").unwrap();
    // The late replies of the first node are not an error.
    world.cluster.resume_disk(asked);
    world.cluster.run_for(Duration::from_secs(1));
    assert!(world.cluster.closed.is_empty(), "{:?}", world.cluster.closed);
    assert_eq!(world.count(0, &post), Ok(4));
}

#[test]
fn a_shard_that_can_not_write_answers_reads() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    world.like(0, &post, "ann").unwrap();
    world.cluster.run_for(Duration::from_secs(1));
    let [asked, other] = world.asked(0, 1);
    world.cluster.handle(asked, Input::JournalFailed);
    // The first node may have done it.
    assert_eq!(world.like(0, &post, "bob"), Err(OutcomeUnknown(OTHER.into())));
    world.like(0, &post, "bob").unwrap();
    assert_eq!(world.asked(0, 1)[0], other);
    world.cluster.run_for(Duration::from_secs(1));
    world.cluster.handle(other, Input::JournalFailed);
    for user in ["cid", "dan", "eve"] {
        let writes = Writes::one(
            Like::new(&post, "like", user).unwrap(),
            Action::Like,
            Some(CausalLength::UNTOUCHED),
        );
        assert_eq!(world.cluster.commit(0, writes), Err(ShardReadOnly(OTHER.into())));
        assert!(world.count(0, &post).is_ok());
    }
    // The first like of bob and the like of cid had reached a node. The last two likes were never sent.
    let status = world.cluster.nodes[0].replica.other_shards()[&shard(1)];
    assert_eq!((status.outcome_unknown, status.read_only, status.unreachable), (2, 2, 0));
}

/// A query that only a later release knows.
#[derive(Serialize, Deserialize)]
struct Later;

impl Tagged for Later {
    const TAG: u8 = u8::MAX;

    fn answer_encoded(_: &[u8], _: &State, _: &Slots) {}
}

impl Query for Later {
    type Answer = ();

    fn answer(&self, _: &State) {}
}

/// During an update, only some nodes of a shard know a new query. Here, one node has an answer that is too long instead.
#[test]
fn another_node_of_the_shard_answers_what_the_chosen_node_cannot() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    world.like(0, &post, "ann").unwrap();
    world.cluster.run_for(Duration::from_secs(3));
    let [chosen, _] = world.asked(0, 1);
    let users: Vec<String> = (0..10).map(|user| format!("{user:0>500}")).collect();
    for user in &users {
        let like = Like::new(&post, "like", user).unwrap();
        let value = Value::new(CausalLength::LIKED_ONCE, None);
        world.cluster.nodes[chosen].state.raise(like, |_| Some(value));
    }
    let posts = vec![PostId::new(&post).unwrap(); 1_000];
    let among = users.iter().map(|user| UserId::new(user).unwrap()).collect();
    let batch =
        PostBatch { posts, kind: Kind::LIKE, user: None, among: Some(among), names_max: 10 };

    let request = world.ask(0, &shard(1), &batch);
    let answer = world.cluster.answer(0, request);
    assert!(matches!(answer, Answer::Query(Ok(Lookup::Answered(_)))), "{answer:?}");
    assert_eq!(world.asked(0, 1)[0], chosen, "all other questions keep their way");
    assert_eq!(world.count(0, &post), Ok(11));
}

#[test]
fn a_question_without_an_answer_fails_alone() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    let unknown = world.ask(0, &shard(1), &Later);
    assert_eq!(world.cluster.answer(0, unknown), Answer::Query(Err(Unanswerable(OTHER.into()))));

    // The names of these users fill more than a frame.
    let users: Vec<String> = (0..10).map(|user| format!("{user:0>500}")).collect();
    for user in &users {
        world.like(0, &post, user).unwrap();
    }
    let posts = vec![PostId::new(&post).unwrap(); 1_000];
    let among = users.iter().map(|user| UserId::new(user).unwrap()).collect();
    let mut batch =
        PostBatch { posts, kind: Kind::LIKE, user: None, among: Some(among), names_max: 10 };
    let too_long = world.ask(0, &shard(1), &batch);
    assert_eq!(world.cluster.answer(0, too_long), Answer::Query(Err(Unanswerable(OTHER.into()))));
    batch.posts.truncate(AMONG_POSTS_MAX);
    let longest = world.ask(0, &shard(1), &batch);
    assert!(matches!(world.cluster.answer(0, longest), Answer::Query(Ok(_))));
    let status = world.cluster.nodes[0].replica.other_shards()[&shard(1)];
    assert_eq!((status.unanswerable, status.unreachable), (2, 0));
    assert!(world.cluster.closed.is_empty(), "{:?}", world.cluster.closed);
}

#[test]
fn a_node_that_leaves_takes_no_more_questions() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    world.like(0, &post, "ann").unwrap();
    let [asked, other] = world.asked(0, 1);
    world.cluster.handle(asked, Input::Leaving);
    // Without `seen`, which is safe because nothing was done.
    world.like(0, &post, "bob").unwrap();
    assert_eq!(world.asked(0, 1)[0], other);
    world.cluster.handle(other, Input::Leaving);
    assert_eq!(world.like(0, &post, "cid"), Err(ShardUnreachable(OTHER.into())));
    assert!(!world.cluster.nodes[0].replica.other_shards()[&shard(1)].is_reachable);
}

#[test]
fn too_many_questions_are_refused_and_the_others_answered() {
    let bounds = Bounds { forwarded: 3, ..Bounds::default() };
    let mut world = Sharded::new(2, bounds);
    let post = world.post_of(1);
    let query = Count { post: PostId::new(&post).unwrap(), kind: Kind::LIKE };
    let requests = [0; 5].map(|_| world.ask(0, &shard(1), &query));
    let answers = requests.map(|request| world.cluster.answer(0, request));
    let refused =
        answers.iter().filter(|answer| matches!(answer, Answer::Query(Err(ShardOverloaded(_)))));
    assert_eq!(refused.count(), 2, "{answers:?}");
    assert_eq!(world.count(0, &post), Ok(0));
}

#[test]
fn a_node_catches_up_only_with_its_own_shard() {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    world.like(0, &post, "ann").unwrap();
    world.cluster.run_for(Duration::from_secs(1));
    world.wipe(3);
    world.cluster.connect_to(3, [0, 1]);
    world.cluster.run_for(Duration::from_secs(20));
    let node = &world.cluster.nodes[3].replica;
    assert!(!node.has_caught_up() && node.is_bootstrapped(NodeId(0)) == Some(false));
    world.cluster.disconnect(0, 2);
    assert_eq!(
        world.count(0, &post),
        Err(ShardUnreachable(OTHER.into())),
        "an empty node answers nothing"
    );
    world.cluster.connect(3, 2);
    world.cluster.run_until("caught up", |cluster| cluster.nodes[3].replica.has_caught_up());
    assert_eq!(world.count(0, &post), Ok(1));
}

#[test]
fn a_shard_answers_as_soon_as_one_of_its_nodes_is_ready() {
    for ready in [2, 3] {
        let mut world = Sharded::starting();
        let post = world.post_of(1);
        assert_eq!(world.like(0, &post, "ann"), Err(ShardUnreachable(OTHER.into())));
        world.cluster.run_for(NOT_READY_TIME / 10);
        world.cluster.handle(ready, Input::Alone);
        assert_eq!(world.like(0, &post, "ann").map(|written| written.is_new), Ok(true));
        assert_eq!(world.asked(0, 1)[0], ready);
    }
}

/// As in a rolling update, which stops a node as soon as the previous one is ready.
#[test]
fn a_node_takes_over_right_after_it_was_not_ready() {
    for (first, second) in [(2, 3), (3, 2)] {
        let mut world = Sharded::starting();
        let post = world.post_of(1);
        world.cluster.handle(first, Input::Alone);
        world.like(0, &post, "ann").unwrap();
        world.cluster.handle(second, Input::Alone);
        world.cluster.handle(first, Input::Leaving);
        world.like(0, &post, "bob").unwrap();
        assert_eq!(world.asked(0, 1)[0], second);
    }
}

/// New questions make the node try the shard again and again. That must not keep the old ones waiting.
#[test]
fn questions_to_a_shard_that_is_not_ready_fail_quickly_under_load() {
    let mut world = Sharded::starting();
    let post = world.post_of(1);
    let query = Count { post: PostId::new(&post).unwrap(), kind: Kind::LIKE };
    let requests = [0; 500].map(|_| {
        world.cluster.run_for(Duration::from_micros(300));
        world.ask(0, &shard(1), &query)
    });
    let unreachable = Answer::Query(Err(ShardUnreachable(OTHER.into())));
    for request in &requests[..450] {
        assert_eq!(world.cluster.nodes[0].answers.get(request), Some(&unreachable));
    }
}

#[test]
fn a_user_is_erased_in_all_shards_also_in_one_that_was_away() {
    let mut world = Sharded::new(2, Bounds::default());
    let posts = [0, 1].map(|shard| world.post_of(shard));
    for post in &posts {
        world.like(0, post, "ann").unwrap();
    }
    (0..2).for_each(|node| world.cluster.disconnect_from(node, 2..4));
    assert_eq!(world.change(0, "ann", FloorChange::Close), Err(Refusal::OutcomeUnknown.into()));
    let ann = UserId::new("ann").unwrap();
    let erased = |world: &Sharded| {
        world.cluster.nodes.iter().filter(|node| node.state.is_erased(ann)).count()
    };
    world.cluster.run_for(Duration::from_secs(10));
    assert_eq!(erased(&world), 2, "the others can't know of it");
    world.cluster.connect(1, 3);
    world.cluster.run_for(Duration::from_secs(20));
    assert_eq!(erased(&world), 4);
    assert!(world.cluster.nodes.iter().all(|node| node.likes() == 0));
    world.cluster.connect(0, 2);
    assert_eq!(world.like(0, &posts[1], "ann"), Err(Refusal::UserErased.into()));
}

/// One shard knows longer likes of the user, so its floor is higher.
#[test]
fn a_like_right_after_a_user_was_cleared_is_kept() {
    let mut world = Sharded::new(2, Bounds::default());
    let posts = [0, 1].map(|shard| world.post_of(shard));
    let like = Like::new(&posts[1], "like", "ann").unwrap();
    let mut writes = Writes::default();
    writes.push(like, Action::Like, CausalLength::new(900), None);
    writes.push(like, Action::Like, CausalLength::new(1_800), None);
    assert!(world.cluster.commit(0, writes).unwrap().iter().all(|outcome| outcome.is_ok()));
    assert_eq!(world.change(0, "ann", FloorChange::Clear).unwrap().likes, 1);
    world.like(0, &posts[0], "ann").unwrap();
    world.cluster.run_for(Duration::from_secs(10));
    assert_eq!((world.count(0, &posts[0]), world.count(0, &posts[1])), (Ok(1), Ok(0)));
}

#[test]
fn a_client_merges_its_own_part_and_a_missing_shard_fails_only_the_other() {
    let mut world = Sharded::starting();
    let mut writes = Writes::default();
    for post in [1, 0].map(|shard| world.post_of(shard)) {
        writes.push(Like::new(&post, "like", "ann").unwrap(), Action::Like, None, None);
    }
    let merged = world.cluster.nodes[0].replica.shared_batch().unwrap().merge(&writes).unwrap();
    assert_eq!(world.cluster.nodes[0].likes(), 1);
    let request = world.cluster.request(0, |request| Input::Merged { request, merged });
    let Answer::Write(Ok(done)) = world.cluster.answer(0, request) else {
        panic!("both have failed")
    };
    assert!(matches!(done.outcomes[..], [Err(Refusal::ShardUnreachable), Ok(_)]), "{done:?}");
}
