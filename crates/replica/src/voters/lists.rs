//! The lists of voters that a data folder has noted, and the rule for changing the list.
//!
//! Under a new list, each voter first copies from all others. That copy finds every confirmed write, unless a majority of an
//! earlier list is missing from the new one. So **a node refuses a list that drops a majority of a binding list.** Two sorts of
//! lists bind a folder:
//!
//! - the list under which the node was last an active voter;
//! - each later list under which the node may have given a copy. The voter that took the copy may have become active.
//!
//! A voter gives no copy, and saves no identities, until it has heard of all voters of its list. The first active voter of a list
//! needs a copy from each other voter. So a list with a voter that never starts has no active voter, binds no folder, and leaves the
//! saved identities of the earlier list in place. A voter that goes back to the earlier list resumes, as if it had been down.
//!
//! A node that becomes a voter is also bound by its last list. Otherwise three further nodes could elect themselves.

use likewise_state::mistake;

use crate::cluster::identities::{PersistedIdentities, VoterIdentity};
use crate::cluster::voters::Voters;

/// What a node notes before it runs with a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotedLists {
    /// The list of that run. The saved voter identities tell at the next start whether this list binds.
    pub last: Voters,
    /// The earlier lists that bind.
    pub binding: Vec<Voters>,
}

/// Why a node refuses a list of voters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DroppedMajority {
    /// The earlier list whose majority is missing.
    pub earlier: Voters,
    /// The list of the node's last run, which the node always accepts.
    pub last: Voters,
}

impl NotedLists {
    /// The notes of a node that has taken likes by itself, which makes it its own sole voter.
    #[must_use]
    pub fn of_single_node(list: Voters) -> Self {
        Self { last: list.clone(), binding: vec![list] }
    }

    /// Decides whether the list may change. Returns the notes for a start of the node `name` with the list `voters`.
    /// `noted` and `identities` are from its data folder.
    ///
    /// # Errors
    /// If the node must refuse the list.
    pub fn for_start(
        noted: Option<Self>,
        identities: Option<&PersistedIdentities>,
        voters: &Voters,
        name: &str,
    ) -> Result<Self, DroppedMajority> {
        let is_voter = voters.number(name).is_some();
        let last = noted.as_ref().map_or(voters, |noted| &noted.last).clone();
        let binding = noted.map(|noted| noted.after_run(identities, name, is_voter));
        let mut binding = binding.unwrap_or_default();
        let dropped = binding.iter().find(|earlier| voters.drops_majority_of(earlier));
        if let Some(earlier) = dropped.filter(|_| !mistake!("a list may drop a majority")) {
            return Err(DroppedMajority { earlier: earlier.clone(), last });
        }
        // A node that is no voter confirms nothing, and gives no copy.
        if !is_voter {
            binding.clear();
        }
        Ok(Self { last: voters.clone(), binding })
    }

    /// The lists that bind after a run that has saved these identities. `is_voter` is about the next run.
    fn after_run(
        self,
        identities: Option<&PersistedIdentities>,
        name: &str,
        is_voter: bool,
    ) -> Vec<Voters> {
        let Self { last, mut binding } = self;
        let Some(own) = last.number(name) else {
            mistake!("no list binds a new voter" => return binding);
            return Vec::from_iter(is_voter.then_some(last));
        };
        let Some(saved) = identities.filter(|saved| saved.voters_hash == last.hash()) else {
            return binding;
        };
        if saved.is_complete {
            return vec![last];
        }
        // A voter saves the identity of another voter before it gives that voter a copy.
        let mut others = (0..saved.identities.len()).filter(|&number| number != own);
        let has_given_copy = others.any(|other| saved.identities.of(other) != VoterIdentity::NONE);
        if has_given_copy && !binding.contains(&last) {
            binding.push(last);
        }
        mistake!("only the list of the last activity binds" => binding.truncate(1));
        mistake!("only the last list binds" => binding = Vec::from_iter(binding.pop()));
        binding
    }
}
