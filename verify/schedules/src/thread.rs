//! Threads.

use std::io;

use shuttle::sync::Arc;
use shuttle::sync::atomic::{AtomicBool, Ordering};

pub use shuttle::thread::{Result, sleep, yield_now};

/// Configures a thread.
#[derive(Debug, Default)]
pub struct Builder {
    name: String,
}

/// The handle of a thread. Unlike that of shuttle, it has `is_finished`.
#[derive(Debug)]
pub struct JoinHandle<T> {
    inner: shuttle::thread::JoinHandle<T>,
    finished: Arc<AtomicBool>,
}

impl Builder {
    /// A thread without a name.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the name.
    #[must_use]
    pub fn name(self, name: String) -> Self {
        Self { name }
    }

    /// Starts the thread.
    ///
    /// # Errors
    /// Never. The signature is that of the standard library.
    pub fn spawn<T: Send + 'static>(
        self,
        run: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<JoinHandle<T>> {
        let finished = Arc::new(AtomicBool::new(false));
        let flag = finished.clone();
        let inner = shuttle::thread::Builder::new().name(self.name).spawn(move || {
            let result = run();
            flag.store(true, Ordering::SeqCst);
            result
        })?;
        Ok(JoinHandle { inner, finished })
    }
}

/// Starts a thread without a name.
pub fn spawn<T: Send + 'static>(run: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    Builder::new().spawn(run).expect("shuttle starts a thread")
}

impl<T> JoinHandle<T> {
    /// Waits for the end of the thread.
    ///
    /// # Errors
    /// The payload of its panic.
    pub fn join(self) -> Result<T> {
        self.inner.join()
    }

    /// Whether the thread has ended.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.finished.load(Ordering::SeqCst)
    }
}
