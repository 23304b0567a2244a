//! A user is cleared or erased in a cluster with several shards. The client is told how many likes that has removed.
//!
//! The shards can't simply report what they remove. While slots move, two shards have the same like and both remove it.
//! And replication can bring the user's floor to a node before the request arrives, so that the request finds nothing to
//! remove. So the replica first counts the likes, each slot at exactly one node, and only then writes the floor.

use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kinds, UserId};
use likewise_state::query::all::CountOfUser;
use likewise_state::scope::Scope;
use likewise_state::slot::Slots;

use crate::replica::Replica;
use crate::request::answer::{Durable, Lookup};
use crate::request::error::RequestError;
use crate::request::id::{Origin, RequestId};
use crate::request::write::{Write, Writes};
use crate::shards::forwarding::Question;
use crate::shards::query;

/// A request that clears or erases a user.
pub(super) struct Erasure {
    writes: Writes,
    /// The slots that are not counted yet.
    uncounted: Slots,
    /// The questions of the present round of counting that have no answer yet.
    open: usize,
    /// The likes in the slots that are counted. `None` once a shard has failed to count.
    likes: Option<u64>,
}

/// The user whose likes a request removes, if that is its only write.
pub(super) fn erased_user(writes: &Writes) -> Option<UserId<'_>> {
    match writes.iter().next()? {
        Write::Floor(Floor::User(user), FloorChange::Clear | FloorChange::Close, _)
            if writes.len() == 1 =>
        {
            Some(user)
        }
        _ => None,
    }
}

impl Replica {
    pub(super) fn begin_erasure(&mut self, request: RequestId, writes: Writes) {
        self.erasures
            .insert(request, Erasure { writes, uncounted: Slots::ALL, open: 0, likes: Some(0) });
        self.count_or_erase(request);
    }

    fn erasure(&mut self, request: RequestId) -> &mut Erasure {
        self.erasures.get_mut(&request).expect("the request is an erasure")
    }

    /// Asks for the slots that are not counted yet, at the nodes that answer for them now. If there are none, writes the
    /// floor.
    fn count_or_erase(&mut self, request: RequestId) {
        let Erasure { writes, uncounted, likes, .. } = self.erasure(request);
        let (writes, uncounted) = (writes.clone(), *uncounted);
        // A shard that can't count must not keep the other shards from removing their likes.
        if uncounted.is_empty() || likes.is_none() {
            return self.begin_division(request, writes, Slots::ALL);
        }
        let user = erased_user(&writes).expect("the request is an erasure");
        let count = CountOfUser(user, Scope::everywhere(Kinds::ALL));
        for (group, slots) in self.groups_by_node(uncounted).into_iter().enumerate() {
            if slots.is_empty() {
                continue;
            }
            self.erasure(request).open += 1;
            let is_here = group == 0;
            if is_here {
                self.begin_long_read(Origin::Count(request), &query::encode(&count), slots);
            } else {
                self.ask(Origin::Count(request), Question::read(&count, slots));
            }
        }
    }

    /// One node has counted. If slots have moved meanwhile, its answer covers fewer slots than it was asked for.
    pub(super) fn counted(&mut self, request: RequestId, result: Result<Lookup, RequestError>) {
        let erasure = self.erasure(request);
        match result {
            Ok(Lookup::Answered(read)) => {
                erasure.uncounted -= read.slots;
                erasure.likes =
                    match (erasure.likes, query::decode_answer::<(u64, bool)>(&read.answer)) {
                        (Some(likes), Ok((more, _is_erased))) => Some(likes.saturating_add(more)),
                        _ => None,
                    };
            }
            Ok(Lookup::ReadHere) => {}
            Err(_) => erasure.likes = None,
        }
        erasure.open -= 1;
        if erasure.open == 0 {
            self.count_or_erase(request);
        }
    }

    /// A divided request has its result. If the request is an erasure, the count replaces what the shards have reported.
    pub(super) fn end_erasure(
        &mut self,
        request: RequestId,
        result: &mut Result<Durable, RequestError>,
    ) {
        if let Some(Erasure { likes: Some(likes), .. }) = self.erasures.remove(&request)
            && let Ok(durable) = result
            && let [Ok(written)] = &mut durable.outcomes[..]
            && written.changed
        {
            written.likes = likes;
        }
    }
}
