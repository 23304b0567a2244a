//! Sends the requests of `object_store` with `ureq`, which the program has anyway, and whose root certificates are
//! compiled in. A request blocks its thread.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http_body_util::BodyExt;
use likewise_access::authorities;
use md5::{Digest, Md5};
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use parking_lot::Mutex;
use ureq::http::{HeaderValue, Method, Request, StatusCode, Uri};
use ureq::{Agent, AsSendBody, Proxy};

use super::variables::{FALLBACK_PROXIES, PROXIES, Variables};
use crate::error::{ArchiveError, Log};
use crate::parallel::SMALL_IN_FLIGHT_MAX;

/// How long finding the server may take, and how long opening a connection may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a connection may be silent. A request has no other time limit, so a slow transfer goes on.
const SILENCE_MAX: Duration = Duration::from_secs(20);

/// The slowest upload, in bytes a second. Buffers and proxies can take a whole body at once, and the connection is then
/// silent until they have passed it on.
const UPLOAD_RATE_MIN: u32 = 16 << 10;

/// After this many failures, a server that has never answered is not asked again, because its address is probably wrong.
const FIRST_FAILURES_MAX: usize = 5;

/// Failures that are retried are reported this often.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// The largest response in bytes, several times the largest piece. A longer one is an error.
const RESPONSE_BYTES_MAX: u64 = 64 << 20;

/// An extension of a request, which replaces [`SILENCE_MAX`].
#[derive(Clone, Copy)]
pub(super) struct SilenceMax(pub(super) Duration);

/// An answer with which the server asks for another attempt.
#[derive(Debug, thiserror::Error)]
#[error("{0} {1:?}")]
struct Unavailable(StatusCode, String);

#[derive(Clone)]
pub(super) struct Transport {
    agent: Agent,
    variables: Arc<Variables>,
    log: Log,
    /// Counts the requests that have met a [hiccup](super::is_hiccup), even if a repetition has succeeded.
    pub(super) hiccups: Arc<AtomicU64>,
}

/// The requests to one server: S3, or the service for credentials.
#[derive(Debug)]
struct Server {
    transport: Transport,
    has_answered: AtomicBool,
    /// The failures before the first answer.
    failures: AtomicUsize,
    /// Whether the next request goes through the proxy of `HTTP_PROXY`, if no other proxy is set.
    uses_fallback: AtomicBool,
    warned: Mutex<Option<Instant>>,
}

impl Transport {
    pub(super) fn new(variables: Variables, log: Log) -> Result<Self, ArchiveError> {
        for name in variables.unusable_proxies() {
            // The value may contain a password.
            log(&format!(
                "warning: ignoring {name}, which names no HTTP proxy; to reach S3 through a proxy, use a URL such \
                 as http://proxy.example.org:3128"
            ));
        }
        let tls = match variables.get("AWS_CA_BUNDLE") {
            Some(file) => authorities::of_file(Path::new(file)).map_err(ArchiveError::file(
                format!("read the certificates of AWS_CA_BUNDLE {file}"),
            ))?,
            None => authorities::public(),
        };
        let config = Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            // Otherwise most of the requests that run at once would need a new connection.
            .max_idle_connections(SMALL_IN_FLIGHT_MAX)
            .max_idle_connections_per_host(SMALL_IN_FLIGHT_MAX)
            .tls_config(tls.build())
            .timeout_connect(Some(CONNECT_TIMEOUT));
        let agent = config.build().into();
        Ok(Self { agent, variables: Arc::new(variables), log, hiccups: Arc::default() })
    }

    fn send(
        &self,
        request: Request<impl AsSendBody>,
        proxy: Option<Proxy>,
        body_bytes: usize,
        has_answered: bool,
    ) -> Result<ureq::http::Response<Vec<u8>>, ureq::Error> {
        let shortened = request.extensions().get::<SilenceMax>().map(|max| max.0);
        // A limit for finding the server takes another thread for each request, which a container may not allow. The
        // system's own limit is enough for a name that has worked, unless the request is urgent.
        let resolving = (!has_answered || shortened.is_some()).then_some(CONNECT_TIMEOUT);
        let silence = Some(
            shortened.unwrap_or(SILENCE_MAX)
                + Duration::from_secs(body_bytes as u64) / UPLOAD_RATE_MIN,
        );
        let request = self.agent.configure_request(request).proxy(proxy).timeout_resolve(resolving);
        let request = request.timeout_per_read(silence).timeout_per_write(silence).build();
        let (mut head, body) = self.agent.run(request)?.into_parts();
        let mut body = body.into_with_config().limit(RESPONSE_BYTES_MAX).read_to_vec()?;
        if !head.status.is_success() {
            body = reason(&String::from_utf8_lossy(&body)).into_bytes();
            // Amazon reports a stalled upload with the status 400, which the library would not retry.
            if body.starts_with(b"RequestTimeout") {
                head.status = StatusCode::REQUEST_TIMEOUT;
            }
        }
        Ok(ureq::http::Response::from_parts(head, body))
    }
}

