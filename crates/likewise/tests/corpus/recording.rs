//! Records a new version from real nodes of this release, with a tap between two of them. `LIKEWISE_RECORD=v2 cargo
//! test -p likewise --test corpus a_new_version_is_recorded` creates the folder `v2`, which must not exist yet.

use std::path::Path;

use likewise_harness::binary::run;
use likewise_harness::client::{agent, get};
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::node::Node;
use likewise_harness::process::free_address;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_journal::disk::file::FileDisk;
use likewise_journal::journal::{Journal, Options};
use likewise_journal::store::StoreId;
use likewise_state::delta::Delta;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::{Keys, State};

use super::folder::{Likes, NODE, describe, exported, member, pack};
use super::tap::{Link, Tap, Traffic};
use super::version::Version;
use super::{gossip, handshake, session};

/// The number of likes before the second node joins, enough to cause a bulk transfer.
const MANY: usize = 200;

#[test]
fn a_new_version_is_recorded_on_request() {
    let Some(name) = std::env::var_os("LIKEWISE_RECORD") else { return };
    let version = Version::named(name.to_str().unwrap());
    create_folder(&version).unwrap();
    let key_file = version.key_file();
    let made = run(&["keygen", key_file.to_str().unwrap()]);
    assert!(made.status.success(), "{made:?}");
    let scratch = tempfile::tempdir().unwrap();
    let mut nodes = Recorded::start(&version, scratch.path());
    nodes.write_likes();
    nodes.record_handshake(&version);
    nodes.forget_and_leave();
    nodes.write_links(&version);
    nodes.record_folder(&version);
}

/// Creates the folder of a new version.
fn create_folder(version: &Version) -> Result<(), String> {
    let folder = version.folder.display();
    std::fs::create_dir(&version.folder).map_err(|error| {
        format!("{folder}: {error}; recordings are never changed, so choose another name")
    })?;
    std::fs::create_dir(version.file("links")).unwrap();
    Ok(())
}

#[test]
fn an_existing_recording_is_not_replaced() {
    for version in Version::all() {
        let error = create_folder(&version).unwrap_err();
        assert!(error.contains("never changed"), "{error}");
    }
}

/// Three voters, two of which reach each other only through the tap.
struct Recorded {
    nodes: Vec<Node>,
    taps: [Tap; 2],
    /// Every acknowledged like.
    likes: Likes,
}

impl Recorded {
    /// Starts three voters. The second one joins after the first has many likes.
    fn start(version: &Version, scratch: &Path) -> Self {
        let secret = version.secret();
        let addresses = [free_address(), free_address()];
        let taps = addresses.map(|address| Tap::start(address, &secret));
        let setup = |number: usize| {
            let name = ["a", NODE][number];
            let mut setup = member(name, scratch, &version.key_file());
            setup.cluster = Some(addresses[number].to_string());
            setup.with(&["--advertise", &taps[number].address.to_string()])
        };
        let first = setup(0).start();
        let mut recorded = Self { nodes: vec![first], taps, likes: Likes::new() };
        for number in 0..MANY {
            let user = format!("user-{number}");
            recorded.like(0, &format!("post-{}", number % 50), "like", &user, 1);
        }
        let join = recorded.taps[0].address.to_string();
        let setup = |number: usize| {
            let mut setup = member(["a", NODE][number], scratch, &version.key_file());
            setup.cluster = Some(addresses[number].to_string());
            setup.with(&["--advertise", &recorded.taps[number].address.to_string()]).join(&join)
        };
        let second = setup(1).start();
        let third = member("c", scratch, &version.key_file()).join(&join).start();
        recorded.nodes.extend([second, third]);
        recorded.wait_until_voters_are_active();
        recorded
    }

    fn wait_until_voters_are_active(&self) {
        wait_until_formed(&self.nodes.iter().collect::<Vec<_>>());
        for node in &self.nodes {
            wait_until(&format!("{} is an active voter", node.setup.name), TIMEOUT, || {
                let view = get(&format!("{}/v1/cluster", node.url))?;
                check(view["standing"] == "active", || view.to_string())
            });
        }
    }

    /// Raises a like to a version.
    fn like(&mut self, node: usize, post: &str, kind: &str, user: &str, version: u32) {
        let level = if post == "voted" { "&consistency=linearizable" } else { "" };
        let url = format!("{}/v1/posts/{post}/likes/{user}", self.nodes[node].url);
        let url = format!("{url}?kind={kind}&seen={}{level}", version - 1);
        let agent = agent(TIMEOUT);
        let sent =
            if version % 2 == 1 { agent.put(&url).send_empty() } else { agent.delete(&url).call() };
        let mut answer = sent.unwrap();
        let body = answer.body_mut().read_to_string().unwrap();
        assert_eq!(answer.status(), 200, "{url}: {body}");
        self.likes.insert([post, kind, user].map(str::to_owned), version);
    }

    /// Restarts a node behind its tap.
    fn restart(&mut self, number: usize) {
        let node = &mut self.nodes[number];
        node.setup.http = node.url.trim_start_matches("http://").to_owned();
        node.try_start().unwrap();
    }

