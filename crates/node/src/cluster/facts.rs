//! Nodes tell each other their [`Facts`], so that any node can check the whole cluster without asking.
//!
//! A node sends its facts on each link that it has opened: at once, after each change, and once in each
//! [`CLOCK_PERIOD`]. Each message replaces the previous one.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use likewise_check::facts::{BACKUP_AGE_MAX, Facts, Setup};
use likewise_replica::cluster::health::Health;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::membership::MemberState;
use likewise_replica::request::memory::Memory;
use likewise_replica::voters::VoterStatus;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::status::verdict;
use super::{Cluster, MemberView, Shared};
use crate::node::clock::since_1970;

/// How often a node tells its time. The periods are those of the wall clock, so a large jump of that clock begins a new one.
const CLOCK_PERIOD: Duration = Duration::from_secs(20);

/// Older facts are those of a peer that has gone. Removing them bounds the memory.
const FACTS_AGE_MAX: Duration = Duration::from_secs(300);

/// The facts of this node and of its peers.
#[derive(Default)]
pub(crate) struct KnownFacts {
    setup: Mutex<Option<Setup>>,
    backup_served: Mutex<Option<Instant>>,
    published: watch::Sender<Option<Published>>,
    of_peers: Mutex<BTreeMap<NodeId, (Message, Instant)>>,
}

/// What the links send. They send again whenever this value changes.
#[derive(PartialEq)]
struct Published {
    facts: Facts,
    clock_period: u64,
}

/// The facts on a link, as JSON.
#[derive(Serialize, Deserialize)]
struct Message {
    facts: Facts,
    /// The sender's clock, in milliseconds since 1970.
    time_ms: u64,
}

/// The messages that one link has yet to send.
pub(super) struct FactsToSend(watch::Receiver<Option<Published>>);

impl FactsToSend {
    /// Waits for facts that the link has not sent, and returns their message.
    pub(super) async fn next(&mut self) -> Option<Vec<u8>> {
        loop {
            self.0.changed().await.ok()?;
            if let Some(Published { facts, .. }) = &*self.0.borrow_and_update() {
                let message =
                    Message { facts: facts.clone(), time_ms: since_1970().as_millis() as u64 };
                return Some(serde_json::to_vec(&message).expect("texts and numbers fit JSON"));
            }
        }
    }
}

impl KnownFacts {
    pub(super) fn to_send(&self) -> FactsToSend {
        let mut published = self.published.subscribe();
        published.mark_changed();
        FactsToSend(published)
    }

    /// Keeps the facts of a peer. An unreadable message makes them unknown, and does not break the link.
    pub(super) fn receive(&self, peer: NodeId, message: &[u8]) {
        let Ok(message) = serde_json::from_slice(message) else { return self.forget(peer) };
        let mut peers = self.of_peers.lock();
        peers.retain(|_, (_, received)| received.elapsed() < FACTS_AGE_MAX);
        peers.insert(peer, (message, Instant::now()));
    }

    /// Whether the data folder of this node is gone or emptied.
    pub(super) fn is_folder_gone(&self) -> bool {
        self.setup.lock().as_ref().is_some_and(|setup| setup.is_folder_gone)
    }

    fn forget(&self, peer: NodeId) {
        self.of_peers.lock().remove(&peer);
    }

    /// The facts of a peer, and the seconds by which its clock is ahead.
    pub(super) fn of_peer(&self, peer: NodeId) -> Option<(Facts, i64)> {
        let peers = self.of_peers.lock();
        let (message, received) = peers.get(&peer)?;
        let clock = Duration::from_millis(message.time_ms) + received.elapsed();
        let lead = clock.as_secs_f64() - since_1970().as_secs_f64();
        Some((message.facts.clone(), lead.round() as i64))
    }
}

impl Shared {
    /// The facts of this node at this moment. `None` until the process has told its setup.
    pub(super) fn own_facts(&self) -> Option<Facts> {
        let setup = self.facts.setup.lock().clone()?;
        let backup_served = *self.facts.backup_served.lock();
        let node = &self.node;
        let report = node.health_report();
        let not_current = (report.health != Health::Current).then(|| {
            let cause = report.cause().unwrap_or("it has not caught up with its peers yet");
            format!("{}: {cause}", report.health.name())
        });
        let memory_percent = node.memory().map(|(level, usage)| match level {
            Memory::Available => (usage.used * 100 / usage.capacity().max(1)).min(100),
            _ => 100,
        });
        Some(Facts {
            setup,
            not_current,
            not_writable: node.disk_problem(),
            refusal: self.refusal().map(str::to_owned),
            zones: node.copy_status().reachable,
            has_vote: node.quorum().map(|quorum| quorum.status == Some(VoterStatus::Active)),
            is_moving: node.move_status().is_moving(),
            has_served_backup: backup_served.is_some_and(|at| at.elapsed() < BACKUP_AGE_MAX),
            memory_percent,
            snapshot_mib: node.metrics().journal.map_or(0, |journal| journal.snapshot_bytes >> 20),
        })
    }

    fn publish_facts(&self) {
        self.facts.published.send_if_modified(|published| {
            let clock_period = since_1970().as_secs() / CLOCK_PERIOD.as_secs();
            let current = self.own_facts().map(|facts| Published { facts, clock_period });
            let has_changed = *published != current;
            *published = current;
            has_changed
        });
    }
}

impl Cluster {
    /// Takes the current setup of this node, and tells the peers all facts that have changed. Call it every second.
    pub fn publish_facts(&self, setup: Setup) {
        *self.0.facts.setup.lock() = Some(setup);
        self.0.publish_facts();
    }

    /// The name of a member that keeps its own backup, if there is one. Such a backup would lack the posts of other shards.
    pub(super) fn member_with_own_backup(&self) -> Option<String> {
        let has_own = |member: &MemberView| {
            let facts = if member.is_self {
                self.0.own_facts()
            } else {
                self.0.facts.of_peer(member.node).map(|(facts, _)| facts)
            };
            member.state != MemberState::Left
                && facts.is_some_and(|facts| facts.setup.own_backup.is_some())
        };
        self.members().iter().find(|member| has_own(member)).map(verdict::name)
    }

    /// Notes that this node has served a whole backup, or the page with which a continuous backup has caught up.
    pub fn note_served_backup(&self) {
        let previous = self.0.facts.backup_served.lock().replace(Instant::now());
        // A script may check the cluster at another node right after its first backup.
        if previous.is_none_or(|at| at.elapsed() >= BACKUP_AGE_MAX) {
            self.0.publish_facts();
        }
    }
}
