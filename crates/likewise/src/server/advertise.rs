//! The addresses that this node advertises to its peers, checked after they are resolved.

use std::io;
use std::net::{Ipv6Addr, SocketAddr};

use likewise_node::cluster::gossip::seeds::canonical;

use crate::config::ClusterConfig;
use crate::server::error::StartError;

/// The address that peers use to reach this node. The setting may be a name, so this can be checked only after
/// resolving it, not with the other settings.
pub(super) async fn advertised(
    settings: &ClusterConfig,
    bound: SocketAddr,
) -> Result<SocketAddr, StartError> {
    let value = settings.advertise.clone().unwrap_or_else(|| bound.to_string());
    let failed = |source| StartError::Advertise { value: value.clone(), source };
    let address = match &settings.advertise {
        Some(value) if let Ok(address) = value.parse() => Ok(address),
        Some(value) => of_family(tokio::net::lookup_host(value).await.map_err(failed)?, bound),
        None => Ok(bound),
    };
    let address = canonical(address.map_err(failed)?);
    if address.ip().is_unspecified() {
        return Err(StartError::AdvertiseAny { value, address });
    }
    // Seeds that are names are skipped: they are resolved when the node joins.
    let mut seeds = settings.join.iter().filter_map(|seed| seed.parse().ok().map(canonical));
    match seeds.find(|seed| !seed.ip().is_loopback()) {
        Some(far) if address.ip().is_loopback() => {
            Err(StartError::AdvertiseNear { value, address, far })
        }
        _ => Ok(address),
    }
}

/// The first address that the socket can be reached at. A name may have addresses of both families, in any order, and
/// each node must choose one of the same family.
fn of_family(
    addresses: impl Iterator<Item = SocketAddr>,
    bound: SocketAddr,
) -> io::Result<SocketAddr> {
    let is_ipv4 = canonical(bound).is_ipv4();
    let mut others = None;
    for address in addresses {
        if canonical(address).is_ipv4() == is_ipv4 {
            return Ok(address);
        }
        others.get_or_insert(address);
    }
    match others {
        // A socket on all IPv6 addresses also receives IPv4.
        Some(address) if bound.ip() == Ipv6Addr::UNSPECIFIED => Ok(address),
        Some(address) => {
            let problem = format!(
                "it has only addresses such as {}, and the node listens on {bound}",
                address.ip()
            );
            Err(io::Error::other(problem))
        }
        None => Err(io::ErrorKind::NotFound.into()),
    }
}

/// The HTTP address that peers show for this node.
pub(super) fn advertised_http(
    settings: &ClusterConfig,
    advertise: SocketAddr,
    http: SocketAddr,
) -> String {
    let ip = if http.ip().is_unspecified() { advertise.ip() } else { http.ip() };
    let default = || SocketAddr::new(ip, http.port()).to_string();
    settings.advertise_http.clone().unwrap_or_else(default)
}

#[cfg(test)]
mod tests {
    use likewise_node::cluster::links::handshake::Versions;

    use super::*;

    async fn resolved(advertise: Option<&str>, bound: &str, join: &str) -> Result<String, String> {
        let bound = bound.parse().unwrap();
        let settings = ClusterConfig {
            bind: bound,
            advertise: advertise.map(str::to_owned),
            advertise_http: None,
            join: vec!["seed.invalid:1".to_owned(), join.to_owned()],
            join_timeout: std::time::Duration::ZERO,
            key_file: None,
            versions: Versions::SPOKEN,
        };
        let address = advertised(&settings, bound).await;
        address.map(|address| address.to_string()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_name_with_addresses_of_both_families_fits_the_socket() {
        let [v4, v6] = ["10.0.0.1:9", "[fd00::1]:9"].map(|address| address.parse().unwrap());
        let chosen = |addresses: &[SocketAddr], bound: &str| {
            of_family(addresses.iter().copied(), bound.parse().unwrap()).ok()
        };
        for both in [[v4, v6], [v6, v4]] {
            assert_eq!(chosen(&both, "0.0.0.0:9"), Some(v4));
            assert_eq!(chosen(&both, "10.0.0.1:9"), Some(v4));
            assert_eq!(chosen(&both, "[::ffff:10.0.0.1]:9"), Some(v4));
            assert_eq!(chosen(&both, "[::]:9"), Some(v6));
        }
        assert_eq!(chosen(&[v4], "[::]:9"), Some(v4));
        assert_eq!(chosen(&[v6], "0.0.0.0:9"), None);
        assert_eq!(chosen(&[v4], "[fd00::1]:9"), None);
    }

    #[tokio::test]
    async fn an_advertised_address_must_be_reachable_for_the_peers() {
        let (near, far) = ("127.0.0.1:9", "10.0.0.2:9");
        for (advertise, bound, join, expected) in [
            (None, near, near, near),
            (None, "[::ffff:127.0.0.1]:9", near, near),
            (Some("10.0.0.1:9"), "0.0.0.0:9", far, "10.0.0.1:9"),
            (Some("[::ffff:10.0.0.1]:9"), "0.0.0.0:9", far, "10.0.0.1:9"),
            (Some(near), near, "[::ffff:127.0.0.2]:9", near),
        ] {
            assert_eq!(resolved(advertise, bound, join).await.as_deref(), Ok(expected));
        }
        for anywhere in ["0.0.0.0:9", "[::]:9", "[::ffff:0.0.0.0]:9"] {
            let problem = resolved(Some(anywhere), near, near).await.unwrap_err();
            let expected = format!("advertise is {anywhere:?}, which resolves to ");
            assert!(problem.starts_with(&expected), "{problem}");
            assert!(problem.contains("unspecified") && problem.contains("set advertise to"));
        }
        // A name is checked by what it resolves to.
        for here in ["localhost:9", "127.0.0.1:9", "[::ffff:127.0.0.1]:9"] {
            let problem = resolved(Some(here), near, far).await.unwrap_err();
            assert!(problem.contains(here) && problem.contains(far), "{problem}");
            assert!(problem.contains("set advertise to an address that it can reach"), "{problem}");
        }
    }
}
