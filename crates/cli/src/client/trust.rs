//! Which TLS certificates a client accepts.

use std::io;
use std::path::{Path, PathBuf};

use likewise_access::authorities;
use likewise_access::authorities::cryptography;
use likewise_args::NodeArgs;
use rustls::{ClientConfig, RootCertStore};
use ureq::tls::TlsConfig;

use crate::error::ClientError;

/// Which certificates a client accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Trust {
    /// Those of public CAs.
    PublicCas,
    /// Those of the CAs in this file.
    File(PathBuf),
    /// All. Only for health checks on this machine, which send nothing secret.
    Any,
}

impl Trust {
    /// The choice of the command line.
    pub(crate) fn of(node: &NodeArgs) -> Self {
        node.ca_file.clone().map_or(Self::PublicCas, Self::File)
    }

    /// The TLS configuration for [`ureq`].
    ///
    /// # Errors
    /// If the file can't be read or has no certificate.
    pub(crate) fn tls_config(&self) -> Result<TlsConfig, ClientError> {
        let builder = match self {
            Self::PublicCas => authorities::public(),
            Self::File(file) => authorities::of_file(file).map_err(unreadable(file))?,
            Self::Any => authorities::public().disable_verification(true),
        };
        Ok(builder.build())
    }

    /// The TLS configuration for [`rustls`], which `likewise bench` uses directly.
    ///
    /// # Errors
    /// If the file can't be read or has no certificate.
    ///
    /// # Panics
    /// On [`Self::Any`], which `bench` never uses.
    pub(crate) fn client_config(&self) -> Result<ClientConfig, ClientError> {
        let mut store = RootCertStore::empty();
        match self {
            Self::PublicCas => store.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned()),
            Self::File(file) => {
                let certificates = authorities::certificates(file).map_err(unreadable(file))?;
                store.add_parsable_certificates(certificates);
            }
            Self::Any => unreachable!("only health checks accept any certificate"),
        }
        let builder = ClientConfig::builder_with_provider(cryptography());
        let builder = builder.with_safe_default_protocol_versions();
        let builder = builder.expect("ring supports the default versions");
        Ok(builder.with_root_certificates(store).with_no_client_auth())
    }
}

fn unreadable(file: &Path) -> impl FnOnce(io::Error) -> ClientError {
    ClientError::file(format!("read the certificates of --ca-file {}", file.display()))
}

/// Whether a URL points to this machine.
pub(crate) fn is_loopback(url: &str) -> bool {
    let host = host(url);
    host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

/// The host of a URL, without port and brackets.
pub(crate) fn host(url: &str) -> &str {
    let authority = url.split_once("://").map_or(url, |(_, authority)| authority);
    let authority = authority.trim_end_matches('/');
    let host = match authority.rsplit_once(':') {
        Some((host, port)) if !port.contains(']') => host,
        _ => authority,
    };
    host.trim_start_matches('[').trim_end_matches(']')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_urls_point_to_this_machine() {
        for local in [
            "https://127.0.0.1:8080",
            "https://127.9.9.9",
            "https://[::1]:1/",
            "https://localhost:8",
        ] {
            assert!(is_loopback(local), "{local}");
        }
        for remote in [
            "https://10.0.0.1:8080",
            "https://localhost.example",
            "https://127.0.0.1.nip.io:1",
            "https://[::2]",
        ] {
            assert!(!is_loopback(remote), "{remote}");
        }
    }

    #[test]
    fn a_file_without_a_certificate_is_an_error() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let problem = Trust::File(file.path().to_owned()).tls_config().err().unwrap().to_string();
        assert!(
            problem.contains("--ca-file") && problem.contains("BEGIN CERTIFICATE"),
            "{problem}"
        );
        assert!(Trust::File("/not/there".into()).tls_config().is_err());
    }
}
