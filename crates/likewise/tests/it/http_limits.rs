//! The limits of the HTTP server, and what happens when they are exceeded.

use std::io::BufRead;
use std::time::{Duration, Instant};

use likewise_server::limits::ServeLimits;

use crate::api::client::{Client, NEVER, Served, TIMEOUT};

const SHORT: Duration = Duration::from_millis(200);

/// Limits that are too high to matter, so that a test can lower one of them.
fn high() -> ServeLimits {
    ServeLimits {
        idle_time: NEVER,
        head_time: NEVER,
        body_time: NEVER,
        bulk_pace_time: NEVER,
        drain_time: TIMEOUT,
        ..ServeLimits::default()
    }
}

/// A bulk request with an incomplete body, which stays in flight.
fn hanging_bulk(served: &Served) -> Client {
    let mut client = served.client();
    client.send(b"POST /v1/likes HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1000\r\nexpect: 100-continue\r\n\r\n");
    // The server sends "100 Continue" when the handler starts to read the body. Then the request is in flight.
    assert_eq!(client.answer("POST").status, 100);
    client
}

#[test]
fn a_client_that_sends_its_headers_too_slowly_is_disconnected() {
    let served = Served::with_stoppable_clock(ServeLimits { head_time: SHORT, ..high() });
    for (is_first, begun) in
        [(true, ""), (true, "GET / HTTP/1.1\r\n"), (false, "GET / HTTP/1.1\r\n")]
    {
        let mut start = Instant::now();
        let clock = served.stop_clock();
        let mut client = served.client();
        if !is_first {
            assert_eq!(client.get("/livez").status, 200);
            // The time of a later request starts with its first byte.
            clock.advance(2 * SHORT);
            start = Instant::now();
        }
        client.send(begun.as_bytes());
        clock.resume();
        assert!(client.try_answer("GET").is_none());
        assert!(start.elapsed() >= SHORT, "{:?}", start.elapsed());
    }
}

#[test]
fn an_idle_connection_is_closed_after_a_time_of_its_own() {
    let served = Served::with_limits(ServeLimits { idle_time: SHORT, ..high() });
    let mut idle = served.client();
    let start = Instant::now();
    assert_eq!(idle.get("/livez").status, 200);
    assert!(idle.try_answer("GET").is_none());
    assert!(start.elapsed() >= SHORT, "{:?}", start.elapsed());
}

