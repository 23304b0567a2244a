//! From a spike in the chart to its posts and its most active users.

use serde_json::json;

use crate::browser::{Browser, ENTER, browse};
use crate::kinds::{wait_for_all, wait_for_top};
use crate::overview::{choose_period, given, site_with};
use crate::page::at;
use crate::post::tab_to;
use crate::site::{Site, like_earlier};
use crate::{accessibility, screenshots};

/// Keys in the notation of WebDriver.
const ESCAPE: &str = "\u{E00C}";
const RIGHT: &str = "\u{E014}";

/// One more than the likes among which the page counts users.
const MANY: usize = 20_001;

/// A site on which Mallory has liked three posts three days ago, between the likes of other readers.
fn site_with_a_spike() -> Site {
    let site = Site::start(1, &[]);
    let spike = ["a", "b", "c"].map(|post| (post, "mallory", 72));
    let others = [("a", "ann", 72), ("before", "ann", 96), ("after", "bob", 48)];
    like_earlier(&site.nodes[0].url, spike.into_iter().chain(others));
    site
}

/// Opens the page in UTC, where each day has 24 hours, and waits for the whole period.
fn open(browser: &Browser, site: &Site) {
    browser.command("Emulation.setTimezoneOverride", &json!({ "timezoneId": "UTC" }));
    browser.open(&site.page(""));
    browser.wait_for_number(&at("figure"), 6);
}

fn click_the_spike(browser: &Browser) {
    browser.click("[data-test=history] rect[y='0']");
}

fn wait_for_users(browser: &Browser, wanted: &[&str]) {
    let describe = "`${one.dataset.user} ${one.lastChild.textContent}`";
    wait_for_all(browser, "[data-test=users] li", describe, wanted);
}

#[test]
fn a_click_on_a_spike_leads_to_its_user() {
    browse("a_click_on_a_spike_leads_to_its_user", site_with_a_spike, |browser, site| {
        open(browser, site);
        let counts = "return performance.getEntriesByType('resource').some(({ name }) => /v1.likes.*since=/.test(name))";
        assert_eq!(browser.script(counts, vec![]).unwrap(), false, "nobody has asked for users");
        click_the_spike(browser);
        wait_for_users(browser, &["mallory 3", "ann 1"]);
        wait_for_top(browser, &["a 2", "b 1", "c 1"]);
        browser.wait_for_number(&at("figure"), 4);
        browser.wait_for_text(&at("change"), "from 1 in the day before");
        screenshots::take(browser, "spike");
        accessibility::check(browser, "a selected bar");

        browser.click("[data-test=users] a");
        browser.wait_for_text("#title", "mallory");
        browser.script("history.back()", vec![]).unwrap();
        browser.wait_for_text("#whole", "back to the last 30 days");
        browser.click("#whole");
        browser.wait_for_number(&at("figure"), 6);
        wait_for_users(browser, &[]);
        browser.wait_for_attribute(":focus", "data-test", "period");
    });
}

#[test]
fn the_way_back_from_a_post_keeps_the_bar_and_the_search() {
    let name = "the_way_back_from_a_post_keeps_the_bar_and_the_search";
    browse(name, site_with_a_spike, |browser, site| {
        open(browser, site);
        click_the_spike(browser);
        browser.fill(&at("find"), "b");
        for way_back in ["history.back()", "document.querySelector('nav a').click()"] {
            wait_for_top(browser, &["b 1"]);
            browser.click("[data-test=top] a");
            browser.wait_for_text("#figure-title", "likes in the last");
            browser.script(way_back, vec![]).unwrap();
            browser.wait_for_number(&at("figure"), 4);
            wait_for_all(browser, &at("find"), "one.value", &["b"]);
        }
        wait_for_top(browser, &["b 1"]);
    });
}

#[test]
fn the_keyboard_selects_a_bar() {
    browse("the_keyboard_selects_a_bar", site_with_a_spike, |browser, site| {
        open(browser, site);
        tab_to(browser, "bar");
        browser.press(ENTER);
        wait_for_users(browser, &["mallory 3", "ann 1"]);
        browser.press(RIGHT);
        wait_for_users(browser, &["bob 1"]);
        wait_for_top(browser, &["after 1"]);
        browser.press(ESCAPE);
        browser.wait_for_number(&at("figure"), 6);

        browser.click("#count-users");
        wait_for_users(browser, &["mallory 3", "ann 2", "bob 1"]);
        choose_period(browser, "24h");
        browser.wait_for_text("#users-note", "no likes");
    });
}

#[test]
fn the_users_of_a_part_of_the_period_say_so() {
    let site = || site_with(&[given("bread", "like", MANY, 1)]);
    browse("the_users_of_a_part_of_the_period_say_so", site, |browser, site| {
        browser.open(&site.page(""));
        browser.click("#count-users");
        browser.wait_for_text("#users-note", "the top 10 of 20,000 users");
        browser.wait_for_text("#users-note", "only a part of the period: the newest 20,000 likes");
    });
}
