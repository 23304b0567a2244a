//! Moving a slot: no violation with the correct rules, and a broken promise for each known mistake.

use likewise_model::moving::mistake::Mistake;
use likewise_model::moving::promise::Promise;
use likewise_model::moving::scenario::Op::{Delete, Erase, Like, Read, Reopen, Unlike};
use likewise_model::moving::scenario::Shard::{A, B, C};
use likewise_model::moving::scenario::{Op, Scenario};
use likewise_model::moving::search::{check_all, find_violation};
use likewise_model::moving::value::Kind::{Down, Up};
use likewise_model::moving::value::Value;

#[test]
fn values_form_a_lattice() {
    let mut values = vec![Value::EMPTY, Value::ERASED];
    for _ in 0..4 {
        for value in values.clone() {
            let clicks = [(Down, true), (Down, false), (Up, true), (Up, false)];
            let clicks = clicks.map(|(kind, is_liked)| value.click(kind, is_liked));
            for change in clicks.into_iter().chain([value.deletion(), value.reopening()]) {
                if !values.contains(&value.join(change)) {
                    values.push(value.join(change));
                }
            }
        }
    }
    assert!(values.len() > 15, "{values:?}");
    for &a in &values {
        assert_eq!(a.join(a), a);
        for &b in &values {
            assert_eq!(a.join(b), b.join(a));
            for &c in &values {
                assert_eq!(a.join(b).join(c), a.join(b.join(c)));
            }
        }
    }
}

#[test]
fn a_client_at_one_node_loses_no_unlike() {
    assert_correct(two_to_one().ops(CLICKS).client_at(2), 26_735);
    assert_correct(one_to_two().ops(CLICKS).client_at(0), 6_212);
    assert_correct(onwards().ops(CLICKS).client_at(0), 60_092);
    assert_correct(two_there_and_back().ops(CLICKS).client_at(0), 440_118);
}

#[test]
fn concurrent_maps_are_safe_with_any_owners() {
    let mut states = 0;
    for first in [A, B, C] {
        for second in [A, B, C] {
            for joined in [A, B, C] {
                let scenario = Scenario::new("concurrent maps", &[A, B, C], &[A, first, joined]);
                states += check(scenario.concurrent(second).ops(CLICKS).client_at(0));
            }
        }
    }
    assert_eq!(states, 818_116);
}

#[test]
fn restarts_and_overflows_lose_nothing() {
    assert_correct(one_to_one().ops(CLICKS).restarts(2).overflow(), 2_792);
    assert_correct(two_to_one().ops(LIKE).restarts(1).overflow(), 36_985);
    assert_correct(two_there_and_back().ops(LIKE).restarts(1), 328_616);
    assert_correct(one_to_three().ops(LIKE).overflow(), 264_865);
    assert_correct(onwards().concurrent(C).ops(LIKE).restarts(1), 51_391);
    assert_correct(back_to_the_second().ops(LIKE), 48_262);
}

#[test]
fn two_copies_survive_a_lost_disk() {
    assert_correct(two_to_two().liked().lost_disk(), 9_836);
    assert_correct(one_to_two().ops(LIKE).restarts(1).lost_disk(), 25_257);
}

#[test]
fn an_erased_like_stays_erased() {
    assert_correct(two_to_one().liked().ops(ERASURE).client_at(0), 9_898);
    assert_correct(onwards().concurrent(C).liked().ops(ERASURE).client_at(0), 37_051);
    assert_correct(onwards().liked().ops(&[Erase]).restarts(1), 108_272);
    assert_correct(two_there_and_back().liked().ops(ERASURE).client_at(0), 189_109);
    assert_correct(one_to_two().liked().ops(&[Erase]).lost_disk().overflow(), 17_544);
}

#[test]
fn a_reopened_post_has_only_its_new_like() {
    assert_correct(one_to_two().liked().ops(GENERATIONS).client_at(0), 80_608);
    assert_correct(one_there_and_back().liked().ops(GENERATIONS).restarts(1), 32_848);
    assert_correct(two_to_one().liked().ops(&[Delete]).client_at(0), 3_371);
}

#[test]
fn a_user_has_at_most_one_choice() {
    assert_correct(two_to_one().liked().ops(SWITCHES).client_at(2), 28_023);
    assert_correct(two_to_one().ops(SWITCHES), 58_384);
}

#[test]
fn a_consumer_that_has_caught_up_equals_its_node() {
    assert_correct(two_there_and_back().liked().ops(&[Delete]).consumer(), 186_803);
    assert_correct(one_there_and_back().liked().ops(&[Delete]).consumer().restarts(1), 4_686);
    assert_correct(one_there_and_back().liked().ops(&[Like(Down), Erase]).consumer(), 4_396);
}

#[test]
fn a_confirmation_must_match_the_map_and_the_digest() {
    let scenario = back_to_the_second().liked();
    assert_broken(Mistake::ConfirmationOfAnyMap, scenario, Promise::DropsAreSafe);
    assert_broken(Mistake::MapsNotCompared, one_to_one().liked(), Promise::Durable);
    let scenario = one_to_one().ops(LIKE).restarts(1);
    assert_broken(Mistake::ConfirmationOfAnyDigest, scenario, Promise::Durable);
}

/// A restart also voids the node's confirmations, so a forgotten map loses no entries here. It loses the serving node.
#[test]
fn a_node_must_save_before_it_confirms() {
    let scenario = || one_to_one().liked().restarts(1);
    assert_broken(Mistake::ConfirmBeforeSync, scenario(), Promise::Durable);
    assert_broken(Mistake::MapNotSaved, scenario(), Promise::Served);
    assert_broken(Mistake::MapNotSaved, scenario(), Promise::Completes);
}

