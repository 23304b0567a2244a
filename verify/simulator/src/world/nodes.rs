//! Starts and stops nodes: recovery from the disk, crashes, and clean exits.

use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use likewise_journal::disk::memory::MemoryDisk;
use likewise_journal::journal::{Durability, Journal, Options};
use likewise_journal::snapshot;
use likewise_journal::store::StoreId;
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::start::Start;
use likewise_replica::input::Input;
use likewise_replica::limits::JOIN_TIMEOUT;
use likewise_replica::membership::{Identity, JoinTimeout, Membership};
use likewise_replica::replica::Replica;
use likewise_replica::shards::moving::placement::Saved;
use likewise_replica::voters::VotersConfig;
use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::state::{Keys, State};
use likewise_state::table_key::TableKey;

use super::{Ballot, Event, World};
use crate::clock::Clock;
use crate::consumer::likes_in;
use crate::machine::{Machine, Node};
use crate::model::{DIGEST_KEY, Key};
use crate::storage::Storage;

/// The time until a node that could not start tries again.
const RESTART: Duration = Duration::from_secs(1);

/// What recovery has found on the disk.
struct Found {
    state: Arc<State>,
    storage: Option<Storage>,
    store: [u8; 16],
    incarnation: u64,
    identities: Option<Vec<u8>>,
    /// Whether the state was empty before any image.
    was_empty: bool,
}

impl World {
    pub(super) fn add_machine(&mut self, durability: Option<Durability>) -> usize {
        let number = self.machines.len();
        let rate = 1.0 + self.options.drift * (self.rng.range(0..2_001) as f64 / 1_000.0 - 1.0);
        self.machines.push(Machine::new(
            address(number),
            super::shards::own_shard(&self.options, number),
            durability,
            rate,
        ));
        self.machines[number].ballot = Ballot::first(&self.options, number);
        if self.options.copies.is_some() && durability == Some(Durability::Always) {
            self.machines[number].synced = Some(Arc::new(self.empty_state()));
        }
        self.model.add_machine();
        number
    }

    /// Tells a replica who the members are.
    pub(super) fn tell_members(&mut self, machine: usize) {
        let Some(node) = &self.machines[machine].node else { return };
        let members = node.membership.members().map(|member| member.identity.node).collect();
        self.enqueue(machine, Input::Members(members));
        self.tell_counted_members(machine);
    }

    /// Tells a replica which members count, if that has changed.
    pub(super) fn tell_counted_members(&mut self, machine: usize) {
        let Some(node) = &mut self.machines[machine].node else { return };
        let counted = node.membership.counted_members(&node.me.shard);
        if counted != node.counted {
            for &member in counted.of_own_shard.difference(&node.counted.of_own_shard) {
                node.observed.note_new_member(member, self.now);
            }
            node.counted = counted.clone();
            self.enqueue(machine, Input::CountedMembers(counted));
        }
    }

    /// An empty state with the cluster's digest key and a random table key.
    pub(super) fn empty_state(&mut self) -> State {
        State::new(Keys { digest: DIGEST_KEY, table: TableKey::new(self.rng.bytes()), instance: 0 })
    }

