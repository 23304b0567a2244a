//! Compares `likewise undo` with a model on two shards, with votes, clears, erasures, clicks during the undo, kills, the
//! backup of another cluster, a restored cluster, and a second run with a longer period.
//!
//! The model knows no versions. It gets every real change, and simply never gets the mistake.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};
use std::time::{Duration, UNIX_EPOCH};

use likewise_harness::client::{agent, send};
use likewise_harness::cluster::{form_with_shards, wait_until_formed};
use likewise_harness::command::run;
use likewise_harness::intercept::{self, Fate};
use likewise_harness::node::Node;
use likewise_harness::random::Random;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use super::{Site, export};

const SEEDS: Range<u64> = 0..3;
const POSTS: usize = 12;
const USERS: usize = 150;
const KINDS: [&str; 4] = ["like", "vote:down", "vote:maybe", "vote:up"];

/// The post, the user, and the kind or its group.
type Key = [String; 3];

/// The kind and the time of each like.
type Likes = BTreeMap<Key, [String; 2]>;

struct World {
    site: Site,
    random: Random,
    model: Likes,
    /// The time of the last like, in seconds. It runs backwards, so that an imported row changes the time of a real like.
    clock: u64,
    /// The likes for which a longer period promises nothing: a user has clicked them since the mistake, or the file has
    /// several rows for them.
    ambiguous: BTreeSet<Key>,
}

fn entry(line: &Value) -> (Key, [String; 2]) {
    let kind = line["kind"].as_str().unwrap_or("like");
    let group = kind.split_inclusive(':').next().unwrap();
    let [post, user, at] = ["post", "user", "at"].map(|field| line[field].as_str().unwrap());
    ([post, user, group].map(String::from), [kind, at].map(String::from))
}

fn likes_of(node: &Node) -> Likes {
    let lines = export(node);
    let lines = lines.iter().map(|line| serde_json::from_str::<Value>(line).unwrap());
    lines.filter(|line| line["liked"] == true).map(|line| entry(&line)).collect()
}

impl World {
    fn new(site: Site, seed: u64) -> Self {
        let random = Random::new(seed);
        Self { site, random, model: Likes::new(), clock: 1 << 30, ambiguous: BTreeSet::new() }
    }

    fn stored(&self) -> Likes {
        likes_of(&self.site.node)
    }

    /// The keys of the likes in which a node differs from the model.
    fn differences(&self, node: &Node) -> BTreeSet<Key> {
        let stored = likes_of(node);
        let keys = stored.keys().chain(self.model.keys());
        keys.filter(|&key| stored.get(key) != self.model.get(key)).cloned().collect()
    }

    fn request(&self, method: &str, path: &str, body: &str) -> Value {
        let url = format!("{}/v1/{path}", self.site.node.url);
        let (status, answer) = send(&agent(TIMEOUT), method, &url, body).unwrap();
        assert_eq!(status, 200, "{method} {path}: {answer}");
        serde_json::from_str(&answer).unwrap()
    }

    fn random_like(&mut self) -> Value {
        self.clock -= 1;
        let at = humantime::format_rfc3339(UNIX_EPOCH + Duration::from_secs(self.clock));
        json!({
            "post": format!("p{}", self.random.below(POSTS)), "user": format!("u{}", self.random.below(USERS)),
            "kind": KINDS[self.random.below(KINDS.len())], "liked": true, "at": at.to_string(),
        })
    }

    /// Users click on what the cluster shows them, so each click changes a like unless the node rejects the click.
    fn click(&mut self, hundreds: usize, may_unlike: bool) {
        let mut shown = self.stored();
        for _ in 0..hundreds {
            // A node describes at most 100 rejected lines of a request.
            let mut clicks: Vec<Value> = (0..100).map(|_| self.random_like()).collect();
            clicks.retain_mut(|click| {
                let (key, like) = entry(click);
                if !may_unlike && shown.contains_key(&key) {
                    return false;
                }
                if shown.remove(&key).is_some_and(|[kind, _]| kind == like[0]) {
                    click["liked"] = json!(false);
                } else {
                    shown.insert(key, like);
                }
                true
            });
            let answer = self.request("POST", "likes", &ndjson(&clicks));
            let errors = answer["errors"].as_array().unwrap();
            for (index, click) in clicks.iter().enumerate() {
                let (key, like) = entry(click);
                self.ambiguous.insert(key.clone());
                if errors.iter().any(|error| error["line"] == index + 1) {
                    shown.remove(&key);
                } else if click["liked"] == true {
                    self.model.insert(key, like);
                } else if !errors.iter().any(|error| is_about(error, &clicks, &key)) {
                    self.model.remove(&key);
                }
            }
        }
    }

