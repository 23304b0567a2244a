//! The result of a sweep depends only on its seeds, not on the timing of threads.

use std::collections::VecDeque;
use std::time::Duration;

use likewise_sim::sweep::Sweep;
use likewise_sim::world::{Failure, Stats};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

/// The seeds that fail in these sweeps.
const FAILING: [u64; 4] = [4, 5, 9, 14];

fn result(seed: u64) -> Result<Stats, Failure> {
    if FAILING.contains(&seed) {
        let at = Duration::from_secs(seed);
        return Err(Failure { check: "check", detail: format!("of seed {seed}"), at });
    }
    Ok(Stats { acknowledged: 1 << seed, ..Stats::default() })
}

/// Sweeps with `threads` concurrent runs. `choose` selects the next one to end. Returns the reported seeds,
/// and a bit for each counted one.
fn sweep(
    threads: usize,
    failures: usize,
    mut choose: impl FnMut(usize) -> usize,
) -> (Vec<u64>, u64) {
    let mut sweep = Sweep::new(1..=20, failures);
    let (mut running, mut reported) = (VecDeque::new(), Vec::new());
    loop {
        while running.len() < threads {
            let Some(seed) = sweep.next_seed() else { break };
            running.push_back(seed);
        }
        if running.is_empty() {
            break;
        }
        let seed = running.remove(choose(running.len())).unwrap();
        reported.extend(sweep.ended(seed, result(seed)).iter().map(|&(seed, _)| seed));
    }
    let failures: Vec<u64> = sweep.failures().iter().map(|&(seed, _)| seed).collect();
    assert_eq!(reported, failures);
    assert_eq!(sweep.totals().runs, u64::from(sweep.totals().stats.acknowledged.count_ones()));
    (reported, sweep.totals().stats.acknowledged)
}

#[test]
fn the_result_does_not_depend_on_the_order_in_which_runs_end() {
    for failures in 1..6 {
        let single = sweep(1, failures, |_| 0);
        let expected: Vec<u64> = FAILING.into_iter().take(failures).collect();
        assert_eq!(single.0, expected);
        for threads in 2..6 {
            let last_first = sweep(threads, failures, |running| running - 1);
            assert_eq!(last_first, single, "{failures} failures, {threads} threads, last first");
            for seed in 0..200 {
                let mut random = SmallRng::seed_from_u64(seed);
                let any = sweep(threads, failures, |running| random.random_range(0..running));
                assert_eq!(any, single, "{failures} failures, {threads} threads, seed {seed}");
            }
        }
    }
}

#[test]
fn no_run_starts_after_enough_failures() {
    let mut sweep = Sweep::new(1..=20, 1);
    let given: Vec<u64> = (0..5).filter_map(|_| sweep.next_seed()).collect();
    assert_eq!(given, [1, 2, 3, 4, 5]);
    assert!(sweep.ended(5, result(5)).is_empty(), "lower seeds can still fail");
    assert_eq!(sweep.next_seed(), None);
    for seed in 1..4 {
        assert!(sweep.ended(seed, result(seed)).is_empty());
    }
    assert_eq!(sweep.ended(4, result(4))[0].0, 4);
    assert_eq!(sweep.failures().len(), 1, "the failure of seed 5 is beyond the limit");
}
