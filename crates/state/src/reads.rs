//! Lists and counts of likes, as methods of [`State`](crate::state::State). No read changes a like.
//!
//! | module | subject |
//! |---|---|
//! | [`listing`] | the users of posts as sets |
//! | [`by_time`] | the users of a post in order, by time or by id |
//! | [`page`] | what the lists of a post, a user and a scope have in common |
//! | [`like_list`] | the likes of such a page |
//! | [`kinds`] | several kinds of a post at once |
//! | `post_pages` | the likes of a post as one list |
//! | [`kept_pages`] | the first pages of popular posts, as they were last sent |
//! | [`scope`] | the posts with a prefix, and their total |
//! | `scope_pages` | the likes of these posts as one list |
//! | `timeline` | the index by time that the pages and the history of a large scope share |
//! | `history` | the likes of a post or a scope in steps of time |
//! | `liked_posts` | the posts of a user |
//! | [`posts`] | the kinds of a post, and all posts page by page |
//! | [`top`] | the posts with the most likes |
//! | [`footprint`] | the memory of slots and users, for the estimate before slots move |
//!
//! The *work* of a read is about how many likes it goes through. It is known before, so that a node can choose a thread.

pub mod listing;
pub mod by_time;
pub mod page;
pub mod like_list;
pub mod kinds;
mod post_pages;
pub mod kept_pages;
pub mod scope;
mod scope_pages;
mod timeline;
pub(crate) mod history;
mod liked_posts;
pub mod posts;
pub mod top;
pub mod footprint;
