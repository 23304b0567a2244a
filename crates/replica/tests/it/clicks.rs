//! A click at a node that has missed the user's previous click. The simulator tells whole stories with faults; these tests
//! show single rules, and the answers that clients get.

use std::sync::atomic::{AtomicBool, Ordering};

use likewise_replica::limits::{Bounds, PAUSE_BETWEEN_INPUTS, REDO_TIME};
use likewise_replica::request::client::Client;
use likewise_replica::request::condition::{Condition, Replaces};
use likewise_replica::request::majority::Level;
use likewise_replica::request::memory::Memory;
use likewise_replica::request::write::{Refusal, Written};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::Kind;
use likewise_state::length::Action::{Like as Likes, Unlike};
use likewise_state::value::Time;

use super::cluster::Cluster;
use super::copies::{in_zone, start, two_shards};
use super::quorum::by_majority;
use super::*;

/// The node that takes the earlier clicks, the peer that has all clicks, and the node that is cut off from the first.
const AHEAD: usize = 0;
const PEER: usize = 1;
const LAGGING: usize = 2;

/// Three nodes with two copies. `LAGGING` has missed these clicks.
fn after_missed(clicks: &[(&str, Action)]) -> Cluster {
    let mut cluster = start(&["x", "y", "z"].map(in_zone), &["a"], Bounds::default());
    cluster.disconnect(AHEAD, LAGGING);
    for &(kind, action) in clicks {
        commit(&mut cluster, AHEAD, click(kind, action)).unwrap();
    }
    cluster
}

const LIKED: &[(&str, Action)] = &[("like", Likes)];

const UNLIKED: &[(&str, Action)] = &[("like", Likes), ("like", Unlike)];

fn of_ann(kind: &str) -> Like<'_> {
    Like { kind: Kind::new_or_group(kind).unwrap(), ..like("ann") }
}

fn click(kind: &str, action: Action) -> Writes {
    Writes::one(of_ann(kind), action, None)
}

fn change_floor(floor: Floor<'_>, change: FloorChange) -> Writes {
    let mut writes = Writes::default();
    writes.push_floor(floor, change, 1_800_000_000_000_000);
    writes
}

fn commit(cluster: &mut Cluster, node: usize, writes: Writes) -> Outcome {
    let request = cluster.write_all(node, writes);
    outcome(cluster, node, request)
}

fn outcome(cluster: &mut Cluster, node: usize, request: u64) -> Outcome {
    let Answer::Write(result) = cluster.answer(node, request) else { panic!("no write") };
    result.unwrap().outcomes.pop().unwrap()
}

/// The version, `changed` and the count of an outcome.
fn summary(outcome: Outcome) -> (u64, bool, u64) {
    let Written { value, changed, likes, .. } = outcome.unwrap();
    (value.length().value(), changed, likes)
}

/// The version on which all nodes agree once they are linked again.
fn final_version(cluster: &mut Cluster, kind: &str) -> CausalLength {
    cluster.connect(AHEAD, LAGGING);
    cluster.run_until_equal();
    cluster.nodes[AHEAD].state.length(of_ann(kind))
}

#[test]
fn an_unlike_removes_a_like_that_its_node_has_missed() {
    let mut cluster = after_missed(LIKED);
    assert_eq!(summary(commit(&mut cluster, LAGGING, click("like", Unlike))), (2, true, 0));
    assert_eq!(cluster.nodes[PEER].state.length(like("ann")).value(), 2, "the redo has its copy");
}

#[test]
fn a_like_beats_an_unlike_that_its_node_has_missed_and_has_a_time() {
    let mut cluster = after_missed(UNLIKED);
    let written = commit(&mut cluster, LAGGING, click("like", Likes).made_at(Time::new(7)));
    assert_eq!(written.clone().unwrap().value.at(), Time::new(7));
    assert_eq!(summary(written), (3, true, 1));
}

#[test]
fn a_click_whose_wish_was_met_already_has_changed_nothing() {
    let mut cluster = after_missed(&[UNLIKED, LIKED].concat());
    assert_eq!(summary(commit(&mut cluster, LAGGING, click("like", Likes))), (3, false, 1));
}

