//! PostgreSQL as a child process on loopback, from Debian's packages.

use std::fs::{File, Permissions};
use std::net::SocketAddr;
use std::os::unix::fs::{PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use rustix::process::{Signal, geteuid};
use socket2::Socket;
use tempfile::TempDir;

use crate::log::Log;
use crate::port;
use crate::process::{Process, free_address};
use crate::wait::{TIMEOUT, wait_until};

/// The name of the superuser. The server trusts all connections on loopback.
pub const USER: &str = "tester";

/// Where Debian installs the programs of each version. They are not in `PATH`.
const VERSIONS: &str = "/usr/lib/postgresql";

/// The options of `initdb`. The C collation compares bytes, which is fastest.
const INITDB: [&str; 7] =
    ["--auth=trust", "--username", USER, "--encoding=UTF8", "--locale=C", "--no-sync", "-D"];

/// The settings that keep the server on loopback.
const SETTINGS: [&str; 2] = ["listen_addresses=127.0.0.1", "unix_socket_directories="];

/// A server. Dropping it ends its processes, and prints its log if the test failed.
#[derive(Debug)]
pub struct Postgres {
    /// The address, which stays the same across restarts.
    pub address: SocketAddr,
    folder: PathBuf,
    settings: Vec<String>,
    process: Option<Process>,
    log: Log,
    _reserved: Option<Socket>,
}

/// The installed version.
pub fn version() -> Option<String> {
    let output = Command::new(programs()?.join("postgres")).arg("--version").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    text.split_whitespace().nth(2).map(str::to_owned)
}

/// Whether the server can use files in `folder`. It refuses to run as root, and another account may lack access to a
/// parent folder.
pub fn can_access(folder: &Path) -> bool {
    let open_to_all = |folder: &Path| {
        folder.metadata().is_ok_and(|metadata| metadata.permissions().mode() & 0o001 != 0)
    };
    !geteuid().is_root() || folder.ancestors().all(open_to_all)
}

/// A temporary folder that the account of the server can enter.
pub fn open_folder() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    std::fs::set_permissions(&folder, Permissions::from_mode(0o755)).unwrap();
    folder
}

/// Removes the variables of PostgreSQL's clients, so that those of the test can't lead a command to another server.
pub fn without_variables(mut command: Command) -> Command {
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("PG")) {
        command.env_remove(name);
    }
    command
}

impl Postgres {
    /// Starts a new server with its files in `folder`, and with settings such as `jit=off`.
    pub fn start(folder: &Path, settings: &[&str]) -> Self {
        let mut server = Self::create(folder, settings);
        server.restart();
        server
    }

    /// Creates the files of a server without starting it.
    pub fn create(folder: &Path, settings: &[&str]) -> Self {
        let address = free_address();
        let server = Self {
            address,
            folder: folder.join("postgres"),
            settings: SETTINGS.iter().chain(settings).map(|&setting| setting.to_owned()).collect(),
            process: None,
            log: Log::default(),
            _reserved: port::reserve(&address.to_string()),
        };
        std::fs::create_dir_all(&server.folder).unwrap();
        give_to_server(&server.folder);
        let log = server.folder.join("initdb.log");
        let mut initdb = server.command("initdb");
        initdb.args(INITDB).arg("data").stdout(Stdio::null()).stderr(File::create(&log).unwrap());
        let status = initdb.status().expect("the server's account can access the folder");
        assert!(status.success(), "initdb failed: {}", std::fs::read_to_string(log).unwrap());
        server
    }

    /// Writes a file in the data folder that only the server can read.
    pub fn write_file(&self, name: &str, text: &str) {
        let file = self.folder.join("data").join(name);
        std::fs::write(&file, text).unwrap();
        std::fs::set_permissions(&file, Permissions::from_mode(0o600)).unwrap();
        give_to_server(&file);
    }

