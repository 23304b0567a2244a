//! The mark that a node puts on its answers while it knows that it may lack likes.
//!
//! A merge or an undo writes what it concludes from its reads, so one old answer can make it destroy a like. A check at the
//! start is not enough, because a failover or a proxy can take any later request to another node.

use likewise_api::headers::STALE;
use ureq::http::{Request, Response, StatusCode, header};
use ureq::middleware::MiddlewareNext;
use ureq::{Body, SendBody};

/// What a client does with a marked answer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Marked {
    Accept,
    Refuse,
}

/// Turns a marked answer into that of a busy node, so that the client [tries other nodes, and waits](super::failover).
pub(super) fn refuse_marked(
    request: Request<SendBody<'_>>,
    next: MiddlewareNext<'_>,
) -> Result<Response<Body>, ureq::Error> {
    let response = next.handle(request)?;
    if !response.headers().contains_key(STALE) {
        return Ok(response);
    }
    let refusal = Response::builder()
        .status(StatusCode::SERVICE_UNAVAILABLE)
        .header(header::RETRY_AFTER, "1");
    Ok(refusal.body(Body::builder().data(may_be_old("the node")))?)
}

pub(super) fn may_be_old(node: &str) -> String {
    format!(
        "the answers of {node} may be old; `likewise members` says why, and --url takes further nodes, separated by commas"
    )
}
