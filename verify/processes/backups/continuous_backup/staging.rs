//! The target of a follower belongs to the site whose token the follower has.

use std::path::Path;

use likewise_harness::binary;
use likewise_harness::command::output;
use likewise_harness::follower::Follower;
use likewise_harness::node::{Node, Setup};
use likewise_harness::site::wait_for_reason;

/// A token, and its line for a node.
struct Token {
    secret: String,
    line: String,
}

impl Token {
    fn new() -> Self {
        let made = binary::command().args(["token", "admin"]).output().unwrap();
        let [secret, line] = [made.stdout, made.stderr].map(|it| String::from_utf8(it).unwrap());
        Self { secret: secret.trim().to_owned(), line }
    }

    /// Starts a follower that begins a full backup at once.
    fn follow(&self, node: &Node, target: &str) -> Follower {
        let mut command = binary::command();
        command.env("LIKEWISE_TOKEN", &self.secret);
        Follower::start(command, target, &node.url, &["--full-every", "1ms"])
    }

    /// Launches an empty node with only this token, whose own backup is in the target.
    fn empty_node(&self, data: &Path, target: &str) -> Node {
        let mut node =
            Setup::single(data).with(&["--tokens", &self.line, "--backup", target]).node();
        node.choose_ports();
        node.launch();
        node
    }
}

#[test]
fn only_a_node_with_a_token_of_the_followed_site_restores_the_target() {
    let folder = tempfile::tempdir().unwrap();
    let target = folder.path().join("target").to_str().unwrap().to_owned();
    let [first, rotated, of_staging] = [(); 3].map(|()| Token::new());
    let lines = format!("{}{}", first.line, rotated.line);
    let production = Node::start(&folder.path().join("data"), &["--tokens", &lines]);
    let file = folder.path().join("token");
    std::fs::write(&file, &rotated.secret).unwrap();
    let token_file = format!("--token-file={}", file.display());
    output(&production.url, &["like", "p", "ann", &token_file]);
    for token in [&first, &rotated] {
        token.follow(&production, &target).wait_for_log("is complete", 1);
    }

    // A follower with the copied settings does not make the target that of staging.
    let staging = Node::start(&folder.path().join("staging"), &["--tokens", &of_staging.line]);
    of_staging.follow(&staging, &target).wait_for_log("failed, and is retried", 1);
    let mut stranger = of_staging.empty_node(&folder.path().join("stranger"), &target);
    wait_for_reason(&stranger, "none of this node's tokens");
    stranger.kill();

    let replacement = rotated.empty_node(&folder.path().join("replacement"), &target);
    replacement.wait_until_ready();
    assert_eq!(output(&replacement.url, &["count", "p", &token_file]).trim(), "1  p");
}
