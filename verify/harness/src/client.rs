//! Requests to a node over HTTP.

use std::time::Duration;

use serde_json::Value;

use crate::view::View;
use crate::wait::{TIMEOUT, check};

/// The size of each buffer of a connection. Without optimization, zeroing the default of 128 KiB takes longer than a request.
const BUFFER_BYTES: usize = 16 << 10;

/// A client with a timeout for each request.
pub fn agent(timeout: Duration) -> ureq::Agent {
    let config = ureq::Agent::config_builder();
    let config = config.input_buffer_size(BUFFER_BYTES).output_buffer_size(BUFFER_BYTES);
    config.timeout_global(Some(timeout)).http_status_as_error(false).build().into()
}

/// Sends a GET, and returns the status and the body.
///
/// # Errors
/// If there is no complete response.
pub fn fetch(url: &str) -> Result<(u16, String), String> {
    let mut response =
        agent(TIMEOUT).get(url).call().map_err(|error| format!("GET {url}: {error}"))?;
    let body = response.body_mut().with_config().limit(u64::MAX).read_to_string();
    let body = body.map_err(|error| format!("body of {url}: {error}"))?;
    Ok((response.status().as_u16(), body))
}

/// Sends a request, and returns the status and the body of the response.
///
/// # Errors
/// If there is no complete response.
pub fn send(
    agent: &ureq::Agent,
    method: &str,
    url: &str,
    body: &str,
) -> Result<(u16, String), String> {
    let request = ureq::http::Request::builder().method(method).uri(url).body(body).unwrap();
    let mut response = agent.run(request).map_err(|error| error.to_string())?;
    let text = response.body_mut().read_to_string().map_err(|error| error.to_string())?;
    Ok((response.status().as_u16(), text))
}

/// Sends a GET, and returns the JSON of the response.
///
/// # Errors
/// If the response is not JSON with status 200.
pub fn get(url: &str) -> Result<Value, String> {
    let (status, body) = fetch(url)?;
    check(status == 200, || format!("GET {url}: {status}: {body}"))?;
    serde_json::from_str(&body).map_err(|error| format!("GET {url}: {error}: {body}"))
}

/// The status of the cluster, as reported by the node at `url`.
///
/// # Errors
/// If the request fails.
pub fn view(url: &str) -> Result<View, String> {
    let answer = get(&format!("{url}/v1/cluster"))?;
    serde_json::from_value(answer.clone()).map_err(|error| format!("{error}: {answer}"))
}

/// The sum of a metric over all its labels.
///
/// # Errors
/// If the request fails, or if the metric does not exist.
pub fn metric(url: &str, name: &str) -> Result<f64, String> {
    let (_, text) = fetch(&format!("{url}/metrics"))?;
    let values: Vec<f64> = text
        .lines()
        .filter_map(|line| line.strip_prefix(name))
        .filter(|rest| rest.starts_with(['{', ' ']))
        .filter_map(|rest| rest.rsplit(' ').next()?.parse().ok())
        .collect();
    check(!values.is_empty(), || format!("{url} has no metric {name}"))?;
    Ok(values.iter().sum())
}
