//! The turns of a node's event loop, which several threads run: no event is left in the queue while all threads wait.
//!
//! Timeouts never pass here, so a lost wake-up is a deadlock, which the scheduler reports.

use std::sync::Arc;
use std::time::Instant;

use shuttle::rand::{Rng, thread_rng};
use shuttle::sync::mpsc::{Sender, channel};
use shuttle::thread;

use crate::explore;
use crate::sync::thread::Thread;
use crate::turns::code::{EventSender, Loop, Next, Turns};

#[path = "../../../../crates/node/src/node/turns.rs"]
mod code;

enum Event {
    Request { reply: Sender<()> },
    Stop,
}

#[derive(Default)]
struct EventLoop {
    requests: usize,
    is_over: bool,
}

impl Loop for EventLoop {
    type Event = Event;

    fn turn(&mut self, events: impl Iterator<Item = Event>) -> Next {
        for event in events {
            match event {
                Event::Request { reply } => {
                    self.requests += 1;
                    reply.send(()).unwrap();
                }
                Event::Stop => self.is_over = true,
            }
        }
        match self.requests % 3 {
            _ if self.is_over => Next::Over,
            0 => Next::Idle,
            _ => Next::At(Instant::now()),
        }
    }
}

/// Two clients and another thread send up to two events each, and wait for their answers.
fn run(is_shared: bool) {
    let (queue, events) = channel();
    let (start, started) = channel::<Arc<Turns<EventLoop>>>();
    let node = thread::spawn(move || started.recv().unwrap().run(EventLoop::default(), events));
    let sender = EventSender::new(queue, Thread::new());
    let turns = Arc::new(Turns::new(sender, is_shared));
    start.send(turns.clone()).unwrap();
    let senders = [true, true, false].map(|is_client| {
        let (turns, count) = (turns.clone(), thread_rng().gen_range(0..=2));
        thread::spawn(move || {
            for _ in 0..count {
                let (reply, answer) = channel();
                if is_client && thread_rng().gen_range(0..3) == 0 {
                    // A question to another shard.
                    assert!(turns.queue(Event::Request { reply }));
                    turns.run_here();
                } else if is_client {
                    let queued = turns.send(Event::Request { reply }).unwrap();
                    if turns.expects_more_clients() {
                        thread::yield_now();
                    }
                    // Some clients disconnect first.
                    if thread_rng().gen_range(0..4) > 0 {
                        queued.run_turns();
                    }
                } else if thread_rng().gen_range(0..2) == 0 {
                    // The journal thread runs one turn after a sync, and none for its other events.
                    assert!(turns.queue(Event::Request { reply }));
                    turns.run_at_most(thread_rng().gen_range(0..=1));
                } else {
                    assert!(turns.events.send(Event::Request { reply }));
                }
                answer.recv().unwrap();
            }
            count
        })
    });
    let count: usize = senders.into_iter().map(|sender| sender.join().unwrap()).sum();
    turns.events.send(Event::Stop);
    assert_eq!(node.join().unwrap().requests, count);
    assert!(!turns.events.send(Event::Stop), "the loop is over");
}

#[test]
fn clients_that_run_turns_leave_no_event_behind() {
    explore(20_000, || run(true));
}

#[test]
fn the_node_thread_leaves_no_event_behind() {
    explore(20_000, || run(false));
}
