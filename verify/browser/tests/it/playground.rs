//! The playground of `likewise demo`, in which visitors partition, pause and kill real nodes.

use std::collections::BTreeSet;

use likewise_harness::client;
use likewise_harness::demo::Demo;
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};

use crate::browser::{Browser, WIDE, browse};
use crate::page::at;
use crate::{accessibility, screenshots};

/// `likewise demo --playground`.
struct Playground {
    _demo: Demo,
    url: String,
    nodes: usize,
}

impl Playground {
    fn start(nodes: usize) -> Self {
        let (demo, url) = Demo::with_playground(nodes);
        Self { _demo: demo, url, nodes }
    }

    /// The names of the nodes.
    fn names(&self) -> impl Iterator<Item = String> {
        (1..=self.nodes).map(|number| format!("node-{number}"))
    }

    /// The count of each node, as shown on the page.
    fn counts(&self, browser: &Browser) -> Result<Vec<u64>, String> {
        self.names().map(|name| browser.number(&at(&format!("count-{name}")))).collect()
    }

    /// Waits until the page shows that all nodes are equal and have this many likes.
    fn wait_until_equal(&self, browser: &Browser, likes: u64) {
        wait_until(&format!("all nodes are equal at {likes}"), TIMEOUT, || {
            let equal = browser.attribute(&at("verdict"), "data-equal")?;
            let counts = self.counts(browser)?;
            let groups: BTreeSet<String> =
                browser.attributes(&at("node"), "data-group")?.into_iter().collect();
            let holds = equal == "true" && counts.iter().all(|count| *count == likes);
            check(holds && groups.len() == 1, || format!("{equal}: {counts:?} in {groups:?}"))
        });
    }

    /// Opens the page, waits until all nodes are equal, and returns their number of likes.
    fn open(&self, browser: &Browser) -> u64 {
        browser.open(&self.url);
        browser.wait_for_attribute(&at("verdict"), "data-equal", "true");
        let counts = self.counts(browser).unwrap();
        self.wait_until_equal(browser, counts[0]);
        counts[0]
    }
}

fn like(browser: &Browser, node: &str) {
    browser.click(&at(&format!("like-{node}")));
}

/// Does something to a node whose details are open.
fn act(browser: &Browser, action: &str) {
    browser.click(&at(&format!("do-{action}")));
}

/// Shows the details of a node.
fn open_details(browser: &Browser, node: &str) {
    browser.click(&at(&format!("open-{node}")));
    browser.wait_for_text(&at("opened"), node);
}

fn wait_for_state(browser: &Browser, name: &str, state: &str) {
    browser.wait_for_attribute(&format!("[data-node={name}]"), "data-state", state);
}

#[test]
fn the_playground_partitions_and_heals_nodes() {
    let start = || Playground::start(5);
    browse("the_playground_partitions_and_heals_nodes", start, |browser, playground| {
        let likes = playground.open(browser);
        browser.click(&at("link-node-1-node-2"));
        browser.wait_for_attribute(&at("link-node-1-node-2"), "data-state", "cut");
        browser.click(&at("link-node-1-node-2"));
        browser.wait_for_attribute(&at("link-node-1-node-2"), "data-state", "up");

        open_details(browser, "node-5");
        act(browser, "isolate");
        for other in 1..5 {
            browser.wait_for_attribute(
                &at(&format!("link-node-{other}-node-5")),
                "data-state",
                "cut",
            );
        }
        accessibility::record_announcements(browser);
        like(browser, "node-1");
        like(browser, "node-5");
        like(browser, "node-5");
        browser.wait_for_attribute(&at("verdict"), "data-equal", "false");
        wait_until("both sides count their own likes", TIMEOUT, || {
            let counts = playground.counts(browser)?;
            let wanted = [likes + 1, likes + 1, likes + 1, likes + 1, likes + 2];
            check(counts == wanted, || format!("{counts:?}"))
        });
        let groups = browser.attributes(&at("node"), "data-group").unwrap();
        assert!(groups[..4].iter().all(|group| *group == groups[0]), "{groups:?}");
        assert_ne!(groups[0], groups[4], "{groups:?}");
        // Until nodes are marked as down, likes stay in the outboxes and would arrive without repair.
        for (node, down_expected) in
            [("node-5", 4), ("node-1", 1), ("node-2", 1), ("node-3", 1), ("node-4", 1)]
        {
            wait_until(&format!("{node} marks the other side as down"), DETECTION_TIMEOUT, || {
                let view = client::view(&format!("{}nodes/{node}", playground.url))?;
                let down = view.members.iter().filter(|member| member.state == "down").count();
                check(down == down_expected, || format!("{view:?}"))
            });
        }
        browser.wait_for_text(&at("digest"), "sees 1 of 5");
        screenshots::take_top(browser, "playground", WIDE.1);
        browser.click(&at("heal-all"));
        playground.wait_until_equal(browser, likes + 3);
        let together = format!("{} there, {} together", likes + 2, likes + 3);
        browser.wait_for_text(&at("payoff"), &together);
        let announcements = accessibility::announcements(browser);
        assert!(announcements.len() <= 12, "too many announcements: {announcements:?}");
    });
}

