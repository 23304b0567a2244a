//! A database and a folder, and a shell that knows both.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use likewise_harness::binary;
use likewise_harness::client::fetch;
use likewise_harness::node::Node;
use likewise_harness::postgres::{self, Postgres};
use serde_json::Value;
use tempfile::TempDir;

/// Post, user, kind and time.
pub(crate) type Like = [String; 4];

pub(crate) struct Site {
    pub(crate) postgres: Postgres,
    folder: TempDir,
}

impl Site {
    pub(crate) fn start() -> Self {
        let folder = postgres::open_folder();
        let program = binary::path().canonicalize().unwrap();
        std::os::unix::fs::symlink(program, folder.path().join("likewise")).unwrap();
        Self { postgres: Postgres::start(folder.path(), &["fsync=off"]), folder }
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Runs a script in the folder. `psql` reaches the database, and `likewise` the node.
    pub(crate) fn shell(&self, node: Option<&Node>, script: &str) -> Output {
        let mut shell = binary::without_settings(postgres::without_variables(Command::new("bash")));
        shell.args(["-c", script]).current_dir(self.path()).stdin(Stdio::null());
        shell.env("PATH", format!("{}:{}", self.path().display(), std::env::var("PATH").unwrap()));
        shell
            .env("HOME", self.path())
            .env("PGCLIENTENCODING", "UTF8")
            .env("PGDATABASE", "postgres");
        shell.env("PGHOST", "127.0.0.1").env("PGPORT", self.postgres.address.port().to_string());
        shell.env("PGUSER", postgres::USER).envs(node.map(|node| ("LIKEWISE_URL", &node.url)));
        shell.output().unwrap()
    }

    /// The same for a script that must succeed. Returns its output.
    pub(crate) fn run(&self, node: Option<&Node>, script: &str) -> String {
        let output = self.shell(node, script);
        assert!(output.status.success(), "{script}\n{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }
}

/// The likes of a node.
pub(crate) fn likes(node: &Node) -> BTreeSet<Like> {
    let (_, export) = fetch(&format!("{}/v1/export", node.url)).unwrap();
    let lines = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let like = |line: Value| {
        ["post", "user", "kind", "at"].map(|it| line[it].as_str().unwrap_or("like").to_owned())
    };
    lines.filter(|line| line["liked"] == true).map(like).collect()
}
