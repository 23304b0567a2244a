//! Likes with numbers, so that a test can write millions of them and find each in an export.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::time::{Duration, UNIX_EPOCH};

use crate::client::agent;
use crate::wait::check;

/// The likes of a post in the stock, and the average of a user.
const LIKES_PER_POST: u64 = 10;
const LIKES_PER_USER: u64 = 20;

/// The lines of a bulk write, and the number of writers.
const LINES: u64 = 10_000;
const WRITERS: u64 = 2;

/// How often a bulk write is sent. On a busy machine, the second copy of so many likes can take longer than a node waits.
const ATTEMPTS_MAX: u32 = 5;

/// How long a bulk write or an export may take.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(1800);

/// The likes that a cluster has at the start of a test. Greater numbers name further likes of the same posts.
#[derive(Clone, Copy, Debug)]
pub struct Stock {
    /// The number of likes.
    pub likes: u64,
}

/// The state of a like. The default is that of an untouched one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Row {
    /// The version, which is odd for a like.
    pub version: u32,
    /// The time in seconds since 1970, or 0 for an unlike.
    pub at: u32,
}

/// The likes and unlikes of the posts of a stock, by their numbers.
#[derive(Debug)]
pub struct Rows {
    stock: Stock,
    stocked: Vec<Row>,
    further: BTreeMap<u64, Row>,
}

impl Stock {
    /// The number of posts. Like `n` belongs to post `n % posts`.
    pub const fn posts(self) -> u64 {
        self.likes / LIKES_PER_POST
    }

    /// The version of a like before any click: 1 for a like of the stock, and 0 for a further one.
    pub fn first_version(self, number: u64) -> u32 {
        u32::from(number < self.likes)
    }

    /// The ids of the post and the user of a like.
    pub fn ids(self, number: u64) -> (String, String) {
        (format!("post-{}", number % self.posts()), format!("user-{}", self.user(number)))
    }

    /// The first likes of all posts come from one group of users, the second ones from the next group, and so on.
    const fn user(self, number: u64) -> u64 {
        let scattered = number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
        number / self.posts() * self.group() + scattered % self.group()
    }

    const fn group(self) -> u64 {
        self.posts().div_ceil(LIKES_PER_USER)
    }

    /// Writes the stock at the node with this URL.
    pub fn write(self, url: &str) {
        let write = |writer: u64| {
            let agent = agent(TRANSFER_TIMEOUT);
            for first in (writer * LINES..self.likes).step_by((WRITERS * LINES) as usize) {
                let lines = String::from_iter((first..self.likes.min(first + LINES)).map(|like| {
                    let (post, user) = (like % self.posts(), self.user(like));
                    format!("{{\"post\":\"post-{post}\",\"user\":\"user-{user}\",\"seen\":0}}\n")
                }));
                for attempt in 1..=ATTEMPTS_MAX {
                    let mut response = agent.post(format!("{url}/v1/likes")).send(&lines).unwrap();
                    let answer = response.body_mut().read_to_string().unwrap();
                    if response.status() == 200 && answer.contains("\"rejected\":0") {
                        break;
                    }
                    let may_retry = answer.contains("/problems/outcome-unknown");
                    assert!(may_retry && attempt < ATTEMPTS_MAX, "{answer}");
                }
            }
        };
        std::thread::scope(|scope| {
            for writer in 0..WRITERS {
                scope.spawn(move || write(writer));
            }
        });
    }

    /// Exports the likes of the posts of the stock from the node with this URL.
    pub fn export(self, url: &str) -> Rows {
        let mut response = agent(TRANSFER_TIMEOUT).get(format!("{url}/v1/export")).call().unwrap();
        assert_eq!(response.status(), 200, "{:?}", response.body_mut().read_to_string());
        let mut rows = Rows::new(self);
        for line in BufReader::new(response.body_mut().as_reader()).lines() {
            let line = line.unwrap();
            if let Some(rest) = line.strip_prefix("{\"post\":\"post-") {
                let (post, user, row) = parse(rest).unwrap_or_else(|| panic!("invalid: {line}"));
                rows.insert(post, user, row).unwrap();
            }
        }
        rows
    }
}

impl Rows {
    /// No rows.
    pub fn new(stock: Stock) -> Self {
        let stocked = vec![Row::default(); stock.likes as usize];
        Self { stock, stocked, further: BTreeMap::new() }
    }

    /// Adds the row of the post and the user with these numbers.
    ///
    /// # Errors
    /// If there is such a row already, or if no like has this post and this user.
    pub fn insert(&mut self, post: u64, user: u64, row: Row) -> Result<(), String> {
        let number = user / self.stock.group() * self.stock.posts() + post;
        check(self.stock.user(number) == user, || format!("user-{user} never liked post-{post}"))?;
        let stocked = self.stocked.get_mut(number as usize);
        let place = stocked.unwrap_or_else(|| self.further.entry(number).or_default());
        let before = std::mem::replace(place, row);
        check(before.version == 0, || format!("user-{user} is twice at post-{post}"))
    }

    /// The row with this number.
    pub fn row(&self, number: u64) -> Row {
        let row = self.stocked.get(number as usize).or_else(|| self.further.get(&number));
        row.copied().unwrap_or_default()
    }

    /// The numbers and rows of the whole stock, and of the further likes that exist.
    pub fn iter(&self) -> impl Iterator<Item = (u64, Row)> {
        (0..).zip(self.stocked.iter().copied()).chain(self.further.iter().map(|it| (*it.0, *it.1)))
    }
}

/// Reads a line of an export from the number of its post on. A JSON parser would take minutes without optimization.
fn parse(line: &str) -> Option<(u64, u64, Row)> {
    let (post, rest) = line.split_once('"')?;
    let (user, rest) = rest.strip_prefix(",\"user\":\"user-")?.split_once('"')?;
    let (version, at) = match rest.strip_prefix(",\"liked\":true,\"seen\":") {
        Some(rest) => {
            let (version, rest) = rest.split_once(',')?;
            let at = humantime::parse_rfc3339(rest.strip_prefix("\"at\":\"")?.strip_suffix("\"}")?);
            (version, at.ok()?.duration_since(UNIX_EPOCH).ok()?.as_secs() as u32)
        }
        None => (rest.strip_prefix(",\"liked\":false,\"seen\":")?.strip_suffix('}')?, 0),
    };
    Some((post.parse().ok()?, user.parse().ok()?, Row { version: version.parse().ok()?, at }))
}
