//! An operator who opens and closes shards at any node and any moment, and what docs/operating/scaling.md promises meanwhile.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::cluster::health::Doubt;
use likewise_replica::input::Input;
use likewise_replica::limits::{Bounds, HANDOVER_TIME_MAX, JOIN_TIMEOUT};
use likewise_replica::message::Message;
use likewise_replica::message::moving::MoveMessage;
use likewise_replica::shards::moving::placement::Saved;
use likewise_state::lattice::Lattice;
use likewise_state::slot::Slots;

use super::{Event, World};
use crate::machine::Node;
use crate::model::{Key, Lengths};
use crate::options::Options;
use crate::rng::Rng;

/// How long after the start of the last node requests may still fail.
const STARTING_TIME: Duration = Duration::from_secs(2);

/// How long a node may take to save that it serves a slot.
const SAVING_TIME: Duration = Duration::from_secs(1);

/// The operator, and what the checks remember.
pub(super) struct Moves {
    rng: Rng,
    /// Since when all nodes are ready and linked, and have what they sent each other before.
    ready_at: Option<Duration>,
    /// Whether a fault has happened, a link has closed, or the shards changed before all nodes were ready.
    is_disturbed: bool,
    /// What all nodes that served a slot had of it when a shard was opened or closed.
    settled: Lengths,
    /// The slots that were on their way at the latest changes, and when the last one was.
    incoming: (Slots, Duration),
    /// When the last message arrives that takes longer than requests wait for a handover.
    late_arrival: Duration,
    /// Whether a node may serve less than that: a machine was added, or an operator has forgotten members.
    may_serve_less: bool,
    /// The slots that each machine has served from its start until now.
    kept: BTreeMap<usize, Slots>,
    /// What each machine has written to these slots since its peers last acknowledged everything.
    written: BTreeMap<usize, Lengths>,
}

impl Moves {
    pub(super) fn of(options: &Options) -> Option<Self> {
        (options.moves > 0).then(|| Self {
            rng: Rng::new(options.seed, "operator"),
            ready_at: None,
            is_disturbed: false,
            settled: Lengths::new(),
            incoming: (Slots::NONE, Duration::ZERO),
            late_arrival: Duration::ZERO,
            kept: BTreeMap::new(),
            written: BTreeMap::new(),
            may_serve_less: options.durability.iter().any(|disk| *disk != Some(Durability::Always)),
        })
    }
}

impl World {
    /// Most changes come when the cluster is ready, and many while the last one is under way.
    pub(super) fn plan_moves(&mut self) {
        if self.options.scene.is_some() {
            return;
        }
        let mut last = None;
        for _ in 0..self.options.moves {
            let (Some(Moves { rng, .. }), end) = (&mut self.moves, self.options.fault_phase) else {
                return;
            };
            let first = if rng.chance(0.1) {
                Duration::ZERO
            } else {
                JOIN_TIMEOUT + Duration::from_secs(1)
            };
            let soon = last
                .filter(|_| rng.chance(0.5))
                .map(|at| at + rng.duration(Duration::ZERO..Duration::from_secs(1)));
            let at = soon.unwrap_or_else(|| rng.duration(first..end)).min(end);
            last = Some(at);
            self.at(at, Event::ChangeShards);
        }
    }

    /// How many nodes of a shard must stay, so that a move can end.
    pub(super) fn copies(&self) -> usize {
        if self.moves.is_some() { (self.options.machines / self.options.shards).min(2) } else { 1 }
    }

    /// Opens or closes any shard at any node.
    pub(super) fn change_any_shard(&mut self) {
        let copies = self.copies() as u8;
        let moves = self.moves.as_mut().expect("the run has an operator");
        let machine = moves.rng.below(self.machines.len());
        let shard = moves.rng.below(self.options.shards);
        let copies_of_new = if moves.rng.chance(0.2) { 1 } else { copies };
        self.change_shard(machine, shard, copies_of_new);
    }