#[test]
fn a_switch_and_the_unlike_of_a_group_name_the_choice_that_their_node_has_missed() {
    for (kind, action, version) in [("vote:down", Likes, 3), ("vote:", Unlike, 2)] {
        let mut cluster = after_missed(&[("vote:up", Likes)]);
        let written = commit(&mut cluster, LAGGING, click(kind, action)).unwrap();
        assert_eq!(written.replaced.as_deref(), Some("vote:up"), "{kind}");
        assert_eq!(written.value.length().value(), version, "{kind}");
        assert!(!final_version(&mut cluster, "vote:up").liked(), "{kind}");
    }
}

const DOWNVOTED: &[(&str, Action)] = &[("vote:down", Likes)];

#[test]
fn a_vote_gets_a_greater_version_than_the_vote_that_its_node_has_missed() {
    for missed in [DOWNVOTED, &[("vote:down", Likes), ("vote:", Unlike)]] {
        let mut cluster = after_missed(missed);
        let written = commit(&mut cluster, LAGGING, click("vote:up", Likes).made_at(Time::new(7)));
        assert_eq!(written.clone().unwrap().value.at(), Time::new(7));
        assert_eq!(summary(written), (3, true, 1));
        assert_eq!(cluster.nodes[PEER].state.length(of_ann("vote:up")).value(), 3);
    }
}

#[test]
fn both_clicks_of_a_double_click_are_answered_with_the_lifted_version() {
    let mut cluster = after_missed(DOWNVOTED);
    let requests = [(); 2].map(|()| cluster.write_all(LAGGING, click("vote:up", Likes)));
    let outcomes = requests.map(|request| summary(outcome(&mut cluster, LAGGING, request)));
    assert_eq!(outcomes, [(3, true, 1), (3, false, 1)]);
}

#[test]
fn an_unconfirmed_vote_does_not_undo_the_unlike_that_follows_its_retry() {
    let mut cluster = after_missed(DOWNVOTED);
    cluster.write_all(AHEAD, click("vote:up", Likes));
    cluster.disconnect(AHEAD, PEER);
    commit(&mut cluster, LAGGING, click("vote:up", Likes)).unwrap();
    commit(&mut cluster, LAGGING, click("vote:", Unlike)).unwrap();
    assert_eq!(cluster.nodes[AHEAD].state.length(of_ann("vote:up")).value(), 3);
    assert_eq!(final_version(&mut cluster, "vote:up").value(), 4);
}

#[test]
fn a_vote_that_is_late_or_names_its_version_is_not_lifted() {
    for (seen, delay) in [(None, REDO_TIME), (Some(CausalLength::UNTOUCHED), Duration::ZERO)] {
        let mut cluster = after_missed(DOWNVOTED);
        cluster.nodes[LAGGING].disk_is_paused = true;
        let request = cluster.write_all(LAGGING, Writes::one(of_ann("vote:up"), Likes, seen));
        cluster.run_for(delay);
        cluster.resume_disk(LAGGING);
        assert_eq!(summary(outcome(&mut cluster, LAGGING, request)), (1, true, 1));
    }
}

fn stored_unlike(kind: &str, seen: Option<u64>) -> Writes {
    let mut writes = Writes::default();
    writes.push_stored_unlike(of_ann(kind), seen.and_then(CausalLength::new));
    writes
}

/// A stored unlike of the default kind, with a level or without one.
fn unlike_at(level: Option<Level>, seen: Option<u64>) -> Writes {
    let unlike = stored_unlike("like", seen);
    match level {
        Some(level) => by_majority(level, unlike),
        None => unlike,
    }
}

fn imported(kind: &str) -> Writes {
    let mut writes = Writes::default();
    writes.push_yielding(of_ann(kind), Likes, CausalLength::UNTOUCHED, Time::new(1));
    writes
}

#[test]
fn a_stored_unlike_beats_an_imported_like_at_every_level_and_reports_no_change() {
    for (level, seen) in
        [None, Some(Level::Quorum)].into_iter().flat_map(|it| [(it, None), (it, Some(1))])
    {
        let mut cluster = after_missed(&[]);
        let unlike = unlike_at(level, seen);
        assert_eq!(
            summary(commit(&mut cluster, AHEAD, unlike)),
            (2, false, 0),
            "{level:?} {seen:?}"
        );
        commit(&mut cluster, LAGGING, imported("like")).unwrap();
        assert_eq!(final_version(&mut cluster, "like").value(), 2);
    }
}

