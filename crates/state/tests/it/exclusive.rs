//! Exclusive kinds against their definition: of the entries of a user in a group, the greatest (round, kind, version) stays.

use std::collections::BTreeMap;

use likewise_state::delta::Delta;
use likewise_state::exclusive::rank;
use likewise_state::floor::Floor;
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::state::{Keys, Source, State};
use proptest::prelude::*;

use crate::image;
use crate::states::load_chunks;

/// More kinds than a post keeps without entries, so that both ways to find a choice are used.
const CHOICES: u8 = 12;
const USERS: [&str; 3] = ["ann", "bob", "cid"];

#[derive(Clone, Copy, Debug)]
enum Entry {
    /// The numbers of the user and the choice, and the version.
    Choice(usize, u8, u64),
    Floor(u64),
}

fn choice(number: u8) -> String {
    format!("vote:{}", char::from(b'a' + number))
}

fn post() -> PostId<'static> {
    PostId::new("poll").unwrap()
}

fn group() -> Kind<'static> {
    Kind::new_or_group("vote:").unwrap()
}

fn length(number: u64) -> CausalLength {
    CausalLength::new(number).unwrap()
}

/// Merges the entries, and returns the changes as a journal has them.
fn merge(state: &State, entries: &[Entry]) -> Delta {
    let mut journal = Delta::default();
    for &entry in entries {
        let on_change =
            |entry: likewise_state::entry::Entry<'_>, value, _| journal.push(entry, value);
        match entry {
            Entry::Choice(user, kind, version) => {
                let kind = choice(kind);
                let like = Like::new("poll", &kind, USERS[user]).unwrap();
                state.merge_entry(like.into(), length(version).into(), on_change)
            }
            Entry::Floor(to) => {
                state.merge_entry(Floor::Kind(post(), group()).into(), length(to).into(), on_change)
            }
        };
    }
    state.settle();
    journal
}

/// The last version of a kind in the order of all entries, up to the winner.
fn version(kind: u8, winner: Option<(u64, u8, u64)>, floor: u64) -> u64 {
    let is_passed = |&version: &u64| Some((version.div_ceil(2), kind, version)) <= winner;
    (1..30).filter(is_passed).max().unwrap_or(0).max(floor)
}

fn check(state: &State, entries: &[Entry]) {
    let floors = entries.iter().map(|entry| if let Entry::Floor(to) = entry { *to } else { 0 });
    let (floor, mut counts) = (floors.max().unwrap_or(0), BTreeMap::new());
    for (number, user) in USERS.into_iter().enumerate() {
        let own = entries.iter().filter_map(|&entry| match entry {
            Entry::Choice(of, kind, version) if of == number => {
                Some((version.div_ceil(2), kind, version))
            }
            _ => None,
        });
        let winner = own.max();
        let shown = state.kinds_of(post(), group().into(), Some(UserId::new(user).unwrap()));
        assert_eq!(shown.length.value(), winner.map_or(0, |(round, ..)| 2 * round).max(floor));
        for kind in 0..CHOICES {
            let (name, expected) = (choice(kind), version(kind, winner, floor));
            assert_eq!(state.length(Like::new("poll", &name, user).unwrap()).value(), expected);
            let shown = shown.kinds.iter().find(|one| one.kind == name);
            let length = shown.map_or(expected / 2 * 2, |kind| kind.value.length().value());
            assert_eq!(length, expected);
            if expected % 2 == 1 {
                *counts.entry(name).or_insert(0) += 1;
            }
        }
    }
    assert_eq!(state.count(post(), group()), counts.values().sum::<u64>());
    assert_eq!(state.reactions(post(), Kinds::ALL), Vec::from_iter(counts));
    assert!(state.entries_in(state.slot(post())) <= USERS.len() + 1, "a loser is left");
}

