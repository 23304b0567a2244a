//! `likewise top` on a pseudoterminal.

use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::OwnedFd;
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use likewise_harness::binary;
use likewise_harness::node::Node;
use likewise_harness::wait::TIMEOUT;
use rustix::process::{Pid, Signal, kill_process};
use rustix::pty::{OpenptFlags, grantpt, ioctl_tiocgptpeer, openpt, unlockpt};
use rustix::termios::{LocalModes, Winsize, tcgetattr, tcsetwinsize};

/// The escape sequences that enter and leave the alternate screen.
const ENTER: &str = "\x1b[?1049h";
const LEAVE: &str = "\x1b[?1049l\x1b[?25h";

/// The columns and rows of the largest terminal in these tests.
const SIZE: (usize, usize) = (120, 40);

/// A program on a terminal. Dropping it kills the program.
struct OnTerminal {
    child: Child,
    controller: File,
    terminal: OwnedFd,
    output: Receiver<Vec<u8>>,
    written: Vec<u8>,
}

impl OnTerminal {
    fn start(url: &str, more: &[&str]) -> Self {
        let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY;
        let controller = openpt(flags).unwrap();
        grantpt(&controller).unwrap();
        unlockpt(&controller).unwrap();
        let terminal = ioctl_tiocgptpeer(&controller, flags).unwrap();
        resize(&controller, 80, 24);
        let stream = || Stdio::from(terminal.try_clone().unwrap());
        let mut command = binary::command();
        command.args(["top", "--interval", "100ms"]).args(more).env("LIKEWISE_URL", url);
        command.env("TERM", "xterm-256color").env_remove("LIKEWISE_TOKEN").env_remove("NO_COLOR");
        let child = command.stdin(stream()).stdout(stream()).stderr(stream()).spawn().unwrap();
        let controller = File::from(controller);
        let mut reader = controller.try_clone().unwrap();
        let (send, output) = channel();
        std::thread::spawn(move || {
            let mut bytes = [0; 4_096];
            while let Ok(length @ 1..) = reader.read(&mut bytes) {
                if send.send(bytes[..length].to_vec()).is_err() {
                    return;
                }
            }
        });
        Self { child, controller, terminal, output, written: Vec::new() }
    }

    /// Waits until a row of the screen, or the raw output, contains this.
    fn shows(&mut self, text: &str) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let written = String::from_utf8_lossy(&self.written);
            let rows = rows(&written);
            if written.contains(text) || rows.iter().any(|row| row.contains(text)) {
                return;
            }
            let left = deadline.saturating_duration_since(Instant::now());
            match self.output.recv_timeout(left) {
                Ok(bytes) => self.written.extend(bytes),
                Err(_) => panic!("{text:?} is not shown:\n{}", rows.join("\n")),
            }
        }
    }

    fn press(&mut self, keys: &str) {
        self.controller.write_all(keys.as_bytes()).unwrap();
    }

    fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
    }

    /// Whether the terminal is in its normal mode, which reads lines and echoes them.
    fn is_in_normal_mode(&self) -> bool {
        let modes = tcgetattr(&self.terminal).unwrap().local_modes;
        modes.contains(LocalModes::ICANON | LocalModes::ECHO | LocalModes::ISIG)
    }

    /// Waits until the program exits and has restored the terminal.
    fn wait(mut self) -> Option<i32> {
        self.shows(LEAVE);
        let deadline = Instant::now() + TIMEOUT;
        loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                assert!(self.is_in_normal_mode());
                return status.code();
            }
            assert!(Instant::now() < deadline, "the program still runs");
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

