//! Measures *holds* in CPU time: runs of the event loop's thread, and locks for which that thread has waited.
//!
//! `holds.c` explains the method and the lines of its log. With two copies, only the event loop writes to slots. So the waits of
//! other threads, such as that of one long read for an index that another one builds, are in the log but don't count.
//!
//! A lock counts only from the moment at which the event loop begins to wait. The mix writes to the huge post 30 times a
//! second, so a single read of that post can seem shorter than it was, or be missed.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use likewise_harness::node::Setup;

/// The name of the event loop's thread.
const EVENT_LOOP: &str = "node";

/// The compiled library, and the log that all nodes of a cluster share.
pub(super) struct Holds {
    library: PathBuf,
    log_path: PathBuf,
    log: File,
}

impl Holds {
    pub(super) fn compile(folder: &Path) -> Self {
        let source = folder.join("holds.c");
        let library = folder.join("holds.so");
        std::fs::write(&source, include_str!("holds.c")).expect("the folder has room");
        let mut compiler = Command::new("cc");
        compiler.args(["-O2", "-shared", "-fPIC", "-pthread", "-o"]);
        compiler.arg(&library).arg(source).arg("-ldl");
        assert!(compiler.status().expect("cc is installed").success(), "holds.c does not compile");
        let log_path = folder.join("holds.log");
        let log = File::create_new(&log_path).expect("the folder is new");
        Self { library, log_path, log }
    }

    /// Makes a node log its holds.
    pub(super) fn watch(&self, setup: Setup) -> Setup {
        let library = format!("LD_PRELOAD={}", self.library.display());
        let file = format!("HOLDS_FILE={}", self.log_path.display());
        let node = format!("HOLDS_NODE={}", setup.name);
        setup.under(&["env", &library, &file, &node])
    }

    /// Returns the lines that were logged since the last call.
    pub(super) fn take_lines(&self) -> String {
        io::read_to_string(&self.log).expect("the log is text")
    }

    /// The longest hold in the new lines, or zero if there is none. Also appends the lines to `LIKEWISE_BENCH_HOLDS`, each
    /// after `label`.
    pub(super) fn take_longest(&self, label: &str) -> Duration {
        let lines = self.take_lines();
        if let Some(path) = std::env::var_os("LIKEWISE_BENCH_HOLDS") {
            let labelled = String::from_iter(lines.lines().map(|line| format!("{label} {line}\n")));
            let file = File::options().create(true).append(true).open(path);
            let written = file.and_then(|mut file| file.write_all(labelled.as_bytes()));
            written.expect("LIKEWISE_BENCH_HOLDS names a writable file");
        }
        lines.lines().filter_map(parse_hold).max().unwrap_or_default()
    }
}

fn parse_hold(line: &str) -> Option<Duration> {
    match Vec::from_iter(line.split(' '))[..] {
        ["lock", milliseconds, _, EVENT_LOOP, ..] | ["run", milliseconds, EVENT_LOOP, ..] => {
            let milliseconds: f64 = milliseconds.parse().expect("a hold has a time");
            Some(Duration::from_secs_f64(milliseconds / 1e3))
        }
        _ => None,
    }
}
