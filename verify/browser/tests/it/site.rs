//! The test environment: a cluster with sample likes, visitors, and pages of other origins.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime};

use likewise_harness::client::{agent, get};
use likewise_harness::cluster::{wait_until_founded, with_voters};
use likewise_harness::node::{FAULTS, Node, ONE_COPY, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::json;
use tempfile::TempDir;

/// The sample posts, by descending number of likes.
const POSTS: [&str; 10] = [
    "sunset-over-the-bay",
    "how-to-bake-bread",
    "release-1.0",
    "the-last-night-train",
    "photo/2026/1184",
    "a-song-for-two-cellos",
    "why-we-count",
    "recipe:lentil-soup",
    "hello",
    "notes-on-clocks",
];

/// The likes of the first post. Each further post has 5/7 of the likes of the previous one.
const LIKES_MAX: u64 = 1_284;

/// Visitors arrive in groups: the size of a group, the time between two visitors, and the time between two groups.
const GROUP_SIZE: usize = 12;
const VISITOR_INTERVAL: Duration = Duration::from_millis(40);
const GROUP_INTERVAL: Duration = Duration::from_millis(2_500);

/// A cluster and its data folder.
pub(crate) struct Site {
    pub(crate) nodes: Vec<Node>,
    _folder: TempDir,
}

impl Site {
    /// Starts a cluster with additional arguments for each node, and waits until it is complete.
    pub(crate) fn start(size: usize, more: &[&str]) -> Self {
        Self::start_without_waiting(size, more).formed()
    }

    /// Starts a cluster with the shards a and b, and a node for each of `shards`.
    pub(crate) fn start_with_shards(shards: &[&str]) -> Self {
        let more = |number: usize| vec!["--shards", "a,b", "--shard", shards[number - 1]];
        Self::start_each(shards.len(), more).formed()
    }

    /// Starts a node without shards, and two of the shard b, which is not open. They have one copy, so that the
    /// first node goes on serving while a move is stuck.
    pub(crate) fn start_before_growth() -> Self {
        Self::start_each(3, |number| {
            if number > 1 { vec![ONE_COPY, "--shard", "b"] } else { vec![ONE_COPY, FAULTS] }
        })
        .formed()
    }

    /// Waits until the cluster is complete.
    fn formed(self) -> Self {
        wait_until_founded(&Vec::from_iter(&self.nodes));
        self
    }

    /// Starts nodes without waiting until they are ready.
    pub(crate) fn start_without_waiting(size: usize, more: &[&str]) -> Self {
        Self::start_each(size, |_| more.to_vec())
    }

    /// Starts nodes with the arguments that `more` returns for each number, from 1 on. The first three nodes of a shard are
    /// its voters.
    pub(crate) fn start_each<'a>(size: usize, more: impl Fn(usize) -> Vec<&'a str>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let setup =
            |number| Setup::new(&format!("node-{number}"), folder.path()).with(&more(number));
        let mut nodes: Vec<Node> = Vec::new();
        for mut setup in with_voters((1..=size).map(setup)) {
            setup.joins.extend(nodes.first().map(|first| first.address.clone()));
            nodes.push(setup.start());
        }
        Self { nodes, _folder: folder }
    }

    /// The URL of a page of the first node.
    pub(crate) fn page(&self, page: &str) -> String {
        format!("{}/ui/{page}", self.nodes[0].url)
    }

    /// Writes the sample likes, waits until all nodes have them, and returns their number.
    pub(crate) fn seed(&self) -> u64 {
        let mut lines = String::new();
        let mut likes = LIKES_MAX;
        let mut all = 0;
        for post in POSTS {
            for user in 0..likes {
                lines += &format!("{{\"post\":\"{post}\",\"user\":\"user-{user}\"}}\n");
            }
            all += likes;
            likes = likes * 5 / 7;
        }
        write(&self.nodes[0].url, &lines);
        for node in &self.nodes {
            wait_until("the likes are replicated", TIMEOUT, || {
                let post = get(&format!("{}/v1/posts/{}", node.url, POSTS[0]))?;
                check(post["likes"] == LIKES_MAX, || post.to_string())?;
                let view = node.view()?;
                check(view.equal, || format!("{view:?}"))
            });
        }
        all
    }
}

