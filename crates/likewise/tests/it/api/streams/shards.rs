//! Streams at the nodes of a cluster with shards, which are real processes: they have the events of all posts.

use std::collections::BTreeMap;
use std::iter::repeat_with;

use likewise_harness::client::fetch;
use likewise_harness::node::{Node, ONE_COPY};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use tempfile::TempDir;

use super::{Client, Event, Stream, bulk, change, count, like, users_of};
use crate::sharded::{self, address};

/// Each shard holds some of these posts.
const POSTS: [&str; 6] = ["p0", "p1", "p2", "p3", "p4", "p5"];

/// A cluster with the shards "a" and "b".
struct Sharded {
    nodes: Vec<Node>,
    _folder: TempDir,
}

impl Sharded {
    /// Starts nodes, and waits until they answer for all posts.
    fn start(names: &[&str], settings: &[&str]) -> Self {
        let (nodes, folder) = sharded::start(names, settings);
        nodes.iter().for_each(until_complete);
        Self { nodes, _folder: folder }
    }

    fn node(&mut self, name: &str) -> &mut Node {
        self.nodes.iter_mut().find(|node| node.setup.name == name).unwrap()
    }
}

/// Waits until a node answers for all posts.
fn until_complete(node: &Node) {
    node.wait_until_ready();
    for post in POSTS {
        wait_until(&format!("{} reads {post}", node.setup.name), TIMEOUT, || {
            let (status, body) = fetch(&format!("{}/v1/posts/{post}", node.url))?;
            check(status == 200, || body)
        });
    }
}

fn open(node: &Node, path: &str) -> Stream {
    Stream::resume(address(node), path, None)
}

/// The path of a stream of all these posts by name.
fn named(more: &str) -> String {
    let posts: String = POSTS.iter().map(|post| format!("&post={post}")).collect();
    format!("/v1/events?{}{more}", &posts[1..])
}

/// Reads until these posts have this many likes, and this many changes, and returns the users of the changes by post.
/// A count may include a like whose change follows.
#[track_caller]
fn until_likes(
    stream: &Stream,
    posts: &[&str],
    likes: u64,
    changes: usize,
) -> BTreeMap<String, Vec<String>> {
    let mut counts = BTreeMap::new();
    let mut users: BTreeMap<String, Vec<String>> =
        posts.iter().map(|&post| (post.to_owned(), Vec::new())).collect();
    while posts.iter().any(|&post| counts.get(post) != Some(&likes) || users[post].len() < changes)
    {
        let Event { name, data, .. } = stream.next();
        let text = |field: &str| data[field].as_str().unwrap().to_owned();
        match name.as_str() {
            "count" => drop(counts.insert(text("post"), data["likes"].as_u64().unwrap())),
            "change" => users.entry(text("post")).or_default().push(text("user")),
            _ => panic!("{name} {data}"),
        }
    }
    users.values_mut().for_each(|users| users.sort_unstable());
    users
}

#[track_caller]
fn assert_shard_b_is_lost(gap: &Event) {
    let reason = gap.data["reason"].as_str().unwrap_or_default();
    assert!(gap.name == "gap" && reason.starts_with("shard \"b\" can't be reached"), "{gap:?}");
}

#[test]
fn every_node_streams_the_posts_of_all_shards() {
    let cluster = Sharded::start(&["a1", "a2", "b1", "b2"], &[]);
    let streams = cluster.nodes.iter().map(|node| {
        let one = POSTS.map(|post| open(node, &format!("/v1/posts/{post}/events")));
        one.iter()
            .zip(POSTS)
            .for_each(|(stream, post)| drop(stream.expect("count", count(post, 0))));
        let [some, counts] = ["&user=n", "&changes=false"].map(|more| open(node, &named(more)));
        for stream in [&some, &counts] {
            until_likes(stream, &POSTS, 0, 0);
        }
        (one, some, counts, open(node, "/v1/events"))
    });
    let streams: Vec<_> = streams.collect();
    let names: Vec<String> = cluster.nodes.iter().map(|node| node.setup.name.clone()).collect();
    for node in &cluster.nodes {
        let mut client = Client::connect(address(node));
        POSTS.iter().for_each(|post| like(&mut client, post, &node.setup.name));
    }
    let all: BTreeMap<String, Vec<String>> =
        POSTS.iter().map(|&post| (post.to_owned(), names.clone())).collect();
    let none = POSTS.iter().map(|&post| (post.to_owned(), Vec::new())).collect();
    for (one, some, counts, everything) in &streams {
        assert_eq!(until_likes(everything, &POSTS, 4, 4), all);
        assert_eq!(until_likes(some, &POSTS, 4, 4), all);
        assert_eq!(until_likes(counts, &POSTS, 4, 0), none);
        for (stream, post) in one.iter().zip(POSTS) {
            assert_eq!(until_likes(stream, &[post], 4, 4)[post], names);
        }
    }
}

