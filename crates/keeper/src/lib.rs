//! The backup that a node keeps of itself, with `likewise serve --backup`.
//!
//! A node can't know that it has lost data. It would serve, and count versions from too low a number, and no later restore
//! could order those clicks. So the node asks its target before it serves. One thread does all that touches the target,
//! because a target can hang:
//!
//! ```text
//! read `writer` ──> wait until no other node writes ──> whose history? ──> merge ──> take the lock ──> follow
//!      │                         │                            │                           │
//!      │ the proof passes        │ another node runs          │ that of another site      │
//!      v                         v                            v                           v
//!    serve           wait if empty, else outsider          outsider                     serve
//! ```
//!
//! A *history* is all series of one site in a target. The crate `likewise_archive` calls that a cluster, because the
//! separate follower saves a whole cluster. A replacement continues the history of the node that it replaces.
//! An *outsider* serves, but neither merges nor writes that history. Each refusal ends with a new target.
//! An empty node knows its site only by its tokens, and begins no target that `likewise init` or the operator has not set up.
//!
//! A node that already serves *refills* itself with what it finds missing. A lone node whose target another node has taken
//! leaves its last changes in a [late file](likewise_archive::late), and ends its process.
//!
//! Once the target has answered, a hiccup of its store repeats one read, and not the steps before that read. An owner that
//! loses its lock begins at the first step again, because a late write of a stopped process looks like a takeover.
//!
//! A module imports only from the modules above it in this list. The crate is a part of the `likewise` binary, and its
//! Rust names can change with every release.

pub mod settings;
mod decisions;
mod trouble;
mod note;
mod sighting;
mod reading;
pub mod store;
mod start;
mod shared;
mod lock;
mod refill;
mod source;
mod late;
mod owner;
pub mod keeper;
