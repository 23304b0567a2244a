//! How one node packs ids and likes into its memory. Only its own snapshots contain any of this.
//!
//! | modules | subject |
//! |---|---|
//! | [`short_id`], [`table_key`], `id_codec`, `id_arena`, `index`, `interner` | ids: encoded, stored once, found by hash |
//! | `gaps`, `time_column`, `user_set`, `likers` | the users who like a post and since when, as a sorted list or a bitmap of numbers |
//! | [`slot`] | a 1,024th of the posts |
//! | `user_floors`, `clean_snapshots` | users who were cleared or erased |
//! | `prefetch` | overlapping cache misses |

pub mod short_id;
pub mod table_key;
pub(crate) mod id_codec;
pub(crate) mod id_arena;
pub(crate) mod index;
pub(crate) mod interner;
mod gaps;
mod time_column;
mod user_set;
pub(crate) mod likers;
pub mod slot;
pub(crate) mod user_floors;
pub(crate) mod clean_snapshots;
pub(crate) mod prefetch;
