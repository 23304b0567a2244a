//! The requests for the file `writer`.
//!
//! A lost request must not keep an owner silent until another node takes its lock. So a request waits only one tick for its
//! answer, unless the previous request has shown that the store is slower than that.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use likewise_archive::error::ArchiveError;
use likewise_archive::target::Target;
use likewise_archive::writer::{NAME, Record};

/// The file as it was at one moment.
pub(crate) struct Sighting {
    bytes: Option<Vec<u8>>,
    /// `None` if there was no file.
    pub(crate) record: Option<Record>,
    /// When the read began.
    pub(crate) time: Instant,
}

impl Sighting {
    fn read(target: &Target, limit: Option<Duration>) -> Result<Self, ArchiveError> {
        let time = Instant::now();
        let bytes = target.read_top(NAME, limit)?;
        // A disk that is not mounted is an outage, and no empty target.
        if bytes.is_none() && target.lacks_folder() {
            return Err(ArchiveError::NoFolder { target: target.to_string() });
        }
        let record = bytes.as_deref().map(Record::parse);
        Ok(Self { bytes, record, time })
    }

    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

/// Reads and writes the file.
pub(crate) struct WriterFile {
    tick: Duration,
    /// A store can be quick at reads and slow at writes.
    are_reads_slow: AtomicBool,
    are_writes_slow: AtomicBool,
}

impl WriterFile {
    pub(crate) fn new(tick: Duration) -> Self {
        Self { tick, are_reads_slow: false.into(), are_writes_slow: false.into() }
    }

    /// The first read of a start, for which a node with likes waits only two ticks. The request may be lost, or the store may
    /// be slow. So a second request begins after one tick, and the first answer counts.
    pub(crate) fn read_first(&self, target: &Target) -> Result<Sighting, ArchiveError> {
        let (sender, answers) = mpsc::channel();
        let begin_request = || {
            let (target, sender) = (target.clone(), sender.clone());
            thread::spawn(move || sender.send(Sighting::read(&target, None)).is_ok());
        };
        begin_request();
        if let Ok(answer) = answers.recv_timeout(self.tick) {
            return answer;
        }
        begin_request();
        answers.recv().expect("this thread has a sender")
    }

    pub(crate) fn read(&self, target: &Target) -> Result<Sighting, ArchiveError> {
        self.timed(&self.are_reads_slow, |limit| Sighting::read(target, limit))
    }

    pub(crate) fn write(&self, target: &Target, record: &Record) -> Result<(), ArchiveError> {
        self.timed(&self.are_writes_slow, |limit| target.write_top(NAME, record.to_bytes(), limit))
    }

    /// Gives a request its limit, and notes whether the request was slow.
    fn timed<T>(&self, is_slow: &AtomicBool, request: impl FnOnce(Option<Duration>) -> T) -> T {
        let limit = if is_slow.load(Ordering::Relaxed) { None } else { Some(self.tick) };
        let began = Instant::now();
        let result = request(limit);
        // The system's timer can end a wait a little early, and such a request must count as slow.
        is_slow.store(began.elapsed() >= self.tick - self.tick / 10, Ordering::Relaxed);
        result
    }
}
