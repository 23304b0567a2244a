//! Quorum requests: consistency, cost, write pauses, and requests without a majority.

mod identities;
mod choices;

use likewise_replica::cluster::voters::Voters;
use likewise_replica::limits::{
    Bounds, COPIES_TIMEOUT, OPERATIONS_CHECK_INTERVAL, SPARE_VOTER_DELAY,
};
use likewise_replica::message::Message;
use likewise_replica::message::voter::{RoundId, VoterRequest};
use likewise_replica::request::majority::{Consistency, Level, Operation, PostKey, ReplyStatus};
use likewise_state::delta::Delta;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, PostId};

use super::cluster::Cluster;
use super::copies::{in_zone, start};
use super::deletions::change;
use super::*;

const LINEARIZABLE: Level = Level::Linearizable;

pub(crate) fn set(user: &str, action: Action, seen: Option<u64>) -> Writes {
    let seen = seen.and_then(CausalLength::new);
    by_majority(LINEARIZABLE, Writes::one(like(user), action, seen))
}

pub(crate) fn by_majority(level: Level, writes: Writes) -> Writes {
    writes.with_consistency(Consistency::Majority(level, Duration::from_secs(2)))
}

impl Cluster {
    /// Does one write, and returns the version.
    pub(crate) fn agree(&mut self, node: usize, write: Writes) -> Result<u64, RequestError> {
        Ok(self.commit(node, write)?.remove(0)?.value.length().value())
    }
}

pub(crate) fn count() -> Operation {
    Operation::count(PostId::new("post").unwrap(), Kind::LIKE, None)
}

fn list() -> Operation {
    Operation::list(PostId::new("post").unwrap(), Kind::LIKE, None)
}

fn users(cluster: &mut Cluster, node: usize) -> Vec<String> {
    let listing = cluster.execute(node, list()).unwrap().listing.unwrap();
    cluster.nodes[node].state.page(&listing, None, 100)
}

#[test]
fn every_node_reads_writes_that_were_confirmed_at_another_node() {
    // Nodes 3 and 4 are not voters.
    let mut cluster = Cluster::voting(5, 3);
    for (number, node) in [0, 3, 1, 4, 2].into_iter().enumerate() {
        let user = format!("user-{number}");
        assert_eq!(cluster.agree(node, set(&user, Action::Like, Some(0))), Ok(1));
        for reader in [4, 0, 3] {
            let agreed = cluster.execute(reader, count()).unwrap();
            assert_eq!(agreed.likes, number as u64 + 1, "node {reader} after node {node}");
        }
    }
    assert_eq!(cluster.agree(1, set("user-0", Action::Unlike, None)), Ok(2));
    for node in 0..5 {
        assert_eq!(users(&mut cluster, node), ["user-1", "user-2", "user-3", "user-4"]);
        for level in [LINEARIZABLE, Level::Quorum] {
            let operation = Operation::length(level, like("user-0"));
            assert_eq!(cluster.execute(node, operation).unwrap().length.value(), 2);
        }
    }
}

#[test]
fn an_uncontended_count_takes_one_round_trip_and_constant_bytes() {
    let mut cluster = Cluster::voting(4, 3);
    for user in 0..500 {
        cluster.write(0, like(&format!("user-{user}")), Action::Like);
    }
    cluster.run_until_equal();
    for node in [0, 3] {
        let (began, before) =
            (cluster.now, cluster.nodes[node].replica.quorum_status().unwrap().metrics);
        assert_eq!(cluster.execute(node, count()).unwrap().likes, 500);
        let after = cluster.nodes[node].replica.quorum_status().unwrap().metrics;
        assert_eq!(cluster.now - began, Duration::from_micros(600), "one round trip takes 600 µs");
        assert_eq!(after.rounds[0] - before.rounds[0], 1);
        assert!(after.bytes_sent - before.bytes_sent < 200, "{after:?}");
    }
    // A write takes one round trip with `seen`, and two without.
    for (seen, round_trips) in [(Some(0), 1), (None, 2)] {
        let began = cluster.now;
        let user = format!("new-{round_trips}");
        cluster.agree(3, set(&user, Action::Like, seen)).unwrap();
        assert_eq!(cluster.now - began, Duration::from_micros(600) * round_trips);
        cluster.run_until_equal();
    }
}

