//! Who runs the turns of the event loop.
//!
//! The node thread runs a turn whenever an event comes in or a timer is due. But a like takes about a microsecond, and waking
//! that thread and being woken by its answer takes several microseconds. So request threads can run turns too. While
//! one such thread is running a turn, the other threads only queue their events, and its next turn handles them (flat combining):
//!
//! ```text
//! client 1: send, turn: handle, write, answer, turn: handle, write, answer
//! client 2:                 send ───────────────────────^             ^
//! client 3:                      send ────────────────────────────────┘ awaits
//! ```
//!
//! A small read of another shard passes an event loop three times: when the question leaves, at the other node, and when
//! the reply arrives. The thread that has such an event tries to run the turn, even with `--durability always`. So does the
//! thread that has a finished sync, or the acknowledgement that the only client waits for.

use crate::sync::Mutex;
use crate::sync::atomic::{AtomicBool, AtomicUsize, Ordering, fence};
use crate::sync::mpsc::{Receiver, Sender};
use crate::sync::thread::{self, Thread};
use crate::sync::time::Instant;

/// The most events of one turn. Without a bound, a queue that fills as fast as it is read would delay the answers
/// indefinitely.
const TURN_EVENTS_MAX: usize = 4_096;

/// The turns that a client's thread runs in a row before the node thread takes over. It has other clients to serve.
const CLIENT_TURNS_MAX: usize = 4;

/// One client out of this many waits for more clients even if the last turn had a single event, to notice a rising load.
const CLIENTS_PER_TRIAL: usize = 64;

/// What runs in turns.
pub(crate) trait Loop {
    /// What it handles.
    type Event;

    /// Handles events, or time that has passed, and returns when to call this again if no event comes before.
    fn turn(&mut self, events: impl Iterator<Item = Self::Event>) -> Next;
}

/// The time of the next turn, if no event comes before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Next {
    /// The loop is over.
    Over,
    /// Then.
    At(Instant),
    /// There is no timer.
    Idle,
}

/// A queue that wakes up the node thread.
pub(crate) struct EventSender<E> {
    queue: Sender<E>,
    thread: Thread,
}

impl<E> Clone for EventSender<E> {
    fn clone(&self) -> Self {
        Self { queue: self.queue.clone(), thread: self.thread.clone() }
    }
}

impl<E> EventSender<E> {
    /// Events come out at the other end of the queue, which `thread` must pass to [`Turns::run`].
    pub(crate) const fn new(queue: Sender<E>, thread: Thread) -> Self {
        Self { queue, thread }
    }

    /// Sends an event to the node thread. Returns false if the loop is over.
    pub(crate) fn send(&self, event: E) -> bool {
        let sent = self.queue.send(event).is_ok();
        self.thread.unpark();
        sent
    }
}

/// The event loop, and whose turn it is.
pub(crate) struct Turns<L: Loop> {
    pub(crate) events: EventSender<L::Event>,
    /// Whether the thread of a client runs a turn for its write. If not, the node thread does.
    is_shared: bool,
    running: Mutex<Option<Running<L>>>,
    /// Whether there may be events of clients that no turn has taken.
    has_events: AtomicBool,
    /// The events of the last turn.
    last_events: AtomicUsize,
    /// Counts clients for [`CLIENTS_PER_TRIAL`].
    sent: AtomicUsize,
}

struct Running<L: Loop> {
    event_loop: L,
    events: Receiver<L::Event>,
    /// Until when the node thread sleeps.
    wakes_at: Next,
}

impl<L: Loop> Turns<L> {
    pub(crate) fn new(events: EventSender<L::Event>, is_shared: bool) -> Self {
        Self {
            events,
            is_shared,
            running: Mutex::new(None),
            has_events: AtomicBool::new(false),
            last_events: AtomicUsize::new(0),
            sent: AtomicUsize::new(0),
        }
    }

