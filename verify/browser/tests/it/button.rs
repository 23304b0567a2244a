//! The like button, on a page of another site and on its own page.

use likewise_harness::binary::run;
use likewise_harness::client::get;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use crate::browser::{Browser, INSECURE_HOST, TAB, browse};
use crate::relay::Relay;
use crate::site::{RESETS, Site, like, likes, reset, serve_page};
use crate::{accessibility, screenshots};

/// The button in the shadow root of the element with this id.
struct Button<'a> {
    browser: &'a Browser,
    id: &'static str,
}

impl Button<'_> {
    /// Evaluates a script with the element as `host` and its button as `button`.
    fn script(&self, body: &str) -> Value {
        let script = format!(
            "const host = document.getElementById(arguments[0]);
             const button = host.shadowRoot.querySelector('[part=button]');
             {body}"
        );
        self.browser.script(&script, vec![json!(self.id)]).unwrap()
    }

    /// Whether the button is pressed, the state of the element, and its count.
    fn status(&self) -> (bool, String, Option<u64>) {
        let status = self.script(
            "const count = host.shadowRoot.querySelector('[part=count]').textContent;
             return [button.getAttribute('aria-pressed') === 'true', host.getAttribute('state'), count];",
        );
        let count = status[2].as_str().and_then(|count| count.parse().ok());
        (status[0] == true, status[1].as_str().unwrap_or_default().to_owned(), count)
    }

    fn wait_until_state(&self, pressed: bool, state: &str, count: u64) {
        let wanted = (pressed, state.to_owned(), Some(count));
        wait_until(&format!("the button of {} shows {wanted:?}", self.id), TIMEOUT, || {
            let status = self.status();
            check(status == wanted, || format!("{status:?}"))
        });
    }

    fn click(&self) {
        self.browser.click_within(&format!("#{}", self.id), "[part=button]");
    }
}

/// A page of another origin, with a button for Ann and one for Bob.
fn page_of_other_origin(node: &str, token: Option<&str>) -> String {
    let token = token.map_or_else(String::new, |token| {
        format!("<script type=module>import {{ LikeButton }} from '{node}/like-button.js'; LikeButton.token = '{token}'</script>")
    });
    let html = format!(
        "<!doctype html><html lang=en><title>Another site</title>{token}
         <script type=module src='{node}/like-button.js'></script>
         <h1>Another site</h1>
         <like-button id=ann post=hello user=ann label='Like as Ann'></like-button>
         <like-button id=bob post=hello user=bob label='Like as Bob'></like-button></html>"
    );
    serve_page(&html)
}

/// A node that allows requests from all origins.
fn node_with_cors() -> Site {
    Site::start(1, &["--cors-origins", "*"])
}

fn wait_until_stored(site: &Site, user: &str, wanted: (bool, u64)) {
    wait_until(&format!("the node stores {wanted:?} for {user}"), TIMEOUT, || {
        let stored = likes(&site.nodes[0].url, "hello", user)?;
        check(stored == wanted, || format!("{stored:?}"))
    });
}

#[test]
fn a_button_on_another_site_shows_a_like_immediately() {
    let test = "a_button_on_another_site_shows_a_like_immediately";
    browse(test, node_with_cors, |browser, site| {
        let node = &site.nodes[0].url;
        browser.open(&page_of_other_origin(node, None));
        let [ann, bob] = ["ann", "bob"].map(|id| Button { browser, id });
        ann.wait_until_state(false, "idle", 0);
        bob.wait_until_state(false, "idle", 0);
        // The page can't have waited for the node if it shows this in the same task.
        let immediately =
            ann.script("button.click(); return [button.ariaPressed, host.getAttribute('state')]");
        assert_eq!(immediately, json!(["true", "saving"]));
        ann.wait_until_state(true, "idle", 1);
        bob.wait_until_state(false, "idle", 1);
        wait_until_stored(site, "ann", (true, 1));
        bob.click();
        bob.wait_until_state(true, "idle", 2);
        ann.wait_until_state(true, "idle", 2);
        like(node, "hello", "carl");
        ann.wait_until_state(true, "idle", 3);

        // After several quick clicks, the last one counts.
        ann.script("button.click(); button.click(); return 0");
        ann.wait_until_state(true, "idle", 3);
        ann.script("for (let click = 0; click < 11; click += 1) button.click(); return 0");
        ann.wait_until_state(false, "idle", 2);
        bob.wait_until_state(true, "idle", 2);
        wait_until("the node stores the last click", TIMEOUT, || {
            let stored = likes(node, "hello", "ann")?;
            check(!stored.0, || format!("{stored:?}"))
        });
    });
}

