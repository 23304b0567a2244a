//! A node with TLS, for commands and for raw connections.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Output;
use std::time::{Duration, Instant};

use likewise::config::settings::Settings;
use likewise_harness::binary;
use likewise_harness::node::{ANY_PORT, Node, Setup};
use likewise_harness::wait::{check, wait_until, wait_until_elapsed};

use super::certificates::{Files, Pair, Secure};
use super::served;
use crate::api::client::{Served, TIMEOUT};

/// A node with a new certificate for this name.
fn node(folder: &Path, name: &str) -> (Node, Pair, Files) {
    node_with(folder, name, &[])
}

fn node_with(folder: &Path, name: &str, more: &[&str]) -> (Node, Pair, Files) {
    let pair = Pair::of(name);
    let files = Files::in_folder(folder);
    pair.write(folder);
    let flags = files.flags();
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    (Node::start(&folder.join("data"), &[&flags, more].concat()), pair, files)
}

fn run(url: &str, ca_file: Option<&Path>, arguments: &[&str]) -> Output {
    let mut command = binary::command();
    command.args(arguments).env("LIKEWISE_URL", url);
    command.envs(ca_file.map(|file| ("LIKEWISE_CA_FILE", file)));
    command.output().unwrap()
}

#[track_caller]
fn output(url: &str, ca_file: &Path, arguments: &[&str]) -> String {
    let ended = run(url, Some(ca_file), arguments);
    assert!(ended.status.success(), "{arguments:?}: {ended:?}");
    String::from_utf8(ended.stdout).unwrap()
}

#[test]
fn client_commands_work_over_tls() {
    let folder = tempfile::tempdir().unwrap();
    let (node, _, files) = node(folder.path(), "localhost");
    assert!(node.url.starts_with("https://127.0.0.1:"), "{}", node.url);
    let url = node.url.replace("127.0.0.1", "localhost");
    let ca = &files.certificate;
    assert_eq!(output(&url, ca, &["like", "p", "u"]), "u likes p: 1 like, version 1\n");
    assert!(output(&url, ca, &["count", "p"]).contains('1'));
    assert_eq!(output(&url, ca, &["users", "p"]), "u\n");
    assert!(output(&url, ca, &["members"]).contains("tested"));
    let export = folder.path().join("export");
    let export = export.to_str().unwrap();
    output(&url, ca, &["export", export]);
    assert!(std::fs::read_to_string(export).unwrap().contains("\"p\""));
    assert!(output(&url, ca, &["import", export]).contains("1 "));
    assert!(output(&url, ca, &["health"]).contains("true"));
    output(&url, ca, &["unlike", "p", "u"]);
    let table = output(&url, ca, &["bench", "--connections", "2", "--seconds", "1"]);
    assert!(table.contains("| single likes |") && table.contains("| bulk likes"), "{table}");
}

#[test]
fn an_untrusted_certificate_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let (node, _, files) = node(folder.path(), "localhost");
    let url = node.url.replace("127.0.0.1", "localhost");
    let other = folder.path().join("other");
    Pair::of("localhost").write(&other);
    let other = Files::in_folder(&other).certificate;
    for (url, ca_file) in [
        (&url, None),
        (&url, Some(&*other)),
        // The certificate has another name.
        (&node.url, Some(&*files.certificate)),
        (&url.replace("https", "http"), None),
    ] {
        let refused = run(url, ca_file, &["like", "p", "u"]);
        let message = String::from_utf8(refused.stderr).unwrap();
        assert_eq!(refused.status.code(), Some(3), "{url} {ca_file:?}: {message}");
        assert_eq!(message.contains("--ca-file"), url.starts_with("https"), "{message}");
    }
    let missing = run(&url, Some(Path::new("/not/there")), &["like", "p", "u"]);
    assert!(String::from_utf8(missing.stderr).unwrap().contains("/not/there"));
}

#[test]
fn the_health_check_of_a_container_needs_no_trusted_certificate() {
    let folder = tempfile::tempdir().unwrap();
    // The certificate has the name that clients use, and not that of loopback.
    let (node, _, files) = node(folder.path(), "likes.example");
    let healthy = run(&node.url, None, &["health"]);
    assert!(healthy.status.success(), "{healthy:?}");
    // If an authority is set, the certificate is checked, even for a health check on loopback.
    let strict = run(&node.url, Some(&files.certificate), &["health"]);
    assert_eq!(strict.status.code(), Some(3), "{strict:?}");
    assert_eq!(run(&node.url, None, &["count", "p"]).status.code(), Some(3));
}

