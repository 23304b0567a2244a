//! Reads don't fill a node, and a node that is full says so and can be freed with the commands of the manual, which need jq.

use std::process::Command;

use likewise_harness::binary;
use likewise_harness::client::{agent, get, metric, send};
use likewise_harness::command::run;
use likewise_harness::manual::blocks_after;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

/// The folder of all invented posts. Each of its prefixes is a scope with caches of its own.
const FOLDER: &str = "a/b/c/d/e/f/";

const ENTRIES_PER_REQUEST: usize = 250;
const ENTRIES_PER_SCRIPT: usize = 4_000;

/// A node with the least memory, and the scripts that fill it.
struct Site {
    node: Node,
    entries: usize,
    folder: tempfile::TempDir,
}

impl Site {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let setup = Setup::single(&folder.path().join("data"));
        Self { node: setup.with(&["--memory-max", "64MiB"]).start(), entries: 0, folder }
    }

    fn send(&self, method: &str, path: &str, body: &str) -> (u16, String) {
        send(&agent(TIMEOUT), method, &format!("{}{path}", self.node.url), body).unwrap()
    }

    /// A real reader likes a post. Returns the refusal, if there is one.
    fn like(&self, post: &str) -> Result<(), String> {
        let (status, body) = self.send("PUT", &format!("/v1/posts/{post}/likes/ann"), "");
        check(status == 200, || body)
    }

    /// The statuses of the probe for updates, and of both requests that uptime monitors send.
    fn probes(&self) -> [u16; 3] {
        let probes = [("GET", "/readyz"), ("GET", "/readyz/likes"), ("HEAD", "/readyz/likes")];
        probes.map(|(method, path)| self.send(method, path, "").0)
    }

    fn used_share(&self) -> f64 {
        let value = |name| metric(&self.node.url, name).unwrap();
        value("likewise_memory_used_bytes") / value("likewise_memory_capacity_bytes")
    }

    /// A script likes or unlikes invented posts with long ids. Returns whether the node has taken them.
    fn invent_posts(&mut self, liked: bool) -> bool {
        let user = format!("anon:script {}", self.entries / ENTRIES_PER_SCRIPT);
        let line = |number| {
            let post = format!("{FOLDER}{number:x<480}");
            let seen = u64::from(!liked);
            format!("{}\n", json!({"post": post, "user": user, "liked": liked, "seen": seen}))
        };
        let lines: String = (self.entries..).take(ENTRIES_PER_REQUEST).map(line).collect();
        self.entries += ENTRIES_PER_REQUEST;
        assert!(self.entries < 200_000, "the node refuses nothing");
        let (status, body) = self.send("POST", "/v1/likes", &lines);
        assert!(status == 200 || body.contains("/problems/memory-full"), "{body}");
        status == 200
    }

    /// Fills the node, and lowers its limit so that the node stays full whatever buffers it frees.
    fn fill(&mut self, liked: bool) {
        self.set_limit("72MiB");
        while self.invent_posts(liked) {}
        self.set_limit("64MiB");
        self.node.wait_for_log("the memory is full");
    }

    fn set_limit(&mut self, limit: &str) {
        assert!(self.node.stop().success());
        *self.node.setup.more.last_mut().unwrap() = limit.to_owned();
        self.node.restart();
    }

    /// Builds many caches, and calls `after_read` after each read. Returns the answers that a like of `ann` can't change.
    fn browse(&self, after_read: impl Fn()) -> Vec<Value> {
        let of_posts = ["top?", "top?since=30d&", "top?since=365d&", "total?"].map(str::to_owned);
        let of_users = (1..5).map(|script| format!("users/anon:script%20{script}/likes?"));
        let mut answers = Vec::new();
        for path in of_posts.into_iter().chain(of_users) {
            for end in (2..=FOLDER.len()).step_by(2) {
                let url = format!("{}/v1/{path}prefix={}", self.node.url, &FOLDER[..end]);
                let answer = get(&url).unwrap();
                answers.push(json!([answer["posts"], answer["likes"]]));
                after_read();
            }
        }
        answers
    }

    /// Runs the commands of the manual for erasing spammers.
    fn follow_manual(&self) {
        let manual = include_str!("../../../docs/operating/memory.md");
        let script: String = blocks_after(manual, "### Erasing spammers", "sh").collect();
        let folder = self.folder.path();
        std::os::unix::fs::symlink(binary::path(), folder.join("likewise")).unwrap();
        let path = format!("{}:{}", folder.display(), std::env::var("PATH").unwrap());
        let mut bash = binary::without_settings(Command::new("bash"));
        bash.args(["-e", "-o", "pipefail", "-c", &script]).current_dir(folder);
        let output = bash.env("PATH", path).env("LIKEWISE_URL", &self.node.url).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

#[test]
fn reads_neither_count_as_used_memory_nor_make_a_node_refuse_likes() {
    let mut site = Site::new();
    while site.used_share() < 0.88 {
        assert!(site.invent_posts(true));
    }
    let before = site.used_share();
    let clicks = std::cell::Cell::new(0);
    let click = || site.like(&format!("real-{}", clicks.replace(clicks.get() + 1))).unwrap();
    let answers = site.browse(click);
    // The caches take a sixth of the capacity. The gaps that they leave in the heap take less than half of that.
    wait_until("the caches don't count", TIMEOUT, || {
        let after = site.used_share();
        check(after < before + 0.08, || format!("{before} before the reads, and now {after}"))
    });
    assert_eq!(site.browse(click), answers);
    assert_eq!(site.node.find_log(|line| line.contains("the memory is full")), None);
}

#[test]
fn the_caches_of_a_full_node_do_not_keep_it_full() {
    let mut site = Site::new();
    while site.invent_posts(true) {}
    site.browse(|| {});
    // This frees less memory than the caches take.
    for script in [0, 5] {
        assert_eq!(site.send("DELETE", &format!("/v1/users/anon:script%20{script}"), "").0, 200);
    }
    let answers = site.browse(|| {});
    wait_until("likes resume", TIMEOUT, || site.like("real"));
    assert_eq!(site.browse(|| {}), answers);
}

#[test]
fn the_advice_frees_a_node_that_is_full_of_likes_of_invented_posts() {
    advice_frees_the_node(true);
}

#[test]
fn the_advice_frees_a_node_that_is_full_of_unlikes_of_invented_posts() {
    advice_frees_the_node(false);
}

fn advice_frees_the_node(liked: bool) {
    let mut site = Site::new();
    site.like("early").unwrap();
    site.fill(liked);
    assert_eq!(site.probes(), [200, 503, 503]);
    let (_, probed) = site.send("GET", "/readyz/likes", "");
    let refusal = site.like("late").unwrap_err();
    let logged = site.node.expect_log("the memory is full");
    let checked = || run(&site.node.url, &["check"]).stdout;
    for advice in [probed, refusal, logged, checked()] {
        let names_way_out = advice.contains("erase") && advice.contains("#the-memory-is-full");
        assert!(names_way_out && !advice.contains("delete"), "{advice}");
    }

    site.follow_manual();
    wait_until("likes resume", TIMEOUT, || site.like("late"));
    wait_until("the check is content", TIMEOUT, || {
        let findings = checked();
        check(!findings.contains("memory-low"), || findings)
    });
    assert_eq!(site.probes(), [200, 200, 200]);

    site.set_limit("64MiB");
    wait_until("a restart keeps the room", TIMEOUT, || site.like("after-restart"));
    assert_eq!(get(&format!("{}/v1/users/ann", site.node.url)).unwrap()["likes"], 3);
}
