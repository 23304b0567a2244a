//! Tells a client on this machine from a *stranger*, and says what a stranger gets.
//!
//! A loopback address alone does not keep strangers out. A proxy on this machine passes their requests on, and the owner of a
//! web page can point the page's host name at 127.0.0.1. So the headers count too, and so does HTTP/1.0, which nginx before
//! 1.29.7 speaks by default. A proxy that speaks a later version, adds no header, and sends the node's own address as `Host`,
//! looks like a client on this machine.

use std::net::{IpAddr, Ipv4Addr};

use axum::http::request::Parts;
use axum::http::{HeaderValue, Version};
use url::Host;

use crate::http::middleware::client_address::address;
use crate::http::response::error::excerpt;

/// What a port does with strangers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Strangers {
    /// They get only the bare result of a probe. This is the rule of a node without access control.
    #[default]
    Refused,
    /// Access control decides. They need a token even for the metrics, and for the reason why the node can't serve.
    NeedToken,
    /// They count as clients on this machine. This is the rule of `--open` without access control, and of the monitoring port.
    Trusted,
}

/// What shows that a request comes from a stranger.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Sign {
    #[error("the request comes from the address {0}")]
    Address(IpAddr),
    #[error("the request is for the host {0:?}")]
    Host(String),
    #[error("a proxy has forwarded the request, with the header {0}: {1:?}")]
    Forwarded(String, String),
    #[error("the request uses HTTP/1.0, as those do that nginx has forwarded")]
    OldVersion,
}

/// The first sign that a request from `peer` does not come from this machine.
pub(crate) fn sign(peer: IpAddr, request: &Parts) -> Option<Sign> {
    if !peer.to_canonical().is_loopback() {
        return Some(Sign::Address(peer));
    }
    // HTTP/2 has the host in the URI.
    if let Some(authority) = request.uri.authority()
        && !is_local_host(authority.as_str())
    {
        return Some(Sign::Host(excerpt(authority.as_str())));
    }
    // A proxy that does not name its client may serve anyone.
    let names_client = || request.headers.contains_key("x-forwarded-for");
    for (name, value) in &request.headers {
        let is_local = match name.as_str() {
            "host" if !all_entries(value, is_local_host) => return Some(Sign::Host(shown(value))),
            "x-forwarded-for" => all_entries(value, is_loopback),
            "x-real-ip" => names_client() && all_entries(value, is_loopback),
            "x-forwarded-host" => names_client() && all_entries(value, is_local_host),
            "forwarded" => names_client() && all_entries(value, is_forwarded_for_loopback),
            "via" | "x-forwarded-proto" => names_client(),
            _ => true,
        };
        if !is_local {
            return Some(Sign::Forwarded(name.to_string(), shown(value)));
        }
    }
    // No header can outweigh this sign, because such a proxy passes on the `X-Forwarded-For` of its client.
    (request.version == Version::HTTP_10).then_some(Sign::OldVersion)
}

/// Whether a host, with or without a port, means this machine whatever a name server says.
#[must_use]
pub fn is_local_host(authority: &str) -> bool {
    let host = match authority.rsplit_once(':') {
        Some((host, port)) if !port.contains(']') => host,
        _ => authority,
    };
    let last_label = host.rsplit('.').next().unwrap_or_default();
    last_label.eq_ignore_ascii_case("localhost")
        // By this name, a container of Docker Desktop reaches the machine that it runs on.
        || host.eq_ignore_ascii_case("host.docker.internal")
        || host.parse().is_ok_and(|address: Ipv4Addr| address.is_loopback())
        // The parser of URLs also knows short forms, such as 127.1. That parser is too slow for the usual request.
        || Host::parse(host).is_ok_and(|host| is_loopback(&host.to_string()))
}

fn is_loopback(text: &str) -> bool {
    address(text.as_bytes()).is_some_and(|address| address.is_loopback())
}

/// Whether an entry of `Forwarded` (RFC 7239), such as `for="[::1]";proto=http`, names no other client than this machine.
fn is_forwarded_for_loopback(entry: &str) -> bool {
    let pairs = entry.split(';').filter_map(|pair| pair.split_once('='));
    let mut clients = pairs.filter(|(key, _)| key.trim().eq_ignore_ascii_case("for"));
    clients.all(|(_, client)| is_loopback(client.trim_matches('"')))
}

/// Whether each entry of a list with commas meets a condition.
fn all_entries(list: &HeaderValue, condition: fn(&str) -> bool) -> bool {
    list.to_str().is_ok_and(|list| list.split(',').all(|entry| condition(entry.trim_ascii())))
}

fn shown(value: &HeaderValue) -> String {
    excerpt(&String::from_utf8_lossy(value.as_bytes()))
}

#[cfg(test)]
mod tests {
    use axum::http::Request;

    use super::*;

    #[test]
    fn only_the_names_and_addresses_of_this_machine_are_local() {
        let local = "127.0.0.1:8090 127.0.0.1 127.9.9.9:1 127.1:80 localhost LocalHost:80 shop.localhost:5173 [::1]:1 [::1] \
                     [::ffff:127.0.0.1]:80 host.docker.internal:8080";
        for host in local.split(' ') {
            assert!(is_local_host(host), "{host}");
        }
        let foreign = " evil.example evil.example:8090 127.0.0.1.evil.example 192.168.0.1:80 [::2]:1 0.0.0.0:80 [::]:80 \
                       localhost.evil.example notlocalhost host.docker.internal.evil.example";
        for host in foreign.split(' ') {
            assert!(!is_local_host(host), "{host}");
        }
    }

    #[test]
    fn no_header_makes_another_machine_local() {
        let request = Request::get("/").header("host", "localhost");
        let (head, ()) = request.header("x-forwarded-for", "::1").body(()).unwrap().into_parts();
        let remote = "192.0.2.1".parse().unwrap();
        assert_eq!(sign(remote, &head), Some(Sign::Address(remote)));
        assert_eq!(sign("::ffff:127.0.0.1".parse().unwrap(), &head), None);
    }

    #[test]
    fn the_host_of_http_2_counts() {
        let (head, ()) = Request::get("http://evil.example/").body(()).unwrap().into_parts();
        let found = sign("::1".parse().unwrap(), &head);
        assert_eq!(found, Some(Sign::Host("evil.example".to_owned())));
    }
}
