//! TLS to PostgreSQL, with the meaning that libpq gives to `sslmode` and the settings for certificates.

use std::path::Path;
use std::sync::Arc;

use likewise_access::authorities::cryptography;
use likewise_access::reload;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};
use tokio_postgres::config::SslMode;

use crate::consumers::mirror::settings::Settings;
use crate::output::note;

/// The value of `sslrootcert` that stands for the public CAs.
const PUBLIC_CAS: &str = "system";

/// The driver's mode for the first attempt to log in, and for a second one if the server refuses the first.
type Modes = (SslMode, Option<SslMode>);

/// Checks as much of the server's certificate as `sslmode` asks for.
#[derive(Debug)]
struct Verifier {
    /// `None` accepts any certificate.
    roots: Option<Roots>,
    checks_name: bool,
    algorithms: WebPkiSupportedAlgorithms,
}

#[derive(Debug)]
struct Roots {
    store: RootCertStore,
    /// The certificates in the file.
    listed: Vec<CertificateDer<'static>>,
}

/// Whether to use TLS, and its configuration.
pub(super) fn configure(settings: &Settings) -> Result<(Modes, ClientConfig), String> {
    let provider = cryptography();
    let (modes, roots, checks_name) = choose(settings.get("sslmode"), settings.get("sslrootcert"))?;
    let roots = roots.map(Roots::load).transpose()?;
    let algorithms = provider.signature_verification_algorithms;
    let versions = match settings.get("ssl_min_protocol_version") {
        Some(version) if version.eq_ignore_ascii_case("TLSv1.3") => &[&rustls::version::TLS13][..],
        _ => rustls::DEFAULT_VERSIONS,
    };
    let builder = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(versions)
        .expect("ring supports the default versions")
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Verifier { roots, checks_name, algorithms }));
    let mut config = match (settings.get("sslcert"), settings.get("sslkey")) {
        (Some(file), _) if matches!(Path::new(file).try_exists(), Ok(false)) => {
            note(&format!(
                "sslcert {file} does not exist; connecting without a client certificate"
            ));
            builder.with_no_client_auth()
        }
        (Some(certificate), Some(key)) => builder
            .with_client_auth_cert(certificates("sslcert", certificate)?, private_key(key)?)
            .map_err(|error| format!("sslcert {certificate} and sslkey {key}: {error}"))?,
        (Some(_), None) => return Err("sslcert needs its key; set sslkey".to_owned()),
        (None, _) => builder.with_no_client_auth(),
    };
    config.alpn_protocols = vec![b"postgresql".to_vec()];
    config.enable_sni = settings.get("sslsni") != Some("0");
    // A server offers no TLS on its socket file.
    let is_local = settings.get("host").is_some_and(|host| host.starts_with('/'))
        && settings.get("hostaddr").is_none();
    Ok((if is_local { (SslMode::Disable, None) } else { modes }, config))
}

/// What `sslmode` means: the driver's modes, the roots that must have signed the certificate, and whether it must name the host.
fn choose<'a>(
    mode: Option<&str>,
    roots: Option<&'a str>,
) -> Result<(Modes, Option<&'a str>, bool), String> {
    match (mode, roots) {
        (Some("verify-full"), _) | (None, Some(PUBLIC_CAS)) => {
            Ok(((SslMode::Require, None), roots.or(Some(PUBLIC_CAS)), true))
        }
        (Some("verify-ca"), None) | (Some(_), Some(PUBLIC_CAS)) => {
            Err("a certificate of a public CA proves nothing without its name; \
                 use sslmode=verify-full, or set sslrootcert to the file of your CA"
                .to_owned())
        }
        (Some("verify-ca" | "require"), _) => Ok(((SslMode::Require, None), roots, false)),
        (Some("prefer") | None, _) => Ok(((SslMode::Prefer, Some(SslMode::Disable)), None, false)),
        (Some("allow"), _) => Ok(((SslMode::Disable, Some(SslMode::Prefer)), None, false)),
        (Some("disable"), _) => Ok(((SslMode::Disable, None), None, false)),
        (Some(other), _) => Err(format!(
            "unknown sslmode {other:?}; use disable, prefer, require, verify-ca or verify-full"
        )),
    }
}

impl Roots {
    fn load(file: &str) -> Result<Self, String> {
        if file == PUBLIC_CAS {
            let store = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
            return Ok(Self { store, listed: Vec::new() });
        }
        let listed = certificates("sslrootcert", file)?;
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(listed.iter().cloned());
        Ok(Self { store, listed })
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(Roots { store, listed }) = &self.roots else {
            return Ok(ServerCertVerified::assertion());
        };
        let parsed = ParsedCertificate::try_from(certificate)?;
        let all = self.algorithms.all;
        match verify_server_cert_signed_by_trust_anchor(&parsed, store, intermediates, now, all) {
            // `openssl req -x509` marks a self-signed certificate as a CA, and rustls refuses that for a server. Trusting
            // exactly this certificate is safe. An expired one gives another error.
            Err(Error::InvalidCertificate(CertificateError::Other(_)))
                if listed.iter().any(|root| root == certificate) => {}
            verified => verified?,
        }
        if self.checks_name {
            verify_server_name(&parsed, name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn certificates(setting: &str, file: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&read(setting, file)?).collect();
    let found = found.ok().filter(|certificates| !certificates.is_empty());
    found.ok_or_else(|| format!("{setting} {file} has no certificate; use a file in PEM format"))
}

fn private_key(file: &str) -> Result<PrivateKeyDer<'static>, String> {
    PrivateKeyDer::from_pem_slice(&read("sslkey", file)?)
        .map_err(|_| format!("sslkey {file} has no key; use PEM format without a passphrase"))
}

fn read(setting: &str, file: &str) -> Result<Vec<u8>, String> {
    reload::bytes(Path::new(file)).map_err(|error| format!("can't read {setting} {file}: {error}"))
}
