//! Keeps a link to each member: dials, waits after failures, and accepts incoming links.

use std::time::Duration;

use likewise_replica::cluster::member::{LinkId, NodeId, Peer};
use likewise_replica::input::Input;
use likewise_replica::membership::backoff::Backoff;

use super::connections::{Connection, End, Frame, RETRY_INTERVAL};
use super::{Event, World};
use crate::machine::{ConnectionEnd, Dial, Stage};

/// The timeout of a connection attempt with its handshake.
const HANDSHAKE_TIME: Duration = Duration::from_secs(5);

/// The one-way messages that it takes.
const HANDSHAKE_WAYS: u32 = 4;

impl World {
    /// Opens and closes links as the membership wants.
    pub(super) fn follow_targets(&mut self, machine: usize) {
        let Some(node) = &mut self.machines[machine].node else { return };
        let targets = node.membership.targets();
        if targets == node.targets {
            return;
        }
        let me = node.me.node;
        let gone: Vec<NodeId> =
            node.dials.keys().filter(|member| !targets.contains_key(member)).copied().collect();
        let mut to_close = Vec::new();
        for member in gone {
            if let Some(Stage::Open { connection, .. }) =
                node.dials.remove(&member).map(|dial| dial.stage)
            {
                to_close.push(connection);
            }
        }
        let mut to_dial = Vec::new();
        for (&member, &target) in &targets {
            let dial = node.dials.entry(member).or_insert_with(|| Dial {
                target,
                backoff: Backoff::new(me, member),
                attempt: 0,
                stage: Stage::Idle,
            });
            let was = std::mem::replace(&mut dial.target, target);
            if target.ends_attempts_at(&was) && matches!(dial.stage, Stage::Trying | Stage::Resting)
            {
                (dial.stage, dial.backoff) = (Stage::Idle, Backoff::new(me, member));
                dial.attempt += 1;
            }
            match dial.stage {
                // It is dialled again at its new address.
                Stage::Open { connection, .. } if target.ends_link_to(&was) => {
                    to_close.push(connection)
                }
                Stage::Resting if target.dial && was != target => {
                    to_dial.push((member, dial.attempt))
                }
                Stage::Idle if target.dial => to_dial.push((member, dial.attempt)),
                _ => {}
            }
        }
        node.targets = targets;
        let epoch = self.machines[machine].epoch;
        for connection in to_close {
            self.close_end(
                ConnectionEnd { connection, side: 0 },
                "the member has changed or is gone",
            );
        }
        for (member, attempt) in to_dial {
            self.after(Duration::ZERO, Event::Dial { machine, epoch, member, attempt });
        }
    }

    /// Begins a connection attempt.
    pub(super) fn dial(&mut self, machine: usize, epoch: u64, member: NodeId, attempt: u64) {
        let host = &mut self.machines[machine];
        if host.is_paused() {
            return self.after(RETRY_INTERVAL, Event::Dial { machine, epoch, member, attempt });
        }
        let Some(node) = host.node.as_mut().filter(|_| host.epoch == epoch) else { return };
        let Some(dial) = node.dials.get_mut(&member) else { return };
        let is_meant =
            dial.attempt == attempt && matches!(dial.stage, Stage::Idle | Stage::Resting);
        if !is_meant {
            return;
        }
        if !dial.target.dial {
            dial.stage = Stage::Idle;
            return;
        }
        dial.attempt += 1;
        dial.stage = Stage::Trying;
        let attempt = dial.attempt;
        let address = dial.target.identity.address;
        let takes = match self.at_address(address) {
            Some(to) if self.network.connects(machine, to) => {
                let ways = if self.machines[to].node.is_some() { HANDSHAKE_WAYS } else { 1 };
                (0..ways).map(|_| self.network.stream(machine, to)).sum()
            }
            _ => HANDSHAKE_TIME,
        };
        self.after(takes, Event::Dialled { machine, epoch, member, attempt });
    }

    /// The machine with this address, if it has power.
    pub(super) fn at_address(&self, address: std::net::SocketAddr) -> Option<usize> {
        self.machines
            .iter()
            .position(|host| host.address == address && host.has_power && !host.is_gone)
    }

    /// The connection attempt has succeeded or failed.
    pub(super) fn dialled(&mut self, machine: usize, epoch: u64, member: NodeId, attempt: u64) {
        let host = &self.machines[machine];
        if host.is_paused() {
            return self.after(RETRY_INTERVAL, Event::Dialled { machine, epoch, member, attempt });
        }
        let Some(node) = host.node.as_ref().filter(|_| host.epoch == epoch) else { return };
        let Some(dial) = node.dials.get(&member) else { return };
        if dial.attempt != attempt || dial.stage != Stage::Trying {
            return;
        }
        let me = node.hello();
        let address = dial.target.identity.address;
        let answers = |&to: &usize| {
            let there = &self.machines[to];
            let is_open = self.network.connects(machine, to);
            let node = there.node.as_ref().filter(|_| is_open && !there.is_paused())?;
            // After the handshake the node rejects another member, and itself.
            (node.me.node == member && node.me.node != me.node).then(|| node.hello())
        };
        let to = self.at_address(address);
        let peer = to.as_ref().and_then(answers);
        let Some((to, peer)) = to.zip(peer) else { return self.rest(machine, member, None) };
        self.connect((machine, me), (to, peer));
    }

