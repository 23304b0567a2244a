//! Checks that what an image has copied agrees with its entries.
//!
//! A node that merges likes computes their digests and links itself. An image brings both along. So if a bit has flipped
//! in the memory of the other node, both nodes would have the same wrong like under the same right digest, and no repair
//! would ever notice.

use std::ops::Add;

use crate::encoding::digest::Digests;
use crate::reconciliation::sketch::salted;
use crate::state::State;
use crate::storage::bag;
use crate::storage::names::{GROUPS, Names, number_of};
use crate::storage::posts::Name;
use crate::storage::slot::{PostRef, SLOTS};
use crate::store::scan::{BLOCK_ENTRIES, Scan};
use crate::store::{Slot, Store};

/// The findings in a share of a state. Add those of all shares.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Audit {
    /// The slots in which a digest does not match the entries.
    damaged_slots: usize,
    /// The sum of a hash of each link that the posts need, less that of each link that users and folders have.
    links: u64,
}

impl Audit {
    /// Checks one of this many shares of a state that nothing changes. O(entries), at about 100 ns each.
    #[must_use]
    pub fn of(state: &State, share: usize, shares: usize) -> Self {
        let (store, mut audit) = (&state.store, Self::default());
        for slot in (0..SLOTS).skip(share).step_by(shares) {
            audit.check_slot(store, slot, &store.slots[slot].read());
        }
        for group in (0..GROUPS).skip(share).step_by(shares) {
            audit.subtract_links(&store.ids.users, group, USERS);
            audit.subtract_links(&store.ids.folders, group, FOLDERS);
        }
        audit
    }

    /// What is wrong with the state, if this is the sum of all shares.
    #[must_use]
    pub fn damage(self) -> Option<String> {
        match self {
            Self { damaged_slots: 0, links: 0 } => None,
            Self { damaged_slots: 0, .. } => {
                Some("its lists of users and folders don't match its posts".to_owned())
            }
            Self { damaged_slots, .. } => Some(format!(
                "in {damaged_slots} of {SLOTS} slots, its likes don't match their digests"
            )),
        }
    }

    fn check_slot(&mut self, store: &Store, number: usize, slot: &Slot) {
        let (posts, mut scan, mut block) = (&slot.posts, Scan::default(), Vec::new());
        let (mut of_slot, mut is_whole) = (Digests::default(), true);
        // The digests that posts store, less those of their entries.
        let mut of_posts = Digests::default();
        for post in 0..posts.end() {
            let Some((name, likers)) = posts.get(post) else { continue };
            of_posts += likers.digests().unwrap_or_default();
            if let Name::Post(Some(folder), _) = name {
                self.add_link(link_hash(FOLDERS, folder, PostRef::new(number, post).to_link()));
            }
        }
        let (users, mut last_post) = (store.ids.users.lock_all(), (u32::MAX, false));
        while scan.read(posts, BLOCK_ENTRIES, &mut block) {
            store.for_each_digest(&users, posts, &block, |entry, digests| {
                is_whole &= digests.is_some();
                let digests = digests.unwrap_or_default();
                of_slot += digests;
                if entry.is_floor() {
                    return;
                }
                if last_post.0 != entry.post {
                    last_post = (entry.post, posts.likers(entry.post).digests().is_some());
                }
                if let (_, true) = last_post {
                    of_posts -= digests;
                }
                let link = PostRef::new(number, entry.post).to_link();
                self.add_link(link_hash(USERS, entry.user, link));
            });
        }
        let is_sound = is_whole && of_slot == slot.digests && of_posts == Digests::default();
        self.damaged_slots += usize::from(!is_sound);
    }

    const fn add_link(&mut self, hash: u64) {
        self.links = self.links.wrapping_add(hash);
    }

    fn subtract_links(&mut self, names: &Names, group: usize, sort: u64) {
        let mut position = 0;
        names.visit(group, 0..names.end(group), |_, links| {
            for link in bag::numbers(links) {
                self.add_link(link_hash(sort, number_of(group, position), link).wrapping_neg());
            }
            position += 1;
        });
    }
}

impl Add for Audit {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        let damaged_slots = self.damaged_slots + other.damaged_slots;
        Self { damaged_slots, links: self.links.wrapping_add(other.links) }
    }
}

/// Tell the number of a user from that of a folder.
const USERS: u64 = 0;
const FOLDERS: u64 = 1 << 32;

const fn link_hash(sort: u64, name: u32, link: u64) -> u64 {
    salted(salted(name as u64, sort), link)
}
