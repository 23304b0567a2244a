//! Runs a client command at a node.

use std::io::Write;
use std::process::Stdio;

use crate::binary;

/// The result of a command.
#[derive(Debug)]
pub struct Ended {
    /// The exit code, unless a signal has ended the command.
    pub code: Option<i32>,
    /// The standard output.
    pub stdout: String,
    /// The standard error.
    pub stderr: String,
}

/// Runs a command at the node with this URL, with a text as its standard input.
pub fn run_with_input(url: &str, arguments: &[&str], input: &str) -> Ended {
    let mut command = binary::command();
    command.args(arguments).env("LIKEWISE_URL", url).stdin(Stdio::piped());
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut stdin = child.stdin.take().unwrap();
    stdin.write_all(input.as_bytes()).unwrap();
    drop(stdin);
    let output = child.wait_with_output().unwrap();
    Ended {
        code: output.status.code(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}

/// Runs a command at the node with this URL.
pub fn run(url: &str, arguments: &[&str]) -> Ended {
    run_with_input(url, arguments, "")
}

/// Runs a command that must succeed without errors, and returns its output.
pub fn output(url: &str, arguments: &[&str]) -> String {
    let ended = run(url, arguments);
    // An import prints its plan there, and an erasure says which members have confirmed it. Any command may have to wait for a node.
    let always_comments = matches!(arguments.first(), Some(&("import" | "erase")));
    let is_quiet = ended.stderr.lines().all(|line| line.starts_with("waiting, "));
    assert!(ended.code == Some(0) && (always_comments || is_quiet), "{arguments:?}: {ended:?}");
    ended.stdout
}
