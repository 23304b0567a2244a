//! Failure drills: the real binary under load, with failing disks, networks and clients.
//!
//! `cargo verify --test drills` runs two rounds of each drill, and `-- --rounds 20 [NAME...]` runs more.
//! At the end it prints a table with the number of
//! acknowledged likes, and of likes that were lost or counted twice. The exit code is 1 if there are any, or if a drill
//! failed.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the drill")]
#![expect(clippy::print_stderr, reason = "a failed drill prints the logs of its nodes")]

mod options;
mod tally;
mod audit;
mod reader;
mod disks;
mod trio;
mod keyed_cluster;
mod kills;
mod full_disk;
mod read_only;
mod closed_shard;
mod damage;
mod slow_disk;
#[cfg(target_os = "linux")]
mod descriptors;
mod slow_clients;
#[cfg(target_os = "linux")]
mod idle_connections;
mod invalid_traffic;
mod replay;
mod next_release;
mod rolling;

use std::io::Write;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Parser;

use options::Options;
use tally::Tally;

/// A drill.
struct Drill {
    name: &'static str,
    fault: &'static str,
    /// Whether it mostly waits for timeouts of the nodes. Such drills run in parallel with the others.
    waits: bool,
    /// Runs the drill, or returns the reason why this machine can't run it.
    run: fn(&mut Tally) -> Result<(), String>,
}

/// All drills, in the order of the table.
const DRILLS: &[Drill] = &[
    kills::ONE,
    kills::THREE,
    full_disk::FULL,
    read_only::READ_ONLY,
    closed_shard::FAILED_DISK,
    damage::FILES,
    damage::SNAPSHOTS,
    damage::REJOIN,
    slow_disk::SLOW,
    #[cfg(target_os = "linux")]
    descriptors::EXHAUSTED,
    slow_clients::SLOW,
    #[cfg(target_os = "linux")]
    idle_connections::IDLE,
    invalid_traffic::MALFORMED,
    invalid_traffic::WRONG_KEY,
    replay::REPLAYED,
    rolling::ROLLING,
];

/// The result of a drill.
struct Report {
    drill: &'static Drill,
    tally: Tally,
    took: Duration,
    end: End,
}

enum End {
    Passed,
    Skipped(String),
    Failed(String),
}

fn main() -> ExitCode {
    if std::env::args().nth(1).is_some_and(|word| word == "serve") {
        return next_release::serve();
    }
    let options = Options::parse();
    if options.list {
        let lines: String =
            DRILLS.iter().map(|drill| format!("{}: {}\n", drill.name, drill.fault)).collect();
        print(&lines);
        return ExitCode::SUCCESS;
    }
    if !DRILLS.iter().any(|drill| options.includes(drill.name)) {
        // Cargo passes the names of other tests to every test program, so this is not an error.
        eprintln!("no drill matches {:?}; see --list", options.names);
        return ExitCode::SUCCESS;
    }
    let began = Instant::now();
    let reports = run_all(&options);
    print(&table(&reports));
    print(&format!("seed {}, {} s in total\n", options.seed, began.elapsed().as_secs()));
    let failures: Vec<String> = reports.iter().flat_map(Report::failures).collect();
    failures.iter().for_each(|failure| eprintln!("FAILED {failure}"));
    if failures.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_all(options: &Options) -> Vec<Report> {
    let wanted: Vec<(usize, &'static Drill)> =
        DRILLS.iter().enumerate().filter(|(_, drill)| options.includes(drill.name)).collect();
    let (waiting, working): (Vec<_>, Vec<_>) =
        wanted.into_iter().partition(|(_, drill)| drill.waits);
    let mut reports = std::thread::scope(|scope| {
        let waiting: Vec<_> = waiting
            .into_iter()
            .map(|(number, drill)| scope.spawn(move || (number, run(number, drill, options))))
            .collect();
        let mut reports: Vec<(usize, Report)> = working
            .into_iter()
            .map(|(number, drill)| (number, run(number, drill, options)))
            .collect();
        reports.extend(waiting.into_iter().map(|drill| drill.join().unwrap()));
        reports
    });
    reports.sort_by_key(|(number, _)| *number);
    reports.into_iter().map(|(_, report)| report).collect()
}

fn run(number: usize, drill: &'static Drill, options: &Options) -> Report {
    eprintln!("== {}: {}", drill.name, drill.fault);
    let began = Instant::now();
    let mut tally = Tally::new(options.rounds, options.seed ^ (number as u64 + 1) << 32);
    tally.old.clone_from(&options.old);
    let ended = catch_unwind(AssertUnwindSafe(|| (drill.run)(&mut tally)));
    let end = match ended {
        Ok(Ok(())) => End::Passed,
        Ok(Err(why)) => End::Skipped(why),
        Err(panic) => End::Failed(message(&*panic)),
    };
    // A like that is missing in several audits counts once.
    for likes in [&mut tally.lost, &mut tally.doubled] {
        likes.sort_unstable();
        likes.dedup();
    }
    let took = began.elapsed();
    eprintln!("== {} ended after {:.1} s", drill.name, took.as_secs_f64());
    Report { drill, tally, took, end }
}

/// The message of a panic.
fn message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("unknown panic").to_owned()
}

impl Report {
    /// All failures, one line each.
    fn failures(&self) -> Vec<String> {
        let name = self.drill.name;
        let describe = |what: &str, likes: &[String]| {
            (!likes.is_empty()).then(|| {
                let shown = &likes[..likes.len().min(5)];
                format!("{name}: {} acknowledged likes {what}, such as {shown:?}", likes.len())
            })
        };
        let mut all = Vec::new();
        all.extend(describe("were lost", &self.tally.lost));
        all.extend(describe("were counted twice or never sent", &self.tally.doubled));
        match &self.end {
            End::Passed if self.tally.rounds == 0 => {
                all.push(format!("{name}: no round was run"));
            }
            End::Passed => {}
            End::Skipped(why) if std::env::var_os("CI").is_some() => {
                all.push(format!("{name}: must not be skipped in CI: {why}"));
            }
            End::Skipped(_) => {}
            End::Failed(why) => all.push(format!("{name}: {why}")),
        }
        all
    }

    fn row(&self) -> String {
        let Tally { rounds, likes, requests, lost, doubled, .. } = &self.tally;
        let (lost, doubled) = (lost.len(), doubled.len());
        let notes = match &self.end {
            End::Passed => self.tally.notes().join("; "),
            End::Skipped(why) => format!("SKIPPED: {why}"),
            End::Failed(_) => "FAILED, see below".to_owned(),
        };
        let (name, fault, took) = (self.drill.name, self.drill.fault, self.took.as_secs_f64());
        format!(
            "| {name} | {fault} | {rounds} | {likes} | {requests} | {lost} | {doubled} | {took:.0} s | {notes} |\n"
        )
    }
}

fn table(reports: &[Report]) -> String {
    let head = "\n| drill | fault, under load | rounds | acknowledged likes | requests | lost | counted twice | duration | observations |\n\
                |---|---|---:|---:|---:|---:|---:|---:|---|\n";
    let rows: String = reports.iter().map(Report::row).collect();
    format!("{head}{rows}")
}

fn print(text: &str) {
    std::io::stdout().write_all(text.as_bytes()).unwrap();
}
