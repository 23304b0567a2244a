//! Validates the settings for traces.

use axum::http::Uri;
use likewise_node::traces::config::{Ratio, TraceConfig};

use crate::error::{ConfigError, invalid};
use crate::settings::Settings;

/// The path of the OTLP endpoint for traces.
const TRACES_PATH: &str = "/v1/traces";

/// Where to send traces, if `trace-endpoint` is set.
pub(super) fn traces(settings: &Settings) -> Result<Option<TraceConfig>, ConfigError> {
    let ratio = settings.trace_ratio.unwrap_or(Ratio::ALL);
    if !(0.0..=1.0).contains(&ratio.value()) {
        let remedy = "use a share of all requests from 0 to 1, such as 0.01";
        return Err(invalid("trace-ratio", ratio, remedy));
    }
    let Some(endpoint) = &settings.trace_endpoint else { return Ok(None) };
    Ok(Some(TraceConfig { url: url(endpoint)?, ratio }))
}

/// The URL that spans are posted to, for the address of a collector.
fn url(endpoint: &str) -> Result<String, ConfigError> {
    let wrong = |remedy| Err(invalid("trace-endpoint", endpoint, remedy));
    if endpoint.starts_with("https://") {
        return wrong(
            "traces are sent over plain http only; use a collector on this machine or network, which can forward them \
             over https",
        );
    }
    let remedy =
        "use the address of a collector that accepts OTLP over http, such as http://127.0.0.1:4318";
    let Ok(uri) = endpoint.parse::<Uri>() else { return wrong(remedy) };
    let Some(authority) = uri.authority() else { return wrong(remedy) };
    let is_plain = uri.query().is_none() && !endpoint.contains('#');
    let has_host = !authority.host().is_empty() && !authority.as_str().contains('@');
    // `port()` is `None` for an invalid port, which then is still part of the text.
    let has_port = authority.port().is_some() || authority.as_str() == authority.host();
    if uri.scheme_str() != Some("http") || !is_plain || !has_host || !has_port {
        return wrong(remedy);
    }
    let base = endpoint.trim_end_matches('/');
    Ok(if base.ends_with(TRACES_PATH) { base.to_owned() } else { base.to_owned() + TRACES_PATH })
}
