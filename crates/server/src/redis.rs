//! The Redis port: a post is a set, its users are the members, and `SADD` likes it. It is also a sorted set, whose
//! scores are the times of the likes.
//!
//! ```text
//! bytes ──> request ──> session ──> pending writes ──> node ──> one reply per command, in order
//!                           └── reads of the state that the node shares
//! ```
//!
//! Start with the table in [`commands`].
//!
//! All commands have consistency `local` and use the default kind of like. The protocol:
//! <https://redis.io/docs/latest/develop/reference/protocol-spec/>.

use std::io;

use futures_util::future::BoxFuture;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::api::Api;
use crate::listener::{accept, close};
use crate::metrics::open::OpenGuard;
use crate::presence::{Presence, SharedSocket};
use crate::readers::has_room_for_redis_client;
use crate::redis::connected::Connected;
use crate::redis::limits::KEEPALIVE_TIME;
use crate::redis::session::Session;
use crate::seldom::Seldom;
use crate::tls;

pub(crate) use commands::COMMANDS;
pub(crate) use connected::Clients;

mod commands;
mod arguments;
mod lists;
mod session;
mod connection;
mod connected;
mod protocol;
mod limits;
pub(crate) mod fuzz;

/// Serves Redis clients on `listener` until the sender of `stopped` is dropped, then finishes their
/// current commands within a time limit. Uses TLS if HTTP does.
///
/// The future is boxed so that the code of the port is compiled once, and not in each crate that awaits it.
pub fn serve(
    listener: TcpListener,
    api: Api,
    stopped: watch::Receiver<()>,
) -> BoxFuture<'static, ()> {
    Box::pin(accept_clients(listener, api, stopped))
}

async fn accept_clients(listener: TcpListener, api: Api, stopped: watch::Receiver<()>) {
    let clients = Clients::default();
    let mut number = 0;
    let admit = |stream, _| {
        number += 1;
        let client = prepare(&stream, &clients, number);
        serve_client(stream, api.clone(), client, stopped.clone())
    };
    let turn_away = |stream| {
        api.metrics.redis.rejected.inc();
        reject(stream, api.clone())
    };
    let has_room = |open| has_room_for_redis_client(&api, open);
    // As with Redis, an idle client may stay for ever.
    let make_room = |_| false;
    let left =
        accept(listener, &api, admit, turn_away, has_room, make_room, gone(stopped.clone())).await;
    if left > 0 {
        tracing::warn!(
            left,
            "disconnected Redis clients that did not finish before the shutdown timeout"
        );
    }
}

/// Waits until the sender is dropped. It never sends a value.
async fn gone(mut stopped: watch::Receiver<()>) {
    while stopped.changed().await.is_ok() {}
}

/// Sets the options of a new connection, and lists its client.
fn prepare(stream: &TcpStream, clients: &Clients, number: u64) -> io::Result<Connected> {
    // Replies are written at once, so Nagle's algorithm would only delay them.
    stream.set_nodelay(true)?;
    // Idle clients may stay for ever, but a client whose machine is gone must not.
    let keepalive = TcpKeepalive::new().with_time(KEEPALIVE_TIME).with_interval(KEEPALIVE_TIME / 3);
    SockRef::from(stream).set_tcp_keepalive(&keepalive.with_retries(3))?;
    Ok(clients.connect(number, stream.peer_addr()?, stream.local_addr()?))
}

/// Sends the reason to a client over the limit, after the TLS handshake if there is one.
async fn reject(stream: TcpStream, api: Api) -> io::Result<()> {
    let reason = b"-ERR max number of clients reached\r\n";
    let Some(tls) = &api.tls else { return close(stream, reason).await };
    let stream =
        tls::handshake(stream, tls.now().config.clone(), api.limits.handshake_time).await?;
    Box::pin(close(stream, reason)).await
}

/// Serves one client until it disconnects, or until the server stops and the current commands are done.
async fn serve_client(
    stream: TcpStream,
    api: Api,
    client: io::Result<Connected>,
    stopped: watch::Receiver<()>,
) {
    let _open = OpenGuard::new(&api.metrics.redis.connections);
    let stream = SharedSocket::new(stream);
    let presence = stream.presence();
    let served = match (client, api.tls.clone()) {
        (Err(error), _) => Err(error),
        (Ok(client), None) => serve_stream(stream, api, client, presence, stopped).await,
        (Ok(client), Some(tls)) => {
            let handshake =
                tls::handshake(stream, tls.now().config.clone(), api.limits.handshake_time);
            match handshake.await {
                // The TLS state is large. Boxing it keeps the futures of plain connections small.
                Ok(stream) => Box::pin(serve_stream(stream, api, client, presence, stopped)).await,
                Err(error) => {
                    api.metrics.tls_handshakes_failed.inc();
                    Err(error)
                }
            }
        }
    };
    if let Err(error) = served {
        tracing::debug!(%error, "the connection of a Redis client closed early");
    }
}

/// Serves the protocol on any byte stream.
pub(crate) async fn serve_stream(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    api: Api,
    client: Connected,
    presence: Presence,
    stopped: watch::Receiver<()>,
) -> io::Result<()> {
    let own = client.client();
    let session = Session::new(api, client, presence);
    tokio::select! {
        biased;
        () = Seldom::new(own.killed()) => Ok(()),
        served = connection::serve(stream, session, Seldom::new(gone(stopped))) => served,
    }
}
