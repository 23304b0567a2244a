//! Reads the trace context of a request from its headers `traceparent` and `tracestate`.
//!
//! An invalid header is ignored, and the request begins a new trace, as the standard requires.
//!
//! Source: <https://www.w3.org/TR/trace-context/>, sections 3.2 and 3.3.

use std::str::FromStr;

use axum::http::{HeaderMap, HeaderName};
use opentelemetry::trace::{SpanContext, SpanId, TraceFlags, TraceId, TraceState};

static TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

static TRACESTATE: HeaderName = HeaderName::from_static("tracestate");

/// Bytes of a `traceparent` of version 00. Later versions may append further fields.
const TRACEPARENT_BYTES: usize = 55;

/// Bytes of all `tracestate` headers together: the length that every system should propagate. A longer state is
/// dropped.
const TRACESTATE_BYTES_MAX: usize = 512;

/// The span that caused a request, if its headers name one.
pub(super) fn parent(headers: &HeaderMap) -> Option<SpanContext> {
    let mut values = headers.get_all(&TRACEPARENT).iter();
    let (Some(only), None) = (values.next(), values.next()) else { return None };
    let (trace, span, flags) = traceparent(only.to_str().ok()?)?;
    Some(SpanContext::new(trace, span, flags, true, tracestate(headers)))
}

/// Parses `VERSION-TRACE-SPAN-FLAGS`. The parser of the SDK is not used, because it accepts ids of any length.
fn traceparent(value: &str) -> Option<(TraceId, SpanId, TraceFlags)> {
    let (fields, more) = value.split_at_checked(TRACEPARENT_BYTES)?;
    let is_lower_hex = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f' | b'-');
    let lengths = fields.split('-').map(str::len);
    if !fields.bytes().all(is_lower_hex) || !lengths.eq([2, 32, 16, 2]) {
        return None;
    }
    let is_complete = match &fields[..2] {
        "00" => more.is_empty(),
        "ff" => false,
        _ => more.is_empty() || more.starts_with('-'),
    };
    let trace = TraceId::from_hex(&fields[3..35]).ok()?;
    let span = SpanId::from_hex(&fields[36..52]).ok()?;
    // Flags that this version does not know are not propagated.
    let flags = TraceFlags::new(u8::from_str_radix(&fields[53..], 16).ok()?) & TraceFlags::SAMPLED;
    let is_valid = trace != TraceId::INVALID && span != SpanId::INVALID;
    (is_complete && is_valid).then_some((trace, span, flags))
}

