//! The numbers that the owner of a site sees: one period and its change, one meaning of "likes", and the times of imported likes.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::json;

use crate::browser::{Browser, ENTER, browse};
use crate::kinds::{select, wait_for_all, wait_for_latest, wait_for_top};
use crate::page::at;
use crate::screenshots::{self, PHONE};
use crate::site::{Site, like, like_earlier, write};

/// Lines of a bulk write, in which so many users have given a kind to a post some hours ago.
pub(crate) fn given(post: &str, kind: &str, users: usize, hours: u64) -> String {
    let at = SystemTime::now() - Duration::from_secs(hours * 3_600);
    let at = humantime::format_rfc3339_seconds(at).to_string();
    let line = |user| {
        let user = format!("{kind}-{hours}-{user}");
        format!("{}\n", json!({ "post": post, "user": user, "kind": kind, "at": at }))
    };
    (0..users).map(line).collect()
}

pub(crate) fn site_with(lines: &[String]) -> Site {
    let site = Site::start(1, &[]);
    write(&site.nodes[0].url, &lines.concat());
    site
}

pub(crate) fn choose_period(browser: &Browser, period: &str) {
    browser.click(&format!("{} [value=\"{period}\"]", at("period")));
}

/// Waits until the bars of the chart add up to this number. Their heights are measured against the scale.
fn wait_for_chart(browser: &Browser, likes: u64) {
    let sum = "const top = document.querySelector('[data-test=scale] span')?.textContent.replaceAll(',', '');
               const bars = [...document.querySelectorAll('[data-test=history] rect')];
               return Math.round(bars.reduce((sum, bar) => sum + bar.getAttribute('height') * top / 100, 0));";
    wait_until(&format!("the chart has {likes} likes"), TIMEOUT, || {
        let shown = browser.script(sum, vec![])?;
        check(shown == likes, || shown.to_string())
    });
}

#[test]
fn the_figure_the_chart_and_the_ranking_have_one_period() {
    let site = || {
        let ages = [("today", 1), ("week", 72), ("month", 480), ("year", 4_800), ("old", 20_000)];
        let lines = (1..).zip(ages).map(|(users, (post, hours))| given(post, "like", users, hours));
        // This like is just older than the first bar of the 24 hours.
        site_with(&Vec::from_iter(lines.chain([given("week", "like", 1, 24)])))
    };
    browse("the_figure_the_chart_and_the_ranking_have_one_period", site, |browser, site| {
        browser.open(&site.page(""));
        let posts = ["old 5", "year 4", "month 3", "week 3", "today 1"];
        for (period, title, likes, first) in [
            ("24h", "last 24 hours", 1, 4),
            ("7d", "last 7 days", 4, 3),
            ("30d", "last 30 days", 7, 2),
            ("52w", "last 52 weeks", 11, 1),
            ("all", "of all time", 16, 0),
        ] {
            choose_period(browser, period);
            browser.wait_for_text("#history-title", title);
            assert_eq!(browser.number(&at("figure")).unwrap(), likes, "{period}");
            wait_for_chart(browser, likes);
            wait_for_top(browser, &posts[first..]);
        }
        let click = "const menu = document.querySelector('[data-test=period]');
                     menu.value = '7d';
                     menu.dispatchEvent(new Event('change'));
                     return document.querySelector('#history-title').textContent";
        assert_eq!(browser.script(click, vec![]).unwrap(), "Loading …");
        browser.wait_for_text("#history-title", "last 7 days");
        let bottom =
            "return document.querySelector('[data-test=top] li').getBoundingClientRect().bottom";
        browser.resize(PHONE);
        let bottom = browser.script(bottom, vec![]).unwrap().as_f64().unwrap();
        assert!(bottom < f64::from(PHONE.1), "the ranking begins below the first screen: {bottom}");
    });
}

