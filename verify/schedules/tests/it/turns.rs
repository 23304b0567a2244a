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

/// Who sends an event.
#[derive(Clone, Copy)]
enum Source {
    Client,
    Peer,
    /// A client who asks another shard.
    Asker,
}

/// Each source sends up to two events, and waits for their answers.
fn run(is_shared: bool, sources: [Source; 3]) {
    let (queue, events) = channel();
    let (start, started) = channel::<Arc<Turns<EventLoop>>>();
    let node = thread::spawn(move || started.recv().unwrap().run(EventLoop::default(), events));
    let sender = EventSender::new(queue, Thread::new());
    let turns = Arc::new(Turns::new(sender, is_shared));
    start.send(turns.clone()).unwrap();
    let senders = sources.map(|source| {
        let (turns, count) = (turns.clone(), thread_rng().gen_range(0..=2));
        thread::spawn(move || {
            for _ in 0..count {
                let (reply, answer) = channel();
                send(&turns, source, Event::Request { reply });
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

fn send(turns: &Arc<Turns<EventLoop>>, source: Source, event: Event) {
    match source {
        Source::Client => {
            let queued = turns.send(event).unwrap();
            if turns.expects_more_clients() {
                thread::yield_now();
            }
            // Some clients disconnect first.
            if thread_rng().gen_range(0..4) > 0 {
                queued.run_turns();
            }
        }
        Source::Peer => assert!(turns.events.send(event)),
        Source::Asker => {
            let worker = turns.clone();
            let plan = || drop(thread::spawn(move || worker.run_planned()));
            assert!(turns.send_for_planned_turn(event, plan));
        }
    }
}

#[test]
fn clients_that_run_turns_leave_no_event_behind() {
    explore(20_000, || run(true, [Source::Client, Source::Client, Source::Peer]));
}

#[test]
fn the_node_thread_leaves_no_event_behind() {
    explore(20_000, || run(false, [Source::Client, Source::Client, Source::Peer]));
}

#[test]
fn planned_turns_leave_no_event_behind() {
    explore(10_000, || run(false, [Source::Asker, Source::Asker, Source::Peer]));
    explore(10_000, || run(true, [Source::Asker, Source::Asker, Source::Client]));
}
