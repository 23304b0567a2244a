//! The recovery phase: all faults end, and all nodes must agree on state and members within a bounded time. Also
//! checks of single nodes that the model doesn't have.

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_replica::cluster::member::NodeId;
use likewise_replica::cluster::shard::Shard;
use likewise_replica::limits::RECENT_CHANGES_MAX;
use likewise_replica::membership::{Event as MemberEvent, EventKind, MemberState};
use likewise_replica::request::memory::Memory;

use super::{Event, World, returning, stories};
use crate::clients::CLIENT_TIMEOUT;
use crate::model::RETURNING_POSTS;
use crate::options::ENTRY_BYTES_MAX;
use crate::quorum_clients::QuorumClients;

/// The most time until all nodes agree, once the clients are done.
const CONVERGENCE_MAX: Duration = Duration::from_secs(60);

/// The most time until clients are done and leaving nodes have left.
const IDLE_AFTER_MAX: Duration = Duration::from_secs(120);

/// How long an operator waits before forgetting the members that have not come back.
const FORGET_AFTER: Duration = Duration::from_secs(15);

/// How long the agreement must last.
const STABLE_TIME: Duration = Duration::from_secs(6);

/// The time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The most requests of a client that are left in the recovery phase.
const LAST_REQUESTS: usize = 5;

/// The most timers of a membership without members.
const TIMERS_MAX: usize = 10;

/// The most timers a member. Most belong to suspicions that it has refuted.
const TIMERS_OF_ONE_MAX: usize = 10;

// The stories of plain clicks take the place of the returning users. Each story has an entry and a floor.
const _: () = assert!(2 * stories::STORIES_MAX <= returning::USERS_MAX);

/// The most entries of posts that are deleted in some runs: 6 users and their floors for each of two kinds.
const DELETED_ENTRIES_MAX: usize = 3 * 30 + returning::USERS_MAX * (RETURNING_POSTS.len() + 1);

impl World {
    /// Runs the recovery phase.
    pub(super) fn recover(&mut self) {
        self.end_all_faults();
        // Streams that retransmit lost bytes deliver nothing before that, for up to three seconds.
        let delivered_at = self.last_arrival();
        let (since, mut waited) = (self.now, Duration::ZERO);
        let mut why = "not checked yet".to_owned();
        while waited < CONVERGENCE_MAX && self.failure.is_none() {
            self.run_until(self.now + CHECK_INTERVAL);
            self.forget_connections();
            if !self.is_idle() || self.now < delivered_at {
                if self.now > since + IDLE_AFTER_MAX {
                    self.fail("clients are done in time", "some still wait for an answer");
                }
                continue;
            }
            // Slots whose disks are lost wait for their old members, and so does a learner without a current peer.
            if waited == FORGET_AFTER && (self.options.shards > 1 || self.has_learner()) {
                Vec::from_iter(self.running()).into_iter().for_each(|it| _ = self.forget_gone(it));
            }
            match self.check_settled().and_then(|()| self.check_convergence()) {
                Ok(()) => {
                    self.stats.converged_after = waited;
                    return self.check_stability();
                }
                Err(not_yet) => why = not_yet,
            }
            waited += CHECK_INTERVAL;
        }
        if self.failure.is_none() {
            self.fail("all nodes converge", why);
        }
    }

    fn end_all_faults(&mut self) {
        self.record(0, "calm", 0, || "all faults have ended".to_owned());
        self.is_recovering = true;
        self.limit_quorum_calls();
        self.network.heal();
        self.unify_lists();
        let last = self.now + CLIENT_TIMEOUT;
        self.queue.retain(|&(at, _), event| !matches!(event, Event::Request { .. }) || at <= last);
        for client in &mut self.clients {
            client.left = client.left.min(LAST_REQUESTS);
        }
        for machine in 0..self.machines.len() {
            let host = &mut self.machines[machine];
            (host.pauses, host.hangs) = (0, 0);
            host.slow_turn = None;
            host.slow_sync = None;
            host.set_disk_faults(|faults| *faults = Default::default());
            let storage = host.node.as_ref().and_then(|node| node.storage.as_ref());
            // A failed journal stays failed until the process restarts.
            if storage.is_some_and(|storage| storage.has_failed()) {
                self.kill(machine);
            }
            self.set_memory(machine, Memory::Available);
            self.wake(machine);
            let host = &self.machines[machine];
            if host.node.is_none() && !host.is_gone {
                let epoch = host.epoch;
                self.after(CHECK_INTERVAL, Event::Start { machine, epoch });
            }
        }
    }

