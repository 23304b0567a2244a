//! Limits a process to a share of a core, as a container does.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::{fs, io};

use likewise_harness::process::Process;

/// The time for which Linux grants a quota, in microseconds.
const PERIOD: u32 = 100_000;

/// A cgroup of version 1 or 2. Dropping it lifts the limit.
pub(super) struct Share(PathBuf);

impl Share {
    pub(super) fn new(share: f64) -> io::Result<Self> {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let quota = (share * f64::from(PERIOD)).round();
        let (root, file, limit) = if Path::new("/sys/fs/cgroup/cpu/cpu.cfs_quota_us").exists() {
            ("/sys/fs/cgroup/cpu", "cpu.cfs_quota_us", quota.to_string())
        } else {
            ("/sys/fs/cgroup", "cpu.max", format!("{quota} {PERIOD}"))
        };
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let folder = Path::new(root).join(format!("likewise-{}-{number}", std::process::id()));
        fs::create_dir(&folder)?;
        let group = Self(folder);
        fs::write(group.0.join(file), limit)?;
        Ok(group)
    }

    pub(super) fn of(process: &Process, share: f64) -> Self {
        let group = Self::new(share).expect("this account can make a cgroup");
        let moved = fs::write(group.0.join("cgroup.procs"), process.id().to_string());
        moved.expect("the process can be moved to the cgroup");
        group
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        // A process may have ended meanwhile.
        for process in fs::read_to_string(self.0.join("cgroup.procs")).unwrap_or_default().lines() {
            let _ = fs::write(self.0.join("../cgroup.procs"), process);
        }
        let _ = fs::remove_dir(&self.0);
    }
}
