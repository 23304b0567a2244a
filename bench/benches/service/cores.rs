//! Pins the measured server to one core and the load generator to another, or both to the same core.

use std::fmt;
use std::process::Command;

use rustix::thread::{CpuSet, gettid, sched_getaffinity, sched_setaffinity};

/// The cores of a measurement. The current thread stays on the core of the load generator until this is dropped.
pub(crate) struct Cores {
    /// The cores that the thread could use originally.
    all: CpuSet,
    server: usize,
    load: usize,
}

impl Cores {
    /// Chooses the first two cores that this process may use, or the same one twice if there is only one.
    pub(crate) fn divide() -> Self {
        let all = sched_getaffinity(None).expect("Linux reports the cores of a thread");
        let mut usable = (0..CpuSet::MAX_CPU).filter(|&core| all.is_set(core));
        let server = usable.next().expect("the thread may use a core");
        let load = usable.next().unwrap_or(server);
        pin_to(&only(load));
        Self { all, server, load }
    }

    /// Starts a server on its core. A process, its threads and its child processes inherit the core of the thread that
    /// starts it.
    pub(crate) fn start_server<S>(&self, start: impl FnOnce() -> S) -> S {
        pin_to(&only(self.server));
        let started = start();
        pin_to(&only(self.load));
        started
    }
}

impl Drop for Cores {
    fn drop(&mut self) {
        pin_to(&self.all);
    }
}

impl fmt::Display for Cores {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { all, server, load } = self;
        if server == load {
            return write!(f, "servers and load share core {load}");
        }
        write!(f, "servers on core {server}, load on core {load}, of {}", all.count())
    }
}

/// Runs `work` and all processes that it starts on one core, with the policy `SCHED_BATCH`. Under that policy, a thread that
/// wakes up does not interrupt the running thread.
pub(crate) fn on_one_core(work: impl FnOnce() + Send) {
    // A thread of its own takes the policy with it when it ends.
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let _cores = Cores::divide();
            let thread = gettid().as_raw_nonzero().to_string();
            let status = Command::new("chrt").args(["--batch", "--pid", "0", &thread]).status();
            assert!(status.expect("chrt is installed").success(), "chrt has failed");
            work();
        });
    });
}

fn only(core: usize) -> CpuSet {
    let mut set = CpuSet::new();
    set.set(core);
    set
}

fn pin_to(cores: &CpuSet) {
    sched_setaffinity(None, cores).expect("the thread may use these cores");
}
