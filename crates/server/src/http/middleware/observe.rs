//! The layer around every route: limits, metrics, tracing, and the header that names the node.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Instant;

use axum::extract::Request;
use axum::http::header::{IF_MATCH, IF_UNMODIFIED_SINCE};
use axum::http::{HeaderName, HeaderValue};
use axum::response::{IntoResponse, Response};
use likewise_node::traces::{RequestSpan, RootSpan};
use opentelemetry::context::FutureExt;
use tower::{Layer, Service};

use crate::api::Api;
use crate::http::limits::URI_BYTES_MAX;
use crate::http::middleware::budgets;
use crate::http::middleware::unread_body::UnreadBody;
use crate::http::response::error::ApiError;
use crate::http::response::sse;
use crate::metrics::open::OpenGuard;
use crate::metrics::{RouteMeter, Shed};

/// The header with the name of the node, part of every response.
pub(crate) static NODE_HEADER: HeaderName = HeaderName::from_static("likewise-node");

/// The `route` label of requests without a route.
pub(crate) const UNKNOWN: &str = "unknown";

/// Whether overload sheds requests to a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shedding {
    /// It responds with 503 beyond the limit of requests, and while a new node waits for its peers.
    Sheds,
    /// It serves no likes, so it responds with 503 only beyond the limit of requests.
    ShedsOverload,
    /// It is for operators, who need it most during overload.
    AlwaysServed,
}

/// The layer for one route.
#[derive(Clone)]
pub(crate) struct Observe {
    api: Api,
    template: &'static str,
    meter: Arc<RouteMeter>,
    shedding: Shedding,
}

/// A wrapped route.
#[derive(Clone)]
pub(crate) struct Observed<S> {
    inner: S,
    observe: Observe,
}

impl Observe {
    /// The layer for the route with this template.
    pub(crate) fn new(api: &Api, template: &'static str, shedding: Shedding) -> Self {
        let meter = Arc::new(api.metrics.meter(template));
        Self { api: api.clone(), template, meter, shedding }
    }

    /// The span of a request, if the request is traced.
    fn span(&self, request: &Request) -> Option<RequestSpan> {
        let begins = match self.shedding {
            Shedding::Sheds | Shedding::ShedsOverload => RootSpan::Sampled,
            Shedding::AlwaysServed => RootSpan::Never,
        };
        let template = Some(self.template).filter(|&template| template != UNKNOWN);
        self.api.node.traces()?.request(request, template, begins)
    }

    /// Checks the limits. The request counts as in flight until the guard is dropped.
    fn admit(&self, request: &Request) -> Result<OpenGuard, ApiError> {
        let in_flight = OpenGuard::new(&self.api.metrics.requests_in_flight);
        let max = self.api.limits.requests_max;
        if self.shedding == Shedding::Sheds && self.api.node.is_joining() {
            return Err(ApiError::NotReady(self.api.node.status().detail));
        }
        if self.shedding != Shedding::AlwaysServed && in_flight.others as usize >= max {
            self.api.metrics.count_shed(Shed::Requests);
            return Err(ApiError::TooMany { what: "requests", max });
        }
        match request.uri().path_and_query().map_or(0, |uri| uri.as_str().len()) {
            bytes if bytes > URI_BYTES_MAX => Err(ApiError::UriTooLong(bytes)),
            _ if is_conditional_write(request) => Err(ApiError::Precondition),
            _ => Ok(in_flight),
        }
    }
}

fn is_conditional_write(request: &Request) -> bool {
    let headers = request.headers();
    !request.method().is_safe()
        && [IF_MATCH, IF_UNMODIFIED_SINCE].iter().any(|condition| headers.contains_key(condition))
}

impl<S> Layer<S> for Observe {
    type Service = Observed<S>;

    fn layer(&self, inner: S) -> Self::Service {
        Observed { inner, observe: self.clone() }
    }
}

impl<S> Service<Request> for Observed<S>
where
    S: Service<Request, Response = Response, Error = Infallible>,
    S::Future: Send + 'static,
{
    type Response = Response;
    type Error = Infallible;
    type Future = std::pin::Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request) -> Self::Future {
        let begun = Instant::now();
        let method = request.method().clone();
        let observe = self.observe.clone();
        let span = self.observe.span(&request);
        let is_event_source =
            self.observe.template.ends_with("/events") && sse::is_event_source(&request);
        let (request, unread) = UnreadBody::of(request);
        let admitted = match observe.admit(&request) {
            Ok(guard) => Ok((guard, self.inner.call(request))),
            Err(error) => Err(error),
        };
        Box::pin(async move {
            let mut response = match admitted {
                Ok((_in_flight, answer)) => match &span {
                    Some(span) => answer.with_context(span.context()).await?,
                    None => answer.await?,
                },
                Err(error) => error.into_response(),
            };
            if observe.shedding == Shedding::Sheds && budgets::is_large(&response) {
                let is_read = method.is_safe() || observe.template == "/v1/query";
                // Boxed, so that the futures of small responses stay small.
                response = Box::pin(budgets::hold(&observe.api, response, is_read)).await;
            }
            if response.status().as_u16() >= 400 {
                unread.discard(&mut response).await;
            }
            if is_event_source {
                response = sse::with_retry(response);
            }
            let node: HeaderValue = observe.api.node_header.clone();
            response.headers_mut().insert(NODE_HEADER.clone(), node);
            observe.meter.count(&method, response.status(), begun.elapsed());
            span.iter().for_each(|span| span.answered(response.status()));
            Ok(response)
        })
    }
}
