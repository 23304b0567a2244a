//! Tests that every type that implements `Lattice` obeys the laws, for values from random operations.

use std::fmt;

use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::lattice_laws;
use likewise_state::length::CausalLength;
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

fn any_length() -> impl Strategy<Value = CausalLength> {
    (0..=CausalLength::MAX.value()).prop_map(|n| CausalLength::new(n).unwrap())
}

lattice_laws!(causal_length, any_length());

/// Values that often have the same length.
fn any_value() -> impl Strategy<Value = Value> {
    (prop_oneof![0..4u64, 0..=CausalLength::MAX.value()], 0..4u32)
        .prop_map(|(n, seconds)| Value::new(CausalLength::new(n).unwrap(), Time::new(seconds)))
}

lattice_laws!(value, any_value());

/// A state with the traits that the tests of the laws need.
struct Compared(State);

impl Compared {
    fn of(steps: &[Step]) -> Self {
        let state = State::new(Keys::for_tests());
        for step in steps {
            match *step {
                Step::Like(post, kind, user, value) => {
                    let (post, user) = (format!("post-{post}"), format!("user-{user}"));
                    let like = Like::new(&post, KINDS[kind], &user).unwrap();
                    state.merge_entry(like.into(), value, |_, _, _| {});
                }
                Step::Floor(post, kind, change, now) => {
                    let post = format!("post-{post}");
                    let post = PostId::new(&post).unwrap();
                    let floor = match KINDS.get(kind) {
                        Some(kind) => Floor::Kind(post, Kind::new(kind).unwrap()),
                        None => Floor::Post(post),
                    };
                    let _ = state.change_floor(floor, change, now);
                }
            }
        }
        Self(state)
    }

    fn entries(&self) -> Vec<(String, String, String, Value)> {
        let mut entries: Vec<_> = (0..SLOTS).flat_map(|slot| self.0.entries(slot)).collect();
        entries.sort();
        entries
    }
}

impl likewise_state::lattice::Lattice for Compared {
    fn merge(&mut self, other: &Self) -> likewise_state::lattice::Changed {
        self.0.merge(&other.0)
    }
}

impl Clone for Compared {
    fn clone(&self) -> Self {
        let mut clone = State::new(Keys::for_tests());
        let _ = likewise_state::lattice::Lattice::merge(&mut clone, &self.0);
        Self(clone)
    }
}

impl PartialEq for Compared {
    /// Also checks that digests are equal exactly if the entries are.
    fn eq(&self, other: &Self) -> bool {
        let equal = self.entries() == other.entries();
        assert_eq!(equal, self.0.root_digest() == other.0.root_digest());
        equal
    }
}

impl fmt::Debug for Compared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.entries().fmt(f)
    }
}

const KINDS: [&str; 4] = ["like", "heart", "vote:up", "vote:down"];

#[derive(Clone, Copy, Debug)]
enum Step {
    Like(u8, usize, u8, Value),
    /// The kind beyond the last one stands for all.
    Floor(u8, usize, FloorChange, u64),
}

/// Values below and above the floors.
fn any_length_near_floors() -> impl Strategy<Value = Value> {
    (0..30u64, 0..4u32)
        .prop_map(|(n, seconds)| Value::new(CausalLength::new(n).unwrap(), Time::new(seconds)))
}

fn any_state() -> impl Strategy<Value = Compared> {
    let change =
        prop_oneof![Just(FloorChange::Clear), Just(FloorChange::Close), Just(FloorChange::Open)];
    let values = prop_oneof![any_value(), any_length_near_floors()];
    let like = (0..2u8, 0..KINDS.len(), 0..14u8, values);
    let floor = (0..2u8, 0..=KINDS.len(), change, 0..20u64);
    let step = prop_oneof![
        4 => like.prop_map(|(post, kind, user, value)| Step::Like(post, kind, user, value)),
        1 => floor.prop_map(|(post, kind, change, now)| Step::Floor(post, kind, change, now)),
    ];
    prop::collection::vec(step, 0..40).prop_map(|steps| Compared::of(&steps))
}

lattice_laws!(state, any_state());