    fn connect(&mut self, from: (usize, Peer), to: (usize, Peer)) {
        let connection = self.connections_opened;
        let now = self.now;
        self.connections_opened += 1;
        let sides = [from, to];
        let mut links = [LinkId(0); 2];
        for (side, (machine, _)) in sides.iter().enumerate() {
            let node = self.machines[*machine].node.as_mut().expect("both nodes run");
            links[side] = LinkId(node.links_opened);
            node.links_opened += 1;
        }
        let end = |side: usize| {
            let (machine, _) = sides[side];
            let host = &self.machines[machine];
            let peer = sides[1 - side].1.node;
            End::new(machine, host.epoch, links[side], peer, host.monotonic.shows(now))
        };
        self.connections.insert(connection, Connection { ends: [end(0), end(1)] });
        self.begin_keep_alives(connection);
        let old = self.incoming(sides[1].0, sides[0].1.node);
        // Another task closes the old link, so the order is random.
        let is_early = self.rng.chance(0.5);
        if is_early {
            self.replace(old);
        }
        for side in [0, 1] {
            let machine = sides[side].0;
            let peer = sides[1 - side].1.clone();
            self.note_what_to_copy(machine, sides[1 - side].0);
            self.opened(machine, ConnectionEnd { connection, side }, links[side], peer);
        }
        if !is_early {
            self.replace(old);
        }
    }

    /// The link that this peer has opened to the machine.
    fn incoming(&self, machine: usize, peer: NodeId) -> Option<ConnectionEnd> {
        let node = self.machines[machine].node.as_ref().expect("the node runs");
        node.links.values().copied().find(|end| {
            end.side == 1
                && self.connections.get(&end.connection).is_some_and(|it| it.ends[1].peer == peer)
        })
    }

    /// A peer opens a new link only if the old one is broken.
    fn replace(&mut self, old: Option<ConnectionEnd>) {
        if let Some(old) = old {
            self.close_end(old, "the peer has opened another one");
        }
    }

    fn opened(&mut self, machine: usize, end: ConnectionEnd, link: LinkId, peer: Peer) {
        let name = peer.name.clone();
        self.record(machine, "link", end.connection, || {
            format!("connection {} with {name}", end.connection)
        });
        let now = self.now;
        let host = &mut self.machines[machine];
        let local = host.monotonic.shows(now);
        let node = host.node.as_mut().expect("the node runs");
        node.may_be_ready |= peer.shard == node.me.shard;
        node.links.insert(link, end);
        if end.side == 0
            && let Some(dial) = node.dials.get_mut(&peer.node)
        {
            dial.stage = Stage::Open { connection: end.connection, since: local };
        }
        // The first status on a new link waits for the changes that this node has missed, so the hello stands in for it.
        if end.side == 1 {
            node.observed.heard.insert(peer.node, self.now);
        }
        node.membership.handle_introduction(&peer, local);
        let notices = node.membership.first_notices(&peer, &node.me.shard, local);
        let direction = Self::direction(end.side);
        self.enqueue(machine, Input::LinkOpened { link, peer, direction });
        for notice in notices {
            self.send_frame(end, Frame::Notice(notice));
        }
        self.drive_membership(machine);
        self.tell_counted_members(machine);
    }

    /// An outgoing link is closed.
    pub(super) fn outgoing_ended(&mut self, machine: usize, member: NodeId, connection: u64) {
        let local = self.machines[machine].monotonic.shows(self.now);
        let Some(node) = &mut self.machines[machine].node else { return };
        let Some(dial) = node.dials.get(&member) else { return };
        if let Stage::Open { connection: open, since } = dial.stage
            && open == connection
        {
            self.rest(machine, member, Some(local.saturating_sub(since)));
        }
    }

    /// Schedules the next attempt.
    fn rest(&mut self, machine: usize, member: NodeId, lasted: Option<Duration>) {
        let host = &mut self.machines[machine];
        let epoch = host.epoch;
        let Some(dial) = host.node.as_mut().and_then(|node| node.dials.get_mut(&member)) else {
            return;
        };
        if let Some(lasted) = lasted {
            dial.backoff.link_ended(lasted);
        }
        let wait = dial.backoff.next_wait();
        dial.stage = Stage::Resting;
        let attempt = dial.attempt;
        self.after(wait, Event::Dial { machine, epoch, member, attempt });
    }
}
