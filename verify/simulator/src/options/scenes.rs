//! The runs about marks and joins. Each has one scene, because a scene needs a certain order of events and lasts about a minute.

use std::time::Duration;

use likewise_replica::limits::{Bounds, JOIN_TIMEOUT};

use super::{CopyOptions, HealthOptions, Options, RECIPE_NODES};
use crate::rng::Rng;

/// How long a node without the mark may lack a like, as docs/operating/health.md promises.
pub const UNMARKED_LAG_MAX: Duration = Duration::from_secs(45);

/// When a scene begins. The cluster has formed by then.
pub(crate) const SCENE_START: Duration = JOIN_TIMEOUT.saturating_add(Duration::from_secs(4));

/// What happens in such a run. `schedule/scenes.rs` has the events of each scene.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scene {
    /// The network splits, perhaps in one direction only.
    Split,
    /// After short splits, all nodes stop and start again. Then the network splits.
    RestartAfterSplits,
    /// All nodes stop in turn, and one starts again where it can't reach the others.
    ReturnCutOff,
    /// New nodes start on the smaller side of a split.
    JoinInSplit,
    /// Two nodes are cut off from each other, and the disk of the third one hangs.
    StalledBridge,
    /// The links of one node lose large messages.
    LargeMessages,
    /// The network splits while slots move.
    SplitInMove,
    /// A machine sleeps, and its monotonic clock stands still.
    Sleep,
    /// New nodes crash before they have ever been ready.
    FailedJoins,
    /// An operator restarts one node after the other.
    RollingRestart,
    /// An operator scales a shard from three nodes to eight, and back.
    Scaling,
    /// An operator opens a shard, closes it, and stops its nodes.
    OpenAndClose,
    /// A node is replaced while one or both of its peers can store no more likes.
    FullPeers,
    /// A node is replaced and spare nodes start, while the only node that has some likes is away.
    SpareNodes,
    /// A node is replaced after a move that was undone. A peer has missed both moves, and has likes that it does not serve.
    JoinAfterMove,
    /// The nodes of a second shard get gossip through a firewall, but no links.
    UnlinkedShard,
}

impl Scene {
    /// The scenes about joins.
    pub const OF_JOINS: [Self; 4] =
        [Self::FullPeers, Self::SpareNodes, Self::JoinAfterMove, Self::UnlinkedShard];

    /// The scenes about marks.
    pub const OF_MARKS: [Self; 12] = [
        Self::Split,
        Self::RestartAfterSplits,
        Self::ReturnCutOff,
        Self::JoinInSplit,
        Self::StalledBridge,
        Self::LargeMessages,
        Self::SplitInMove,
        Self::Sleep,
        Self::FailedJoins,
        Self::RollingRestart,
        Self::Scaling,
        Self::OpenAndClose,
    ];

    /// Whether the scene has no fault that could keep a like from a node, so that no answer may be marked.
    #[must_use]
    pub const fn is_harmless(self) -> bool {
        matches!(
            self,
            Self::FailedJoins
                | Self::RollingRestart
                | Self::Scaling
                | Self::OpenAndClose
                | Self::UnlinkedShard
        )
    }

    /// How long the scene lasts. A split must outlast [`UNMARKED_LAG_MAX`].
    const fn length(self) -> Duration {
        Duration::from_secs(match self {
            Self::RestartAfterSplits => 90,
            Self::ReturnCutOff | Self::JoinInSplit | Self::StalledBridge | Self::SplitInMove => 65,
            Self::Split | Self::LargeMessages | Self::Sleep => 55,
            Self::FailedJoins | Self::RollingRestart => 30,
            Self::Scaling | Self::OpenAndClose | Self::UnlinkedShard => 20,
            Self::FullPeers | Self::SpareNodes => 50,
            Self::JoinAfterMove => 70,
        })
    }
}

impl Options {
    /// Gives this run one of these scenes. The seeds have the scenes in turn.
    pub(super) fn with_scene(self, scenes: &[Scene]) -> Self {
        let mut rng = Rng::new(self.seed, "scene");
        let scene = scenes[(self.seed % scenes.len() as u64) as usize];
        let mut options = self.with_health();
        let has_move = matches!(
            scene,
            Scene::SplitInMove | Scene::OpenAndClose | Scene::JoinAfterMove | Scene::UnlinkedShard
        );
        let may_have_shards = matches!(scene, Scene::Split | Scene::RollingRestart);
        options.shards = if has_move || may_have_shards && rng.chance(0.25) { 2 } else { 1 };
        options.moves = usize::from(has_move);
        options.first_shards = options.shards - options.moves;
        let nodes = match scene {
            Scene::Split | Scene::JoinInSplit | Scene::LargeMessages | Scene::RollingRestart
                if options.shards == 1 =>
            {
                *rng.choose(&[2, 3, 3, 3, 4, 5])
            }
            _ => RECIPE_NODES,
        };
        options.machines = options.shards * nodes;
        options.durability = vec![options.durability[0]; options.machines];
        // Without the setting, the last node that has stopped can't know that it is no cluster by itself.
        let expects_nodes =
            scene == Scene::ReturnCutOff || Scene::OF_JOINS.contains(&scene) || rng.chance(0.5);
        let expect_nodes = if expects_nodes { nodes.min(RECIPE_NODES) } else { 1 };
        options.health = Some(HealthOptions { expect_nodes, replaces_after: None });
        // These scenes need a node that never joins, or remove the first nodes for good. Voters allow neither.
        let needs_one_copy = matches!(scene, Scene::FailedJoins | Scene::Scaling);
        let has_copies = nodes >= RECIPE_NODES && !needs_one_copy && rng.chance(0.75);
        options.copies = has_copies.then_some(CopyOptions {
            min_copies: 2,
            zones: RECIPE_NODES,
            first_doomed: 0,
            only_fails_disk: false,
        });
        options.scene = Some(scene);
        if scene == Scene::LargeMessages {
            options.bounds = Bounds::default();
        }
        options.posts = options.posts.max(2 * options.shards);
        options.fault_phase = SCENE_START + scene.length();
        options.rest = rng.duration(Duration::from_millis(200)..Duration::from_secs(3));
        options.requests = (options.fault_phase.as_millis() / options.rest.as_millis()) as usize;
        options
    }
}
