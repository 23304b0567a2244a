//! Sketches find exactly the entries in which two states differ.

use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Like, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::sketch::{Lookup, Sketch, SlotReader, UserHashes};
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

use crate::erasure::{self, Model, any_step};
use crate::states::node;

/// Reads some slots into a sketch, in steps that end in the middle of posts.
pub(crate) fn sketch_of(
    state: &State,
    slots: impl IntoIterator<Item = usize>,
    mut sketch: Sketch,
) -> Sketch {
    let mut users = UserHashes::default();
    for slot in slots {
        let mut reader = SlotReader::new(state, slot);
        while sketch.read(&mut reader, state, &mut users, 7) > 0 {}
    }
    sketch
}

/// Gives each state what only the other one has. Returns the number of differences.
fn reconcile(states: [&State; 2]) -> usize {
    let [mut ours, mut theirs] = states.map(|state| sketch_of(state, 0..SLOTS, Sketch::new(7)));
    let mut size = Sketch::size_for(1.0);
    let found = loop {
        while !ours.encode(size, 100) {}
        assert!(theirs.encode(size, usize::MAX));
        match ours.decode(&theirs.take_symbols()) {
            Ok(found) => break found,
            Err(next) => size = next,
        }
        assert!(size < 100_000, "no size is enough");
    };
    let deltas = [(states[0], ours), (states[1], theirs)].map(|(state, mut sketch)| {
        let mut lookup = Lookup::new(found.iter().map(|&element| element as u32).collect());
        while !lookup.advance(&mut sketch, 7) {}
        let entries: Vec<_> = lookup.found.into_iter().map(|(_, entry)| entry).collect();
        state.delta_of(&entries)
    });
    states[0].merge_delta(&deltas[1]);
    states[1].merge_delta(&deltas[0]);
    found.len()
}

fn set(state: &State, [post, kind, user]: [&str; 3], length: u64, seconds: u32) {
    let value = Value::new(CausalLength::new(length).unwrap(), Time::new(seconds));
    assert!(state.raise(Like::new(post, kind, user).unwrap(), |_| Some(value)).changed());
}

/// Likes of several kinds, a popular post, and a floor of each sort.
fn fill(state: &State) {
    for number in 0..3_000 {
        let post =
            if number % 2 == 0 { "hot".to_owned() } else { format!("a/post-{}", number / 10) };
        let kind = ["like", "like", "🎉"][number % 3];
        set(state, [&post, kind, &format!("user-{}", number % 701)], 1 + number as u64 * 2, 5);
    }
    let post = PostId::new("a/post-1").unwrap();
    assert!(state.change_floor(Floor::Post(post), FloorChange::Close, 1_000).changed());
}

#[test]
fn each_part_of_an_entry_makes_a_difference() {
    let entry = (["p", "like", "ann"], 1, 100);
    let others = [
        (["q", "like", "ann"], 1, 100),
        (["p", "star", "ann"], 1, 100),
        (["p", "like", "bob"], 1, 100),
        (["ann", "like", "p"], 1, 100),
        (["p", "like", "ann"], 3, 100),
        (["p", "like", "ann"], 1, 99),
    ];
    for other in others {
        let [ours, theirs] = [1, 2].map(node);
        for (state, (ids, length, seconds)) in [(&ours, entry), (&theirs, other)] {
            fill(state);
            set(state, ids, length, seconds);
        }
        assert_eq!(reconcile([&ours, &theirs]), 2, "{other:?}");
        assert_eq!(ours.root_digest(), theirs.root_digest(), "{other:?}");
    }
}

/// Nodes of different releases must agree on the symbols, so these numbers never change.
#[test]
fn the_symbols_are_fixed() {
    let state = State::new(Keys::for_tests());
    fill(&state);
    let user = Floor::User(UserId::new("user-7").unwrap());
    assert!(state.change_floor(user, FloorChange::Close, 1_000).changed());
    let mut sketch = sketch_of(&state, 0..SLOTS, Sketch::new(7));
    assert!(sketch.encode(6, usize::MAX));
    assert_eq!(sketch.take_symbols()[4], 12_126_369_014_644_508_265);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, ..ProptestConfig::default() })]

    #[test]
    fn one_exchange_makes_any_two_states_equal(
        steps in prop::collection::vec((0..2usize, any_step()), 0..40),
    ) {
        let states = [1, 2].map(node);
        let mut models = [Model::default(), Model::default()];
        for (node, step) in &steps {
            let _ = erasure::change(step, &states[*node], &mut models[*node]);
        }
        reconcile([&states[0], &states[1]]);
        prop_assert_eq!(states[0].root_digest(), states[1].root_digest());
    }
}
