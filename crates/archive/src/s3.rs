//! Objects in S3, with blocking calls. `object_store` signs and retries the requests, and finds the credentials.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use object_store::aws::AmazonS3;
use object_store::client::HttpError;
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::path::{DELIMITER, Path as Key};
use object_store::{
    BackoffConfig, Extensions, GetOptions, ObjectStore, ObjectStoreExt, PutOptions, RetryConfig,
};
use parking_lot::Mutex;
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

use crate::error::{ArchiveError, Log};
use crate::parallel;

mod variables;
mod transport;
pub mod transfer;

use transport::{SilenceMax, Transport};

/// How long a command repeats a failed request. Amazon refuses a request 15 minutes after it was signed.
pub const RETRY_TIMEOUT: Duration = Duration::from_secs(600);

/// The longest wait before a request is repeated.
const BACKOFF_MAX: Duration = Duration::from_secs(10);

/// Gets a [hiccup](is_hiccup) of a read, and the time of the read's first attempt. Waits, and says whether to repeat the read.
/// Only the thread that holds the mutex repeats its read, so a store that asks for fewer requests gets one at a time.
pub(crate) type Repeat = Arc<Mutex<dyn Fn(&ArchiveError, Instant) -> bool + Send>>;

/// An object or a prefix in a bucket. Its methods take names below that, or `""` for the object itself.
#[derive(Clone)]
pub struct S3 {
    /// `s3://bucket/key`, for messages.
    pub address: String,
    key: Key,
    store: AmazonS3,
    runtime: Handle,
    hiccups: Arc<AtomicU64>,
    /// Decides about a read that still fails after the retries of the library.
    pub(crate) repeat: Option<Repeat>,
    /// Keeps the thread of the runtime alive. Unlike a runtime, the sender may be dropped within a task of a node.
    _alive: Arc<oneshot::Sender<()>>,
}

impl S3 {
    /// The location that an `s3://` address names, or `None` for any other path. It sends no request.
    pub fn of(
        path: &Path,
        retry_timeout: Duration,
        log: Log,
    ) -> Result<Option<Self>, ArchiveError> {
        Self::with_variables(path, variables::of_process(), retry_timeout, log)
    }

    /// Like [`Self::of`], with these variables in place of the environment of the process.
    pub fn with_variables(
        path: &Path,
        variables: impl IntoIterator<Item = (String, String)>,
        retry_timeout: Duration,
        log: Log,
    ) -> Result<Option<Self>, ArchiveError> {
        let Some(address) = path.to_str().and_then(|path| path.strip_prefix("s3://")) else {
            return Ok(None);
        };
        let (bucket, key) = parse(address)?;
        let address = format!("s3://{}", address.trim_end_matches('/'));
        let backoff = BackoffConfig { max_backoff: BACKOFF_MAX, ..BackoffConfig::default() };
        let retry = RetryConfig { backoff, max_retries: usize::MAX, retry_timeout };
        let variables = variables::Variables::of(variables.into_iter());
        // Not all stores can delete several objects with one request.
        let builder = variables.builder()?.with_disable_bulk_delete(true);
        let builder = builder.with_bucket_name(bucket).with_retry(retry);
        let transport = Transport::new(variables, log)?;
        let hiccups = Arc::clone(&transport.hiccups);
        let store = builder.with_http_connector(transport).build();
        let store = store.map_err(failed(format!("use {address}")))?;
        // Requests block the threads of their callers. The thread of the runtime only runs the timers between retries.
        let runtime = Builder::new_current_thread().enable_time().build();
        let runtime = runtime.map_err(ArchiveError::file("start a thread"))?;
        let handle = runtime.handle().clone();
        let (alive, dropped) = oneshot::channel();
        let thread = std::thread::Builder::new().spawn(move || runtime.block_on(dropped).is_ok());
        thread.map_err(ArchiveError::file("start a thread"))?;
        Ok(Some(Self {
            address,
            key,
            store,
            runtime: handle,
            hiccups,
            repeat: None,
            _alive: Arc::new(alive),
        }))
    }

    /// Whether the address has no key, and so can't be an object.
    pub fn is_bucket(&self) -> bool {
        self.key.as_ref().is_empty()
    }

