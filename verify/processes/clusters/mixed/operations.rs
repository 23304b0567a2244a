//! The table of operations, and the writes among them.
//!
//! An operation starts with nodes that are in sync. It checks its own responses, and tells the model what it has done.

use std::io::{BufRead, BufReader};

use likewise_harness::wait::{TIMEOUT, wait_until};
use serde_json::{Value, json};

use super::client::{bulk_line, like_path, likes_path, path, time};
use super::model::{Like, Scope};
use super::world::World;
use super::{faults, files};
use Needs::{AllRunning, Peers};

/// A name, how often the operation runs in a round, what it needs, and the function.
pub(super) type Operation = (&'static str, usize, &'static [Needs], fn(&mut World));

pub(super) const OPERATIONS: &[Operation] = &[
    ("like or unlike", 50, &[], like_or_unlike),
    ("like with seen=0", 10, &[], first_like),
    ("late duplicate", 20, &[], late_duplicate),
    ("bulk write", 25, &[], bulk),
    ("SADD, ZADD or SREM", 25, &[], redis_write),
    ("DEL", 4, &[], redis_clear),
    ("clear", 12, &[], clear),
    ("delete or erase", 12, &[], close),
    ("reopen", 25, &[], reopen),
    ("forbidden requests of a visitor", 3, &[], forbidden),
    ("stream", 4, &[], stream),
    ("import", 6, &[], files::import),
    ("import anew", 3, &[], files::import_anew),
    ("restore anew", 4, &[], files::restore_anew),
    ("back up", 4, &[], files::back_up),
    ("restore an old backup", 4, &[], files::restore),
    ("restore into a new node", 1, &[], files::restore_elsewhere),
    ("export into a new node", 1, &[], files::export_elsewhere),
    ("restart", 2, &[AllRunning], faults::restart),
    ("lose a disk", 1, &[Peers, AllRunning], faults::lose_disk),
    ("partition", 8, &[Peers, AllRunning], faults::partition),
    ("partition and crash", 1, &[Peers, AllRunning], faults::partition_and_crash),
];

#[derive(Clone, Copy, Debug)]
pub(super) enum Needs {
    Peers,
    /// The operation is left out while a node is stopped for its update.
    AllRunning,
}

pub(super) const LEVELS: &[&str] = &["quorum", "linearizable"];

/// A like or an unlike over HTTP.
#[derive(Clone, Debug)]
pub(super) struct Click {
    like: Like,
    liked: bool,
    seen: Option<u64>,
}

fn like_or_unlike(world: &mut World) {
    let like = world.like();
    let seen = if world.one_in(2) { Some(version(world, &like)) } else { None };
    let liked = !world.one_in(3);
    send_click(world, Click { like, liked, seen }, false);
}

fn first_like(world: &mut World) {
    let like = world.like();
    let is_late = !world.model.is_untouched(&like);
    send_click(world, Click { like, liked: true, seen: Some(0) }, is_late);
}

fn late_duplicate(world: &mut World) {
    if !world.clicks.is_empty() {
        let click = world.pick(&world.clicks.clone());
        send_click(world, click, true);
    }
}

fn version(world: &mut World, like: &Like) -> u64 {
    world.client().get(&like_path(like))["version"].as_u64().unwrap()
}

/// A click that `is_late` changes nothing, and its response has the present state.
fn send_click(world: &mut World, click: Click, is_late: bool) {
    let like = &click.like;
    let level = world.level(LEVELS);
    let seen = click.seen.map(|seen| format!("&seen={seen}")).unwrap_or_default();
    let method = if click.liked { "PUT" } else { "DELETE" };
    let version_before = version(world, like);
    let path = like_path(like) + &level;
    let reply = world.client_for(&like.user).send(method, &format!("{path}{seen}"), "");
    if click.liked && !world.model.accepts(like) {
        assert_eq!(reply.status, 410);
        return;
    }
    let before = world.model.has(like);
    let after = if is_late { before } else { click.liked };
    assert_eq!(reply.body["liked"], after);
    if !level.is_empty() {
        assert_eq!(world.client().get(&path)["liked"], after, "a read at the same level");
    }
    set_liked(world, like, after);
    if level.is_empty() {
        reply.assert_effect("/changed", before != after);
        assert_eq!(reply.body["likes"], world.model.within(&like.of_kind()).len());
        let least = version_before + u64::from(before != after);
        assert!(reply.body["version"].as_u64() >= Some(least), "versions only grow");
    }
    if click.seen.is_some() {
        world.clicks.push(click);
    }
}

/// Tells the model of an unlike, or of a like without a time. A repeated like keeps its time.
fn set_liked(world: &mut World, like: &Like, liked: bool) {
    if !liked {
        world.model.unlike(like);
    } else if !world.model.has(like) {
        world.nodes.wait_until_in_sync();
        let found = world.client().get(&like_path(like));
        assert_eq!(found["liked"], true, "an acknowledged like is missing");
        world.give_now(like, time(&found["at"]));
    }
}

