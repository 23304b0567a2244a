//! Replays recorded packets and streams: immediately, after a restart of the sender, and after they have expired.

use std::time::{Duration, Instant};

use likewise_harness::cluster::wait_until_formed;
use likewise_harness::load::Load;
use likewise_harness::record::Record;
use likewise_harness::relay::Recorded;
use likewise_harness::wait::{TIMEOUT, check, wait_until, wait_until_elapsed};

use super::Drill;
use super::keyed_cluster::{KeyedCluster, Outsider, refused};
use super::tally::Tally;

pub(crate) const REPLAYED: Drill = Drill {
    name: "replay",
    fault: "all packets and streams to one of two voters recorded and replayed to both from another address: at once, after `kill -9` and restart, and after more than a minute",
    waits: true,
    run: replay,
};

/// The maximum age of a valid packet, plus a margin.
const WINDOW: Duration = Duration::from_secs(61);

const WRITES: usize = 300;

/// The number of packets to send at once, which fit into the buffer of a socket.
const BURST: usize = 50;
const PAUSE: Duration = Duration::from_millis(10);

const STALE: &str = "likewise_gossip_refused_total{reason=\"stale\"}";
const FORGED: &str = "likewise_link_refused_total{reason=\"forged\"}";

/// The recorded traffic, and the end of the recording.
struct Recording {
    packets: Vec<Vec<u8>>,
    streams: Vec<Vec<u8>>,
    ended: Instant,
}

impl Recording {
    fn take(cluster: &KeyedCluster) -> Self {
        let Recorded { packets, streams } = cluster.relay.recorded();
        assert!(packets.len() > 5 && !streams.is_empty(), "too little traffic was recorded");
        Self { packets, streams, ended: Instant::now() }
    }

    /// Sends the recorded traffic to both nodes.
    fn replay(&self, cluster: &KeyedCluster, outsider: &Outsider) {
        for target in [cluster.a.address.parse().unwrap(), cluster.b_address] {
            for (number, packet) in self.packets.iter().enumerate() {
                outsider.socket.send_to(packet, target).unwrap();
                if number % BURST == 0 {
                    // The drill counts the packets, so none may be lost.
                    std::thread::sleep(PAUSE);
                }
            }
            for stream in &self.streams {
                outsider.send(target, stream);
            }
        }
    }
}

fn replay(tally: &mut Tally) -> Result<(), String> {
    let mut cluster = KeyedCluster::start();
    let outsider = Outsider::new();
    let mut record = Record::default();
    // A round takes more than a minute.
    for round in 0..tally.rounds_wanted.div_ceil(10) {
        let targets = vec![cluster.a.url.clone(), cluster.b.url.clone()];
        let load = Load::start(targets, round * 100_000);
        load.wait_for_writes(WRITES);
        wait_until("there are packets to record", TIMEOUT, || {
            let recorded = cluster.relay.recorded().packets.len();
            check(recorded > 20, || format!("{recorded} packets"))
        });
        let recording = Recording::take(&cluster);
        let members = cluster.members(&cluster.a).unwrap();
        let links = [&cluster.a, &cluster.b].map(|node| refused(node, FORGED));
        recording.replay(&cluster, &outsider);
        for (node, before) in [&cluster.a, &cluster.b].into_iter().zip(links) {
            node.wait_for_metric(FORGED, TIMEOUT, |refused| {
                refused as usize >= before + recording.streams.len()
            });
        }
        load.wait_for_writes(WRITES);
        wait_until_formed(&[&cluster.a, &cluster.b]);
        for node in [&cluster.a, &cluster.b] {
            let now = cluster.members(node).unwrap();
            assert_eq!(now, members, "a replay changed the members of {}", node.setup.name);
        }

        cluster.restart_b();
        wait_until_formed(&[&cluster.a, &cluster.b]);
        let members = cluster.members(&cluster.a).unwrap();
        recording.replay(&cluster, &outsider);
        load.wait_for_writes(WRITES);
        wait_until_formed(&[&cluster.a, &cluster.b]);
        let now = cluster.members(&cluster.a).unwrap();
        assert_eq!(now, members, "packets from before the restart changed the members");

        wait_until_elapsed(recording.ended, WINDOW);
        let stale = [&cluster.a, &cluster.b].map(|node| refused(node, STALE));
        recording.replay(&cluster, &outsider);
        for (node, before) in [&cluster.a, &cluster.b].into_iter().zip(stale) {
            node.wait_for_metric(STALE, TIMEOUT, |refused| {
                refused as usize >= before + recording.packets.len()
            });
        }
        tally.count("expired packets refused and counted", 2 * recording.packets.len());
        tally.count("streams refused", 6 * recording.streams.len());
        wait_until_formed(&[&cluster.a, &cluster.b]);
        assert_eq!(
            cluster.members(&cluster.a).unwrap(),
            members,
            "expired packets changed the members"
        );
        record.merge(&tally.stop(load));
        tally.audit_all(&[&cluster.a, &cluster.b], &record);
        tally.rounds += 3;
    }
    Ok(())
}
