//! Valkey as a child process, or Redis, which has the same interface.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};

use likewise_harness::log::Log;
use likewise_harness::process::{Process, free_address};
use likewise_harness::wait::{check, wait_until};

use crate::load::Connection;
use crate::protocol::{Endpoint, Protocol};
use crate::resp;
use crate::service::{Durability, START_TIMEOUT, Service};

/// The arguments that keep the server from rewriting its log, which would slow down a measurement.
pub(crate) const NO_REWRITES: [&str; 2] = ["--auto-aof-rewrite-percentage", "0"];

/// The version of `program`, if it is installed.
pub(crate) fn version(program: &str) -> Option<String> {
    let output = Command::new(program).arg("--version").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    text.split_whitespace().find_map(|word| word.strip_prefix("v=")).map(str::to_owned)
}

/// Valkey or Redis.
pub(crate) struct Valkey {
    process: Process,
    endpoint: Endpoint,
}

impl Valkey {
    /// Starts `program` with its data in `folder`, and waits until it responds.
    pub(crate) fn start(program: &str, folder: &Path, durability: Durability) -> Self {
        Self::start_with(program, folder, durability, &[])
    }

    /// The same with more arguments.
    pub(crate) fn start_with(
        program: &str,
        folder: &Path,
        durability: Durability,
        more: &[&str],
    ) -> Self {
        let folder = folder.join(program);
        std::fs::create_dir_all(&folder).expect("the folder can be created");
        let address = free_address();
        let mut server = Command::new(program);
        server.args(["--bind", "127.0.0.1", "--save", "", "--port", &address.port().to_string()]);
        server.arg("--dir").arg(&folder);
        // By default, a member of more than 64 bytes costs a small sorted set its compact form.
        server.args(["--zset-max-listpack-value", "128"]);
        server.args(match durability {
            Durability::Always => ["--appendonly", "yes", "--appendfsync", "always"].as_slice(),
            Durability::Never => &["--appendonly", "yes", "--appendfsync", "no"],
            Durability::InMemory => &["--appendonly", "no"],
        });
        server.args(more);
        server.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let process =
            Process::start(&mut server, &Log::default()).expect("the server is installed");
        wait_until("the server is ready", START_TIMEOUT, || {
            let response = send_once(address, "PING").map_err(|error| error.to_string())?;
            check(response.starts_with("+PONG"), || response.clone())
        });
        Self { process, endpoint: Endpoint { address, protocol: Protocol::Valkey } }
    }

    /// The same server, for clients that also keep a counter for each post.
    pub(crate) fn with_counters(mut self) -> Self {
        let functions = include_str!("../../valkey.lua");
        Connection::open(self.endpoint)
            .send(|to| resp::command(to, &[&"FUNCTION", &"LOAD", &functions]));
        self.endpoint.protocol = Protocol::ValkeyWithCounters;
        self
    }

    /// The response to a command.
    pub(crate) fn ask(&self, command: &str) -> String {
        send_once(self.endpoint.address, command).expect("the server responds")
    }
}

impl Service for Valkey {
    fn endpoint(&self) -> Endpoint {
        self.endpoint
    }

    fn process(&self) -> &Process {
        &self.process
    }

    /// `used_memory`, which does not include the free memory of the allocator.
    fn memory_bytes(&self) -> f64 {
        let text = self.ask("INFO memory");
        let line = text.lines().find_map(|line| line.strip_prefix("used_memory:"));
        line.and_then(|number| number.trim().parse().ok()).expect("the server reports its memory")
    }
}

/// The response to a command, over a new connection.
fn send_once(address: SocketAddr, command: &str) -> std::io::Result<String> {
    let mut stream = TcpStream::connect(address)?;
    stream.write_all(format!("{command}\r\nQUIT\r\n").as_bytes())?;
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    Ok(text)
}
