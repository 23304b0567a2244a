//! Deleted posts refuse likes at every level, and deletions wait until all members know them.

use likewise_replica::limits::ERASED_ID_TIME;
use likewise_replica::request::majority::{Level, Operation};
use likewise_replica::request::write::{Anew, Refusal};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::generation::LAST_GENERATION;
use likewise_state::length::Action::{self, Like, Unlike};
use likewise_state::slot::SLOTS;

use super::cluster::Cluster;
use super::quorum::by_majority;
use super::*;

pub(crate) fn change(floor: Floor<'_>, change: FloorChange) -> Writes {
    change_at(floor, change, 1_772_352_900_000_000)
}

/// A request that changes one floor, at a time in microseconds.
pub(crate) fn change_at(floor: Floor<'_>, change: FloorChange, time: u64) -> Writes {
    let mut writes = Writes::default();
    writes.push_floor(floor, change, time);
    writes
}

pub(crate) fn delete() -> Writes {
    change(Floor::Post(like("ann").post), FloorChange::Close)
}

/// What a client is told about its one write.
pub(crate) fn outcome(cluster: &mut Cluster, node: usize, writes: Writes) -> Result<bool, Refusal> {
    let request = cluster.write_all(node, writes);
    cluster.run_for(Duration::from_secs(1));
    match cluster.nodes[node].answers.remove(&request) {
        Some(Answer::Write(Ok(done))) => done.outcomes[0].clone().map(|written| written.changed),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_deleted_post_refuses_likes_and_takes_unlikes_at_every_level() {
    let mut cluster = Cluster::voting(3, 3);
    cluster.write(0, like("ann"), Like);
    assert_eq!(outcome(&mut cluster, 0, delete()), Ok(true));
    cluster.run_until_equal();
    for seen in [None, CausalLength::new(0)] {
        let write = |action| Writes::one(like("ann"), action, seen);
        assert_eq!(outcome(&mut cluster, 1, write(Like)), Err(Refusal::PostDeleted));
        assert_eq!(outcome(&mut cluster, 1, write(Unlike)), Ok(false));
        for level in [Level::Quorum, Level::Linearizable] {
            let mut ask = |action: Action| {
                cluster.agree(2, by_majority(level, Writes::one(like("ann"), action, seen)))
            };
            assert_eq!(ask(Like), Err(Refusal::PostDeleted.into()), "{level:?}");
            assert!(ask(Unlike).unwrap().is_multiple_of(2), "{level:?}");
        }
    }
}

#[test]
fn an_erased_id_is_forgotten_while_other_erasures_go_on() {
    let mut cluster = Cluster::connected(1);
    let has_id = |cluster: &Cluster| {
        let state = &cluster.nodes[0].state;
        let floors = state.delta_of(&state.user_floor_refs());
        String::from_utf8_lossy(floors.as_bytes()).contains("user-0")
    };
    for number in 0..ERASED_ID_TIME.as_secs() + 2 {
        let user = format!("user-{number}");
        let erase = change(Floor::User(like(&user).user), FloorChange::Close);
        assert_eq!(outcome(&mut cluster, 0, erase), Ok(true));
        assert!(number > 0 || has_id(&cluster), "peers get the id at first");
    }
    assert!(!has_id(&cluster));
}

#[test]
fn an_erased_user_is_gone_everywhere_and_refused_at_every_level() {
    let mut cluster = Cluster::voting(3, 3);
    for user in ["ann", "bob"] {
        cluster.write(0, like(user), Like);
    }
    cluster.run_until_equal();
    let erase = change_at(Floor::User(like("ann").user), FloorChange::Close, 1_000_000);
    assert_eq!(outcome(&mut cluster, 1, erase), Ok(true));
    cluster.run_until_equal();
    for (node, state) in cluster.nodes.iter().map(|node| &node.state).enumerate() {
        assert_eq!(state.count(like("ann").post, like("ann").kind), 1, "node {node}");
        let of_ann = |(_, _, user, _): &(_, _, String, _)| user == "ann";
        assert!(!(0..SLOTS).flat_map(|slot| state.entries(slot)).any(|entry| of_ann(&entry)));
    }
    for seen in [None, CausalLength::new(0)] {
        let write = Writes::one(like("ann"), Like, seen);
        assert_eq!(outcome(&mut cluster, 2, write), Err(Refusal::UserErased));
        for level in [Level::Quorum, Level::Linearizable] {
            let refused =
                cluster.agree(2, by_majority(level, Writes::one(like("ann"), Like, seen)));
            assert_eq!(refused, Err(Refusal::UserErased.into()), "{level:?}");
        }
    }
    let read = Operation::count(like("bob").post, like("bob").kind, None);
    assert_eq!(cluster.execute(0, read).unwrap().likes, 1);
}

/// A voter that can't hear from the node that deleted must not report a count from before.
#[test]
fn readers_find_no_like_once_a_majority_has_confirmed_a_deletion() {
    let bob = like("bob");
    for floor in [Floor::Post(bob.post), Floor::Kind(bob.post, bob.kind), Floor::User(bob.user)] {
        let mut cluster = Cluster::voting(3, 3);
        cluster.write(0, bob, Like);
        cluster.run_until_equal();
        cluster.disconnect(0, 2);
        let writes = change_at(floor, FloorChange::Clear, 1_000_000);
        let writes = by_majority(Level::Quorum, writes);
        cluster.agree(0, writes.clone()).unwrap();
        let read = Operation::count(bob.post, bob.kind, Some(bob.user));
        let found = cluster.execute(2, read).unwrap();
        assert_eq!((found.likes, found.length.liked()), (0, false), "{floor:?}");
        cluster.disconnect(0, 1);
        let alone = cluster.agree(0, writes);
        assert!(matches!(alone, Err(RequestError::NoMajority(_))), "{alone:?}");
    }
}

#[test]
fn a_node_that_a_client_knows_to_be_behind_asks_its_peers() {
    let mut cluster = Cluster::connected(2);
    cluster.write(0, like("ann"), Like);
    cluster.run_until_equal();
    // As if the deletion had been lost on its way.
    let floor = Floor::Post(like("ann").post);
    let cleared =
        cluster.nodes[1].state.change_floor(floor, FloorChange::Clear, 1_772_352_900_000_000);
    let seen = Some(cleared.after.length());
    let refused = outcome(&mut cluster, 0, Writes::one(like("ann"), Like, seen));
    assert_eq!(refused, Err(Refusal::Behind));
    // `outcome` has waited for a second, which is what the client is told to do.
    assert_eq!(outcome(&mut cluster, 0, Writes::one(like("ann"), Like, seen)), Ok(true));
}

/// Changes floors in the state of a node, without telling its peers.
fn apply(cluster: &Cluster, node: usize, changes: &[(Floor<'_>, FloorChange)]) {
    for &(floor, change) in changes {
        cluster.nodes[node].state.change_floor(floor, change, 1_772_352_900_000_000);
    }
}

#[test]
fn a_node_that_has_missed_a_reopening_says_so_at_every_level() {
    use FloorChange::{Close, Open};
    let ann = like("ann");
    let (post, user) = (Floor::Post(ann.post), Floor::User(ann.user));
    let mut last_generation = [(post, Close), (post, Open)].repeat(LAST_GENERATION as usize);
    last_generation.push((post, Close));
    // What both nodes know, what only the asked node knows, and what only the client's last node knows.
    let cases = [
        (vec![(post, Close)], vec![], vec![(post, Open)]),
        (vec![(user, Close)], vec![], vec![(user, Open)]),
        (last_generation, vec![], vec![(post, Open)]),
        // The later generation of the post makes the node's version the greater one.
        (vec![(user, Close)], vec![(post, Close), (post, Open)], vec![(user, Open)]),
        (vec![], vec![(post, Close), (post, Open)], vec![(user, Close), (user, Open)]),
    ];
    for (case, (known, own, missed)) in cases.into_iter().enumerate() {
        let (mut cluster, mut other) = (Cluster::voting(1, 1), Cluster::connected(1));
        apply(&cluster, 0, &[known.clone(), own].concat());
        apply(&other, 0, &[known, missed].concat());
        assert_eq!(outcome(&mut other, 0, Writes::one(ann, Like, None)), Ok(true));
        let seen = Some(other.nodes[0].state.length(ann));
        for action in [Like, Unlike] {
            let write = || Writes::one(ann, action, seen);
            let refused = outcome(&mut cluster, 0, write());
            assert_eq!(refused, Err(Refusal::Behind), "case {case}: {action:?}");
            for level in [Level::Quorum, Level::Linearizable] {
                let refused = cluster.agree(0, by_majority(level, write()));
                assert_eq!(refused, Err(Refusal::Behind.into()), "case {case}: {action:?}");
            }
        }
    }
}

#[test]
fn a_like_that_is_given_anew_is_never_told_to_wait() {
    let (mut cluster, ann) = (Cluster::connected(1), like("ann"));
    let post = Floor::Post(ann.post);
    let anew = |seen: CausalLength| {
        let mut writes = Writes::default();
        writes.push_anew(Anew::All, ann, Like, seen, None);
        writes
    };
    apply(&cluster, 0, &[(post, FloorChange::Close)]);
    assert_eq!(outcome(&mut cluster, 0, anew(CausalLength::MAX)), Err(Refusal::PostDeleted));
    apply(&cluster, 0, &[(post, FloorChange::Open)]);
    let refused = outcome(&mut cluster, 0, anew(CausalLength::new(5_001).unwrap()));
    assert!(matches!(refused, Err(Refusal::SeenTooFar { .. })), "{refused:?}");
    assert_eq!(outcome(&mut cluster, 0, anew(CausalLength::MAX)), Ok(true));
}

/// Three voters, and node 3 without a vote. Each change is made on one node, and has reached only one more.
fn voters_that_know(changes: &[([usize; 2], Floor<'_>, FloorChange)]) -> Cluster {
    let cluster = Cluster::voting(4, 3);
    for &([one, other], floor, change) in changes {
        let state = &cluster.nodes[one].state;
        state.change_floor(floor, change, 1_772_352_900_000_000);
        cluster.nodes[other].state.merge_delta(&state.floor_entries(floor));
    }
    cluster
}

#[test]
fn a_write_by_majority_with_a_version_from_before_a_floor_gets_the_present_version() {
    let ann = like("ann");
    let floors = [Floor::Post(ann.post), Floor::Kind(ann.post, ann.kind), Floor::User(ann.user)];
    for (level, node) in [(Level::Quorum, 0), (Level::Quorum, 3), (Level::Linearizable, 2)] {
        for floor in floors {
            let mut cluster = voters_that_know(&[([0, 1], floor, FloorChange::Clear)]);
            let mut write = |seen| {
                let written =
                    cluster.agree(node, by_majority(level, Writes::one(ann, Like, Some(seen))));
                CausalLength::new(written.unwrap()).unwrap()
            };
            let present = write(CausalLength::UNTOUCHED);
            assert!(!present.liked() && write(present).liked(), "{floor:?} at node {node}");
        }
    }
}

#[test]
fn a_write_by_majority_follows_deletions_and_reopenings_that_its_node_has_missed() {
    use FloorChange::{Close, Open};
    let (post, user) = (Floor::Post(like("ann").post), Floor::User(like("ann").user));
    for level in [Level::Quorum, Level::Linearizable] {
        let write = |seen| by_majority(level, Writes::one(like("ann"), Like, seen));
        for seen in [None, Some(CausalLength::UNTOUCHED)] {
            let refused = voters_that_know(&[([0, 1], post, Close)]).agree(3, write(seen));
            assert_eq!(refused.unwrap_err(), Refusal::PostDeleted.into());
        }
        // Node 1 alone knows of both reopenings, and is not asked.
        let deletions = [([1, 3], post, Close), ([1, 3], user, Close)];
        let reopenings = [([1, 0], post, Open), ([1, 2], user, Open)];
        let mut cluster = voters_that_know(&[deletions, reopenings].concat());
        cluster.disconnect(3, 1);
        assert_eq!(cluster.agree(3, write(None)).unwrap() % 2, 1);
        cluster.run_until_equal();
        assert_eq!(cluster.nodes[1].likes(), 1);
    }
}

/// The clock of the coordinator is behind the version of a like that only the voters have.
#[test]
fn a_clear_by_majority_covers_likes_that_its_coordinator_has_not_received() {
    let mut cluster = Cluster::voting(4, 3);
    let ann = like("ann");
    for voter in &cluster.nodes[..3] {
        let _ = voter.state.raise(ann, |_| CausalLength::new(901));
    }
    let writes = change_at(Floor::Post(ann.post), FloorChange::Clear, 100);
    assert_eq!(cluster.agree(3, by_majority(Level::Quorum, writes)), Ok(1_008));
    let cleared = cluster.nodes[..3].iter().filter(|voter| voter.likes() == 0);
    assert!(cleared.count() >= 2, "the client was answered before a majority had the floor");
}

#[test]
fn a_floor_without_a_time_gets_that_of_its_request() {
    let clear = |time| {
        let mut writes = Writes::one(like("ann"), Like, None);
        writes.push_floor(Floor::Post(like("ann").post), FloorChange::Clear, time);
        writes
    };
    let second = likewise_state::value::Time::new(7);
    assert_eq!(clear(Writes::NOW).made_at_micros(7_000_123), clear(7_000_123).made_at(second));
    assert_eq!(clear(5).made_at_micros(7_000_123), clear(5).made_at(second));
}

#[test]
fn other_likes_are_answered_during_a_large_erasure_and_the_erasure_when_it_is_done() {
    let mut cluster = Cluster::new(2);
    (0..2).for_each(|node| (0..20_000).for_each(|post| cluster.recover(node, post, 0)));
    cluster.connect(0, 1);
    cluster.run_until_equal();
    cluster.nodes[0].disk_is_paused = true;
    let erasure =
        cluster.write_all(0, change(Floor::User(like("user-0").user), FloorChange::Close));
    let other = cluster.write(0, like("bob"), Like);
    for _ in [erasure, other] {
        let batch = cluster.nodes[0].unpersisted.pop_front().unwrap();
        cluster.handle(0, Input::Persisted { batch });
    }
    let node = &cluster.nodes[0];
    assert!(node.answers.contains_key(&other) && !node.answers.contains_key(&erasure));
    assert!(node.state.totals().likes > 1_000);
    cluster.resume_disk(0);
    let Answer::Write(Ok(erased)) = cluster.answer(0, erasure) else { panic!("it has failed") };
    assert_eq!(erased.outcomes[0].clone().map(|written| written.likes), Ok(20_000));
    assert_eq!(cluster.nodes[0].state.totals().likes, 1);
    cluster.run_until_equal();
}
