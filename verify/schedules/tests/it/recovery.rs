//! A recovery merges the records of the journal on several threads, in any order.

use std::sync::Arc;

use likewise_schedules::thread;
use likewise_state::delta::Delta;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Like, UserId};
use likewise_state::length::CausalLength;

use crate::{explore, state};

const P: &str = "post-783";
const Q: &str = "post-517";

fn entry(post: &str, length: CausalLength) -> Delta {
    let mut delta = Delta::default();
    delta.push(Like::new(post, "like", "ann").unwrap(), length);
    delta
}

#[test]
fn likes_under_the_floor_of_a_user_are_dropped_however_the_records_are_merged() {
    explore(1_000, || {
        // Ann likes a post, is cleared, and likes another one.
        let (written, ann) = (state(), UserId::new("ann").unwrap());
        let cleared = written.change_floor(Floor::User(ann), FloorChange::Clear, 1_000);
        written.forget_ids();
        let floor = cleared.after.length();
        let records = Arc::new([
            entry(P, CausalLength::LIKED_ONCE),
            written.delta_of(&[cleared.entry.unwrap()]),
            entry(Q, CausalLength::new(floor.value() + 1).unwrap()),
        ]);
        let state = Arc::new(state());
        let threads = [0..1, 1..3].map(|part| {
            let (state, records) = (state.clone(), records.clone());
            thread::spawn(move || state.merge_deltas(&records[part]))
        });
        for thread in threads {
            thread.join().unwrap();
        }
        state.settle();
        let length = |post| state.value(Like::new(post, "like", "ann").unwrap()).length().value();
        assert_eq!((length(P), length(Q)), (floor.value(), floor.value() + 1));
        assert_eq!(state.totals().likes, 1);
    });
}
