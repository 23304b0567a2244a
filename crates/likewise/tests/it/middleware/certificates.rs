//! Certificates for tests, their files, and a client that trusts a single certificate.

use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use likewise_access::authorities::cryptography;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

use crate::api::client::TIMEOUT;

/// A self-signed certificate and its key, both as PEM.
pub(super) struct Pair {
    pub(super) certificate: String,
    pub(super) key: String,
}

impl Pair {
    /// A new certificate for this name.
    pub(super) fn of(name: &str) -> Self {
        let pair = rcgen::generate_simple_self_signed(vec![name.to_owned()]).unwrap();
        Self { certificate: pair.cert.pem(), key: pair.signing_key.serialize_pem() }
    }

    /// Writes both into a folder, and replaces existing files.
    pub(super) fn write(&self, folder: &Path) {
        std::fs::create_dir_all(folder).unwrap();
        let Files { certificate, key } = Files::in_folder(folder);
        std::fs::write(certificate, &self.certificate).unwrap();
        std::fs::write(key, &self.key).unwrap();
    }
}

/// The files from which a node reads its certificate.
pub(super) struct Files {
    pub(super) certificate: PathBuf,
    pub(super) key: PathBuf,
}

impl Files {
    pub(super) fn in_folder(folder: &Path) -> Self {
        Self { certificate: folder.join("tls.crt"), key: folder.join("tls.key") }
    }

    /// The flags for these files.
    pub(super) fn flags(&self) -> [String; 4] {
        let text = |path: &Path| path.to_str().unwrap().to_owned();
        [
            "--tls-certificate-file".to_owned(),
            text(&self.certificate),
            "--tls-key-file".to_owned(),
            text(&self.key),
        ]
    }
}

/// A TLS connection.
pub(super) struct Secure(StreamOwned<ClientConnection, TcpStream>);

impl Secure {
    /// Connects to the node with this URL, whose certificate for `localhost` must be `trusted`.
    pub(super) fn connect(url: &str, trusted: &Pair) -> io::Result<Self> {
        Self::connect_for(url, trusted, &[])
    }

    /// Like [`Self::connect`], for one of these protocols.
    pub(super) fn connect_for(url: &str, trusted: &Pair, names: &[&str]) -> io::Result<Self> {
        let mut roots = RootCertStore::empty();
        let certificate = CertificateDer::from_pem_slice(trusted.certificate.as_bytes()).unwrap();
        roots.add(certificate).unwrap();
        let mut config = ClientConfig::builder_with_provider(cryptography())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = names.iter().map(|&name| name.into()).collect();
        let name = ServerName::try_from("localhost").unwrap();
        let connection = ClientConnection::new(Arc::new(config), name).unwrap();
        let stream = TcpStream::connect(url.trim_start_matches("https://"))?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        // Otherwise the system holds a small write back until the node has acknowledged the previous one.
        stream.set_nodelay(true)?;
        let mut secure = Self(StreamOwned::new(connection, stream));
        while secure.0.conn.is_handshaking() {
            let StreamOwned { conn, sock } = &mut secure.0;
            conn.complete_io(sock)?;
        }
        Ok(secure)
    }

    /// Sends these bytes, and does not wait for an answer.
    pub(super) fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all(bytes)?;
        self.0.flush()
    }

    /// Sends these bytes, and returns everything until the server closes the connection, in whatever way.
    pub(super) fn answer(&mut self, bytes: &[u8]) -> io::Result<Vec<u8>> {
        self.0.write_all(bytes)?;
        let mut answer = Vec::new();
        match self.0.read_to_end(&mut answer) {
            Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => Err(error),
            _ => Ok(answer),
        }
    }

    /// Waits until the server has sent something.
    pub(super) fn wait_for_bytes(&mut self) -> io::Result<()> {
        self.0.read_exact(&mut [0])
    }

    /// Everything until the server closes the connection.
    pub(super) fn rest(&mut self) -> io::Result<String> {
        let mut rest = String::new();
        self.0.read_to_string(&mut rest)?;
        Ok(rest)
    }

    /// Sends a GET request, and returns the complete response. It must have a `Content-Length`.
    pub(super) fn get(&mut self, path: &str) -> io::Result<String> {
        self.0.write_all(format!("GET {path} HTTP/1.1\r\nhost: localhost\r\n\r\n").as_bytes())?;
        let mut text = String::new();
        let mut some = [0; 4_096];
        while !is_complete(&text) {
            match self.0.read(&mut some)? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                bytes => {
                    text += std::str::from_utf8(&some[..bytes]).expect("the response is not ASCII")
                }
            }
        }
        Ok(text)
    }
}

fn is_complete(answer: &str) -> bool {
    let Some((head, body)) = answer.split_once("\r\n\r\n") else { return false };
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    body.len() == length.expect("the content-length is missing").parse::<usize>().unwrap()
}
