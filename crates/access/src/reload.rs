//! Reloads certificates, keys and token files while the node runs: on SIGHUP, and automatically after they change.
//!
//! ```text
//! start    Reloader::add(name, files, load) ──> Reloaded<T>, or an error that keeps the node from starting
//! running  Reloader::run: checks the files every CHECK_INTERVAL, and reloads those that changed
//! request  Reloaded::now() ──> Arc<T>, the last version that could be loaded
//! ```
//!
//! The reloader also runs the [`Provider`] of keys from a URL, in a task of its own: a slow server must not delay files.
//!
//! The function that loads a value decides what a mistake in its files means: see [`Loaded`]. A changed file is loaded
//! only once it has stayed the same for one interval, so that a file is not loaded while an editor replaces it. SIGHUP
//! loads all files at once, because the operator has finished writing them.
//!
//! Symbolic links are followed. Kubernetes updates a mounted secret by pointing the link `..data`
//! to another folder, so the path stays the same and leads to a new file.

use std::fmt::Display;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::RwLock;
use prometheus_client::metrics::gauge::Gauge;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};

use crate::provider::Provider;

/// The interval between checks of the files. A change takes effect after at most two of them, plus the time to load it.
pub(crate) const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// How long a file must stay as it was loaded, before its mistake or its absence takes effect. Two checks can find a file
/// missing by chance, in the middle of two replacements.
const DOUBT_TIME: Duration = Duration::from_millis(500);

/// The interval between checks of the file during that time.
const DOUBT_INTERVAL: Duration = Duration::from_millis(5);

/// Bytes of a file. A longer one is an error, so that a wrong path can't fill the memory.
pub(crate) const FILE_BYTES_MAX: u64 = 1 << 20;

/// The last version of a file's contents that could be loaded. Cheap to clone and to read.
pub struct Reloaded<T>(Arc<RwLock<Version<T>>>);

struct Version<T> {
    value: Arc<T>,
    /// Whether a later load has found [nothing](Loaded::Nothing).
    is_suspended: bool,
}

/// What a load has found, and what is wrong with the files.
pub(crate) enum Loaded<T, E> {
    /// The files are valid.
    Whole(T),
    /// The files have a mistake, and this part of them replaces the previous version.
    Part(T, E),
    /// No version is in force until the files are back.
    Nothing(E),
    /// Nothing changes.
    Failed(E),
}

impl<T> Clone for Reloaded<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> Reloaded<T> {
    pub(crate) fn new(first: T) -> Self {
        Self(Arc::new(RwLock::new(Version { value: Arc::new(first), is_suspended: false })))
    }

    pub(crate) fn set(&self, next: T) {
        *self.0.write() = Version { value: Arc::new(next), is_suspended: false };
    }

    /// Returns the last version. A request must call this only once, so that one version applies to all of it.
    pub fn now(&self) -> Arc<T> {
        self.0.read().value.clone()
    }

    /// Like [`Self::now`], but `None` while the files are [gone](Loaded::Nothing). Only this version may admit a client.
    pub(crate) fn in_force(&self) -> Option<Arc<T>> {
        let version = self.0.read();
        (!version.is_suspended).then(|| version.value.clone())
    }

    /// Puts the result of a load into force, and logs any mistake.
    fn apply(&self, what: &str, loaded: Loaded<T, impl Display>) {
        match loaded {
            Loaded::Whole(value) => self.set(value),
            Loaded::Part(value, error) => {
                self.set(value);
                log_part(what, &error);
            }
            Loaded::Nothing(error) => {
                self.0.write().is_suspended = true;
                tracing::error!(what, %error, "answering 503 to the clients that need this file; put it back and it reloads");
            }
            Loaded::Failed(error) => {
                tracing::error!(what, %error, "keeping the previous version; fix the file and it reloads");
            }
        }
    }
}

