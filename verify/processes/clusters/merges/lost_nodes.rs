//! A node dies during a merge, and the same run of the command finishes at the other nodes.

use likewise_harness::cluster::{Cluster, form_with_shards};
use likewise_harness::intercept::{self, BACKUP, BULK_WRITE, Fate};
use likewise_harness::node::Node;
use serde_json::{Value, json};

use super::{Likes, SIZES, stored, time, write};

/// So many votes take several steps, with a page of changes before each step.
const VOTES: usize = 12_000;

/// How the request for a page of changes begins.
const CHANGES: &str = "GET /v1/backup?";

const MERGE_POSTS: [&str; 4] = ["merge", "post", "old", "new"];

fn fill(url: &str, likes: usize, kind: &str) {
    let line =
        |user| json!({ "post": "old", "user": format!("u{user}"), "kind": kind, "at": time(user) });
    write(url, &(0..likes).map(line).collect::<Vec<Value>>());
}

/// The likes that a node must have after [`MERGE_POSTS`].
fn merged(before: Likes) -> Likes {
    let moved = |((_, user, group), like)| (("new".to_owned(), user, group), like);
    before.into_iter().map(moved).collect()
}

/// Counts the requests that begin with `start`, and returns `true` for the one with this number.
fn nth_request(start: &str, number: usize) -> impl FnMut(&str) -> bool {
    let mut count = 0;
    move |request| {
        count += usize::from(request.starts_with(start));
        count == number && request.starts_with(start)
    }
}

#[test]
fn a_merge_finishes_if_its_first_node_dies() {
    for (start, number) in [(BACKUP, 1), (BULK_WRITE, 2), (CHANGES, 4)] {
        let mut cluster = Cluster::start(3);
        let urls = cluster.urls();
        fill(&urls[0], VOTES, "vote:up");
        cluster.nodes[0].wait_until_replicated();
        let expected = merged(stored(&urls[0]));
        let mut is_due = nth_request(start, number);
        let code = intercept::run_with_others(&urls[0], &urls[1..], &MERGE_POSTS, |request| {
            if !is_due(request) {
                return Fate::Delivered;
            }
            cluster.nodes[0].kill();
            Fate::NodeLost
        });
        assert_eq!((code, cluster.running().count()), (Some(0), 2), "{start}");
        assert!(stored(&urls[1]) == expected, "{start}");
    }
}

#[test]
fn a_merge_finishes_if_a_node_of_another_shard_dies() {
    // The change feed follows any of the three.
    for victim in [1, 2, 3] {
        let folder = tempfile::tempdir().unwrap();
        let mut nodes = form_with_shards(folder.path(), "a,b", &["a1", "b1", "b2", "b3"]);
        let url = nodes[0].url.clone();
        let line = |post| json!({ "post": format!("p{post}"), "user": "old", "kind": "vote:up" });
        write(&url, &(0..SIZES[1]).map(line).collect::<Vec<Value>>());
        nodes.iter().for_each(Node::wait_until_replicated);
        let mut is_due = nth_request(BACKUP, 1);
        let code = intercept::run(&url, &["merge", "user", "old", "new"], |request| {
            if is_due(request) {
                nodes[victim].kill();
            }
            Fate::Delivered
        });
        assert_eq!(code, Some(0));
        let users: Vec<String> = stored(&url).into_keys().map(|(_, user, _)| user).collect();
        assert_eq!(users, ["new"; SIZES[1]]);
    }
}

/// Two nodes without a link stand for a node that dies before it has replicated any write of the merge.
#[test]
fn no_like_is_lost_with_the_writes_that_only_the_dead_node_had() {
    for (likes, kind, writes) in [(SIZES[0], "vote:up", 1..=4), (SIZES[1], "like", 1..=2)] {
        for number in writes {
            let dying = Node::in_memory();
            let other = Node::in_memory();
            fill(&dying.url, likes, kind);
            fill(&other.url, likes, kind);
            let expected = merged(stored(&other.url));
            let mut is_due = nth_request(BULK_WRITE, number);
            let others = std::slice::from_ref(&other.url);
            let code = intercept::run_with_others(&dying.url, others, &MERGE_POSTS, |request| {
                if is_due(request) { Fate::NodeLost } else { Fate::Delivered }
            });
            assert_eq!(code, Some(0));
            assert_eq!(stored(&other.url), expected, "{kind}, write {number}");
        }
    }
}
