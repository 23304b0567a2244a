//! Updates from the real binary of the previous release, which `LIKEWISE_PREVIOUS_BINARY` names.

use std::path::PathBuf;

use likewise_harness::binary;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::client::{like_path, likes_path, path};
use super::faults::under_load;
use super::model::{Like, Model};
use super::nodes::{Nodes, Shape, linked_peers};
use super::reads::{assert_closed, assert_everything, assert_likes};
use super::world::World;

/// The number of steps while a node is down, and again after its start.
const STEPS: usize = 60;

fn previous() -> PathBuf {
    let path = std::env::var_os("LIKEWISE_PREVIOUS_BINARY");
    path.expect("set LIKEWISE_PREVIOUS_BINARY, or use `.ci/run update`").into()
}

fn stop(node: &mut Node) {
    assert!(node.stop().success());
}

fn start_updated(node: &mut Node) {
    node.setup.binary = binary::path();
    node.restart();
}

/// Nodes of the previous release that have been through a round.
fn used(shape: Shape) -> World {
    let mut world = World::new(Nodes::start(shape, &previous()));
    world.has_older = true;
    world.round();
    world
}

fn roll(shape: Shape) {
    let mut world = used(shape);
    let count = world.nodes.all.len();
    for number in 0..count {
        world.run("stop a node", |world| under_load(world, number, stop));
        world.part_of_round(STEPS);
        world.run("update the node", |world| under_load(world, number, start_updated));
        world.part_of_round(STEPS);
    }
    world.has_older = false;
    world.round();
    world.finish();
    world.backups.iter().for_each(|backup| backup.assert_complete());
}

#[test]
fn three_nodes_are_updated_under_load() {
    roll(Shape::Plain);
}

#[test]
fn three_voters_are_updated_under_load() {
    roll(Shape::Voters);
}

#[test]
fn two_shards_are_updated_under_load() {
    roll(Shape::Shards);
}

/// All nodes crash at once, so no peer can make up for an entry that a folder loses.
#[test]
fn the_folders_of_crashed_nodes_open_whole() {
    for shape in [Shape::Single, Shape::Voters, Shape::Shards] {
        let mut world = used(shape);
        world.readers.stop(&world.model);
        world.nodes.all.iter_mut().for_each(Node::kill);
        world.nodes.all.iter_mut().for_each(start_updated);
        world.nodes.wait_until_formed();
        world.nodes.clients.iter().for_each(|client| assert_everything(client, &world.model));
        world.part_of_round(STEPS);
        world.finish();
    }
}

fn update(nodes: &mut Nodes, number: usize) {
    stop(&mut nodes.all[number]);
    start_updated(&mut nodes.all[number]);
    nodes.wait_until_formed();
}

#[test]
fn an_older_member_that_is_down_during_deletions_can_return() {
    for leave in [stop, Node::kill] {
        let mut nodes = Nodes::start(Shape::Plain, &previous());
        update(&mut nodes, 0);
        update(&mut nodes, 1);
        leave(&mut nodes.all[2]);
        nodes.wait_until_formed();
        let client = &nodes.clients[0];
        client.delete("/v1/users/ann").ok();
        client.delete("/v1/posts/p").ok();
        client.put("/v1/posts/p").ok();
        client.put("/v1/posts/p/likes/bob").ok();
        nodes.all[2].restart();
        nodes.wait_until_formed();
        assert_eq!(nodes.clients[2].put("/v1/posts/p/likes/ann").status, 410);
        assert_eq!(nodes.clients[2].put("/v1/posts/p/likes/carl").ok()["likes"], 2);
    }
}

#[test]
fn the_update_removes_the_likes_that_have_survived_old_deletions() {
    let mut nodes = Nodes::start(Shape::Plain, &previous());
    let likes = [Like::new("deleted", "like", "bob"), Like::new("p", "like", "ann@x.example")];
    let owners = [likes[0].of_post(), likes[1].of_user()];
    nodes.cut(&[[0, 1], [0, 2]]);
    for (like, owner) in likes.iter().zip(&owners) {
        nodes.clients[0].delete(&path(owner, "")).ok();
        nodes.clients[1].delete(&likes_path(&like.of_kind())).ok();
        nodes.clients[1].put(&like_path(like)).ok();
    }
    nodes.heal();
    assert_eq!(nodes.clients[0].export().len(), 2, "the previous release keeps both likes");
    let backup = nodes.file("backup");
    nodes.clients[0].run(&["backup", &backup]);
    (0..3).for_each(|number| update(&mut nodes, number));
    let restored = Nodes::start(Shape::Single, &binary::path());
    restored.clients[0].run(&["restore", &backup]);
    for client in nodes.clients.iter().chain(&restored.clients) {
        wait_until("the likes are removed", TIMEOUT, || {
            let left = client.export();
            check(left.is_empty(), || format!("{left:?}"))
        });
        owners.iter().for_each(|owner| assert_closed(client, owner));
    }
    nodes.assert_forgotten(&likes[1].user);
    nodes.clients[0].put(&path(&owners[0], "")).ok();
    assert_likes(&nodes.clients[0], &Model::default());
}

#[test]
fn an_older_node_is_refused_after_a_new_deletion() {
    let nodes = Nodes::start(Shape::Plain, &binary::path());
    nodes.clients[0].delete("/v1/posts/p").ok();
    nodes.wait_until_in_sync();
    let _older = Setup { binary: previous(), ..nodes.setup("a4") }.start();
    for (node, client) in nodes.all.iter().zip(&nodes.clients) {
        wait_until("the node refuses the older one", TIMEOUT, || {
            node.find_log(|line| line.contains("older release")).ok_or_else(|| "no log".to_owned())
        });
        wait_until("the link is closed", TIMEOUT, || {
            let view = client.get("/v1/cluster");
            check(linked_peers(&view).count() == 2, || view.to_string())
        });
    }
    nodes.clients[0].put("/v1/posts/p").assert_effect("/changed", true);
    assert_eq!(nodes.clients[0].put("/v1/posts/p/likes/ann").ok()["likes"], 1);
}
