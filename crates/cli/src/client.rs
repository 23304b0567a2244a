//! The HTTP client of the command line. Errors contain the reason that the node gives.
//!
//! [`failover`] chooses the node for a request, and [`trust`] defines which TLS certificates the client accepts.

use std::cell::Cell;
use std::io;
use std::time::Duration;

use jiff::Timestamp;
use likewise_access::tokens::TokenHash;
use likewise_api::problem::ProblemDocument;
use likewise_api::writes::BulkAnswer;
use likewise_args::{NodeArgs, port_variable};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use ureq::http::{HeaderMap, Response, StatusCode};
use ureq::typestate::WithoutBody;
use ureq::{Agent, Body, BodyReader, RequestBuilder};

use crate::client::answer::Answer;
use crate::client::failover::Nodes;
use crate::client::marks::Marked;
use crate::client::token::Token;
use crate::client::trust::Trust;
use crate::error::{ClientError, excerpt};

pub mod answer;
pub mod downloads;
pub mod failover;
mod marks;
pub mod metrics;
mod redirects;
pub(crate) mod retries;
mod retry_after;
mod token;
pub(crate) mod trust;

pub(crate) use likewise_api::users::NO_USER;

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

/// A request to the voters is not repeated after this problem. The node has already waited for them, and the user needs
/// to see its answer.
const NO_MAJORITY: &str = "/problems/no-majority";

/// All characters but those that RFC 3986 calls unreserved.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// A client of one node, or of several. It stays at a node, and keeps its connection open, until a request fails there.
pub struct Client {
    agent: Agent,
    nodes: Nodes,
    token: Option<Token>,
}

impl Client {
    /// A client with the URL, the certificates and the token from the command line.
    ///
    /// # Errors
    /// If the URL is invalid, or the certificates or the token can't be read.
    pub fn of(node: &NodeArgs) -> Result<Self, ClientError> {
        let token = Token::find(node.token_file.as_deref())?;
        Self::with(&node.url, &Trust::of(node), token, Marked::Accept)
    }

    /// Like [`Self::of`], for a command that must not use any [answer that may be old](marks). Fails before the command's
    /// work if no node is current.
    pub(crate) fn of_current_nodes(node: &NodeArgs) -> Result<Self, ClientError> {
        let token = Token::find(node.token_file.as_deref())?;
        let client = Self::with(&node.url, &Trust::of(node), token, Marked::Refuse)?;
        client.get(&read_of_all_shards())?;
        Ok(client)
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
        Self::with(url, trust, None, Marked::Accept)
    }

    fn with(
        urls: &str,
        trust: &Trust,
        token: Option<Token>,
        marked: Marked,
    ) -> Result<Self, ClientError> {
        let bases = urls.split(',').map(|url| base(url.trim())).collect::<Result<_, _>>()?;
        // Ignore proxies from the environment, which are usually for the web and can't reach the node.
        let mut config = Agent::config_builder()
            .http_status_as_error(false)
            .proxy(None)
            // Only `reading` raises this limit.
            .max_redirects(0)
            .tls_config(trust.tls_config()?)
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .timeout_recv_response(Some(ANSWER_TIMEOUT));
        // The first middleware sees a response last. `check_target` needs the real response.
        if marked == Marked::Refuse {
            config = config.middleware(marks::refuse_marked);
        }
        config = config.middleware(redirects::check_target);
        if let Some(token) = token.clone() {
            config = config.middleware(token);
        }
        let agent = config.build().into();
        Ok(Self { agent, nodes: Nodes::new(bases), token })
    }

    /// A client with the same settings that asks only the node at `url`, which is one of this client's nodes.
    pub(crate) fn only(&self, url: String) -> Self {
        Self { agent: self.agent.clone(), nodes: Nodes::new(vec![url]), token: self.token.clone() }
    }

    /// The URL of the node that gets the next request.
    #[must_use]
    pub fn url(&self) -> &str {
        self.nodes.in_use()
    }

    /// The header line with the token, if there is one, for code that writes raw requests.
    pub(crate) fn header_lines(&self) -> String {
        self.token.as_ref().map_or_else(String::new, Token::header_line)
    }

    /// The hash of the token, if there is one.
    pub(crate) fn token_hash(&self) -> Option<TokenHash> {
        self.token.as_ref().map(Token::hash)
    }

