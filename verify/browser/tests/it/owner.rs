//! The owner of a post zooms into its chart, or selects a period there and removes the likes of that period.

use serde_json::json;

use crate::browser::{Browser, ENTER, TAB, browse};
use crate::kinds::wait_for_all;
use crate::page::at;
use crate::post::tab_to;
use crate::screenshots::PHONE;
use crate::site::{Site, like, like_earlier, likes, write};
use crate::{accessibility, screenshots};

/// More likes than one page of the API has.
const BURST: u64 = 1_200;

/// The key "end" in the notation of WebDriver.
const END: &str = "\u{E010}";

/// Moves a finger across the chart, between two shares of its width.
fn swipe(browser: &Browser, from: f64, to: f64) {
    let measure = "const chart = document.querySelector('[data-test=history]');
                   chart.scrollIntoView({ block: 'center' });
                   return chart.getBoundingClientRect().toJSON();";
    let chart = browser.script(measure, vec![]).unwrap();
    let [left, top, width] = ["left", "top", "width"].map(|name| chart[name].as_f64().unwrap());
    let point = |share: f64| json!([{ "x": left + share * width, "y": top + 20.0 }]);
    for (event, points) in
        [("touchStart", point(from)), ("touchMove", point(to)), ("touchEnd", json!([]))]
    {
        browser
            .command("Input.dispatchTouchEvent", &json!({ "type": event, "touchPoints": points }));
    }
}

#[test]
fn the_likes_of_a_period_are_counted_and_then_removed() {
    let site = || {
        let site = Site::start(1, &[]);
        let url = &site.nodes[0].url;
        let bots = Vec::from_iter((0..BURST).map(|number| format!("bot-{number}")));
        like_earlier(url, bots.iter().map(|bot| ("hello", bot.as_str(), 15 * 24)));
        like_earlier(url, [("hello", "ann", 28 * 24), ("hello", "bob", 3 * 24)]);
        like_earlier(url, [("other", "bot-1", 15 * 24)]);
        site
    };
    browse("the_likes_of_a_period_are_counted_and_then_removed", site, |browser, site| {
        let url = &site.nodes[0].url;
        browser.resize(PHONE);
        browser.open(&site.page("post.html?post=hello"));
        browser.wait_for_text("#history-words", "1,202 likes since");
        swipe(browser, 0.55, 0.4);
        browser.wait_for_text("#history-title", "likes by hour");
        browser.wait_for_text("#history-words", "1,200 likes from");
        assert!(!browser.is_visible(&at("remove-period")).unwrap(), "a drag offers a removal");
        browser.click("#zoom-out");
        browser.wait_for_text("#history-title", "likes by day");

        browser.click(&at("cleanup"));
        swipe(browser, 0.7, 0.3);
        browser.wait_for_text(&at("remove-period"), "remove 1,200 likes");
        screenshots::take(browser, "period");
        browser.click(&at("remove-period"));
        browser.wait_for_text("#removal-question", "remove 1,200 likes");
        browser.click("#removal-no");
        assert!(likes(url, "hello", "bot-1").unwrap().0, "a like is gone without a yes");
        accessibility::check(browser, "the page of a post with a selected period");
        browser.click(&at("remove-period"));
        browser.click("#removal-yes");
        browser.wait_for_text("#cleanup-outcome", "removed 1,200 likes");
        browser.wait_for_number(&at("count"), 2);
        assert!(likes(url, "other", "bot-1").unwrap().0, "another post has lost a like");
        wait_for_likers(browser, &["bob", "ann"]);

        // The last step is today. A like that arrives after the question was not counted, so it stays.
        like(url, "hello", "carl");
        browser.wait_for_text("#history-words", "3 likes since");
        tab_to(browser, "first-step");
        browser.press(END);
        browser.wait_for_text(&at("remove-period"), "remove 1 like");
        browser.press(&[TAB, TAB, ENTER].concat());
        browser.wait_for_text("#removal-question", "remove 1 like");
        like(url, "hello", "dora");
        browser.press(&[TAB, ENTER].concat());
        browser.wait_for_text("#cleanup-outcome", "removed 1 like.");
        browser.wait_for_number(&at("count"), 3);
        for user in ["ann", "bob", "dora"] {
            assert!(likes(url, "hello", user).unwrap().0, "the like of {user} is gone");
        }
    });
}

fn wait_for_likers(browser: &Browser, users: &[&str]) {
    wait_for_all(browser, "[data-test=likes] li", "one.dataset.id", users);
}

#[test]
fn the_readers_take_the_place_of_bots_that_are_removed_elsewhere() {
    let bots = Vec::from_iter((0..300).map(|number| format!("bot-{number}")));
    let site = || {
        let site = Site::start(1, &[]);
        like_earlier(&site.nodes[0].url, bots.iter().map(|bot| ("hello", bot.as_str(), 2)));
        like_earlier(&site.nodes[0].url, [("hello", "ann", 50), ("hello", "bob", 30)]);
        site
    };
    browse(
        "the_readers_take_the_place_of_bots_that_are_removed_elsewhere",
        site,
        |browser, site| {
            browser.open(&site.page("post.html?post=hello"));
            browser.wait_for_text("#likes-note", "newest 30 of 302");
            let unlike =
                |bot| format!("{}\n", json!({ "post": "hello", "user": bot, "liked": false }));
            write(&site.nodes[0].url, &bots.iter().map(unlike).collect::<String>());
            wait_for_likers(browser, &["bob", "ann"]);
        },
    );
}

#[test]
fn an_old_burst_can_be_told_from_the_other_likes_of_its_day() {
    let site = || {
        let site = Site::start(1, &[]);
        like_earlier(
            &site.nodes[0].url,
            [("hello", "bot", 46 * 24), ("hello", "ann", 46 * 24 + 2)],
        );
        site
    };
    browse("an_old_burst_can_be_told_from_the_other_likes_of_its_day", site, |browser, site| {
        browser.resize(PHONE);
        browser.open(&site.page("post.html?post=hello&period=52w"));
        browser.wait_for_text("#history-words", "2 likes since");
        let place = "const bars = [...document.querySelectorAll('[data-test=history] rect')];
                     return (bars.findLastIndex((bar) => bar.getAttribute('height') > 0) + 0.5) / bars.length";
        let place = browser.script(place, vec![]).unwrap().as_f64().unwrap();
        swipe(browser, place, place + 0.001);
        browser.wait_for_text("#history-title", "likes by hour");
    });
}
