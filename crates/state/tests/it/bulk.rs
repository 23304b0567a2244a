//! Merging many entries at once gives what merging them one by one gives.

use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::{Floor, FloorChange, Rule};
use likewise_state::id::Like;
use likewise_state::image::copy::Audit;
use likewise_state::length::Action;
use likewise_state::slot::SLOTS;
use likewise_state::state::{Raised, Source, State};
use likewise_state::value::{Time, Value};
use proptest::prelude::*;
use proptest::sample::select;

use crate::generations::{NOW, one};
use crate::states::state;

/// What happens to one kind of a post, or to one user.
#[derive(Clone, Debug)]
enum Step {
    /// This many users click, from the first one on.
    Clicks(Action, usize),
    ClearKind,
    ChangePost(FloorChange),
    ChangeUser(FloorChange),
}

/// A step with the numbers of its post and its first user, and its kind.
type Placed = (Step, u8, usize, &'static str);

fn any_history() -> impl Strategy<Value = Vec<Placed>> {
    let action = select(vec![Action::Like, Action::Like, Action::Unlike]);
    // Around the sizes at which a post stores its digests, leaves its list, and takes more than one step.
    let users = select(vec![1, 1, 2, 3, 15, 16, 255, 256, 600]);
    let change = || select(vec![FloorChange::Clear, FloorChange::Close, FloorChange::Open]);
    let step = prop_oneof![
        8 => (action, users).prop_map(|(action, users)| Step::Clicks(action, users)),
        1 => Just(Step::ClearKind),
        1 => change().prop_map(Step::ChangePost),
        1 => change().prop_map(Step::ChangeUser),
    ];
    let kind = select(vec!["like", "like", "heart", "vote:up", "vote:down"]);
    prop::collection::vec((step, 0..3u8, 0..4usize, kind), 0..10)
}

/// Plays a history, and returns its changes in order, as the pieces of a continuous backup have them.
fn play(history: &[Placed], state: &State) -> Delta {
    let mut changes = Delta::default();
    for ((step, post, first, kind), second) in history.iter().zip(1..) {
        let (post, now) = (format!("blog/{post}"), NOW + u64::from(second) * 1_000_000);
        let mut note = |entry: Entry<'_>, value, _| changes.push(entry, value);
        let user = format!("user-{first}");
        let like = Like::new(&post, kind, &user).unwrap();
        let (floor, change) = match *step {
            Step::ClearKind => (Floor::Kind(like.post, like.kind.or_group()), FloorChange::Clear),
            Step::ChangePost(change) => (Floor::Post(like.post), change),
            Step::ChangeUser(change) => (Floor::User(like.user), change),
            Step::Clicks(action, users) => {
                for user in (*first..first + users).map(|user| format!("user-{user}")) {
                    let target = |held: Value| {
                        Some(Value::new(held.length().target(action)?, Time::new(second)))
                    };
                    state.raise_like(
                        Like::new(&post, kind, &user).unwrap(),
                        None,
                        Source::Client,
                        target,
                        &mut note,
                    );
                }
                continue;
            }
        };
        state.change_floor_with(floor, change, now, Rule::Generations, &mut note);
        state.settle();
    }
    changes
}

/// All entries, sorted by post, as a full backup has them.
fn all_entries(state: &State) -> Delta {
    let mut entries = Delta::default();
    for slot in 0..SLOTS {
        state.for_each_entry(slot, |entry, value| entries.push(entry, value));
    }
    entries
}

/// Merges into two nodes with the same history, in both ways, and compares all that they tell.
fn compare(entries: &Delta, history: &[Placed]) {
    let [(one_by_one, mut expected_changes), (at_once, mut changes)] = [(); 2].map(|()| {
        let state = state();
        play(history, &state);
        (state, Delta::default())
    });
    let mut note = |entry: Entry<'_>, value, _| expected_changes.push(entry, value);
    let merge = |(entry, value)| one_by_one.merge_entry(entry, value, &mut note);
    let expected: Vec<Raised> = entries.entries().map(merge).collect();
    let note = |entry: Entry<'_>, value, _| changes.push(entry, value);
    assert_eq!(at_once.merge_entries(&Vec::from_iter(entries.entries()), note), expected);
    assert_eq!(changes, expected_changes);

    one_by_one.settle();
    at_once.settle();
    assert_eq!(all_entries(&at_once), all_entries(&one_by_one));
    assert_eq!(at_once.root_digest(), one_by_one.root_digest());
    assert_eq!(at_once.totals(), one_by_one.totals());
    assert_eq!(Audit::of(&at_once, 0, 1).damage(), None);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_state_lacks_exactly_the_entries_that_would_change_it(of_backup in any_history(), of_node in any_history(), kept in 0..10usize) {
        // The node may share the beginning of the backup's history, as it does after a rollback.
        let node = state();
        play(&[&of_backup[..kept.min(of_backup.len())], &of_node].concat(), &node);
        let source = state();
        let changes = play(&of_backup, &source);
        prop_assert_eq!(source.lacking(&changes), 0);
        for (entry, value) in changes.entries() {
            let single = one(entry, value);
            let lacking = node.lacking(&single);
            let before = node.root_digest_without_times();
            node.merge_delta(&single);
            prop_assert_eq!(lacking, u64::from(node.root_digest_without_times() != before), "{:?} {:?}", entry, value);
        }
    }

    #[test]
    fn a_backup_is_merged_as_if_one_by_one(of_backup in any_history(), of_node in any_history()) {
        let source = state();
        let changes = play(&of_backup, &source);
        for entries in [changes, all_entries(&source)] {
            compare(&entries, &[]);
            compare(&entries, &of_node);
        }
    }
}

#[test]
fn a_user_may_come_twice_for_a_new_post() {
    let click = |action| (Step::Clicks(action, 3), 0, 0, "like");
    compare(&play(&[click(Action::Like), click(Action::Unlike)], &state()), &[]);
}
