//! The scenarios of the simulator. A run follows from its scenario and its seed.

use std::fmt;

use clap::ValueEnum;

/// What sort of cluster a run has. Every seed works with every scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Scenario {
    /// Writes wait for voters, and no slots move. Some runs have shards, and some have `quorum` and `linearizable` clients
    #[default]
    Default,
    /// An operator opens and closes shards that have voters
    Moving,
    /// Like `default`, with one copy. Some nodes have no disk or don't sync, and only half of the runs have voters
    OneCopy,
    /// Like `moving`, with one copy and no voters
    OneCopyMoving,
    /// Writes wait for voters and for copies in other zones, and zones are destroyed
    Copies,
    /// Nodes are half alive, and a script replaces a node whenever all are ready. Some runs have one copy
    Health,
    /// Users click without `seen` at three voters, whose links are cut often
    Clicks,
    /// A long split, or an operator's routine, tests when nodes mark their answers. Each run has one scene
    Marks,
    /// A node joins while only one old node has some likes, or new nodes can't open links. Each run has one scene
    Joins,
    /// Users click at 3 to 30 nodes whose writes wait for voters. Nodes come and go, and shards and lists of voters change
    Voters,
    /// Users click at 1 to 7 nodes while an operator gets a name, a list, a shard or a data folder wrong, and then undoes that
    Slips,
    /// Like `default`, `moving`, `copies`, `clicks` and `voters` in turn, but one waiting request puts a node under load
    Load,
}

impl Scenario {
    /// The number from which all random choices of a run follow.
    ///
    /// The offsets make one seed give unrelated runs in different scenarios. Recorded seeds depend on the offsets.
    #[must_use]
    pub const fn random_seed(self, seed: u64) -> u64 {
        seed.wrapping_add(match self {
            Self::OneCopy => 0,
            Self::OneCopyMoving => 1_000_000_000,
            Self::Copies => 2_000_000_000,
            Self::Health => 3_000_000_000,
            Self::Clicks => 4_000_000_000,
            Self::Marks => 5_000_000_000,
            Self::Joins => 6_000_000_000,
            Self::Voters => 7_000_000_000,
            Self::Default => 8_000_000_000,
            Self::Moving => 9_000_000_000,
            Self::Slips => 10_000_000_000,
            Self::Load => 11_000_000_000,
        })
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.to_possible_value().expect("no scenario is hidden").get_name())
    }
}
