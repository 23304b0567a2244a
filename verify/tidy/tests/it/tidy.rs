//! Rules for all source files that clippy can't check.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The maximum number of lines of code in a function.
const FUNCTION_LINES_MAX: usize = 70;

/// The allowed dependencies of the pure crates. Before you add one, check that it reads no clock, opens no files or
/// sockets, and uses no random source.
const PURE_DEPENDENCIES: [&str; 14] = [
    "arrayvec",
    "bytes",
    "compact_str",
    "foca",
    "likewise-state",
    "parking_lot",
    "postcard",
    "rand",
    "roaring",
    "safe_arch",
    "serde",
    "siphasher",
    "smallvec",
    "thiserror",
];

const PURE_CRATES: [&str; 3] = ["crates/state", "crates/replica", "verify/history"];

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../..")
        .canonicalize()
        .expect("the workspace exists")
}

fn walk(folder: &Path, files: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).expect("a folder can be listed") {
        let path = entry.expect("an entry can be read").path();
        let name = path.file_name().and_then(|name| name.to_str()).expect("names are UTF-8");
        if path.is_dir() {
            if !matches!(name, "target" | "node_modules" | ".git" | "likewise-data") {
                walk(&path, files);
            }
        } else {
            files.push(path);
        }
    }
}

/// The path from the root and the text of each file whose name has this ending.
pub(crate) fn files(ending: &str) -> Vec<(String, String)> {
    let mut files = Vec::new();
    walk(&root(), &mut files);
    let wanted = files.into_iter().filter(|path| path.to_string_lossy().ends_with(ending));
    wanted
        .map(|path| {
            let text = std::fs::read_to_string(&path).expect("sources are UTF-8");
            let name = path.strip_prefix(root()).expect("the file is below the root");
            (name.to_string_lossy().into_owned(), text)
        })
        .collect()
}

/// Counts the lines that are neither blank nor a comment, so that no limit punishes an explanation.
fn lines_of_code<'a>(lines: impl IntoIterator<Item = &'a str>) -> usize {
    lines
        .into_iter()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with("//"))
        .count()
}

pub(crate) fn assert_none(rule: &str, offenders: &[String]) {
    assert!(offenders.is_empty(), "{rule}:\n{}", offenders.join("\n"));
}

#[test]
fn every_source_file_starts_with_its_documentation() {
    let undocumented: Vec<String> = files(".rs")
        .into_iter()
        .filter(|(_, text)| !text.starts_with("//!"))
        .map(|(name, _)| name)
        .collect();
    assert_none("start the file with a `//!` comment", &undocumented);
}

#[test]
fn no_file_has_a_vague_name() {
    let vague = ["util", "utils", "common", "helpers", "manager", "misc", "types"];
    let found: Vec<String> = files(".rs")
        .into_iter()
        .map(|(name, _)| name)
        .filter(|name| vague.iter().any(|vague| name.ends_with(&format!("/{vague}.rs"))))
        .collect();
    assert_none("name the file after its content", &found);
}

#[test]
fn no_function_is_too_long() {
    let mut long = Vec::new();
    for (name, text) in files(".rs") {
        let lines: Vec<&str> = text.lines().collect();
        for (start, line) in lines.iter().enumerate() {
            let indent = line.len() - line.trim_start().len();
            let mut words = line.split_whitespace();
            let is_modifier =
                |word: &str| word.starts_with("pub") || ["const", "async"].contains(&word);
            let is_function = words.find(|word| !is_modifier(word)) == Some("fn");
            if !is_function || line.trim_end().ends_with(['}', ';']) {
                continue;
            }
            let end = format!("{}}}", " ".repeat(indent));
            let last = start + lines[start..].iter().position(|line| *line == end).unwrap_or(0);
            let length = lines_of_code(lines[start..=last].iter().copied());
            if length > FUNCTION_LINES_MAX {
                long.push(format!("{name}:{}: {length} lines of code", start + 1));
            }
        }
    }
    assert_none("split the function", &long);
}

#[test]
fn every_lattice_has_its_laws_tested() {
    let sources = files(".rs");
    let laws: String = sources.iter().map(|(_, text)| text.as_str()).collect();
    let implementors: BTreeSet<&str> = sources
        .iter()
        .filter(|(name, _)| name.contains("/src/"))
        .flat_map(|(_, text)| text.lines())
        .filter_map(|line| line.strip_prefix("impl Lattice for "))
        .map(|rest| rest.trim_end_matches([' ', '{']))
        .collect();
    assert!(implementors.contains("CausalLength") && implementors.contains("State"));
    let untested: Vec<String> = implementors
        .into_iter()
        .filter(|name| !laws.contains(&format!("lattice_laws!({}, ", snake_case(name))))
        .map(str::to_owned)
        .collect();
    assert_none("add a lattice_laws! line for the type, named after it", &untested);
}

fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for c in name.chars() {
        if c.is_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.extend(c.to_lowercase());
    }
    snake
}