    /// GET, answered by JSON.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn get(&self, path: &str) -> Result<Answer, ClientError> {
        self.json(|url| self.reading(url, path).call())
    }

    /// PUT without a body, answered by JSON.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn put(&self, path: &str) -> Result<Answer, ClientError> {
        self.json(|url| self.agent.put(format!("{url}{path}")).send_empty())
    }

    /// DELETE, answered by JSON.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn delete(&self, path: &str) -> Result<Answer, ClientError> {
        self.json(|url| self.agent.delete(format!("{url}{path}")).call())
    }

    /// POST of JSON or lines of JSON, answered by JSON.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn post(&self, path: &str, media_type: &str, body: &[u8]) -> Result<Answer, ClientError> {
        self.json(|url| self.send_post(url, path, media_type, body))
    }

    /// Like [`Self::post`], without waiting for a busy node.
    pub(crate) fn post_once(
        &self,
        path: &str,
        media_type: &str,
        body: &[u8],
    ) -> Result<Answer, ClientError> {
        self.ask_in_turn(|url| answer_of(url, self.send_post(url, path, media_type, body)))
    }

    fn send_post(&self, url: &str, path: &str, media_type: &str, body: &[u8]) -> Sent {
        self.agent.post(format!("{url}{path}")).content_type(media_type).send(body)
    }

    /// POST of many likes, one JSON object a line. The answer counts the rejected ones, also if that is all of them.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the whole request.
    pub(crate) fn write_lines(&self, path: &str, lines: &[u8]) -> Result<BulkAnswer, ClientError> {
        self.write_lines_counted(path, lines).0
    }

    /// Like [`Self::write_lines`], and also returns how often the request was sent.
    pub(crate) fn write_lines_counted(
        &self,
        path: &str,
        lines: &[u8],
    ) -> (Result<BulkAnswer, ClientError>, u32) {
        let attempts = Cell::new(0);
        let answer = self.ask_patiently(NO_MAJORITY, |url| {
            attempts.update(|attempts| attempts + 1);
            self.write_lines_at(url, path, lines)
        });
        (answer, attempts.get())
    }

    /// Like [`Self::write_lines`], for lines that a node must not get without some `earlier` lines, which were written at
    /// `earlier_url`. Any other node gets the earlier lines first. If it rejects one of those, none of `lines` is accepted.
    pub(crate) fn write_lines_after(
        &self,
        path: &str,
        earlier_url: &str,
        earlier: &[u8],
        lines: &[u8],
    ) -> Result<BulkAnswer, ClientError> {
        self.ask_patiently(NO_MAJORITY, |url| {
            if url != earlier_url {
                let answer = self.write_lines_at(url, path, earlier)?;
                if answer.rejected > 0 {
                    return Ok(BulkAnswer { errors: answer.errors, ..BulkAnswer::default() });
                }
            }
            self.write_lines_at(url, path, lines)
        })
    }

    fn write_lines_at(
        &self,
        url: &str,
        path: &str,
        lines: &[u8],
    ) -> Result<BulkAnswer, ClientError> {
        let sent = self.send_post(url, path, "application/x-ndjson", lines);
        let mut response = sent.map_err(unreachable(url))?;
        let text = text(url, &mut response)?;
        let status = response.status();
        match serde_json::from_str(&text) {
            Ok(answer) if !status.is_redirection() => Ok(answer),
            _ if !status.is_success() => Err(refused(url, &response, &text)),
            _ => Err(ClientError::Answer { url: url.to_owned(), answer: text }),
        }
    }

    /// GET of a stream of events, after the one with this id. It ends after a few minutes, because a client can't
    /// notice otherwise that a node has disappeared without closing the connection.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn events(&self, path: &str, id: Option<&str>) -> Result<BodyReader<'static>, ClientError> {
        self.ask_patiently(NO_MAJORITY, |url| {
            let request = self.reading(url, path);
            let mut request = request.config().timeout_recv_body(Some(STREAM_TIMEOUT)).build();
            if let Some(id) = id {
                request = request.header("last-event-id", id);
            }
            Ok(accepted(url, request.call())?.into_body().into_reader())
        })
    }

    /// GET of a text, without waiting for a busy node: the caller wants the current answer, also if that is 503.
    ///
    /// # Errors
    /// If the node can't be reached or refuses the request.
    pub fn once(&self, path: &str) -> Result<String, ClientError> {
        self.ask_in_turn(|url| text(url, &mut accepted(url, self.reading(url, path).call())?))
    }

    /// Like [`Self::once`], with a timeout for the whole answer of each node.
    ///
    /// # Errors
    /// If the node does not answer in time, or refuses the request.
    pub fn within(&self, timeout: Duration, path: &str) -> Result<String, ClientError> {
        self.ask_in_turn(|url| {
            let request = self.reading(url, path).config().timeout_global(Some(timeout)).build();
            text(url, &mut accepted(url, request.call())?)
        })
    }

    /// Begins a GET, which is the only request that [follows redirects](redirects).
    fn reading(&self, url: &str, path: &str) -> RequestBuilder<WithoutBody> {
        let request = self.agent.get(format!("{url}{path}"));
        request.config().max_redirects(redirects::REDIRECTS_MAX).build()
    }

    fn json(&self, send: impl Fn(&str) -> Sent) -> Result<Answer, ClientError> {
        self.ask_patiently(NO_MAJORITY, |url| answer_of(url, send(url)))
    }

    /// The error for an answer that ends too early.
    pub(crate) fn disconnected(&self, source: io::Error) -> ClientError {
        unreachable(self.url())(ureq::Error::Io(source))
    }
}