#[test]
fn a_client_that_closes_its_side_after_the_request_gets_the_response() {
    let served = Served::with_limits(high());
    let lines: String =
        (0..20_000).map(|n| format!("{{\"post\":\"p\",\"user\":\"{n:0400}\"}}\n")).collect();
    served.client().request("POST", "/v1/likes", &[], lines.as_bytes()).json();
    let body = r#"{"post":"q","user":"ann"}"#;
    for (request, expected) in [
        ("PUT /v1/posts/q/likes/ann HTTP/1.1\r\nhost: localhost\r\n\r\n".to_owned(), 50),
        (
            format!(
                "POST /like HTTP/1.1\r\nhost: localhost\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            ),
            20,
        ),
        // Long responses, of known and of unknown length.
        ("GET /likes?post=p&detail=true HTTP/1.1\r\nhost: localhost\r\n\r\n".to_owned(), 4_000_000),
        ("GET /v1/export HTTP/1.1\r\nhost: localhost\r\n\r\n".to_owned(), 8_000_000),
    ] {
        let mut client = served.client();
        client.send(request.as_bytes());
        client.close_write();
        let answer = client.answer("GET");
        assert_eq!(answer.status, 200, "{request}");
        assert!(answer.body.len() > expected, "{request}: {} bytes", answer.body.len());
    }
    // A request that ends too early is an error, although no timeout has expired.
    for (path, sent) in [("/like", "{\"post\""), ("/v1/likes", "{\"post\":\"q\",\"user\":\"u\"}\n")]
    {
        let mut client = served.client();
        let head =
            format!("POST {path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: 99\r\n\r\n{sent}");
        client.send(head.as_bytes());
        client.close_write();
        assert!(client.try_answer("POST").is_none_or(|answer| answer.status == 400), "{path}");
    }
    // Without an end, it is a disconnect.
    let mut client = served.client();
    client.send(b"GET /v1/posts/p/events HTTP/1.1\r\nhost: localhost\r\n\r\n");
    client.close_write();
    let lines = client.into_stream().lines().map_while(Result::ok);
    // A stream begins with a heartbeat.
    let second_heartbeat = lines.filter(|line| line == ": live").nth(1);
    assert_eq!(second_heartbeat, None, "the server has not noticed the disconnect");
}

#[test]
fn a_body_that_arrives_too_slowly_is_408() {
    let served = Served::with_limits(ServeLimits { body_time: SHORT, ..high() });
    for path in ["/v1/query", "/like"] {
        let mut client = served.client();
        client.send(
            format!("POST {path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: 9\r\n\r\n{{")
                .as_bytes(),
        );
        let detail = client.answer("POST").problem(408, "request-timeout");
        assert!(detail.contains("only 1 bytes"), "{detail}");
    }
}

#[test]
fn a_bulk_body_that_stalls_is_408_and_reports_its_progress() {
    let served = Served::with_stoppable_clock(ServeLimits { bulk_pace_time: SHORT, ..high() });
    let mut client = served.client();
    let head =
        "POST /v1/likes HTTP/1.1\r\nhost: localhost\r\ncontent-length: 900000\r\n\r\n".to_owned();
    let lines = (0..6_000).map(|n| format!("{{\"post\":\"p\",\"user\":\"{n:05}\"}}\n"));
    let clock = served.stop_clock();
    client.send((head + &lines.collect::<String>()).as_bytes());
    clock.resume();
    let detail = client.answer("POST").problem(408, "request-timeout");
    // Complete chunks were written, but not the incomplete one.
    assert!(detail.contains("4096 lines were accepted"), "{detail}");
    assert!(detail.contains("retrying the whole request is safe"), "{detail}");
    assert_eq!(served.client().get("/v1/posts/p").json()["likes"], 4_096);
}

#[test]
fn a_path_or_query_that_is_too_long_is_414() {
    let served = Served::with_limits(high());
    let mut client = served.client();
    let fits = format!("/v1/posts/p?kind={}", "k".repeat((8 << 10) - 17));
    client.get(&fits).problem(400, "invalid-id");
    let detail = client.get(&format!("{fits}k")).problem(414, "uri-too-long");
    assert!(detail.contains("8193 bytes"), "{detail}");
}

#[test]
fn headers_that_are_too_long_are_431() {
    let served = Served::with_limits(high());
    let headers: Vec<String> = (0..110).map(|n| format!("x-{n}")).collect();
    let headers: Vec<(&str, &str)> = headers.iter().map(|name| (name.as_str(), "v")).collect();
    assert_eq!(served.client().request("GET", "/livez", &headers, b"").status, 431);
    let long = "v".repeat(17 << 10);
    let mut client = served.client();
    client.send(format!("GET /livez HTTP/1.1\r\nx: {long}\r\n\r\n").as_bytes());
    // The system may discard the response, because the server has not read the whole request.
    assert!(client.try_answer("GET").is_none_or(|answer| answer.status == 431));
}

#[test]
fn a_body_that_is_too_long_is_413_and_not_read() {
    let served = Served::with_limits(high());
    let too_long = (1 << 20) + 1;
    for path in ["/v1/query", "/like"] {
        let mut client = served.client();
        client.send(
            format!(
                "POST {path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: {too_long}\r\n\r\n"
            )
            .as_bytes(),
        );
        client.answer("POST").problem(413, "body-too-large");
        // The same without a content-length.
        let mut client = served.client();
        client.send(
            format!("POST {path} HTTP/1.1\r\nhost: localhost\r\ntransfer-encoding: chunked\r\n\r\n{too_long:x}\r\n")
                .as_bytes(),
        );
        client.send(&vec![b' '; too_long]);
        client.answer("POST").problem(413, "body-too-large");
    }
    let mut client = served.client();
    client
        .send(b"POST /v1/likes HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1073741825\r\n\r\n");
    let detail = client.answer("POST").problem(413, "body-too-large");
    assert!(detail.contains("1073741824"), "{detail}");
}

#[test]
fn a_connection_over_the_limit_gets_an_error_and_is_closed() {
    let served = Served::with_limits(ServeLimits { connections_max: 2, ..high() });
    let open = [hanging_bulk(&served), hanging_bulk(&served)];
    let mut beyond = served.client();
    let answer = beyond.get("/livez");
    let detail = answer.problem(503, "overloaded");
    assert!(detail.contains("2 connections"), "{detail}");
    assert_eq!(answer.header("retry-after"), Some("1"));
    assert!(beyond.is_closed());
    let [mut first, second] = open;
    drop(second);
    // The slot is free once the server has noticed that the client has disconnected.
    let deadline = Instant::now() + TIMEOUT;
    while served.client().get("/livez").status != 200 {
        assert!(Instant::now() < deadline, "the slot was not freed");
    }
    first.send(format!("{:1000}", r#"{"post":"p","user":"u"}"#).as_bytes());
    assert_eq!(first.answer("POST").status, 200, "an open connection was affected");
    assert!(first.get("/metrics").text().contains("likewise_shed_total{at=\"connections\"}"));
}

#[test]
fn a_request_over_the_limit_is_503_but_operators_are_served() {
    let served = Served::with_limits(ServeLimits { requests_max: 1, ..high() });
    let mut hanging = hanging_bulk(&served);
    let mut client = served.client();
    let answer = client.get("/v1/posts/p");
    answer.problem(503, "overloaded");
    assert_eq!(answer.header("retry-after"), Some("1"));
    for path in ["/livez", "/readyz", "/metrics"] {
        assert_eq!(client.get(path).status, 200);
    }
    hanging.send(&[b'\n'; 1_000]);
    assert_eq!(hanging.answer("POST").status, 200);
    assert_eq!(client.get("/v1/posts/p").status, 200);
    assert!(client.get("/metrics").text().contains("likewise_shed_total{at=\"requests\"} 1"));
}

#[test]
fn a_bulk_request_over_the_limit_is_503_until_a_client_disconnects() {
    let served = Served::with_limits(ServeLimits { bulk_requests_max: 1, ..high() });
    let hanging = hanging_bulk(&served);
    let mut client = served.client();
    client.post("/v1/likes", "{}").problem(503, "overloaded");
    assert_eq!(client.put("/v1/posts/p/likes/u").status, 200, "single writes are not limited");
    drop(hanging);
    let deadline = Instant::now() + TIMEOUT;
    while served.client().post("/v1/likes", "").status != 200 {
        assert!(Instant::now() < deadline, "the slot was not freed");
    }
}

#[test]
fn a_stopping_server_finishes_requests_in_flight_and_accepts_no_more() {
    let mut served = Served::with_limits(high());
    let mut idle = served.client();
    assert_eq!(idle.get("/livez").status, 200);
    let mut hanging = hanging_bulk(&served);
    served.begin_shutdown();
    assert!(idle.is_closed(), "the idle connection is still open");
    hanging.send(b"{\"post\":\"p\",\"user\":\"u\"}");
    hanging.send(&[b'\n'; 1_000 - 23]);
    assert_eq!(hanging.answer("POST").json()["accepted"], 1);
    assert!(hanging.is_closed());
    served.join();
    assert!(std::net::TcpStream::connect(served.address).is_err());
}

#[test]
fn a_stopping_server_drops_requests_that_do_not_finish() {
    let mut served = Served::with_limits(ServeLimits { drain_time: SHORT, ..high() });
    let mut hanging = hanging_bulk(&served);
    served.join();
    assert!(hanging.try_answer("POST").is_none());
}

#[test]
fn an_error_reaches_a_client_that_is_still_sending_and_the_connection_stays_open() {
    let served = Served::with_stoppable_clock(high());
    let _clock = served.stop_clock();
    let mut client = served.client();
    for (path, status) in [("/nowhere", 404), ("/livez", 405), ("/v1/likes?x=1", 400)] {
        let body = vec![b' '; 100_000];
        client.send(
            format!(
                "POST {path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: {}\r\n\r\n",
                body.len()
            )
            .as_bytes(),
        );
        client.send(&body);
        assert_eq!(client.answer("POST").status, status, "{path}");
    }
    assert_eq!(client.get("/livez").status, 200);
}

#[test]
fn after_an_unread_body_the_connection_stays_open_or_the_response_says_that_it_closes() {
    let served = Served::with_stoppable_clock(high());
    let _clock = served.stop_clock();
    let mut client = served.client();
    client.send(b"GET /livez HTTP/1.1\r\nhost: localhost\r\ncontent-length: 2\r\n\r\n");
    // The body is late, so that the server has to wait for it.
    std::thread::sleep(SHORT);
    client.send(b"{}");
    let answer = client.answer("GET");
    assert_eq!((answer.status, answer.header("connection")), (200, None));
    client.send(b"POST /nowhere HTTP/1.1\r\nhost: localhost\r\ncontent-length: 2\r\nexpect: 100-continue\r\n\r\n");
    let answer = client.answer("POST");
    assert_eq!((answer.status, answer.header("connection")), (404, Some("close")));
}
