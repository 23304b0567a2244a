//! The page of a post, with a live count and a like button.

use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::json;

use crate::browser::{Browser, ENTER, TAB, browse};
use crate::kinds::wait_for_all;
use crate::overview::choose_period;
use crate::page::at;
use crate::site::{RESETS, Site, like, like_earlier, likes, reset, write};
use crate::{accessibility, screenshots};

/// Likes at another node that the page must show.
const GROWTH: u64 = 25;

/// The number of likes that the page lists at first, and adds at a time.
const PAGE: usize = 30;

/// More likes at once than the event stream sends one by one.
const CROWD: usize = 150;

/// The highest number of presses of the tab key to reach an element.
const TABS_MAX: usize = 25;

/// A layout shift that only a few words can cause. A panel that moves by one line causes twice as much.
const SHIFT_OF_WORDS: f64 = 0.01;

/// Holds back the requests whose URL contains the page's fragment, until the test calls `release()`.
const HOLD_REQUESTS: &str = "{
    const released = new Promise((done) => (window.release = done));
    const send = window.fetch;
    window.fetch = async (url, options) => {
        if (String(url).includes(location.hash.slice(1))) await released;
        return send(url, options);
    };
}";

/// Returns after the browser has painted the page.
fn wait_for_paint(browser: &Browser) {
    let script =
        "return new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))";
    browser.script(script, vec![]).unwrap();
}

fn wait_for_pressed(browser: &Browser, pressed: bool) {
    browser.wait_for_attribute(&at("like"), "aria-pressed", &pressed.to_string());
}

/// Opens the fold with the controls that write likes.
pub(crate) fn unfold(browser: &Browser) {
    browser.wait_for_attribute(&at("connection"), "data-state", "live");
    browser.click(&at("write"));
}

/// Presses the button that brings new likes into the list.
fn show_new(browser: &Browser) {
    browser.wait_for_text("#fresh", "show");
    browser.click("#fresh");
}

/// Waits until the node stores whether the user likes the post.
fn wait_until_liked(site: &Site, user: &str, liked: bool) {
    wait_until(&format!("{user} likes it: {liked}"), TIMEOUT, || {
        let stored = likes(&site.nodes[0].url, "hello", user)?;
        check(stored.0 == liked, || format!("{stored:?}"))
    });
}

#[test]
fn an_open_post_page_counts_new_likes() {
    browse(
        "an_open_post_page_counts_new_likes",
        || Site::start(2, &[]),
        |browser, site| {
            like(&site.nodes[0].url, "hello", "the-first");
            browser.open(&site.page("post.html?post=hello"));
            browser.wait_for_number(&at("count"), 1);
            browser.wait_for_text(&at("likes"), "the-first");
            browser.wait_for_attribute(&at("connection"), "data-state", "live");
            accessibility::record_announcements(browser);
            for number in 0..GROWTH {
                like(&site.nodes[1].url, "hello", &format!("remote-{number}"));
            }
            browser.wait_for_number(&at("count"), 1 + GROWTH);
            assert!(!browser.text(&at("likes")).unwrap().contains("remote"), "the list has moved");
            browser.wait_for_text("#fresh", &format!("show {GROWTH} new"));
            browser.click("#fresh");
            browser.wait_for_text(&at("likes"), &format!("remote-{}", GROWTH - 1));
            browser.wait_for_text("#copies", "the same on all 2 nodes");
            accessibility::check_shift(browser);
            let announcements = accessibility::announcements(browser);
            assert!(announcements.len() <= 2, "too many announcements: {announcements:?}");

            unfold(browser);
            browser.fill(&at("user"), "ann");
            browser.press(TAB);
            wait_for_pressed(browser, false);
            browser.click(&at("like"));
            wait_for_pressed(browser, true);
            browser.wait_for_number(&at("count"), 2 + GROWTH);
            wait_until_liked(site, "ann", true);
            browser.click(&at("like"));
            wait_for_pressed(browser, false);
            browser.wait_for_number(&at("count"), 1 + GROWTH);
            wait_until_liked(site, "ann", false);
            // The page also shows likes of the same user at other nodes.
            like(&site.nodes[1].url, "hello", "ann");
            wait_for_pressed(browser, true);
            show_new(browser);
            browser.wait_for_text(&at("likes"), "ann");
        },
    );
}