    /// Opens or closes a shard by what one node knows, without the checks that spare real operators a stuck move.
    pub(super) fn change_shard(&mut self, machine: usize, shard: usize, copies_of_new: u8) {
        let copies = self.copies() as u8;
        let shard = self.shard_of(shard);
        let moves = self.moves.as_mut().expect("the run has an operator");
        let host = &self.machines[machine];
        let knows_first = host.own.first_shards().is_some() || host.is_ready();
        let Some(status) =
            host.node.as_ref().filter(|_| knows_first).and_then(|node| node.replica.move_status())
        else {
            return;
        };
        let map = status.map.completed(|_| copies);
        let map = match map.is_open(&shard) {
            true if status.owners.iter().len() == 1 => return,
            true => map.closed(&shard),
            false => map.opened(&shard, copies_of_new),
        };
        // A node may have all of a slot already, and begin to serve it when its disk has caught up, even under a later map.
        let nodes = self.machines.iter().flat_map(|host| host.node.as_ref()?.replica.move_status());
        let earlier = Some(moves.incoming).filter(|&(_, at)| self.now < at + SAVING_TIME);
        let incoming: Slots =
            nodes.map(|status| status.incoming).chain(earlier.map(|(slots, _)| slots)).collect();
        moves.incoming = (incoming, self.now);
        let holds =
            |machine: usize, slot| (self.machines[machine].serving - incoming).contains(slot);
        for (key, length) in self.model.common(holds) {
            let known = moves.settled.entry(key).or_default();
            *known = length.max(*known);
        }
        if moves.ready_at.is_none() {
            self.disturb(false);
        }
        self.record(machine, "shards", map.hash(), || format!("{:?}", map.owners().names()));
        self.enqueue(machine, Input::Map(map));
    }

    /// From now on clients may notice that slots move. If `changes_members`, a node may also serve less than there was.
    pub(super) fn disturb(&mut self, changes_members: bool) {
        let Some(moves) = &mut self.moves else { return };
        moves.may_serve_less |= changes_members;
        if !std::mem::replace(&mut moves.is_disturbed, true) {
            self.machines
                .iter_mut()
                .flat_map(|host| &mut host.node)
                .for_each(|node| node.shards.begin_anew());
        }
    }

    /// A node hears that another one is not ready. If that is late news from the start, it asks two nodes for a moment.
    pub(super) fn note_not_ready(&mut self) {
        let ready_at = self.moves.as_ref().and_then(|moves| moves.ready_at);
        if ready_at.is_some_and(|at| self.now <= at + STARTING_TIME) {
            self.disturb(false);
        }
    }

    /// Whether slots move in this run, and nothing else has happened since all nodes were ready.
    pub(super) fn is_undisturbed(&self) -> bool {
        self.moves.as_ref().is_some_and(|moves| !moves.is_disturbed && moves.ready_at.is_some())
    }

    /// A message that is sent now arrives at this time.
    pub(super) fn note_arrival(&mut self, at: Duration) {
        if let Some(moves) = self.moves.as_mut().filter(|_| at > self.now + HANDOVER_TIME_MAX) {
            moves.late_arrival = moves.late_arrival.max(at);
        }
    }

    /// Whether a node is unsure for another reason than a move, for example because slow links keep it from catching up.
    ///
    /// Other shards then leave that node, and a count may go back, as docs/operating/scaling.md says.
    pub(super) fn has_unsure_node(&self) -> bool {
        let nodes = self.machines.iter().flat_map(|host| &host.node);
        let mut reports = nodes.map(|node| node.replica.health_report());
        reports.any(|report| report.doubt().is_some_and(|doubt| doubt != Doubt::Move))
    }

    /// A request has failed, perhaps because no node answered for its post.
    pub(super) fn check_failure(&mut self, machine: usize, is_unreachable: bool) {
        let Some(Moves { ready_at: Some(ready_at), late_arrival, .. }) = self.moves else { return };
        let is_excused = self.now <= late_arrival.max(ready_at + STARTING_TIME);
        if is_unreachable && self.is_undisturbed() && !is_excused {
            self.fail("no request fails while slots move", format!("n{machine}"));
        }
    }

