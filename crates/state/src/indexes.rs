//! Other ways to the likes in the [storage](crate::storage). All are derived from it, and none is sent or saved.
//!
//! | modules | subject | made |
//! |---|---|---|
//! | `totals` | what the posts of a slot add up to | with each change |
//! | `bounds` | where a slot has posts with many or recent likes | with each change |
//! | `scopes` | the folders within a folder | with each change |
//! | `orders`, `sorted`, `ranked_list` | the likes of a popular post or of a busy user, in order | at the first read |
//! | `leaders` | the posts with the most likes, of all times or of a period | at the first read |
//! | `tallies` | what the posts of a large scope add up to | at the first read |
//!
//! The [writer](crate::store::writer) tells them of changes, and a [cut](crate::store::cut) of the likes of a deleted post.

pub(crate) mod totals;
pub(crate) mod bounds;
pub(crate) mod scopes;
mod ranked_list;
pub(crate) mod sorted;
pub(crate) mod orders;
pub(crate) mod leaders;
pub(crate) mod tallies;
