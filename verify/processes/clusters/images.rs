//! An empty node begins with the image of a peer.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;

use likewise_harness::client::{agent, fetch, get, metric};
use likewise_harness::log::Log;
use likewise_harness::node::{Node, Setup};
use likewise_harness::process::{Process, free_address};
use likewise_harness::relay::Relay;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

/// A few more than a node needs to give an image.
const LIKES: usize = 104_000;

/// The user who is erased. No other id has this text.
const ERASED: &str = "john.smith";

pub(crate) const COPIED: &str = "copied the image of a peer";

/// A node of a cluster that has begun with the node "donor", which is still its only voter.
pub(crate) fn member(name: &str, folder: &Path) -> Setup {
    Setup::new(name, folder).voters("donor")
}

/// Writes the likes with these numbers. `ids` returns the post and the user of each.
pub(crate) fn write(node: &Node, likes: usize, ids: impl Fn(usize) -> (String, String)) {
    let line = |number| {
        let (post, user) = ids(number);
        format!("{{\"post\":\"{post}\",\"user\":\"{user}\"}}\n")
    };
    for first in (0..likes).step_by(8_000) {
        let lines = String::from_iter((first..likes.min(first + 8_000)).map(line));
        let response = agent(TIMEOUT).post(format!("{}/v1/likes", node.url)).send(lines).unwrap();
        assert_eq!(response.status(), 200);
    }
}

/// Gives a node [`LIKES`] likes, of which one is that of [`ERASED`]. The other user ids have at least this many bytes.
fn fill(node: &Node, id_bytes: usize) {
    write(node, LIKES, |number| {
        let user = if number == 0 { ERASED.to_owned() } else { format!("{number:x<id_bytes$}") };
        (format!("post-{}", number % 5_000), user)
    });
}

fn erase(node: &Node) {
    let response = agent(TIMEOUT).delete(format!("{}/v1/users/{ERASED}", node.url)).call().unwrap();
    assert_eq!(response.status(), 200);
}

fn has_erased_id(folder: &Path) -> bool {
    let files = std::fs::read_dir(folder)
        .unwrap()
        .filter_map(|file| std::fs::read(file.unwrap().path()).ok());
    files.into_iter().any(|bytes| String::from_utf8_lossy(&bytes).contains(ERASED))
}

/// Erases the user, and waits until no file of the node has the id.
fn erase_from_disk(node: &Node) {
    erase(node);
    wait_until("the id has left the disk", 2 * TIMEOUT, || {
        let user = get(&format!("{}/v1/users/{ERASED}", node.url))?;
        check(user["on_disk"] == false, || user.to_string())
    });
    assert!(!has_erased_id(&node.setup.data));
}

fn likes(node: &Node) -> usize {
    metric(&node.url, "likewise_likes").unwrap() as usize
}

#[test]
fn a_new_node_gets_an_image_without_erased_ids_and_keeps_it_through_a_crash() {
    let folder = tempfile::tempdir().unwrap();
    let donor = member("donor", folder.path()).start();
    fill(&donor, 1);
    erase(&donor);
    assert!(has_erased_id(&donor.setup.data), "the files of the donor still have the id");

    let mut new = member("new", folder.path()).join(&donor.address).start();
    new.wait_for_log(COPIED);
    new.wait_until_ready();
    assert_eq!(new.digest(), donor.digest());
    assert_eq!(metric(&donor.url, "likewise_repair_whole_slots_total").unwrap(), 0.0);
    assert!(!has_erased_id(&new.setup.data));

    drop(donor);
    new.kill();
    new.restart();
    assert_eq!(likes(&new), LIKES - 1);
}

#[test]
fn a_node_with_an_image_is_not_ready_before_it_has_met_the_expected_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let setup = |name| Setup::new(name, folder.path()).one_copy();
    let donor = setup("donor").start();
    fill(&donor, 1);
    let mut other = setup("other").join(&donor.address).start();
    other.wait_until_ready();
    other.kill();
    let mut new = setup("new").join(&donor.address).with(&["--expect-nodes", "3"]).start();
    new.wait_for_log(COPIED);
    new.kill();
    new.restart();
    std::thread::sleep(Duration::from_secs(2));
    assert_eq!(new.readiness(), Ok(503));
    other.restart();
    new.wait_until_ready();
}

#[test]
fn an_image_comes_from_the_shard_of_the_new_node_whichever_seed_it_has() {
    let folder = tempfile::tempdir().unwrap();
    let setup = |name, shard| {
        Setup::new(name, folder.path())
            .voters(&format!("of-{shard}"))
            .with(&["--shards", "a,b", "--shard", shard])
    };
    let of_a = setup("of-a", "a").start();
    let of_b = setup("of-b", "b").join(&of_a.address).start();
    [&of_a, &of_b].into_iter().for_each(Node::wait_until_ready);
    write(&of_a, 2 * LIKES + 4_000, |number| (format!("post-{number}"), "ann".to_owned()));
    let mut new = setup("new", "b").join(&of_a.address).start();
    assert!(new.wait_for_log(COPIED).contains("of-b"));
    new.wait_until_ready();
    assert_eq!(new.digest(), of_b.digest());
}

