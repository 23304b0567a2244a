//! The page of a user, with the posts that the user likes.

use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::browser::{Browser, ENTER, browse};
use crate::page::at;
use crate::site::{Site, like_earlier};
use crate::{accessibility, screenshots};

/// Ids that break pages which put them into HTML or URLs unescaped.
const USER: &str = "<b>ann</b>&amp; \"100%\"/?#+1";
const POST: &str = "<img src=x onerror=alert(1)>/a b?c=d&e#f+%2F";

/// Waits until the page lists exactly these posts.
fn wait_for_posts(browser: &Browser, posts: &[&str]) {
    wait_until(&format!("the page lists {posts:?}"), TIMEOUT, || {
        let ids = browser.attributes(&format!("{} li", at("likes")), "data-id")?;
        check(ids == posts, || format!("{ids:?}"))
    });
}

#[test]
fn a_user_page_lists_what_the_user_likes() {
    let site = || {
        let site = Site::start(1, &[]);
        like_earlier(&site.nodes[0].url, [("older", USER, 50), (POST, USER, 3), (POST, "bob", 1)]);
        site
    };
    browse("a_user_page_lists_what_the_user_likes", site, |browser, site| {
        // Links lead from the post to the user and back.
        browser.open(&site.page("post.html"));
        browser.wait_for_text("#title", "no post selected");
        browser
            .script(
                "location.search = new URLSearchParams({ post: arguments[0] })",
                vec![POST.into()],
            )
            .unwrap();
        browser.wait_for_number(&at("count"), 2);
        browser.click(&format!("{} li:last-child a", at("likes")));
        browser.wait_for_text("#title", USER);
        browser.wait_for_number(&at("count"), 2);
        wait_for_posts(browser, &[POST, "older"]);
        browser.wait_for_text(&format!("{} li:last-child", at("likes")), "2 days ago");
        browser.wait_for_number(&at("recent"), 2);
        browser.wait_for_text(&at("oldest"), "2 days ago");
        browser.wait_for_text(&at("newest"), "3 hours ago");

        like_earlier(&site.nodes[0].url, [("newer", USER, 0)]);
        browser.wait_for_number(&at("count"), 3);
        browser.wait_for_text("#fresh", "show 1 new");
        browser.click("#fresh");
        wait_for_posts(browser, &["newer", POST, "older"]);
        accessibility::check(browser, "the page of a user");
        screenshots::take(browser, "user");
        browser.click(&format!("{} li:nth-child(2) a", at("likes")));
        browser.wait_for_text("#title", POST);
        browser.wait_for_number(&at("count"), 2);

        browser.open(&site.page("user.html?user=nobody"));
        browser.wait_for_number(&at("count"), 0);
        browser.wait_for_text("#empty", "this user likes no posts");
        accessibility::check_size(browser, &site.page("user.html?user=nobody"));
    });
}

#[test]
fn the_dashboard_finds_a_user_by_id() {
    let site = || Site::start(1, &[]);
    browse("the_dashboard_finds_a_user_by_id", site, |browser, site| {
        like_earlier(&site.nodes[0].url, [(POST, USER, 3), ("other", "bob", 1)]);
        browser.open(&site.page(""));
        browser.wait_for_number(&at("figure"), 2);
        browser.fill("#user", USER);
        browser.press(ENTER);
        browser.wait_for_text("#title", USER);
        wait_for_posts(browser, &[POST]);
    });
}

#[test]
fn a_user_page_says_what_its_chart_and_its_list_leave_out() {
    let site = || {
        let site = Site::start(1, &[]);
        let posts = Vec::from_iter((0..1_100).map(|number| format!("blog/{number}")));
        like_earlier(&site.nodes[0].url, posts.iter().map(|post| (post.as_str(), "bot", 48)));
        site
    };
    browse("a_user_page_says_what_its_chart_and_its_list_leave_out", site, |browser, site| {
        browser.open(&site.page("user.html?user=bot&prefix=blog/"));
        browser.wait_for_text(&at("recent"), "1,000+");
        browser.wait_for_text("#history-words", "this chart is incomplete");
        browser.click("#numbers summary");
        browser.wait_for_text("#numbers tbody th", "partly counted");
        for listed in (30..300).step_by(30) {
            browser.wait_for_text("#likes-note", &format!("only the newest {listed}"));
            assert!(!browser.is_visible("#cut").unwrap(), "the list ends after {listed} likes");
            browser.click("#more");
        }
        browser.wait_for_text("#likes-note", "only the newest 300");
        assert!(browser.is_visible("#cut").unwrap(), "the list looks complete");
        let focused = browser.attributes("li:nth-child(271) > :focus", "href").unwrap();
        assert_eq!(focused.len(), 1, "the focus is not on the first added like");
    });
}