    /// Recovers from a disk. `None` if the disk is unusable at present.
    fn open(&mut self, machine: usize) -> Option<Found> {
        let table = TableKey::new(self.rng.bytes());
        let store: [u8; 16] = self.rng.bytes();
        // A node uses the key of its snapshot, except if it is lost.
        let is_kept = !store[0].is_multiple_of(4);
        let kept = snapshot::table_key(&self.machines[machine].disk).filter(|_| is_kept);
        let keys = Keys { digest: DIGEST_KEY, table: kept.unwrap_or(table), instance: 0 };
        let state = Arc::new(State::new(keys));
        let Machine { disk, durability, .. } = &self.machines[machine];
        let Some(durability) = *durability else {
            let state = self.copy_image(machine, state, None)?;
            return Some(Found {
                state,
                storage: None,
                store,
                incarnation: 1,
                identities: None,
                was_empty: true,
            });
        };
        let disk = disk.clone();
        let segment_bytes = self.options.segment_bytes;
        let options = Options {
            durability,
            segment_bytes,
            snapshot_journal_bytes_min: self.options.snapshot_bytes,
            keep_changes: self.options.keep_changes(),
            now: self.now.as_secs() as u32,
            ..Options::new(StoreId(store), format!("n{machine}"))
        };
        match Journal::open(disk.clone(), options, &state) {
            Ok((mut journal, recovery)) => {
                self.check_ledger(machine, journal.tail().end().seen, &state);
                let was_empty = state.root_digest() == Digest::default();
                let state = match recovery.placement {
                    None => self.copy_image(machine, state, Some(&mut journal))?,
                    Some(_) => state,
                };
                let mut storage = Storage::new(disk, journal, state.clone());
                storage.placement = recovery.placement;
                storage.synced = self.machines[machine].synced.clone();
                if let Some(synced) = &storage.synced {
                    // A commit that a crash has interrupted may have reached the disk.
                    synced.merge_delta(&entries_in(&state, self.model.slots()));
                }
                let storage = Some(storage);
                let store = recovery.store.0;
                let incarnation = recovery.incarnation;
                let identities = recovery.voter_state;
                self.record(machine, "recovered", incarnation, || {
                    let torn = if recovery.torn.is_some() {
                        ", incomplete last record dropped"
                    } else {
                        ""
                    };
                    format!("{} records, incarnation {incarnation}{torn}", recovery.records)
                });
                Some(Found { state, storage, store, incarnation, identities, was_empty })
            }
            Err(error) => {
                let has_faults = self.machines[machine].disk_faults != Default::default();
                if !has_faults {
                    self.fail(
                        "a journal can be recovered",
                        format!("n{machine}: recovery failed: {error}"),
                    );
                }
                self.record(machine, "no-start", 0, || error.to_string());
                None
            }
        }
    }

    fn check_ledger(&mut self, machine: usize, end: u64, state: &State) {
        if self.options.has_feed() {
            let likes = likes_in(state, self.model.slots());
            if let Err(detail) = self.machines[machine].ledger.recovered(end, &likes) {
                self.fail("what survives a restart was journaled", format!("n{machine}: {detail}"));
            }
        }
    }

    /// What the node of a machine says of itself.
    fn peer(&self, machine: usize, node: NodeId, found: &Found) -> Peer {
        Peer {
            incarnation: found.incarnation,
            takes_contexts: self.options.takes_contexts(machine),
            shard: self.shard_of(machine),
            started_empty: found.was_empty,
            copies: self.copy_settings(machine),
            ..Peer::named(node, self.machines[machine].ballot.name())
        }
    }

    fn new_replica(
        &self,
        machine: usize,
        node: NodeId,
        found: &Found,
        voting: Option<VotersConfig>,
    ) -> Replica {
        let copies = self.copy_settings(machine);
        let replica = Replica::with_bounds(node, found.state.clone(), self.options.bounds)
            .with_copies(copies);
        let saved = found.storage.as_ref().and_then(|storage| storage.placement.as_deref());
        let saved =
            saved.map(|bytes| Saved::decode(bytes, &found.state).expect("a node has written it"));
        let replica = match voting {
            Some(config) => replica.with_voters(node, config),
            None => replica,
        };
        replica.with_shard(node, &self.machines[machine].own, saved)
    }

    pub(super) fn start(&mut self, machine: usize, epoch: u64) {
        let host = &self.machines[machine];
        if host.epoch != epoch || host.node.is_some() || host.is_gone {
            return;
        }
        self.machines[machine].has_power = true;
        let Some(found) = self.open(machine) else {
            return self.after(RESTART, Event::Start { machine, epoch });
        };
        let is_kept = found.storage.is_some();
        let recovered = self.model.recovered(machine, &found.state, is_kept);
        self.check("durable entries survive a restart", machine, recovered);
        self.stats.starts += 1;
        let host = &mut self.machines[machine];
        host.epoch += 1;
        host.clock = Clock::new(self.now, host.rate);
        host.monotonic = host.clock;
        // The id 0 is reserved for an unknown node.
        let id = u64::from_le_bytes(*found.store.first_chunk().expect("an id has 16 bytes")).max(1);
        let node = NodeId(id);
        let incarnation = found.incarnation;
        let address = host.address;
        let identity = Identity { node, incarnation, address };
        let remembered = host.remembered.clone();
        let voting = self.quorum_config(machine, incarnation, found.identities.as_deref());
        let voters = voting.as_ref().map(|config| config.voters.clone());
        let me = Peer { voters, ..self.peer(machine, node, &found) };
        let start = self.facts_of_start(machine, &found, &me);
        let replica = self.new_replica(machine, node, &found, voting).with_start(start);
        let membership = Membership::new(identity, self.rng.u64(), Duration::ZERO);
        let membership = membership.with_remembered(remembered, &me.shard);
        let mark = self.model.digest(&found.state);
        let node = Node {
            me,
            replica,
            state: found.state,
            membership,
            counted: Default::default(),
            join_timeout: JoinTimeout::new(start, Duration::ZERO, JOIN_TIMEOUT),
            storage: found.storage,
            links: Default::default(),
            links_opened: 0,
            views_sent: 0,
            targets: Default::default(),
            dials: Default::default(),
            inbox: Default::default(),
            turn_at: None,
            gossip_at: None,
            deferred: Default::default(),
            requests: Default::default(),
            quorum_calls: Default::default(),
            deletions: Default::default(),
            choices: Default::default(),
            waiting: Default::default(),
            versions: Default::default(),
            shards: Default::default(),
            moves: None,
            may_be_ready: start.is_alone(),
            memory: Default::default(),
            merged: (0, 0),
            requests_taken: 0,
            frames: Default::default(),
            mark,
            leaving: None,
            observed: Default::default(),
        };
        self.machines[machine].node = Some(node);
        self.record(machine, "start", id, || format!("node {id:016x} at {address}"));
        self.note_likes_before_start(machine);
        self.look_for_cluster(machine);
    }

