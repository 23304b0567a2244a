//! Users who like and unlike in quick succession, and clients that watch counts. Each client stays at one node.
//!
//! A like is toggled a few times and then left alone, so that no later click can hide a lost one.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use serde::Deserialize;

use crate::client::agent;
use crate::load::Random;
use crate::node::Node;
use crate::stock::{Rows, Stock};
use crate::wait::{TIMEOUT, check, wait_until};

/// The first posts of the stock get no unlikes, so their counts only rise.
const RISING_POSTS: u64 = 16;

/// The most clicks of a user on one post.
const CLICKS_MAX: usize = 4;

/// The pause of a client after each user.
const PAUSE: Duration = Duration::from_millis(15);

/// Running clients.
#[derive(Debug)]
pub struct Toggling {
    shared: Arc<Shared>,
    clients: Vec<JoinHandle<Clicks>>,
}

/// What the clients have done and seen.
#[derive(Debug, Default)]
pub struct Clicks {
    /// The number of requests.
    pub requests: u64,
    /// The requests that failed.
    pub failures: Vec<String>,
    /// The responses with a count that went back, or with another version than the click must make.
    pub stale: Vec<String>,
    likes: BTreeMap<u64, Toggled>,
}

/// The clicks on one like.
#[derive(Debug)]
struct Toggled {
    /// The version before the first click.
    first: u32,
    /// The version that the last click asked for.
    attempted: u32,
    /// The time from request to response of each acknowledged click.
    acknowledged: Vec<Range<Instant>>,
}

#[derive(Debug)]
struct Shared {
    stock: Stock,
    /// The number of users who have toggled, and of those who have liked a rising post.
    toggled: AtomicU64,
    risen: AtomicU64,
    acknowledgements: AtomicU64,
    stopped: AtomicBool,
}

struct Client {
    shared: Arc<Shared>,
    agent: ureq::Agent,
    name: String,
    url: String,
    sends_seen: bool,
    /// The last count of each rising post.
    counts: [u64; RISING_POSTS as usize],
    clicks: Clicks,
}

#[derive(Debug, Deserialize)]
struct Answer {
    likes: u64,
    version: Option<u32>,
}

impl Toggling {
    /// No clients yet. The cluster must have the stock on all nodes that hold its posts.
    pub fn new(stock: Stock) -> Self {
        let (toggled, risen, acknowledgements, stopped) = Default::default();
        let shared = Shared { stock, toggled, risen, acknowledgements, stopped };
        Self { shared: Arc::new(shared), clients: Vec::new() }
    }

    /// Starts two clients at each of these nodes: one that sends `seen`, and one that does not.
    pub fn add<'a>(&mut self, nodes: impl IntoIterator<Item = &'a Node>) {
        for (node, sends_seen) in nodes.into_iter().flat_map(|it| [(it, true), (it, false)]) {
            let client = Client {
                shared: Arc::clone(&self.shared),
                agent: agent(TIMEOUT),
                name: node.setup.name.clone(),
                url: node.url.clone(),
                sends_seen,
                counts: Default::default(),
                clicks: Clicks::default(),
            };
            let random = Random::new(self.clients.len() as u64);
            self.clients.push(std::thread::spawn(move || client.run(random)));
        }
    }

    /// Waits until nodes have acknowledged `count` more clicks.
    pub fn wait_for_clicks(&self, count: u64) {
        let acknowledgements = || self.shared.acknowledgements.load(Ordering::Relaxed);
        let before = acknowledgements();
        wait_until(&format!("{count} more clicks"), TIMEOUT, || {
            let more = acknowledgements() - before;
            check(more >= count, || format!("{more} clicks"))
        });
    }

    /// Stops all clients.
    pub fn stop(mut self) -> Clicks {
        self.shared.stopped.store(true, Ordering::Relaxed);
        let mut all = Clicks::default();
        for client in self.clients.drain(..) {
            let clicks = client.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            all.requests += clicks.requests;
            all.failures.extend(clicks.failures);
            all.stale.extend(clicks.stale);
            all.likes.extend(clicks.likes);
        }
        all
    }
}

impl Drop for Toggling {
    fn drop(&mut self) {
        self.shared.stopped.store(true, Ordering::Relaxed);
    }
}

impl Clicks {
    /// The number of acknowledged clicks.
    pub fn acknowledged(&self) -> usize {
        self.likes.values().map(|it| it.acknowledged.len()).sum()
    }

    /// Asserts that no request has failed, and that no response was stale.
    pub fn assert_undisturbed(&self) {
        let [failures, stale] = [&self.failures, &self.stale].map(|it| summary(it));
        assert!(
            self.failures.is_empty() && self.stale.is_empty(),
            "of {} requests\nfailed: {failures}\nstale: {stale}",
            self.requests
        );
    }

    /// Asserts that the last acknowledged click on each like stands, and that the other likes are those of the stock.
    pub fn assert_standing(&self, stock: Stock, export: &Rows) {
        self.assert_standing_except(stock, export, None);
    }

