//! The snippets of an empty node and of the page "Add to your site", pasted into a page of another origin.

use likewise_harness::binary::{keygen, run};
use likewise_harness::client::agent;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;

use crate::browser::{Browser, ENTER, browse};
use crate::dashboard::{log_in, node_with_token};
use crate::page::at;
use crate::site::{Site, like, serve_page_with_policy};
use crate::{accessibility, screenshots};

pub(crate) fn choose(browser: &Browser, question: &str, answer: &str) {
    browser.click(&format!("{} [value={answer}]", at(question)));
}

/// The settings that the open page names.
pub(crate) fn flags(browser: &Browser) -> String {
    let all = "return [...document.querySelectorAll('.settings > dl dt')].map((flag) => flag.textContent).join(' ')";
    browser.script(all, vec![]).unwrap().as_str().unwrap().to_owned()
}

/// Clicks the element of the open page, and waits until the node has the first like of this post. A node whose
/// counts are not public needs a `token`.
pub(crate) fn click_the_snippet(
    browser: &Browser,
    tag: &str,
    node: &str,
    post: &str,
    token: Option<&str>,
) {
    let has_count = "return /\\d/.test(document.querySelector(arguments[0]).shadowRoot?.querySelector('[part=count]')?.textContent)";
    wait_until("the element shows a count", TIMEOUT, || {
        check(browser.script(has_count, vec![tag.into()])? == true, String::new)
    });
    browser.click_within(tag, "[aria-pressed]");
    wait_until("the node has the like", TIMEOUT, || {
        let mut request = agent(TIMEOUT).get(format!("{node}/v1/posts/{post}?kind=*"));
        if let Some(token) = token {
            request = request.header("Authorization", format!("Bearer {token}"));
        }
        let body = request.call().and_then(|mut answer| answer.body_mut().read_to_string());
        let post: Value = serde_json::from_str(&body.map_err(|it| it.to_string())?).unwrap();
        check(post["likes"] == 1, || post.to_string())
    });
}

/// Pastes the snippet of the open page into a site, starts a node with the flags that the page names, and clicks there.
fn assert_that_the_snippet_works(browser: &Browser, site: &Site, tag: &str) {
    let snippet = browser.text("#snippet").unwrap();
    assert!(snippet.contains(&format!("{tag} {{ display:")), "no room is reserved: {snippet}");
    let folder = tempfile::tempdir().unwrap();
    let secret = folder.path().join("anonymous.key").display().to_string();
    run(&["keygen", &secret]);
    let flags =
        flags(browser).replace("https://example.com", "*").replace("anonymous.key", &secret);
    let restarted = Site::start_without_waiting(1, &Vec::from_iter(flags.split_whitespace()));
    let node = &restarted.nodes[0];
    node.wait_until_ready();
    let snippet = snippet.replace(&site.nodes[0].url, &node.url);
    let html = format!("<!doctype html><html lang=en><title>A site</title>{snippet}");
    browser.open(&format!("{}hello", serve_page_with_policy(&html, "script-src *")));
    click_the_snippet(browser, tag, &node.url, "site%2Fhello", None);
    // The page would report that the node has stopped.
    browser.open("about:blank");
}

#[test]
fn an_empty_node_leads_to_a_working_button() {
    let site = || Site::start(1, &[]);
    browse("an_empty_node_leads_to_a_working_button", site, |browser, site| {
        browser.open(&site.page(""));
        browser.wait_for_attribute("main", "data-likes", "none");
        assert!(!browser.is_visible("#history").unwrap(), "an empty chart is shown");
        accessibility::check(browser, "an empty node");
        screenshots::take(browser, "empty");
        assert_that_the_snippet_works(browser, site, "like-button");

        browser.open(&site.page(""));
        browser.wait_for_attribute("main", "data-likes", "none");
        like(&site.nodes[0].url, "hello", "ann?kind=vote:up");
        browser.wait_for_number(&at("figure"), 1);
        assert!(!browser.is_visible("#welcome").unwrap(), "the page still waits for a like");
    });
}

