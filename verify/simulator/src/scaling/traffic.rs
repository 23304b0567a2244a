//! The traffic of nodes by purpose.

use std::ops::AddAssign;
use std::time::Duration;

/// The purpose of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Purpose {
    /// Entries, new ones and those that a repair found missing.
    Replication,
    /// Acknowledgements of durable frames.
    Acknowledgement,
    /// Questions to other shards, and replies.
    Forwarding,
    /// Comparing states.
    Repair,
    /// The digest of the state each second, the notice that users click, and keep-alives.
    Status,
    /// Packets of the membership.
    Gossip,
    /// Complete views of the members, over links.
    Views,
}

impl Purpose {
    /// All purposes.
    pub const ALL: [Self; 7] = [
        Self::Replication,
        Self::Acknowledgement,
        Self::Forwarding,
        Self::Repair,
        Self::Status,
        Self::Gossip,
        Self::Views,
    ];
}

/// The amount that was sent.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Sent {
    /// Messages or packets.
    pub messages: f64,
    /// Bytes after encryption, without the headers of TCP, UDP and IP.
    pub bytes: f64,
}

/// The amount that was sent for each purpose.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Traffic([Sent; Purpose::ALL.len()]);

impl Traffic {
    /// The amount for this purpose.
    #[must_use]
    pub const fn of(&self, purpose: Purpose) -> Sent {
        self.0[purpose as usize]
    }

    /// The amount for all purposes.
    #[must_use]
    pub fn total(&self) -> Sent {
        let mut total = Sent::default();
        self.0.iter().for_each(|sent| total += *sent);
        total
    }

    pub(super) fn count(&mut self, purpose: Purpose, messages: f64, bytes: usize) {
        self.0[purpose as usize] += Sent { messages, bytes: messages * bytes as f64 };
    }

    /// Converts the total of all nodes in `time` to one node and one second.
    pub(super) fn a_node_a_second(mut self, nodes: usize, time: Duration) -> Self {
        let share = 1.0 / (nodes as f64 * time.as_secs_f64());
        for sent in &mut self.0 {
            *sent = Sent { messages: sent.messages * share, bytes: sent.bytes * share };
        }
        self
    }
}

impl AddAssign for Sent {
    fn add_assign(&mut self, other: Self) {
        self.messages += other.messages;
        self.bytes += other.bytes;
    }
}

impl AddAssign for Traffic {
    fn add_assign(&mut self, other: Self) {
        self.0.iter_mut().zip(other.0).for_each(|(sent, more)| *sent += more);
    }
}
