//! Keeps the keys of an identity provider current, and decides what a JWT with an unknown key means.
//!
//! Providers replace their keys without notice, and a 401 makes an app log its user out. So the node refuses such a JWT
//! only if a recent fetch lacks the key, and that fetch began after the node first saw the key:
//!
//! ```text
//! unknown key ──> fetch ──> the key is in the set      ──> the JWT is verified
//!                           the key is not in the set  ──> Denial::Key
//!                           no answer, or none so far  ──> Denial::KeysUnavailable
//! ```
//!
//! While the provider can't be reached, the last keys stay in use.

use std::collections::HashMap;
use std::hash::BuildHasher;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::file_error::AccessFileError;
use crate::jwks::Keys;
use crate::jwt::{ClaimRules, Verifier};
use crate::reload::Reloaded;

/// The interval between fetches while all is well.
const REFRESH_INTERVAL: Duration = Duration::from_secs(600);

/// The interval between fetches after a failure, and between their errors in the log. A fetch is recent for as long.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// The minimum pause between fetches, so that JWTs with invented keys can't flood the provider.
const PAUSE: Duration = Duration::from_secs(2);

/// How long a request waits for keys before it is told to retry. Longer than [`PAUSE`].
const WAIT_TIME: Duration = Duration::from_secs(3);

/// Requests that wait for keys. Further ones are told to retry at once: they are not authenticated, and must not fill
/// the node's slots for requests.
const WAITERS_MAX: usize = 64;

/// Unknown keys that are remembered. At the limit all are forgotten, and their JWTs wait for another fetch.
const UNKNOWN_KEYS_MAX: usize = 1_024;

/// The keys from a URL.
pub(crate) struct Provider {
    pub(crate) verifier: Reloaded<Verifier>,
    rules: ClaimRules,
    load: Box<dyn Fn() -> Result<Keys, AccessFileError> + Send + Sync>,
    status: watch::Sender<Status>,
    /// When each unknown key was first seen, by a hash of the JWT's header.
    unknown_keys: Mutex<HashMap<u64, Instant>>,
    requested: Notify,
    waiters: Semaphore,
}

/// The result of the last fetch.
#[derive(Clone, Copy, Default)]
struct Status {
    /// When the fetch began, if it returned a valid set.
    fetched: Option<Instant>,
    /// If the fetch returned no usable key: when such an error was last logged.
    error_logged: Option<Instant>,
}

impl Provider {
    /// Fetches the keys once. The node starts also if that fails. `load` may block.
    pub(crate) fn new(
        rules: ClaimRules,
        load: impl Fn() -> Result<Keys, AccessFileError> + Send + Sync + 'static,
    ) -> Self {
        let provider = Self {
            verifier: Reloaded::new(Verifier::with_rules(Keys::default(), &rules)),
            rules,
            load: Box::new(load),
            status: watch::Sender::default(),
            unknown_keys: Mutex::default(),
            requested: Notify::new(),
            waiters: Semaphore::new(WAITERS_MAX),
        };
        provider.fetch();
        provider
    }

    /// Fetches the keys again and again. Adds 1 to `stale` while the last fetch returned no usable key.
    pub(crate) async fn run(self: Arc<Self>, stale: Gauge) {
        loop {
            let has_failed = self.status.borrow().error_logged.is_some();
            let interval = if has_failed { RETRY_INTERVAL } else { REFRESH_INTERVAL };
            stale.inc_by(has_failed.into());
            // Both waits must end: a request can shorten the interval, but never below the pause.
            let _ = tokio::join!(sleep(PAUSE), timeout(interval, self.requested.notified()));
            let provider = self.clone();
            if tokio::task::spawn_blocking(move || provider.fetch()).await.is_err() {
                // The runtime is shutting down.
                return;
            }
            stale.dec_by(has_failed.into());
        }
    }

    /// Requests a fetch.
    pub(crate) fn request_fetch(&self) {
        self.requested.notify_one();
    }

    /// Whether [`Self::verifier`] is new enough to refuse this JWT for its unknown key.
    ///
    /// The last fetch must have begun after this node first saw the key. An earlier fetch may have missed a key that the
    /// provider has added since, and a refusal would then log out a user whose JWT is valid.
    pub(crate) fn is_current_for(&self, jwt: &str) -> bool {
        let mut unknown_keys = self.unknown_keys.lock();
        if unknown_keys.len() >= UNKNOWN_KEYS_MAX {
            unknown_keys.clear();
        }
        // The header of a JWT names its key. So all JWTs with the same header wait for the same fetch.
        let key = unknown_keys.hasher().hash_one(jwt.split('.').next());
        let first_seen = *unknown_keys.entry(key).or_insert_with(Instant::now);
        let fetched = self.status.borrow().fetched;
        fetched.is_some_and(|fetched| fetched > first_seen && fetched.elapsed() < RETRY_INTERVAL)
    }

    /// Repeats `attempt` after each fetch, until it has a result, a fetch fails, or [`WAIT_TIME`] has passed.
    pub(crate) async fn wait_for<T>(&self, attempt: impl Fn() -> Option<T>) -> Option<T> {
        let _permit = self.waiters.try_acquire().ok()?;
        // Subscribe before the first attempt. Otherwise a fetch that ends between the two would go unnoticed.
        let mut status = self.status.subscribe();
        let attempts = async move {
            loop {
                if let Some(result) = attempt() {
                    return Some(result);
                }
                status.changed().await.ok()?;
                let has_failed = status.borrow().fetched.is_none();
                if has_failed {
                    return None;
                }
            }
        };
        timeout(WAIT_TIME, attempts).await.ok()?
    }

    fn fetch(&self) {
        let began = Instant::now();
        let (keys, error) = match (self.load)() {
            Ok(keys) => (Some(keys), None),
            // The provider has withdrawn its keys.
            Err(error) if error.lacks_usable_key() => (Some(Keys::default()), Some(error)),
            Err(error) => (None, Some(error)),
        };
        let fetched = keys.is_some().then_some(began);
        // Store the keys before the status that announces them. Unchanged keys keep their cache of verified JWTs, because
        // any client can cause a fetch.
        let current = self.verifier.now();
        if let Some(keys) = keys.filter(|keys| keys.hash != current.keys.hash) {
            if keys.skipped != current.keys.skipped {
                keys.log_skipped();
            }
            self.verifier.set(Verifier::with_rules(keys, &self.rules));
        }
        let error_logged = error.map(|error| self.log(&error));
        self.status.send_replace(Status { fetched, error_logged });
    }

    /// Logs an error unless one was logged recently, and returns the time of the last line.
    fn log(&self, error: &AccessFileError) -> Instant {
        let logged = self.status.borrow().error_logged;
        if let Some(logged) = logged.filter(|logged| logged.elapsed() < RETRY_INTERVAL) {
            return logged;
        }
        let what = "the keys of JWTs";
        if self.verifier.now().keys.count() == 0 {
            tracing::error!(what, %error, "no JWT is accepted until a usable key is fetched; trying again soon");
        } else {
            tracing::error!(what, %error, "keeping the previous version, and trying again soon");
        }
        Instant::now()
    }
}

#[cfg(test)]
mod tests;
