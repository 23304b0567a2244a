//! Queries that take too long for the thread of the replica. The node answers them on another thread.

use std::collections::{BTreeMap, VecDeque};

use likewise_state::slot::Slots;

use crate::output::Output;
use crate::replica::Replica;
use crate::request::answer::{Lookup, Read};
use crate::request::id::{Origin, RequestId};
use crate::shards::forwarding::Reply;

/// The long reads that have no answer yet.
#[derive(Default)]
pub(super) struct LongReads {
    open: BTreeMap<RequestId, LongRead>,
    /// How many long reads there ever were.
    begun: u64,
    /// The reads that the node has not been given yet.
    pub(super) outputs: VecDeque<Output>,
}

struct LongRead {
    origin: Origin,
    slots: Slots,
    /// How often slots had left this node when the read began.
    departures: u64,
}

impl Replica {
    /// Asks the node to answer an encoded query about slots that this node answers for.
    pub(super) fn begin_long_read(&mut self, origin: Origin, query: &[u8], slots: Slots) {
        let read = LongRead { origin, slots, departures: self.departures() };
        let reads = &mut self.long_reads;
        reads.begun += 1;
        let request = RequestId(reads.begun);
        reads.open.insert(request, read);
        reads.outputs.push_back(Output::Read {
            request,
            query: query.to_vec(),
            slots: Box::new(slots),
        });
    }

    /// The node has answered a query.
    pub(super) fn long_read_done(&mut self, request: RequestId, answer: Vec<u8>) {
        if self.role.forwarding().is_none() {
            return;
        }
        let Some(LongRead { origin, slots, departures }) = self.long_reads.open.remove(&request)
        else {
            return;
        };
        // If a slot has left meanwhile, the other thread may have read it while it was being dropped.
        let is_valid = departures == self.departures();
        match origin {
            Origin::Forwarded(id) if is_valid => self.reply(id, Reply::Read(answer)),
            Origin::Forwarded(id) => self.reply(id, Reply::Moved),
            Origin::Count(request) if is_valid => {
                self.counted(request, Ok(Lookup::Answered(Box::new(Read { slots, answer }))));
            }
            // The next round of counting finds out where the slots are now.
            Origin::Count(request) => self.counted(request, Ok(Lookup::ReadHere)),
            Origin::Client(_) | Origin::Part(_) | Origin::Coordinator { .. } => {
                unreachable!("{origin:?} begins no long read")
            }
        }
    }
}
