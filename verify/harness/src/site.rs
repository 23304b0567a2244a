//! Nodes with `--backup`, the writes that they have acknowledged, and what can happen to their disks.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use serde_json::Value;
use tempfile::TempDir;

use crate::client::{agent, fetch, get, send};
use crate::cluster::with_voters;
use crate::command::run;
use crate::node::{Node, Setup};
use crate::record::wait_until_equal;
use crate::wait::{TIMEOUT, check, wait_until};
use crate::writes::{Likes, Write, likes_after};

/// The time between two pieces. A node gives up on its target after two ticks, so a busy machine allows no shorter one.
pub const TICK: Duration = Duration::from_secs(1);

/// The flag that sets [`TICK`].
pub const TICK_FLAG: &str = "--test-backup-tick";

/// The flag with which an empty node begins a target. Its value is [`today`].
pub const CLAIM_FLAG: &str = "--backup-claim";

/// The prefix of the posts whose likes are only counted.
const FILLER: &str = "filler/";

/// The likes in one request: few enough that a node reads a refused request completely, so that the response arrives.
const FILLER_PER_REQUEST: usize = 250;

/// One node, or a cluster whose first three nodes are its voters.
#[derive(Debug)]
pub struct Site {
    /// The nodes. Clients use the first one that runs.
    pub nodes: Vec<Node>,
    /// The acknowledged writes, in their order.
    pub history: Vec<Write>,
    /// The number of acknowledged likes from [`Self::fill`].
    pub filler: usize,
    /// The number of [marks](Self::mark) so far.
    marks: usize,
    folder: TempDir,
}

