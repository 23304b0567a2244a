//! A client that reads continuously and measures the latency.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use likewise_harness::client::agent;
use likewise_harness::wait::TIMEOUT;

/// The time between two reads, which keeps the load low.
const PAUSE: Duration = Duration::from_millis(10);

/// A reading client.
pub(crate) struct Reader {
    stopped: Arc<AtomicBool>,
    times: Arc<Mutex<Vec<Duration>>>,
    thread: Option<JoinHandle<()>>,
}

/// The latency of reads.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Times {
    pub(crate) median: Duration,
    pub(crate) p99: Duration,
}

impl Reader {
    /// Reads a count from the node at `url` until it is stopped. Any other response fails the drill.
    pub(crate) fn start(url: &str) -> Self {
        let url = format!("{url}/v1/posts/post-0");
        let (stopped, times) =
            (Arc::<AtomicBool>::default(), Arc::<Mutex<Vec<Duration>>>::default());
        let (stop, recorded) = (stopped.clone(), times.clone());
        let thread = std::thread::spawn(move || {
            let agent = agent(TIMEOUT);
            while !stop.load(Ordering::Relaxed) {
                let began = Instant::now();
                let mut answer = agent.get(&url).call().unwrap();
                let body = answer.body_mut().read_to_string().unwrap();
                assert_eq!(answer.status(), 200, "{url}: {body}");
                recorded.lock().unwrap().push(began.elapsed());
                std::thread::sleep(PAUSE);
            }
        });
        Self { stopped, times, thread: Some(thread) }
    }

    /// The latency of the reads since the last call.
    pub(crate) fn times(&self) -> Times {
        let has_failed = self.thread.as_ref().is_some_and(JoinHandle::is_finished);
        assert!(!has_failed, "a read failed");
        let mut times = std::mem::take(&mut *self.times.lock().unwrap());
        assert!(!times.is_empty(), "no read has finished");
        times.sort_unstable();
        Times { median: times[times.len() / 2], p99: times[times.len() * 99 / 100] }
    }

    /// Stops the client, and returns the latency of its last reads.
    pub(crate) fn stop(mut self) -> Times {
        let times = self.times();
        self.stopped.store(true, Ordering::Relaxed);
        let thread = self.thread.take().unwrap();
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        times
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.stopped.store(true, Ordering::Relaxed);
    }
}
