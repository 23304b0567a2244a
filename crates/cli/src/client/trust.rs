//! Which TLS certificates a client accepts.
//!
//! With `--ca-file`, only certificates of those CAs. Otherwise those of public CAs, which are compiled in
//! (`webpki-roots`), so that the program also works in a container without system certificates.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use likewise_access::reload;
use likewise_args::NodeArgs;
use rustls::crypto::ring;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};
use ureq::tls::{Certificate, RootCerts, TlsConfig};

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
        let builder = TlsConfig::builder()
            .unversioned_rustls_crypto_provider(Arc::new(ring::default_provider()));
        Ok(match self {
            Self::PublicCas => builder.root_certs(RootCerts::WebPki),
            Self::File(file) => builder.root_certs(RootCerts::Specific(Arc::new(roots(file)?))),
            Self::Any => builder.disable_verification(true),
        }
        .build())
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
                let certificates = roots(file)?;
                let certificates = certificates.iter().map(|root| CertificateDer::from(root.der()));
                store.add_parsable_certificates(certificates.map(CertificateDer::into_owned));
            }
            Self::Any => unreachable!("only health checks accept any certificate"),
        }
        let builder = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()));
        let builder = builder.with_safe_default_protocol_versions();
        let builder = builder.expect("ring supports the default versions");
        Ok(builder.with_root_certificates(store).with_no_client_auth())
    }
}

fn roots(file: &Path) -> Result<Vec<Certificate<'static>>, ClientError> {
    let failed =
        || ClientError::file(format!("read the certificates of --ca-file {}", file.display()));
    let bytes = reload::bytes(file).map_err(failed())?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&bytes).collect();
    let found = found.map_err(|error| failed()(std::io::Error::other(error)))?;
    if found.is_empty() {
        let problem = "the file has none; it must start with -----BEGIN CERTIFICATE-----";
        return Err(failed()(std::io::Error::other(problem)));
    }
    Ok(found.iter().map(|certificate| Certificate::from_der(certificate).to_owned()).collect())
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
