//! Reactions and votes on the dashboard and on the pages of posts and users.

use likewise_harness::binary::run;
use likewise_harness::client::{agent, get};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use crate::browser::{Browser, ENTER, TAB, browse};
use crate::dashboard::wait_for_login_form;
use crate::overview::choose_period;
use crate::page::at;
use crate::post::unfold;
use crate::site::{Site, like, reset};
use crate::{accessibility, screenshots};

/// Post, user and kind, the oldest like first.
const LIKES: [(&str, &str, &str); 8] = [
    ("ann/1", "bob", "vote:up"),
    ("ann/1", "carl", "vote:up"),
    ("ann/1", "dora", "vote:down"),
    ("ann/1", "bob", "🎉"),
    ("ann/2", "bob", "🎉"),
    ("ann/2", "carl", "🎉"),
    ("eve/1", "bob", "like"),
    ("eve/1", "carl", "+1"),
];

const POST: &str = "post.html?post=ann%2F1&kind=*";

/// The same page for all time, because the default period has none of the [`LIKES`].
const POST_OF_ALL_TIME: &str = "post.html?post=ann%2F1&kind=*&period=all";

/// Writes likes that are a minute apart, from Sunday, 2 March 2025, 12:00 UTC on.
fn write(site: &Site, likes: &[(&str, &str, &str)]) {
    let line = |(minute, (post, user, kind)): (usize, &(&str, &str, &str))| {
        let at = format!("2025-03-02T12:{minute:02}:00Z");
        json!({ "post": post, "user": user, "kind": kind, "at": at })
    };
    let lines: Value = likes.iter().enumerate().map(line).collect();
    let request = agent(TIMEOUT).post(format!("{}/v1/likes", site.nodes[0].url));
    assert_eq!(request.send(lines.to_string()).unwrap().status(), 200);
}

fn start(options: &[&str]) -> Site {
    let site = Site::start(1, options);
    write(&site, &LIKES);
    site
}

/// Waits until `describe`, an expression of `one`, gives these texts for the elements that the selector matches.
pub(crate) fn wait_for_all(browser: &Browser, selector: &str, describe: &str, wanted: &[&str]) {
    let script =
        format!("return [...document.querySelectorAll(arguments[0])].map((one) => {describe})");
    wait_until(&format!("{selector} is {wanted:?}"), TIMEOUT, || {
        let found = browser.script(&script, vec![selector.into()])?;
        check(found == json!(wanted), || found.to_string())
    });
}

/// Waits for the kinds and counts on the buttons. Pressed ones end in `!`.
fn wait_for_buttons(browser: &Browser, wanted: &[&str]) {
    let describe = "`${one.dataset.key} ${one.lastChild.textContent}` + (one.ariaBusy ? '…' : one.ariaPressed === 'true' ? '!' : '')";
    wait_for_all(browser, "[data-test=kinds] button", describe, wanted);
}

fn wait_for_list(browser: &Browser, wanted: &[&str]) {
    let describe = "`${one.dataset.id} ${one.dataset.kind}`";
    wait_for_all(browser, "ol[data-test=likes] li", describe, wanted);
}

pub(crate) fn wait_for_top(browser: &Browser, wanted: &[&str]) {
    let describe = "`${one.dataset.post} ${one.querySelector('.likes').textContent}`";
    wait_for_all(browser, "[data-test=top] li", describe, wanted);
}

pub(crate) fn wait_for_latest(browser: &Browser, wanted: &[&str]) {
    let describe = "`${one.children[0].textContent}: ${one.querySelector('.who').textContent}`";
    wait_for_all(browser, "#latest li", describe, wanted);
}

pub(crate) fn select(browser: &Browser, selector: &str) {
    browser.click(&format!("{} [value=\"{selector}\"]", at("kind")));
}

fn press(browser: &Browser, kind: &str) {
    browser.click(&format!("{} [data-key=\"{kind}\"]", at("kinds")));
}

/// Opens the page of the post as Bob, and switches his vote, also after changes from elsewhere.
fn switch_votes(browser: &Browser, site: &mut Site) {
    let url = &site.nodes[0].url;
    browser.open(&site.page(POST_OF_ALL_TIME));
    browser.wait_for_number(&at("count"), 4);
    unfold(browser);
    browser.fill(&at("user"), "bob");
    browser.press(TAB);
    wait_for_buttons(browser, &["vote:up 2!", "vote:down 1", "🎉 1!"]);
    press(browser, "vote:down");
    wait_for_buttons(browser, &["vote:up 1", "vote:down 2!", "🎉 1!"]);
    wait_for_list(browser, &["bob vote:down", "bob 🎉", "dora vote:down", "carl vote:up"]);
    let stored = get(&format!("{url}/v1/posts/ann%2F1/likes/bob?kind=vote:")).unwrap();
    assert_eq!(stored["choice"], "vote:down");

    like(url, "ann%2F1", "bob?kind=vote:up");
    wait_for_buttons(browser, &["vote:up 2!", "vote:down 1", "🎉 1!"]);
    press(browser, "vote:up");
    wait_for_buttons(browser, &["vote:up 1", "vote:down 1", "🎉 1!"]);
    reset(url, "users/bob/likes");
    wait_for_buttons(browser, &["vote:up 1", "vote:down 1", "🎉 0"]);
    press(browser, "vote:down");
    wait_for_buttons(browser, &["vote:up 1", "vote:down 2!", "🎉 0"]);
    browser.wait_for_number(&at("count"), 3);
    browser.wait_for_text("#unit", "likes, reactions and votes");
}

