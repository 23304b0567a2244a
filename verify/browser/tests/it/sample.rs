//! The pages of `likewise demo --sample`, and the pictures of the README.

use likewise_harness::client::get;
use likewise_harness::demo::Demo;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::json;

use crate::browser::browse;
use crate::page::at;
use crate::site::{Site, serve_page_with_policy, write};
use crate::{accessibility, screenshots};

/// The size of the picture of the buttons, in CSS pixels.
const BUTTONS: (u32, u32) = (600, 226);

/// A demo with the sample, and the URL of its first node.
fn demo() -> (Demo, String) {
    let demo = Demo::start(3, &["--sample"]);
    let url = demo.output.wait_for(0, TIMEOUT, |lines| {
        let url = lines.iter().find_map(|line| line.strip_prefix("Dashboard: "))?;
        Some(url.trim().strip_suffix("/ui/")?.to_owned())
    });
    (demo, url.expect("the demo prints the URL of its dashboard"))
}

#[test]
fn the_pages_label_the_sample_as_made_up() {
    browse("the_pages_label_the_sample_as_made_up", demo, |browser, (_, url)| {
        browser.open(&format!("{url}/ui/"));
        browser.wait_for_text("#sample", "made up");
        browser.wait_for_text(&at("top"), "blog/how-to-bake-bread");
        browser.wait_for_attribute(&at("verdict"), "data-sync", "in-sync");
        assert_eq!(browser.text(&at("verdict")).unwrap(), "All 3 nodes are in sync.");
        browser.wait_for_text(&at("change"), "in the 30 days before");
        let bars = format!("{} rect:not([height=\"0\"])", at("history"));
        let days = browser.attributes(&bars, "height").unwrap().len();
        assert!(days >= 28, "only {days} days have likes");
        accessibility::check_shift(browser);
        screenshots::take_window(browser, "sample", (1_120, 890));
        accessibility::check(browser, "the dashboard with the sample");

        browser.click("#status");
        browser.wait_for_text("[data-question=backup] .badge", "note");
        assert!(!browser.is_visible(".questions .warn").unwrap(), "the demo has a problem to mend");

        let newest = get(&format!("{url}/v1/likes?limit=1")).unwrap();
        let user = newest["likes"][0]["user"].as_str().unwrap();
        for page in ["post.html?post=blog/tabs-or-spaces", &format!("user.html?user={user}")] {
            browser.open(&format!("{url}/ui/{page}"));
            browser.wait_for_text("#sample", "made up");
        }
    });
}

/// A short post on another site, with the elements as the manual has them.
fn blog(node: &str) -> String {
    let html = format!(
        "<!doctype html><html lang=en><title>A blog</title>
         <style>
           body {{ margin: 0; padding: 26px 30px; font: 16px/1.5 system-ui, sans-serif; color: #161a21 }}
           h1 {{ margin: 0; font-size: 22px }}
           p {{ margin: 6px 0 14px; color: #566072 }}
           like-button {{ display: inline-flex; vertical-align: middle; min-width: 5em; min-height: 2.25em; margin-block: .125em }}
           like-reactions {{ display: flex; min-height: 2.25em; margin-block: .125em }}
         </style>
         <h1>How to bake bread</h1>
         <p>Flour, water, salt and a night of patience. The oven does the rest, and the kitchen smells of it all day.</p>
         <script type=module src='{node}/like-button.js'></script>
         <like-button post=bread user=ann></like-button>
         <like-reactions post=bread kinds='👍 🎉 😋' user=ann></like-reactions></html>"
    );
    serve_page_with_policy(&html, "script-src *")
}

#[test]
fn a_user_likes_a_post_of_a_blog() {
    let site = || {
        let site = Site::start(1, &["--cors-origins", "*"]);
        let kinds = [("like", 127), ("👍", 42), ("🎉", 17), ("😋", 8)];
        let likes = kinds.iter().flat_map(|&(kind, users)| {
            (0..users).map(move |user| json!({ "post": "bread", "user": user, "kind": kind }))
        });
        write(&site.nodes[0].url, &Vec::from_iter(likes.map(|like| like.to_string())).join("\n"));
        site
    };
    browse("a_user_likes_a_post_of_a_blog", site, |browser, site| {
        browser.open(&blog(&site.nodes[0].url));
        let wait_for_counts = |wanted: &str| {
            let counts = "return [...document.querySelectorAll('like-button, like-reactions')]
                .flatMap((host) => [...host.shadowRoot?.querySelectorAll('[part=count]') ?? []])
                .map((count) => count.textContent).join(' ')";
            wait_until(&format!("the counts are {wanted}"), TIMEOUT, || {
                let shown = browser.script(counts, vec![])?;
                check(shown == wanted, || shown.to_string())
            });
        };
        wait_for_counts("127 42 17 8");
        browser.click_within("like-button", "[part=button]");
        browser.click_within("like-reactions", "[data-kind=🎉]");
        wait_for_counts("128 42 18 8");
        wait_until("the node has both likes", TIMEOUT, || {
            let post = get(&format!("{}/v1/posts/bread?kind=*", site.nodes[0].url))?;
            check(post["likes"] == 196, || post.to_string())
        });
        // The picture shows neither the pointer nor the focus.
        browser.click("h1");
        screenshots::take_window(browser, "buttons", BUTTONS);
    });
}
