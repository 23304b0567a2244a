//! Errors of the HTTP API, and the responses that report them.

use axum::http::header::{RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use likewise_access::denial::Denial;
use likewise_access::kinds::UnlistedKind;
use likewise_access::permission::Permission;
use likewise_api::problem::ProblemDocument;
use likewise_api::writes::BulkAnswer;
use likewise_backup::error::BackupError;
use likewise_node::cluster::moves::ChangeError;
use likewise_node::node::RequestError;
use likewise_replica::membership::ForgetError;
use likewise_replica::request::write::Refusal;
use likewise_state::id::IdError;

use crate::budgets::Exceeded;
use crate::budgets::pool::Resource;
use crate::http::limits::{
    BULK_BYTES_MAX, JSON_BYTES_MAX, PACE_BYTES_MIN, QUERY_POSTS_MAX, REFUSED_STREAM_SECONDS,
    URI_BYTES_MAX,
};
use crate::http::response::consistency::{self, ConsistencyError};
use crate::http::response::problem::{self, Problem};
use crate::http::response::uncached;

/// The media type of every error response.
pub(crate) const PROBLEM_JSON: &str = "application/problem+json";

/// What a stranger is told in place of the reason for the node's state, which can name buckets, files and other nodes.
pub(crate) const NO_REASON: &str =
    "the node gives its reasons only to clients on its machine, and to clients with a `read` token";

/// An error response. Its `Display` is the `detail`: what is wrong, then what to do.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ApiError {
    #[error(transparent)]
    Id(#[from] IdError),
    #[error("{field} {value:?} is not valid UTF-8; encode the id as UTF-8, then percent-encode it")]
    IdEncoding { field: &'static str, value: String },
    #[error(transparent)]
    UnlistedKind(UnlistedKind),
    #[error("parameter {name:?} {problem}")]
    Parameter { name: &'static str, problem: String },
    #[error("{}", unknown_parameter(name, known))]
    UnknownParameter { name: String, known: Vec<&'static str> },
    #[error("parameter \"after\" {0}; send the last cursor as it is, or begin again without one")]
    Cursor(String),
    #[error("invalid body: {0}")]
    Body(String),
    #[error("no line was accepted; {}", first_line(.0))]
    NothingAccepted(Box<BulkAnswer>),
    #[error(
        "the query names {0} posts; name at most {QUERY_POSTS_MAX} and send the rest in another query"
    )]
    TooManyPosts(usize),
    #[error("unknown path {0:?}; see /openapi.json for all routes")]
    NotFound(String),
    #[error(
        "unknown path {0:?}; if the id contains slashes, percent-encode them as %2F, and let proxies forward the path as it is"
    )]
    SplitId(String),
    #[error(
        "this port serves only /livez, /readyz, /readyz/reads, /readyz/likes and /metrics; send {0:?} to the port in --http"
    )]
    OnMonitoringPort(String),
    #[error("there is no page at {0:?}; start at /ui/")]
    NoPage(String),
    #[error("this node has no anonymous visitors; ask the operator to set --anonymous")]
    NoAnonymous,
    #[error("method {method} is not allowed for {path:?}; use one of those in the Allow header")]
    MethodNotAllowed { method: Method, path: String },
    #[error(
        "only {bytes} bytes of the body arrived within {seconds} seconds; retrying is safe, but send it faster"
    )]
    BodyTimeout { bytes: u64, seconds: u64 },
    #[error(
        "fewer than {PACE_BYTES_MIN} bytes of the body arrived within {seconds} seconds, after {bytes} bytes in total; retrying is safe, but send it faster"
    )]
    BulkTooSlow { bytes: u64, seconds: u64 },
    #[error("the body is longer than {JSON_BYTES_MAX} bytes; split it into several requests")]
    JsonTooLarge,
    #[error("the body is longer than {BULK_BYTES_MAX} bytes; split it into several requests")]
    BulkTooLarge,
    #[error(
        "If-Match and If-Unmodified-Since are not supported for writes; send the version that you have seen as the parameter `seen`"
    )]
    Precondition,
    #[error("path and query are {0} bytes long; shorten them to {URI_BYTES_MAX}")]
    UriTooLong(usize),
    #[error("the Content-Type is {0:?}; send JSON, with Content-Type: application/json")]
    MediaType(String),
    #[error(
        "too many requests from this address; retry in {seconds} s, and keep to the rate in the RateLimit-Policy header; \
         the setting --rate-limit applies to a site's own server too, so its operator may have to raise or remove it"
    )]
    RateLimited { seconds: u32 },
    #[error("the node is at its limit of {max} {what}; retry in a second, or use another node")]
    TooMany { what: &'static str, max: usize },
    #[error(transparent)]
    Budget(#[from] Exceeded),
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error(
        "the write was not durable within {seconds} seconds, and its outcome is unknown; retrying is safe"
    )]
    Unanswered { seconds: u64 },
    #[error(transparent)]
    Consistency(#[from] ConsistencyError),
    #[error("{0}")]
    NotReady(String),
    #[error("member {name:?}: {error}")]
    Forget { name: String, error: ForgetError },
    #[error(transparent)]
    Shards(ChangeError),
    #[error(transparent)]
    Denied(Denial),
    #[error(
        "a page of the origin {0:?} may not change this node with such a POST; send Content-Type: application/json, \
         or add the origin to --cors-origins"
    )]
    OtherOrigin(String),
    #[error(
        "this node has no access control, so it serves only clients on its own machine, but {0}; the operator can create a \
         token with `likewise token admin --add-to FILE` and set --tokens-file FILE, or set --open to let every client \
         change and delete all likes"
    )]
    Stranger(String),
    #[error("{}; retry later; {NO_REASON}", .0.problem().title.to_lowercase())]
    WithoutReason(Box<Self>),
    #[error("invalid backup: {0}; send the header of a backup, then its blocks, unchanged")]
    Backup(BackupError),
    #[error(
        "{cause}; {accepted} {what} were accepted before the error in this request, and retrying the whole request is safe"
    )]
    Partial { cause: Box<Self>, what: &'static str, accepted: u64 },
    #[error(
        "{0}; this request came through a proxy that the node does not trust, so all clients of that proxy may share \
         one limit; the operator should name the proxy with --trusted-proxies"
    )]
    ThroughUntrustedProxy(Box<Self>),
    #[error(
        "all requests without a token from one address count as one visitor, so a site's own server needs a token; create \
         one with `likewise token read --name site --add-to FILE`, and start the node with --tokens-file FILE ({0})"
    )]
    WithoutToken(Box<Self>),
}

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        Self::Request(refusal.into())
    }
}

