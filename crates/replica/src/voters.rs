//! The rules of voters: the few nodes on a fixed list, of which a majority must confirm each write.
//!
//! Two majorities of one list share a voter. So the next click of a user meets the last one, however many other nodes there are,
//! and a [stronger read](crate::quorum) meets every write. These three functions keep that true:
//!
//! | question | function | module |
//! |---|---|---|
//! | Whose confirmation counts? | `VoterTable::counted_voter` | `table` |
//! | When may an empty or restarted voter confirm? | `LocalVoter::has_copied_enough` | `local` |
//! | May the list change? | [`NotedLists::for_start`](lists::NotedLists::for_start) | [`lists`] |
//!
//! `table/exchange` says which identities this node tells and believes, and `electorate` counts the voters of one list.
//! The [list](crate::cluster::voters) and the [identities](crate::cluster::identities) are plain values that messages carry.
//!
//! This module sends nothing. The replication passes the messages on in `replication/voter_messages.rs`, and asks the table two
//! questions: which voters are *reachable* for a write, and with which voters this node is *in touch*.

use crate::cluster::identities::PersistedIdentities;
use crate::cluster::voters::Voters;

pub mod lists;
pub(crate) mod local;
pub(crate) mod electorate;
pub(crate) mod table;

pub use local::VoterStatus;

/// How a node takes part in a cluster with voters, from its start on.
#[derive(Clone, Debug)]
pub struct VotersConfig {
    /// The list of voters.
    pub voters: Voters,
    /// The name of this node, which may be on the list or not.
    pub name: String,
    /// How often this node has been started with its present data.
    pub restarts: u64,
    /// A random number, which tells this start from one on a copy of the data.
    pub start_tag: u32,
    /// The voter identities that it has saved, as [`Output::Persist`](crate::output::Output::Persist) gave them;
    /// `None` if there are none.
    pub persisted: Option<PersistedIdentities>,
}

impl VotersConfig {
    /// The settings of a node that starts without data.
    #[must_use]
    pub const fn first(voters: Voters, name: String) -> Self {
        Self { voters, name, restarts: 1, start_tag: 0, persisted: None }
    }
}
