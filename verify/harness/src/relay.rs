//! A relay in front of a node's cluster port. The relay can slow down, record or delay the traffic.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use crate::node::ANY_PORT;
use crate::port;

/// A slow relay carries this many bytes after each [`STEP_TIME`], which makes 8 KiB a second.
const STEP_BYTES: usize = 2 << 10;
const STEP_TIME: Duration = Duration::from_millis(250);

/// The highest number of recorded packets.
const PACKETS_MAX: usize = 2_000;

/// The recording of a stream ends when it has this many bytes.
const STREAM_BYTES_MAX: usize = 256 << 10;

/// The recorded traffic to one node.
#[derive(Clone, Debug, Default)]
pub struct Recorded {
    /// The UDP packets.
    pub packets: Vec<Vec<u8>>,
    /// The bytes that each caller has sent, from the start of its connection.
    pub streams: Vec<Vec<u8>>,
}

/// Forwards the traffic from [`Self::address`] to a target, until the process ends.
#[derive(Debug)]
pub struct Relay {
    /// The address that leads to the target.
    pub address: SocketAddr,
    target: SocketAddr,
    /// The most bytes that the relay reads from a connection at once.
    read_bytes: usize,
    is_slow: AtomicBool,
    bytes: AtomicUsize,
    /// `None` if the relay does not record.
    recorded: Option<Mutex<Recorded>>,
}

impl Relay {
    /// Starts a relay that carries only TCP, like another address that a NAT gives to a node. This relay can be
    /// [slow](Self::set_slow).
    pub fn tcp_only(target: SocketAddr) -> Arc<Self> {
        let listener = TcpListener::bind(ANY_PORT).unwrap();
        let relay = Arc::new(Self::new(&listener, target, STEP_BYTES));
        relay.accept(listener, |relay, caller| {
            if let Ok(callee) = TcpStream::connect(relay.target) {
                relay.carry(&caller, &callee, None);
                relay.carry(&callee, &caller, None);
            }
        });
        relay
    }

    /// Starts a relay that carries TCP and UDP, and records what the target receives.
    pub fn recording(target: SocketAddr) -> Arc<Self> {
        let (socket, listener) = port::listen_to_tcp_and_udp();
        let recorded = Some(Mutex::default());
        let relay = Arc::new(Self { recorded, ..Self::new(&listener, target, 16 << 10) });
        relay.forward_packets(socket);
        relay.accept(listener, |relay, caller| {
            let Some(callee) = relay.connect_without_nagle(&caller) else { return };
            let mut recorded = relay.recorded.as_ref().unwrap().lock().unwrap();
            let number = recorded.streams.len();
            recorded.streams.push(Vec::new());
            relay.carry(&caller, &callee, Some(number));
            relay.carry(&callee, &caller, None);
        });
        relay
    }

    /// Starts a relay that delays TCP, as a long distance does. UDP passes at once.
    ///
    /// `delay_of` returns the delay of a new connection in each direction, or `None` to close the connection.
    pub fn delaying(
        target: SocketAddr,
        delay_of: impl Fn(&TcpStream) -> Option<Duration> + Send + 'static,
    ) -> Arc<Self> {
        let (socket, listener) = port::listen_to_tcp_and_udp();
        let relay = Arc::new(Self::new(&listener, target, 64 << 10));
        relay.forward_packets(socket);
        relay.accept(listener, move |relay, caller| {
            let Some(delay) = delay_of(&caller) else { return };
            let Some(callee) = relay.connect_without_nagle(&caller) else { return };
            relay.carry_later(&caller, &callee, delay);
            relay.carry_later(&callee, &caller, delay);
        });
        relay
    }

    /// Limits each direction of each connection to 8 KiB a second, or ends that limit. A delaying relay has no limit.
    pub fn set_slow(&self, is_slow: bool) {
        self.is_slow.store(is_slow, Ordering::Relaxed);
    }

    /// The bytes of TCP that the relay has carried in both directions.
    pub fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    /// The traffic that a [recording](Self::recording) relay has seen so far.
    pub fn recorded(&self) -> Recorded {
        self.recorded.as_ref().expect("the relay records").lock().unwrap().clone()
    }

