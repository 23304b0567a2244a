//! Streams of changes and of counts: every change is sent once, and a gap is reported.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::sync::mpsc;
use std::time::{Duration, Instant};

use likewise_server::limits::ServeLimits;
use serde_json::{Value, json};

use super::client::{Client, Served, TIMEOUT, untimed};

mod erasure;
mod moving;
mod shards;

/// An event as it was received.
#[derive(Clone, Debug, PartialEq)]
struct Event {
    name: String,
    id: Option<String>,
    data: Value,
}

impl Event {
    fn new(name: &str, data: Value) -> Self {
        Self { name: name.to_owned(), id: None, data }
    }

    /// Whether it has this name and this data, with any id.
    fn is(&self, name: &str, data: Value) -> bool {
        let found = self.data.clone();
        self.name == name && data == if name == "change" { untimed(found) } else { found }
    }
}

/// An open stream.
struct Stream(mpsc::Receiver<Event>);

impl Stream {
    fn open(served: &Served, path: &str) -> Self {
        Self::resume(served.address, path, None)
    }

    /// Opens a stream that resumes after the event with this id.
    fn resume(address: SocketAddr, path: &str, id: Option<&str>) -> Self {
        let request = ureq::get(format!("http://{address}{path}"));
        let response = match id {
            Some(id) => request.header("last-event-id", id).call().unwrap(),
            None => request.call().unwrap(),
        };
        assert_eq!(response.headers()["content-type"], "text/event-stream");
        let (sender, events) = mpsc::channel();
        std::thread::spawn(move || {
            let mut event = Event::new("", Value::Null);
            for line in BufReader::new(response.into_body().into_reader()).lines() {
                let Ok(line) = line else { return };
                match line.split_once(": ") {
                    Some(("event", name)) => name.clone_into(&mut event.name),
                    Some(("id", id)) => event.id = Some(id.to_owned()),
                    Some(("data", data)) => event.data = serde_json::from_str(data).unwrap(),
                    _ if line.is_empty() && !event.name.is_empty() => {
                        let event = std::mem::replace(&mut event, Event::new("", Value::Null));
                        // The test may not need any more events.
                        let _ = sender.send(event);
                    }
                    _ => {}
                }
            }
        });
        Self(events)
    }

    fn next(&self) -> Event {
        self.0.recv_timeout(TIMEOUT).expect("no event arrived")
    }

    #[track_caller]
    fn expect(&self, name: &str, data: Value) -> Event {
        let event = self.next();
        assert!(event.is(name, data.clone()), "expected {name} {data}, got {event:?}");
        event
    }

    /// Expects a gap whose reason has these words.
    #[track_caller]
    fn expect_gap(&self, words: &str) {
        let event = self.next();
        let reason = event.data["reason"].as_str().filter(|_| event.name == "gap");
        assert!(reason.is_some_and(|text| text.contains(words)), "expected a gap, got {event:?}");
    }

    /// Whether the stream has sent nothing unexpected so far.
    fn is_silent(&self) -> bool {
        self.0.try_recv().is_err()
    }

    /// The events until the count of this post is `likes`.
    fn until_count(&self, post: &str, likes: u64) -> Vec<Event> {
        let mut events = Vec::new();
        loop {
            events.push(self.next());
            let Event { name, data, .. } = events.last().unwrap();
            if name == "count" && data["post"] == post && data["likes"] == likes {
                return events;
            }
        }
    }
}

fn count(post: &str, likes: u64) -> Value {
    json!({"post": post, "likes": likes})
}

fn change(post: &str, user: &str, version: u32) -> Value {
    json!({"post": post, "user": user, "liked": version % 2 == 1, "version": version})
}

fn like(client: &mut Client, post: &str, user: &str) {
    assert_eq!(client.put(&format!("/v1/posts/{post}/likes/{user}")).status, 200);
}

fn open_streams(served: &Served) -> u64 {
    let metrics = served.client().get("/metrics").text().to_owned();
    let metrics = metrics.lines().filter_map(|line| line.strip_prefix("likewise_change_streams{"));
    metrics.map(|line| line.split_once("} ").unwrap().1.parse::<u64>().unwrap()).sum()
}