#[test]
fn a_stored_unlike_removes_each_like_that_its_node_has_missed() {
    for (missed, version) in [(LIKED, 2), (&[UNLIKED, LIKED].concat(), 4)] {
        let mut cluster = after_missed(missed);
        let removal = commit(&mut cluster, LAGGING, stored_unlike("like", None));
        assert_eq!(summary(removal), (version, true, 0));
        assert_eq!(final_version(&mut cluster, "like").value(), version);
    }
}

#[test]
fn the_unlike_of_a_choice_is_not_stored_and_so_leaves_a_choice_that_its_node_has_missed() {
    let mut cluster = after_missed(DOWNVOTED);
    commit(&mut cluster, LAGGING, stored_unlike("vote:up", None)).unwrap();
    assert!(final_version(&mut cluster, "vote:down").liked());
}

#[test]
fn an_unlike_without_room_for_its_entry_succeeds_and_still_removes_a_missed_like() {
    let cases = [(None, &[][..], 0), (None, LIKED, 2), (Some(Level::Quorum), &[], 0)];
    for (level, missed, version) in cases {
        for seen in [None, Some(1)] {
            let mut cluster = after_missed(missed);
            cluster.handle(LAGGING, Input::Memory(Memory::Full));
            let (written, ..) = summary(commit(&mut cluster, LAGGING, unlike_at(level, seen)));
            assert_eq!(written, version, "{level:?} {seen:?}");
            assert_eq!(final_version(&mut cluster, "like").value(), version);
        }
    }
}

#[test]
fn an_unlike_is_stored_above_a_clear_that_its_node_has_missed_unless_the_redo_is_late() {
    for (delay, changes) in [(Duration::ZERO, 2), (REDO_TIME, 0)] {
        let mut cluster = after_missed(&[]);
        let post = Floor::Post(like("ann").post);
        let cleared = commit(&mut cluster, AHEAD, change_floor(post, FloorChange::Clear)).unwrap();
        cluster.nodes[LAGGING].disk_is_paused = true;
        let request = cluster.write_all(LAGGING, stored_unlike("like", None));
        cluster.run_for(delay);
        cluster.resume_disk(LAGGING);
        outcome(&mut cluster, LAGGING, request).unwrap();
        let version = final_version(&mut cluster, "like");
        assert_eq!(version.without(cleared.value.length()).value(), changes);
    }
}

#[test]
fn an_imported_vote_yields_to_a_choice_even_if_its_node_has_missed_that_choice() {
    let removed = &[("vote:down", Likes), ("vote:", Unlike)];
    for (clicks, is_downvoted) in [(DOWNVOTED, true), (removed, false)] {
        for node in [AHEAD, LAGGING] {
            let mut cluster = after_missed(clicks);
            commit(&mut cluster, node, imported("vote:up")).unwrap();
            let at_peer = |kind| cluster.nodes[PEER].state.length(of_ann(kind)).liked();
            assert_eq!([at_peer("vote:down"), at_peer("vote:up")], [is_downvoted, false]);
            assert_eq!(final_version(&mut cluster, "vote:down").liked(), is_downvoted);
        }
    }
}

#[test]
fn a_returning_vote_yields_to_a_later_choice_of_the_round_before_but_not_to_an_earlier_one() {
    let with_seen = |kind, action, seen| Writes::one(of_ann(kind), action, CausalLength::new(seen));
    // The downvote is removed at the version 2 or 4. Only the first removal comes before the upvote at the version 1.
    for (removed, choice) in [(2, "vote:up"), (4, "vote:down")] {
        let mut cluster = after_missed(&[]);
        commit(&mut cluster, AHEAD, with_seen("vote:up", Likes, 0)).unwrap();
        let mut returning = with_seen("vote:down", Unlike, removed);
        returning.push_yielding(
            of_ann("vote:down"),
            Likes,
            CausalLength::new(removed).unwrap(),
            None,
        );
        commit(&mut cluster, LAGGING, returning).unwrap();
        assert!(final_version(&mut cluster, choice).liked(), "{choice}");
    }
}