fn log_part(what: &str, error: &impl Display) {
    tracing::error!(what, %error, "using only the valid part of the file; fix the file and it reloads");
}

/// Watches files and reloads them.
pub struct Reloader {
    watched: Vec<Watched>,
    provider: Option<Arc<Provider>>,
    hangup: Signal,
    stale: Gauge,
}

impl Reloader {
    /// Creates a reloader without files. From then on, SIGHUP no longer ends the process.
    ///
    /// # Errors
    /// If the signal handler can't be installed.
    pub fn new() -> io::Result<Self> {
        let hangup = signal(SignalKind::hangup())?;
        Ok(Self { watched: Vec::new(), provider: None, hangup, stale: Gauge::default() })
    }

    /// Loads a value from files, now and whenever one of them changes. `what` is its name in logs,
    /// as in "the tokens". `load` may block, and must read the same files each time. After a failed reload, the previous
    /// version stays in use.
    ///
    /// # Errors
    /// If it can't be loaded now.
    pub fn add<T: Send + Sync + 'static, E: Display>(
        &mut self,
        what: &'static str,
        files: Vec<PathBuf>,
        load: impl Fn() -> Result<T, E> + Send + 'static,
    ) -> Result<Reloaded<T>, E> {
        self.add_with(what, files, move |_| load().map_or_else(Loaded::Failed, Loaded::Whole))
    }

    /// Like [`Self::add`], but `load` decides what a mistake means. At a reload, `load` gets the previous version.
    ///
    /// # Errors
    /// If not even a part can be loaded now.
    pub(crate) fn add_with<T: Send + Sync + 'static, E: Display>(
        &mut self,
        what: &'static str,
        files: Vec<PathBuf>,
        load: impl Fn(Option<&T>) -> Loaded<T, E> + Send + 'static,
    ) -> Result<Reloaded<T>, E> {
        // Read the metadata before the contents, so that a change during the load causes a reload.
        let marks = marks(&files);
        let (first, is_stale) = match load(None) {
            Loaded::Whole(value) => (value, false),
            Loaded::Part(value, error) => {
                log_part(what, &error);
                (value, true)
            }
            Loaded::Nothing(error) | Loaded::Failed(error) => return Err(error),
        };
        self.stale.inc_by(is_stale.into());
        let reloaded = Reloaded::new(first);
        let slot = reloaded.clone();
        let reload = Box::new(move |files: &[PathBuf], marks: &[Mark]| {
            let loaded = load(Some(&slot.now()));
            let (outcome, doubt_time) = match loaded {
                Loaded::Whole(_) => (Outcome::Current, Duration::ZERO),
                Loaded::Part(..) | Loaded::Nothing(_) => (Outcome::Stale, DOUBT_TIME),
                Loaded::Failed(_) => (Outcome::Stale, Duration::ZERO),
            };
            if !stay_unchanged(files, marks, doubt_time) {
                return Outcome::Disturbed;
            }
            slot.apply(what, loaded);
            outcome
        });
        self.watched.push(Watched {
            what,
            files,
            seen: marks.clone(),
            loaded: marks,
            reload,
            is_stale,
        });
        Ok(reloaded)
    }

    /// Runs `provider` too, and passes SIGHUP on to it.
    pub(crate) fn set_provider(&mut self, provider: Arc<Provider>) {
        self.provider = Some(provider);
    }

    /// The number of values whose files could not be loaded whole.
    pub fn stale(&self) -> Gauge {
        self.stale.clone()
    }

    /// Watches the files forever.
    pub async fn run(self) {
        let Self { mut watched, provider, mut hangup, stale } = self;
        // Dropping the set ends the task.
        let mut fetching = JoinSet::new();
        if let Some(provider) = provider.clone() {
            fetching.spawn(provider.run(stale.clone()));
        }
        let mut ticks = interval(CHECK_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let is_forced = tokio::select! {
                Some(()) = hangup.recv() => true,
                _ = ticks.tick(), if !watched.is_empty() => false,
            };
            if is_forced {
                tracing::info!(
                    files = watched.len(),
                    "received SIGHUP; reloading certificates, keys and tokens"
                );
                if let Some(provider) = &provider {
                    provider.request_fetch();
                }
            }
            let stale = stale.clone();
            // File access may block.
            let checked = tokio::task::spawn_blocking(move || {
                check(&mut watched, is_forced, &stale);
                watched
            });
            watched =
                checked.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()));
        }
    }
}

