//! A connection of a client, with or without TLS, that carries one request at a time.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use likewise_access::authorities::cryptography;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use rustls::client::Resumption;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::LocalSet;
use tokio_rustls::TlsConnector;

/// Kinds of keys. A handshake with the first costs the client more than the server, and with the second much less.
pub(super) const P_256: &str = "-newkey ec -pkeyopt ec_paramgen_curve:P-256";
pub(super) const RSA: &str = "-newkey rsa:2048";

/// Runs clients on this thread.
pub(crate) fn block_on<T>(clients: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    LocalSet::new().block_on(&runtime.expect("the system has room for a runtime"), clients)
}

pub(crate) fn raise_limit_of_files() {
    let limit = getrlimit(Resource::Nofile);
    assert!(limit.maximum.is_none_or(|max| max >= 20_000), "raise `ulimit -Hn` to 20000");
    setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit })
        .expect("a soft limit can rise");
}

/// Connects from one of 50,000 loopback addresses. So the ports don't run out, and a node sees many visitors.
pub(crate) async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    static NUMBER: AtomicU32 = AtomicU32::new(0);
    let number = NUMBER.fetch_add(1, Ordering::Relaxed) % 50_000;
    let source = Ipv4Addr::new(127, 1, (number / 250) as u8, (number % 250 + 1) as u8);
    let socket = TcpSocket::new_v4()?;
    socket.bind((source, 0).into())?;
    socket.set_nodelay(true)?;
    socket.connect(address).await
}

/// A self-signed certificate in files, and the settings of a client that trusts it.
pub(super) struct Certificate {
    pub(super) file: String,
    pub(super) key_file: String,
    client: Arc<ClientConfig>,
}

impl Certificate {
    /// `key` has the arguments of `openssl req` that choose the kind of key.
    pub(super) fn create(folder: &Path, key: &str) -> Self {
        let [file, key_file] =
            ["tls.crt", "tls.key"].map(|name| folder.join(name).display().to_string());
        let made = Command::new("openssl")
            .args([
                "req",
                "-x509",
                "-nodes",
                "-subj",
                "/CN=localhost",
                "-out",
                &file,
                "-keyout",
                &key_file,
            ])
            .args([
                "-addext",
                "subjectAltName=DNS:localhost",
                "-addext",
                "basicConstraints=CA:false",
            ])
            .args(key.split(' '))
            .output()
            .expect("openssl is installed");
        assert!(made.status.success(), "openssl has failed: {made:?}");
        let mut roots = RootCertStore::empty();
        let certificate = CertificateDer::from_pem_file(&file).expect("openssl writes PEM");
        roots.add(certificate).expect("the certificate is valid");
        let provider = cryptography();
        let builder =
            ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
        let mut client =
            builder.expect("ring has them").with_root_certificates(roots).with_no_client_auth();
        // Each connection stands for a new reader.
        client.resumption = Resumption::disabled();
        Self { file, key_file, client: Arc::new(client) }
    }
}

/// A port of a server.
#[derive(Clone)]
pub(super) struct Target {
    pub(super) address: SocketAddr,
    tls: Option<TlsConnector>,
}

pub(super) trait Stream: AsyncRead + AsyncWrite + Unpin {}

impl<S: AsyncRead + AsyncWrite + Unpin> Stream for S {}

impl Target {
    pub(super) fn new(address: SocketAddr, certificate: Option<&Certificate>) -> Self {
        Self { address, tls: certificate.map(|it| it.client.clone().into()) }
    }

    /// Opens a stream, and asks for this protocol if there is a handshake.
    pub(super) async fn open(&self, protocol: &str) -> io::Result<Box<dyn Stream>> {
        let stream = connect(self.address).await?;
        let Some(tls) = &self.tls else { return Ok(Box::new(stream)) };
        let name = ServerName::try_from("localhost").expect("the name is valid");
        Ok(Box::new(tls.with_alpn(vec![protocol.into()]).connect(name, stream).await?))
    }

    pub(super) async fn connect(&self) -> io::Result<Connection> {
        self.open("http/1.1").await.map(Connection)
    }

    pub(super) async fn is_ready(&self) -> bool {
        let response = async { self.connect().await?.http("GET", "/readyz").await };
        response.await.is_ok_and(|response| is_success(&response))
    }

    pub(super) fn wait_until_ready(&self) {
        wait_until("the node is ready", TIMEOUT, || check(block_on(self.is_ready()), String::new));
    }
}

pub(crate) struct Connection(Box<dyn Stream>);

impl Connection {
    pub(crate) async fn plain(address: SocketAddr) -> io::Result<Self> {
        Target::new(address, None).connect().await
    }

    /// The response to a request of HTTP, with its head.
    pub(super) async fn http(&mut self, method: &str, path: &str) -> io::Result<String> {
        self.http_with(method, path, "").await
    }

    /// The same with these further lines of headers.
    pub(crate) async fn http_with(
        &mut self,
        method: &str,
        path: &str,
        headers: &str,
    ) -> io::Result<String> {
        let request = format!("{method} {path} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n");
        self.exchange(&request, |text| {
            let (head, body) = text.split_once("\r\n\r\n")?;
            let length = head.split_once("ength: ")?.1.lines().next()?.parse().ok()?;
            Some(body.len() >= length)
        })
        .await
    }

    /// The reply to a Redis command, if it is a single line.
    pub(super) async fn redis(&mut self, command: &str) -> io::Result<String> {
        self.exchange(&format!("{command}\r\n"), |text| Some(text.ends_with('\n'))).await
    }

    async fn exchange(
        &mut self,
        request: &str,
        is_complete: fn(&str) -> Option<bool>,
    ) -> io::Result<String> {
        self.0.write_all(request.as_bytes()).await?;
        self.0.flush().await?;
        let mut response = Vec::with_capacity(1 << 10);
        while self.0.read_buf(&mut response).await? > 0 {
            let text = String::from_utf8_lossy(&response);
            if is_complete(&text) == Some(true) {
                return Ok(text.into_owned());
            }
        }
        Err(io::ErrorKind::UnexpectedEof.into())
    }
}

pub(crate) fn is_success(response: &str) -> bool {
    response.starts_with("HTTP/1.1 200") || response.starts_with(':')
}
