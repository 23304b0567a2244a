//! The state of the screen: the last snapshot, the changes since the one before, and the user's choices.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use likewise_args::reads::TopArgs;

use crate::top::rates::Rates;
use crate::top::sample::{Report, Snapshot};

/// The number of samples in a plot.
const HISTORY_MAX: usize = 240;

/// The state of the connection to the node.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Connection {
    /// The first request has no answer yet.
    Connecting,
    /// The last request succeeded.
    Live,
    /// The last request failed.
    Lost {
        /// The time of the first failure.
        since: Instant,
        /// The reason, and what to do about it.
        why: String,
        /// The time of the next request.
        next: Instant,
    },
}

/// The table that the arrow keys move in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Focus {
    /// The members.
    Members,
    /// The posts.
    Posts,
}

/// What the user is typing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Prompt {
    /// The kind of the likes.
    Kind,
    /// The beginning of the ids of posts.
    Filter,
}

/// How the posts are sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    /// The most liked ones first, as the node sends them.
    Likes,
    /// Those with the most new likes first.
    Change,
    /// By id.
    Id,
}

/// Everything that the screen shows.
#[derive(Clone, Debug)]
pub(super) struct Model {
    pub(super) now: Instant,
    pub(super) url: String,
    pub(super) interval: Duration,
    pub(super) connection: Connection,
    pub(super) snapshot: Option<Snapshot>,
    pub(super) rates: Option<Rates>,
    /// The rates of the last snapshots, newest last.
    pub(super) history: VecDeque<Rates>,
    /// The change in likes of each post since the previous snapshot. Posts that were not in it are missing here.
    pub(super) changes: BTreeMap<String, i64>,
    pub(super) paused: bool,
    pub(super) focus: Focus,
    pub(super) member: usize,
    pub(super) post: usize,
    pub(super) order: Order,
    /// The post that is open.
    pub(super) opened: Option<String>,
    pub(super) typed: Option<(Prompt, String)>,
    pub(super) help: bool,
}

impl Model {
    /// A screen without data.
    pub(super) fn new(url: String, args: &TopArgs, now: Instant) -> Self {
        Self {
            now,
            url,
            interval: args.interval,
            connection: Connection::Connecting,
            snapshot: None,
            rates: None,
            history: VecDeque::new(),
            changes: BTreeMap::new(),
            paused: false,
            focus: Focus::Posts,
            member: 0,
            post: 0,
            order: Order::Likes,
            opened: None,
            typed: None,
            help: false,
        }
    }

    /// Applies a report. While the screen is paused, late reports have no effect.
    pub(super) fn apply(&mut self, report: Report) {
        if self.paused {
            return;
        }
        match report {
            Report::Snapshot(snapshot) => self.apply_snapshot(*snapshot),
            Report::Lost { why, retry } => {
                let since = match self.connection {
                    Connection::Lost { since, .. } => since,
                    _ => self.now,
                };
                self.connection = Connection::Lost { since, why, next: self.now + retry };
            }
        }
    }

    fn apply_snapshot(&mut self, snapshot: Snapshot) {
        self.connection = Connection::Live;
        self.changes.clear();
        if let Some(before) = &self.snapshot {
            if before.kind == snapshot.kind {
                let earlier: BTreeMap<&str, u64> =
                    before.posts.iter().map(|(post, likes)| (post.as_str(), *likes)).collect();
                for (post, likes) in &snapshot.posts {
                    let Some(earlier) = earlier.get(post.as_str()) else { continue };
                    let change = likes.cast_signed().wrapping_sub(earlier.cast_signed());
                    self.changes.insert(post.clone(), change);
                }
            }
            let time = snapshot.at.saturating_duration_since(before.at);
            let samples = before.metrics.as_ref().zip(snapshot.metrics.as_ref());
            self.rates = samples.and_then(|(before, after)| Rates::between(before, after, time));
            self.history.extend(self.rates.clone());
            while self.history.len() > HISTORY_MAX {
                self.history.pop_front();
            }
        }
        self.member = self.member.min(snapshot.members.len().saturating_sub(1));
        self.post = self.post.min(snapshot.posts.len().saturating_sub(1));
        self.snapshot = Some(snapshot);
        self.sort();
    }

    /// Sorts the posts in the next order.
    pub(super) fn sort_differently(&mut self) {
        self.order = match self.order {
            Order::Likes => Order::Change,
            Order::Change => Order::Id,
            Order::Id => Order::Likes,
        };
        self.sort();
    }

    fn sort(&mut self) {
        let Some(snapshot) = &mut self.snapshot else { return };
        let change = |post: &str| self.changes.get(post).copied().unwrap_or_default();
        snapshot.posts.sort_by(|(a, likes), (b, others)| match self.order {
            Order::Likes => others.cmp(likes).then_with(|| a.cmp(b)),
            Order::Change => change(b).cmp(&change(a)).then_with(|| others.cmp(likes)),
            Order::Id => a.cmp(b),
        });
    }

    /// Whether the data on the screen may be outdated.
    pub(super) const fn is_stale(&self) -> bool {
        !matches!(self.connection, Connection::Live)
    }

    /// The selected row of the focused table, and its number of rows.
    pub(super) fn selection(&mut self) -> (&mut usize, usize) {
        let snapshot = self.snapshot.as_ref();
        match self.focus {
            Focus::Members => {
                (&mut self.member, snapshot.map_or(0, |snapshot| snapshot.members.len()))
            }
            Focus::Posts => (&mut self.post, snapshot.map_or(0, |snapshot| snapshot.posts.len())),
        }
    }
}