#[test]
fn a_user_switches_votes() {
    browse("a_user_switches_votes", || start(&[]), switch_votes);
}

#[test]
fn a_user_switches_votes_by_quorum() {
    let site = || start(&["--voters", "node-1", "--consistency", "quorum"]);
    browse("a_user_switches_votes_by_quorum", site, switch_votes);
}

#[test]
fn a_post_page_lists_kinds_in_both_orders() {
    let site = || start(&[]);
    browse("a_post_page_lists_kinds_in_both_orders", site, |browser, site| {
        browser.open(&site.page(POST_OF_ALL_TIME));
        wait_for_list(browser, &["bob 🎉", "dora vote:down", "carl vote:up", "bob vote:up"]);
        accessibility::check_shift(browser);
        browser.fill("#asked", "bob");
        browser.press(ENTER);
        wait_for_all(browser, "#answer .kind", "one.textContent", &["Upvote", "🎉"]);
        accessibility::check(browser, "the page of a post with kinds");
        screenshots::take(browser, "post-kinds");

        browser.click(&format!("{} [value=oldest]", at("order")));
        wait_for_list(browser, &["bob vote:up", "carl vote:up", "dora vote:down", "bob 🎉"]);
        select(browser, "vote:");
        browser.wait_for_number(&at("count"), 3);
        wait_for_list(browser, &["bob vote:up", "carl vote:up", "dora vote:down"]);
        like(&site.nodes[0].url, "ann%2F1", "fay?kind=other");
        like(&site.nodes[0].url, "ann%2F1", "fay?kind=vote:up");
        browser.wait_for_text("#history-words", "4 votes since");
        browser.wait_for_text("#fresh", "show 1 new");
        browser.click("#fresh");
        wait_for_list(browser, &["bob vote:up", "carl vote:up", "dora vote:down", "fay vote:up"]);

        // With one kind in the address, the large button gives that kind.
        browser.open(&site.page("post.html?post=ann%2F1&kind=%2B1"));
        browser.wait_for_number(&at("count"), 0);
        unfold(browser);
        browser.fill(&at("user"), "gus");
        browser.press(ENTER);
        wait_for_list(browser, &["gus +1"]);
    });
}

#[test]
fn kinds_stay_text() {
    let long = "W".repeat(255);
    let kinds = ["<b>bold</b>", "__proto__", "\u{2069}\u{202e}cba", &long];
    let site = || Site::start(1, &[]);
    browse("kinds_stay_text", site, |browser, site| {
        write(site, &kinds.map(|kind| ("ann/1", "bob", kind)));
        for page in ["?kind=*", "user.html?user=bob", POST_OF_ALL_TIME] {
            browser.open(&site.page(page));
            let newest_first = [kinds[3], kinds[2], kinds[1], kinds[0]];
            wait_for_all(browser, "ol .kind", "one.textContent", &newest_first);
            accessibility::check(browser, &format!("the page {page:?} with unusual kinds"));
        }
        unfold(browser);
        accessibility::check(browser, "the controls for unusual kinds");
        screenshots::take(browser, "post-unusual-kinds");
        browser.fill(&at("user"), "ann");
        browser.console.expect("status of 400");
        for (kind, outcome) in [("*", "not saved"), ("<i>&#+", "saved.")] {
            browser.fill(&at("another"), kind);
            browser.press(ENTER);
            browser.wait_for_text("#outcome", outcome);
        }
        wait_for_all(
            browser,
            "[data-test=kinds] [aria-pressed=true]",
            "one.textContent",
            &["<i>&#+ 1"],
        );
        assert_eq!(browser.attributes("[data-test=kinds] button", "data-key").unwrap().len(), 5);
    });
}

#[test]
fn a_history_has_the_days_and_weeks_of_the_browser() {
    let site = || start(&[]);
    browse("a_history_has_the_days_and_weeks_of_the_browser", site, |browser, site| {
        like(&site.nodes[0].url, "ann%2F1", "fay?kind=vote:up");
        // Midnight in UTC is still the previous day there.
        let zone = json!({ "timezoneId": "Pacific/Honolulu" });
        browser.command("Emulation.setTimezoneOverride", &zone);
        browser.open(&site.page(POST));
        let today =
            "one.textContent === new Date().toLocaleDateString(undefined, { dateStyle: 'medium' })";
        wait_for_all(browser, "#numbers tbody th", &format!("String({today})"), &["true"]);
        browser.click(&format!("{} [value=\"52w\"]", at("period")));
        browser.wait_for_text("#history-words", "most in one week");
        wait_for_all(
            browser,
            "#numbers tbody th",
            "`day ${new Date(one.textContent).getDay()}`",
            &["day 1"],
        );
    });
}

