//! What an HTTP/2 connection is used for, which decides when it is pinged and when it is closed.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use crate::http::transport::idle::MayIdle;

/// Bytes of a PING frame, the longest one that an idle connection sends: in answer to that of the client.
const PING_BYTES: usize = 17;

/// The requests of one connection.
pub(super) struct Activity {
    state: Mutex<State>,
    /// Notified when the connection is to take no further requests.
    retired: Notify,
    /// With this many event streams, the connection is retired.
    event_streams_max: usize,
}

struct State {
    /// Requests whose response is not complete.
    open: usize,
    /// How many of them are event streams.
    event_streams: usize,
    /// Without open requests: when the last part of a response was sent.
    since: Instant,
    /// When the client last sent something.
    received: Instant,
    /// Whether there was a request.
    is_used: bool,
    is_giving_way: bool,
}

impl Activity {
    /// A new connection.
    pub(super) fn new(event_streams_max: usize) -> Arc<Self> {
        let now = Instant::now();
        let state = State {
            open: 0,
            event_streams: 0,
            since: now,
            received: now,
            is_used: false,
            is_giving_way: false,
        };
        Arc::new(Self { state: Mutex::new(state), retired: Notify::new(), event_streams_max })
    }

    /// Notes a request. It is open until the returned value is dropped.
    pub(super) fn open(self: &Arc<Self>) -> OpenRequest {
        let mut state = self.state.lock();
        state.open += 1;
        // The client of this request needs the usual time to read the response.
        state.is_giving_way = false;
        state.is_used = true;
        OpenRequest { activity: self.clone(), is_event_stream: false }
    }

    /// Notes that the client has sent something.
    pub(super) fn received(&self) {
        self.state.lock().received = Instant::now();
    }

    /// Notes that this many bytes were sent. h2 buffers the end of a response, and a slow client may need long for it.
    pub(super) fn sent(&self, bytes: usize) {
        let mut state = self.state.lock();
        if state.open == 0 && state.is_used && bytes > PING_BYTES {
            state.since = Instant::now();
        }
    }

    /// Waits until the connection has been idle for `used` since this call. If it never had a request, waits until
    /// `unused` after its start.
    pub(super) async fn idle(&self, unused: Duration, used: Duration) {
        let begin = Instant::now();
        loop {
            let now = Instant::now();
            let end = {
                let state = self.state.lock();
                match (state.open, state.is_used) {
                    (0, false) => state.since + unused,
                    (0, true) => state.since.max(begin) + used,
                    _ => now + used,
                }
            };
            if end <= now {
                return;
            }
            // A request in the meantime changes the end, but never to an earlier time than this.
            sleep_until(end.min(now + used)).await;
        }
    }

    /// Waits until a client with open requests has sent nothing for `time`.
    pub(super) async fn silent(&self, time: Duration) {
        loop {
            let now = Instant::now();
            let end = {
                let state = self.state.lock();
                if state.open > 0 { state.received + time } else { now + time }
            };
            if end <= now {
                return;
            }
            sleep_until(end).await;
        }
    }

    /// Waits until the connection is to take no further requests.
    pub(super) async fn retired(&self) {
        self.retired.notified().await;
    }

    pub(super) fn is_giving_way(&self) -> bool {
        self.state.lock().is_giving_way
    }
}

impl MayIdle for Activity {
    fn idle_since(&self) -> Option<Instant> {
        let state = self.state.lock();
        (state.open == 0 && !state.is_giving_way).then_some(state.since)
    }

    fn give_way(&self) {
        self.state.lock().is_giving_way = true;
        self.retired.notify_one();
    }
}

/// A request whose response is not complete.
pub(super) struct OpenRequest {
    activity: Arc<Activity>,
    is_event_stream: bool,
}

impl OpenRequest {
    /// Notes that the response is an event stream.
    pub(super) fn note_event_stream(&mut self) {
        self.is_event_stream = true;
        let mut state = self.activity.state.lock();
        state.event_streams += 1;
        if state.event_streams == self.activity.event_streams_max {
            self.retire_connection();
        }
    }

    /// Tells the client to use a new connection for further requests.
    pub(super) fn retire_connection(&self) {
        self.activity.retired.notify_one();
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        let mut state = self.activity.state.lock();
        state.open -= 1;
        state.event_streams -= usize::from(self.is_event_stream);
        if state.open == 0 {
            state.since = Instant::now();
        }
    }
}