/// A browser opens only six connections to a node, and the two buttons of each window want a stream each.
fn click_in_windows(browser: &Browser, page: &str, windows: u64) {
    for likes in 0..windows {
        browser.open_window(page);
        let is_hidden = browser.script("return document.hidden", vec![]).unwrap();
        assert_eq!(is_hidden, false, "only visible windows have streams");
        let [ann, bob] = ["ann", "bob"].map(|id| Button { browser, id });
        ann.wait_until_state(likes % 2 == 1, "idle", likes % 2);
        bob.wait_until_state(false, "idle", likes % 2);
        ann.click();
        ann.wait_until_state(likes % 2 == 0, "idle", 1 - likes % 2);
    }
}

#[test]
fn buttons_in_many_windows_leave_connections_for_clicks() {
    let test = "buttons_in_many_windows_leave_connections_for_clicks";
    browse(test, node_with_cors, |browser, site| {
        click_in_windows(browser, &page_of_other_origin(&site.nodes[0].url, None), 8);
    });
}

#[test]
fn buttons_on_an_insecure_site_leave_connections_for_clicks() {
    let test = "buttons_on_an_insecure_site_leave_connections_for_clicks";
    browse(test, node_with_cors, |browser, site| {
        let page = page_of_other_origin(&site.nodes[0].url, None);
        let page = page.replace("127.0.0.1", INSECURE_HOST);
        click_in_windows(browser, &page, 5);
        assert_eq!(browser.script("return isSecureContext", vec![]).unwrap(), false);
    });
}

#[test]
fn a_button_in_a_link_likes_and_stays_on_the_page() {
    let test = "a_button_in_a_link_likes_and_stays_on_the_page";
    browse(test, node_with_cors, |browser, site| {
        let node = &site.nodes[0].url;
        // A proxy that holds back all events.
        let html = format!(
            "<!doctype html><html lang=en><title>Links</title><h1>Links</h1>
             <script>
               const fetched = window.fetch;
               window.fetch = (url, options) =>
                 String(url).includes('/v1/events') ? new Promise(() => {{}}) : fetched(url, options);
             </script>
             <script type=module src='{node}/like-button.js'></script>
             <a href='#left'><like-button id=ann post=hello user=ann label='Like as Ann'></like-button></a></html>"
        );
        like(node, "hello", "bob");
        browser.open(&serve_page(&html));
        let ann = Button { browser, id: "ann" };
        ann.wait_until_state(false, "idle", 1);
        ann.click();
        ann.wait_until_state(true, "idle", 2);
        assert_eq!(browser.script("return location.hash", vec![]).unwrap(), "");
    });
}

#[test]
fn a_like_with_a_lost_response_counts_once() {
    let set_up = || {
        let site = node_with_cors();
        let relay = Relay::to(&site.nodes[0].url);
        (site, relay)
    };
    browse("a_like_with_a_lost_response_counts_once", set_up, |browser, (site, relay)| {
        browser.open(&page_of_other_origin(&relay.url, None));
        let ann = Button { browser, id: "ann" };
        ann.wait_until_state(false, "idle", 0);
        browser.console.expect("ERR_EMPTY_RESPONSE");
        browser.console.expect("CORS policy");
        browser.console.expect("ERR_FAILED");
        relay.drop_responses(2);
        ann.click();
        ann.wait_until_state(true, "idle", 1);
        wait_until_stored(site, "ann", (true, 1));
        let writes = relay.writes();
        let first = writes.first().expect("a write has reached the node");
        assert!(first.starts_with("PUT ") && first.contains("seen=0"), "{writes:?}");
        assert!(
            writes.iter().all(|write| write == first),
            "a retry differs from the first request: {writes:?}"
        );
        relay.drop_responses(1);
        ann.script("button.click(); button.click(); button.click(); return 0");
        ann.wait_until_state(false, "idle", 0);
        wait_until("the node stores the last click", TIMEOUT, || {
            let stored = likes(&site.nodes[0].url, "hello", "ann")?;
            check(!stored.0, || format!("{stored:?}"))
        });
        let writes = relay.writes();
        let last = writes.last().unwrap();
        assert!(last.starts_with("DELETE ") && last.contains("seen="), "{writes:?}");
    });
}

