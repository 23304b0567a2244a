//! Tells a stream of counts when one of its posts has changed, and limits how many streams are told in a second.
//!
//! ```text
//! like ──> one task compares the digests of the watched posts
//!            └──> queue of the streams whose post has changed ──> a few are woken every 10 ms, oldest first
//! ```
//!
//! A stream is in the queue at most once, and reads the counts only when its turn comes. So the readers of a popular post
//! get fewer updates as their number grows, and each update has the latest count.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::id::{Kinds, PostId};
use likewise_state::state::State;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use tokio::task::coop::consume_budget;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep};

use super::ROUND;
use crate::stream_log::StreamLog;

/// How many streams are woken together, for each worker. Their updates take about a millisecond, and a like may wait as long.
const TURN_STREAMS: usize = 50;

/// The shortest pause between two turns. So each worker sends at most 5,000 updates a second.
const TURN_PAUSE: Duration = Duration::from_millis(10);

/// After a turn or a comparison, the task pauses at least this many times as long as the work took. The work takes longer
/// on a busy node, so live counts are the first thing that slows down.
const PAUSE_FACTOR: u32 = 4;

/// The longest pause. A process that was stopped measures any time.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The posts that streams of counts watch.
pub(crate) struct Watchlist {
    state: Arc<State>,
    stream_log: Arc<StreamLog>,
    lists: Mutex<Lists>,
    /// Notified when a stream joins the queue.
    queued: Notify,
    /// Notified when the last stream has ended.
    emptied: Notify,
}

#[derive(Default)]
struct Lists {
    slots: BTreeMap<usize, WatchedSlot>,
    queue: VecDeque<Arc<Bell>>,
    last_number: u64,
    has_task: bool,
}

#[derive(Default)]
struct WatchedSlot {
    /// The digest at the last comparison. While it is unchanged, so are the posts.
    digest: Option<Digest>,
    posts: BTreeMap<String, WatchedPost>,
}

struct WatchedPost {
    version: Version,
    /// The streams, by their numbers.
    bells: BTreeMap<u64, Arc<Bell>>,
}

/// The number of likes and the digest of a post. They differ after every change.
type Version = (u64, Digest);

/// Wakes one stream.
#[derive(Default)]
struct Bell {
    is_queued: AtomicBool,
    rung: Notify,
}

/// The entry of one stream in the [`Watchlist`]. Dropping it removes the entry.
pub(super) struct Watch {
    list: Arc<Watchlist>,
    number: u64,
    bell: Arc<Bell>,
    posts: Vec<(String, usize)>,
}

impl Watchlist {
    pub(crate) fn new(state: Arc<State>, stream_log: Arc<StreamLog>) -> Arc<Self> {
        let (queued, emptied) = (Notify::new(), Notify::new());
        Arc::new(Self { state, stream_log, lists: Mutex::default(), queued, emptied })
    }

    /// Watches these posts, each with its slot, from now on.
    pub(super) fn watch<'a>(
        self: &Arc<Self>,
        posts: impl Iterator<Item = (PostId<'a>, usize)>,
    ) -> Watch {
        let posts = Vec::from_iter(posts.map(|(post, slot)| (post.as_str().to_owned(), slot)));
        let bell = Arc::<Bell>::default();
        let mut lists = self.lists.lock();
        if !std::mem::replace(&mut lists.has_task, true) {
            tokio::spawn(self.clone().run(self.stream_log.watch()));
        }
        lists.last_number += 1;
        let number = lists.last_number;
        for (post, slot) in &posts {
            let unwatched = || WatchedPost { version: self.version(post), bells: BTreeMap::new() };
            let slot = lists.slots.entry(*slot).or_default();
            let watched = slot.posts.entry(post.clone()).or_insert_with(unwatched);
            watched.bells.insert(number, bell.clone());
        }
        drop(lists);
        Watch { list: self.clone(), number, bell, posts }
    }

