//! The image that a new node copies from a peer: it has no erased id, and damage in it does not pass unnoticed.

use likewise_state::codec::DecodeError;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Like, UserId};
use likewise_state::image::copy::{self, Audit};
use likewise_state::image::try_write_for_peer;
use likewise_state::length::CausalLength;
use likewise_state::state::{Keys, State};
use proptest::prelude::*;

use crate::erasure::{self, Model, any_step};
use crate::image::{check_consistency, some_likes, write};
use crate::states::node;

/// The copy at a node with another table key.
fn load(parts: &[Vec<u8>]) -> Result<State, DecodeError> {
    copy::load(&node(9), &parts[0], parts[1..].iter().cloned().map(Ok))
}

fn damage(state: &State) -> Option<String> {
    (Audit::of(state, 0, 2) + Audit::of(state, 1, 2)).damage()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, ..ProptestConfig::default() })]

    #[test]
    fn a_copy_that_was_written_during_changes_passes_its_audit_and_can_catch_up(
        before in prop::collection::vec(any_step(), 0..30),
        during in prop::collection::vec((1..15usize, any_step()), 0..30),
    ) {
        let (donor, mut model) = (State::new(Keys::for_tests()), Model::default());
        for step in &before {
            let _ = erasure::change(step, &donor, &mut model);
        }
        let (mut parts, mut missed) = (Vec::new(), Vec::new());
        for part in try_write_for_peer(&donor).unwrap() {
            parts.push(part);
            for (_, step) in during.iter().filter(|(at, _)| *at == parts.len()) {
                missed.extend(erasure::change(step, &donor, &mut model).map(|entry| donor.delta_of(&[entry])));
                donor.forget_ids();
            }
        }
        let copy = load(&parts).unwrap();
        prop_assert_eq!(damage(&copy), None);
        check_consistency(&copy);
        copy.merge_deltas(&missed);
        copy.settle();
        erasure::check(&copy, &model);
        prop_assert_eq!(copy.root_digest(), donor.root_digest());
    }
}

#[test]
fn the_first_snapshot_of_a_copy_lacks_an_id_that_was_erased_during_the_copy() {
    let has_name = |parts: &[Vec<u8>]| {
        parts.iter().any(|part| part.windows(10).any(|window| window == b"john.smith"))
    };
    let (donor, john) = (some_likes(), "john.smith1984");
    assert!(
        donor
            .raise(Like::new("p", "like", john).unwrap(), |_| Some(CausalLength::LIKED_ONCE))
            .changed()
    );
    // The number of this snapshot means nothing at the new node.
    donor.begin_snapshot(700);
    let mut parts = Vec::new();
    for part in try_write_for_peer(&donor).unwrap() {
        parts.push(part);
        if has_name(&parts) {
            let _ = donor.change_floor(
                Floor::User(UserId::new(john).unwrap()),
                FloorChange::Close,
                1_000,
            );
            donor.forget_ids();
        }
    }
    assert!(has_name(&parts));
    let copy = load(&parts).unwrap();
    assert!(copy.is_erased(UserId::new(john).unwrap()));
    assert!(!has_name(&write(&copy)));
    assert_eq!(copy.clean_snapshot(), 0);
}

/// Repair compares digests, so it mends any difference of a copy whose digests are true.
#[test]
fn a_flipped_bit_is_noticed_or_leaves_a_copy_with_true_digests() {
    let parts = Vec::from_iter(try_write_for_peer(&some_likes()).unwrap());
    let mut audited = 0;
    for number in 1..parts.len() {
        for at in (0..parts[number].len()).step_by(3) {
            let mut damaged = parts.clone();
            damaged[number][at] ^= 1 << (at % 8);
            match load(&damaged) {
                Ok(copy) if damage(&copy).is_some() => audited += 1,
                Ok(copy) => check_consistency(&copy),
                Err(_) => {}
            }
        }
    }
    assert!(audited > 100, "the audit has found only {audited} flipped bits");
}

#[test]
fn only_one_image_is_open_at_a_time() {
    let state = some_likes();
    let snapshot = likewise_state::image::write(&state);
    assert!(try_write_for_peer(&state).is_none());
    drop(snapshot);
    assert!(try_write_for_peer(&state).is_some());
}
