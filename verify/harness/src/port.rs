//! Keeps the ports of a stopped node for its restart. Otherwise the system may give them to a node of another test.

use std::net::SocketAddr;

use socket2::{Domain, Socket, Type};

/// Binds a socket to `address` without listening. Linux then refuses connections, never chooses that port for port 0, and
/// still lets a server listen on it.
///
/// Returns `None` on other systems, and if the address is not one of this network namespace.
pub(crate) fn reserve(address: &str) -> Option<Socket> {
    let address: SocketAddr = address.parse().ok().filter(|_| cfg!(target_os = "linux"))?;
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None).ok()?;
    socket.set_reuse_address(true).ok()?;
    socket.bind(&address.into()).ok()?;
    Some(socket)
}