#[test]
fn a_quorum_read_asks_the_quickest_majority_and_waits_only_once_for_a_lost_voter() {
    let mut cluster = Cluster::voting(3, 3);
    let read = |cluster: &mut Cluster| {
        let sent = |it: &Cluster| it.nodes[0].replica.quorum_status().unwrap().metrics.bytes_sent;
        let (began, before) = (cluster.now, sent(cluster));
        cluster.execute(0, Operation::length(Level::Quorum, like("ann"))).unwrap();
        (cluster.now - began, sent(cluster) - before)
    };
    let (_, bytes_to_both) = read(&mut cluster);
    let round_trip = Duration::from_micros(600);
    assert_eq!(read(&mut cluster), (round_trip, bytes_to_both / 2));
    // Voter 2 has replied first.
    cluster.disconnect(0, 2);
    let (took, _) = read(&mut cluster);
    let latest = SPARE_VOTER_DELAY + OPERATIONS_CHECK_INTERVAL + round_trip;
    assert!((SPARE_VOTER_DELAY..=latest).contains(&took), "{took:?}");
    assert_eq!(read(&mut cluster).0, round_trip);
}

#[test]
fn a_request_without_a_majority_names_the_unreachable_voters() {
    let mut cluster = Cluster::voting(4, 3);
    cluster.disconnect_from(3, [1, 2]);
    let began = cluster.now;
    let read = cluster.execute(3, count()).unwrap_err();
    let write = cluster.agree(3, set("ann", Action::Like, Some(0))).unwrap_err();
    for (error, may_take_effect) in [(read, false), (write, true)] {
        let RequestError::NoMajority(missing) = error else { panic!("{error}") };
        assert_eq!((missing.majority, missing.is_contended), (2, false));
        assert_eq!(missing.may_take_effect, may_take_effect);
        let statuses: Vec<ReplyStatus> = missing.voters.iter().map(|(_, status)| *status).collect();
        assert_eq!(
            statuses,
            [ReplyStatus::Replied, ReplyStatus::Unreachable, ReplyStatus::Unreachable]
        );
    }
    assert_eq!(
        cluster.now - began,
        Duration::from_secs(4),
        "both requests must time out after 2 s"
    );
    // The other voters have a majority, and receive the write after the links are back.
    assert!(cluster.execute(1, count()).is_ok());
    cluster.connect_to(3, [1, 2]);
    cluster.run_until_equal();
    assert_eq!(cluster.execute(1, count()).unwrap().likes, 1);
}

#[test]
fn a_request_completes_when_a_majority_is_reachable_again() {
    let mut cluster = Cluster::voting(4, 3);
    cluster.disconnect_from(3, [1, 2]);
    let write = cluster.write_all(3, set("ann", Action::Like, Some(0)));
    let read = cluster.submit(3, count());
    cluster.run_for(Duration::from_millis(700));
    assert!(cluster.nodes[3].answers.is_empty());
    cluster.connect(3, 2);
    assert!(matches!(cluster.answer(3, write), Answer::Write(Ok(_))));
    assert!(matches!(cluster.answer(3, read), Answer::Quorum(Ok(_))));
}

#[test]
fn a_write_waits_for_its_voters_as_long_as_its_timeout_says() {
    let clear = change(Floor::Post(like("ann").post), FloorChange::Clear);
    for writes in [set("ann", Action::Like, Some(0)), clear] {
        let mut cluster = Cluster::voting(4, 3);
        // The voters still report, but confirm nothing new.
        (1..3).for_each(|voter| cluster.nodes[voter].disk_is_paused = true);
        let patient = Consistency::Majority(LINEARIZABLE, 3 * COPIES_TIMEOUT);
        let request = cluster.write_all(3, writes.with_consistency(patient));
        cluster.run_for(COPIES_TIMEOUT * 5 / 2);
        assert!(cluster.nodes[3].answers.is_empty());
        cluster.resume_disk(1);
        let Answer::Write(Ok(durable)) = cluster.answer(3, request) else { panic!("no success") };
        assert!(durable.outcomes[0].is_ok());
    }
}

