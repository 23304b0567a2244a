//! Operations with files: imports, exports, backups and restores.

use std::path::PathBuf;

use likewise_harness::binary;

use super::client::{likes_path, path};
use super::model::{Like, Likes, Model, Moment};
use super::nodes::{Nodes, Shape};
use super::reads::{assert_everything, assert_likes};
use super::world::World;

#[derive(Clone, Debug)]
pub(super) struct Backup {
    file: String,
    /// The binary of the node that made the backup.
    binary: PathBuf,
    model: Model,
}

impl Backup {
    /// Checks that an empty node gets all likes and deletions from the backup.
    pub(super) fn assert_complete(&self) {
        let new = Nodes::start(Shape::Single, &binary::path());
        new.clients[0].run(&["restore", &self.file]);
        assert_everything(&new.clients[0], &self.model);
    }
}

/// Writes some likes into a CSV file. Likes that exist have their present times.
fn table(world: &mut World) -> (String, Likes) {
    let mut likes = Likes::new();
    for _ in 0..world.pick(&[1, 1, 8]) {
        let like = world.like();
        let at = world.past();
        let at = world.model.likes.get(&like).copied().unwrap_or(at);
        likes.insert(like, at);
    }
    let row = |(Like { post, kind, user }, at): (&Like, _)| format!("{post},{kind},{user},{at}\n");
    let rows: String = likes.iter().map(row).collect();
    eprintln!("  likes.csv: {rows:?}");
    let file = world.nodes.file("likes.csv");
    std::fs::write(&file, format!("post,kind,user,at\n{rows}")).unwrap();
    (file, likes)
}

/// An import never brings a removed like back. It fails if clears have made all of it useless.
pub(super) fn import(world: &mut World) {
    let (file, likes) = table(world);
    let status = world.client().command(&["import", &file]).status;
    let model = &mut world.model;
    let start = Moment::default();
    let is_cleared = |like| model.was_removed(like, start) && !model.was_given(like, start);
    if !likes.keys().all(|like| model.accepts(like)) {
        assert_eq!(status.code(), Some(1), "some lines are of deleted posts or users");
    } else if likes.keys().any(|like| model.is_untouched(like)) {
        assert!(status.success());
    } else if likes.keys().all(is_cleared) {
        assert_eq!(status.code(), Some(1), "the import has added nothing");
    }
    for (like, at) in likes {
        if model.is_untouched(&like) {
            model.give(&like, at);
        }
    }
}

/// After a clear, an import with `--anew` gives the likes with their times.
pub(super) fn import_anew(world: &mut World) {
    let (file, likes) = table(world);
    let client = world.client();
    for like in likes.keys() {
        client.delete(&likes_path(&like.of_kind())).ok();
        world.model.clear(&like.of_kind());
    }
    let status = client.command(&["import", &file, "--anew"]).status;
    assert_eq!(status.success(), likes.keys().all(|like| world.model.accepts(like)));
    likes.iter().for_each(|(like, at)| world.model.give(like, *at));
}

/// A backup undoes the deletion of a post, but not the clear of a user.
pub(super) fn restore_anew(world: &mut World) {
    let like = world.like();
    let mut likes = world.model.within(&like.of_post());
    if likes.is_empty() {
        return;
    }
    back_up(world);
    let client = world.client();
    client.delete(&likes_path(&like.of_user())).ok();
    client.delete(&path(&like.of_post(), "")).ok();
    client.run(&["restore", &world.backups.last().unwrap().file, "--anew", "--post", &like.post]);
    world.model.clear(&like.of_user());
    world.model.clear(&like.of_post());
    likes.retain(|other, _| other.user != like.user);
    likes.iter().for_each(|(like, at)| world.model.give(like, *at));
}

pub(super) fn back_up(world: &mut World) {
    let file = world.nodes.file(&format!("{}.backup", world.step));
    let client = world.client();
    client.run(&["backup", &file]);
    world.backups.push(Backup { file, binary: client.binary, model: world.model.clone() });
}

/// An old backup changes nothing: later unlikes, deletions and reopenings win.
pub(super) fn restore(world: &mut World) {
    let client = world.client();
    let backup = &world.backups[world.random.below(world.backups.len())];
    // A release need not read the backups of a later one.
    if client.binary == backup.binary || client.binary == binary::path() {
        client.run(&["restore", &backup.file]);
    }
}

pub(super) fn restore_elsewhere(world: &mut World) {
    back_up(world);
    world.backups.last().unwrap().assert_complete();
}

pub(super) fn export_elsewhere(world: &mut World) {
    let file = world.nodes.file(&format!("{}.export", world.step));
    world.client().run(&["export", &file]);
    let new = Nodes::start(Shape::Single, &binary::path());
    let status = new.clients[0].command(&["import", &file]).status;
    assert!(status.success() || world.model.likes.is_empty());
    assert_likes(&new.clients[0], &world.model);
}
