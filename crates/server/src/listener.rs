//! Accepts the connections of a port at the [pace] of the workers, and turns away those beyond the limit.

use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::api::Api;
use crate::limits::{CLEAN_UP_INTERVAL, CONNECTIONS_WAITING_MAX};
use crate::listener::pace::Paced;

mod pace;

/// The pause after the system fails to accept a connection, for example because no file descriptor is left.
pub(crate) const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Connections beyond the limit that are told the reason at the same time. Any more are closed without one.
const REJECTED_MAX: usize = 64;

/// Connections that may still be closing after they have given way to new ones. They don't count towards the limit.
const GIVING_WAY_MAX: usize = 32;

/// How long a connection must have been idle to give way. One that has been idle for less is about to get a request.
const IDLE_TIME_MIN: Duration = Duration::from_millis(100);

/// How long a disconnected client may take to read the reason.
const CLOSE_TIME: Duration = Duration::from_secs(1);

/// Like [`TcpListener::bind`], with a longer queue for connections that arrive at once.
///
/// # Errors
/// If the address can't be bound.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // Otherwise a restarted node could not bind while old connections are in TIME_WAIT.
    #[cfg(unix)]
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(CONNECTIONS_WAITING_MAX)
}

/// Starts a task for each connection until `shutdown` completes: `serve` within the limit, and `reject` beyond it.
/// `has_room` says whether the port takes one more beside the given number of open connections.
/// `make_room` closes a connection that has been idle for at least the given time, and returns whether there was one.
///
/// Returns how many connections did not finish within the time for the shutdown.
pub(crate) async fn accept<S, R>(
    listener: TcpListener,
    api: &Api,
    mut serve: impl FnMut(TcpStream, SocketAddr) -> S,
    mut reject: impl FnMut(TcpStream) -> R,
    has_room: impl Fn(usize) -> bool,
    make_room: impl Fn(Duration) -> bool,
    shutdown: impl Future<Output = ()>,
) -> usize
where
    S: Future<Output = ()> + Send + 'static,
    R: Future<Output = io::Result<()>> + Send + 'static,
{
    let limits = &api.limits;
    let mut listener = Paced::new(listener, &api.overload);
    let mut connections = JoinSet::new();
    let mut rejected = JoinSet::new();
    let mut shutdown = pin!(shutdown);
    loop {
        let next = async {
            listener.ready().await;
            timeout(CLEAN_UP_INTERVAL, listener.accept()).await
        };
        let accepted = tokio::select! {
            biased;
            () = &mut shutdown => break,
            accepted = next => accepted,
        };
        // To wait for the tasks would wake this thread once more for each connection.
        while connections.try_join_next().is_some() {}
        while rejected.try_join_next().is_some() {}
        let (stream, peer) = match accepted {
            Ok(Ok(accepted)) => accepted,
            Ok(Err(error)) => {
                pause_after(&error, &make_room).await;
                continue;
            }
            Err(_) => continue,
        };
        let open = connections.len();
        if has_room(open)
            || open < limits.connections_max + GIVING_WAY_MAX && make_room(IDLE_TIME_MIN)
        {
            connections.spawn(serve(stream, peer));
        } else {
            let rejection = reject(stream);
            if rejected.len() < REJECTED_MAX {
                rejected.spawn(rejection);
            }
        }
    }
    drop(listener);
    let all_done = async { while connections.join_next().await.is_some() {} };
    let _ = timeout(limits.drain_time, all_done).await;
    connections.len()
}

/// Connections that broke before they were accepted need no pause. Other errors may persist, and
/// retrying at once would only burn CPU time.
async fn pause_after(error: &io::Error, make_room: impl Fn(Duration) -> bool) {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    if matches!(error.kind(), ConnectionAborted | ConnectionRefused | ConnectionReset) {
        return;
    }
    tracing::error!(%error, "can't accept connections; retrying");
    // The usual cause is a limit of open files below the limit of connections that the operator has set.
    make_room(IDLE_TIME_MIN);
    tokio::time::sleep(ACCEPT_PAUSE).await;
}

/// Sends a last reply, and closes a connection from this side. If unread bytes were left, the operating system would
/// discard the reply.
pub(crate) async fn close(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    last: &[u8],
) -> io::Result<()> {
    let closed = async {
        stream.write_all(last).await?;
        stream.shutdown().await?;
        let mut unread = [0; 1_024];
        while stream.read(&mut unread).await? > 0 {}
        Ok(())
    };
    // A client that does not close in time is disconnected.
    timeout(CLOSE_TIME, closed).await.unwrap_or(Ok(()))
}
