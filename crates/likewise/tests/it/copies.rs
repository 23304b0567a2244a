//! `--min-copies` and `--zone`: when a node takes writes, and what it tells clients and operators.

use std::path::Path;

use likewise_harness::client::{get, metric};
use likewise_harness::command::{run, run_with_input};
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use crate::api::client::{Answer, Client};
use crate::sharded;

/// A node that waits for two copies. The first letter of its name is its zone.
///
/// The only voter is `a1`. So that node has its majority at once, and only the zones decide whether it takes writes.
pub(crate) fn setup(name: &str, folder: &Path) -> Setup {
    Setup::new(name, folder).voters("a1").with(&["--min-copies", "2", "--zone", &name[..1]])
}

fn client(node: &Node) -> Client {
    Client::connect(sharded::address(node))
}

/// The detail of a 503 of this type.
#[track_caller]
fn unavailable(answer: &Answer, slug: &str) -> String {
    assert_eq!(answer.status, 503, "{}", answer.text());
    let problem: Value = serde_json::from_str(answer.text()).unwrap();
    assert_eq!(problem["type"], format!("/problems/{slug}"), "{problem}");
    problem["detail"].as_str().unwrap().to_owned()
}

/// Waits until the node's answer to `GET /v1/cluster` is as wanted, and returns it.
fn cluster_when(node: &Node, what: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
    wait_until(what, TIMEOUT, || {
        let cluster = get(&format!("{}/v1/cluster", node.url))?;
        check(is_wanted(&cluster), || cluster.to_string())?;
        Ok(cluster)
    })
}

#[test]
fn a_node_takes_writes_only_while_it_reaches_another_zone() {
    let folder = tempfile::tempdir().unwrap();
    let mut first = setup("a1", folder.path()).start();
    first.wait_for_log("writes are refused");
    let refused = client(&first).put("/v1/posts/p/likes/ann");
    assert!(unavailable(&refused, "read-only").contains("min-copies is 2"));
    assert_eq!(refused.header("retry-after"), Some("5"));
    unavailable(&client(&first).delete("/v1/posts/p"), "read-only");
    unavailable(&client(&first).post("/v1/likes", r#"{"post":"p","user":"ann"}"#), "read-only");
    assert!(unavailable(&client(&first).get("/readyz"), "not-ready").contains("min-copies is 2"));
    let probe = client(&first).get("/readyz/likes");
    assert!(unavailable(&probe, "not-ready").contains("min-copies is 2"));
    assert_eq!(client(&first).get("/readyz/reads").json()["writable"], false);
    assert_eq!(client(&first).get("/v1/changes").status, 200);
    assert!(run(&first.url, &["members"]).stdout.contains("warning: This node refuses writes"));

    let mut second = setup("b1", folder.path()).join(&first.address).start();
    first.wait_for_log("this node reaches enough zones");
    first.wait_until_ready();
    assert_eq!(client(&first).put("/v1/posts/p/likes/bob").status, 200);
    assert_eq!(metric(&second.url, "likewise_likes"), Ok(1.0), "only this write took effect");
    assert_eq!(metric(&first.url, "likewise_copies_min"), Ok(2.0));
    assert_eq!(metric(&first.url, "likewise_copies_zones"), Ok(2.0));
    let members = run(&first.url, &["members"]).stdout;
    assert!(members.contains("ZONE") && members.contains("one more zone"), "{members}");

    second.kill();
    first.wait_for_log("writes are refused");
    assert_eq!(first.readiness(), Ok(503));
    assert_eq!(client(&first).get("/v1/posts/p").status, 200);
    let cluster = client(&first).get("/v1/cluster").json();
    assert_eq!(cluster["members"][1]["zone"], "b", "the zone of a lost member stays known");
}

#[test]
fn two_nodes_of_one_zone_count_once() {
    let folder = tempfile::tempdir().unwrap();
    let first = setup("a1", folder.path()).start();
    let _second = setup("a2", folder.path()).join(&first.address).start();
    let cluster =
        cluster_when(&first, "both are in sync", |view| view["members"][1]["sync"] == "in-sync");
    assert_eq!(cluster["copies"]["zones"], 1);
    unavailable(&client(&first).put("/v1/posts/p/likes/ann"), "read-only");

    let _third = setup("b1", folder.path()).join(&first.address).start();
    let cluster = cluster_when(&first, "it reaches two zones", |view| view["copies"]["zones"] == 2);
    assert_eq!(cluster["copies"]["spare_zones"], 0);
    assert_eq!(cluster["copies"]["settings_differ"], false);
    assert_eq!(client(&first).put("/v1/posts/p/likes/ann").status, 200);
}

#[test]
fn a_write_that_no_other_zone_confirms_has_an_unknown_outcome() {
    let folder = tempfile::tempdir().unwrap();
    let first = setup("a1", folder.path()).start();
    let second = setup("b1", folder.path()).join(&first.address).start();
    first.wait_until_ready();
    second.pause();
    let answer = client(&first).put("/v1/posts/p/likes/ann");
    unavailable(&answer, "outcome-unknown");
    assert_eq!(answer.header("retry-after"), Some("1"));
}

#[test]
fn commands_go_on_to_a_node_that_takes_writes_and_different_settings_are_reported() {
    let folder = tempfile::tempdir().unwrap();
    let strict = setup("a1", folder.path()).start();
    let lax = Setup::new("a2", folder.path()).voters("a1").one_copy().with(&["--zone", "a"]);
    let lax = lax.join(&strict.address).start();
    lax.wait_until_ready();
    let cluster =
        cluster_when(&lax, "it notices", |view| view["copies"]["settings_differ"] == true);
    let other = &cluster["members"][1];
    assert_eq!((&other["zone"], &other["min_copies"]), (&json!("a"), &json!(2)));
    assert_eq!(metric(&lax.url, "likewise_copies_settings_differ"), Ok(1.0));

    let mut down = Node::start(&folder.path().join("down"), &["--in-memory"]);
    down.kill();
    let urls = format!("{},{},{}", down.url, strict.url, lax.url);
    let liked = run(&urls, &["like", "p", "ann"]);
    assert_eq!(liked.code, Some(0), "{liked:?}");
    let imported = run_with_input(&urls, &["import", "-"], "{\"post\":\"p\",\"user\":\"bob\"}\n");
    assert_eq!(imported.code, Some(0), "{imported:?}");
    assert_eq!(metric(&lax.url, "likewise_likes"), Ok(2.0));
    assert_eq!(run(&urls, &["leave"]).code, Some(2), "it must not stop whichever node answers");
}
