//! The command line of the simulator: one run with its trace, or many runs until some fail.

use std::io::Write;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};
use std::thread;

use clap::Parser;
use clap::builder::PossibleValuesParser;
use likewise_sim::mistakes;
use likewise_sim::options::Options;
use likewise_sim::run::{RunSpec, Totals, run, shrink};
use likewise_sim::scenario::Scenario;
use likewise_sim::sweep::Sweep;
use likewise_sim::trace::Trace;
use likewise_sim::world::Failure;

/// Runs Likewise in a simulation with injected faults
#[derive(Parser)]
#[command(version)]
struct Arguments {
    /// What sort of cluster to run
    #[arg(long, value_enum, default_value_t)]
    scenario: Scenario,

    /// Run this seed and print its trace
    #[arg(long, conflicts_with = "runs")]
    seed: Option<u64>,

    /// Inject only these faults of a seed, by number: 0,3,7, or none
    #[arg(long, value_parser = numbers)]
    only: Option<Numbers>,

    /// Leave these out of each run
    #[arg(long, value_delimiter = ',', value_parser = names())]
    without: Vec<String>,

    /// Print the options and the result, but not the trace
    #[arg(long, requires = "seed")]
    quiet: bool,

    /// Run this many seeds
    #[arg(long)]
    runs: Option<usize>,

    /// First seed
    #[arg(long, default_value_t = 1)]
    start: u64,

    /// Run only seeds with several shards
    #[arg(long, requires = "runs")]
    sharded: bool,

    /// Run only seeds with a consumer of the change feed
    #[arg(long, requires = "runs", conflicts_with = "sharded")]
    feed: bool,

    /// Stop after this many failing seeds
    #[arg(long, default_value_t = 5, value_parser = at_least_one)]
    failures: usize,

    /// Number of threads [default: number of cores]; doesn't change the result
    #[arg(long, value_parser = at_least_one)]
    threads: Option<usize>,

    /// Most runs to spend on shrinking a failing one
    #[arg(long, default_value_t = 400)]
    shrink_runs: usize,

    /// Don't shrink failing runs
    #[arg(long)]
    no_shrink: bool,

    /// Enable the planted mistake of this name, which the runs should then find
    #[arg(long, value_name = "NAME", value_parser = mistakes(), hide_possible_values = true)]
    mistake: Option<String>,
}

impl Arguments {
    /// The run of a seed.
    fn spec(&self, seed: u64) -> RunSpec {
        let only = self.only.clone().map(|Numbers(only)| only);
        RunSpec { scenario: self.scenario, seed, only, without: self.without.clone() }
    }
}

/// The numbers of faults.
#[derive(Clone)]
struct Numbers(Vec<usize>);

fn numbers(text: &str) -> Result<Numbers, String> {
    if text == "none" {
        return Ok(Numbers(Vec::new()));
    }
    let parse = |number: &str| {
        number
            .parse()
            .map_err(|_| format!("{number:?} is not a number; expected a list like 0,3,7, or none"))
    };
    text.split(',').map(parse).collect::<Result<_, _>>().map(Numbers)
}

fn at_least_one(text: &str) -> Result<usize, String> {
    let number = text.parse().ok().filter(|&number| number > 0);
    number.ok_or_else(|| format!("{text:?} is invalid; expected a number of 1 or more"))
}

fn names() -> PossibleValuesParser {
    PossibleValuesParser::new(Options::SIMPLIFICATIONS.iter().map(|(name, _)| *name))
}

