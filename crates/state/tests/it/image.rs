//! Images of the memory: read whole while likes come and go, and refused where they are damaged.

use likewise_state::codec::{DecodeError, Format};
use likewise_state::digest::DigestKey;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::image::{ImageLoader, table_key};
use likewise_state::length::CausalLength;
use likewise_state::scope::Scope;
use likewise_state::state::{Keys, State};
use likewise_state::table_key::TableKey;
use proptest::prelude::*;

use crate::erasure::{self, Model, POSTS, USERS, any_step};
use crate::states::load_chunks;

pub(crate) fn write(state: &State) -> Vec<Vec<u8>> {
    likewise_state::image::write(state).collect()
}

pub(crate) fn load(parts: &[Vec<u8>], keys: Keys) -> Result<State, DecodeError> {
    let state = State::new(keys);
    let loader = ImageLoader::new(&state, &parts[0], Format::default())?;
    for part in &parts[1..] {
        loader.load(part)?;
    }
    loader.index(0, 1);
    let loaded = loader.loaded()?;
    for share in 0..3 {
        loaded.link(share, 3)?;
    }
    loaded.finish();
    state.settle();
    Ok(state)
}

/// Checks that everything that is derived from the likes agrees with them.
pub(crate) fn check_consistency(state: &State) {
    let copy = State::new(Keys::for_tests());
    load_chunks(state, &copy);
    assert_eq!(state.root_digest(), copy.root_digest());
    assert_eq!(state.root_digest_without_times(), copy.root_digest_without_times());
    assert_eq!(state.totals().likes, copy.totals().likes);
    assert_eq!(state.deleted_posts(), copy.deleted_posts());
    for user in 0..USERS {
        let user = erasure::user_name(user);
        let liked = (0..POSTS).filter(|&post| {
            let post = erasure::post_name(post);
            state.length(Like::new(&post, "like", &user).unwrap()).liked()
        });
        let user = UserId::new(&user).unwrap();
        assert_eq!(state.count_of_user(user, Scope::everywhere(Kind::LIKE)), liked.count() as u64);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, ..ProptestConfig::default() })]

    #[test]
    fn an_image_and_the_changes_since_it_began_are_the_whole_state(
        before in prop::collection::vec(any_step(), 0..30),
        during in prop::collection::vec((1..15usize, any_step()), 0..30),
    ) {
        let state = State::new(Keys::for_tests());
        let mut model = Model::default();
        for step in &before {
            let _ = erasure::change(step, &state, &mut model);
        }
        let mut image = Vec::new();
        let mut journal = Vec::new();
        // Empty parts are left out, so steps come between parts that have something.
        for part in likewise_state::image::write(&state) {
            image.push(part);
            for (_, step) in during.iter().filter(|(at, _)| *at == image.len()) {
                let entry = erasure::change(step, &state, &mut model);
                journal.extend(entry.map(|entry| state.delta_of(&[entry])));
                state.forget_ids();
            }
        }
        // The last changes may be lost: a power cut can come before they are on the disk.
        check_consistency(&load(&image, Keys::for_tests()).unwrap());

        let others = [TableKey::new([9; 16]), Keys::for_tests().table];
        for table in others {
            let loaded = load(&image, Keys { table, ..Keys::for_tests() }).unwrap();
            loaded.merge_deltas(&journal);
            loaded.settle();
            erasure::check(&loaded, &model);
            check_consistency(&loaded);
            prop_assert_eq!(loaded.root_digest(), state.root_digest());
        }
    }
}

#[test]
fn a_node_whose_secret_has_changed_reads_its_image() {
    let state = some_likes();
    let image = write(&state);
    let keys = Keys {
        digest: DigestKey::new([7; 16]),
        table: table_key(&image[0]).unwrap(),
        ..Keys::for_tests()
    };
    let loaded = load(&image, keys).unwrap();
    assert_eq!(loaded.totals(), state.totals());
    let copy = State::new(keys);
    load_chunks(&state, &copy);
    assert_eq!(loaded.root_digest(), copy.root_digest());
    assert!(
        table_key(&image[1]).is_err() && ImageLoader::new(&copy, &image[1], Format::V3).is_err()
    );
}

#[test]
fn an_image_has_no_part_of_the_id_of_an_erased_user() {
    let state = State::new(Keys::for_tests());
    let has_name = |state: &State| {
        write(state).iter().any(|part| part.windows(10).any(|window| window == b"john.smith"))
    };
    for user in ["john.smith1984", "ann-7"] {
        let like = Like::new("p", "like", user).unwrap();
        assert!(state.raise(like, |_| Some(CausalLength::LIKED_ONCE)).changed());
    }
    assert!(has_name(&state));
    let john = Floor::User(UserId::new("john.smith1984").unwrap());
    assert!(state.change_floor(john, FloorChange::Close, 1_000).changed());
    state.forget_ids();
    assert!(!has_name(&state));
    let loaded = load(&write(&state), Keys::for_tests()).unwrap();
    assert!(!has_name(&loaded));
    assert_eq!(loaded.likers(PostId::new("p").unwrap(), Kind::LIKE, None, 9), ["ann-7"]);
}

/// Posts in every form that they take in memory, and ids as well.
pub(crate) fn some_likes() -> State {
    let state = State::new(Keys::for_tests());
    for (post, kind, users) in [("a", "like", 2), ("7", "heart", 9), ("b-1", "like", 300)] {
        for user in 0..users {
            let name = if user % 2 == 0 { format!("user-{user}") } else { format!("{user}.x") };
            let like = Like::new(post, kind, &name).unwrap();
            let length = CausalLength::new(1 + user % 3 / 2);
            assert!(state.raise(like, |_| length).changed());
        }
    }
    state
}

#[test]
fn a_damaged_image_is_an_error_or_a_state_that_can_be_used() {
    let image = write(&some_likes());
    let twice: Vec<_> = image.iter().chain(image.last()).cloned().collect();
    assert!(load(&twice, Keys::for_tests()).is_err(), "a part comes twice");

    let (mut refused, mut used) = (0, 0);
    for number in 1..image.len() {
        for at in 0..image[number].len() {
            let mut damaged = image.clone();
            damaged[number][at] ^= 1 << (at % 8);
            let Ok(state) = load(&damaged, Keys::for_tests()) else {
                refused += 1;
                continue;
            };
            used += 1;
            let post = PostId::new("b-1").unwrap();
            let _ = (state.likers(post, Kind::LIKE, None, 1_000), state.totals());
            let like = Like::new("b-1", "like", "user-4").unwrap();
            let _ = state
                .raise(like, |held| held.length().target(likewise_state::length::Action::Like));
            assert!(state.chunks().count() < 10);
        }
    }
    assert!(refused > 100 && used > 100, "{refused} refused, {used} used");
}
