//! Likes at a fixed rate. A slow response does not lower the rate: the wait of the next likes counts towards their latency.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use likewise_harness::growing::Growing;
use likewise_harness::wait::SetOnDrop;

use crate::cpu::CpuClock;
use crate::ids::Ids;
use crate::likes::Like;
use crate::load::Connection;
use crate::protocol::{Endpoint, Protocol, Request};

/// Likes a second.
pub(crate) const RATE: u32 = 1_000;

/// The connections, which take turns.
const CONNECTIONS: u32 = 32;

/// Sends likes while `work` runs, and returns their sorted latencies. `like` returns the like with a given number.
pub(crate) fn during(
    endpoints: &[Endpoint],
    like: &(dyn Fn(u64) -> Like + Sync),
    work: &dyn Fn(),
) -> Vec<Duration> {
    let connections = endpoints.iter().cycle().map(|&endpoint| Connection::open(endpoint));
    let connections = Vec::from_iter((0..CONNECTIONS).zip(connections));
    let (start, is_over) = (Instant::now(), AtomicBool::new(false));
    let client = |first: u32, mut connection: Connection| {
        let (mut latencies, mut answered) = (Vec::new(), start);
        for number in (first..).step_by(CONNECTIONS as usize) {
            let due = start + Duration::from_secs(number.into()) / RATE;
            let backlog = answered.saturating_duration_since(due);
            thread::sleep(due.saturating_duration_since(Instant::now()));
            let (request, sent) = (Request::Like(like(number.into())), Instant::now());
            connection.send(|to| Protocol::Http.append(to, Ids::Short, &request));
            answered = Instant::now();
            latencies.push(backlog + (answered - sent));
            if is_over.load(Ordering::Relaxed) {
                break;
            }
        }
        latencies
    };
    let mut latencies = thread::scope(|scope| {
        let spawn = |(first, connection)| scope.spawn(move || client(first, connection));
        let clients = Vec::from_iter(connections.into_iter().map(spawn));
        let over = SetOnDrop(&is_over);
        work();
        drop(over);
        Vec::from_iter(clients.into_iter().flat_map(|it| it.join().expect("all likes succeed")))
    });
    latencies.sort_unstable();
    latencies
}

/// Waits until all nodes have finished their background work.
pub(crate) fn wait_until_idle(cluster: &Growing) {
    cluster.running().for_each(|node| CpuClock::of(node.process()).wait_until_idle());
}
