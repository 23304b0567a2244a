//! A bounded queue between the threads that log and the output, so that a reader of the log that stalls can't stop the node.
//!
//! `tracing-appender` has such a queue too. But if that queue is full at the exit, the library prints to standard output.
//! Standard output usually has the same stalled reader, so the process would never end.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::time::{Duration, Instant};

/// Lines that wait for the output, a few MB. Further lines are dropped, and the log later says how many.
const LINES_MAX: usize = 16_384;

/// How long an exit waits for the output to take the last lines.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// The time between two checks whether the output has taken all lines.
const FLUSH_INTERVAL: Duration = Duration::from_millis(1);

/// The end of the queue that takes lines. Each call of `write` is one line, and never waits.
#[derive(Clone)]
pub struct LogQueue {
    lines: SyncSender<Vec<u8>>,
    counts: Arc<Counts>,
}

#[derive(Default)]
struct Counts {
    /// Lines that are in the queue or being written.
    waiting: AtomicU64,
    /// Lines that were dropped, and that the log has not mentioned yet.
    dropped: AtomicU64,
}

impl LogQueue {
    /// Starts the thread that writes to `output`. That thread calls `on_dropped` with the number of dropped lines, once
    /// the queue has room again.
    pub(super) fn start(
        output: impl Write + Send + 'static,
        on_dropped: impl Fn(u64) + Send + 'static,
    ) -> io::Result<Self> {
        let (lines, queue) = mpsc::sync_channel(LINES_MAX);
        let counts = Arc::<Counts>::default();
        let shared = counts.clone();
        let run = move || write_all(&queue, output, &shared, on_dropped);
        std::thread::Builder::new().name("log".to_owned()).spawn(run)?;
        Ok(Self { lines, counts })
    }

    /// Adds a text, unless the queue is full.
    pub fn push(&self, text: impl Into<Vec<u8>>) {
        // Count the line before it is sent. Otherwise the thread could subtract it first, and the counter would wrap.
        self.counts.waiting.fetch_add(1, Ordering::SeqCst);
        if self.lines.try_send(text.into()).is_err() {
            self.counts.dropped.fetch_add(1, Ordering::SeqCst);
            self.counts.waiting.fetch_sub(1, Ordering::SeqCst);
        }
    }

    /// Waits until the output has taken all lines, for at most [`FLUSH_TIMEOUT`].
    pub fn drain(&self) {
        let end = Instant::now() + FLUSH_TIMEOUT;
        while self.counts.waiting.load(Ordering::SeqCst) > 0 && Instant::now() < end {
            std::thread::sleep(FLUSH_INTERVAL);
        }
    }
}

impl Write for LogQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.push(line);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn write_all(
    queue: &Receiver<Vec<u8>>,
    mut output: impl Write,
    counts: &Counts,
    on_dropped: impl Fn(u64),
) {
    for line in queue {
        // If the output is closed, nothing more can be done.
        let _ = output.write_all(&line);
        let has_room = counts.waiting.load(Ordering::SeqCst) <= LINES_MAX as u64 / 2;
        if has_room && counts.dropped.load(Ordering::SeqCst) > 0 {
            on_dropped(counts.dropped.swap(0, Ordering::SeqCst));
        }
        counts.waiting.fetch_sub(1, Ordering::SeqCst);
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn a_stalled_reader_stops_no_one_and_each_line_is_written_or_counted() {
        let (mut reader, writer) = io::pipe().unwrap();
        let (report, dropped) = mpsc::channel();
        let queue = LogQueue::start(writer, move |lines| report.send(lines).unwrap()).unwrap();
        let (line, lines) = ([b'x'; 100], 2 * LINES_MAX);
        (0..lines).for_each(|_| queue.push(line));
        queue.drain();
        drop(queue);
        let mut written = Vec::new();
        reader.read_to_end(&mut written).unwrap();
        let dropped = dropped.iter().sum::<u64>() as usize;
        assert!(dropped > 0 && dropped <= LINES_MAX, "{dropped}");
        assert_eq!(written.len() / line.len() + dropped, lines);
    }
}
