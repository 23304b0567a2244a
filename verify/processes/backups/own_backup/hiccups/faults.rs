//! What a store can do to one request.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use serde_json::Value;

use likewise_harness::bucket::{Refusal, Request};

use crate::own_backup::in_bucket::{
    LONG_TICK, SLOW_DOWN, WRITER, field, is_for_piece, is_for_writer,
};

#[derive(Clone, Copy)]
pub(super) struct Fault {
    pub(super) name: &'static str,
    effect: Effect,
}

pub(super) const FAULTS: [Fault; 5] = [
    Fault { name: "busy", effect: Effect::Busy },
    Fault { name: "hang", effect: Effect::Hang },
    Fault { name: "late", effect: Effect::Late(ArrivalAfter::NextWrite) },
    Fault { name: "late-at-takeover", effect: Effect::Late(ArrivalAfter::Takeover) },
    Fault { name: "late-after-takeover", effect: Effect::Late(ArrivalAfter::PieceOfSuccessor) },
];

#[derive(Clone, Copy)]
enum Effect {
    /// A request begins a tick in which all requests get 503.
    Busy,
    /// A request for `writer` is never answered.
    Hang,
    /// A write of `writer` gets 504, and is stored later.
    Late(ArrivalAfter),
}

/// When a late write is stored. That happens just before a read of `writer`, so no other write can hide the late one.
#[derive(Clone, Copy)]
enum ArrivalAfter {
    NextWrite,
    Takeover,
    PieceOfSuccessor,
}

/// A write of `writer` on its way.
struct LateWrite {
    arrival: ArrivalAfter,
    body: Vec<u8>,
    /// The content of `writer` when the write was sent.
    previous: Vec<u8>,
    has_successor_stored: bool,
}

/// One fault at one request.
pub(super) struct Hiccup {
    effect: Effect,
    number: usize,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// When the story has begun to count requests.
    began: Option<Instant>,
    has_ended: bool,
    counted: usize,
    /// When the fault has met its request.
    met: Option<Instant>,
    late: Option<LateWrite>,
    trace: Vec<String>,
}

impl LateWrite {
    /// Stores the write if its time has come before this request, and returns whether it has.
    fn arrives_before(&mut self, request: &Request) -> bool {
        let mut objects = request.objects();
        let present = objects.get_mut(WRITER).expect("each story begins with a backup");
        let process = |writer: &[u8]| -> Value { field(writer, "process") };
        let is_taken_over =
            ![process(&self.body), process(&self.previous)].contains(&process(present));
        self.has_successor_stored |= is_taken_over && is_for_piece(request, "PUT");
        let is_due = match self.arrival {
            // A repetition of the failed write has the same content.
            ArrivalAfter::NextWrite => *present != self.previous && *present != self.body,
            ArrivalAfter::Takeover => is_taken_over,
            ArrivalAfter::PieceOfSuccessor => self.has_successor_stored,
        };
        let arrives = is_due && is_for_writer(request, "GET");
        if arrives {
            present.clone_from(&self.body);
        }
        arrives
    }
}

impl Hiccup {
    pub(super) fn new(fault: Fault, number: usize) -> Self {
        Self { effect: fault.effect, number, state: Mutex::default() }
    }

    /// Counts the requests from now on.
    pub(super) fn begin(&self) {
        self.state().began = Some(Instant::now());
    }

    /// Counts no more requests. A fault that has met its request goes on.
    pub(super) fn end(&self) {
        self.state().has_ended = true;
    }

    pub(super) fn has_met_request(&self) -> bool {
        self.state().met.is_some()
    }

    pub(super) fn has_write_on_its_way(&self) -> bool {
        self.state().late.is_some()
    }

    /// The requests since the beginning, for a failed run.
    pub(super) fn trace(&self) -> String {
        self.state().trace.join("\n")
    }

    /// The rule of the bucket.
    pub(super) fn judge(&self, request: &Request) -> Refusal {
        let mut state = self.state();
        let seconds = state.began?.elapsed().as_secs_f64();
        if state.late.take_if(|late| late.arrives_before(request)).is_some() {
            state.trace.push(format!("{seconds:6.2} the late write arrives"));
        }
        let is_counted = !state.has_ended
            && match self.effect {
                Effect::Busy => true,
                Effect::Hang => request.key == WRITER,
                Effect::Late(_) => is_for_writer(request, "PUT"),
            };
        state.counted += usize::from(is_counted);
        let is_met = is_counted && state.counted == self.number;
        if is_met {
            state.met = Some(Instant::now());
        }
        let is_faulty = match self.effect {
            Effect::Busy => is_met || state.met.is_some_and(|met| met.elapsed() < LONG_TICK),
            Effect::Hang | Effect::Late(_) => is_met,
        };
        let Request { method, key, body, .. } = request;
        let content = String::from_utf8_lossy(if key == WRITER { body } else { &[] });
        let verdict = if is_faulty { "FAULT " } else { "" };
        state.trace.push(format!("{seconds:6.2} {verdict}{method} {key} {content}"));
        if !is_faulty {
            return None;
        }
        match self.effect {
            Effect::Busy => SLOW_DOWN,
            Effect::Hang => {
                drop(state);
                Some(request.hang())
            }
            Effect::Late(arrival) => {
                let (body, previous) = (body.clone(), request.objects()[WRITER].clone());
                state.late =
                    Some(LateWrite { arrival, body, previous, has_successor_stored: false });
                Some((504, "GatewayTimeout"))
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
