//! The frame of the pages, the login, and the page "Likes" of a node that has only a few likes.

use likewise_harness::binary::run;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::browser::{Browser, ENTER, WIDE, browse};
use crate::kinds::wait_for_latest;
use crate::overview::choose_period;
use crate::page::at;
use crate::server::wait_until_equal;
use crate::site::{Site, like, like_earlier};
use crate::{accessibility, screenshots};

/// Waits until the list of the most liked posts shows exactly these.
pub(crate) fn wait_for_top(browser: &Browser, posts: &[&str]) {
    wait_until(&format!("the most liked posts are {posts:?}"), TIMEOUT, || {
        let shown = browser.attributes(&format!("{} li", at("top")), "data-post")?;
        check(shown == posts, || format!("{shown:?}"))
    });
}

#[test]
fn the_dashboard_shows_the_most_liked_posts_of_today() {
    let site = || {
        let site = Site::start(1, &[]);
        like_earlier(&site.nodes[0].url, [("classic", "ann", 48), ("classic", "bob", 30)]);
        site
    };
    browse("the_dashboard_shows_the_most_liked_posts_of_today", site, |browser, site| {
        browser.open(&site.page(""));
        wait_for_top(browser, &["classic"]);
        choose_period(browser, "24h");
        wait_for_top(browser, &[]);
        browser.wait_for_text("#ranking-note", "no likes in the last 24 hours");
        like(&site.nodes[0].url, "hello", "ann");
        wait_for_top(browser, &["hello"]);
        assert_eq!(browser.text("#ranking-note").unwrap(), "", "there is a like");
        choose_period(browser, "all");
        wait_for_top(browser, &["classic", "hello"]);
        browser.wait_for_text(&at("latest"), "like from user ann");
        browser.fill(&at("find"), "cl");
        wait_for_top(browser, &["classic"]);
        browser.fill(&at("find"), "hello");
        browser.press(ENTER);
        browser.wait_for_text("#title", "hello");
    });
}

#[test]
fn an_id_that_is_a_number_does_not_read_as_a_count() {
    let site = || Site::start(1, &[]);
    browse("an_id_that_is_a_number_does_not_read_as_a_count", site, |browser, site| {
        like(&site.nodes[0].url, "post%2F3%2F30", "2");
        browser.open(&site.page(""));
        wait_for_latest(browser, &["post/3/30: Like from user 2"]);
        browser.click("#latest .what a");
        browser.wait_for_text(&at("likes"), "user 2");
    });
}

#[test]
fn the_frame_leads_to_three_places_and_the_likes_fit_into_two_screens() {
    let site = || Site::start(1, &[]);
    let name = "the_frame_leads_to_three_places_and_the_likes_fit_into_two_screens";
    browse(name, site, |browser, site| {
        site.seed();
        like(&site.nodes[0].url, "hello", "ann?kind=vote:up");
        browser.open(&site.page("reference.html"));
        for place in ["Add to your site", "Server", "Likes"] {
            let follow = "[...document.querySelectorAll('.frame nav a')].find((link) => link.textContent === arguments[0]).click()";
            browser.script(follow, vec![place.into()]).unwrap();
            browser.wait_for_text(".frame [aria-current=page]", place);
            browser.wait_for_text("main .lead h1", place);
        }
        accessibility::check_size(browser, &site.page(""));
        browser.wait_for_text(&at("total-kinds"), "upvotes");
        browser.wait_for_text(&at("latest"), "like from user");
        let height = browser.script("return document.documentElement.scrollHeight", vec![]);
        let height = height.unwrap().as_u64().unwrap();
        assert!(height <= 2 * u64::from(WIDE.1), "the page is {height} pixels high");
    });
}