impl Drop for OnTerminal {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The screen after this output. The program writes only the cells that have changed.
fn rows(written: &str) -> Vec<String> {
    let mut cells = vec![vec![' '; SIZE.0]; SIZE.1];
    let (mut row, mut column) = (0, 0);
    let mut rest = written.chars();
    while let Some(c) = rest.next() {
        match c {
            '\x1b' => {
                let text = rest.as_str().trim_start_matches('[');
                let Some(end) = text.find(|c: char| c.is_ascii_alphabetic()) else { break };
                let (numbers, after) = text.split_at(end);
                match &after[..1] {
                    "H" => {
                        let mut at = numbers.split(';').map(|number| number.parse().unwrap_or(1));
                        let mut next = || at.next().unwrap_or(1_usize) - 1;
                        (row, column) = (next(), next());
                    }
                    "J" => cells.iter_mut().for_each(|row| row.fill(' ')),
                    _ => {}
                }
                rest = after[1..].chars();
            }
            '\r' => column = 0,
            '\n' => row += 1,
            c => {
                if let Some(cell) = cells.get_mut(row).and_then(|row| row.get_mut(column)) {
                    *cell = c;
                }
                column += 1;
            }
        }
    }
    cells.into_iter().map(String::from_iter).collect()
}

fn resize(terminal: &OwnedFd, columns: u16, rows: u16) {
    let size = Winsize { ws_col: columns, ws_row: rows, ws_xpixel: 0, ws_ypixel: 0 };
    tcsetwinsize(terminal, size).unwrap();
}

fn like(url: &str, user: &str) {
    let mut command = binary::command();
    let liked = command.args(["like", "hello", user, "--url", url]).stdout(Stdio::null()).status();
    assert!(liked.unwrap().success());
}

#[test]
fn top_shows_changes_and_q_restores_the_terminal() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    like(&node.url, "ann");
    let mut top = OnTerminal::start(&node.url, &[]);
    top.shows(ENTER);
    for text in ["Single node. Add another", "Members", "written here", "Most liked posts", "hello"]
    {
        top.shows(text);
    }
    assert!(!top.is_in_normal_mode());
    top.shows("   1           1");
    like(&node.url, "bob");
    top.shows("   1           2");
    top.press("?");
    top.shows("pause and resume");
    top.press("x");
    resize(&top.controller.try_clone().unwrap().into(), 120, 40);
    top.signal(Signal::WINCH);
    top.shows("┐┌ Rates of this node");
    top.press("q");
    assert_eq!(top.wait(), Some(0));
}

#[test]
fn a_signal_restores_the_terminal() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    for signal in [Signal::TERM, Signal::HUP, Signal::INT] {
        let mut top = OnTerminal::start(&node.url, &[]);
        top.shows("Members");
        top.signal(signal);
        assert_eq!(top.wait(), Some(0), "{signal:?}");
    }
    let mut top = OnTerminal::start(&node.url, &[]);
    top.shows("Members");
    top.press("\x03");
    assert_eq!(top.wait(), Some(0));
}

#[test]
fn top_shows_a_lost_connection_and_reconnects() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(folder.path(), &[]);
    let mut top = OnTerminal::start(&node.url, &[]);
    top.shows("Single node. Add another");
    node.kill();
    top.shows("No connection for");
    top.shows("likewise serve");
    node.restart();
    top.shows("Single node. Add another");
    top.press("q");
    assert_eq!(top.wait(), Some(0));
}

#[test]
fn top_says_how_to_pass_a_token() {
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    let made = binary::command().args(["token", "read"]).output();
    std::fs::write(&tokens, made.unwrap().stderr).unwrap();
    let data = folder.path().join("data");
    let node = Node::start(&data, &["--tokens-file", tokens.to_str().unwrap()]);
    let mut top = OnTerminal::start(&node.url, &[]);
    top.shows("--token-file");
    top.press("q");
    assert_eq!(top.wait(), Some(0));
}

#[test]
fn top_prints_a_list_without_a_terminal() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    like(&node.url, "ann");
    let mut once = OnTerminal::start(&node.url, &["--once"]);
    once.shows("         1  hello");
    let mut by_score = OnTerminal::start(&node.url, &["--minus", "flag"]);
    by_score.shows("         1  hello  (1 like)");
    let mut until = OnTerminal::start(&node.url, &["--until", "2100-01-01"]);
    until.shows("         1  hello");
    let mut json = OnTerminal::start(&node.url, &["--json"]);
    json.shows("{\"likes\":1,\"post\":\"hello\"}");
}
