//! The single writes of one turn travel to another shard together, and each client gets the outcome of its own write.

use likewise_replica::limits::{BUNDLED_WRITES_MAX, Bounds};
use likewise_replica::request::error::RequestError::{OutcomeUnknown, ShardOverloaded};
use likewise_replica::request::write::{Refusal, Written};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::PostId;
use likewise_state::value::Time;

use super::cluster::Cluster;
use super::deletions::change_at;
use super::shards::{OTHER, Sharded, shard};
use super::*;

fn like(post: &str, kind: &str, user: &str, seen: Option<CausalLength>) -> Writes {
    Writes::one(Like::new(post, kind, user).unwrap(), Action::Like, seen)
}

/// Two shards, and a post of the second one. Node 0 has already chosen the node that it asks there.
fn two_shards() -> (Sharded, String) {
    let mut world = Sharded::new(2, Bounds::default());
    let post = world.post_of(1);
    world.like(0, &post, "first").unwrap();
    (world, post)
}

fn open_questions(cluster: &Cluster) -> usize {
    cluster.nodes[0].replica.backlog().forwarded[0]
}

/// The outcomes of some requests of one write each.
fn outcomes(cluster: &mut Cluster, node: usize, requests: Vec<u64>) -> Vec<Outcome> {
    let outcome = |request| match cluster.answer(node, request) {
        Answer::Write(Ok(mut durable)) if durable.outcomes.len() == 1 => durable.outcomes.remove(0),
        other => panic!("request {request} has the answer {other:?}"),
    };
    requests.into_iter().map(outcome).collect()
}

fn written(cluster: &mut Cluster, requests: Vec<u64>) -> Vec<Written> {
    outcomes(cluster, 0, requests).into_iter().map(Result::unwrap).collect()
}

#[test]
fn clicks_of_one_turn_share_questions_and_keep_their_own_outcomes() {
    let (mut world, post) = two_shards();
    let clicks = BUNDLED_WRITES_MAX as u64 + 2;
    let likes = (0..clicks).map(|user| like(&post, "like", &user.to_string(), None));
    let requests = world.cluster.write_in_one_turn(0, likes);
    assert_eq!(open_questions(&world.cluster), 2);
    let counts = written(&mut world.cluster, requests).into_iter().map(|written| written.likes);
    assert_eq!(Vec::from_iter(counts), Vec::from_iter(2..clicks + 2));
    let status = world.cluster.nodes[0].replica.other_shards()[&shard(1)];
    assert_eq!((status.waiting, status.answered), (0, clicks + 1));
}

#[test]
fn each_click_keeps_its_time_and_a_vote_names_the_choice_that_it_has_replaced() {
    let (mut world, post) = two_shards();
    let times = [100, 100, 101].map(Time::new);
    let users = ["ann", "bob", "cid"].into_iter().zip(times);
    let likes = users.map(|(user, now)| like(&post, "like", user, None).made_at(now));
    let votes = ["vote:up", "vote:down"].map(|kind| like(&post, kind, "ann", None));
    let requests = world.cluster.write_in_one_turn(0, likes.chain(votes));
    let written = written(&mut world.cluster, requests);
    assert_eq!([0, 1, 2].map(|number| written[number].value.at()), times);
    assert_eq!(written[4].replaced.as_deref(), Some("vote:up"));
}

#[test]
fn no_write_overtakes_a_bundle() {
    let (mut world, post) = two_shards();
    let floor = Floor::Post(PostId::new(&post).unwrap());
    let mut unlike_and_like = Writes::default();
    for action in [Action::Unlike, Action::Like] {
        unlike_and_like.push(Like::new(&post, "like", "ann").unwrap(), action, None, None);
    }
    let requests =
        world.cluster.write_in_one_turn(0, [like(&post, "like", "ann", None), unlike_and_like]);
    assert!(written(&mut world.cluster, requests[..1].to_vec())[0].is_new);

    let deletion = change_at(floor, FloorChange::Close, 1_000);
    let writes = [like(&post, "like", "bob", None), deletion, like(&post, "like", "cid", None)];
    let requests = world.cluster.write_in_one_turn(0, writes);
    let refusals = outcomes(&mut world.cluster, 0, requests).into_iter().map(Result::err);
    assert_eq!(Vec::from_iter(refusals), [None, None, Some(Refusal::PostDeleted)]);
}

#[test]
fn a_bundle_is_refused_unless_each_of_its_clicks_has_room() {
    let mut world = Sharded::new(2, Bounds { forwarded: 2, ..Bounds::default() });
    let post = world.post_of(1);
    world.like(0, &post, "first").unwrap();
    let likes = ["ann", "bob", "cid"].map(|user| like(&post, "like", user, None));
    for request in world.cluster.write_in_one_turn(0, likes) {
        let refusal = Answer::Write(Err(ShardOverloaded(OTHER.into())));
        assert_eq!(world.cluster.answer(0, request), refusal);
    }
}

#[test]
fn after_a_lost_link_only_the_clicks_with_seen_are_sent_again() {
    let (mut world, post) = two_shards();
    let [asked, _] = world.asked(0, 1);
    world.cluster.nodes[asked].disk_is_paused = true;
    let seen = Some(CausalLength::UNTOUCHED);
    let clicks = [("ann", None), ("bob", None), ("cid", seen), ("dan", seen)];
    let likes = clicks.map(|(user, seen)| like(&post, "like", user, seen));
    let mut plain = world.cluster.write_in_one_turn(0, likes);
    let with_seen = plain.split_off(2);
    world.cluster.run_for(Duration::from_millis(5));
    world.cluster.disconnect(0, asked);
    for request in plain {
        assert_eq!(
            world.cluster.answer(0, request),
            Answer::Write(Err(OutcomeUnknown(OTHER.into())))
        );
    }
    assert!(written(&mut world.cluster, with_seen).iter().all(|written| written.value.liked()));
    assert_eq!(world.cluster.nodes[0].replica.other_shards()[&shard(1)].outcome_unknown, 2);
}
