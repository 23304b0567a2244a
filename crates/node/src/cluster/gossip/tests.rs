//! Which packets can change the membership, and which links get a notice.

use likewise_journal::disk::file::FileDisk;
use likewise_replica::cluster::start::Start;
use likewise_replica::limits::JOIN_TIMEOUT;
use likewise_state::state::{Keys, State};
use likewise_state::table_key::TableKey;

use super::*;
use crate::cluster::faults::Faults;
use crate::node::Node;

/// The state of a gossip task that is not running.
async fn gossip(secret: &Arc<Secret>, node: u64) -> Gossip {
    gossip_with_faults(secret, node, None).await
}

async fn gossip_with_faults(secret: &Arc<Secret>, node: u64, faults: Option<Faults>) -> Gossip {
    let me = Peer::named(NodeId(node), format!("node-{node}"));
    let keys = Keys { digest: secret.digest_key(), table: TableKey::new([0; 16]), instance: 0 };
    let state = Arc::new(State::new(keys));
    // The node thread ends with the process.
    let (handle, _) =
        Node::start::<FileDisk>(me.node, me.name.clone(), state, None, Default::default());
    let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let address = socket.local_addr().unwrap();
    let identity = Identity { node: me.node, incarnation: me.incarnation, address };
    let shared = Arc::new(Shared::new("c".to_owned(), me, Some(address), handle, None, faults));
    let seeds = Seeds::new(Vec::new(), None);
    let membership = Membership::new(identity, node, Duration::ZERO);
    let timeout = JoinTimeout::new(Start::ALONE, Duration::ZERO, JOIN_TIMEOUT);
    Gossip::new(membership, socket, secret.clone(), shared, seeds, timeout, None)
}

/// The first packet that a node sends to one that it wants to join.
fn announcement(of: &mut Gossip, to: SocketAddr) -> Vec<u8> {
    of.membership.announce([to], Duration::ZERO);
    loop {
        if let Output::Packet { packet, .. } = of.membership.poll_output().unwrap() {
            return packet::seal(&of.secret, &packet, since_1970(), [7; NONCE_BYTES]);
        }
    }
}

#[tokio::test]
async fn only_authentic_packets_can_change_the_membership() {
    let secret = Arc::new(Secret::none("c"));
    let mut here = gossip(&secret, 1).await;
    let mut there = gossip(&secret, 2).await;
    let mut elsewhere = gossip(&Arc::new(Secret::none("d")), 3).await;
    let (to, from) = (here.membership.me().address, there.membership.me().address);

    assert!(!here.received(b"nonsense", from));
    let foreign = announcement(&mut elsewhere, to);
    assert!(!here.received(&foreign, from));
    assert_eq!(here.shared.metrics.packets_refused.all().values().sum::<u64>(), 2);

    let known = announcement(&mut there, to);
    assert!(here.received(&known, from));
    assert_eq!(here.shared.metrics.packets_refused.all().values().sum::<u64>(), 2);
    here.handle_outputs(&mpsc::channel(1).0);
    assert_eq!(here.shared.members.lock()[0].identity.node, NodeId(2));
}

#[tokio::test]
async fn a_network_fault_drops_packets_in_both_directions() {
    let secret = Arc::new(Secret::none("c"));
    let (control, faults) = Faults::new();
    let mut here = gossip_with_faults(&secret, 1, Some(faults)).await;
    let mut there = gossip(&secret, 2).await;
    let (to, from) = (here.membership.me().address, there.membership.me().address);
    let cut = |what: &str| {
        let command = format!("{{\"number\":1,\"cut\":[{what}]}}");
        control.follow(command.as_bytes()).unwrap();
    };
    let sent = |of: &Gossip| of.shared.metrics.packets_sent.load(Ordering::Relaxed);
    let packet = announcement(&mut there, to);
    here.socket.writable().await.unwrap();

    cut(&format!("\"{from}\""));
    assert!(!here.received(&packet, from));
    here.send(b"anything", from);
    assert_eq!(sent(&here), 0);
    here.send(b"anything", to);
    assert_eq!(sent(&here), 1, "another address is cut off too");

    cut("");
    here.send(b"anything", from);
    assert_eq!(sent(&here), 2);
    assert!(here.received(&packet, from));
}

#[tokio::test]
async fn views_are_shared_over_a_few_links_at_a_time_and_over_all_in_turn() {
    const LINKS: usize = 2 * VIEW_LINKS + 3;
    let mut here = gossip(&Arc::new(Secret::none("c")), 1).await;
    let (senders, mut links): (_, Vec<_>) = (0..LINKS).map(|_| mpsc::channel(LINKS)).unzip();
    here.notices = senders;
    let mut sent = Vec::new();
    for minute in 1..=3 {
        here.membership.tick(Duration::from_secs(60 * minute));
        here.handle_outputs(&mpsc::channel(1).0);
        sent.push(links.iter().map(mpsc::Receiver::len).sum::<usize>());
    }
    assert_eq!(sent, [1, 2, 3].map(|times| times * VIEW_LINKS));
    assert!(links.iter_mut().all(|link| link.try_recv().is_ok()), "a link was left out");
}
