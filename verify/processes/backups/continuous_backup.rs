//! `likewise backup --follow` into a folder, and restores from there. The target `s3` has the tests with S3.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use likewise_harness::binary;
use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::follower::{Follower, TICKS};
use likewise_harness::node::Node;
use tempfile::TempDir;

mod follower;
mod damage;
mod shards;
mod clusters;
mod clocks;
mod scripts;
mod staging;
mod stores;
mod undo;

/// A node with a data folder, and a target that does not exist yet.
struct Site {
    node: Node,
    target: String,
    _folder: TempDir,
}

impl Site {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let target = folder.path().join("backups/likes").to_str().unwrap().to_owned();
        Self { node: Node::start(&folder.path().join("data"), &[]), target, _folder: folder }
    }

    fn follow(&self, more: &[&str]) -> Follower {
        let more = [&["--interval", "20ms"], more].concat();
        Follower::start(binary::command(), &self.target, &self.node.url, &more)
    }

    /// Runs commands, whose words are separated by spaces.
    fn write(&self, commands: &[&str]) {
        for command in commands {
            output(&self.node.url, &Vec::from_iter(command.split(' ')));
        }
    }

    /// Runs commands, and returns the time of a restore point after them.
    fn save(&self, follower: &Follower, commands: &[&str]) -> String {
        self.write(commands);
        follower.wait_until_saved(&self.node.url)
    }

    /// A new node, into which the target was restored.
    fn restored(&self, more: &[&str]) -> Node {
        let node = Node::in_memory();
        let restored = run(&node.url, &[&["restore", &self.target], more].concat());
        assert_eq!(restored.code, Some(0), "{restored:?}");
        node
    }

    fn series(&self) -> Vec<PathBuf> {
        files(self.target.as_ref())
    }
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::from_iter(folder.read_dir().unwrap().map(|file| file.unwrap().path()));
    files.sort();
    files
}

/// The likes and unlikes of a node with their versions and times, apart from those that the harness adds.
fn export(node: &Node) -> Vec<String> {
    let export = output(&node.url, &["export", "-"]);
    let mut lines =
        Vec::from_iter(export.lines().filter(|line| !line.contains(TICKS)).map(String::from));
    lines.sort();
    lines
}

fn users(node: &Node, post: &str, kind: &str) -> Vec<String> {
    let users = output(&node.url, &["users", post, "--kind", kind]);
    let mut users = Vec::from_iter(users.lines().map(String::from));
    users.sort();
    users
}

#[test]
fn a_restore_has_the_full_backup_and_every_kind_of_change() {
    let site = Site::new();
    // Several pages.
    let lines = (0..25_000).map(|n| format!("{{\"post\":\"p{}\",\"user\":\"u{n}\"}}\n", n % 700));
    assert_eq!(
        run_with_input(&site.node.url, &["import", "-"], &String::from_iter(lines)).code,
        Some(0)
    );
    site.write(&["like poll ann --kind vote:up", "delete p1"]);
    let follower = site.follow(&[]);
    site.save(&follower, &["like poll ann --kind vote:down", "unlike p2 u2", "delete p3 --likes"]);
    site.write(&["erase u4", "erase u5 --likes", "delete p1 --reopen", "like p1 bob", "delete p6"]);
    // A follower saves the last changes when it stops.
    assert!(follower.stop().success());

    let restored = site.restored(&[]);
    assert_eq!(export(&restored), export(&site.node));
    for refused in [["like", "p6", "ann"], ["like", "p7", "u4"]] {
        assert!(run(&restored.url, &refused).stderr.contains("status 410"), "{refused:?}");
    }
    let [series] = &site.series()[..] else { panic!("{:?}", site.series()) };
    let mode = |path: &Path| path.metadata().unwrap().mode() & 0o777;
    assert_eq!(
        [Path::new(&site.target), series, &files(series)[0]].map(mode),
        [0o700, 0o700, 0o600]
    );
    // A piece is a backup file of its own.
    let piece = files(series).remove(0);
    output(&restored.url, &["restore", "--check", "--skip-damaged", piece.to_str().unwrap()]);
}

