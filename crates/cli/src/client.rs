//! The HTTP client of the command line. Errors contain the reason that the node gives.
//!
//! [`trust`] defines which TLS certificates it accepts.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use jiff::Timestamp;
use likewise_api::problem::ProblemDocument;
use likewise_api::writes::BulkAnswer;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use ureq::http::{HeaderMap, Response, StatusCode};
use ureq::typestate::WithoutBody;
use ureq::{Agent, Body, BodyReader, RequestBuilder};

use crate::args::NodeArgs;
use crate::client::answer::Answer;
use crate::client::token::Token;
use crate::client::trust::Trust;
use crate::error::{ClientError, excerpt};

pub mod answer;
pub(crate) mod current;
pub mod failover;
pub mod metrics_text;
mod redirects;
mod retry_after;
mod token;
pub(crate) mod trust;

/// How long opening a connection may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// How long the node may take to start its answer. A node waits less for its disk, so its own error arrives before
/// this timeout.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(60);

/// How long one connection for a stream of events lasts. The next one resumes after the last event.
const STREAM_TIMEOUT: Duration = Duration::from_secs(300);

/// The largest answer that is read into memory, in bytes. The longest real one, a page of 1,000 long ids, has about 1
/// MiB.
const ANSWER_BYTES_MAX: u64 = 16 << 20;

/// How often a request is sent to each node while the nodes answer that they are busy.
const ATTEMPTS_MAX: u32 = 30;

/// The longest time between these attempts, whatever the answer asks for.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(5);

/// All characters but those that RFC 3986 calls unreserved.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// A client of one node, or of several. It stays at a node, and keeps its connection open, until a request fails there.
pub struct Client {
    agent: Agent,
    /// The URLs of the nodes. There is at least one.
    bases: Vec<String>,
    /// The requests that have failed so far. Each failure selects the next URL.
    failures: AtomicUsize,
    token: Option<Token>,
}

impl Client {
    /// A client with the URL, the certificates and the token from the command line.
    ///
    /// # Errors
    /// If the URL is invalid, or the certificates or the token can't be read.
    pub fn of(node: &NodeArgs) -> Result<Self, ClientError> {
        let token = Token::find(node.token_file.as_deref())?;
        Self::with(&node.url, &Trust::of(node), token)
    }

    /// A client of the node at `url`, without a token. It connects with the first request.
    ///
    /// # Errors
    /// If the URL does not have the form `http://host:port` or `https://host:port`.
    pub fn new(url: &str) -> Result<Self, ClientError> {
        Self::trusting(url, &Trust::PublicCas)
    }

    /// Like [`Self::new`], with the certificates to trust.
    pub(crate) fn trusting(url: &str, trust: &Trust) -> Result<Self, ClientError> {
        Self::with(url, trust, None)
    }

    fn with(urls: &str, trust: &Trust, token: Option<Token>) -> Result<Self, ClientError> {
        let bases = urls.split(',').map(|url| base(url.trim())).collect::<Result<_, _>>()?;
        // Ignore proxies from the environment, which are usually for the web and can't reach the node.
        let mut config = Agent::config_builder()
            .http_status_as_error(false)
            .proxy(None)
            // Only `reading` raises this limit.
            .max_redirects(0)
            .middleware(redirects::check_target)
            .tls_config(trust.tls_config()?)
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .timeout_recv_response(Some(ANSWER_TIMEOUT));
        if let Some(token) = token.clone() {
            config = config.middleware(token);
        }
        let agent = config.build().into();
        Ok(Self { agent, bases, failures: AtomicUsize::new(0), token })
    }