#[test]
fn the_word_likes_counts_only_the_kind_like() {
    let site = || {
        let kinds = [("like", 5), ("🎉", 7), ("vote:up", 2), ("vote:down", 3)];
        site_with(&kinds.map(|(kind, users)| given("bread", kind, users, 2)))
    };
    browse("the_word_likes_counts_only_the_kind_like", site, |browser, site| {
        browser.open(&site.page(""));
        browser.wait_for_number(&at("figure"), 5);
        wait_for_top(browser, &["bread 5"]);
        browser.wait_for_text("#only-likes", "all kinds");
        let kinds = ["🎉 reactions 7", "Likes 5", "Downvotes 3", "Upvotes 2"];
        wait_for_all(browser, "[data-test=total-kinds] li", "one.textContent", &kinds);
        for (kind, title, figure) in [
            ("vote:", "Votes", 5),
            ("vote:down", "Downvotes", 3),
            ("🎉", "“🎉” reactions", 7),
            ("*", "Likes, reactions and votes", 17),
        ] {
            select(browser, kind);
            let title = format!("{title} in the last 30 days");
            wait_for_all(browser, "#history-title", "one.textContent", &[&title]);
            assert_eq!(browser.number(&at("figure")).unwrap(), figure, "{kind}");
            wait_for_chart(browser, figure);
        }

        browser.open(&site.page("post.html?post=bread"));
        browser.wait_for_number(&at("count"), 5);
        assert_eq!(browser.text("#unit").unwrap(), "likes");
        let others = ["🎉 reactions 7", "Downvotes 3", "Upvotes 2"];
        wait_for_all(browser, "[data-test=tally] li", "one.textContent", &others);
        assert!(!browser.is_visible(&at("like")).unwrap(), "the controls are not folded away");
        browser.fill("#asked", "vote:down-2-0");
        browser.press(ENTER);
        browser.wait_for_text("#answer", "has downvoted this");
    });
}

#[test]
fn the_change_compares_two_periods_of_the_same_length() {
    let site = || {
        // A week ago, the period before had reached the same time of its last day. It lacks the likes after that.
        let ages = [(30, 1), (10, 7 * 24 + 1), (10, 10 * 24), (500, 7 * 24 - 1), (500, 15 * 24)];
        site_with(&ages.map(|(users, hours)| given("bread", "like", users, hours)))
    };
    browse("the_change_compares_two_periods_of_the_same_length", site, |browser, site| {
        // In this zone, it is about noon now. The names of these zones have the opposite sign.
        let hour = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() / 3_600 % 24;
        let zone = format!("Etc/GMT{:+}", hour.cast_signed() - 12);
        browser.command("Emulation.setTimezoneOverride", &json!({ "timezoneId": zone }));
        browser.open(&site.page("?period=7d"));
        browser.wait_for_text(&at("change"), "up 50% from 20 in the 7 days before");
        choose_period(browser, "30d");
        browser.wait_for_text(&at("change"), "none in the 30 days before");
    });
}

#[test]
fn the_best_day_names_a_tie() {
    let days = [(2, 48), (1, 96), (2, 144)];
    let site = || site_with(&days.map(|(users, hours)| given("bread", "like", users, hours)));
    browse("the_best_day_names_a_tie", site, |browser, site| {
        browser.open(&site.page(""));
        browser.wait_for_text("#ties", "tied with 1 other day");
    });
}

#[test]
fn imported_likes_keep_their_times_among_the_latest_likes() {
    let site = || Site::start(1, &[]);
    browse("imported_likes_keep_their_times_among_the_latest_likes", site, |browser, site| {
        let url = &site.nodes[0].url;
        browser.open(&site.page(""));
        like(url, "hello", "ann");
        wait_for_latest(browser, &["hello: Like from user ann"]);
        // Without its list, the page has only the stream to learn of the import.
        browser.console.expect("ERR_BLOCKED_BY_CLIENT");
        browser.command("Network.enable", &json!({}));
        browser.command("Network.setBlockedURLs", &json!({ "urls": ["*/v1/likes?*"] }));
        like_earlier(url, [("hello", "bob", 3 * 24 + 1), ("hello", "carl", 40 * 24)]);
        let times = ["just now", "3 days ago", "1 month ago"];
        wait_for_all(browser, "#latest time", "one.textContent", &times);
        browser.command("Network.setBlockedURLs", &json!({ "urls": [] }));
        browser.open(&site.page(""));
        wait_for_all(browser, "#latest time", "one.textContent", &times);
    });
}

#[test]
fn the_ranking_grows_until_it_has_all_posts() {
    let site = || {
        let liked = (1..=70).map(|users| given(&format!("post-{users}"), "like", users, 1));
        let lines: Vec<String> = liked.chain([given("hated", "vote:down", 30, 1)]).collect();
        site_with(&lines)
    };
    browse("the_ranking_grows_until_it_has_all_posts", site, |browser, site| {
        let rows: Vec<_> = (1..=70).rev().map(|users| format!("post-{users} {users}")).collect();
        let rows: Vec<&str> = rows.iter().map(String::as_str).collect();
        browser.open(&site.page(""));
        wait_for_top(browser, &rows[..10]);
        browser.click("#more");
        wait_for_top(browser, &rows[..40]);
        screenshots::take(browser, "ranking");
        browser.click("#more");
        wait_for_top(browser, &rows);
        assert!(!browser.is_visible("#more").unwrap(), "the page offers more than all posts");
    });
}
