//! `likewise remove` against a model, while users click and posts are deleted between its selection and its unlikes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, io};

use likewise_harness::client::{agent, send};
use likewise_harness::command::{Ended, output};
use likewise_harness::node::Node;
use likewise_harness::wait::TIMEOUT;
use likewise_harness::{binary, proxy};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

/// An import could take some of these ids for numbers or for missing values.
const POSTS: [&str; 6] = ["a/1", "a/2", "ab", "b/1", "7.0", "NA"];
const USERS: [&str; 5] = ["test-1", "test-2", "tester", "ann", "null"];
const KINDS: [&str; 4] = ["like", "🎉", "vote:up", "vote:down"];
const DAYS: [&str; 3] = ["2026-03-01", "2026-03-02", "2026-03-03"];

/// The post, the user, and the kind or its group: a user has one like for each.
type Key = (String, String, String);

/// The kind and the time of each like.
type Likes = BTreeMap<Key, (String, Option<String>)>;

fn key_of(post: &str, user: &str, kind: &str) -> Key {
    let group = kind.split_inclusive(':').next().unwrap();
    (post.to_owned(), user.to_owned(), group.to_owned())
}

/// A node and its model.
struct Site {
    url: String,
    dice: StdRng,
    likes: Likes,
    /// The likes that have come, gone or changed since this set was last emptied.
    changed: BTreeSet<Key>,
}

