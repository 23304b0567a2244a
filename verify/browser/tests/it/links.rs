//! The links from posts to their pages on the owner's sites. Each link is right, or absent.

use serde_json::json;

use crate::browser::{Browser, ENTER, browse};
use crate::kinds::{wait_for_all, wait_for_top};
use crate::overview::{given, site_with};
use crate::ranking::download;
use crate::site::Site;
use crate::{accessibility, screenshots};

/// A site whose top posts have these ids, in this order.
fn site_of(ids: &[&str]) -> Site {
    let lines = ids.iter().rev().zip(1..).map(|(id, users)| given(id, "like", users, 1));
    site_with(&Vec::from_iter(lines))
}

/// Waits for the links of the top posts. A post without a link has an empty text.
fn wait_for_links(browser: &Browser, links: &[&str]) {
    wait_for_all(browser, "[data-test=top] .visit", "one.href", links);
}

fn paste(browser: &Browser, address: &str) {
    browser.fill("#link-pattern", address);
    browser.press(ENTER);
}

#[test]
fn the_dialog_for_links_takes_letters_before_the_node_answers() {
    let site = || site_with(&[given("bread", "like", 1, 1)]);
    browse("the_dialog_for_links_takes_letters_before_the_node_answers", site, |browser, site| {
        browser.open(&site.page(""));
        wait_for_top(browser, &["bread 1"]);
        browser.script("window.fetch = () => new Promise(() => {})", vec![]).unwrap();
        browser.click("#link");
        browser.wait_for_attribute("#link-pattern:focus", "id", "link-pattern");
        browser.press("https://blog.example/bread");
        browser.wait_for_text("#link-preview", "will open https://blog.example/bread");
    });
}

#[test]
fn a_pattern_links_each_post_to_the_site() {
    let ids = [("blog/a b?c#d/é", 3), ("blog/../admin", 2), ("other", 1), ("site/new", 1)];
    let site = || site_with(&ids.map(|(id, users)| given(id, "like", users, 1)));
    browse("a_pattern_links_each_post_to_the_site", site, |browser, site| {
        browser.open(&site.page(""));
        wait_for_links(browser, &["", "", "", ""]);
        browser.click("#link");
        for wrong in ["javascript:alert({id})", "https://{id}/", "https://blog.example{id}"] {
            browser.fill("#link-pattern", wrong);
            browser.press(ENTER);
            browser.wait_for_text("#link-preview.problem", "no web address");
        }
        for (typed, outcome) in [
            ("https://blog.example", "the id of no liked post"),
            ("https://blog.example/blog/{id}.html", "example/blog/a%20b%3Fc%23d/%C3%A9.html"),
            ("https://blog.example/blog/not-liked-yet", "the id of no liked post"),
            ("https://blog.example/?p=other", "example/?p=other"),
            ("https://blog.example/about", "the id of no liked post"),
            ("https://blog.example/posts/a%20b%3Fc%23d/é", "example/posts/a%20b"),
        ] {
            browser.fill("#link-pattern", typed);
            browser.wait_for_text("#link-preview", outcome);
        }
        screenshots::take(browser, "link-pattern");
        browser.press(ENTER);
        let link = "https://blog.example/posts/a%20b%3Fc%23d/%C3%A9";
        wait_for_links(browser, &[link, "", "", ""]);
        browser.click("#link");
        paste(browser, "https://blog.example/new");
        wait_for_links(browser, &[link, "", "", "https://blog.example/new"]);
        browser.click("#link");
        paste(browser, "https://blog.example/posts/other");
        let other = "https://blog.example/posts/other";
        wait_for_links(browser, &[link, "", other, "https://blog.example/new"]);
        browser.wait_for_attribute("#latest .visit[href*=other]", "title", other);
        accessibility::check(browser, "the top posts with links");
        assert!(download(browser).contains(link));

        browser.click("[data-test=top] a");
        browser.wait_for_attribute("#visit", "href", link);
    });
}

#[test]
fn a_pattern_for_all_ids_leaves_the_ids_of_the_snippet_their_paths() {
    let site = || site_of(&["bread", "site/about"]);
    browse("a_pattern_for_all_ids_leaves_the_ids_of_the_snippet", site, |browser, site| {
        browser.open(&site.page(""));
        wait_for_links(browser, &["", ""]);
        browser.click("#link");
        paste(browser, "https://blog.example/posts/{id}");
        wait_for_links(
            browser,
            &["https://blog.example/posts/bread", "https://blog.example/about"],
        );
    });
}

#[test]
fn an_address_that_a_post_beyond_the_top_may_have_gives_no_link() {
    let site = || {
        let others = (0..1_000).map(|number| given(&format!("blog/{number}"), "like", 2, 1));
        let twins = [given("blog/about", "like", 3, 1), given("travel/about", "like", 1, 1)];
        site_with(&Vec::from_iter(others.chain(twins)))
    };
    browse(
        "an_address_that_a_post_beyond_the_top_may_have_gives_no_link",
        site,
        |browser, site| {
            browser.open(&site.page(""));
            browser.wait_for_text("[data-test=top]", "blog/about");
            browser.click("#link");
            paste(browser, "https://travel.example/about");
            browser.wait_for_text("#link-preview.problem", "too many posts");

            browser.open(&site.page("post.html?post=travel%2Fabout"));
            browser.click("#link");
            paste(browser, "https://travel.example/about");
            browser.wait_for_attribute("#visit", "href", "https://travel.example/about");
        },
    );
}

#[test]
fn each_blog_has_a_rule_of_its_own() {
    let ids =
        ["blog/posts/bread", "travel/rome", "blog/about", "travel/about", "blog/", "blog/a.html"];
    browse(
        "each_blog_has_a_rule_of_its_own",
        || site_of(&ids),
        |browser, site| {
            browser.open(&site.page(""));
            wait_for_links(browser, &[""; 6]);
            browser.click("#link");
            for (address, problem) in [
                ("https://blog.example/", "paste the address of the post “blog/posts/bread”"),
                ("https://travel.example/about/", "fits both"),
                ("https://travel.example/rome/photos", "the id of no liked post"),
            ] {
                paste(browser, address);
                browser.wait_for_text("#link-preview.problem", problem);
            }
            paste(browser, "https://blog.example/posts/bread/");
            let mut links = [
                "https://blog.example/posts/bread/",
                "",
                "https://blog.example/about/",
                "",
                "https://blog.example/",
                "https://blog.example/a.html",
            ];
            wait_for_links(browser, &links);

            browser.click("#link");
            paste(browser, "https://travel.example/rome");
            links[1] = "https://travel.example/rome";
            links[3] = "https://travel.example/about";
            wait_for_links(browser, &links);
            browser.open(&site.page(""));
            wait_for_links(browser, &links);
        },
    );
}

#[test]
fn the_typed_site_links_only_the_ids_of_our_snippet() {
    let site = || site_of(&["blog/bread", "travel/rome", "site/new", "hello"]);
    browse("the_typed_site_links_only_the_ids_of_our_snippet", site, |browser, site| {
        browser.open(&site.page(""));
        // The page "Add to your site" keeps the site under this key.
        let keep = "localStorage.setItem('likewise-site', arguments[0]);";
        browser.script(keep, vec![json!("https://a.example")]).unwrap();
        browser.open(&site.page(""));
        wait_for_links(browser, &["", "", "https://a.example/new", ""]);
    });
}
