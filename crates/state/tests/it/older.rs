//! The deletions of release 0.2.0.

use likewise_state::delta::Delta;
use likewise_state::floor::{Floor, FloorChange, Rule};
use likewise_state::id::Like;
use likewise_state::lattice::Lattice;
use likewise_state::slot::SLOTS;
use likewise_state::state::State;

use crate::generations::{NOW, ann, click};
use crate::states::{node, state};
use FloorChange::{Clear, Close, Open};

fn by_clock(state: &State, floor: Floor<'_>, change: FloorChange, now: u64) {
    assert!(state.change_floor_with(floor, change, now, Rule::Clock, |_, _, _| {}).changed());
}

fn repeat_old_deletions(state: &State) -> usize {
    let mut entries = Delta::default();
    (0..SLOTS).for_each(|slot| state.repeat_old_deletions(slot, &mut entries, 100));
    state.merge_delta(&entries);
    entries.len()
}

#[test]
fn repeating_an_old_deletion_removes_the_likes_that_have_beaten_it() {
    for owner in [Floor::Post(ann().post), Floor::User(ann().user)] {
        let (mut state, peer) = (state(), state());
        by_clock(&state, owner, Close, NOW);
        by_clock(&peer, Floor::Kind(ann().post, ann().kind), Clear, 2 * NOW);
        assert!(click(&peer, ann()));
        let _ = state.merge(&peer);
        assert_eq!(state.totals().likes, 1);
        assert!(repeat_old_deletions(&state) > 0);
        assert_eq!(state.totals().likes, 0);
        let floors = state.floors_of(ann());
        assert!(floors.post.max(floors.user).is_past_first_generation());
        assert_eq!(repeat_old_deletions(&state), 0);
    }
}

#[test]
fn a_user_who_was_reopened_under_another_pseudonym_is_not_erased_again() {
    // A node prefers the lower key, so one of the two orders changes the pseudonym.
    for keys in [[1, 2], [2, 1]] {
        let [mut state, peer] = keys.map(node);
        by_clock(&state, Floor::User(ann().user), Close, NOW);
        by_clock(&peer, Floor::User(Like::new("p", "like", "bob").unwrap().user), Clear, NOW);
        let _ = state.merge(&peer);
        by_clock(&state, Floor::User(ann().user), Open, NOW);
        assert_eq!(repeat_old_deletions(&state), 0);
        assert!(click(&state, ann()));
    }
}

#[test]
fn an_old_erasure_is_repeated_once_no_floor_can_be_its_reopening() {
    let [mut state, peer] = [1, 2].map(node);
    let bob = Floor::User(Like::new("p", "like", "bob").unwrap().user);
    by_clock(&state, Floor::User(ann().user), Close, NOW);
    by_clock(&peer, bob, Clear, 2 * NOW);
    let _ = state.merge(&peer);
    assert_eq!(repeat_old_deletions(&state), 0);
    let seen = state.old_deletions_seen();
    peer.change_floor(bob, Close, NOW);
    let _ = state.merge(&peer);
    assert!(state.old_deletions_seen() > seen);
    assert_eq!(repeat_old_deletions(&state), 1);
}