#[test]
fn the_choices_give_a_snippet_and_the_settings_that_it_needs() {
    let name = "the_choices_give_a_snippet_and_the_settings_that_it_needs";
    let site = || node_with_token("admin");
    browse(name, site, |browser, (site, _, token)| {
        browser.console.expect("status of 401");
        browser.console.expect("Likewise:");
        browser.open(&site.page(""));
        log_in(browser, token);
        browser.open(&site.page("button.html"));
        browser.wait_for_text("#settings", "for the server’s operator");
        assert!(!browser.is_visible("#only-me").unwrap(), "this node would refuse that snippet");
        choose(browser, "readers", "members");
        browser.wait_for_text("#snippet", "tokenUrl");
        browser.fill("#site", "shop.example/cart");
        assert_eq!(
            flags(browser),
            "--cors-origins https://shop.example --jwks-file jwks.json --jwt-posts"
        );
        browser.fill("#site", "https://a;b");
        browser.wait_for_text("#site-hint", "no web address");

        choose(browser, "readers", "anyone");
        choose(browser, "element", "votes");
        assert_that_the_snippet_works(browser, site, "like-reactions");
    });
}

/// Starts a node for anonymous readers with further flags, and returns it with its folder and a token.
fn node_for_readers(permission: &str, more: &[&str]) -> (Site, tempfile::TempDir, String) {
    let folder = tempfile::tempdir().unwrap();
    let secret = keygen(folder.path(), "anonymous.key");
    let tokens = folder.path().join("tokens").display().to_string();
    let token = String::from_utf8(run(&["token", permission, "--add-to", &tokens]).stdout).unwrap();
    let files = ["--anonymous-secret-file", &secret, "--tokens-file", &tokens];
    let flags = [&["--public", "counts", "--anonymous"], &files[..], more].concat();
    let site = Site::start_without_waiting(1, &flags);
    site.nodes[0].wait_until_ready();
    (site, folder, token.trim().to_owned())
}

#[test]
fn the_first_snippet_has_the_prefix_that_the_node_demands() {
    let name = "the_first_snippet_has_the_prefix_that_the_node_demands";
    let more = ["--cors-origins", "*", "--visitor-prefixes", "a\"<b/,blog/"];
    let site = || node_for_readers("admin", &more);
    browse(name, site, |browser, (site, _, token)| {
        browser.console.expect("status of 401");
        browser.open(&site.page(""));
        log_in(browser, token);
        browser.wait_for_attribute("main", "data-likes", "none");
        browser.wait_for_text("#settings-title", "already set up");
        let html = format!("<!doctype html>{}", browser.text("#snippet").unwrap());
        browser.open(&format!("{}hello", serve_page_with_policy(&html, "script-src *")));
        click_the_snippet(browser, "like-button", &site.nodes[0].url, "a%22%3Cb%2Fhello", None);

        browser.open(&site.page("button.html"));
        browser.wait_for_text("#post-hint", "with blog/");
        choose(browser, "post", "id");
        browser.wait_for_text("#snippet", "post=\"a&#34;&#60;b/POST_ID\"");
    });
}

#[test]
fn a_list_that_lacks_an_entry_is_named_with_its_present_entries() {
    let name = "a_list_that_lacks_an_entry_is_named_with_its_present_entries";
    let more = ["--cors-origins", "https://shop.example", "--kinds", "vote:,👍,\u{2764},it's"];
    let site = || node_for_readers("admin", &more);
    browse(name, site, |browser, (site, _, token)| {
        browser.console.expect("status of 401");
        browser.open(&site.page(""));
        log_in(browser, token);
        browser.open(&site.page("button.html"));
        browser.wait_for_text("#settings", "for the server’s operator");
        assert_eq!(flags(browser), "--kinds 'vote:,👍,\u{2764},it'\\''s,like'");
        choose(browser, "element", "reactions");
        assert_eq!(flags(browser), "--kinds 'vote:,👍,\u{2764},it'\\''s,🎉'");
        choose(browser, "element", "votes");
        browser.wait_for_text("#settings", "allows this snippet on https://shop.example");
        browser.fill("#site", "blog.example");
        assert_eq!(flags(browser), "--cors-origins https://shop.example,https://blog.example");
    });
}

#[test]
fn without_admin_the_pages_say_that_they_cannot_see_the_settings() {
    let name = "without_admin_the_pages_say_that_they_cannot_see_the_settings";
    let site = || node_for_readers("read", &["--cors-origins", "*"]);
    browse(name, site, |browser, (site, _, token)| {
        browser.console.expect("status of 401");
        browser.console.expect("status of 403");
        browser.open(&site.page("button.html"));
        browser.wait_for_text("#settings-title", "can’t see the server’s settings");
        browser.click(".settings a");
        log_in(browser, token);
        browser.wait_for_attribute("main", "data-likes", "none");
        browser.wait_for_text("#settings-title", "can’t see the server’s settings");
        browser.wait_for_text(".settings", "the permission “admin”");
        browser.click(".settings summary");
        accessibility::check(browser, "an empty node whose settings are unseen");
        screenshots::take(browser, "unseen");
    });
}

