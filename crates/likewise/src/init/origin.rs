//! Turns the addresses on the command line into origins, in the form that browsers send.

use std::fmt;

use url::{Host, Url};

use super::error::InitError;
use super::quoting::is_visible;
use crate::config::middleware::web_address::WebAddress;

/// A scheme, a host and a port. The text has no character that is special in a Caddyfile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Origin(Url);

impl Origin {
    /// The origin of a site. The address may have a path.
    pub(super) fn of_site(address: &str) -> Result<Self, InitError> {
        Ok(Self::of(&parse("SITE", address, "https://blog.example")?))
    }

    fn of(address: &WebAddress) -> Self {
        Self(Url::parse(&address.origin()).expect("an origin is a URL"))
    }

    /// The origin at which the node serves its dashboard. The scripts of the site must not share that origin.
    pub(super) fn of_node(address: &str, site: &Self) -> Result<Self, InitError> {
        let parsed = parse("--at", address, "https://likes.example")?;
        let node = Self::of(&parsed);
        // A site usually answers both with and without HTTPS, so the scheme does not count.
        let is_node = |origin: &Self| origin.0.authority() == node.0.authority();
        let remedy = if parsed.has_path() {
            "remove the path, because the dashboard needs a name of its own, such as https://likes.example"
        } else if site.with_twin().iter().any(is_node) {
            "that is the site's own address, whose scripts could read the dashboard's token; choose another name, such \
             as https://likes.example"
        } else if site.0.scheme() == "https" && node.0.scheme() == "http" && !node.is_loopback() {
            "use https://, as the site does, because tokens are sent to this address"
        } else if matches!(
            (node.0.scheme(), node.0.port()),
            ("https", Some(80)) | ("http", Some(443))
        ) {
            "remove the port, because Caddy keeps 80 for http:// and 443 for https://"
        } else {
            return Ok(node);
        };
        Err(invalid("--at", address, remedy))
    }

    /// This origin, and then the same with or without `www.`. An IP address or `localhost` has no such twin.
    pub(super) fn with_twin(&self) -> Vec<Self> {
        let mut origins = vec![self.clone()];
        let Some(name) = self.0.domain().filter(|&name| name != "localhost") else {
            return origins;
        };
        let other = name.strip_prefix("www.").map_or_else(|| format!("www.{name}"), str::to_owned);
        let mut twin = self.0.clone();
        if twin.set_host(Some(&other)).is_ok() {
            origins.push(Self(twin));
        }
        origins
    }

    /// The host as `ssh` takes it, which is without the brackets of an IPv6 address.
    pub(super) fn host(&self) -> &str {
        self.0.host_str().expect("an origin has a host").trim_matches(['[', ']'])
    }

    pub(super) fn port(&self) -> Option<u16> {
        self.0.port_or_known_default()
    }

    fn is_loopback(&self) -> bool {
        match self.0.host() {
            Some(Host::Domain(name)) => name.rsplit('.').next() == Some("localhost"),
            Some(Host::Ipv4(address)) => address.is_loopback(),
            Some(Host::Ipv6(address)) => address.is_loopback(),
            None => false,
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.origin().ascii_serialization())
    }
}

fn parse(argument: &str, address: &str, example: &str) -> Result<WebAddress, InitError> {
    let remedy = format!("use an address with http:// or https:// and a host, such as {example}");
    let authority = address.split_once("//").map_or(address, |(_, rest)| rest).split('/').next();
    if authority.is_some_and(|authority| authority.contains('@')) {
        // The error does not repeat the address, which may have a password.
        return Err(InitError::Usage(format!("{argument} has a user or a password; {remedy}")));
    }
    let is_valid = |parsed: &WebAddress| {
        let origin = parsed.origin();
        // A final dot is valid in a host, but more likely ends the sentence from which the address was copied. `ssh` would
        // take a host that begins with a hyphen for an option.
        is_visible(address)
            && (origin.starts_with("http://") || origin.starts_with("https://"))
            && !origin.ends_with('.')
            && !origin.contains("//-")
    };
    WebAddress::parse(address).filter(is_valid).ok_or_else(|| invalid(argument, address, &remedy))
}

fn invalid(argument: &str, address: &str, remedy: &str) -> InitError {
    InitError::Usage(format!("{argument} is {address:?}: {remedy}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_site_has_the_origins_that_browsers_send() {
        for (address, expected) in [
            ("https://Blog.Example:443/@ann/?a#b", "https://blog.example https://www.blog.example"),
            ("http://www.blog.example:81", "http://www.blog.example:81 http://blog.example:81"),
            (
                "https://bücher.example",
                "https://xn--bcher-kva.example https://www.xn--bcher-kva.example",
            ),
            ("http://localhost:1313/", "http://localhost:1313"),
            ("http://192.0.2.1", "http://192.0.2.1"),
            ("http://[::1]:1313", "http://[::1]:1313"),
        ] {
            let origins = Origin::of_site(address).unwrap().with_twin();
            assert_eq!(Vec::from_iter(origins.iter().map(Origin::to_string)).join(" "), expected);
        }
    }

    #[test]
    fn the_dashboard_needs_another_origin_than_the_site() {
        let blog = Origin::of_site("https://blog.example").unwrap();
        for address in
            ["https://likes.example/", "https://blog.example:8443", "http://127.0.0.1:81"]
        {
            assert!(Origin::of_node(address, &blog).is_ok(), "{address}");
        }
        for (address, remedy) in [
            ("https://likes.example/likes", "remove the path"),
            ("https://likes.example?a", "remove the path"),
            ("https://blog.example/", "another name"),
            ("https://www.blog.example", "another name"),
            ("https://BLOG.example:443", "another name"),
            ("http://blog.example", "another name"),
            ("http://likes.example", "use https://"),
            ("https://likes.example:80", "remove the port"),
            ("http://localhost:443", "remove the port"),
            ("https://ann:hunter2@likes.example", "password"),
        ] {
            let error = Origin::of_node(address, &blog).unwrap_err().to_string();
            assert!(error.contains(remedy) && !error.contains("hunter2"), "{error}");
        }
    }
}
