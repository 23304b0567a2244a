//! Bulk writes.

use serde_json::{Value, json};

use super::client::Served;

#[test]
fn an_invalid_line_is_reported_and_does_not_affect_the_others() {
    let served = Served::start();
    let mut client = served.client();
    let long = format!(r#"{{"post":"p","user":"{}"}}"#, "u".repeat(9_000));
    let lines = [
        r#"{"post":"p","user":"a"}"#,
        r#"{"post":"p","user":"a"}"#,
        "nonsense",
        "",
        r#"{"post":"p","user":"b","kind":"heart"}"#,
        r#"{"post":"p","user":"c","likd":true}"#,
        r#"{"post":"","user":"c"}"#,
        &long,
        r#"{"post":"p","user":"c","seen":5000}"#,
        r#"{"post":"p","user":"d","liked":true,"seen":0}"#,
        r#"{"post":"p","user":"d","liked":false,"seen":1}"#,
        r#"{"post":"p","user":"d","liked":true,"seen":0}"#,
        r#"  {"post":"https:\/\/a.b","user":"\u00e9"}  "#,
    ];
    let answer = client.post("/v1/likes", &lines.join("\r\n")).json();
    assert_eq!(
        (&answer["accepted"], &answer["changed"], &answer["rejected"]),
        (&json!(7), &json!(5), &json!(5))
    );
    let errors = answer["errors"].as_array().unwrap();
    let errors: Vec<(u64, &str)> = errors
        .iter()
        .map(|error| (error["line"].as_u64().unwrap(), error["detail"].as_str().unwrap()))
        .collect();
    for ((line, detail), (expected_line, expected)) in errors.iter().zip([
        (3, "at column 2"),
        (6, "unknown field `likd`"),
        (7, "post is empty"),
        (8, "longer than 8192 bytes"),
        (9, "seen is 5000"),
    ]) {
        assert_eq!(*line, expected_line, "{detail}");
        assert!(detail.contains(expected), "{detail}");
    }
    assert_eq!(client.get("/v1/posts/p/likes").json()["users"], json!(["a"]));
    assert_eq!(client.get("/v1/posts/p/likes/d").json()["version"], 2);
    assert_eq!(client.get("/v1/posts/p/likes/b?kind=heart").json()["liked"], true);
    let path = "/v1/posts/https%3A%2F%2Fa.b/likes/%C3%A9";
    assert_eq!(client.get(path).json()["liked"], true);
}

#[test]
fn likes_in_many_chunks_count_once() {
    let served = Served::start();
    let mut client = served.client();
    let lines: String = (0..50_000)
        .map(|n| format!("{{\"post\":\"post-{}\",\"user\":\"user-{}\"}}\n", n % 100, n / 100))
        .collect();
    let written =
        |changed| json!({"accepted": 50_000, "changed": changed, "rejected": 0, "errors": []});
    assert_eq!(client.post("/v1/likes", &lines).json(), written(50_000));
    assert_eq!(client.post("/v1/likes", &lines).json(), written(0));
    assert_eq!(client.get("/v1/posts/post-42").json()["likes"], 500);
}

#[test]
fn a_line_that_is_repeated_after_an_unlike_likes_again_unless_it_has_seen() {
    let served = Served::start();
    let mut client = served.client();
    for (user, line, changed) in [
        ("ann", r#"{"post":"p","user":"ann","seen":0}"#, 0),
        ("bob", r#"{"post":"p","user":"bob"}"#, 1),
    ] {
        assert_eq!(client.post("/v1/likes", line).json()["changed"], 1);
        assert_eq!(client.delete(&format!("/v1/posts/p/likes/{user}")).status, 200);
        assert_eq!(client.post("/v1/likes", line).json()["changed"], changed, "{line}");
    }
}

#[test]
fn a_body_may_arrive_in_pieces_of_any_size() {
    let served = Served::start();
    let mut client = served.client();
    client
        .send(b"POST /v1/likes HTTP/1.1\r\nhost: localhost\r\ntransfer-encoding: chunked\r\n\r\n");
    let lines = "{\"post\":\"p\",\"user\":\"a\"}\n{\"post\":\"p\",\"user\":\"b\"}\n{\"post\":\"p\",\"user\":\"c\"}";
    for piece in lines.as_bytes().chunks(7) {
        client.send(format!("{:x}\r\n", piece.len()).as_bytes());
        client.send(piece);
        client.send(b"\r\n");
    }
    client.send(b"0\r\n\r\n");
    assert_eq!(client.answer("POST").json()["changed"], 3);
    assert_eq!(client.get("/v1/posts/p").json()["likes"], 3);
}

#[test]
fn only_the_first_hundred_invalid_lines_are_described() {
    let served = Served::start();
    let lines = format!("{{\"post\":\"p\",\"user\":\"u\"}}\n{}", "bad\n".repeat(1_000));
    let answer = served.client().post("/v1/likes", &lines).json();
    assert_eq!((&answer["accepted"], &answer["rejected"]), (&json!(1), &json!(1_000)));
    let lines = answer["errors"].as_array().unwrap().iter().map(|error| &error["line"]);
    assert!(lines.eq((2..=101).map(Value::from).collect::<Vec<_>>().iter()));
}

#[test]
fn an_empty_body_writes_nothing() {
    let served = Served::start();
    let nothing = json!({"accepted": 0, "changed": 0, "rejected": 0, "errors": []});
    assert_eq!(served.client().post("/v1/likes", "").json(), nothing);
    assert_eq!(served.client().post("/v1/likes", "\n\n  \n").json(), nothing);
}

#[test]
fn a_body_without_a_valid_line_is_an_error() {
    let served = Served::start();
    let mut client = served.client();
    let answer = client.post("/v1/likes", "[\"ann\",\"hello-post\"]\n{}\n");
    let detail = answer.problem(400, "nothing-accepted");
    assert_eq!(detail, "no line was accepted; line 1: expected a JSON object, found an array");
    let problem: Value = serde_json::from_slice(&answer.body).unwrap();
    assert_eq!((&problem["accepted"], &problem["rejected"]), (&json!(0), &json!(2)));
    assert_eq!(problem["errors"][1]["line"], 2);
    assert_eq!(client.get("/v1/posts/ann").json()["likes"], 0);
}

#[test]
fn a_rejected_line_has_the_type_of_a_single_click_whatever_the_other_lines_are() {
    let served = Served::start();
    let mut client = served.client();
    client.delete("/v1/posts/gone").json();
    client.delete("/v1/users/erased").json();
    let (good, bad) = (json!({"post": "p", "user": "ann"}), json!({}));
    for (post, user, kind, seen, is_valid) in [
        ("gone", "ann", "like", 0, true),
        ("p", "erased", "like", 0, true),
        ("p", "ann", "Like", 0, false),
        ("p", "ann", "mxc://a/b", 0, false),
        ("p", "ann", "like", 5_000, false),
    ] {
        let single = client.put(&format!("/v1/posts/{post}/likes/{user}?kind={kind}&seen={seen}"));
        let problem: Value = serde_json::from_slice(&single.body).unwrap();
        let line = json!({"post": post, "user": user, "kind": kind, "seen": seen});
        for (lines, has_valid) in
            [(json!([line]), is_valid), (json!([line, bad]), is_valid), (json!([line, good]), true)]
        {
            let answer = client.post("/v1/likes", &lines.to_string());
            assert_eq!(answer.status, if has_valid { 200 } else { 400 }, "{lines}");
            let report: Value = serde_json::from_slice(&answer.body).unwrap();
            assert_eq!(report["errors"][0]["type"], problem["type"], "{lines}");
        }
    }
}

#[test]
fn the_lines_without_effect_are_listed_on_request() {
    let served = Served::start();
    let like = |user| json!({"post": "p", "user": user});
    let lines = json!([like("ann"), like("ann"), {}, like("bob"), like("bob")]).to_string();
    let answer = served.client().post("/v1/likes?list=unchanged", &lines).json();
    assert_eq!(answer["unchanged"], json!([2, 3, 5]));
    served.client().post("/v1/likes?list=all", &lines).problem(400, "invalid-parameter");
}

#[test]
fn only_a_line_that_may_not_replace_leaves_another_choice_alone() {
    let served = Served::start();
    let mut client = served.client();
    client.put("/v1/posts/p/likes/ann?kind=vote:down").json();
    let unversioned = r#"{"post":"p","user":"ann","kind":"vote:up","replace":false}"#;
    let detail = client.post("/v1/likes", unversioned).problem(400, "nothing-accepted");
    assert!(detail.contains("without seen"), "{detail}");
    for (replace, choice) in [(false, "vote:down"), (true, "vote:up")] {
        let line =
            json!({"post": "p", "user": "ann", "kind": "vote:up", "seen": 0, "replace": replace});
        assert_eq!(client.post("/v1/likes", &line.to_string()).json()["accepted"], 1);
        assert_eq!(client.get("/v1/posts/p/likes/ann?kind=vote:").json()["choice"], choice);
    }
}

#[test]
fn an_array_is_read_like_lines() {
    let served = Served::start();
    let mut client = served.client();
    let array = "\u{feff}[\n  {\"post\": 42, \"user\": 7},\n  [\"p\", \"u\"],\n  {\"post\": \"42\", \"user\": \"]\"}\n]\n";
    let answer = client.post("/v1/likes", array).json();
    let error = json!({"line": 2, "type": "/problems/invalid-body", "detail": "expected a JSON object, found an array"});
    assert_eq!(answer, json!({"accepted": 2, "changed": 2, "rejected": 1, "errors": [error]}));
    assert_eq!(client.get("/v1/posts/42/likes").json()["users"], json!(["7", "]"]));
    let objects = (0..20_000).map(|n| format!("{{\"post\":\"many\",\"user\":{n}}}"));
    let array = format!("[{}]", objects.collect::<Vec<_>>().join(","));
    assert_eq!(client.post("/v1/likes", &array).json()["changed"], 20_000);
    let cut = client.post("/v1/likes", &array[..array.len() - 3]).json();
    let detail = cut["errors"][0]["detail"].as_str().unwrap();
    assert_eq!(detail, "the array has no end, so the body is incomplete; send it again");
    assert_eq!(client.post("/v1/likes", "[]").json()["accepted"], 0);
}