/// The problem type of a request that the node has not done.
fn problem_of(error: &RequestError) -> &'static Problem {
    use RequestError::*;
    match error {
        Refused(Refusal::SeenTooFar { .. }) => &problem::SEEN_TOO_FAR,
        Refused(Refusal::Frozen) => &problem::FROZEN,
        Refused(Refusal::PostDeleted) => &problem::POST_DELETED,
        Refused(Refusal::UserErased) => &problem::USER_ERASED,
        Refused(Refusal::Behind) => &problem::BEHIND,
        Refused(Refusal::MemoryFull) => &problem::MEMORY_FULL,
        Refused(Refusal::ShardUnreachable | Refusal::Retired)
        | ShardUnreachable(_)
        | Unanswerable(_) => &problem::SHARD_UNREACHABLE,
        Refused(Refusal::ShardOverloaded) | ShardOverloaded(_) | Overloaded => &problem::OVERLOADED,
        Refused(Refusal::ShardReadOnly) | ShardReadOnly(_) | ReadOnly(_) | TooFewCopies(_) => {
            &problem::READ_ONLY
        }
        Refused(Refusal::OutcomeUnknown) | OutcomeUnknown(_) | CopiesUnconfirmed | DiskLate => {
            &problem::OUTCOME_UNKNOWN
        }
        Refused(Refusal::NotRedone) => &problem::OUTCOME_UNKNOWN,
        Abandoned => &problem::OVERLOADED,
        Refilling => &problem::NOT_READY,
        ShuttingDown => &problem::SHUTTING_DOWN,
        NoVoters | HasShards => &problem::NO_VOTERS,
        NoMajority(_) => &problem::NO_MAJORITY,
    }
}