#[test]
fn the_first_click_after_a_clear_counts() {
    browse("the_first_click_after_a_clear_counts", node_with_cors, |browser, site| {
        let node = &site.nodes[0].url;
        // Without events the button keeps its old version. A failed write makes the outcome of a click uncertain.
        let html = format!(
            "<!doctype html><html lang=en><title>Cleared</title><h1>Cleared</h1>
             <script>
               const fetched = window.fetch;
               window.fetch = async (url, options) => {{
                 if (String(url).includes('/v1/events')) await new Promise(() => {{}});
                 if (options.method === 'PUT' && window.failures-- > 0) throw new TypeError('lost');
                 return fetched(url, options);
               }};
             </script>
             <script type=module src='{node}/like-button.js'></script>
             <like-button id=ann post=hello user=ann></like-button></html>"
        );
        browser.open(&serve_page(&html));
        let ann = Button { browser, id: "ann" };
        for failures in [1, 0] {
            for path in RESETS {
                ann.wait_until_state(false, "idle", 0);
                reset(node, path);
                ann.script(&format!("return window.failures = {failures}"));
                ann.click();
                ann.wait_until_state(true, "idle", 1);
                assert!(likes(node, "hello", "ann").unwrap().0, "{path}");
                ann.click();
            }
        }
    });
}

/// A node that allows requests from all origins, and a token with read permission.
fn node_with_read_token() -> (Site, tempfile::TempDir, String) {
    let output = run(&["token", "read"]);
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    std::fs::write(&tokens, output.stderr).unwrap();
    let more = ["--cors-origins", "*", "--tokens-file", tokens.to_str().unwrap()];
    let token = String::from_utf8(output.stdout).unwrap().trim().to_owned();
    (Site::start_without_waiting(1, &more), folder, token)
}

#[test]
fn a_button_reverts_a_like_that_is_refused() {
    browse(
        "a_button_reverts_a_like_that_is_refused",
        node_with_read_token,
        |browser, (site, _, token)| {
            browser.open(&page_of_other_origin(&site.nodes[0].url, Some(token)));
            let ann = Button { browser, id: "ann" };
            ann.wait_until_state(false, "idle", 0);
            browser.console.expect("status of 403");
            browser.console.expect("was not saved");
            browser.script(
            "document.addEventListener('like-error', ({ detail }) => { window.refused = detail.status })",
            vec![],
        ).unwrap();
            ann.click();
            ann.wait_until_state(false, "error", 0);
            assert_eq!(browser.script("return window.refused", vec![]).unwrap(), 403);
            let alert =
                ann.script("return host.shadowRoot.querySelector('[role=alert]').textContent");
            assert!(!alert.as_str().unwrap().is_empty(), "the error is not announced");
        },
    );
}

#[test]
fn a_like_waits_while_its_node_is_down() {
    let test = "a_like_waits_while_its_node_is_down";
    browse(test, node_with_cors, |browser, site| {
        browser.open(&page_of_other_origin(&site.nodes[0].url, None));
        let ann = Button { browser, id: "ann" };
        ann.wait_until_state(false, "idle", 0);
        let broken =
            ["CONNECTION_REFUSED", "CONNECTION_RESET", "EMPTY_RESPONSE", "INCOMPLETE_CHUNKED"];
        for part in broken {
            browser.console.expect(part);
        }
        site.nodes[0].kill();
        ann.click();
        ann.wait_until_state(true, "waiting", 1);
        let alert = ann.script("return host.shadowRoot.querySelector('[role=alert]').textContent");
        assert_eq!(alert, "Not saved yet");
        site.nodes[0].restart();
        site.nodes[0].wait_until_ready();
        ann.wait_until_state(true, "idle", 1);
        wait_until_stored(site, "ann", (true, 1));
    });
}

#[test]
fn the_page_of_the_button_is_accessible_and_responsive() {
    let start = || Site::start(1, &[]);
    browse("the_page_of_the_button_is_accessible_and_responsive", start, |browser, site| {
        let address = site.page("button.html");
        accessibility::check_size(browser, &address);
        let [ann, bob] = ["ann", "bob"].map(|id| Button { browser, id });
        ann.wait_until_state(false, "idle", 0);
        // The tab key reaches Ann's button first.
        let focus = "let at = document.activeElement; return at === document.getElementById('ann')";
        wait_until("the tab key reaches the button", TIMEOUT, || {
            browser.press(TAB);
            check(browser.script(focus, vec![])? == true, || "the focus is elsewhere".to_owned())
        });
        browser.press(" ");
        ann.wait_until_state(true, "idle", 1);
        bob.wait_until_state(false, "idle", 1);
        accessibility::check(browser, "the page of the button");
        screenshots::take(browser, "button");
        browser.click("#star svg");
        browser.wait_for_text("#log", "kind: star, liked: true");
        let total = get(&format!("{}/v1/total?kind=*", site.nodes[0].url)).unwrap();
        assert_eq!(total["likes"], 0, "a preview has left a like");
    });
}