#[test]
fn a_patient_write_does_not_hold_up_the_error_of_a_plain_click() {
    let mut cluster = start(&["x", "y", "z"].map(in_zone), &["a"], Bounds::default());
    (1..3).for_each(|voter| cluster.nodes[voter].disk_is_paused = true);
    let patient = Consistency::Majority(LINEARIZABLE, 3 * COPIES_TIMEOUT);
    let request = cluster.write_all(0, set("ann", Action::Like, Some(0)).with_consistency(patient));
    let began = cluster.now;
    let plain = cluster.commit(0, Writes::one(like("bob"), Action::Like, None));
    assert_eq!(
        (plain, cluster.now - began),
        (Err(RequestError::CopiesUnconfirmed), COPIES_TIMEOUT)
    );
    cluster.resume_disk(1);
    assert!(matches!(cluster.answer(0, request), Answer::Write(Ok(_))));
}

#[test]
fn a_read_writes_a_length_back_without_waiting_for_zones() {
    let mut cluster = start(&["x", "x", "y"].map(in_zone), &["a"], Bounds::default());
    cluster.disconnect_from(2, 0..2);
    let mut only_at_one = Delta::default();
    only_at_one.push(like("ann"), CausalLength::new(1).unwrap());
    cluster.nodes[1].state.merge_delta(&only_at_one);
    let agreed = cluster.execute(0, Operation::length(Level::Quorum, like("ann"))).unwrap();
    assert_eq!((agreed.length.value(), agreed.rounds), (1, 2));
}

#[test]
fn a_write_keeps_its_target_when_the_voters_report_a_later_click() {
    let mut cluster = Cluster::voting(4, 3);
    let request = cluster.write_all(3, set("ann", Action::Like, None));
    cluster.run_until("written", |cluster| cluster.nodes[3].likes() == 1);
    // Another client has seen the like at this node, and its unlike reaches the voters first.
    let mut unlike = Delta::default();
    unlike.push(like("ann"), CausalLength::new(2).unwrap());
    (0..3).for_each(|voter| _ = cluster.nodes[voter].state.merge_delta(&unlike));
    let Answer::Write(Ok(durable)) = cluster.answer(3, request) else { panic!("no success") };
    assert_eq!(durable.outcomes[0].as_ref().unwrap().value.length().value(), 1);
    assert_eq!(cluster.execute(3, count()).unwrap().likes, 0);
}

#[test]
fn an_unlike_that_has_seen_no_like_takes_one_round_trip_and_leaves_the_like() {
    let mut cluster = Cluster::voting(4, 3);
    assert_eq!(cluster.agree(3, set("ann", Action::Like, None)), Ok(1));
    let began = cluster.now;
    assert_eq!(cluster.agree(3, set("ann", Action::Unlike, Some(0))), Ok(0));
    assert_eq!(cluster.now - began, Duration::from_micros(600));
    assert_eq!(cluster.execute(3, count()).unwrap().likes, 1);
}

#[test]
fn a_stronger_read_sees_a_plain_click_that_its_node_has_missed() {
    for level in [Level::Quorum, LINEARIZABLE] {
        let mut cluster = start(&["x", "y", "z"].map(in_zone), &["a"], Bounds::default());
        cluster.disconnect(0, 2);
        cluster.commit(0, Writes::one(like("ann"), Action::Like, None)).unwrap();
        assert_eq!(cluster.nodes[2].likes(), 0);
        assert!(cluster.execute(2, Operation::length(level, like("ann"))).unwrap().length.liked());
    }
}