    /// The size of the object, if there is one.
    pub fn size(&self) -> Result<Option<u64>, ArchiveError> {
        if self.is_bucket() {
            return Ok(None);
        }
        let found = self.runtime.block_on(self.store.head(&self.key));
        let found = optional(found).map_err(self.failed("look up", ""))?;
        // Some servers show a prefix as an empty object.
        Ok(found.map(|object| object.size).filter(|&size| size > 0))
    }

    /// Like [`Self::size`], for an address that may be a prefix. A policy for `likes/*` forbids to look up `likes` itself.
    pub fn size_unless_prefix(&self) -> Result<Option<u64>, ArchiveError> {
        match self.size() {
            Err(error)
                if is_denied(&error) && (!self.list("")?.is_empty() || !self.is_listed()) =>
            {
                Ok(None)
            }
            result => result,
        }
    }

    /// Whether the prefix above may be listed, and has the object.
    fn is_listed(&self) -> bool {
        let mut parts = Vec::from_iter(self.key.parts());
        parts.pop();
        let listed =
            self.runtime.block_on(self.store.list_with_delimiter(Some(&Key::from_iter(parts))));
        listed.is_ok_and(|listed| {
            listed.objects.iter().any(|object| object.location == self.key && object.size > 0)
        })
    }

    /// How many requests have met a [hiccup](is_hiccup) so far.
    pub(crate) fn hiccups(&self) -> u64 {
        self.hiccups.load(Ordering::Relaxed)
    }

    /// The names of the prefixes and objects directly below `folder`. A failed page does not repeat the earlier pages.
    pub(crate) fn list(&self, folder: &str) -> Result<Vec<String>, ArchiveError> {
        let key = self.at(folder);
        let prefix = (!key.as_ref().is_empty()).then(|| format!("{key}{DELIMITER}"));
        let mut options =
            PaginatedListOptions { delimiter: Some(DELIMITER.into()), ..Default::default() };
        // Two pages can have the same prefix.
        let mut names = BTreeSet::new();
        loop {
            let page = self.repeated(|| {
                let page = self.store.list_paginated(prefix.as_deref(), options.clone());
                self.runtime.block_on(page).map_err(self.failed("list", folder))
            })?;
            let objects = page.result.objects.into_iter().map(|object| object.location);
            let keys = page.result.common_prefixes.into_iter().chain(objects);
            names.extend(keys.filter_map(|key| key.filename().map(str::to_owned)));
            options.page_token = page.page_token.filter(|token| !token.is_empty());
            if options.page_token.is_none() {
                return Ok(Vec::from_iter(names));
            }
        }
    }

    /// The content of a small object, if it exists. `silence_max` shortens the wait for an answer, until the read is
    /// [repeated](Repeat).
    pub(crate) fn read(
        &self,
        name: &str,
        mut silence_max: Option<Duration>,
    ) -> Result<Option<Vec<u8>>, ArchiveError> {
        let bytes = self.repeated(|| {
            let options =
                GetOptions { extensions: limited(silence_max.take()), ..Default::default() };
            let read = async { self.store.get_opts(&self.at(name), options).await?.bytes().await };
            optional(self.runtime.block_on(read)).map_err(self.failed("read", name))
        })?;
        Ok(bytes.map(Vec::from))
    }

    /// Whether an object exists. `silence_max` shortens the wait for an answer.
    pub(crate) fn has(&self, name: &str, silence_max: Duration) -> Result<bool, ArchiveError> {
        let extensions = limited(Some(silence_max));
        let options = GetOptions { head: true, extensions, ..Default::default() };
        let found = self.runtime.block_on(self.store.get_opts(&self.at(name), options));
        Ok(optional(found).map_err(self.failed("look up", name))?.is_some())
    }

    pub(crate) fn write(
        &self,
        name: &str,
        bytes: Vec<u8>,
        silence_max: Option<Duration>,
    ) -> Result<(), ArchiveError> {
        let options = PutOptions { extensions: limited(silence_max), ..Default::default() };
        let written =
            self.runtime.block_on(self.store.put_opts(&self.at(name), bytes.into(), options));
        written.map(drop).map_err(self.failed("write", name))
    }

