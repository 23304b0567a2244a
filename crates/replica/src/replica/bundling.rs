//! Single writes to the posts of other shards. Most requests are such writes, and they need no [division](super::dividing).
//!
//! The clicks that one turn has for one node travel as a *bundle*: one question with all their writes, like a bulk write. So
//! both nodes do the work of forwarding once for all of them. A bundle leaves at the end of its turn, and waits for nothing.

use std::collections::BTreeMap;

use likewise_state::slot::Slots;

use crate::cluster::member::LinkId;
use crate::limits::BUNDLED_WRITES_MAX;
use crate::replica::Replica;
use crate::request::answer::{Answer, Durable};
use crate::request::error::RequestError;
use crate::request::id::{Origin, RequestId};
use crate::request::write::Writes;
use crate::shards::forwarding::Question;

/// The requests of a bundle, each with its write. A write is kept because its slot may move.
type Requests = Vec<(RequestId, Writes)>;

/// The bundles that have no answer yet.
#[derive(Default)]
pub(super) struct Bundles {
    /// The bundles of this turn, at most one for each link.
    growing: Vec<Bundle>,
    /// The bundles that have left, by their first request.
    sent: BTreeMap<RequestId, Requests>,
}

struct Bundle {
    /// The link that the questions about these slots take.
    link: LinkId,
    slots: Slots,
    /// Whether the writes can be done twice. After a lost link, that decides for the whole question whether it is sent again.
    is_repeatable: bool,
    requests: Requests,
}

impl Bundles {
    pub(super) fn are_growing(&self) -> bool {
        !self.growing.is_empty()
    }

    pub(super) fn are_sent(&self) -> bool {
        !self.sent.is_empty()
    }
}

impl Bundle {
    /// Whether another click can join. A question has only one time for all its writes.
    fn takes(&self, click: &Writes, is_repeatable: bool) -> bool {
        self.requests.len() < BUNDLED_WRITES_MAX
            && self.is_repeatable == is_repeatable
            && self.requests.first().is_some_and(|(_, first)| first.now == click.now)
    }
}

impl Replica {
    /// Forwards a single write to the node that answers for its slot.
    pub(super) fn forward_single(&mut self, request: RequestId, write: Writes, slot: Slots) {
        let routes = self.role.forwarding().map(|forwarding| &forwarding.asking.routes);
        let link = routes.and_then(|routes| routes.settled_link(&slot));
        let (Some(link), true) = (link, write.is_shareable_click()) else {
            // The earlier writes go first.
            self.send_bundles();
            return self.send_bundle(vec![(request, write)], slot);
        };
        let is_repeatable = write.are_repeatable();
        let growing = &mut self.bundles.growing;
        let found = growing.iter().position(|bundle| bundle.link == link);
        if let Some(index) = found.filter(|&index| growing[index].takes(&write, is_repeatable)) {
            growing[index].slots |= slot;
            return growing[index].requests.push((request, write));
        }
        let earlier = found.map(|index| growing.swap_remove(index));
        growing.push(Bundle { link, slots: slot, is_repeatable, requests: vec![(request, write)] });
        if let Some(Bundle { requests, slots, .. }) = earlier {
            self.send_bundle(requests, slots);
        }
    }

    /// Sends the bundles of this turn. Call this before anything that could overtake their writes, or move their slots.
    #[inline]
    pub(super) fn send_bundles(&mut self) {
        while let Some(Bundle { requests, slots, .. }) = self.bundles.growing.pop() {
            self.send_bundle(requests, slots);
        }
    }

    fn send_bundle(&mut self, requests: Requests, slots: Slots) {
        let question = match &requests[..] {
            [(_, write)] => Question::write(write, slots),
            all => Question::write(&Writes::joined(all.iter().map(|(_, click)| click)), slots),
        };
        let (first, count) = (requests[0].0, requests.len());
        self.bundles.sent.insert(first, requests);
        self.ask_now(Origin::Bundle(first), question.of_requests(count));
    }

    /// Nothing of a bundle was written, because its slots have moved: to this node, or to several nodes.
    pub(super) fn unbundle(&mut self, first: RequestId) {
        for (request, write) in self.bundles.sent.remove(&first).expect("the bundle was sent") {
            self.write(request, write);
        }
    }

    /// A bundle is durable, or has failed. Each client gets the outcome of its own write, or the error of the bundle.
    pub(super) fn bundle_answered(
        &mut self,
        first: RequestId,
        result: Result<Durable, RequestError>,
    ) {
        let requests = self.bundles.sent.remove(&first).expect("the bundle was sent");
        let mut outcomes =
            result.map(|durable| durable.of_writes(requests.len()).outcomes.into_iter());
        for (request, _) in requests {
            let answer = match &mut outcomes {
                Ok(outcomes) => Answer::written(outcomes.take(1).collect()),
                Err(error) => Answer::Write(Err(error.clone())),
            };
            self.replication.answer(Origin::Client(request), answer);
        }
    }
}
