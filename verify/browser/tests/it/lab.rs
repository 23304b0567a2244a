//! The lab: the page with simulated nodes, opened from a file.

use std::path::{Path, PathBuf};

use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;

use crate::browser::{Browser, WIDE, browse};
use crate::page::at;
use crate::{accessibility, screenshots};

/// The page, if `make lab` has made it. In CI it must be there.
fn page() -> Option<PathBuf> {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent()?;
    let page = target.join("lab/likewise.html");
    if page.exists() {
        return Some(page);
    }
    assert!(std::env::var_os("CI").is_none(), "{} is missing: run `make lab`", page.display());
    eprintln!("skipped: run `make lab` first");
    None
}

/// Opens the lab with a fragment in its address.
fn test(name: &str, fragment: &str, run: impl Fn(&Browser, &str)) {
    let Some(page) = page() else { return };
    browse(
        name,
        || format!("file://{}", page.display()),
        |browser, url| {
            browser.open(&format!("{url}#{fragment}"));
            run(browser, url);
        },
    );
}

/// Fails while a node is killed.
fn try_counts(browser: &Browser) -> Result<Vec<u64>, String> {
    (1..=5).map(|node| browser.number(&at(&format!("count-node-{node}")))).collect()
}

fn counts(browser: &Browser) -> Vec<u64> {
    try_counts(browser).unwrap()
}

fn wait_for_counts(browser: &Browser, wanted: [u64; 5]) {
    wait_until(&format!("the counts are {wanted:?}"), TIMEOUT, || {
        let counts = try_counts(browser)?;
        check(counts == wanted, || format!("{counts:?}"))
    });
}

fn address(browser: &Browser) -> String {
    let address = browser.script("return location.href", vec![]).unwrap();
    address.as_str().unwrap().to_owned()
}

/// Waits until the board shows the users who like the post, and the count and verdict of the counter and of Likewise.
fn wait_for_board(browser: &Browser, wanted: [&str; 5]) {
    wait_until(&format!("the board shows {wanted:?}"), TIMEOUT, || {
        let names = ["likers", "plain", "plain-verdict", "likewise", "likewise-verdict"];
        let board = names.map(|name| browser.text(&at(name)).unwrap_or_default());
        check(board == wanted, || format!("{board:?}"))
    });
}

fn assert_fits_a_phone(browser: &Browser) {
    // What the bars of a browser leave of a common phone.
    browser.resize((390, 664));
    let fits =
        "return document.querySelector('.words').getBoundingClientRect().bottom <= innerHeight";
    assert_eq!(browser.script(fits, vec![]).unwrap(), true, "stage and caption fit the screen");
}

#[test]
fn in_the_first_story_a_plain_counter_ends_wrong() {
    test("in_the_first_story_a_plain_counter_ends_wrong", "", |browser, _| {
        let first = format!("{} button:first-child", at("stories"));
        browser.wait_for_attribute(&first, "aria-pressed", "true");
        browser.click("#pace [value=real]");
        // The retry.
        wait_for_board(browser, ["102", "103", "1 too many", "102", "right"]);
        // The split: three likes on one side, two on the other.
        wait_for_board(browser, ["107", "105\u{2013}106", "differs", "104\u{2013}105", "differs"]);
        browser.wait_for_text(&at("play"), "Play again");
        wait_for_board(browser, ["107", "106", "1 too few", "107", "right"]);
        assert_eq!(counts(browser), [107; 5]);
        accessibility::check_shift(browser);
        screenshots::take_top(browser, "lab-counter", WIDE.1);
        accessibility::check(browser, "the story of the plain counter");
        assert_fits_a_phone(browser);
        for _ in 0..4 {
            browser.click(&at("back"));
        }
        wait_for_board(browser, ["102", "103", "1 too many", "102", "right"]);
    });
}

/// The counter is simulated: other requests and faults give other results.
#[test]
fn a_plain_counter_is_right_until_likes_overlap() {
    // A like, a crash, a like that the crashed node misses, one that it refuses, and its restart.
    let calm = "story=counter&acts=0l0.1000~200k4~300l1.1001~400l4.1002~500r4";
    test("a_plain_counter_is_right_until_likes_overlap", calm, |browser, url| {
        browser.click("#pace [value=real]");
        wait_for_counts(browser, [103; 5]);
        wait_for_board(browser, ["103", "103", "right", "103", "right"]);
        browser.open("about:blank");
        browser.open(&format!("{url}#story=counter&acts=0l0.1000~1l1.1001~2l2.1002"));
        wait_for_board(browser, ["104", "102", "2 too few", "104", "right"]);
    });
}

