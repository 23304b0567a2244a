//! A server as a child process, with its CPU time and memory.

use std::io;
use std::net::SocketAddr;
use std::process::{Child, ChildStdin, Command, ExitStatus};

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

use crate::log::Log;
use crate::port;
use crate::wait::{TIMEOUT, wait_until};

/// The number of ticks per second in which Linux reports CPU time.
const TICKS: f64 = 100.0;

/// A child process. Dropping it kills it.
#[derive(Debug)]
pub struct Process(Child);

impl Process {
    /// Starts `command`. Its piped outputs are written to `log`.
    ///
    /// # Errors
    /// If the system can't start it.
    pub fn start(command: &mut Command, log: &Log) -> io::Result<Self> {
        let mut child = command.spawn()?;
        if let Some(output) = child.stdout.take() {
            log.follow(output);
        }
        if let Some(output) = child.stderr.take() {
            log.follow(output);
        }
        Ok(Self(child))
    }

    /// The process id.
    pub fn id(&self) -> u32 {
        self.0.id()
    }

    /// The process id, for system calls.
    pub fn pid(&self) -> Pid {
        Pid::from_child(&self.0)
    }

    /// The standard input, if it is piped.
    pub fn stdin(&mut self) -> Option<&mut ChildStdin> {
        self.0.stdin.as_mut()
    }

    /// Sends a signal.
    pub fn signal(&self, signal: Signal) {
        kill_process(self.pid(), signal).unwrap();
    }

    /// Sends SIGSTOP, and waits until all threads have stopped. On a busy machine, they can run for a while after the signal.
    pub fn pause(&self) {
        self.signal(Signal::STOP);
        let options = WaitIdOptions::STOPPED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        wait_until("the process stops", TIMEOUT, || {
            let status = waitid(WaitId::Pid(self.pid()), options).unwrap();
            status.ok_or_else(|| format!("process {} is running", self.id()))
        });
    }

    /// The exit status, if the process has ended.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.0.try_wait().unwrap()
    }

    /// Waits for the end of the process, and returns its exit status.
    pub fn wait(&mut self) -> ExitStatus {
        let id = self.id();
        wait_until("the process ends", TIMEOUT, || {
            self.exit_status().ok_or_else(|| format!("process {id} is running"))
        })
    }

    /// Sends SIGTERM, and waits for the end of the process.
    pub fn stop(&mut self) -> ExitStatus {
        self.signal(Signal::TERM);
        self.wait()
    }

    /// The ids of the running child processes.
    pub fn children(&self) -> Vec<u32> {
        Stat::of_children(self.id()).map(|(id, _)| id).collect()
    }

    /// The CPU time in seconds of the process and its child processes.
    pub fn cpu_seconds(&self) -> f64 {
        let (own, of_children) = cpu_seconds_of(self.id());
        own + of_children
    }

    /// The resident memory in bytes.
    pub fn resident_bytes(&self) -> u64 {
        self.bytes_in_status("VmRSS:")
    }

    /// The resident bytes without the pages of files. How much of its program a process has mapped depends on the page cache.
    pub fn anonymous_bytes(&self) -> u64 {
        self.bytes_in_status("RssAnon:")
    }

    fn bytes_in_status(&self, field: &str) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.id())).unwrap();
        let line = status.lines().find_map(|line| line.strip_prefix(field)).unwrap();
        let kilobytes: u64 = line.trim().trim_end_matches(" kB").parse().unwrap();
        kilobytes << 10
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both fail if the process has already ended.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The fields of `/proc/PID/stat` in use.
struct Stat {
    parent: u32,
    seconds: f64,
    /// The CPU time of children that have ended and were waited for.
    ended_children_seconds: f64,
}

impl Stat {
    /// Reads the fields, or returns `None` if there is no such process.
    fn of(process: &str) -> Option<Self> {
        let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
        // The name of the program is in parentheses, and may contain any character.
        let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        let seconds = |at: usize| fields.get(at)?.parse::<f64>().ok().map(|ticks| ticks / TICKS);
        Some(Self {
            parent: fields.get(1)?.parse().ok()?,
            seconds: seconds(11)? + seconds(12)?,
            ended_children_seconds: seconds(13)? + seconds(14)?,
        })
    }

    /// The ids and the fields of the child processes. A child that ends during the listing is left out.
    fn of_children(parent: u32) -> impl Iterator<Item = (u32, Self)> {
        let processes = std::fs::read_dir("/proc").expect("this is Linux");
        let names = processes.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        let stats = names.filter_map(|name| Some((name.parse().ok()?, Self::of(&name)?)));
        stats.filter(move |(_, stat): &(u32, Self)| stat.parent == parent)
    }
}

/// The CPU time in seconds of a process, and that of its children, whether they run or have ended.
fn cpu_seconds_of(process: u32) -> (f64, f64) {
    let own = || Stat::of(&process.to_string()).expect("the process runs, on Linux");
    loop {
        let before = own();
        let children = Stat::of_children(process);
        let running: f64 =
            children.map(|(_, child)| child.seconds + child.ended_children_seconds).sum();
        let now = own();
        // If a child ended in the meantime, its time may be missing or counted twice.
        if now.ended_children_seconds == before.ended_children_seconds {
            return (now.seconds, now.ended_children_seconds + running);
        }
    }
}

/// The CPU time in seconds of all processes that this process has started.
#[must_use]
pub fn children_cpu_seconds() -> f64 {
    cpu_seconds_of(std::process::id()).1
}

/// The CPU time in seconds of this process.
pub fn own_cpu_seconds() -> f64 {
    Stat::of("self").expect("this is Linux").seconds
}

/// A loopback address for a server that can't choose its port.
///
/// The port is free for TCP and for UDP, because a node's cluster address needs both. On Linux, the TCP port stays reserved
/// until this process ends, so that the system can't give it to another socket before the server listens.
pub fn free_address() -> SocketAddr {
    // The socket must never listen. A child that another thread starts keeps a copy of the socket for a moment. That copy
    // would take the connection of a client that waits for the server, and then reset the connection.
    let (udp, tcp) = port::bind_tcp_and_udp();
    let address = udp.local_addr().expect("a bound socket has an address");
    drop(tcp);
    std::mem::forget(port::reserve(&address.to_string()));
    address
}

#[cfg(test)]
mod tests {
    use std::net::TcpStream;
    use std::thread;

    use super::*;

    #[test]
    fn a_free_address_takes_no_connection_while_other_threads_start_children() {
        let start_children = || {
            for _ in 0..300 {
                Command::new("true").status().unwrap();
            }
        };
        thread::scope(|scope| {
            scope.spawn(start_children);
            scope.spawn(start_children);
            // Each address keeps a file open, and a process may have as few as 1,024.
            for _ in 0..800 {
                let address = free_address();
                assert!(TcpStream::connect(address).is_err(), "{address} took a connection");
            }
        });
    }
}
