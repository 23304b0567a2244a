//! The API reference, which a test of the binary generates.

use likewise_harness::client;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use crate::browser::{Browser, browse};
use crate::site::Site;
use crate::{accessibility, screenshots};

/// The number of links that the check of the keyboard visits. The page has hundreds, and the later ones are of the same
/// sorts. This number covers the navigation, the index and the first route.
const LINKS_VISITED: usize = 140;

/// The most that the page may measure on a phone, in pixels, before the reader opens a part.
const PHONE_HEIGHT_MAX: u64 = 10_000;

fn script(browser: &Browser, body: &str) -> Value {
    browser.script(body, vec![]).unwrap()
}

/// Checks that each link leads to a place on the page, or to something that the node serves.
fn check_links(browser: &Browser) {
    let lost = "return [...document.links].filter(({ hash }) => hash && !document.querySelector(hash)).map(String)";
    assert_eq!(script(browser, lost), json!([]));
    let others = "return [...new Set([...document.links].filter(({ hash }) => !hash).map(String))]";
    for url in script(browser, others).as_array().unwrap() {
        let url = url.as_str().unwrap();
        assert_eq!(client::fetch(url).unwrap().0, 200, "{url}");
    }
}

#[test]
fn the_reference_is_readable() {
    let site = || Site::start(1, &[]);
    browse("the_reference_is_readable", site, |browser, site| {
        accessibility::check_size(browser, &site.page("reference.html"));
        browser.wait_for_text("h1", "API reference");
        check_links(browser);
        screenshots::take(browser, "reference");

        // Code wraps, so that no part of it needs scrolling, which a keyboard could not do.
        browser.resize((320, 640));
        let scrolls = "return [...document.querySelectorAll('pre')].filter((pre) => pre.scrollWidth > pre.clientWidth).length";
        assert_eq!(script(browser, scrolls), 0);

        let height = script(browser, "return document.documentElement.scrollHeight");
        assert!(height.as_u64().unwrap() < PHONE_HEIGHT_MAX, "the page is {height} pixels high");
        let example = "section:has(#like-post) .example";
        assert!(!browser.is_visible(example).unwrap(), "the routes are not folded");
        browser.click("#like-post button");
        assert!(browser.is_visible(example).unwrap(), "the heading does not open its route");
        browser.open(&site.page("reference.html#problem-object"));
        assert!(browser.is_visible("#problem-object").unwrap(), "a link does not open its part");

        let skip = "for (const link of [...document.querySelectorAll('a, button')].slice(arguments[0])) link.tabIndex = -1";
        browser.script(skip, vec![json!(LINKS_VISITED)]).unwrap();
        accessibility::check(browser, "the API reference");

        browser.click("nav a[href='#query-posts']");
        browser.wait_for_text("section:has(:target) .route", "/v1/query");
        browser.wait_for_text("section:has(:target) .example", "among");
    });
}

#[test]
fn the_reference_finds_a_route_and_its_example_calls_this_node() {
    let site = || Site::start(1, &[]);
    browse("the_reference_finds_a_route_and_its_example_calls_this_node", site, |browser, site| {
        browser.open(&site.page("reference.html"));
        let filter = |words: &str| {
            let type_in = "const field = document.getElementById('filter'); field.value = arguments[0]; field.dispatchEvent(new Event('input'))";
            browser.script(type_in, vec![json!(words)]).unwrap();
        };
        browser.wait_for_text(".copy", "Copy");
        filter("no such route");
        browser.wait_for_text("#matches", "No route matches");
        filter("Post /v1/query");
        browser.wait_for_text("#matches", "1 of ");
        browser.wait_for_text(".contents a:not([hidden])", "Query posts");

        let request = "section:not([hidden]) .request pre";
        browser.wait_for_text(request, &site.page("").replace("/ui/", "/v1/query"));
        browser.click("#with-token");
        browser.wait_for_text(request, "curl -H \"Authorization: Bearer $TOKEN\" ");
        browser.click("section:not([hidden]) .copy");
        let is_used = "return ['Copied', 'Selected'].includes(document.querySelector('section:not([hidden]) .copy').textContent)";
        wait_until("the result of the copy button", TIMEOUT, || {
            check(script(browser, is_used) == true, String::new)
        });
        screenshots::take(browser, "reference-filtered");

        // A link to a hidden place ends the filter.
        browser.click("section:not([hidden]) a[href='#consistency']");
        browser.wait_for_text(".contents a[aria-current]", "Consistency");
    });
}
