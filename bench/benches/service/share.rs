//! Limits a process to a share of a core, as a container does.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use std::{fs, io};

use likewise_harness::process::Process;

/// A cgroup of version 1 or 2. Dropping it lifts the limit.
pub(crate) struct Share(PathBuf);

impl Share {
    /// A group whose processes may use a share of each `period`, and then wait for the next one.
    pub(crate) fn new(share: f64, period: Duration) -> io::Result<Self> {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let (quota, period) = (period.mul_f64(share).as_micros(), period.as_micros());
        let (root, limits) = if Path::new("/sys/fs/cgroup/cpu/cpu.cfs_quota_us").exists() {
            let limits = [("cpu.cfs_period_us", period), ("cpu.cfs_quota_us", quota)];
            ("/sys/fs/cgroup/cpu", limits.map(|(file, time)| (file, time.to_string())).to_vec())
        } else {
            ("/sys/fs/cgroup", vec![("cpu.max", format!("{quota} {period}"))])
        };
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let folder = Path::new(root).join(format!("likewise-{}-{number}", std::process::id()));
        fs::create_dir(&folder)?;
        let group = Self(folder);
        for (file, limit) in limits {
            fs::write(group.0.join(file), limit)?;
        }
        Ok(group)
    }

    pub(crate) fn of(process: &Process, share: f64, period: Duration) -> Self {
        let group = Self::new(share, period).expect("this account can make a cgroup");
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
