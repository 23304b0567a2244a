//! A node of the demo: its process, its log and its commands.

use std::collections::BTreeSet;
use std::io::{self, BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::{Duration, Instant};

use likewise_cli::client::Client;
use likewise_cli::error::ClientError;
use likewise_node::cluster::faults::FAULTS_APPLIED;
use parking_lot::Mutex;
use rustix::process::{Pid, Signal, kill_process};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{TIMEOUT, check_stopping};

/// How long a node may take to apply a change of its cut links. Then the action fails.
const APPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum number of changes that a node has not applied yet. Further ones fail, so that the pipe to the node never
/// fills up.
const CUTS_PENDING_MAX: u64 = 8;

/// How often to check whether the demo is stopping while a node starts.
const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// How to start a node, for the first time and after it was killed.
#[derive(Debug)]
pub(crate) struct Launch {
    pub(crate) name: String,
    pub(crate) data: PathBuf,
    /// The arguments that make the node a voter, or a node of a shard, and that name its cluster.
    pub(crate) role: Vec<String>,
    /// Whether the node accepts commands to cut links.
    pub(crate) has_faults: bool,
}

/// The condition of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Condition {
    /// The process has started, but does not serve requests yet.
    Starting,
    /// The process runs.
    Running,
    /// The process is suspended by SIGSTOP.
    Paused,
    /// There is no process.
    Killed,
}

/// An event from the log of a node.
enum LogEvent {
    /// The node is ready, with its URL and its cluster address.
    Ready { url: String, address: String },
    /// The node has applied the change of its cut links with this number.
    Applied(u64),
}

/// A running process.
struct Process {
    child: Child,
    events: Receiver<LogEvent>,
    /// The number of the last change, and the addresses that are cut off since then.
    last_cut: (u64, BTreeSet<String>),
    /// The number of the last change that the node has applied.
    applied: u64,
}

/// A node, with or without a running process.
pub(crate) struct Node {
    launch: Launch,
    pub(crate) client: Client,
    /// The cluster address, which stays the same after a restart.
    pub(crate) address: String,
    condition: Mutex<Condition>,
    process: Mutex<Option<Process>>,
}

impl Node {
    /// Starts a new node on free ports.
    pub(crate) fn start(launch: Launch, join: Option<String>) -> Result<Self, ClientError> {
        let joins: Vec<String> = join.into_iter().collect();
        let any = "127.0.0.1:0";
        let (process, url, address) = Process::start(&launch, any, any, &joins, BTreeSet::new())?;
        Ok(Self {
            launch,
            client: Client::new(&url)?,
            address,
            condition: Mutex::new(Condition::Running),
            process: Mutex::new(Some(process)),
        })
    }

    pub(crate) fn name(&self) -> &str {
        &self.launch.name
    }

    /// The HTTP address, as host and port.
    pub(crate) fn authority(&self) -> &str {
        self.client.url().trim_start_matches("http://")
    }

    /// The current condition of the node. A process may also have ended by itself.
    pub(crate) fn condition(&self) -> Condition {
        // If a command holds the lock, that command sets the condition.
        if let Some(mut process) = self.process.try_lock()
            && process.as_mut().is_some_and(Process::has_ended)
        {
            *process = None;
            *self.condition.lock() = Condition::Killed;
        }
        *self.condition.lock()
    }

    /// Cuts the node's links to exactly these `addresses`. If the node is not running, the links are cut when the node
    /// runs again.
    pub(crate) fn cut_off(&self, addresses: &BTreeSet<String>) -> io::Result<()> {
        if self.condition() != Condition::Running {
            return Ok(());
        }
        match &mut *self.process.lock() {
            Some(process) if process.last_cut.1 != *addresses => {
                process.send_cut(addresses.clone())?;
                process.wait_until_applied()
            }
            _ => Ok(()),
        }
    }

