//! Reads from the settings how strangers can reach a node. Even on loopback, a proxy or a browser can let them in.

use std::net::SocketAddr;

use likewise_server::http::middleware::cors::CorsOrigins;
use likewise_server::http::middleware::strangers::is_local_host;

use crate::config::{ClusterConfig, Config};

/// See [`likewise_check::facts::Setup::ways_in`].
pub(super) fn ways_in(config: &Config) -> Vec<String> {
    let mut ways = Vec::new();
    for address in [Some(config.http), config.redis].into_iter().flatten() {
        if is_exposed(address) {
            ways.push(address.to_string());
        }
    }
    if !config.middleware.trusted_proxies.is_empty() {
        ways.push("through the proxy in --trusted-proxies".to_owned());
    } else if config.middleware.open && ways.is_empty() {
        ways.push("through any proxy or web page, because of --open".to_owned());
    }
    if config.middleware.cors.as_ref().is_some_and(allows_remote_pages) {
        ways.push("from the pages in --cors-origins".to_owned());
    }
    let advertised = config.cluster.as_ref().and_then(|cluster| cluster.advertise_http.as_deref());
    if advertised.is_some_and(is_remote) {
        ways.push("at the address in --advertise-http".to_owned());
    }
    ways
}

/// Whether other machines can reach the cluster port, directly or through a forwarded port.
pub(super) fn has_exposed_port(cluster: &ClusterConfig) -> bool {
    is_exposed(cluster.bind) || cluster.advertise.as_deref().is_some_and(is_remote)
}

/// Whether other machines can reach an address.
fn is_exposed(address: SocketAddr) -> bool {
    !address.ip().to_canonical().is_loopback()
}

/// Whether pages that another machine serves may call the node. An origin with another scheme than HTTP is that of an app
/// or a browser extension, which is a program on this machine.
fn allows_remote_pages(cors: &CorsOrigins) -> bool {
    let CorsOrigins::Listed(origins) = cors else { return true };
    origins.iter().any(|origin| {
        let origin = String::from_utf8_lossy(origin.as_bytes());
        matches!(origin.split_once("://"), Some(("http" | "https", host)) if is_remote(host))
    })
}

/// Whether a host, with or without a port, can be another machine.
fn is_remote(authority: &str) -> bool {
    !is_local_host(authority)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::settings::Settings;

    #[test]
    fn a_cluster_port_on_loopback_is_exposed_if_another_address_is_advertised() {
        for (advertise, expected) in [("localhost:9293", false), ("likes.example:9293", true)] {
            let settings = Settings {
                cluster: Some("127.0.0.1:9293".to_owned()),
                advertise: Some(advertise.to_owned()),
                min_copies: Some(1),
                ..Settings::default()
            };
            let cluster = Config::new(settings).unwrap().cluster.unwrap();
            assert_eq!(has_exposed_port(&cluster), expected, "{advertise}");
        }
    }

    #[test]
    fn only_loopback_addresses_are_not_exposed() {
        for address in ["127.0.0.1:80", "127.1.2.3:80", "[::1]:80", "[::ffff:127.0.0.1]:80"] {
            assert!(!is_exposed(address.parse().unwrap()), "{address}");
        }
        for address in ["0.0.0.0:80", "[::]:80", "10.0.0.1:80"] {
            assert!(is_exposed(address.parse().unwrap()), "{address}");
        }
    }
}
