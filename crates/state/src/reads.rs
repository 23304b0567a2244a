//! Lists and counts of likes, as methods of [`State`](crate::state::State). No read changes a like.
//!
//! | modules | subject |
//! |---|---|
//! | [`listing`], [`newest`], [`liked_posts`] | pages of users and posts, by id and by time |
//! | [`by_time`], [`combined`], [`post_scan`] | a post as a sorted list, several posts as sets, and all posts |
//! | [`friends`], `history`, `top`, `reactions` | who of some users likes a post, how many likes came when, the posts with the most, and the kinds of a post |

pub mod listing;
pub mod newest;
pub mod liked_posts;
pub mod by_time;
pub mod combined;
pub mod post_scan;
pub mod friends;
mod history;
mod top;
mod reactions;
