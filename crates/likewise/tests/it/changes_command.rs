//! `likewise changes`: its lines, and when its cursor file advances.

use std::io::{BufRead, BufReader};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use likewise_harness::binary;
use likewise_harness::cluster::Cluster;
use likewise_harness::log::Log;
use likewise_harness::node::{FAULTS, Node, ONE_COPY};
use likewise_harness::process::Process;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;
use tempfile::TempDir;

/// A node on which ann likes the post p, and the path of a cursor file.
struct Feed {
    node: Node,
    file: PathBuf,
    folder: TempDir,
}

impl Feed {
    fn start() -> Self {
        Self::with(&[])
    }

    fn with(flags: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let node = Node::start(&folder.path().join("data"), flags);
        let feed = Self { node, file: folder.path().join("cursor"), folder };
        feed.like("ann");
        feed
    }

    fn like(&self, user: &str) {
        ureq::put(format!("{}/v1/posts/p/likes/{user}", self.node.url)).send_empty().unwrap();
    }

    fn command(&self, flags: &[&str]) -> Command {
        let mut command = binary::command();
        command.args(["changes", "--cursor-file"]).arg(&self.file).args(flags);
        command.env("LIKEWISE_URL", &self.node.url);
        command
    }

    /// The different items that a successful run prints, each in a few words.
    fn items(&self, flags: &[&str]) -> Vec<String> {
        let output = self.command(flags).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let words = |line: String| {
            let item: Value = serde_json::from_str(&line).unwrap();
            let fields = ["type", "user", "likes"].into_iter().filter_map(|name| item.get(name));
            Vec::from_iter(fields.map(Value::to_string)).join(" ").replace('"', "")
        };
        let mut items = Vec::from_iter(output.stdout.lines().map(Result::unwrap).map(words));
        items.sort();
        items.dedup();
        items
    }

    /// The message of a run that fails without printing an item.
    fn error(&self) -> String {
        let Output { status, stdout, stderr } = self.command(&[]).output().unwrap();
        assert_eq!((status.code(), &*String::from_utf8_lossy(&stdout)), (Some(1), ""));
        String::from_utf8(stderr).unwrap()
    }
}

#[test]
fn each_run_prints_what_has_changed_since_the_last_one() {
    let mut feed = Feed::start();
    assert_eq!(feed.items(&[]), ["count 1", "like ann", "sweep"]);
    assert_eq!(feed.items(&[]), [""; 0]);
    feed.like("bob");
    feed.node.kill();
    assert_eq!(feed.command(&[]).output().unwrap().status.code(), Some(3));
    feed.node.restart();
    assert_eq!(feed.items(&[]), ["count 2", "like bob"]);
}

#[test]
fn the_first_run_can_skip_the_existing_likes_or_all_but_counts() {
    let feed = Feed::start();
    assert_eq!(feed.items(&["--from-now"]), [""; 0]);
    feed.like("bob");
    assert_eq!(feed.items(&["--from-now"]), ["count 2", "like bob"]);
    std::fs::write(&feed.file, "").unwrap();
    assert_eq!(feed.items(&["--only", "counts"]), ["count 2", "sweep"]);
    feed.like("carl");
    assert_eq!(feed.items(&["--only", "counts"]), ["count 3"]);
    feed.like("dora");
    assert_eq!(feed.items(&[]), ["count 4"]);
}

#[test]
fn a_follower_outlasts_a_restart_and_has_its_file_to_itself() {
    let mut feed = Feed::start();
    let log = Log::default();
    let mut command = feed.command(&["--follow"]);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let follower = Process::start(&mut command, &log).unwrap();
    let wait_for = |text: &str| {
        let found =
            log.wait_for(0, TIMEOUT, |lines| lines.iter().position(|line| line.contains(text)));
        assert!(found.is_some(), "no {text} in {:?}", log.from(0));
    };
    wait_for("\"sweep\"");
    assert!(feed.error().contains("another `likewise changes` uses"));
    feed.node.kill();
    wait_for("retrying");
    feed.node.restart();
    feed.like("bob");
    wait_for("\"bob\"");
    drop(follower);
    assert!(!feed.items(&[]).contains(&"like ann".to_owned()));
}

#[test]
fn a_node_that_is_cut_off_is_left_for_another_unless_it_is_the_last() {
    // The last node takes a like alone.
    let mut cluster = Cluster::start_with(3, &[FAULTS, ONE_COPY]);
    cluster.nodes.iter().for_each(Node::wait_until_ready);
    let (feed, urls) = (Feed::start(), cluster.urls());
    let flags = ["--url", &urls.join(","), "--patience", "0s"];
    assert_eq!(feed.items(&flags), ["sweep"]);
    let addresses = Vec::from_iter(cluster.nodes.iter().map(|node| node.address.clone()));
    cluster.nodes[0].cut(&[&addresses[1], &addresses[2]]);
    cluster.nodes[1..].iter_mut().for_each(|node| node.cut(&[&addresses[0]]));
    let like = |url: &str, user| ureq::put(format!("{url}/v1/posts/p/likes/{user}")).send_empty();
    like(&urls[1], "bob").unwrap();
    let wait_for = |item: &str| {
        wait_until(item, TIMEOUT, || {
            check(feed.items(&flags).iter().any(|found| found == item), String::new)
        });
    };
    wait_for("like bob");
    cluster.nodes[1..].iter_mut().for_each(Node::kill);
    like(&urls[0], "carl").unwrap();
    wait_for("like carl");
}

