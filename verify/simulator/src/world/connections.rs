//! Connections between nodes: streams that deliver messages in order, or break.

use std::collections::VecDeque;
use std::time::Duration;

use likewise_replica::cluster::member::{Direction, LinkId, NodeId};
use likewise_replica::input::Input;

use super::{Event, World};
use crate::machine::{ConnectionEnd, GossipInput};

/// The keep-alive interval of a real node.
const KEEP_ALIVE: Duration = Duration::from_secs(2);

/// A connection without a message for this long is closed.
const SILENCE_MAX: Duration = Duration::from_secs(6);

/// The most inputs that wait for a node. Further messages wait on their connections.
const INBOX_MAX: usize = 256;

/// How long messages for a paused or overloaded node wait before the next attempt.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_millis(10);

/// A message on a connection.
pub(super) enum Frame {
    KeepAlive,
    Notice(Vec<u8>),
    Message(Vec<u8>),
    /// The other side has closed the connection.
    End,
}

/// A connection.
pub(super) struct Connection {
    /// The end that opened it, and the other one.
    pub(super) ends: [End; 2],
}

pub(super) struct End {
    pub(super) machine: usize,
    pub(super) epoch: u64,
    pub(super) link: LinkId,
    /// The node at the other end.
    pub(super) peer: NodeId,
    /// Messages on their way to this end.
    frames: VecDeque<Frame>,
    /// The arrival time of the last one.
    last_arrival: Duration,
    /// When a message arrived last, by the clock of the machine.
    last_received: Duration,
    is_open: bool,
}

impl Connection {
    /// What a machine sends from now on arrives no earlier than at some time.
    pub(super) fn delay_from(&mut self, machine: usize, until: impl FnOnce() -> Duration) {
        if let Some(side) = self.ends.iter().position(|end| end.machine == machine) {
            let end = &mut self.ends[1 - side];
            end.last_arrival = end.last_arrival.max(until());
        }
    }
}

impl End {
    pub(super) fn new(
        machine: usize,
        epoch: u64,
        link: LinkId,
        peer: NodeId,
        now: Duration,
    ) -> Self {
        let (frames, last_arrival) = (VecDeque::new(), Duration::ZERO);
        Self { machine, epoch, link, peer, frames, last_arrival, last_received: now, is_open: true }
    }
}

impl World {
    /// Starts the keep-alives of a new connection.
    pub(super) fn begin_keep_alives(&mut self, connection: u64) {
        for side in [0, 1] {
            self.after(KEEP_ALIVE, Event::KeepAlive { connection, side });
        }
    }

    /// Sends a message. Closes the connection instead if its queue is full.
    pub(super) fn send_message(&mut self, from: ConnectionEnd, message: Vec<u8>) {
        let Some(connection) = self.connections.get(&from.connection) else { return };
        let waiting = connection.ends[1 - from.side].frames.iter();
        let waiting = waiting.filter(|frame| matches!(frame, Frame::Message(_))).count();
        if waiting >= self.options.bounds.frames_in_flight + self.options.link_spare {
            self.stats.links_overflowed += 1;
            return self.close_end(from, "the queue is full");
        }
        self.send_frame(from, Frame::Message(message));
    }

    pub(super) fn send_frame(&mut self, from: ConnectionEnd, frame: Frame) {
        let Some(connection) = self.connections.get_mut(&from.connection) else { return };
        let sender = connection.ends[from.side].machine;
        let end = &mut connection.ends[1 - from.side];
        let arrives = (self.now + self.network.stream(sender, end.machine)).max(end.last_arrival);
        end.last_arrival = arrives;
        end.frames.push_back(frame);
        self.note_arrival(arrives);
        self.at(arrives, Event::Frame { connection: from.connection, side: 1 - from.side });
    }

    /// The next message arrives at this end, unless it is blocked.
    pub(super) fn frame_arrives(&mut self, connection: u64, side: usize) {
        let Some(known) = self.connections.get(&connection) else { return };
        let (end, sender) = (&known.ends[side], known.ends[1 - side].machine);
        let (machine, epoch, link) = (end.machine, end.epoch, end.link);
        let [opener, acceptor] = known.ends.each_ref().map(|end| end.machine);
        if !self.network.passes(sender, machine)
            || self.network.blocks_connections(opener, acceptor)
        {
            let retry = self.network.retry();
            return self.after(retry, Event::Frame { connection, side });
        }
        let host = &self.machines[machine];
        if !end.is_open || !host.is_current(epoch) {
            // The process is gone. If the machine has power, it resets the connection.
            if host.has_power {
                self.reset(ConnectionEnd { connection, side: 1 - side });
            }
            return;
        }
        if let Some(Frame::Message(bytes) | Frame::Notice(bytes)) = end.frames.front()
            && !self.network.carries([sender, machine], bytes.len())
        {
            let retry = self.network.retry();
            return self.after(retry, Event::Frame { connection, side });
        }
        let is_full = host.node.as_ref().is_some_and(|node| node.inbox.len() >= INBOX_MAX);
        if host.is_paused() || is_full {
            return self.after(RETRY_INTERVAL, Event::Frame { connection, side });
        }
        let local = host.monotonic.shows(self.now);
        let end =
            &mut self.connections.get_mut(&connection).expect("the connection exists").ends[side];
        end.last_received = local;
        match end.frames.pop_front() {
            Some(Frame::Message(message)) => {
                self.enqueue(machine, Input::Received { link, message });
            }
            Some(Frame::Notice(notice)) => {
                self.handle_gossip(machine, epoch, GossipInput::Notice(notice))
            }
            Some(Frame::End) => self.end_closes(ConnectionEnd { connection, side }),
            Some(Frame::KeepAlive) | None => {}
        }
    }

