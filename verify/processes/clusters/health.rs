//! Nodes that are half alive say so, in the same words everywhere, and don't hurt the others. The simulator checks when a
//! node changes its health. These tests check what clients, commands and operators see of that.

use std::process::Stdio;
use std::time::Duration;

use likewise_harness::binary;
use likewise_harness::client::{agent, fetch, get, metric};
use likewise_harness::cluster::{Cluster, wait_until_formed, wait_until_founded};
use likewise_harness::command::{output, run};
use likewise_harness::follower::Follower;
use likewise_harness::log::Log;
use likewise_harness::node::{FAULTS, Node, ONE_COPY, Setup};
use likewise_harness::process::{Process, free_address};
use likewise_harness::record::wait_until_equal;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::hanging_disk::HangingDisk;
use crate::voters::request;

/// A node knows its own cause, and its peers know only the possible ones.
const HANGS: &str = "c is behind: the disk of this node hangs";
const BEHIND: &str = "c is behind: its disk hangs, has failed or is full, or its memory is full";

const UNSURE: &str =
    "c is unsure: it has lost touch with half or more of the nodes that hold its posts";

fn like(node: &Node, user: &str) {
    let (status, answer) = request("PUT", node, &format!("/v1/posts/p/likes/{user}"));
    assert_eq!(status, 200, "{}: {answer}", node.setup.name);
}

/// Whether the response to a request has a header.
fn has_header(node: &Node, method: &str, path: &str, name: &str) -> bool {
    let url = format!("{}{path}", node.url);
    let request = ureq::http::Request::builder().method(method).uri(url).body("").unwrap();
    let response = agent(TIMEOUT).run(request).unwrap();
    assert_eq!(response.status(), 200, "{method} {path}");
    response.headers().contains_key(name)
}

fn is_marked(node: &Node) -> bool {
    has_header(node, "GET", "/v1/posts/p", "likewise-stale")
}

/// Waits until a probe fails, and returns its answer.
fn wait_until_failing(node: &Node, probe: &str) -> String {
    wait_until(&format!("{probe} fails"), TIMEOUT, || {
        let (status, body) = fetch(&format!("{}{probe}", node.url))?;
        check(status == 503, || body.clone()).map(|()| body)
    })
}

fn wait_until_current(node: &Node) {
    wait_until("the node is current", TIMEOUT, || check(!is_marked(node), || "marked".into()));
}

/// Cuts the last node of a cluster off from the others.
fn isolate_last(cluster: &mut Cluster) {
    let (last, others) = cluster.nodes.split_last_mut().unwrap();
    last.cut(&Vec::from_iter(others.iter().map(|node| node.address.as_str())));
}

#[test]
fn a_node_whose_disk_hangs_names_its_disk_and_is_avoided() {
    let folder = tempfile::tempdir().unwrap();
    let setup = |name| Setup::new(name, folder.path()).voters("a,b,c");
    let a = setup("a").start();
    let b = setup("b").join(&a.address).start();
    let mut sick = setup("c").join(&a.address);
    let disk = HangingDisk::attach(&mut sick);
    let mut sick = sick.start();
    wait_until_founded(&[&a, &b, &sick]);

    disk.hang();
    let (status, problem) = request("PUT", &sick, "/v1/posts/p/likes/ann");
    assert!(status == 503 && problem.to_string().contains("the disk of this node"), "{problem}");
    assert!(wait_until_failing(&sick, "/readyz").contains("the disk of this node is slow"));
    // A slow disk may be slow at all nodes, so reads stay.
    get(&format!("{}/readyz/reads", sick.url)).unwrap();

    sick.wait_for_log("writes are refused, and reads go on: the disk of this node hangs");
    like(&a, "bob");
    let probe = wait_until_failing(&sick, "/readyz/reads");
    assert!(probe.contains(HANGS), "{probe}");
    sick.wait_for_log(BEHIND);
    assert!(run(&sick.url, &["health"]).stderr.contains(HANGS));
    for node in [&a, &sick] {
        wait_until("members names the node", TIMEOUT, || {
            let members = output(&node.url, &["members"]);
            check(members.starts_with(BEHIND), || members.clone())
        });
    }
    assert_eq!(metric(&sick.url, "likewise_behind"), Ok(1.0));
    assert!(is_marked(&sick) && !is_marked(&a));
    let export = output(&format!("{},{}", sick.url, a.url), &["export", "-"]);
    assert_eq!(export.lines().count(), 2, "{export}");
    assert_eq!(fetch_status(&sick, "/v1/backup?rescue=true"), 200);

    disk.resume();
    sick.wait_until_ready();
    wait_until_current(&sick);
    assert_eq!(get(&format!("{}/v1/posts/p", sick.url)).unwrap()["likes"], 2);
}

