//! The API reference, which a test of the binary generates.

use likewise_harness::client;
use serde_json::{Value, json};

use crate::browser::{Browser, browse};
use crate::site::Site;
use crate::{accessibility, screenshots};

/// The number of links that the check of the keyboard visits. The page has hundreds, and the later ones are of the same
/// sorts. This number covers the navigation, the index and the first route.
const LINKS_VISITED: usize = 140;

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
fn the_reference_is_readable_without_a_script_of_its_own() {
    let site = || Site::start(1, &[]);
    browse("the_reference_is_readable_without_a_script_of_its_own", site, |browser, site| {
        accessibility::check_size(browser, &site.page("reference.html"));
        browser.wait_for_text("h1", "API reference");
        let scripts = "return [...document.scripts].map((script) => script.getAttribute('src'))";
        assert_eq!(script(browser, scripts), json!(["theme.js"]));
        check_links(browser);
        screenshots::take(browser, "reference");

        // Code wraps, so that no part of it needs scrolling, which a keyboard could not do.
        browser.resize((320, 640));
        let scrolls = "return [...document.querySelectorAll('pre')].filter((pre) => pre.scrollWidth > pre.clientWidth).length";
        assert_eq!(script(browser, scrolls), 0);

        let skip = "for (const link of [...document.links].slice(arguments[0])) link.tabIndex = -1";
        browser.script(skip, vec![json!(LINKS_VISITED)]).unwrap();
        accessibility::check(browser, "the API reference");

        browser.click("nav a[href='#query-posts']");
        browser.wait_for_text("section:has(:target) .route", "/v1/query");
        browser.wait_for_text("section:has(:target) .example", "among");
    });
}
