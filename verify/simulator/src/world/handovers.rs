//! Trouble at the worst moments of a move. A handover takes milliseconds, so events at random times would hardly ever meet one.
//!
//! When a node delivers, confirms or pauses slots, clients write and read back, links lag or break, and the operator acts
//! again.

use std::time::Duration;

use likewise_replica::message::Message;
use likewise_replica::message::moving::MoveMessage;

use super::{Event, World};
use crate::machine::ConnectionEnd;
use crate::model::Key;
use crate::options::Options;
use crate::rng::Rng;

/// The most requests of this kind in a run, the most broken links, and the most changes of the shards.
const REQUESTS_MAX: usize = 60;
const BREAKS_MAX: usize = 3;
const CHANGES_MAX: usize = 2;

/// A link lags up to so long, which is no fault.
const LAG_MAX: Duration = Duration::from_millis(200);

/// What is left to do.
pub(super) struct Handovers {
    rng: Rng,
    requests: usize,
    breaks: usize,
    changes: usize,
    /// About the time of one request between nodes and its durable reply.
    step: Duration,
}

impl Handovers {
    pub(super) fn of(options: &Options) -> Option<Self> {
        let mut rng = Rng::new(options.seed, "handovers");
        options.troubles_handovers.then(|| Self {
            requests: REQUESTS_MAX,
            breaks: if options.faults > 0 { rng.below(BREAKS_MAX + 1) } else { 0 },
            changes: rng.below(CHANGES_MAX + 1),
            step: 2 * (options.latency + options.sync),
            rng,
        })
    }

    /// Whether something happens that has this chance, and of which `left` are left.
    fn happens(rng: &mut Rng, chance: f64, left: &mut usize) -> bool {
        let happens = *left > 0 && rng.chance(chance);
        *left -= usize::from(happens);
        happens
    }
}

impl World {
    /// A node sends a message from this end of a connection.
    pub(super) fn trouble_handover(&mut self, from: ConnectionEnd, message: &Message) {
        let machines = self.machines.len();
        let (Some(handovers), Message::Moving(message)) = (&mut self.handovers, message) else {
            return;
        };
        let chance = match &**message {
            _ if self.is_recovering => return,
            MoveMessage::Holding { held, .. } if !held.paused.is_empty() => 1.0 / machines as f64,
            MoveMessage::Delivered { .. } | MoveMessage::Confirm { .. } => 0.5,
            _ => return,
        };
        let (rng, mut events) = (&mut handovers.rng, Vec::new());
        // Most trouble is at the receiver, which acts on the message.
        let receiver =
            self.connections.get(&from.connection).map(|link| link.ends[1 - from.side].machine);
        let choose = |rng: &mut Rng| {
            receiver.filter(|_| rng.chance(0.6)).unwrap_or_else(|| rng.below(machines))
        };
        while Handovers::happens(rng, chance, &mut handovers.requests) {
            let (client, machine) = (rng.below(self.clients.len()), choose(rng));
            let operation = self.clients[client].unawaited_operation(&mut self.model);
            events.push(Event::Request { client, operation, machine });
        }
        if Handovers::happens(rng, chance / 4.0, &mut handovers.breaks) {
            events.push(Event::Break(from));
        }
        if Handovers::happens(rng, chance / 4.0, &mut handovers.changes) {
            events.push(Event::ChangeShards);
        }
        let waits =
            Vec::from_iter(events.iter().map(|_| rng.duration(Duration::ZERO..handovers.step)));
        if rng.chance(chance / 2.0) {
            let slow = choose(rng);
            for connection in self.connections.values_mut() {
                let lag = |rng: &mut Rng| {
                    rng.duration(Duration::ZERO..LAG_MAX) * u32::from(rng.chance(0.5))
                };
                connection.delay_from(slow, || self.now + lag(rng));
            }
        }
        waits.into_iter().zip(events).for_each(|(wait, event)| self.after(wait, event));
    }

    /// A client reads what it has just written, at the same machine.
    pub(super) fn read_back(&mut self, machine: usize, key: Key) {
        let Some(handovers) =
            self.handovers.as_mut().filter(|handovers| handovers.requests < REQUESTS_MAX)
        else {
            return;
        };
        let wait = handovers.rng.duration(Duration::ZERO..handovers.step);
        self.after(wait, Event::ReadBack { machine, key });
    }
}