#[test]
fn a_node_that_is_stuck_in_a_write_leaves_the_load_balancer_unless_all_are() {
    let folder = tempfile::tempdir().unwrap();
    let setup =
        |name| Setup::new(name, folder.path()).with(&["--durability", "interval", ONE_COPY]);
    let start = |mut setup: Setup| (HangingDisk::attach(&mut setup), setup.start());
    let (disk_of_a, a) = start(setup("a"));
    let (disk_of_c, c) = start(setup("c").join(&a.address));
    wait_until_formed(&[&a, &c]);

    disk_of_c.hang_writes();
    like(&a, "ann");
    let probe = wait_until_failing(&c, "/readyz/reads");
    assert!(probe.contains(HANGS), "{probe}");
    assert_eq!(metric(&c.url, "likewise_behind"), Ok(1.0));

    disk_of_a.hang_writes();
    let url = format!("{}/v1/posts/p/likes/bob", a.url);
    assert!(agent(Duration::from_secs(1)).put(url).send_empty().is_err(), "the write hangs");
    wait_until("the last node says that its disk hangs", TIMEOUT, || {
        let verdict = get(&format!("{}/v1/cluster", a.url))?["verdict"].to_string();
        check(verdict.contains("a is unsure: its disk hangs"), || verdict)
    });
    get(&format!("{}/readyz/reads", a.url)).unwrap();
}

fn fetch_status(node: &Node, path: &str) -> u16 {
    agent(TIMEOUT).get(format!("{}{path}", node.url)).call().unwrap().status().as_u16()
}

#[test]
fn a_node_that_is_cut_off_keeps_serving_and_marks_its_answers() {
    // The node that is cut off takes likes too.
    let mut cluster = Cluster::start_with(3, &[FAULTS, ONE_COPY]);
    like(&cluster.nodes[0], "ann");
    wait_until_equal(&Vec::from_iter(&cluster.nodes));
    let target = cluster.folder().join("backup").display().to_string();
    let follower = Follower::start(
        binary::command(),
        &target,
        &cluster.nodes[2].url,
        &["--interval", "100ms"],
    );
    follower.wait_until_saved(&cluster.nodes[2].url);
    isolate_last(&mut cluster);
    like(&cluster.nodes[0], "bob");
    cluster.nodes[2].wait_for_log(UNSURE);

    let [a, _, alone] = &cluster.nodes[..] else { panic!("three nodes") };
    assert!(is_marked(alone) && !is_marked(a));
    assert_eq!(get(&format!("{}/readyz", alone.url)).unwrap()["health"], "unsure");
    assert!(output(&alone.url, &["members"]).starts_with(UNSURE));
    // A package of release 0.4.0 repeats any request whose response has this header.
    assert!(!has_header(alone, "PUT", "/v1/posts/q/likes/cem", "likewise-alone"));
    assert!(has_header(alone, "GET", "/v1/changes", "likewise-alone"));

    for arguments in [["export", "-"], ["backup", &format!("{target}.one")]] {
        let warned = run(&alone.url, &arguments);
        assert!(warned.code == Some(0) && warned.stderr.contains("may be missing"), "{warned:?}");
    }
    assert!(output(&format!("{},{}", alone.url, a.url), &["export", "-"]).contains("bob"));

    follower.wait_for_log("may be missing", 1);
    let [success, written] =
        ["last_success_timestamp_seconds", "written_bytes_total"].map(|name| follower.metric(name));
    like(alone, "dan");
    wait_until("the follower stores the like", TIMEOUT, || {
        check(follower.metric("written_bytes_total") > written, || "nothing new".into())
    });
    assert!(follower.metric("last_success_timestamp_seconds") <= success);

    cluster.nodes[2].cut(&[]);
    wait_until_current(&cluster.nodes[2]);
    assert_eq!(get(&format!("{}/v1/posts/p", cluster.nodes[2].url)).unwrap()["likes"], 3);
    follower.wait_until_saved(&cluster.nodes[2].url);
}

