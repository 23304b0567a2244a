//! Pins the measured server to one core and the load generator to another.

use std::fmt;

use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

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

fn only(core: usize) -> CpuSet {
    let mut set = CpuSet::new();
    set.set(core);
    set
}

fn pin_to(cores: &CpuSet) {
    sched_setaffinity(None, cores).expect("the thread may use these cores");
}