    /// Writes likes of all sorts, and causes a repair.
    fn write_likes(&mut self) {
        let long = "long-id-".repeat(64);
        for node in [0, 1] {
            let (ann, bob) = ([("ann"), ("zoé")][node], ["bob", "a b"][node]);
            let encoded = |user: &str| user.replace('é', "%C3%A9").replace(' ', "%20");
            self.like(node, "hello", "like", &encoded(ann), 3);
            self.like(node, "hello", "heart", &encoded(bob), 1);
            self.like(node, "hello", "like", &encoded(bob), 2);
            for version in [1_000, 2_000, 2_001] {
                self.like(node, "far", "like", &encoded(ann), version);
            }
            self.like(node, &long, "like", &format!("{}{node}", &long[1..]), 5);
            self.like(node, "voted", "like", &encoded(ann), 1);
            let url = format!("{}/v1/posts/voted", self.nodes[node].url);
            get(&format!("{url}?consistency=linearizable")).unwrap();
            get(&format!("{url}/likes?consistency=linearizable")).unwrap();
        }
        let plain = |text: &str| text.replace("%C3%A9", "é").replace("%20", " ");
        self.likes = std::mem::take(&mut self.likes)
            .into_iter()
            .map(|(like, version)| (like.map(|text| plain(&text)), version))
            .collect();
        self.nodes[..2].iter().for_each(Node::wait_until_replicated);
        // With few missing likes, repair uses a sketch.
        self.nodes[1].kill();
        for number in 0..5 {
            self.like(0, &format!("missed-{number}"), "like", "ann", 1);
        }
        // A backlog would bring these likes without any repair. It is only in memory.
        self.nodes[0].kill();
        self.restart(0);
        self.restart(1);
        self.wait_until_voters_are_active();
    }

    /// Opens a link to the second node with a known ephemeral key, so that the handshake can be reproduced.
    fn record_handshake(&self, version: &Version) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let handshake = runtime.block_on(async {
            let address = self.nodes[1].setup.cluster.as_ref().unwrap();
            let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
            handshake::open_as_previous(&mut stream, version, b"I open").await.0
        });
        std::fs::write(version.file("handshake.txt"), handshake.text()).unwrap();
    }

    /// Removes the third node from the cluster, and makes the second one leave.
    fn forget_and_leave(&mut self) {
        let id = self.nodes[2].id();
        self.nodes[2].kill();
        self.nodes[..2].iter().for_each(|node| node.wait_until_member(&id, "down"));
        let forgotten = run(&["forget", "c", "--url", &self.nodes[0].url]);
        assert!(forgotten.status.success(), "{forgotten:?}");
        wait_until("the forget notice", TIMEOUT, || {
            let traffic = self.taps[1].traffic();
            let mut frames = traffic.links.iter().flat_map(|Link(frames)| frames);
            let is_sent = frames.any(|(_, frame)| frame.starts_with(&[0, 1, 3]));
            check(is_sent, || "no notice".to_owned())
        });
        self.nodes[1].terminate();
        assert!(self.nodes[1].wait().success());
    }

    fn write_links(&self, version: &Version) {
        let key = version.secret().digest_key();
        let mut packets = gossip::Packets::new();
        for (tap, (initiator, responder)) in self.taps.iter().zip([("b", "a"), ("a", "b")]) {
            let Traffic { packets: passed, links } = &*tap.traffic();
            let passed = passed.iter().map(|(at, bytes)| (at.as_millis() as u64, bytes.clone()));
            packets.extend(passed);
            let name = |link: &Link| {
                likewise_node::fuzz::hello(&link.0[0].1, &key)
                    .map(|peer| peer.name)
                    .unwrap_or_default()
            };
            // A request for an image is no link. The unit tests of images fix the bytes of its frames.
            let wants_image =
                |link: &Link| String::from_utf8_lossy(&link.0[0].1).contains("wants_image");
            let own_links =
                links.iter().filter(|link| name(link) == initiator && !wants_image(link));
            for (number, link) in own_links.enumerate() {
                let file = format!("links/{initiator}-to-{responder}-{}", number + 1);
                let write = |ending: &str, bytes: &[u8]| {
                    std::fs::write(version.file(&format!("{file}.{ending}")), bytes).unwrap();
                };
                write("frames", &session::encode(link));
                write("txt", session::describe(link, &key).as_bytes());
            }
        }
        std::fs::write(version.file("packets.bin"), gossip::encode(&packets)).unwrap();
        let text = gossip::describe(&packets, &version.secret());
        std::fs::write(version.file("packets.txt"), text).unwrap();
    }

    /// Records the data folder of the second node, with snapshots and several segments, after a `kill -9`.
    fn record_folder(&mut self, version: &Version) {
        let data = self.nodes[1].setup.data.clone();
        write_snapshots(version, &data, &mut self.likes);
        self.restart(1);
        self.like(1, "hello", "like", "last", 1);
        assert_eq!(exported(&self.nodes[1]), self.likes, "an acknowledged like is missing");
        let text = describe(&self.nodes[1], &self.likes);
        std::fs::write(version.file("data.txt"), text).unwrap();
        self.nodes[1].kill();
        pack(version, "data", &data);
    }
}

/// Writes snapshots to the data folder of a stopped node. It uses the journal directly, because a node takes a snapshot
/// only after more likes than a recording should have.
fn write_snapshots(version: &Version, data: &Path, likes: &mut Likes) {
    let keys = Keys { digest: version.secret().digest_key(), ..Keys::for_tests() };
    let state = State::new(keys);
    let options = Options { segment_bytes: 4096, ..Options::new(StoreId([0; 16]), NODE) };
    let (mut journal, _) = Journal::open(FileDisk::open(data).unwrap(), options, &state).unwrap();
    for number in 0..60u32 {
        let user = format!("user-{number}");
        let length = number % 4 + 1;
        let mut delta = Delta::default();
        delta.push(
            Like::new("kept", "star", &user).unwrap(),
            CausalLength::new(length.into()).unwrap(),
        );
        state.merge_delta(&delta);
        journal.commit([&delta]).unwrap();
        likes.insert(["kept", "star", &user].map(str::to_owned), length);
        if number % 20 == 19 {
            let job = journal.begin_snapshot().unwrap();
            let snapshot = job.run(&state, || true).unwrap();
            journal.snapshot_written(snapshot).unwrap();
        }
    }
    journal.sync().unwrap();
}
