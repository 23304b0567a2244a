//! The dashboard and its first snippet, with the settings and the Caddyfile that `likewise init` writes.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use likewise_harness::binary::{self, run};
use likewise_harness::client::fetch;
use likewise_harness::jwt::{now, signed_by};
use likewise_harness::log::Log;
use likewise_harness::process::{Process, free_address};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::browser::{Browser, browse};
use crate::dashboard::log_in;
use crate::driver::find_caddy;
use crate::snippet::{choose, click_the_snippet, flags};
use crate::{accessibility, screenshots};

/// A machine on which `init` has run. Caddy serves the owner's site from a folder, and passes requests to the node.
struct Server {
    /// The origin of the owner's site.
    site: String,
    /// The address of the dashboard behind Caddy.
    dashboard: String,
    _processes: [Process; 2],
    folder: TempDir,
}

fn free_origin() -> String {
    format!("http://{}", free_address())
}

fn spawn(command: &mut Command) -> Process {
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    Process::start(command, &Log::default()).unwrap()
}

impl Server {
    /// Runs `init` with these arguments, and starts the node and Caddy. `with_import` makes Caddy's sites from the folder
    /// in which `init` has written its files, and from the lines that serve the owner's pages.
    fn start(
        caddy: &Path,
        form: &[&str],
        node: &str,
        with_import: impl Fn(&str, &str) -> String,
    ) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name).display().to_string();
        let port = free_address().port().to_string();
        let places = ["--dir", &path("settings"), "--backup", &path("backup"), "--port", &port];
        let output = run(&[&["init"], form, &places].concat());
        assert!(output.status.success(), "{output:?}");

        fs::create_dir(path("pages")).unwrap();
        let settings = path("settings");
        let pages = format!("root * {}\nfile_server", path("pages"));
        let options = "{\nadmin off\nauto_https off\ndefault_bind 127.0.0.1\n}";
        fs::write(path("Caddyfile"), format!("{options}\n{}\n", with_import(&settings, &pages)))
            .unwrap();
        let mut proxy = Command::new(caddy);
        proxy.args(["run", "--config", &path("Caddyfile")]);
        proxy.envs(["HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"].map(|name| (name, folder.path())));
        let serve = ["serve", "--config", &path("settings/likewise.toml")];
        let processes = [spawn(binary::command().args(serve)), spawn(&mut proxy)];
        wait_until("the node is ready behind Caddy", TIMEOUT, || {
            let (status, body) = fetch(&format!("{node}/readyz"))?;
            check(status == 200, || format!("{status} {body}"))
        });
        let [_, site, "--at", dashboard] = *form else { panic!("{form:?} names no dashboard") };
        let [site, dashboard] = [site, dashboard].map(str::to_owned);
        Self { site, dashboard, _processes: processes, folder }
    }

    fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Logs in to the dashboard, which must say that nothing is missing, and on which `sites` the snippet works.
    /// Returns the first snippet.
    fn first_snippet(&self, browser: &Browser, sites: &str, screenshot: &str) -> String {
        browser.console.expect("status of 401");
        // Caddy hides the metrics, and the site has no icon.
        browser.console.expect("/metrics ");
        browser.console.expect("/favicon.ico ");
        browser.open(&format!("{}/", self.dashboard));
        log_in(browser, fs::read_to_string(self.file("settings/admin.token")).unwrap().trim());
        browser.wait_for_attribute("main", "data-likes", "none");
        browser.wait_for_text("#settings-title", "already set up");
        browser.wait_for_text(".settings", sites);
        accessibility::check(browser, "an empty node that is set up");
        screenshots::take(browser, screenshot);
        browser.text("#snippet").unwrap()
    }

    /// Publishes a snippet on the site, clicks there, and waits until the node has the like.
    fn click(&self, browser: &Browser, snippet: &str, tag: &str, post: &str) {
        let html = format!("<!doctype html><meta charset=utf-8><title>A site</title>{snippet}");
        fs::create_dir(self.file("pages").join(tag)).unwrap();
        fs::write(self.file("pages").join(tag).join("index.html"), html).unwrap();
        browser.open(&format!("{}/{tag}/", self.site));
        let token = fs::read_to_string(self.file("settings/admin.token")).unwrap();
        click_the_snippet(browser, tag, &self.dashboard, post, Some(token.trim()));
    }

    /// Opens "Add to your site", on which only votes need another setting, and returns the snippet for reactions.
    fn snippet_of_reactions(&self, browser: &Browser, screenshot: &str) -> String {
        browser.open(&format!("{}/ui/button.html", self.dashboard));
        browser.wait_for_text("#settings-title", "already set up");
        choose(browser, "element", "votes");
        assert_eq!(flags(browser), "--kinds like,👍,❤️,🎉,vote:up,vote:down");
        screenshots::take(browser, screenshot);
        choose(browser, "element", "reactions");
        browser.wait_for_text("#settings-title", "already set up");
        browser.text("#snippet").unwrap()
    }
}

#[test]
fn the_snippets_work_after_init_blog() {
    let name = "the_snippets_work_after_init_blog";
    let Some(caddy) = find_caddy(name) else { return };
    let (site, node) = (free_origin(), free_origin());
    let sites =
        |folder: &str, pages: &str| format!("import {folder}/Caddyfile\n{site} {{\n{pages}\n}}");
    let start = || Server::start(&caddy, &["blog", &site, "--at", &node], &node, sites);
    browse(name, start, |browser, server| {
        let snippet = server.first_snippet(browser, &site, "init-blog");
        server.click(browser, &snippet, "like-button", "blog%2Flike-button");
        let snippet = server.snippet_of_reactions(browser, "init-blog-votes");
        server.click(browser, &snippet, "like-reactions", "blog%2Flike-reactions");
    });
}

#[test]
fn the_snippets_work_after_init_logins() {
    let name = "the_snippets_work_after_init_logins";
    let Some(caddy) = find_caddy(name) else { return };
    let (site, dashboard) = (free_origin(), free_origin());
    let sites = |folder: &str, pages: &str| {
        format!(
            "import {folder}/dashboard.caddyfile\n{site} {{\nimport {folder}/Caddyfile\n{pages}\n}}"
        )
    };
    let form = ["logins", &site, "--at", &dashboard];
    let start = || Server::start(&caddy, &form, &format!("{site}/likes"), sites);
    browse(name, start, |browser, server| {
        let keys = fs::read(server.file("settings/jwks.json")).unwrap();
        let keys: Value = serde_json::from_slice(&keys).unwrap();
        let secret = URL_SAFE_NO_PAD.decode(keys["keys"][0]["k"].as_str().unwrap()).unwrap();
        let posts = ["site/like-button", "site/like-reactions"];
        let claims =
            json!({ "sub": "7", "iss": site, "aud": "likes", "exp": now() + 600, "posts": posts });
        let token = signed_by(&secret, &json!({ "alg": "HS256" }), &claims);
        fs::write(server.file("pages/like-token"), json!({ "token": token }).to_string()).unwrap();

        let snippet = server.first_snippet(browser, "passes /likes/", "init-logins");
        assert!(snippet.contains("from \"/likes/like-button.js\""), "{snippet}");
        server.click(browser, &snippet, "like-button", "site%2Flike-button");
        let snippet = server.snippet_of_reactions(browser, "init-logins-votes");
        server.click(browser, &snippet, "like-reactions", "site%2Flike-reactions");
    });
}