/// The metadata of a file that changes with its contents, or why the file can't be accessed.
type Mark = Result<[i64; 7], io::ErrorKind>;

/// How a reload has ended.
#[derive(PartialEq, Eq)]
enum Outcome {
    Current,
    /// The files could not be loaded whole.
    Stale,
    /// The files have changed during the load, so its result was dropped.
    Disturbed,
}

/// Reloads a value from files that have these marks.
type Reload = Box<dyn Fn(&[PathBuf], &[Mark]) -> Outcome + Send>;

/// A value that is loaded from files.
struct Watched {
    what: &'static str,
    files: Vec<PathBuf>,
    /// The marks at the last check.
    seen: Vec<Mark>,
    /// The marks before the last load, whether it succeeded or not.
    loaded: Vec<Mark>,
    reload: Reload,
    /// Whether the last load found a mistake.
    is_stale: bool,
}

fn check(watched: &mut [Watched], is_forced: bool, stale: &Gauge) {
    for value in watched {
        let was_stale = value.is_stale;
        value.check(is_forced);
        stale.inc_by(i64::from(value.is_stale) - i64::from(was_stale));
    }
}

impl Watched {
    /// Loads the value if its files have changed, and then stayed the same since the last check.
    fn check(&mut self, is_forced: bool) {
        let marks = marks(&self.files);
        // Marks that differ from those of the last check mean that the file may still be being written.
        let is_due = is_forced || marks != self.loaded && marks == self.seen;
        self.seen.clone_from(&marks);
        if !is_due {
            return;
        }
        let outcome = (self.reload)(&self.files, &marks);
        if outcome == Outcome::Disturbed {
            return;
        }
        // This holds even if the load fails, so that an invalid file causes one error and not one at each check.
        self.loaded = marks;
        self.is_stale = outcome == Outcome::Stale;
        if !self.is_stale {
            tracing::info!(what = self.what, files = ?self.files, "reloaded");
        }
    }
}

/// Whether the files have the `expected` marks now, and keep them for this time.
fn stay_unchanged(files: &[PathBuf], expected: &[Mark], time: Duration) -> bool {
    let began = Instant::now();
    while marks(files) == expected {
        if began.elapsed() >= time {
            return true;
        }
        std::thread::sleep(DOUBT_INTERVAL);
    }
    false
}

fn marks(files: &[PathBuf]) -> Vec<Mark> {
    files.iter().map(|file| mark(file)).collect()
}

fn mark(file: &Path) -> Mark {
    let metadata = std::fs::metadata(file).map_err(|error| error.kind())?;
    // Change time covers permissions too: fixing them must trigger a reload.
    Ok([
        metadata.dev().cast_signed(),
        metadata.ino().cast_signed(),
        metadata.size().cast_signed(),
        metadata.mtime(),
        metadata.mtime_nsec(),
        metadata.ctime(),
        metadata.ctime_nsec(),
    ])
}

/// Reads a file of at most [`FILE_BYTES_MAX`] bytes. Text becomes UTF-8 without a byte order mark.
///
/// # Errors
/// If it can't be read or is longer.
pub fn bytes(file: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(file)?.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        let message = format!("the file is longer than the limit of {FILE_BYTES_MAX} bytes");
        return Err(io::Error::other(message));
    }
    Ok(crate::text::as_utf8(bytes))
}

#[cfg(test)]
mod tests;
