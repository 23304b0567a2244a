//! Explores every order of events while one slot moves between shards.
//!
//! X has data of the slot and does not own it. O is a node of the owner.
//!
//! ```text
//! X ── Offer {map} ─────────────> O    O refuses unless its saved map is the same
//! X ── what O lacks ────────────> O    O is fed: from now on X also relays each change
//! X ── Delivered {map, served} ─> O    O has acknowledged the outbox up to a mark
//! X <─ Confirm {map} ──────────── O    O has synced and saved, and serves if X did
//! ```
//!
//! When the owner's nodes are fed and serve, X pauses requests, waits until they have acknowledged its outbox, and
//! stops serving. X drops the slot when `copies` of them have confirmed its present digest under its present map.
//!
//! The model merges steps where that hides no order of events. An offer, its reply and the filling of the outbox are
//! one step. An acknowledgement or a confirmation arrives at once, because X may act on it at any later time. X sets
//! its mark when the outbox is empty. Any node may hear any map at any time, which covers operators and gossip.
//!
//! Reading order: [`value`], the lattice; [`scenario`]; [`state`]; [`mistake`]; [`model`], the actions; [`transfer`],
//! the conversation above; [`client`]; [`consumer`], the change feed; [`fault`]; [`promise`], the invariants;
//! [`search`].

pub mod value;
pub mod scenario;
pub mod state;
pub mod mistake;
pub mod model;
pub mod transfer;
pub mod client;
pub mod consumer;
pub mod fault;
pub mod promise;
pub mod search;