#[test]
fn a_connection_without_a_tls_handshake_blocks_no_other_and_is_counted() {
    let folder = tempfile::tempdir().unwrap();
    let (node, pair, _) = node(folder.path(), "localhost");
    let address = node.url.trim_start_matches("https://");
    let idle: Vec<TcpStream> = (0..20).map(|_| TcpStream::connect(address).unwrap()).collect();
    let mut client = Secure::connect(&node.url, &pair).unwrap();
    assert!(client.get("/livez").unwrap().starts_with("HTTP/1.1 200"));
    let mut plain = TcpStream::connect(address).unwrap();
    plain.set_read_timeout(Some(TIMEOUT)).unwrap();
    plain.write_all(b"GET /livez HTTP/1.1\r\nhost: localhost\r\n\r\n").unwrap();
    let mut answer = Vec::new();
    // The connection may end cleanly or with an error.
    let _ = plain.read_to_end(&mut answer);
    assert!(!answer.starts_with(b"HTTP"), "{answer:?}");
    // The failure may be counted shortly after the connection closes.
    let deadline = Instant::now() + TIMEOUT;
    let counted = "likewise_tls_handshakes_failed_total 1\n";
    while !client.get("/metrics").unwrap().contains(counted) {
        assert!(Instant::now() < deadline, "the failure is not counted");
    }
    drop(idle);
}

/// A node in this process with these settings and its own certificate.
fn served_with_tls(folder: &Path, settings: Settings) -> (Served, Pair) {
    let pair = Pair::of("localhost");
    let files = Files::in_folder(folder);
    pair.write(folder);
    let certificate = Some(files.certificate);
    let key = Some(files.key);
    (served(Settings { tls_certificate_file: certificate, tls_key_file: key, ..settings }), pair)
}

#[test]
fn a_connection_over_the_limit_is_closed() {
    let folder = tempfile::tempdir().unwrap();
    let settings = Settings { connections_max: Some(1), ..Settings::default() };
    let (served, pair) = served_with_tls(folder.path(), settings);
    let url = format!("https://{}", served.address);
    let mut first = Secure::connect(&url, &pair).unwrap();
    // A connection with a stream is not idle, and so keeps its place.
    first.send(b"GET /v1/events HTTP/1.1\r\nhost: localhost\r\n\r\n").unwrap();
    first.wait_for_bytes().unwrap();
    assert!(Secure::connect(&url, &pair).is_err());
}

#[test]
fn a_redis_client_over_the_limit_gets_the_reason() {
    let folder = tempfile::tempdir().unwrap();
    let pair = Pair::of("localhost");
    let files = Files::in_folder(folder.path());
    pair.write(folder.path());
    let flags = files.flags();
    let mut flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    flags.extend(["--redis", "127.0.0.1:0", "--connections-max", "1"]);
    let node = Node::start(&folder.path().join("data"), &flags);
    let address = node.redis.as_ref().unwrap().trim_start_matches("rediss://");
    let first = Secure::connect(address, &pair).unwrap();
    let mut second = Secure::connect(address, &pair).unwrap();
    assert_eq!(second.rest().unwrap(), "-ERR max number of clients reached\r\n");
    drop(first);
}

#[test]
fn a_node_does_not_start_with_an_unusable_certificate() {
    let folder = tempfile::tempdir().unwrap();
    let files = Files::in_folder(folder.path());
    Pair::of("localhost").write(folder.path());
    std::fs::write(&files.key, Pair::of("localhost").key).unwrap();
    let mut arguments = vec!["serve".to_owned(), "--in-memory".to_owned()];
    arguments.extend(["--http".to_owned(), "127.0.0.1:0".to_owned()]);
    arguments.extend(files.flags());
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let refused = run("", None, &arguments);
    assert_eq!(refused.status.code(), Some(1), "{refused:?}");
    let message = String::from_utf8(refused.stderr).unwrap();
    assert!(message.contains("can't use certificate"), "{message}");
}

