//! One client of a load: its turns, its requests, and the checks of each response.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Instant, SystemTime};

use serde::Deserialize;

use super::likes::{RISING_POSTS, last_version};
use super::{Pattern, Shared};
use crate::bulk::Refusal;
use crate::client::{agent, send};
use crate::random::Random;
use crate::record::Ids;
use crate::stock::Stock;

/// One in this many users of [`Pattern::InOrder`] is linearizable, if the options ask for that.
const LINEARIZABLE_EVERY: usize = 4;

/// The most clicks on one like of [`Pattern::Toggles`].
const CLICKS_MAX: usize = 4;

pub(super) struct Client {
    shared: Arc<Shared>,
    ids: Ids,
    agent: ureq::Agent,
    random: Random,
    /// The URL of the only node that this client uses, if it has one.
    home: Option<String>,
    sends_seen: bool,
    /// The last count that this client has seen of each rising post.
    counts: [u64; RISING_POSTS],
}

/// The fields of a response that clients check.
#[derive(Debug, Deserialize)]
struct Answer {
    likes: Option<u64>,
    version: Option<u32>,
}

impl Client {
    pub(super) fn new(
        shared: Arc<Shared>,
        number: usize,
        home: Option<String>,
        sends_seen: bool,
    ) -> Self {
        let ids = shared.outcomes().record.ids;
        let agent = agent(shared.options.timeout);
        let random = Random::new(number as u64);
        Self { shared, ids, agent, random, home, sends_seen, counts: [0; RISING_POSTS] }
    }

    pub(super) fn run(mut self) {
        while !self.shared.stopped.load(Ordering::Relaxed) {
            match self.shared.options.pattern {
                Pattern::Shuffled { .. } => {
                    let (like, version) = self.shared.likes.lock().unwrap().next_shuffled();
                    self.click(like, version);
                }
                Pattern::InOrder { .. } => self.write_and_read_back(),
                Pattern::Toggles(stock) => self.toggle_and_count(stock),
            }
            std::thread::sleep(self.shared.options.pause);
        }
    }

    fn write_and_read_back(&mut self) {
        let like = self.shared.likes.lock().unwrap().next_new();
        let clicks = last_version(like);
        if self.click_in_order(like, 0, clicks)
            && self.is_linearizable(like)
            && let Some(answer) = self.send("GET", like, &self.like_path(like, None))
        {
            // Every node must return the version that any node has acknowledged.
            assert_eq!(answer.version, Some(clicks), "a linearizable read of like {like}");
        }
    }

    fn toggle_and_count(&mut self, stock: Stock) {
        let like = self.shared.likes.lock().unwrap().next_toggled(stock);
        let clicks = 1 + self.random.below(CLICKS_MAX) as u32;
        self.click_in_order(like, stock.first_version(like as u64), clicks);
        let rising = self.shared.likes.lock().unwrap().next_rising(stock);
        self.click_in_order(rising, 0, 1);
        let (post, _) = self.ids.of(rising);
        self.send("GET", rising, &format!("/v1/posts/{post}"));
    }

    /// Clicks this many times on a like that has the version `first`. Stops and returns false if a request fails.
    fn click_in_order(&mut self, like: usize, first: u32, clicks: u32) -> bool {
        let is_shared = self.shared.outcomes().record.likes.contains_key(&like);
        assert!(!is_shared, "two clients have like {like}");
        (first + 1..=first + clicks).all(|version| self.click(like, version))
    }

    /// Raises a like to `version`, and returns whether a node has acknowledged that.
    fn click(&mut self, like: usize, version: u32) -> bool {
        // The attempt is recorded first. Otherwise an audit could find the version at a node, and report it as never sent.
        self.shared.outcomes().record.attempted(like, version);
        let method = if version % 2 == 1 { "PUT" } else { "DELETE" };
        let mut answer = None;
        if !self.sends_seen {
            let path = self.like_path(like, None);
            let Some(unguarded) = self.send(method, like, &path) else { return false };
            if unguarded.version == Some(version) {
                answer = Some(unguarded);
            } else {
                // The node has answered from an old state. The request with `seen` below corrects the like.
                self.note_stale(&format!("{method} {path}: {unguarded:?}, not version {version}"));
            }
        }
        if answer.is_none() {
            answer = self.send(method, like, &self.like_path(like, Some(version - 1)));
        }
        let Some(answer) = answer else { return false };
        let is_right = match self.shared.options.pattern {
            // A later request for the same like may have overtaken this one.
            Pattern::Shuffled { .. } => answer.version >= Some(version),
            Pattern::InOrder { .. } | Pattern::Toggles(_) => answer.version == Some(version),
        };
        assert!(is_right, "version {version} of like {like} was answered with {answer:?}");
        let mut outcomes = self.shared.outcomes();
        outcomes.record.acknowledged(like, version);
        outcomes.clicks += 1;
        true
    }

