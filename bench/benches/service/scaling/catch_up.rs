//! The CPU time of two nodes while one of them catches up after a restart.

use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use likewise_harness::node::Setup;
use likewise_harness::wait::{check, wait_until};

use super::Filled;
use super::data::{like_path, tail_post, user};
use crate::Scale;
use crate::cores::Cores;
use crate::cpu::CpuClock;
use crate::figures::median;
use crate::http::call;
use crate::likes::Random;
use crate::load::Connection;
use crate::node::Node;
use crate::service::{Durability, START_TIMEOUT, Service};

/// The time between two likes while the peer is down.
const LIKE_INTERVAL: Duration = Duration::from_millis(1);

/// The time between two checks of the digests. The checks count as CPU time of the nodes.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The highest number of restarts. The table has the median.
const RESTARTS_MAX: usize = 3;

pub(super) fn name(scale: Scale) -> String {
    format!("catching up after {:?} at 1,000 likes a second, both nodes", downtime(scale))
}

/// Adds a peer to the node, restarts the peer, and removes it again.
pub(super) fn cost(filled: &Filled, folder: &Path, scale: Scale, cores: &Cores) -> Duration {
    let node = &filled.node;
    let name = format!("{}-peer", node.child.setup.name);
    let setup = Setup::new(&name, folder).one_copy().join(&node.child.address);
    let mut peer = cores.start_server(|| Node::start(setup, Durability::Never));
    wait_until_in_sync(node, &peer);
    let mut random = Random::new(1);
    let costs = (0..scale.runs.min(RESTARTS_MAX)).map(|_| {
        peer.stop();
        write_likes(filled, downtime(scale), &mut random);
        // The node is paused, so that catching up does not start before the end of the peer's recovery.
        node.child.pause();
        cores.start_server(|| peer.child.restart());
        let mut clocks = [node, &peer].map(|node| CpuClock::of(node.process()));
        let before: Duration = clocks.iter_mut().map(CpuClock::read_asleep).sum();
        node.child.resume();
        wait_until_in_sync(node, &peer);
        clocks.iter_mut().map(CpuClock::read_asleep).sum::<Duration>() - before
    });
    let cost = median(costs.collect());
    let id = peer.child.id();
    peer.child.kill();
    node.child.wait_until_member(&id, "down");
    // Otherwise the node would keep likes for the peer during later measurements.
    Connection::open(node.http())
        .send(|to| call(to, "DELETE", &format!("/v1/cluster/members/{name}")));
    node.wait_until_idle();
    cost
}

fn downtime(scale: Scale) -> Duration {
    10 * scale.time
}

/// Writes likes of random posts at a steady rate. Their number does not depend on how long the peer takes to start.
fn write_likes(Filled { node, data }: &Filled, time: Duration, random: &mut Random) {
    let mut connection = Connection::open(node.http());
    let started = Instant::now();
    for number in 0..time.div_duration_f64(LIKE_INTERVAL) as u32 {
        sleep((number * LIKE_INTERVAL).saturating_sub(started.elapsed()));
        let path = like_path(
            &tail_post(random.below(data.tail_posts())),
            &user(random.below(data.users())),
        );
        connection.send(|to| call(to, "PUT", &path));
    }
}

/// Waits until the peer is ready and has the digest of the node.
fn wait_until_in_sync(node: &Node, peer: &Node) {
    let digest = node.child.view().expect("the node responds").digest;
    wait_until("the peer is ready and in sync", START_TIMEOUT, || {
        sleep(CHECK_INTERVAL);
        check(peer.child.view()?.digest == digest, || "the digests differ".to_owned())?;
        check(peer.child.readiness()? == 200, || "the peer is not ready".to_owned())
    });
}
