//! Nodes that join a cluster through a seed that does not resolve, at the address of a lost node, or with an old release.

use likewise_harness::node::{Node, Setup};
use likewise_node::cluster::keys::secret::Secret;
use likewise_node::cluster::links::handshake::{self, SecureChannel, Versions};
use likewise_node::fuzz::hello_of;
use likewise_replica::cluster::member::{NodeId, Peer};
use tokio::net::TcpStream;

#[test]
fn a_seed_that_does_not_resolve_is_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    // The resolver rejects an empty label without asking a name server.
    let mut node = Setup::new("a", folder.path()).sole_voter().join("no..seed:9293").start();
    let line = node.wait_for_log("can't resolve a seed");
    assert!(line.contains("WARN") && line.contains("no..seed:9293"), "{line}");
}

fn secret() -> Secret {
    Secret::none("likewise")
}

/// The hello with which a test poses as the node "peer".
fn hello_of_peer() -> Vec<u8> {
    let peer = Peer::named(NodeId(1), "peer");
    hello_of(&peer, &secret().digest_key())
}

async fn dial(node: &Node, hello: &[u8]) -> SecureChannel<TcpStream> {
    let stream = TcpStream::connect(&node.address).await.unwrap();
    handshake::open(stream, &secret(), hello, Versions::SPOKEN).await.unwrap()
}

/// The test is a peer that still dials the member which had the address before.
#[tokio::test]
async fn a_handshake_that_the_peer_abandons_does_not_replace_its_link() {
    let folder = tempfile::tempdir().unwrap();
    let node = Setup::new("a", folder.path()).sole_voter().start();
    let hello = hello_of_peer();
    let mut link = dial(&node, &hello).await;
    // More frames than a node sends when a link opens.
    for _ in 0..5 {
        link.writer.write(&[]).unwrap();
        link.writer.flush().await.unwrap();
        assert!(link.reader.next().await.unwrap().is_some(), "the node has closed the link");
        drop(dial(&node, &hello).await);
    }
}

fn assert_refused_with_the_remedy(node: &mut Node) {
    let line = node.wait_for_log("the peer runs a release before 0.10.0");
    assert!(line.contains("one release at a time, or stop all nodes"), "{line}");
}

#[tokio::test]
async fn a_peer_with_an_older_protocol_is_refused_in_the_handshake() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Setup::new("a", folder.path()).sole_voter().start();
    let stream = TcpStream::connect(&node.address).await.unwrap();
    let versions = Versions { oldest: 3, newest: 3 };
    let opened = handshake::open(stream, &secret(), &hello_of_peer(), versions).await;
    assert_eq!(opened.err().map(|error| error.reason()), Some("version"));
    assert_refused_with_the_remedy(&mut node);
}

/// Release 0.9.0 speaks today's version of the protocol.
#[tokio::test]
async fn a_peer_of_an_older_release_is_refused_after_its_hello() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Setup::new("a", folder.path()).sole_voter().start();
    let hello = String::from_utf8(hello_of_peer()).unwrap();
    let hello = hello.replace(env!("CARGO_PKG_VERSION"), "0.9.0");
    let mut link = dial(&node, hello.as_bytes()).await;
    assert_refused_with_the_remedy(&mut node);
    assert!(!matches!(link.reader.next().await, Ok(Some(_))), "the node has sent a frame");
}