impl std::fmt::Debug for Transport {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Transport").finish_non_exhaustive()
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(Server {
            transport: self.clone(),
            has_answered: AtomicBool::new(false),
            failures: AtomicUsize::new(0),
            uses_fallback: AtomicBool::new(false),
            warned: Mutex::new(None),
        }))
    }
}

impl Server {
    /// The proxy for a request. Until the server has answered, the attempts alternate between no proxy and the fallback.
    fn proxy(&self, uri: &Uri, uses_fallback: bool) -> Option<Proxy> {
        let variables = &self.transport.variables;
        let usual = variables.proxy(&PROXIES, uri);
        if usual.is_some() || !uses_fallback {
            return usual;
        }
        let fallback = variables.proxy(&FALLBACK_PROXIES, uri)?;
        if !self.has_answered.load(Ordering::Relaxed) {
            let host = uri.host().unwrap_or_default();
            self.warn(&format!(
                "{host} can't be reached directly, so the request now goes through HTTP_PROXY; set HTTPS_PROXY to use \
                 that proxy at once"
            ));
        }
        Some(fallback)
    }

    /// Tells the user why nothing seems to happen.
    fn warn(&self, problem: &str) {
        let mut warned = self.warned.lock();
        if warned.is_none_or(|warned| warned.elapsed() >= WARNING_INTERVAL) {
            (self.transport.log)(&format!("warning: a request to S3 is repeated: {problem}"));
            *warned = Some(Instant::now());
        }
    }
}

#[async_trait]
impl HttpService for Server {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (mut head, body) = request.into_parts();
        let body = body.collect().await?.to_bytes();
        let uses_fallback = self.uses_fallback.load(Ordering::Relaxed);
        let proxy = self.proxy(&head.uri, uses_fallback);
        if head.method == Method::PUT {
            // Object Lock requires a checksum. Some stores refuse the newer ones, but all know this one.
            let sum = HeaderValue::try_from(STANDARD.encode(Md5::digest(&body)));
            head.headers.insert("content-md5", sum.expect("base64 is valid in a header"));
        }
        let has_answered = self.has_answered.load(Ordering::Relaxed);
        let sent = match head.method {
            Method::PUT | Method::POST => self.transport.send(
                Request::from_parts(head, &body[..]),
                proxy,
                body.len(),
                has_answered,
            ),
            _ => self.transport.send(Request::from_parts(head, ()), proxy, 0, has_answered),
        };
        // The library gives up at the kind `Unknown`. It retries `Request`, which is safe for all requests of this program.
        let response = sent.map_err(|error| {
            self.transport.hiccups.fetch_add(1, Ordering::Relaxed);
            if self.has_answered.load(Ordering::Relaxed) {
                self.warn(&error.to_string());
                return HttpError::new(HttpErrorKind::Request, error);
            }
            self.uses_fallback.store(!uses_fallback, Ordering::Relaxed);
            if self.failures.fetch_add(1, Ordering::Relaxed) + 1 >= FIRST_FAILURES_MAX {
                return HttpError::new(HttpErrorKind::Unknown, error);
            }
            HttpError::new(HttpErrorKind::Request, error)
        })?;
        self.has_answered.store(true, Ordering::Relaxed);
        self.uses_fallback.store(uses_fallback, Ordering::Relaxed);
        let status = response.status();
        if status.is_server_error()
            || matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::REQUEST_TIMEOUT)
        {
            self.transport.hiccups.fetch_add(1, Ordering::Relaxed);
            let error = Unavailable(status, String::from_utf8_lossy(response.body()).into_owned());
            self.warn(&error.to_string());
            // The library repeats such a request too, but would hide the status in an error of a private type.
            return Err(HttpError::new(HttpErrorKind::Request, error));
        }
        Ok(response.map(Into::into))
    }
}

/// The code and the message of an error document. The rest may repeat the request, with its session token.
fn reason(document: &str) -> String {
    let element = |name| {
        let (_, rest) = document.split_once(name)?;
        rest.split('<').next()
    };
    Vec::from_iter(["<Code>", "<Message>"].into_iter().filter_map(element)).join(": ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_does_not_repeat_the_request() {
        let document = "<Error><Code>SignatureDoesNotMatch</Code><Message>Check your key</Message>\
                        <CanonicalRequest>x-amz-security-token:hunter2</CanonicalRequest></Error>";
        assert_eq!(reason(document), "SignatureDoesNotMatch: Check your key");
    }
}
