//! What all parts of a replica work with: the time, the state, the bounds of queues, the room in memory and on
//! disk, and the messages that wait to leave.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use likewise_state::state::State;

use crate::cluster::member::{LinkId, NodeId};
use crate::limits::Bounds;
use crate::message::Message;
use crate::output::Output;
use crate::replication::load::Load;
use crate::replication::pace::Pace;
use crate::request::memory::Memory;

/// The surroundings of the state machines. It knows no peer, and makes no decision.
pub(crate) struct Runtime {
    /// The id of this node.
    pub(crate) me: NodeId,
    pub(crate) state: Arc<State>,
    pub(crate) bounds: Bounds,
    /// The time of the present input.
    pub(crate) now: Duration,
    pub(crate) pace: Pace,
    pub(super) load: Load,
    pub(crate) memory: Memory,
    /// Whether the journal takes writes.
    pub(crate) is_writable: bool,
    /// How many inputs have come in.
    inputs: u64,
    /// What the node has yet to do on its links, in order.
    pub(super) outputs: VecDeque<Output>,
    /// The bytes of all messages that were sent to find differences.
    pub(super) repair_bytes_sent: u64,
}

impl Runtime {
    pub(super) fn new(me: NodeId, state: Arc<State>, bounds: Bounds) -> Self {
        Self {
            me,
            state,
            bounds,
            now: Duration::ZERO,
            pace: Pace::default(),
            load: Load::default(),
            memory: Memory::Available,
            is_writable: true,
            inputs: 0,
            outputs: VecDeque::new(),
            repair_bytes_sent: 0,
        }
    }

    /// An input comes in at `now`.
    pub(super) const fn begin_input(&mut self, now: Duration) {
        self.now = now;
        self.inputs += 1;
    }

    /// Whether this node can't take the changes of peers, because its disk can't write or its memory is too full.
    pub(crate) fn is_stalled(&self) -> bool {
        !self.is_writable || !self.memory.has_reserve()
    }

    pub(crate) fn send(&mut self, link: LinkId, message: &Message) {
        let bytes = message.encode();
        if message.is_repair() {
            self.repair_bytes_sent += bytes.len() as u64;
        }
        self.send_bytes(link, bytes);
    }

    pub(crate) fn send_bytes(&mut self, link: LinkId, message: Vec<u8>) {
        self.outputs.push_back(Output::Send { link, message });
    }

    /// Asks the node to close a link, usually because the peer has broken the protocol.
    pub(crate) fn close(&mut self, link: LinkId, reason: String) {
        self.outputs.push_back(Output::Close { link, reason });
    }
}

/// Lets a long job do one step after each input. The requests that have arrived during a step so go before the next step.
#[derive(Default)]
pub(super) struct Steps {
    /// The number of the input after which the last step was done.
    last_input: u64,
    /// When the rest after the last step ends.
    resting_until: Duration,
}

impl Steps {
    /// Whether the job may do a step now. If so, the step counts as done.
    pub(super) fn take(&mut self, runtime: &Runtime) -> bool {
        runtime.now >= self.resting_until
            && std::mem::replace(&mut self.last_input, runtime.inputs) != runtime.inputs
    }

    /// Lets the job [rest](super::pace) after a step.
    pub(super) const fn rest_until(&mut self, time: Duration) {
        self.resting_until = time;
    }

    /// When the job may do its next step.
    pub(super) const fn next_at(&self) -> Duration {
        self.resting_until
    }
}