    /// Whether all nodes are ready, and each has a link to every other one.
    fn is_formed(&self) -> bool {
        let linked = |node: &Node| node.replica.peers().iter().filter(|view| view.outgoing).count();
        let mut nodes = self.machines.iter().flat_map(|host| &host.node);
        self.machines.iter().all(|host| host.is_ready())
            && nodes.all(|node| linked(node) + 1 == self.machines.len())
    }

    /// Checks what a node has begun to serve in a turn.
    pub(super) fn check_serving(&mut self, machine: usize) {
        if self.moves.as_ref().is_some_and(|moves| moves.ready_at.is_none()) && self.is_formed() {
            let at = self.now.max(self.last_arrival());
            self.moves.iter_mut().for_each(|moves| moves.ready_at = Some(at));
        }
        let host = &mut self.machines[machine];
        let (Some(moves), Some(node)) = (&mut self.moves, &mut host.node) else { return };
        let is_first = node.moves.is_none();
        if node.moves.replace(node.replica.moves()) == Some(node.replica.moves()) {
            return;
        }
        let status = node.replica.move_status().expect("each node has a shard");
        let before = std::mem::replace(&mut host.serving, status.held | status.outgoing);
        *moves.kept.entry(machine).or_insert(Slots::ALL) &= host.serving;
        let unasked = match status.incoming.is_empty() {
            true => Slots::NONE,
            false => status.incoming - status.map.owners().slots(&host.own.shard),
        };
        // A disk that was full may only now have saved a slot that was complete long ago.
        let is_late = node.storage.as_ref().is_some_and(|storage| storage.stalls > 0);
        let begun = if is_first || is_late { Slots::NONE } else { host.serving - before };
        let is_lacking = |&(&key, &length): &(&_, &u64)| {
            let (post, _) = key;
            begun.contains(self.model.slot(post))
                && node.state.length(self.model.like(key)).value() < length
        };
        let lacking =
            moves.settled.iter().find(is_lacking).map(|it| format!("n{machine} lacks {it:?}"));
        if let Some(detail) = lacking.filter(|_| !moves.may_serve_less && !self.model.has_lost_disk)
        {
            self.fail("a node serves a slot only when it has all of it", detail);
        }
        if !unasked.is_empty() {
            self.fail("only an operator moves slots", format!("n{machine} takes {unasked:?}"));
        }
    }

    /// Records an acknowledged change. Runs with small outboxes are skipped: after an overflow, repair has no deadline.
    pub(super) fn note_written(&mut self, machine: usize, key: Key, length: u64) {
        let may_overflow = self.options.bounds.outbox_entries < Bounds::default().outbox_entries;
        let Some(moves) = self.moves.as_mut().filter(|_| !may_overflow) else { return };
        if moves.kept.get(&machine).is_some_and(|slots| slots.contains(self.model.slot(key.0))) {
            moves.written.entry(machine).or_default().insert(key, length);
        }
    }

    /// Checks that the writes of a node with empty outboxes are at all nodes that serve their slots, even if these are to go.
    pub(super) fn check_spread(&mut self, machine: usize) {
        let is_due = |moves: &Moves| moves.written.contains_key(&machine);
        let node = self.machines[machine].node.as_ref();
        if !(self.is_undisturbed()
            && self.moves.as_ref().is_some_and(is_due)
            && node.is_some_and(|node| node.replica.is_flushed()))
        {
            return;
        }
        let moves = self.moves.as_mut().expect("the run has an operator");
        let written = moves.written.remove(&machine).unwrap_or_default();
        // An entry that was dropped while it waited in an outbox is at the owner, and repair brings it from there.
        let own = moves.kept[&machine];
        let lacking = moves.kept.iter().find_map(|(&other, &kept)| {
            let state = &self.machines[other].node.as_ref()?.state;
            let lacks = |&(&key, &length): &(&Key, &u64)| {
                (own & kept).contains(self.model.slot(key.0))
                    && state.length(self.model.like(key)).value() < length
            };
            written.iter().find(lacks).map(|it| format!("n{other} lacks {it:?} of n{machine}"))
        });
        if let Some(detail) = lacking {
            self.fail("a like reaches all nodes that serve it", detail);
        }
    }

