//! When a replica is current.
//!
//! A periodic check, the *review*, computes the [`Health`] of this node from what it knows about itself and
//! [about its peers](super::contacts).
//!
//! A node that starts goes through these steps:
//!
//! 1. The *first catch-up*: the node [catches up](super::catching_up) with one peer of its shard. That peer must be
//!    *bootstrapped*, which means that it has caught up itself or has started with data. If the membership finds no
//!    such peer in time, the node goes on alone.
//! 2. A new node with `--voters` or `--expect-nodes` also *joins*: it copies from the [voters](super::voters) or from
//!    [each expected peer](super::join), and waits until its disk has all of that. Such a node never goes on alone.
//! 3. If slots have ever moved, the node waits until it has heard who serves them.
//!
//! From then on the node is ready for reads, unless it is behind. For writes, the crate `node` also requires a disk that
//! can write, and no [shortage of copies](crate::cluster::copies::CopyStatus::shortage).
//!
//! "Caught up" is said of one peer, or of the node as a whole:
//!
//! | a node has | if | in the code |
//! |---|---|---|
//! | caught up *with a peer* | it has all that this peer had at a recent moment | `Peers::caught_up_with` |
//! | caught up | steps 1 and 2 are done; its heartbeats tell this to the peers | [`Readiness::has_caught_up`] |
//! | caught up, and knows its slots | step 3 is done too; probes and clients see this | [`Health::has_caught_up`] |
//!
//! The last two never become false again. These are the other terms:
//!
//! | a node is | if | in the code |
//! |---|---|---|
//! | restarting | it has started with data of its own, and step 1 is not done | `Readiness::is_restarting` |
//! | bootstrapped | it has caught up, or has started with data; only such a node is worth catching up with | [`Readiness::is_bootstrapped`] |
//! | stalled | its memory is too full for the changes of peers, or its disk is full, has failed or hangs | [`Readiness::is_stalled`] |
//! | fit, as a peer | its [heartbeat](super::heartbeat) of the last 10 s says that it has caught up and is not stalled | `Contact::is_fit` |
//! | in touch with a peer | it has caught up with the peer, and has had a sign at least every 10 s since that the peer's likes arrive | `Contact::is_in_touch` |
//! | behind | it is stalled, and the digest of a fit peer differs from its own; mere lag does not make a node behind | [`Health::Behind`] |
//! | unsure | it is in touch with too few nodes: see [`doubts`](super::doubts) | [`Health::Unsure`] |
//! | current | it has caught up, and is neither behind nor unsure | [`Health::Current`] |
//!
//! The review runs once a second, and after each event that may change its result. All callers use the last result.

use std::collections::BTreeSet;
use std::time::Duration;

use super::doubts::{Doubts, Serving};
use super::stage::Stage;
use crate::cluster::health::{Facts, Health, HealthReport, Reason, Standing, Wait};
use crate::cluster::member::CountedMembers;
use crate::cluster::start::Start;
use crate::limits::{HEARTBEAT_INTERVAL, NEW_MEMBER_TIME};
use crate::replication::peers::Peers;
use crate::replication::runtime::Runtime;
use crate::request::memory::Memory;

/// Whether this node has caught up with its shard, and whether it has room to keep up.
pub(crate) struct Readiness {
    /// How far steps 1 and 2 are.
    pub(crate) stage: Stage,
    /// Whether step 3 is done: this node knows which slots it serves. This is a copy of `Moving::has_started`.
    knows_slots: bool,
    /// What an empty voter must learn from the other shards before it founds its own shard.
    pub(crate) wait_for_shards: Option<Wait>,
    pub(crate) doubts: Doubts,
    /// Whether the journal takes writes.
    writable: bool,
    memory: Memory,
    /// The result of the last review.
    health: Health,
    reason: Option<Reason>,
    /// When the next review is due: at the next regular one, or at once.
    next_review: Duration,
    /// When the peers get the next regular heartbeat.
    next_heartbeat: Duration,
    /// What the last heartbeat was based on: the health, the standing, whether this node was stalled, and whether it had caught up.
    last_told: Option<(Health, Standing, bool, bool)>,
}

impl Readiness {
    pub(crate) fn new(came_with_data: bool) -> Self {
        Self {
            stage: if came_with_data { Stage::Restarting } else { Stage::Empty },
            knows_slots: true,
            wait_for_shards: None,
            doubts: Doubts::default(),
            writable: true,
            memory: Memory::Available,
            health: Health::Starting,
            reason: Some(Reason::Wait(Wait::AnyPeer)),
            next_review: Duration::ZERO,
            next_heartbeat: Duration::ZERO,
            last_told: None,
        }
    }

