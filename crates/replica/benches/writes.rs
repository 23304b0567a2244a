//! What a write costs the thread of the replica: `cargo bench -p likewise-replica --bench writes`.
//!
//! Either the replica merges the writes, or a request thread has done that. The disk is instant. Each turn has
//! 64 requests, as under load. The numbers are medians over all turns, in nanoseconds.

#![expect(clippy::unwrap_used, reason = "a benchmark may stop at the first surprise")]
#![expect(clippy::disallowed_methods, reason = "a benchmark is what reads the clock")]
#![expect(clippy::print_stdout, reason = "the table is the purpose")]

use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use likewise_replica::cluster::member::NodeId;
use likewise_replica::input::Input;
use likewise_replica::output::Output;
use likewise_replica::replica::Replica;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::Writes;
use likewise_state::id::Like;
use likewise_state::length::{Action, CausalLength};
use likewise_state::state::{Keys, State};

/// Requests of one turn.
const TURN: usize = 64;

/// Likes of a post on average.
const LIKES_A_POST: usize = 10;

fn main() {
    let quick = std::env::args().any(|argument| argument == "--quick");
    let (held, turns) = if quick { (10_000, 20) } else { (1_000_000, 2_000) };
    println!("| likes in a request | the replica merges | a client merges | then the replica |");
    println!("|---:|---:|---:|---:|");
    let mut node = Node::new(held);
    for likes in [1, 1_000] {
        let turns = turns / if likes > 1 { 20 } else { 1 };
        let [mut whole, mut client, mut rest] = [const { Vec::new() }; 3];
        for _ in 0..turns {
            let requests = node.requests(likes);
            whole.push(node.turn(
                requests.into_iter().map(|(request, writes)| Input::Write { request, writes }),
            ));
            let (requests, shared) = (node.requests(likes), node.replica.shared_batch().unwrap());
            let merge = || {
                let began = Instant::now();
                let merged = requests.iter().map(|(request, writes)| Input::Merged {
                    request: *request,
                    merged: shared.merge(writes).unwrap(),
                });
                (merged.collect::<Vec<Input>>(), began.elapsed())
            };
            let (merged, took) = thread::scope(|scope| scope.spawn(merge).join().unwrap());
            client.push(took);
            rest.push(node.turn(merged.into_iter()));
        }
        let [whole, client, rest] = [whole, client, rest].map(|times| median(times) / TURN as u32);
        let [whole, client, rest] = [whole, client, rest].map(|time| time.as_nanos());
        println!("| {likes} | {whole} | {client} | {rest} |");
    }
}

struct Node {
    replica: Replica,
    held: usize,
    requests: u64,
    likes: usize,
}

impl Node {
    /// A node that holds this many likes.
    fn new(held: usize) -> Self {
        let state = State::new(Keys::for_tests());
        for like in 0..held {
            let (post, user) = (post(scattered(like) % (held / LIKES_A_POST)), user(like));
            let _ = state.raise(Like::new(&post, "like", &user).unwrap(), |_| {
                Some(CausalLength::LIKED_ONCE)
            });
        }
        let replica = Replica::new(NodeId(0), Arc::new(state));
        Self { replica, held, requests: 0, likes: 0 }
    }

    /// New likes of known users, for one turn.
    fn requests(&mut self, likes: usize) -> Vec<(RequestId, Writes)> {
        let requests = (0..TURN).map(|_| {
            let mut writes = Writes::default();
            for _ in 0..likes {
                self.likes += 1;
                let post = post(scattered(self.likes * 7) % (self.held / LIKES_A_POST));
                let user = user(scattered(self.likes) % self.held);
                writes.push(Like::new(&post, "like", &user).unwrap(), Action::Like, None, None);
            }
            self.requests += 1;
            (RequestId(self.requests), writes)
        });
        requests.collect()
    }

    /// The time of a turn, until all its requests are answered.
    fn turn(&mut self, inputs: impl Iterator<Item = Input>) -> Duration {
        let (began, mut answers) = (Instant::now(), 0);
        inputs.for_each(|input| self.replica.handle(input, Duration::ZERO));
        while let Some(output) = self.replica.poll_output() {
            match output {
                Output::Persist { batch, .. } => {
                    self.replica.handle(Input::Persisted { batch }, Duration::ZERO);
                }
                Output::Answer { .. } => answers += 1,
                other => panic!("{other:?}"),
            }
        }
        let took = began.elapsed();
        assert_eq!(answers, TURN);
        took
    }
}

fn post(number: usize) -> String {
    format!("post-{number}")
}

fn user(number: usize) -> String {
    format!("user-{number}")
}

/// Spreads numbers, so that neighbours are not next to each other in memory.
fn scattered(number: usize) -> usize {
    number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 20
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort_unstable();
    times[times.len() / 2]
}
