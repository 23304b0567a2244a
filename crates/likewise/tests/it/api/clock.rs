//! Stops the clock of a server in this process, so that no timeout expires while a slow test prepares its case.
//!
//! Only the timers of tokio stop. The replica and the rate limit read the real clock.

use std::sync::mpsc;
use std::time::Duration;

use tokio::runtime::{Builder, Handle, Runtime};

/// A runtime whose clock can be stopped. tokio allows that only with a single thread.
pub(crate) fn stoppable_runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().unwrap()
}

/// The clock stands still until this value is dropped.
pub(crate) struct StoppedClock {
    runtime: Handle,
    /// Dropping the sender ends the blocking task.
    _keep_blocking: mpsc::Sender<()>,
}

impl StoppedClock {
    /// Stops the clock of a [`stoppable_runtime`] that runs on another thread.
    pub(super) fn new(runtime: Handle) -> Self {
        // An idle runtime moves a paused clock to its next timer, unless a blocking task is running.
        let (sender, receiver) = mpsc::channel();
        runtime.spawn_blocking(move || receiver.recv());
        let clock = Self { runtime, _keep_blocking: sender };
        clock.run(async { tokio::time::pause() });
        clock
    }

    /// Sets the clock forward. The clock stays stopped.
    pub(crate) fn advance(&self, time: Duration) {
        self.run(tokio::time::advance(time));
    }

    /// Lets the clock run again.
    pub(crate) fn resume(self) {
        drop(self);
    }

    /// Changes the clock in a task, which wakes the runtime, so that the runtime looks at its timers again.
    fn run(&self, change: impl Future<Output = ()> + Send + 'static) {
        let result = self.runtime.block_on(self.runtime.spawn(change));
        assert!(result.is_ok() || std::thread::panicking(), "can't change the clock: {result:?}");
    }
}

impl Drop for StoppedClock {
    fn drop(&mut self) {
        self.run(async { tokio::time::resume() });
    }
}