#[test]
fn a_write_with_seen_keeps_its_target_and_is_answered_with_the_merged_state() {
    let mut cluster = after_missed(UNLIKED);
    let old_form = Writes::one(like("ann"), Likes, Some(CausalLength::UNTOUCHED));
    assert_eq!(summary(commit(&mut cluster, LAGGING, old_form)), (2, false, 0));
}

#[test]
fn the_entry_of_a_restore_is_not_redone() {
    let mut cluster = after_missed(UNLIKED);
    let mut restore = Writes::default();
    restore.push_entry(like("ann"), CausalLength::LIKED_ONCE.into());
    commit(&mut cluster, LAGGING, restore).unwrap();
    assert_eq!(final_version(&mut cluster, "like").value(), 2);
}

#[test]
fn a_condition_is_checked_again_on_the_merged_state() {
    let only_existing = Condition { adds: false, replaces: Replaces::Any };
    for (missed, expected) in [(LIKED, Time::new(9)), (UNLIKED, None)] {
        let mut cluster = after_missed(missed);
        let mut writes = Writes::default();
        writes.push_if(only_existing, like("ann"), Time::new(9).unwrap());
        assert_eq!(commit(&mut cluster, LAGGING, writes).unwrap().value.at(), expected);
    }
}

#[test]
fn the_usual_click_takes_one_round_trip_and_a_redo_takes_two() {
    for (missed, action, round_trips) in [(&[][..], Likes, 1), (&[], Unlike, 1), (LIKED, Unlike, 2)]
    {
        let mut cluster = after_missed(missed);
        let began = cluster.now;
        commit(&mut cluster, LAGGING, click("like", action)).unwrap();
        assert_eq!(cluster.now - began, 2 * round_trips * cluster.latency, "{action:?}");
    }
}

#[test]
fn an_untouched_like_waits_for_a_peer_that_keeps_nothing_of_it() {
    let mut cluster = after_missed(&[]);
    cluster.nodes[PEER].disk_is_paused = true;
    let unconfirmed = cluster.commit(LAGGING, click("like", Unlike));
    assert_eq!(unconfirmed, Err(RequestError::CopiesUnconfirmed));
    assert_eq!(cluster.nodes[PEER].state.totals(), Default::default());
}

#[test]
fn of_two_clicks_at_one_node_only_the_later_one_is_redone() {
    for is_one_request in [false, true] {
        let mut cluster = after_missed(&[UNLIKED, UNLIKED].concat());
        let mut writes = click("like", Likes);
        if !is_one_request {
            cluster.write_all(LAGGING, std::mem::take(&mut writes));
        }
        writes.push(like("ann"), Unlike, None, None);
        assert_eq!(summary(commit(&mut cluster, LAGGING, writes)), (4, false, 0));
        assert_eq!(final_version(&mut cluster, "like").value(), 4);
    }
}

#[test]
fn the_first_click_of_a_double_click_stands_when_it_is_answered() {
    let mut cluster = after_missed(UNLIKED);
    let requests = [(); 2].map(|()| cluster.write_all(LAGGING, click("like", Likes)));
    let outcomes = requests.map(|request| summary(outcome(&mut cluster, LAGGING, request)));
    assert_eq!(outcomes, [(3, true, 1), (3, false, 1)]);
}

#[test]
fn the_unlike_of_another_choice_does_not_override_a_vote() {
    let mut cluster = after_missed(&[("vote:up", Likes), ("vote:down", Likes)]);
    cluster.write_all(LAGGING, click("vote:up", Likes));
    commit(&mut cluster, LAGGING, click("vote:down", Unlike)).unwrap();
    assert!(final_version(&mut cluster, "vote:up").liked());
}

#[test]
fn a_vote_that_is_taken_back_at_once_still_removes_the_choice_that_its_node_has_missed() {
    let mut cluster = after_missed(&[("vote:up", Likes)]);
    let mut writes = click("vote:down", Likes);
    writes.push(of_ann("vote:down"), Unlike, None, None);
    let outcomes = cluster.commit(LAGGING, writes).unwrap();
    let likes = outcomes.into_iter().map(|outcome| outcome.unwrap().value.liked());
    assert_eq!(Vec::from_iter(likes), [true, false]);
    assert!(!final_version(&mut cluster, "vote:up").liked());
}