#[test]
fn the_pure_crates_stay_pure() {
    let mut offenders = Vec::new();
    for name in PURE_CRATES {
        let folder = root().join(name);
        let bans = std::fs::read_to_string(folder.join("clippy.toml"));
        if !bans.is_ok_and(|bans| bans.contains("std::time::Instant::now")) {
            offenders.push(format!("{name}: clippy.toml does not ban clocks"));
        }
        let manifest =
            std::fs::read_to_string(folder.join("Cargo.toml")).expect("a crate has a manifest");
        let manifest: toml::Table = manifest.parse().expect("a manifest is TOML");
        for dependency in
            manifest["dependencies"].as_table().expect("dependencies are a table").keys()
        {
            if !PURE_DEPENDENCIES.contains(&dependency.as_str()) {
                offenders.push(format!("{name} uses {dependency}"));
            }
        }
    }
    assert_none("move I/O into the node or the journal", &offenders);
}

#[test]
fn only_the_http_server_uses_its_modules() {
    let mut offenders = Vec::new();
    for (name, text) in files(".rs") {
        let Some(module) = name.strip_prefix("crates/server/src/") else { continue };
        let may_use_http = module.starts_with("http") || module.starts_with("fuzz");
        let mut imports = text.lines().filter(|line| line.starts_with("use crate::"));
        let uses_http = text.contains("crate::http") || imports.any(|line| line.contains("http"));
        if uses_http && !may_use_http {
            offenders.push(name);
        }
    }
    assert_none("move what both ports need next to api.rs", &offenders);
}

#[test]
fn only_two_files_may_be_unsafe() {
    let has_exception = |text: &str| text.contains(concat!("unsafe", "_code"));
    let files = files(".rs").into_iter().filter(|(_, text)| has_exception(text));
    let mut names: Vec<String> = files.map(|(name, _)| name).collect();
    names.sort();
    assert_eq!(names, ["crates/node/src/memory/release.rs", "lab/src/lib.rs"]);
}

/// The locks of `verify/schedules` work only under its scheduler.
#[test]
fn shipped_crates_do_not_depend_on_the_schedules() {
    let manifests = files("Cargo.toml");
    let of_schedules = |name: &str| name.contains("schedules") || name.contains("shuttle");
    let mut offenders = Vec::new();
    for (file, text) in &manifests {
        if file == "Cargo.toml" || file.starts_with("verify/schedules/") {
            continue;
        }
        let names = text.lines().filter(|line| !line.trim_start().starts_with('#'));
        offenders
            .extend(names.filter(|line| of_schedules(line)).map(|line| format!("{file}: {line}")));
    }
    assert!(manifests.iter().any(|(file, _)| file.starts_with("verify/schedules/")));
    assert_none("remove the dependency on verify/schedules or shuttle", &offenders);
}

#[test]
fn no_test_is_ignored() {
    let marks = ["#[ig".to_owned() + "nore", "#[should".to_owned() + "_panic"];
    let found: Vec<String> = files(".rs")
        .into_iter()
        .filter(|(_, text)| marks.iter().any(|mark| text.contains(mark)))
        .map(|(name, _)| name)
        .collect();
    assert_none("fix the test, or assert on the error", &found);
}

#[test]
fn no_file_contains_an_absolute_path_of_a_developer() {
    let marks = ["/work".to_owned() + "/", "/root".to_owned() + "/", "/home".to_owned() + "/"];
    let mut found = Vec::new();
    for ending in [".rs", ".md", ".toml", ".json", ".yaml", ".yml", ".ci/run"] {
        for (name, text) in files(ending) {
            if marks.iter().any(|mark| text.contains(mark)) {
                found.push(name);
            }
        }
    }
    assert_none("use a path relative to the project", &found);
}

#[test]
fn the_figures_in_the_readme_are_those_of_the_benchmarks() {
    let read = |name| std::fs::read_to_string(root().join(name)).unwrap();
    let (readme, benchmarks) = (read("README.md"), read("bench/README.md"));
    let is_figure = |cell: &&str| cell.replace(',', "").parse::<u64>().is_ok();
    let rows = readme.lines().map(|row| Vec::from_iter(row.split([' ', '|']).filter(is_figure)));
    let rows: Vec<Vec<&str>> = rows.filter(|figures| figures.len() >= 4).collect();
    assert!(!rows.is_empty(), "the README has no table of figures");
    for figures in rows {
        let has_all = |row: &str| figures.iter().all(|figure| row.contains(figure));
        assert!(benchmarks.lines().any(has_all), "no row of bench/README.md has {figures:?}");
    }
}

/// Without an encoding, a browser may garble the emoji in `kinds`, and a node stores likes under the garbled names.
#[test]
fn each_whole_page_of_the_manual_and_the_examples_names_its_encoding() {
    let mut pages = 0;
    let mut offenders = Vec::new();
    for (name, text) in [".md", ".html", ".py"].into_iter().flat_map(files) {
        if name != "README.md" && !name.starts_with("docs/") && !name.starts_with("examples/") {
            continue;
        }
        for page in text.to_lowercase().split("<!doctype html>").skip(1) {
            pages += 1;
            if !page.lines().take(4).any(|line| line.contains(r#"<meta charset="utf-8">"#)) {
                offenders.push(name.clone());
            }
        }
    }
    assert!(pages >= 4, "only {pages} pages were found");
    assert_none(r#"begin the page with <meta charset="utf-8">"#, &offenders);
}
