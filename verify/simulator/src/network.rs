//! The network between machines: which packets arrive, and when.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::options::Options;
use crate::rng::Rng;

/// The first retransmission timeout of a stream. It doubles each time.
const RETRANSMISSION: Duration = Duration::from_millis(200);

/// The most retransmissions. Then the bytes arrive.
const RETRANSMISSIONS_MAX: u32 = 4;

/// The network.
pub(crate) struct Network {
    rng: Rng,
    latency: Duration,
    tail: f64,
    loss: f64,
    duplicates: f64,
    /// How many faults block each direction between two machines.
    cuts: BTreeMap<(usize, usize), u32>,
    /// How many faults block the connections that one machine opens to another.
    firewalls: BTreeMap<(usize, usize), u32>,
    /// The packet loss of machines with that fault.
    packet_loss: BTreeMap<usize, f64>,
    /// How many faults drop the datagrams of each machine.
    datagram_loss: BTreeMap<usize, u32>,
    /// The largest message that passes to or from each machine with that fault.
    message_limits: BTreeMap<usize, usize>,
}

impl Network {
    pub(crate) fn new(options: &Options) -> Self {
        Self {
            rng: Rng::new(options.seed, "network"),
            latency: options.latency,
            tail: options.tail,
            loss: options.loss,
            duplicates: options.duplicates,
            cuts: BTreeMap::new(),
            firewalls: BTreeMap::new(),
            packet_loss: BTreeMap::new(),
            datagram_loss: BTreeMap::new(),
            message_limits: BTreeMap::new(),
        }
    }

    /// Whether packets in this direction pass.
    pub(crate) fn passes(&self, from: usize, to: usize) -> bool {
        !self.cuts.contains_key(&(from, to))
    }

    /// Whether a firewall blocks the connections that one machine opens to another, in both of their directions.
    pub(crate) fn blocks_connections(&self, opener: usize, acceptor: usize) -> bool {
        self.firewalls.contains_key(&(opener, acceptor))
    }

    /// Whether one machine can open a connection to another.
    pub(crate) fn connects(&self, opener: usize, acceptor: usize) -> bool {
        self.passes(opener, acceptor)
            && self.passes(acceptor, opener)
            && !self.blocks_connections(opener, acceptor)
    }

    /// Whether any fault blocks connections.
    pub(crate) fn blocks_any_connection(&self) -> bool {
        !(self.cuts.is_empty() && self.firewalls.is_empty() && self.message_limits.is_empty())
    }

    /// Whether any fault blocks the datagrams of a machine.
    pub(crate) fn blocks_any_datagram(&self) -> bool {
        !self.datagram_loss.is_empty()
    }

    /// The latency of each copy of a datagram that arrives: none, one or several.
    pub(crate) fn datagram(&mut self, from: usize, to: usize) -> Vec<Duration> {
        let is_blocked =
            self.datagram_loss.contains_key(&from) || self.datagram_loss.contains_key(&to);
        if !self.passes(from, to) || is_blocked || self.is_lost(from, to) {
            return Vec::new();
        }
        let mut copies = vec![self.one_way()];
        while copies.len() < 4 && self.rng.chance(self.duplicates) {
            copies.push(self.one_way() * 2);
        }
        copies
    }

    /// The time until bytes of a stream arrive, with retransmissions.
    pub(crate) fn stream(&mut self, from: usize, to: usize) -> Duration {
        let mut takes = self.one_way();
        for attempt in 0..RETRANSMISSIONS_MAX {
            if !self.is_lost(from, to) {
                break;
            }
            takes += RETRANSMISSION * (1 << attempt);
        }
        takes
    }

    /// The time until a blocked stream tries again.
    pub(crate) fn retry(&mut self) -> Duration {
        RETRANSMISSION + self.one_way()
    }

    /// A random one-way latency.
    pub(crate) fn one_way(&mut self) -> Duration {
        self.rng.jitter(self.latency, self.tail)
    }

    fn is_lost(&mut self, from: usize, to: usize) -> bool {
        let packet_loss = |machine| self.packet_loss.get(&machine).copied().unwrap_or(0.0);
        let loss = self.loss.max(packet_loss(from)).max(packet_loss(to));
        loss > 0.0 && self.rng.chance(loss)
    }

    /// Blocks these directions, or removes one such block from each.
    pub(crate) fn cut(&mut self, pairs: &[(usize, usize)], is_cut: bool) {
        pairs.iter().for_each(|&pair| count(&mut self.cuts, pair, is_cut));
    }

    /// The same for the connections that the first machine of each pair opens to the second.
    pub(crate) fn set_firewall(&mut self, pairs: &[(usize, usize)], is_blocked: bool) {
        pairs.iter().for_each(|&pair| count(&mut self.firewalls, pair, is_blocked));
    }

    pub(crate) fn set_packet_loss(&mut self, machine: usize, loss: Option<f64>) {
        match loss {
            Some(loss) => self.packet_loss.insert(machine, loss),
            None => self.packet_loss.remove(&machine),
        };
    }

    pub(crate) fn set_datagram_loss(&mut self, machine: usize, is_blocked: bool) {
        count(&mut self.datagram_loss, machine, is_blocked);
    }

    pub(crate) fn limit_messages(&mut self, machine: usize, bytes_max: usize) {
        self.message_limits.insert(machine, bytes_max);
    }

    /// Whether a message of this size can pass between two machines.
    pub(crate) fn carries(&self, machines: [usize; 2], bytes: usize) -> bool {
        machines.iter().filter_map(|it| self.message_limits.get(it)).all(|&limit| bytes <= limit)
    }

    /// Removes all faults. Packets now arrive once and soon.
    pub(crate) fn heal(&mut self) {
        self.cuts.clear();
        self.firewalls.clear();
        self.packet_loss.clear();
        self.datagram_loss.clear();
        self.message_limits.clear();
        self.tail = 0.0;
        self.loss = 0.0;
        self.duplicates = 0.0;
    }
}

/// Counts a fault that begins, or removes one that ends.
fn count<K: Ord>(faults: &mut BTreeMap<K, u32>, key: K, begins: bool) {
    if begins {
        *faults.entry(key).or_default() += 1;
    } else if let Some(count) = faults.get_mut(&key) {
        *count -= 1;
        if *count == 0 {
            faults.remove(&key);
        }
    }
}
