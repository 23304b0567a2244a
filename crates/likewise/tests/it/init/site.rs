//! The places for one run of `likewise init`, and the node that its printed steps start.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use likewise::config::settings::Settings;
use likewise_harness::binary;
use likewise_harness::client::{self, agent};
use likewise_harness::log::Log;
use likewise_harness::node::{Node, Setup};
use likewise_harness::process::Process;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;
use tempfile::TempDir;

pub(super) const BLOG: &[&str] = &["blog", "https://blog.example", "--at", "https://likes.example"];
pub(super) const LOGINS: &[&str] = &["logins", "https://shop.example"];

pub(super) struct Site {
    /// The working folder of `init`, and the home folder of the printed commands.
    pub(super) root: TempDir,
    pub(super) folder: PathBuf,
    pub(super) backup: String,
    pub(super) http: String,
    /// Never runs, and keeps the port from other tests.
    _reservation: Node,
}

impl Site {
    /// Neither the folder nor the target exists yet.
    pub(super) fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let mut reservation = Setup::single(root.path()).node();
        reservation.choose_ports();
        Self {
            folder: root.path().join("etc"),
            backup: root.path().join("backup").to_str().unwrap().to_owned(),
            http: reservation.setup.http.clone(),
            root,
            _reservation: reservation,
        }
    }

    /// The command, with a strict umask, and with variables that it must ignore.
    pub(super) fn init(&self, form: &[&str]) -> Command {
        let (_, port) = self.http.split_once(':').unwrap();
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "umask 077 && exec \"$@\"", "sh"]).arg(binary::path()).arg("init");
        command.args(form).args(["--backup", &self.backup, "--port", port, "--dir"]);
        command.arg(&self.folder).current_dir(self.root.path()).stdin(Stdio::null());
        command.env_clear().env("LIKEWISE_HTTP", "invalid").env("LIKEWISE_CONFIG", "missing");
        command
    }

    /// Runs `init`, which must succeed, and returns the steps.
    pub(super) fn set_up(&self, form: &[&str]) -> String {
        let output = self.init(form).output().unwrap();
        assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// The command must name the cause on one line, and change no file.
    pub(super) fn assert_refused(&self, init: &mut Command, code: i32, cause: &str) {
        let before = self.files();
        let output = init.output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{init:?}: {output:?}");
        assert!(error.contains(cause) && error.lines().count() == 1, "{cause}: {error}");
        assert_eq!(self.files(), before);
    }

    pub(super) fn files(&self) -> BTreeMap<PathBuf, String> {
        let entries = fs::read_dir(self.root.path().join(&self.folder)).into_iter().flatten();
        let files = entries.map(|entry| entry.unwrap().path()).filter(|path| path.is_file());
        files.map(|path| (path.clone(), fs::read_to_string(path).unwrap())).collect()
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.root.path().join(&self.folder).join(name)).unwrap()
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        fs::create_dir_all(&self.folder).unwrap();
        fs::write(self.folder.join(name), text).unwrap();
    }

    pub(super) fn settings(&self) -> Settings {
        Settings::parse("likewise.toml".as_ref(), &self.read("likewise.toml")).unwrap()
    }

    /// A shell for a printed command, in which `"$0"` is the binary. Its working folder is not that of `init`.
    pub(super) fn shell(&self, line: &str) -> Command {
        let elsewhere = self.root.path().join("elsewhere");
        fs::create_dir_all(&elsewhere).unwrap();
        let mut shell = binary::without_settings(Command::new("sh"));
        shell.args(["-c", line]).arg(binary::path()).current_dir(elsewhere);
        shell.env("HOME", self.root.path()).stdin(Stdio::null());
        shell
    }

    /// Starts the node with the printed command, and waits until it is ready.
    pub(super) fn start(&self, steps: &str) -> Process {
        let mut serve =
            self.shell(&format!("exec \"$0\" serve {}", step(steps, "likewise serve ")));
        let log = Log::default();
        let node = Process::start(serve.stderr(Stdio::piped()), &log).unwrap();
        wait_until("the node is ready", TIMEOUT, || {
            let answer = client::fetch(&format!("http://{}/readyz", self.http));
            check(matches!(answer, Ok((200, _))), || log.from(0).join("\n"))
        });
        node
    }

    /// Waits until the printed check finds nothing but what a temporary folder causes.
    pub(super) fn check(&self, steps: &str) {
        let arguments = step(steps, "likewise check ");
        let line =
            format!("\"$0\" check {arguments} --accept folder-not-lasting --accept disk-low");
        wait_until("the check finds nothing", TIMEOUT, || {
            let output = self.shell(&line).output().unwrap();
            check(output.status.success(), || format!("{output:?}"))
        });
    }

    pub(super) fn send(&self, method: &str, path: &str, token: Option<&str>) -> (u16, Value) {
        let url = format!("http://{}{path}", self.http);
        let mut request = ureq::http::Request::builder().method(method).uri(url);
        if let Some(token) = token {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        let mut response = agent(TIMEOUT).run(request.body("").unwrap()).unwrap();
        let body = response.body_mut().read_to_string().unwrap();
        (response.status().as_u16(), serde_json::from_str(&body).unwrap())
    }
}

/// The rest of the printed line that has this beginning.
pub(super) fn step<'a>(steps: &'a str, beginning: &str) -> &'a str {
    let found = steps.lines().find_map(|line| line.trim_start().strip_prefix(beginning));
    found.unwrap_or_else(|| panic!("no line begins with {beginning}: {steps}"))
}