impl ApiError {
    /// The problem type. Only this function maps errors to problem types and so to status codes.
    pub(crate) fn problem(&self) -> &'static Problem {
        match self {
            Self::Id(_) | Self::IdEncoding { .. } => &problem::INVALID_ID,
            Self::UnlistedKind(_) => &problem::UNLISTED_KIND,
            Self::Parameter { .. } => &problem::INVALID_PARAMETER,
            Self::UnknownParameter { .. } => &problem::UNKNOWN_PARAMETER,
            Self::Cursor(_) => &problem::INVALID_CURSOR,
            Self::Body(_) => &problem::INVALID_BODY,
            Self::NothingAccepted(_) => &problem::NOTHING_ACCEPTED,
            Self::TooManyPosts(_) => &problem::TOO_MANY_POSTS,
            Self::NotFound(_)
            | Self::SplitId(_)
            | Self::OnMonitoringPort(_)
            | Self::NoPage(_)
            | Self::NoAnonymous => &problem::NOT_FOUND,
            Self::Precondition => &problem::PRECONDITION_FAILED,
            Self::MethodNotAllowed { .. } => &problem::METHOD_NOT_ALLOWED,
            Self::BodyTimeout { .. } | Self::BulkTooSlow { .. } => &problem::REQUEST_TIMEOUT,
            Self::Request(error) => problem_of(error),
            Self::JsonTooLarge | Self::BulkTooLarge => &problem::BODY_TOO_LARGE,
            Self::UriTooLong(_) => &problem::URI_TOO_LONG,
            Self::MediaType(_) => &problem::UNSUPPORTED_MEDIA_TYPE,
            Self::RateLimited { .. } => &problem::RATE_LIMITED,
            Self::Budget(Exceeded::Kinds { .. }) => &problem::TOO_MANY_KINDS,
            Self::Budget(
                Exceeded::ShareOfVisitor { .. }
                | Exceeded::Changes { .. }
                | Exceeded::Work { .. }
                | Exceeded::AnonymousIds { .. },
            ) => &problem::OVER_BUDGET,
            Self::TooMany { .. }
            | Self::Budget(
                Exceeded::Pool { .. } | Exceeded::ShareOfVisitors { .. } | Exceeded::Streams { .. },
            ) => &problem::OVERLOADED,
            Self::Unanswered { .. } => &problem::OUTCOME_UNKNOWN,
            Self::Consistency(error) => error.problem(),
            Self::NotReady(_) => &problem::NOT_READY,
            Self::Shards(ChangeError::Unconfirmed(_)) => &problem::OUTCOME_UNKNOWN,
            Self::Shards(_) => &problem::SHARDS_UNCHANGED,
            Self::Forget { error: ForgetError::Unknown, .. } => &problem::NO_MEMBER,
            Self::Forget { error: ForgetError::Active, .. } => &problem::MEMBER_ACTIVE,
            Self::Denied(Denial::Missing | Denial::NotPublic) => &problem::MISSING_TOKEN,
            Self::Denied(denial) if denial.is_for_valid_token() => &problem::FORBIDDEN,
            Self::OtherOrigin(_) | Self::Stranger(_) => &problem::FORBIDDEN,
            Self::Denied(denial) if denial.is_temporary() => &problem::KEYS_UNAVAILABLE,
            Self::Denied(_) => &problem::INVALID_TOKEN,
            Self::Backup(_) => &problem::INVALID_BACKUP,
            Self::Partial { cause, .. }
            | Self::ThroughUntrustedProxy(cause)
            | Self::WithoutReason(cause)
            | Self::WithoutToken(cause) => cause.problem(),
        }
    }

    /// Adds how much of a bulk request was accepted before the error.
    pub(crate) fn after_accepting(self, what: &'static str, accepted: u64) -> Self {
        Self::Partial { cause: Box::new(self), what, accepted }
    }

    /// The response body.
    pub(crate) fn document(&self) -> ProblemDocument {
        let problem = self.problem();
        let failure = match self {
            Self::Consistency(ConsistencyError::NoMajority { failure, .. }) => Some(failure),
            _ => None,
        };
        let bulk = match self {
            Self::NothingAccepted(answer) => Some(answer),
            _ => None,
        };
        ProblemDocument {
            r#type: problem.path(),
            title: problem.title.to_owned(),
            status: problem.status.as_u16(),
            detail: self.to_string(),
            voters_needed: failure.map(|failure| failure.majority),
            voters_answered: failure.map(consistency::answered),
            voters: failure.map(consistency::voter_statuses),
            accepted: bulk.map(|answer| answer.accepted),
            changed: bulk.map(|answer| answer.changed),
            rejected: bulk.map(|answer| answer.rejected),
            errors: bulk.map(|answer| answer.errors.clone()),
        }
    }

    /// How many seconds to wait before a retry, if that can help.
    pub(crate) fn seconds_to_retry(&self) -> Option<u32> {
        match self {
            Self::RateLimited { seconds }
            | Self::Budget(
                Exceeded::Changes { seconds, .. }
                | Exceeded::Work { seconds, .. }
                | Exceeded::AnonymousIds { seconds, .. },
            ) => Some(*seconds),
            Self::Budget(
                Exceeded::Streams { resource: Resource::CountStreams, .. }
                | Exceeded::Pool { resource: Resource::CountStreams, .. }
                | Exceeded::ShareOfVisitors { resource: Resource::CountStreams, .. },
            ) => Some(REFUSED_STREAM_SECONDS),
            Self::Partial { cause, .. }
            | Self::ThroughUntrustedProxy(cause)
            | Self::WithoutReason(cause)
            | Self::WithoutToken(cause) => cause.seconds_to_retry(),
            _ => self.problem().retry_after,
        }
    }

    pub(crate) fn status(&self) -> StatusCode {
        self.problem().status
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let body = serde_json::to_vec(&self.document()).expect("problems serialize to JSON");
        let mut response = uncached(PROBLEM_JSON, body.into());
        *response.status_mut() = self.status();
        let headers = response.headers_mut();
        if let Some(seconds) = self.seconds_to_retry() {
            headers.insert(RETRY_AFTER, HeaderValue::from(seconds));
        }
        if let Self::Denied(denial) = &self
            && self.status().is_client_error()
        {
            headers.insert(WWW_AUTHENTICATE, challenge(denial));
        }
        response
    }
}

