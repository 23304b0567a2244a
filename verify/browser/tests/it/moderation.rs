//! On the page of a user, the owner removes the user's likes, erases and blocks the user, and unblocks the user.

use likewise_harness::binary::run;
use likewise_harness::client::{agent, get};
use likewise_harness::wait::TIMEOUT;

use crate::accessibility;
use crate::browser::{Browser, ENTER, TAB, browse};
use crate::dashboard::log_in;
use crate::kinds::wait_for_all;
use crate::page::at;
use crate::relay::Relay;
use crate::site::{Site, like, likes};

const PAGE: &str = "user.html?user=mallory";

/// More responses than the browser asks for when it repeats a request by itself.
const ALL_RESPONSES: usize = 100;

fn start() -> Site {
    let site = Site::start(1, &[]);
    for user in ["mallory", "mallory?kind=vote:up", "ann"] {
        like(&site.nodes[0].url, "hello", user);
    }
    site
}

/// The number of Mallory's likes of all kinds, and whether Mallory is erased.
fn stored(site: &Site) -> (u64, bool) {
    let user = get(&format!("{}/v1/users/mallory?kind=*", site.nodes[0].url)).unwrap();
    (user["likes"].as_u64().unwrap(), user["erased"] == true)
}

fn wait_for_focus(browser: &Browser, id: &str) {
    wait_for_all(browser, ":focus", "one.id", &[id]);
}

/// The ids of the visible buttons that change the user.
fn offered(browser: &Browser) -> Vec<&'static str> {
    let is_offered = |id: &&str| browser.is_visible(&format!("#{id}")).unwrap();
    ["clear", "remove", "unblock"].into_iter().filter(is_offered).collect()
}

/// Presses the focused button, reads the consequences in the dialog, and agrees.
fn agree_by_keyboard(browser: &Browser, consequences: &[&str]) {
    browser.press(ENTER);
    wait_for_focus(browser, "removal-no");
    for consequence in consequences {
        browser.wait_for_text("#removal-consequences", consequence);
    }
    browser.press(&[TAB, ENTER].concat());
}

#[test]
fn a_user_is_cleared_blocked_and_unblocked_by_keyboard() {
    browse("a_user_is_cleared_blocked_and_unblocked_by_keyboard", start, |browser, site| {
        let url = &site.nodes[0].url;
        // The page shows one of the two kinds, and the removal takes both.
        browser.open(&site.page(&format!("{PAGE}&kind=like")));
        browser.wait_for_number(&at("count"), 1);
        assert_eq!(offered(browser), ["clear", "remove"]);
        browser.click("#clear");
        browser.press(ENTER);
        wait_for_focus(browser, "clear");
        assert_eq!(stored(site), (2, false), "likes are gone without a yes");

        agree_by_keyboard(browser, &["all likes, reactions and votes", "backup", "not blocked"]);
        browser.wait_for_text("#outcome", "the likes were removed");
        browser.wait_for_number(&at("count"), 0);
        assert_eq!(stored(site), (0, false));
        wait_for_focus(browser, "clear");

        like(url, "hello", "mallory");
        browser.press(TAB);
        agree_by_keyboard(browser, &["backup", "until you unblock"]);
        wait_for_focus(browser, "unblock");
        assert_eq!(stored(site), (0, true));
        assert_eq!(offered(browser), ["unblock"]);

        agree_by_keyboard(browser, &["likes don’t come back"]);
        browser.wait_for_text("#outcome", "unblocked");
        wait_for_focus(browser, "remove");
        assert!(!browser.is_visible("#erased").unwrap(), "the user still looks erased");
        like(url, "hello", "mallory");
        browser.wait_for_number(&at("count"), 1);
        assert!(likes(url, "hello", "ann").unwrap().0, "another user has lost a like");
    });
}

#[test]
fn an_erasure_without_an_answer_says_so_and_can_be_repeated() {
    browse("an_erasure_without_an_answer_says_so_and_can_be_repeated", start, |browser, site| {
        let relay = Relay::to(&site.nodes[0].url);
        browser.console.expect("ERR_EMPTY_RESPONSE");
        browser.open(&format!("{}/ui/{PAGE}", relay.url));
        browser.click("#remove");
        relay.drop_responses(ALL_RESPONSES);
        browser.click("#removal-yes");
        browser.wait_for_text("#removal-outcome", "couldn’t confirm that this has worked");
        relay.drop_responses(0);
        browser.click("#removal-yes");
        browser.wait_for_text("#outcome", "erased and blocked");
        wait_for_focus(browser, "unblock");
        accessibility::check(browser, "the page of an erased user");
    });
}

#[test]
fn a_token_that_only_reads_sees_an_erasure_and_gets_no_buttons() {
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    let [reader, writer] = ["read", "write"].map(|permission| run(&["token", permission]));
    std::fs::write(&tokens, [reader.stderr, writer.stderr].concat()).unwrap();
    let [reader, writer] =
        [reader.stdout, writer.stdout].map(|out| String::from_utf8(out).unwrap());
    let site = || Site::start_without_waiting(1, &["--tokens-file", tokens.to_str().unwrap()]);
    browse("a_token_that_only_reads_sees_an_erasure_and_gets_no_buttons", site, |browser, site| {
        site.nodes[0].wait_until_ready();
        browser.console.expect("status of 401");
        browser.open(&site.page(PAGE));
        log_in(browser, reader.trim());
        browser.wait_for_number(&at("count"), 0);
        assert!(!browser.is_visible("#erased").unwrap(), "a new user looks erased");
        assert_eq!(offered(browser), [""; 0]);

        let request = agent(TIMEOUT).delete(format!("{}/v1/users/mallory", site.nodes[0].url));
        request.header("Authorization", format!("Bearer {}", writer.trim())).call().unwrap();
        wait_for_all(browser, "#erased", "String(one.checkVisibility())", &["true"]);
        assert!(!browser.is_visible("#empty").unwrap(), "an erased user looks like a new one");
        assert_eq!(offered(browser), [""; 0]);
    });
}
