//! Deletions that no clock can beat: single entries reach nodes in any order, and no repair helps.

use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::{Deleted, Floor, FloorChange, Rule};
use likewise_state::generation::LAST_GENERATION;
use likewise_state::id::Like;
use likewise_state::length::Action;
use likewise_state::state::{Source, State};
use likewise_state::value::Value;
use proptest::prelude::*;
use proptest::sample::{Index, select};

use crate::states::state;
use FloorChange::{Clear, Close, Open};

pub(crate) const NOW: u64 = 1_800_000_000_000_000;
const YEAR: u64 = 31_536_000_000_000;

pub(crate) fn ann() -> Like<'static> {
    Like::new("p", "heart", "ann").unwrap()
}

pub(crate) fn click(state: &State, like: Like<'_>) -> bool {
    state.write(like, |held| held.length().target(Action::Like)).changed()
}

fn owners() -> [Floor<'static>; 2] {
    [Floor::Post(ann().post), Floor::User(ann().user)]
}

pub(crate) fn one<'a>(entry: impl Into<Entry<'a>>, value: impl Into<Value>) -> Delta {
    let mut delta = Delta::default();
    delta.push(entry, value);
    delta
}

#[derive(Clone, Debug)]
enum Step {
    Write(Action),
    /// Of the post (0) or the user (1), at this time.
    Change(usize, FloorChange, u64),
    /// Sends the version as an entry, as a quorum read can.
    Echo,
    Receive(Index),
}

/// How often the post and the user were deleted or reopened: odd is deleted. It is counted without a look at versions.
type Turns = [u32; 2];

fn any_step() -> impl Strategy<Value = Step> {
    let clock = (select(vec![0, NOW, NOW + YEAR, 1 << 53]), 0..50_000u64);
    prop_oneof![
        3 => select(vec![Action::Like, Action::Like, Action::Unlike]).prop_map(Step::Write),
        5 => (0..2usize, select(vec![Clear, Close, Open, Open]), clock)
            .prop_map(|(owner, change, (clock, more))| Step::Change(owner, change, clock + more)),
        1 => Just(Step::Echo),
        5 => any::<Index>().prop_map(Step::Receive),
    ]
}

fn receive(state: &State, turns: &mut Turns, (delta, proves): &(Delta, Turns)) {
    state.merge_delta(delta);
    *turns = [0, 1].map(|owner| turns[owner].max(proves[owner]));
}

fn take(step: &Step, state: &State, turns: &mut Turns, sent: &mut Vec<(Delta, Turns)>) {
    let reopenings = turns.map(|turn| turn & !1);
    match *step {
        Step::Write(action) => {
            let send = |entry: Entry<'_>, value, _| sent.push((one(entry, value), reopenings));
            let raised = state.raise_like(
                ann(),
                None,
                Source::Client,
                |held| held.length().target(action),
                send,
            );
            assert_eq!(raised.after.liked(), action == Action::Like && reopenings == *turns);
        }
        Step::Change(owner, change, clock) => {
            let is_closed = turns[owner] % 2 == 1;
            turns[owner] += u32::from(change == if is_closed { Open } else { Close });
            let mut proves = [0; 2];
            proves[owner] = turns[owner];
            let is_of_kind = (owner, change) == (0, Clear);
            let floor =
                if is_of_kind { Floor::Kind(ann().post, ann().kind) } else { owners()[owner] };
            let send = |entry: Entry<'_>, value, _| sent.push((one(entry, value), proves));
            state.change_floor_with(floor, change, clock, Rule::Generations, send);
            assert!(change == Open && !is_closed || !state.length(ann()).liked());
        }
        Step::Echo if !sent.is_empty() && state.value(ann()) != Value::default() => {
            sent.push((one(ann(), state.value(ann())), reopenings));
        }
        Step::Receive(index) if !sent.is_empty() => receive(state, turns, index.get(sent)),
        Step::Echo | Step::Receive(_) => {}
    }
}

