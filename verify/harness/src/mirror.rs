//! `likewise mirror` as a child process.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::log::Log;
use crate::process::Process;
use crate::wait::TIMEOUT;
use crate::{binary, postgres};

/// A running mirror. Dropping it kills its process, and prints its log if the test failed.
#[derive(Debug)]
pub struct Mirror {
    /// The process.
    pub process: Process,
    log: Log,
    /// The number of lines that [`Self::wait_for_log`] has passed.
    read: usize,
}

/// The command for a mirror of the nodes at `urls`, without a database. It looks for passwords and certificates in `home`.
pub fn command(urls: &str, home: &Path) -> Command {
    let mut command = postgres::without_variables(binary::command());
    command.args(["mirror", "--url", urls]).env("HOME", home).stdin(Stdio::null());
    command
}

impl Mirror {
    /// Starts a [`command`].
    pub fn start(command: &mut Command) -> Self {
        let log = Log::default();
        Self {
            process: Process::start(command.stderr(Stdio::piped()), &log).unwrap(),
            log,
            read: 0,
        }
    }

    /// Waits until the log has a new line with this text.
    pub fn wait_for_log(&mut self, text: &str) {
        let find = |lines: &[String]| lines.iter().position(|line| line.contains(text));
        let found = self.log.wait_for(self.read, TIMEOUT, find);
        self.read += found.unwrap_or_else(|| panic!("the mirror does not log {text:?}")) + 1;
    }

    /// The whole log.
    pub fn log(&self) -> String {
        self.log.from(0).join("\n")
    }
}

impl Drop for Mirror {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("-- log of the mirror --\n{}", self.log.last_lines());
        }
    }
}
