//! The folders within each folder, to find the posts whose ids begin with a prefix.
//!
//! A deleted post keeps its record permanently, for its floor. Its folder [sets the link aside](crate::storage::names), so
//! that the post is not found here.

use crate::algebra::floor::Floors;
use crate::algebra::generation::LIKE_MAX;
use crate::storage::ids::{Ids, folder_ends};
use crate::storage::names::Names;
use crate::storage::slot::PostRef;
use crate::storage::table_key::TableKey;

/// The beginnings of folders up to a `/`. Each is linked to the longer folders that begin with it.
pub(crate) struct Scopes(Names);

/// The shorter folders that contain one.
fn around(folder: &str) -> impl Iterator<Item = &str> {
    folder_ends(folder.as_bytes()).filter(|&len| len < folder.len()).map(|len| &folder[..len])
}

/// Whether a post with these floors can have no like until its floor rises. A closed floor is not enough, because a like
/// can beat a deletion that [follows the clock](crate::algebra::floor::Rule::Clock).
pub(crate) const fn is_left_out(floors: Floors) -> bool {
    floors.post.parts().position > LIKE_MAX
}

impl Scopes {
    pub(crate) fn new(key: TableKey) -> Self {
        Self(Names::new(key))
    }

    /// A folder is new.
    pub(crate) fn add(&self, ids: &Ids, folder: &str, number: u32) {
        around(folder)
            .for_each(|scope| _ = self.0.link(&ids.folder_key(scope), number.into(), drop));
    }

    /// A folder is gone.
    pub(crate) fn remove(&self, ids: &Ids, folder: &str, number: u32) {
        for scope in around(folder).filter_map(|scope| self.0.find(&ids.folder_key(scope))) {
            self.0.unlink(scope.number, number.into());
            self.0.remove_unused(scope.number);
        }
    }

    /// The default kinds of some posts, which include all liked posts whose ids are longer than `prefix` and begin with it.
    /// `None` if the prefix has no `/`, or if they are more than `max`. O(the posts), or at most O(`max`).
    pub(crate) fn posts(&self, ids: &Ids, prefix: &str, max: usize) -> Option<Vec<PostRef>> {
        let key = ids.folder_key(&prefix[..folder_ends(prefix.as_bytes()).last()?]);
        let mut folders = match self.0.find(&key) {
            Some(scope) if self.0.links_len(scope.number) > max => return None,
            Some(scope) => self.0.links(scope.number),
            None => Vec::new(),
        };
        folders.extend(ids.folders.find(&key).map(|folder| u64::from(folder.number)));
        let mut posts = Vec::new();
        for folder in folders {
            if posts.len() + ids.folders.links_len(folder as u32) > max {
                return None;
            }
            posts.extend(ids.folders.links(folder as u32).into_iter().map(PostRef::from_link));
        }
        Some(posts)
    }
}