    /// The URL of the node that gets the next request.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.bases[self.failures.load(Ordering::Relaxed) % self.bases.len()]
    }

    /// The header line with the token, if there is one, for code that writes raw requests.
    pub(crate) fn header_lines(&self) -> String {
        self.token.as_ref().map_or_else(String::new, Token::header_line)
    }

    /// GET, answered by JSON.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn get(&self, path: &str) -> Result<Answer, ClientError> {
        self.json(|| self.reading(path).call())
    }

    /// PUT without a body, answered by JSON.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn put(&self, path: &str) -> Result<Answer, ClientError> {
        self.json(|| self.agent.put(self.at(path)).send_empty())
    }

    /// DELETE, answered by JSON.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn delete(&self, path: &str) -> Result<Answer, ClientError> {
        self.json(|| self.agent.delete(self.at(path)).call())
    }

    /// POST of JSON or lines of JSON, answered by JSON.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn post(&self, path: &str, media_type: &str, body: &[u8]) -> Result<Answer, ClientError> {
        self.json(|| self.agent.post(self.at(path)).header("content-type", media_type).send(body))
    }

    /// POST of many likes, one JSON object a line. The answer counts the rejected ones, also if that is all of them.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the whole request.
    pub(crate) fn write_lines(&self, path: &str, lines: &[u8]) -> Result<BulkAnswer, ClientError> {
        let post = || self.agent.post(self.at(path)).header("content-type", "application/x-ndjson");
        let mut response = self.with_retries(|| post().send(lines))?;
        let text = self.text(&mut response)?;
        let status = response.status();
        match serde_json::from_str(&text) {
            Ok(answer) if !status.is_redirection() => Ok(answer),
            _ if !status.is_success() => Err(refused(status, response.headers(), &text)),
            _ => Err(ClientError::Answer { url: self.url().to_owned(), answer: text }),
        }
    }

    /// GET of a stream of events, after the one with this id. It ends after a few minutes, because a client can't
    /// notice otherwise that a node has disappeared without closing the connection.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn events(&self, path: &str, id: Option<&str>) -> Result<BodyReader<'static>, ClientError> {
        let response = self.with_retries(|| {
            let request = self.reading(path);
            let request = request.config().timeout_recv_body(Some(STREAM_TIMEOUT)).build();
            match id {
                Some(id) => request.header("last-event-id", id).call(),
                None => request.call(),
            }
        })?;
        Ok(self.accepted(response)?.into_body().into_reader())
    }

    /// GET of a text, without retries: the caller wants the current answer, also if that is 503.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn once(&self, path: &str) -> Result<String, ClientError> {
        self.whole(self.reading(path).call())
    }

    /// Like [`Self::once`], with a timeout for the whole answer.
    ///
    /// # Errors
    /// If the node does not answer in time, or refuses the request.
    pub fn within(&self, timeout: Duration, path: &str) -> Result<String, ClientError> {
        let request = self.reading(path).config().timeout_global(Some(timeout)).build();
        self.whole(request.call())
    }

    fn whole(&self, sent: Result<Response<Body>, ureq::Error>) -> Result<String, ClientError> {
        let response = sent.map_err(|source| self.unreachable(source))?;
        self.text(&mut self.accepted(response)?)
    }

    /// Passes on a successful response, and turns any other into the node's refusal.
    fn accepted(&self, mut response: Response<Body>) -> Result<Response<Body>, ClientError> {
        if response.status().is_success() {
            return Ok(response);
        }
        let text = self.text(&mut response)?;
        Err(refused(response.status(), response.headers(), &text))
    }

    /// Begins a GET, which is the only request that [follows redirects](redirects).
    fn reading(&self, path: &str) -> RequestBuilder<WithoutBody> {
        self.agent.get(self.at(path)).config().max_redirects(redirects::REDIRECTS_MAX).build()
    }

    fn at(&self, path: &str) -> String {
        format!("{}{path}", self.url())
    }

    fn json(
        &self,
        send: impl Fn() -> Result<Response<Body>, ureq::Error>,
    ) -> Result<Answer, ClientError> {
        let text = self.whole(Ok(self.with_retries(send)?))?;
        Answer::parse(self.url(), text)
    }

    /// Sends a request, and again while the node answers 503 or 429 with a time to wait. All requests of this program
    /// are safe to repeat. It does not retry if the voters have no majority: the node has already waited for them, and
    /// the user needs to see its answer.
    ///
    /// With several nodes, it asks each of them before it waits, and skips those that are down.
    fn with_retries(
        &self,
        send: impl Fn() -> Result<Response<Body>, ureq::Error>,
    ) -> Result<Response<Body>, ClientError> {
        self.retry_unless("/problems/no-majority", send)
    }

    fn retry_unless(
        &self,
        problem: &str,
        send: impl Fn() -> Result<Response<Body>, ureq::Error>,
    ) -> Result<Response<Body>, ClientError> {
        let mut attempts = 0;
        loop {
            attempts += 1;
            let mut wait = None;
            for untried in (0..self.bases.len()).rev() {
                let failures = self.failures.load(Ordering::Relaxed);
                match send() {
                    Ok(mut response) => match self.time_to_retry(&mut response, problem)? {
                        Some(time) if attempts < ATTEMPTS_MAX => wait = Some(time),
                        _ => return Ok(response),
                    },
                    Err(source) if untried == 0 && wait.is_none() => {
                        return Err(self.unreachable(source));
                    }
                    Err(_) => {}
                }
                // Requests of several threads that fail at the same node count once, so that no node is skipped.
                self.failures.fetch_max(failures + 1, Ordering::Relaxed);
            }
            std::thread::sleep(wait.unwrap_or_default().min(RETRY_AFTER_MAX));
        }
    }

    /// How long the node asks to wait before a retry. `None` if the response is final, or reports this `problem`.
    fn time_to_retry(
        &self,
        response: &mut Response<Body>,
        problem: &str,
    ) -> Result<Option<Duration>, ClientError> {
        let header = response.headers().get("retry-after");
        let wait =
            header.and_then(|text| retry_after::parse(text.to_str().ok()?, Timestamp::now()));
        let is_temporary = matches!(
            response.status(),
            StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS
        );
        let may_retry = wait.is_some() && is_temporary && self.problem_type(response)? != problem;
        Ok(wait.filter(|_| may_retry))
    }

    /// The type of the problem that the node reports.
    fn problem_type(&self, response: &mut Response<Body>) -> Result<String, ClientError> {
        let text = self.text(response)?;
        let problem = serde_json::from_str::<ProblemDocument>(&text);
        *response.body_mut() = Body::builder().data(text);
        Ok(problem.map(|problem| problem.r#type).unwrap_or_default())
    }

    fn text(&self, response: &mut Response<Body>) -> Result<String, ClientError> {
        let body = response.body_mut().with_config().limit(ANSWER_BYTES_MAX);
        let bytes = body.read_to_vec().map_err(|source| self.unreachable(source))?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// The error for an answer that ends too early.
    pub(crate) fn disconnected(&self, source: io::Error) -> ClientError {
        self.unreachable(ureq::Error::Io(source))
    }

    fn unreachable(&self, source: ureq::Error) -> ClientError {
        ClientError::Unreachable { url: self.url().to_owned(), source }
    }
}

/// A URL without its last slash.
fn base(url: &str) -> Result<String, ClientError> {
    let wrong = |remedy| Err(ClientError::url(url, remedy));
    let parts = url.split_once("://").filter(|(scheme, _)| matches!(*scheme, "http" | "https"));
    let Some((scheme, authority)) = parts else {
        return wrong("start it with http:// or https://, as in http://127.0.0.1:8080");
    };
    let authority = authority.trim_end_matches('/');
    if authority.is_empty() || authority.contains(['?', '#', '@', ' ']) {
        return wrong("use a host and a port, as in http://127.0.0.1:8080");
    }
    Ok(format!("{scheme}://{authority}"))
}

/// Fails if `--url` has several nodes. A command about one certain node must not go on to another.
pub(crate) fn check_one_node(node: &NodeArgs) -> Result<(), ClientError> {
    if node.url.contains(',') {
        return Err(ClientError::url(
            &node.url,
            "this command is about one node, so name only that one",
        ));
    }
    Ok(())
}

/// An id, percent-encoded for a path or a query.
#[must_use]
pub fn encoded(id: &str) -> String {
    utf8_percent_encode(id, ENCODED).to_string()
}

/// The error for a refusal, with the detail of its problem document, or else the text of the answer.
fn refused(status: StatusCode, headers: &HeaderMap, text: &str) -> ClientError {
    if status.is_redirection() {
        return ClientError::Refused { status, detail: redirects::explanation(headers) };
    }
    let document = serde_json::from_str::<ProblemDocument>(text);
    let detail = document.map_or_else(|_| excerpt(text), |document| document.detail);
    ClientError::Refused { status, detail }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_urls_are_wrong_usage() {
        for url in ["ftp://a", "127.0.0.1:8080", "http://", "https://", "http://a b", "http://u@h"]
        {
            assert_eq!(Client::new(url).err().map(|error| error.exit_code()), Some(2), "{url}");
        }
        assert_eq!(Client::new("http://[::1]:80/").unwrap().url(), "http://[::1]:80");
        assert_eq!(Client::new("https://a:80").unwrap().url(), "https://a:80");
        assert_eq!(Client::new("http://a:80/, http://b:80").unwrap().url(), "http://a:80");
        assert!(Client::new("http://a:80,b:80").is_err());
    }

    #[test]
    fn ids_are_percent_encoded() {
        assert_eq!(encoded("a/b?c=\u{e9} %"), "a%2Fb%3Fc%3D%C3%A9%20%25");
        assert_eq!(encoded("post-1_a.~"), "post-1_a.~");
    }
}
