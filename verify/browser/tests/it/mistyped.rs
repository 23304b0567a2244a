//! An id that is nearly right leads to its user or post, and a removal under an id without likes says so.

use crate::browser::{ENTER, browse};
use crate::kinds::wait_for_all;
use crate::site::{Site, like};
use crate::{accessibility, screenshots};

fn start() -> Site {
    let site = Site::start(1, &[]);
    for user in ["anon:x7", "ann"] {
        like(&site.nodes[0].url, "blog%2Fsoup", user);
    }
    site
}

#[test]
fn a_user_opens_by_the_id_that_a_list_shows() {
    browse("a_user_opens_by_the_id_that_a_list_shows", start, |browser, site| {
        for (typed, user) in [("x7", "anon:x7"), ("visitor x7", "anon:x7"), ("ann ", "ann")] {
            browser.open(&site.page(""));
            browser.wait_for_attribute("main", "data-likes", "some");
            browser.fill("#user", typed);
            browser.press(ENTER);
            wait_for_all(browser, "#title", "one.textContent", &[user]);
        }
    });
}

#[test]
fn a_removal_under_an_id_without_likes_names_the_likely_id() {
    browse("a_removal_under_an_id_without_likes_names_the_likely_id", start, |browser, site| {
        for (page, meant) in
            [("user.html?user=x7", "anon:x7"), ("post.html?post=soup", "blog/soup")]
        {
            browser.open(&site.page(page));
            let question = format!("has no likes. Did you mean {meant}?");
            browser.wait_for_text("#similar", &question);
            accessibility::check(browser, page);
            screenshots::take(browser, &format!("mistyped-{}", &page[..4]));
            browser.click("#remove");
            browser.wait_for_text("#removal-consequences", &question);
            browser.click("#removal-yes");
            browser.wait_for_text("#outcome", "had no likes to remove");
        }
        browser.open(&site.page("user.html?user=nobody"));
        browser.click("#clear");
        browser.wait_for_text("#removal-consequences", "check that this is the exact id");
    });
}
