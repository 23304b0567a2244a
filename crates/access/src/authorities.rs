//! The certificate authorities that an HTTPS client trusts.
//!
//! The public ones are compiled in (`webpki-roots`), so that the program also works in a container without system
//! certificates.

use std::io;
use std::path::Path;
use std::sync::Arc;

use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use ureq::tls::{Certificate, RootCerts, TlsConfig, TlsConfigBuilder};

use crate::reload;

/// The cryptography of all TLS connections.
///
/// rustls prefers aws-lc, which also has post-quantum key exchanges. But aws-lc would add minutes to each first build.
#[must_use]
#[expect(deprecated, reason = "ring has no post-quantum algorithms")]
pub fn cryptography() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

/// The beginning of a TLS configuration, which trusts the public authorities.
#[must_use]
pub fn public() -> TlsConfigBuilder {
    let provider = cryptography();
    TlsConfig::builder().unversioned_rustls_crypto_provider(provider).root_certs(RootCerts::WebPki)
}

/// Like [`public`], but trusts only the authorities in a PEM file.
///
/// # Errors
/// As [`certificates`].
pub fn of_file(file: &Path) -> io::Result<TlsConfigBuilder> {
    let certificates = certificates(file)?;
    let roots = certificates.iter().map(|root| Certificate::from_der(root).to_owned());
    Ok(public().root_certs(RootCerts::from(roots)))
}

/// The certificates in a PEM file.
///
/// # Errors
/// If the file can't be read or has no certificate.
pub fn certificates(file: &Path) -> io::Result<Vec<CertificateDer<'static>>> {
    let bytes = reload::bytes(file)?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&bytes).collect();
    let found = found.map_err(io::Error::other)?;
    if found.is_empty() {
        let problem = "the file has none; it must start with -----BEGIN CERTIFICATE-----";
        return Err(io::Error::other(problem));
    }
    Ok(found)
}
