//! A node as a child process.

use std::ffi::OsStr;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::Signal;
use socket2::Socket;

use crate::log::Log;
use crate::process::{Process, free_address};
use crate::site;
use crate::view::View;
use crate::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};
use crate::{binary, client, port};

/// The flag that makes a node read from standard input which links to cut.
pub const FAULTS: &str = "--faults-from-stdin";

/// The flag with which a node of a cluster acknowledges writes alone, and needs no voters. It is for tests of that setting, and
/// for tests whose faults need it.
pub const ONE_COPY: &str = "--min-copies=1";

/// A loopback address with a port that the system chooses.
pub const ANY_PORT: &str = "127.0.0.1:0";

/// The variable that shortens how long a node looks for a member to catch up with, and its value. The value leaves a busy
/// machine enough time for the first answer of a seed.
const SHORT_JOIN_TIMEOUT: (&str, &str) = ("LIKEWISE_TEST_JOIN_TIMEOUT", "1s");

/// The command line and environment of a node.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The binary under test, or that of another version.
    pub binary: PathBuf,
    /// The name of the node.
    pub name: String,
    /// The data folder.
    pub data: PathBuf,
    /// The HTTP address.
    pub http: String,
    /// The cluster address, unless the node has no cluster port.
    pub cluster: Option<String>,
    /// The addresses of nodes to join.
    pub joins: Vec<String>,
    /// Additional arguments.
    pub more: Vec<String>,
    /// The network namespace of the node, if it differs from that of the test.
    pub namespace: Option<String>,
    /// A command that runs the binary, such as a tracer.
    pub under: Vec<String>,
    /// The timeout for a start.
    pub start_timeout: Duration,
}

impl Setup {
    /// A node on loopback with a cluster port. Its data folder is in `folder`.
    ///
    /// Such a node needs [voters](Self::voters) or [one copy](Self::one_copy). [`crate::cluster::form`] names the voters itself.
    #[must_use]
    pub fn new(name: &str, folder: &Path) -> Self {
        Self {
            binary: binary::path(),
            name: name.to_owned(),
            data: folder.join(name),
            http: ANY_PORT.to_owned(),
            cluster: Some(ANY_PORT.to_owned()),
            joins: Vec::new(),
            more: Vec::new(),
            namespace: None,
            under: Vec::new(),
            start_timeout: TIMEOUT,
        }
    }

    /// A node on loopback without a cluster port, named "tested".
    #[must_use]
    pub fn single(data: &Path) -> Self {
        Self { data: data.to_owned(), cluster: None, ..Self::new("tested", data) }
    }

    /// Adds the address of a node to join.
    #[must_use]
    pub fn join(mut self, address: &str) -> Self {
        self.joins.push(address.to_owned());
        self
    }

    /// Adds arguments.
    #[must_use]
    pub fn with(mut self, more: &[&str]) -> Self {
        self.more.extend(more.iter().map(|word| (*word).to_owned()));
        self
    }

    /// Names the voters, such as `a,b,c`.
    #[must_use]
    pub fn voters(self, names: &str) -> Self {
        self.with(&[&format!("--voters={names}")])
    }

    /// Makes the node its own only voter, so that it takes writes without a peer.
    #[must_use]
    pub fn sole_voter(self) -> Self {
        let name = self.name.clone();
        self.voters(&name)
    }

    /// Gives the node the voters and the copies of a peer.
    #[must_use]
    pub fn agreeing_with(mut self, peer: &Self) -> Self {
        for flag in ["--voters", "--min-copies"] {
            self.more.extend(peer.value(flag).map(|value| format!("{flag}={value}")));
        }
        self
    }

    /// Adds [`ONE_COPY`].
    #[must_use]
    pub fn one_copy(self) -> Self {
        self.with(&[ONE_COPY])
    }

    /// Adds a target, which the node may begin without having likes.
    #[must_use]
    pub fn with_first_backup(self, target: &str) -> Self {
        self.with(&["--backup", target, site::CLAIM_FLAG, &site::today()])
    }

    /// Sets a command that runs the binary, such as a tracer.
    #[must_use]
    pub fn under(mut self, command: &[&str]) -> Self {
        self.under = command.iter().map(|word| (*word).to_owned()).collect();
        self
    }

    fn has(&self, flag: &str) -> bool {
        self.more.iter().any(|word| word.split('=').next() == Some(flag))
    }

    /// The value of a flag among the additional arguments.
    pub(crate) fn value(&self, flag: &str) -> Option<&str> {
        let at = self.more.iter().position(|word| word.split('=').next() == Some(flag))?;
        let attached = self.more[at].split_once('=').map(|(_, value)| value);
        attached.or_else(|| self.more.get(at + 1).map(String::as_str))
    }

