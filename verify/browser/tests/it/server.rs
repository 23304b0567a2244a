//! The page "Server", and the line about the server on the page "Likes".

use likewise_harness::binary::run;
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};
use serde_json::json;

use crate::browser::{Browser, browse};
use crate::dashboard::wait_for_top;
use crate::page::at;
use crate::site::{Site, Visitors, like};
use crate::{accessibility, screenshots};

const PAGE: &str = "server.html";

/// The selector of the number of likes.
const LIKES: &str = "[data-test=likes] .figure";

/// The selector of the likes per second.
const RATE: &str = "[data-test=rate-in] .figure";

/// Reads of the metrics, every two seconds, until the plots have enough data.
const POLLS: usize = 8;

/// Likes that arrive while the screenshot is taken.
const MORE: usize = 30;

/// The highest number of announcements while a healthy cluster is under load.
const ANNOUNCEMENTS_MAX: usize = 4;

/// Errors that the browser logs while the node is down.
const STOPPED: [&str; 3] =
    ["ERR_CONNECTION_REFUSED", "ERR_CONNECTION_RESET", "ERR_INCOMPLETE_CHUNKED_ENCODING"];

pub(crate) fn wait_until_equal(browser: &Browser) {
    browser.wait_for_attribute(&at("verdict"), "data-sync", "in-sync");
}

fn member(name: &str) -> String {
    format!("[data-test=members] [data-member={name}]")
}

#[test]
fn the_server_page_shows_the_cluster() {
    browse(
        "the_server_page_shows_the_cluster",
        || Site::start(3, &[]),
        |browser, site| {
            let all = site.seed();
            browser.open(&site.nodes[0].url);
            let address = browser.script("return location.href", vec![]).unwrap();
            assert_eq!(address, site.page(""), "the root redirects browsers to the dashboard");
            browser.wait_for_text(&at("verdict"), "in sync");
            browser.wait_for_number(&at("figure"), all);
            assert!(!browser.is_visible("#sample").unwrap(), "real likes are labelled as made up");
            let first = browser.attribute(&format!("{} [data-post]", at("top")), "data-post");
            assert_eq!(first.unwrap(), "sunset-over-the-bay");

            browser.click("#status");
            for node in &site.nodes {
                browser.wait_for_attribute(&member(&node.setup.name), "data-state", "alive");
            }
            wait_until_equal(browser);
            browser.wait_for_number(LIKES, all);

            // At least one of these likes is replicated to the node of the page.
            like(&site.nodes[0].url, "hello", "user-new");
            like(&site.nodes[2].url, "hello", "user-other");
            browser.wait_for_number(LIKES, all + 2);
            assert_eq!(browser.attribute(&at("connection"), "data-state").unwrap(), "live");

            assert!(
                browser.is_visible(&at("metrics")).unwrap(),
                "the link to the metrics is hidden"
            );
            browser.click("[data-test=latency] button");
            browser.wait_for_text("#plot-title", "write latency");
            browser.wait_for_text(&at("reading"), "median");
            let choose = "const list = document.querySelector('[data-test=switch]');
                          list.selectedIndex = 2; list.dispatchEvent(new Event('change'));";
            browser.script(choose, vec![]).unwrap();
            browser.wait_for_text("#whose", "node-3");
        },
    );
}

#[test]
fn the_server_page_shows_members_that_leave_and_fail() {
    browse(
        "the_server_page_shows_members_that_leave_and_fail",
        || Site::start(4, &[]),
        |browser, site| {
            browser.open(&site.page(PAGE));
            wait_until_equal(browser);
            // The page opens the event stream before it shows the members.
            browser.wait_for_attribute(&member("node-4"), "data-state", "alive");
            site.nodes[3].terminate();
            site.nodes[3].wait();
            browser.wait_for_attribute(&member("node-4"), "data-state", "left");
            browser.wait_for_text(&at("events"), "node-4 left the cluster");
            wait_until_equal(browser);

            site.nodes[1].kill();
            wait_until("the page shows the node as down", DETECTION_TIMEOUT, || {
                let state = browser.attribute(&member("node-2"), "data-state")?;
                check(state == "down", || state)
            });
            browser.wait_for_text(&at("events"), "node-2");
            browser.wait_for_attribute(&at("verdict"), "data-sync", "unreachable");
            browser.wait_for_text(&at("verdict"), "can't reach node-2");
            accessibility::check(browser, "the server with a node that is down");
            browser.open(&site.page(""));
            browser.wait_for_text(&at("verdict"), "can't reach node-2");
            assert_eq!(browser.attribute("#status", "class").unwrap(), "warn", "clicks still work");

            site.nodes[1].restart();
            wait_until_equal(browser);
        },
    );
}

