//! The CPU time of processes in nanoseconds, from the scheduler's statistics of their threads.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use likewise_harness::process::Process;

/// A process is idle if it uses less than [`IDLE_SHARE`] of a core for this long.
const IDLE_WINDOW: Duration = Duration::from_millis(250);
const IDLE_SHARE: f64 = 0.02;

/// How long a process may take to become idle.
const IDLE_TIMEOUT: Duration = Duration::from_secs(600);

/// The start of a measurement.
#[derive(Clone, Copy)]
pub(crate) struct Start {
    cpu: Duration,
    at: Instant,
}

/// Reads the CPU time of a process, or the sum of several. A thread that ends keeps the time of its last reading.
pub(crate) struct CpuClock {
    threads_folders: Vec<PathBuf>,
    nanoseconds_by_thread: BTreeMap<PathBuf, u64>,
}

impl CpuClock {
    pub(crate) fn of(process: &Process) -> Self {
        Self::of_all([process])
    }

    pub(crate) fn of_all<'a>(processes: impl IntoIterator<Item = &'a Process>) -> Self {
        let folders = processes.into_iter().map(|it| format!("/proc/{}/task", it.id()).into());
        Self { threads_folders: folders.collect(), nanoseconds_by_thread: BTreeMap::new() }
    }

    /// The CPU time so far. The time of a running thread lags by up to a tick of the scheduler.
    pub(crate) fn read(&mut self) -> Duration {
        for thread in self.threads() {
            let Ok(text) = std::fs::read_to_string(thread.join("schedstat")) else { continue };
            let nanoseconds = text.split(' ').next().and_then(|number| number.parse().ok());
            let nanoseconds = nanoseconds.expect("schedstat starts with the CPU time");
            self.nanoseconds_by_thread.insert(thread, nanoseconds);
        }
        Duration::from_nanos(self.nanoseconds_by_thread.values().sum())
    }

    /// Waits until all threads sleep, and returns the exact CPU time.
    pub(crate) fn read_asleep(&mut self) -> Duration {
        let started = Instant::now();
        while self.is_running() {
            assert!(started.elapsed() < IDLE_TIMEOUT, "the process never sleeps");
            std::thread::yield_now();
        }
        self.read()
    }

    /// Starts a measurement for [`Self::cost_until_idle`].
    pub(crate) fn start(&mut self) -> Start {
        Start { cpu: self.read_asleep(), at: Instant::now() }
    }

    /// The CPU time from `start` until the process is idle, without what an idle process uses in that time.
    pub(crate) fn cost_until_idle(&mut self, start: Start) -> Duration {
        self.wait_until_idle();
        let spent = self.read_asleep() - start.cpu;
        let elapsed = start.at.elapsed();
        spent.saturating_sub(elapsed.mul_f64(self.share_of_core()))
    }

    /// Waits until the process has finished its background work.
    pub(crate) fn wait_until_idle(&mut self) {
        let started = Instant::now();
        while !self.is_idle() {
            assert!(started.elapsed() < IDLE_TIMEOUT, "the process does not become idle");
        }
    }

    /// Like [`Self::wait_until_idle`], but returns after `time` even if the process is still busy.
    pub(crate) fn settle(&mut self, time: Duration) {
        let started = Instant::now();
        while !self.is_idle() && started.elapsed() < time {}
    }

    fn is_idle(&mut self) -> bool {
        self.share_of_core() < IDLE_SHARE * self.threads_folders.len() as f64
    }

    /// The share of a core that the process uses during the next [`IDLE_WINDOW`].
    fn share_of_core(&mut self) -> f64 {
        let before = self.read();
        std::thread::sleep(IDLE_WINDOW);
        (self.read() - before).div_duration_f64(IDLE_WINDOW)
    }

    fn is_running(&self) -> bool {
        self.threads().any(|thread| {
            let stat = std::fs::read_to_string(thread.join("stat")).unwrap_or_default();
            // The state follows the name of the thread, which is in parentheses.
            stat.rsplit_once(") ").is_some_and(|(_, fields)| fields.starts_with('R'))
        })
    }

    fn threads(&self) -> impl Iterator<Item = PathBuf> + use<> {
        let list = |folder| std::fs::read_dir(folder).expect("the process runs, on Linux");
        let entries = self.threads_folders.clone().into_iter().flat_map(list);
        entries.filter_map(|entry| Some(entry.ok()?.path()))
    }
}
