//! One request for the JWK Set of an identity provider. [`provider`](crate::provider) decides when to send it.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use ureq::Agent;
use ureq::tls::{Certificate, RootCerts};

use crate::authorities;
use crate::file_error::{AccessFileError, FileKind};
use crate::jwks::Keys;
use crate::reload::FILE_BYTES_MAX;

/// How long the provider may take for the whole answer. The first request delays the start of the node.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The URL of a JWK Set. `Display` and `Debug` show only scheme, host and port: each other part may hold a secret.
#[derive(Clone, PartialEq, Eq)]
pub struct JwksUrl(String);

impl JwksUrl {
    /// Wraps a URL, valid or not.
    #[must_use]
    pub fn new(url: &str) -> Self {
        Self(url.to_owned())
    }

    /// Fetches the keys. Reads `ca_file` each time, so that it can be replaced.
    pub(crate) fn fetch(&self, ca_file: Option<&Path>) -> Result<Keys, AccessFileError> {
        let shown = self.to_string();
        let shown = Path::new(&shown);
        let failed = |error| FileKind::JwksUrl.unreadable(shown, io::Error::other(cause(&error)));
        let tls = authorities::public().root_certs(authorities(ca_file)?);
        // `ureq` takes a proxy from the first of `ALL_PROXY`, `HTTPS_PROXY` and `HTTP_PROXY` that is set, whatever the
        // scheme of the URL, and sends `user:password@` as basic authentication. docs/operating/access.md promises both.
        let config = Agent::config_builder()
            .tls_config(tls.build())
            // After a redirect to http, an attacker on the network could answer with keys of their own.
            .https_only(self.0.starts_with("https://"))
            .timeout_global(Some(TIMEOUT));
        let agent: Agent = config.build().into();
        let mut response =
            agent.get(&self.0).header("accept", "application/json").call().map_err(failed)?;
        let body = response.body_mut().with_config().limit(FILE_BYTES_MAX);
        let bytes = body.read_to_vec().map_err(failed)?;
        Keys::of_kind(FileKind::JwksUrl, shown, &bytes)
    }
}

impl fmt::Display for JwksUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = ["https://", "http://"].into_iter().find(|scheme| self.0.starts_with(scheme));
        let (scheme, rest) = self.0.split_at(scheme.map_or(0, str::len));
        let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
        // What looks like the host may be the start of a password with an unescaped slash.
        if path.contains('@') {
            return write!(f, "{scheme}...");
        }
        let host = authority.rsplit_once('@').map_or(authority, |(_, host)| host);
        write!(f, "{scheme}{host}{}", if path.is_empty() { "" } else { "/..." })
    }
}

impl fmt::Debug for JwksUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.to_string())
    }
}

/// The certificate authorities in `ca_file`, or else the public ones.
pub(crate) fn authorities(ca_file: Option<&Path>) -> Result<RootCerts, AccessFileError> {
    let Some(file) = ca_file else { return Ok(RootCerts::WebPki) };
    let pem = crate::read(FileKind::JwksCa, file)?;
    let certificates: Vec<_> = CertificateDer::pem_slice_iter(&pem)
        .map_while(Result::ok)
        .filter(|der| RootCertStore::empty().add(der.clone()).is_ok())
        .map(|der| Certificate::from_der(&der).to_owned())
        .collect();
    if certificates.is_empty() {
        let problem =
            "has no valid certificate; set --jwks-ca-file to the PEM file of the authority";
        return Err(FileKind::JwksCa.wrong(file, problem));
    }
    Ok(RootCerts::Specific(Arc::new(certificates)))
}

/// Why a request failed. Replaces those messages of the library that quote a URL.
fn cause(error: &ureq::Error) -> String {
    match error {
        ureq::Error::RequireHttpsOnly(_) => "refused a redirect from https to http".to_owned(),
        ureq::Error::BadUri(_) => "invalid URL".to_owned(),
        ureq::Error::Protocol(_) => "invalid HTTP response or redirect".to_owned(),
        error => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_shown_without_the_parts_that_may_be_secret() {
        for (url, shown) in [
            ("https://a.example", "https://a.example"),
            ("https://a.example:8443/secret", "https://a.example:8443/..."),
            ("http://[::1]:80?key=secret", "http://[::1]:80/..."),
            ("https://secret:secret@secret@a.example#secret", "https://a.example/..."),
            ("https://ann:secret/secret@a.example/keys", "https://..."),
            ("htps://ann:secret@a.example", "..."),
            ("a.example?secret=https://b", "a.example/..."),
        ] {
            assert_eq!(JwksUrl::new(url).to_string(), shown);
            assert_eq!(format!("{:?}", JwksUrl::new(url)), format!("{shown:?}"));
        }
    }
}