/// A node that requires tokens, the folder of its tokens file, and a token with this permission.
pub(crate) fn node_with_token(permission: &str) -> (Site, tempfile::TempDir, String) {
    let output = run(&["token", permission]);
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    std::fs::write(&tokens, output.stderr).unwrap();
    let site = Site::start_without_waiting(1, &["--tokens-file", tokens.to_str().unwrap()]);
    (site, folder, String::from_utf8(output.stdout).unwrap().trim().to_owned())
}

pub(crate) fn wait_for_login_form(browser: &Browser) {
    wait_until("the field for a token is shown", TIMEOUT, || {
        check(browser.is_visible(&at("token"))?, || "the field is hidden".to_owned())
    });
}

pub(crate) fn log_in(browser: &Browser, token: &str) {
    wait_for_login_form(browser);
    browser.fill(&at("token"), token);
    browser.press(ENTER);
    browser.wait_for_text("#log-out", "log out");
}

#[test]
fn a_token_with_a_curly_quote_is_rejected_in_the_form() {
    let start = || node_with_token("admin");
    browse(
        "a_token_with_a_curly_quote_is_rejected_in_the_form",
        start,
        |browser, (site, _, token)| {
            browser.console.expect("status of 401");
            browser.open(&site.page(""));
            browser.fill(&at("token"), &format!("“{token}”"));
            browser.press(ENTER);
            browser.wait_for_text("#token-why", "token rejected: it contains the character “");
            screenshots::take(browser, "rejected-token");
            log_in(browser, token);
        },
    );
}

#[test]
fn the_owner_logs_out_on_any_page() {
    let start = || node_with_token("admin");
    browse("the_owner_logs_out_on_any_page", start, |browser, (site, _, token)| {
        browser.console.expect("status of 401");
        for page in ["post.html?post=hello", "user.html?user=ann", "server.html", ""] {
            browser.open(&site.page(page));
            log_in(browser, token);
            browser.wait_for_attribute(&at("connection"), "data-state", "live");
            browser.click("#log-out");
            wait_for_login_form(browser);
            assert!(!browser.is_visible("#log-out").unwrap(), "{page:?} still has a token");
        }
    });
}

#[test]
fn the_dashboard_asks_for_a_token_if_required() {
    browse(
        "the_dashboard_asks_for_a_token_if_required",
        || node_with_token("read"),
        |browser, (site, _, token)| {
            browser.console.expect("status of 401");
            browser.open(&site.page(""));
            wait_for_login_form(browser);
            accessibility::check(browser, "the dashboard that asks for a token");
            screenshots::take(browser, "token");
            browser.click(".login summary");
            browser.wait_for_text(".login", "likewise token admin --name owner --add-to tokens");
            browser.fill(&at("token"), "not-the-token");
            browser.press(ENTER);
            wait_until("the wrong token is marked as invalid", TIMEOUT, || {
                let invalid = browser.attribute(&at("token"), "aria-invalid")?;
                check(invalid == "true", || invalid)
            });
            browser.console.expect("v1/cluster/check");
            browser.console.expect("v1/settings");
            browser.fill(&at("token"), token.as_str());
            browser.press(ENTER);
            wait_until_equal(browser);
            browser.click("nav [href='server.html']");
            browser.wait_for_text(&at("check-note"), "the permission “admin”");
            browser.wait_for_text(&at("backup-note"), "the permission “admin”");
            assert!(!browser.is_visible(&at("token")).unwrap(), "the token field is still visible");
            let address = browser.script("return location.href", vec![]).unwrap();
            assert!(
                !address.as_str().unwrap().contains(token.as_str()),
                "the address contains the token: {address}"
            );
            // The token permits to read only.
            browser.open(&site.page("post.html?post=hello"));
            browser.wait_for_number("[data-test=count]", 0);
            browser.wait_for_attribute(&at("connection"), "data-state", "live");
            assert!(!browser.is_visible("#remove").unwrap(), "the post can be deleted");
            assert!(!browser.is_visible("#cleanup").unwrap(), "likes can be removed");
        },
    );
}
