//! The deleted posts and erased users that a node collects over the years don't make its other work larger.

use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::image::copy::Audit;
use likewise_state::length::Action;
use likewise_state::scope::Scope;
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, State};

use crate::dropping::drop_slot;
use crate::image::{load, write};

fn like(state: &State, number: u32) {
    let post = format!("room/{number}");
    let like = Like::new(&post, "like", "ann").unwrap();
    assert!(state.write(like, |held| held.length().target(Action::Like)).changed());
}

fn change(state: &State, number: u32, change: FloorChange) {
    state.change_floor(Floor::Post(PostId::new(&format!("room/{number}")).unwrap()), change, 1);
}

#[test]
fn a_scope_skips_deleted_posts_until_they_are_reopened() {
    let scope = Scope::new("room/", Kind::LIKE);
    let new = State::new(Keys::for_tests());
    (0..10).for_each(|number| like(&new, number));
    let old = State::new(Keys::for_tests());
    (0..1_000).for_each(|number| like(&old, number));
    (10..2_000).for_each(|number| change(&old, number, FloorChange::Close));
    let restarted = load(&write(&old), Keys::for_tests()).unwrap();
    for state in [old, restarted] {
        assert_eq!(state.work_of_scope(scope), new.work_of_scope(scope));
        assert_eq!(state.total(scope), new.total(scope));
        change(&state, 500, FloorChange::Open);
        like(&state, 500);
        assert_eq!(state.total(scope).posts, 11);
        // The folder must outlast its liked posts, because the deleted posts still need its name.
        for slot in 0..SLOTS {
            drop_slot(&state, slot, 100);
            if slot % 32 == 31 {
                state.settle();
                assert_eq!(Audit::of(&state, 0, 1).damage(), None);
            }
        }
    }
}

#[test]
fn erased_users_are_written_in_small_pieces_that_add_up_to_one_delta() {
    let state = State::new(Keys::for_tests());
    for number in 0..4_096 {
        let user = number.to_string();
        state.change_floor(Floor::User(UserId::new(&user).unwrap()), FloorChange::Close, 1);
    }
    let all = state.some_user_floors(0, usize::MAX);
    let pages: Vec<_> = state.pages_of_user_floors().collect();
    assert!(pages.len() > 1 && pages.iter().flat_map(|page| page.entries()).eq(all.entries()));

    let whole_parts = write(&state);
    assert!(whole_parts.iter().any(|part| part[1..] == *all.as_bytes()));
    let mut image = likewise_state::image::write(&state);
    let mut parts = Vec::new();
    let mut part = Vec::new();
    while let Some(piece) = image.next_piece() {
        assert!((1..100_000).contains(&piece.bytes.len()));
        part.extend_from_slice(piece.bytes);
        if piece.ends_part {
            parts.push(std::mem::take(&mut part));
        }
    }
    assert_eq!(parts, whole_parts);
}
