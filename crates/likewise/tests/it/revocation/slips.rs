//! An operator revokes a secret, and makes a mistake in its file, or moves the file away.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use likewise_access::anonymous;
use likewise_harness::jwt::{JWKS, golden};
use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;
use tempfile::TempDir;

use crate::access::{redis, replace, request, written};
use crate::api::access::{line, token};
use crate::api::client::Client;

const FILES: [&str; 3] = ["tokens", "jwks.json", "secret"];

/// A node with all three files.
struct Site {
    node: Node,
    /// For each of the [`FILES`], a token that depends on that file.
    tokens: [String; 3],
    folder: TempDir,
}

impl Site {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let listed = ["leaked", "kept"].map(|name| line("admin", &token(name))).concat();
        let texts = [listed, JWKS.to_owned(), anonymous::generate().unwrap()];
        let [tokens, keys, secret] =
            std::array::from_fn(|index| written(folder.path(), FILES[index], &texts[index]).1);
        let flags = [
            &format!("--tokens-file={tokens}"),
            &format!("--jwks-file={keys}"),
            &format!("--anonymous-secret-file={secret}"),
            "--jwt-audience=likewise",
            "--anonymous",
            "--redis=127.0.0.1:0",
        ];
        let node = Node::start(&folder.path().join("data"), &flags);
        let tokens = [token("leaked"), golden("HS256"), new_visitor(&node).unwrap()];
        Self { node, tokens, folder }
    }

    fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn status(&self, token: &str) -> u16 {
        request(&self.node, "GET", "/v1/posts/p", token).status
    }

    fn statuses(&self) -> [u16; 3] {
        self.tokens.each_ref().map(|token| self.status(token))
    }

    fn reload_until(&self, expected: [u16; 3]) {
        self.node.reload();
        wait_until(&format!("the tokens get {expected:?}"), TIMEOUT, || {
            let found = self.statuses();
            check(found == expected, || format!("{found:?}"))
        });
    }
}

/// The token of a new anonymous visitor, or the status of the refusal.
fn new_visitor(node: &Node) -> Result<String, u16> {
    let mut client = Client::connect(node.url.trim_start_matches("http://").parse().unwrap());
    let answer = client.request("POST", "/v1/visitors", &[], b"");
    if answer.status != 200 {
        return Err(answer.status);
    }
    Ok(answer.json()["token"].as_str().unwrap().to_owned())
}

#[test]
fn a_mistake_in_a_file_keeps_only_the_secrets_that_are_still_there() {
    let mut site = Site::start();
    let kept = token("kept");
    let lines = format!("leaked on Monday\n{}admin {kept}\n", line("admin", &kept));
    replace(&site.file("tokens"), &lines);
    site.reload_until([401, 200, 200]);
    assert_eq!(site.status(&kept), 200);
    let message = site.node.wait_for_log("using only the valid part");
    assert!(message.contains("line 1 must start") && message.contains("line 3 must"), "{message}");
    assert!(!message.contains(&kept), "{message}");

    let set: Value = serde_json::from_str(JWKS).unwrap();
    replace(&site.file("jwks.json"), &format!(r#"{{"keys": [{},]}}"#, set["keys"][1]));
    site.reload_until([401, 401, 200]);
    assert_eq!(site.status(&golden("RS256")), 200);

    replace(&site.file("secret"), &format!("leaked\n{}", anonymous::generate().unwrap()));
    site.reload_until([401, 401, 401]);
    assert_eq!(site.status(&new_visitor(&site.node).unwrap()), 200);
    site.node.wait_for_metric("likewise_files_stale", TIMEOUT, |count| count > 2.0);

    site.node.stop();
    assert!(site.node.try_start().unwrap_err().contains("line 1 must start"));
}

#[test]
fn only_the_clients_of_a_missing_file_are_told_to_retry_on_both_ports() {
    let site = Site::start();
    for (index, name) in FILES.into_iter().enumerate() {
        let token = &site.tokens[index];
        let mut expected = [200; 3];
        expected[index] = 503;
        fs::rename(site.file(name), site.file("aside")).unwrap();
        site.reload_until(expected);
        let answer = request(&site.node, "GET", "/v1/posts/p", token);
        assert!(answer.text().contains("/problems/keys-unavailable"), "{answer:?}");
        let [reply] = redis(&site.node, [&format!("AUTH {token}")]);
        assert!(reply.starts_with("-TRYAGAIN "), "{name}: {reply}");
        assert_eq!(new_visitor(&site.node).err(), (name == "secret").then_some(503));

        fs::rename(site.file("aside"), site.file(name)).unwrap();
        site.reload_until([200; 3]);
    }
}

#[test]
fn no_request_fails_while_an_editor_replaces_the_files_again_and_again() {
    let site = Site::start();
    let texts = FILES.map(|name| fs::read(site.file(name)).unwrap());
    // The files are missing for most of the time, so several checks in a row find none.
    let end = Instant::now() + Duration::from_secs(7);
    while Instant::now() < end {
        FILES.iter().for_each(|name| fs::remove_file(site.file(name)).unwrap());
        std::thread::sleep(Duration::from_millis(50));
        let meanwhile = site.statuses();
        FILES.iter().zip(&texts).for_each(|(name, text)| fs::write(site.file(name), text).unwrap());
        std::thread::sleep(Duration::from_millis(20));
        assert_eq!([meanwhile, site.statuses()], [[200; 3]; 2]);
    }
}