/// The `WWW-Authenticate` header of RFC 6750.
fn challenge(denial: &Denial) -> HeaderValue {
    const REALM: &str = "Bearer realm=\"likewise\"";
    let text = match denial {
        // A request without a token gets no error code (RFC 6750, section 3.1).
        Denial::Missing | Denial::NotPublic => REALM.to_owned(),
        Denial::Permission(permission) => {
            format!("{REALM}, error=\"insufficient_scope\", scope=\"{}\"", permission.as_str())
        }
        Denial::Export => return challenge(&Denial::Permission(Permission::Read)),
        _ if denial.is_for_valid_token() => format!("{REALM}, error=\"insufficient_scope\""),
        _ => format!("{REALM}, error=\"invalid_token\""),
    };
    HeaderValue::try_from(text).expect("the text is printable ASCII")
}

/// The beginning of a client's text. Errors for clients without a token must be too small to count as buffers.
pub(crate) fn excerpt(text: &str) -> String {
    text.chars().take(200).collect()
}

/// The first rejected line, for the detail.
fn first_line(answer: &BulkAnswer) -> String {
    let first = answer.errors.first();
    first.map_or_else(String::new, |error| format!("line {}: {}", error.line, error.detail))
}

fn unknown_parameter(name: &str, known: &[&str]) -> String {
    let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
    format!("unknown parameter {name:?}; this route accepts {known}")
}