    /// The map in the file of a machine, and the slots that it serves by the file. `None` if it has no disk.
    pub(super) fn saved(&self, machine: usize) -> Option<Saved> {
        let host = &self.machines[machine];
        let node = host.node.as_ref()?;
        let decode = |bytes| Saved::decode(bytes, &node.state).expect("the node has written it");
        Some(
            node.storage
                .as_ref()?
                .placement
                .as_deref()
                .map_or_else(|| Saved::first(&host.own), decode),
        )
    }

    /// Checks that a node tells only a map that it will still know after a restart.
    pub(super) fn check_told(&mut self, machine: usize, message: &Message) {
        if let Message::Moving(message) = message
            && let MoveMessage::Holding { map, .. } = &**message
            && self.saved(machine).is_some_and(|mut saved| saved.map.merge(map).0)
        {
            self.fail("a map is durable before it is told", format!("n{machine}: {map:?}"));
        }
    }

    /// A node has dropped these slots.
    pub(super) fn check_dropped(&mut self, machine: usize, slots: Slots) {
        let Some(node) = &self.machines[machine].node else { return };
        let status = node.replica.move_status().expect("each node has a shard");
        let peers = node.replica.peers();
        let have_disks = self.machines.iter().all(|host| host.durability.is_some());
        for slot in slots.iter() {
            let owner = status.owners.owner(slot);
            let entries = self.model.drop_slot(machine, slot);
            let owners: Vec<_> = (0..self.machines.len())
                .filter(|&other| self.machines[other].own.shard == *owner)
                .collect();
            let linked =
                peers.iter().filter(|view| view.outgoing && view.peer.shard == *owner).count();
            let copies = status.map.copies(owner);
            let checked = match self.saved(machine) {
                Some(saved) if saved.serving.contains(slot) => {
                    Err("its file still names it".to_owned())
                }
                _ if linked < copies && !entries.is_empty() => {
                    Err(format!("{linked} nodes of {owner} are linked"))
                }
                _ if have_disks => self.model.check_copies(machine, &entries, &owners, copies),
                _ => Ok(()),
            };
            self.stats.dropped_slots += u64::from(!entries.is_empty());
            self.record(machine, "drop", slot as u64, || format!("slot {slot}: {entries:?}"));
            self.check("what is dropped is on the disks of its owner", machine, checked);
            self.check_zones_of_dropped(machine, &entries, &owners);
            self.check_voters_of_dropped(machine, &entries, &owners);
        }
        self.machines[machine].node.iter_mut().for_each(|node| node.versions.clear());
        self.choices.iter_mut().for_each(|choices| choices.forget_shown(machine));
    }

    /// Checks that all nodes have the same map, and hold the slots of their shards and no others.
    pub(super) fn check_settled(&mut self) -> Result<(), String> {
        let mut maps = Vec::new();
        let running: Vec<_> = self.running().filter(|_| self.moves.is_some()).collect();
        for machine in running {
            let node = self.machines[machine]
                .node
                .as_ref()
                .ok_or_else(|| format!("n{machine} is down"))?;
            let status = node.replica.move_status().expect("each node has a shard");
            let layout = node.replica.directory().layout();
            if status.is_moving()
                || layout.shards != status.owners
                || node.replica.directory().here() != status.held
            {
                return Err(format!("n{machine} is at {status:?}, with {layout:?}"));
            }
            maps.push(status.map);
            self.owners = status.owners;
        }
        maps.dedup();
        if maps.len() > 1 { Err(format!("there are several maps: {maps:?}")) } else { Ok(()) }
    }
}