#[test]
fn a_voter_reports_only_what_is_on_its_disk() {
    let mut cluster = Cluster::voting(3, 3);
    cluster.nodes[0].disk_is_paused = true;
    cluster.nodes[1].disk_is_paused = true;
    let write = cluster.write_all(2, set("ann", Action::Like, Some(0)));
    cluster.run_for(Duration::from_millis(100));
    assert!(
        cluster.nodes[2].answers.is_empty(),
        "the write is durable at only one of three voters"
    );
    assert_eq!(cluster.nodes[0].state.count(like("ann").post, Kind::LIKE), 1);
    let read = cluster.submit(2, count());
    cluster.run_for(Duration::from_millis(100));
    assert!(
        !cluster.nodes[2].answers.contains_key(&read),
        "the read returned a write that is not durable"
    );
    cluster.resume_disk(0);
    for request in [write, read] {
        cluster.run_until("answered", |cluster| cluster.nodes[2].answers.contains_key(&request));
    }
}

#[test]
fn a_list_contains_only_likes_that_a_majority_holds() {
    let mut cluster = Cluster::voting(5, 3);
    let _ = cluster.nodes[3].state.raise(like("ann"), |_| CausalLength::new(1));
    let listed = users(&mut cluster, 3);
    assert_eq!(cluster.execute(4, count()).unwrap().likes, listed.len() as u64);
    assert_eq!(users(&mut cluster, 4), listed);
}

#[test]
fn replies_that_wait_for_a_stalled_disk_are_bounded() {
    for is_stalled in [false, true] {
        let bounds = Bounds { batch_requests: 20, ..Bounds::default() };
        let mut cluster = Cluster::voting_with_bounds(3, 3, bounds);
        cluster.nodes[0].disk_is_paused = true;
        // One batch is being persisted, and the next one is filling.
        for user in ["ann", "bob", "eve"] {
            cluster.write(1, like(user), Action::Like);
            cluster.run_for(Duration::from_millis(20));
        }
        if is_stalled {
            cluster.handle(0, Input::JournalStalled);
        }
        for _ in 0..200 {
            cluster.submit(2, count());
            cluster.write_all(1, set("ann", Action::Like, Some(0)));
            cluster.run_for(Duration::from_millis(100));
        }
        let replies = cluster.nodes[0].replica.backlog().voter_replies;
        let limit = if is_stalled { 0 } else { 60 };
        assert!(replies <= limit, "{replies} replies, stalled: {is_stalled}");
        cluster.resume_disk(0);
        cluster.disconnect(1, 2);
        assert_eq!(cluster.execute(2, count()).unwrap().likes, 3, "the voter must reply again");
    }
}

#[test]
fn concurrent_reads_of_a_post_share_rounds() {
    let mut cluster = Cluster::voting(4, 3);
    let readers: Vec<u64> = (0..50).map(|_| cluster.submit(3, count())).collect();
    cluster.run_until("answered", |cluster| cluster.nodes[3].answers.len() == readers.len());
    let metrics = cluster.nodes[3].replica.quorum_status().unwrap().metrics;
    assert_eq!((metrics.rounds, metrics.reads), ([2, 0, 0, 0], 50));
}

#[test]
fn a_read_makes_differing_voters_equal_before_it_returns() {
    let mut cluster = Cluster::voting(4, 3);
    // A read need not see the local writes of a voter that its coordinator cannot ask yet.
    cluster.run_until("known", |cluster| {
        let voters = cluster.nodes[3].replica.quorum_status().unwrap().voters;
        voters.iter().all(|(_, status)| *status == ReplyStatus::Replied)
    });
    // Each voter has likes that the others don't have.
    for node in 0..3 {
        for user in 0..40 {
            cluster.write(node, like(&format!("user-{node}-{user}")), Action::Like);
        }
    }
    let likes = cluster.execute(3, count()).unwrap().likes;
    assert_eq!(likes, 120, "all likes were written before the read");
    let metrics = cluster.nodes[3].replica.quorum_status().unwrap().metrics;
    assert!(metrics.rounds[0] == 0 && metrics.rounds[3] == 0, "{metrics:?}");
}