impl Site {
    fn pick(&mut self, all: &[&'static str]) -> &'static str {
        all.choose(&mut self.dice).unwrap()
    }

    fn write(&self, line: &Value) {
        let url = format!("{}/v1/likes", self.url);
        let (status, body) = send(&agent(TIMEOUT), "POST", &url, &line.to_string()).unwrap();
        assert_eq!(status, 200, "{line}: {body}");
    }

    /// Takes a like back if it exists, and mostly gives it again, or gives another vote.
    fn click(&mut self) {
        let (post, user, kind) = (self.pick(&POSTS), self.pick(&USERS), self.pick(&KINDS));
        let key = key_of(post, user, kind);
        let is_switch = self.likes.get(&key).is_some_and(|(held, _)| held != kind);
        let likes_again = self.dice.random_bool(0.8);
        if let Some((held, _)) = self.likes.remove(&key) {
            if !(is_switch && likes_again) {
                self.write(&json!({ "post": post, "user": user, "kind": held, "liked": false }));
            }
            self.changed.insert(key.clone());
        }
        if likes_again {
            let at = format!("{}T00:00:00Z", self.pick(&DAYS));
            self.write(&json!({ "post": post, "user": user, "kind": kind, "at": at }));
            self.likes.insert(key.clone(), (kind.to_owned(), Some(at)));
            self.changed.insert(key);
        }
    }

    /// Deletes a post or erases a user, and reopens the id for later clicks.
    fn delete(&mut self) {
        let (command, ids) =
            if self.dice.random() { ("delete", &POSTS[..]) } else { ("erase", &USERS[..]) };
        let id = self.pick(ids);
        output(&self.url, &[command, id]);
        output(&self.url, &[command, id, "--reopen"]);
        let removed = self.likes.extract_if(.., |(post, user, _), _| post == id || user == id);
        self.changed.extend(removed.map(|(key, _)| key));
    }

    fn change(&mut self, steps: usize) {
        for _ in 0..steps {
            if self.dice.random_bool(0.03) { self.delete() } else { self.click() }
        }
    }

    /// One or more conditions, each as a flag and its value.
    fn any_condition(&mut self) -> Vec<[&'static str; 2]> {
        let all = [
            ["--prefix", self.pick(&["a/", "a", "7"])],
            ["--user-prefix", self.pick(&["test-", "test", "n"])],
            ["--kind", self.pick(&["like", "🎉", "vote:", "vote:up"])],
            ["--since", self.pick(&DAYS[..2])],
            ["--until", DAYS[2]],
        ];
        let conditions = self.dice.random_range(1..=3);
        all.sample(&mut self.dice, conditions).copied().collect()
    }

    fn matching(&self, condition: &[[&str; 2]]) -> Likes {
        let mut likes = self.likes.clone();
        for &[flag, value] in condition {
            likes.retain(|(post, user, group), (kind, at)| match flag {
                "--prefix" => post.starts_with(value),
                "--user-prefix" => user.starts_with(value),
                "--kind" => kind == value || group == value,
                "--since" => at.as_ref().is_some_and(|at| &at[..10] >= value),
                _ => at.as_ref().is_some_and(|at| &at[..10] < value),
            });
        }
        likes
    }
}

fn stored(url: &str) -> Likes {
    let export = output(url, &["export", "-"]);
    let lines = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let likes = lines.filter(|line| line["liked"] == true).map(|line| {
        let text = |name: &str| line[name].as_str();
        let kind = text("kind").unwrap_or("like");
        let key = key_of(text("post").unwrap(), text("user").unwrap(), kind);
        (key, (kind.to_owned(), text("at").map(str::to_owned)))
    });
    likes.collect()
}

fn run_in(folder: &Path, arguments: &[&str]) -> Ended {
    let ended = binary::command().current_dir(folder).args(arguments).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    Ended { code: ended.status.code(), stdout: text(ended.stdout), stderr: text(ended.stderr) }
}

/// Runs the command that a removal has printed.
fn bring_back(folder: &Path, removal: &Ended) {
    let command = removal.stdout.lines().find_map(|line| line.strip_prefix("  likewise "));
    let ended = run_in(
        folder,
        &Vec::from_iter(command.unwrap().split(' ').map(|it| it.trim_matches('\''))),
    );
    assert_eq!(ended.code, Some(0), "{ended:?}");
}

fn files_in(folder: &Path) -> usize {
    fs::read_dir(folder).unwrap().count()
}

/// Removes the likes of a condition, and brings them back. Returns how many selected likes have changed during the removal.
fn play_round(site: &Mutex<Site>, node: &str) -> usize {
    let folder = tempfile::tempdir().unwrap();
    let (flags, selected) = {
        let site = &mut *site.lock().unwrap();
        site.change(40);
        site.changed.clear();
        let condition = site.any_condition();
        (condition.concat(), site.matching(&condition))
    };
    let remove = |url: &str, more: &[&str]| {
        let ended = run_in(folder.path(), &[&["remove", "--url", url], &flags[..], more].concat());
        assert_eq!(ended.code, Some(0), "{flags:?}: {ended:?}");
        ended
    };
    let shown = remove(node, &[]).stdout;
    assert!(shown.contains(&format!("would remove {} like", selected.len())), "{flags:?}: {shown}");
    assert_eq!(shown.lines().count(), 1 + selected.len().min(10));
    assert_eq!((stored(node), files_in(folder.path())), (site.lock().unwrap().likes.clone(), 0));

    let steps = Mutex::new(Some(30));
    let change_before_the_unlikes = |request: &mut proxy::Request| {
        if request.head.starts_with("POST /v1/likes")
            && let Some(steps) = steps.lock().unwrap().take()
        {
            let files = fs::read_dir(folder.path()).unwrap().map(|file| file.unwrap().path());
            let saved = files.filter(|path| path.extension().unwrap() == "jsonl");
            let lines = saved.map(|path| fs::read_to_string(path).unwrap().lines().count());
            assert_eq!(Vec::from_iter(lines), [selected.len()], "the likes are saved first");
            site.lock().unwrap().change(steps);
        }
        request.forward()
    };
    proxy::scoped(node, change_before_the_unlikes, |url| {
        let removal = remove(url, &["--yes"]);
        let (untouched, touched): (Likes, Likes) = {
            let site = &mut *site.lock().unwrap();
            let parts =
                selected.clone().into_iter().partition(|(key, _)| !site.changed.contains(key));
            let (untouched, _): &(Likes, Likes) = &parts;
            site.likes.retain(|key, _| !untouched.contains_key(key));
            assert_eq!(stored(node), site.likes, "{flags:?}");
            parts
        };
        assert_eq!(files_in(folder.path()), selected.len().min(1));
        if !selected.is_empty() {
            let last = removal.stdout.lines().last().unwrap();
            assert!(last.starts_with(&format!("removed {} like", untouched.len())), "{last}");
        }
        if !untouched.is_empty() {
            bring_back(folder.path(), &removal);
        }
        let site = &mut *site.lock().unwrap();
        site.likes.extend(untouched);
        assert_eq!(stored(node), site.likes, "{flags:?}");
        touched.len()
    })
}

#[test]
fn a_removal_takes_exactly_the_selected_likes_that_nobody_has_changed_since() {
    let mut changed_during_removals = 0;
    for seed in 0..3 {
        let node = Node::start("unused".as_ref(), &["--in-memory"]);
        let (likes, changed) = Default::default();
        let dice = StdRng::seed_from_u64(seed);
        let site = Mutex::new(Site { url: node.url.clone(), dice, likes, changed });
        for _ in 0..8 {
            changed_during_removals += play_round(&site, &node.url);
        }
    }
    assert!(changed_during_removals > 20, "only {changed_during_removals} clicks met a removal");
}

#[test]
fn the_file_keeps_the_likes_that_a_request_without_an_answer_may_have_removed() {
    // With a second URL, the command repeats the request, and otherwise it fails.
    for (has_second_url, code) in [(true, 0), (false, 3)] {
        let (node, folder) =
            (Node::start("unused".as_ref(), &["--in-memory"]), tempfile::tempdir().unwrap());
        output(&node.url, &["like", "bread", "ann"]);
        let before = stored(&node.url);
        let is_first = AtomicBool::new(true);
        let lose_first_answer = |request: &mut proxy::Request| {
            if request.head.starts_with("POST /v1/likes") && is_first.swap(false, Ordering::SeqCst)
            {
                return io::copy(&mut request.send_to_node()?, &mut io::sink()).map(drop);
            }
            request.forward()
        };
        proxy::scoped(&node.url, lose_first_answer, |url| {
            let url = &if has_second_url { format!("{url},{}", node.url) } else { url.to_owned() };
            let removal =
                run_in(folder.path(), &["remove", "--yes", "--prefix", "b", "--url", url]);
            let said = format!("{}{}", removal.stdout, removal.stderr);
            assert!(removal.code == Some(code) && said.contains("keeps 1 further like"), "{said}");
            assert!(stored(&node.url).is_empty());
            bring_back(folder.path(), &removal);
            assert_eq!(stored(&node.url), before);
        });
    }
}

#[test]
fn a_like_without_a_time_is_in_no_period_and_returns_without_a_time() {
    let (node, folder) =
        (Node::start("unused".as_ref(), &["--in-memory"]), tempfile::tempdir().unwrap());
    let run =
        |arguments: &[&str]| run_in(folder.path(), &[arguments, &["--url", &node.url]].concat());
    fs::write(folder.path().join("old.csv"), "post,user\nbread,test-1\n").unwrap();
    assert_eq!(run(&["import", "old.csv"]).code, Some(0));
    let before = stored(&node.url);
    assert_eq!(Vec::from_iter(before.values()), [&("like".to_owned(), None)]);

    let by_age = run(&["remove", "--until", "1d", "--yes"]);
    assert_eq!(by_age.stdout, "would remove 0 likes\n");
    assert!(by_age.stderr.ends_with("the period leaves out 1 like without a time\n"), "{by_age:?}");
    let by_user = run(&["remove", "--user-prefix", "test-", "--yes"]);
    assert!(by_user.stdout.ends_with("\nremoved 1 like\n"), "{by_user:?}");
    assert!(stored(&node.url).is_empty());
    bring_back(folder.path(), &by_user);
    assert_eq!(stored(&node.url), before);
}

#[test]
fn nothing_is_removed_without_a_condition_or_without_the_saved_file() {
    let (node, folder) =
        (Node::start("unused".as_ref(), &["--in-memory"]), tempfile::tempdir().unwrap());
    output(&node.url, &["like", "bread", "ann"]);
    for (folder, flags, problem) in [
        (folder.path(), &[][..], "without a condition"),
        (folder.path(), &["--kind", "*", "--tz", "UTC"], "without a condition"),
        (folder.path(), &["--prefix", "", "--kind", "like"], "--prefix is empty"),
        (folder.path(), &["--user-prefix", ""], "--user-prefix is empty"),
        (folder.path(), &["--since", "1h", "--until", "2h"], "the period is empty"),
        // Not even root can create a file there.
        ("/dev/fd".as_ref(), &["--prefix", "bread"], "write removed-"),
    ] {
        let ended = run_in(folder, &[&["remove", "--yes", "--url", &node.url], flags].concat());
        assert!(ended.code != Some(0) && ended.stderr.contains(problem), "{flags:?}: {ended:?}");
    }
    assert_eq!((stored(&node.url).len(), files_in(folder.path())), (1, 0));
}

#[test]
fn a_kind_that_the_node_no_longer_lists_is_removed_unless_the_node_would_respell_it() {
    let (data, folder) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut node = Node::start(data.path(), &[]);
    for kind in ["\u{2764}", "\u{2764}\u{fe0f}", "old"] {
        output(&node.url, &["like", "bread", "ann", "--kind", kind]);
    }
    node.stop();
    let node = Node::start(data.path(), &["--kinds", "\u{2764}\u{fe0f}"]);
    let remove =
        |kind| run_in(folder.path(), &["remove", "--yes", "--kind", kind, "--url", &node.url]);
    let respelled = remove("\u{2764}");
    assert!(
        respelled.code == Some(1) && respelled.stderr.contains("without --kinds"),
        "{respelled:?}"
    );
    assert_eq!((stored(&node.url).len(), files_in(folder.path())), (3, 0));
    let retired = remove("old");
    assert!(retired.code == Some(0) && retired.stderr.contains("add it to --kinds"), "{retired:?}");
    assert_eq!(stored(&node.url).len(), 2);
}

#[test]
fn the_like_with_the_longest_line_is_removed_and_returns() {
    let (node, folder) =
        (Node::start("unused".as_ref(), &["--in-memory"]), tempfile::tempdir().unwrap());
    let (id, kind) = ("\u{1}".repeat(512), "\"".repeat(255));
    output(&node.url, &["like", &id, &id, "--kind", &kind]);
    let before = stored(&node.url);
    let removal =
        run_in(folder.path(), &["remove", "--yes", "--prefix", "\u{1}", "--url", &node.url]);
    assert!(removal.code == Some(0) && stored(&node.url).is_empty(), "{removal:?}");
    bring_back(folder.path(), &removal);
    assert_eq!(stored(&node.url), before);
}
