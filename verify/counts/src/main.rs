//! Counts the instructions of scenarios of the core and the server, and compares them with a baseline.
//!
//! `cargo run --release -p likewise-counts` runs each scenario under callgrind, in a process of its own, and fails if
//! one takes more instructions than in `baseline.txt`, or over twice as many with ten times the likes.
//! Times vary from run to run, but the number of instructions hardly
//! changes unless the code does. It does not include I/O, cache misses and other threads, which the benchmarks measure.
//!
//! Arguments select scenarios by a part of their names: `-- journal`. `LIKEWISE_BLESS=1` updates the baseline.
#![expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "the results are the output of this program"
)]

mod scenarios;
mod callgrind;
mod baseline;
mod toolchain;

#[expect(dead_code, reason = "only the server uses the other items")]
mod redis;

use std::process::ExitCode;

use baseline::{Baseline, Verdict};

/// The file with the baseline.
const PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/baseline.txt");

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [flag, name] = arguments.as_slice()
        && flag == callgrind::ONE
    {
        return callgrind::run(name);
    }
    let passed = match std::env::var_os("LIKEWISE_BLESS") {
        Some(_) => update().map(|()| true),
        None => compare(&arguments),
    };
    match passed {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn read() -> Result<Baseline, String> {
    let text = std::fs::read_to_string(PATH).map_err(|error| error.to_string());
    text.and_then(|text| Baseline::read(&text)).map_err(|error| format!("{PATH}: {error}"))
}

/// Updates the baseline.
fn update() -> Result<(), String> {
    // An invalid baseline, for example after a merge conflict, is replaced too.
    let counts = count(&read().unwrap_or_default(), &[])?;
    let text = Baseline::text(&toolchain::here()?, &counts);
    std::fs::write(PATH, text).map_err(|error| format!("{PATH}: {error}"))
}

/// Returns whether all scenarios pass, and prints those that don't.
fn compare(filters: &[String]) -> Result<bool, String> {
    let (here, baseline) = (toolchain::here()?, read()?);
    let counts = count(&baseline, filters)?;
    let grown = baseline::check_growth(&counts);
    grown.iter().for_each(|error| println!("\n{error}"));
    let mut passed = grown.is_empty();
    for (name, count) in counts {
        match baseline.compare(name, count) {
            Verdict::Same => {}
            Verdict::Faster(what) => println!("\n{what}"),
            Verdict::Failed(what) => {
                println!("\n{what}\nsee `callgrind_annotate {}`", callgrind::file(name)?);
                passed = false;
            }
        }
    }
    if here == baseline.toolchain {
        return Ok(passed);
    }
    println!("\nThe baseline was measured with {}, but this is {here}.", baseline.toolchain);
    if std::env::var_os("CI").is_some() {
        return Err("CI must compare the counts; use that toolchain, or update the baseline".into());
    }
    println!("Counts of different toolchains can't be compared, so this run passes.");
    Ok(true)
}

/// Counts the scenarios whose names contain one of these parts, or all, and prints a row for each.
fn count(baseline: &Baseline, filters: &[String]) -> Result<Vec<(&'static str, u64)>, String> {
    println!("{:<58} {:>12} {:>12} {:>10}", "scenario", "instructions", "baseline", "change");
    let is_selected =
        |name: &str| filters.is_empty() || filters.iter().any(|part| name.contains(part));
    let names = scenarios::all().map(|scenario| scenario.name).filter(|name| is_selected(name));
    let counts = names.map(|name| {
        let count = callgrind::count(name)?;
        println!("{}", baseline.row(name, count));
        Ok((name, count))
    });
    counts.collect()
}
