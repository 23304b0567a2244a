//! Single writes to the posts of other shards. Most requests are such writes, and they need no [division](super::dividing).
//!
//! The clicks that one turn has for one node travel as a *bundle*: one question with all their writes, like a bulk write. So
//! both nodes do the work of forwarding once for all of them. A bundle leaves at the end of its turn, and waits for nothing.
//!
//! A bundle falls apart into a question for each click if some of its slots move: see [`crate::shards::forwarding::asking`].

use likewise_state::slot::Slots;

use crate::cluster::member::LinkId;
use crate::limits::BUNDLED_WRITES_MAX;
use crate::replica::Replica;
use crate::request::id::RequestId;
use crate::request::write::Writes;
use crate::shards::forwarding::asking::SingleWrite;

/// The bundles of this turn, at most one for each link.
#[derive(Default)]
pub(super) struct Bundles(Vec<Bundle>);

struct Bundle {
    /// The link that the questions about these slots take.
    link: LinkId,
    /// Whether the writes can be done twice. After a lost link, that decides for the whole question whether it is sent again.
    is_repeatable: bool,
    clicks: Vec<SingleWrite>,
}

impl Bundles {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Bundle {
    /// Whether another click can join. A question has only one time for all its writes.
    fn takes(&self, click: &Writes, is_repeatable: bool) -> bool {
        self.clicks.len() < BUNDLED_WRITES_MAX
            && self.is_repeatable == is_repeatable
            && self.clicks.first().is_some_and(|first| first.write.now == click.now)
    }
}

impl Replica {
    /// Forwards a single write to the node that answers for its slot.
    pub(super) fn forward_single(&mut self, request: RequestId, write: Writes, slot: usize) {
        let routes = self.role.forwarding().map(|forwarding| &forwarding.asking.routes);
        let link = routes.and_then(|routes| routes.settled_link(&Slots::one(slot)));
        let single = SingleWrite { request, write, slot };
        let (Some(link), true) = (link, single.write.is_shareable_click()) else {
            // The earlier writes go first.
            self.send_bundles();
            return self.send_singles(vec![single]);
        };
        let is_repeatable = single.write.are_repeatable();
        let Bundles(bundles) = &mut self.bundles;
        let found = bundles.iter().position(|bundle| bundle.link == link);
        if let Some(index) =
            found.filter(|&index| bundles[index].takes(&single.write, is_repeatable))
        {
            return bundles[index].clicks.push(single);
        }
        let earlier = found.map(|index| bundles.swap_remove(index));
        bundles.push(Bundle { link, is_repeatable, clicks: vec![single] });
        if let Some(earlier) = earlier {
            self.send_singles(earlier.clicks);
        }
    }

    /// Sends the bundles of this turn. Call this before anything that could overtake their writes, or move their slots.
    #[inline]
    pub(super) fn send_bundles(&mut self) {
        while let Some(bundle) = self.bundles.0.pop() {
            self.send_singles(bundle.clicks);
        }
    }

    fn send_singles(&mut self, singles: Vec<SingleWrite>) {
        let forwarding =
            self.role.forwarding_mut().expect("a node that forwards nothing answers for all slots");
        forwarding.asking.ask_for_singles(singles, self.replication.now());
    }
}
