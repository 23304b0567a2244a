//! Whether the client of a write is still there, and the write path that both ports share.
//!
//! A click without `seen` means "now". If its client has given up, the user may have clicked again at another node, and
//! the old click would undo the new one. So the node looks at the connection on two occasions: before it runs such a click
//! after a [pause](pauses), and before it redoes one. At all other times a click runs even if its client has gone, because
//! a reader may like a post and leave the page.
//!
//! A client that has closed only its sending side looks the same as one that has gone. It can still read the refusal.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use likewise_node::node::{Node, RequestError};
use likewise_replica::request::client::Client;
use likewise_replica::request::majority::Consistency;
use likewise_replica::request::write::{Outcome, Writes};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

mod pauses;

use pauses::Pauses;

/// Tells whether the client of a request is still there.
#[derive(Clone)]
pub(crate) enum Presence {
    /// The client is there until it closes this socket.
    Socket(Weak<Mutex<TcpStream>>),
    /// The client has cancelled its request.
    Cancelled,
    /// The client counts as present, because it has no socket, or because its write does not depend on the client.
    Assumed,
}

impl Client for Presence {
    fn has_gone(&self) -> bool {
        match self {
            Self::Socket(socket) => socket.upgrade().is_none_or(|it| is_closed(&it.lock())),
            Self::Cancelled => true,
            Self::Assumed => false,
        }
    }
}

/// Whether the other side has closed the connection. Linux reports that even if unread bytes precede the end.
///
/// This asks the system, because tokio may read the request of a new connection before tokio has heard of the end.
#[cfg(target_os = "linux")]
fn is_closed(socket: &TcpStream) -> bool {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    // A reset and an error are reported too, without being asked for.
    let mut watched = [PollFd::new(socket, PollFlags::RDHUP)];
    poll(&mut watched, Some(&Timespec::default())).is_ok_and(|events| events > 0)
}

/// Whether the other side has closed the connection, and the node has read all bytes before the end.
#[cfg(not(target_os = "linux"))]
fn is_closed(socket: &TcpStream) -> bool {
    match socket2::SockRef::from(socket).peek(&mut [std::mem::MaybeUninit::uninit()]) {
        Ok(unread) => unread == 0,
        Err(error) => error.kind() != io::ErrorKind::WouldBlock,
    }
}

/// Gives the writes of clients to a node.
pub(crate) struct Writer {
    node: Node,
    pauses: Pauses,
    waits_for_copies: bool,
}

impl Writer {
    pub(crate) fn new(node: Node) -> Self {
        let waits_for_copies = node.copy_status().wanted > 1;
        Self { node, pauses: Pauses::watch(), waits_for_copies }
    }

    /// Like [`Node::write`], unless the client has given up on a click while the process stood still.
    pub(crate) async fn write(
        &self,
        mut writes: Writes,
        consistency: Consistency,
        client: &Presence,
    ) -> Result<Vec<Outcome>, RequestError> {
        if self.pauses.is_waking() && writes.has_plain_click() && client.has_gone() {
            return Err(RequestError::Abandoned);
        }
        // Only a node that waits for copies redoes clicks. This future owns `waiting`, so the client also counts as gone
        // once the future is dropped, as for a cancelled request of HTTP/2.
        let waiting = self.waits_for_copies.then(|| Arc::new(client.clone()));
        if let Some(waiting) = &waiting {
            writes = writes.awaited_by(Arc::<Presence>::downgrade(waiting));
        }
        self.node.write(writes, consistency).await
    }
}

/// The socket of a client. The task of the connection reads and writes it, and other threads may ask for its [`Presence`].
pub(crate) struct SharedSocket(Arc<Mutex<TcpStream>>);

impl SharedSocket {
    pub(crate) fn new(socket: TcpStream) -> Self {
        Self(Arc::new(Mutex::new(socket)))
    }

    pub(crate) fn presence(&self) -> Presence {
        Presence::Socket(Arc::downgrade(&self.0))
    }
}

impl AsyncRead for SharedSocket {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_read(context, buffer)
    }
}

impl AsyncWrite for SharedSocket {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut *self.0.lock()).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut *self.0.lock()).poll_write_vectored(context, buffers)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    /// A socket has no buffer to flush, so this needs no lock.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_shutdown(context)
    }
}