    fn new(listener: &TcpListener, target: SocketAddr, read_bytes: usize) -> Self {
        let address = listener.local_addr().unwrap();
        Self { address, target, read_bytes, is_slow: false.into(), bytes: 0.into(), recorded: None }
    }

    fn accept(
        self: &Arc<Self>,
        listener: TcpListener,
        forward: impl Fn(&Arc<Self>, TcpStream) + Send + 'static,
    ) {
        let relay = Arc::clone(self);
        thread::spawn(move || {
            for caller in listener.incoming().flatten() {
                forward(&relay, caller);
            }
        });
    }

    /// Connects to the target, unless it is down. Both connections then send small writes at once.
    fn connect_without_nagle(&self, caller: &TcpStream) -> Option<TcpStream> {
        let callee = TcpStream::connect(self.target).ok()?;
        caller.set_nodelay(true).unwrap();
        callee.set_nodelay(true).unwrap();
        Some(callee)
    }

    fn forward_packets(self: &Arc<Self>, socket: UdpSocket) {
        let relay = Arc::clone(self);
        thread::spawn(move || {
            let mut buffer = [0; 2_048];
            loop {
                let Ok(length) = socket.recv(&mut buffer) else { continue };
                let packet = &buffer[..length];
                if let Some(recorded) = &relay.recorded {
                    let mut recorded = recorded.lock().unwrap();
                    if recorded.packets.len() < PACKETS_MAX {
                        recorded.packets.push(packet.to_vec());
                    }
                }
                // The target may be down at the moment.
                let _ = socket.send_to(packet, relay.target);
            }
        });
    }

    /// Forwards one direction of a connection in a new thread. `stream` is the number under which the bytes are recorded.
    fn carry(self: &Arc<Self>, from: &TcpStream, to: &TcpStream, stream: Option<usize>) {
        let relay = Arc::clone(self);
        let from = from.try_clone().unwrap();
        let to = to.try_clone().unwrap();
        thread::spawn(move || {
            // An error ends the connection, as a close does. The shutdown also ends the thread of the other direction.
            let _ = relay.copy(&from, &to, stream);
            let _ = to.shutdown(Shutdown::Both);
        });
    }

    /// Reads only after the last write, so that the sender has to wait for a slow relay.
    fn copy(
        &self,
        mut from: &TcpStream,
        mut to: &TcpStream,
        stream: Option<usize>,
    ) -> io::Result<()> {
        let mut buffer = vec![0; self.read_bytes];
        while let length @ 1.. = from.read(&mut buffer)? {
            to.write_all(&buffer[..length])?;
            self.bytes.fetch_add(length, Ordering::Relaxed);
            if let (Some(recorded), Some(number)) = (&self.recorded, stream) {
                let stream = &mut recorded.lock().unwrap().streams[number];
                if stream.len() < STREAM_BYTES_MAX {
                    stream.extend_from_slice(&buffer[..length]);
                }
            }
            if self.is_slow.load(Ordering::Relaxed) {
                thread::sleep(STEP_TIME * length as u32 / STEP_BYTES as u32);
            }
        }
        Ok(())
    }

    /// Forwards one direction of a connection, each byte after `delay`. One thread reads and another writes, so that the
    /// delay does not limit the bandwidth.
    fn carry_later(self: &Arc<Self>, from: &TcpStream, to: &TcpStream, delay: Duration) {
        let relay = Arc::clone(self);
        let mut from = from.try_clone().unwrap();
        let mut to = to.try_clone().unwrap();
        let mut buffer = vec![0; self.read_bytes];
        let (sender, waiting) = mpsc::channel();
        thread::spawn(move || {
            while let Ok(length @ 1..) = from.read(&mut buffer) {
                if sender.send((Instant::now() + delay, buffer[..length].to_vec())).is_err() {
                    break;
                }
            }
        });
        thread::spawn(move || {
            for (due, bytes) in waiting {
                thread::sleep(due.saturating_duration_since(Instant::now()));
                if to.write_all(&bytes).is_err() {
                    return;
                }
                relay.bytes.fetch_add(bytes.len(), Ordering::Relaxed);
            }
            // The other end may have gone.
            let _ = to.shutdown(Shutdown::Write);
        });
    }
}
