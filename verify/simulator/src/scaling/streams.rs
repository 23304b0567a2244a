//! The streams between all pairs of nodes: arrival times and traffic.
//!
//! There may be a million streams, so each has only two times in a table.

use std::time::Duration;

use likewise_replica::message::Message;

use super::LATENCY;
use super::traffic::{Purpose, Traffic};
use crate::rng::Rng;

/// The overhead of a frame on a link: its length, and the length and tag of the sealed block. Frames that leave
/// together share the latter two, which is ignored here.
pub(super) const FRAME_BYTES: usize = 4 + 2 + 16;

/// The keep-alive interval of a real node.
const KEEP_ALIVE: Duration = Duration::from_secs(2);

/// One direction of a link.
#[derive(Clone, Copy)]
pub(super) struct Stream {
    /// The node that opened the link.
    pub(super) opener: usize,
    /// The node that accepted it.
    pub(super) other: usize,
    /// Whether this is the direction from the opener to the other node.
    pub(super) from_opener: bool,
}

/// All streams.
pub(super) struct Streams {
    nodes: usize,
    times: Vec<Times>,
    rng: Rng,
    pub(super) traffic: Traffic,
}

#[derive(Clone, Copy, Default)]
struct Times {
    /// When the last message was sent.
    last_sent: Duration,
    /// When it arrives. Messages stay in order.
    arrives: Duration,
}

impl Streams {
    pub(super) fn new(nodes: usize, seed: u64) -> Self {
        let times = vec![Times::default(); 2 * nodes * nodes];
        Self { nodes, times, rng: Rng::new(seed, "streams"), traffic: Traffic::default() }
    }

    /// Sends a message. Returns its purpose and arrival time.
    pub(super) fn send(
        &mut self,
        stream: Stream,
        message: &[u8],
        now: Duration,
    ) -> (Purpose, Duration) {
        let purpose = match Message::decode(message).expect("messages of a replica are valid") {
            Message::Delta { .. } | Message::Chunk { .. } | Message::WriteSet { .. } => {
                Purpose::Replication
            }
            Message::Ack { .. } | Message::Newer { .. } => Purpose::Acknowledgement,
            Message::Heartbeat { .. } | Message::CatchUp(_) | Message::Clicks => Purpose::Status,
            Message::Forward { .. } | Message::Forwarded { .. } => Purpose::Forwarding,
            message if message.is_repair() => Purpose::Repair,
            message => unreachable!("unexpected message: {}", message.name()),
        };
        self.traffic.count(purpose, 1.0, message.len() + FRAME_BYTES);
        self.count_keep_alives(stream, now);
        let takes = self.rng.jitter(LATENCY, 0.0);
        let times = self.times_of(stream);
        times.last_sent = now;
        times.arrives = times.arrives.max(now + takes);
        (purpose, times.arrives)
    }

    /// Counts the keep-alives since the last message.
    pub(super) fn count_keep_alives(&mut self, stream: Stream, now: Duration) {
        let times = self.times_of(stream);
        let silence = now.saturating_sub(times.last_sent);
        let beats = silence.as_nanos() / KEEP_ALIVE.as_nanos();
        times.last_sent += KEEP_ALIVE * beats as u32;
        if beats > 0 {
            self.traffic.count(Purpose::Status, beats as f64, FRAME_BYTES);
        }
    }

    fn times_of(&mut self, stream: Stream) -> &mut Times {
        let Stream { opener, other, from_opener } = stream;
        &mut self.times[2 * (opener * self.nodes + other) + usize::from(from_opener)]
    }
}
