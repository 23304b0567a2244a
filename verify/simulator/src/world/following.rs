//! Nodes that the consumer follows: they read their journals and wait at barriers, as snapshots do too.

use likewise_changes::answer::{Answer as Changes, Draft};
use likewise_changes::log::TailError;
use likewise_changes::page::Item;
use likewise_changes::question::{Followed, Question, Read};
use likewise_replica::input::Input;
use likewise_replica::request::answer::{Answer, Lookup};
use likewise_replica::request::error::RequestError;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::Writes;
use likewise_replica::shards::query;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use super::World;
use super::feed::Asked;
use crate::consumer::{Likes, likes_in, row};

/// What a node waits for.
pub(crate) enum Waiting {
    /// The answer of another node.
    Answer(Asked),
    /// The barrier of a snapshot.
    Snapshot,
    /// The barrier of an answer about these slots, which was read when the state had this digest.
    Draft(Box<Draft>, Slots, u128, Asker),
}

/// Who gets an answer.
pub(crate) enum Asker {
    Consumer(Asked),
    Node(RequestId),
}

impl World {
    /// Another node has sent a question of the change feed.
    pub(super) fn read_for_feed(
        &mut self,
        machine: usize,
        request: RequestId,
        question: &[u8],
        slots: Slots,
    ) {
        let Some(Question::Read(read)) = Question::decode(question) else {
            unreachable!("the consumer does not wait")
        };
        self.read_changes(machine, &read, slots, Asker::Node(request));
    }

    pub(super) fn read_changes(&mut self, machine: usize, read: &Read, slots: Slots, asker: Asker) {
        let host = &self.machines[machine];
        let node = host.node.as_ref().expect("the node runs");
        let tail = node.storage.as_ref().expect("nodes of such a run have journals").tail();
        let Ok(draft) = Draft::read(read, &tail, &node.state, &slots) else {
            return self.send_changes(machine, asker, None);
        };
        let state = node.state.clone();
        let is_needless = match &draft.lost {
            Some(TailError::Expired) => self.options.keep_changes() > self.now,
            lost => lost.is_some(),
        };
        if is_needless && !host.may_have_lost_records && self.moves.is_none() {
            return self
                .fail("a restart causes no replay", format!("n{machine}: {:?}", draft.lost));
        }
        let answer = draft.clone().finish(&tail, Followed::new(0, ""));
        let is_void = |item: &Item<'_>| matches!(*item, Item::Like { like, value, .. } if !state.floors_of(like).keeps(value.length()));
        if let Some(item) = answer.items().find(is_void) {
            return self.fail("no removed like leaves a node", format!("n{machine}: {item:?}"));
        }
        self.check_rows(machine, answer.progress().source(), &state, &slots);
        let likes = self.likes_within(&state, &slots);
        let feed = self.feed.as_mut().expect("the run has a consumer");
        let held = feed.held.entry(answer.progress().source()).or_insert_with(|| likes.clone());
        held.retain(|like, version| !state.is_erasing() && likes.get(like) == Some(version));
        let digest = self.model.digest(&state);
        self.wait_at_barrier(machine, Waiting::Draft(Box::new(draft), slots, digest, asker));
    }

    /// Sends the replica a write of nothing.
    pub(super) fn wait_at_barrier(&mut self, machine: usize, waiting: Waiting) {
        let Some(node) = &mut self.machines[machine].node else { return };
        let request = node.next_request();
        node.waiting.insert(request.0, waiting);
        self.enqueue(machine, Input::Write { request, writes: Writes::default() });
    }

    /// Takes the answer if the node has waited for it here.
    pub(super) fn wait_ended(
        &mut self,
        machine: usize,
        request: RequestId,
        answer: &Answer,
    ) -> bool {
        let node = self.machines[machine].node.as_mut().expect("the node has just answered");
        let Some(waiting) = node.waiting.remove(&request.0) else { return false };
        let has_passed = matches!(answer, Answer::Write(Ok(_)));
        match (waiting, answer) {
            (Waiting::Answer(asked), Answer::Query(Ok(Lookup::Answered(read))))
                if read.slots == asked.slots =>
            {
                let answer = query::decode_answer::<Option<Vec<u8>>>(&read.answer);
                let decode = |bytes: Vec<u8>| Changes::decode(&bytes).expect("it is valid");
                self.changes_answered(asked, answer.expect("it is valid").map(decode));
            }
            (Waiting::Answer(asked), _) => self.changes_answered(asked, None),
            (Waiting::Snapshot, _) => {
                let storage = node.storage.as_mut().expect("it has written a snapshot");
                let is_overloaded = *answer == Answer::Write(Err(RequestError::Overloaded));
                storage.barrier_ended((!is_overloaded).then_some(has_passed));
                self.schedule_disk(machine);
            }
            (Waiting::Draft(draft, slots, digest, asker), _) => {
                let has_passed = has_passed
                    && (matches!(asker, Asker::Node(_))
                        || node.replica.directory().here().includes(&slots));
                let answer = has_passed.then(|| self.finish(machine, *draft, slots, digest));
                self.send_changes(machine, asker, answer);
            }
        }
        true
    }

    fn finish(&mut self, machine: usize, draft: Draft, slots: Slots, digest: u128) -> Changes {
        let host = &self.machines[machine];
        let node = host.node.as_ref().expect("the node has just answered");
        let (state, tail) = (node.state.clone(), node.storage.as_ref().expect("it has one").tail());
        let answer = draft.finish(&tail, Followed::new(node.me.node.0, &node.me.name));
        let is_ahead = |item: &Item<'_>| matches!(*item, Item::Like { like, value, .. } if value.liked() && !host.ledger.has(&row(like, &state), value.length().value()));
        if let Some(item) = answer.items().find(is_ahead) {
            self.fail("a page has nothing that the journal lacks", format!("n{machine}: {item:?}"));
        }
        let is_settled = self.model.digest(&state) == digest && !state.is_erasing();
        if is_settled && answer.progress().has_reached(tail.end()) {
            let complete = (answer.encode(), self.likes_within(&state, &slots));
            self.feed.as_mut().expect("it has asked").complete.insert(slots, complete);
        }
        answer
    }

    fn likes_within(&self, state: &State, slots: &Slots) -> Likes {
        likes_in(
            state,
            &Vec::from_iter(self.model.slots().iter().copied().filter(|&it| slots.contains(it))),
        )
    }

    fn send_changes(&mut self, machine: usize, asker: Asker, answer: Option<Changes>) {
        match asker {
            Asker::Consumer(asked) => self.changes_answered(asked, answer),
            Asker::Node(request) => {
                let answer = query::encode_answer(&answer.map(|page| page.encode()));
                self.enqueue(machine, Input::Read { request, answer });
            }
        }
    }
}
