//! A rolling update of three voters and its way back, while clients like and unlike without `seen`.
//!
//! All clicks on a post go to one node, and whichever release runs there must get its copies from peers of either release.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;

use likewise_harness::client::{agent, send};
use likewise_harness::cluster::{Cluster, wait_until_founded};
use likewise_harness::node::Node;
use likewise_harness::record::wait_until_equal;
use likewise_harness::wait::{SetOnDrop, TIMEOUT, check, wait_until};

use super::update::{previous, start_previous, start_updated, stop};
use crate::clicks::{like_path, liked_kinds};

/// The clicks on a post. An unlike that comes first changes nothing, and still waits for a peer.
const STORIES: [&[&str]; 5] = [
    &["PUT"],
    &["PUT", "DELETE"],
    &["DELETE"],
    &["DELETE", "PUT", "PUT"],
    &["PUT", "DELETE", "PUT"],
];

/// The number of stories that each running node acknowledges between two steps.
const STORIES_PER_STEP: usize = 10 * STORIES.len();

/// The client of one node.
#[derive(Default)]
struct Clicker {
    /// The number of acknowledged stories.
    done: AtomicUsize,
    /// Whether the post of each of these stories must be liked at the end.
    wishes: Mutex<BTreeMap<String, bool>>,
}

impl Clicker {
    /// Repeats a story that fails with a new post, so a node that always refuses one of the stories makes no progress.
    fn run(&self, name: &str, url: &str, is_stopped: &AtomicBool) {
        let agent = agent(TIMEOUT);
        let mut posts = 0;
        for story in STORIES.iter().cycle() {
            wait_until(&format!("{name} acknowledges {story:?}"), 2 * TIMEOUT, || {
                if is_stopped.load(Ordering::Relaxed) {
                    return Ok(());
                }
                posts += 1;
                let post = format!("{name}-{posts}");
                for method in *story {
                    let url = format!("{url}{}", like_path(&post, "like"));
                    let (status, body) = send(&agent, method, &url, "")?;
                    check(status != 503, || body.clone())?;
                    assert_eq!(status, 200, "{method} {url}: {body}");
                }
                self.wishes.lock().unwrap().insert(post, story.ends_with(&["PUT"]));
                self.done.fetch_add(1, Ordering::Relaxed);
                Ok(())
            });
            if is_stopped.load(Ordering::Relaxed) {
                return;
            }
        }
    }
}

fn wait_for_stories(cluster: &Cluster, clickers: &[Clicker]) {
    for (node, clicker) in cluster.nodes.iter().zip(clickers).filter(|(node, _)| node.is_running())
    {
        let wanted = clicker.done.load(Ordering::Relaxed) + STORIES_PER_STEP;
        wait_until(&format!("{} acknowledges clicks", node.setup.name), TIMEOUT, || {
            let done = clicker.done.load(Ordering::Relaxed);
            check(done >= wanted, || format!("{done} of {wanted} stories"))
        });
    }
}

/// While the second node is down, the first and the third one run different releases, and depend on each other's copies.
#[test]
fn plain_clicks_stand_while_three_nodes_are_updated_and_taken_back() {
    update_and_go_back(|_| {});
}

/// Each node starts empty. So nodes of both releases join beside peers of either release, and of both.
#[test]
fn plain_clicks_stand_while_nodes_of_the_other_release_join() {
    update_and_go_back(|node| std::fs::remove_dir_all(&node.setup.data).unwrap());
}

fn update_and_go_back(while_stopped: impl Fn(&Node)) {
    let mut cluster = Cluster::start_binary(&previous(), 3, &[]);
    let clickers: [Clicker; 3] = Default::default();
    let is_stopped = &AtomicBool::new(false);
    thread::scope(|scope| {
        let _stop = SetOnDrop(is_stopped);
        for (node, clicker) in cluster.nodes.iter().zip(&clickers) {
            let (name, url) = (node.setup.name.clone(), node.url.clone());
            scope.spawn(move || clicker.run(&name, &url, is_stopped));
        }
        // The first node was started without an address to join.
        let second = cluster.nodes[1].address.clone();
        cluster.nodes[0].setup.joins.push(second);
        wait_for_stories(&cluster, &clickers);
        for start in [start_updated, start_previous] {
            for number in 0..clickers.len() {
                stop(&mut cluster.nodes[number]);
                while_stopped(&cluster.nodes[number]);
                wait_for_stories(&cluster, &clickers);
                start(&mut cluster.nodes[number]);
                wait_until_founded(&Vec::from_iter(cluster.running()));
                wait_for_stories(&cluster, &clickers);
            }
        }
    });
    wait_until_equal(&Vec::from_iter(cluster.running()));
    let kinds = liked_kinds(&cluster.nodes[0]);
    let wishes =
        Vec::from_iter(clickers.into_iter().flat_map(|it| it.wishes.into_inner().unwrap()));
    let lost =
        Vec::from_iter(wishes.iter().filter(|(post, liked)| kinds.contains_key(post) != *liked));
    eprintln!("{} stories were acknowledged", wishes.len());
    assert!(lost.is_empty(), "these posts have lost their last click: {lost:?}");
}
