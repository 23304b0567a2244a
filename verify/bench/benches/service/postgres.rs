//! PostgreSQL as a child process.

use std::fs::File;
use std::net::SocketAddr;
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use likewise_harness::log::Log;
use likewise_harness::process::{Process, free_address};
use likewise_harness::wait::wait_until;
use rustix::process::{Signal, geteuid};

use crate::protocol::{Endpoint, Protocol};
use crate::service::{Durability, START_TIMEOUT, Service};
use crate::sql;

/// Where Debian installs the programs of each version. They are not in `PATH`.
const VERSIONS: &str = "/usr/lib/postgresql";

/// The options of `initdb`. The C collation compares bytes, which is fastest.
const INITDB: [&str; 7] =
    ["--auth=trust", "--username", sql::USER, "--encoding=UTF8", "--locale=C", "--no-sync", "-D"];

/// Settings for speed: memory for all tables, plans for data in memory that are made once, and no checkpoint or vacuum
/// during a measurement.
const SETTINGS: [&str; 11] = [
    "shared_buffers=2GB",
    "work_mem=32MB",
    "random_page_cost=1.1",
    "plan_cache_mode=force_generic_plan",
    "jit=off",
    "max_parallel_workers_per_gather=0",
    "max_wal_size=8GB",
    "checkpoint_timeout=1h",
    "autovacuum=off",
    "listen_addresses=127.0.0.1",
    "unix_socket_directories=",
];

/// The folder with the programs of the newest installed version.
fn programs() -> Option<PathBuf> {
    let number = |path: &Path| path.file_name()?.to_str()?.parse::<u32>().ok();
    let folders = std::fs::read_dir(VERSIONS).ok()?.filter_map(|entry| Some(entry.ok()?.path()));
    let installed = folders.filter(|folder| folder.join("bin/postgres").exists());
    Some(installed.max_by_key(|folder| number(folder))?.join("bin"))
}

/// The installed version.
pub(crate) fn version() -> Option<String> {
    let output = Command::new(programs()?.join("postgres")).arg("--version").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    text.split_whitespace().nth(2).map(str::to_owned)
}

/// Whether the server can use files in `folder`. It refuses to run as root, and another account may lack access to a
/// parent folder.
pub(crate) fn can_access(folder: &Path) -> bool {
    let open_to_all = |folder: &Path| {
        folder.metadata().is_ok_and(|metadata| metadata.permissions().mode() & 0o001 != 0)
    };
    !geteuid().is_root() || folder.ancestors().all(open_to_all)
}

/// The user and group id of the server, if this process runs as root.
fn account() -> Option<(u32, u32)> {
    if !geteuid().is_root() {
        return None;
    }
    let accounts = std::fs::read_to_string("/etc/passwd").expect("/etc/passwd is readable");
    let find = |name: &str| {
        let mut fields = accounts.lines().find_map(|line| line.strip_prefix(name))?.split(':');
        Some((fields.nth(1)?.parse().ok()?, fields.next()?.parse().ok()?))
    };
    Some(find("postgres:").or_else(|| find("nobody:")).expect("there is an unprivileged account"))
}

/// PostgreSQL.
pub(crate) struct Postgres {
    process: Process,
    address: SocketAddr,
}

impl Postgres {
    /// Starts the server with its data in `folder`, and creates the tables.
    pub(crate) fn start(folder: &Path, durability: Durability) -> Self {
        let folder = folder.join("postgres");
        std::fs::create_dir_all(&folder).expect("the folder can be created");
        let account = account();
        if let Some((user, group)) = account {
            chown(&folder, Some(user), Some(group)).expect("root can change the owner");
        }
        let command = |program: &str| {
            let programs = programs().expect("PostgreSQL is installed");
            let mut command = Command::new(programs.join(program));
            command.current_dir(&folder);
            if let Some((user, group)) = account {
                command.uid(user).gid(group);
            }
            command
        };
        let log = File::create(folder.join("initdb.log")).expect("the log can be created");
        let mut initdb = command("initdb");
        initdb.args(INITDB).arg("data").stdout(Stdio::null()).stderr(log);
        let status = initdb.status().expect("initdb can be started");
        assert!(status.success(), "initdb failed; see initdb.log in {}", folder.display());
        let address = free_address();
        let mut server = command("postgres");
        server.args(["-D", "data", "-p", &address.port().to_string()]);
        SETTINGS.iter().for_each(|setting| _ = server.args(["-c", setting]));
        server.args(match durability {
            Durability::Always => ["-c", "synchronous_commit=on"],
            Durability::Never | Durability::InMemory => ["-c", "synchronous_commit=off"],
        });
        server.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let process =
            Process::start(&mut server, &Log::default()).expect("PostgreSQL is installed");
        let mut stream = wait_until("PostgreSQL accepts connections", START_TIMEOUT, || {
            sql::open(address).map_err(|error| error.to_string())
        });
        sql::execute(&mut stream, sql::SCHEMA).expect("the tables can be created");
        Self { process, address }
    }
}

impl Service for Postgres {
    fn endpoint(&self) -> Endpoint {
        Endpoint { address: self.address, protocol: Protocol::Sql }
    }

    fn process(&self) -> &Process {
        &self.process
    }

    /// Bytes of the tables and their indexes on disk. They also take as much of the cache if it holds all of them, while the
    /// memory of the processes depends on the settings.
    fn memory_bytes(&self) -> f64 {
        let size = sql::open(self.address).and_then(|mut stream| {
            sql::number(
                &mut stream,
                "SELECT pg_total_relation_size('likes') + pg_total_relation_size('posts')",
            )
        });
        size.expect("PostgreSQL reports the size of a table")
    }

    /// Runs the vacuum that autovacuum would run soon. Afterwards a scan of an index need not read the table.
    fn maintain(&self) {
        let result = sql::open(self.address)
            .and_then(|mut stream| sql::execute(&mut stream, "VACUUM ANALYZE likes, posts"));
        result.expect("the vacuum succeeds");
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        // A killed server leaves shared memory behind.
        self.process.signal(Signal::QUIT);
        self.process.wait();
    }
}