#[test]
fn a_late_answer_moves_no_panel_of_a_post_page() {
    let start = || Site::start(2, &[]);
    browse("a_late_answer_moves_no_panel_of_a_post_page", start, |browser, site| {
        browser
            .command("Page.addScriptToEvaluateOnNewDocument", &json!({ "source": HOLD_REQUESTS }));
        let copies = ("#copies", "the same on all 2 nodes");
        let plot = ("[data-test=figure]", "1");
        for (post, late, early) in [("one", "/history", copies), ("two", "/v1/cluster", plot)] {
            like(&site.nodes[0].url, post, "ann");
            browser.open(&site.page(&format!("post.html?post={post}#{late}")));
            browser.wait_for_text(early.0, early.1);
            wait_for_paint(browser);
            browser.script("release()", vec![]).unwrap();
            for (selector, text) in [copies, plot] {
                browser.wait_for_text(selector, text);
            }
            wait_for_paint(browser);
            assert!(browser.is_visible(&at("likes")).unwrap(), "the list is hidden");
            accessibility::check_shift_below(browser, SHIFT_OF_WORDS);
        }
    });
}

#[test]
fn a_post_page_lists_the_newest_likes_first() {
    let site = || {
        let site = Site::start(1, &[]);
        let url = &site.nodes[0].url;
        let users: Vec<String> = (1..=PAGE + 5).map(|hours| format!("user-{hours}")).collect();
        like_earlier(url, (1..).zip(&users).map(|(hours, user)| ("hello", user.as_str(), hours)));
        // Nodes know no time for a like that is older than its copy of the change.
        like(url, "hello", "imported?seen=1");
        site
    };
    browse("a_post_page_lists_the_newest_likes_first", site, |browser, site| {
        browser.open(&site.page("post.html?post=hello&period=all"));
        wait_for_ids(browser, PAGE, "user-1");
        browser.wait_for_text(&format!("{} li", at("likes")), "1 hour ago");
        browser.wait_for_text(&format!("{} [data-id=user-3]", at("likes")), "3 hours ago");
        let title = browser.attribute(&format!("{} time", at("likes")), "title").unwrap();
        assert!(title.contains(':'), "{title:?} is not the full time");

        browser.click("#more");
        wait_for_ids(browser, PAGE + 6, "user-1");
        browser.wait_for_text(&format!("{} li:last-child", at("likes")), "imported");
        browser.wait_for_text(&format!("{} li:last-child", at("likes")), "time unknown");
        assert!(!browser.is_visible("#more").unwrap(), "there are no more likes");

        browser.wait_for_attribute(&at("connection"), "data-state", "live");
        like(&site.nodes[0].url, "hello", "newcomer");
        show_new(browser);
        wait_for_ids(browser, PAGE + 7, "newcomer");
        browser.wait_for_text(&format!("{} li", at("likes")), "just now");
        // The stream does not send so many changes at once.
        let crowd: Vec<String> = (0..CROWD).map(|number| format!("crowd-{number:03}")).collect();
        like_earlier(&site.nodes[0].url, crowd.iter().map(|user| ("hello", user.as_str(), 0)));
        browser.wait_for_text("#likes-note", &format!("of {}", PAGE + 7 + CROWD));
        show_new(browser);
        wait_for_ids(browser, 2 * PAGE, "crowd-");
    });
}

/// Waits until the page lists this number of likes, beginning with a user whose id starts with `first`.
fn wait_for_ids(browser: &Browser, count: usize, first: &str) {
    wait_until(&format!("{count} likes are listed, first {first}"), TIMEOUT, || {
        let ids = browser.attributes(&format!("{} li", at("likes")), "data-id")?;
        check(ids.len() == count && ids[0].starts_with(first), || format!("{}: {ids:?}", ids.len()))
    });
}