#[test]
fn a_stream_has_each_change_after_its_headers_or_reports_a_gap() {
    let (nodes, _folder) = sharded::start(sharded::PAIRS, &[]);
    nodes.iter().for_each(until_complete);
    let mut client = Client::connect(address(&nodes[1]));
    for round in 0..20 {
        let post = format!("post-{round}");
        let stream = open(&nodes[0], "/v1/events");
        like(&mut client, &post, "ann");
        stream.expect("change", change(&post, "ann", 1));
    }

    [1, 3].into_iter().for_each(|of_shard_b| nodes[of_shard_b].pause());
    assert_shard_b_is_lost(&open(&nodes[0], "/v1/events").next());
}

#[test]
fn a_client_that_reconnects_receives_every_change_of_all_shards_once() {
    let cluster = Sharded::start(sharded::PAIRS, &[]);
    let node = &cluster.nodes[0];
    let mut client = Client::connect(address(node));
    let (mut received, mut sent, mut id): (Vec<String>, Vec<String>, Option<String>) =
        (Vec::new(), Vec::new(), None);
    for round in 0..10 {
        let stream = Stream::resume(address(node), &named(""), id.as_deref());
        if round == 0 {
            until_likes(&stream, &POSTS, 0, 0);
        }
        // Some likes are given while the client is connected, and some while it is not.
        for part in ["on", "off"] {
            for post in POSTS {
                let user = format!("{round}-{part}");
                like(&mut client, post, &user);
                sent.push(format!("{post} {user}"));
            }
            while part == "on" && received.len() < sent.len() {
                let event = stream.next();
                assert_ne!(event.name, "gap", "{event:?}");
                if event.name == "change" {
                    let text = |field: &str| event.data[field].as_str().unwrap();
                    received.push(format!("{} {}", text("post"), text("user")));
                }
                id = event.id.or(id);
            }
        }
    }
    sent.truncate(received.len());
    received.sort_unstable();
    sent.sort_unstable();
    assert_eq!(received, sent);
    for unknown in ["00000000-0", "nonsense"] {
        let stream = Stream::resume(address(node), &named(""), Some(unknown));
        assert_eq!(stream.next().name, "gap");
        until_likes(&stream, &POSTS, 20, 0);
    }
}

#[test]
fn a_client_that_was_away_for_a_bulk_write_receives_all_of_it_from_all_shards() {
    let Sharded { nodes, _folder } = Sharded::start(sharded::PAIRS, &[]);
    let _other = open(&nodes[0], "/v1/events");
    let stream = open(&nodes[0], &named(""));
    let id = repeat_with(|| stream.next()).find_map(|event| event.id);
    drop(stream);
    bulk(&mut Client::connect(address(&nodes[1])), POSTS.len() as u32, 0..5_000);
    let stream = Stream::resume(address(&nodes[0]), &named(""), id.as_deref());
    assert_eq!(users_of(&stream, 5_000).len(), 5_000);
}

#[test]
fn a_stream_tells_of_a_shard_that_does_not_answer_and_recovers_with_it() {
    // The last node of shard b takes likes alone.
    let mut cluster = Sharded::start(&["a1", "b1", "b2"], &[ONE_COPY]);
    let [changes, counts] =
        ["", "&changes=false"].map(|more| open(&cluster.nodes[0], &named(more)));
    for stream in [&changes, &counts] {
        until_likes(stream, &POSTS, 0, 0);
    }
    let mut client = Client::connect(address(&cluster.nodes[0]));
    // A like may go to a node whose end is not noticed yet. Only with `seen` does it then go to the next one.
    let mut like_all = |user| {
        for post in POSTS {
            let response = client.put(&format!("/v1/posts/{post}/likes/{user}?seen=0"));
            assert_eq!(response.status, 200, "{}", response.text());
        }
    };
    // The other node of the shard takes over.
    cluster.node("b1").kill();
    like_all("ann");
    let until = |stream: &Stream, likes| {
        let mut gaps = Vec::new();
        let mut last = BTreeMap::new();
        while POSTS.iter().any(|&post| last.get(post) != Some(&likes)) {
            let Event { name, data, .. } = stream.next();
            match name.as_str() {
                "gap" => gaps.push(data["reason"].as_str().unwrap().to_owned()),
                "count" => {
                    last.insert(
                        data["post"].as_str().unwrap().to_owned(),
                        data["likes"].as_u64().unwrap(),
                    );
                }
                _ => {}
            }
        }
        gaps
    };
    assert!(until(&changes, 1).iter().all(|gap| gap.contains("counts that follow are current")));
    assert_eq!(until(&counts, 1), [""; 0]);

    cluster.node("b2").kill();
    for stream in [&changes, &counts] {
        // The change of a like, and its count once more, may follow the count that first included it.
        let is_of_ann = |event: &Event| event.data["user"] == "ann" || event.data["likes"] == 1;
        let gap = repeat_with(|| stream.next()).find(|event| !is_of_ann(event)).unwrap();
        assert_shard_b_is_lost(&gap);
    }
    cluster.node("b2").restart();
    until_complete(&cluster.nodes[0]);
    like_all("bob");
    for stream in [&changes, &counts] {
        until(stream, 2);
    }
}
