//! PgBouncer in transaction mode as a child process on loopback, from Debian's package.

use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use socket2::Socket;

use crate::log::Log;
use crate::port;
use crate::postgres::{self, Postgres, USER};
use crate::process::{Process, free_address};
use crate::wait::TIMEOUT;

/// Where Debian installs the program. That folder is only in the `PATH` of root.
const PROGRAM: &str = "/usr/sbin/pgbouncer";

/// A pooler whose clients all share one connection to the database `postgres`. Dropping it kills its process.
#[derive(Debug)]
pub struct PgBouncer {
    address: SocketAddr,
    _process: Process,
    _reserved: Option<Socket>,
}

impl PgBouncer {
    /// Starts the process with its files in `folder`, and waits until it accepts connections.
    pub fn start(folder: &Path, server: &Postgres) -> Self {
        let address = free_address();
        let reserved = port::reserve(&address.to_string());
        let settings = format!(
            "[databases]\npostgres = host=127.0.0.1 port={} user={USER}\n\
             [pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {}\nunix_socket_dir =\n\
             auth_type = any\npool_mode = transaction\ndefault_pool_size = 1\n",
            server.address.port(),
            address.port()
        );
        std::fs::write(folder.join("pgbouncer.ini"), settings).unwrap();
        let mut command = Command::new(PROGRAM);
        command.arg("pgbouncer.ini").current_dir(folder);
        command.stdin(Stdio::null()).stderr(Stdio::piped());
        if let Some((user, group)) = postgres::account() {
            command.uid(user).gid(group);
        }
        let log = Log::default();
        let process = Process::start(&mut command, &log)
            .expect("PgBouncer is installed: run `apt-get install pgbouncer`");
        let is_up = |line: &String| line.contains("process up");
        let up = log.wait_for(0, TIMEOUT, |lines| lines.iter().position(is_up));
        assert!(up.is_some(), "PgBouncer does not start: {}", log.last_lines());
        Self { address, _process: process, _reserved: reserved }
    }

    /// The address of a database.
    pub fn url(&self, database: &str) -> String {
        format!("postgres://{USER}@{}/{database}", self.address)
    }
}
