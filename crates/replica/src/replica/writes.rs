//! The way of a client's writes. Most take one step; [`Replica::next_answer`] leads the others from step to step.
//!
//! | request | steps | module |
//! |---|---|---|
//! | posts of this node | merge, and wait for the disk | [`crate::replication`] |
//! | one post of another shard | forward the write, together with those of other clients | `bundling` |
//! | posts of several shards | merge or forward a part for each shard, all at once | `dividing` |
//! | a user is cleared or erased in several shards | count the likes; divide; raise the floors that differ | `erasing` |
//! | a `quorum` or `linearizable` write | read from a majority; merge, and wait for a majority | [`crate::quorum`] |

use likewise_state::slot::Slots;

use crate::output::Output;
use crate::replica::Replica;
use crate::replica::erasing::erased_user;
use crate::replication::shared_batch::Merged;
use crate::request::answer::Answer;
use crate::request::id::{Origin, RequestId};
use crate::request::majority::Consistency;
use crate::request::write::Writes;
use crate::shards::forwarding::asking::Finished;

impl Replica {
    /// Begins the writes of a client. Without voters, most writes arrive at [`Self::accept_merged`] instead.
    pub(super) fn write(&mut self, request: RequestId, writes: Writes) {
        if writes.is_click() {
            self.replication.client_clicked();
        }
        if let Consistency::Majority(..) = writes.consistency {
            return self.quorum.begin(request, None, writes, &mut self.replication);
        }
        // Without shards, there is no need to compute the slots of the posts.
        if self.directory.epoch().is_for_all() {
            return self.replication.write_or_wait(Origin::Client(request), writes);
        }
        let slots = writes.slots(&self.replication.state, &Slots::ALL);
        if self.directory.here().includes(&slots) {
            self.replication.write_or_wait(Origin::Client(request), writes);
        } else if let (1, 1, Some(slot)) = (writes.len(), slots.len(), slots.iter().next()) {
            self.forward_single(request, writes, slot);
        } else if erased_user(&writes).is_some() {
            self.begin_erasure(request, writes);
        } else {
            self.begin_division(request, writes, slots);
        }
    }

    /// Goes on with a request whose own thread has merged the writes for the posts of this node.
    pub(super) fn accept_merged(&mut self, request: RequestId, mut merged: Merged) {
        let min_copies = self.replication.peers.copy_settings.min_copies;
        assert!(min_copies <= 1, "only the replica merges writes that wait for copies");
        if merged.is_click() {
            self.replication.client_clicked();
        }
        match merged.division.take() {
            Some(divided) if self.role.forwarding().is_some() => {
                self.continue_division(request, *divided, merged)
            }
            _ => self.replication.accept_merged(Origin::Client(request), merged),
        }
    }

    /// The next answer to a client. An answer that only ends a step of a request begins the next step instead.
    #[inline]
    pub(super) fn next_answer(&mut self) -> Option<Output> {
        loop {
            let finished = match self.replication.answers.pop_front() {
                Some((origin, answer)) => Finished::Answered(origin, answer),
                None if !self.bundles.is_empty() => {
                    // The turn has no more inputs. A bundle may fail at once, which gives further answers.
                    self.send_bundles();
                    continue;
                }
                None => self.role.forwarding_mut()?.asking.poll_finished()?,
            };
            match finished {
                Finished::Answered(Origin::Client(request), answer) => {
                    return Some(Output::Answer { request, answer });
                }
                Finished::Answered(Origin::Coordinator { request, .. }, Answer::Write(result)) => {
                    self.quorum.write_ended(request, result, &mut self.replication);
                }
                finished if self.role.forwarding().is_some() => self.shard_step_finished(finished),
                _ => unreachable!("a node that forwards nothing has only clients"),
            }
        }
    }

    /// Takes the result of something that another node or the replica itself has asked for.
    fn shard_step_finished(&mut self, finished: Finished) {
        match finished {
            Finished::Answered(Origin::Forwarded(id), Answer::Write(result)) => {
                self.reply(id, result.into())
            }
            Finished::Answered(Origin::Part(id), Answer::Write(result)) => {
                self.part_answered(id, result)
            }
            Finished::Answered(Origin::Count(request), Answer::Query(result)) => {
                self.counted(request, result)
            }
            Finished::DivideAgain(Origin::Part(id)) => self.divide_again(id),
            Finished::WriteAgain(single) => self.write(single.request, single.write),
            other => unreachable!("this is not the answer that its origin waits for: {other:?}"),
        }
    }
}
