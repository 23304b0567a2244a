//! Keeps ids that nothing uses any more, while a reader that knows only their numbers is at work.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The readers that need one sort of ids. The sweep checks this under the lock of an id, and postpones its removal.
#[derive(Default)]
pub(crate) struct Holds(Arc<AtomicUsize>);

/// One reader, until it is dropped.
#[must_use]
pub(crate) struct Hold(Arc<AtomicUsize>);

impl Holds {
    pub(crate) fn hold(&self) -> Hold {
        self.0.fetch_add(1, Ordering::SeqCst);
        Hold(self.0.clone())
    }

    pub(crate) fn is_free(&self) -> bool {
        self.0.load(Ordering::SeqCst) == 0
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::SeqCst);
    }
}