    fn has_learner(&self) -> bool {
        let mut nodes = self.machines.iter().flat_map(|host| &host.node);
        nodes.any(|node| node.replica.health_report().is_learner)
    }

    /// Whether clients are done, and leaving nodes have left.
    fn is_idle(&self) -> bool {
        let nodes = self.machines.iter().filter_map(|machine| machine.node.as_ref());
        let clients_are_done = self.clients.iter().all(|client| {
            client.left == 0 && client.operations.iter().all(|operation| operation.is_done)
        });
        let quorum_clients_are_done =
            self.quorum_clients.as_ref().is_none_or(QuorumClients::are_done);
        clients_are_done
            && quorum_clients_are_done
            && nodes.into_iter().all(|node| node.leaving.is_none() && node.quorum_calls.is_empty())
    }

    pub(super) fn running(&self) -> impl Iterator<Item = usize> {
        (0..self.machines.len()).filter(|&machine| !self.machines[machine].is_gone)
    }

    /// Checks that all nodes agree. The error says what is missing.
    fn check_convergence(&self) -> Result<(), String> {
        let mut ids = BTreeSet::new();
        for machine in self.running() {
            let node = self.machines[machine].node.as_ref();
            let node = node.ok_or_else(|| format!("n{machine} is down"))?;
            ids.insert(node.me.node);
        }
        let mut roots = BTreeSet::new();
        let mut shards = BTreeSet::new();
        for machine in self.running() {
            let node = self.machines[machine].node.as_ref().expect("checked above");
            if !node.replica.has_caught_up() {
                return Err(format!("n{machine} has not caught up"));
            }
            // A learner is current only as long as a peer is, so its health has not settled yet.
            if node.replica.health_report().is_learner {
                return Err(format!("n{machine} is still a learner"));
            }
            self.check_current(machine, node)?;
            let members = || node.membership.members().filter(|member| member.state.is_active());
            // A member that was suspected in the fault phase may not have refuted it yet.
            if let Some(suspect) = members().find(|member| member.state == MemberState::Suspect) {
                return Err(format!("n{machine} suspects {}", suspect.identity.node));
            }
            let mut known: BTreeSet<NodeId> = members().map(|it| it.identity.node).collect();
            known.insert(node.me.node);
            if known != ids {
                let names = |ids: &BTreeSet<NodeId>| {
                    let names: Vec<String> = ids.iter().map(ToString::to_string).collect();
                    names.join(", ")
                };
                let (known, ids) = (names(&known), names(&ids));
                return Err(format!("n{machine} knows {known}, there are {ids}"));
            }
            let shard = self.shard_of(machine);
            shards.insert(shard.clone());
            roots.insert((shard, self.model.digest(&node.state)));
        }
        let different = roots.len();
        if different > shards.len() {
            return Err(format!("there are {different} states in {} shards", shards.len()));
        }
        self.check_consumer()?;
        self.check_voters()
    }

    /// Checks that the agreement lasts.
    fn check_stability(&mut self) {
        let marked_down = self.stats.marked_down;
        self.read_all_posts();
        self.run_until(self.now + STABLE_TIME);
        self.check_histories();
        if let Err(why) = self.check_settled().and_then(|()| self.check_convergence()) {
            self.fail("equal states stay equal", why);
        }
        if self.stats.marked_down > marked_down {
            self.fail("no member is marked down in the recovery phase", "a member was marked down");
        }
        let running: Vec<usize> = self.running().collect();
        let (mut roots, mut user_floors) = (BTreeSet::new(), BTreeSet::new());
        for &machine in &running {
            let state = self.machines[machine].node.as_ref().map(|node| node.state.clone());
            let Some(state) = state else { continue };
            // Over all slots: until now only the slots of posts were compared.
            let shard = self.shard_of(machine);
            roots.insert((shard.clone(), state.root_digest().to_bytes()));
            user_floors.insert(state.user_floors_digest().to_bytes());
            self.check_idle_queues(machine);
            let checked = self.model.check_state(machine, &state);
            self.check("the state of a node is valid", machine, checked);
            self.check_clicks_stand(machine, &state);
            self.check_deletions_stand(machine, &state);
            self.check_choices_stand(machine, &state);
            self.check_stories(machine, &state);
            let returned = self.check_returned(machine, &state);
            self.check("no like after a deletion is lost", machine, returned);
            let lost = self
                .model
                .check_promises(machine, |post| self.owns(machine, self.model.slot(post)));
            self.check("no acknowledged write is lost", machine, lost);
            let first = self.shard_machines(&shard)[0];
            let equal = self.model.check_equal(first, machine);
            self.check("equal digests mean equal states", machine, equal);
        }
        let shards: BTreeSet<Shard> = running.iter().map(|&it| self.shard_of(it)).collect();
        if roots.len() > shards.len() {
            self.fail("equal states stay equal", format!("there are {} roots", roots.len()));
        }
        if user_floors.len() > 1 {
            self.fail("all shards know the same floors of users", format!("{}", user_floors.len()));
        }
    }

