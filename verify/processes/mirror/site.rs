//! A node and a database on loopback, for one test.

use std::process::Command;

use likewise_harness::client::agent;
use likewise_harness::mirror::{self, Mirror};
use likewise_harness::node::Node;
use likewise_harness::postgres::{Postgres, open_folder};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;
use tempfile::TempDir;

use crate::contents::Contents;

pub(crate) struct Site {
    pub(crate) node: Node,
    pub(crate) postgres: Postgres,
    pub(crate) folder: TempDir,
}

/// Runs a mirror with `--once`, and returns its exit code and its log.
pub(crate) fn run_once(command: &mut Command) -> (i32, String) {
    let output = command.arg("--once").output().unwrap();
    assert_eq!(output.stdout, b"");
    (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
}

impl Site {
    pub(crate) fn start() -> Self {
        let folder = open_folder();
        Self::with(Postgres::start(folder.path(), &[]), folder)
    }

    pub(crate) fn with(postgres: Postgres, folder: TempDir) -> Self {
        Self { node: Node::start(&folder.path().join("node"), &[]), postgres, folder }
    }

    /// The command of a mirror, without a database.
    pub(crate) fn command(&self) -> Command {
        mirror::command(&self.node.url, self.folder.path())
    }

    /// Starts a mirror that follows the node.
    pub(crate) fn follow(&self, flags: &[&str]) -> Mirror {
        Mirror::start(self.command().arg(self.postgres.url("postgres")).args(flags))
    }

    /// Starts a mirror that follows the node, and waits until it has caught up.
    pub(crate) fn follow_until_caught_up(&self, flags: &[&str]) -> Mirror {
        let mut mirror = self.follow(flags);
        mirror.wait_for_log("caught up");
        mirror
    }

    /// Runs a mirror until it has caught up, and returns its log.
    pub(crate) fn catch_up(&self, flags: &[&str]) -> String {
        let (code, log) = run_once(self.command().arg(self.postgres.url("postgres")).args(flags));
        assert_eq!(code, 0, "{log}");
        log
    }

    /// Runs a mirror that must fail, and returns its log.
    pub(crate) fn error(&self, flags: &[&str]) -> String {
        let (code, log) = run_once(self.command().arg(self.postgres.url("postgres")).args(flags));
        assert_eq!(code, 1, "{log}");
        log
    }

    pub(crate) fn put(&self, path: &str) {
        ureq::put(format!("{}/v1/{path}", self.node.url)).send_empty().unwrap();
    }

    pub(crate) fn delete(&self, path: &str) {
        ureq::delete(format!("{}/v1/{path}", self.node.url)).call().unwrap();
    }

    /// Writes likes in bulk.
    pub(crate) fn write(&self, likes: impl IntoIterator<Item = Value>) {
        let lines = String::from_iter(likes.into_iter().map(|like| format!("{like}\n")));
        let request = agent(TIMEOUT).post(format!("{}/v1/likes", self.node.url));
        let answer = request.send(lines).unwrap().body_mut().read_to_string().unwrap();
        assert!(answer.contains("\"rejected\":0"), "{answer}");
    }

    /// Whether both tables equal the export.
    pub(crate) fn compare(&self) -> Result<(), String> {
        Contents::of_tables(&self.postgres, "postgres", "likewise_{}")?
            .compare(&Contents::of_export(&self.node.url)?)
    }

    pub(crate) fn wait_until_equal(&self) {
        wait_until("the tables equal the export", TIMEOUT, || self.compare());
    }

    /// The rows of the table of counts, as `post|kind|likes`.
    pub(crate) fn counts(&self) -> Vec<String> {
        self.postgres.query("SELECT post, kind, likes FROM likewise_counts ORDER BY post, kind")
    }

    pub(crate) fn wait_for_rows(&self, query: &str, expected: &[&str]) {
        wait_until(&format!("{query} gives {expected:?}"), TIMEOUT, || {
            let rows = self.postgres.try_query("postgres", query)?;
            check(rows == expected, || format!("{rows:?}"))
        });
    }
}
