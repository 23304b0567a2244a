//! Runs all inputs of one target in this process, and measures time and memory.

use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use likewise_fuzz::FuzzTarget;

use crate::MEMORY;
use crate::input::{self, Inputs};

/// The timeout for one input: a thousand times the duration of the slowest one on a busy machine. After it, the process
/// exits and the test fails.
const INPUT_TIME: Duration = Duration::from_secs(10);

/// How often the timeout is checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// Runs the seeds and regressions of a target, and then up to `runs` mutations, fewer if it is slow.
pub(crate) fn run(target: &FuzzTarget, runs: u64, progress: &Path) {
    let inputs = Inputs::new(target, input::seed());
    if let Some(corpus) = std::env::var_os("LIKEWISE_FUZZ_CORPUS") {
        inputs.write_known(target.name, Path::new(&corpus));
    }
    let progress = File::create(progress).unwrap();
    let begin = |number: u64| {
        progress.write_all_at(&number.to_le_bytes(), 0).unwrap();
        INPUTS_BEGUN.fetch_add(1, Ordering::Relaxed);
        inputs.make(number)
    };
    watch(target.name);
    // The first run initializes statics, whose memory must not count.
    inputs.known().for_each(|number| (target.run)(&begin(number)));
    let mutations = (runs / target.slowness as u64).max(1);
    for number in inputs.known().chain(inputs.mutations(mutations)) {
        let input = begin(number);
        MEMORY.reset_peak_usage();
        let before = MEMORY.current_usage();
        (target.run)(&input);
        let taken = MEMORY.peak_usage().saturating_sub(before);
        let limit = target.bound.bytes(input.len());
        assert!(taken <= limit, "used {taken} bytes of memory, more than {limit}");
    }
}

/// The number of the last input of a process, or 0 if it has not begun.
pub(crate) fn read_progress(file: &Path) -> u64 {
    let bytes = std::fs::read(file).unwrap_or_default();
    bytes.first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))
}

static INPUTS_BEGUN: AtomicU64 = AtomicU64::new(0);

/// Exits the process if one input takes too long. This thread allocates nothing while inputs are measured.
fn watch(name: &'static str) {
    std::thread::spawn(move || {
        let mut last = (0, Instant::now());
        loop {
            std::thread::sleep(CHECK_INTERVAL);
            let begun = INPUTS_BEGUN.load(Ordering::Relaxed);
            if begun != last.0 {
                last = (begun, Instant::now());
            } else if last.1.elapsed() > INPUT_TIME {
                let message = format!("{name} exceeds {INPUT_TIME:?} for one input\n");
                // The parent process reads it.
                let _ = std::io::stderr().write_all(message.as_bytes());
                std::process::exit(1);
            }
        }
    });
}
