//! Reads the trace context of a request from its headers `traceparent` and `tracestate`.
//!
//! An invalid header is ignored, and the request begins a new trace, as the standard requires.
//!
//! Source: <https://www.w3.org/TR/trace-context/>, sections 3.2 and 3.3.

use axum::http::HeaderMap;
use opentelemetry::Context;
use opentelemetry::propagation::TextMapPropagator;
use opentelemetry::trace::{SpanContext, TraceContextExt, TraceState};
use opentelemetry_http::HeaderExtractor;
use opentelemetry_sdk::propagation::TraceContextPropagator;

/// Bytes of a `tracestate`: the length that every system should propagate. A longer state is dropped.
const TRACESTATE_BYTES_MAX: usize = 512;

/// The span that caused a request, if its headers name one.
pub(super) fn parent(headers: &HeaderMap) -> Option<SpanContext> {
    let context = TraceContextPropagator::new()
        .extract_with_context(&Context::new(), &HeaderExtractor(headers));
    let span = context.span();
    let parent = Some(span.span_context()).filter(|parent| parent.is_valid())?;
    if headers.get("tracestate").is_some_and(|state| state.len() > TRACESTATE_BYTES_MAX) {
        let (trace, span, flags) = (parent.trace_id(), parent.span_id(), parent.trace_flags());
        return Some(SpanContext::new(trace, span, flags, true, TraceState::NONE));
    }
    Some(parent.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
    const SPAN: &str = "00f067aa0ba902b7";

    fn of(traceparent: &str, tracestate: &str) -> Option<SpanContext> {
        let headers = [("traceparent", traceparent), ("tracestate", tracestate)];
        parent(
            &headers
                .map(|(name, text)| (name.parse().unwrap(), text.parse().unwrap()))
                .into_iter()
                .collect(),
        )
    }

    #[test]
    fn only_a_valid_traceparent_names_a_parent() {
        let sampled = of(&format!("00-{TRACE}-{SPAN}-01"), "").unwrap();
        assert_eq!(sampled.trace_id().to_string(), TRACE);
        assert_eq!(sampled.span_id().to_string(), SPAN);
        assert!(sampled.is_sampled() && sampled.is_remote());
        assert!(!of(&format!("00-{TRACE}-{SPAN}-00"), "").unwrap().is_sampled());
        for wrong in [String::new(), format!("00-{TRACE}-{SPAN}"), format!("00-{TRACE}-0-01")] {
            assert_eq!(of(&wrong, ""), None, "{wrong:?}");
        }
    }

    #[test]
    fn a_tracestate_is_kept_if_it_is_short_enough() {
        let kept = |state: &str| {
            of(&format!("00-{TRACE}-{SPAN}-01"), state).unwrap().trace_state().header()
        };
        let fits = format!("a={}", "b".repeat(256));
        assert_eq!(kept(&fits), fits);
        assert_eq!(kept(&format!("{fits},c{fits}")), "");
    }
}
