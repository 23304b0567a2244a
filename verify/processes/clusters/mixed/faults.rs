//! Operations that break something: restarts under load, lost disks and partitions.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

use likewise_harness::node::Node;

use super::client::{Client, bulk_line, like_path, likes_path, now, path, time};
use super::model::{Like, Model, Scope};
use super::nodes::{Nodes, Shape};
use super::reads::assert_closed;
use super::world::{DAY, World};

/// The number of writes during a partition.
const CONCURRENT_WRITES: usize = 24;

/// The pause of a writer after each post, and the most posts of a writer during a restart.
const PAUSE: Duration = Duration::from_millis(20);
const POSTS_MAX: usize = 70;

pub(super) fn restart(world: &mut World) {
    let number = world.random.below(world.nodes.all.len());
    let is_crash = world.one_in(2);
    eprintln!("  node {number} {}", if is_crash { "crashes" } else { "stops" });
    under_load(world, number, |node| {
        if is_crash {
            node.kill();
        } else {
            assert!(node.stop().success());
        }
        node.restart();
    });
}

pub(super) fn lose_disk(world: &mut World) {
    let number = world.random.below(world.nodes.all.len());
    eprintln!("  node {number} starts without its data");
    let node = &mut world.nodes.all[number];
    world.readers.avoid(&node.setup.name);
    node.wipe();
    node.restart();
    world.nodes.wait_until_formed();
}

/// Stops or starts a node. Until the cluster has formed again, a client of each other node likes and deletes.
pub(super) fn under_load(world: &mut World, number: usize, change: impl FnOnce(&mut Node) + Send) {
    let name = &world.nodes.all[number].setup.name;
    world.readers.avoid(name);
    let mut others = world.nodes.clients.clone();
    others.retain(|client| client.name != *name);
    while_writing(world, &others, |nodes| {
        change(&mut nodes.all[number]);
        nodes.wait_until_linked();
    });
}

/// Changes the cluster while each of these clients likes and deletes.
pub(super) fn while_writing(
    world: &mut World,
    clients: &[Client],
    change: impl FnOnce(&mut Nodes) + Send,
) {
    let World { nodes, model, step, .. } = world;
    // With shards, a reopening may be forwarded to a node that has not received the deletion.
    let reopens = !nodes.shape.has_shards();
    let model = Mutex::new(model);
    std::thread::scope(|scope| {
        let operator = scope.spawn(|| change(nodes));
        let write = |client: &Client| {
            for number in (0..POSTS_MAX).take_while(|_| !operator.is_finished()) {
                let id = format!("{}.{step}.{number}.load", client.name);
                let like = Like::new(&format!("p{id}"), "like", &format!("u{id}"));
                like_and_remove(client, &model, &like, number % if reopens { 7 } else { 5 });
                std::thread::sleep(PAUSE);
            }
        };
        std::thread::scope(|writers| {
            for client in clients {
                writers.spawn(|| write(client));
            }
        });
    });
}

/// Gives a like whose post and user no other client knows. Then `case` decides what becomes of it.
fn like_and_remove(client: &Client, model: &Mutex<&mut Model>, like: &Like, case: usize) {
    let give = |at| {
        let reply = client.send("POST", "/v1/likes", &bulk_line(like, Some(at)).to_string());
        assert_eq!(reply.ok()["accepted"], 1);
        model.lock().unwrap().give(like, at);
    };
    give(now() - 30 * DAY);
    if let 1 | 2 = case {
        let scope = &[like.of_kind(), like.of_user()][case % 2];
        client.delete(&likes_path(scope)).ok();
        model.lock().unwrap().clear(scope);
    }
    let owner = &[like.of_post(), like.of_user()][case % 2];
    if case >= 3 {
        client.delete(&path(owner, "")).ok();
        model.lock().unwrap().close(owner);
    }
    if case >= 5 {
        client.put(&path(owner, "")).ok();
        model.lock().unwrap().reopen(owner);
        give(now() - 20 * DAY);
    }
}

pub(super) fn partition(world: &mut World) {
    write_apart(world, |_| {});
}

