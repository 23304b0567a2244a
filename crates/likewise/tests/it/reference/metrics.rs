//! The page of metrics, from what running nodes report.

use std::collections::{BTreeMap, BTreeSet};
use std::net::TcpListener;

use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::{check_page, row};
use crate::api::client::Client;
use crate::sharded;

const INTRODUCTION: &str = "\
# Metrics

These are all metrics of `GET /metrics`. [monitoring.md](../operating/monitoring.md#metrics) says which values need attention.

Some metrics exist only on some nodes. `likewise_votes_*` (quorum requests) need `--voters`, `likewise_backup_*` need `--backup`, and `likewise_trace_*` need `--trace-endpoint`. `likewise_shard_*` appear once the cluster has a named shard, whether from `--shard`, `--shards` or `likewise shard open`. Journal and snapshot metrics need a data folder, `likewise_memory_*` need a memory limit, and `process_*` need Linux.

An *entry* is one change, such as a like. A *link* is a connection to a peer, and an *outbox* is the queue of entries for a peer. *Gossip* is how nodes learn which members are up. *Repair* finds and sends the entries that a peer has missed.

| metric | type | labels | meaning |
|---|---|---|---|
";

fn scrape(node: &Node) -> String {
    Client::connect(sharded::address(node)).get("/metrics").text().to_owned()
}

/// The name and the row of a metric, from its lines after `# HELP `.
fn describe(family: &str) -> (&str, String) {
    let mut lines = family.lines();
    let (name, help) = lines.next().unwrap().split_once(' ').unwrap();
    let kind = lines.next().unwrap().rsplit(' ').next().unwrap();
    let pairs =
        lines.filter_map(|line| line.split_once('{')).flat_map(|(_, rest)| rest.split("\","));
    let mut labels: BTreeSet<&str> = pairs.map(|pair| pair.split_once('=').unwrap().0).collect();
    labels.remove("le");
    // A counter of failures has no series before the first failure.
    if help.contains("by reason") {
        labels.insert("reason");
    }
    let labels: Vec<String> = labels.iter().map(|label| format!("`{label}`")).collect();
    (name, row(&[&format!("`{name}`"), kind, &labels.join(", "), help]))
}

#[test]
fn the_page_of_metrics_is_up_to_date() {
    let folder = tempfile::tempdir().unwrap();
    let collector = TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("http://{}", collector.local_addr().unwrap());
    let voter = |name| Setup::new(name, folder.path()).with(&["--voters", "a,b"]);
    let target = tempfile::tempdir().unwrap();
    let first = voter("a").with(&["--trace-endpoint", &endpoint, "--memory-max", "1GiB"]);
    let first = first.with(&["--backup", target.path().to_str().unwrap()]).start();
    let _second = voter("b").join(&first.address).start();
    let (shard, _folder) = sharded::start(&["a1"], &[]);
    let mut of_voter = String::new();
    wait_until("the voter has the series of its peer and of a request", TIMEOUT, || {
        of_voter = scrape(&first);
        let series = ["cluster_equal{", "cluster_missing_entries{", "http_requests_total{"];
        check(series.iter().all(|series| of_voter.contains(series)), || of_voter.clone())
    });
    let text = scrape(&shard[0]) + &of_voter;
    let rows: BTreeMap<&str, String> = text.split("# HELP ").skip(1).map(describe).collect();
    check_page("metrics", &(INTRODUCTION.to_owned() + &String::from_iter(rows.into_values())));
}
