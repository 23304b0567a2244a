//! The posts that a visitor invents take little of a small node, and real readers don't notice that limit.

use likewise_harness::node::ONE_COPY;

use super::*;

const SMALLEST_NODE: [&str; 3] = ["--memory-max=64MiB", "--durability=never", ANY_WORK];

/// 1% of the memory that likes can fill on the smallest node.
const BYTES_MAX: usize = (32 << 20) / 100;

/// A post with the longest id.
fn long_post(user: &str, number: usize) -> String {
    format!("{:x<512}", format!("{user}-{number}-"))
}

/// Whether a write was accepted. The only other outcome may be a refusal by the budget of changes.
#[track_caller]
fn is_accepted(answer: &Answer) -> bool {
    if answer.status != 200 {
        assert_refused(answer, 429, "--visitor-changes-per-day");
    }
    answer.status == 200
}

/// Repeats a write that stores at least `bytes` until it is refused, which must happen within `BYTES_MAX`.
fn assert_limited(case: &str, bytes: usize, mut write: impl FnMut(usize) -> bool) {
    let accepted = (0..=BYTES_MAX / bytes).take_while(|&number| write(number)).count();
    assert!(accepted >= 100, "{case}: only {accepted} writes were accepted");
    assert!(accepted * bytes <= BYTES_MAX, "{case}: {accepted} writes were accepted");
}

#[test]
fn no_write_of_http_gives_a_visitor_more_than_a_hundredth_of_the_memory() {
    let (node, _folder) = start(&SMALLEST_NODE);
    let writes = [
        ("PUT /v1/posts/<POST>/likes/<USER>", ""),
        ("DELETE /v1/posts/<POST>/likes/<USER>?seen=1", ""),
        ("PUT /v1/posts/<POST>/likes/<USER>?kind=vote:up", ""),
        ("POST /like", r#"{"post":"<POST>","user":"<USER>"}"#),
        ("POST /v1/likes", r#"{"post":"<POST>","user":"<USER>"}"#),
        ("POST /v1/likes", r#"{"post":"<POST>","user":"<USER>","liked":false,"seen":1}"#),
    ];
    for (index, (request, body)) in writes.into_iter().enumerate() {
        let user = format!("user{index}");
        let mut caller = connect(&node, &user);
        assert_limited(&format!("{request} {body}"), 512, |number| {
            let post = long_post(&user, number);
            let fill = |text: &str| text.replace("<POST>", &post).replace("<USER>", &user);
            is_accepted(&caller.send(&fill(request), &fill(body)))
        });
    }
}

#[test]
fn new_kinds_and_folders_count_with_their_bytes() {
    let (node, _folder) = start(&[&SMALLEST_NODE[..], &["--visitor-kinds-max=20000"]].concat());
    let mut ann = connect(&node, "ann");
    ann.send("PUT /v1/posts/p/likes/ann", "").json();
    assert_limited("kinds", 255, |number| {
        let kind = format!("{number:0255}");
        is_accepted(&ann.bulk([json!({"post": "p", "user": "ann", "kind": kind})]))
    });
    // The node stores each of the eight beginnings of this id that end with a slash.
    let mut bob = connect(&node, "bob");
    assert_limited("folders", 8 * 100, |number| {
        let post = format!("{number:0100}/a/b/c/d/e/f/g/p");
        is_accepted(&bob.bulk([json!({"post": post, "user": "bob"})]))
    });
}

#[test]
fn the_redis_port_charges_new_posts_too() {
    let (node, _folder) = start(&SMALLEST_NODE);
    let (_, address) = node.redis.as_ref().unwrap().split_once("://").unwrap();
    for (user, command, score) in [("ann", "SADD", ""), ("bob", "ZADD", "1")] {
        let mut redis = Client::connect(address.parse().unwrap()).without_delay().into_stream();
        let mut ask = |command: String| {
            redis.get_mut().write_all(format!("{command}\r\n").as_bytes()).unwrap();
            let mut reply = String::new();
            redis.read_line(&mut reply).unwrap();
            reply
        };
        assert_eq!(ask(format!("AUTH {}", signed(&claims(user)))), "+OK\r\n");
        assert_limited(command, 512, |number| {
            let reply = ask(format!("{command} {} {score} {user}", long_post(user, number)));
            assert!(reply == ":1\r\n" || reply.starts_with("-TRYAGAIN one user can"), "{reply}");
            reply == ":1\r\n"
        });
    }
}

#[test]
fn the_anonymous_ids_of_an_address_share_the_bytes() {
    let (node, _folder) = start(&[&SMALLEST_NODE[..], &["--anonymous"]].concat());
    let mut readers = [(); 3].map(|()| {
        let mut client = Client::connect(sharded::address(&node)).without_delay();
        let visitor = client.post("/v1/visitors", "").json();
        let bearer = format!("Bearer {}", visitor["token"].as_str().unwrap());
        (Caller { client, bearer }, visitor["user"].clone())
    });
    assert_limited("anonymous ids", 512, |number| {
        let (reader, user) = &mut readers[number % 3];
        is_accepted(&reader.bulk([json!({"post": long_post("anon", number), "user": user})]))
    });
}

#[test]
fn only_the_first_like_of_a_post_is_charged_in_any_shard() {
    // A node that does not sync can't be a voter.
    let (nodes, _folders) = start_two_shards(&[&SMALLEST_NODE[..], &[ONE_COPY]].concat());
    let like = |user: &str, number| json!({"post": long_post("ann", number), "user": user});
    let mut ann = connect(&nodes[0], "ann");
    assert_limited("shards", 512, |number| is_accepted(&ann.bulk([like("ann", number)])));
    // These are more posts than a visitor can create.
    for user in ["admin", "bob"] {
        let likes = (0..1_000).map(|number| like(user, number));
        assert_eq!(connect(&nodes[0], user).bulk(likes).json()["accepted"], 1_000);
    }
}

#[test]
fn a_reader_can_be_the_first_to_like_any_hundred_posts() {
    let (node, _folder) = start(&SMALLEST_NODE);
    let mut ann = connect(&node, "ann");
    for number in 0..100 {
        let post = format!("https:%2F%2Fblog.example%2F2026%2F01%2F{number:060}");
        for (method, kind) in
            [("PUT", "like"), ("DELETE", "like"), ("PUT", "like"), ("PUT", "%F0%9F%8E%89")]
        {
            ann.send(&format!("{method} /v1/posts/{post}/likes/ann?kind={kind}"), "").json();
        }
    }
    // No post costs more than one with the longest id, the most folders and the longest kind.
    let costliest = (0..100).map(|number| {
        let post = format!("{number:0120}{:x<392}", "/".repeat(8));
        json!({"post": post, "user": "bob", "kind": "k".repeat(255)})
    });
    assert_eq!(connect(&node, "bob").bulk(costliest).json()["accepted"], 100);
}

#[test]
fn a_higher_budget_of_changes_allows_more_posts_and_a_lower_one_still_allows_a_hundred() {
    for (changes, posts) in [(100, 100), (200_000, 2_000)] {
        let budget = format!("--visitor-changes-per-day={changes}");
        let (node, _folder) = start(&[&SMALLEST_NODE[..], &[&budget]].concat());
        let likes = (0..posts).map(|post| json!({"post": long_post("ann", post), "user": "ann"}));
        assert_eq!(connect(&node, "ann").bulk(likes).json()["accepted"], posts);
    }
}