#[test]
fn a_drop_needs_enough_confirmations_on_open_links() {
    let scenario = || one_to_two().liked().lost_disk();
    assert_broken(Mistake::OneConfirmation, scenario(), Promise::Durable);
    assert_broken(Mistake::ConfirmationOutlivesLink, scenario(), Promise::DropsAreSafe);
}

#[test]
fn an_overflow_must_void_the_feed() {
    assert_broken(Mistake::OverflowIgnored, one_to_one().liked().overflow(), Promise::Durable);
}

#[test]
fn a_handover_must_flush_to_nodes_with_the_same_map() {
    let scenario = || one_to_one().ops(CLICKS).client_at(0);
    assert_broken(Mistake::HandoverWithoutFlush, scenario(), Promise::LastWriteStands);
    assert_broken(Mistake::HandoverWithoutFlush, scenario(), Promise::Monotonic);
    let scenario = onwards().ops(CLICKS).client_at(0);
    assert_broken(Mistake::AcknowledgementOfAnyMap, scenario, Promise::LastWriteStands);
}

#[test]
fn requests_must_follow_the_handovers() {
    let scenario = one_to_one().ops(CLICKS).client_at(1);
    assert_broken(Mistake::OwnNodeFirst, scenario, Promise::LastWriteStands);
    let scenario = || two_there_and_back().ops(CLICKS).client_at(0);
    assert_broken(Mistake::LatestOwnerFirst, scenario(), Promise::LastWriteStands);
    assert_broken(Mistake::RouteKeptAfterReturn, scenario(), Promise::LastWriteStands);
}

#[test]
fn floors_must_reach_the_owner() {
    let scenario = |ops| two_to_one().liked().ops(ops).client_at(0);
    assert_broken(Mistake::UserFloorsNotSent, scenario(ERASURE), Promise::StaysRemoved);
    assert_broken(Mistake::PostFloorsNotSent, scenario(&[Delete]), Promise::StaysRemoved);
    let scenario = || one_to_one().liked().ops(ERASURE).client_at(0);
    assert_broken(Mistake::UserFloorsNotRelayed, scenario(), Promise::StaysRemoved);
    assert_broken(Mistake::UserFloorsNotRelayed, scenario(), Promise::Converges);
}

#[test]
fn a_moved_choice_must_remove_the_other_kind() {
    let scenario = one_to_one().liked().ops(SWITCHES);
    assert_broken(Mistake::KindsMergedApart, scenario, Promise::OneChoice);
}

#[test]
fn a_consumer_must_replay_and_sweep() {
    let scenario = || one_there_and_back().liked().ops(&[Delete]).consumer();
    assert_broken(Mistake::NoReplayAfterReturn, scenario(), Promise::ConsumerEqualsNode);
    assert_broken(Mistake::ReturnNotSaved, scenario().restarts(1), Promise::ConsumerEqualsNode);
    assert_broken(Mistake::NoSweep, scenario(), Promise::ConsumerEqualsNode);
}

/// The number of states shows that no change of the model has cut the search short unnoticed.
fn assert_correct(scenario: Scenario, states: usize) {
    assert_eq!(check(scenario), states, "update the number if the model was meant to change");
}

/// Visits every state, asserts all promises, and returns the number of states.
fn check(scenario: Scenario) -> usize {
    let label = format!("{:?}, {:?}, {:?}", scenario.owners, scenario.ops, scenario.faults);
    let verdict = check_all(scenario);
    println!("{label}: {verdict}");
    assert!(verdict.violation.is_none(), "{label}: {verdict}");
    assert!(
        verdict.covered,
        "{label}: no move completes after all operations and faults: {verdict}"
    );
    verdict.states
}

fn assert_broken(mistake: Mistake, scenario: Scenario, promise: Promise) {
    let verdict = find_violation(scenario, mistake, promise);
    println!("{mistake:?}: {verdict}");
    assert!(verdict.violation.is_some(), "{mistake:?} does not break {promise:?}: {verdict}");
}

fn one_to_one() -> Scenario {
    Scenario::new("one node to one", &[A, B], &[A, B])
}

fn one_to_two() -> Scenario {
    Scenario::new("one node to two", &[A, B, B], &[A, B])
}

/// The owner has more nodes than `copies`.
fn one_to_three() -> Scenario {
    Scenario::new("one node to three", &[A, B, B, B], &[A, B])
}

fn two_to_one() -> Scenario {
    Scenario::new("two nodes to one", &[A, A, B], &[A, B])
}

fn two_to_two() -> Scenario {
    Scenario::new("two nodes to two", &[A, A, B, B], &[A, B])
}

fn onwards() -> Scenario {
    Scenario::new("to a second shard and a third", &[A, B, C], &[A, B, C])
}

fn one_there_and_back() -> Scenario {
    Scenario::new("one node to one and back", &[A, B], &[A, B, A])
}

fn two_there_and_back() -> Scenario {
    Scenario::new("two nodes to one and back", &[A, A, B], &[A, B, A])
}

fn back_to_the_second() -> Scenario {
    Scenario::new("to a third shard and back to the second", &[A, B, C], &[A, B, C, B])
}

const LIKE: &[Op] = &[Like(Up)];
const CLICKS: &[Op] = &[Like(Up), Unlike(Up)];
const ERASURE: &[Op] = &[Erase, Read];
const GENERATIONS: &[Op] = &[Delete, Reopen, Like(Up)];
const SWITCHES: &[Op] = &[Like(Down), Like(Up)];
