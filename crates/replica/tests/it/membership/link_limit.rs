//! Clusters with more members than a node may have links.

use std::ops::RangeInclusive;

use likewise_replica::cluster::voters::Voters;
use likewise_replica::limits::PEERS_MAX;

use super::*;

/// The size of the largest fully connected cluster.
const FULLY_CONNECTED: u64 = PEERS_MAX as u64 + 1;

const LARGE: u64 = FULLY_CONNECTED + 100;

fn identity(number: u64) -> Identity {
    let [.., high, low] = number.to_be_bytes();
    let address = SocketAddr::from(([10, 0, high, low], 9293));
    Identity { node: NodeId(number), incarnation: 1, address }
}

fn member(number: u64, knows: RangeInclusive<u64>) -> Membership {
    let mut membership = Membership::new(identity(number), number, Duration::ZERO);
    add_members(&mut membership, knows);
    membership
}

fn add_members(membership: &mut Membership, numbers: RangeInclusive<u64>) {
    let me = membership.me().node.0;
    for number in numbers.filter(|&number| number != me) {
        let other = Membership::new(identity(number), number, Duration::ZERO);
        membership.handle_notice(&other.view(), Duration::ZERO).unwrap();
    }
}

fn dialed(membership: &Membership) -> BTreeSet<NodeId> {
    let targets = membership.targets().into_iter();
    targets.filter(|(_, target)| target.dial).map(|(node, _)| node).collect()
}

#[test]
fn a_node_dials_all_members_up_to_the_limit() {
    let all: BTreeSet<NodeId> = (2..=FULLY_CONNECTED).map(NodeId).collect();
    assert_eq!(dialed(&member(1, 1..=FULLY_CONNECTED)), all);
}

#[test]
fn a_new_node_replaces_at_most_one_link_of_each_member() {
    let mut dialing = 0;
    for number in 1..=20 {
        let mut node = member(number, 1..=LARGE);
        let before = dialed(&node);
        add_members(&mut node, LARGE + 1..=LARGE + 1);
        let after = dialed(&node);
        assert_eq!((before.len(), after.len()), (PEERS_MAX, PEERS_MAX));
        assert!(before.difference(&after).count() <= 1);
        dialing += usize::from(after.contains(&NodeId(LARGE + 1)));
    }
    assert!(dialing >= 5, "{dialing} of 20 nodes dial the new one");
}

#[test]
fn a_known_voter_keeps_its_link_in_a_cluster_of_any_size() {
    let (membership, voters) = (member(1, 1..=LARGE), Voters::new(["v".to_owned()]).unwrap());
    let undialed =
        (2..=LARGE).map(NodeId).find(|node| !dialed(&membership).contains(node)).unwrap();
    let mut membership = membership.with_voters(Some(voters));
    assert!(!dialed(&membership).contains(&undialed));
    let peer = Peer::named(undialed, "v");
    membership.handle_introduction(&peer, Duration::ZERO);
    assert!(dialed(&membership).contains(&undialed));
    assert_eq!(dialed(&membership).len(), PEERS_MAX);
}