    /// Starts the process, and waits until it accepts connections.
    pub fn restart(&mut self) {
        assert!(self.process.is_none(), "PostgreSQL is already running");
        let mut server = self.command("postgres");
        server.args(["-D", "data", "-p", &self.address.port().to_string()]);
        server.args(self.settings.iter().flat_map(|setting| ["-c", setting]));
        server.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let is_ready = |line: &String| line.contains("ready to accept connections");
        // A start fails until the child processes of a killed server have noticed its end.
        self.process = Some(wait_until("PostgreSQL accepts connections", TIMEOUT, || {
            self.log = Log::default();
            let process = Process::start(&mut server, &self.log).unwrap();
            let ready = self.log.wait_for(0, TIMEOUT, |lines| lines.iter().position(is_ready));
            ready.map(|_| process).ok_or_else(|| self.log.from(0).join("\n"))
        }));
    }

    /// Sends SIGKILL to the main process. The others then end without saving anything.
    pub fn kill(&mut self) {
        self.process = None;
    }

    /// The main process.
    pub fn process(&self) -> &Process {
        self.process.as_ref().expect("PostgreSQL is running")
    }

    /// The address of a database, for the superuser.
    pub fn url(&self, database: &str) -> String {
        format!("postgres://{USER}@{}/{database}", self.address)
    }

    /// Runs statements in the database `postgres`, and returns their rows, with `|` between the columns.
    pub fn query(&self, statements: &str) -> Vec<String> {
        self.try_query("postgres", statements).unwrap_or_else(|why| panic!("{statements}: {why}"))
    }

    /// Like [`Self::query`], in any database.
    ///
    /// # Errors
    /// The message of `psql`.
    pub fn try_query(&self, database: &str, statements: &str) -> Result<Vec<String>, String> {
        let mut psql = self.psql(&self.url(database));
        let output = psql.args(["-c", statements]).stdin(Stdio::null()).output().unwrap();
        match output.status.success() {
            true => Ok(String::from_utf8(output.stdout).unwrap().lines().map(Into::into).collect()),
            false => Err(String::from_utf8_lossy(&output.stderr).into_owned()),
        }
    }

    /// The command `psql` for an address. It prints only rows, and ends at the first error.
    pub fn psql(&self, address: &str) -> Command {
        let mut psql = self.command("psql");
        psql.env("PGCLIENTENCODING", "UTF8").args(["-XAtqw", "-vON_ERROR_STOP=1", "-d", address]);
        psql
    }

    /// A program of PostgreSQL, under the account of the server.
    fn command(&self, program: &str) -> Command {
        let programs =
            programs().expect("PostgreSQL is installed: run `apt-get install postgresql`");
        let mut command = without_variables(Command::new(programs.join(program)));
        command.current_dir(&self.folder).env("HOME", &self.folder);
        if let Some((user, group)) = account() {
            command.uid(user).gid(group);
        }
        command
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        // A killed server leaves shared memory behind.
        if let Some(process) = &mut self.process
            && process.exit_status().is_none()
        {
            process.signal(Signal::QUIT);
            process.wait();
        }
        if std::thread::panicking() {
            eprintln!("-- log of PostgreSQL --\n{}", self.log.last_lines());
        }
    }
}

/// The folder with the programs of the newest installed version.
fn programs() -> Option<PathBuf> {
    let number = |path: &Path| path.file_name()?.to_str()?.parse::<u32>().ok();
    let folders = std::fs::read_dir(VERSIONS).ok()?.filter_map(|entry| Some(entry.ok()?.path()));
    let installed = folders.filter(|folder| folder.join("bin/postgres").exists());
    Some(installed.max_by_key(|folder| number(folder))?.join("bin"))
}

/// The user and group id of the server, if this process runs as root.
pub(crate) fn account() -> Option<(u32, u32)> {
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

fn give_to_server(path: &Path) {
    if let Some((user, group)) = account() {
        chown(path, Some(user), Some(group)).expect("root can change the owner");
    }
}