    /// With short faults no member may be marked down: it refutes each suspicion in time.
    pub(super) fn check_member_event(&mut self, machine: usize, event: &MemberEvent) {
        if self.options.is_gentle && matches!(event.kind, EventKind::Down | EventKind::Renewed) {
            let detail = format!("n{machine}: {} {}", event.member.identity.node, event.kind);
            self.fail("a live suspect is not marked down", detail);
        }
    }

    /// All nodes are correct, so one may reject a peer only because the peer didn't answer.
    pub(super) fn check_close_reason(&mut self, machine: usize, reason: &str) {
        if !reason.contains("did not answer a repair") {
            self.fail("no node rejects a correct peer", format!("n{machine}: {reason}"));
        }
    }

    /// Checks the bounds of a node's queues.
    pub(super) fn check_bounds(&mut self, machine: usize) {
        let Some(node) = &self.machines[machine].node else { return };
        let (bounds, backlog) = (&self.options.bounds, node.replica.backlog());
        let frames = backlog.links * bounds.frames_in_flight;
        // A node accepts one more frame at the bound, which can contain all entries.
        let entries = self.options.all_posts() * self.options.all_users() + DELETED_ENTRIES_MAX;
        let everything = entries * (2 * self.options.padding + ENTRY_BYTES_MAX);
        let batch_bytes = bounds.batch_bytes.max(bounds.batch_bytes_from_peers + everything);
        let known = node.membership.members().count();
        let (requests, asked) = (
            bounds.batch_requests,
            node.quorum_calls.len() + node.deletions.len() + node.choices.len(),
        );
        let [forwarded, served] = backlog.forwarded;
        let checks = [
            ("quorum requests", backlog.operations, asked),
            ("paused writes", backlog.paused_writes, requests + asked),
            ("voter replies", backlog.voter_replies, requests * 2),
            ("recent changes", backlog.recent_changes, RECENT_CHANGES_MAX),
            ("timers", node.membership.timers(), TIMERS_MAX + known * TIMERS_OF_ONE_MAX),
            ("bytes in the batch", backlog.batch_bytes, batch_bytes),
            ("requests waiting", backlog.waiting, bounds.batch_requests + frames + node.merged.1),
            ("requests waiting for copies", backlog.pending_copies, 2 * requests),
            ("frames parked", backlog.frames, frames),
            ("questions to shards", forwarded, bounds.forwarded * self.options.shards),
            ("questions of shards", served, (bounds.forwarded + 1) * backlog.links),
            ("entries in an outbox", backlog.outbox, bounds.outbox_entries),
            ("frames in flight", backlog.in_flight, bounds.frames_in_flight),
        ];
        if let Some((what, is, may_be)) = checks.into_iter().find(|&(_, is, may_be)| is > may_be) {
            self.fail("queues are bounded", format!("n{machine}: {is} {what}, at most {may_be}"));
        }
    }

    /// No request may wait in the recovery phase.
    fn check_idle_queues(&mut self, machine: usize) {
        let Some(node) = &self.machines[machine].node else { return };
        let backlog = node.replica.backlog();
        let waits = (
            node.quorum_calls.len() + node.deletions.len() + node.choices.len(),
            backlog.operations,
            backlog.paused_writes,
            backlog.voter_replies,
        );
        if waits != (0, 0, 0, 0) {
            self.fail("queues are bounded", format!("n{machine} is idle: {backlog:?}"));
        }
    }

    /// Adds the statistics of a node before it stops.
    pub(super) fn collect_stats(&mut self, machine: usize) {
        let Some(node) = &self.machines[machine].node else { return };
        let repair = node.replica.repair_metrics();
        let stats = &mut self.stats;
        stats.overflows += repair.overflows;
        stats.repairs += repair.repaired;
        stats.transferred_slots += repair.transferred_slots;
        if let Some(quorum) = node.replica.quorum_status().map(|view| view.metrics) {
            for (sum, more) in stats.rounds.iter_mut().zip(quorum.rounds) {
                *sum += more;
            }
            stats.timed_out += quorum.timed_out;
            stats.contended += quorum.contended;
            stats.paused_writes += quorum.paused_writes;
        }
        if let Some(storage) = &node.storage {
            stats.snapshots += storage.snapshots;
            stats.stalls += storage.stalls;
        }
    }
}
