//! An identity provider on loopback, with or without TLS.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use likewise_access::authorities::cryptography;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};

/// Answers each request with the response that was set last. Also plays a proxy in front of itself.
#[derive(Clone)]
pub(super) struct MockProvider {
    pub(super) url: String,
    response: Arc<Mutex<String>>,
    received: Arc<Mutex<String>>,
}

impl MockProvider {
    /// A provider that is down.
    pub(super) fn http() -> Self {
        Self::start(None)
    }

    /// A provider that is down, and the certificate of its private authority as PEM.
    pub(super) fn https() -> (Self, String) {
        let mut authority = CertificateParams::default();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority =
            CertifiedIssuer::self_signed(authority, KeyPair::generate().unwrap()).unwrap();
        let key = KeyPair::generate().unwrap();
        let server = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
        let chain = vec![server.signed_by(&key, &authority).unwrap().into()];
        let config = ServerConfig::builder_with_provider(cryptography())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(chain, PrivateKeyDer::Pkcs8(key.serialize_der().into()))
            .unwrap();
        (Self::start(Some(Arc::new(config))), authority.pem())
    }

    pub(super) fn publish(&self, keys: &str) {
        self.respond("200 OK", keys);
    }

    pub(super) fn fail(&self) {
        self.respond("503 Down", "");
    }

    pub(super) fn redirect(&self, url: &str) {
        self.respond(&format!("302 Found\r\nlocation: {url}"), "");
    }

    /// The lines of all requests so far.
    pub(super) fn received(&self) -> String {
        self.received.lock().unwrap().clone()
    }

    fn respond(&self, status: &str, body: &str) {
        let headers = format!("content-length: {}\r\nconnection: close", body.len());
        *self.response.lock().unwrap() = format!("HTTP/1.1 {status}\r\n{headers}\r\n\r\n{body}");
    }

    fn start(tls: Option<Arc<ServerConfig>>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let scheme = if tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}", listener.local_addr().unwrap());
        let provider = Self { url, response: Arc::default(), received: Arc::default() };
        provider.fail();
        let server = provider.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().map(Result::unwrap) {
                // A node that does not trust the certificate closes the connection.
                let _ = match tls.clone() {
                    Some(tls) => {
                        server.serve(StreamOwned::new(ServerConnection::new(tls).unwrap(), stream))
                    }
                    None => server.serve(stream),
                };
            }
        });
        provider
    }

    fn serve(&self, mut stream: impl Read + Write) -> io::Result<()> {
        let mut request = String::new();
        let mut reader = BufReader::new(&mut stream);
        while reader.read_line(&mut request)? > "\r\n".len() {}
        self.received.lock().unwrap().push_str(&request);
        stream.write_all(self.response.lock().unwrap().as_bytes())?;
        stream.flush()
    }
}