fn until_open(served: &Served, expected: u64) {
    let deadline = Instant::now() + TIMEOUT;
    while open_streams(served) != expected {
        assert!(Instant::now() < deadline, "never {expected} streams");
        std::thread::sleep(Duration::from_millis(10));
    }
}

fn bulk(client: &mut Client, posts: u32, users: std::ops::Range<u32>) {
    let line = |n: u32| format!("{{\"post\":\"p{}\",\"user\":\"u{n}\"}}\n", n % posts);
    let body: String = users.map(line).collect();
    let headers = [("content-type", "application/x-ndjson")];
    assert_eq!(client.request("POST", "/v1/likes", &headers, body.as_bytes()).status, 200);
}

/// The users of the next changes, which come without a gap.
fn users_of(stream: &Stream, changes: u32) -> BTreeSet<String> {
    let events = std::iter::repeat_with(|| stream.next());
    let events = events.inspect(|event| assert_ne!(event.name, "gap", "{event:?}"));
    let events = events.filter(|event| event.name == "change").take(changes as usize);
    events.map(|event| event.data["user"].to_string()).collect()
}

#[test]
fn a_like_and_an_unlike_are_sent_with_the_new_count() {
    let served = Served::start();
    let mut client = served.client();
    like(&mut client, "p", "ann");
    let stream = Stream::open(&served, "/v1/posts/p/events");
    stream.expect("count", count("p", 1));
    like(&mut client, "p", "bob");
    let changed = stream.expect("change", change("p", "bob", 1));
    let counted = stream.expect("count", json!({"post": "p", "likes": 2, "changes": 1}));
    assert_eq!(changed.id, counted.id, "both are after the same change");
    // Writes that change nothing, and changes of other posts and kinds, are not sent.
    like(&mut client, "p", "bob");
    like(&mut client, "q", "bob");
    assert_eq!(client.put("/v1/posts/p/likes/bob?kind=heart").status, 200);
    assert_eq!(client.delete("/v1/posts/p/likes/bob").status, 200);
    stream.expect("change", change("p", "bob", 2));
    stream.expect("count", json!({"post": "p", "likes": 1, "changes": 1}));
    assert!(stream.is_silent());
}

#[test]
fn deletions_are_sent_as_a_gap_and_new_counts_of_all_kinds() {
    let served = Served::start();
    let mut client = served.client();
    for user in ["ann", "bob"] {
        like(&mut client, "p", user);
        assert_eq!(client.put(&format!("/v1/posts/p/likes/{user}?kind=heart")).status, 200);
    }
    let stream = Stream::open(&served, "/v1/posts/p/events?kind=*");
    let expect = |likes| {
        let heart = json!({"post": "p", "kind": "heart", "likes": likes});
        stream.expect("count", heart);
        stream.expect("count", count("p", likes));
    };
    expect(2);
    assert_eq!(client.delete("/v1/users/ann").status, 200);
    stream.expect_gap("has removed likes");
    expect(1);
    assert_eq!(client.delete("/v1/posts/p/likes?kind=heart").status, 200);
    stream.expect_gap("has removed likes");
    stream.expect("count", json!({"post": "p", "kind": "heart", "likes": 0}));
    assert_eq!(client.delete("/v1/posts/p").status, 200);
    stream.expect_gap("has removed likes");
    expect(0);
    assert!(stream.is_silent());
}

#[test]
fn a_stream_of_all_posts_and_kinds_has_every_change() {
    let served = Served::start();
    let mut client = served.client();
    let stream = Stream::open(&served, "/v1/events?kind=*&user=ann");
    like(&mut client, "p", "ann");
    stream.expect("change", change("p", "ann", 1));
    let data = json!({"post": "p", "likes": 1, "changes": 1, "liked": true, "version": 1});
    stream.expect("count", data);
    assert_eq!(client.put("/v1/posts/q/likes/bob?kind=heart").status, 200);
    let data = json!({"post": "q", "kind": "heart", "user": "bob", "liked": true, "version": 1});
    stream.expect("change", data);
    let data = json!({"post": "q", "kind": "heart", "likes": 1, "changes": 1, "liked": false, "version": 0});
    stream.expect("count", data);
}

