//! Finds the commit that `likewise --version` names: from the environment or the repository.
//!
//! Development builds name none. Otherwise each commit would compile this crate again.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed=LIKEWISE_COMMIT");
    let version = env("CARGO_PKG_VERSION").unwrap_or_default();
    let commit = env("LIKEWISE_COMMIT").or_else(|| {
        let is_release = env("PROFILE").is_some_and(|profile| profile == "release");
        is_release.then(of_repository)?
    });
    let commit = commit.map(|commit| format!(" ({})", commit.get(..12).unwrap_or(&commit)));
    println!("cargo::rustc-env=LIKEWISE_VERSION={version}{}", commit.unwrap_or_default());
}

fn env(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn of_repository() -> Option<String> {
    // Git appends a line to this file with each commit and each checkout.
    let log = git(&["rev-parse", "--git-path", "logs/HEAD"])?;
    if Path::new(&log).exists() {
        println!("cargo::rerun-if-changed={log}");
    }
    git(&["rev-parse", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}
