//! Runs are deterministic: they depend only on the seed.

use std::process::Command;

use super::*;

#[test]
fn the_kind_of_trace_does_not_change_a_run() {
    for seed in 1..40 {
        let (silent, one) = run(&RunSpec::seed(seed), Trace::hashing());
        let (recorded, other) = run(&RunSpec::seed(seed), Trace::recording());
        assert_eq!(silent, recorded, "seed {seed}");
        assert_eq!((one.hash(), one.lines()), (other.hash(), other.lines()), "seed {seed}");
        assert!(one.lines() > 20, "seed {seed}: {} lines", one.lines());
    }
}

#[test]
fn a_seed_gives_the_same_run_in_every_process() {
    for seed in [3, 5, 8] {
        let output = || {
            let command = &mut Command::new(env!("CARGO_BIN_EXE_likewise-sim"));
            let output = command.args(["--seed", &format!("{seed}")]).output().unwrap();
            assert!(output.status.success(), "seed {seed}");
            String::from_utf8(output.stdout).unwrap()
        };
        let (one, other) = (output(), output());
        assert_eq!(one, other, "seed {seed}");
        let (_, trace) = run(&RunSpec::seed(seed), Trace::hashing());
        let hash = format!("hash {:016x}", trace.hash());
        assert!(one.contains(&hash), "seed {seed}: {hash} in this process");
    }
}

#[test]
fn a_sweep_runs_the_scenario_that_it_is_given_and_passes() {
    for scenario in ["default", "moving", "copies"] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_likewise-sim"));
        let output = command.args(["--runs", "3", "--scenario", scenario]).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.success() && text.contains("\n3 runs passed"), "{text}");
        assert!(scenario != "moving" || !text.contains(" 0 dropped slots"), "{text}");
    }
}

#[test]
fn different_seeds_give_different_runs() {
    let hashes = (1..20).map(|seed| run(&RunSpec::seed(seed), Trace::hashing()).1.hash());
    let hashes: std::collections::BTreeSet<u64> = hashes.collect();
    assert_eq!(hashes.len(), 19);
}

#[test]
fn a_run_omits_excluded_faults_and_options() {
    let spec = (1..200).map(RunSpec::seed).find(|spec| spec.schedule().len() >= 8).unwrap();
    let two = RunSpec { only: Some(vec![1, 4]), without: vec!["loss".to_owned()], ..spec };
    assert_eq!(two.schedule().len(), 2);
    assert_eq!(two.options().loss.to_bits(), 0.0f64.to_bits());
    let (result, _) = run(&two, Trace::hashing());
    assert!(result.unwrap().faults <= 2);
    let none = RunSpec { only: Some(Vec::new()), ..two };
    assert_eq!(none.arguments(), format!("--seed {} --only none --without loss", none.seed));
    assert_eq!(run(&none, Trace::hashing()).0.unwrap().faults, 0);
}
