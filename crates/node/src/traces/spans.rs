//! Creates the spans: for a request, for what it waits for, and for a write that another node has replicated.

use std::time::{Duration, SystemTime};

use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use likewise_replica::request::majority::Level;
use likewise_replica::request::trace::TraceContext;
use opentelemetry::context::Context;
use opentelemetry::trace::{
    Span as _, SpanBuilder, SpanContext, SpanId, SpanKind, Status, TraceContextExt, TraceFlags,
    TraceId, TraceState, Tracer,
};
use opentelemetry::{Key, KeyValue};
use opentelemetry_sdk::trace::Span;

use crate::traces::Traces;
use crate::traces::parent::parent;

// Attributes of the semantic conventions: https://opentelemetry.io/docs/specs/semconv/http/http-spans/.
const METHOD: Key = Key::from_static_str("http.request.method");
const ROUTE: Key = Key::from_static_str("http.route");
const STATUS: Key = Key::from_static_str("http.response.status_code");

// Attributes of Likewise.
const NODE: Key = Key::from_static_str("likewise.node");
const PEER: Key = Key::from_static_str("likewise.peer");
const LEVEL: Key = Key::from_static_str("likewise.level");
const ROUNDS: Key = Key::from_static_str("likewise.rounds");

/// Whether a request without a trace context may begin a new trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RootSpan {
    /// Yes, at the configured sampling ratio.
    Sampled,
    /// No. Health checks and metrics scrapes come every few seconds, and their traces would be noise.
    Never,
}

/// The span of a request. It is the parent of all spans that are created while the request is handled.
#[derive(Clone)]
pub struct RequestSpan(Context);

/// The span of something that a request waits for. It ends when it is dropped.
pub struct ChildSpan(Span);

impl Traces {
    /// Creates the span of a request; `None` if it is not traced. `template` is that of its route, if there is one.
    pub fn request(
        &self,
        request: &Parts,
        template: Option<&'static str>,
        root: RootSpan,
    ) -> Option<RequestSpan> {
        let parent = parent(&request.headers);
        let is_wanted = parent.as_ref().map_or(root == RootSpan::Sampled, SpanContext::is_sampled);
        if !is_wanted {
            return None;
        }
        let within = match parent {
            Some(parent) => Context::new().with_remote_span_context(parent),
            None => Context::new(),
        };
        // The name is only built if the span is recorded.
        let builder = SpanBuilder::from_name("").with_kind(SpanKind::Server);
        let mut span = self.0.tracer.build_with_context(builder, &within);
        if !span.is_recording() {
            return None;
        }
        let (method, shown) = method(&request.method);
        span.update_name(
            template.map_or_else(|| shown.to_owned(), |route| format!("{shown} {route}")),
        );
        span.set_attribute(KeyValue::new(METHOD, method));
        if let Some(route) = template {
            span.set_attribute(KeyValue::new(ROUTE, route));
        }
        Some(RequestSpan(Context::new().with_span(span)))
    }

    /// Begins the span of a write until it is durable; `None` if the current task handles no traced request.
    pub(crate) fn commit(&self) -> Option<ChildSpan> {
        self.child("commit")
    }

    /// Begins the span of a quorum request; `None` if the current task handles no traced request.
    pub(crate) fn votes(&self, level: Level) -> Option<ChildSpan> {
        let mut span = self.child("votes")?;
        let level = match level {
            Level::Quorum => "quorum",
            Level::Linearizable => "linearizable",
        };
        span.0.set_attribute(KeyValue::new(LEVEL, level));
        Some(span)
    }

    fn child(&self, name: &'static str) -> Option<ChildSpan> {
        Context::map_current(|within| {
            within
                .has_active_span()
                .then(|| ChildSpan(self.0.tracer.start_with_context(name, within)))
        })
    }

    /// Records one span for each traced write that `peer` has replicated to this node. They became durable just now,
    /// `took` after they arrived.
    pub(crate) fn applied(&self, peer: &str, took: Duration, contexts: &[TraceContext]) {
        let now = SystemTime::now();
        for context in contexts {
            let (trace, span) =
                (TraceId::from_bytes(context.trace), SpanId::from_bytes(context.span));
            let flags = TraceFlags::new(context.flags) & TraceFlags::SAMPLED;
            let cause = SpanContext::new(trace, span, flags, true, TraceState::NONE);
            if !cause.is_valid() {
                continue;
            }
            let names = [(NODE, self.0.node.clone()), (PEER, peer.to_owned())];
            let builder = SpanBuilder::from_name("apply")
                .with_kind(SpanKind::Consumer)
                .with_start_time(now - took)
                .with_attributes(names.map(|(key, name)| KeyValue::new(key, name)));
            let within = Context::new().with_remote_span_context(cause);
            self.0.tracer.build_with_context(builder, &within).end_with_timestamp(now);
        }
    }
}

impl RequestSpan {
    /// The OpenTelemetry context to handle the request in.
    pub fn context(&self) -> Context {
        self.0.clone()
    }

    /// Ends the span with the status of the response.
    pub fn answered(&self, status: StatusCode) {
        let span = self.0.span();
        span.set_attribute(KeyValue::new(STATUS, i64::from(status.as_u16())));
        if status.is_server_error() {
            span.set_status(Status::error(""));
        }
        span.end();
    }
}

impl ChildSpan {
    /// The trace context that is replicated along with the write.
    pub(crate) fn context(&self) -> TraceContext {
        let context = self.0.span_context();
        TraceContext {
            trace: context.trace_id().to_bytes(),
            span: context.span_id().to_bytes(),
            flags: context.trace_flags().to_u8(),
        }
    }

    /// Ends the span of a request that has failed, or has asked the voters this many times.
    pub(crate) fn end<E>(mut self, rounds: Result<u32, E>) {
        match rounds {
            Ok(0) => {}
            Ok(rounds) => self.0.set_attribute(KeyValue::new(ROUNDS, i64::from(rounds))),
            Err(_) => self.0.set_status(Status::error("")),
        }
        self.0.end();
    }
}

/// A method as an attribute and as the beginning of a span name. Clients can send any method, so unknown ones share
/// one value.
fn method(method: &Method) -> (&'static str, &'static str) {
    let known = ["GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "TRACE", "CONNECT"];
    let known = known.into_iter().find(|known| method == known);
    known.map_or(("_OTHER", "HTTP"), |known| (known, known))
}