/// A node is deleted exactly if it has heard so, and shows only a like that was given after the last reopenings.
fn check(state: &State, turns: Turns, sent: &[(Delta, Turns)]) {
    let deleted = match turns.map(|turn| turn % 2) {
        [_, 1] => Some(Deleted::User),
        [1, _] => Some(Deleted::Post),
        _ => None,
    };
    assert_eq!(state.floors_of(ann()).deleted(), deleted);
    let value = state.value(ann());
    assert_eq!(state.count(ann().post, ann().kind), u64::from(value.liked()));
    assert!(!value.liked() || sent.contains(&(one(ann(), value), turns)));
    assert!(deleted != Some(Deleted::User) || state.totals().users == 0);
}

/// The nodes give the same answers. Their entries can still differ in one respect: a node that knows no key of pseudonyms
/// stores an implied floor under another pseudonym than the sender does.
fn assert_converged(nodes: &[&State]) {
    let answers = |state: &State| (state.value(ann()), state.floors_of(ann()));
    let expected = answers(nodes[0]);
    let floors_of_users = nodes.iter().map(|state| state.floor_entries(owners()[1]));
    let floors_of_users: Vec<Delta> = floors_of_users.collect();
    for state in nodes {
        assert_eq!(answers(state), expected);
        state.merge_deltas(&floors_of_users);
        state.settle();
        assert_eq!(answers(state), expected);
        assert_eq!(state.root_digest(), nodes[0].root_digest());
    }
}

proptest! {
    #[test]
    fn deletions_hold_whatever_the_clocks_and_the_order(
        steps in prop::collection::vec((0..3usize, any_step()), 0..60)
    ) {
        let mut nodes = [0, 1, 2].map(|_| (state(), [0; 2]));
        let mut sent = Vec::new();
        for (node, step) in &steps {
            let (state, turns) = &mut nodes[*node];
            let before = state.length(ann());
            take(step, state, turns, &mut sent);
            prop_assert!(state.length(ann()) >= before);
            check(state, *turns, &sent);
        }
        for (state, turns) in &mut nodes {
            sent.reverse();
            sent.iter().for_each(|message| receive(state, turns, message));
            check(state, *turns, &sent);
        }
        assert_converged(&nodes.each_ref().map(|(state, _)| state));
    }
}

#[test]
fn a_post_and_a_user_can_be_deleted_and_reopened_beyond_their_last_generation() {
    let (state, peer) = (state(), state());
    let mut late = Vec::new();
    for (cycle, owner) in (0..6_000).zip(owners().into_iter().cycle()) {
        let before = state.length(ann());
        assert!(click(&state, ann()), "cycle {cycle}");
        late.push(one(ann(), state.value(ann())));
        for change in [Close, Open] {
            assert!(state.change_floor(owner, change, NOW + cycle).changed());
            assert!(!state.change_floor(owner, change, NOW + cycle).changed());
            assert!(change == Open || !click(&state, ann()));
            assert_eq!(state.count(ann().post, ann().kind), 0);
        }
        assert!(state.length(ann()) > before);
    }
    for delta in &late {
        assert_eq!(state.merge_delta(delta), 0);
        peer.merge_delta(delta);
    }
    peer.merge_delta(&state.floor_entries(ann()));
    assert_converged(&[&state, &peer]);
}

#[test]
fn in_the_last_generation_deleting_again_removes_what_a_clear_has_lifted() {
    let kind = Floor::Kind(ann().post, ann().kind);
    for owner in owners() {
        let (state, peer) = (state(), state());
        for change in (0..LAST_GENERATION).flat_map(|_| [Close, Open]) {
            state.change_floor(owner, change, NOW);
        }
        peer.merge_delta(&state.floor_entries(owner));
        state.change_floor(owner, Close, NOW);
        peer.change_floor(kind, Clear, NOW + YEAR);
        assert!(click(&peer, ann()));
        state.merge_delta(&one(ann(), peer.value(ann())));
        assert_eq!(state.totals().likes, 1);
        assert!(state.change_floor(owner, Close, NOW).changed());
        assert_eq!(state.totals().likes, 0);
    }
}
