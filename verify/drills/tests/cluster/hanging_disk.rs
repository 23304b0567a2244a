//! A disk whose syncs hang on demand. A small library that the node loads first replaces the system's sync calls.

use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use likewise_harness::node::Setup;

/// Each sync waits for as long as the file named by the variable exists.
const LIBRARY: &str = r#"
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int sync_when_allowed(long call, int file) {
    while (access(getenv("SYNCS_HANG_WHILE"), F_OK) == 0) {
        usleep(10000);
    }
    return syscall(call, file);
}

int fsync(int file) { return sync_when_allowed(SYS_fsync, file); }
int fdatasync(int file) { return sync_when_allowed(SYS_fdatasync, file); }
"#;

/// The disk of one node.
pub(crate) struct HangingDisk {
    switch: PathBuf,
}

impl HangingDisk {
    /// Gives this disk to the node of a setup.
    pub(crate) fn attach(setup: &mut Setup) -> Self {
        let (library, switch) =
            (setup.data.with_extension("so"), setup.data.with_extension("hangs"));
        // Rust links with the C compiler, so it is there.
        let mut command = Command::new("cc");
        command.args(["-shared", "-fPIC", "-xc", "-", "-o"]).arg(&library);
        let mut compiler = command.stdin(Stdio::piped()).spawn().unwrap();
        compiler.stdin.take().unwrap().write_all(LIBRARY.as_bytes()).unwrap();
        assert!(compiler.wait().unwrap().success());
        setup.under = vec![
            "env".to_owned(),
            format!("LD_PRELOAD={}", library.display()),
            format!("SYNCS_HANG_WHILE={}", switch.display()),
        ];
        Self { switch }
    }

    pub(crate) fn hang(&self) {
        std::fs::write(&self.switch, "").unwrap();
    }

    pub(crate) fn resume(&self) {
        std::fs::remove_file(&self.switch).unwrap();
    }
}
