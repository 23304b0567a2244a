//! Who likes all of some posts, any of them, or only the first one.

use roaring::RoaringBitmap;

use crate::algebra::id::{Kind, PostId};
use crate::encoding::digest::Digest;
use crate::reads::listing::Listing;
use crate::state::State;

/// How to combine the users who like some posts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Combination {
    /// Those who like all posts.
    Intersection,
    /// Those who like any post.
    Union,
    /// Those who like the first post, and none of the others.
    Difference,
}

impl State {
    /// Combines the users who like some posts. The posts are read one after the other, so likes that are written
    /// meanwhile may be missing. O(likes of the posts), at less than a nanosecond each.
    #[must_use]
    pub fn combined<'a>(
        &self,
        mut posts: impl Iterator<Item = PostId<'a>>,
        kind: Kind<'_>,
        combination: Combination,
    ) -> Listing {
        let open = self.users.open_list();
        let mut users = posts.next().map_or_else(RoaringBitmap::new, |it| self.users_of(it, kind));
        for post in posts {
            if users.is_empty() && combination != Combination::Union {
                break;
            }
            let others = self.users_of(post, kind);
            match combination {
                Combination::Intersection => users &= others,
                Combination::Union => users |= others,
                Combination::Difference => users -= others,
            }
        }
        Listing { digest: Digest::default(), post: None, users, open }
    }

    fn users_of(&self, post: PostId<'_>, kind: Kind<'_>) -> RoaringBitmap {
        let (key, slot) = self.key(post, kind);
        let slot = self.slots[slot].read();
        slot.likers(&key, &self.codec).map_or_else(RoaringBitmap::new, |likers| likers.users())
    }
}
