//! A simulated cluster for a web page. The nodes are simulated, but each runs the protocol of a real node.
//!
//! The page calls the exported functions below. All arguments are numbers: nodes are numbered from 0, and user 7 is
//! `user-7`. The page reads the state of the cluster as JSON from the memory of this library, where [`text`] and
//! [`text_length`] say. `lab/page` has the scripts of the page, and `make lab` puts everything into one file.
#![expect(
    unsafe_code,
    reason = "the names of exported functions must be unique, and no other code exports any"
)]

use std::cell::RefCell;
use std::time::Duration;

use likewise_state::length::Action;

use crate::cluster::Cluster;

pub mod cluster;
pub mod view;

thread_local! {
    static CLUSTER: RefCell<Option<Cluster>> = const { RefCell::new(None) };
    static TEXT: RefCell<String> = const { RefCell::new(String::new()) };
}

fn with<T>(change: impl FnOnce(&mut Cluster) -> T) -> T {
    CLUSTER
        .with_borrow_mut(|cluster| change(cluster.as_mut().expect("the page calls `start` first")))
}

/// Starts a new cluster. The same seed and the same calls give the same run.
#[unsafe(no_mangle)]
pub extern "C" fn start(nodes: usize, seed: u32) {
    CLUSTER.set(Some(Cluster::new(nodes, u64::from(seed))));
}

/// A user likes the post on a node.
#[unsafe(no_mangle)]
pub extern "C" fn like(node: usize, user: u32) {
    with(|cluster| cluster.write(node, user, Action::Like));
}

/// A user unlikes the post on a node.
#[unsafe(no_mangle)]
pub extern "C" fn unlike(node: usize, user: u32) {
    with(|cluster| cluster.write(node, user, Action::Unlike));
}

/// Cuts the link between two nodes.
#[unsafe(no_mangle)]
pub extern "C" fn cut(a: usize, b: usize) {
    with(|cluster| cluster.cut(a, b));
}

/// Heals the link between two nodes.
#[unsafe(no_mangle)]
pub extern "C" fn heal(a: usize, b: usize) {
    with(|cluster| cluster.heal(a, b));
}

/// Kills a node. What is not on its disk yet is lost.
#[unsafe(no_mangle)]
pub extern "C" fn kill(node: usize) {
    with(|cluster| cluster.kill(node));
}

/// Starts a node again, with what is on its disk.
#[unsafe(no_mangle)]
pub extern "C" fn restart(node: usize) {
    with(|cluster| cluster.restart(node));
}

/// Lets this many simulated milliseconds pass.
#[unsafe(no_mangle)]
pub extern "C" fn advance(milliseconds: f64) {
    with(|cluster| cluster.advance(Duration::from_secs_f64(milliseconds.max(0.0) / 1_000.0)));
}

/// Writes the state of the cluster as JSON, and returns where it begins. `opened` is the number of the node whose details
/// the page shows, or a greater one than there is.
#[unsafe(no_mangle)]
pub extern "C" fn text(opened: usize) -> usize {
    let view = with(|cluster| cluster.view(opened));
    let json = serde_json::to_string(&view).expect("a view has only strings as keys");
    TEXT.set(json);
    TEXT.with_borrow(|text| text.as_ptr().addr())
}

/// The length of that JSON in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn text_length() -> usize {
    TEXT.with_borrow(String::len)
}