#[test]
fn many_changes_at_once_are_sent_as_a_gap_and_the_last_counts_are_correct() {
    let served = Served::start();
    let mut client = served.client();
    let stream = Stream::open(&served, "/v1/events?post=p0&post=p1&post=p2");
    for post in ["p0", "p1", "p2"] {
        stream.expect("count", count(post, 0));
    }
    bulk(&mut client, 3, 0..30_000);
    let mut last: BTreeMap<String, u64> = BTreeMap::new();
    let mut changes = 0;
    let mut told = 0;
    let mut events = 0;
    while changes < 30_000 {
        let event = stream.next();
        match event.name.as_str() {
            "count" => {
                changes += event.data["changes"].as_u64().unwrap();
                let post = event.data["post"].as_str().unwrap().to_owned();
                last.insert(post, event.data["likes"].as_u64().unwrap());
            }
            "change" => told += 1,
            "gap" => told += event.data["missed"].as_u64().unwrap(),
            other => panic!("{other}"),
        }
        events += 1;
    }
    assert_eq!((changes, told), (30_000, 30_000));
    assert!(events < 1_000, "{events} events");
    assert!(last.values().all(|&likes| likes == 10_000), "{last:?}");
}

#[test]
fn a_client_that_reconnects_receives_every_change_once() {
    let served = Served::start();
    let mut client = served.client();
    // Another client stays connected.
    let _other = Stream::open(&served, "/v1/events");
    let mut received: Vec<String> = Vec::new();
    let mut id: Option<String> = None;
    for round in 0..20 {
        let stream = Stream::resume(served.address, "/v1/events", id.as_deref());
        if round == 0 {
            like(&mut client, "p", "first");
        }
        // Some writes while the client is connected, and some while it is not.
        let expected = 1 + round * 8;
        while received.len() < expected {
            let event = stream.next();
            assert_ne!(event.name, "gap", "{event:?}");
            if event.name == "change" {
                received.push(event.data["user"].as_str().unwrap().to_owned());
                id = event.id;
            }
        }
        drop(stream);
        (0..8).for_each(|n| like(&mut client, "p", &format!("{round}-{n}")));
    }
    let mut users: Vec<String> = vec!["first".to_owned()];
    users.extend((0..19).flat_map(|round| (0..8).map(move |n| format!("{round}-{n}"))));
    assert_eq!(received, users);
}

#[test]
fn a_client_that_was_away_for_a_bulk_write_receives_all_of_it() {
    let served = Served::start();
    let mut client = served.client();
    let _other = Stream::open(&served, "/v1/events");
    let mut likes = 0;
    for more in [101, 20_000] {
        let id = Stream::open(&served, "/v1/posts/p0/events").next().id;
        bulk(&mut client, 1, likes..likes + more);
        let stream = Stream::resume(served.address, "/v1/posts/p0/events", id.as_deref());
        assert_eq!(users_of(&stream, more).len(), more as usize);
        likes += more;
    }
}

#[test]
fn an_unknown_event_id_is_a_gap_and_the_counts_follow() {
    let served = Served::start();
    like(&mut served.client(), "p", "ann");
    for id in ["00000000-0", "nonsense", "ffffffff-7"] {
        let stream = Stream::resume(served.address, "/v1/posts/p/events", Some(id));
        let gap = stream.next();
        assert!(gap.name == "gap" && gap.data["missed"].is_null(), "{gap:?}");
        assert!(gap.data["reason"].as_str().unwrap().contains("another node"), "{gap:?}");
        let counted = stream.expect("count", count("p", 1));
        let stream = Stream::resume(served.address, "/v1/posts/p/events", counted.id.as_deref());
        stream.expect("count", count("p", 1));
    }
}

