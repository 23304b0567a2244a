//! The mixed test: all features in random order on real nodes, against a plain model.
//!
//! A step draws one of the [operations](operations::OPERATIONS), which sends requests and tells the model. When the nodes
//! are in sync again, one of the [reads](reads::READS) must agree with the model. Other clients read all the time.
//!
//! To add a feature, add a function and a row to one of these two tables.
//! `LIKEWISE_MIXED_SEED` and `LIKEWISE_MIXED_ROUNDS` choose another or a longer run.

#![allow(clippy::print_stderr, reason = "the output of a failed test lists its steps")]

mod model;
mod world;
mod operations;
mod reads;
mod files;
mod faults;
mod readers;
mod nodes;
mod client;
mod consumer;
mod deletions;
#[cfg(feature = "update")]
mod update;
#[cfg(feature = "update")]
mod update_with_two_copies;
#[cfg(feature = "update")]
mod update_with_voters;

use likewise_harness::binary;

use nodes::{Nodes, Shape};
use world::{World, variable};

fn run(shape: Shape) {
    let mut world = World::new(Nodes::start(shape, &binary::path()));
    for _ in 0..variable("LIKEWISE_MIXED_ROUNDS") {
        world.round();
    }
    world.finish();
}

#[test]
fn one_node_follows_the_model() {
    run(Shape::Single);
}

#[test]
fn three_nodes_with_one_copy_follow_the_model() {
    run(Shape::OneCopy);
}

#[test]
fn three_voters_follow_the_model() {
    run(Shape::Voters);
}

#[test]
fn two_shards_of_three_voters_follow_the_model() {
    run(Shape::Shards);
}

#[test]
fn two_shards_with_one_copy_follow_the_model() {
    run(Shape::ShardsWithOneCopy);
}
