//! What visitors hold at a time: bytes, requests and streams.

use super::*;

const MIB: usize = 1 << 20;

/// Announces a body without sending it. The status is 100 if the node waits for the body.
fn begin(node: &Node, user: &str, path: &str, bytes: usize) -> (Answer, Client) {
    let Caller { mut client, bearer } = connect(node, user);
    let length = bytes.to_string();
    let headers =
        [("authorization", &*bearer), ("content-length", &length), ("expect", "100-continue")];
    (client.request("POST", path, &headers, b""), client)
}

#[track_caller]
fn hold(node: &Node, user: &str, path: &str, bytes: usize) -> Client {
    let (answer, client) = begin(node, user, path, bytes);
    assert_eq!(answer.status, 100, "{}", answer.text());
    client
}

fn wait_until_buffered(node: &Node, is_expected: impl Fn(usize) -> bool) {
    wait_until("the expected bytes are buffered", TIMEOUT, || {
        let metrics = connect(node, "admin").send("GET /metrics", "");
        let bytes =
            metrics.text().lines().find_map(|line| line.strip_prefix("likewise_buffered_bytes "));
        check(is_expected(bytes.unwrap().parse().unwrap()), || format!("{bytes:?}"))
    });
}

#[test]
fn unfinished_bodies_share_a_budget_and_small_requests_go_on() {
    let (node, _folder) = start(&["--buffers-max=8MiB"]);
    let visitors = ["ann", "bob", "carl", "dora"].map(|user| hold(&node, user, "/v1/query", MIB));
    for path in ["/v1/query", "/like", "/v1/likes"] {
        assert_refused(&begin(&node, "ann", path, MIB).0, 429, "--buffers-max");
        assert_refused(&begin(&node, "eve", path, MIB).0, 503, "all visitors");
    }
    let Caller { mut client, bearer } = connect(&node, "ann");
    let head = format!("POST /v1/query HTTP/1.1\r\nhost: localhost\r\nauthorization: {bearer}\r\n");
    client.send(
        format!("{head}transfer-encoding: chunked\r\n\r\n2000\r\n{:8192}\r\n0\r\n\r\n", "")
            .as_bytes(),
    );
    assert_refused(&client.answer("POST"), 429, "--buffers-max");

    let tokens = ["admin"; 4].map(|user| hold(&node, user, "/v1/query", MIB));
    assert_refused(&begin(&node, "admin", "/v1/query", MIB).0, 503, "8388608 bytes");
    connect(&node, "eve").bulk(new_posts("eve", 2)).json();
    connect(&node, "eve").send("POST /v1/query", r#"{"posts":["p"]}"#).json();
    wait_until_buffered(&node, |bytes| bytes == 8 * MIB);
    drop((visitors, tokens));
    wait_until_buffered(&node, |bytes| bytes == 0);
}

#[test]
fn a_response_counts_until_it_is_read() {
    let (node, _folder) = start(&["--buffers-max=128MiB", ANY_WORK]);
    // JSON has six bytes for this character, so the list has 12 MB: more than a socket takes.
    let like = |user| json!({"post": "p", "user": format!("{user:\u{1}>500}")});
    connect(&node, "admin").bulk((0..4_000).map(like)).json();
    let bearer = connect(&node, "ann").bearer;
    let headers = [("authorization", &*bearer), ("accept", "application/json")];
    let path = "/likes?post=p&detail=true";
    let mut slow = Client::with_small_buffer(sharded::address(&node));
    assert_eq!(slow.request_head("GET", path, &headers).status, 200);
    let list = || connect(&node, "ann").client.request("GET", path, &headers, b"");
    assert_refused(&list(), 429, "--buffers-max");
    drop(slow);
    wait_until_buffered(&node, |bytes| bytes == 0);
    assert_eq!(list().status, 200);
}

#[test]
fn errors_for_clients_without_a_token_take_no_buffers() {
    let (node, _folder) = start(&[]);
    let long = "x".repeat(8_000);
    for (method, path, status) in
        [("GET", "/?", 400), ("GET", "/", 404), ("POST", "/v1/posts/", 405)]
    {
        let mut client = Client::connect(sharded::address(&node));
        let answer = client.request(method, &format!("{path}{long}"), &[], b"");
        assert!(answer.status == status && answer.body.len() < 1_000, "{}", answer.text());
    }
}

#[test]
fn unfinished_bulk_writes_of_a_visitor_block_no_other_client() {
    let (node, _folder) = start(&["--visitor-requests-max=10"]);
    let _held = ["ann"; 10].map(|user| hold(&node, user, "/v1/likes", MIB));
    assert_refused(
        &connect(&node, "ann").send("GET /v1/posts/p", ""),
        429,
        "--visitor-requests-max",
    );
    for user in ["admin", "bob"] {
        assert_eq!(connect(&node, user).bulk(new_posts(user, 500)).json()["accepted"], 500);
    }
}

#[test]
fn visitors_leave_streams_for_each_other_and_for_tokens() {
    let (node, _folder) = start(&[ANY_WORK]);
    let mut streams = Vec::new();
    let mut open = |user: &str| {
        let Caller { mut client, bearer } = connect(&node, user);
        let answer =
            client.request_head("GET", "/v1/posts/p/events", &[("authorization", &bearer)]);
        streams.push(client);
        answer.status
    };
    for user in ["a", "b", "c", "d", "e", "f", "g"] {
        assert_eq!([user; 32].map(&mut open), [200; 32]);
        assert_eq!(open(user), 429);
    }
    assert_eq!(["h", "admin"].map(open), [503, 200]);
}
