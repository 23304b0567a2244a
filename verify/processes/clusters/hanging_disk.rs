//! A disk that hangs on demand. A small library that the node loads first replaces the system's calls.

use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use likewise_harness::node::Setup;

/// Each call waits for as long as the file named by its variable exists.
const LIBRARY: &str = r#"
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void wait_while(const char *variable) {
    while (access(getenv(variable), F_OK) == 0) {
        usleep(10000);
    }
}

int fsync(int file) {
    wait_while("SYNCS_HANG_WHILE");
    return syscall(SYS_fsync, file);
}

int fdatasync(int file) {
    wait_while("SYNCS_HANG_WHILE");
    return syscall(SYS_fdatasync, file);
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off_t offset) {
    wait_while("WRITES_HANG_WHILE");
    return syscall(SYS_pwrite64, file, bytes, length, offset);
}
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
            format!("WRITES_HANG_WHILE={}", switch.with_extension("stuck").display()),
        ];
        Self { switch }
    }

    /// Makes all writes hang for good.
    pub(crate) fn hang_writes(&self) {
        std::fs::write(self.switch.with_extension("stuck"), "").unwrap();
    }

    /// Makes the syncs hang.
    pub(crate) fn hang(&self) {
        std::fs::write(&self.switch, "").unwrap();
    }

    pub(crate) fn resume(&self) {
        std::fs::remove_file(&self.switch).unwrap();
    }
}