#[test]
fn an_idle_http2_connection_is_closed() {
    let folder = tempfile::tempdir().unwrap();
    let settings = Settings { idle_timeout: Some("1s".to_owned()), ..Settings::default() };
    let (served, pair) = served_with_tls(folder.path(), settings);
    let url = format!("https://{}", served.address);
    let start = Instant::now();
    let mut client = Secure::connect_for(&url, &pair, &["h2"]).unwrap();
    let settings = b"\0\0\0\x04\0\0\0\0\0";
    let request = b"\0\0\x0d\x01\x05\0\0\0\x01\x82\x87\x41\x01t\x04\x06/livez";
    let sent = [&b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"[..], settings, request].concat();
    let answer = client.answer(&sent).unwrap();
    let goaway = b"\0\0\x08\x07\0\0\0\0\0";
    assert!(answer.windows(goaway.len()).any(|frame| frame == goaway), "{answer:?}");
    let time = start.elapsed();
    assert!((Duration::from_secs(1)..TIMEOUT).contains(&time), "{time:?}");
}

/// The connection stays open, as that of a proxy does. The tests of clusters have the same story for the other protocols.
#[test]
fn after_a_pause_the_click_of_a_cancelled_http2_stream_does_not_run() {
    let frame = |kind: u8, flags: u8, stream: u8, payload: &[u8]| {
        [&[0, 0, payload.len() as u8, kind, flags, 0, 0, 0, stream], payload].concat()
    };
    let put = |stream: u8, user: &str| {
        let path = format!("/v1/posts/p/likes/{user}");
        let head =
            [&b"\x02\x03PUT\x87\x01\x09localhost\x04"[..], &[path.len() as u8], path.as_bytes()];
        frame(1, 5, stream, &head.concat())
    };
    let cancel = |stream: u8| frame(3, 0, stream, &[0, 0, 0, 8]);
    let folder = tempfile::tempdir().unwrap();
    // A node that knows of no other node never drops a click.
    let voters = "--voters=tested,peer";
    let (node, pair, _) = node_with(folder.path(), "localhost", &["--cluster", ANY_PORT, voters]);
    let _peer = Setup::new("peer", folder.path()).with(&[voters]).join(&node.address).start();
    wait_until("the node knows its peer", TIMEOUT, || {
        let answer = Secure::connect(&node.url, &pair).unwrap().get("/v1/cluster").unwrap();
        check(answer.contains(r#""name":"peer""#), || answer)
    });
    wait_until("the node is ready", TIMEOUT, || {
        let answer = Secure::connect(&node.url, &pair).unwrap().get("/readyz").unwrap();
        check(answer.starts_with("HTTP/1.1 200"), || answer)
    });
    let mut client = Secure::connect_for(&node.url, &pair, &["h2"]).unwrap();
    client
        .send(&[&b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"[..], &frame(4, 0, 0, &[])].concat())
        .unwrap();
    node.pause();
    wait_until_elapsed(Instant::now(), Duration::from_millis(1_500));
    // Each frame has a TLS record of its own, because a real client cancels later than it asks.
    for frame in
        [put(1, "gone"), put(3, "with-seen?seen=0"), cancel(1), cancel(3), put(5, "waiting")]
    {
        client.send(&frame).unwrap();
    }
    node.resume();
    let mut reader = Secure::connect(&node.url, &pair).unwrap();
    let users = wait_until("the later likes count", TIMEOUT, || {
        let users = reader.get("/v1/posts/p/likes").unwrap();
        let has_both = users.contains("with-seen") && users.contains("waiting");
        check(has_both, || users.clone()).map(|()| users)
    });
    assert!(!users.contains("gone"), "{users}");
}

#[test]
fn a_command_says_how_to_mend_a_plain_self_signed_certificate() {
    let folder = tempfile::tempdir().unwrap();
    // `openssl req -x509` marks its certificate like this.
    let mut parameters = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = parameters.self_signed(&key).unwrap().pem();
    Pair { certificate, key: key.serialize_pem() }.write(folder.path());
    let files = Files::in_folder(folder.path());
    let node =
        Node::start(&folder.path().join("data"), &files.flags().each_ref().map(String::as_str));
    let error =
        String::from_utf8(run(&node.url, Some(&files.certificate), &["health"]).stderr).unwrap();
    assert!(error.contains("self-signed") && error.contains("CA:FALSE"), "{error}");
}
