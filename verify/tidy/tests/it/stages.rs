//! The stages of `.ci/run`, the table of CONTRIBUTING.md that picks among them, and the workflow that runs them.

use std::process::Command;

use crate::tidy::{assert_none, root};

fn read(file: &str) -> String {
    std::fs::read_to_string(root().join(file)).unwrap()
}

/// The names of all stages.
fn stages() -> Vec<String> {
    let script = read(".ci/stages.sh");
    let functions = script.lines().filter_map(|line| line.strip_prefix("stage_")?.split_once('('));
    functions.map(|(name, _)| name.replace('_', "-")).collect()
}

/// The stages that `.ci/run changed` picks for a file.
fn picked_for(file: &str) -> String {
    let output = Command::new(root().join(".ci/changed")).arg(file).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim_end().replace('\n', " ")
}

#[test]
fn the_table_names_only_paths_and_stages_that_exist() {
    let (page, stages) = (read("CONTRIBUTING.md"), stages());
    let rows = page.lines().skip_while(|line| !line.starts_with("| you change |")).skip(2);
    let mut unknown = Vec::new();
    for row in rows.take_while(|line| !line.is_empty()) {
        let (paths, names) = row.split_once(" | ").unwrap();
        let paths = paths.split('`').skip(1).step_by(2);
        unknown.extend(paths.filter(|path| !path.contains('*') && !root().join(path).exists()));
        let names = names.split('`').skip(1).step_by(2);
        unknown.extend(names.filter(|name| !stages.iter().any(|stage| stage == name)));
    }
    assert!(unknown.is_empty(), "correct the table of CONTRIBUTING.md: {unknown:?}");
}

#[test]
fn a_file_gets_the_stages_of_all_its_rows_and_of_its_folder() {
    for (file, stages) in [
        ("LICENSE-MIT", "tidy lint"),
        ("crates/replica/src/removed.rs", "tidy lint build test simulator clusters"),
        ("crates/replica-like/src/lib.rs", "tidy lint build test"),
        ("crates/import/Cargo.toml", "dependencies tidy lint build test imports"),
        ("verify/model/src/lib.rs", "tidy lint model"),
        ("verify/interop/proxies/run", "tidy lint proxies"),
    ] {
        assert_eq!(picked_for(file), stages, "{file}");
    }
}

#[test]
fn github_runs_all_stages_except_kubernetes() {
    let workflow = read(".github/workflows/ci.yml");
    let jobs = workflow.lines().filter_map(|line| line.trim().strip_prefix("- stages: "));
    let run = Vec::from_iter(jobs.flat_map(str::split_whitespace));
    let mut missing = stages();
    missing.retain(|stage| stage != "kubernetes" && !run.contains(&stage.as_str()));
    assert_none("add these stages to a job of .github/workflows/ci.yml", &missing);
}