#[test]
fn a_node_that_returns_breaks_no_link_between_the_others() {
    let mut cluster = Cluster::start_with(3, &[FAULTS]);
    let ids = Vec::from_iter(cluster.nodes.iter().map(Node::id));
    let refusals = |cluster: &Cluster| {
        [0, 1].map(|node| cluster.nodes[node].count_log(|line| line.contains("writes are refused")))
    };
    let before = refusals(&cluster);
    isolate_last(&mut cluster);
    ids[..2].iter().for_each(|id| cluster.nodes[2].wait_until_member(id, "down"));
    // The node now tells the others that they were marked down, and they take new incarnations.
    cluster.nodes[2].cut(&[]);
    cluster.wait_until_formed();
    wait_until_equal(&Vec::from_iter(&cluster.nodes));
    assert_eq!(refusals(&cluster), before);
}

#[test]
fn a_member_that_is_down_stays_known_and_keeps_an_erasure_unconfirmed() {
    let mut cluster = Cluster::start_with(3, &["--erase-within", "1s"]);
    like(&cluster.nodes[2], "ann");
    wait_until_equal(&Vec::from_iter(&cluster.nodes));
    let id = cluster.nodes[2].id();
    cluster.nodes[2].kill();
    for node in &mut cluster.nodes[..2] {
        node.stop();
    }
    cluster.nodes[..2].iter_mut().for_each(Node::restart);
    cluster.wait_until_formed();
    let node = &cluster.nodes[0];
    assert_eq!(node.view().unwrap().state(&id), "down");

    let (log, mut command) = (Log::default(), binary::command());
    command.args(["erase", "ann", "--wait", "--url", &node.url]);
    let _erasing =
        Process::start(command.stdout(Stdio::null()).stderr(Stdio::piped()), &log).unwrap();
    let waits_for_c =
        |lines: &[String]| lines.iter().any(|line| line.contains("c (can't reach")).then_some(());
    assert!(log.wait_for(0, TIMEOUT, waits_for_c).is_some(), "the command does not wait for c");
}

#[test]
fn leave_fails_if_it_takes_the_only_copy_along() {
    let mut cluster = Cluster::start_with(2, &[FAULTS, ONE_COPY]);
    isolate_last(&mut cluster);
    like(&cluster.nodes[1], "ann");
    let ended = run(&cluster.nodes[1].url, &["leave"]);
    assert_eq!(ended.code, Some(1), "{ended:?}");
    let error = "has 1 change that no peer has confirmed: keep its data folder";
    assert!(ended.stderr.contains(error), "{ended:?}");
}

#[test]
fn a_node_serves_and_stops_although_no_one_reads_its_log() {
    let folder = tempfile::tempdir().unwrap();
    let http = free_address().to_string();
    let setup =
        Setup { http: http.clone(), ..Setup::single(folder.path()) }.with(&["--access-log"]);
    let (_unread, pipe) = std::io::pipe().unwrap();
    let mut node = Process::start(setup.command().stderr(pipe), &Log::default()).unwrap();
    let url = format!("http://{http}/v1/posts/{}", "p".repeat(200));
    wait_until("the node serves", TIMEOUT, || get(&url));
    // These lines are several times as long as a pipe.
    let agent = agent(TIMEOUT);
    (0..1_000).for_each(|_| drop(agent.get(&url).call().unwrap().body_mut().read_to_string()));
    assert!(node.stop().success());
}
