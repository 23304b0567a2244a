//! Validates the settings for TLS and the HTTP middleware: CORS, rate limits, proxies, access log, connections.

use std::ops::RangeInclusive;
use std::time::Duration;

use axum::http::HeaderValue;
use ipnet::IpNet;
use likewise_server::http::middleware::MiddlewareConfig;
use likewise_server::http::middleware::client_address::network;
use likewise_server::http::middleware::cors::CorsOrigins;
use likewise_server::http::middleware::rates::Rate;
use likewise_server::tls::TlsFiles;

use crate::error::{ConfigError, invalid};
use crate::settings::Settings;

pub mod web_address;

use web_address::WebAddress;

/// The highest rate and burst. No node can answer more requests, so a higher limit would have no effect.
const RATE_MAX: u32 = 1_000_000;

/// The idle timeouts. Less would close connections between the requests of a page, and connections that were lost
/// unnoticed stay open as long as the timeout.
const IDLE_TIMEOUT: RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_hours(1);

/// The longest drain delay. Supervisors kill a node that takes longer to stop.
const DRAIN_DELAY_MAX: Duration = Duration::from_secs(600);

/// The limits for the age of a connection. With less, each request would need a new connection, and no node runs
/// longer without an update.
const CONNECTION_AGE: RangeInclusive<Duration> =
    Duration::from_millis(100)..=Duration::from_hours(365 * 24);

/// Validates these settings.
pub(super) fn middleware(settings: &Settings) -> Result<MiddlewareConfig, ConfigError> {
    let set = "it has a default";
    Ok(MiddlewareConfig {
        open: settings.open.expect(set),
        tls: tls(settings)?,
        cors: settings.cors_origins.as_deref().map(cors).transpose()?,
        rate: rate(settings)?,
        trusted_proxies: networks(settings.trusted_proxies.as_deref().unwrap_or_default())?,
        access_log: settings.access_log.expect(set),
        connection_age_max: settings.connection_age_max.as_deref().map(age).transpose()?,
        drain_delay: drain_delay(settings.drain_delay.as_deref().expect(set))?,
    })
}

fn tls(settings: &Settings) -> Result<Option<TlsFiles>, ConfigError> {
    match (settings.tls_certificate_file.clone(), settings.tls_key_file.clone()) {
        (None, None) => Ok(None),
        (Some(certificate), Some(key)) => Ok(Some(TlsFiles { certificate, key })),
        (Some(certificate), None) => {
            let remedy = "set tls-key-file too, the file with the private key";
            Err(invalid("tls-certificate-file", certificate.display(), remedy))
        }
        (None, Some(key)) => {
            let remedy = "set tls-certificate-file too, the file with the certificate";
            Err(invalid("tls-key-file", key.display(), remedy))
        }
    }
}

fn cors(origins: &[String]) -> Result<CorsOrigins, ConfigError> {
    if origins == ["*"] {
        return Ok(CorsOrigins::Any);
    }
    let wrong = |value: &str, remedy| Err(invalid("cors-origins", value, remedy));
    if origins.is_empty() {
        return wrong("", "list the origins, or unset it");
    }
    if origins.iter().any(|origin| origin == "*") {
        return wrong(
            &origins.join(","),
            "* already includes all origins; use it alone, or remove it",
        );
    }
    origins.iter().map(|value| origin(value)).collect::<Result<_, _>>().map(CorsOrigins::Listed)
}

/// Converts one origin into the form that browsers send, because origins are compared as text.
fn origin(value: &str) -> Result<HeaderValue, ConfigError> {
    let wrong = |remedy| invalid("cors-origins", value, remedy);
    if value.contains('*') {
        let remedy = "an origin can't be a pattern with a wildcard; list each origin, or use * alone to allow all \
                      origins, as for previews whose addresses change";
        return Err(wrong(remedy));
    }
    let Some(address) = WebAddress::parse(value).filter(|address| !address.has_path()) else {
        let remedy = "use a scheme, a host and optionally a port, without a path, as in https://shop.example or \
                      http://localhost:3000";
        return Err(wrong(remedy));
    };
    Ok(HeaderValue::from_str(&address.origin()).expect("an origin is printable ASCII"))
}

fn rate(settings: &Settings) -> Result<Option<Rate>, ConfigError> {
    let remedy = format!("use a number from 1 to {RATE_MAX}");
    let fits = |setting, value| match value {
        1..=RATE_MAX => Ok(value),
        _ => Err(invalid(setting, value, &remedy)),
    };
    match (settings.rate_limit, settings.rate_limit_burst) {
        (None, None) => Ok(None),
        (None, Some(burst)) => {
            let remedy = "set rate-limit too, the requests per second from one client";
            Err(invalid("rate-limit-burst", burst, remedy))
        }
        (Some(limit), burst) => Ok(Some(Rate {
            per_second: fits("rate-limit", limit)?,
            burst: fits("rate-limit-burst", burst.unwrap_or(limit))?,
        })),
    }
}

fn networks(values: &[String]) -> Result<Vec<IpNet>, ConfigError> {
    let remedy = "use an IP address or a network, such as 10.0.0.7, 10.0.0.0/8 or fd00::/8";
    let network = |value: &String| {
        let parsed = network(value);
        parsed.ok_or_else(|| invalid("trusted-proxies", value, remedy))
    };
    values.iter().map(network).collect()
}

/// Parses a time. The `remedy` is for a time that is out of the `range`.
fn time(
    setting: &'static str,
    value: &str,
    range: RangeInclusive<Duration>,
    remedy: &str,
) -> Result<Duration, ConfigError> {
    match humantime::parse_duration(value) {
        Ok(time) if range.contains(&time) => Ok(time),
        Ok(_) => Err(invalid(setting, value, remedy)),
        Err(_) => Err(invalid(setting, value, "use a number and a unit, such as 500ms, 5s or 10m")),
    }
}

fn age(value: &str) -> Result<Duration, ConfigError> {
    let remedy = "use a time from 100ms to 365days, ideally minutes, such as 10m";
    time("connection-age-max", value, CONNECTION_AGE, remedy)
}

/// The time after which an idle connection of a client is closed.
pub(super) fn idle_timeout(value: &str) -> Result<Duration, ConfigError> {
    let remedy = "use a time from 1s to 1h, longer than load balancers keep their connections";
    time("idle-timeout", value, IDLE_TIMEOUT, remedy)
}

fn drain_delay(value: &str) -> Result<Duration, ConfigError> {
    let remedy = "use at most 10m: load balancers react within seconds, and supervisors kill a node that takes \
                  too long to stop";
    time("drain-delay", value, Duration::ZERO..=DRAIN_DELAY_MAX, remedy)
}