#[test]
fn a_like_beats_a_clear_that_its_node_has_missed_but_no_later_clear() {
    for floor in [Floor::Post(like("ann").post), Floor::User(like("ann").user)] {
        for is_cleared_again in [false, true] {
            let mut cluster = after_missed(&[]);
            commit(&mut cluster, AHEAD, change_floor(floor, FloorChange::Clear)).unwrap();
            let request = cluster.write_all(LAGGING, click("like", Likes));
            if is_cleared_again {
                cluster.write_all(LAGGING, change_floor(floor, FloorChange::Clear));
            }
            outcome(&mut cluster, LAGGING, request).unwrap();
            assert_eq!(final_version(&mut cluster, "like").liked(), !is_cleared_again, "{floor:?}");
        }
    }
}

#[test]
fn a_like_is_refused_after_a_deletion_that_its_node_has_missed() {
    for (floor, refusal) in [
        (Floor::Post(like("ann").post), Refusal::PostDeleted),
        (Floor::User(like("ann").user), Refusal::UserErased),
    ] {
        let mut cluster = after_missed(&[]);
        commit(&mut cluster, AHEAD, change_floor(floor, FloorChange::Close)).unwrap();
        assert_eq!(commit(&mut cluster, LAGGING, click("like", Likes)), Err(refusal));
        assert!(!final_version(&mut cluster, "like").liked());
    }
}

#[test]
fn a_late_click_is_redone_only_if_that_changes_nothing() {
    for (missed, expected) in
        [(UNLIKED, Err(Refusal::NotRedone)), (&[UNLIKED, LIKED].concat(), Ok(3))]
    {
        let mut cluster = after_missed(missed);
        cluster.nodes[LAGGING].disk_is_paused = true;
        let request = cluster.write_all(LAGGING, click("like", Likes));
        cluster.run_for(REDO_TIME);
        cluster.resume_disk(LAGGING);
        let late = outcome(&mut cluster, LAGGING, request);
        assert_eq!(late.map(|written| written.value.length().value()), expected);
        let retry = commit(&mut cluster, LAGGING, click("like", Likes));
        assert_eq!(retry.unwrap().value.length().value(), 3);
    }
}

#[derive(Default)]
struct Connection(AtomicBool);

impl Client for Connection {
    fn has_gone(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

#[test]
fn a_click_is_redone_only_while_its_client_is_there() {
    for (closes, is_dropped) in [(false, false), (true, false), (false, true)] {
        let mut cluster = after_missed(UNLIKED);
        let connection = Arc::new(Connection::default());
        let writes = click("like", Likes).awaited_by(Arc::<Connection>::downgrade(&connection));
        let request = cluster.write_all(LAGGING, writes);
        connection.0.store(closes, Ordering::Relaxed);
        let _kept = (!is_dropped).then_some(connection);
        let refusal = outcome(&mut cluster, LAGGING, request).err();
        assert_eq!(refusal, (closes || is_dropped).then_some(Refusal::NotRedone));
        assert_eq!(final_version(&mut cluster, "like").liked(), refusal.is_none());
    }
}

#[test]
fn a_click_is_not_confirmed_while_its_node_has_no_room_for_the_report() {
    let mut cluster = after_missed(LIKED);
    let request = cluster.write_all(LAGGING, click("like", Unlike));
    cluster.handle(LAGGING, Input::Memory(Memory::Critical));
    let answer = cluster.answer(LAGGING, request);
    assert_eq!(answer, Answer::Write(Err(RequestError::CopiesUnconfirmed)));
}

#[test]
fn a_forwarded_click_is_redone_unless_it_may_have_waited_for_a_pause() {
    for (pause, expected) in
        [(Duration::ZERO, Ok(2)), (PAUSE_BETWEEN_INPUTS, Err(Refusal::NotRedone))]
    {
        // Node 0 forwards to node 1, and node 4 to node 5.
        let (mut cluster, post) = two_shards();
        cluster.disconnect(1, 5);
        let like = Like::new(&post, "like", "ann").unwrap();
        commit(&mut cluster, 0, Writes::one(like, Likes, None)).unwrap();
        let request = cluster.write_all(4, Writes::one(like, Unlike, None));
        cluster.now += pause;
        let written = outcome(&mut cluster, 4, request);
        assert_eq!(written.map(|written| written.value.length().value()), expected);
    }
}