#[test]
fn a_stopped_voter_gives_one_sentence_and_one_folded_finding() {
    let name = "a_stopped_voter_gives_one_sentence_and_one_folded_finding";
    let start = || Site::start(3, &[]);
    browse(name, start, |browser, site| {
        site.nodes[2].stop();
        browser.open(&site.page(PAGE));
        browser.wait_for_text("[data-question=nodes] summary", "The voter node-3 has stopped.");
        browser.wait_for_text(&at("verdict"), "node-3 has stopped");
        let sentence =
            "The voter node-3 has stopped, so the loss of one more voter would stop writes.";
        assert_eq!(browser.text("#status .sentence").unwrap(), sentence);
        assert_eq!(browser.attribute("#status", "class").unwrap(), "panel warn");
        assert_eq!(browser.text(&at("copies")).unwrap(), "", "a banner is shown");
        let findings = browser.attributes("[data-finding]", "data-finding").unwrap();
        assert_eq!(findings, ["nodes-missing"]);
        assert!(
            !browser.text("#setup").unwrap().contains("Start node-3"),
            "the remedy is unfolded"
        );
        accessibility::check(browser, "the server with a stopped voter");
        screenshots::take(browser, "stopped-voter");

        browser.click("[data-question=nodes] summary");
        browser.wait_for_text("[data-question=nodes]", "Start node-3 with its data folder.");
        site.nodes[2].restart();
        browser.wait_for_text(&at("verdict"), "All 3 nodes are in sync.");
    });
}

#[test]
fn the_server_page_groups_members_by_shard() {
    browse(
        "the_server_page_groups_members_by_shard",
        || Site::start_with_shards(&["a", "b", "a"]),
        |browser, site| {
            like(&site.nodes[0].url, "hello", "ann");
            browser.open(&site.page(PAGE));
            wait_until_equal(browser);
            browser.wait_for_text(&at("verdict"), "both nodes of shard a are in sync");
            browser.wait_for_text(&at("likes"), "in shard a");
            let names = "return [...document.querySelectorAll('[data-test=members] tbody th > :first-child')]
                             .map((name) => name.textContent);";
            let names = browser.script(names, vec![]).unwrap();
            assert_eq!(names, json!(["Shard a", "node-1", "node-3", "Shard b", "node-2"]));
            accessibility::check(browser, "the server with shards");
            browser.open(&site.page(""));
            browser.wait_for_text(&at("total"), "1 on 1 post");
            wait_for_top(browser, &["hello"]);

            browser.console.expect("status of 503");
            site.nodes[1].kill();
            browser.wait_for_text(&at("verdict"), "shard b can't be reached");
            browser.wait_for_text("#ranking-note", "no node of shard");
            browser.wait_for_text("#history-words", "no node of shard");
            assert!(!browser.is_visible(&at("history")).unwrap(), "an old chart is shown");
            assert_eq!(browser.text(&at("figure")).unwrap(), "–", "an old figure is shown");
            wait_for_top(browser, &[]);
            browser.open(&site.page(PAGE));
            browser.wait_for_text("[data-shard=b]", "can’t be reached");
            screenshots::take(browser, "shards");
        },
    );
}

