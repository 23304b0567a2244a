//! Tests of the replica: its responses, replication, repair, quorum requests and membership.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod bundles;
mod clicks;
mod cluster;
mod copies;
mod deletions;
mod durability;
mod health;
mod in_sync;
mod joining;
mod load;
mod membership;
mod memory;
mod messages;
mod moving;
mod pace;
mod pages;
mod queries;
mod scores;
mod quorum;
mod repair;
mod replication;
mod restart;
mod restore;
mod seen;
mod shards;
mod shared_batch;
mod times;
mod traces;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::health::Health;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::input::Input;
use likewise_replica::output::{BatchId, Output};
use likewise_replica::replica::Replica;
use likewise_replica::request::answer::Answer;
use likewise_replica::request::error::RequestError;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::{Outcome, Writes};
use likewise_state::delta::Delta;
use likewise_state::id::Like;
use likewise_state::length::{Action, CausalLength};
use likewise_state::state::{Keys, State};

use cluster::WriteResult;

/// A replica with a journal and clients that the test controls.
struct Harness {
    state: Arc<State>,
    replica: Replica,
    persists: Vec<(BatchId, Delta)>,
    answers: BTreeMap<u64, WriteResult>,
    requests: u64,
}

impl Harness {
    fn new() -> Self {
        let state = Arc::new(State::new(Keys::for_tests()));
        Self {
            replica: Replica::new(NodeId(0), state.clone()),
            state,
            persists: Vec::new(),
            answers: BTreeMap::new(),
            requests: 0,
        }
    }

    fn handle(&mut self, input: Input) {
        self.replica.handle(input, Duration::ZERO);
        self.poll();
    }

    fn poll(&mut self) {
        while let Some(output) = self.replica.poll_output() {
            match output {
                Output::Persist { batch, delta, .. } => self.persists.push((batch, delta)),
                Output::Answer { request, answer: Answer::Write(result) } => {
                    let earlier = self.answers.insert(request.0, result.map(|done| done.outcomes));
                    assert!(earlier.is_none(), "a second response to one request");
                }
                output => panic!("{output:?}: the replica has no peers"),
            }
        }
    }

    fn write(&mut self, writes: Writes) -> u64 {
        self.requests += 1;
        self.handle(Input::Write { request: RequestId(self.requests), writes });
        self.requests
    }

    fn like(&mut self, user: &str, action: Action, seen: Option<u64>) -> u64 {
        let seen = seen.map(|seen| CausalLength::new(seen).unwrap());
        self.write(Writes::one(like(user), action, seen))
    }

    fn persisted(&mut self, batch: u64) {
        self.handle(Input::Persisted { batch: BatchId(batch) });
    }

    /// Confirms batches as persisted until the replica produces no more.
    fn persist_all(&mut self) {
        while let Some((batch, _)) = self.persists.pop() {
            self.persists.clear();
            self.persisted(batch.0);
        }
    }

    /// Persists all batches, and returns the outcomes of a request, which must have succeeded.
    fn outcomes(&mut self, request: u64) -> Vec<Outcome> {
        self.persist_all();
        self.answers.remove(&request).expect("the request has an answer").unwrap()
    }

    fn length(&self, user: &str) -> u64 {
        self.state.length(like(user)).value()
    }
}

fn like(user: &str) -> Like<'_> {
    Like::new("post", "like", user).unwrap()
}
