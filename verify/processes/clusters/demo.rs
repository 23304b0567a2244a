//! `likewise demo`: its output, and the cleanup after Ctrl-C.

use std::collections::BTreeSet;

use likewise_harness::binary;
use likewise_harness::client::{agent, fetch, get};
use likewise_harness::demo::Demo;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

/// `likewise demo`, and the nodes that it has started.
struct RunningDemo {
    demo: Demo,
    children: Vec<u32>,
}

impl RunningDemo {
    fn start() -> Self {
        Self { demo: Demo::start(3, &[]), children: Vec::new() }
    }

    /// Waits until it has printed everything, and returns that.
    fn lines(&self) -> Vec<String> {
        wait_until("the output is complete", TIMEOUT, || {
            let lines = self.demo.output.from(0);
            let is_complete = lines.iter().any(|line| line.contains("Ctrl-C"));
            check(is_complete, || lines.join("\n")).map(|()| lines)
        })
    }

    /// The URLs in its output so far, without paths.
    fn urls(&self) -> BTreeSet<String> {
        let output = self.demo.output.from(0).join("\n");
        let urls = output.split("http://").skip(1).map(|rest| {
            let end = rest.find(|c: char| !c.is_ascii_digit() && c != '.' && c != ':');
            format!("http://{}", &rest[..end.unwrap_or(rest.len())])
        });
        urls.collect()
    }

    /// Interrupts it like Ctrl-C. Checks that it succeeds, and that no process and no file is left.
    fn interrupt(&mut self) {
        let status = self.demo.interrupt();
        assert!(status.success(), "{status}");
        for process in &self.children {
            assert!(!is_our_binary(*process), "process {process} was left behind");
        }
        let left: Vec<_> = std::fs::read_dir(self.demo.folder()).unwrap().collect();
        assert!(left.is_empty(), "{left:?} was left behind");
    }
}

impl Drop for RunningDemo {
    fn drop(&mut self) {
        for process in self.children.iter().filter(|process| is_our_binary(**process)) {
            let _ = std::process::Command::new("kill").args(["-9", &process.to_string()]).status();
        }
    }
}

/// Whether this process runs the binary under test. Another process may have got the same number.
fn is_our_binary(process: u32) -> bool {
    let path = std::fs::read_link(format!("/proc/{process}/exe"));
    path.is_ok_and(|path| path == binary::path())
}

#[test]
fn a_demo_starts_a_cluster_and_cleans_up() {
    let mut running = RunningDemo::start();
    let lines = running.lines();
    assert!(lines.iter().any(|line| line.contains("--sample")), "{lines:#?}");
    let urls = running.urls();
    assert_eq!(urls.len(), 3, "{urls:?}");
    running.children = running.demo.process.children();
    for url in &urls {
        wait_until("all three are alive", TIMEOUT, || {
            let members = get(&format!("{url}/v1/cluster"))?["members"].clone();
            let members = members.as_array().unwrap();
            let alive = members.iter().filter(|member| member["state"] == "alive").count();
            check(alive == 3, || format!("{members:?}"))
        });
    }
    let first = urls.first().unwrap();
    let like = format!("{first}/v1/posts/of-the-test/likes/ann");
    assert_eq!(agent(TIMEOUT).put(&like).send_empty().unwrap().status(), 200);
    for url in &urls {
        wait_until("a like is everywhere", TIMEOUT, || {
            let post = get(&format!("{url}/v1/posts/of-the-test"))?;
            check(post["likes"] == 1, || post.to_string())
        });
        let top = get(&format!("{url}/v1/top")).unwrap();
        let posts = top["posts"].as_array().unwrap();
        assert_eq!(posts.len(), 2, "{url} has other posts than `hello` and ours: {top}");
    }

    running.interrupt();
    for url in &urls {
        assert!(fetch(&format!("{url}/livez")).is_err(), "{url} still responds");
    }
}

#[test]
fn a_demo_with_shards_shows_which_part_each_node_holds() {
    let demo = Demo::start(3, &["--shards", "2"]);
    let mut running = RunningDemo { demo, children: Vec::new() };
    let lines = running.lines();
    let held = |name: &str| {
        let mut likes = lines.iter().filter_map(|line| line.trim().strip_suffix(" likes"));
        let likes = likes.find_map(|line| line.strip_prefix(name));
        likes.unwrap_or_else(|| panic!("{name} is missing: {lines:#?}")).trim().parse().unwrap()
    };
    let [a1, a2, b1]: [u64; 3] = ["a1", "a2", "b1"].map(held);
    assert!(a1 == a2 && a1 + b1 == 100 && a1 > 0 && b1 > 0, "{lines:#?}");
    running.interrupt();
}

#[test]
fn a_demo_with_the_sample_has_three_months_of_made_up_likes() {
    for arguments in [&["--sample"][..], &["--sample", "--shards", "2"]] {
        let mut running = RunningDemo { demo: Demo::start(2, arguments), children: Vec::new() };
        let lines = running.lines();
        assert!(lines.iter().any(|line| line.contains("made-up likes")), "{lines:#?}");
        for url in running.urls() {
            let total = get(&format!("{url}/v1/total?kind=*")).unwrap();
            assert!(total["posts"] == 30 && total["kinds"]["vote:down"].is_u64(), "{total}");
            let history = get(&format!("{url}/v1/history?since=28d")).unwrap();
            let days = history["steps"].as_array().unwrap();
            // The last day may have only begun.
            assert!(days.iter().rev().skip(1).all(|day| day["likes"] != 0), "{history}");
        }
        running.interrupt();
    }
}

#[test]
fn a_demo_cleans_up_after_an_early_ctrl_c() {
    let mut running = RunningDemo::start();
    running.children = wait_until("the first node is started", TIMEOUT, || {
        let children = running.demo.process.children();
        check(!children.is_empty(), || "no children".to_owned()).map(|()| children)
    });
    running.interrupt();
}