/// Starts a node whose copy stands still, checks what operators and clients see of it, and asks it to leave.
fn check_copying_node(donor: &Node, folder: &Path) {
    let [http, redis] = [(); 2].map(|()| free_address().to_string());
    let setup = member("copying", folder).join(&donor.address).with(&["--redis", &redis]);
    let (url, setup) = (format!("http://{http}"), Setup { http, ..setup });
    let mut copying = Process::start(&mut setup.command(), &Log::default()).unwrap();
    let is_for_it = |line: &str| line.contains("sending an image") && line.contains("copying");
    while donor.find_log(is_for_it).is_none() {
        assert_eq!(copying.exit_status(), None);
        std::thread::sleep(Duration::from_millis(1));
    }
    donor.pause();
    // The donor logs that line before it sends the first byte. So it may have to run a little longer, but not to the end.
    wait_until("the copy has begun", TIMEOUT, || {
        let (_, reason) = fetch(&format!("{url}/readyz"))?;
        let has_begun = reason.contains("the likes of");
        if !has_begun {
            donor.resume();
            std::thread::sleep(Duration::from_millis(1));
            donor.pause();
        }
        check(has_begun, || reason)
    });

    assert_eq!(metric(&url, r#"likewise_health{state="joining"}"#), Ok(1.0));
    let cluster = get(&format!("{url}/v1/cluster")).unwrap();
    assert!(cluster["members"][0]["health"] == "joining" && cluster["equal"] == false, "{cluster}");
    let forgotten = agent(TIMEOUT).delete(format!("{url}/v1/cluster/members/frozen")).call();
    assert_eq!(forgotten.unwrap().status(), 503);
    assert_eq!(fetch(&format!("{url}/ui/")).unwrap().0, 200);
    for path in ["/readyz", "/v1/posts/post-1", "/v1/cluster/shards"] {
        let (status, body) = fetch(&format!("{url}{path}")).unwrap();
        assert!(status == 503 && body.contains("the likes of"), "{path}: {status} {body}");
    }
    let (mut client, mut reply) = (TcpStream::connect(redis).unwrap(), String::new());
    client.write_all(b"SCARD post-1\r\n").unwrap();
    BufReader::new(client).read_line(&mut reply).unwrap();
    assert!(reply.starts_with("-LOADING"), "{reply}");

    let left = agent(TIMEOUT).post(format!("{url}/v1/cluster/leave")).send_empty().unwrap();
    assert!(left.status().is_success() && copying.wait().success());
    donor.resume();
    // After a long pause, the donor counts as stuck until its next turn, and offers no image.
    donor.wait_until_ready();
}

/// The cases share a donor, because it takes long to fill.
#[test]
fn a_node_that_copies_is_visible_holds_up_no_erasure_and_needs_room() {
    let folder = tempfile::tempdir().unwrap();
    let mut donor = member("donor", folder.path()).with(&["--erase-within", "1s"]).start();
    fill(&donor, 400);

    let (setup, log) = (member("frozen", folder.path()).join(&donor.address), Log::default());
    let frozen = Process::start(&mut setup.command(), &log).unwrap();
    donor.wait_for_log("sending an image");
    frozen.pause();
    wait_until("the donor lists the new node", TIMEOUT, || {
        let verdict = get(&format!("{}/v1/cluster", donor.url))?["verdict"].to_string();
        check(verdict.contains("frozen is joining"), || verdict.clone())
    });
    erase_from_disk(&donor);
    // The donor can't know what has reached the disk of that node, so `erase --wait` must find the node among the members.
    let members = get(&format!("{}/v1/cluster", donor.url)).unwrap()["members"].take();
    assert_eq!([&members[1]["name"], &members[1]["state"]], ["frozen", "left"], "{members}");
    drop(frozen);

    check_copying_node(&donor, folder.path());

    let mut small = member("small", folder.path())
        .join(&donor.address)
        .with(&["--memory-max", "64MiB"])
        .start();
    let line = small.wait_for_log("can't use the image of a peer");
    assert!(line.contains("raise memory-max"), "{line}");
    assert_eq!(small.readiness(), Ok(503));
}

/// The image is larger than the buffers of the system, so the donor has to wait for the line.
#[test]
fn a_slow_image_goes_on_unless_it_holds_up_an_erasure() {
    let folder = tempfile::tempdir().unwrap();
    let donor = member("donor", folder.path()).with(&["--erase-within", "1s"]).start();
    fill(&donor, 200);
    let copy_slowly = |name: &str, donor: &Node, bytes: usize| {
        let line = Relay::tcp_only(donor.address.parse().unwrap());
        let log = Log::default();
        line.set_slow(true);
        let setup = member(name, folder.path()).join(&line.address.to_string());
        let process = Process::start(&mut setup.command(), &log).unwrap();
        wait_until("the image flows", TIMEOUT, || {
            check(line.bytes() > bytes, || log.from(0).join("\n"))
        });
        (process, line, log)
    };

    // These bytes take 20 s, which is twice as long as either node waits for a silent peer.
    let (patient, line, log) = copy_slowly("patient", &donor, 160 << 10);
    line.set_slow(false);
    let outcome =
        |lines: &[String]| lines.iter().find(|line| line.contains("the image of a peer")).cloned();
    let outcome = log.wait_for(0, TIMEOUT, outcome).unwrap();
    assert!(outcome.contains(COPIED), "{outcome}");
    drop(patient);

    let _dropped = copy_slowly("dropped", &donor, 8 << 10);
    erase_from_disk(&donor);
    let reason = donor.expect_log("stopped sending an image");
    assert!(reason.contains("erase-within"), "{reason}");
}