#[test]
fn a_user_page_lists_all_kinds_and_takes_a_prefix() {
    let site = || start(&[]);
    browse("a_user_page_lists_all_kinds_and_takes_a_prefix", site, |browser, site| {
        browser.open(&site.page("user.html?user=bob"));
        browser.wait_for_number(&at("count"), 4);
        wait_for_list(browser, &["eve/1 like", "ann/2 🎉", "ann/1 🎉", "ann/1 vote:up"]);
        screenshots::take(browser, "user-kinds");
        browser.fill(&at("prefix"), "ann/");
        browser.press(ENTER);
        wait_for_list(browser, &["ann/2 🎉", "ann/1 🎉", "ann/1 vote:up"]);
        select(browser, "vote:");
        wait_for_list(browser, &["ann/1 vote:up"]);
        // The address keeps both.
        browser.script("location.reload()", vec![]).unwrap();
        browser.wait_for_number(&at("count"), 1);
        browser.fill(&at("prefix"), "eve/");
        browser.press(ENTER);
        browser.wait_for_text("#empty", "no post that begins like this");
        wait_for_list(browser, &[]);
    });
}

#[test]
fn the_dashboard_narrows_all_its_parts_by_kind_and_prefix() {
    let site = || start(&[]);
    browse("the_dashboard_narrows_all_its_parts_by_kind_and_prefix", site, |browser, site| {
        let url = &site.nodes[0].url;
        browser.open(&site.page("?kind=*"));
        browser.wait_for_text("#history-words", "no likes, reactions and votes since");
        browser.wait_for_text("#latest li", "+1 from user carl");
        accessibility::check_shift(browser);
        choose_period(browser, "all");
        wait_for_top(browser, &["ann/1 2", "ann/2 2", "eve/1 2"]);
        accessibility::check(browser, "the dashboard of a single node");
        screenshots::take(browser, "dashboard-single");
        browser.wait_for_text(&at("total"), "on 3 posts");

        browser.fill(&at("find"), "ann/");
        browser.wait_for_text(&at("total"), "6 on 2 posts");
        browser.wait_for_text("#latest-title", "of ann/");
        select(browser, "🎉");
        wait_for_top(browser, &["ann/2 2", "ann/1 1"]);
        select(browser, "vote:");
        browser.wait_for_text(&at("total"), "3 on 1 post");
        let [dora, carl] = ["ann/1: Downvote from user dora", "ann/1: Upvote from user carl"];
        wait_for_latest(browser, &[dora, carl, "ann/1: Upvote from user bob"]);
        like(url, "eve%2F1", "bob?kind=vote:down");
        like(url, "ann%2F1", "bob?kind=vote:down");
        wait_for_latest(browser, &["ann/1: Downvote from user bob", dora, carl]);
        reset(url, "users/bob/likes");
        wait_for_latest(browser, &[dora, carl]);
        browser.click("[data-test=top] a");
        browser.wait_for_text("#title", "ann/1");
        browser.wait_for_number(&at("count"), 2);
    });
}

#[test]
fn a_token_that_only_reads_changes_no_vote() {
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    let [reader, writer] = ["read", "write"].map(|permission| run(&["token", permission]));
    std::fs::write(&tokens, [reader.stderr, writer.stderr].concat()).unwrap();
    let [reader, writer] =
        [reader.stdout, writer.stdout].map(|out| String::from_utf8(out).unwrap());
    let site = || Site::start_without_waiting(1, &["--tokens-file", tokens.to_str().unwrap()]);
    browse("a_token_that_only_reads_changes_no_vote", site, |browser, site| {
        site.nodes[0].wait_until_ready();
        for like in ["bob?kind=vote:up", "dora?kind=vote:down"] {
            let url = format!("{}/v1/posts/ann%2F1/likes/{like}", site.nodes[0].url);
            let request = agent(TIMEOUT).put(url);
            request
                .header("Authorization", format!("Bearer {}", writer.trim()))
                .send_empty()
                .unwrap();
        }
        browser.console.expect("status of 401");
        browser.console.expect("status of 403");
        browser.open(&site.page(POST));
        wait_for_login_form(browser);
        browser.fill(&at("token"), reader.trim());
        browser.press(ENTER);
        browser.wait_for_number(&at("count"), 2);
        unfold(browser);
        browser.fill(&at("user"), "bob");
        browser.press(TAB);
        wait_for_buttons(browser, &["vote:down 1", "vote:up 1!"]);
        press(browser, "vote:down");
        browser.wait_for_text("#outcome", "not saved");
        wait_for_buttons(browser, &["vote:down 1", "vote:up 1!"]);
    });
}
