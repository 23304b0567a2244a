//! The Redis port: a post is a set, its users are the members, and `SADD` likes it. It is also a sorted set, whose
//! scores are the times of the likes.
//!
//! ```text
//! bytes ──> request ──> session ──> pending writes ──> node ──> one reply per command, in order
//!                           └── reads of the state that the node shares
//! ```
//!
//! In reading order: [`limits`] (every bound), [`request`] and [`reply`] (the protocol, RESP2 and
//! RESP3), [`commands`] (the table of commands) and [`unsupported`] (why the others are missing),
//! [`connected`] (all clients), [`connection`] (reading and writing), [`session`] (the state of a client), then the
//! commands themselves: [`transaction`], [`writes`] with [`timed_likes`], [`short_reads`], [`sets`], [`random_members`], [`combined_sets`], [`sorted_sets`]
//! with [`score`] and [`range`], [`lists`] (long replies) and [`fetched`] (those of other shards), [`scans`] with
//! [`pattern`], [`greeting`], [`client`] and [`info`] with [`subcommands`].
//!
//! All commands have consistency `local` and use the default kind of like. The protocol:
//! <https://redis.io/docs/latest/develop/reference/protocol-spec/>.

use std::io;
use std::pin::pin;

use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::http::Api;
use crate::http::connections::pause_after;
use crate::http::tls;
use crate::metrics::open::OpenGuard;
use crate::redis::connected::Connected;
use crate::redis::limits::{KEEPALIVE_TIME, REJECTED_MAX};
use crate::redis::session::Session;

pub(crate) use commands::{COMMANDS, Command};
pub(crate) use connected::Clients;

mod limits;
mod request;
mod reply;
mod commands;
mod unsupported;
mod connected;
mod connection;
mod session;
mod transaction;
mod writes;
mod timed_likes;
mod short_reads;
mod sets;
mod random_members;
mod combined_sets;
mod sorted_sets;
mod score;
mod range;
mod lists;
mod list_memory;
mod fetched;
mod scans;
mod pattern;
mod greeting;
mod subcommands;
mod client;
mod info;
pub(crate) mod fuzz;

/// Serves Redis clients on `listener` until the sender of `stopped` is dropped, then finishes their
/// current commands within a time limit. Uses TLS if HTTP does.
pub async fn serve(listener: TcpListener, api: Api, stopped: watch::Receiver<()>) {
    let mut connections = JoinSet::new();
    let mut rejected = JoinSet::new();
    let clients = Clients::default();
    let mut number = 0;
    let mut stop = pin!(gone(stopped.clone()));
    loop {
        let stream = tokio::select! {
            () = &mut stop => break,
            Some(_) = connections.join_next() => continue,
            Some(_) = rejected.join_next() => continue,
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => stream,
                Err(error) => {
                    pause_after(&error).await;
                    continue;
                }
            },
        };
        number += 1;
        if connections.len() < api.limits.connections_max {
            let client = prepare(&stream, &clients, number);
            connections.spawn(serve_client(stream, api.clone(), client, stopped.clone()));
            continue;
        }
        api.metrics.redis.rejected.inc();
        if rejected.len() < REJECTED_MAX {
            rejected.spawn(reject(stream, api.clone()));
        }
    }
    drop(listener);
    let all_done = async { while connections.join_next().await.is_some() {} };
    if timeout(api.limits.drain_time, all_done).await.is_err() {
        let left = connections.len();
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
async fn reject(stream: TcpStream, api: Api) {
    let reason = b"-ERR max number of clients reached\r\n";
    let sent = match api.middleware.tls.clone() {
        None => connection::close(stream, reason).await,
        Some(tls) => match tls::handshake(stream, tls.now(), api.limits.handshake_time).await {
            Ok(stream) => Box::pin(connection::close(stream, reason)).await,
            Err(error) => Err(error),
        },
    };
    if let Err(error) = sent {
        tracing::debug!(%error, "a rejected Redis client closed before it read the reason");
    }
}

/// Serves one client until it disconnects, or until the server stops and the current commands are done.
async fn serve_client(
    stream: TcpStream,
    api: Api,
    client: io::Result<Connected>,
    stopped: watch::Receiver<()>,
) {
    let _open = OpenGuard::new(&api.metrics.redis.connections);
    let served = match (client, api.middleware.tls.clone()) {
        (Err(error), _) => Err(error),
        (Ok(client), None) => serve_stream(stream, api, client, stopped).await,
        (Ok(client), Some(tls)) => {
            let handshake = tls::handshake(stream, tls.now(), api.limits.handshake_time);
            match handshake.await {
                // The TLS state is large. Boxing it keeps the futures of plain connections small.
                Ok(stream) => Box::pin(serve_stream(stream, api, client, stopped)).await,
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
    stopped: watch::Receiver<()>,
) -> io::Result<()> {
    let own = client.client();
    let session = Session::new(api, client);
    tokio::select! {
        served = connection::serve(stream, session, gone(stopped)) => served,
        () = own.killed() => Ok(()),
    }
}