#[test]
fn the_playground_pauses_and_kills_nodes_without_loss() {
    let test = "the_playground_pauses_and_kills_nodes_without_loss";
    browse(
        test,
        || Playground::start(3),
        |browser, playground| {
            accessibility::check_size(browser, &playground.url);
            let likes = playground.open(browser);
            open_details(browser, "node-2");
            act(browser, "pause");
            wait_for_state(browser, "node-2", "paused");
            like(browser, "node-1");
            browser.wait_for_number(&at("count-node-3"), likes + 1);
            act(browser, "resume");
            wait_for_state(browser, "node-2", "running");
            playground.wait_until_equal(browser, likes + 1);

            like(browser, "node-3");
            browser.wait_for_number(&at("count-node-3"), likes + 2);
            open_details(browser, "node-3");
            act(browser, "kill");
            wait_for_state(browser, "node-3", "killed");
            let focused = "return document.activeElement.dataset.test";
            assert_eq!(browser.script(focused, vec![]).unwrap(), "do-restart", "the focus is lost");
            like(browser, "node-1");
            browser.wait_for_number(&at("count-node-2"), likes + 3);
            act(browser, "restart");
            wait_for_state(browser, "node-3", "running");
            playground.wait_until_equal(browser, likes + 3);
            accessibility::check(browser, "the playground");

            // The playground also serves the dashboard of each node.
            browser.open(&format!("{}nodes/node-2/ui/server.html", playground.url));
            browser.wait_for_attribute(&at("verdict"), "data-sync", "in-sync");
            browser.wait_for_attribute("[data-member=node-3]", "data-state", "alive");
        },
    );
}

#[test]
fn the_playground_names_a_paused_node_whose_likes_are_missing() {
    let test = "the_playground_names_a_paused_node_whose_likes_are_missing";
    browse(
        test,
        || Playground::start(3),
        |browser, playground| {
            let likes = playground.open(browser);
            open_details(browser, "node-3");
            act(browser, "isolate");
            browser.wait_for_attribute(&at("link-node-2-node-3"), "data-state", "cut");
            like(browser, "node-3");
            browser.wait_for_number(&at("count-node-3"), likes + 1);
            act(browser, "pause");
            wait_for_state(browser, "node-3", "paused");
            browser.click(&at("heal-all"));
            browser.wait_for_text(&at("payoff"), "only on node-3");
            act(browser, "resume");
            browser.wait_for_text(&at("payoff"), &format!("{} likes on every node", likes + 1));
        },
    );
}

#[test]
fn a_story_plays_with_real_nodes() {
    let start = || Playground::start(3);
    browse("a_story_plays_with_real_nodes", start, |browser, playground| {
        let likes = playground.open(browser);
        browser.resize(screenshots::PHONE);
        let fits = "return [...document.querySelectorAll('[data-test=stories] button')]
                        .every((story) => story.getBoundingClientRect().right <= innerWidth)";
        assert_eq!(browser.script(fits, vec![]).unwrap(), true, "a story is off the screen");
        browser.resize(WIDE);
        browser.click(&format!("{} [value=split]", at("stories")));
        browser.wait_for_attribute(&at("verdict"), "data-equal", "false");
        browser.wait_for_text(&at("payoff"), "Nothing lost, nothing counted twice.");
        browser.wait_for_text(&at("play"), "Play again");
        playground.wait_until_equal(browser, likes + 4);
    });
}