impl Site {
    /// Nodes that have not started yet, each with an empty folder as its target.
    pub fn new(size: usize) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut site = Self { nodes: Vec::new(), history: Vec::new(), filler: 0, marks: 0, folder };
        let setup = |number| Setup::new(&format!("likes-{number}"), &site.new_folder());
        let setups = match size {
            1 => vec![Setup { cluster: None, ..setup(1) }],
            _ => with_voters((1..=size).map(setup)),
        };
        for setup in setups {
            let mut node = setup.node();
            set_flag(&mut node, "--backup", site.new_folder().to_str());
            set_flag(&mut node, CLAIM_FLAG, Some(&today()));
            set_flag(&mut node, TICK_FLAG, Some(&format!("{}ms", TICK.as_millis())));
            node.choose_ports();
            site.nodes.push(node);
        }
        if size > 1 {
            let addresses = Vec::from_iter(site.nodes.iter().map(|node| node.address.clone()));
            for node in &mut site.nodes {
                node.setup.joins.clone_from(&addresses);
            }
        }
        site
    }

    /// Starts new nodes, and waits until they serve.
    pub fn start(size: usize) -> Self {
        let mut site = Self::new(size);
        site.boot();
        site
    }

    /// An empty folder that lasts as long as the site.
    pub fn new_folder(&self) -> PathBuf {
        tempfile::tempdir_in(&self.folder).unwrap().keep()
    }

    /// The first node.
    pub fn node(&self) -> &Node {
        &self.nodes[0]
    }

    /// The first node.
    pub fn node_mut(&mut self) -> &mut Node {
        &mut self.nodes[0]
    }

    /// The nodes that run.
    pub fn running(&self) -> Vec<&Node> {
        self.nodes.iter().filter(|node| node.is_running()).collect()
    }

    /// Starts the nodes that don't run, and waits until all serve.
    pub fn boot(&mut self) {
        for node in self.nodes.iter_mut().filter(|node| !node.is_running()) {
            node.launch();
        }
        self.settle();
    }

    /// Waits until the running nodes are ready, and have the same likes.
    pub fn settle(&self) {
        let running = self.running();
        running.iter().for_each(|node| node.wait_until_ready());
        if running.len() > 1 {
            wait_until("the nodes have the same digest", TIMEOUT, || {
                let digests = Vec::from_iter(running.iter().map(|node| node.digest()));
                check(digests.iter().all(|digest| *digest == digests[0]), || digests.join(" "))
            });
        }
        if running.len() > 1 && running.len() == self.nodes.len() {
            wait_until_equal(&running);
        }
    }

    /// Stops the running nodes cleanly.
    pub fn stop(&mut self) {
        for node in self.nodes.iter_mut().filter(|node| node.is_running()) {
            assert!(node.stop().success());
        }
    }

    /// Kills all nodes.
    pub fn kill(&mut self) {
        self.nodes.iter_mut().for_each(Node::kill);
    }

    /// Gives a node that does not run a copy of another disk, or an empty one. Returns the previous disk.
    pub fn replace_disk(&mut self, number: usize, other: Option<&Path>) -> PathBuf {
        let disk = self.new_folder();
        let node = &mut self.nodes[number];
        assert!(!node.is_running(), "{} still uses its disk", node.setup.name);
        if let Some(other) = other {
            Setup::single(other).copy_data(&disk);
        }
        std::mem::replace(&mut node.setup.data, disk)
    }

    /// The files that a running node has at one moment.
    pub fn snapshot(&self, number: usize) -> PathBuf {
        let node = &self.nodes[number];
        let copy = self.new_folder();
        node.pause();
        node.setup.copy_data(&copy);
        node.resume();
        copy
    }

    /// A node with the settings of one of the site, but with an empty disk and other ports. It has not started yet.
    pub fn container(&self, number: usize) -> Node {
        let mut node = Setup { data: self.new_folder(), ..self.nodes[number].setup.clone() }.node();
        node.choose_ports();
        node
    }

    /// [Sends](Self::send) writes, and waits until all running nodes have them.
    pub fn write(&mut self, writes: impl IntoIterator<Item = Write>) {
        self.send(writes);
        self.settle();
    }

    /// Sends each write until a node acknowledges it.
    pub fn send(&mut self, writes: impl IntoIterator<Item = Write>) {
        let agent = agent(TIMEOUT);
        let url = self.running()[0].url.clone();
        for write in writes {
            let (method, path) = write.request();
            wait_until(&format!("{write:?} is acknowledged"), TIMEOUT, || {
                let (status, body) = send(&agent, method, &format!("{url}{path}"), "")?;
                assert!(status == 200 || status == 503, "{write:?}: {status} {body}");
                check(status == 200, || body)
            });
            self.history.push(write);
        }
    }

    /// A like that no other write touches. It tells the likes after it from all earlier ones.
    pub fn mark(&mut self) -> Write {
        self.marks += 1;
        Write::Like("marks".to_owned(), format!("mark-{}", self.marks))
    }

    /// Adds likes that are only counted, and whose two ids have `padding` more bytes each.
    ///
    /// # Errors
    /// The response, if the node refuses some.
    pub fn fill(&mut self, count: usize, padding: usize) -> Result<(), String> {
        let agent = agent(TIMEOUT);
        let url = format!("{}/v1/likes", self.running()[0].url);
        let padding = "x".repeat(padding);
        let line =
            |n| format!("{{\"post\":\"{FILLER}{n}{padding}\",\"user\":\"f{n}{padding}\"}}\n");
        let end = self.filler + count;
        while self.filler < end {
            let next = end.min(self.filler + FILLER_PER_REQUEST);
            let lines = String::from_iter((self.filler..next).map(line));
            let (status, body) = send(&agent, "POST", &url, &lines)?;
            check(status == 200, || body)?;
            self.filler = next;
        }
        Ok(())
    }

    /// Sends writes, and waits until the target of each running node has a restore point with them.
    pub fn save(&mut self, writes: impl IntoIterator<Item = Write>) {
        let mark = self.mark();
        self.write(writes.into_iter().chain([mark]));
        let expected = likes_after(&self.history);
        for node in self.running() {
            let target = target(node);
            let mut tried = Vec::new();
            wait_until(&format!("{target} has all writes"), TIMEOUT, || {
                let present = pieces(&target);
                let is_point = present.last().is_some_and(|last| has_ending(last, "point"));
                check(is_point && present != tried, || format!("it has {present:?}"))?;
                tried = present;
                let found = likes_of(&restored(&target, &[])?);
                check(found == expected, || difference(&found, &expected))
            });
        }
    }

    /// Asserts that a node has exactly what the acknowledged writes leave.
    #[track_caller]
    pub fn assert_at(&self, node: &Node) {
        let found = likes_of(node);
        let expected = likes_after(&self.history);
        assert!(found == expected, "{}: {}", node.setup.name, difference(&found, &expected));
        assert_eq!(filler_of(node), self.filler, "the filler at {}", node.setup.name);
    }

    /// Asserts that for every running node.
    #[track_caller]
    pub fn assert_whole(&self) {
        for node in self.running() {
            self.assert_at(node);
        }
    }

    /// Asserts that for a restore of the target of each node.
    #[track_caller]
    pub fn assert_saved(&self) {
        for node in &self.nodes {
            self.assert_at(&restored(&target(node), &[]).unwrap());
        }
    }
}

/// The date in UTC.
pub fn today() -> String {
    humantime::format_rfc3339(SystemTime::now()).to_string()[.."2026-03-01".len()].to_owned()
}

/// Sets or removes a flag, for the next start of a node.
pub fn set_flag(node: &mut Node, flag: &str, value: Option<&str>) {
    let prefix = format!("{flag}=");
    node.setup.more.retain(|word| !word.starts_with(&prefix));
    node.setup.more.extend(value.map(|value| format!("{prefix}{value}")));
}

