//! Fills a small node with the likes of one post. A backup, a join and a repair must still work, or the benchmark fails.

use std::path::Path;
use std::time::Duration;

use likewise_harness::wait::TIMEOUT;

use super::data::{BODY_LINES, Data, IDS, huge_post_like};
use super::nodes::{self, Binary, in_parallel};
use crate::figures::{grouped, print_head, print_row};
use crate::import::peak_bytes;
use crate::node::Node;
use crate::open_loop::Call;
use crate::protocol::{Protocol, Request};
use crate::service::Service;

const LIMIT: &str = "256MiB";

/// A node measures its memory only from time to time. Without this pause between bodies, it would take too many likes.
const PAUSE: Duration = Duration::from_millis(50);

/// The node is offered at most this many times the likes of the usual huge post, so that a quick run is short.
const OFFERED_FACTOR: u32 = 5;

pub(super) fn run(folder: &Path, binaries: &[Binary], data: Data) {
    print_head(
        &format!("One post in {LIMIT}, and the peak resident memory of the first / second node"),
        &["", "likes", "filled", "after a backup", "after a join", "after a restart and a repair"],
    );
    for binary in binaries {
        print_row(binary.name, &measure(&folder.join(binary.name), binary, data));
    }
}

fn measure(folder: &Path, binary: &Binary, data: Data) -> Vec<String> {
    let setup = |name| binary.setup(name, folder).voters("first").with(&["--memory-max", LIMIT]);
    let mut nodes = vec![nodes::start(setup("first"))];
    let is_full = fill(&nodes[0], OFFERED_FACTOR * data.huge_post_likes());
    let likes = grouped(nodes[0].metric("likewise_likes", ""));
    let mut cells = vec![if is_full { likes } else { format!("at least {likes}") }, peaks(&nodes)];

    binary.back_up(&nodes[0], folder);
    cells.push(peaks(&nodes));

    nodes.push(nodes::start(setup("second").join(&nodes[0].child.address)));
    wait_for_second(&nodes);
    cells.push(peaks(&nodes));

    nodes[1].stop();
    nodes::unlike_some(&nodes[0]);
    // The first node loses its backlog for the second one, so that only repair can bring the unlikes.
    nodes[0].stop();
    in_parallel(&mut nodes, |node| node.child.restart());
    wait_for_second(&nodes);
    cells.push(peaks(&nodes));
    cells
}

/// Sends likes until the node refuses some for lack of memory, and returns whether that has happened.
fn fill(node: &Node, likes_max: u32) -> bool {
    let mut connection = node.connection();
    for first in (0..likes_max).step_by(BODY_LINES) {
        let likes = (first..likes_max).take(BODY_LINES).map(huge_post_like);
        let call = Call::new(Protocol::Http, IDS, &Request::Bulk(likes.collect()));
        if let Err(response) = connection.exchange(&call.bytes) {
            assert!(response.contains("memory-full"), "{response}");
            return true;
        }
        std::thread::sleep(PAUSE);
    }
    false
}

fn wait_for_second(nodes: &[Node]) {
    let digest = nodes[0].child.digest();
    nodes[1].child.wait_for_view("it has all likes", TIMEOUT, |view| view.digest == digest);
}

fn peaks(nodes: &[Node]) -> String {
    let peaks = nodes.iter().map(|node| peak_bytes(node.process().id()).expect("the node runs"));
    Vec::from_iter(peaks.map(|bytes| format!("{} MiB", bytes >> 20))).join(" / ")
}
