//! Shards are opened and closed while the cluster serves.

mod copies;
mod growth;
mod once;
#[cfg(target_os = "linux")]
mod memory;
mod operators;

use std::path::Path;

use likewise_harness::growing::{Growing, shard};
use likewise_harness::load::{Load, Outcomes};
use likewise_harness::node::{FAULTS, ONE_COPY};
use likewise_harness::stock::Stock;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

/// The likes of a cluster at the start of a test.
const STOCK: Stock = Stock { likes: 20_000 };

/// The number of acknowledged clicks between two steps.
const CLICKS: usize = 200;

/// Writes the stock, and waits until all nodes of each shard have their part.
fn fill(cluster: &Growing) {
    STOCK.write(&cluster.nodes[0].url);
    cluster.wait_until_equal();
}

/// Fills the cluster, and starts clients at all its nodes.
fn fill_and_toggle(cluster: &Growing) -> Load {
    fill(cluster);
    let users = Load::toggle(STOCK, cluster.running());
    users.wait_for_writes(CLICKS);
    users
}

/// Asserts that the first and the last node export every last click, and that only one shard holds each like.
fn assert_standing(cluster: &Growing, clicks: &Outcomes) {
    let entries = cluster.entries();
    for node in [cluster.running().next(), cluster.running().last()] {
        let export = STOCK.export(&node.unwrap().url);
        clicks.assert_standing(STOCK, &export);
        assert_eq!(export.iter().count() as u64, entries);
    }
}

/// Starts two nodes without shards and two of shard `b`, whose links can be cut. They have one copy, so that both shards take
/// writes while a move is held.
fn start_with_faults(folder: &Path) -> Growing {
    let mut cluster = Growing::new(folder);
    cluster.add("0", 2, &[FAULTS, ONE_COPY]);
    cluster.add("b", 2, &[FAULTS, ONE_COPY]);
    cluster
}

/// Opens shard `b` while `b-2` is cut off from shard `0`. So `b` gets its slots, and `0` goes on serving them.
fn hold_move(cluster: &mut Growing) {
    let [first, second, cut_off] = ["0-1", "0-2", "b-2"].map(|it| cluster.node(it).address.clone());
    cluster.node_mut("b-2").cut(&[&first, &second]);
    cluster.node_mut("0-1").cut(&[&cut_off]);
    cluster.node_mut("0-2").cut(&[&cut_off]);
    let output = shard(cluster.node("b-1"), &["open", "b"]);
    assert!(output.status.success(), "{output:?}");
    wait_until("two shards serve the slots of b", TIMEOUT, || {
        let survey = cluster.survey()?;
        let is_held = survey.holders().all(|node| match node.name.starts_with("0-") {
            true => node.outgoing > 0 && node.stuck.is_some(),
            false => node.held == survey.shards[1].slots,
        });
        check(is_held && survey.holders().count() == 3, || format!("{survey:?}"))
    });
}

/// Heals the links, and waits for the end of the move.
fn release_move(cluster: &mut Growing) {
    cluster.nodes.iter_mut().for_each(|node| node.cut(&[]));
    cluster.wait_until_formed();
    cluster.wait_until_settled(&["0", "b"]);
}