    /// What a real node reads from its settings and its data folder.
    fn facts_of_start(&mut self, machine: usize, found: &Found, me: &Peer) -> Start {
        let host = &mut self.machines[machine];
        let expected =
            if host.never_joins { Some(usize::MAX) } else { self.options.expect_nodes() };
        host.is_joining |= found.was_empty && expected.is_some();
        let counts_voters = me.voters.is_some() && me.copies.min_copies > 1;
        let start = Start {
            is_new: found.was_empty || host.has_joining_mark,
            expected_nodes: expected.filter(|_| !counts_voters).unwrap_or(1),
            counts_voters,
            was_learner: (!host.remembered.is_empty()).then_some(host.is_learner),
            has_seeds: self.options.machines > 1 || machine > 0 || !host.known_addresses.is_empty(),
            has_met_donor: found.was_empty && found.state.root_digest() != Digest::default(),
        };
        host.has_joining_mark |= start.must_copy();
        start
    }

    /// The first steps of a process.
    fn look_for_cluster(&mut self, machine: usize) {
        self.ask_backup(machine);
        if !self.machines[machine].remembered.is_empty() {
            self.tell_members(machine);
        }
        self.drive_membership(machine);
        self.schedule_turn(machine);
    }

    /// The process ends without warning. If the machine has power, it resets the connections.
    pub(super) fn stop(&mut self, machine: usize, has_power: bool) -> Option<Node> {
        self.collect_stats(machine);
        let host = &mut self.machines[machine];
        host.has_power = has_power;
        let node = host.node.take()?;
        host.known_addresses =
            node.targets.values().map(|target| target.identity.address).collect();
        if host.durability.is_some() {
            host.remembered = node.membership.remembered(host.monotonic.shows(self.now));
            host.is_learner = node.replica.health_report().is_learner;
        }
        for end in node.links.values() {
            self.end_is_gone(*end, has_power);
        }
        Some(node)
    }

    pub(super) fn kill(&mut self, machine: usize) {
        let Some(node) = self.stop(machine, true) else { return };
        if let Some(storage) = &node.storage {
            storage.survive_process_exit(&mut self.model, machine);
        }
        self.interrupt(machine, node);
        self.lose_memory(machine);
    }

    pub(super) fn lose_power(&mut self, machine: usize) {
        let Some(node) = self.stop(machine, false) else { return };
        self.interrupt(machine, node);
        let rng = &mut self.rng;
        let host = &mut self.machines[machine];
        let survived = host.disk.after_power_cut(|n| rng.below(n));
        host.disk = survived;
        host.may_have_lost_records |= host.durability != Some(Durability::Always);
        host.set_disk_faults(|_| {});
        self.lose_memory(machine);
    }

    /// Interrupts the work of the disk at a random point.
    fn interrupt(&mut self, machine: usize, node: Node) {
        let changes = self.rng.range(0..8);
        if let Some(storage) = node.storage {
            storage.note_pending(&mut self.machines[machine].ledger, self.options.has_feed());
            storage.crash(changes);
        }
        self.machines[machine].set_disk_faults(|_| {});
    }

