//! Finds free ports, and keeps them while no server listens on them. Otherwise the system may give them to another socket.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};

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

/// Binds a port on loopback that is free for both protocols. The TCP socket does not listen yet.
pub(crate) fn bind_tcp_and_udp() -> (UdpSocket, Socket) {
    for _ in 0..100 {
        let tcp = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        tcp.set_reuse_address(true).unwrap();
        tcp.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into()).unwrap();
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