#[test]
fn lines_for_a_pipe_without_a_reader_are_printed_again() {
    let feed = Feed::start();
    feed.items(&[]);
    feed.like("bob");
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    assert!(feed.command(&[]).stdout(writer).status().unwrap().success());
    assert_eq!(feed.items(&[]), ["count 2", "like bob"]);
}

/// Only Linux tells the writer of a pipe whether the reader has taken the lines.
#[cfg(target_os = "linux")]
#[test]
fn lines_that_no_reader_has_taken_are_printed_again() {
    let feed = Feed::start();
    feed.items(&[]);
    feed.like("bob");
    for bytes in [0, 1] {
        let mut child = feed.command(&["--follow"]).stdout(Stdio::piped()).spawn().unwrap();
        let mut pipe = BufReader::with_capacity(1, child.stdout.take().unwrap());
        if bytes > 0 {
            assert_eq!(pipe.fill_buf().unwrap(), b"{");
        }
        drop(pipe);
        assert!(child.wait().unwrap().success());
    }
    assert_eq!(feed.items(&[]), ["count 2", "like bob"]);
}

#[test]
fn a_closed_or_discarded_output_skips_the_changes_with_a_warning() {
    let feed = Feed::start();
    let run = |redirection: &str| {
        let script = format!(r#""$0" changes --from-now --cursor-file "$1" {redirection}"#);
        let mut shell = binary::without_settings(Command::new("sh"));
        shell.args(["-c", &script]).arg(binary::path()).arg(&feed.file);
        shell.env("LIKEWISE_URL", &feed.node.url).output().unwrap()
    };
    let without_lines = run(">/dev/null");
    assert!(without_lines.status.success() && without_lines.stderr.is_empty(), "{without_lines:?}");
    for (user, redirection) in [("bob", ">&-"), ("carl", ">/dev/null")] {
        feed.like(user);
        let Output { status, stderr, .. } = run(redirection);
        assert_eq!(status.code(), Some(0));
        assert!(String::from_utf8(stderr).unwrap().contains("warning: standard output is closed"));
        assert_eq!(feed.items(&[]), [""; 0]);
    }
}

#[test]
fn a_socket_as_the_output_gets_a_warning() {
    let feed = Feed::start();
    let (socket, _reader) = UnixStream::pair().unwrap();
    let output = feed.command(&[]).stdout(OwnedFd::from(socket)).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert!(String::from_utf8(output.stderr).unwrap().contains("is a socket"));
}

#[test]
fn a_killed_command_leaves_whole_lines_in_a_full_pipe() {
    let feed = Feed::start();
    let likes = (0..2_000).map(|user| format!("p,{user}\n"));
    likewise_harness::command::run_with_input(
        &feed.node.url,
        &["import", "-"],
        &format!("post,user\n{}", String::from_iter(likes)),
    );
    let mut child = feed.command(&[]).stdout(Stdio::piped()).spawn().unwrap();
    let mut pipe = BufReader::with_capacity(1, child.stdout.take().unwrap());
    assert_eq!(pipe.fill_buf().unwrap(), b"{");
    child.kill().unwrap();
    child.wait().unwrap();
    let lines = std::io::read_to_string(pipe).unwrap();
    assert!(lines.ends_with("}\n") && lines.lines().count() < 2_000, "{} bytes", lines.len());
}

#[test]
fn a_file_without_a_cursor_of_this_cluster_is_refused_and_kept() {
    let mut feed = Feed::start();
    feed.items(&[]);
    let cursor = std::fs::read_to_string(&feed.file).unwrap().trim().to_owned();
    let other = Feed::with(&["--cluster-name", "other"]);
    other.items(&[]);
    for (text, expected) in [
        ("my notes\n".to_owned(), "is not a cursor file"),
        (cursor[..cursor.len() - 4].to_owned(), "delete the file"),
        (std::fs::read_to_string(&other.file).unwrap(), "delete the file"),
    ] {
        std::fs::write(&feed.file, &text).unwrap();
        let error = feed.error();
        assert!(error.contains(expected) && error.contains("/cursor"), "{error}");
        assert_eq!(std::fs::read_to_string(&feed.file).unwrap(), text);
    }
    std::fs::write(&feed.file, format!("\u{feff}{cursor}\r\n")).unwrap();
    assert_eq!(feed.items(&[]), [""; 0]);
    feed.file = feed.folder.path().join("data");
    assert!(feed.error().contains("is not a cursor file"));
    feed.file = feed.folder.path().join("missing/cursor");
    assert!(feed.error().contains("--cursor-file"));
}