    /// Suspends the process with SIGSTOP.
    pub(crate) fn pause(&self) -> io::Result<()> {
        self.signal(Signal::STOP, Condition::Paused)
    }

    /// Resumes the process with SIGCONT. The links to these `addresses` are cut from the start.
    pub(crate) fn resume(&self, addresses: &BTreeSet<String>) -> io::Result<()> {
        // A paused node reads the change only after SIGCONT. So the change is sent before the signal, and awaited after
        // the signal.
        let mut is_changed = false;
        if let Some(process) = &mut *self.process.lock()
            && process.last_cut.1 != *addresses
        {
            process.send_cut(addresses.clone())?;
            is_changed = true;
        }
        self.signal(Signal::CONT, Condition::Running)?;
        match &mut *self.process.lock() {
            Some(process) if is_changed => process.wait_until_applied(),
            _ => Ok(()),
        }
    }

    fn signal(&self, signal: Signal, then: Condition) -> io::Result<()> {
        let mut process = self.process.lock();
        // The id of a process that has ended may belong to another one now.
        let is_running = process.as_mut().is_some_and(|process| !process.has_ended());
        let Some(process) = process.as_ref().filter(|_| is_running) else {
            return Err(io::Error::new(io::ErrorKind::NotFound, "the node is not running"));
        };
        kill_process(Pid::from_child(&process.child), signal)?;
        *self.condition.lock() = then;
        Ok(())
    }

    /// Kills the process, also if it is paused, and waits until it is gone.
    pub(crate) fn kill(&self) {
        *self.process.lock() = None;
        *self.condition.lock() = Condition::Killed;
    }

    /// Starts a new process with the same ports and data.
    pub(crate) fn restart(
        &self,
        joins: &[String],
        addresses: &BTreeSet<String>,
    ) -> Result<(), ClientError> {
        let mut process = self.process.lock();
        *process = None;
        *self.condition.lock() = Condition::Starting;
        let (http, cut) = (self.authority(), addresses.clone());
        let started = Process::start(&self.launch, http, &self.address, joins, cut);
        let then = if started.is_ok() { Condition::Running } else { Condition::Killed };
        *self.condition.lock() = then;
        *process = Some(started?.0);
        Ok(())
    }

    /// Stops the process cleanly. A paused one can't react, so it is killed.
    pub(crate) fn stop(&self) {
        if self.condition() == Condition::Paused {
            self.kill();
        }
        if let Some(process) = &mut *self.process.lock() {
            drop(process.child.stdin.take());
        }
    }

    /// Whether the process has ended.
    pub(crate) fn has_ended(&self) -> bool {
        self.process.lock().as_mut().is_none_or(Process::has_ended)
    }
}

impl Process {
    /// Starts a process and waits until it is ready.
    fn start(
        launch: &Launch,
        http: &str,
        cluster: &str,
        joins: &[String],
        cut: BTreeSet<String>,
    ) -> Result<(Self, String, String), ClientError> {
        let name = &launch.name;
        let failed = || ClientError::file(format!("start {name}"));
        let mut command = launch.command().map_err(failed())?;
        command.args(["--http", http, "--cluster", cluster]);
        // With one copy, both sides of a split take likes, which is what the demo shows.
        command.args(["--min-copies", "1"]);
        command.args(joins.iter().flat_map(|join| ["--join", join]));
        let mut child = command.spawn().map_err(failed())?;
        let log = child.stderr.take().expect("standard error is piped");
        let (sender, events) = mpsc::channel();
        let (node, has_faults) = (name.clone(), launch.has_faults);
        std::thread::spawn(move || follow_log(&node, has_faults, log, &sender));
        let mut process = Self { child, events, last_cut: (0, BTreeSet::new()), applied: 0 };
        // Before the node opens any link.
        if !cut.is_empty() {
            process.send_cut(cut).map_err(failed())?;
        }
        let deadline = Instant::now() + TIMEOUT;
        while Instant::now() < deadline {
            check_stopping()?;
            match process.events.recv_timeout(STOP_CHECK_INTERVAL) {
                Ok(LogEvent::Ready { url, address }) => return Ok((process, url, address)),
                Ok(LogEvent::Applied(number)) => process.applied = number,
                Err(mpsc::RecvTimeoutError::Timeout) => {}
                Err(mpsc::RecvTimeoutError::Disconnected) => break,
            }
        }
        Err(failed()(io::Error::other("the node did not become ready")))
    }

