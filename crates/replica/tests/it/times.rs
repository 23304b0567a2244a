//! A like keeps the time at which the user gave it, on every node and through retries and imports.

use likewise_replica::request::majority::Level;
use likewise_state::length::Action::{self, Like, Unlike};
use likewise_state::value::{Time, Value};

use super::cluster::Cluster;
use super::quorum::by_majority;
use super::*;

fn value(length: u64, seconds: u32) -> Value {
    Value::new(CausalLength::new(length).unwrap(), Time::new(seconds))
}

/// Writes at the time `now`, and returns the value after it. `at` is a given time of the like.
fn write_at(harness: &mut Harness, now: u32, action: Action, seen: Option<u64>, at: u32) -> Value {
    let mut writes = Writes::default();
    writes.push(like("ann"), action, seen.and_then(CausalLength::new), Time::new(at));
    let request = harness.write(writes.made_at(Time::new(now)));
    let outcomes = harness.outcomes(request);
    assert_eq!(outcomes[0].clone().unwrap().value, harness.state.value(like("ann")));
    harness.state.value(like("ann"))
}

#[test]
fn a_like_has_the_time_of_the_write_that_changed_it() {
    let mut harness = Harness::new();
    for (now, action, seen, expected) in [
        (10, Like, None, value(1, 10)),
        (20, Like, None, value(1, 10)),
        // The clock has gone back, or the retry came to a node whose clock is behind.
        (5, Like, Some(0), value(1, 10)),
        (30, Unlike, None, value(2, 0)),
        (40, Like, None, value(3, 40)),
        // The client repeats what an export or an earlier answer says.
        (50, Like, Some(5), value(5, 0)),
    ] {
        assert_eq!(write_at(&mut harness, now, action, seen, 0), expected, "at {now}");
    }
}

#[test]
fn a_given_time_corrects_that_of_an_existing_like() {
    let mut harness = Harness::new();
    for (seen, at, expected) in [
        (Some(0), 10, value(1, 10)),
        (Some(0), 8, value(1, 8)),
        (Some(0), 9, value(1, 8)),
        (None, 9, value(3, 9)),
        (None, 9, value(3, 9)),
        (None, 7, value(3, 7)),
    ] {
        assert_eq!(write_at(&mut harness, 100, Like, seen, at), expected, "{seen:?} {at}");
    }
}

#[test]
fn quorum_writes_keep_the_first_time_at_every_node() {
    let mut cluster = Cluster::voting(3, 3);
    for (now, level) in [(10, Level::Quorum), (20, Level::Linearizable), (30, Level::Quorum)] {
        for (node, seen) in [(0, CausalLength::new(0)), (1, None)] {
            let writes = Writes::one(like("ann"), Like, seen).made_at(Time::new(now));
            assert_eq!(cluster.agree(node, by_majority(level, writes)), Ok(1));
        }
    }
    cluster.run_until_equal();
    assert_eq!(cluster.nodes[2].state.value(like("ann")), value(1, 10));
}
