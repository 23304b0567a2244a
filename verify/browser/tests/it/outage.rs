//! The first line of the pages "Likes" and "Server" is red while new likes fail, and only then.

use likewise_harness::client::agent;
use likewise_harness::node::{Node, ONE_COPY};
use likewise_harness::site::{CLAIM_FLAG, today};
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};

use crate::browser::{Browser, browse};
use crate::dashboard::{log_in, node_with_token};
use crate::page::at;
use crate::relay::Relay;
use crate::site::{Site, like};
use crate::{accessibility, screenshots};

/// Whether the line can be seen, has the colour of errors, and is not turned grey by the filter of a lost connection.
const IS_RED: &str = "
    const line = document.querySelector('[data-test=verdict]');
    const sample = document.body.appendChild(document.createElement('p'));
    sample.style.color = 'var(--bad)';
    const hasColour = getComputedStyle(line).color === getComputedStyle(sample).color;
    sample.remove();
    const isGrey = getComputedStyle(line.closest('main > *')).filter !== 'none';
    return hasColour && !isGrey && line.checkVisibility({ visibilityProperty: true });";

/// Requests after which the memory of a node must be full, and the likes of each. Together they have 200 MB of ids.
const FILLING_REQUESTS_MAX: usize = 100;
const LIKES_PER_REQUEST: usize = 2_000;

/// Waits until the line of the open page has these words, and is red or not.
fn wait_for_line(browser: &Browser, is_red: bool, words: &str) {
    wait_until(&format!("the line says {words:?}"), DETECTION_TIMEOUT, || {
        let text = browser.text(&at("verdict"))?;
        let red = browser.script(IS_RED, vec![])?;
        check(text.contains(words) && red == is_red, || format!("{text:?}; red: {red}"))
    });
}

/// The same for both pages at this URL. The page "Server" stays open.
fn wait_for_both_lines(browser: &Browser, url: &str, is_red: bool, words: &str) {
    browser.console.expect("status of 503");
    for page in ["", "server.html"] {
        browser.open(&format!("{url}/ui/{page}"));
        wait_for_line(browser, is_red, words);
    }
}

/// The status of a like that is sent to this node.
fn click(node: &Node) -> u16 {
    let url = format!("{}/v1/posts/hello/likes/reader", node.url);
    agent(TIMEOUT).put(url).send_empty().unwrap().status().as_u16()
}

#[test]
fn a_lost_folder_shows_with_a_token_for_reading_behind_a_proxy() {
    let name = "a_lost_folder_shows_with_a_token_for_reading_behind_a_proxy";
    let start = || node_with_token("read");
    browse(name, start, |browser, (site, _, token)| {
        browser.console.expect("status of 401");
        browser.console.expect("status of 403");
        let node = &site.nodes[0];
        node.wait_until_ready();
        let proxy = Relay::to(&node.url).url;
        browser.open(&format!("{proxy}/ui/"));
        log_in(browser, token);
        wait_for_both_lines(browser, &proxy, false, "The server is running.");

        std::fs::remove_dir_all(&node.setup.data).unwrap();
        let words = "New likes can't be saved, because the data folder is gone.";
        wait_for_both_lines(browser, &proxy, true, words);
        browser.wait_for_text(&at("cause"), "was deleted");
        accessibility::check(browser, "the server during an outage");
    });
}

#[test]
fn a_finding_has_a_short_headline_above_its_raw_error() {
    let start = || Site::start(1, &[]);
    browse("a_finding_has_a_short_headline_above_its_raw_error", start, |browser, site| {
        std::fs::remove_dir_all(&site.nodes[0].setup.data).unwrap();
        browser.open(&site.page("server.html"));
        browser.click("[data-question=nodes] summary");
        browser.wait_for_text("[data-question=nodes] .cause", "was deleted");
        let headline = browser.text("[data-question=nodes] strong").unwrap();
        assert_eq!(headline, "node-1 can't store likes.");
        screenshots::take(browser, "outage");
    });
}