    /// Clears, deletes or erases on purpose. `covered` has the parts that the keys of the removed likes share.
    fn remove(&mut self, path: &str, covered: &[&str]) {
        self.request("DELETE", path, "");
        self.model.retain(|key, _| !covered.iter().all(|part| key.iter().any(|own| own == part)));
    }

    /// Clears one user, and erases and reopens another one.
    fn remove_users(&mut self) {
        let [cleared, erased] = [(); 2].map(|()| format!("u{}", self.random.below(USERS)));
        self.remove(&format!("users/{cleared}/likes"), &[&cleared]);
        self.remove(&format!("users/{erased}"), &[&erased]);
        self.request("PUT", &format!("users/{erased}"), "");
    }

    /// Runs the undo, and kills it after this many writes. Users click after the undo has read the state of the cluster.
    fn undo(&mut self, arguments: &[&str], writes_max: usize) -> ControlFlow<()> {
        let mut writes = 0;
        let code = intercept::run(&self.site.node.url.clone(), arguments, |request| {
            if request.starts_with(intercept::BACKUP) {
                self.click(4, true);
            }
            writes += usize::from(!request.starts_with("GET"));
            if writes > writes_max { Fate::Killed } else { Fate::Delivered }
        });
        assert_eq!(code, (writes <= writes_max).then_some(0));
        if code.is_none() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Undoes the mistake in a new cluster, into which the backup is restored.
    fn undo_in_restored_cluster(&self, words: &str, since: &str) {
        let node = self.site.restored(&[]);
        let restored = Site { node, target: self.site.target.clone(), ..Site::new() };
        let ended = restored.undo(words, [since, "0s"], "");
        assert_eq!(ended.code, Some(0), "{ended:?}");
        assert_eq!(self.differences(&restored.node), BTreeSet::new());
    }

    fn undo_with_backup_of(&self, other: &Site, words: &str, since: &str) {
        let before = export(&self.site.node);
        let command = format!("undo {words} --backup {} --since {since} --until 0s", other.target);
        let ended = run(&self.site.node.url, &Vec::from_iter(command.split(' ')));
        assert!(ended.code == Some(1) && ended.stderr.contains("the cluster lacks"), "{ended:?}");
        assert!(export(&self.site.node) == before, "the undo has changed a like");
    }

    /// Runs the undo with a period that ends now. The likes in `repeated` were changed on purpose, and must stay.
    fn undo_until_now(&self, words: &str, since: &str, repeated: &BTreeSet<Key>) {
        let before = self.stored();
        let ended = self.site.undo(words, [since, "0s"], "");
        assert_eq!(ended.code, Some(0), "{ended:?}");
        let after = self.stored();
        // The owner has removed the likes of these two posts since the mistake, so the first undo has left them alone.
        let is_checked = |key: &&Key| !["p10", "p11"].contains(&key[0].as_str());
        let checked = Vec::from_iter(repeated.difference(&self.ambiguous).filter(is_checked));
        assert!(!checked.is_empty(), "no change was repeated");
        for key in checked {
            assert_eq!(after.get(key), before.get(key), "{key:?}");
        }
    }

    fn kill_and_restart(&self, other: &mut Node) {
        other.kill();
        other.restart();
        wait_until_formed(&[&self.site.node, other]);
        let url = format!("{}/v1/export", self.site.node.url);
        wait_until("both shards answer", TIMEOUT, || {
            let (status, answer) = send(&agent(TIMEOUT), "GET", &url, "")?;
            check(status == 200, || answer)
        });
    }
}

/// Whether the node has rejected a click on this like. An unlike of a deleted post is not rejected, but changes nothing.
fn is_about(error: &Value, clicks: &[Value], key: &Key) -> bool {
    entry(&clicks[error["line"].as_u64().unwrap() as usize - 1]).0 == *key
}

fn ndjson(lines: &[Value]) -> String {
    let text = |mut line: Value| {
        if line["liked"] == false {
            line.as_object_mut().unwrap().remove("at");
        }
        line.to_string() + "\n"
    };
    lines.iter().cloned().map(text).collect()
}

/// Plays a day of a site. `mistake` changes only the cluster, and returns the words that follow `likewise undo`.
#[expect(clippy::print_stdout, reason = "a failed test must show its seed")]
fn compare(seed: u64, mistake: impl Fn(&mut World) -> String) {
    println!("seed {seed}");
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = form_with_shards(folder.path(), "a,b", &["a1", "b1"]);
    let site = Site { node: nodes.remove(0), ..Site::new() };
    let follower = site.follow(&[]);
    let mut world = World::new(site, seed);
    let mut staging = World::new(Site::new(), !seed);
    let follower_of_staging = staging.site.follow(&[]);
    staging.site.save(&follower_of_staging, &[]);
    world.click(10, true);
    world.remove("posts/p0/likes?kind=vote:", &["p0", "vote:"]);
    world.remove("posts/p1", &["p1"]);
    world.request("PUT", "posts/p1", "");
    world.remove_users();
    world.click(30, true);

    let since = world.site.save(&follower, &[]);
    world.click(3, false);
    world.site.save(&follower, &[]);
    let clock = world.clock;
    let make_mistake = |world: &mut World| {
        (world.random, world.clock) = (Random::new(seed + SEEDS.end), clock);
        mistake(world)
    };
    world.ambiguous.clear();
    let words = make_mistake(&mut world);
    let until = world.site.save(&follower, &[]);
    let mistaken = world.differences(&world.site.node);

    staging.click(1, true);
    staging.site.save(&follower_of_staging, &[]);
    world.undo_with_backup_of(&staging.site, &words, &since);
    world.undo_in_restored_cluster(&words, &since);

    world.click(3, true);
    world.remove("posts/p10/likes", &["p10", "like"]);
    world.remove("posts/p11", &["p11"]);
    world.remove_users();
    world.remove("users/u0", &["u0"]);

    let target = &world.site.target;
    let command = format!("undo {words} --backup {target} --since {since} --until {until}");
    let arguments: Vec<&str> = command.split(' ').collect();
    let writes_max = 1 + world.random.below(2);
    assert!(world.undo(&arguments, writes_max).is_break(), "the undo ended before the kill");
    world.kill_and_restart(&mut nodes[0]);
    assert!(world.stored() != world.model, "the killed undo has left nothing to do");
    for _ in 0..2 {
        assert!(world.undo(&arguments, usize::MAX).is_continue());
        let stored = world.stored();
        for key in stored.keys().chain(world.model.keys()) {
            assert_eq!(stored.get(key), world.model.get(key), "{key:?}");
        }
    }

    // The owner now makes the same changes on purpose.
    world.site.save(&follower, &[]);
    make_mistake(&mut world);
    let repeated = &mistaken & &world.differences(&world.site.node);
    world.undo_until_now(&words, &since, &repeated);
}

#[test]
fn the_undo_of_an_import_agrees_with_the_model() {
    for (seed, flags) in SEEDS.zip([&[][..], &["--anew"], &["--again"]].into_iter().cycle()) {
        compare(seed, |world| {
            let mut rows: Vec<Value> = (0..1_500).map(|_| world.random_like()).collect();
            rows.reverse();
            for row in rows.iter_mut().step_by(10) {
                row["liked"] = json!(false);
            }
            let mut keys = BTreeSet::new();
            for (key, _) in rows.iter().map(entry) {
                world.ambiguous.extend(keys.replace(key));
            }
            let file = format!("{}.ndjson", world.site.target);
            // A plain import would skip the likes that the undo has removed.
            let is_second_import = std::fs::exists(&file).unwrap();
            let flags = if is_second_import { &["--again"] } else { flags };
            std::fs::write(&file, ndjson(&rows)).unwrap();
            // Only some rows have a time, so the flag `--ids` must say that the order of the rows counts.
            // In the second import, the node rejects the rows of a deleted post and of an erased user.
            let ended =
                run(&world.site.node.url, &[&["import", &file, "--ids", "exact"], flags].concat());
            assert!(ended.code == Some(0) || is_second_import, "{ended:?}");
            format!("import {file} --ids exact")
        });
    }
}

#[test]
fn the_undo_of_deletions_agrees_with_the_model() {
    for seed in SEEDS {
        compare(seed, |world| {
            for post in 0..POSTS {
                let clear = ["/likes", "/likes?kind=vote:"][world.random.below(2)];
                let clear = if post < POSTS / 2 { "" } else { clear };
                world.request("DELETE", &format!("posts/p{post}{clear}"), "");
            }
            "deletions".to_owned()
        });
    }
}

#[test]
fn the_undo_of_unlikes_agrees_with_the_model() {
    for seed in SEEDS {
        compare(seed, |world| {
            // The first post was cleared in the morning, the second one was reopened, and the third one has no floor.
            let chosen = format!("p{}", seed % 3);
            let likes = world.model.iter().filter(|([post, ..], _)| *post == chosen);
            let unlikes = likes.map(|([post, user, _], [kind, _])| {
                json!({ "post": post, "user": user, "kind": kind, "liked": false })
            });
            world.request("POST", "likes", &ndjson(&unlikes.collect::<Vec<_>>()));
            format!("unlikes {chosen}")
        });
    }
}
