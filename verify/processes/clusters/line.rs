//! Another address of a node, as a NAT gives it one. The line carries only TCP, and can be slow.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use likewise_harness::node::ANY_PORT;

/// A slow line carries this many bytes after each [`STEP_TIME`], which makes 8 KiB a second.
const STEP_BYTES: usize = 2 << 10;
const STEP_TIME: Duration = Duration::from_millis(250);

/// Forwards the connections to [`Self::address`] until the tests end.
pub(crate) struct Line {
    pub(crate) address: String,
    is_slow: AtomicBool,
    bytes: AtomicUsize,
}

impl Line {
    pub(crate) fn to(target: &str) -> Arc<Self> {
        let listener = TcpListener::bind(ANY_PORT).unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let line = Arc::new(Self { address, is_slow: false.into(), bytes: 0.into() });
        let (shared, target) = (line.clone(), target.to_owned());
        thread::spawn(move || {
            for caller in listener.incoming().flatten() {
                let Ok(callee) = TcpStream::connect(&target) else { continue };
                let back = (callee.try_clone().unwrap(), caller.try_clone().unwrap());
                for (from, to) in [(caller, callee), back] {
                    let line = shared.clone();
                    thread::spawn(move || {
                        let _ = line.carry(&from, &to);
                        to.shutdown(Shutdown::Both)
                    });
                }
            }
        });
        line
    }

    pub(crate) fn set_slow(&self, is_slow: bool) {
        self.is_slow.store(is_slow, Ordering::Relaxed);
    }

    /// The bytes that the line has carried in both directions.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    fn carry(&self, mut from: &TcpStream, mut to: &TcpStream) -> io::Result<()> {
        let mut bytes = [0; STEP_BYTES];
        while let length @ 1.. = from.read(&mut bytes)? {
            to.write_all(&bytes[..length])?;
            self.bytes.fetch_add(length, Ordering::Relaxed);
            if self.is_slow.load(Ordering::Relaxed) {
                thread::sleep(STEP_TIME * length as u32 / STEP_BYTES as u32);
            }
        }
        Ok(())
    }
}
