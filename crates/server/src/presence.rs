//! Whether the client of a write is still there.
//!
//! A click without `seen` means "now". If its client has given up, the user may have clicked again at another node, and
//! the old click would undo the new one. So the node looks at the connection on two occasions: before it runs such a click
//! after a [pause](pauses), and before it redoes one. At all other times a click runs even if its client has gone, because
//! a reader may like a post and leave the page. A node that knows of no other node runs every click.
//!
//! A client that has closed only its sending side looks the same as one that has gone. It can still read the refusal.

use std::sync::Weak;

use likewise_replica::request::client::Client;
use parking_lot::Mutex;
use tokio::net::TcpStream;

pub(crate) mod pauses;
mod socket;

pub(crate) use socket::SharedSocket;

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
        Err(error) => error.kind() != std::io::ErrorKind::WouldBlock,
    }
}