#[test]
fn until_restores_an_earlier_state_without_the_users_erased_since() {
    let site = Site::new();
    let follower = site.follow(&[]);
    let likes = ["like p ann", "like p bob", "like p carl", "like p dora", "like p eve"];
    let before = site.save(&follower, &likes);
    let state = export(&site.node);
    site.save(&follower, &["erase bob", "erase carl", "erase carl --reopen", "erase dora --likes"]);
    site.save(&follower, &["unlike p ann", "like p fred", "delete p"]);
    let expect = || {
        let restored = site.restored(&["--until", &before]);
        assert_eq!(users(&restored, "p", "like"), ["ann", "dora", "eve"]);
        assert!(run(&restored.url, &["like", "q", "bob"]).stderr.contains("status 410"));
        assert_eq!(export(&site.restored(&["--until", &before, "--skip-erasures"])), state);
    };
    expect();

    // Erasures also come from a later series.
    drop(follower);
    site.write(&["erase eve"]);
    site.follow(&["--full-every", "1ms"]).wait_for_log("is complete", 1);
    assert_eq!(users(&site.restored(&["--until", &before]), "p", "like"), ["ann", "dora"]);
}

#[test]
fn a_deleted_post_comes_back_as_it_was() {
    let site = Site::new();
    site.write(&[
        "like p ann",
        "like p bob",
        "like p carl",
        "like p ann --kind vote:up",
        "like q ann",
    ]);
    let follower = site.follow(&[]);
    follower.wait_for_log("is complete", 1);
    let before =
        site.save(&follower, &["unlike p bob", "like p dora", "like p ann --kind vote:down"]);
    let after = site.save(&follower, &["like p late", "unlike q ann", "erase carl", "delete p"]);

    let anew = ["restore", &site.target, "--anew", "--post", "p"];
    let too_late = run(&site.node.url, &[&anew[..], &["--until", &after]].concat());
    assert!(too_late.code == Some(1) && too_late.stderr.contains("--until"), "{too_late:?}");
    let report = output(&site.node.url, &[&anew[..], &["--until", &before]].concat());
    let point = report.lines().next().unwrap().split_once(" as of ").unwrap().1;
    let checked = output(&site.node.url, &["restore", &site.target, "--check", "--until", &before]);
    assert!(checked.contains(&format!("the state of {point},")), "{report}{checked}");
    assert_eq!(users(&site.node, "p", "like"), ["ann", "dora"]);
    assert_eq!(users(&site.node, "p", "vote:down"), ["ann"]);
    assert_eq!([users(&site.node, "p", "vote:up"), users(&site.node, "q", "like")], [[""; 0]; 2]);

    let other = site.restored(&["--anew", "--post", "p", "--until", &before]);
    assert_eq!(users(&other, "p", "like"), ["ann", "dora"], "carl was erased later");
}

#[test]
fn a_choice_that_a_user_has_made_since_a_clear_stays() {
    let site = Site::new();
    let follower = site.follow(&[]);
    let votes =
        ["like p ann --kind vote:up", "like p bob --kind vote:down", "like p carl --kind vote:up"];
    let before = site.save(&follower, &votes);
    site.write(&[
        "delete p --likes --kind vote:",
        "like p ann --kind vote:down",
        "like p bob --kind vote:up",
    ]);
    output(&site.node.url, &["restore", &site.target, "--anew", "--post", "p", "--until", &before]);
    assert_eq!(users(&site.node, "p", "vote:down"), ["ann"]);
    assert_eq!(users(&site.node, "p", "vote:up"), ["bob", "carl"]);
}

#[test]
fn wrong_usage_is_explained() {
    let site = Site::new();
    site.save(&site.follow(&[]), &["like p ann"]);
    let (target, piece) = (site.target.as_str(), files(&site.series()[0]).remove(0));
    let parent = Path::new(target).parent().unwrap().to_str().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let single = &folder.path().join("likes.backup").display().to_string();
    output(&site.node.url, &["backup", single]);
    for (arguments, code, error) in [
        (&["backup", "--follow", "-"][..], 2, "name a folder"),
        (&["backup", "--follow", target, "--keep", "0s"], 2, "at least 1ms"),
        (&["backup", target, "--keep", "1d"], 2, "--follow"),
        (&["backup", "--follow", piece.to_str().unwrap()], 1, "can't create the folder"),
        (&["restore", target, "--until", "2026-03-01 08:15"], 2, "add an offset"),
        (&["restore", target, "--until", "1h"], 1, "set --until to 20"),
        (&["restore", piece.to_str().unwrap(), "--until", "1s"], 2, "is a single backup"),
        (&["restore", single, "--skip-damaged"], 2, "remove --skip-damaged"),
        (&["restore", target, "--skip-damaged", "--until", "1s"], 2, "cannot be used with"),
        (&["restore", piece.to_str().unwrap()], 1, "only a piece"),
        (&["restore", parent], 1, "name that folder"),
    ] {
        let ended = run(&site.node.url, arguments);
        assert!(
            ended.code == Some(code) && ended.stderr.contains(error),
            "{arguments:?}: {ended:?}"
        );
    }
}
