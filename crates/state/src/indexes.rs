//! Other ways to the likes in the [storage](crate::storage). All are derived from it, and none is sent to other nodes.
//!
//! | modules | subject |
//! |---|---|
//! | `user_posts` | the posts that each user ever liked |
//! | `sorted_users`, `timed_lists` | the users of popular posts, by id and by time |
//! | `recent_lists`, `newest_times` | which of these lists are kept, and the selection of the newest likes |

pub(crate) mod user_posts;
pub(crate) mod sorted_users;
pub(crate) mod timed_lists;
mod recent_lists;
pub(crate) mod newest_times;
