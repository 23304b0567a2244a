//! How much of their reserve of memory full nodes need: for a peer that returns, a backup, and a restart.

use std::path::Path;

use likewise_harness::client::agent;
use likewise_harness::wait::TIMEOUT;

use super::Scale;
use crate::cluster;
use crate::http::bulk;
use crate::likes::hash;
use crate::node::Node;
use crate::service::Service;

const REQUEST_LIKES: u64 = 5_000;

const MIB: f64 = 1_048_576.0;

/// The name of a shape of the data, and the post and user of each like.
pub(crate) type Shape = (&'static str, fn(u64) -> (String, u64));

pub(crate) const SHAPES: [Shape; 3] = [
    ("ids of 500 bytes, 1 like a post", |like| (format!("{like:x<500}"), like)),
    ("short ids, 10 likes a post", |like| (format!("post-{}", like / 10), hash(like) % 500_000)),
    ("a single post", |like| ("post".to_owned(), like)),
];

pub(crate) fn run(folder: &Path, scale: Scale) {
    println!("### Three nodes at their memory limit\n");
    println!("| `--memory-max` | data | likes | full at | peak afterwards | peak of a restart |");
    println!("|---:|---|---:|---:|---:|---:|");
    for max in scale.memory_limits {
        for (number, &shape) in scale.shapes.iter().enumerate() {
            measure(&folder.join(format!("{max}-{number}")), max, shape);
        }
    }
    println!();
}

fn measure(folder: &Path, max: &str, shape: Shape) {
    let mut nodes = cluster::start(folder, 3, &["--memory-max", max]);
    let [first, _, last] = &mut nodes[..] else { unreachable!("there are three") };
    let gauge = |name| first.metric(&format!("likewise_memory_{name}_bytes"), "");
    let mut requests = (0..).map(|request| write(first, request, shape));
    while gauge("used") < 0.9 * gauge("capacity") {
        requests.next();
    }
    last.without(|| requests.take_while(|&is_accepted| is_accepted).count());
    let capacity = gauge("capacity") / MIB;
    let backup = agent(TIMEOUT).get(format!("{}/v1/backup", first.child.url)).call();
    let mut backup = backup.expect("a full node makes backups").into_body().into_reader();
    std::io::copy(&mut backup, &mut std::io::sink()).expect("the backup is complete");
    cluster::wait_until_equal(&nodes);
    let peak = |node: &Node| node.process().peak_anonymous_bytes() >> 20;
    let highest = nodes.iter().map(peak).max().expect("there are three");
    nodes[0].without(|| ());
    let likes = nodes[0].metric("likewise_likes", "");
    println!(
        "| {max} | {} | {likes} | {capacity:.0} MiB | {highest} MiB | {} MiB |",
        shape.0,
        peak(&nodes[0])
    );
}

/// Returns false if the memory is full.
fn write(node: &Node, request: u64, (_, like): Shape) -> bool {
    let likes = (request * REQUEST_LIKES..(request + 1) * REQUEST_LIKES).map(like);
    let lines: String = likes
        .map(|(post, user)| format!("{{\"post\":\"{post}\",\"user\":\"user-{user}\"}}\n"))
        .collect();
    let mut request = Vec::new();
    bulk(&mut request, lines.as_bytes());
    let Err(refusal) = node.connection().exchange(&request) else { return true };
    assert!(refusal.contains("memory-full"), "{refusal}");
    false
}
