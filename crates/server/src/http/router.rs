//! The way of a request to its handler, and the way of the response back.
//!
//! ```text
//! route ──> strangers ──> limits ──> CORS preflight ──> rate limit ──> permission ──> budgets ──> handler
//!                                                                                                    │
//! access log <── CORS headers <── metrics <── unread body <── large response <───────────────────────┘
//! ```
//!
//! A step that refuses a request skips the later steps of the first row. Every response passes the second row, so pages
//! can read a 503, and operators see it in the log.

use std::net::IpAddr;
use std::time::Instant;

use axum::body::{Body, HttpBody};
use axum::http::header::{ALLOW, CONTENT_LENGTH};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method, Request, StatusCode};
use axum::response::{IntoResponse, Response};
use likewise_access::permission::RequiredPermission;
use likewise_api::headers::STALE;
use likewise_node::traces::{RequestSpan, RootSpan};
use opentelemetry::context::FutureExt;

use crate::api::Api;
use crate::audit;
use crate::budgets::visitor::Visitor;
use crate::client_key::ClientKey;
use crate::http::handlers;
use crate::http::middleware::client_address::client_key;
use crate::http::middleware::revocation::{Ending, Grant};
use crate::http::middleware::shared_limits::SharedLimits;
use crate::http::middleware::strangers::{self, Strangers};
use crate::http::middleware::{
    Middleware, access, access_log, admission, budgets, other_origins, unread_body,
};
use crate::http::request::call::Call;
use crate::http::request::requester::Requester;
use crate::http::response::error::{ApiError, excerpt};
use crate::http::response::sse;
use crate::http::route::{Property, Route, Shedding};
use crate::metrics::RouteMeter;
use crate::metrics::open::OpenGuard;
use crate::presence::Presence;

/// The header with the name of the node, part of every response.
pub(crate) static NODE_HEADER: HeaderName = HeaderName::from_static("likewise-node");

/// Answers the requests of all connections.
pub(crate) struct Router {
    pub(crate) api: Api,
    pub(crate) middleware: Middleware,
    routes: matchit::Router<(Route, RouteMeter)>,
    unknown: (Route, RouteMeter),
    shared_limits: SharedLimits,
}

/// A request on its way through the steps.
struct Exchange<'a> {
    route: &'a Route,
    head: Parts,
    body: Body,
    /// The other end of the connection.
    peer: IpAddr,
    presence: &'a Presence,
    client: ClientKey,
    span: Option<RequestSpan>,
    /// Set once the request is within the budgets of a visitor.
    visitor: Option<Visitor>,
}

impl Router {
    pub(crate) fn new(api: Api, middleware: Middleware) -> Self {
        let with_meter = |route: Route| {
            let meter = api.metrics.meter(route.template);
            (route, meter)
        };
        let mut routes = matchit::Router::new();
        for route in handlers::routes() {
            let pattern = match route.template.rsplit_once('{') {
                Some((start, last)) if route.has(Property::TakesRest) => {
                    format!("{start}{{*{last}")
                }
                _ => route.template.to_owned(),
            };
            let inserted = routes.insert(pattern, with_meter(route));
            inserted.expect("no two templates match the same path");
        }
        let unknown = with_meter(Route::unknown());
        Self { api, middleware, routes, unknown, shared_limits: SharedLimits::default() }
    }

