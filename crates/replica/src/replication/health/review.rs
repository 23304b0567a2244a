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
//! | caught up *with a peer* | it has all that this peer had at a recent moment | `HealthMonitor::caught_up_with` |
//! | caught up | steps 1 and 2 are done; its heartbeats tell this to the peers | [`HealthMonitor::has_caught_up`] |
//! | caught up, and knows its slots | step 3 is done too; probes and clients see this | [`Health::has_caught_up`] |
//!
//! The last two never become false again. These are the other terms:
//!
//! | a node is | if | in the code |
//! |---|---|---|
//! | restarting | it has started with data of its own, and step 1 is not done | `HealthMonitor::is_restarting` |
//! | bootstrapped | it has caught up, or has started with data; only such a node is worth catching up with | [`HealthMonitor::is_bootstrapped`] |
//! | stalled | its memory is too full for the changes of peers, or its disk is full, has failed or hangs | [`Runtime::is_stalled`] |
//! | fit, as a peer | its [heartbeat](super::heartbeat) of the last 10 s says that it has caught up and is not stalled | `Contact::is_fit` |
//! | in touch with a peer | it has caught up with the peer, and has had a sign at least every 10 s since that the peer's likes arrive | `Contact::is_in_touch` |
//! | behind | it is stalled, and the digest of a fit peer differs from its own; mere lag does not make a node behind | [`Health::Behind`] |
//! | unsure | it is in touch with too few nodes: see [`doubts`](super::doubts) | [`Health::Unsure`] |
//! | current | it has caught up, and is neither behind nor unsure | [`Health::Current`] |
//!
//! The review runs once a second, and after each event that may change its result. All callers use the last result.

use std::collections::BTreeSet;
use std::time::Duration;

use super::HealthMonitor;
use super::doubts::Serving;
use super::stage::Stage;
use crate::cluster::health::{Facts, Health, HealthReport, Reason, Wait};
use crate::cluster::member::{CountedMembers, LinkId, NodeId};
use crate::cluster::start::Start;
use crate::limits::{HEARTBEAT_INTERVAL, NEW_MEMBER_TIME};
use crate::replication::peers::Peers;
use crate::replication::runtime::Runtime;

impl HealthMonitor {
    /// Something has happened that may change the health.
    pub(crate) const fn review_soon(&mut self) {
        self.next_review = Some(Duration::ZERO);
    }

    /// Takes the facts of the start.
    pub(crate) fn begin(&mut self, start: Start) {
        self.is_learner = start.is_learner();
        self.expected_nodes = if start.counts_voters { 1 } else { start.expected_nodes };
        self.stage.begin(start);
        if self.stage == Stage::Joining {
            self.verdict = Health::Joining;
        }
        self.review_soon();
    }