    pub(crate) fn has_one_copy(&self) -> bool {
        self.value("--min-copies") == Some("1")
    }

    /// Copies the data folder, which has no subfolders. The node must not be running.
    pub fn copy_data(&self, to: &Path) {
        std::fs::create_dir_all(to).unwrap();
        for file in std::fs::read_dir(&self.data).unwrap().map(Result::unwrap) {
            std::fs::copy(file.path(), to.join(file.file_name())).unwrap();
        }
    }

    /// The command that starts this node.
    #[must_use]
    pub fn command(&self) -> Command {
        let entering = self.namespace.as_deref().map(|name| ["ip", "netns", "exec", name]);
        let under = self.under.iter().map(String::as_str);
        let words = entering.iter().flatten().copied().chain(under).map(OsStr::new);
        let mut words = words.chain([self.binary.as_os_str()]);
        let mut command = Command::new(words.next().expect("there is at least the binary"));
        command.args(words).args(["serve", "--name", &self.name]);
        if !self.has("--http") {
            command.args(["--http", &self.http]);
        }
        command.args(self.cluster.iter().flat_map(|address| ["--cluster", address]));
        command.arg("--data").arg(&self.data);
        command.args(self.joins.iter().flat_map(|address| ["--join", address]));
        command.args(&self.more);
        command.stdin(if self.has(FAULTS) { Stdio::piped() } else { Stdio::null() });
        command.stdout(Stdio::null()).stderr(Stdio::piped());
        let mut command = binary::without_settings(command);
        // The test reaches a node in a namespace as another machine would.
        if self.namespace.is_some() {
            command.env("LIKEWISE_OPEN", "true");
        }
        command
    }

    /// Creates the node without starting it.
    #[must_use]
    pub fn node(self) -> Node {
        Node {
            setup: self,
            url: String::new(),
            redis: None,
            monitoring: None,
            address: String::new(),
            process: None,
            reserved: Vec::new(),
            log: Log::default(),
            read: 0,
        }
    }

    /// Starts the node, and waits until it serves requests.
    #[must_use]
    pub fn start(self) -> Node {
        let mut node = self.node();
        node.start_again();
        node
    }
}

/// A node. Dropping it kills its process, and prints its log if the test failed.
#[derive(Debug)]
pub struct Node {
    /// The setup for the next start.
    pub setup: Setup,
    /// The HTTP URL.
    pub url: String,
    /// The URL of the Redis port, if it is open.
    pub redis: Option<String>,
    /// The URL of the port for probes and metrics, if it is open.
    pub monitoring: Option<String>,
    /// The cluster address, or an empty string without a cluster port.
    pub address: String,
    process: Option<Process>,
    /// The ports of the last process that ended.
    reserved: Vec<Socket>,
    log: Log,
    /// The number of lines that [`Self::wait_for_logs`] has returned.
    read: usize,
}

impl Node {
    /// Starts a node without a cluster port, and waits until it serves requests.
    #[must_use]
    pub fn start(data: &Path, more: &[&str]) -> Self {
        Setup::single(data).with(more).start()
    }

    /// Starts an empty node without a data folder and without a cluster port.
    #[must_use]
    pub fn in_memory() -> Self {
        Self::start("unused".as_ref(), &["--in-memory"])
    }

    fn start_again(&mut self) {
        self.try_start().unwrap_or_else(|log| panic!("{} did not start: {log}", self.setup.name));
    }

    /// Starts the process, and waits until it serves requests.
    ///
    /// # Errors
    /// The log of the process, if it ends instead.
    pub fn try_start(&mut self) -> Result<(), String> {
        assert!(self.process.is_none(), "{} is already running", self.setup.name);
        let first = self.log.len();
        // A wait for the log must not end at a line of the process before.
        self.read = first;
        let mut command = self.setup.command();
        // The first node of a shard would wait ten seconds for a member to catch up with. A restart keeps the real timeout.
        let is_first_start = self.url.is_empty();
        if is_first_start && self.setup.has("--shard") {
            command.envs([SHORT_JOIN_TIMEOUT]);
        }
        let process = Process::start(&mut command, &self.log).unwrap();
        self.process = Some(process);
        let banner = |lines: &[String]| {
            let end = lines.iter().position(|line| line.trim().starts_with("ready in "))?;
            Some(["serving ", "redis ", "probes ", "cluster "].map(|word| {
                let mut lines =
                    lines[..end].iter().filter_map(|line| line.trim().strip_prefix(word));
                Some(lines.next()?.split_whitespace().next()?.to_owned())
            }))
        };
        let Some([url, redis, monitoring, address]) =
            self.log.wait_for(first, self.setup.start_timeout, banner)
        else {
            self.process = None;
            return Err(self.log.from(first).join("\n"));
        };
        self.url = url.expect("a node serves HTTP");
        self.redis = redis;
        self.monitoring = monitoring;
        self.address = address.unwrap_or_default();
        Ok(())
    }