    /// Answers a request that has arrived on a connection from `peer`.
    pub(crate) async fn answer(
        &self,
        request: Request<Body>,
        peer: IpAddr,
        presence: &Presence,
    ) -> Response {
        let begun = Instant::now();
        let api = &self.api;
        let middleware = &self.middleware;
        let (head, body) = request.into_parts();
        let (route, meter) =
            self.routes.at(head.uri.path()).map_or(&self.unknown, |found| found.value);
        let address =
            middleware.proxies.as_ref().map(|proxies| proxies.client(peer, &head.headers));
        let span = self.span(route, &head);
        let client = client_key(address);
        let mut exchange =
            Exchange { route, head, body, peer, presence, client, span, visitor: None };

        let was_stale = api.node.is_stale();
        let mut response = match self.admit(&exchange) {
            Ok(_in_flight) => self.answer_admitted(&mut exchange).await,
            Err(error) => self.refusal(error, &exchange),
        };

        let head = &exchange.head;
        // The boxes keep the future of a common request small.
        if route.shedding == Shedding::Sheds && budgets::is_large(&response) {
            let is_read = route.only_reads(&head.method);
            let visitor = exchange.visitor.as_ref();
            response = Box::pin(budgets::hold(api, visitor, response, is_read)).await;
        }
        if unread_body::is_left(head, &exchange.body, &response) {
            Box::pin(unread_body::discard(head, &mut exchange.body, &mut response)).await;
        }
        if route.has(Property::EventStream) && sse::is_event_source(&head.headers) {
            response = sse::with_retry(response);
        }
        if !route.is_unknown() && route.method(&head.method).is_none() {
            response.headers_mut().insert(ALLOW, route.allow_header());
        }
        response.headers_mut().insert(NODE_HEADER.clone(), api.node_header.clone());
        let ended = Instant::now();
        // The handler has read the likes at an unknown moment of the request. So the response is marked if the node was
        // stale at the beginning or at the end.
        if route.shedding == Shedding::Sheds && (was_stale || api.node.is_stale()) {
            response.headers_mut().insert(STALE, HeaderValue::from_static("true"));
        }
        let took = ended - begun;
        meter.count(&head.method, response.status(), took);
        if let Some(span) = &exchange.span {
            span.answered(response.status());
        }
        if let Some(cors) = &middleware.cors {
            cors.add_headers(&head.headers, &mut response);
        }
        if middleware.access_log {
            access_log::log(&api.node_header, head, address, took, &mut response);
        }
        if head.method == Method::HEAD {
            remove_body(&mut response);
        }
        response
    }

    /// Checks that the node serves this client at all, and that the request is within the limits of the node.
    fn admit(&self, exchange: &Exchange<'_>) -> Result<OpenGuard, ApiError> {
        let Exchange { route, head, peer, .. } = exchange;
        if self.middleware.strangers == Strangers::Refused
            && !route.has(Property::Probe)
            && let Some(sign) = strangers::sign(*peer, head)
        {
            return Err(ApiError::Stranger(sign.to_string()));
        }
        admission::admit(&self.api, route.shedding, head)
    }

    /// Whether the client is on this machine, or counts as such a client.
    fn is_local(&self, exchange: &Exchange<'_>) -> bool {
        self.middleware.strangers == Strangers::Trusted
            || strangers::sign(exchange.peer, &exchange.head).is_none()
    }

    /// Whether the client may learn why the node can't serve.
    fn gets_reasons(&self, exchange: &Exchange<'_>) -> bool {
        self.is_local(exchange) || access::has_token_to_read(&self.api, &exchange.head.headers)
    }

    /// The response for an error.
    fn refusal(&self, error: ApiError, exchange: &Exchange<'_>) -> Response {
        if error.status() == StatusCode::SERVICE_UNAVAILABLE && !self.gets_reasons(exchange) {
            return ApiError::WithoutReason(Box::new(error)).into_response();
        }
        error.into_response()
    }

    /// Answers a request that is within the limits of the node.
    async fn answer_admitted(&self, exchange: &mut Exchange<'_>) -> Response {
        let Middleware { cors, rates, .. } = &self.middleware;
        let route = exchange.route;
        let preflight = cors.as_ref().and_then(|cors| cors.preflight(route, &exchange.head));
        if let Some(response) = preflight {
            return response;
        }
        let rates = rates.as_ref().filter(|_| route.shedding != Shedding::AlwaysServed);
        let verdict = rates.map(|rates| rates.check(exchange.client));
        let result = match verdict.and_then(|verdict| verdict.refusal()) {
            Some(error) => {
                self.api.metrics.rate_limited.inc();
                Err(error)
            }
            None => self.call_handler(exchange).await,
        };
        let mut response = result.unwrap_or_else(|error| {
            let proxies = self.middleware.proxies.as_ref();
            let headers = &exchange.head.headers;
            let error = self.shared_limits.explain(
                error,
                &self.api.access,
                proxies,
                exchange.peer,
                headers,
            );
            self.refusal(error, exchange)
        });
        if let Some((rates, verdict)) = rates.zip(verdict) {
            rates.add_headers(verdict, response.headers_mut());
        }
        response
    }

