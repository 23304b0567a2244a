//! Changes of all sorts on two shards of two nodes, while nodes, the mirror and PostgreSQL are killed and a disk is lost.
//!
//! `LIKEWISE_DRILL_CHANGES` is the number of written lines that must change a like, 30,000 by default.

use std::time::Duration;

use likewise_harness::client::{agent, send};
use likewise_harness::cluster::{form, in_shards, wait_until_formed};
use likewise_harness::mirror::{self, Mirror};
use likewise_harness::node::{Node, Setup};
use likewise_harness::postgres::{Postgres, open_folder};
use likewise_harness::random::Random;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;
use tempfile::TempDir;

use crate::contents::Contents;

/// How often the drill calls [`Drill::write`].
const ROUNDS: u64 = 20;

/// The lines of a bulk write. A removal follows each.
const LINES: u64 = 250;

/// The mirror's `--patience` while every node comes back, and while one does not.
const PATIENCE_LONG: &str = "1h";
const PATIENCE_SHORT: &str = "2s";

/// The names of the nodes, which begin with that of their shard.
const NAMES: [&str; 4] = ["a1", "a2", "b1", "b2"];

struct Drill {
    mirror: Option<Mirror>,
    nodes: Vec<Node>,
    postgres: Postgres,
    folder: TempDir,
    changes: u64,
    /// The lines of all bulk writes, and those that have changed a like.
    written: u64,
    changed: u64,
    random: Random,
    /// The paths of the deleted posts and the erased users.
    deleted: Vec<String>,
}

#[test]
fn both_tables_equal_the_export_after_kills_and_the_loss_of_a_disk() {
    let changes = std::env::var("LIKEWISE_DRILL_CHANGES").map_or(30_000, |it| it.parse().unwrap());
    let mut drill = Drill::start(changes);
    // The first replay has work to do, and competes with writes.
    drill.write();
    drill.restart_mirror(PATIENCE_LONG);
    let sources = drill.wait_for_sources();
    for node in 0..NAMES.len() {
        drill.write();
        drill.nodes[node].kill();
        drill.write();
        drill.restart_mirror(PATIENCE_LONG);
        drill.restart_node(node);
        drill.write();
        drill.postgres.kill();
        drill.write();
        drill.postgres.restart();
    }
    drill.wait_until_equal();
    // A replay would also hide what the mirror has missed so far.
    assert_eq!(drill.wait_for_sources(), sources, "a kill has caused a replay");
    drill.lose_disk();
    drill.write();
    drill.restart_mirror(PATIENCE_SHORT);
    drill.write();
    let Contents { likes, counts } = drill.wait_until_equal();
    let left = counts.iter().filter(|[post, ..]| post.starts_with("lost-")).count();
    assert!((1..LINES).contains(&(left as u64)), "the lost disk has left {left} of its last likes");
    let (likes, counts, Drill { written, changed, .. }) = (likes.len(), counts.len(), &drill);
    eprintln!("{written} lines made {changed} changes, and left {likes} likes and {counts} counts");
    assert!(*changed >= changes && likes as u64 > changes / 4);
}

impl Drill {
    fn start(changes: u64) -> Self {
        let folder = open_folder();
        // Only with one copy can the mirror get a change that the cluster then loses.
        let nodes = form(in_shards(folder.path(), "a,b", &NAMES).map(Setup::one_copy));
        let postgres = Postgres::start(folder.path(), &[]);
        Self {
            mirror: None,
            nodes,
            postgres,
            folder,
            changes,
            written: 0,
            changed: 0,
            random: Random::new(1),
            deleted: vec![],
        }
    }

    /// Kills the mirror if one is running, and starts another.
    fn restart_mirror(&mut self, patience: &str) {
        if let Some(mut mirror) = self.mirror.take() {
            assert_eq!(mirror.process.exit_status(), None, "the mirror has ended");
        }
        let urls = Vec::from_iter(self.nodes.iter().map(|node| node.url.as_str())).join(",");
        let mut command = mirror::command(&urls, self.folder.path());
        command.args([&self.postgres.url("postgres"), "--rows", "--patience", patience]);
        self.mirror = Some(Mirror::start(&mut command));
    }

    /// The sources in the tables, once there is one for each shard. They are on disk, so no crash makes the mirror begin anew.
    fn wait_for_sources(&self) -> Vec<String> {
        let query = "SELECT DISTINCT source FROM likewise_counts ORDER BY source";
        let sources = wait_until("each shard has a source", TIMEOUT, || {
            let sources = self.postgres.try_query("postgres", query)?;
            check(sources.len() == 2, || format!("{sources:?}")).map(|()| sources)
        });
        self.postgres.query("CHECKPOINT");
        sources
    }

