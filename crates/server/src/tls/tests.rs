//! Loading certificates, valid and invalid.

use tokio::net::TcpStream;

use super::*;

/// A certificate and its key, as PEM.
fn pair() -> (String, String) {
    let pair = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    (pair.cert.pem(), pair.signing_key.serialize_pem())
}

fn loaded(certificate: &[u8], key: &[u8]) -> Result<ServerConfig, String> {
    let folder = tempfile::tempdir().unwrap();
    let files =
        TlsFiles { certificate: folder.path().join("CERTIFICATE"), key: folder.path().join("KEY") };
    std::fs::write(&files.certificate, certificate).unwrap();
    std::fs::write(&files.key, key).unwrap();
    let shown = folder.path().display().to_string();
    load(&files)
        .map(|identity| Arc::unwrap_or_clone(identity.config))
        .map_err(|error| error.to_string().replace(&shown, ""))
}

#[test]
fn a_certificate_and_its_key_serve_both_versions_of_http() {
    let (certificate, key) = pair();
    let config = loaded(certificate.as_bytes(), key.as_bytes()).unwrap();
    assert_eq!(config.alpn_protocols, [&b"h2"[..], b"http/1.1"]);
    // Some authorities add text and put the whole chain into one file.
    let chain = format!("a comment\n{certificate}\n{certificate}");
    assert!(loaded(chain.as_bytes(), key.as_bytes()).is_ok());
}

#[test]
fn errors_name_the_file_and_what_to_do() {
    let (certificate, key) = pair();
    let (_, other) = pair();
    let broken = certificate.replace("-----END", "-----").into_bytes();
    let (certificate, key, other) = (certificate.as_bytes(), key.as_bytes(), other.as_bytes());
    for (certificate, key, expected) in [
        (&b""[..], key, "/CERTIFICATE has no -----BEGIN CERTIFICATE-----"),
        (key, key, "/CERTIFICATE has no -----BEGIN CERTIFICATE-----"),
        (certificate, certificate, "/KEY has no -----BEGIN PRIVATE KEY"),
        (certificate, b"-----BEGIN ENCRYPTED PRIVATE KEY-----\n", "the key in /KEY is encrypted"),
        (
            certificate,
            b"-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n",
            "the key in /KEY is encrypted",
        ),
        (&broken, key, "/CERTIFICATE is not valid PEM"),
        (certificate, other, "can't use certificate /CERTIFICATE with key /KEY"),
    ] {
        let problem = loaded(certificate, key).unwrap_err();
        assert!(problem.starts_with(expected), "{problem}");
        let remedies = ["check that", "check the path", "openssl pkey"];
        assert!(remedies.iter().any(|remedy| problem.contains(remedy)), "{problem}");
    }
    let missing = TlsFiles { certificate: "/not/there".into(), key: "/nor/there".into() };
    let problem = load(&missing).unwrap_err().to_string();
    assert!(problem.starts_with("can't read /not/there: "), "{problem}");
    assert!(problem.contains("tls-certificate-file"), "{problem}");
}

#[tokio::test]
async fn a_handshake_that_takes_too_long_fails() {
    let (certificate, key) = pair();
    let config = Arc::new(loaded(certificate.as_bytes(), key.as_bytes()).unwrap());
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let _silent = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    let (stream, _) = listener.accept().await.unwrap();
    let result = handshake(stream, config, Duration::from_millis(20)).await;
    assert_eq!(result.err().unwrap().kind(), io::ErrorKind::TimedOut);
}
