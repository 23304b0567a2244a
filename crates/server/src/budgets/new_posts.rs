//! Charges a visitor for the memory of new posts, because anyone can invent posts.
//!
//! A like takes about 20 bytes, but a new post can take a hundred times as much, even if an unlike has created it. So each
//! change of a visitor's budget pays for some bytes, and a write that may create a post counts as several changes. On a
//! node with 10 GiB or more, one change pays for any post.

use likewise_node::node::{Node, RequestError};
use likewise_state::id::{Kind, PostId};
use likewise_state::query::posts::Count;

use crate::budgets::visitor::Visitor;
use crate::limits::{ServeLimits, VisitorLimits};

/// The default budget of a day pays for one part in this many of the memory limit. Likes can fill at least half of that
/// limit, so one visitor gets about 1% of the room for likes.
const MEMORY_PARTS: u64 = 200;

/// The bytes of a post or of a further kind with its first entry, without the name.
const RECORD_BYTES: usize = 80;

/// The state also stores the *folders* of a post: the first few beginnings of its id that end with a `/`. A folder takes
/// these bytes and its name.
const FOLDER_BYTES: usize = 40;
const FOLDERS_MAX: usize = 8;
const FOLDER_NAME_BYTES_MAX: usize = 128;

/// The bytes that one change pays for.
pub(super) fn bytes_per_change(limits: &ServeLimits) -> u64 {
    // An operator who raises the number of changes also allows more bytes. A lower number keeps the bytes of a day, so
    // that a few first likes can't use up the whole budget.
    let changes = limits.visitor.changes_per_day.min(VisitorLimits::default().changes_per_day);
    (limits.memory_max / MEMORY_PARTS / u64::from(changes)).max(1)
}

impl Visitor {
    /// How many changes it costs, beyond one for each write, that these kinds of posts may be new.
    ///
    /// Take these changes together with those of the writes. Otherwise each refused retry would spend a part of the sum.
    pub(crate) async fn changes_for_new_posts(
        &self,
        node: &Node,
        written: &[(PostId<'_>, Kind<'_>)],
    ) -> Result<usize, RequestError> {
        // All questions to other shards leave before the first answer is awaited.
        let mut asked = Vec::new();
        for &(post, kind) in written {
            let changes = bytes_if_new(post, kind) as u64 / self.budgets.0.bytes_per_change;
            if changes > 0 {
                asked.push((changes as usize, node.read(&Count { post, kind })));
            }
        }
        let mut sum = 0;
        for (changes, count) in asked {
            // A post whose likes were all removed is charged again, because a count is the cheapest question to a shard.
            if count.await? == 0 {
                sum += changes;
            }
        }
        Ok(sum)
    }
}

/// About how much memory a like takes if its post, its kind and all its folders are new.
fn bytes_if_new(post: PostId<'_>, kind: Kind<'_>) -> usize {
    let post = post.as_str();
    let folder_names = post.match_indices('/').map(|(position, _)| position + 1);
    let stored = folder_names.take(FOLDERS_MAX).take_while(|&name| name <= FOLDER_NAME_BYTES_MAX);
    let of_folders: usize = stored.map(|name| FOLDER_BYTES + name).sum();
    let of_kind = if kind.is_like() { 0 } else { RECORD_BYTES + kind.as_str().len() };
    RECORD_BYTES + post.len() + of_folders + of_kind
}
