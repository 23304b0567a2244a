//! What a node tells operators of moving slots, and how it takes their changes of the map.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_replica::cluster::member::NodeId;
use likewise_replica::cluster::shard::map::ShardMap;
use likewise_replica::cluster::shard::{Shard, Shards};
use likewise_replica::input::Input;
use likewise_replica::request::answer::Lookup;
use likewise_replica::request::error::RequestError;
use likewise_replica::shards::forwarding::{Question, ShardStatus};
use likewise_replica::shards::moving::status::MoveStatus;
use likewise_replica::shards::query::census::{CensusReport, Inventory};
use likewise_replica::shards::query::decode_answer;
use likewise_replica::shards::query::node_request::NodeRequest;
use likewise_state::query::SHORT_WORK_MAX;
use likewise_state::slot::{SLOTS, Slots};
use likewise_state::state::State;
use tokio::time::timeout;

use super::{Event, Node};

/// How long a node may take for its report. Then it counts as unreachable.
const REPORT_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a node may take for its inventory, for which it reads all users. Then the checks of a move do without it.
const INVENTORY_TIMEOUT: Duration = Duration::from_secs(10);

/// How long an obstacle must last before a move counts as stuck. A healthy move meets obstacles too, for example until the
/// other nodes have saved the new map and have said so.
const STUCK_AFTER: Duration = Duration::from_secs(5);

impl Node {
    /// The map of this node, and what moves here.
    #[must_use]
    pub fn move_status(&self) -> MoveStatus {
        self.0.cluster.lock().moves.clone()
    }

    /// The owners of the slots.
    #[must_use]
    pub fn owners(&self) -> Shards {
        self.0.cluster.lock().moves.owners.clone()
    }

    /// Whether the cluster has shards, or has had any, or this node is of one that is to come.
    #[must_use]
    pub fn has_shards(&self) -> bool {
        *self.own_shard() != Default::default() || self.0.cluster.lock().moves.map.all().len() > 0
    }

    /// The other shards that this node has a link to, or has asked.
    pub(crate) fn other_shards(&self) -> BTreeMap<Shard, ShardStatus> {
        self.0.cluster.lock().other_shards.clone()
    }

    /// What this node holds. O(slots).
    pub(crate) fn report(&self) -> CensusReport {
        let state = self.state();
        let entries = (0..SLOTS)
            .map(|slot| (state.entries_in(slot).saturating_sub(state.user_floors_in(slot))) as u64);
        let memory = self.memory().map(|(_, usage)| (usage.used, usage.capacity()));
        CensusReport { status: self.move_status(), entries: entries.collect(), memory }
    }

    /// What another node holds, if it tells.
    pub(crate) async fn report_of(&self, node: NodeId) -> Option<CensusReport> {
        decode_answer(&self.ask_about(node, NodeRequest::Census, REPORT_TIMEOUT).await?).ok()?
    }

    /// Whether this node can take slots, and where its memory goes. O(users).
    pub(crate) async fn inventory(&self) -> Inventory {
        // It always counts as a long read, because even one user can have very many entries.
        let work = SHORT_WORK_MAX + 1 + self.state().totals().users;
        let footprint = self.scan(work, State::footprint).await;
        let is_ready = self.status().readable && self.read_only().is_none();
        Inventory { is_ready, memory_max: self.memory().map(|(_, usage)| usage.max), footprint }
    }

    /// The inventory of another node, if that node answers in time.
    pub(crate) async fn inventory_of(&self, node: NodeId) -> Option<Inventory> {
        decode_answer(&self.ask_about(node, NodeRequest::Inventory, INVENTORY_TIMEOUT).await?).ok()
    }

    /// The encoded answer of another node to a request about that node.
    async fn ask_about(
        &self,
        node: NodeId,
        request: NodeRequest<'static>,
        time_max: Duration,
    ) -> Option<Vec<u8>> {
        let question = Question::request(&request, Slots::NONE).to(node);
        match timeout(time_max, self.forward(question).lookup()).await {
            Ok(Ok(Lookup::Answered(read))) => Some(read.answer),
            _ => None,
        }
    }

    /// Merges the map of an operator, and waits until it is on the disk. After an error, the map may still take effect.
    pub(crate) async fn raise_map(&self, map: ShardMap) -> Result<(), RequestError> {
        self.0.turns.events.send(Event::Input(Input::Map(map)));
        self.barrier().await
    }
}

/// Tells a move that is stuck from one that waits for a moment. The log, the metrics and the API all show its result.
#[derive(Default)]
pub(super) struct ObstacleTimer {
    /// Since when the move has had some obstacle without a break, under the present map.
    blocked_since: Option<Duration>,
}

impl ObstacleTimer {
    /// Removes the obstacle from `status`, unless the move has been blocked for [`STUCK_AFTER`].
    pub(super) fn hide_recent(
        &mut self,
        before: &MoveStatus,
        status: &mut MoveStatus,
        now: Duration,
    ) {
        let earlier = self.blocked_since.filter(|_| status.map == before.map);
        let blocked_since = earlier.unwrap_or(now);
        self.blocked_since = status.obstacle.is_some().then_some(blocked_since);
        if now < blocked_since + STUCK_AFTER {
            status.obstacle = None;
        }
    }
}

/// Tells the operator when the map has changed, and when a move ends or gets stuck.
pub(super) fn log_moves(before: &MoveStatus, now: &MoveStatus) {
    if before.map != now.map {
        let (incoming, outgoing) = (now.incoming.len(), now.outgoing.len());
        tracing::info!(
            open = now.owners.names().join(","),
            incoming,
            outgoing,
            "the shards have changed"
        );
    } else if before.is_moving() && !now.is_moving() {
        tracing::info!(
            slots = now.held.len(),
            "this node holds the slots of its shard, and no others"
        );
    }
    if let Some(obstacle) = now.obstacle.as_ref().filter(|_| before.obstacle != now.obstacle) {
        tracing::warn!(reason = obstacle.reason(), "slots can't move at this node: {obstacle}");
    }
}

#[cfg(test)]
mod tests {
    use likewise_replica::shards::moving::status::Obstacle;

    use super::*;

    #[test]
    fn a_move_is_stuck_only_while_one_map_has_had_an_obstacle_for_five_seconds() {
        let first_map = ShardMap::default().completed(|_| 1);
        let second_map = first_map.clone().opened(&"b".into(), 1);
        let mut timer = ObstacleTimer::default();
        let mut before = MoveStatus::default();
        for (second, map, obstacle, is_stuck) in [
            (10, &first_map, Some(Obstacle::Memory), false),
            (14, &first_map, Some(Obstacle::Disk), false),
            (15, &first_map, Some(Obstacle::Disk), true),
            (16, &first_map, None, false),
            (17, &first_map, Some(Obstacle::Disk), false),
            (22, &second_map, Some(Obstacle::Disk), false),
            (27, &second_map, Some(Obstacle::Disk), true),
        ] {
            let mut status = MoveStatus { map: map.clone(), obstacle, ..MoveStatus::default() };
            timer.hide_recent(&before, &mut status, Duration::from_secs(second));
            assert_eq!(status.obstacle.is_some(), is_stuck, "after {second} s");
            before = status;
        }
    }
}
