//! A kept page lasts only as long as it is true, and as long as the ids of its users.

use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::kept_pages::{Kept, MissingPage, PageForm};
use likewise_state::length::CausalLength;
use likewise_state::page::Order;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};

const FORM: PageForm = PageForm { encoding: "test", order: Order::Newest, len: 50 };

fn post(id: &str) -> PostId<'_> {
    PostId::new(id).unwrap()
}

fn set(state: &State, post: &str, user: &str, length: u64, second: u32) {
    let value = Value::new(CausalLength::new(length).unwrap(), Time::new(second));
    assert!(state.raise(Like::new(post, "like", user).unwrap(), |_| Some(value)).changed());
}

fn add_popular(state: &State, post: &str) {
    (0..20).for_each(|user| set(state, post, &format!("{post}-{user}"), 1, 100));
}

fn delete(state: &State, floor: Floor<'_>) {
    let _ = state.change_floor(floor, FloorChange::Close, 1);
    state.settle();
}

fn missing(state: &State, id: &str) -> MissingPage {
    let Kept::Missing(missing) = state.kept_page(post(id), Kind::LIKE, FORM) else {
        panic!("the page of {id} should be missing");
    };
    missing
}

fn kept(state: &State, id: &str, form: PageForm) -> Option<Vec<u8>> {
    match state.kept_page(post(id), Kind::LIKE, form) {
        Kept::Page(page) => Some(page.as_ref().to_vec()),
        Kept::Missing(_) | Kept::Never => None,
    }
}

fn state_with_page() -> State {
    let state = State::new(Keys::for_tests());
    add_popular(&state, "p");
    state.keep_page(missing(&state, "p"), b"page");
    assert_eq!(kept(&state, "p", FORM).unwrap(), b"page");
    state
}

#[test]
fn a_page_is_served_only_in_its_form_and_until_its_post_changes() {
    let changes: [fn(&State); 4] = [
        |state| set(state, "p", "new", 1, 100),
        |state| set(state, "p", "p-3", 2, 0),
        |state| set(state, "p", "p-3", 1, 99),
        |state| delete(state, Floor::Post(post("p"))),
    ];
    for change in changes {
        let state = state_with_page();
        add_popular(&state, "other");
        assert!(kept(&state, "p", FORM).is_some());
        assert_eq!(kept(&state, "other", FORM), None);
        assert_eq!(kept(&state, "p", PageForm { len: 49, ..FORM }), None);
        change(&state);
        assert_eq!(kept(&state, "p", FORM), None);
    }
}

#[test]
fn a_page_with_a_like_that_came_and_went_is_not_kept() {
    let state = State::new(Keys::for_tests());
    add_popular(&state, "p");
    let before = missing(&state, "p");
    set(&state, "p", "ann", 1, 200);
    delete(&state, Floor::User(UserId::new("ann").unwrap()));
    state.keep_page(before, b"a page with ann");
    assert_eq!(kept(&state, "p", FORM), None);
}

#[test]
fn no_page_outlives_the_id_of_a_user_or_a_shortage_of_memory() {
    let ends: [fn(&State); 3] = [
        |state| delete(state, Floor::User(UserId::new("p-3").unwrap())),
        // The users have no other likes, so their ids go with the post.
        |state| delete(state, Floor::Post(post("p"))),
        State::drop_caches,
    ];
    for end in ends {
        let state = state_with_page();
        // An outdated page is never served, so only the page of an unchanged post shows that all pages are gone.
        add_popular(&state, "other");
        state.keep_page(missing(&state, "other"), b"other page");
        assert!(kept(&state, "other", FORM).is_some());
        end(&state);
        assert_eq!(kept(&state, "other", FORM), None);
    }
}

#[test]
fn the_oldest_pages_make_room() {
    let state = State::new(Keys::for_tests());
    state.limit_caches(32 * 100_000);
    let posts = Vec::from_iter((0..30).map(|number| format!("post-{number}")));
    for id in &posts {
        add_popular(&state, id);
        state.keep_page(missing(&state, id), &[0; 9_000]);
    }
    let are_kept = Vec::from_iter(posts.iter().map(|id| kept(&state, id, FORM).is_some()));
    assert_eq!(are_kept, [vec![false; 20], vec![true; 10]].concat());
}
