//! An empty node begins with the [image](likewise_state::image) of a peer. Loading an image takes less time than
//! merging the likes one by one.
//!
//! ```text
//! newcomer                                   donor
//!   │ handshake, with `wants_image` ───────> │   to each seed
//!   │ <───────────────────────────── Offer   │   or `Refusal`, with other nodes to ask
//!   │ Accept ──────────────────────────────> │   to the first offer that fits the memory
//!   │ <──────────────────── Piece, …, End    │   written from the memory while likes go on
//!   │ checks the copy, and saves it          │
//!   │ starts, and catches up by repair       │
//!   │ hangs up ────────────────────────────> │
//! ```
//!
//! An image only saves time. If anything fails, the newcomer starts empty, and repair sends it whole slots.
//!
//! | module | subject |
//! |---|---|
//! | `message` | the frames |
//! | [`search`] | finding a donor |
//! | [`receiver`] | loading and checking the image |
//! | `donor` | deciding whether to offer an image, and sending it |
//! | `delays` | how long an image may delay the snapshots of the donor |
//! | `newcomers` | what the donor tells its operator meanwhile |

use std::time::Duration;

pub(crate) mod message;
pub mod search;
pub mod receiver;
pub(crate) mod donor;
mod delays;
pub(crate) mod newcomers;

/// The time between two keep-alives of the side that the other one waits for.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(1);

/// How long either side waits for the next byte of the other side.
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// The frames between the task that has the connection and the thread that writes or loads the image.
const QUEUED_FRAMES_MAX: usize = 8;
