//! The work that large deletions leave: what holds while it is going on, and what is left after it.

use likewise_state::chunk::ChunkLoader;
use likewise_state::floor::{Floor, FloorChange, Rule};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::scope::Scope;
use likewise_state::state::sweep::{Erased, SweepDue};
use likewise_state::state::{Keys, Raised, State, Totals};

use crate::image;

fn like(state: &State, post: &str, kind: &str, user: &str) -> Raised {
    state.write(Like::new(post, kind, user).unwrap(), |held| held.length().target(Action::Like))
}

fn begin(state: &State, floor: Floor<'_>, change: FloorChange) -> Raised {
    state.change_floor_with(floor, change, 1_000, Rule::Generations, |_, _, _| {})
}

fn post(id: &str) -> PostId<'_> {
    PostId::new(id).unwrap()
}

fn ann() -> UserId<'static> {
    UserId::new("ann").unwrap()
}

/// Ann likes 2,000 posts, which have no other likes.
fn likes_of_ann() -> State {
    let state = State::new(Keys::for_tests());
    (0..2_000).for_each(|n| {
        _ = like(&state, &format!("https://a.example/{}/{n}", n / 10), "like", "ann")
    });
    state
}

/// Whether the image has posts, or a group of names with more than free positions.
fn image_has_ids(state: &State) -> bool {
    image::write(state).iter().any(|part| match part[0] {
        7 => true,
        8 | 9 => part[3..].iter().any(|&byte| byte != 0),
        _ => false,
    })
}

#[test]
fn a_large_erasure_takes_steps_and_leaves_nothing() {
    let state = likes_of_ann();
    assert!(image_has_ids(&state));
    let floor = begin(&state, Floor::User(ann()), FloorChange::Close).entry.unwrap();
    assert!(state.is_erasing() && state.totals().likes > 1_000);
    assert!(like(&state, "p", "like", "ann").deleted.is_some());
    assert_eq!(state.sweep(1_000), []);
    assert_eq!(state.sweep(1_000), [Erased { floor, likes: 2_000 }]);
    assert_eq!((state.totals(), state.sweep_due()), (Totals::default(), SweepDue::Never));
    assert!(!image_has_ids(&state), "posts, users or folders are left");
}

#[test]
fn voters_agree_on_a_post_however_far_their_erasures_are() {
    let (behind, done) = (likes_of_ann(), likes_of_ann());
    begin(&behind, Floor::User(ann()), FloorChange::Close);
    done.change_floor(Floor::User(ann()), FloorChange::Close, 1_000);
    for id in (0..2_000).map(|n| format!("https://a.example/{}/{n}", n / 10)) {
        assert!(!behind.length(Like::new(&id, "like", "ann").unwrap()).liked());
        assert_eq!(behind.post(post(&id), Kind::LIKE), done.post(post(&id), Kind::LIKE));
    }
    assert_eq!(behind.sweep(usize::MAX)[0].likes, 2_000);
}

#[test]
fn likes_that_come_while_a_user_is_cleared_stay() {
    let state = likes_of_ann();
    begin(&state, Floor::User(ann()), FloorChange::Clear);
    for n in (0..2_000).step_by(20) {
        assert!(
            like(&state, &format!("https://a.example/{}/{n}", n / 10), "like", "ann").changed()
        );
    }
    state.settle();
    assert_eq!(state.totals(), Totals { posts: 100, likes: 100, users: 1 });
    assert_eq!(state.count_of_user(ann(), Scope::everywhere(Kind::LIKE)), 100);
}

#[test]
fn the_user_of_a_floor_without_an_id_is_searched_in_steps() {
    let (origin, state) = (State::new(Keys::for_tests()), likes_of_ann());
    (0..8_000).for_each(|n| _ = like(&state, "p", "like", &format!("user-{n}")));
    let floor = origin.change_floor(Floor::User(ann()), FloorChange::Close, 0).entry.unwrap();
    origin.forget_ids();
    for (entry, value) in origin.delta_of(&[floor]).entries() {
        state.merge_entry(entry, value, |_, _, _| {});
    }
    let id = post("https://a.example/199/1999");
    state.search_ahead(id, Kind::LIKE);
    assert_eq!(state.post(id, Kind::LIKE), origin.post(id, Kind::LIKE), "voters don't wait for it");
    let steps = std::iter::from_fn(|| state.is_erasing().then(|| state.sweep(500))).count();
    assert!(steps >= 7, "{steps} steps");
    assert_eq!(state.totals(), Totals { posts: 1, likes: 8_000, users: 8_000 });
}

#[test]
fn a_popular_post_is_gone_at_once_and_its_users_follow() {
    let state = likes_of_ann();
    (0..3_000)
        .for_each(|n| _ = like(&state, "hot", ["like", "heart"][n % 2], &format!("user-{n}")));
    like(&state, "hot", "like", "ann");
    assert_eq!(state.count_of_user(ann(), Scope::everywhere(Kind::LIKE)), 2_001);
    begin(&state, Floor::Post(post("hot")), FloorChange::Close);
    // The deletion has unlinked 256 of 3,001 users, and Ann, who is among them, has other likes.
    assert_eq!(state.totals(), Totals { posts: 2_000, likes: 2_000, users: 2_746 });
    assert_eq!(state.count_of_user(ann(), Scope::everywhere(Kind::LIKE)), 2_000);
    let digest = state.root_digest();
    state.settle();
    assert_eq!((state.totals().users, state.root_digest()), (1, digest));
    for kinds in [2, 2, 1] {
        assert_eq!(state.kinds(post("hot")).len(), kinds, "streams report the kinds for a while");
        state.forget_kinds();
        state.settle();
    }
    assert_eq!(state.sweep_due(), SweepDue::Never);
}

#[test]
fn a_transfer_keeps_the_users_that_it_may_refer_to_again() {
    let (from, to, mut loader) =
        (State::new(Keys::for_tests()), State::new(Keys::for_tests()), ChunkLoader::default());
    let ids = Vec::from_iter((0..400).map(|n| format!("{n}{}", "x".repeat(400))));
    ids.iter().for_each(|id| _ = like(&from, id, "like", "ann"));
    let mut chunks = from.chunks();
    let deleted = loader.load(&to, &chunks.next().unwrap()).unwrap();
    for id in ids.iter().filter(|id| to.count(post(id), Kind::LIKE) > 0) {
        to.change_floor(Floor::Post(post(id)), FloorChange::Close, 0);
    }
    assert_eq!((to.totals().users, to.sweep_due()), (1, SweepDue::Later));
    chunks.for_each(|chunk| _ = loader.load(&to, &chunk).unwrap());
    assert!(
        deleted < 400
            && to.count_of_user(ann(), Scope::everywhere(Kind::LIKE)) == 400 - deleted as u64
    );
}

#[test]
fn a_like_above_the_floor_outlives_the_deletion_of_many() {
    let state = State::new(Keys::for_tests());
    (0..1_000).for_each(|n| _ = like(&state, "hot", "like", &format!("user-{n}")));
    let later = Like::new("hot", "like", "user-7").unwrap();
    assert!(state.raise(later, |_| CausalLength::new(101)).changed());
    state.merge_entry(
        Floor::Post(post("hot")).into(),
        CausalLength::new(100).unwrap().into(),
        |_, _, _| {},
    );
    state.settle();
    assert_eq!(state.totals(), Totals { posts: 1, likes: 1, users: 1 });
    assert_eq!(
        (
            state.length(later).value(),
            state.count_of_user(later.user, Scope::everywhere(Kind::LIKE))
        ),
        (101, 1)
    );
}
