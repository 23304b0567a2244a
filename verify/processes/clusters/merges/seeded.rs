//! Compares merges on two shards with a model that knows nothing of versions, while users click and the command is killed.

use likewise_harness::client::get;
use likewise_harness::cluster::{form_with_shards, wait_until_formed};
use likewise_harness::intercept::{self, BACKUP, BULK_WRITE, Fate};
use likewise_harness::random::Random;
use likewise_harness::wait::{TIMEOUT, wait_until};
use serde_json::{Value, json};

use super::{Key, Likes, SIZES, call, key, stored, time, write};

const IDS: [&str; 8] = ["a", "b", "c", "d", "x", "y", "z", "bystander"];
const KINDS: [&str; 4] = ["like", "🎉", "vote:up", "vote:down"];

type Pairs = &'static [(&'static str, &'static str)];
const FORTH: Pairs = &[("a", "x"), ("b", "x"), ("c", "y"), ("d", "z")];
const BACK: Pairs = &[("x", "a"), ("y", "c"), ("z", "d")];

/// The users of a site, and the likes that the cluster should have. A *partner* is the id of a like that is not merged.
struct Site {
    url: String,
    side: &'static str,
    partners: usize,
    random: Random,
    clock: usize,
    model: Likes,
}

impl Site {
    fn key(&self, id: &str, partner: &str, kind: &str) -> Key {
        if self.side == "post" { key(id, partner, kind) } else { key(partner, id, kind) }
    }