#[test]
fn the_story_of_a_split_goes_forth_and_back() {
    test("the_story_of_a_split_goes_forth_and_back", "story=split&step=1", |browser, _| {
        browser.click("#pace [value=real]");
        browser.wait_for_text(&at("caption"), "The network splits.");
        browser.click(&at("next"));
        wait_for_counts(browser, [104, 104, 103, 103, 103]);
        browser.click(&at("next"));
        browser.wait_for_text(&at("caption"), "That\u{2019}s fine.");
        screenshots::take_top(browser, "lab", WIDE.1);
        browser.click(&at("next"));
        browser.wait_for_text(&at("payoff"), "104 here, 103 there, 105 together. Nothing lost");
        assert_eq!(counts(browser), [105; 5]);
        // Back to the likes of both sides, which must not count again.
        browser.click(&at("back"));
        browser.click(&at("back"));
        wait_for_counts(browser, [104, 104, 103, 103, 103]);
        browser.click(&at("next"));
        browser.click(&at("next"));
        browser.wait_for_text(&at("payoff"), "104 here, 103 there, 105 together.");
        for _ in 0..3 {
            browser.click(&at("back"));
        }
        browser.wait_for_text(&at("caption"), "The network splits.");
        wait_for_counts(browser, [102; 5]);
        assert!(address(browser).ends_with("#nodes=5&seed=1&story=split&step=1"));
    });
}

/// The story that the animation in the README shows.
#[test]
fn the_story_of_a_split_plays_by_itself() {
    test("the_story_of_a_split_plays_by_itself", "story=split", |browser, url| {
        browser.resize((760, 800));
        // Resizing an open page moves its parts.
        browser.open("about:blank");
        browser.open(&format!("{url}#story=split"));
        let mut frames = 0;
        wait_until("the story ends", 3 * TIMEOUT, || {
            screenshots::frame(browser, "split", frames);
            frames += 1;
            let button = browser.text(&at("play"))?;
            check(button == "Play again", || browser.text(&at("caption")).unwrap_or_default())
        });
        assert!(browser.text(&at("payoff")).unwrap().contains("105 together"));
        accessibility::check_shift(browser);
        assert_eq!(counts(browser), [105; 5]);
    });
}

#[test]
fn an_address_repeats_what_a_user_did() {
    test("an_address_repeats_what_a_user_did", "story=twice&step=2", |browser, _| {
        browser.click("#pace [value=real]");
        browser.wait_for_text(&at("caption"), "Still one like");
        // In real time, heartbeats would push the like out of the list of messages before a busy machine reads that list.
        let step = || browser.click("#pace [value=step]");
        step();
        browser.click(&at("link-node-1-node-2"));
        browser.click(&at("like-node-1"));
        browser.click(&at("open-node-4"));
        wait_until("the messages show the like", TIMEOUT, || {
            step();
            let messages = browser.text(&at("messages"))?;
            check(messages.contains("from node-1: Delta"), || messages.clone())
        });
        browser.click("#pace [value=real]");
        wait_for_counts(browser, [103; 5]);
        browser.click(&at("do-isolate"));
        browser.click(&at("like-node-4"));
        browser.wait_for_attribute(&at("verdict"), "data-equal", "false");
        browser.wait_for_text(&at("lengths"), ": 1 \u{2665}");
        let final_counts = [103, 103, 103, 104, 103];
        wait_for_counts(browser, final_counts);
        let shared = address(browser);
        assert!(shared.contains("&acts="), "{shared}");
        browser.open("about:blank");
        browser.open(&shared);
        browser.click("#pace [value=real]");
        wait_for_counts(browser, final_counts);
        browser.wait_for_attribute(&at("link-node-1-node-2"), "data-state", "cut");
    });
}

#[test]
fn every_story_ends_in_sync() {
    for story in ["counter", "split", "crash", "twice", "both", "hot"] {
        test(&format!("every_story_ends_in_sync {story}"), "", |browser, _| {
            browser.click("#pace [value=real]");
            browser.click(&format!("{} [value={story}]", at("stories")));
            let is_over = || {
                let disabled = "return document.querySelector('[data-test=next]').disabled";
                browser.script(disabled, vec![])
            };
            wait_until("the story is at its end", TIMEOUT, || {
                if is_over()? == Value::Bool(true) {
                    return Ok(());
                }
                browser.click(&at("next"));
                Err(browser.text(&at("caption"))?)
            });
            browser.wait_for_attribute(&at("verdict"), "data-equal", "true");
        });
    }
}

#[test]
fn the_lab_is_accessible_and_fits_a_phone() {
    test("the_lab_is_accessible_and_fits_a_phone", "story=both&step=3", |browser, _| {
        browser.wait_for_text(&at("caption"), "likes again (3)");
        accessibility::check(browser, "the lab");
        assert_fits_a_phone(browser);
    });
}
