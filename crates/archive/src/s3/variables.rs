//! Reads the variables of the AWS tools, and the proxy variables of curl.

use std::collections::BTreeMap;
use std::net::IpAddr;

use ipnet::IpNet;
use object_store::aws::AmazonS3Builder;
use ureq::http::Uri;
use ureq::{Proxy, ProxyProtocol};

use crate::error::ArchiveError;

/// The variables that may name a proxy for HTTPS. The first one that names an HTTP proxy counts.
pub(super) const PROXIES: [&str; 4] = ["https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];

/// The variables that curl uses only for plain HTTP. Some machines have no other way to reach S3.
pub(super) const FALLBACK_PROXIES: [&str; 2] = ["http_proxy", "HTTP_PROXY"];

/// The variables that are not empty, without the white space around them. There is no `Debug`, because some are secret.
pub(super) struct Variables(BTreeMap<String, String>);

/// The names and values in the environment of this process.
pub(super) fn of_process() -> impl Iterator<Item = (String, String)> {
    let variables = std::env::vars_os();
    variables
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
}

impl Variables {
    pub(super) fn of(variables: impl Iterator<Item = (String, String)>) -> Self {
        let trimmed = variables.map(|(name, value)| (name, value.trim().to_owned()));
        Self(trimmed.filter(|(_, value)| !value.is_empty()).collect())
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// The settings in the variables `AWS_*`. An error does not show the value, which may be secret.
    pub(super) fn builder(&self) -> Result<AmazonS3Builder, ArchiveError> {
        let mut builder = AmazonS3Builder::new();
        for (name, value) in self.0.iter().filter(|(name, _)| name.starts_with("AWS_")) {
            let Ok(key) = name.to_ascii_lowercase().parse() else { continue };
            if let Some(remedy) = remedy(name, value, self.has_region_in_host()) {
                return Err(ArchiveError::Usage(format!("invalid {name}; {remedy}")));
            }
            builder = builder.with_config(key, value);
        }
        Ok(builder)
    }

    /// The proxy for a request, from the first of the variables `names` that names an HTTP proxy.
    pub(super) fn proxy(&self, names: &[&str], uri: &Uri) -> Option<Proxy> {
        let exempt = self.get("no_proxy").or_else(|| self.get("NO_PROXY")).unwrap_or_default();
        let host = uri.host().unwrap_or_default();
        // Plain HTTP goes to a server nearby, or to the service for credentials. A proxy must see neither.
        if uri.scheme_str() == Some("http")
            || exempt.split([',', ' ', '\t']).any(|entry| covers(entry, host))
        {
            return None;
        }
        names.iter().find_map(|name| http_proxy(self.get(name)?))
    }

    /// The names of the variables whose proxy the client can't use, such as a SOCKS proxy.
    pub(super) fn unusable_proxies(&self) -> impl Iterator<Item = &'static str> {
        let is_unusable = |name: &&str| self.get(name).is_some_and(|url| http_proxy(url).is_none());
        PROXIES.into_iter().filter(is_unusable)
    }

    /// Whether the library puts the region into the name of a host of Amazon.
    fn has_region_in_host(&self) -> bool {
        let endpoints = ["AWS_ENDPOINT", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"];
        let has_endpoint = endpoints.iter().any(|name| self.get(name).is_some());
        !has_endpoint || self.get("AWS_WEB_IDENTITY_TOKEN_FILE").is_some()
    }
}

/// The proxy always gets a tunnel. Otherwise an error page of the proxy, such as a 404, would pass for an answer of the store.
fn http_proxy(url: &str) -> Option<Proxy> {
    let given = Proxy::new(url).ok()?;
    if !matches!(given.protocol(), ProxyProtocol::Http | ProxyProtocol::Https) {
        return None;
    }
    let mut proxy = Proxy::builder(given.protocol()).host(given.host()).port(given.port());
    if let Some(username) = given.username() {
        proxy = proxy.username(username);
    }
    if let Some(password) = given.password() {
        proxy = proxy.password(password);
    }
    proxy.force_tunnel(true).build().ok()
}

/// What to do about a value that the library would panic at, or show with its password.
fn remedy(name: &str, value: &str, has_region_in_host: bool) -> Option<&'static str> {
    let is_http = |url: Uri| matches!(url.scheme_str(), Some("http" | "https"));
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    if value.contains(char::is_control) {
        Some("remove the line break or the control character in it")
    } else if name.contains("ENDPOINT")
        && (!value.parse().is_ok_and(is_http) || value.contains('@'))
    {
        Some("use a URL without credentials, such as https://s3.example.org:9000")
    } else if name.ends_with("REGION") && has_region_in_host && !value.chars().all(is_plain) {
        Some("use the code of a region, such as eu-west-1")
    } else {
        None
    }
}

/// Whether an entry of `NO_PROXY` covers a host. A domain also covers its subdomains.
fn covers(entry: &str, host: &str) -> bool {
    let [entry, host] =
        [entry, host].map(|name| name.trim_matches(['.', '[', ']']).to_ascii_lowercase());
    entry == "*"
        || match host.parse::<IpAddr>() {
            Ok(address) => {
                entry.parse() == Ok(address)
                    || entry.parse().is_ok_and(|network: IpNet| network.contains(&address))
            }
            Err(_) => host == entry || host.ends_with(&format!(".{entry}")),
        }
}

#[cfg(test)]
mod tests {
    use object_store::aws::AmazonS3ConfigKey;

    use super::*;

    fn variables(pairs: &[(&str, &str)]) -> Variables {
        Variables::of(pairs.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())))
    }

    #[test]
    fn white_space_is_removed_and_an_empty_variable_is_not_set() {
        let builder = variables(&[("AWS_ACCESS_KEY_ID", " id\r\n"), ("AWS_SESSION_TOKEN", "")])
            .builder()
            .unwrap();
        assert_eq!(builder.get_config_value(&AmazonS3ConfigKey::AccessKeyId).unwrap(), "id");
        assert_eq!(builder.get_config_value(&AmazonS3ConfigKey::Token), None);
    }

    #[test]
    fn an_invalid_variable_is_named_without_its_value() {
        assert!(variables(&[("AWS_ENDPOINT_URL", "http://127.0.0.1:9000")]).builder().is_ok());
        for pair in [
            ("AWS_ENDPOINT_URL", "localhost:9000"),
            ("AWS_ENDPOINT_URL", "ftp://localhost"),
            ("AWS_ENDPOINT_URL", "http://a b"),
            ("AWS_ENDPOINT_URL_S3", "http://id:hunter2@localhost"),
            ("AWS_SESSION_TOKEN", "hunter2\nhunter2"),
            ("AWS_REGION", "EU (Ireland)"),
        ] {
            let error = variables(&[pair]).builder().err().unwrap().to_string();
            assert!(error.contains(pair.0) && !error.contains("hunter2"), "{error}");
        }
    }

    #[test]
    fn a_store_with_its_own_endpoint_may_have_any_name_for_its_region() {
        let pairs = [("AWS_ENDPOINT_URL", "http://127.0.0.1:9000"), ("AWS_REGION", "default:cold")];
        assert!(variables(&pairs).builder().is_ok());
    }

    #[test]
    fn a_proxy_keeps_its_address_and_its_login_and_gets_a_tunnel() {
        let proxy = http_proxy("https://ann:p%40ss@[::1]:3128").unwrap();
        assert_eq!(
            (proxy.protocol(), proxy.host(), proxy.port()),
            (ProxyProtocol::Https, "[::1]", 3128)
        );
        assert_eq!((proxy.username(), proxy.password()), (Some("ann"), Some("p@ss")));
        assert!(proxy.force_tunnel());
    }

    #[test]
    fn the_proxy_is_the_one_that_curl_chooses() {
        let proxy = |pairs: &[_], url| variables(pairs).proxy(&PROXIES, &Uri::from_static(url));
        let host = |pairs: &[_], url| proxy(pairs, url).map(|proxy| proxy.host().to_owned());
        let (url, upper) = ("https://s3.example.org", ("HTTPS_PROXY", "upper:1"));
        assert_eq!(host(&[upper, ("ALL_PROXY", "all:1")], url).unwrap(), "upper");
        assert_eq!(host(&[upper, ("https_proxy", "lower:1")], url).unwrap(), "lower");
        assert_eq!(host(&[("HTTPS_PROXY", ""), ("ALL_PROXY", "all:1")], url).unwrap(), "all");
        assert_eq!(host(&[("HTTP_PROXY", "plain:1")], url), None);
        assert_eq!(host(&[upper], "http://s3.example.org"), None);
        for (exempt, url, is_direct) in [
            ("localhost, 127.0.0.1", "https://127.0.0.1:9000", true),
            ("127.0.0.0/8", "https://127.0.0.1", true),
            ("::1", "https://[::1]:9000", true),
            ("*", "https://127.0.0.1", true),
            ("Example.org", url, true),
            (".example.org", url, true),
            ("ample.org,", url, false),
        ] {
            assert_eq!(host(&[upper, ("NO_PROXY", exempt)], url).is_none(), is_direct, "{exempt}");
        }
        let socks = [("ALL_PROXY", "socks5://localhost")];
        assert_eq!(host(&socks, url), None);
        assert_eq!(Vec::from_iter(variables(&socks).unusable_proxies()), ["ALL_PROXY"]);
    }
}
