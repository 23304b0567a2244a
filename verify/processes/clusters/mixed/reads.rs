//! The table of reads. Each one compares the answers of a node with the model, while the nodes are in sync.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde_json::{Value, json};

use super::client::{Client, like_path, likes_path, list, now, path, rfc3339, text, time};
use super::model::{Like, Likes, Model, Scope, Time};
use super::operations::LEVELS;
use super::world::{DAY, World};

/// A name, and a function that reads about the post, the kind or the user of a random like.
type Read = (&'static str, fn(&mut World, &Client, &Like));

pub(super) const READS: &[Read] = &[
    ("the state", is_liked),
    ("the users", users),
    ("the newest users", newest_users),
    ("the reactions", reactions),
    ("the user's likes", likes_of_user),
    ("a feed", feed),
    ("the top posts", top),
    ("the history", history),
    ("the history of all posts", history_of_all),
    ("the change feed", super::consumer::catch_up),
    ("the set", redis_set),
    ("the sorted set", redis_sorted_set),
];

/// Compares all likes and their times.
pub(super) fn assert_likes(client: &Client, model: &Model) {
    let found = client.export();
    let lacks = |likes: &Likes, (like, at): &(&Like, &Time)| likes.get(like) != Some(at);
    let extra: Vec<_> = found.iter().filter(|entry| lacks(&model.likes, entry)).collect();
    let missing: Vec<_> = model.likes.iter().filter(|entry| lacks(&found, entry)).collect();
    assert!(found == model.likes, "{} has {extra:?}, and lacks {missing:?}", client.name);
}

/// Also checks that all deleted posts and erased users refuse likes.
pub(super) fn assert_everything(client: &Client, model: &Model) {
    for owner in &model.closed {
        assert_closed(client, owner);
    }
    assert_likes(client, model);
}

pub(super) fn assert_closed(client: &Client, owner: &Scope) {
    let (like, problem) = match owner {
        Scope::Post(post) => (Like::new(post, "like", "probe"), "/problems/post-deleted"),
        Scope::User(user) => (Like::new("probe", "like", user), "/problems/user-erased"),
        _ => panic!("{owner:?} can't be closed"),
    };
    assert_eq!(client.put(&like_path(&like)).body["type"], problem, "{owner:?} is open");
}

fn is_liked(world: &mut World, client: &Client, like: &Like) {
    let found = client.visitor(&like.user).get(&(like_path(like) + &world.level(LEVELS)));
    assert_eq!(found["liked"], world.model.has(like));
    assert_eq!(found.get("at").map(time), world.model.likes.get(like).copied());
}

/// The users of a post and kind, sorted by id.
fn users_of(model: &Model, like: &Like) -> Vec<String> {
    model.within(&like.of_kind()).into_keys().map(|like| like.user).collect()
}

fn users(world: &mut World, client: &Client, like: &Like) {
    let level = world.level(&["linearizable"]);
    let expected = users_of(&world.model, like);
    assert_eq!(client.pages(&(likes_path(&like.of_kind()) + &level), "users"), expected);
    let post = client.get(&path(&like.of_post(), &format!("?kind={}{level}", like.kind)));
    assert_eq!(post["likes"], expected.len());
}

fn newest_users(world: &mut World, client: &Client, like: &Like) {
    let items = client.pages(&(likes_path(&like.of_kind()) + "&order=newest"), "likes");
    let like_of = |item: &Value| Like::new(&like.post, &like.kind, text(&item["user"]));
    assert_newest_first(&items, like_of, &world.model.within(&like.of_kind()));
}

fn likes_of_user(world: &mut World, client: &Client, like: &Like) {
    let user = like.of_user();
    let mut expected = world.model.within(&user);
    expected.retain(|other, _| other.kind == like.kind);
    let items = client.pages(&path(&user, &format!("/likes?kind={}", like.kind)), "likes");
    let like_of = |item: &Value| Like::new(text(&item["post"]), &like.kind, &like.user);
    assert_newest_first(&items, like_of, &expected);
    let found = client.get(&path(&user, &format!("?kind={}", like.kind)));
    assert_eq!(found["likes"], expected.len());
    assert_eq!(found["erased"] == true, world.model.closed.contains(&user), "{found}");
}

fn assert_newest_first(items: &[Value], like_of: impl Fn(&Value) -> Like, expected: &Likes) {
    let mut found: Vec<_> = items.iter().map(|item| (like_of(item), time(&item["at"]))).collect();
    assert!(found.is_sorted_by_key(|(_, at)| Reverse(*at)), "{found:?}");
    found.sort();
    assert_eq!(found, Vec::from_iter(expected.clone()));
}

fn reactions(world: &mut World, client: &Client, like: &Like) {
    let mut expected = BTreeMap::new();
    for like in world.model.within(&like.of_post()).into_keys() {
        *expected.entry(like.kind).or_insert(0) += 1;
    }
    assert_eq!(client.get(&path(&like.of_post(), "/reactions"))["kinds"], json!(expected));
}

fn feed(world: &mut World, client: &Client, like: &Like) {
    let friends = &world.users()[2..];
    let level = world.level(&["linearizable"]);
    let mut query = json!({ "posts": world.posts(), "user": like.user, "kind": like.kind });
    if level.is_empty() {
        query["among"] = json!(friends);
    }
    let feed = client.send("POST", &format!("/v1/query?{level}"), &query.to_string()).ok();
    for (index, post) in world.posts().into_iter().enumerate() {
        let found = &feed["posts"][index];
        let like = Like { post, ..like.clone() };
        let mut users = users_of(&world.model, &like);
        assert_eq!(found["likes"], users.len());
        assert_eq!(found["liked"], world.model.has(&like));
        if level.is_empty() {
            users.retain(|user| friends.contains(user));
            assert_eq!(sorted(&found["among"]["users"]), users);
        }
    }
}

fn top(world: &mut World, client: &Client, like: &Like) {
    let prefix = world.pick(&["", "photo/"]);
    let mut counts = BTreeMap::new();
    for other in world.model.likes.keys() {
        if other.kind == like.kind && other.post.starts_with(prefix) {
            *counts.entry(other.post.as_str()).or_insert(0) += 1;
        }
    }
    let filter = if prefix.is_empty() { String::new() } else { format!("&prefix={prefix}") };
    let top = client.get(&format!("/v1/top?kind={}&limit=4{filter}", like.kind));
    assert_eq!(list(&top["posts"]).len(), counts.len().min(4), "{top}");
    for found in list(&top["posts"]) {
        assert_eq!(found["likes"], json!(counts.values().max()), "{top}");
        assert_eq!(found["likes"], json!(counts.remove(text(&found["post"]))), "{top}");
    }
}

fn history(world: &mut World, client: &Client, like: &Like) {
    let since = world.past();
    let asked = now();
    let query = format!("kind={}&since={}", like.kind, rfc3339(since));
    let history = client.get(&path(&like.of_post(), &format!("/history?{query}&step=1d")));
    let top = client.get(&format!("/v1/top?{query}&limit=1000"));
    let likes = world.model.within(&like.of_kind());
    // A like from a clock that is ahead counts only on the node with that clock.
    let assert_count = |found: &Value, window: Range<Time>| {
        let times = likes.values().filter(|at| window.contains(at));
        let possible = times.clone().filter(|&&at| at < asked).count()..=times.count();
        let count = found["likes"].as_u64().unwrap_or(0) as usize;
        assert!(possible.contains(&count), "{found} in {window:?}, not {possible:?}");
    };
    for (index, day) in (since / DAY..=asked / DAY).enumerate() {
        assert_eq!(time(&history["steps"][index]["at"]), day * DAY);
        assert_count(&history["steps"][index], day * DAY..(day + 1) * DAY);
    }
    let found = list(&top["posts"]).iter().find(|found| found["post"] == like.post);
    assert_count(found.unwrap_or(&Value::Null), since..Time::MAX);
}

fn history_of_all(world: &mut World, client: &Client, like: &Like) {
    let (since, asked) = (world.past(), now());
    let history = client.get(&format!("/v1/history?kind={}&since={}", like.kind, rfc3339(since)));
    for (index, day) in (since / DAY..=asked / DAY).enumerate() {
        let likes = world.model.likes.iter();
        let likes = likes.filter(|&(other, at)| other.kind == like.kind && at / DAY == day);
        // A like from a clock that is ahead counts only on the node with that clock.
        let possible = likes.clone().filter(|&(_, &at)| at < asked).count()..=likes.count();
        let count = history["steps"][index]["likes"].as_u64().unwrap() as usize;
        assert!(possible.contains(&count), "{count} on day {day}, not {possible:?}");
    }
}

fn redis_set(world: &mut World, client: &Client, like: &Like) {
    let like = Like::new(&like.post, "like", &like.user);
    let ask = |command: &[&str]| client.redis(command).body;
    let mut users = users_of(&world.model, &like);
    assert_eq!(ask(&["SCARD", &like.post]), users.len());
    assert_eq!(ask(&["SISMEMBER", &like.post, &like.user]), u8::from(world.model.has(&like)));
    assert_eq!(sorted(&ask(&["SMEMBERS", &like.post])), users);
    assert_eq!(sorted(&ask(&["SRANDMEMBER", &like.post, "1000"])), users);
    let other = world.like().post;
    users.retain(|user| world.model.has(&Like::new(&other, "like", user)));
    assert_eq!(sorted(&ask(&["SINTER", &like.post, &other])), users);
    let likes = world.model.likes.keys().filter(|like| like.kind == "like");
    assert_eq!(ask(&["DBSIZE"]), likes.map(|like| &like.post).collect::<BTreeSet<_>>().len());
}

fn redis_sorted_set(world: &mut World, client: &Client, like: &Like) {
    let likes = world.model.within(&Like::new(&like.post, "like", &like.user).of_kind());
    let by_time: BTreeSet<_> = likes.into_iter().map(|(like, at)| (at, like.user)).collect();
    let expected: Value =
        by_time.into_iter().flat_map(|(at, user)| [user, at.to_string()]).collect();
    assert_eq!(client.redis(&["ZRANGE", &like.post, "0", "-1", "WITHSCORES"]).body, expected);
}

fn sorted(strings: &Value) -> Vec<&str> {
    let mut strings: Vec<&str> = list(strings).iter().map(text).collect();
    strings.sort_unstable();
    strings
}
