//! Counts the instructions of a function with valgrind's callgrind.
//!
//! The program runs itself under callgrind, which only counts inside of [`collected`]. So the preparation of a
//! scenario and the checks after it are not included. Each scenario runs in a process of its own, so that the
//! allocator is always in the same state.

use std::hint::black_box;
use std::process::{Command, ExitCode};
use std::thread;

use crate::{scenarios, toolchain};

/// The argument that runs one scenario in this process. Its name follows.
pub(crate) const ONE: &str = "--one";

/// The arguments with which strace makes each call of `prctl` fail.
///
/// The crate `rustix` reads the clock through code that the kernel maps into each process, and asks `prctl` for the
/// address. Valgrind has removed that code, so the program would crash. Without `prctl`, `rustix` asks a file that
/// valgrind provides.
const WITHOUT_PRCTL: [&str; 4] =
    ["--follow-forks", "--output=/dev/null", "--trace=prctl", "--inject=prctl:error=EINVAL"];

/// Runs one scenario in a thread. The stack of the main thread begins with the environment, which changes the
/// alignment of variables, and so the number of instructions to copy them.
pub(crate) fn run(name: &str) -> ExitCode {
    let scenario = scenarios::all().find(|scenario| scenario.name == name);
    let scenario = scenario.expect("the parent passes a valid name");
    // A panic has already printed its message.
    thread::spawn(scenario.run).join().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

/// Counts the instructions of `work`. Each scenario calls it once.
pub(crate) fn counted<T>(work: impl FnOnce() -> T) -> T {
    let (mut work, mut result) = (Some(work), None);
    collected(&mut || result = work.take().map(|work| work()));
    black_box(result).expect("`collected` has called the closure")
}

/// Callgrind finds this function by its name. It is not generic, so that it exists only once.
#[inline(never)]
fn collected(work: &mut dyn FnMut()) {
    work();
}

/// The output file of callgrind, in a folder next to this program. It lists the instructions of each function.
pub(crate) fn file(scenario: &str) -> Result<String, String> {
    let failed = |error| format!("can't create the folder for the output of callgrind: {error}");
    let folder = std::env::current_exe().map_err(failed)?.with_file_name("counts");
    std::fs::create_dir_all(&folder).map_err(failed)?;
    let name = scenario.replace(|c: char| !c.is_alphanumeric(), "-");
    Ok(folder.join(name).display().to_string())
}

/// The number of instructions of a scenario.
pub(crate) fn count(scenario: &str) -> Result<u64, String> {
    let this =
        std::env::current_exe().map_err(|error| format!("can't find this program: {error}"))?;
    let output = Command::new("strace")
        .args(WITHOUT_PRCTL)
        .arg("valgrind")
        .args(["--tool=callgrind", "--toggle-collect=likewise_counts::callgrind::collected"])
        .arg(format!("--callgrind-out-file={}", file(scenario)?))
        .arg(this)
        .args([ONE, scenario])
        .output()
        .map_err(|error| format!("can't run strace: {error}: install {}", toolchain::TOOLS))?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        return Err(format!("`{scenario}` failed under valgrind:\n{stderr}"));
    }
    let line = stderr.lines().find_map(|line| line.split_once("Collected : "));
    let number = line.and_then(|(_, number)| number.trim().parse().ok());
    number
        .filter(|&number| number > 0)
        .ok_or_else(|| format!("valgrind has counted no instructions:\n{stderr}"))
}