#[test]
fn a_slow_reader_gets_a_gap_and_delays_no_other_client() {
    // On a busy machine, the writes take longer than a client may stall.
    let served =
        Served::with_limits(ServeLimits { stall_time: 20 * TIMEOUT, ..Default::default() });
    let mut client = served.client();
    let mut slow = served.client();
    slow.send(b"GET /v1/events HTTP/1.1\r\nhost: localhost\r\n\r\n");
    // Long names fill the buffers and the change log quickly: each round of counts takes about 0.5 MB.
    let name = "x".repeat(480);
    let fast = Stream::open(&served, &format!("/v1/posts/{name}7/events"));
    for round in 0..24 {
        let line = |n: u32| format!("{{\"post\":\"{name}{n}\",\"user\":\"{name}{round}\"}}\n");
        let body: String = (0..2_000).map(line).collect();
        let headers = [("content-type", "application/x-ndjson")];
        assert_eq!(client.request("POST", "/v1/likes", &headers, body.as_bytes()).status, 200);
        // This also gives each write a round of its own. Fewer rounds could all fit the buffers.
        fast.until_count(&format!("{name}7"), round + 1);
    }
    assert_eq!(client.get(&format!("/v1/posts/{name}7")).json()["likes"], 24);
    let deadline = Instant::now() + TIMEOUT;
    let mut lines = slow.into_stream().lines().take_while(|_| Instant::now() < deadline);
    let reason = lines.find_map(|line| {
        let line = line.unwrap();
        line.contains("the client reads more slowly").then_some(line)
    });
    let data: Value = serde_json::from_str(&reason.unwrap()["data: ".len()..]).unwrap();
    assert!(data["missed"].as_u64().is_some_and(|missed| missed > 0 && missed < 48_000), "{data}");
}

#[test]
fn a_stream_of_counts_has_every_count_that_changes() {
    let served = Served::start();
    let mut client = served.client();
    like(&mut client, "p", "ann");
    let stream = Stream::open(&served, "/v1/events?post=p&post=q&user=ann&changes=false");
    let event = stream.next();
    assert!(event.is("count", json!({"post": "p", "likes": 1, "liked": true, "version": 1})));
    assert_eq!(event.id, None);
    stream.expect("count", json!({"post": "q", "likes": 0, "liked": false, "version": 0}));
    like(&mut client, "q", "bob");
    stream.expect("count", json!({"post": "q", "likes": 1, "liked": false, "version": 0}));
    like(&mut client, "other", "bob");
    // Ann unlikes the post.
    assert_eq!(client.delete("/v1/posts/p/likes/ann").status, 200);
    stream.until_count("p", 0);
    let kinds = Stream::open(&served, "/v1/posts/p/events?kind=*&changes=false");
    kinds.expect("count", count("p", 0));
    assert_eq!(client.put("/v1/posts/p/likes/ann?kind=heart").status, 200);
    kinds.expect("count", json!({"post": "p", "kind": "heart", "likes": 1}));
    assert_eq!(client.delete("/v1/posts/p/likes/ann?kind=heart").status, 200);
    kinds.expect("count", json!({"post": "p", "kind": "heart", "likes": 0}));
}

#[test]
fn invalid_subscriptions_are_refused() {
    let served = Served::start();
    let mut client = served.client();
    let many = "&post=p".repeat(101);
    for (query, expected) in [
        ("changes=false", "only be \\\"false\\\" if posts are named"),
        ("changes=no", "must be true or false"),
        ("after=x", "use the id of the last event"),
        ("after=-", "use the id of the last event"),
        ("after=0000001a-7.0000001b-9", "use the id of the last event"),
        ("kind=Like", "kind"),
        ("user=", "user"),
        ("post=", "post"),
        ("posts=p", "posts"),
        (&many[1..], "is given 101 times; name at most 100"),
    ] {
        let answer = client.get(&format!("/v1/events?{query}"));
        assert_eq!(answer.status, 400, "{query}");
        assert!(answer.text().contains(expected), "{query}: {}", answer.text());
    }
    assert_eq!(client.get("/v1/posts/p/events?post=q").status, 400);
}

#[test]
fn a_client_can_resume_before_its_first_event() {
    let served = Served::start();
    let mut early = served.client();
    early.send(b"GET /v1/events HTTP/1.1\r\nhost: localhost\r\n\r\n");
    let mut lines = early.into_stream().lines();
    let id = lines.find_map(|line| line.unwrap().strip_prefix("id: ").map(str::to_owned)).unwrap();
    drop(lines);
    like(&mut served.client(), "p", "ann");
    let stream = Stream::resume(served.address, "/v1/events", Some(&id));
    stream.expect("change", change("p", "ann", 1));
}