    fn repeated<T>(
        &self,
        mut read: impl FnMut() -> Result<T, ArchiveError>,
    ) -> Result<T, ArchiveError> {
        let began = Instant::now();
        let mut turn = None;
        loop {
            let result = read();
            let (Err(error), Some(repeat)) = (&result, &self.repeat) else { return result };
            if !is_hiccup(error) {
                return result;
            }
            if turn.is_none() {
                turn = repeat.try_lock();
            }
            match &turn {
                Some(decide) if !decide(error, began) => return result,
                Some(_) => {}
                // The other thread lets go when the store answers again, so this read needs no further pause.
                None => turn = Some(repeat.lock()),
            }
        }
    }

    /// Deletes objects in `folder`, a few at a time.
    pub(crate) fn delete(&self, folder: &str, names: &[String]) -> Result<(), ArchiveError> {
        let delete = |name: &String| {
            let key = self.at(&format!("{folder}/{name}"));
            optional(self.runtime.block_on(self.store.delete(&key)))
        };
        let deleted = parallel::map(names, &delete).try_for_each(|result| result.map(drop));
        deleted.map_err(self.failed("delete", folder))
    }

    fn at(&self, name: &str) -> Key {
        self.key.parts().chain(Key::from(name).parts()).collect()
    }

    fn failed(
        &self,
        action: &str,
        name: &str,
    ) -> impl FnOnce(object_store::Error) -> ArchiveError + use<> {
        let name = name.trim_start_matches('/');
        failed(format!("{action} {}/{name}", self.address).trim_end_matches('/').to_owned())
    }
}

/// The bucket and the key in what follows `s3://`.
fn parse(address: &str) -> Result<(&str, Key), ArchiveError> {
    let (bucket, key) = address.split_once('/').unwrap_or((address, ""));
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    if bucket.is_empty() || !bucket.chars().all(is_allowed) {
        // Without the address, because it may be invalid for having a password.
        return Err(ArchiveError::Usage(
            "invalid bucket in the S3 address; use s3://bucket/prefix, and set the server in AWS_ENDPOINT_URL and the \
             credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                .to_owned(),
        ));
    }
    let key = Key::parse(key).map_err(|_| {
        ArchiveError::Usage(format!("invalid S3 key {key:?}; remove parts that are empty, . or .."))
    })?;
    Ok((bucket, key))
}

/// Whether S3 has refused access to an object.
pub(crate) fn is_denied(error: &ArchiveError) -> bool {
    let ArchiveError::S3 { source, .. } = error else { return false };
    matches!(**source, object_store::Error::PermissionDenied { .. })
}

/// Whether a request to S3 has got no answer, or the status 408, 429 or 5xx. The same request may succeed a moment later.
#[must_use]
pub fn is_hiccup(error: &ArchiveError) -> bool {
    let ArchiveError::S3 { source, .. } = error else { return false };
    let mut causes = std::iter::successors(source.source(), |&cause| cause.source());
    causes.any(|cause| cause.is::<HttpError>())
}

/// Tells the transport how long a request may be silent.
fn limited(silence_max: Option<Duration>) -> Extensions {
    let mut extensions = Extensions::new();
    if let Some(time) = silence_max {
        extensions.insert(SilenceMax(time));
    }
    extensions
}

fn optional<T>(result: object_store::Result<T>) -> object_store::Result<Option<T>> {
    match result {
        Err(object_store::Error::NotFound { .. }) => Ok(None),
        result => result.map(Some),
    }
}

fn failed(what: String) -> impl FnOnce(object_store::Error) -> ArchiveError {
    |source| ArchiveError::S3 { what, source: Box::new(source) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_bucket_and_may_have_a_key() {
        for (address, key) in [("b", ""), ("b/", ""), ("b/a/c d/", "a/c d")] {
            assert_eq!(parse(address).unwrap(), ("b", Key::parse(key).unwrap()));
        }
        for address in ["", "/a", "b/a//c", "b/../c", "id:hunter2@b/a", "host:9000/b"] {
            let error = parse(address).unwrap_err().to_string();
            assert!(error.starts_with("invalid") && !error.contains("hunter2"), "{error}");
        }
    }
}
