//! The status that a node reports while it starts.

use std::time::Instant;

use likewise_journal::disk::file::FileDisk;
use likewise_replica::cluster::start::Start;
use likewise_state::state::Keys;

use super::*;

/// How long the node thread may take to publish a new status.
const TIMEOUT: Duration = Duration::from_secs(30);

fn until_status(node: &Node, detail: &str) {
    let end = Instant::now() + TIMEOUT;
    while node.status().detail != detail {
        assert!(Instant::now() < end, "{detail:?} is not {:?}", node.status());
        std::thread::sleep(Duration::from_millis(5));
    }
}

#[test]
fn a_node_that_catches_up_reports_what_it_waits_for() {
    let state = Arc::new(State::new(Keys::for_tests()));
    let (node, thread) = Node::start_as::<FileDisk>(
        &Peer::named(NodeId(1), "a"),
        Start::joining(1),
        state,
        None,
        Default::default(),
    );
    until_status(&node, "catching up with the cluster: no link to any member yet");
    let mut links = Vec::new();
    for (other, linked) in [(2, "1 member linked"), (3, "2 members linked")] {
        let peer = Peer::named(NodeId(other), format!("node-{other}"));
        let (outgoing, messages) = mpsc::channel(1_024);
        links.push((node.link_opened(peer, Direction::Outgoing, outgoing), messages));
        until_status(
            &node,
            &format!(
                "catching up with the cluster: {linked}, but this node has not caught up with any yet"
            ),
        );
    }
    node.skip_catch_up();
    until_status(&node, "recovered and writable");
    assert!(node.status().ready_for_writes);
    thread.stop().unwrap();
}
