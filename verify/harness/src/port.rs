//! Finds free ports, and keeps them while no server listens on them. Otherwise the system may give them to another socket.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};

use socket2::{Domain, Socket, Type};

/// Binds a socket to `address` without listening. Linux then refuses connections, never chooses that port for port 0, and
/// still lets a server listen on it.
///
/// Returns `None` on other systems, and if the address is not one of this network namespace.
pub(crate) fn reserve(address: &str) -> Option<Socket> {
    let address: SocketAddr = address.parse().ok().filter(|_| cfg!(target_os = "linux"))?;
    bind_tcp(address).ok()
}

fn bind_tcp(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

/// Binds a port on loopback that is free for both protocols. The TCP socket does not listen yet.
pub(crate) fn bind_tcp_and_udp() -> (UdpSocket, Socket) {
    for _ in 0..100 {
        let tcp = bind_tcp((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        if let Ok(udp) = UdpSocket::bind(tcp.local_addr().unwrap().as_socket().unwrap()) {
            return (udp, tcp);
        }
    }
    panic!("no port is free for both UDP and TCP");
}

/// Listens on a port on loopback that is free for both protocols.
pub(crate) fn listen_to_tcp_and_udp() -> (UdpSocket, TcpListener) {
    let (udp, tcp) = bind_tcp_and_udp();
    tcp.listen(1024).unwrap();
    (udp, tcp.into())
}
