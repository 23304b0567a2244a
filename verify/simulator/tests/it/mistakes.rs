//! The simulator finds each planted mistake.
//!
//! The search begins with the seed that found the mistake last. It tries all others only if that one fails to, because
//! this would take most of the time.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::thread;

use likewise_sim::mistakes::{self, Mistake, VARIANTS};

const SIMULATOR: &str = env!("CARGO_BIN_EXE_likewise-sim");

/// A mistake counts as not found after this many runs.
const RUNS: &str = "4000";

/// Enough runs to see that shrinking finds another run that fails.
const SHRINK_RUNS: &str = "4";

#[test]
fn the_points_in_the_sources_are_the_listed_mistakes() {
    let mut points = BTreeSet::new();
    collect_points(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../crates"), &mut points);
    let listed: BTreeSet<String> = mistakes::all().map(|mistake| mistake.name.into()).collect();
    assert_eq!(listed.len(), mistakes::all().count(), "a mistake is listed twice");
    let unlisted = &points - &listed;
    assert!(unlisted.is_empty(), "add {unlisted:?} to verify/simulator/src/mistakes.rs");
    let unplanted = &listed - &points;
    assert!(unplanted.is_empty(), "{unplanted:?} must have a `mistake!` point in the sources");
}

/// Adds the names of all `mistake!` points below a folder.
fn collect_points(folder: &Path, points: &mut BTreeSet<String>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            collect_points(&path, points);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).unwrap();
            let code: String =
                text.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
            let calls = code.split("mistake!").skip(1);
            points.extend(calls.map(|call| call.split('"').nth(1).unwrap().to_owned()));
        }
    }
}

#[test]
fn shipped_crates_do_not_depend_on_the_mistakes() {
    let is_in_tree_of = |package: &str| {
        let tree = ["tree", "--edges", "no-dev", "--all-features", "--package", package];
        let output = Command::new(env!("CARGO")).args(tree).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).contains("likewise-mistakes v")
    };
    assert!(is_in_tree_of("likewise-sim"));
    assert!(!is_in_tree_of("likewise") && !is_in_tree_of("likewise-lab"));
}

#[test]
fn an_unknown_mistake_is_refused() {
    let output =
        Command::new(SIMULATOR).args(["--runs", "1", "--mistake", "none"]).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
}

#[test]
fn each_planted_mistake_is_found() {
    let remaining = Mutex::new(mistakes::all());
    let missed = Mutex::new(Vec::new());
    let work = || {
        loop {
            let Some(mistake) = remaining.lock().unwrap().next() else { return };
            match search(mistake) {
                Ok(found) => println!("{found}"),
                Err(why) => missed.lock().unwrap().push(why),
            }
        }
    };
    // One thread for each mistake is faster than several for one: most take a single run.
    thread::scope(|scope| {
        (0..thread::available_parallelism().map_or(1, usize::from)).for_each(|_| {
            scope.spawn(work);
        });
    });
    let missed = missed.into_inner().unwrap();
    assert!(missed.is_empty(), "\n{}", missed.join("\n"));
}

/// The output of a sweep with several failing seeds doesn't depend on the number of threads.
#[test]
fn output_does_not_depend_on_threads() {
    // Many seeds find this mistake, but not all.
    let mistake = "suspicion is not refuted";
    let sweep = |failures: &str, threads: &str| {
        let mut command = Command::new(SIMULATOR);
        command.args(["--runs", RUNS, "--failures", failures, "--no-shrink"]);
        let output =
            command.args(["--threads", threads]).args(["--mistake", mistake]).output().unwrap();
        assert!(!output.status.success(), "{mistake}: not found in {RUNS} runs");
        String::from_utf8(output.stdout).unwrap()
    };
    for failures in ["1", "5"] {
        let alone = sweep(failures, "1");
        for threads in ["2", "5"] {
            assert_eq!(sweep(failures, threads), alone, "{failures} failures, {threads} threads");
        }
        let reported = alone.matches(" FAILED: ").count();
        assert_eq!(reported.to_string(), failures, "{alone}");
    }
}

/// Searches with the known seed first, then with all, and returns how the mistake was found.
fn search(mistake: &Mistake) -> Result<String, String> {
    let known = mistake.run.1.to_string();
    let mut recorded = vec!["--start", &known, "--runs", "1"];
    let variant = VARIANTS.iter().filter(|(name, _)| *name == mistake.name);
    recorded.extend(variant.flat_map(|(_, arguments)| arguments.split(' ')));
    if let Ok(found) = search_in(mistake, &recorded) {
        return Ok(found);
    }
    let found = search_in(mistake, &["--runs", RUNS])?;
    Ok(format!("{found} (no longer with seed {known}: record the new one, which saves the search)"))
}

/// Runs with the mistake enabled until a check fails, and returns how.
fn search_in(mistake: &Mistake, runs: &[&str]) -> Result<String, String> {
    let mut command = Command::new(SIMULATOR);
    command.args(["--scenario", &mistake.run.0.to_string()]);
    command.args(runs).args(["--failures", "1", "--threads", "1", "--shrink-runs", SHRINK_RUNS]);
    let output = command.args(["--mistake", mistake.name]).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    let name = mistake.name;
    if output.status.success() {
        return Err(format!("{name}: not found in {RUNS} runs"));
    }
    let found = text.lines().find_map(|line| line.split_once(" FAILED: ")).unwrap_or_default();
    let assertion = found.1.split_once(" s: ").unwrap_or_default().1;
    if !mistake.found_by.iter().any(|&check| found.1.starts_with(check) || assertion == check) {
        return Err(format!("{name}: found by an unexpected check: {}", found.1));
    }
    // The shrunk run must fail again.
    let again = text.lines().find_map(|line| line.split_once("likewise-sim -- "));
    let (_, arguments) = again.ok_or_else(|| format!("{name}: no shrunk run:\n{text}"))?;
    let arguments = arguments.strip_suffix(&format!(" --mistake \"{name}\"")).unwrap();
    let mut command = Command::new(SIMULATOR);
    command.args(arguments.split(' ')).arg("--quiet").args(["--mistake", mistake.name]);
    let repeated = command.output().unwrap();
    if repeated.status.code() != Some(1) {
        return Err(format!("{name}: {arguments} does not fail when it is repeated"));
    }
    Ok(format!("{name}: {}: {}; {arguments}", found.0, found.1))
}
