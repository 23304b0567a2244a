//! Explores every order of events in small models of two of Likewise's protocols.
//!
//! [`moving`] is the model of moving a slot between shards. The other modules model the linearizable protocol.
//!
//! That model has three voters, up to four clients, and messages that arrive late, out of order or never. The model
//! checker [stateright](https://www.stateright.rs) visits every state. After each answer, the clients' history must be
//! linearizable.
//!
//! Each model is a second, minimal description of its protocol and shares no code with the implementation. Tests also
//! break the protocols in known ways, and the search must then find a violation. This proves that the search can find
//! errors.
//!
//! Reading order: [`post`], the specification; [`protocol`], the rules; [`client`], which is its own coordinator;
//! [`voter`]; [`replacement`]; [`history`], the linearizability check; [`model`], the transitions; [`scenario`], the
//! operations and faults; [`search`], the result. `cargo test -p likewise-model -- --nocapture` prints a table.

pub mod post;
pub mod protocol;
pub mod client;
pub mod voter;
pub mod history;
pub mod state;
pub mod replacement;
pub mod scenario;
pub mod model;
pub mod search;
pub mod moving;