#[test]
fn a_node_that_is_down_is_an_outage_only_if_too_few_are_left() {
    // With two copies, the lack of a copy would be the cause.
    let voters = ["--voters", "node-1,node-2,node-3", ONE_COPY, "--consistency", "quorum"];
    for (flags, cause) in
        [(&[][..], "too few nodes can store a copy"), (&voters[..], "too few voters are online")]
    {
        let start = || Site::start(3, flags);
        browse(
            "a_node_that_is_down_is_an_outage_only_if_too_few_are_left",
            start,
            |browser, site| {
                let url = site.nodes[0].url.clone();
                if flags == voters {
                    site.nodes.iter().for_each(Node::wait_until_voting);
                }
                site.nodes[2].kill();
                wait_for_both_lines(browser, &url, false, "Can't reach node-3");
                assert_eq!(click(&site.nodes[0]), 200);

                site.nodes[1].kill();
                wait_for_both_lines(browser, &url, true, &format!("at node-1, because {cause}"));
                assert_eq!(click(&site.nodes[0]), 503);

                site.nodes[1].restart();
                site.nodes[2].restart();
                wait_for_line(browser, false, "in sync");
            },
        );
    }
}

#[test]
fn a_full_memory_shows_behind_a_proxy() {
    let start = || Site::start(1, &["--memory-max", "64MiB"]);
    browse("a_full_memory_shows_behind_a_proxy", start, |browser, site| {
        browser.console.expect("status of 403");
        let url = &site.nodes[0].url;
        let is_refused = |request: usize| {
            let line = |number: usize| {
                let id = format!("{request}.{number:x<500}");
                format!("{{\"post\":\"{id}\",\"user\":\"{id}\"}}\n")
            };
            let lines: String = (0..LIKES_PER_REQUEST).map(line).collect();
            agent(TIMEOUT).post(format!("{url}/v1/likes")).send(lines).unwrap().status() == 503
        };
        assert!((0..FILLING_REQUESTS_MAX).any(is_refused), "the node refuses no likes");
        wait_for_both_lines(browser, &Relay::to(url).url, true, "because the memory is full");
    });
}

#[test]
fn a_node_that_waits_for_its_backup_shows_why() {
    let folder = tempfile::tempdir().unwrap();
    let target = folder.path().join("backup");
    std::fs::create_dir(&target).unwrap();
    let start = || Site::start(1, &["--backup", target.to_str().unwrap(), CLAIM_FLAG, &today()]);
    browse("a_node_that_waits_for_its_backup_shows_why", start, |browser, site| {
        let node = &mut site.nodes[0];
        like(&node.url, "hello", "ann");
        node.stop();
        std::fs::remove_dir_all(&node.setup.data).unwrap();
        std::fs::remove_dir_all(&target).unwrap();
        node.choose_ports();
        node.launch();
        wait_until("the node answers", TIMEOUT, || node.readiness());
        wait_for_both_lines(browser, &node.url, true, "waiting for its likes from a backup");
        browser.wait_for_text(&at("cause"), "does not exist");
        assert_eq!(click(node), 503);
    });
}

#[test]
fn another_shard_that_takes_no_likes_is_an_outage_of_some_posts() {
    let name = "another_shard_that_takes_no_likes_is_an_outage_of_some_posts";
    let start = || Site::start_with_shards(&["a", "b"]);
    browse(name, start, |browser, site| {
        let url = site.nodes[0].url.clone();
        like(&url, "hello", "ann");
        wait_for_both_lines(browser, &url, false, "");
        std::fs::remove_dir_all(&site.nodes[1].setup.data).unwrap();
        let words = "for some posts, because the data folder is gone in shard b";
        wait_for_both_lines(browser, &url, true, words);
        site.nodes[1].kill();
        wait_for_both_lines(
            browser,
            &url,
            true,
            "for some posts, because shard b can't be reached",
        );
    });
}

#[test]
fn a_node_that_has_crashed_is_an_outage() {
    let start = || Site::start(1, &[]);
    browse("a_node_that_has_crashed_is_an_outage", start, |browser, site| {
        browser.console.expect("net::ERR_");
        for page in ["", "server.html"] {
            browser.open(&site.page(page));
            wait_for_line(browser, false, "The server is running.");
            site.nodes[0].kill();
            wait_for_line(browser, true, "new likes can’t be saved");
            site.nodes[0].restart();
            wait_for_line(browser, false, "The server is running.");
        }
    });
}
