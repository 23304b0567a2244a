//! Tests of the state, of clients that merge their own writes, of the turns of a node's event loop, and of the journal's
//! writer under many thread interleavings. This file has the helpers.
//!
//! A failure prints its schedule, which `shuttle::replay` can run again. Each run tries the same schedules.
//! `SCHEDULES=1000000 cargo test -p likewise-schedules` tries that many random ones in each test.
#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]
#![expect(clippy::print_stdout, reason = "the number of schedules is shown when a test fails")]

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use likewise_state::delta::Delta;
use likewise_state::id::{Like, PostId};
use likewise_state::length::CausalLength;
use likewise_state::state::{Keys, State};
use shuttle::scheduler::{DfsScheduler, PctScheduler, RandomScheduler, Scheduler};
use shuttle::{Config, Runner};

mod clients;
mod recovery;
mod rounds;
mod slots;
mod slow_disk;
mod sync;
mod turns;
mod writer;

/// The seed of the schedules of a normal run.
const SEED: u64 = 1;

/// The number of preemptions in a schedule with few of them: the bug depth of probabilistic concurrency testing.
const DEPTH: usize = 3;

/// Enough for the recovery of a journal, which any thread of a test may run.
const STACK_BYTES: usize = 1 << 20;

fn config() -> Config {
    let mut config = Config::new();
    config.stack_size = STACK_BYTES;
    // The warning is about memory orders: see the documentation of the crate.
    config.silence_warnings = true;
    config
}

/// Tries `schedules` interleavings. One half is random. The other half has few context switches at random points, which
/// finds bugs that need one thread to be delayed for a long time.
fn explore(schedules: usize, test: impl Fn() + Send + Sync + 'static) {
    let requested =
        std::env::var("SCHEDULES").ok().map(|requested| requested.parse::<usize>().unwrap());
    let half = requested.unwrap_or(schedules) / 2;
    let (random, delayed) = match requested {
        Some(_) => (RandomScheduler::new(half), PctScheduler::new(DEPTH, half)),
        None => (
            RandomScheduler::new_from_seed(SEED, half),
            PctScheduler::new_from_seed(SEED, DEPTH, half),
        ),
    };
    let test = Arc::new(test);
    run(random, test.clone());
    run(delayed, test);
}

/// Tries every interleaving.
fn exhaust(test: impl Fn() + Send + Sync + 'static) {
    run(DfsScheduler::new(None, false), Arc::new(test));
}

fn run<S: Scheduler + 'static>(scheduler: S, test: Arc<impl Fn() + Send + Sync + 'static>) {
    let schedules = Arc::new(AtomicUsize::new(0));
    let count = schedules.clone();
    let _print_count = PrintCount { kind: std::any::type_name::<S>(), schedules };
    Runner::new(scheduler, config()).run(move || {
        count.fetch_add(1, Ordering::Relaxed);
        test();
    });
}

/// Prints the number of schedules when a test ends or fails.
struct PrintCount {
    kind: &'static str,
    schedules: Arc<AtomicUsize>,
}

impl Drop for PrintCount {
    fn drop(&mut self) {
        println!("{} schedules of the {}", self.schedules.load(Ordering::Relaxed), self.kind);
    }
}

fn state() -> State {
    State::new(Keys::for_tests())
}

fn post(id: &str) -> PostId<'_> {
    PostId::new(id).unwrap()
}

fn raise_to(state: &State, post: &str, user: &str, length: u64) -> bool {
    let length = CausalLength::new(length).unwrap();
    state.raise(Like::new(post, "like", user).unwrap(), |_| Some(length)).changed()
}

fn length(state: &State, post: &str, user: &str) -> u64 {
    state.length(Like::new(post, "like", user).unwrap()).value()
}
/// A delta with one entry, different for each number and with long ids: four of them fill a segment.
fn delta(number: u64) -> Delta {
    let mut delta = Delta::default();
    let (post, user) = ids(number);
    delta.push(Like::new(&post, "like", &user).unwrap(), CausalLength::LIKED_ONCE);
    delta
}

fn ids(number: u64) -> (String, String) {
    (format!("{:0>500}", number / 2), format!("{number:0>500}"))
}