    /// The entries that a new node has copied are durable.
    pub(crate) fn join_saved(&mut self, now: Duration) {
        assert!(matches!(self.stage, Stage::Saving), "a join ends only after its batch");
        self.stage.step_to(Stage::CaughtUp);
        // The peers of a new cluster may still be saving their own copies, and don't count before that.
        self.had_enough_nodes_at = Some(now);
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

    /// The result of the last review, with details. `asks_doubtful_node` says whether this node forwards reads to a
    /// node of another shard that may not be current.
    pub(crate) fn report(&self, asks_doubtful_node: bool, runtime: &Runtime) -> HealthReport {
        HealthReport {
            health: self.verdict,
            reason: self.reason,
            is_stale: self.verdict != Health::Current || asks_doubtful_node,
            is_stalled: runtime.is_stalled(),
            is_learner: self.is_learner,
            catch_up: self.catch_up(),
        }
    }

    /// Ends step 1: this node has caught up with a bootstrapped peer, or has no peer to catch up with.
    pub(crate) fn end_first_catch_up(&mut self, peers: &mut Peers) {
        self.stage.end_first_catch_up();
        self.review_soon();
        peers.receivers.backlogs.end_restart();
    }

    /// Sets what this node serves. `is_final` says whether step 3 is done: the node has heard whether its slots have moved.
    pub(crate) fn set_serving(&mut self, serving: Serving, is_final: bool) {
        for contact in self.contacts.by_node.values_mut() {
            // A difference in slots that this node has handed over no longer makes it behind.
            contact.slots_ahead.take_if(|slots| !slots.intersects(&serving.slots));
        }
        self.serving = serving;
        self.awaits_slots = !is_final;
        self.review_soon();
    }

    pub(crate) fn set_counted_members(&mut self, members: CountedMembers, now: Duration) {
        // A new member needs a moment to open its link. A current node must not become unsure for that moment.
        let is_current = self.verdict == Health::Current;
        let excused_until = if is_current { now + NEW_MEMBER_TIME } else { Duration::ZERO };
        self.contacts.set_members(members, excused_until);
        self.review_soon();
    }

    /// A link has opened.
    pub(crate) fn link_opened(&mut self, link: LinkId, peers: &mut Peers, runtime: &mut Runtime) {
        let Some(known) = peers.links.get(&link) else { return };
        let contact = self.contacts.of(known.peer.node);
        contact.is_same_shard = known.is_same_shard;
        contact.voter = peers.voters.number_of(&known.peer);
        contact.link_opened(known.peer.incarnation, known.direction, runtime.now);
        self.first_link.get_or_insert(runtime.now);
        self.review_soon();
        self.end_backlog(known.peer.node, peers, runtime);
    }

    /// A link to or from this peer has closed.
    pub(crate) fn link_closed(
        &mut self,
        link: LinkId,
        node: NodeId,
        peers: &mut Peers,
        now: Duration,
    ) {
        self.pulls.remove(&link);
        // Repair must prove the next link. This node may have that link already.
        if self.contacts.of(node).is_proven {
            self.prove_again(node, peers, now);
        }
        self.review_soon();
    }

    /// When the next review is due. Without any peer, the health does not depend on time.
    #[inline]
    pub(crate) fn next_review(&self, peers: &Peers) -> Option<Duration> {
        let has_news = peers.voters.changes != self.reviewed_voters;
        if has_news { Some(Duration::ZERO) } else { self.next_review }
    }

    /// Brings the health and the status of copies up to date, and tells the peers. O(links and members).
    pub(crate) fn review(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        let now = runtime.now;
        let is_stalled = runtime.is_stalled();
        let linked: BTreeSet<_> = peers.links.values().map(|link| link.peer.node).collect();
        self.contacts.by_node.retain(|node, contact| {
            // Only a stalled node is behind. Once the node takes changes again, outboxes and repair bring what it lacks.
            contact.slots_ahead.take_if(|_| !is_stalled);
            linked.contains(node)
                || self.contacts.members.counts(*node)
                || self.contacts.members.older.contains(node)
                || contact.matters_without_link(now)
        });
        self.answer_pulls(peers, runtime);
        let wait = self.review_start(peers, runtime);
        let voters = self.tally_voters(peers, now);
        // The list says who counts, so no peer has to vouch for a new node.
        self.is_learner &= !peers.counts_voters() || wait.is_some();
        self.count_nodes(now);
        let facts = Facts {
            must_copy: self.verdict == Health::Joining
                || self.contacts.members.absent_shard_peer.is_some(),
            has_caught_up: wait.is_none(),
            has_peer_ahead: self
                .contacts
                .by_node
                .values()
                .any(|contact| contact.slots_ahead.is_some()),
            own_shard: voters.unwrap_or_else(|| self.contacts.tally_own_shard(Duration::ZERO, now)),
            has_enough_nodes: self.has_enough_nodes(now),
            lacks_current_peer: self.lacks_current_peer(now),
            reaches_sharing_shards: self.reaches_sharing_shards(now),
        };
        let health = Health::of(facts);
        self.reason = match health {
            Health::Joining | Health::Starting => wait.map(Reason::Wait),
            Health::Unsure => facts.doubt().map(Reason::Doubt),
            Health::Behind | Health::Current => None,
        };
        if health == Health::Current {
            self.promote_if_due(now);
        }
        let has_gone_back = self.verdict.has_caught_up() && !health.has_caught_up();
        debug_assert!(!has_gone_back, "a node that has caught up never starts again");
        self.verdict = health;
        self.pass = self.open_pass(now);
        self.update_copy_status(peers, runtime.now);
        self.send_heartbeats_if_due(peers, runtime);
        self.vouch_for_learners(peers, runtime);
        let has_timer = !self.contacts.by_node.is_empty() || self.needs_peers();
        self.next_review = has_timer.then_some(self.next_heartbeat);
        self.reviewed_voters = peers.voters.changes;
    }

    /// Takes the next step of the start, and returns what this node waits for. `None` if the start is over.
    fn review_start(&mut self, peers: &mut Peers, runtime: &mut Runtime) -> Option<Wait> {
        if !self.is_bootstrapped() {
            self.send_pulls(peers, runtime);
            if let Some(wait) = self.review_join(peers, runtime.now) {
                return Some(wait);
            }
        }
        if !self.is_first_catch_up_over() {
            Some(self.contacts.members.absent_shard_peer.map_or(Wait::AnyPeer, Wait::Absent))
        } else if !self.has_caught_up() {
            Some(Wait::Disk)
        } else if self.awaits_slots {
            Some(Wait::Slots)
        } else {
            None
        }
    }

    /// Sends the peers a heartbeat once a second, and at once when its content changes.
    fn send_heartbeats_if_due(&mut self, peers: &mut Peers, runtime: &mut Runtime) {
        let standing = self.standing(runtime.now);
        let told = Some((self.verdict, standing, runtime.is_stalled(), self.has_caught_up()));
        if runtime.now < self.next_heartbeat && told == self.last_told {
            return;
        }
        self.next_heartbeat = runtime.now + HEARTBEAT_INTERVAL;
        self.last_told = told;
        // The next two steps must run about once a second, so they share the timer of the heartbeat.
        peers.receivers.note_progress();
        peers.end_transfers(runtime.now);
        self.send_heartbeats(peers, runtime);
    }
}
