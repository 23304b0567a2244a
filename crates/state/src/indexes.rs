//! Other ways to the likes in the [storage](crate::storage). All are derived from it, and none is sent or saved.
//!
//! | modules | subject | made |
//! |---|---|---|
//! | `totals` | what the posts of a slot add up to | with each change |
//! | `bounds` | where a slot has posts with many or recent likes | with each change |
//! | `scopes` | the folders within a folder | with each change |
//! | `orders`, `sorted` | the likes of a popular post or of a busy user, in order | at the first read |
//! | `leaderboards` | the posts with the most likes of all times | at the first read |
//! | `ladders` | where a scope has posts with many likes in a period | at the first read |
//! | `tallies` | what the posts of a large scope add up to | at the first read |
//! | `timelines` | the likes of a large scope by time | at the first history or later page |
//! | `pages` | the first pages of popular posts, as they were sent | at the first read after a change |
//! | `cache` | which leaderboards, ladders, tallies, timelines and pages are kept | |
//!
//! The [writer](crate::store::writer) updates the first three with each change, and logs the change for the orders. A
//! [cut](crate::store::cut) does that for the likes of a deleted post. The cached indexes find their changes through the bounds.

pub(crate) mod totals;
pub(crate) mod bounds;
pub(crate) mod scopes;
pub(crate) mod sorted;
pub(crate) mod orders;
pub(crate) mod leaderboards;
pub(crate) mod ladders;
pub(crate) mod tallies;
pub(crate) mod timelines;
pub(crate) mod pages;
pub(crate) mod cache;
