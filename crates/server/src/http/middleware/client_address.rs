//! The address of the client: the peer of the connection, or the address that trusted proxies report.
//!
//! Source: `X-Forwarded-For`, a de facto standard. Each proxy appends the address of its own peer,
//! so the client's address is the right-most entry that is not a trusted proxy. Clients can forge
//! everything to the left of it.
//!
//! The address is computed only if the rate limit, the access log, `--public` or `--anonymous` needs it.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use axum::http::{HeaderMap, HeaderName};
use ipnet::IpNet;

use crate::client_key::ClientKey;

static X_FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// The proxies whose `X-Forwarded-For` is trusted.
#[derive(Debug, Default)]
pub(crate) struct TrustedProxies(pub(crate) Vec<IpNet>);

impl TrustedProxies {
    /// Returns the client's address for a connection from `peer` and these headers.
    pub(crate) fn client(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        self.follow(peer, headers).0
    }

    /// Whether the client's address may be that of a proxy whose report is not believed. All clients of that proxy then share
    /// one address.
    pub(crate) fn ends_at_untrusted_proxy(&self, peer: IpAddr, headers: &HeaderMap) -> bool {
        self.follow(peer, headers).1
    }

    /// Follows the reports of trusted proxies to an address. Also returns whether that address has reported another one.
    fn follow(&self, peer: IpAddr, headers: &HeaderMap) -> (IpAddr, bool) {
        let mut client = peer.to_canonical();
        let lists = headers.get_all(&X_FORWARDED_FOR).iter().rev();
        let entries = lists.flat_map(|list| list.as_bytes().rsplit(|&byte| byte == b','));
        for entry in entries {
            if !self.trusts(client) {
                return (client, true);
            }
            // Some proxies write "unknown". Entries to the left of it can't be trusted.
            let Some(address) = address(entry) else { break };
            client = address;
        }
        (client, false)
    }

    fn trusts(&self, address: IpAddr) -> bool {
        self.0.iter().any(|network| network.contains(&address))
    }
}

/// The client that a request counts for. Requests without an address count as one client.
pub(crate) fn client_key(address: Option<IpAddr>) -> ClientKey {
    address.unwrap_or(IpAddr::V6(Ipv6Addr::UNSPECIFIED)).into()
}

/// Parses an address or a network.
#[must_use]
pub fn network(value: &str) -> Option<IpNet> {
    match value.parse::<IpAddr>() {
        // IPv4 clients of an IPv6 socket have mapped addresses, which are compared in their IPv4 form.
        Ok(address) => Some(IpNet::from(address.to_canonical())),
        Err(_) => {
            let network = value.parse::<IpNet>().ok()?.trunc();
            // A network of mapped addresses would never match.
            let is_mapped = network.addr().to_canonical() != network.addr();
            (!is_mapped).then_some(network)
        }
    }
}

/// Parses one entry. Some proxies include the port.
pub(super) fn address(entry: &[u8]) -> Option<IpAddr> {
    let text = std::str::from_utf8(entry).ok()?.trim();
    let bracketed = text.strip_prefix('[').and_then(|text| text.strip_suffix(']'));
    let address = bracketed
        .unwrap_or(text)
        .parse()
        .ok()
        .or_else(|| text.parse::<SocketAddr>().ok().map(|address| address.ip()))?;
    Some(IpAddr::to_canonical(&address))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client(trusted: &[&str], peer: &str, lists: &[&str]) -> String {
        let proxies = TrustedProxies(trusted.iter().map(|text| network(text).unwrap()).collect());
        let mut headers = HeaderMap::new();
        for list in lists {
            headers.append(&X_FORWARDED_FOR, list.parse().unwrap());
        }
        proxies.client(peer.parse().unwrap(), &headers).to_string()
    }

    #[test]
    fn only_trusted_proxies_can_report_an_address() {
        let trusted = ["10.0.0.0/8", "fd00::1"];
        for (peer, lists, expected) in [
            // The peer is not a trusted proxy.
            ("192.0.2.1", &["198.51.100.7"][..], "192.0.2.1"),
            ("10.0.0.1", &[], "10.0.0.1"),
            ("10.0.0.1", &["198.51.100.7"], "198.51.100.7"),
            // The client forged the left entry.
            ("10.0.0.1", &["6.6.6.6, 198.51.100.7"], "198.51.100.7"),
            ("10.0.0.1", &["6.6.6.6", "198.51.100.7"], "198.51.100.7"),
            // A chain of proxies.
            ("10.0.0.1", &["6.6.6.6,198.51.100.7, 10.9.9.9"], "198.51.100.7"),
            ("10.0.0.1", &["198.51.100.7", "10.9.9.9,fd00::1"], "198.51.100.7"),
            // A request that originates from a proxy.
            ("10.0.0.1", &["10.1.1.1, 10.2.2.2"], "10.1.1.1"),
            // Ports, brackets and IPv4-mapped IPv6 addresses.
            ("10.0.0.1", &["198.51.100.7:4711"], "198.51.100.7"),
            ("10.0.0.1", &["[2001:db8::7]:4711"], "2001:db8::7"),
            ("10.0.0.1", &["[2001:db8::7]"], "2001:db8::7"),
            ("::ffff:10.0.0.1", &["::ffff:198.51.100.7"], "198.51.100.7"),
            // An invalid entry ends the trusted part.
            ("10.0.0.1", &["198.51.100.7, unknown"], "10.0.0.1"),
            ("10.0.0.1", &["198.51.100.7, unknown, 10.3.3.3"], "10.3.3.3"),
            ("10.0.0.1", &["198.51.100.7,"], "10.0.0.1"),
        ] {
            assert_eq!(client(&trusted, peer, lists), expected, "{peer} {lists:?}");
        }
        assert_eq!(client(&[], "10.0.0.1", &["198.51.100.7"]), "10.0.0.1");
        assert_eq!(client(&["10.0.0.1/30"], "10.0.0.3", &["198.51.100.7"]), "198.51.100.7");
    }
}