fn mistakes() -> PossibleValuesParser {
    PossibleValuesParser::new(mistakes::all().map(|mistake| mistake.name))
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if let Some(name) = &arguments.mistake {
        likewise_mistakes::enable(name);
    }
    let passed = match (arguments.seed, arguments.runs) {
        (Some(seed), _) => run_one(seed, &arguments),
        (None, Some(runs)) => run_many(runs, &arguments),
        (None, None) => {
            print("missing --seed N for one run, or --runs N for many; see --help");
            return ExitCode::from(2);
        }
    };
    if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn print(line: &str) {
    // The reader of a pipe may have closed it.
    let _ = writeln!(std::io::stdout(), "{line}");
}

fn run_one(seed: u64, arguments: &Arguments) -> bool {
    let spec = arguments.spec(seed);
    describe(&spec);
    let trace = if arguments.quiet { Trace::hashing() } else { Trace::printing(print) };
    let (result, trace) = run(&spec, trace);
    print(&format!("trace       {} lines, hash {:016x}", trace.lines(), trace.hash()));
    match &result {
        Ok(stats) => print(&format!("passed      {stats:?}")),
        Err(failure) => print(&format!("FAILED      {failure}")),
    }
    result.is_ok()
}

fn describe(spec: &RunSpec) {
    print(&format!("seed        {}, scenario {}", spec.seed, spec.scenario));
    print(&spec.options().to_string());
    for (number, planned) in spec.schedule() {
        print(&format!("fault {number:>2}    {planned}"));
    }
}

fn run_many(runs: usize, arguments: &Arguments) -> bool {
    // Panics are caught and reported with their seed.
    std::panic::set_hook(Box::new(|_| {}));
    let Arguments { scenario, start, sharded, feed, .. } = *arguments;
    let is_wanted = move |seed| {
        let options = Options::of(scenario, seed);
        (!sharded || options.shards > 1) && (!feed || options.has_feed())
    };
    let seeds = (start..=u64::MAX).filter(move |&seed| is_wanted(seed)).take(runs);
    let sweep = Mutex::new(Sweep::new(seeds, arguments.failures));
    print(&format!("scenario {scenario}, {runs} seeds from {start} on"));
    let work = || {
        loop {
            let Some(seed) = locked(&sweep).next_seed() else { return };
            let (result, _) = run(&arguments.spec(seed), Trace::hashing());
            // Printed under the lock, so that the lines are in the order of the seeds.
            for (seed, failure) in locked(&sweep).ended(seed, result) {
                print(&format!("seed {seed} FAILED: {failure}"));
            }
        }
    };
    let cores = || thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        for _ in 0..arguments.threads.unwrap_or_else(cores) {
            scope.spawn(work);
        }
    });
    let sweep = locked(&sweep);
    print_totals(sweep.totals());
    if let Some((seed, failure)) = sweep.failures().first().filter(|_| !arguments.no_shrink) {
        print_shrunk(&arguments.spec(*seed), failure, arguments.shrink_runs);
    }
    let is_decided = sweep.totals().is_decided();
    if !is_decided {
        print(&format!("FAILED      {} histories are undecided", sweep.totals().stats.undecided));
    }
    sweep.failures().is_empty() && is_decided
}

fn locked<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn print_totals(totals: &Totals) {
    let stats = &totals.stats;
    print(&format!(
        "{} runs passed: {:.1} simulated hours, {} acknowledged likes and unlikes, {} faults, {} node starts, \
         convergence in at most {:.1} s",
        totals.runs,
        stats.simulated.as_secs_f64() / 3_600.0,
        stats.acknowledged,
        stats.faults,
        stats.starts,
        totals.slowest.as_secs_f64()
    ));
    print(&format!(
        "events: {} outbox overflows, {} link overflows, {} rejected requests, {} merged by clients, {} disk stalls, {} snapshots, \
         {} repairs, {} transferred slots, {} dropped slots, {} members marked down, {} rejoined, {} replaced by the script, \
         {} images, {} comparisons of a consumer",
        stats.overflows,
        stats.links_overflowed,
        stats.rejected,
        stats.merged,
        stats.stalls,
        stats.snapshots,
        stats.repairs,
        stats.transferred_slots,
        stats.dropped_slots,
        stats.marked_down,
        stats.rejoined,
        stats.replaced,
        stats.images,
        stats.pages_compared
    ));
    print(&format!(
        "quorum: {} replies, {} histories checked, {} undecided, reads by rounds (1, 2, 3, more) {:?}, \
         {} contended, {} timed out, {} paused writes; {} voters lost their data, {} of them restored an old \
         image, {} became active again",
        stats.quorum_replies,
        stats.histories,
        stats.undecided,
        stats.rounds,
        stats.contended,
        stats.timed_out,
        stats.paused_writes,
        stats.voters_wiped,
        stats.voters_rolled_back,
        stats.voters_recovered
    ));
    print(&format!(
        "plain clicks: {} acknowledged, {} given up by a proxy",
        stats.plain_clicks, stats.abandoned_clicks
    ));
    print(&format!(
        "lists of voters: {} changed, {} refused; slips: {} undone",
        stats.changed_lists, stats.refused_lists, stats.undone_slips
    ));
    print(&format!(
        "marks: {} checks found a marked node that lacked a due like",
        stats.marked_lags
    ));
    print(&format!("traces: {} lines, hash {:016x}", stats.lines, stats.hash));
}

fn print_shrunk(spec: &RunSpec, failure: &Failure, runs_max: usize) {
    let (spec, failure) = shrink(spec, failure, runs_max);
    print(&format!("\nshortest run found for seed {}:\n", spec.seed));
    describe(&spec);
    let (_, trace) = run(&spec, Trace::recording());
    print("\nlast lines of its trace:\n");
    trace.kept().for_each(print);
    print(&format!("\nFAILED      {failure}"));
    let mut arguments = spec.arguments();
    if let Some(name) = likewise_mistakes::enabled() {
        arguments += &format!(" --mistake \"{name}\"");
    }
    print(&format!("repeat with cargo run --release -p likewise-sim -- {arguments}"));
}
