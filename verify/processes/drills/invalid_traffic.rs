//! Invalid traffic to the cluster port: random bytes at a high rate, and nodes with the wrong key.

use std::io::Write;
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use likewise_harness::binary::keygen;
use likewise_harness::client::{agent, metric};
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::load::Load;
use likewise_harness::node::Setup;
use likewise_harness::random::Random;
use likewise_harness::record::Record;
use likewise_harness::record::post_of;
use likewise_harness::relay::Recorded;
use likewise_harness::wait::{DETECTION_TIMEOUT, wait_until};

use super::Drill;
use super::keyed_cluster::{KeyedCluster, Outsider, refused};
use super::reader::Reader;
use super::tally::Tally;

pub(crate) const MALFORMED: Drill = Drill {
    name: "malformed",
    fault: "random, truncated and flipped packets and streams, huge lengths, random bytes after a valid preamble and after a valid first message, sent to the cluster port of one of two voters",
    waits: false,
    run: malformed,
};

pub(crate) const WRONG_KEY: Drill = Drill {
    name: "wrong-key",
    fault: "a node with another cluster key and one without a key try to join two voters",
    waits: false,
    run: wrong_key,
};

/// The number of datagrams and streams per round.
const PACKETS: usize = 20_000;
const STREAMS: usize = 200;

/// The number of streams that stay open without another byte.
const SILENT_STREAMS: usize = 50;

/// The number of datagrams between two pauses, and the length of a pause.
const BURST: usize = 100;
const PAUSE: Duration = Duration::from_millis(5);

/// The sizes of a preamble, and of a preamble with the first message of the handshake.
const PREAMBLE: usize = 22;
const FIRST_MESSAGE: usize = PREAMBLE + 48;

const WRITES: usize = 200;

/// The first user that likes at the refused nodes. No other client uses these users.
const OUTSIDER_USERS: usize = 5_000_000;

fn random_bytes(random: &mut Random, length: usize) -> Vec<u8> {
    (0..length).map(|_| random.next().to_le_bytes()[3]).collect()
}

/// A random or damaged packet.
fn bad_packet(random: &mut Random, real: &[Vec<u8>]) -> Vec<u8> {
    let mut packet = real[random.below(real.len())].clone();
    match random.below(4) {
        0 => {
            let length = random.below(1_500);
            return random_bytes(random, length);
        }
        1 => packet.truncate(random.below(packet.len())),
        2 => {
            let at = random.below(packet.len());
            packet[at] ^= 1 + random.below(255) as u8;
        }
        _ => packet.extend(random_bytes(random, 100)),
    }
    packet
}

/// A stream that becomes invalid during the handshake.
fn bad_stream(random: &mut Random, real: &[u8]) -> Vec<u8> {
    let kept = match random.below(5) {
        0 => 0,
        1 => random.below(FIRST_MESSAGE),
        2 => PREAMBLE,
        _ => FIRST_MESSAGE,
    };
    let mut stream = real[..kept].to_vec();
    // The length of the next message is the maximum, but fewer bytes follow.
    stream.extend([0xff, 0xff]);
    let length = random.below(20_000);
    stream.extend(random_bytes(random, length));
    stream
}

