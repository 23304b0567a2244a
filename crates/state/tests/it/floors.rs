//! Deletion: nothing under a floor comes back, and its memory is freed.

use likewise_state::delta::Delta;
use likewise_state::floor::{Deleted, Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::scope::Scope;
use likewise_state::slot::SLOTS;
use likewise_state::state::{Raised, State};

use crate::states::{load_chunks, state};

const NOW: u64 = 1_772_352_900_000_000;

fn post() -> PostId<'static> {
    PostId::new("p").unwrap()
}

fn write(state: &State, kind: &str, user: &str, action: Action) -> Raised {
    state.write(Like::new("p", kind, user).unwrap(), |held| held.length().target(action))
}

/// Likes of both kinds in every form of a user set, some of which were removed again.
fn fill(state: &State, users: usize) {
    for kind in ["like", "heart"] {
        for user in 0..users {
            let name = format!("user-{user}");
            assert!(write(state, kind, &name, Action::Like).changed());
            if user % 7 == 3 {
                assert!(write(state, kind, &name, Action::Unlike).changed());
            }
        }
    }
}

fn counts(state: &State) -> [u64; 2] {
    ["like", "heart"].map(|kind| state.count(post(), Kind::new(kind).unwrap()))
}

/// The same state, read from its chunks.
fn copied(state: &State) -> State {
    let copy = self::state();
    load_chunks(state, &copy);
    assert_eq!(copy.root_digest(), state.root_digest());
    let (found, expected) = (copy.totals(), state.totals());
    assert_eq!((found.posts, found.likes), (expected.posts, expected.likes));
    copy
}

/// Merges everything that `old` holds, as a lagging node or an old backup brings it.
fn merge_all(state: &State, old: &State) {
    let mut delta = Delta::default();
    for slot in 0..SLOTS {
        old.for_each_entry(slot, |entry, value| delta.push(entry, value));
    }
    state.merge_delta(&delta);
    load_chunks(old, state);
}

#[test]
fn a_deleted_post_stays_empty_whatever_brings_its_likes_again() {
    for users in [1, 3, 20, 300, 2_000] {
        let (old, state) = (state(), state());
        fill(&old, users);
        fill(&state, users);
        let deleted = state.change_floor(Floor::Post(post()), FloorChange::Close, NOW);
        assert!(deleted.changed() && state.has_floors());
        for state in [&state, &copied(&state)] {
            merge_all(state, &old);
            assert_eq!(counts(state), [0, 0], "{users} users");
            assert_eq!(state.totals().likes, 0);
            assert_eq!((state.totals().posts, state.deleted_posts()), (0, 1));
            assert_eq!(
                state.count_of_user(UserId::new("user-0").unwrap(), Scope::everywhere(Kind::LIKE)),
                0
            );
            let refused = write(state, "wow", "ann", Action::Like);
            assert_eq!((refused.deleted, refused.changed()), (Some(Deleted::Post), false));
        }
        let opened = state.change_floor(Floor::Post(post()), FloorChange::Open, NOW);
        assert!(opened.changed());
        assert_eq!(state.deleted_posts(), 0);
        merge_all(&state, &old);
        assert_eq!(counts(&state), [0, 0], "{users} users");
        fill(&state, users);
        assert_eq!(counts(&state), counts(&old));
        assert_eq!(counts(&copied(&state)), counts(&old));
        // The node that was deleted from and the lagging one agree in the end.
        merge_all(&old, &state);
        assert_eq!(old.root_digest(), state.root_digest());
    }
}

#[test]
fn clearing_a_kind_keeps_the_others_and_versions_never_go_back() {
    for (kind, left) in [("like", [0, 17]), ("heart", [17, 0])] {
        let state = state();
        fill(&state, 20);
        let like = Like::new("p", kind, "user-0").unwrap();
        let before = state.length(like);
        let kind = Kind::new(kind).unwrap();
        let floor = Floor::Kind(post(), kind);
        assert!(state.change_floor(floor, FloorChange::Clear, NOW).changed());
        assert_eq!(counts(&state), left);
        // A like from before, sent again with the version that the client saw, changes nothing.
        assert!(!state.write(like, |_| before.target(Action::Like)).changed());
        assert!(state.length(like) > before && !state.length(like).liked());
        let again = state.write(like, |held| held.length().target(Action::Like));
        assert!(again.changed() && again.after.length().value() == NOW / 4 * 4 + 5);
        assert_eq!(state.count(post(), kind), 1);
        let second = state.change_floor(floor, FloorChange::Clear, 0);
        assert!(second.changed(), "a clock that is behind deletes too");
        assert_eq!(state.count(post(), kind), 0);
    }
}

#[test]
fn voters_with_different_floors_report_different_digests() {
    for kind in [Kind::LIKE, Kind::new("heart").unwrap()] {
        for floor in [Floor::Post(post()), Floor::Kind(post(), kind)] {
            let (one, other) = (state(), state());
            for state in [&one, &other] {
                let _ = write(state, kind.as_str(), "ann", Action::Like);
            }
            assert_eq!(one.post(post(), kind), other.post(post(), kind));
            let _ = one.change_floor(floor, FloorChange::Clear, NOW);
            let _ = write(&one, kind.as_str(), "ann", Action::Like);
            assert_ne!(one.post(post(), kind).digest, other.post(post(), kind).digest);
            // What they exchange makes them equal.
            let entries = one.entry_refs(post(), kind, 100, [].into_iter());
            other.merge_delta(&one.delta_of(&entries));
            assert_eq!(one.post(post(), kind), other.post(post(), kind));
        }
    }
}

#[test]
fn an_untouched_like_of_a_cleared_post_has_the_version_of_the_floor() {
    let state = state();
    let _ = state.change_floor(Floor::Post(post()), FloorChange::Clear, NOW);
    let length = state.length(Like::new("p", "new-kind", "ann").unwrap());
    assert_eq!(length, CausalLength::new(NOW / 4 * 4 + 4).unwrap());
}