    /// Sends a keep-alive, and checks that the other side does too.
    pub(super) fn keep_alive(&mut self, connection: u64, side: usize) {
        let Some(end) = self.connections.get(&connection).map(|connection| &connection.ends[side])
        else {
            return;
        };
        let host = &self.machines[end.machine];
        if !end.is_open || !host.is_current(end.epoch) {
            return;
        }
        if host.is_paused() {
            return self.after(RETRY_INTERVAL, Event::KeepAlive { connection, side });
        }
        let silence = host.monotonic.shows(self.now).saturating_sub(end.last_received);
        if silence > SILENCE_MAX {
            return self.close_end(ConnectionEnd { connection, side }, "no keep-alive");
        }
        self.send_frame(ConnectionEnd { connection, side }, Frame::KeepAlive);
        self.after(KEEP_ALIVE, Event::KeepAlive { connection, side });
    }

    /// A node closes its end. The other side learns it from a message.
    pub(super) fn close_end(&mut self, end: ConnectionEnd, why: &str) {
        let Some(known) = self.connections.get(&end.connection) else { return };
        if !known.ends[end.side].is_open {
            return;
        }
        let (machine, peer) = (known.ends[end.side].machine, known.ends[end.side].peer);
        self.record(machine, "close", end.connection, || {
            format!("connection {} to {peer}: {why}", end.connection)
        });
        self.end_closes(end);
        self.end_is_gone(end, true);
    }

    /// An end is gone. The other side receives what was sent before, or only learns that the connection is closed.
    pub(super) fn end_is_gone(&mut self, end: ConnectionEnd, has_power: bool) {
        let is_abrupt = self.rng.chance(0.5);
        let Some(known) = self.connections.get_mut(&end.connection) else { return };
        known.ends[end.side].is_open = false;
        if !has_power {
            return;
        }
        let other = &mut known.ends[1 - end.side];
        if is_abrupt {
            for frame in &mut other.frames {
                *frame = Frame::KeepAlive;
            }
        }
        self.send_frame(end, Frame::End);
    }

    /// The other side doesn't know this connection.
    fn reset(&mut self, end: ConnectionEnd) {
        let Some(known) = self.connections.get(&end.connection) else { return };
        let here = &known.ends[end.side];
        let is_heard = self.network.passes(known.ends[1 - end.side].machine, here.machine);
        if here.is_open && is_heard && self.machines[here.machine].is_current(here.epoch) {
            self.end_closes(end);
        }
    }

    /// An end is closed: its node learns it, and may open another connection.
    fn end_closes(&mut self, end: ConnectionEnd) {
        let Some(known) = self.connections.get_mut(&end.connection) else { return };
        let here = &mut known.ends[end.side];
        if !std::mem::replace(&mut here.is_open, false) {
            return;
        }
        let (machine, epoch, link, peer) = (here.machine, here.epoch, here.link, here.peer);
        if !self.machines[machine].is_current(epoch) {
            return;
        }
        let node = self.machines[machine].node.as_mut().expect("the process is current");
        node.links.remove(&link);
        self.enqueue(machine, Input::LinkClosed { link });
        if end.side == 0 {
            self.outgoing_ended(machine, peer, end.connection);
        }
    }

    /// The time at which all present messages have arrived.
    pub(super) fn last_arrival(&self) -> Duration {
        let ends = self.connections.values().flat_map(|connection| &connection.ends);
        ends.map(|end| end.last_arrival).max().unwrap_or_default()
    }

    pub(super) fn direction(side: usize) -> Direction {
        if side == 0 { Direction::Outgoing } else { Direction::Incoming }
    }

    /// Removes connections without an open end.
    pub(super) fn forget_connections(&mut self) {
        self.connections.retain(|_, connection| connection.ends.iter().any(|end| end.is_open));
    }
}