    fn any(&mut self, names: &[&'static str]) -> &'static str {
        names[self.random.below(names.len())]
    }

    /// The long ids fill the blocks of the command's temporary file.
    fn any_partner(&mut self) -> String {
        let number = self.random.below(self.partners);
        let width = if number < 3 { 500 } else { 1 };
        format!("{number:0width$}")
    }

    /// The line of a like that is later than all others, and what the model stores for it.
    fn like(&mut self, (post, user, _): &Key, kind: &str) -> (Value, (String, String)) {
        self.clock += 1;
        let at = time(self.clock);
        (json!({ "post": post, "user": user, "kind": kind, "at": at }), (kind.to_owned(), at))
    }

    fn click_before_merge(&mut self) {
        let mut lines = Vec::new();
        for _ in 0..self.partners * 12 {
            let id = self.any(&IDS);
            let kind = self.any(&KINDS);
            let partner = self.any_partner();
            let key = self.key(id, &partner, kind);
            let (line, like) = self.like(&key, kind);
            lines.push(line);
            if self.random.below(5) == 0 {
                lines.push(json!({ "post": key.0, "user": key.1, "kind": kind, "liked": false }));
                self.model.remove(&key);
            } else {
                self.model.insert(key, like);
            }
        }
        write(&self.url, &lines);
    }

    /// Clears a user and the votes of a post, and deletes and reopens another post.
    fn clear(&mut self) {
        let [(_, user, _), (voted, ..), (reopened, ..)] = std::array::from_fn(|_| {
            let id = self.any(&IDS);
            let partner = self.any_partner();
            self.key(id, &partner, "like")
        });
        call(&self.url, "DELETE", &format!("users/{user}/likes"), "");
        call(&self.url, "DELETE", &format!("posts/{voted}/likes?kind=vote:"), "");
        call(&self.url, "DELETE", &format!("posts/{reopened}"), "");
        call(&self.url, "PUT", &format!("posts/{reopened}"), "");
        self.model.retain(|(post, liker, group), _| {
            *liker != user && *post != reopened && !(*post == voted && group == "vote")
        });
    }

    /// Votes again at old ids, adds likes at old and new ids, and clears a partner. The model has been merged already.
    fn click_during_merge(&mut self, pairs: Pairs) {
        let mut lines = Vec::new();
        for _ in 0..10 {
            let (old, new) = pairs[self.random.below(pairs.len())];
            let kind = self.any(&KINDS);
            let (id, partner) = if kind.starts_with("vote:") {
                (old, self.any_partner())
            } else {
                (self.any(&[old, new]), format!("late-{}", self.clock))
            };
            let (line, like) = self.like(&self.key(id, &partner, kind), kind);
            lines.push(line);
            self.model.insert(self.key(new, &partner, kind), like);
        }
        write(&self.url, &lines);
        if self.random.below(4) == 0 {
            let partner = self.any_partner();
            let path = format!("{}/{partner}", if self.side == "post" { "users" } else { "posts" });
            call(&self.url, "DELETE", &path, "");
            call(&self.url, "PUT", &path, "");
            self.model.retain(|(post, user, _), _| *post != partner && *user != partner);
        }
    }

    fn vote_at_new_ids(&mut self, pairs: Pairs, votes: usize) {
        let mut lines = Vec::new();
        for _ in 0..votes {
            let (_, new) = pairs[self.random.below(pairs.len())];
            let kind = self.any(&["vote:up", "vote:down"]);
            let partner = self.any_partner();
            let key = self.key(new, &partner, kind);
            let (line, like) = self.like(&key, kind);
            lines.push(line);
            self.model.insert(key, like);
        }
        write(&self.url, &lines);
    }

    fn assert_agrees(&self, found: &Likes, when: &str) {
        for key in self.model.keys().chain(found.keys()) {
            assert_eq!(found.get(key), self.model.get(key), "{key:?} {when}");
        }
    }
}

/// The rule of the manual: the earlier of two likes stays, and the later of two votes.
fn merged(likes: Likes, pairs: Pairs) -> Likes {
    let rename = |id: String| {
        pairs.iter().find(|(old, _)| *old == id).map_or(id, |(_, new)| (*new).to_owned())
    };
    let mut result = Likes::new();
    for ((post, user, group), like) in likes {
        let later_wins = group == "vote";
        let kept =
            result.entry((rename(post), rename(user), group)).or_insert_with(|| like.clone());
        if (like.1 > kept.1) == later_wins {
            *kept = like;
        }
    }
    result
}

fn compare_with_model(seed: u64, side: &'static str, partners: usize) {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = form_with_shards(folder.path(), "a,b", &["a1", "b1", "a2", "b2"]);
    let url = nodes[0].url.clone();
    let wait_for_shards =
        || wait_until("both shards answer", TIMEOUT, || get(&format!("{url}/v1/users/a")));
    wait_for_shards();
    let file = folder.path().join("pairs.csv").display().to_string();
    let arguments = ["merge", side, "--file", &file];
    let mut site = Site {
        url: url.clone(),
        side,
        partners,
        random: Random::new(seed),
        clock: 0,
        model: Likes::new(),
    };
    for pairs in [FORTH, BACK] {
        let rows: Vec<String> = pairs.iter().map(|(old, new)| format!("{old},{new}\n")).collect();
        std::fs::write(&file, rows.concat()).unwrap();
        site.click_before_merge();
        site.clear();
        site.click_before_merge();
        site.assert_agrees(&stored(&url), "before the merge");
        site.model = merged(site.model, pairs);

        for fatal_write in [Some(1), Some(2), None] {
            let mut writes = 0;
            let mut is_scan = false;
            let code = intercept::run(&url, &arguments, |request| {
                is_scan |= request.starts_with(BACKUP);
                if !request.starts_with(BULK_WRITE) {
                    // A copy that is on its way may replace a vote. During other reads of a scan, a second lane can have such a copy.
                    if request.starts_with("GET /v1/backup") {
                        site.vote_at_new_ids(pairs, 20);
                    } else if !is_scan && site.random.below(8) == 0 {
                        site.vote_at_new_ids(pairs, 2);
                    }
                    return Fate::Delivered;
                }
                // More late likes would turn a small merge into a large one.
                if writes < 8 {
                    site.click_during_merge(pairs);
                }
                writes += 1;
                match site.random.below(4) {
                    _ if Some(writes) == fatal_write => Fate::Killed,
                    0 => Fate::Repeated,
                    _ => Fate::Delivered,
                }
            });
            assert_eq!(code.is_none(), fatal_write.is_some(), "exit code {code:?}");
            site.assert_agrees(&merged(stored(&url), pairs), "at the old and the new ids together");
        }
        if pairs == BACK {
            nodes[1].kill();
            nodes[1].restart();
            wait_until_formed(&Vec::from_iter(&nodes));
            wait_for_shards();
        }
        assert_eq!(intercept::run(&url, &arguments, |_| Fate::Delivered), Some(0));
        site.assert_agrees(&stored(&url), "after the last run");
    }
}

#[test]
fn small_merges_of_posts_agree_with_a_model() {
    compare_with_model(1, "post", SIZES[0]);
}

#[test]
fn small_merges_of_users_agree_with_a_model() {
    compare_with_model(2, "user", SIZES[0]);
}

#[test]
fn large_merges_of_posts_agree_with_a_model() {
    compare_with_model(3, "post", SIZES[1]);
}

#[test]
fn large_merges_of_users_agree_with_a_model() {
    compare_with_model(4, "user", SIZES[1]);
}
