//! The standard output and standard error of a server.

use std::io::{BufRead, BufReader, Read};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The number of lines of the log that a failed test prints.
const LINES_SHOWN: usize = 60;

/// The lines that a server has written, over all of its restarts. Clones share the lines.
#[derive(Clone, Debug, Default)]
pub struct Log(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    lines: Mutex<Lines>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct Lines {
    all: Vec<String>,
    /// The number of open outputs.
    open: usize,
}

impl Log {
    /// Reads an output until the process closes it. Without a reader, the process would block on a full pipe.
    pub(crate) fn follow(&self, output: impl Read + Send + 'static) {
        self.lines().open += 1;
        let log = self.clone();
        std::thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(Result::ok) {
                log.lines().all.push(line);
                log.0.changed.notify_all();
            }
            log.lines().open -= 1;
            log.0.changed.notify_all();
        });
    }

    /// The number of lines.
    pub fn len(&self) -> usize {
        self.lines().all.len()
    }

    /// Whether there are no lines.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The lines from index `first` on.
    pub fn from(&self, first: usize) -> Vec<String> {
        self.lines().all[first..].to_vec()
    }

    /// The end of the log, for a failed test.
    pub(crate) fn last_lines(&self) -> String {
        self.from(self.len().saturating_sub(LINES_SHOWN)).join("\n")
    }

    /// Waits until `find` returns a value for the lines from index `first` on. Returns `None` after `timeout`, or if
    /// the process closes its outputs first.
    pub fn wait_for<T>(
        &self,
        first: usize,
        timeout: Duration,
        mut find: impl FnMut(&[String]) -> Option<T>,
    ) -> Option<T> {
        let mut found = None;
        let is_missing = |lines: &mut Lines| {
            found = find(&lines.all[first..]);
            found.is_none() && lines.open > 0
        };
        drop(self.0.changed.wait_timeout_while(self.lines(), timeout, is_missing));
        found
    }

    /// The lines. A poisoned lock is ignored, because a failed test still prints the log.
    fn lines(&self) -> MutexGuard<'_, Lines> {
        self.0.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