    fn version(&self, post: &str) -> Version {
        let summary = self.state.post(PostId::new(post).expect("the id was valid"), Kinds::ALL);
        (summary.likes, summary.digest)
    }

    /// Runs while there are streams, so that a like costs nothing extra on a node without them.
    async fn run(self: Arc<Self>, changes: watch::Receiver<()>) {
        tokio::select! {
            () = self.compare_after_changes(changes) => {}
            () = self.wake_in_turns() => {}
            () = self.until_empty() => {}
        }
    }

    async fn until_empty(&self) {
        loop {
            self.emptied.notified().await;
            let mut lists = self.lists.lock();
            if lists.slots.is_empty() {
                *lists = Lists::default();
                return;
            }
        }
    }

    async fn compare_after_changes(&self, mut changes: watch::Receiver<()>) {
        while changes.changed().await.is_ok() {
            let began = Instant::now();
            let slots = Vec::from_iter(self.lists.lock().slots.keys().copied());
            for slot in slots {
                self.compare(slot);
                consume_budget().await;
            }
            pause(began, ROUND).await;
        }
    }

    /// Queues the streams of the posts in this slot that have changed.
    fn compare(&self, slot: usize) {
        let Lists { slots, queue, .. } = &mut *self.lists.lock();
        let Some(watched) = slots.get_mut(&slot) else { return };
        // The digest is read first. If a like comes in between, the next comparison reads its post again.
        let digest = self.state.slot_digest(slot);
        if watched.digest.replace(digest) == Some(digest) {
            return;
        }
        for (id, post) in &mut watched.posts {
            let version = self.version(id);
            if std::mem::replace(&mut post.version, version) != version {
                post.bells.values().for_each(|bell| bell.join(queue));
                self.queued.notify_one();
            }
        }
    }

    async fn wake_in_turns(&self) {
        let streams_max = TURN_STREAMS * Handle::current().metrics().num_workers();
        loop {
            let began = Instant::now();
            if self.wake(streams_max) == 0 {
                self.queued.notified().await;
                continue;
            }
            // The streams run meanwhile, and so does whatever else waits for this worker.
            yield_now().await;
            pause(began, TURN_PAUSE).await;
        }
    }

    /// Wakes the first streams of the queue, and returns how many.
    fn wake(&self, streams_max: usize) -> usize {
        let queue = &mut self.lists.lock().queue;
        let streams = streams_max.min(queue.len());
        for bell in queue.drain(..streams) {
            bell.is_queued.store(false, Ordering::Relaxed);
            bell.rung.notify_one();
        }
        streams
    }
}

/// Pauses after work that `began` then, for at least `shortest`.
async fn pause(began: Instant, shortest: Duration) {
    sleep((began.elapsed() * PAUSE_FACTOR).clamp(shortest, PAUSE_MAX)).await;
}

impl Bell {
    fn join(self: &Arc<Self>, queue: &mut VecDeque<Arc<Self>>) {
        if !self.is_queued.swap(true, Ordering::Relaxed) {
            queue.push_back(self.clone());
        }
    }
}

impl Watch {
    /// Waits until one of the posts has changed, and the turn of this stream has come.
    pub(super) async fn turn(&self) {
        self.bell.rung.notified().await;
    }

    /// Asks for a turn because of a change from before the watch began.
    pub(super) fn ask_for_turn(&self) {
        self.bell.join(&mut self.list.lists.lock().queue);
        self.list.queued.notify_one();
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        let slots = &mut self.list.lists.lock().slots;
        for (post, slot) in &self.posts {
            let posts = &mut slots.get_mut(slot).expect("the slot is watched").posts;
            let bells = &mut posts.get_mut(post).expect("the post is watched").bells;
            bells.remove(&self.number);
            if bells.is_empty() {
                posts.remove(post);
            }
            if posts.is_empty() {
                slots.remove(slot);
            }
        }
        if slots.is_empty() {
            self.list.emptied.notify_one();
        }
    }
}

#[cfg(test)]
mod tests;