    fn restart_node(&mut self, node: usize) {
        self.nodes[node].setup.joins = self.running().map(|peer| peer.address.clone()).collect();
        self.nodes[node].restart();
        wait_until_formed(&Vec::from_iter(self.running()));
    }

    fn running(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.is_running())
    }

    /// Mirrors changes that only one node has, and destroys that node. The likes must disappear, and the removed ones return.
    fn lose_disk(&mut self) {
        self.restart_mirror(PATIENCE_SHORT);
        self.nodes[1].kill();
        self.write();
        let lines =
            (0..LINES).map(|post| format!("{{\"post\":\"lost-{post}\",\"user\":\"ann\"}}\n"));
        self.send("POST", "likes", &String::from_iter(lines));
        self.wait_until_equal();
        self.nodes[0].wipe();
        self.restart_node(1);
        self.restart_node(0);
    }

    /// Writes a round of likes, unlikes and votes, with removals in between.
    fn write(&mut self) {
        let goal = self.changed + self.changes.div_ceil(ROUNDS);
        while self.changed < goal {
            let lines = String::from_iter((0..LINES).map(|_| self.line()));
            let answer: Value = serde_json::from_str(&self.send("POST", "likes", &lines)).unwrap();
            self.changed += answer["changed"].as_u64().unwrap();
            self.written += LINES;
            self.remove();
        }
    }

    fn line(&mut self) -> String {
        let (post, user) = self.pair();
        let kind = ["like", "like", "🎉", "vote:up", "vote:down"][self.random.below(5)];
        let liked = self.below(6) > 0;
        format!(
            "{{\"post\":\"{post}\",\"user\":\"{user}\",\"kind\":\"{kind}\",\"liked\":{liked}}}\n"
        )
    }

    /// A post and a user. There are half as many pairs as changes, so that unlikes and votes often meet earlier likes.
    fn pair(&mut self) -> (u64, u64) {
        let (post, reader) = (self.below(self.changes / 50), self.below(25));
        (post, (post * 7 + reader * 31) % (self.changes / 40))
    }

    /// Deletes, erases, clears or reopens.
    fn remove(&mut self) {
        let (post, user) = self.pair();
        let (method, path) = match self.written / LINES % 6 {
            0 => ("DELETE", format!("posts/{post}/likes")),
            1 => ("DELETE", format!("posts/{post}/likes?kind=vote:")),
            2 => ("DELETE", format!("users/{user}/likes")),
            turn @ (3 | 4) => {
                let path =
                    if turn == 3 { format!("posts/{post}") } else { format!("users/{user}") };
                self.deleted.push(path.clone());
                ("DELETE", path)
            }
            _ => {
                let which = self.random.below(self.deleted.len());
                ("PUT", self.deleted.swap_remove(which))
            }
        };
        self.send(method, &path, "");
    }

    /// Sends a request to random nodes, until one accepts it, and returns the answer.
    fn send(&mut self, method: &str, path: &str, body: &str) -> String {
        wait_until(&format!("{method} {path} succeeds"), TIMEOUT, || {
            let which = self.below(self.running().count() as u64);
            let url = format!("{}/v1/{path}", self.running().nth(which as usize).unwrap().url);
            let (status, answer) = send(&agent(TIMEOUT), method, &url, body)?;
            check(status == 200, || answer.clone()).map(|()| answer)
        })
    }

    /// Waits until the nodes of each shard agree and the tables equal their export, and returns that.
    fn wait_until_equal(&mut self) -> Contents {
        let timeout = TIMEOUT + Duration::from_millis(self.changes / 2);
        // Comparing large tables takes the time that the mirror needs, so that waits until it has caught up after this like.
        let now = self.postgres.query("SELECT now()").remove(0);
        let has_caught_up = format!("SELECT caught_up_at > '{now}' FROM likewise_cursor");
        self.send("PUT", &format!("posts/marker/likes/{}", self.written), "");
        wait_until("the nodes of each shard are equal", timeout, || {
            let digest = |node: &Node| node.view().map(|view| view.digest);
            let mut shards = self.nodes.chunks(2).filter(|pair| pair.iter().all(Node::is_running));
            shards.try_for_each(|pair| check(digest(&pair[0])? == digest(&pair[1])?, String::new))
        });
        let export =
            wait_until("the nodes export", timeout, || Contents::of_export(&self.nodes[0].url));
        wait_until("the tables equal the export", timeout, || {
            assert_eq!(self.mirror.as_mut().unwrap().process.exit_status(), None);
            let rows = self.postgres.try_query("postgres", &has_caught_up)?;
            check(rows == ["t"], || "the mirror has not caught up".to_owned())?;
            Contents::of_tables(&self.postgres, "postgres", "likewise_{}")?.compare(&export)
        });
        export
    }

    /// The next number of a fixed random sequence.
    fn below(&mut self, bound: u64) -> u64 {
        self.random.next() % bound
    }
}