fn any_entries() -> impl Strategy<Value = Vec<Entry>> {
    let entry = prop_oneof![
        12 => (0..USERS.len(), 0..CHOICES, 1..14u64).prop_map(|(user, kind, version)| Entry::Choice(user, kind, version)),
        1 => (1..4u64).prop_map(|to| Entry::Floor(4 * to)),
    ];
    prop::collection::vec(entry, 0..60)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn the_greatest_entry_stays_in_any_order_and_in_every_copy(
        (entries, shuffled) in any_entries().prop_flat_map(|entries| (Just(entries.clone()), Just(entries).prop_shuffle())),
    ) {
        let [state, other, replayed, transferred] = [(); 4].map(|()| State::new(Keys::for_tests()));
        let journal = merge(&state, &entries);
        merge(&other, &shuffled);
        replayed.merge_delta(&Delta::decode(journal.as_bytes().to_vec()).unwrap());
        // The receiver of a transfer has some losers already.
        merge(&transferred, &shuffled[..shuffled.len() / 2]);
        load_chunks(&state, &transferred);
        let restarted = image::load(&image::write(&state), Keys::for_tests()).unwrap();
        for copy in [&state, &other, &replayed, &transferred, &restarted] {
            check(copy, &entries);
            prop_assert_eq!(copy.root_digest(), state.root_digest());
            prop_assert_eq!(copy.post(post(), group()), state.post(post(), group()));
        }
    }
}

#[test]
fn a_merge_keeps_the_entry_with_the_greater_rank() {
    let all = Vec::from_iter((0..3).flat_map(|kind| (1..8).map(move |version| (kind, version))));
    for &(first_kind, first_version) in &all {
        for &(second_kind, second_version) in &all {
            let state = State::new(Keys::for_tests());
            merge(&state, &[Entry::Choice(0, first_kind, first_version)]);
            let changes = merge(&state, &[Entry::Choice(0, second_kind, second_version)]);
            let [first, second] = [first_kind, second_kind].map(choice);
            assert_eq!(
                !changes.is_empty(),
                rank(&second, second_version) > rank(&first, first_version),
                "{second} at {second_version} after {first} at {first_version}"
            );
        }
    }
}

fn write(state: &State, kind: &str, action: Action) -> Vec<(String, u64)> {
    let mut changes = Vec::new();
    let like = Like::new("poll", kind, "ann").unwrap();
    state.raise_like(
        like,
        None,
        Source::Client,
        |held| held.length().target(action),
        |entry, value, _| {
            changes.push((entry.like().unwrap().kind.as_str().to_owned(), value.length().value()));
        },
    );
    changes
}

#[test]
fn a_switch_reports_the_unlike_of_the_old_choice_and_then_the_new_one() {
    let state = State::new(Keys::for_tests());
    let change = |kind: &str, version| (kind.to_owned(), version);
    assert_eq!(write(&state, "vote:up", Action::Like), [change("vote:up", 1)]);
    assert_eq!(write(&state, "vote:down", Action::Unlike), []);
    assert_eq!(
        write(&state, "vote:down", Action::Like),
        [change("vote:up", 2), change("vote:down", 3)]
    );
    assert_eq!(
        write(&state, "vote:up", Action::Like),
        [change("vote:down", 4), change("vote:up", 3)]
    );
    // Other kinds and other groups are not concerned.
    for kind in ["vote", "like", "votes:up"] {
        assert_eq!(write(&state, kind, Action::Like), [change(kind, 1)]);
    }
    assert_eq!(state.kinds_of(post(), Kinds::ALL, None).likes, 4);
}

#[test]
fn switching_between_ever_new_choices_leaves_few_kinds() {
    let state = State::new(Keys::for_tests());
    (0..1_000).for_each(|number| _ = write(&state, &format!("vote:{number}"), Action::Like));
    assert_eq!(state.reactions(post(), Kinds::ALL), [("vote:999".to_owned(), 1)]);
    assert!(state.kinds(post()).len() <= 10, "{:?}", state.kinds(post()));
}
