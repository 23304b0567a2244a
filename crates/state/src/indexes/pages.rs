//! Holds the [kept pages](crate::reads::kept_pages) of popular posts.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::encoding::digest::Digest;
use crate::indexes::cache::Cache;

/// The link of a post, and the encoding, the order and the length of the page.
pub(crate) type PageKey = (u64, &'static str, u8, usize);

/// The pages of a state.
#[derive(Default)]
pub(crate) struct Pages {
    pub(crate) cache: Cache<PageKey, Page>,
    /// How many pages were ever kept.
    count: AtomicU64,
}

pub(crate) struct Page {
    /// Of the entries of the post, when the page was read.
    pub(crate) digest: Digest,
    pub(crate) bytes: Box<[u8]>,
}

impl Pages {
    /// Keeps a page. To make room, it drops the pages that were kept first.
    pub(crate) fn put(&self, key: PageKey, page: Page) {
        let (number, bytes) = (self.count.fetch_add(1, Ordering::Relaxed), page.bytes.len());
        self.cache.put(key, Arc::new(page), number, bytes);
    }
}