#[test]
fn a_snippet_keeps_the_counts_of_posts_that_have_likes() {
    let site = || Site::start(1, &[]);
    browse("a_snippet_keeps_the_counts_of_posts_that_have_likes", site, |browser, site| {
        like(&site.nodes[0].url, "blog%2Fbread", "ann");
        browser.open(&site.page("button.html"));
        browser.wait_for_text("#snippet", "POST_ID");
        choose(browser, "post", "page");
        browser.wait_for_text("#post-hint", "would start again at 0");

        link(browser, site, "blog/bread", "https://blog.example/bread/");
        browser.wait_for_text("#snippet", "page=\"blog/\"");
        assert_eq!(flags(browser), "--cors-origins https://blog.example");
    });
}

/// Gives a post a like, logs in, and opens the page "Add to your site".
fn open_with_a_like(browser: &Browser, site: &Site, token: &str, post: &str) {
    let request = agent(TIMEOUT).put(format!("{}/v1/posts/{post}/likes/ann", site.nodes[0].url));
    let answer = request.header("Authorization", format!("Bearer {token}")).send_empty();
    assert_eq!(answer.unwrap().status(), 200);
    browser.console.expect("status of 401");
    browser.open(&site.page(""));
    log_in(browser, token);
    browser.open(&site.page("button.html"));
}

/// Links the post to this address, and opens the page "Add to your site" again.
fn link(browser: &Browser, site: &Site, post: &str, address: &str) {
    browser.open(&site.page(&format!("post.html?post={post}")));
    browser.click("#link");
    browser.fill("#link-pattern", address);
    browser.press(ENTER);
    browser.wait_for_attribute("#visit", "href", address);
    browser.open(&site.page("button.html"));
}

#[test]
fn ids_behind_a_demanded_prefix_are_not_taken_for_paths() {
    let name = "ids_behind_a_demanded_prefix_are_not_taken_for_paths";
    let site = || node_for_readers("admin", &["--visitor-prefixes", "blog/"]);
    browse(name, site, |browser, (site, _, token)| {
        open_with_a_like(browser, site, token, "blog%2F42");
        browser.wait_for_text("#snippet", "post=\"blog/POST_ID\" anonymous");
        browser.wait_for_text("#post-hint", "such as 42.");
        choose(browser, "post", "page");
        browser.wait_for_text("#post-hint", "is at /42, their pages would start again at 0");

        // The whole id is the path, so the snippet `page="blog/"` would repeat the prefix.
        link(browser, site, "blog/42", "https://blog.example/blog/42");
        browser.wait_for_text("#snippet", "post=\"blog/POST_ID\"");
    });
}

#[test]
fn a_blog_with_likes_keeps_its_first_snippet() {
    let site = || node_for_readers("admin", &["--visitor-prefixes", "blog/"]);
    browse("a_blog_with_likes_keeps_its_first_snippet", site, |browser, (site, _, token)| {
        open_with_a_like(browser, site, token, "blog%2Fsoup");
        browser.wait_for_text("#post-hint", "such as blog/soup");
        browser.wait_for_text("#snippet", "page=\"blog/\" anonymous");
    });
}

#[test]
fn the_page_of_a_blogs_post_offers_a_login() {
    let site = || node_for_readers("admin", &[]);
    browse("the_page_of_a_blogs_post_offers_a_login", site, |browser, (site, _, token)| {
        browser.console.expect("status of 401");
        browser.open(&site.page("post.html?post=soup"));
        browser.click("#log-in");
        accessibility::check(browser, "the login on the page of a post");
        screenshots::take(browser, "post-login");
        log_in(browser, token);
        browser.click("#remove");
        browser.wait_for_text("#removal-question", "delete the post “soup”");
    });
}

#[test]
fn a_snippet_keeps_the_longer_prefix_of_the_links() {
    let name = "a_snippet_keeps_the_longer_prefix_of_the_links";
    let site = || node_for_readers("admin", &["--visitor-prefixes", "blog/"]);
    browse(name, site, |browser, (site, _, token)| {
        open_with_a_like(browser, site, token, "blog%2Fen%2Fbread");
        link(browser, site, "blog/en/bread", "https://blog.example/bread/");
        browser.wait_for_text("#snippet", "page=\"blog/en/\"");
        let hint = browser.text("#post-hint").unwrap();
        assert!(hint.ends_with("gets the id blog/en/posts/hello."), "{hint}");
    });
}