/// The path of a cheap read. All shards take part in a read about a user.
fn read_of_all_shards() -> String {
    format!("/v1/users/{NO_USER}")
}

/// What has become of a request.
type Sent = Result<Response<Body>, ureq::Error>;

/// Reads the JSON of a successful response.
fn answer_of(url: &str, sent: Sent) -> Result<Answer, ClientError> {
    Answer::parse(url, text(url, &mut accepted(url, sent)?)?)
}

/// Passes on a successful response of the node at `url`, and turns anything else into an error.
fn accepted(url: &str, sent: Sent) -> Result<Response<Body>, ClientError> {
    let mut response = sent.map_err(unreachable(url))?;
    if response.status().is_success() {
        return Ok(response);
    }
    let text = text(url, &mut response)?;
    Err(refused(url, &response, &text))
}

fn text(url: &str, response: &mut Response<Body>) -> Result<String, ClientError> {
    let body = response.body_mut().with_config().limit(ANSWER_BYTES_MAX);
    let bytes = body.read_to_vec().map_err(unreachable(url))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn unreachable(url: &str) -> impl FnOnce(ureq::Error) -> ClientError {
    move |source| ClientError::Unreachable { url: url.to_owned(), source }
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
    // A path after the port may have a dollar sign of its own.
    let (address, path) = authority.split_at(authority.find('/').unwrap_or(authority.len()));
    let address =
        port_variable::expanded(address).map_err(|remedy| ClientError::url(url, &remedy))?;
    Ok(format!("{scheme}://{address}{path}"))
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

/// The value of a header, if the header is there and is text.
pub(crate) fn header_text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

/// The error for a refusal whose body is `text`.
fn refused(url: &str, response: &Response<Body>, text: &str) -> ClientError {
    let status = response.status();
    let headers = response.headers();
    let (problem, detail) = match serde_json::from_str::<ProblemDocument>(text) {
        _ if status.is_redirection() => (String::new(), redirects::explanation(headers)),
        Ok(document) => (document.r#type, document.detail),
        Err(_) => (String::new(), detail_of_page(url, status, text)),
    };
    let is_busy = matches!(status, StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS);
    let header = header_text(headers, "retry-after").filter(|_| is_busy);
    let retry_after = header.and_then(|text| retry_after::parse(text, Timestamp::now()));
    ClientError::Refused { status, detail, problem, retry_after }
}

/// Explains a refusal that is no problem document. A probe of a node answers in plain text. A page of HTML, or nothing at
/// all, comes from a proxy.
fn detail_of_page(url: &str, status: StatusCode, text: &str) -> String {
    let text = excerpt(text);
    if !text.is_empty() && !text.starts_with('<') {
        return text;
    }
    let remedy = match status {
        StatusCode::PAYLOAD_TOO_LARGE => "let the proxy take request bodies of 1 MiB",
        _ if status.is_server_error() => "check that the node behind the proxy is running",
        _ => "check --url, and the settings of the proxy",
    };
    let reason = status.canonical_reason().unwrap_or("an error");
    format!("a proxy or another server at {url} has answered \"{reason}\"; {remedy}")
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
