//! Slots that move away: what is dropped leaves no trace, and until then queries can leave it out.
//! [`indexes`](crate::indexes) drops slots between other changes.

use likewise_state::digest::Digest;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::page::{Listed, Order, PageRequest};
use likewise_state::query::all::{CountOfUser, PageOfScope};
use likewise_state::query::scans::LikedPostsTotal;
use likewise_state::query::{Query, answer_within};
use likewise_state::scope::Scope;
use likewise_state::slot::{SLOTS, Slots};
use likewise_state::state::dropping::Remainder;
use likewise_state::state::erasure::USER_FLOORS_SLOT;
use likewise_state::state::{Keys, State};
use likewise_state::top::Ranking;
use likewise_state::value::{Time, Value};

pub(crate) fn drop_slot(state: &State, slot: usize, entries: usize) {
    let mut left = Some(Remainder::all(slot, state.posts_digest(slot)));
    while let Some(remainder) = left {
        left = state.drop_step(remainder, entries);
    }
}

/// A state with an erased user, and with the likes and deletions of those of 3,000 posts that are in these slots.
fn state(slots: Slots) -> State {
    let state = State::new(Keys::for_tests());
    state.change_floor(Floor::User(UserId::new("gone").unwrap()), FloorChange::Close, 0);
    for number in 0..3_000_u32 {
        let post = format!("{}/{number}", number % 2);
        let id = PostId::new(&post).unwrap();
        if !slots.contains(state.slot(id)) {
            continue;
        }
        for user in 0..=number % 7 {
            let kind = ["like", "heart"][user as usize / 5];
            let name = format!("user-{user}");
            let value = Value::new(CausalLength::LIKED_ONCE, Time::new(1 + number % 20));
            state.raise(Like::new(&post, kind, &name).unwrap(), |_| Some(value));
        }
        if number % 100 == 0 {
            state.change_floor(Floor::Post(id), FloorChange::Close, 0);
        }
    }
    state.settle();
    state
}

fn odd_slots() -> Slots {
    (1..SLOTS).step_by(2).collect()
}

#[test]
fn a_dropped_slot_leaves_only_the_floors_of_users() {
    let leaving = odd_slots() | Slots::one(USER_FLOORS_SLOT);
    let (dropped, kept) = (state(Slots::ALL), state(Slots::ALL - leaving));
    leaving.iter().for_each(|slot| drop_slot(&dropped, slot, 3));
    dropped.settle();
    assert_eq!((dropped.root_digest(), dropped.totals()), (kept.root_digest(), kept.totals()));
    assert_eq!(dropped.deleted_posts(), kept.deleted_posts());
    assert!(!dropped.occupied().intersects(&leaving));
    assert!(dropped.is_erased(UserId::new("gone").unwrap()));
}

#[test]
fn a_slot_that_has_changed_is_kept() {
    let state = state(Slots::ALL);
    let like = Like::new("0/2", "like", "late").unwrap();
    let slot = state.slot(like.post);
    let remainder = Remainder::all(slot, state.posts_digest(slot));
    state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
    let before = state.posts_digest(slot);
    assert_eq!(state.drop_step(remainder, usize::MAX / 2), None);
    assert!(state.posts_digest(slot) == before && before != Digest::default());
    assert!(state.occupied().contains(slot));
}

#[test]
fn queries_about_some_slots_have_the_answers_of_a_node_with_only_those() {
    fn check<Q: Query<Answer: PartialEq + std::fmt::Debug>>([all, part]: &[State; 2], query: Q) {
        assert_ne!(query.answer(all), query.answer(part), "the other slots would not show");
        assert_eq!(answer_within(&query, all, &odd_slots()), query.answer(part));
    }
    let states = &[state(Slots::ALL), state(odd_slots())];
    let user = UserId::new("user-3").unwrap();
    let kind = Kind::LIKE;
    let after = Some(Listed { post: "0".to_owned(), at: Time::new(9), ..Listed::default() });
    let scope = Scope::everywhere(kind);
    let page = PageRequest { after, ..PageRequest::first(Order::Newest, 30) };
    check(states, PageOfScope { scope, user: Some(user), page });
    check(states, LikedPostsTotal);
    let times = Time::new(15).zip(Time::new(u32::MAX)).map(|(since, until)| since..=until);
    check(states, Ranking { times, ..Ranking::first(scope, 10) }.by_score());
    for (prefix, kinds) in [("", "like"), ("", "*"), ("1/", "like"), ("1/", "*")] {
        let scope = Scope::new(prefix, Kinds::new(kinds).unwrap());
        check(states, scope);
        check(states, CountOfUser(user, scope));
        check(states, Ranking::first(scope, 10).by_score());
        for user in [None, Some(user)] {
            let page = PageRequest {
                order: Order::Newest,
                times: PageRequest::ALL_TIMES,
                after: None,
                limit: 30,
            };
            check(states, PageOfScope { scope, user, page });
        }
    }
}
