//! Runs the fuzz targets on any toolchain, with their seeds, with inputs that once failed, and with seeded mutations
//! of both.
//!
//! Each target runs in its own process, which executes this test. So the measured peak memory belongs to the
//! target, and a stack overflow or a failed allocation doesn't end other targets.
#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod child;
mod input;
mod manifest;
mod mutation;

use std::path::PathBuf;
use std::process::{Command, Output};
use std::sync::Mutex;

use input::Inputs;
use likewise_fuzz::{FuzzTarget, TARGETS};
use peak_alloc::PeakAlloc;

#[global_allocator]
static MEMORY: PeakAlloc = PeakAlloc;

/// The default number of inputs for the fastest targets, which takes about twenty seconds on two busy cores. Slower
/// targets get fewer. `LIKEWISE_FUZZ_RUNS` overrides it.
const RUNS: u64 = 12_000;

/// How many bytes of a failing input are printed. A file has the whole input.
const SHOWN_BYTES: usize = 256;

/// How many lines of the output of a failing target are printed. They begin with the first panic.
const LINES_SHOWN: usize = 12;

/// The variable with the target of a process.
const CHILD: &str = "LIKEWISE_FUZZ_TARGET";

/// The variable with the file in which the process stores the number of its current input.
const PROGRESS: &str = "LIKEWISE_FUZZ_PROGRESS";

fn runs() -> u64 {
    let text = std::env::var("LIKEWISE_FUZZ_RUNS").ok();
    text.map_or(RUNS, |text| text.parse().expect("LIKEWISE_FUZZ_RUNS is a number of inputs"))
}

#[test]
fn no_target_panics_hangs_or_exceeds_its_memory() {
    if let Ok(name) = std::env::var(CHILD) {
        let target = TARGETS
            .iter()
            .find(|target| target.name == name)
            .expect("the parent passes a valid name");
        return child::run(target, runs(), &PathBuf::from(std::env::var_os(PROGRESS).unwrap()));
    }
    let remaining = Mutex::new(TARGETS.iter().collect::<Vec<_>>());
    let failures = Mutex::new(Vec::new());
    let processes = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..processes {
            scope.spawn(|| {
                while let Some(target) = { remaining.lock().unwrap().pop() } {
                    // Outside the lock, which would make the processes run one after another.
                    let failure = run_in_process(target);
                    failures.lock().unwrap().extend(failure);
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

/// Runs a target in a process of its own, and returns a report if it fails.
fn run_in_process(target: &FuzzTarget) -> Option<String> {
    let progress = std::env::temp_dir().join(format!(
        "likewise-fuzz-{}-{}.at",
        std::process::id(),
        target.name
    ));
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "--nocapture"])
        .arg("no_target_panics_hangs_or_exceeds_its_memory")
        .env(CHILD, target.name)
        .env("RUST_BACKTRACE", "0")
        .env(PROGRESS, &progress)
        .output()
        .unwrap();
    let at = child::read_progress(&progress);
    // The file doesn't exist if the process failed early.
    let _ = std::fs::remove_file(&progress);
    (!output.status.success()).then(|| report(target, at, &output))
}

/// Describes the failure and its input, which is generated again because the process may have been killed.
fn report(target: &FuzzTarget, at: u64, output: &Output) -> String {
    let input = Inputs::new(target, input::seed()).make(at);
    let file = std::env::temp_dir().join(format!(
        "likewise-fuzz-{}-{}-{at}.bin",
        std::process::id(),
        target.name
    ));
    std::fs::write(&file, &input).unwrap();
    let shown: String = input.iter().take(SHOWN_BYTES).map(|byte| format!("{byte:02x}")).collect();
    let lines = String::from_utf8_lossy(&output.stderr);
    let lines: Vec<&str> = lines.lines().take(LINES_SHOWN).collect();
    format!(
        "target {} failed ({}) with input {at} of seed {}, which has {} bytes, see {}:\n{shown}\n{}",
        target.name,
        output.status,
        input::seed(),
        input.len(),
        file.display(),
        lines.join("\n"),
    )
}
