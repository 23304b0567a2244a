//! The first pages of popular posts, in the bytes in which they were last sent.
//!
//! A page is valid while the digest of its post's entries stays the same, so a click does nothing for it. A page has the
//! ids of users, so all pages are dropped whenever the state removes the id of a user.

use std::sync::Arc;

use crate::algebra::id::{Kind, PostId};
use crate::encoding::digest::Digest;
use crate::indexes::pages::{Page, PageKey};
use crate::reads::page::Order;
use crate::state::State;
use crate::storage::slot::PostRef;

/// A larger page is not kept. A page of 100 likes with ids of 40 bytes fits, and all pages together take about 16 MiB at most.
const PAGE_BYTES_MAX: usize = 16 << 10;

/// Tells the first pages of one post apart.
#[derive(Clone, Copy)]
pub struct PageForm {
    /// A name for the way in which the caller encodes the page.
    pub encoding: &'static str,
    /// The order of the likes.
    pub order: Order,
    /// The most likes on the page.
    pub len: usize,
}

/// The result of [`State::kept_page`].
pub enum Kept<M = MissingPage> {
    /// The page is current.
    Page(KeptPage),
    /// The caller must read the page, and should then [keep](State::keep_page) it.
    Missing(M),
    /// The page is not worth keeping.
    Never,
}

/// The bytes of a page.
pub struct KeptPage(Arc<Page>);

/// A page that is about to be read.
pub struct MissingPage {
    post: PostRef,
    form: PageForm,
    digest: Digest,
    /// The changes of the post's slot so far.
    changes: u64,
}

impl PageForm {
    fn key(self, post: PostRef) -> PageKey {
        (post.to_link(), self.encoding, self.order as u8, self.len)
    }
}

impl AsRef<[u8]> for KeptPage {
    fn as_ref(&self) -> &[u8] {
        &self.0.bytes
    }
}

impl State {
    /// The first page of the likes of one kind of a post, at any times. O(log pages).
    #[must_use]
    pub fn kept_page(&self, post: PostId<'_>, kind: Kind<'_>, form: PageForm) -> Kept {
        let store = &self.store;
        let key = store.ids.post_key(post);
        let slot = store.slots[key.slot].read();
        let found = slot.posts.find(&store.ids, &key, kind);
        // A post with few likes stores no digest, and its page is quickly read.
        let Some((number, digests)) = found.number.zip(found.likers.digests()) else {
            return Kept::Never;
        };
        let (post, changes) = (PostRef::new(key.slot, number), slot.changes);
        drop(slot);
        match store.pages.cache.get(&form.key(post)) {
            Some(page) if page.digest == digests.values => Kept::Page(KeptPage(page)),
            _ => Kept::Missing(MissingPage { post, form, digest: digests.values, changes }),
        }
    }

    /// Keeps a page that was read after `missing` was made, unless the post may have changed meanwhile.
    pub fn keep_page(&self, missing: MissingPage, bytes: &[u8]) {
        let MissingPage { post, form, digest, changes } = missing;
        if bytes.len() > PAGE_BYTES_MAX {
            return;
        }
        let page = Page { digest, bytes: bytes.into() };
        // An equal digest would prove too little, because an erasure can undo a like that the page has. The slot stays
        // locked, so that the page is in the cache before an erasure can remove one of its users.
        let slot = self.store.slots[post.slot()].read();
        if slot.changes == changes {
            self.store.pages.put(form.key(post), page);
        }
    }
}
