//! TLS: loads certificates and keys, and performs handshakes.
//!
//! rustls runs with `ring`, passed explicitly, so that other crates in the program can't change the
//! provider. A reloaded certificate applies to new connections; open connections keep the old one.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

pub use likewise_access::authorities::cryptography;
use likewise_access::reload::{self, Reloaded, Reloader};
use rustls::ServerConfig;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use x509_cert::der::Decode;

/// The name of HTTP/2 in the handshake.
pub(crate) const HTTP_2: &[u8] = b"h2";

/// The other supported application protocol besides HTTP/2. Clients that offer only others are rejected.
const HTTP_1_1: &[u8] = b"http/1.1";

/// The files for TLS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsFiles {
    /// The certificate of the node, followed by intermediate certificates.
    pub certificate: PathBuf,
    /// The private key of the certificate.
    pub key: PathBuf,
}

/// A loaded certificate with its key.
#[derive(Debug)]
pub struct Identity {
    pub(crate) config: Arc<ServerConfig>,
    /// The earliest end of a certificate in the chain. `None` if no end can be read, which is no reason to refuse the file.
    pub end: Option<SystemTime>,
}

/// Why TLS can't be set up. The message never includes the contents of the files.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file can't be read.
    #[error("can't read {}: {source}; check the path in {setting}, and that the node's user may read the file", file.display())]
    Read {
        /// The setting that names the file.
        setting: &'static str,
        /// The file.
        file: PathBuf,
        /// The reason.
        source: io::Error,
    },
    /// A file has no certificate or key.
    #[error("{} has no {expected}; check the path in {setting}, and that the file is PEM", file.display())]
    Empty {
        /// The setting that names the file.
        setting: &'static str,
        /// The file.
        file: PathBuf,
        /// The expected PEM header.
        expected: &'static str,
    },
    /// The key is encrypted.
    #[error("the key in {} is encrypted, and a node can't ask for its password; set tls-key-file to a copy made with `openssl pkey -in {0} -out FILE`", file.display())]
    Encrypted {
        /// The file.
        file: PathBuf,
    },
    /// A file is not valid PEM.
    #[error("{} is not valid PEM: {source}; check the path in {setting}, and copy the file again", file.display())]
    Pem {
        /// The setting that names the file.
        setting: &'static str,
        /// The file.
        file: PathBuf,
        /// The reason.
        source: pem::Error,
    },
    /// The certificate does not match the key, or one of them is not supported.
    #[error("can't use certificate {} with key {}: {source}; check that the first certificate in the file is the node's own, and that the key belongs to it", files.certificate.display(), files.key.display())]
    Pair {
        /// The files.
        files: TlsFiles,
        /// The reason.
        source: rustls::Error,
    },
}

/// Loads a certificate and its key. `reloader` reloads the files when they change.
///
/// # Errors
/// If one of the files is invalid, or they don't match.
pub fn watch(files: TlsFiles, reloader: &mut Reloader) -> Result<Reloaded<Identity>, TlsError> {
    let paths = vec![files.certificate.clone(), files.key.clone()];
    reloader.add("the certificate", paths, move || load(&files))
}

fn load(files: &TlsFiles) -> Result<Identity, TlsError> {
    let certificates = certificates(&files.certificate)?;
    let chain =
        certificates.iter().filter_map(|bytes| x509_cert::Certificate::from_der(bytes).ok());
    let end = chain
        .map(|certificate| certificate.tbs_certificate().validity().not_after.to_system_time())
        .min();
    let key = key(&files.key)?;
    let pair = |source| TlsError::Pair { files: files.clone(), source };
    let mut config = ServerConfig::builder_with_provider(cryptography())
        .with_safe_default_protocol_versions()
        .map_err(pair)?
        .with_no_client_auth()
        .with_single_cert(certificates, key)
        .map_err(pair)?;
    config.alpn_protocols = vec![HTTP_2.to_vec(), HTTP_1_1.to_vec()];
    Ok(Identity { config: Arc::new(config), end })
}

fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let setting = "tls-certificate-file";
    let bytes = read(setting, file)?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&bytes).collect();
    match found {
        Ok(found) if !found.is_empty() => Ok(found),
        Ok(_) => {
            let expected = "-----BEGIN CERTIFICATE-----";
            Err(TlsError::Empty { setting, file: file.to_owned(), expected })
        }
        Err(source) => Err(TlsError::Pem { setting, file: file.to_owned(), source }),
    }
}

fn key(file: &Path) -> Result<PrivateKeyDer<'static>, TlsError> {
    let setting = "tls-key-file";
    let bytes = read(setting, file)?;
    // As a label in PKCS #8, or as a header in older formats.
    if bytes.split(|&byte| byte == b'\n').any(|line| {
        line.starts_with(b"-----BEGIN ENCRYPTED") || line.starts_with(b"Proc-Type: 4,ENCRYPTED")
    }) {
        return Err(TlsError::Encrypted { file: file.to_owned() });
    }
    PrivateKeyDer::from_pem_slice(&bytes).map_err(|error| match error {
        pem::Error::NoItemsFound => {
            let expected = "-----BEGIN PRIVATE KEY-----";
            TlsError::Empty { setting, file: file.to_owned(), expected }
        }
        source => TlsError::Pem { setting, file: file.to_owned(), source },
    })
}

fn read(setting: &'static str, file: &Path) -> Result<Vec<u8>, TlsError> {
    reload::bytes(file).map_err(|source| TlsError::Read { setting, file: file.to_owned(), source })
}

/// Performs the TLS handshake with a client.
///
/// # Errors
/// If the client takes longer than `time`, does not speak TLS, or rejects the certificate.
pub(crate) async fn handshake<S: AsyncRead + AsyncWrite + Unpin>(
    stream: S,
    config: Arc<ServerConfig>,
    time: Duration,
) -> io::Result<TlsStream<S>> {
    let handshake = timeout(time, TlsAcceptor::from(config).accept(stream)).await;
    handshake.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

#[cfg(test)]
mod tests;