    /// The result of the last review.
    pub(crate) const fn health(&self) -> Health {
        self.health
    }

    /// Something has happened that may change the health.
    pub(crate) const fn review_soon(&mut self) {
        self.next_review = Duration::ZERO;
    }

    pub(super) const fn send_heartbeats_soon(&mut self) {
        self.next_heartbeat = Duration::ZERO;
        self.review_soon();
    }

    /// Takes the facts of the start.
    pub(crate) fn begin(&mut self, start: Start) {
        self.doubts.is_learner = start.is_learner();
        self.doubts.expected_nodes = if start.counts_voters { 1 } else { start.expected_nodes };
        self.stage.begin(start);
        if self.stage == Stage::Joining {
            self.health = Health::Joining;
        }
        self.review_soon();
    }

    /// The entries that a new node has copied are durable.
    pub(crate) fn join_saved(&mut self, now: Duration) {
        assert!(matches!(self.stage, Stage::Saving), "a join ends only after its batch");
        self.stage.step_to(Stage::CaughtUp);
        // The peers of a new cluster may still be saving their own copies, and don't count before that.
        self.doubts.had_enough_nodes_at = Some(now);
        self.review_soon();
    }

    /// Whether steps 1 and 2 are done: the first catch-up is over, and so is the join if this node is new.
    pub(crate) fn has_caught_up(&self) -> bool {
        self.stage == Stage::CaughtUp
    }

    pub(crate) const fn is_first_catch_up_over(&self) -> bool {
        !matches!(self.stage, Stage::Restarting | Stage::Empty | Stage::Joining)
    }

    /// Whether other nodes can catch up with this node, because it has caught up itself or has started with data.
    ///
    /// Data is enough, even while this node is still starting. Otherwise the nodes of a shard that restart together
    /// would all wait for each other.
    pub(crate) fn is_bootstrapped(&self) -> bool {
        self.has_caught_up() || self.is_restarting()
    }

    /// Whether this node has started with data of its own, and has not caught up yet.
    pub(super) const fn is_restarting(&self) -> bool {
        matches!(self.stage, Stage::Restarting)
    }

    pub(crate) const fn is_writable(&self) -> bool {
        self.writable
    }

    pub(crate) const fn set_writable(&mut self, writable: bool) {
        self.writable = writable;
        self.review_soon();
    }

    pub(crate) const fn memory(&self) -> Memory {
        self.memory
    }

    pub(crate) const fn set_memory(&mut self, memory: Memory) {
        self.memory = memory;
        self.review_soon();
    }

    /// Whether this node can't take the changes of peers, because its disk can't write or its memory is too full.
    pub(crate) fn is_stalled(&self) -> bool {
        !self.writable || !self.memory.has_reserve()
    }
}

impl Peers {
    /// The result of the last review, with details. `asks_doubtful_node` says whether this node forwards reads to a
    /// node of another shard that may not be current.
    pub(crate) fn health_report(&self, asks_doubtful_node: bool) -> HealthReport {
        let readiness = &self.readiness;
        HealthReport {
            health: readiness.health,
            reason: readiness.reason,
            is_stale: readiness.health != Health::Current || asks_doubtful_node,
            is_stalled: readiness.is_stalled(),
            is_learner: readiness.doubts.is_learner,
            catch_up: self.catch_up(),
        }
    }

    /// Ends step 1: this node has caught up with a bootstrapped peer, or has no peer to catch up with.
    pub(crate) fn end_first_catch_up(&mut self) {
        self.readiness.stage.end_first_catch_up();
        self.readiness.review_soon();
        self.receivers.backlogs.end_restart();
    }

    /// Sets what this node serves. `is_final` says whether step 3 is done: the node has heard whether its slots have moved.
    pub(crate) fn set_serving(&mut self, serving: Serving, is_final: bool) {
        for contact in self.contacts.by_node.values_mut() {
            // A difference in slots that this node has handed over no longer makes it behind.
            contact.slots_ahead.take_if(|slots| !slots.intersects(&serving.slots));
        }
        self.readiness.doubts.serving = serving;
        self.readiness.knows_slots = is_final;
        self.readiness.review_soon();
    }

    pub(crate) fn set_counted_members(&mut self, members: CountedMembers, now: Duration) {
        // A new member needs a moment to open its link. A current node must not become unsure for that moment.
        let is_current = self.readiness.health == Health::Current;
        let excused_until = if is_current { now + NEW_MEMBER_TIME } else { Duration::ZERO };
        self.contacts.set_members(members, excused_until);
        self.readiness.review_soon();
    }

