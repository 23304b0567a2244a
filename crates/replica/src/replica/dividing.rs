//! Writes to the posts of several shards. Each shard gets its part at the same time, and the client gets one answer.
//!
//! [`crate::request::division`] splits the writes and joins their outcomes. This module decides where each part goes.

use std::collections::BTreeMap;

use likewise_state::slot::Slots;

use crate::limits::FORWARDED_WRITES_BYTES;
use crate::replica::Replica;
use crate::replication::shared_batch::Merged;
use crate::request::answer::{Answer, Durable};
use crate::request::division::{Divided, Division, Joined, ShardWrites};
use crate::request::error::RequestError;
use crate::request::id::{Origin, PartId, RequestId};
use crate::request::write::Writes;
use crate::shards::forwarding::Question;

/// The divided requests that have no answer yet.
#[derive(Default)]
pub(super) struct Divisions {
    requests: BTreeMap<RequestId, Box<Division>>,
    /// The parts without an answer, each with its request. A part is large, and the map moves its values at each removal.
    parts: BTreeMap<PartId, (RequestId, Box<ShardWrites>)>,
    /// How many parts there ever were.
    parts_begun: u64,
}

impl Divisions {
    pub(super) fn is_empty(&self) -> bool {
        self.requests.is_empty()
    }

    fn of(&mut self, request: RequestId) -> &mut Division {
        self.requests.get_mut(&request).expect("the request is divided")
    }

    /// Returns the origin under which the part gets its answer.
    fn begin_part(&mut self, request: RequestId, part: ShardWrites) -> Origin {
        self.of(request).open += 1;
        self.parts_begun += 1;
        let id = PartId(self.parts_begun);
        self.parts.insert(id, (request, Box::new(part)));
        Origin::Part(id)
    }

    fn end_part(&mut self, id: PartId) -> (RequestId, Box<ShardWrites>) {
        let (request, part) = self.parts.remove(&id).expect("each part ends once");
        self.of(request).open -= 1;
        (request, part)
    }
}

impl Replica {
    /// Begins writes to these slots, of which other nodes have some.
    pub(super) fn begin_division(&mut self, request: RequestId, writes: Writes, slots: Slots) {
        let (division, all) = Division::new(writes, slots);
        self.divisions.requests.insert(request, Box::new(division));
        self.divide(request, all);
    }

    /// Goes on with a request for several shards. The request thread has merged the part for this node.
    pub(super) fn continue_division(
        &mut self,
        request: RequestId,
        divided: Divided,
        merged: Merged,
    ) {
        self.divisions.requests.insert(request, Box::new(divided.division));
        self.divide(request, divided.rest);
        let origin = self.divisions.begin_part(request, divided.merged);
        self.replication.accept_merged(origin, merged);
    }

    /// Divides slots by the nodes that answer for them now. The first group is that of this node, and may be empty.
    pub(super) fn groups_by_node(&self, slots: Slots) -> Vec<Slots> {
        let forwarding =
            self.role.forwarding().expect("a node that forwards nothing answers for all slots");
        let here = self.directory.here() & slots;
        let mut groups = vec![here];
        groups.extend(forwarding.asking.groups(slots - here, self.replication.now()));
        groups
    }

    /// Sends each write to the node that answers for its post now.
    fn divide(&mut self, request: RequestId, writes: ShardWrites) {
        let groups = self.groups_by_node(writes.slots);
        for (group, part) in writes.split(&groups, FORWARDED_WRITES_BYTES, &self.replication.state)
        {
            let is_here = group == 0;
            if is_here {
                let writes = part.writes.clone();
                let origin = self.divisions.begin_part(request, part);
                self.replication.write_or_wait(origin, writes);
            } else {
                let question = Question::write(&part.writes, part.slots);
                let origin = self.divisions.begin_part(request, part);
                self.ask(origin, question);
            }
        }
    }

    /// Nothing of a part was written, because its slots have moved: to this node, or to several nodes.
    pub(super) fn divide_again(&mut self, id: PartId) {
        let (request, part) = self.divisions.end_part(id);
        self.divide(request, *part);
    }

    /// A part is durable, or has failed. The last part of a request ends the request, or begins its second round.
    pub(super) fn part_answered(&mut self, id: PartId, result: Result<Durable, RequestError>) {
        let (request, part) = self.divisions.end_part(id);
        match self.divisions.of(request).answered(&part, result) {
            Joined::Waiting => {}
            Joined::SecondRound(floors) => self.divide(request, *floors),
            Joined::Done(mut result) => {
                self.divisions.requests.remove(&request);
                self.end_erasure(request, &mut result);
                self.replication.answer(Origin::Client(request), Answer::Write(result));
            }
        }
    }
}
