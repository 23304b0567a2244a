//! Collects the [removals](crate::encoding::removals) for the next batch.
//!
//! A removal is noted while the slot of its post is still locked. So a thread that finds the like gone, and then waits for
//! the next batch, has waited for the removal too.
//!
//! The removals of a post's floor are in the batch of the floor. Those of a user's floor may follow in later batches, which a
//! crash can lose. So a recovery notes these again, and only these.

use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;

use crate::algebra::floor::Floors;
use crate::algebra::id::{Kind, Like, PostId};
use crate::algebra::value::Value;
use crate::encoding::removals::{LikeId, Removal, Removals};
use crate::mistake;
use crate::state::State;
use crate::store::cut::Cut;

/// Bytes of removals that wait for a batch: those of a million likes. Any more make the list
/// [incomplete](Removals::is_incomplete), and consumers of the change feed get a replay.
const BYTES_MAX: usize = 64 << 20;

/// The removals that no batch has yet.
#[derive(Default)]
pub(crate) struct Pending {
    /// Locked last, and only for a moment.
    removals: Mutex<Removals>,
    /// It saves the lock, and is written only under it.
    are_some: AtomicBool,
    pub(super) is_recovering: AtomicBool,
}

impl State {
    /// The id of a like in the change feed.
    #[must_use]
    pub fn like_id(&self, like: Like<'_>) -> LikeId {
        let ids = [like.post.as_str(), like.kind.as_str(), like.user.as_str()];
        LikeId(self.keys.digest.hash(b"like", ids))
    }

    /// Whether [`Self::take_removals`] would return any.
    #[must_use]
    #[inline]
    pub fn has_removals(&self) -> bool {
        self.pending.are_some.load(Ordering::Relaxed)
    }

    /// The removals since the last call, for the journal.
    #[must_use]
    #[inline]
    pub fn take_removals(&self) -> Removals {
        if !self.has_removals() {
            return Removals::default();
        }
        let mut removals = self.pending.removals.lock();
        self.pending.are_some.store(false, Ordering::Relaxed);
        std::mem::take(&mut removals)
    }

    /// The same without taking them.
    #[must_use]
    pub fn copy_removals(&self) -> Removals {
        self.pending.removals.lock().clone()
    }

    /// Likes may have been removed elsewhere while this node did not have their slots.
    pub fn note_unknown_removals(&self) {
        let mut removals = self.pending.removals.lock();
        removals.is_incomplete = true;
        self.pending.are_some.store(true, Ordering::Relaxed);
    }

    /// A recovery begins, which [`Self::end_recovery`] ends.
    pub fn begin_recovery(&self) {
        self.pending.is_recovering.store(true, Ordering::Relaxed);
    }

    /// A floor has made an entry void. An unlike needs no note: consumers have no row for it, or have yet to read it.
    #[cold]
    pub(super) fn note_removed(&self, like: Like<'_>, value: Value) {
        if value.liked() {
            let id = Some(self.like_id(like));
            self.note(Removal { post: like.post, kind: like.kind, id, length: value.length() });
        }
    }

    /// An entry was not merged. In a recovery, that can be because the floor of its user came first.
    #[inline]
    pub(super) fn note_if_void(&self, like: Like<'_>, value: Value) {
        let floors = || Floors { user: self.user_floor(like.user), ..Floors::default() };
        if self.pending.is_recovering.load(Ordering::Relaxed) && !floors().keeps(value.length()) {
            self.note_removed(like, value);
        }
    }

    /// The floor of a post has cut entries off one of its kinds.
    pub(super) fn note_cut(&self, post: PostId<'_>, kind: Kind<'_>, cut: &Cut) {
        mistake!("the floor of a post leaves no removals" => return);
        if self.pending.is_recovering.load(Ordering::Relaxed) {
            return;
        }
        self.note(Removal { post, kind, id: None, length: cut.floor });
        mistake!("the floor of a post is taken to be above all that it removes" => return);
        let mut buffer = Vec::new();
        for (user, value) in cut.above_floor() {
            if let Some(user) = self.store.ids.user(user, &mut buffer) {
                self.note_removed(Like { post, kind, user }, value);
            }
        }
    }

    fn note(&self, removal: Removal<'_>) {
        let mut removals = self.pending.removals.lock();
        if removals.as_bytes().len() < BYTES_MAX {
            removals.push(removal);
        } else {
            removals.is_incomplete = true;
        }
        self.pending.are_some.store(true, Ordering::Relaxed);
    }
}