    /// Checks the permission and the budgets of the caller, and calls the handler. The permission comes first, because
    /// only the token tells whose budgets apply.
    async fn call_handler(&self, exchange: &mut Exchange<'_>) -> Result<Response, ApiError> {
        let api = &self.api;
        let route = exchange.route;
        let head = &exchange.head;
        let method = route.method(&head.method).ok_or_else(|| no_handler(route, head))?;
        if api.access.is_open() && !route.only_reads(&head.method) {
            other_origins::check(self.middleware.cors.as_ref(), head)?;
        }
        let needs_no_token = route.has(Property::OpenLocally) && self.is_local(exchange);
        let required = if needs_no_token { RequiredPermission::Public } else { method.required };
        let gets_reasons = route.has(Property::Probe) && self.gets_reasons(exchange);
        let caller = access::authorize(api, required, &head.headers).await?;
        let visitor = budgets::visitor(api, required, caller.as_ref(), exchange.client);
        let _lease = visitor.as_ref().map(|visitor| budgets::admit(api, visitor)).transpose()?;
        exchange.visitor = visitor;
        let is_later_page = route.has(Property::ChangeFeed) && audit::has_cursor(head);
        if audit::is_audited(required) && !is_later_page && !route.has(Property::Polled) {
            audit::log_request(route.template, head, caller.as_ref());
        }
        let requester = Requester::new(api, caller, exchange.presence.clone());
        let is_lasting = route.has(Property::Lasting);
        let grant = is_lasting.then(|| Grant::of(api, required, &head.headers)).flatten();
        if let Some(grant) = &grant {
            grant.clone().guard(&mut exchange.body, Ending::Broken);
        }
        let answer = (method.handler)(Call {
            api,
            cors_origins: self.middleware.cors.as_ref().map_or(&[], |cors| cors.as_configured()),
            requester: &requester,
            visitor: exchange.visitor.as_ref(),
            client: exchange.client,
            gets_reasons,
            method: &head.method,
            uri: &head.uri,
            headers: &head.headers,
            body: &mut exchange.body,
        });
        let answer = match &exchange.span {
            Some(span) => answer.with_context(span.context()).await,
            None => answer.await,
        };
        if answer.is_ok() && route.only_reads(&head.method) {
            requester.check_unlisted(exchange.visitor.as_ref()).await?;
        }
        match grant {
            Some(grant) => self.while_granted(answer, grant, route, &head.method),
            None => answer,
        }
    }

    /// Keeps the answer to a long request from a client whose token is no longer valid.
    fn while_granted(
        &self,
        answer: Result<Response, ApiError>,
        grant: Grant,
        route: &Route,
        method: &Method,
    ) -> Result<Response, ApiError> {
        // A write that has succeeded gets its result. If a write has failed, the end of its token may be the cause.
        if route.only_reads(method) || answer.is_err() {
            grant.check().map_err(|denial| self.api.denied(denial))?;
        }
        let mut response = answer?;
        if response.body().size_hint().exact().is_none() {
            let is_stream = route.has(Property::EventStream);
            let ending = if is_stream { Ending::Complete } else { Ending::Broken };
            grant.guard(response.body_mut(), ending);
        }
        Ok(response)
    }

    /// The span of a request, if the request is traced.
    fn span(&self, route: &Route, head: &Parts) -> Option<RequestSpan> {
        let traces = self.api.node.traces()?;
        let root = match route.shedding {
            Shedding::Sheds | Shedding::ShedsOverload => RootSpan::Sampled,
            Shedding::AlwaysServed => RootSpan::Never,
        };
        traces.request(head, (!route.is_unknown()).then_some(route.template), root)
    }
}

/// The 404 for an unknown path, or the 405 for a method that a route does not have.
fn no_handler(route: &Route, head: &Parts) -> ApiError {
    let path = excerpt(head.uri.path());
    if !route.is_unknown() {
        return ApiError::MethodNotAllowed { method: head.method.clone(), path };
    }
    // No route matches here, so only the text of the path can show the likely mistake: a slash within an id.
    let has_id = ["/v1/posts/", "/v1/users/"].iter().any(|start| path.starts_with(start));
    if has_id { ApiError::SplitId(path) } else { ApiError::NotFound(path) }
}

/// Turns the response to a GET into that to a HEAD.
fn remove_body(response: &mut Response) {
    let body = std::mem::take(response.body_mut());
    // The length in a 304 would have to be that of the response that the client has.
    if response.status() != StatusCode::NOT_MODIFIED
        && let Some(length) = body.size_hint().exact()
    {
        response.headers_mut().insert(CONTENT_LENGTH, length.into());
    }
}