    /// Starts the node again on the same ports.
    pub fn restart(&mut self) {
        let (_, http) = self.url.split_once("://").expect("the node has been started before");
        self.setup.http = http.to_owned();
        self.setup.cluster = self.setup.cluster.is_some().then(|| self.address.clone());
        self.start_again();
    }

    /// Chooses the ports of a node that has never run, and keeps them for [`Self::launch`].
    pub fn choose_ports(&mut self) {
        self.setup.http = self.choose_port();
        if self.setup.cluster.is_some() {
            self.setup.cluster = Some(self.choose_port());
        }
        self.url = format!("http://{}", self.setup.http);
        self.address = self.setup.cluster.clone().unwrap_or_default();
    }

    fn choose_port(&mut self) -> String {
        let Some(socket) = port::reserve(ANY_PORT) else { return free_address().to_string() };
        let address = socket.local_addr().unwrap().as_socket().unwrap();
        self.reserved.push(socket);
        address.to_string()
    }

    /// Starts the process on its [chosen ports](Self::choose_ports), and does not wait until it serves.
    pub fn launch(&mut self) {
        assert!(self.process.is_none(), "{} is already running", self.setup.name);
        assert_ne!(self.setup.http, ANY_PORT, "the ports are not chosen yet");
        self.read = self.log.len();
        self.process = Some(Process::start(&mut self.setup.command(), &self.log).unwrap());
    }

    /// Starts the node again on other ports.
    pub fn restart_elsewhere(&mut self) {
        self.setup.http = ANY_PORT.to_owned();
        self.setup.cluster = Some(ANY_PORT.to_owned());
        let before = self.address.clone();
        self.start_again();
        assert_ne!(self.address, before, "the system chose the same port again");
    }

    /// The process of the node.
    #[must_use]
    pub fn process(&self) -> &Process {
        self.process.as_ref().unwrap_or_else(|| panic!("{} is not running", self.setup.name))
    }

    /// The process, for writing to its standard input.
    pub fn process_mut(&mut self) -> &mut Process {
        self.process.as_mut().unwrap_or_else(|| panic!("{} is not running", self.setup.name))
    }

    /// Whether the process was started, and neither killed nor waited for.
    #[must_use]
    pub const fn is_running(&self) -> bool {
        self.process.is_some()
    }

    /// Sends SIGKILL, and waits for the end of the process.
    pub fn kill(&mut self) {
        self.process = None;
        self.reserve_ports();
    }

    fn reserve_ports(&mut self) {
        let http = self.url.split_once("://").map_or("", |(_, address)| address);
        self.reserved = [http, &self.address].into_iter().filter_map(port::reserve).collect();
    }

    /// Kills the node, and deletes its data.
    pub fn wipe(&mut self) {
        self.kill();
        std::fs::remove_dir_all(&self.setup.data).unwrap();
    }

    /// Makes a node with [`FAULTS`] cut its links to exactly these `addresses`, and waits until it has done so.
    pub fn cut(&mut self, addresses: &[&str]) {
        let number = self.log.len();
        let command = serde_json::json!({ "number": number, "cut": addresses });
        writeln!(self.process_mut().stdin().unwrap(), "{command}").unwrap();
        self.wait_for_log(&format!("network faults applied number={number}"));
    }

    /// Sends SIGSTOP, and waits until the process stands still.
    pub fn pause(&self) {
        self.process().pause();
    }

    /// Sends SIGCONT.
    pub fn resume(&self) {
        self.process().signal(Signal::CONT);
    }

    /// Sends SIGTERM without waiting.
    pub fn terminate(&self) {
        self.process().signal(Signal::TERM);
    }

    /// Sends SIGHUP, which reloads certificates, tokens and keys.
    pub fn reload(&self) {
        self.process().signal(Signal::HUP);
    }

    /// Waits for the end of the process.
    pub fn wait(&mut self) -> ExitStatus {
        let status = self.process_mut().wait();
        self.process = None;
        self.reserve_ports();
        status
    }

    /// Sends SIGTERM, and waits for the end of the process.
    pub fn stop(&mut self) -> ExitStatus {
        self.terminate();
        self.wait()
    }

