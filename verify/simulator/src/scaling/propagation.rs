//! Measures how likes reach the nodes.

use std::time::Duration;

/// The likes of a run, by number.
pub(super) struct Likes {
    /// How many nodes a like must reach, without the one that merged it first.
    others: usize,
    likes: Vec<Like>,
    /// How many likes were acknowledged and have reached all nodes.
    arrived: usize,
}

struct Like {
    written: Duration,
    /// The node that merged it first.
    first: Option<usize>,
    acknowledged: Option<Duration>,
    /// How many other nodes have it.
    reached: usize,
    /// When half of the other nodes had it, and when the latest one got it.
    half: Duration,
    last: Duration,
}

/// The latency of likes, from the acknowledgement on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Latency {
    /// The median.
    pub p50: Duration,
    /// The 99th percentile.
    pub p99: Duration,
    /// The maximum.
    pub max: Duration,
}

impl Likes {
    /// Likes that `copies` nodes will have each.
    pub(super) const fn new(copies: usize) -> Self {
        Self { others: copies - 1, likes: Vec::new(), arrived: 0 }
    }

    /// A client writes a new like. Returns its number.
    pub(super) fn written(&mut self, now: Duration) -> usize {
        let (half, last) = (Duration::ZERO, Duration::ZERO);
        let like = Like { written: now, first: None, acknowledged: None, reached: 0, half, last };
        self.likes.push(like);
        self.likes.len() - 1
    }

    pub(super) fn acknowledged(&mut self, number: usize, now: Duration) {
        let like = &mut self.likes[number];
        like.acknowledged = Some(now);
        self.arrived += usize::from(like.reached == self.others);
    }

    /// A node has merged a like that was new to it.
    pub(super) fn merged(&mut self, number: usize, node: usize, now: Duration) {
        let like = &mut self.likes[number];
        if *like.first.get_or_insert(node) == node {
            return;
        }
        like.reached += 1;
        like.last = now;
        if like.reached == self.others.div_ceil(2) {
            like.half = now;
        }
        let is_everywhere = like.reached == self.others && like.acknowledged.is_some();
        self.arrived += usize::from(is_everywhere);
    }

    pub(super) const fn len(&self) -> usize {
        self.likes.len()
    }

    /// Whether these likes have reached all nodes.
    pub(super) fn have_arrived(&self, mut numbers: std::ops::Range<usize>) -> bool {
        // Usually the first one decides.
        self.arrived >= numbers.len() && numbers.all(|number| self.has_arrived(number))
    }

    fn has_arrived(&self, number: usize) -> bool {
        let like = &self.likes[number];
        like.reached == self.others && like.acknowledged.is_some()
    }

    /// The latencies until half of the other nodes, and all of them, had these likes.
    pub(super) fn latencies(&self, numbers: std::ops::Range<usize>) -> [Latency; 2] {
        let times: [fn(&Like) -> Duration; 2] = [|like| like.half, |like| like.last];
        times.map(|time| {
            let likes = self.likes[numbers.clone()].iter();
            // Replication starts before the sync ends, so all nodes can have a like before its client gets the answer.
            let took =
                likes.map(|like| time(like).saturating_sub(like.acknowledged.unwrap_or_default()));
            Latency::of(took.collect())
        })
    }

    /// How long the clients waited for their answers.
    pub(super) fn answers(&self, numbers: std::ops::Range<usize>) -> Latency {
        let likes = self.likes[numbers].iter();
        let took =
            likes.map(|like| like.acknowledged.unwrap_or_default().saturating_sub(like.written));
        Latency::of(took.collect())
    }
}

impl Latency {
    fn of(mut times: Vec<Duration>) -> Self {
        times.sort_unstable();
        let at = |share: f64| {
            let rank = (times.len() as f64 * share).ceil() as usize;
            times.get(rank.saturating_sub(1)).copied().unwrap_or_default()
        };
        Self { p50: at(0.5), p99: at(0.99), max: at(1.0) }
    }
}