#[test]
fn write_pauses_let_reads_of_a_busy_post_finish() {
    let mut cluster = Cluster::voting(4, 3);
    let mut waiting = Vec::new();
    for n in 0..2_000u64 {
        let node = (n % 4) as usize;
        cluster.write(node, like(&format!("user-{n}")), Action::Like);
        cluster.write_all((node + 1) % 4, set(&format!("quorum-{n}"), Action::Like, Some(0)));
        if n % 20 == 0 {
            waiting.push(cluster.submit(3, if n % 40 == 0 { count() } else { list() }));
        }
        cluster.run_for(Duration::from_micros(200));
    }
    cluster.run_for(Duration::from_secs(2));
    let agreed = waiting
        .iter()
        .filter(|request| matches!(cluster.nodes[3].answers[request], Answer::Quorum(Ok(_))));
    assert_eq!(agreed.count(), waiting.len(), "{:?}", cluster.nodes[3].replica.quorum_status());
    let paused: u64 = cluster
        .nodes
        .iter()
        .map(|node| node.replica.quorum_status().unwrap().metrics.paused_writes)
        .sum();
    assert!(paused > 0);
    cluster.run_until_equal();
    assert_eq!(cluster.execute(0, count()).unwrap().likes, 4_000);
}

/// At any time, writes to one of three posts are paused. A write to all three must not wait forever.
#[test]
fn a_write_waits_for_at_most_one_pause() {
    let mut cluster = Cluster::voting(3, 3);
    let voters_hash =
        Voters::new(["node-0", "node-1", "node-2"].map(str::to_owned)).unwrap().hash();
    let posts = ["left", "middle", "right"].map(|post| Like::new(post, "like", "ann").unwrap());
    let mut all = Writes::default();
    posts.iter().for_each(|like| all.push(*like, Action::Like, None, None));
    let mut waiting = Vec::new();
    for turn in 0..100u64 {
        let like = posts[turn as usize % 3];
        let read = VoterRequest::Read {
            id: RoundId(1_000_000 + turn),
            post: PostKey::new(like.post, like.kind),
            digest: Default::default(),
            pauses_writes: true,
            entries_max: 0,
            users: Vec::new(),
            entries: Delta::default(),
        };
        let message = Message::VoterRequests { voters_hash, requests: vec![read] }.encode();
        let link = cluster.incoming(0, 1);
        cluster.handle(0, Input::Received { link, message });
        if turn == 20 {
            waiting.push(cluster.write_all(0, all.clone()));
            // This write arrives in a frame from another node.
            cluster.write_all(1, all.clone());
        }
        cluster.run_for(Duration::from_millis(4));
        if turn == 23 {
            assert!(
                cluster.nodes[0].answers.contains_key(&waiting[0]),
                "the write waits for a second pause"
            );
            assert_eq!(cluster.nodes[0].replica.backlog().frames, 0);
        }
    }
    assert!(cluster.nodes[0].replica.quorum_status().unwrap().metrics.write_pauses > 50);
}

#[test]
fn a_read_waits_for_repair_of_large_differences() {
    let mut cluster = Cluster::unlinked_voting(4, 3);
    for user in 0..10_000 {
        let (user, missing) = (format!("user-{user}"), user % 3);
        for node in (0..3).filter(|node| *node != missing) {
            let _ = cluster.nodes[node].state.raise(like(&user), |_| CausalLength::new(1));
        }
    }
    (0..4).for_each(|node| cluster.connect_to(node, 0..node));
    cluster.run_until_active(0..3);
    assert_eq!(cluster.execute(3, count()).unwrap().likes, 10_000);
}

#[test]
fn nodes_with_different_voter_lists_form_no_majority() {
    let mut cluster = Cluster::voting(3, 3);
    let names = ["node-0", "node-1"].map(str::to_owned);
    cluster.use_voters(names);
    cluster.restart(0, 2, false);
    cluster.connect_to(0, [1, 2]);
    let Err(RequestError::NoMajority(missing)) = cluster.execute(0, count()) else {
        panic!("a request without a majority succeeded")
    };
    assert_eq!(missing.voters[1], ("node-1".to_owned(), ReplyStatus::OtherVoters));
    let Err(RequestError::NoMajority(missing)) = cluster.execute(0, count()) else {
        panic!("a request without a majority succeeded")
    };
    assert_eq!(missing.voters[0].1, ReplyStatus::Syncing);
    assert_eq!(
        cluster.execute(1, count()).unwrap().likes,
        0,
        "two voters of the old list are a majority"
    );
}