    /// Empties the disk of a machine. Returns an acknowledged like that no other machine has, if there is any.
    pub(super) fn lose_disk(&mut self, machine: usize) -> Option<Key> {
        drop(self.stop(machine, true));
        let host = &mut self.machines[machine];
        host.disk = MemoryDisk::default();
        host.has_joining_mark = false;
        host.ballot.lose_disk();
        host.confirmations.lose_disk();
        host.is_joining = self.options.expect_nodes().is_some();
        host.known_addresses.clear();
        host.remembered.clear();
        host.set_disk_faults(|_| {});
        self.lose(machine, None)
    }

    /// Restarts the machine with an older image of its disk.
    pub(super) fn roll_back(&mut self, machine: usize) -> bool {
        let Some(image) = self.machines[machine].image.take() else { return false };
        drop(self.stop(machine, true));
        let state = self.empty_state();
        let options = Options::new(StoreId([0; 16]), format!("n{machine}"));
        // Reads the image without counting as a start.
        let opened = Journal::open(image.image(), options, &state);
        if let Err(error) = opened {
            self.fail(
                "a journal can be recovered",
                format!("n{machine}: recovery from an image failed: {error}"),
            );
            return false;
        }
        let host = &mut self.machines[machine];
        (host.disk, host.may_have_lost_records, host.ballot.has_old_disk) = (image, true, true);
        host.ledger = std::mem::take(&mut host.image_ledger);
        host.set_disk_faults(|_| {});
        self.lose(machine, Some(&state));
        true
    }

    fn lose(&mut self, machine: usize, image: Option<&State>) -> Option<Key> {
        self.mark_handovers_doubtful();
        let others = memories(&self.machines, machine);
        self.model.lose_disk(machine, image, &others)
    }

    /// Forgets what was not durable here. A node with `Durability::Always` has acknowledged none of it.
    fn lose_memory(&mut self, machine: usize) -> Option<Key> {
        if self.machines[machine].durability == Some(Durability::Always) {
            return None;
        }
        self.mark_handovers_doubtful();
        let others = memories(&self.machines, machine);
        self.model.forget_lost(&others)
    }

    /// A peer to which a leaving node has handed over its data may have lost it.
    fn mark_handovers_doubtful(&mut self) {
        let nodes = self.machines.iter_mut().filter_map(|machine| machine.node.as_mut());
        for leaving in nodes.filter_map(|node| node.leaving.as_mut()) {
            leaving.is_flushed = false;
            leaving.is_doubtful = true;
        }
    }

    /// Removes the machine.
    pub(super) fn take_away(&mut self, machine: usize, is_handed_over: bool) {
        drop(self.stop(machine, false));
        self.machines[machine].is_gone = true;
        self.voter_tracker.is_gone(machine);
        self.machines[machine].disk = MemoryDisk::default();
        self.record(machine, "gone", u64::from(is_handed_over), || {
            format!("removed, handed over: {is_handed_over}")
        });
        let lost = self.lose(machine, None);
        self.check_handed_over(machine, is_handed_over, lost);
    }

    /// A node has left and will restart. It loses what is not on its disk.
    pub(super) fn forget_memory(&mut self, machine: usize, is_handed_over: bool) {
        let lost = self.lose_memory(machine);
        self.check_handed_over(machine, is_handed_over, lost);
    }

    /// If all peers have confirmed the handover, a leaving node may lose nothing. This holds only if all nodes have
    /// the same durability.
    fn check_handed_over(&mut self, machine: usize, is_handed_over: bool, lost: Option<Key>) {
        let of = |durability| self.machines.iter().all(|host| host.durability == durability);
        if let Some(lost) = lost.filter(|_| is_handed_over && self.moves.is_none())
            && (of(Some(Durability::Always)) || of(None))
        {
            let detail = format!("n{machine} left, and no other node has {lost:?}");
            self.fail("a clean leave loses nothing", detail);
        }
    }
}

/// The states of the other nodes that don't promise durability. Those that do count only with what is on their disks.
fn memories(machines: &[Machine], but: usize) -> Vec<&State> {
    let others = machines
        .iter()
        .enumerate()
        .filter(|&(number, host)| number != but && host.durability != Some(Durability::Always));
    others.filter_map(|(_, host)| Some(&*host.node.as_ref()?.state)).collect()
}

pub(super) fn entries_in(from: &State, slots: &[usize]) -> Delta {
    let mut entries = Delta::default();
    for &slot in slots {
        let _ = from.try_for_each_entry(slot, |entry, value| {
            entries.push(entry, value);
            ControlFlow::<()>::Continue(())
        });
    }
    entries
}

pub(super) fn address(number: usize) -> SocketAddr {
    SocketAddr::from(([10, 0, (number >> 8) as u8, number as u8], 9_293))
}
