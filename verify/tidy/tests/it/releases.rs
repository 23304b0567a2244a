//! Shipped files name no release before the previous one.
//!
//! A fallback for the rolling update names the release that it serves. So this rule tells when to delete the fallback.
//! Only the readers of old stored data are exempt, which are in modules named `older`.

use crate::tidy::{assert_none, files, root};

/// The endings of the files that can have code or comments.
const ENDINGS: [&str; 11] =
    [".rs", ".js", ".ts", ".py", ".html", ".css", ".yaml", ".yml", ".tpl", ".txt", ".sh"];

/// A release as its three numbers.
type Release = [u32; 3];

/// The releases of the changelog, newest first. The first one is that of this source.
fn releases() -> Vec<Release> {
    let changelog = std::fs::read_to_string(root().join("CHANGELOG.md")).unwrap();
    let headings = changelog.lines().filter(|line| line.starts_with("## "));
    headings.filter_map(|heading| named_in(heading).next()).collect()
}

/// Each group of exactly three numbers. An IP address has four.
fn named_in(line: &str) -> impl Iterator<Item = Release> {
    line.split(|c: char| !c.is_ascii_digit() && c != '.').filter_map(|word| {
        let numbers = word.trim_matches('.').split('.').map(|number| number.parse().ok());
        numbers.collect::<Option<Vec<u32>>>()?.try_into().ok()
    })
}

fn is_checked(name: &str) -> bool {
    let parts = Vec::from_iter(name.split('/'));
    let is_shipped =
        matches!(parts[..], ["crates" | "clients", _, "src" | "ui", ..] | ["deploy", ..]);
    let reads_stored_data = name.ends_with("/older.rs") || name.contains("/older/");
    is_shipped && !reads_stored_data && !name.ends_with("/tests.rs")
}

/// The lines of a file that name one of these releases. The tests at the end of a Rust file are not shipped.
fn mentions(name: &str, text: &str, old: &[Release]) -> Vec<String> {
    let shipped = text.split("#[cfg(test)]\nmod tests {").next().filter(|_| is_checked(name));
    let lines = shipped.unwrap_or_default().lines().zip(1..);
    let found = lines.filter(|(line, _)| named_in(line).any(|release| old.contains(&release)));
    found.map(|(line, number)| format!("{name}:{number}: {}", line.trim())).collect()
}

#[test]
fn no_shipped_file_names_a_release_before_the_previous_one() {
    let releases = releases();
    let sources = ENDINGS.into_iter().flat_map(files);
    let found =
        Vec::from_iter(sources.flat_map(|(name, text)| mentions(&name, &text, &releases[2..])));
    assert_none(
        "delete the code for that release, or move a reader of stored data into `older`",
        &found,
    );
}

#[test]
fn a_planted_comment_is_found() {
    let releases = releases();
    let count = |name, text: &str| mentions(name, text, &releases[2..]).len();
    let planted = "// Release 0.7.0 needs this.";
    for name in [
        "crates/node/src/a.rs",
        "crates/server/ui/a.js",
        "clients/python/src/a.py",
        "deploy/a.yaml",
    ] {
        assert_eq!(count(name, planted), 1, "{name}");
    }
    assert_eq!(count("crates/node/src/a.rs", "// Only for 0.7.0."), 1);
    assert_eq!(count("crates/state/src/image/older.rs", planted), 0);
    let previous = releases[1].map(|number| number.to_string()).join(".");
    assert_eq!(
        count("crates/node/src/a.rs", &format!("// Release {previous} listens at 10.0.7.0.")),
        0
    );
}