#[test]
fn the_server_page_shows_a_move_and_why_it_is_stuck() {
    browse("the_server_page_shows_a_move", Site::start_before_growth, |browser, site| {
        site.seed();
        browser.open(&format!("{}/ui/{PAGE}", site.nodes[1].url));
        browser.wait_for_text(&at("move"), "No slots are moving");
        browser.wait_for_text("[data-node=node-2]", "closed");

        let address = site.nodes[2].address.clone();
        site.nodes[0].cut(&[&address]);
        assert!(run(&["shard", "open", "b", "--url", &site.nodes[1].url]).status.success());
        browser.wait_for_text(&at("move"), "slots from 0 to b");
        browser.wait_for_text("[data-node=node-1]", "to go");
        wait_until("the reason is shown", DETECTION_TIMEOUT, || {
            let text = browser.text(&at("stuck"))?;
            check(text.contains("node-1 is stuck: it has links to 1 of the 2 nodes"), || text)
        });
        accessibility::check(browser, "the server during a move");
        screenshots::take(browser, "move");

        site.nodes[0].cut(&[]);
        wait_until("the move is over", DETECTION_TIMEOUT, || {
            let text = browser.text(&at("move"))?;
            check(text.contains("No slots are moving"), || text)
        });
    });
}

#[test]
fn both_pages_reconnect_to_their_node() {
    let site = || Site::start(1, &[]);
    browse("both_pages_reconnect_to_their_node", site, |browser, site| {
        STOPPED.iter().for_each(|part| browser.console.expect(part));
        like(&site.nodes[0].url, "hello", "ann");
        for page in ["", PAGE] {
            browser.open(&site.page(page));
            browser.wait_for_attribute(&at("connection"), "data-state", "live");
            site.nodes[0].kill();
            browser.wait_for_attribute(&at("connection"), "data-state", "lost");
            let verdict = browser.attribute(&at("verdict"), "data-sync").unwrap();
            assert_eq!(verdict, "unknown", "the page must not show an old status");
            site.nodes[0].restart();
            browser.wait_for_attribute(&at("connection"), "data-state", "live");
            wait_until_equal(browser);
        }
    });
}

#[test]
fn a_single_node_has_no_panels_of_a_cluster_and_no_stand_in() {
    let site = || Site::start(1, &[]);
    browse("a_single_node_has_no_panels_of_a_cluster_and_no_stand_in", site, |browser, site| {
        browser.open(&site.page("server.html"));
        browser.wait_for_text("[data-question=failover] .badge", "note");
        for part in ["#members", "#events", "#shards", "#digest", &at("rate-out")] {
            assert!(!browser.is_visible(part).unwrap(), "{part} is shown");
        }
        accessibility::check(browser, "the server of a single node");

        let output = run(&["check", "--url", &site.nodes[0].url]).stdout;
        let output = String::from_utf8(output).unwrap();
        let line = output
            .lines()
            .find(|line| line.contains("Does the service survive a node failure?"))
            .unwrap();
        assert!(line.starts_with("note "), "{output}");
    });
}

#[test]
fn the_server_page_is_accessible_and_responsive() {
    browse(
        "the_server_page_is_accessible_and_responsive",
        || Site::start(3, &[]),
        |browser, site| {
            site.seed();
            accessibility::check_size(browser, &site.page(PAGE));
            wait_until_equal(browser);
            let polls = || {
                browser.script("return performance.getEntriesByType('resource').filter((entry) => entry.name.endsWith('/metrics')).length", vec![])
            };
            accessibility::record_announcements(browser);
            let visitors = Visitors::start(site);
            wait_until("the plots have data", TIMEOUT, || {
                let count = polls()?.as_u64().unwrap_or(0) as usize;
                check(count >= POLLS, || format!("{count} polls"))
            });
            let announcements = accessibility::announcements(browser);
            assert!(
                announcements.len() <= ANNOUNCEMENTS_MAX,
                "too many announcements: {announcements:?}"
            );
            let verdict = browser.attribute(&at("verdict"), "data-sync").unwrap();
            assert_eq!(verdict, "in-sync", "replication under load is in sync");
            accessibility::check_shift(browser);
            drop(visitors);
            // Likes for the screenshot.
            for number in 0..MORE {
                like(&site.nodes[number % 3].url, "hello", &format!("late-{number}"));
            }
            wait_until("the page shows a rate of likes", TIMEOUT, || {
                let rate = browser.text(RATE)?;
                check(!rate.starts_with('0'), || rate.clone())
            });
            screenshots::take(browser, "server");
            accessibility::check(browser, "the page of the server");
        },
    );
}
