//! Compares the checker with a brute-force one, which tries every order of a small history.

use std::ops::Range;

use likewise_history::{Call, Reply, Verdict};

use likewise_history::samples::post::{Lengths, answer};
use likewise_history::samples::record::{Record, STATES_MAX, history};
use likewise_history::samples::rng::Rng;

/// Whether any order explains the replies. Tries all of them, with and without each pending write.
fn is_linearizable(records: &[Record]) -> bool {
    can_continue(records, &mut vec![false; records.len()], &Lengths::new())
}

fn can_continue(records: &[Record], done: &mut Vec<bool>, lengths: &Lengths) -> bool {
    if records.iter().zip(&*done).all(|(record, done)| *done || record.end.is_none()) {
        return true;
    }
    for next in 0..records.len() {
        let waits = records.iter().zip(&*done).any(|(other, done)| {
            !done && other.end.as_ref().is_some_and(|(end, _)| *end < records[next].begin)
        });
        if done[next] || waits {
            continue;
        }
        let mut after = lengths.clone();
        let reply = answer(&mut after, records[next].call);
        if records[next].end.as_ref().is_none_or(|(_, told)| *told == reply) {
            done[next] = true;
            if can_continue(records, done, &after) {
                return true;
            }
            done[next] = false;
        }
    }
    false
}

/// The number of completed operations in the shortest prefix that is not linearizable.
fn shortest_violation(records: &[Record]) -> Option<usize> {
    let mut completed: Vec<usize> =
        (0..records.len()).filter(|&index| records[index].end.is_some()).collect();
    completed.sort_by_key(|&index| records[index].end.as_ref().map(|(at, _)| *at));
    (1..=completed.len()).find(|&count| {
        let mut known = records.to_vec();
        for &late in &completed[count..] {
            known[late].end = None;
        }
        !is_linearizable(&known)
    })
}

fn call(rng: &mut Rng, users: u64) -> Call {
    let user = rng.below(users) as usize;
    match rng.below(9) {
        0 | 1 => Call::Raise { user, to: rng.below(4) },
        2..=4 => Call::Set { user, liked: rng.percent(60) },
        5 => Call::Version { user },
        6 | 7 => Call::Count,
        _ => Call::List,
    }
}

/// The reply of a post that executes the operations in the order of the records; in `off` of a hundred cases a slightly
/// different one.
fn reply(rng: &mut Rng, lengths: &mut Lengths, call: Call, off: u64, users: u64) -> Reply {
    let reply = answer(lengths, call);
    if !rng.percent(off) {
        return reply;
    }
    let near = |rng: &mut Rng, n: u64| (n + 1 + rng.below(2)).saturating_sub(rng.below(4));
    match reply {
        Reply::Done => Reply::Done,
        Reply::Version(length) => Reply::Version(near(rng, length)),
        Reply::Count(count) => Reply::Count(near(rng, count)),
        Reply::List(mut liked) => {
            let user = rng.below(users) as usize;
            if !liked.remove(&user) {
                liked.insert(user);
            }
            Reply::List(liked)
        }
    }
}

fn tiny(seed: u64, records_max: u64) -> Vec<Record> {
    let mut rng = Rng(seed);
    let users = 1 + rng.below(4);
    // In some histories all operations overlap: these have the most orders.
    let width = if rng.percent(30) { 40 } else { 1 + rng.below(12) };
    let off = [0, 15, 40, 80][rng.below(4) as usize];
    let pending = [0, 10, 25, 60][rng.below(4) as usize];
    let mut lengths = Lengths::new();
    let mut records: Vec<Record> = (0..2 + rng.below(records_max - 1))
        .map(|number| {
            let call = call(&mut rng, users);
            // Operations take effect in the order of the records, at an instant between call and reply.
            let instant = 50 + 2 * number;
            let begin = instant - rng.below(width);
            let end = instant + rng.below(width);
            if rng.percent(pending) {
                if rng.percent(50) {
                    answer(&mut lengths, call);
                }
                return Record { client: number as usize, call, begin, end: None };
            }
            let reply = reply(&mut rng, &mut lengths, call, off, users);
            Record { client: number as usize, call, begin, end: Some((end, reply)) }
        })
        .collect();
    for place in 0..records.len() {
        let other = rng.below(records.len() as u64) as usize;
        records.swap(place, other);
    }
    records
}

#[derive(Debug, Default)]
struct Verdicts {
    linearizable: u32,
    violated: u32,
    /// Violations that take four completed operations or more.
    late: u32,
}

fn compare(seeds: Range<u64>, records_max: u64) -> Verdicts {
    let mut verdicts = Verdicts::default();
    for seed in seeds {
        let records = tiny(seed, records_max);
        let expected = shortest_violation(&records);
        assert_eq!(is_linearizable(&records), expected.is_none(), "seed {seed}: {records:#?}");
        let completed = match history(&records).check(STATES_MAX) {
            Verdict::Linearizable => None,
            Verdict::Violated(violation) => Some(violation.completed()),
            Verdict::Undecided => panic!("seed {seed} is undecided: {records:#?}"),
        };
        assert_eq!(completed, expected, "seed {seed}: {records:#?}");
        verdicts.linearizable += u32::from(expected.is_none());
        verdicts.violated += u32::from(expected.is_some());
        verdicts.late += u32::from(expected.is_some_and(|count| count >= 4));
    }
    verdicts
}

#[test]
fn the_checker_agrees_with_brute_force() {
    let verdicts = compare(0..100_000, 6);
    // Both verdicts must be frequent, and also violations that take several operations.
    assert!(
        verdicts.linearizable > 20_000 && verdicts.violated > 20_000 && verdicts.late > 4_000,
        "{verdicts:?}"
    );
}

/// Found among millions of seeds: a checker fails here if its visited states lack a part, or if it backtracks
/// incompletely.
#[test]
fn the_checker_agrees_with_brute_force_on_histories_that_test_its_memory() {
    for (seed, records_max) in [(10_317_530, 7), (11_217_116, 7), (20_077_039, 8), (20_168_966, 8)]
    {
        compare(seed..seed + 1, records_max);
    }
}

#[test]
fn the_checker_agrees_with_brute_force_on_eight_operations() {
    let verdicts = compare(1_000_000..1_006_000, 8);
    assert!(
        verdicts.linearizable > 1_000 && verdicts.violated > 1_000 && verdicts.late > 200,
        "{verdicts:?}"
    );
}
