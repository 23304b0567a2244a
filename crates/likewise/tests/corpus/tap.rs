//! A proxy between two nodes that has their cluster key. It forwards all traffic and records it decrypted.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use likewise_node::cluster::keys::secret::Secret;
use likewise_node::cluster::links::handshake::{self, SecureChannel, Versions};
use likewise_node::cluster::links::link_error::LinkError;
use likewise_node::cluster::links::stream::{FrameReader, FrameWriter};
use likewise_node::fuzz;
use likewise_replica::cluster::member::{NodeId, Peer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::runtime::Runtime;

/// The maximum number of recorded packets.
const PACKETS_MAX: usize = 24;

/// The maximum number of recorded frames per link.
const FRAMES_MAX: usize = 160;

/// The traffic to one node.
#[derive(Debug, Default)]
pub(crate) struct Traffic {
    /// Each packet, with its time.
    pub(crate) packets: Vec<(Duration, Vec<u8>)>,
    pub(crate) links: Vec<Link>,
}

/// All frames of one link. The flag is true if the initiator sent the frame.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Link(pub(crate) Vec<(bool, Vec<u8>)>);

/// Forwards the traffic that arrives at [`Self::address`], until it is dropped.
pub(crate) struct Tap {
    pub(crate) address: SocketAddr,
    traffic: Arc<Mutex<Traffic>>,
    _runtime: Runtime,
}

impl Tap {
    /// Forwards to `target`, a node with this secret.
    pub(crate) fn start(target: SocketAddr, secret: &Secret) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .enable_all()
            .worker_threads(1)
            .build()
            .unwrap();
        let (tcp, udp) = runtime.block_on(free_port());
        let address = tcp.local_addr().unwrap();
        let traffic: Arc<Mutex<Traffic>> = Arc::default();
        runtime.spawn(packets(udp, target, traffic.clone()));
        runtime.spawn(links(tcp, target, secret.clone(), traffic.clone()));
        Self { address, traffic, _runtime: runtime }
    }

    /// The recorded traffic so far.
    pub(crate) fn traffic(&self) -> MutexGuard<'_, Traffic> {
        self.traffic.lock().unwrap()
    }
}

/// A port on loopback that is free for TCP and UDP.
async fn free_port() -> (TcpListener, UdpSocket) {
    for _ in 0..100 {
        let tcp = TcpListener::bind("127.0.0.1:0").await.unwrap();
        if let Ok(udp) = UdpSocket::bind(tcp.local_addr().unwrap()).await {
            return (tcp, udp);
        }
    }
    panic!("no port is free for both TCP and UDP");
}

async fn packets(socket: UdpSocket, target: SocketAddr, traffic: Arc<Mutex<Traffic>>) {
    let mut packet = [0; 2_000];
    loop {
        let Ok((length, _)) = socket.recv_from(&mut packet).await else { continue };
        let bytes = packet[..length].to_vec();
        // The target may be down at the moment.
        let _ = socket.send_to(&bytes, target).await;
        let packets = &mut traffic.lock().unwrap().packets;
        if packets.len() < PACKETS_MAX {
            packets.push((SystemTime::now().duration_since(UNIX_EPOCH).unwrap(), bytes));
        }
    }
}

async fn links(
    listener: TcpListener,
    target: SocketAddr,
    secret: Secret,
    traffic: Arc<Mutex<Traffic>>,
) {
    loop {
        let Ok((caller, _)) = listener.accept().await else { continue };
        let (secret, traffic) = (secret.clone(), traffic.clone());
        tokio::spawn(async move {
            // Nodes reconnect after a failure.
            let _ = forward(caller, target, &secret, &traffic).await;
        });
    }
}

/// Connects to the target in the name of the initiator, and responds to the initiator in the name of the target.
async fn forward(
    caller: TcpStream,
    target: SocketAddr,
    secret: &Secret,
    traffic: &Mutex<Traffic>,
) -> Result<(), LinkError> {
    let tap = Peer::named(NodeId(1), "tap");
    let tap = fuzz::hello_of(&tap, &secret.digest_key());
    let open = |hello: Vec<u8>| async move {
        let stream = TcpStream::connect(target).await?;
        stream.set_nodelay(true)?;
        handshake::open(stream, secret, &hello, Versions::SPOKEN).await
    };
    let target_hello = open(tap).await?.hello;
    caller.set_nodelay(true)?;
    let initiator = handshake::accept(caller, secret, &target_hello, Versions::SPOKEN).await?;
    let responder = open(initiator.hello.clone()).await?;
    let hellos = vec![(true, initiator.hello.clone()), (false, responder.hello.clone())];
    let number = {
        let links = &mut traffic.lock().unwrap().links;
        links.push(Link(hellos));
        links.len() - 1
    };
    let keep = |from_initiator: bool, frame: &[u8]| {
        let Link(frames) = &mut traffic.lock().unwrap().links[number];
        if frames.len() < FRAMES_MAX {
            frames.push((from_initiator, frame.to_vec()));
        }
    };
    let SecureChannel { reader: from_initiator, writer: to_initiator, .. } = initiator;
    let SecureChannel { reader: from_responder, writer: to_responder, .. } = responder;
    tokio::select! {
        ended = copy(from_initiator, to_responder, |frame| keep(true, frame)) => ended,
        ended = copy(from_responder, to_initiator, |frame| keep(false, frame)) => ended,
    }
}

async fn copy<R: AsyncRead + Unpin, W: AsyncWrite + Unpin>(
    mut from: FrameReader<R>,
    mut to: FrameWriter<W>,
    mut keep: impl FnMut(&[u8]),
) -> Result<(), LinkError> {
    while let Some(frame) = from.next().await? {
        keep(&frame);
        to.write(&frame)?;
        to.flush().await?;
    }
    Ok(())
}