    /// Writes a change of the cut links to the standard input of the node.
    fn send_cut(&mut self, cut: BTreeSet<String>) -> io::Result<()> {
        let number = self.last_cut.0 + 1;
        if number - self.applied > CUTS_PENDING_MAX {
            return Err(io::Error::other("the node does not react; kill it and restart it"));
        }
        let line = json!({ "number": number, "cut": cut });
        let Some(input) = &mut self.child.stdin else {
            return Err(io::Error::other("the node is stopping"));
        };
        input.write_all(format!("{line}\n").as_bytes())?;
        self.last_cut = (number, cut);
        Ok(())
    }

    /// Waits until the node has applied the last change.
    fn wait_until_applied(&mut self) -> io::Result<()> {
        let deadline = Instant::now() + APPLY_TIMEOUT;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            match self.events.recv_timeout(left) {
                Ok(LogEvent::Applied(number)) => {
                    self.applied = number;
                    if number == self.last_cut.0 {
                        return Ok(());
                    }
                }
                Ok(LogEvent::Ready { .. }) => {}
                Err(_) => {
                    let late =
                        format!("the node did not change its links within {APPLY_TIMEOUT:?}");
                    return Err(io::Error::new(io::ErrorKind::TimedOut, late));
                }
            }
        }
    }

    fn has_ended(&mut self) -> bool {
        !matches!(self.child.try_wait(), Ok(None))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both fail if the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Launch {
    fn command(&self) -> io::Result<Command> {
        let mut command = Command::new(std::env::current_exe()?);
        for (variable, _) in std::env::vars_os() {
            // Settings from the environment are not meant for the nodes of the demo.
            if variable.to_string_lossy().starts_with("LIKEWISE_") {
                command.env_remove(variable);
            }
        }
        let input = if self.has_faults { "--faults-from-stdin" } else { "--until-stdin-ends" };
        command.args(["serve", input, "--log-format", "json", "--name", &self.name]);
        command.args(&self.role).arg("--data").arg(&self.data);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
        Ok(command)
    }
}

/// Reads the log of a node: sends the events that commands wait for, and prints errors, and warnings if faults are not
/// expected.
fn follow_log(name: &str, has_faults: bool, log: impl io::Read, events: &Sender<LogEvent>) {
    for line in BufReader::new(log).lines().map_while(Result::ok) {
        let Ok(event) = serde_json::from_str::<LogLine>(&line) else {
            // A line that is not an event is part of a panic message.
            let _ = writeln!(io::stderr(), "{name}: {line}");
            continue;
        };
        match (event.message.as_str(), event.level.as_str()) {
            ("ready", _) => {
                let _ = events.send(LogEvent::Ready { url: event.url, address: event.cluster });
            }
            (FAULTS_APPLIED, _) => {
                let _ = events.send(LogEvent::Applied(event.number));
            }
            // Users of the playground cause warnings all the time, and see the effects in the browser.
            (_, "WARN") if has_faults => {}
            (message, "WARN" | "ERROR") => {
                let member = event.member.map(|member| format!(" ({member})"));
                // Fails only if standard error is closed.
                let _ = writeln!(io::stderr(), "{name}: {message}{}", member.unwrap_or_default());
            }
            _ => {}
        }
    }
}

/// The fields of a node's log that the demo reads.
#[derive(Default, Deserialize)]
#[serde(default)]
struct LogLine {
    message: String,
    level: String,
    url: String,
    cluster: String,
    number: u64,
    member: Option<String>,
}