/// Lines take effect in their order. A time also corrects that of an existing like.
fn bulk(world: &mut World) {
    let mut lines = Vec::new();
    let mut rejected = 0;
    for _ in 0..=world.random.below(16) {
        let like = world.like();
        let at = if world.one_in(5) { None } else { Some(world.past()) };
        lines.push(bulk_line(&like, at));
        match at {
            None => world.model.unlike(&like),
            Some(at) if world.model.accepts(&like) => world.model.give(&like, at),
            Some(_) => rejected += 1,
        }
    }
    let reply = world.client().send("POST", "/v1/likes", &json!(lines).to_string());
    assert_eq!(reply.body["rejected"], rejected);
    assert_eq!(reply.body["accepted"], lines.len() - rejected);
}

fn redis_write(world: &mut World) {
    let like = Like { kind: "like".to_owned(), ..world.like() };
    let at = world.past();
    let command = world.pick(&["SADD", "ZADD", "SREM"]);
    // Only a back end can date a like.
    let client = if command == "ZADD" { world.client() } else { world.client_for(&like.user) };
    let reply = match command {
        "ZADD" => client.redis(&[command, &like.post, &at.to_string(), &like.user]),
        _ => client.redis(&[command, &like.post, &like.user]),
    };
    let liked = command != "SREM";
    if liked && !world.model.accepts(&like) {
        assert!(reply.body["error"].is_string());
        return;
    }
    reply.assert_effect("", u8::from(world.model.has(&like) != liked));
    match command {
        "ZADD" => world.model.give(&like, at),
        _ => set_liked(world, &like, liked),
    }
}

fn redis_clear(world: &mut World) {
    let like = Like { kind: "like".to_owned(), ..world.like() };
    let exists = !world.model.within(&like.of_kind()).is_empty();
    world.client().redis(&["DEL", &like.post]).assert_effect("", u8::from(exists));
    world.model.clear(&like.of_kind());
}

fn clear(world: &mut World) {
    let like = world.like();
    let (scope, client) = match world.one_in(2) {
        true => (like.of_kind(), world.client()),
        false => (like.of_user(), world.client_for(&like.user)),
    };
    let reply = client.delete(&(likes_path(&scope) + &world.level(LEVELS)));
    reply.assert_effect("/removed", world.model.within(&scope).len());
    world.model.clear(&scope);
}

fn close(world: &mut World) {
    let owner = world.owner();
    let reply = world.client().delete(&(path(&owner, "?") + &world.level(LEVELS)));
    reply.assert_effect("/changed", world.model.close(&owner));
}

fn reopen(world: &mut World) {
    // Most draws would hit an open post or user, for which nothing changes.
    let drawn: Vec<Scope> = (0..8).map(|_| world.owner()).collect();
    let owner = drawn.iter().find(|owner| world.model.closed.contains(owner)).unwrap_or(&drawn[0]);
    let reply = world.client().put(&(path(owner, "?") + &world.level(LEVELS)));
    reply.assert_effect("/changed", world.model.reopen(owner));
}

fn forbidden(world: &mut World) {
    let like = world.like();
    let own = world.client().visitor(&like.user);
    let other = world.client().visitor("other");
    for reply in [
        own.delete(&path(&like.of_post(), "")),
        own.delete(&likes_path(&like.of_kind())),
        own.put(&path(&like.of_user(), "")),
        other.put(&like_path(&like)),
        other.delete(&likes_path(&like.of_user())),
    ] {
        assert_eq!(reply.status, 403);
    }
    assert!(own.redis(&["DEL", &like.post]).body["error"].is_string());
}

/// A stream starts with the count, reports a click at any node, and has the new count after a clear.
fn stream(world: &mut World) {
    let like = world.like();
    let client = world.client();
    let path = path(&like.of_post(), &format!("/events?kind={}", like.kind));
    let response = wait_until(&path, TIMEOUT, || client.open("GET", &path, ""));
    let lines = BufReader::new(response.into_body().into_reader()).lines();
    let mut events = lines
        .map(|line| line.expect("an event is missing"))
        .filter_map(|line| serde_json::from_str::<Value>(line.strip_prefix("data:")?).ok())
        .inspect(|event| eprintln!("  {}: event {event}", client.name));
    let count = |world: &World| world.model.within(&like.of_kind()).len();
    assert_eq!(events.find(|event| event["likes"].is_u64()).unwrap()["likes"], count(world));
    if !world.model.accepts(&like) {
        return;
    }
    let liked = !world.model.has(&like);
    send_click(world, Click { like: like.clone(), liked, seen: None }, false);
    let is_gap = |event: &Value| event["reason"].is_string();
    assert!(
        events.any(|event| event["user"] == like.user && event["liked"] == liked || is_gap(&event))
    );
    assert!(events.any(|event| event["likes"] == count(world)));
    if liked {
        let scope = world.pick(&[like.of_kind(), like.of_user()]);
        world.client().delete(&likes_path(&scope)).ok();
        world.model.clear(&scope);
        assert!(events.any(|event| event["likes"] == count(world)));
    }
}