#[test]
fn a_stream_of_a_quiet_post_on_a_busy_node_sends_heartbeats() {
    let served = Served::start();
    let mut quiet = served.client();
    quiet.send(b"GET /v1/posts/quiet/events HTTP/1.1\r\nhost: localhost\r\n\r\n");
    let (sender, heartbeats) = mpsc::channel();
    std::thread::spawn(move || {
        let lines = quiet.into_stream().lines().map_while(Result::ok);
        let heartbeats = lines.filter(|line| line == ": live").take(2);
        heartbeats.for_each(|_| sender.send(()).unwrap());
    });
    let mut client = served.client();
    let deadline = Instant::now() + TIMEOUT;
    let mut received = 0;
    for round in 0.. {
        assert!(Instant::now() < deadline, "{received} heartbeats");
        like(&mut client, "busy", &format!("user-{round}"));
        received += heartbeats.recv_timeout(Duration::from_millis(100)).map_or(0, |()| 1);
        if received == 2 {
            break;
        }
    }
}

#[test]
fn streams_are_limited_and_end_with_the_node() {
    let mut served = Served::start();
    let streams: Vec<Stream> =
        (0..256).map(|_| Stream::open(&served, "/v1/posts/p/events")).collect();
    let answer = served.client().get("/v1/posts/p/events");
    assert_eq!(answer.status, 503);
    let counts = Stream::open(&served, "/v1/posts/p/events?changes=false");
    counts.expect("count", count("p", 0));
    assert_eq!(open_streams(&served), 257);
    // A client that disconnects frees its slot at once.
    let mut closing = served.client();
    closing.send(b"GET /v1/posts/p/events?changes=false HTTP/1.1\r\nhost: localhost\r\n\r\n");
    until_open(&served, 258);
    drop(closing);
    until_open(&served, 257);
    served.join();
    for stream in streams {
        stream.expect("count", count("p", 0));
        let ended = stream.0.recv_timeout(TIMEOUT);
        assert_eq!(ended.unwrap_err(), mpsc::RecvTimeoutError::Disconnected);
    }
}

#[test]
fn a_stream_reports_the_choice_that_a_switch_displaces() {
    let served = Served::start();
    let mut client = served.client();
    client.put("/v1/posts/p/likes/ann?kind=vote:up");
    let of = |kind: &str, mut data: Value| {
        data["kind"] = kind.into();
        data
    };
    let group = Stream::open(&served, "/v1/posts/p/events?kind=vote:");
    let counts = Stream::open(&served, "/v1/posts/p/events?kind=vote:up&changes=false");
    group.expect("count", of("vote:up", count("p", 1)));
    counts.expect("count", of("vote:up", count("p", 1)));
    client.put("/v1/posts/p/likes/ann?kind=other");
    client.put("/v1/posts/p/likes/ann?kind=vote:down");
    group.expect("change", of("vote:up", change("p", "ann", 2)));
    group.expect("change", of("vote:down", change("p", "ann", 3)));
    group.expect("count", json!({"post": "p", "kind": "vote:down", "likes": 1, "changes": 1}));
    group.expect("count", json!({"post": "p", "kind": "vote:up", "likes": 0, "changes": 1}));
    counts.expect("count", of("vote:up", count("p", 0)));
    client.delete("/v1/posts/p/likes?kind=vote:");
    group.expect_gap("has removed likes");
    group.expect("count", of("vote:down", count("p", 0)));
}

#[test]
fn every_stream_of_likes_ends_after_an_hour() {
    let served = Served::with_stoppable_clock(ServeLimits::default());
    let routes = likewise_server::http::endpoints()
        .into_iter()
        .filter(|endpoint| endpoint.is_stream && endpoint.serves_likes);
    let paths = routes.map(|endpoint| endpoint.template.replace("{post}", "p"));
    let streams: Vec<_> = paths.map(|path| (Stream::open(&served, &path), path)).collect();
    assert!(streams.len() >= 2);
    served.stop_clock().advance(Duration::from_hours(1));
    for (Stream(events), path) in streams {
        let end = std::iter::repeat_with(|| events.recv_timeout(TIMEOUT)).find_map(Result::err);
        assert_eq!(end, Some(mpsc::RecvTimeoutError::Disconnected), "{path}");
    }
}
