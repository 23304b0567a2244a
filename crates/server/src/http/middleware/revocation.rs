//! Ends a long request when its token is revoked or expires.
//!
//! A stream, a download or an upload can last for an hour. So each piece of its body passes only if the token is still valid. A
//! stream without events ends with its next heartbeat.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use axum::body::{Body, HttpBody};
use axum::http::HeaderMap;
use bytes::Bytes;
use hyper::body::{Frame, SizeHint};
use likewise_access::denial::Denial;
use likewise_access::permission::RequiredPermission;

use crate::api::Api;
use crate::http::middleware::bearer;
use crate::http::request::requester::require;

/// The token that a request was admitted with, and the permission that the token must keep.
#[derive(Clone)]
pub(crate) struct Grant {
    api: Api,
    token: Box<str>,
    required: RequiredPermission,
}

/// What becomes of a body whose token is no longer valid.
#[derive(Clone, Copy)]
pub(crate) enum Ending {
    /// The body ends as usual. The client of an event stream then reconnects, with a new token if it has one.
    Complete,
    /// The body breaks off, so that its reader does not take a part for the whole.
    Broken,
}

impl Grant {
    /// The grant of a request that access control has admitted. `None` if the request needed no token.
    pub(crate) fn of(api: &Api, required: RequiredPermission, headers: &HeaderMap) -> Option<Self> {
        let token = bearer::token(headers).ok().filter(|_| !api.access.is_open())?;
        Some(Self { api: api.clone(), token: token.into(), required })
    }

    /// Checks the token again.
    pub(crate) fn check(&self) -> Result<(), Denial> {
        require(&self.api.access.caller(&self.token)?, self.required)
    }

    /// Lets the pieces of a body pass only while the token is valid.
    pub(crate) fn guard(self, body: &mut Body, ending: Ending) {
        *body = Body::new(Guarded { body: std::mem::take(body), grant: self, ending });
    }
}

struct Guarded {
    body: Body,
    grant: Grant,
    ending: Ending,
}

impl HttpBody for Guarded {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let Some(frame) = ready!(Pin::new(&mut self.body).poll_frame(context)) else {
            return Poll::Ready(None);
        };
        Poll::Ready(match (self.grant.check(), self.ending) {
            (Ok(()), _) => Some(frame),
            (Err(_), Ending::Complete) => None,
            (Err(denial), Ending::Broken) => Some(Err(axum::Error::new(denial))),
        })
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
