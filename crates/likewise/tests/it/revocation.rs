//! A revoked token stops working everywhere, also in the requests that are in progress.

use std::fs;
use std::io::Read;
use std::path::PathBuf;

use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use tempfile::TempDir;

use crate::api::access::{line, token};
use crate::api::client::{Answer, Client};

mod slips;

const LEAKED: &str = "leaked";
const KEPT: &str = "kept";

/// A node with two admin tokens.
struct Site {
    node: Node,
    file: PathBuf,
    _folder: TempDir,
}

impl Site {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("tokens");
        fs::write(&file, [LEAKED, KEPT].map(|name| line("admin", &token(name))).concat()).unwrap();
        let flags = ["--tokens-file", file.to_str().unwrap()];
        Self { node: Node::start(&folder.path().join("data"), &flags), file, _folder: folder }
    }

    fn client(&self) -> Client {
        Client::connect(self.node.url.trim_start_matches("http://").parse().unwrap())
    }

    fn ask(&self, name: &str, method: &str, path: &str) -> Answer {
        self.client().request(method, path, &[("authorization", &bearer(name))], b"")
    }

    fn wait_for_status(&self, name: &str, status: u16) {
        wait_until(&format!("the token {name} gets {status}"), TIMEOUT, || {
            let found = self.ask(name, "GET", "/v1/total").status;
            check(found == status, || found.to_string())
        });
    }

    fn revoke(&self) {
        fs::write(&self.file, line("admin", &token(KEPT))).unwrap();
        self.node.reload();
        self.wait_for_status(LEAKED, 401);
    }
}

fn bearer(name: &str) -> String {
    format!("Bearer {}", token(name))
}

#[test]
fn the_last_token_can_be_revoked_and_the_node_starts_without_one() {
    let mut site = Site::start();
    fs::write(&site.file, "# No token is left.\n").unwrap();
    site.wait_for_status(LEAKED, 401);
    site.node.expect_log("accepts no token");

    site.node.stop();
    site.node.restart();
    assert_eq!(site.ask(LEAKED, "GET", "/v1/export").status, 401);
    assert_eq!(site.client().get("/v1/export").status, 401);

    fs::write(&site.file, line("admin", &token(KEPT))).unwrap();
    site.wait_for_status(KEPT, 200);
}

#[test]
fn a_missing_file_ends_the_streams() {
    let site = Site::start();
    let mut stream = site.client();
    let head =
        stream.request_head("GET", "/v1/cluster/events", &[("authorization", &bearer(LEAKED))]);
    assert_eq!(head.status, 200);
    fs::remove_file(&site.file).unwrap();
    site.wait_for_status(LEAKED, 503);
    // This returns only at the end of the stream.
    assert!(!stream.chunks().is_empty());
}

#[test]
fn streams_end_and_tell_nothing_more() {
    let site = Site::start();
    let open = |name: &str, path: &str| {
        let mut client = site.client();
        let head = client.request_head("GET", path, &[("authorization", &bearer(name))]);
        assert_eq!(head.status, 200, "{path}");
        client
    };
    let paths = [
        "/v1/events",
        "/v1/posts/p/events",
        "/v1/events?post=p&changes=false",
        "/v1/cluster/events",
    ];
    let streams = paths.map(|path| open(LEAKED, path));
    let mut kept = open(KEPT, "/v1/events").into_stream();
    site.revoke();
    assert_eq!(site.ask(KEPT, "PUT", "/v1/posts/p/likes/secret").status, 200);

    for (path, mut stream) in paths.into_iter().zip(streams) {
        let text = String::from_utf8(stream.chunks()).unwrap();
        assert!(!text.contains("secret") && !text.contains("\"likes\":1"), "{path}: {text}");
    }
    let mut text = Vec::new();
    while !text.ends_with(b"secret") {
        text.push(0);
        let last = text.len() - 1;
        kept.read_exact(&mut text[last..]).unwrap();
    }
}

#[test]
fn a_long_poll_gets_no_later_change() {
    let site = Site::start();
    let mut page = site.ask(LEAKED, "GET", "/v1/changes").json();
    while page["more"] == true {
        let path = format!("/v1/changes?after={}", page["next"].as_str().unwrap());
        page = site.ask(LEAKED, "GET", &path).json();
    }
    let path = format!("/v1/changes?wait=30s&after={}", page["next"].as_str().unwrap());
    let mut poll = site.client();
    poll.send_request("GET", &path, &[("authorization", &bearer(LEAKED))], b"");
    wait_until("the poll has arrived", TIMEOUT, || {
        let metrics = site.client().get("/metrics");
        check(metrics.text().contains("in_flight 2\n"), || {
            "only this request is in flight".to_owned()
        })
    });
    site.revoke();
    assert_eq!(site.ask(KEPT, "PUT", "/v1/posts/p/likes/secret").status, 200);
    assert_eq!(poll.answer("GET").status, 401);
}

#[test]
fn an_upload_writes_no_later_line() {
    let site = Site::start();
    let like = "{\"post\":\"p\",\"user\":\"late\"}\n";
    let length = like.len().to_string();
    let mut upload = site.client();
    let headers = [
        ("authorization", &*bearer(LEAKED)),
        ("content-length", &length),
        ("expect", "100-continue"),
    ];
    assert_eq!(upload.request_head("POST", "/v1/likes", &headers).status, 100);
    site.revoke();
    upload.send(like.as_bytes());
    assert_eq!(upload.answer("POST").status, 401);
    assert_eq!(site.ask(KEPT, "GET", "/v1/posts/p").json()["likes"], 0);
}

#[test]
fn a_download_breaks_off() {
    let site = Site::start();
    // The export must be larger than the buffers of the sockets.
    let like = |number| format!("{{\"post\":\"{number:x<500}\",\"user\":\"{:x<500}\"}}\n", "");
    let likes: String = (0..12_000).map(like).collect();
    let written = site.client().request(
        "POST",
        "/v1/likes",
        &[("authorization", &bearer(KEPT))],
        likes.as_bytes(),
    );
    assert_eq!(written.json()["accepted"], 12_000);

    let address = site.node.url.trim_start_matches("http://").parse().unwrap();
    let mut download = Client::with_small_buffer(address);
    let head = download.request_head("GET", "/v1/export", &[("authorization", &bearer(LEAKED))]);
    assert_eq!(head.status, 200);
    site.revoke();
    assert!(download.is_truncated());
}