fn malformed(tally: &mut Tally) -> Result<(), String> {
    let cluster = KeyedCluster::start();
    let (a, b) = (&cluster.a, &cluster.b);
    let members = cluster.members(a).unwrap();
    let outsider = Outsider::new();
    let target: SocketAddr = cluster.b_address;
    let (mut record, mut flood) = (Record::default(), Duration::ZERO);
    for round in 0..tally.rounds_wanted {
        let load = Load::start(vec![a.url.clone(), b.url.clone()], round * 100_000);
        load.wait_for_writes(WRITES);
        let Recorded { packets, streams } = cluster.relay.recorded();
        let refusals = |of| refused(b, &format!("likewise_{of}_refused_total"));
        let before = ["gossip", "link"].map(refusals);
        let reader = Reader::start(&b.url);
        let began = Instant::now();
        for number in 0..PACKETS {
            let packet = bad_packet(&mut tally.random, &packets);
            // A full send buffer does not matter.
            let _ = outsider.socket.send_to(&packet, target);
            if number % BURST == 0 {
                // This limits the rate; it does not wait for a condition.
                std::thread::sleep(PAUSE);
            }
            if number % (PACKETS / STREAMS) == 0 {
                outsider.send(target, &bad_stream(&mut tally.random, &streams[0]));
            }
        }
        flood += began.elapsed();
        tally.worst("p99 of reads during the fault", reader.stop().p99);
        let (more_packets, more_links) =
            (refusals("gossip") - before[0], refusals("link") - before[1]);
        // Datagrams that the node does not read fast enough are lost.
        assert!(more_packets > PACKETS / 10, "{more_packets} packets were counted as refused");
        assert!(more_links > STREAMS / 2, "{more_links} links were counted as refused");
        tally.count("packets refused and counted", more_packets);
        tally.count("links refused and counted", more_links);
        load.wait_for_writes(WRITES);
        record.merge(&tally.stop(load));
        wait_until_formed(&[a, b]);
        for node in [a, b] {
            // A probe that the flood has pushed out makes a node suspect its peer for a moment, up to a second later.
            let now = wait_until("both are alive", DETECTION_TIMEOUT, || cluster.members(node));
            assert_eq!(now, members, "invalid traffic changed the members of {}", node.setup.name);
        }
        tally.audit_all(&[a, b], &record);
        tally.rounds += 1;
    }
    // A new node can still join, also while connections are open that sent invalid bytes and then fell silent.
    let silent = Vec::from_iter((0..SILENT_STREAMS).map(|number| {
        let mut stream = TcpStream::connect(&a.address).unwrap();
        // The node may have closed the connection already.
        let _ = stream.write_all(&random_bytes(&mut tally.random, number));
        stream
    }));
    let late = cluster.join("c");
    wait_until_formed(&[a, b, &late]);
    tally.audit_all(&[a, b, &late], &record);
    drop(silent);
    let rate = (PACKETS * tally.rounds) as f64 / flood.as_secs_f64();
    tally.note(format!("{:.0} 000 packets a second", rate / 1e3));
    tally.note("no member was suspected long enough to change its incarnation".to_owned());
    Ok(())
}

fn wrong_key(tally: &mut Tally) -> Result<(), String> {
    let cluster = KeyedCluster::start();
    let (a, b) = (&cluster.a, &cluster.b);
    let members = cluster.members(a).unwrap();
    let mut record = Record::default();
    for round in 0..tally.rounds_wanted {
        let load = Load::start(vec![a.url.clone(), b.url.clone()], round * 100_000);
        let secret = "likewise_gossip_refused_total{reason=\"secret\"}";
        let before = metric(&a.url, secret).unwrap_or(0.0);
        let other_key = keygen(cluster.folder.path(), &format!("other-{round}"));
        let join = |name: &str| Setup::new(&format!("{name}{round}"), cluster.folder.path());
        // With one copy, a node takes a like although no peer answers.
        let join = |name: &str| join(name).one_copy().join(&a.address).join(&b.address);
        let other = join("x").with(&["--cluster-key-file", &other_key]).start();
        let open = join("y").start();
        for outsider in [&other, &open] {
            // This like must not reach the cluster: the audit would report it.
            let user = OUTSIDER_USERS + round;
            let post = post_of(user);
            let url = format!("{}/v1/posts/post-{post}/likes/user-{user}", outsider.url);
            let answer = agent(DETECTION_TIMEOUT).put(&url).send_empty().unwrap();
            assert_eq!(answer.status(), 200);
        }
        a.wait_for_metric(secret, DETECTION_TIMEOUT, |refused| refused - before >= 4.0);
        tally.count(
            "packets refused and counted",
            (metric(&a.url, secret).unwrap() - before) as usize,
        );
        load.wait_for_writes(WRITES);
        for outsider in [&other, &open] {
            let view = outsider.view().unwrap();
            assert_eq!(view.members.len(), 1, "{} has joined: {view:?}", outsider.setup.name);
        }
        for node in [a, b] {
            assert_eq!(cluster.members(node).unwrap(), members, "at {}", node.setup.name);
            let hint = node.expect_log("same --cluster-key-file");
            assert!(!hint.contains("--cluster-name"), "{hint}");
        }
        record.merge(&tally.stop(load));
        tally.audit_all(&[a, b], &record);
        tally.rounds += 2;
    }
    Ok(())
}