/// Gives a node an environment that names only this S3 server, so the node never looks for Amazon or for credentials.
pub fn use_s3(setup: &mut Setup, endpoint: &str, key: &str, secret: &str) {
    setup.under = vec![
        "env".to_owned(),
        "-i".to_owned(),
        format!("AWS_ENDPOINT_URL={endpoint}"),
        format!("AWS_ACCESS_KEY_ID={key}"),
        format!("AWS_SECRET_ACCESS_KEY={secret}"),
    ];
}

/// The setting `--backup` of a node.
pub fn target(node: &Node) -> String {
    let target = node.setup.more.iter().find_map(|word| word.strip_prefix("--backup="));
    target.expect("the node has a target").to_owned()
}

/// The pieces in a folder, oldest first.
pub fn pieces(target: &str) -> Vec<PathBuf> {
    // A series may expire meanwhile, and the lock is no folder.
    let list = |folder: &Path| folder.read_dir().into_iter().flatten().flatten();
    let files = list(target.as_ref()).flat_map(|series| list(&series.path()));
    let mut pieces = Vec::from_iter(files.map(|file| file.path()));
    pieces.retain(|piece| has_ending(piece, "point") || has_ending(piece, "part"));
    pieces.sort();
    pieces
}

fn has_ending(file: &Path, ending: &str) -> bool {
    file.extension().is_some_and(|found| found == ending)
}

/// A new node, into which `likewise restore` has merged a file or a folder.
///
/// # Errors
/// The message of the command, if it fails.
pub fn restored(backup: &str, more: &[&str]) -> Result<Node, String> {
    let node = Node::in_memory();
    let ended = run(&node.url, &[&["restore", backup], more].concat());
    check(ended.code == Some(0), || ended.stderr)?;
    Ok(node)
}

/// The likes of a node, without the [filler](Site::fill).
pub fn likes_of(node: &Node) -> Likes {
    let (status, lines) = fetch(&format!("{}/v1/export", node.url)).unwrap();
    assert_eq!(status, 200, "{lines}");
    let mut likes = Likes::new();
    for line in lines.lines().filter(|line| !line.contains(FILLER)) {
        let line: Value = serde_json::from_str(line).unwrap();
        let text = |name: &str| line[name].as_str().unwrap().to_owned();
        if line["liked"] != false {
            likes.insert((text("post"), text("user")));
        }
    }
    likes
}

/// How many likes of the [filler](Site::fill) a node has.
pub fn filler_of(node: &Node) -> usize {
    let total = get(&format!("{}/v1/total?prefix={FILLER}", node.url)).unwrap();
    usize::try_from(total["likes"].as_u64().unwrap()).unwrap()
}

/// Says how likes differ from the expected ones.
pub fn difference(found: &Likes, expected: &Likes) -> String {
    let lost = Vec::from_iter(expected.difference(found));
    let surplus = Vec::from_iter(found.difference(expected));
    format!("lost {lost:?}, surplus {surplus:?}")
}

/// Waits until `/readyz` of a starting node gives this reason. The node must be live, and must not get ready.
pub fn wait_for_reason(node: &Node, reason: &str) {
    wait_until(&format!("{} says {reason:?}", node.setup.name), TIMEOUT, || {
        let (status, body) = fetch(&format!("{}/readyz", node.url))?;
        assert_eq!(status, 503, "{} serves, and should say {reason:?}", node.setup.name);
        check(body.contains(reason), || body)
    });
    assert_eq!(fetch(&format!("{}/livez", node.url)).unwrap().0, 200);
}

/// Whether a node answers a read within this time.
pub fn serves_within(node: &Node, time: Duration) -> bool {
    let start = Instant::now();
    wait_until("the node serves, or the time has passed", time + TIMEOUT, || {
        let answer = fetch(&format!("{}/v1/posts/news", node.url));
        let serves = matches!(answer, Ok((200, _)));
        check(serves || start.elapsed() >= time, String::new).map(|()| serves)
    })
}

/// Waits for the finding `backup-stopped` with this text in its problem or its remedy.
pub fn wait_until_backup_stopped(node: &Node, text: &str) {
    wait_until(&format!("the check of {} says {text:?}", node.setup.name), TIMEOUT, || {
        let report = get(&format!("{}/v1/cluster/check", node.url))?;
        let mut findings = report["findings"].as_array().unwrap().iter();
        let is_wanted =
            |found: &Value| found["name"] == "backup-stopped" && found.to_string().contains(text);
        check(findings.any(is_wanted), || report.to_string())
    });
}

/// A target whose disk is not mounted.
#[derive(Debug)]
pub struct Unmounted(String);

impl Unmounted {
    /// Takes the target of a node away.
    pub fn target_of(node: &Node) -> Self {
        let target = target(node);
        std::fs::rename(&target, format!("{target}.away")).unwrap();
        Self(target)
    }

    /// Brings the target back.
    pub fn mount(self) {
        let Self(target) = self;
        assert!(!Path::new(&target).exists(), "a node has created {target}");
        std::fs::rename(format!("{target}.away"), target).unwrap();
    }
}
