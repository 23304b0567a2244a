//! What request threads know of where posts are: which slots this node answers for, and which shards have the others.
//!
//! A slot can leave while a thread reads it. So the thread notes the [`PlacementEpoch`] first, and asks elsewhere if the
//! epoch has changed afterwards. A thread that writes is waited for instead: see [`crate::replication::shared_batch`].

use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use likewise_state::slot::{SharedSlots, Slots};
use parking_lot::Mutex;
use siphasher::sip::SipHasher13;

use crate::cluster::shard::Shards;

/// The replica writes it, and all threads read it.
#[derive(Debug)]
pub struct Directory {
    here: SharedSlots,
    /// Twice the number of changes of `here`, plus 1 while `here` has all slots. So a thread learns both with one load.
    epoch: AtomicU64,
    layout: Mutex<Arc<Layout>>,
    layouts: AtomicU64,
}

/// Stands for the slots that this node answered for at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlacementEpoch(u64);

impl PlacementEpoch {
    /// Whether these were all slots.
    #[must_use]
    pub const fn is_for_all(self) -> bool {
        self.0 & 1 == 1 || !cfg!(feature = "shards")
    }
}

/// The shards that answer for the slots. While slots move, they are not the owners yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    /// The shards, each with at least one slot.
    pub shards: Shards,
    /// Their names, for cursors. If no map divides the slots like this, each also has a hash of its slots.
    pub labels: Vec<String>,
}

impl Layout {
    fn new(shards: Shards) -> Self {
        let names = Vec::from_iter(shards.iter().map(|(shard, _)| shard.clone()));
        let is_regular = names.len() == 1 || Shards::divided(&names) == shards;
        let label = |(shard, slots): (_, Slots)| {
            let mut hasher = SipHasher13::new();
            slots.iter().for_each(|slot| (slot as u16).to_le_bytes().hash(&mut hasher));
            if is_regular { format!("{shard}") } else { format!("{shard}:{:x}", hasher.finish()) }
        };
        Self { labels: shards.iter().map(label).collect(), shards }
    }
}

impl Default for Directory {
    /// That of a node that answers for all slots.
    fn default() -> Self {
        let here = SharedSlots::default();
        here.set(&Slots::ALL);
        Self {
            here,
            epoch: AtomicU64::new(1),
            layout: Mutex::new(Arc::new(Layout::new(Shards::default()))),
            layouts: AtomicU64::new(0),
        }
    }
}

impl Directory {
    /// The present epoch. Read it before [`Self::here`].
    #[must_use]
    #[inline]
    pub fn epoch(&self) -> PlacementEpoch {
        PlacementEpoch(self.epoch.load(Ordering::SeqCst))
    }

    /// The slots that this node answers for.
    #[must_use]
    pub fn here(&self) -> Slots {
        self.here.get()
    }

    /// Whether this node answers for a slot.
    #[must_use]
    pub fn has(&self, slot: usize) -> bool {
        self.here.contains(slot)
    }

    /// The present layout.
    #[must_use]
    pub fn layout(&self) -> Arc<Layout> {
        self.layout.lock().clone()
    }

    /// How often the layout has changed.
    #[must_use]
    #[inline]
    pub fn layouts(&self) -> u64 {
        self.layouts.load(Ordering::Relaxed)
    }

    pub(crate) fn publish(&self, here: Slots, shards: Shards) {
        if self.layout().shards != shards {
            *self.layout.lock() = Arc::new(Layout::new(shards));
            self.layouts.fetch_add(1, Ordering::Relaxed);
        }
        if here != self.here() {
            self.here.set(&here);
            // The epoch changes after the slots do. So a thread that has seen the old slots has an old epoch.
            let changes = self.epoch().0 / 2 + 1;
            let next = 2 * changes + u64::from(here == Slots::ALL);
            self.epoch.store(next, Ordering::SeqCst);
        }
    }
}