    /// Runs turns on the node thread until the loop is over, and returns it.
    pub(crate) fn run(&self, event_loop: L, events: Receiver<L::Event>) -> L {
        *self.running.lock() = Some(Running { event_loop, events, wakes_at: Next::Over });
        loop {
            let next = {
                let mut running = self.running.lock();
                let turn = running.as_mut().expect("only this thread ends the loop");
                turn.wakes_at = self.turn(turn);
                if turn.wakes_at == Next::Over {
                    return running.take().expect("it has just had a turn").event_loop;
                }
                turn.wakes_at
            };
            // A client that found the lock taken relies on this check. The fence pairs with the one in `run_here`: without
            // them, both threads could miss each other's write, and the event would wait for the next timer.
            fence(Ordering::SeqCst);
            if self.has_events.load(Ordering::Relaxed) {
                continue;
            }
            match next {
                Next::At(time) => {
                    thread::park_timeout(time.saturating_duration_since(Instant::now()))
                }
                Next::Idle | Next::Over => thread::park(),
            }
        }
    }

    /// Adds an event of a client to the queue. `None` if the loop is over.
    pub(crate) fn send(&self, event: L::Event) -> Option<Queued<'_, L>> {
        if !self.is_shared {
            return self.events.send(event).then_some(Queued(self));
        }
        self.queue(event).then(|| Queued(self))
    }

    /// Adds an event to the queue, and wakes no thread. Call [`Self::run_here`] after the last one. Returns false if the
    /// loop is over.
    pub(crate) fn queue(&self, event: L::Event) -> bool {
        let is_queued = self.events.queue.send(event).is_ok();
        self.has_events.store(true, Ordering::Release);
        is_queued
    }

    /// Whether a client should let the other clients of its thread add events before it runs a turn.
    pub(crate) fn expects_more_clients(&self) -> bool {
        self.is_shared
            && (self.last_events.load(Ordering::Relaxed) > 1
                || self.sent.fetch_add(1, Ordering::Relaxed).is_multiple_of(CLIENTS_PER_TRIAL))
    }

    /// Runs turns as long as there are events of clients, unless another thread is running one. That thread looks for
    /// events after its turn, so either it sees the one of this thread, or this thread gets the lock.
    pub(crate) fn run_here(&self) {
        self.run_at_most(CLIENT_TURNS_MAX);
    }

    /// Like [`Self::run_here`], but leaves the events to the node thread that come in after this many turns.
    pub(crate) fn run_at_most(&self, turns: usize) {
        for turn_number in 0..=turns {
            fence(Ordering::SeqCst);
            if !self.has_events.load(Ordering::Relaxed) {
                return;
            }
            if turn_number == turns {
                return self.events.thread.unpark();
            }
            let Some(mut running) = self.running.try_lock() else { return };
            let Some(turn) = running.as_mut() else { return };
            let next = self.turn(turn);
            // This turn has set an earlier timer than the one that the node thread sleeps for.
            if next < turn.wakes_at {
                turn.wakes_at = next;
                drop(running);
                self.events.thread.unpark();
            }
        }
    }

    fn turn(&self, running: &mut Running<L>) -> Next {
        // Before the queue is read: events that come later set it again.
        self.has_events.swap(false, Ordering::AcqRel);
        let mut count = 0;
        let events = running.events.try_iter().take(TURN_EVENTS_MAX).inspect(|_| count += 1);
        let next = running.event_loop.turn(events);
        if count == TURN_EVENTS_MAX {
            self.has_events.store(true, Ordering::Relaxed);
        }
        self.last_events.store(count, Ordering::Relaxed);
        next
    }
}

/// An event of a client in the queue.
#[must_use = "call `run_turns`"]
pub(crate) struct Queued<'a, L: Loop>(&'a Turns<L>);

impl<L: Loop> Queued<'_, L> {
    /// Handles the event on this thread, unless another thread is running turns or only the node thread may.
    pub(crate) fn run_turns(self) {
        if self.0.is_shared {
            self.0.run_here();
        }
        // The event is taken care of, so `Drop` need not wake the node thread.
        std::mem::forget(self);
    }
}

/// A client that disconnects before `run_turns` leaves its event to the node thread.
impl<L: Loop> Drop for Queued<'_, L> {
    fn drop(&mut self) {
        self.0.events.thread.unpark();
    }
}
