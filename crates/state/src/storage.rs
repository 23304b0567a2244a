//! How one node packs ids and likes into its memory. Posts and users have numbers here, which are never used twice.
//!
//! | modules | subject |
//! |---|---|
//! | `records`, `index`, `table`, [`table_key`] | records of bytes, found by number or by name |
//! | [`short_id`], `ids` | ids as names of records |
//! | `names`, `bag` | users and folders, each with the posts that use it |
//! | [`slot`], `post_key`, `posts`, `kinds` | the posts of a 1,024th of the state, each with its kinds |
//! | `likers`, `gaps`, `large`, `section`, `time_column` | the entries of a post: packed into its record, or apart if they are many |
//! | `recent_times`, `ranked_list` | the recent times of a very popular post, in order |
//! | `holds`, `listed` | ids that have to stay because they are being read |
//! | `user_floors`, `clean_snapshots` | users who were cleared or erased |
//! | `prefetch`, `round` | overlapping cache misses |

pub(crate) mod records;
mod index;
pub(crate) mod table;
pub mod table_key;
pub mod short_id;
pub(crate) mod ids;
pub(crate) mod names;
pub(crate) mod bag;
pub mod slot;
pub(crate) mod post_key;
pub(crate) mod posts;
pub(crate) mod kinds;
pub(crate) mod likers;
pub(crate) mod gaps;
mod large;
mod section;
mod time_column;
pub(crate) mod recent_times;
pub(crate) mod ranked_list;
pub(crate) mod holds;
pub(crate) mod listed;
pub(crate) mod user_floors;
pub(crate) mod clean_snapshots;
pub(crate) mod prefetch;
pub(crate) mod round;