#[test]
fn the_list_of_a_post_has_the_period_of_the_chart() {
    let site = || {
        let site = Site::start(1, &[]);
        let likes = [("ann", 2), ("bob", 240), ("carla", 2_400)];
        like_earlier(&site.nodes[0].url, likes.map(|(user, hours)| ("hello", user, hours)));
        like_earlier(&site.nodes[0].url, [("old", "carla", 2_400)]);
        site
    };
    browse("the_list_of_a_post_has_the_period_of_the_chart", site, |browser, site| {
        let wait_for_users =
            |users: &[&str]| wait_for_all(browser, ".users a", "one.textContent", users);
        browser.open(&site.page("post.html?post=hello"));
        wait_for_users(&["ann", "bob"]);
        browser.wait_for_text("#likes-note", "2 in the last 30 days");
        choose_period(browser, "7d");
        wait_for_users(&["ann"]);
        // The stream also brings likes with a time before the period.
        like_earlier(&site.nodes[0].url, [("hello", "imported", 500), ("hello", "dan", 0)]);
        browser.wait_for_number(&at("figure"), 2);
        show_new(browser);
        wait_for_users(&["dan", "ann"]);

        browser.open(&site.page("post.html?post=old"));
        browser.wait_for_text("#empty", "nobody in the last 7 days");
        browser.click("#all-time");
        wait_for_users(&["carla"]);
    });
}

#[test]
fn a_post_page_counts_the_kinds_that_it_leaves_out() {
    let site = || Site::start(1, &[]);
    browse("a_post_page_counts_the_kinds_that_it_leaves_out", site, |browser, site| {
        let line =
            |number| json!({ "post": "hello", "user": "ann", "kind": format!("kind-{number}") });
        let lines = Vec::from_iter((0..15).map(|number| line(number).to_string()));
        write(&site.nodes[0].url, &lines.join("\n"));
        browser.open(&site.page("post.html?post=hello&kind=like"));
        browser.wait_for_text(&format!("{} li:last-child", at("tally")), "and 3 more kinds");
    });
}

#[test]
fn a_post_page_shows_the_history_of_the_post() {
    let site = || {
        let site = Site::start(1, &[]);
        let likes = [("ann", 2), ("bob", 2), ("carla", 240), ("dan", 2_400), ("eve", 24_000)];
        like_earlier(&site.nodes[0].url, likes.map(|(user, hours)| ("hello", user, hours)));
        site
    };
    browse("a_post_page_shows_the_history_of_the_post", site, |browser, site| {
        browser.open(&site.page("post.html?post=hello"));
        let bars = format!("{} rect:not([height=\"0\"])", at("history"));
        for (period, likes, unit) in
            [("30d", 3, "day"), ("7d", 2, "day"), ("24h", 2, "hour"), ("52w", 4, "week")]
        {
            browser.click(&format!("{} [value=\"{period}\"]", at("period")));
            browser.wait_for_text("#history-words", &format!("{likes} likes since"));
            browser.wait_for_number(&at("figure"), likes);
            browser.wait_for_attribute(&at("history"), "aria-label", &format!("Likes by {unit}"));
            let shown = browser.attributes(&bars, "height").unwrap();
            let rows = browser.attributes("#numbers tbody tr", "data-key").unwrap();
            assert_eq!(shown.len(), rows.len(), "{period}: the table and the plot differ");
            assert!(shown.contains(&"100".to_owned()), "the highest bar fills the plot: {shown:?}");
            if period == "24h" {
                assert_eq!(rows.len(), 1, "both likes were given in the same hour: {rows:?}");
            }
        }
        like(&site.nodes[0].url, "hello", "fay");
        browser.wait_for_text("#history-words", "5 likes since");

        browser.open(&site.page("post.html?post=other"));
        browser.wait_for_text("#history-words", "no likes since");
        assert!(!browser.is_visible(&at("history")).unwrap(), "an empty plot is shown");
        browser.wait_for_text("#empty", "nobody yet");
    });
}

