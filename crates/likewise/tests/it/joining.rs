//! Nodes that join a cluster through a seed that does not resolve, or at the address of a lost node.

use likewise_harness::node::Setup;
use likewise_node::cluster::handshake::{self, Versions};
use likewise_node::cluster::secret::Secret;
use likewise_node::fuzz::hello_of;
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::shard::Shard;
use tokio::net::TcpStream;

#[test]
fn a_seed_that_does_not_resolve_is_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    // The resolver rejects an empty label without asking a name server.
    let mut node = Setup::new("a", folder.path()).join("no..seed:9293").start();
    let line = node.wait_for_log("can't resolve a seed");
    assert!(line.contains("WARN") && line.contains("no..seed:9293"), "{line}");
}

/// The test is a peer that still dials the member which had the address before.
#[tokio::test]
async fn a_handshake_that_the_peer_abandons_does_not_replace_its_link() {
    let folder = tempfile::tempdir().unwrap();
    let node = Setup::new("a", folder.path()).start();
    let secret = Secret::none("likewise");
    let peer = Peer {
        node: NodeId(1),
        name: "peer".to_owned(),
        http: String::new(),
        incarnation: 1,
        takes_contexts: false,
        shard: Shard::default(),
        can_move: false,
        started_empty: false,
        copies: Default::default(),
    };
    let hello = hello_of(&peer, &secret.digest_key());
    let dial = async || {
        let stream = TcpStream::connect(&node.address).await.unwrap();
        handshake::open(stream, &secret, &hello, Versions::SPOKEN).await.unwrap()
    };
    let mut link = dial().await;
    // More frames than a node sends when a link opens.
    for _ in 0..5 {
        link.writer.write(&[]).unwrap();
        link.writer.flush().await.unwrap();
        assert!(link.reader.next().await.unwrap().is_some(), "the node has closed the link");
        drop(dial().await);
    }
}