/// The state that other tracing systems attach to the trace.
fn tracestate(headers: &HeaderMap) -> TraceState {
    let values = headers.get_all(&TRACESTATE).iter().map(|value| value.to_str().unwrap_or("="));
    // A header that is not text becomes `=`, which is invalid and so makes the whole state invalid.
    let state = values.collect::<Vec<_>>().join(",");
    if state.len() > TRACESTATE_BYTES_MAX {
        return TraceState::NONE;
    }
    TraceState::from_str(&state).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
    const SPAN: &str = "00f067aa0ba902b7";

    fn headers(values: &[(&HeaderName, &str)]) -> HeaderMap {
        let value = |value: &str| HeaderValue::from_str(value).unwrap();
        values.iter().map(|&(name, text)| (name.clone(), value(text))).collect()
    }

    fn of(traceparent: &str) -> Option<SpanContext> {
        parent(&headers(&[(&TRACEPARENT, traceparent)]))
    }

    #[test]
    fn the_example_of_the_standard_is_parsed() {
        let sampled = of(&format!("00-{TRACE}-{SPAN}-01")).unwrap();
        assert_eq!(sampled.trace_id().to_string(), TRACE);
        assert_eq!(sampled.span_id().to_string(), SPAN);
        assert!(sampled.is_sampled() && sampled.is_remote());
        assert!(!of(&format!("00-{TRACE}-{SPAN}-00")).unwrap().is_sampled());
    }

    #[test]
    fn unknown_flags_are_dropped() {
        for (flags, expected) in [("ff", 1), ("03", 1), ("fe", 0), ("02", 0)] {
            let context = of(&format!("00-{TRACE}-{SPAN}-{flags}")).unwrap();
            assert_eq!(context.trace_flags().to_u8(), expected, "{flags}");
        }
    }

    #[test]
    fn a_later_version_is_read_up_to_the_fields_of_version_00() {
        for version in ["01", "cc", "fe"] {
            let short = format!("{version}-{TRACE}-{SPAN}-01");
            assert!(of(&short).is_some_and(|span| span.is_sampled()), "{short}");
            assert!(of(&format!("{short}-what-the-future-will-be-like")).is_some());
            assert!(of(&format!("{short}.what-the-future-will-be-like")).is_none());
            assert!(of(&format!("{short}0")).is_none());
        }
    }

    #[test]
    fn an_invalid_traceparent_is_ignored() {
        let (upper, zeros) = (TRACE.to_uppercase(), "0".repeat(32));
        let wrong = [
            String::new(),
            "00".to_owned(),
            format!("00-{TRACE}-{SPAN}"),
            format!("00-{TRACE}-{SPAN}-"),
            format!("00-{TRACE}-{SPAN}-1"),
            format!("00-{TRACE}-{SPAN}-001"),
            format!("00-{TRACE}-{SPAN}-01-"),
            format!("00-{TRACE}-{SPAN}-01-more"),
            format!("00-{TRACE}-{SPAN}-0x"),
            format!("00-{TRACE}-{SPAN}-.0"),
            format!("00-{TRACE}-{SPAN}_01"),
            format!("00-{TRACE}_{SPAN}-01"),
            format!("00_{TRACE}-{SPAN}-01"),
            format!("00-{upper}-{SPAN}-01"),
            format!("00-{TRACE}-00F067AA0BA902B7-01"),
            format!("00-{TRACE}-{SPAN}-0A"),
            format!("00-{zeros}-{SPAN}-01"),
            format!("00-{TRACE}-{}-01", &zeros[..16]),
            format!("00-{}-{SPAN}-01", &TRACE[1..]),
            format!("00-{TRACE}0-{SPAN}-01"),
            format!("00-{TRACE}-{}-01", &SPAN[1..]),
            format!("00-{TRACE}-{SPAN}0-01"),
            format!("ff-{TRACE}-{SPAN}-01"),
            format!("0-{TRACE}-{SPAN}-01"),
            format!("000-{TRACE}-{SPAN}-01"),
            format!(".0-{TRACE}-{SPAN}-01"),
            format!("CC-{TRACE}-{SPAN}-01"),
            format!(" 00-{TRACE}-{SPAN}-01"),
            format!("00-{TRACE}-{SPAN}-01 "),
        ];
        for value in wrong {
            assert_eq!(of(&value), None, "{value:?}");
        }
        let twice = format!("00-{TRACE}-{SPAN}-01");
        assert_eq!(parent(&headers(&[(&TRACEPARENT, &twice), (&TRACEPARENT, &twice)])), None);
        assert_eq!(parent(&HeaderMap::new()), None);
        let mut bytes = HeaderMap::new();
        let value = [b"00-", &[0xe9; 32][..], b"-00f067aa0ba902b7-01"].concat();
        bytes.insert(&TRACEPARENT, HeaderValue::from_bytes(&value).unwrap());
        assert_eq!(parent(&bytes), None);
    }

    #[test]
    fn a_tracestate_is_kept_if_it_is_valid_and_short_enough() {
        let traceparent = format!("00-{TRACE}-{SPAN}-01");
        let state = |states: &[&str]| {
            let states = states.iter().map(|state| (&TRACESTATE, *state));
            let all: Vec<_> = [(&TRACEPARENT, &*traceparent)].into_iter().chain(states).collect();
            parent(&headers(&all)).unwrap().trace_state().header()
        };
        assert_eq!(state(&["rojo=00f067aa0ba902b7,congo=t61"]), "rojo=00f067aa0ba902b7,congo=t61");
        assert_eq!(state(&["rojo=1", "congo=2"]), "rojo=1,congo=2");
        assert_eq!(state(&[]), "");
        assert_eq!(state(&["rojo"]), "");
        let (fits, long) = (format!("a={}", "b".repeat(256)), format!("a={}", "b".repeat(600)));
        assert_eq!(state(&[&fits]), fits);
        assert_eq!(state(&[&long]), "");
        assert_eq!(state(&[&fits, &fits]), "");
    }
}