/// The crash loses what the node has not sent, so repair must deliver it.
pub(super) fn partition_and_crash(world: &mut World) {
    write_apart(world, |world| {
        let number = world.random.below(world.nodes.all.len());
        eprintln!("  node {number} crashes");
        let node = &mut world.nodes.all[number];
        world.readers.avoid(&node.setup.name);
        node.kill();
        node.restart();
    });
}

/// Writes to nodes that don't hear each other. Deletions win, removed likes stay removed, and other likes stay. Only a
/// like that races with an unlike or a clear may end either way.
fn write_apart(world: &mut World, before_healing: fn(&mut World)) {
    let pairs = match world.nodes.shape {
        // Links between shards stay, so that each write has a known outcome.
        Shape::ShardsWithOneCopy => vec![[0, 1], [2, 3]],
        // A voter without any link refuses writes, so only one link of a shard is cut.
        Shape::Shards => {
            vec![world.pick(&[[0, 1], [1, 2], [2, 0]]), world.pick(&[[3, 4], [4, 5], [5, 3]])]
        }
        Shape::Voters => vec![world.pick(&[[0, 1], [1, 2], [2, 0]])],
        Shape::Single | Shape::OneCopy => {
            let mut pairs = vec![[0, 1], [1, 2], [2, 0]];
            pairs.rotate_left(world.random.below(3));
            pairs.split_off(world.random.below(3))
        }
    };
    world.nodes.cut(&pairs);
    let before = world.model.clone();
    let contested = [world.like(), world.like()];
    let mut given = BTreeSet::new();
    for _ in 0..CONCURRENT_WRITES {
        let mut like = world.pick(&contested);
        like.user = world.pick(&contested).user;
        let other = world.like();
        given.extend(write_concurrently(world, &like, other, &before.closed));
        // With a single cut link, a like can reach a node before the clear that it follows.
        for like in world.client().export().keys() {
            assert!(before.has(like) || given.contains(like), "{like:?} is back");
        }
    }
    before_healing(world);
    world.nodes.heal();
    let client = world.client();
    for owner in world.model.closed.difference(&before.closed) {
        assert_closed(&client, owner);
    }
    for like in given {
        let found = client.get(&like_path(&like));
        match found.get("at").map(time) {
            Some(_) if !world.model.accepts(&like) => panic!("{like:?} has survived a deletion"),
            Some(at) if before.likes.get(&like) == Some(&at) => world.model.give(&like, at),
            Some(at) => world.give_now(&like, at),
            None => {
                assert!(world.model.was_removed(&like, before.now()), "{like:?} is lost");
                world.model.unlike(&like);
            }
        }
    }
}

/// Sends a write to any node. Returns the like, if the node may have stored one.
fn write_concurrently(
    world: &mut World,
    contested: &Like,
    other: Like,
    closed_before: &BTreeSet<Scope>,
) -> Option<Like> {
    let client = world.client();
    let like = world.pick(&[contested.clone(), contested.clone(), other]);
    match world.random.below(12) {
        // The order of a deletion and a reopening on different nodes is open, so each owner gets only one of them.
        0 => {
            let owner = world.pick(&[contested.of_post(), contested.of_user()]);
            if closed_before.contains(&owner) {
                client.put(&path(&owner, "")).ok();
                world.model.reopen(&owner);
            } else {
                client.delete(&path(&owner, "")).ok();
                world.model.close(&owner);
            }
        }
        1..=3 => {
            let scope = world.pick(&[contested.of_kind(), contested.of_user()]);
            client.delete(&likes_path(&scope)).ok();
            world.model.clear(&scope);
        }
        4 => {
            client.delete(&like_path(&like)).ok();
            world.model.unlike(&like);
        }
        _ => {
            let reply = client.put(&like_path(&like));
            if reply.status != 410 {
                world.model.give(&like, time(&reply.ok()["at"]));
                return Some(like);
            }
            if !closed_before.iter().any(|owner| owner.covers(&like)) {
                assert!(!world.model.accepts(&like), "{like:?} was refused");
                // The node may have learned of the deletion only from the nodes that it asked for a copy.
                // Until then, reads could show the like.
                world.model.give(&like, now());
                return Some(like);
            }
        }
    }
    None
}
