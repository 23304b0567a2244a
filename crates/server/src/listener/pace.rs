//! Takes new connections only as fast as the node can serve them.
//!
//! To refuse a request costs almost as much as to serve it, and a new connection costs more than both. So an overloaded
//! node serves the connections that it has, and leaves the others in the queue of the system, where waiting is free.
//!
//! The clients at the head of a long queue have given up already. So a queue that does not run empty is cut to what the
//! node takes in a quarter of a second. The system then drops the first packet of further clients, which send it again later.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use futures_util::FutureExt;
use socket2::SockRef;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, sleep};

use crate::limits::CONNECTIONS_WAITING_MAX;
use crate::overload::{Overload, worker_delay};

/// Connections between two measurements of the workers' delay.
const BATCH: u32 = 16;

/// How long a task may wait for a worker. Beyond it, the node pauses as long, and then takes a single connection.
const DELAY_MAX: Duration = Duration::from_millis(50);

/// The longest pause. A process that was stopped measures any delay.
const PAUSE_MAX: Duration = Duration::from_millis(500);

/// The queue is cut if it has not been empty for this long.
const STANDING_TIME: Duration = Duration::from_millis(250);

/// A cut queue holds the connections that the node takes in this time, but at least [`QUEUE_MIN`].
const QUEUE_TIME: Duration = Duration::from_millis(250);
const QUEUE_MIN: u32 = 4;

/// A listener that slows down when the workers fall behind.
pub(super) struct Paced<'a> {
    listener: TcpListener,
    overload: &'a Overload,
    /// Connections until the next measurement.
    left: u32,
    /// `None` while the queue is empty.
    standing: Option<Standing>,
    queue_max: u32,
}

/// The time in which the queue has been neither empty nor cut.
struct Standing {
    since: Instant,
    accepted: u32,
}

impl Standing {
    fn new() -> Self {
        Self { since: Instant::now(), accepted: 0 }
    }
}

impl<'a> Paced<'a> {
    pub(super) const fn new(listener: TcpListener, overload: &'a Overload) -> Self {
        Self { listener, overload, left: BATCH, standing: None, queue_max: CONNECTIONS_WAITING_MAX }
    }

    /// Waits until the node has time for another connection.
    pub(super) async fn ready(&mut self) {
        if self.left > 0 {
            return;
        }
        let delay = worker_delay().await;
        self.left = BATCH;
        if delay > DELAY_MAX {
            self.left = 1;
            sleep(delay.min(PAUSE_MAX)).await;
        }
        self.cut_standing_queue();
    }

    /// The next connection. Cancelling this loses none.
    pub(super) async fn accept(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        // Without `unconstrained`, a task that has used up its share of the thread would take the queue for empty.
        let accepted = match unconstrained(self.listener.accept()).now_or_never() {
            Some(accepted) => accepted,
            None => {
                self.standing = None;
                self.resize_queue(2 * self.queue_max);
                self.listener.accept().await
            }
        };
        match accepted {
            Ok(_) => self.standing.get_or_insert_with(Standing::new).accepted += 1,
            // Clients that wait because of an error, such as a lack of files, show no lack of CPU time.
            Err(_) => self.standing = None,
        }
        self.left = self.left.saturating_sub(1);
        accepted
    }

    fn cut_standing_queue(&mut self) {
        let is_due = |standing: &mut Standing| standing.since.elapsed() > STANDING_TIME;
        let Some(Standing { since, accepted }) = self.standing.take_if(is_due) else { return };
        let length = f64::from(accepted) * QUEUE_TIME.div_duration_f64(since.elapsed());
        self.resize_queue(length as u32);
        self.standing = Some(Standing::new());
        self.overload.note_queue();
    }

    fn resize_queue(&mut self, length: u32) {
        let length = length.clamp(QUEUE_MIN, CONNECTIONS_WAITING_MAX);
        if std::mem::replace(&mut self.queue_max, length) != length {
            // A system that can't change the length keeps the old one.
            let _ = SockRef::from(&self.listener).listen(length as i32);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::task::yield_now;

    use super::*;
    use crate::listener::listen;

    #[tokio::test]
    async fn a_node_that_is_behind_takes_single_connections_from_a_short_queue() {
        let listener = listen(([127, 0, 0, 1], 0).into()).unwrap();
        let (address, overload) = (listener.local_addr().unwrap(), Overload::default());
        let mut paced = Paced::new(listener, &overload);
        let connect = || std::net::TcpStream::connect(address).unwrap();
        let _clients = Vec::from_iter((0..BATCH + 6).map(|_| connect()));
        let busy = tokio::spawn(async {
            loop {
                std::thread::sleep(2 * DELAY_MAX);
                yield_now().await;
            }
        });
        for accepted in 1..=BATCH + 6 {
            paced.ready().await;
            paced.accept().await.unwrap();
            assert_eq!(paced.left, BATCH.saturating_sub(accepted));
        }
        assert_eq!(paced.queue_max, QUEUE_MIN);

        busy.abort();
        while paced.queue_max < CONNECTIONS_WAITING_MAX {
            let before = paced.queue_max;
            assert!(paced.accept().now_or_never().is_none(), "the queue is empty");
            assert_eq!(paced.queue_max, 2 * before);
        }
    }
}
