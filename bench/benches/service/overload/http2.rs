//! Clients of HTTP/2. They never close a connection, but cancel the stream of a request that they give up.

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;
use std::sync::Arc;

use axum::http;
use bytes::Bytes;
use h2::Ping;
use h2::client::{Builder, SendRequest};
use tokio::sync::{Notify, Semaphore};
use tokio::task::spawn_local;
use tokio::time::timeout;

use super::clients::{POOL_WAIT, Request};
use super::connection::Target;

/// The connections to one server.
const CONNECTIONS: usize = 16;

/// The limit of streams that most clients assume until the server's settings arrive.
const FIRST_STREAMS: usize = 100;

/// Connections that take requests in turn. One that the server has ended is opened again in the background.
pub(super) struct Multiplexed {
    places: [Rc<RefCell<Place>>; CONNECTIONS],
    turn: Cell<usize>,
    opened: Rc<Notify>,
}

#[derive(Clone, Default)]
enum Place {
    #[default]
    Closed,
    Opening,
    /// The semaphore has the free streams.
    Open(SendRequest<Bytes>, Arc<Semaphore>),
}

impl Multiplexed {
    pub(super) fn new() -> Self {
        Self { places: Default::default(), turn: Cell::new(0), opened: Rc::default() }
    }

    pub(super) async fn send(&self, target: &Target, request: Request) -> io::Result<bool> {
        let (method, path) = request.method_and_path();
        let request =
            http::Request::builder().method(method).uri(format!("https://localhost{path}"));
        let request = request.body(()).map_err(io::Error::other)?;
        let start = async {
            loop {
                let (place, mut sender, streams) = self.next_open(target).await;
                let stream =
                    streams.clone().acquire_owned().await.expect("the semaphore is never closed");
                match sender.send_request(request.clone(), true) {
                    Ok((response, _)) => return (response, stream),
                    // Other requests may have noticed the end already.
                    Err(_) if matches!(&*place.borrow(), Place::Open(_, it) if Arc::ptr_eq(it, &streams)) =>
                        {}
                    Err(_) => continue,
                }
                place.replace(Place::Closed);
            }
        };
        let (response, _stream) = timeout(POOL_WAIT, start).await?;
        let mut response = response.await.map_err(io::Error::other)?;
        while let Some(data) = response.body_mut().data().await {
            let length = data.map_err(io::Error::other)?.len();
            let _ = response.body_mut().flow_control().release_capacity(length);
        }
        Ok(response.status().is_success())
    }

    /// The next connection that is open. The closed ones before it begin to open.
    async fn next_open(
        &self,
        target: &Target,
    ) -> (&RefCell<Place>, SendRequest<Bytes>, Arc<Semaphore>) {
        loop {
            for _ in 0..CONNECTIONS {
                let place = &self.places[self.turn.replace(self.turn.get() + 1) % CONNECTIONS];
                let state = place.borrow().clone();
                match state {
                    Place::Open(sender, streams) => return (place, sender, streams),
                    Place::Opening => {}
                    Place::Closed => {
                        place.replace(Place::Opening);
                        spawn_local(open(target.clone(), place.clone(), self.opened.clone()));
                    }
                }
            }
            self.opened.notified().await;
        }
    }
}

/// Opens a connection, and drives it until it ends.
async fn open(target: Target, place: Rc<RefCell<Place>>, opened: Rc<Notify>) {
    let handshake = async {
        let stream = target.open("h2").await.ok()?;
        Builder::new().initial_max_send_streams(FIRST_STREAMS).handshake(stream).await.ok()
    };
    let Some((sender, mut connection)) = handshake.await else {
        place.replace(Place::Closed);
        return;
    };
    let streams = Arc::new(Semaphore::new(FIRST_STREAMS));
    place.replace(Place::Open(sender.clone(), streams.clone()));
    opened.notify_waiters();
    let mut pings = connection.ping_pong().expect("this is the first call");
    let obey_settings = async move {
        // The settings of the server arrive before its answer to a ping.
        let _ = pings.ping(Ping::opaque()).await;
        let limit = sender.current_max_send_streams();
        streams.add_permits(limit.saturating_sub(FIRST_STREAMS));
        let excess = streams.acquire_many(FIRST_STREAMS.saturating_sub(limit) as u32).await;
        excess.expect("the semaphore is never closed").forget();
    };
    // The next request notices the end of the connection.
    let _ = tokio::join!(connection, obey_settings);
}
