//! The nodes on which the examples run.

use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use likewise::Config;
use likewise::config::settings::Settings;
use likewise_harness::cluster;
use likewise_harness::node::{Node, Setup};
use serde_json::json;
use tempfile::TempDir;

use super::stable::{DAY, midnight};
use crate::api::client::Served;
use crate::sharded;

/// The likes of [`Stage::Likes`]: post, user, kind and time.
const LIKES: [[&str; 4]; 10] = [
    ["hello", "ann", "like", "2026-02-26T09:30:12Z"],
    ["hello", "bob", "like", "2026-02-27T19:02:41Z"],
    ["hello", "carl", "like", "2026-02-28T07:45:03Z"],
    ["hello", "bob", "bookmark", "2026-02-27T19:03:10Z"],
    ["ann/1", "bob", "like", "2026-02-27T12:20:55Z"],
    ["ann/1", "carl", "like", "2026-02-28T16:08:19Z"],
    ["ann/2", "bob", "like", "2026-02-28T21:14:37Z"],
    ["poll", "ann", "vote:up", "2026-02-28T10:00:26Z"],
    ["poll", "bob", "vote:up", "2026-02-28T10:41:09Z"],
    ["poll", "carl", "vote:down", "2026-02-28T11:17:48Z"],
];

/// The likes of [`Stage::Recent`]: post, user, and how many days ago.
const RECENT: [(&str, &str, u32); 4] =
    [("ann/1", "bob", 2), ("ann/1", "carl", 1), ("ann/1", "dan", 1), ("ann/2", "bob", 1)];

/// What an example finds when it begins. Its requests go to the node `a`.
#[derive(Clone, Copy)]
pub(super) enum Stage {
    /// A node without likes.
    Empty,
    /// A node with [`LIKES`].
    Likes,
    /// A node with the likes in [`RECENT`], for requests about the last days.
    Recent,
    /// A node with `--anonymous`.
    Anonymous,
    /// A cluster of the nodes `a` and `b`.
    Pair,
    /// The node `a`, and the node `b` in a shard `b` that is not open yet.
    NewShard,
    /// The nodes `a` and `b` in the open shards `a` and `b`.
    Shards,
}

/// The running nodes of a stage. Dropping them stops them.
pub(super) enum Nodes {
    Single(Served),
    Cluster { nodes: Vec<Node>, _folder: TempDir },
}

/// A node named `a` in this process, which keeps everything in memory.
pub(super) fn serve(more: Settings) -> Served {
    let settings = Settings {
        name: Some("a".to_owned()),
        http: Some("127.0.0.1:0".to_owned()),
        in_memory: Some(true),
        ..more
    };
    Served::start_with(Config::new(settings).unwrap())
}

fn with_likes(likes: &[[&str; 4]]) -> Nodes {
    let served = serve(Settings::default());
    let lines = likes.iter().map(
        |[post, user, kind, at]| json!({ "post": post, "user": user, "kind": kind, "at": at }),
    );
    let body = serde_json::to_string(&Vec::from_iter(lines)).unwrap();
    let written = served.client().without_delay().post("/v1/likes", &body).json();
    assert_eq!(written["changed"], likes.len());
    Nodes::Single(served)
}

fn with_recent_likes() -> Nodes {
    let noon = midnight(SystemTime::now()) + Duration::from_secs(12 * 3_600);
    let times = RECENT.map(|(_, _, days)| humantime::format_rfc3339(noon - DAY * days).to_string());
    let likes = RECENT.iter().zip(&times);
    with_likes(&Vec::from_iter(
        likes.map(|(&(post, user, _), at)| [post, user, "like", at.as_str()]),
    ))
}

fn pair(adapt: impl Fn(Setup) -> Setup) -> Nodes {
    let folder = tempfile::tempdir().unwrap();
    let nodes = cluster::form(["a", "b"].map(|name| adapt(Setup::new(name, folder.path()))));
    Nodes::Cluster { nodes, _folder: folder }
}

impl Stage {
    pub(super) fn start(self) -> Nodes {
        match self {
            Self::Empty => Nodes::Single(serve(Settings::default())),
            Self::Likes => with_likes(&LIKES),
            Self::Recent => with_recent_likes(),
            Self::Anonymous => {
                Nodes::Single(serve(Settings { anonymous: Some(true), ..Settings::default() }))
            }
            Self::Pair => pair(|setup| setup),
            Self::NewShard => {
                pair(|setup| if setup.name == "b" { setup.with(&["--shard", "b"]) } else { setup })
            }
            Self::Shards => pair(|setup| {
                let shard = setup.name.clone();
                setup.with(&["--shards", "a,b", "--shard", &shard])
            }),
        }
    }
}

impl Nodes {
    /// The HTTP address of the node `a`.
    pub(super) fn address(&self) -> SocketAddr {
        match self {
            Self::Single(served) => served.address,
            Self::Cluster { nodes, .. } => sharded::address(&nodes[0]),
        }
    }

    /// Stops the node `b`, and waits until the node `a` knows that.
    pub(super) fn stop_peer(&mut self) {
        let Self::Cluster { nodes, .. } = self else { panic!("this stage has only one node") };
        let id = nodes[1].id();
        nodes[1].stop();
        nodes[0].wait_until_member(&id, "left");
    }
}