#[test]
fn a_post_can_be_liked_by_keyboard() {
    browse(
        "a_post_can_be_liked_by_keyboard",
        || Site::start(1, &[]),
        |browser, site| {
            let address = site.page("post.html?post=hello");
            accessibility::check_size(browser, &address);
            browser.wait_for_number(&at("count"), 0);
            tab_to(browser, "write");
            browser.press(ENTER);
            tab_to(browser, "user");
            browser.press("ann");
            browser.press(ENTER);
            wait_for_pressed(browser, true);
            wait_until_liked(site, "ann", true);
            browser.wait_for_number(&at("count"), 1);
            tab_to(browser, "like");
            browser.press(" ");
            wait_for_pressed(browser, false);
            wait_until_liked(site, "ann", false);

            // The page remembers the name of the visitor.
            browser.open(&address);
            unfold(browser);
            wait_for_pressed(browser, false);
            browser.click(&at("like"));
            wait_for_pressed(browser, true);
            browser.wait_for_text(&at("likes"), "ann");
            // The plot moves the list when it appears.
            browser.wait_for_text("#history-words", "1 like since");
            accessibility::check(browser, "the page of a post");
            screenshots::take(browser, "post");
        },
    );
}

#[test]
fn a_post_page_answers_for_a_user_and_deletes_the_post() {
    let site = || {
        let site = Site::start(1, &[]);
        like_earlier(&site.nodes[0].url, [("hello", "ann", 50)]);
        site
    };
    browse("a_post_page_answers_for_a_user_and_deletes_the_post", site, |browser, site| {
        browser.open(&site.page("post.html?post=hello"));
        browser.wait_for_number(&at("count"), 1);
        for (user, answer) in
            [("ann", "yes, user ann likes this since"), ("bob", "no, user bob doesn")]
        {
            browser.fill("#asked", user);
            browser.press(ENTER);
            browser.wait_for_text("#answer", answer);
        }
        browser.click("#remove");
        browser.wait_for_text("#removal-question", "delete the post “hello” with all its likes?");
        browser.click("#removal-no");
        assert_eq!(likes(&site.nodes[0].url, "hello", "ann").unwrap(), (true, 1));
        browser.click("#remove");
        browser.click("#removal-yes");
        browser.wait_for_text("#outcome:focus", "this post was deleted");
        assert!(!browser.is_visible("#remove").unwrap(), "the page offers the deletion again");
        wait_until_liked(site, "ann", false);

        browser.open(&site.page("post.html?post=hello"));
        browser.wait_for_text("#reopen:not([hidden])", "reopen");
        assert!(browser.is_visible("#deleted").unwrap(), "the post looks alive after a reload");
        accessibility::check(browser, "the page of a deleted post");
        screenshots::take(browser, "deleted");
        browser.click("#reopen");
        browser.click("#removal-yes");
        browser.wait_for_text("#outcome:focus", "takes likes again");
        like(&site.nodes[0].url, "hello", "bob");
        browser.wait_for_number(&at("count"), 1);
        assert!(!browser.is_visible("#deleted").unwrap(), "the post still looks deleted");
    });
}

/// Presses the tab key until this element has the focus.
pub(crate) fn tab_to(browser: &Browser, name: &str) {
    browser.script("document.activeElement.blur()", vec![]).unwrap();
    for _ in 0..TABS_MAX {
        browser.press(TAB);
        let at = browser.script("return document.activeElement.dataset.test ?? null", vec![]);
        if at.unwrap() == name {
            return;
        }
    }
    panic!("the tab key does not reach {name}");
}

#[test]
fn the_first_click_on_the_page_after_a_clear_counts() {
    let start = || Site::start(1, &[]);
    browse("the_first_click_on_the_page_after_a_clear_counts", start, |browser, site| {
        browser.open(&site.page("post.html?post=hello"));
        unfold(browser);
        browser.fill(&at("user"), "ann");
        browser.press(TAB);
        let click = |liked| {
            browser.click(&at("like"));
            wait_until_liked(site, "ann", liked);
            browser.wait_for_text("#outcome", "saved.");
        };
        click(true);
        for path in RESETS {
            click(false);
            reset(&site.nodes[0].url, path);
            click(true);
        }
        reset(&site.nodes[0].url, "posts/hello");
        wait_for_pressed(browser, false);
    });
}
