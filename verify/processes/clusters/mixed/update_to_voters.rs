//! Rolling updates from the settings that the previous release shipped to today's defaults, and back.

use likewise_harness::growing::Growing;
use likewise_harness::node::Setup;

use super::update::{previous, start_previous, start_updated, stop};
use crate::any_size::clickers::Clickers;
use crate::any_size::voters_of;

const PRODUCTION_FILE: [&str; 4] = ["--expect-nodes", "3", "--min-copies", "2"];

/// The chart named voters only without shards.
const CHART: [&str; 4] = ["--expect-nodes", "3", "--voters", "0-1,0-2,0-3"];

const CHART_WITH_SHARDS: [&str; 2] = ["--expect-nodes", "3"];

/// `shards` lists the shards, and `old` has the flags of the previous release.
fn update_and_go_back(shards: &[&str], old: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = Growing::new(folder.path());
    let list = shards.join(",");
    let of_shard = |shard| match shards.len() {
        1 => Vec::new(),
        _ => vec!["--shards", &list, "--shard", shard],
    };
    let shard_of = |number: usize| shards[number / 3];
    for number in 0..3 * shards.len() {
        let name = format!("{}-{}", shard_of(number), number % 3 + 1);
        let setup = Setup {
            binary: previous(),
            falls_back_to_one_copy: false,
            ..Setup::new(&name, folder.path())
        };
        let mut setup = setup.with(old).with(&of_shard(shard_of(number)));
        setup.joins.extend(cluster.running().map(|node| node.address.clone()));
        cluster.nodes.push(setup.start());
    }
    cluster.wait_until_formed();
    // While a node with one copy runs, only likes must stay.
    let has_two_copies = old.contains(&"--min-copies");
    let clickers = Clickers::start(&cluster, has_two_copies);
    for is_update in [true, false] {
        // A StatefulSet begins with its last pod.
        for number in (0..cluster.nodes.len()).rev() {
            let voters = voters_of(shard_of(number));
            let new = ["--voters", &voters];
            let flags = [if is_update { &new } else { old }, &of_shard(shard_of(number))].concat();
            stop(&mut cluster.nodes[number]);
            clickers.go_on(&cluster);
            let joins = cluster.running().map(|node| node.address.clone()).collect();
            let node = &mut cluster.nodes[number];
            node.setup.more = flags.into_iter().map(str::to_owned).collect();
            node.setup.joins = joins;
            if is_update {
                start_updated(node)
            } else {
                start_previous(node)
            }
            cluster.wait_until_formed();
            clickers.go_on(&cluster);
        }
        if is_update {
            clickers.allow_unlikes(&cluster, true);
            clickers.allow_unlikes(&cluster, has_two_copies);
        }
    }
    clickers.finish(&cluster);
}

#[test]
fn the_production_file_becomes_the_default() {
    update_and_go_back(&["0"], &PRODUCTION_FILE);
}

#[test]
fn the_production_file_with_voters_becomes_the_default() {
    update_and_go_back(&["0"], &[&CHART[..], &["--min-copies", "2"]].concat());
}

#[test]
fn the_defaults_of_the_chart_are_updated() {
    update_and_go_back(&["0"], &CHART);
}

#[test]
fn shards_with_the_production_file_get_voters() {
    update_and_go_back(&["0", "b"], &PRODUCTION_FILE);
}

#[test]
fn shards_with_the_defaults_of_the_chart_get_voters() {
    update_and_go_back(&["0", "b"], &CHART_WITH_SHARDS);
}