/// Writes likes to the node with this URL, one JSON object a line.
pub(crate) fn write(url: &str, lines: &str) {
    let request = agent(TIMEOUT).post(format!("{url}/v1/likes"));
    let answer = request.content_type("application/x-ndjson").send(lines).unwrap();
    assert_eq!(answer.status(), 200);
}

/// Writes likes that were given some time ago: the post, the user, and how many hours ago.
pub(crate) fn like_earlier<'a>(
    url: &str,
    likes: impl IntoIterator<Item = (&'a str, &'a str, u64)>,
) {
    let (now, mut lines) = (SystemTime::now(), String::new());
    for (post, user, hours) in likes {
        let at = now - Duration::from_secs(hours * 3_600);
        let at = humantime::format_rfc3339_seconds(at).to_string();
        lines += &format!("{}\n", json!({ "post": post, "user": user, "at": at }));
    }
    write(url, &lines);
}

/// Writes a like to the node with this URL.
pub(crate) fn like(url: &str, post: &str, user: &str) {
    let answer = agent(TIMEOUT).put(format!("{url}/v1/posts/{post}/likes/{user}")).send_empty();
    assert_eq!(answer.unwrap().status(), 200);
}

/// Ways to make the version of Ann's like of `hello` jump: each clears a path, or deletes and reopens it.
pub(crate) const RESETS: [&str; 4] =
    ["posts/hello/likes", "users/ann/likes", "posts/hello", "users/ann"];

/// Does one of [`RESETS`].
pub(crate) fn reset(url: &str, path: &str) {
    let url = format!("{url}/v1/{path}");
    assert_eq!(agent(TIMEOUT).delete(&url).call().unwrap().status(), 200);
    if !path.ends_with("/likes") {
        assert_eq!(agent(TIMEOUT).put(&url).send_empty().unwrap().status(), 200);
    }
}

/// Whether the user likes the post at the node with this URL, and the version of the like.
pub(crate) fn likes(url: &str, post: &str, user: &str) -> Result<(bool, u64), String> {
    let answer = get(&format!("{url}/v1/posts/{post}/likes/{user}"))?;
    Ok((answer["liked"] == true, answer["version"].as_u64().unwrap_or(0)))
}

/// Visitors that like posts at all nodes. Dropping this stops them.
pub(crate) struct Visitors {
    stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Visitors {
    pub(crate) fn start(site: &Site) -> Self {
        let stopped = Arc::new(AtomicBool::new(false));
        let urls: Vec<String> = site.nodes.iter().map(|node| node.url.clone()).collect();
        let stop = Arc::clone(&stopped);
        let thread = std::thread::spawn(move || {
            let agent = agent(TIMEOUT);
            for number in 0_usize.. {
                if stop.load(Ordering::Relaxed) {
                    return;
                }
                let url = &urls[number % urls.len()];
                let post = POSTS[number * 7 % POSTS.len()].replace('/', "%2F");
                let post = format!("{url}/v1/posts/{post}");
                // A node may be stopped.
                let _ = agent.get(&post).call();
                let _ = agent.put(format!("{post}/likes/visitor-{number}")).send_empty();
                std::thread::sleep(if number % GROUP_SIZE == 0 {
                    GROUP_INTERVAL
                } else {
                    VISITOR_INTERVAL
                });
            }
        });
        Self { stopped, thread: Some(thread) }
    }
}

impl Drop for Visitors {
    fn drop(&mut self) {
        self.stopped.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// The default content security policy of other sites.
const POLICY: &str = "script-src * 'unsafe-inline'; style-src 'self'";

/// Serves a page on all paths of a new origin, until the test ends.
pub(crate) fn serve_page(html: &str) -> String {
    serve_page_with_policy(html, POLICY)
}

/// Serves a page with this content security policy.
pub(crate) fn serve_page_with_policy(html: &str, policy: &'static str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let html = html.to_owned();
    std::thread::spawn(move || {
        for connection in listener.incoming() {
            let Ok(mut connection) = connection else { return };
            let lines = BufReader::new(&connection).lines().map_while(Result::ok);
            if lines.take_while(|line| !line.is_empty()).count() == 0 {
                continue;
            }
            let _ = write!(
                connection,
                "HTTP/1.1 200 OK\r\nContent-Type: text/html; charset=utf-8\r\nContent-Length: {}\r\n\
                 Content-Security-Policy: {policy}\r\n\
                 Connection: close\r\n\r\n{html}",
                html.len()
            );
        }
    });
    url
}
