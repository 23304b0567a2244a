//! Two voters with a cluster key and a relay between them that records their traffic, and a client without the key.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use likewise_harness::binary::keygen;
use likewise_harness::client::metric;
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::node::{Node, Setup};
use likewise_harness::process::free_address;
use likewise_harness::relay::Relay;
use likewise_harness::wait::check;
use tempfile::TempDir;
use tokio::net::TcpSocket;

/// The address of the client without the key. It is not the address of a node, because nodes limit each address.
const OUTSIDER: &str = "127.0.0.9:0";

/// How long the client waits for a response.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(500);

/// A cluster with a key.
pub(crate) struct KeyedCluster {
    pub(crate) a: Node,
    /// The node whose advertised address is the relay.
    pub(crate) b: Node,
    pub(crate) relay: Arc<Relay>,
    /// The real address of `b`.
    pub(crate) b_address: SocketAddr,
    pub(crate) folder: TempDir,
}

impl KeyedCluster {
    pub(crate) fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let key = keygen(folder.path(), "key");
        let setup_with_key = |name| {
            Setup::new(name, folder.path()).voters("a,b").with(&["--cluster-key-file", &key])
        };
        let a = setup_with_key("a").start();
        let b_address = free_address();
        let relay = Relay::recording(b_address);
        let mut setup = setup_with_key("b").join(&a.address);
        setup.cluster = Some(b_address.to_string());
        let b = setup.with(&["--advertise", &relay.address.to_string()]).start();
        wait_until_formed(&[&a, &b]);
        Self { a, b, relay, b_address, folder }
    }

    /// Starts another node with the key.
    pub(crate) fn join(&self, name: &str) -> Node {
        let mut setup = Setup::new(name, self.folder.path()).join(&self.a.address);
        setup.more.clone_from(&self.a.setup.more);
        setup.start()
    }

    /// Kills the node behind the relay, and restarts it on the same ports.
    pub(crate) fn restart_b(&mut self) {
        self.b.kill();
        self.b.setup.http = self.b.url.trim_start_matches("http://").to_owned();
        self.b.try_start().unwrap();
    }

    /// The incarnation of each member in the view of `node`.
    ///
    /// # Errors
    /// If the members are not exactly the two nodes, both alive.
    pub(crate) fn members(&self, node: &Node) -> Result<BTreeMap<String, u64>, String> {
        let view = node.view()?;
        let all_live = view.members.len() == 2 && view.alive().len() == 2;
        check(all_live, || format!("{}: {view:?}", node.setup.name))?;
        Ok(view.members.into_iter().map(|member| (member.id, member.incarnation)).collect())
    }
}

/// A node's counter of refused packets or links. The counter does not exist before the first refusal.
pub(crate) fn refused(node: &Node, name: &str) -> usize {
    metric(&node.url, name).unwrap_or(0.0) as usize
}

/// A client without the cluster key.
pub(crate) struct Outsider {
    pub(crate) socket: UdpSocket,
    runtime: tokio::runtime::Runtime,
}

impl Outsider {
    pub(crate) fn new() -> Self {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap();
        Self { socket: UdpSocket::bind(OUTSIDER).unwrap(), runtime }
    }

    /// Connects to a cluster port, sends `bytes`, and reads until the node closes the connection or a timeout passes.
    pub(crate) fn send(&self, address: SocketAddr, bytes: &[u8]) {
        let stream = self.runtime.block_on(async {
            let socket = TcpSocket::new_v4().unwrap();
            socket.bind(OUTSIDER.parse().unwrap()).unwrap();
            socket.connect(address).await
        });
        // The node may have closed the connection already.
        let Ok(stream) = stream else { return };
        let mut stream: TcpStream = stream.into_std().unwrap();
        stream.set_nonblocking(false).unwrap();
        stream.set_read_timeout(Some(RESPONSE_TIMEOUT)).unwrap();
        if stream.write_all(bytes).is_err() {
            return;
        }
        let _ = stream.shutdown(std::net::Shutdown::Write);
        let _ = stream.read_to_end(&mut Vec::new());
    }
}
