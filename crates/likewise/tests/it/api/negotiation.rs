//! What caches, proxies, browsers and monitoring tools read from headers.

use super::client::{Client, Served};
use crate::crowd::named;
use crate::sharded::address;

fn accepting(client: &mut Client, path: &str, accept: &str) -> (u16, String, String) {
    let answer = client.request("GET", path, &[("accept", accept)], b"");
    assert_eq!(answer.header("vary"), Some("accept"), "{path}");
    let media_type = answer.header("content-type").unwrap_or_default().to_owned();
    (answer.status, media_type, answer.text().to_owned())
}

#[test]
fn no_cache_serves_old_likes() {
    let served = Served::start();
    let mut client = served.client();
    client.put("/v1/posts/p/likes/ann");
    for (path, expected) in [
        // It has an ETag, with which a cache can ask for changes.
        ("/v1/posts/p", "no-cache"),
        ("/v1/posts/p/likes", "no-store"),
        ("/v1/posts/p/likes/ann", "no-store"),
        ("/v1/users/ann/likes", "no-store"),
        ("/v1/top", "no-store"),
        ("/likes?post=p", "no-store"),
        ("/readyz", "no-store"),
        ("/v1/posts/p?x=1", "no-store"),
        ("/nowhere", "no-store"),
    ] {
        assert_eq!(client.get(path).header("cache-control"), Some(expected), "{path}");
    }
}

#[test]
fn no_proxy_compresses_a_stream() {
    let served = Served::start();
    for path in ["/v1/events?post=p", "/v1/posts/p/events", "/v1/cluster/events"] {
        let stream = ureq::get(format!("http://{}{path}", served.address)).call().unwrap();
        assert_eq!(stream.headers()["cache-control"], "no-store, no-transform", "{path}");
        assert_eq!(stream.headers()["content-encoding"], "identity", "{path}");
    }
}

#[test]
fn a_client_chooses_the_format_by_its_accept_header() {
    let served = Served::start();
    let mut client = served.client();
    let mut media_type = |path, accept| accepting(&mut client, path, accept).1;
    for (accept, expected) in [
        ("*/*", "text/plain; charset=utf-8"),
        ("application/json;q=0.1, text/plain", "text/plain; charset=utf-8"),
        ("application/json, text/plain, */*", "application/json"),
    ] {
        assert_eq!(media_type("/likes?post=p", accept), expected, "{accept}");
    }
    assert_eq!(media_type("/", "application/json, text/html;q=0.9"), "application/json");
    assert_eq!(accepting(&mut client, "/", "text/html,*/*;q=0.8").0, 303);
}

#[test]
fn metrics_are_in_the_older_format_unless_a_client_asks_for_openmetrics() {
    let served = Served::start();
    let mut client = served.client();
    client.get("/livez");
    let (_, media_type, text) = accepting(&mut client, "/metrics", "*/*");
    assert_eq!(media_type, "text/plain; version=0.0.4; charset=utf-8");
    assert!(
        text.contains("\n# TYPE likewise_http_requests_total counter\n") && !text.contains("# EOF")
    );
    // As Prometheus asks.
    let accept =
        "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.4,*/*;q=0.1";
    let (_, media_type, text) = accepting(&mut client, "/metrics", accept);
    assert!(media_type.starts_with("application/openmetrics-text; "), "{media_type}");
    assert!(
        text.contains("\n# TYPE likewise_http_requests counter\n") && text.ends_with("# EOF\n")
    );
}

#[test]
fn metrics_are_compressed_for_clients_that_accept_it() {
    let served = Served::start();
    let get = |accepted| {
        served.client().request("GET", "/metrics", &[("accept-encoding", accepted)], b"")
    };
    assert_eq!(get("gzip;q=0, br").header("content-encoding"), None);
    let answer = get("br, gzip");
    assert_eq!(answer.header("content-encoding"), Some("gzip"));
    let after_header = &answer.body[10..];
    let text = miniz_oxide::inflate::decompress_to_vec(after_header).unwrap();
    assert!(String::from_utf8(text).unwrap().contains("\nlikewise_ready 1\n"));
}

#[test]
fn a_condition_that_would_be_ignored_is_refused() {
    let served = Served::start();
    let mut client = served.client();
    for header in ["if-match", "if-unmodified-since"] {
        let path = "/v1/posts/p/likes/ann";
        let answer = client.request("PUT", path, &[(header, "\"1\"")], b"");
        assert!(answer.problem(412, "precondition-failed").contains("`seen`"));
        assert_eq!(client.request("GET", path, &[(header, "\"1\"")], b"").json()["liked"], false);
    }
}

#[test]
fn a_timeout_without_a_consistency_level_is_accepted_on_a_local_node() {
    let served = Served::start();
    let mut client = served.client();
    assert_eq!(client.put("/v1/posts/p/likes/ann?timeout=500ms").json()["liked"], true);
    client.get("/v1/posts/p?timeout=500ms&consistency=local").problem(400, "invalid-parameter");
    client.get("/v1/posts/p?timeout=soon").problem(400, "invalid-parameter");
}

#[test]
fn an_id_that_a_proxy_has_decoded_is_explained() {
    let served = Served::start();
    let detail = served.client().get("/v1/posts/https:/a.example/b").problem(404, "not-found");
    assert!(detail.contains("percent-encode them as %2F"), "{detail}");
}

/// An `EventSource` stops for good after an error.
#[test]
fn a_browser_is_told_when_to_open_its_stream_again() {
    let mut node = named("unused".as_ref()).with(&["--in-memory", "--drain-delay", "5m"]).start();
    node.wait_until_ready();
    node.terminate();
    node.wait_for_log("not ready any more");
    let mut browser = Client::connect(address(&node));
    let mut other = Client::connect(address(&node));
    for path in ["/v1/posts/p/events", "/v1/events", "/v1/cluster/events"] {
        let answer = browser.request("GET", path, &[("accept", "text/event-stream")], b"");
        assert_eq!((answer.status, answer.text()), (200, "retry: 3000\n\n"), "{path}");
        other.get(path).problem(503, "shutting-down");
    }
}
