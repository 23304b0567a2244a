//! The voters of a run, and the requests to them.

use std::fmt;

use likewise_journal::journal::Durability;

use crate::rng::Rng;

/// The fraction of runs that have voters.
const VOTING: f64 = 0.5;

/// The voters of a run, which are the first machines.
#[derive(Clone, Debug)]
pub struct QuorumOptions {
    /// The number of voters, if there are enough machines.
    pub voters: usize,
    /// What each voter keeps.
    pub durability: Vec<Option<Durability>>,
    /// The number of posts for requests to voters.
    pub posts: usize,
    /// How many posts are in use at the same time.
    pub at_once: usize,
    /// The number of clients of each post.
    pub clients: usize,
    /// The number of users who like these posts.
    pub users: usize,
    /// The number of requests about each post.
    pub requests: usize,
    /// The fraction of posts that are accessed at level `quorum`.
    pub quorum_level: f64,
    /// The fraction of requests that are local writes.
    pub local: f64,
    /// How often a voter is isolated with another machine, and then loses its disk.
    pub replaced_voters: usize,
    /// Whether clients also clear these posts. This is not drawn from a random stream, so that all other choices stay
    /// the same.
    pub clears: bool,
}

impl QuorumOptions {
    /// The voters of a seed, if it has any.
    pub(super) fn of(seed: u64, machines: usize) -> Option<Self> {
        let mut rng = Rng::new(seed, "votes");
        if !rng.chance(VOTING) {
            return None;
        }
        let voters = *rng.choose(&[3, 3, 3, 3, 5]);
        let voters = if rng.chance(0.1) { machines.min(voters) } else { voters };
        let memory = *rng.choose(&[0.0, 0.0, 0.0, 0.5, 1.0]);
        let durability = |_| if rng.chance(memory) { None } else { Some(Durability::Always) };
        Some(Self {
            voters,
            durability: (0..voters).map(durability).collect(),
            posts: 8 + rng.below(12),
            at_once: 1 + rng.below(3),
            clients: 2 + rng.below(4),
            users: 2 + rng.below(4),
            requests: 20 + rng.below(40),
            quorum_level: *rng.choose(&[0.0, 0.25, 0.25, 1.0]),
            local: *rng.choose(&[0.0, 0.0, 0.1]),
            replaced_voters: *rng.choose(&[0, 0, 1, 2]),
            clears: seed % 20 == 8,
        })
    }
}

impl fmt::Display for QuorumOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "quorum      {} voters; {} posts, {} at once, {} clients and {} requests each, {} users, \
             {:.0}% of posts at level quorum, {:.0}% of writes local{}",
            self.voters,
            self.posts,
            self.at_once,
            self.clients,
            self.requests,
            self.users,
            self.quorum_level * 100.0,
            self.local * 100.0,
            if self.clears { ", clears" } else { "" }
        )
    }
}