    /// Whether [`Self::review`] is due.
    #[inline]
    pub(crate) fn is_review_due(&self, now: Duration) -> bool {
        now >= self.readiness.next_review
    }

    /// When the next review is due. Without any peer, the health does not depend on time.
    pub(crate) fn next_review(&self) -> Option<Duration> {
        Some(self.readiness.next_review).filter(|&at| at != Duration::MAX)
    }

    /// Brings the health and the status of copies up to date, and tells the peers. O(links and members).
    pub(crate) fn review(&mut self, runtime: &mut Runtime) {
        let now = runtime.now;
        let is_stalled = self.readiness.is_stalled();
        let linked: BTreeSet<_> = self.links.values().map(|link| link.peer.node).collect();
        self.contacts.by_node.retain(|node, contact| {
            // Only a stalled node is behind. Once the node takes changes again, outboxes and repair bring what it lacks.
            contact.slots_ahead.take_if(|_| !is_stalled);
            linked.contains(node)
                || self.contacts.members.counts(*node)
                || self.contacts.members.older.contains(node)
                || contact.matters_without_link(now)
        });
        self.answer_pulls(runtime);
        let wait = self.review_start(runtime);
        let voters = self.tally_voters(now);
        // The list says who counts, so no peer has to vouch for a new node.
        self.readiness.doubts.is_learner &= !self.counts_voters() || wait.is_some();
        let readiness = &mut self.readiness;
        let contacts = &self.contacts;
        readiness.doubts.count_nodes(contacts, now);
        let facts = Facts {
            must_copy: readiness.health == Health::Joining
                || contacts.members.absent_shard_peer.is_some(),
            has_caught_up: wait.is_none(),
            has_peer_ahead: contacts.by_node.values().any(|contact| contact.slots_ahead.is_some()),
            own_shard: voters.unwrap_or_else(|| contacts.tally_own_shard(Duration::ZERO, now)),
            has_enough_nodes: readiness.doubts.has_enough_nodes(now),
            lacks_current_peer: readiness.doubts.lacks_current_peer(contacts, now),
            reaches_sharing_shards: readiness.doubts.reaches_sharing_shards(contacts, now),
        };
        let health = Health::of(facts);
        readiness.reason = match health {
            Health::Joining | Health::Starting => wait.map(Reason::Wait),
            Health::Unsure => facts.doubt().map(Reason::Doubt),
            Health::Behind | Health::Current => None,
        };
        if health == Health::Current {
            readiness.doubts.promote_if_due(contacts, now);
        }
        let has_gone_back = readiness.health.has_caught_up() && !health.has_caught_up();
        debug_assert!(!has_gone_back, "a node that has caught up never starts again");
        self.readiness.health = health;
        self.pass = self.open_pass(now);
        self.update_copy_status(runtime.now);
        self.send_heartbeats_if_due(runtime);
        self.vouch_for_learners(runtime);
        let has_timer = !self.contacts.by_node.is_empty() || self.readiness.doubts.needs_peers();
        self.readiness.next_review =
            if has_timer { self.readiness.next_heartbeat } else { Duration::MAX };
    }

    /// Takes the next step of the start, and returns what this node waits for. `None` if the start is over.
    fn review_start(&mut self, runtime: &mut Runtime) -> Option<Wait> {
        if !self.readiness.is_bootstrapped() {
            self.send_pulls(runtime);
            if let Some(wait) = self.review_join(runtime.now) {
                return Some(wait);
            }
        }
        if !self.readiness.is_first_catch_up_over() {
            Some(self.contacts.members.absent_shard_peer.map_or(Wait::AnyPeer, Wait::Absent))
        } else if !self.readiness.has_caught_up() {
            Some(Wait::Disk)
        } else if !self.readiness.knows_slots {
            Some(Wait::Slots)
        } else {
            None
        }
    }

    /// Sends the peers a heartbeat once a second, and at once when its content changes.
    fn send_heartbeats_if_due(&mut self, runtime: &mut Runtime) {
        let standing = self.standing(runtime.now);
        let readiness = &mut self.readiness;
        let told =
            Some((readiness.health, standing, readiness.is_stalled(), readiness.has_caught_up()));
        if runtime.now < readiness.next_heartbeat && told == readiness.last_told {
            return;
        }
        readiness.next_heartbeat = runtime.now + HEARTBEAT_INTERVAL;
        readiness.last_told = told;
        // The next two steps must run about once a second, so they share the timer of the heartbeat.
        self.receivers.note_progress();
        self.end_transfers(runtime.now);
        self.send_heartbeats(runtime);
    }
}
