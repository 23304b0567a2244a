//! Lists and counts of likes, as methods of [`State`](crate::state::State). No read changes a like.
//!
//! | module | subject |
//! |---|---|
//! | [`listing`] | the users of posts as sets |
//! | [`by_time`] | the users of a post in order, by time or by id |
//! | [`liked_posts`] | the posts of a user |
//! | [`posts`] | the kinds of a post, and all posts page by page |
//! | `top` | the posts with the most likes |
//!
//! The *work* of a read is about how many likes it goes through. It is known before, so that a node can choose a thread.

pub mod listing;
pub mod by_time;
pub mod liked_posts;
pub mod posts;
mod top;
