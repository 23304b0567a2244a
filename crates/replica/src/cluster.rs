//! Who is in a cluster: the names that all other parts of the protocol use. No state machine lives here.
//!
//! | module | subject |
//! |---|---|
//! | [`member`] | nodes, and the links between them |
//! | [`shard`] | shards, and the map that divides the slots between them |
//! | [`copies`] | zones, and how many of them must have a write |
//! | [`health`] | whether the likes of a node are current |
//! | [`start`] | the facts with which a node starts |
//! | [`directory`] | which slots this node answers for, as request threads see it |
//! | [`voters`], [`identities`] | the list of voters, and which node is which voter; [`crate::voters`] has their rules |

pub mod copies;
pub mod health;
pub mod start;
pub mod member;
pub mod shard;
pub mod directory;
pub mod voters;
pub mod identities;