    /// The status of the cluster, as reported by this node.
    ///
    /// # Errors
    /// If the request fails.
    pub fn view(&self) -> Result<View, String> {
        client::view(&self.url)
    }

    /// The id of the node, which is stored in its data folder.
    #[must_use]
    pub fn id(&self) -> String {
        self.view().unwrap().id
    }

    /// The digest of the node's likes.
    #[must_use]
    pub fn digest(&self) -> String {
        // A node without a cluster port has no address, so its answer is not a `View`.
        let cluster = client::get(&format!("{}/v1/cluster", self.url)).unwrap();
        cluster["digest"].as_str().unwrap().to_owned()
    }

    /// The status of `/readyz`.
    ///
    /// # Errors
    /// If the request fails.
    pub fn readiness(&self) -> Result<u16, String> {
        Ok(client::fetch(&format!("{}/readyz", self.url))?.0)
    }

    /// Succeeds if `/readyz` returns 200.
    ///
    /// # Errors
    /// The other status, or why the request has failed.
    pub fn check_ready(&self) -> Result<(), String> {
        let status = self.readiness()?;
        check(status == 200, || format!("/readyz: {status}"))
    }

    /// Waits until `/readyz` returns 200, for as long as a start may take.
    pub fn wait_until_ready(&self) {
        let what = format!("{} is ready", self.setup.name);
        wait_until(&what, self.setup.start_timeout, || self.check_ready());
    }

    /// Waits until the node's view of the cluster meets a condition.
    pub fn wait_for_view(&self, what: &str, timeout: Duration, holds: impl Fn(&View) -> bool) {
        wait_until(&format!("at {}: {what}", self.setup.name), timeout, || {
            let view = self.view()?;
            check(holds(&view), || format!("{view:?}"))
        });
    }

    /// Waits until the [sum of a metric](client::metric) meets a condition.
    pub fn wait_for_metric(&self, name: &str, timeout: Duration, holds: impl Fn(f64) -> bool) {
        wait_until(&format!("{name} at {} is as expected", self.setup.name), timeout, || {
            let value = client::metric(&self.url, name)?;
            check(holds(value), || format!("it is {value}"))
        });
    }

    /// Waits until the node is an active voter.
    pub fn wait_until_voting(&self) {
        self.wait_for_view("it is an active voter", TIMEOUT, View::is_voting);
    }

    /// Waits until the node reports this state of a member.
    pub fn wait_until_member(&self, id: &str, state: &str) {
        self.wait_for_view(&format!("{id} is {state}"), DETECTION_TIMEOUT, |view| {
            view.state(id) == state
        });
    }

    /// Waits until the peers have acknowledged all entries.
    pub fn wait_until_replicated(&self) {
        self.wait_for_view("peers have acknowledged all entries", TIMEOUT, |view| {
            view.members.iter().all(|member| member.outbox + member.lag_entries == 0)
        });
    }

    /// Waits until the log has a new line with this text, and returns the line.
    pub fn wait_for_log(&mut self, text: &str) -> String {
        self.wait_for_logs(text).pop().expect("the last line has the text")
    }

    /// Waits until the log has a new line with this text. Returns all lines since the last call, up to that line.
    pub fn wait_for_logs(&mut self, text: &str) -> Vec<String> {
        let lines = self.log.wait_for(self.read, TIMEOUT, |lines| {
            let at = lines.iter().position(|line| line.contains(text))?;
            Some(lines[..=at].to_vec())
        });
        let lines = lines.unwrap_or_else(|| panic!("{} does not log {text:?}", self.setup.name));
        self.read += lines.len();
        lines
    }

    /// Waits until any line of the log, old or new, has this text in lower case. Returns that line in lower case.
    pub fn expect_log(&self, text: &str) -> String {
        wait_until(&format!("{} logs {text:?}", self.setup.name), TIMEOUT, || {
            self.find_log(|line| line.contains(text)).ok_or_else(|| "no such line".to_owned())
        })
    }

    /// The first line of the log, in lower case, for which `is_wanted` returns true.
    pub fn find_log(&self, is_wanted: impl Fn(&str) -> bool) -> Option<String> {
        self.log.from(0).iter().map(|line| line.to_lowercase()).find(|line| is_wanted(line))
    }

    /// How many lines of the log so far are wanted.
    pub fn count_log(&self, is_wanted: impl Fn(&str) -> bool) -> usize {
        self.log.from(0).iter().filter(|line| is_wanted(line)).count()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.process = None;
        if std::thread::panicking() {
            eprintln!("-- log of {} at {} --", self.setup.name, self.address);
            eprintln!("{}", self.log.last_lines());
        }
    }
}
