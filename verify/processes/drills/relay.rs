//! A relay between two nodes, which forwards and records all traffic.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

/// The highest number of recorded packets and streams.
const KEPT_MAX: usize = 2_000;

/// The highest number of recorded bytes of a stream.
const STREAM_BYTES_MAX: usize = 256 << 10;

/// How often the threads check whether the relay was dropped.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The recorded traffic to one node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recorded {
    pub(crate) packets: Vec<Vec<u8>>,
    /// The bytes that each initiator has sent, from the start of its connection.
    pub(crate) streams: Vec<Vec<u8>>,
}

/// Forwards and records the traffic to [`Self::address`] until it is dropped.
pub(crate) struct Relay {
    pub(crate) address: SocketAddr,
    recorded: Arc<Mutex<Recorded>>,
    stopped: Arc<AtomicBool>,
}

/// A port on loopback that is free for UDP and TCP.
pub(crate) fn free_port() -> (UdpSocket, TcpListener) {
    for _ in 0..100 {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        if let Ok(socket) = UdpSocket::bind(listener.local_addr().unwrap()) {
            return (socket, listener);
        }
    }
    panic!("no port is free for both UDP and TCP");
}

impl Relay {
    /// Starts a relay to `target`.
    pub(crate) fn start(target: SocketAddr) -> Self {
        let (socket, listener) = free_port();
        let address = socket.local_addr().unwrap();
        let relay = Self { address, recorded: Arc::default(), stopped: Arc::default() };
        socket.set_read_timeout(Some(POLL_INTERVAL)).unwrap();
        listener.set_nonblocking(true).unwrap();
        let (recorded, stopped) = (relay.recorded.clone(), relay.stopped.clone());
        thread::spawn(move || {
            let mut packet = [0; 2_000];
            while !stopped.load(Ordering::Relaxed) {
                let Ok((length, _)) = socket.recv_from(&mut packet) else { continue };
                let mut recorded = recorded.lock().unwrap();
                if recorded.packets.len() < KEPT_MAX {
                    recorded.packets.push(packet[..length].to_vec());
                }
                drop(recorded);
                // The target may be down at the moment.
                let _ = socket.send_to(&packet[..length], target);
            }
        });
        let (recorded, stopped) = (relay.recorded.clone(), relay.stopped.clone());
        thread::spawn(move || {
            while !stopped.load(Ordering::Relaxed) {
                match listener.accept() {
                    Ok((caller, _)) => forward(caller, target, &recorded),
                    Err(_) => thread::sleep(POLL_INTERVAL),
                }
            }
        });
        relay
    }

    /// The traffic recorded so far.
    pub(crate) fn recorded(&self) -> Recorded {
        self.recorded.lock().unwrap().clone()
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.stopped.store(true, Ordering::Relaxed);
    }
}

/// Forwards a connection in both directions until either side closes it.
fn forward(caller: TcpStream, target: SocketAddr, recorded: &Arc<Mutex<Recorded>>) {
    let Ok(callee) = TcpStream::connect(target) else { return };
    caller.set_nonblocking(false).unwrap();
    for stream in [&caller, &callee] {
        stream.set_nodelay(true).unwrap();
    }
    let number = {
        let mut recorded = recorded.lock().unwrap();
        recorded.streams.push(Vec::new());
        recorded.streams.len() - 1
    };
    let recorded = Arc::clone(recorded);
    let (from, to) = (caller.try_clone().unwrap(), callee.try_clone().unwrap());
    thread::spawn(move || {
        copy(from, to, |bytes| {
            let mut recorded = recorded.lock().unwrap();
            let stream = &mut recorded.streams[number];
            if stream.len() < STREAM_BYTES_MAX {
                stream.extend_from_slice(bytes);
            }
        });
    });
    thread::spawn(move || copy(callee, caller, |_| {}));
}

fn copy(mut from: TcpStream, mut to: TcpStream, mut record: impl FnMut(&[u8])) {
    let mut bytes = [0; 16 << 10];
    while let Ok(length) = from.read(&mut bytes) {
        if length == 0 || to.write_all(&bytes[..length]).is_err() {
            break;
        }
        record(&bytes[..length]);
    }
    let _ = from.shutdown(std::net::Shutdown::Both);
    let _ = to.shutdown(std::net::Shutdown::Both);
}
