//! A page of the feed, and its items.

use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::Floor;
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::mistake;
use likewise_state::removals::Removal;
use likewise_state::value::Value;

use crate::answer::{Answer, Changes};
use crate::cursor::{Cursor, Rows};
use crate::question::{FeedProgress, Followed, Source};

/// The answer to one request of a consumer.
#[derive(Clone, Debug)]
pub struct FeedPage {
    /// Where the next page begins.
    pub cursor: Cursor,
    /// Whether another page is ready.
    pub more: bool,
    /// The numbers of the shards that have not answered.
    pub unavailable: Vec<usize>,
    pub(crate) answers: Vec<Answer>,
    pub(crate) sweep: Option<Vec<Source>>,
}

/// Something that a consumer has to do. Except for the sweep, which is the last item, their order is irrelevant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Item<'a> {
    /// Overwrite the row of a like, or delete it if the value is not liked.
    Like {
        /// The like.
        like: Like<'a>,
        /// Its present value. The version can be lower than one that was sent before, if the node that had the higher
        /// version has lost its disk.
        value: Value,
        /// Whether only the scan of a replay has found it.
        is_replay: bool,
        /// The source of the row.
        source: Source,
    },
    /// Delete rows.
    Removed(Removal<'a>),
    /// Overwrite a count.
    Count {
        /// The post.
        post: PostId<'a>,
        /// The kind.
        kind: Kind<'a>,
        /// The present number of likes.
        likes: u64,
        /// The source of the count.
        source: Source,
    },
    /// Delete the rows and zero the counts of all other sources.
    Sweep(&'a [Source]),
}

impl FeedPage {
    /// The items, unless the consumer wants [entries](Self::entries).
    pub fn items(&self) -> impl Iterator<Item = Item<'_>> {
        self.answers.iter().flat_map(Answer::items).chain(self.sweep.as_deref().map(Item::Sweep))
    }

    /// How many items there are, without the sweep. O(shards).
    #[must_use]
    pub fn items_len(&self) -> usize {
        let len = |Changes { logged, replayed, removals, counts }: &Changes| {
            logged.len() + replayed.len() + removals.len() + counts.len()
        };
        self.answers.iter().map(|answer| len(&answer.changes)).sum()
    }

    /// The entries for a backup.
    pub fn entries(&self) -> impl Iterator<Item = (Entry<'_>, Value)> {
        let changes = self.answers.iter().map(|answer| &answer.changes);
        changes.flat_map(|shard| shard.logged.entries().chain(shard.replayed.entries()))
    }

    /// Like [`Self::entries`], without decoding them.
    #[must_use]
    pub fn into_entries(self) -> Vec<Delta> {
        let changes = self.answers.into_iter().map(|answer| answer.changes);
        changes.flat_map(|shard| [shard.logged, shard.replayed]).collect()
    }

    /// Whether a replay has begun whose sweep is still to come.
    #[must_use]
    pub fn is_replaying(&self) -> bool {
        self.cursor.rows == Rows::Unswept
    }

    /// Whether the consumer has nothing to do, and nothing more to ask for.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        !self.more && self.items().next().is_none() && self.entries().next().is_none()
    }

    /// The shards that have answered, with their nodes and how far the consumer has come there.
    pub fn followed(&self) -> impl Iterator<Item = (usize, Followed, FeedProgress)> {
        let answered = self.cursor.shards.iter().enumerate();
        let answered = answered.filter(|(shard, _)| !self.unavailable.contains(shard));
        answered.filter_map(|(shard, &follower)| Some((shard, follower?.node, follower?.progress)))
    }
}

impl Answer {
    /// The items of this shard.
    pub fn items(&self) -> impl Iterator<Item = Item<'_>> {
        let (source, changes) = (self.progress().source(), &self.changes);
        let lists = [(&changes.logged, false), (&changes.replayed, true)];
        let likes = lists.into_iter().flat_map(move |(list, is_replay)| {
            list.likes().map(move |(like, value)| Item::Like { like, value, is_replay, source })
        });
        let removals = changes.removals.iter().map(|removal| {
            mistake!("a removal takes likes of any version" =>
            let removal = Removal { length: likewise_state::length::CausalLength::MAX, ..removal });
            Item::Removed(removal)
        });
        let counts = changes.counts.iter().filter_map(move |(entry, likes, _)| match entry {
            Entry::Floor(Floor::Kind(post, kind)) => {
                Some(Item::Count { post, kind, likes, source })
            }
            _ => None,
        });
        likes.chain(removals).chain(counts)
    }
}