    fn is_linearizable(&self, like: usize) -> bool {
        self.shared.options.linearizable && like.is_multiple_of(LINEARIZABLE_EVERY)
    }

    fn like_path(&self, like: usize, seen: Option<u32>) -> String {
        let (post, user) = self.ids.of(like);
        let level = if self.is_linearizable(like) { "linearizable" } else { "local" };
        let seen = seen.map(|seen| format!("&seen={seen}")).unwrap_or_default();
        format!("/v1/posts/{post}/likes/{user}?consistency={level}{seen}")
    }

    /// Sends a request about a like or its post, and notes the outcome. Returns `None` if all attempts fail.
    fn send(&mut self, method: &str, like: usize, path: &str) -> Option<Answer> {
        let shared = Arc::clone(&self.shared);
        // The lock is held until the response, so that `Load::set_targets` waits for the requests to the old targets.
        let targets = shared.targets.read().unwrap();
        let urls = self.choose(&targets);
        shared.outcomes().requests += 1;
        let start = Instant::now();
        let mut errors = Vec::new();
        for url in &urls {
            match self.request(method, &format!("{url}{path}")) {
                Ok(answer) => {
                    self.check_count(like, &answer);
                    let mut outcomes = shared.outcomes();
                    outcomes.linearizable += usize::from(self.is_linearizable(like));
                    outcomes.slowest = outcomes.slowest.max(start.elapsed());
                    if let Some(error) = errors.pop() {
                        *outcomes.retried.entry(error).or_default() += 1;
                    }
                    return Some(answer);
                }
                Err(error) => errors.push(error),
            }
        }
        let failure = format!("{method} {path} at {urls:?}, {:?}: {errors:?}", start.elapsed());
        shared.outcomes().failures.push(dated(&failure));
        None
    }

    /// The URL for each attempt of a request.
    fn choose(&mut self, targets: &[String]) -> Vec<String> {
        if let Some(home) = &self.home {
            return vec![home.clone()];
        }
        let mut left = targets.to_vec();
        let attempts = if self.shared.options.retries { 2 } else { 1 };
        (0..attempts).map(|_| left.swap_remove(self.random.below(left.len()))).collect()
    }

    fn request(&self, method: &str, url: &str) -> Result<Answer, String> {
        // Only a response that was read to its end is an acknowledgement.
        let (status, body) = send(&self.agent, method, url, "")?;
        match status {
            200 => Ok(serde_json::from_str(&body).unwrap()),
            503 => {
                let Refusal { problem, detail, .. } = Refusal::parse(503, &body);
                Err(format!("{problem}: {detail}"))
            }
            status => panic!("{method} {url}: {status}: {body}"),
        }
    }

    /// Notes a count of a rising post that is lower than the last one that this client has seen.
    fn check_count(&mut self, like: usize, answer: &Answer) {
        let Pattern::Toggles(stock) = self.shared.options.pattern else { return };
        let post = like % stock.posts() as usize;
        if let Some(count) = self.counts.get_mut(post) {
            let likes = answer.likes.expect("a local response has the count");
            let before = std::mem::replace(count, likes);
            if likes < before {
                self.note_stale(&format!("post-{post} has {likes} likes after {before}"));
            }
        }
    }

    fn note_stale(&self, text: &str) {
        let home = self.home.as_deref().unwrap_or("any node");
        self.shared.outcomes().stale.push(dated(&format!("at {home}: {text}")));
    }
}

/// A line for a report, with the time as in the logs of the nodes.
fn dated(text: &str) -> String {
    format!("{} {text}", humantime::format_rfc3339_millis(SystemTime::now()))
}
