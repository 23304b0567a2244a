//! The data that the nodes of a Likewise cluster agree on, and how to merge it.
//!
//! A *like* is a triple (post, kind, user). Each like has one counter, its [`CausalLength`](length::CausalLength): 0
//! means that it was never touched, odd means liked, even means unliked. The counter only grows, and two replicas
//! merge by taking the larger counter of each like. This is the whole conflict resolution. The maximum is
//! associative, commutative and idempotent, so replicas that received the same changes hold the same state, in
//! whatever order and however often the changes arrived. An unliked like keeps its counter, which serves as its
//! tombstone. Each like also has the [`Time`](value::Time) when it was given, which decides nothing.
//!
//! Source: W. Yu and S. Rostad, "A low-cost set CRDT based on causal lengths", PaPoC 2020.
//!
//! ```
//! use likewise_state::{id::Like, length::Action, state::{Keys, State}};
//!
//! let state = State::new(Keys::for_tests());
//! let like = Like::new("post-1", "like", "ann")?;
//! let raised = state.raise(like, |held| held.length().target(Action::Like));
//! assert!(raised.changed() && state.length(like).liked());
//! assert_eq!(state.count(like.post, like.kind), 1);
//! # Ok::<(), likewise_state::id::IdError>(())
//! ```
//!
//! The crate is pure: it opens no files or sockets, reads no clock and starts no threads. The modules in reading order:
//!
//! | modules | subject |
//! |---|---|
//! | [`length`], [`lattice`], [`value`] | the counter of one like, the laws that every merge obeys, and the time of a like |
//! | [`life`], [`floor`] | how a deletion wins over everything before it |
//! | [`id`], [`entry`], [`codec`] | valid ids, likes and floors as entries, and bounded decoding |
//! | [`packed`], [`delta`] | changes, as they are written to disk and sent to peers |
//! | [`digest`] | a hash of a set of likes that is updated in constant time |
//! | [`short_id`], `id_codec`, `id_arena`, `index`, `interner` | ids in memory: encoded, stored once, found by hash |
//! | `gaps`, `time_column`, `user_set`, `likers` | the users who like a post and since when, as a sorted list or a bitmap of numbers |
//! | `user_posts` | the posts that each user ever liked |
//! | [`slot`], [`state`], `deletion`, `merge_post`, `entries` | all likes of a node, in 1,024 slots; how they come and go |
//! | `user_floors`, [`erasure`], `erased_ids` | users who were cleared or erased |
//! | [`prefetch`], [`entry_ref`] | batches of likes, references to likes |
//! | [`listing`], `recent_lists`, `sorted_users`, `timed_lists`, [`newest`], [`liked_posts`] | pages of users and posts, by id and by time |
//! | [`by_time`], [`combined`], [`post_scan`] | a post as a sorted list, several posts as sets, and all posts |
//! | [`friends`], [`history`], `top`, `reactions` | who of some users likes a post, how many likes came when, the posts with the most, and the kinds of a post |
//! | [`chunk`], [`sketch`] | what replicas exchange to become equal: whole slots, or only the difference |
//! | [`image`] | the state as it is in memory, for a fast restart |
//! | [`query`], `wire` | what clients ask, also of other nodes, and the ids and values in these questions |
//! | `older` | the deletions of earlier releases |
//! | `mistake` | points where the simulator plants a mistake; readers can skip them |

pub mod length;
pub mod lattice;
pub mod value;
pub mod life;
pub mod floor;
pub mod id;
pub mod entry;
pub mod codec;
pub mod packed;
pub mod delta;
pub mod digest;
pub mod short_id;
mod id_codec;
mod id_arena;
mod index;
mod interner;
mod gaps;
mod time_column;
mod user_set;
mod likers;
mod user_posts;
pub mod slot;
pub mod state;
mod deletion;
mod user_floors;
pub mod erasure;
mod erased_ids;
mod merge_post;
pub mod entries;
pub mod prefetch;
pub mod listing;
mod recent_lists;
mod sorted_users;
mod timed_lists;
pub mod newest;
pub mod liked_posts;
pub mod by_time;
pub mod combined;
pub mod post_scan;
pub mod friends;
pub mod history;
mod top;
mod reactions;
pub mod entry_ref;
pub mod chunk;
pub mod sketch;
pub mod image;
pub mod query;
mod older;
mod wire;
#[cfg(not(mistakes))]
mod mistake;

#[cfg(mistakes)]
pub use likewise_mistakes::mistake;
