//! Whether this replica is current: how it catches up after its start, and how it stays in touch with its peers.
//!
//! These modules collect the facts. [`Health::of`](crate::cluster::health::Health::of) turns the facts into the health, and
//! [`HealthMonitor::review`] calls that function once a second. Start with [`review`], which has a table of the terms.
//!
//! | module | subject |
//! |---|---|
//! | `heartbeat`, [`contacts`] | what nodes tell each other about themselves once a second, and the record that this node keeps of each peer |
//! | [`catching_up`] | how this node finds out that it has all entries of one peer |
//! | [`pull`] | how a new node gets the entries that repair does not bring |
//! | `join` | when a new node has copied from enough peers |
//! | `voters` | what takes the place of `join` and `doubts` at a node that counts voters |
//! | `stage` | how far this node is since its start |
//! | [`doubts`] | whether this node is in touch with enough nodes to be current, and when a learner begins to count |
//! | `copies`, `status` | whether this node reaches enough zones and voters for a write, and what operators see of each peer |
//! | [`review`] | puts these facts together, and keeps the result |

use std::collections::BTreeMap;
use std::time::Duration;

use crate::cluster::copies::CopyStatus;
use crate::cluster::health::{Health, Reason, Standing, Wait};
use crate::cluster::member::LinkId;

pub(crate) mod heartbeat;
pub(crate) mod contacts;
pub(crate) mod catching_up;
pub(crate) mod pull;
mod join;
mod voters;
mod stage;
pub(crate) mod doubts;
mod copies;
mod status;
pub(crate) mod review;

use catching_up::Pass;
use contacts::Contacts;
use doubts::Serving;
use pull::OpenPull;
use stage::Stage;

/// The facts that the health of this node depends on, and the result of their last review.
#[derive(Default)]
pub(crate) struct HealthMonitor {
    /// Each peer with a link has a record.
    pub(crate) contacts: Contacts,
    /// How far this node is with getting the likes of its shard.
    pub(crate) stage: Stage,
    pub(crate) serving: Serving,
    /// Whether this node has yet to hear which slots it serves. This is the opposite of `Moving::has_started`.
    awaits_slots: bool,
    /// What an empty voter must learn from the other shards before it founds its own shard.
    pub(crate) wait_for_shards: Option<Wait>,
    is_learner: bool,
    /// The setting `expect-nodes`.
    expected_nodes: usize,
    /// When this node was last in touch with half of the expected nodes.
    had_enough_nodes_at: Option<Duration>,
    /// When the first link of this node opened.
    first_link: Option<Duration>,
    pass: Option<Pass>,
    /// The pulls that this node is answering: at most one for each link.
    pulls: BTreeMap<LinkId, OpenPull>,
    /// The result of the last review.
    pub(crate) verdict: Health,
    reason: Option<Reason>,
    pub(crate) copy_status: CopyStatus,
    /// When the next review is due: at the next regular one, or at once.
    next_review: Option<Duration>,
    /// How often the table of voters had changed at the last review.
    reviewed_voters: u64,
    /// When the peers get the next regular heartbeat.
    next_heartbeat: Duration,
    /// What the last heartbeat was based on: the health, the standing, whether this node was stalled, and whether it had caught up.
    last_told: Option<(Health, Standing, bool, bool)>,
}

impl HealthMonitor {
    pub(crate) fn new(came_with_data: bool) -> Self {
        Self {
            stage: if came_with_data { Stage::Restarting } else { Stage::Empty },
            reason: Some(Reason::Wait(Wait::AnyPeer)),
            next_review: Some(Duration::ZERO),
            ..Self::default()
        }
    }
}