    /// Like [`Self::assert_standing`], but clicks during the time `unreplicated` may be lost. Returns how many likes had such a
    /// click as their last one, and how many of those have lost it.
    pub fn assert_standing_except(
        &self,
        stock: Stock,
        export: &Rows,
        unreplicated: Option<&Range<Instant>>,
    ) -> (usize, usize) {
        let is_safe = |click: &Range<Instant>| {
            unreplicated.is_none_or(|it| click.end < it.start || click.start > it.end)
        };
        let (mut wrong, mut at_risk, mut lost) = (Vec::new(), 0, 0);
        for (&number, like) in &self.likes {
            let safe = like.acknowledged.iter().rposition(is_safe).map_or(0, |last| last + 1);
            let allowed = like.first + safe as u32..=like.attempted;
            let version = export.row(number).version;
            at_risk += usize::from(safe < like.acknowledged.len());
            lost += usize::from(version < like.first + like.acknowledged.len() as u32);
            if !allowed.contains(&version) {
                wrong.push(format!("{:?} has version {version}: {like:?}", stock.ids(number)));
            }
        }
        let changed = export.iter().filter(|it| it.1.version != u32::from(it.0 < stock.likes));
        for (number, row) in changed.filter(|it| !self.likes.contains_key(&it.0)) {
            wrong.push(format!("{:?} had no click, and is {row:?}", stock.ids(number)));
        }
        assert!(wrong.is_empty(), "wrong likes: {}", summary(&wrong));
        (at_risk, lost)
    }
}

impl Shared {
    /// The number of a like that no user has toggled: in turn one of the stock, while there are any, and a new one.
    fn next_toggled(&self) -> u64 {
        let (turn, posts) = (self.toggled.fetch_add(1, Ordering::Relaxed), self.stock.posts());
        let (index, others) = (turn / 2, posts - RISING_POSTS);
        let number = index / others * posts + RISING_POSTS + index % others;
        let new = self.stock.likes.next_multiple_of(posts) + number;
        match turn % 2 {
            0 if number < self.stock.likes => number,
            0 => self.next_toggled(),
            _ => new,
        }
    }

    /// The number of a new like of a rising post.
    fn next_rising(&self) -> u64 {
        let (turn, posts) = (self.risen.fetch_add(1, Ordering::Relaxed), self.stock.posts());
        self.stock.likes.next_multiple_of(posts) + turn / RISING_POSTS * posts + turn % RISING_POSTS
    }
}

impl Client {
    fn run(mut self, mut random: Random) -> Clicks {
        while !self.shared.stopped.load(Ordering::Relaxed) {
            self.toggle(self.shared.next_toggled(), 1 + random.below(CLICKS_MAX));
            let rising = self.shared.next_rising();
            self.toggle(rising, 1);
            let post = rising % self.shared.stock.posts();
            self.send("GET", post, "");
            std::thread::sleep(PAUSE);
        }
        self.clicks
    }

    /// Clicks on a like so many times, or until a request fails.
    fn toggle(&mut self, number: u64, clicks: usize) {
        let first = u32::from(number < self.shared.stock.likes);
        let mut like = Toggled { first, attempted: first, acknowledged: Vec::new() };
        for _ in 0..clicks {
            let start = Instant::now();
            like.attempted += 1;
            if self.click(number, like.attempted, self.sends_seen).is_none() {
                break;
            }
            like.acknowledged.push(start..Instant::now());
            self.shared.acknowledgements.fetch_add(1, Ordering::Relaxed);
        }
        assert!(self.clicks.likes.insert(number, like).is_none(), "two users share a like");
    }

    /// Raises a like to `version`. After a stale response to a request without `seen`, this repeats the request with `seen`.
    fn click(&mut self, number: u64, version: u32, with_seen: bool) -> Option<()> {
        let (stock, method) = (self.shared.stock, if version % 2 == 1 { "PUT" } else { "DELETE" });
        let seen = if with_seen { format!("?seen={}", version - 1) } else { String::new() };
        let path = format!("/likes/{}{seen}", stock.ids(number).1);
        let answer = self.send(method, number % stock.posts(), &path)?;
        if answer.version == Some(version) {
            return Some(());
        }
        let (post, _) = stock.ids(number);
        let stale = self.line(&format!("{method} {post}{path}: {answer:?}, not version {version}"));
        assert!(!with_seen, "{stale}");
        self.clicks.stale.push(stale);
        self.click(number, version, true)
    }

    /// Sends a request about a post, and records a failure or a count that went back.
    fn send(&mut self, method: &str, post: u64, path: &str) -> Option<Answer> {
        self.clicks.requests += 1;
        let answer = self.request(method, &format!("{}/v1/posts/post-{post}{path}", self.url));
        let problem = |this: &Self, what| this.line(&format!("{method} post-{post}{path}: {what}"));
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                self.clicks.failures.push(problem(self, error));
                return None;
            }
        };
        if let Some(count) = self.counts.get_mut(post as usize) {
            let before = std::mem::replace(count, answer.likes);
            if answer.likes < before {
                let what = format!("{} likes after {before}", answer.likes);
                self.clicks.stale.push(problem(self, what));
            }
        }
        Some(answer)
    }

    fn request(&self, method: &str, url: &str) -> Result<Answer, String> {
        let request = ureq::http::Request::builder().method(method).uri(url).body("").unwrap();
        let mut response = self.agent.run(request).map_err(|error| error.to_string())?;
        let body = response.body_mut().read_to_string().map_err(|error| error.to_string())?;
        match response.status().as_u16() {
            200 => Ok(serde_json::from_str(&body).unwrap()),
            503 => Err(body),
            status => panic!("{method} {url}: {status}: {body}"),
        }
    }

    /// A line for a report, with the time as in the logs of the nodes.
    fn line(&self, text: &str) -> String {
        let now = humantime::format_rfc3339_millis(std::time::SystemTime::now());
        format!("{now} at {}: {text}", self.name)
    }
}

/// The number of lines, and the first of them.
fn summary(lines: &[String]) -> String {
    format!("{}\n{}", lines.len(), lines[..lines.len().min(12)].join("\n"))
}
