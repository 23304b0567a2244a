//! Event streams, metrics and the list of members.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::sync::{Arc, Mutex};

use likewise_harness::binary::run;
use likewise_harness::client::metric;
use likewise_harness::cluster::Cluster;
use likewise_harness::node::Node;
use likewise_harness::record::wait_until_equal;
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, wait_until};
use serde_json::Value;

/// The events of a stream so far, in order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Events(Arc<Mutex<Vec<(String, Value)>>>);

impl Events {
    /// Subscribes to the membership events of a node.
    pub(crate) fn of(url: &str) -> Self {
        Self::at(&format!("{url}/v1/cluster/events"))
    }

    /// Subscribes to a stream. Returns once the node has accepted the subscription, and reads until the stream ends.
    pub(crate) fn at(url: &str) -> Self {
        let config = ureq::Agent::config_builder().timeout_connect(Some(TIMEOUT)).build();
        let response = ureq::Agent::new_with_config(config).get(url).call().unwrap();
        let kind = response.headers()["content-type"].to_str().unwrap();
        assert!(kind.starts_with("text/event-stream"), "{kind}");
        let events = Self::default();
        let sink = events.clone();
        std::thread::spawn(move || {
            let mut name = String::new();
            for line in BufReader::new(response.into_body().into_reader()).lines() {
                let Ok(line) = line else { return };
                if let Some(event) = line.strip_prefix("event:") {
                    event.trim().clone_into(&mut name);
                } else if let Some(text) = line.strip_prefix("data:") {
                    let data = serde_json::from_str(text.trim()).unwrap_or(Value::Null);
                    sink.0.lock().unwrap().push((name.clone(), data));
                }
            }
        });
        events
    }

    /// The data of the events with this name so far.
    pub(crate) fn named(&self, event: &str) -> Vec<Value> {
        let events = self.0.lock().unwrap();
        events.iter().filter(|(name, _)| name == event).map(|(_, data)| data.clone()).collect()
    }

    /// Waits for an event with this name about the node with this id.
    pub(crate) fn until(&self, event: &str, id: &str) -> Value {
        wait_until(&format!("the event {event} for {id}"), DETECTION_TIMEOUT, || {
            let events = self.0.lock().unwrap();
            let found = events.iter().find(|(name, data)| name == event && data["id"] == id);
            found.map(|(_, data)| data.clone()).ok_or_else(|| format!("{events:?}"))
        })
    }
}

#[test]
fn joins_failures_and_leaves_are_sent_as_events() {
    let mut cluster = Cluster::start(2);
    let events = Events::of(&cluster.nodes[0].url);
    let setup = |name, cluster: &Cluster| cluster.newcomer(name).join(&cluster.nodes[0].address);
    for name in ["c", "d"] {
        let setup = setup(name, &cluster);
        cluster.nodes.push(setup.start());
        let node = cluster.nodes.last().unwrap();
        let joined = events.until("joined", &node.id());
        assert_eq!(joined["address"], node.address, "{joined}");
        assert_eq!(joined["state"], "alive", "{joined}");
        assert!(joined["incarnation"].is_u64() && joined["at"].is_string(), "{joined}");
    }
    cluster.wait_until_formed();
    let ids: Vec<String> = cluster.nodes.iter().map(Node::id).collect();
    cluster.nodes[3].kill();
    events.until("suspected", &ids[3]);
    let down = events.until("down", &ids[3]);
    assert!(down["state"] == "down" && down["name"] == "d", "{down}");
    cluster.nodes[2].terminate();
    cluster.nodes[2].wait();
    let left = events.until("left", &ids[2]);
    assert!(left["state"] == "left" && left["name"] == "c", "{left}");
    let forgotten = run(&["forget", "d", "--url", &cluster.nodes[0].url]);
    assert!(forgotten.status.success(), "{forgotten:?}");
    events.until("forgotten", &ids[3]);
    cluster.nodes[1].kill();
    cluster.nodes[1].restart();
    events.until("restarted", &ids[1]);
}

#[test]
fn the_cluster_has_metrics() {
    let cluster = Cluster::start(2);
    wait_until_equal(&cluster.running().collect::<Vec<_>>());
    for name in [
        "cluster_members",
        "cluster_outbox_entries",
        "cluster_lag_seconds",
        "cluster_equal",
        "gossip_packets_total",
        "gossip_bytes_total",
        "link_bytes_total",
        "links",
        "link_attempts_total",
        "link_failures_total",
        "repair_rounds_total",
        "repair_bytes_total",
        "repair_entries_total",
        "repair_whole_slots_total",
        "outbox_overflows_total",
    ] {
        for node in &cluster.nodes {
            metric(&node.url, &format!("likewise_{name}")).unwrap();
        }
    }
}

#[test]
fn members_prints_every_state() {
    let mut cluster = Cluster::start(3);
    let id = cluster.nodes[2].id();
    cluster.nodes[2].kill();
    cluster.nodes[0].wait_until_member(&id, "down");
    let url = cluster.nodes[0].url.clone();
    let printed = run(&["members", "--url", &url]);
    assert!(printed.status.success(), "{printed:?}");
    let text = String::from_utf8(printed.stdout).unwrap();
    for (node, state) in cluster.nodes.iter().zip(["alive", "alive", "down"]) {
        let wanted = [node.setup.name.as_str(), state, &node.address];
        let line = text.lines().find(|line| {
            let words: Vec<&str> = line.split_whitespace().collect();
            wanted.iter().all(|wanted| words.contains(wanted))
        });
        assert!(line.is_some(), "{wanted:?} is missing from\n{text}");
    }
    let printed = run(&["members", "--json", "--url", &url]);
    let text = String::from_utf8(printed.stdout).unwrap();
    let answer: Value = serde_json::from_str(&text).unwrap();
    let members = answer["members"].as_array().unwrap();
    let states: BTreeSet<_> = members
        .iter()
        .map(|member| (member["name"].as_str().unwrap(), member["state"].as_str().unwrap()))
        .collect();
    assert_eq!(states, BTreeSet::from([("a", "alive"), ("b", "alive"), ("c", "down")]), "{text}");
}

#[test]
fn a_like_at_one_node_is_an_event_at_every_node() {
    let cluster = Cluster::start(3);
    cluster.wait_until_formed();
    let streams: Vec<Events> =
        cluster.nodes.iter().map(|node| Events::at(&format!("{}/v1/events", node.url))).collect();
    for (number, node) in cluster.nodes.iter().enumerate() {
        let liked = run(&["like", "p", &format!("user-{number}"), "--url", &node.url]);
        assert!(liked.status.success(), "{liked:?}");
    }
    for events in streams {
        wait_until("one event for each like, and the final count", TIMEOUT, || {
            let events = events.0.lock().unwrap();
            let changes = events.iter().filter(|(name, _)| name == "change");
            let users: Vec<&str> = changes.filter_map(|(_, data)| data["user"].as_str()).collect();
            let distinct: BTreeSet<&str> = users.iter().copied().collect();
            assert_eq!(users.len(), distinct.len(), "{events:?}");
            let last = events.iter().rfind(|(name, _)| name == "count").map(|(_, data)| data);
            let is_complete = users.len() == 3 && last.is_some_and(|data| data["likes"] == 3);
            if is_complete { Ok(()) } else { Err(format!("{events:?}")) }
        });
    }
}
