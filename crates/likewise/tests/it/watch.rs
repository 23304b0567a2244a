//! `likewise watch`: it prints changes, and reconnects after a restart of the node.

use std::io::{BufRead, BufReader, Lines};
use std::process::{Child, ChildStdout, Stdio};

use likewise_harness::binary;
use likewise_harness::node::Node;

/// A running `likewise watch`.
struct Watch {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Watch {
    fn start(url: &str, arguments: &[&str]) -> Self {
        let mut command = binary::command();
        command.arg("watch").args(arguments).args(["--url", url]);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        Self { child, lines }
    }

    fn line(&mut self) -> String {
        self.lines.next().expect("the output ended").unwrap()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn put(node: &Node, path: &str) {
    ureq::put(format!("{}{path}", node.url)).send_empty().unwrap();
}

#[test]
fn watch_shows_likes_and_reconnects_to_a_restarted_node() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(folder.path(), &[]);
    let mut watch = Watch::start(&node.url, &["p", "q"]);
    assert_eq!([watch.line(), watch.line()], ["p: 0", "q: 0"]);
    put(&node, "/v1/posts/p/likes/ann");
    assert_eq!([watch.line(), watch.line()], ["ann likes p", "p: 1"]);
    let address = node.url.strip_prefix("http://").unwrap().to_owned();
    assert!(node.stop().success());
    let node = Node::start(folder.path(), &["--http", &address]);
    let gap = watch.line();
    assert!(gap.starts_with("(missed some changes: "), "{gap}");
    assert_eq!([watch.line(), watch.line()], ["p: 1", "q: 0"]);
    put(&node, "/v1/posts/q/likes/ann");
    assert_eq!([watch.line(), watch.line()], ["ann likes q", "q: 1"]);
}

#[test]
fn watch_prints_json_on_request_and_reports_errors() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    let mut watch = Watch::start(&node.url, &["--json", "--counts", "p"]);
    assert_eq!(watch.line(), "{\"event\":\"count\",\"likes\":0,\"post\":\"p\"}");
    put(&node, "/v1/posts/p/likes/ann");
    assert_eq!(watch.line(), "{\"event\":\"count\",\"likes\":1,\"post\":\"p\"}");
    let mut refused = Watch::start(&node.url, &["--kind", "LIKE"]);
    assert_eq!(refused.child.wait().unwrap().code(), Some(1));
    let mut unreachable = Watch::start("http://127.0.0.1:1", &[]);
    assert_eq!(unreachable.child.wait().unwrap().code(), Some(3));
}
