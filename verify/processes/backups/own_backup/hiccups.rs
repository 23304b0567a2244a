//! One hiccup of the store at each request in turn. No acknowledged write may be lost, and the backup must resume.
//!
//! A *run* is a [story](stories), a [fault](faults), and the number of the request that the fault meets. Its name has the
//! form `rollback/busy/15`. `LIKEWISE_HICCUPS` is `all` for every run, or names runs with commas between them. Without
//! that variable, the test plays a sample.

#![allow(clippy::print_stderr, reason = "the sweep prints its number of runs")]

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use likewise_harness::wait::wait_until_elapsed;

mod faults;
mod stories;

use faults::{FAULTS, Fault, Hiccup};
use stories::{STORIES, Story};

const VARIABLE: &str = "LIKEWISE_HICCUPS";

/// After a crash, requests 2 to 21 watch the lock for silence. The lists and the pieces come next.
const SAMPLE: [&str; 20] = [
    // A node with likes must repeat these reads, or else it serves its old snapshot.
    "rollback/busy/18",
    "rollback/busy/22",
    "rollback/busy/25",
    "rollback/hang/18",
    // The successor must retake the lock, or else its backup ends.
    "deploy/late-after-takeover/1",
    "restore/late-after-takeover/2",
    "rollback/late-after-takeover/3",
    "deploy/late-at-takeover/2",
    "deploy/late/2",
    // The old node must keep its lock, and store its last clicks.
    "deploy/hang/4",
    "deploy/hang/9",
    "deploy/busy/14",
    // These meet the first read, the merge and the taking of the lock.
    "rollback/busy/1",
    "restore/busy/25",
    "restore/busy/29",
    "restore/hang/23",
    // These meet the reading back, the full backup that replaces a damaged one, and the write and the merge of a late file.
    "damage/busy/27",
    "damage/busy/35",
    "wake/busy/13",
    "wake/busy/17",
];

/// A run takes about 25 seconds, and mostly waits.
const RUNS_AT_ONCE: u32 = 24;

/// The time between the first runs, whose nodes would otherwise all need the CPU at the same moments.
const STAGGER: Duration = Duration::from_millis(600);

#[derive(Clone, Copy)]
struct Run {
    story: Story,
    fault: Fault,
    /// The number of the request, from 1, among those that the fault can meet.
    number: usize,
}

#[derive(Default)]
struct Sweep {
    /// Whether each run is followed by the run with the next number, for as long as the story has such a request.
    is_whole: bool,
    waiting: VecDeque<Run>,
    /// The runs whose fault has met a request.
    played: Vec<Run>,
    failed: Vec<String>,
}

impl fmt::Display for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.story.name, self.fault.name, self.number)
    }
}

impl Run {
    fn parse(name: &str) -> Option<Self> {
        let (story, rest) = name.split_once('/')?;
        let (fault, number) = rest.split_once('/')?;
        Some(Self {
            story: STORIES.into_iter().find(|known| known.name == story)?,
            fault: FAULTS.into_iter().find(|known| known.name == fault)?,
            number: number.parse().ok()?,
        })
    }

    fn named(name: &str) -> Self {
        Self::parse(name).unwrap_or_else(|| {
            let (stories, faults) = (STORIES.map(|story| story.name), FAULTS.map(|fault| fault.name));
            panic!("{VARIABLE} has {name:?}; use `all`, or STORY/FAULT/NUMBER with {stories:?} and {faults:?}")
        })
    }

    /// Whether the runs differ only in their numbers.
    fn is_like(self, other: Self) -> bool {
        self.story.name == other.story.name && self.fault.name == other.fault.name
    }
}

impl Sweep {
    fn of(selection: &str) -> Self {
        if selection != "all" {
            return Self {
                waiting: selection.split(',').map(Run::named).collect(),
                ..Self::default()
            };
        }
        let first_runs = |story| FAULTS.map(|fault| Run { story, fault, number: 1 });
        let waiting = STORIES.into_iter().flat_map(first_runs).collect();
        Self { is_whole: true, waiting, ..Self::default() }
    }

    fn next(&mut self) -> Option<Run> {
        let run = self.waiting.pop_front()?;
        if self.is_whole {
            self.waiting.push_back(Run { number: run.number + 1, ..run });
        }
        Some(run)
    }

    fn record(&mut self, run: Run, has_passed: bool, has_met_request: bool) {
        if !has_passed {
            self.failed.push(run.to_string());
        }
        if has_met_request {
            self.played.push(run);
            return;
        }
        if self.is_whole {
            self.waiting.retain(|later| !later.is_like(run));
        }
        if !self.is_whole || run.number == 1 {
            self.failed.push(format!("{run} (its fault has met no request)"));
        }
    }

    fn print_counts(&self) {
        for story in STORIES {
            let counts = FAULTS.map(|fault| {
                let first = Run { story, fault, number: 1 };
                let count = self.played.iter().filter(|run| run.is_like(first)).count();
                format!("{} {count}", fault.name)
            });
            eprintln!("{}: {}", story.name, counts.join(", "));
        }
        eprintln!("{} runs with a fault, {} failures", self.played.len(), self.failed.len());
    }
}

/// Plays runs until none is left. Each run has a thread with its name, so that a panic names the run and ends no other.
fn work(sweep: &Mutex<Sweep>) {
    let next = || sweep.lock().unwrap().next();
    while let Some(run) = next() {
        let hiccup = Arc::new(Hiccup::new(run.fault, run.number));
        let for_story = Arc::clone(&hiccup);
        let play = move || run.story.play(&run.to_string().replace('/', "-"), &for_story);
        let has_passed =
            thread::Builder::new().name(run.to_string()).spawn(play).unwrap().join().is_ok();
        if !has_passed {
            eprintln!("-- requests of {run} --\n{}", hiccup.trace());
        }
        sweep.lock().unwrap().record(run, has_passed, hiccup.has_met_request());
    }
}

#[test]
fn no_hiccup_of_the_store_loses_a_write_or_ends_the_backup() {
    let selection = std::env::var(VARIABLE).unwrap_or_else(|_| SAMPLE.join(","));
    let sweep = Mutex::new(Sweep::of(&selection));
    let began = Instant::now();
    thread::scope(|scope| {
        for worker in 0..RUNS_AT_ONCE {
            wait_until_elapsed(began, STAGGER * worker);
            if !sweep.lock().unwrap().waiting.is_empty() {
                scope.spawn(|| work(&sweep));
            }
        }
    });
    let sweep = sweep.into_inner().unwrap();
    sweep.print_counts();
    assert!(
        sweep.failed.is_empty(),
        "these runs failed, and {VARIABLE} repeats them: {}",
        sweep.failed.join(",")
    );
}
