//! Delays the links between nodes, as a long distance does.

use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::sync::mpsc;
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

use likewise_harness::process::free_address;

/// Returns an address that leads to a cluster port, and delays its links. Gossip passes at once.
///
/// `delay_of` returns the delay of a new connection in each direction, or `None` to close the connection.
pub(crate) fn start(
    back: SocketAddr,
    delay_of: impl Fn(&TcpStream) -> Option<Duration> + Send + 'static,
) -> SocketAddr {
    let front = free_address();
    let listener = TcpListener::bind(front).expect("the port was just free");
    let gossip = UdpSocket::bind(front).expect("the port was just free");
    spawn(move || {
        let mut packet = [0; 2_048];
        while let Ok(bytes) = gossip.recv(&mut packet) {
            // Packets may get lost.
            let _ = gossip.send_to(&packet[..bytes], back);
        }
    });
    spawn(move || {
        for near in listener.incoming().flatten() {
            let Some(time) = delay_of(&near) else { continue };
            let Ok(far) = TcpStream::connect(back) else { continue };
            delay(&near, &far, time);
            delay(&far, &near, time);
        }
    });
    front
}

/// Passes the bytes of one direction on, each after `time`.
fn delay(source: &TcpStream, sink: &TcpStream, time: Duration) {
    let [mut source, mut sink] =
        [source, sink].map(|end| end.try_clone().expect("the system has descriptors left"));
    sink.set_nodelay(true).expect("a socket has this option");
    let (sender, waiting) = mpsc::channel();
    spawn(move || {
        let mut buffer = vec![0; 64 << 10];
        while let Ok(bytes @ 1..) = source.read(&mut buffer)
            && sender.send((Instant::now() + time, buffer[..bytes].to_vec())).is_ok()
        {}
    });
    spawn(move || {
        for (due, bytes) in waiting {
            sleep(due.saturating_duration_since(Instant::now()));
            if sink.write_all(&bytes).is_err() {
                return;
            }
        }
        // The other end may have gone.
        let _ = sink.shutdown(Shutdown::Write);
    });
}