#[test]
fn likes_outside_the_first_prefix_get_a_caution() {
    let name = "likes_outside_the_first_prefix_get_a_caution";
    let site = || node_for_readers("admin", &["--visitor-prefixes", "x/,site/"]);
    browse(name, site, |browser, (site, _, token)| {
        open_with_a_like(browser, site, token, "site%2Fbread");
        let caution = "site/bread, so their pages would start again at 0.";
        browser.wait_for_text("#post-hint", caution);
        browser.wait_for_text("#post-hint", "replace x/ with site/");
        browser.wait_for_text("#snippet", "page=\"x/\"");
        choose(browser, "post", "id");
        browser.wait_for_text("#snippet", "post=\"x/POST_ID\"");
        browser.wait_for_text("#post-hint", caution);
    });
}

#[test]
fn a_site_with_logins_and_likes_keeps_its_own_ids() {
    let folder = tempfile::tempdir().unwrap();
    let jwks = folder.path().join("jwks.json").display().to_string();
    let key = serde_json::json!({ "kty": "oct", "alg": "HS256", "k": "abcd".repeat(12) });
    std::fs::write(&jwks, serde_json::json!({ "keys": [key] }).to_string()).unwrap();
    let tokens = folder.path().join("tokens").display().to_string();
    let token = String::from_utf8(run(&["token", "admin", "--add-to", &tokens]).stdout).unwrap();
    let files = ["--jwks-file", &jwks, "--tokens-file", &tokens];
    let flags = [&files[..], &["--public", "counts", "--visitor-prefixes", "site/"]].concat();
    let site = || Site::start_without_waiting(1, &flags);
    browse("a_site_with_logins_and_likes_keeps_its_own_ids", site, |browser, site| {
        site.nodes[0].wait_until_ready();
        open_with_a_like(browser, site, token.trim(), "site%2F42");
        browser.wait_for_text("#snippet", "post=\"site/POST_ID\">");
        choose(browser, "post", "page");
        browser.wait_for_text("#post-hint", "would start again at 0");
    });
}

#[test]
fn the_message_for_a_guest_moves_no_card() {
    let site = || Site::start(1, &[]);
    browse("the_message_for_a_guest_moves_no_card", site, |browser, site| {
        browser.open(&site.page("button.html"));
        browser.wait_for_attribute("#guest", "state", "idle");
        let measure =
            "return [...document.querySelectorAll('.people li, .people like-button, .foot')]
            .map((one) => [one.offsetLeft, one.offsetTop, one.offsetWidth, one.offsetHeight])";
        let before = browser.script(measure, vec![]).unwrap();
        browser.click_within("#guest", "[part=button]");
        browser.wait_for_text("#log", "like-login");
        assert_eq!(browser.script(measure, vec![]).unwrap(), before);
    });
}

#[test]
fn a_snippet_begins_with_its_script_and_breaks_only_between_words() {
    let name = "a_snippet_begins_with_its_script_and_breaks_only_between_words";
    // The words of the snippet that stand on several lines, although they would fit on one.
    let broken_words = "
        const snippet = document.querySelector('#snippet');
        const texts = document.createTreeWalker(snippet, NodeFilter.SHOW_TEXT);
        const broken = [];
        while (texts.nextNode()) {
            for (const word of texts.currentNode.data.matchAll(/\\S+/g)) {
                const range = new Range();
                range.setStart(texts.currentNode, word.index);
                range.setEnd(texts.currentNode, word.index + word[0].length);
                if (word[0].length < 30 && range.getClientRects().length > 1) broken.push(word[0]);
            }
        }
        return broken.join(' ');";
    let site = || Site::start(1, &[]);
    browse(name, site, |browser, site| {
        for page in ["", "button.html"] {
            browser.open(&site.page(page));
            browser.wait_for_text("#snippet", "<like-button");
            assert!(browser.text("#snippet").unwrap().starts_with("<script"));
            for width in [375, 420, 500, 1280] {
                browser.resize((width, 800));
                assert_eq!(browser.script(broken_words, vec![]).unwrap(), "", "at {width} pixels");
            }
        }
    });
}
