//! The node that a consumer asks: it decides whom to ask in each shard, and makes a page of the answers.
//!
//! | the followed node | then |
//! |---|---|
//! | answers, and can continue | its changes |
//! | answers, and can't | it begins a replay |
//! | does not answer | the shard is unavailable, and the others go on |
//! | has not answered for longer than the consumer's parameter `patience`, was replaced or forgotten, or has left for good | any ready node begins a replay |

use std::time::Duration;

use likewise_state::mistake;

use crate::answer::Answer;
use crate::cursor::{Cursor, Follower, Rows};
use crate::limits::PAGE_BYTES;
use crate::page::FeedPage;
use crate::question::{Followed, Read, Source, Start};

/// One request of a consumer.
#[derive(Clone, Debug)]
pub struct Request {
    /// Where the consumer is.
    pub cursor: Cursor,
    /// The most entries to examine.
    pub limit: u32,
    /// How long a followed node may be unavailable.
    pub patience: Duration,
    /// The time in seconds since 1970.
    pub now: u32,
    /// A random number, for the sources of replays that begin.
    pub random: u64,
}

impl Request {
    /// The first question for a shard, and the node that must answer it. Without one, any ready node of the shard can.
    #[must_use]
    pub fn question(&self, shard: usize) -> (Option<Followed>, Read) {
        match self.cursor.shards[shard] {
            Some(last) => (Some(last.node), self.read(shard, Start::After(last.progress))),
            None if self.cursor.rows == Rows::Partial => (None, self.read(shard, Start::Now)),
            None => (None, self.read(shard, Start::Replay)),
        }
    }

    /// The question for any ready node of a shard whose followed node has not answered, unless it is too early for that.
    /// `is_gone` tells whether the node is known not to come back.
    #[must_use]
    pub fn second_question(&self, shard: usize, is_gone: bool) -> Option<Read> {
        let since = self.cursor.shards[shard]?.unavailable_since.unwrap_or(self.now);
        // The clocks of two nodes may differ in both directions, and must not make the consumer wait forever.
        let waited = Duration::from_secs(self.now.abs_diff(since).into());
        (is_gone || waited >= self.patience).then(|| self.read(shard, Start::Replay))
    }

    /// The page of these answers: one for each shard, or `None` if the shard has not answered.
    #[must_use]
    pub fn finish(self, answers: Vec<Option<Answer>>) -> FeedPage {
        let Self { mut cursor, now, .. } = self;
        let (mut more, mut unavailable, mut answered) = (false, Vec::new(), Vec::new());
        let mut replaying = Vec::new();
        for (shard, (follower, answer)) in cursor.shards.iter_mut().zip(answers).enumerate() {
            let Some(answer @ Answer { head, .. }) = answer else {
                unavailable.push(shard);
                if let Some(follower) = follower {
                    follower.unavailable_since.get_or_insert(now);
                }
                continue;
            };
            let source = head.progress.source;
            let is_new = follower
                .map_or(cursor.rows != Rows::Partial, |last| last.progress.source != source);
            replaying.extend(is_new.then_some(shard));
            *follower = Some(Follower {
                node: head.node,
                progress: head.progress,
                unavailable_since: None,
            });
            more |= head.more;
            answered.push(answer);
        }
        if !replaying.is_empty() {
            if cursor.rows == Rows::Partial {
                // The sweep would take the rows of other shards that the consumer has from elsewhere.
                let shards = cursor.shards.iter_mut().enumerate();
                let others = shards.filter(|(shard, _)| !replaying.contains(shard));
                others.for_each(|(_, follower)| *follower = None);
            }
            cursor.rows = Rows::Unswept;
        }
        let sweep = sweep(&mut cursor);
        FeedPage { cursor, more, unavailable, answers: answered, sweep }
    }

    fn read(&self, shard: usize, start: Start) -> Read {
        let shards = self.cursor.shards.len() as u32;
        Read {
            start,
            wanted: self.cursor.wanted,
            source: Source(self.random.wrapping_add(shard as u64)),
            entries: self.limit / shards,
            bytes: PAGE_BYTES as u32 / shards,
        }
    }
}

/// The sources to keep, if the last replay has just ended. The sweep waits for the replays of all shards, because it removes
/// every row that they have not written yet.
fn sweep(cursor: &mut Cursor) -> Option<Vec<Source>> {
    let is_done =
        |follower: &Follower| follower.progress.scan.is_none() || mistake!("the sweep comes early");
    let source = |follower: &Option<Follower>| Some(follower.filter(is_done)?.progress.source);
    let sources = cursor.shards.iter().map(source).collect::<Option<_>>();
    let sources = sources.filter(|_| cursor.rows == Rows::Unswept)?;
    cursor.rows = Rows::Complete;
    mistake!("there is no sweep" => return None);
    Some(sources)
}
