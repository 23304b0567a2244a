//! The errors of every route, and the OpenAPI description.

use serde_json::Value;

use super::client::Served;

const METHODS: [&str; 7] = ["GET", "PUT", "POST", "DELETE", "PATCH", "OPTIONS", "HEAD"];

/// Invalid requests: method, path, body.
const BAD: &[(&str, &str, &str)] = &[
    ("GET", "/nowhere", ""),
    ("GET", "/v1", ""),
    ("GET", "/v1/", ""),
    ("GET", "/v1/posts", ""),
    ("GET", "/v1/posts/", ""),
    ("PUT", "/v1/posts//likes/u", ""),
    ("PUT", "/v1/posts/p/likes/", ""),
    ("PUT", "/v1/posts/p/likes/u/more", ""),
    ("PUT", "/v1/posts/%ff/likes/u", ""),
    ("PUT", "/v1/posts/p/likes/%C3", ""),
    ("DELETE", "/v1/posts/p/likes/u?sen=1", ""),
    ("DELETE", "/v1/posts/p/likes/u?seen=-1", ""),
    ("DELETE", "/v1/posts/p/likes/u?seen=9007199254740992", ""),
    ("GET", "/v1/posts/p/likes/u?seen=1.0", ""),
    ("GET", "/v1/posts/p/likes/u?seen=", ""),
    ("GET", "/v1/posts/p/likes/u?seen=1&seen=1", ""),
    ("GET", "/v1/posts/p?kind=", ""),
    ("GET", "/v1/posts/p?kind=LIKE", ""),
    ("GET", "/v1/posts/p/reactions?kind=%0A", ""),
    ("GET", "/v1/posts/p/likes?limit=0", ""),
    ("GET", "/v1/posts/p/likes?limit=1001", ""),
    ("GET", "/v1/posts/p/likes?cursor=zz", ""),
    ("GET", "/v1/posts/p/likes?cursor=", ""),
    ("GET", "/v1/posts/p/likes/u?consistency=quorum", ""),
    ("GET", "/v1/posts/p?consistency=quorum", ""),
    ("GET", "/v1/posts/p?consistency=", ""),
    ("GET", "/v1/posts/p?consistency=local&timeout=1s", ""),
    ("GET", "/v1/posts/p?consistency=linearizable&timeout=1", ""),
    ("GET", "/v1/top?limit=x", ""),
    ("GET", "/v1/top?post=p", ""),
    ("POST", "/v1/query", ""),
    ("POST", "/v1/query", "nonsense"),
    ("POST", "/v1/query", "[]"),
    ("POST", "/v1/query", "{}"),
    ("POST", "/v1/query", r#"{"posts":"p"}"#),
    ("POST", "/v1/query", r#"{"posts":[""]}"#),
    ("POST", "/v1/query", r#"{"posts":[],"user":""}"#),
    ("POST", "/v1/query", r#"{"posts":[],"users":"u"}"#),
    ("POST", "/v1/query", r#"{"posts":["p"],"kind":"@"}"#),
    ("POST", "/v1/query?x", r#"{"posts":[]}"#),
    ("POST", "/v1/query?consistency=quorum", r#"{"posts":["p"]}"#),
    ("POST", "/v1/query", r#"[["p"]]"#),
    ("POST", "/v1/likes?kind=like", ""),
    ("POST", "/v1/likes", r#"["p","u"]"#),
    ("POST", "/like", ""),
    ("POST", "/like", r#"{"post":1,"user":2}"#),
    ("POST", "/like", r#"["p","u"]"#),
    ("GET", "/likes", ""),
    ("GET", "/likes?post=", ""),
    ("GET", "/likes?post=%ff", ""),
    ("GET", "/?x=1", ""),
    ("GET", "/livez?x=1", ""),
    ("GET", "/readyz?x=1", ""),
    ("GET", "/metrics?x=1", ""),
    ("GET", "/openapi.json?x=1", ""),
    ("GET", "/v1/export?x=1", ""),
    ("GET", "/problems/none", ""),
];

#[test]
fn every_error_is_a_problem_that_says_what_to_do() {
    let served = Served::start();
    let mut client = served.client();
    for (method, path, body) in BAD {
        let headers = [("content-type", "application/json")];
        let answer = client.request(method, path, &headers, body.as_bytes());
        assert!((400..500).contains(&answer.status), "{method} {path}: {}", answer.text());
        let problem: Value = serde_json::from_slice(&answer.body).unwrap();
        let slug = problem["type"].as_str().unwrap().strip_prefix("/problems/").unwrap();
        let detail = answer.problem(answer.status, slug);
        assert!(detail.contains([':', ';']), "no remedy in {detail:?} of {method} {path} {body}");
        let page = client.get(&format!("/problems/{slug}"));
        assert_eq!(page.status, 200);
        assert!(page.text().starts_with(problem["title"].as_str().unwrap()));
    }
}

#[test]
fn a_detail_names_the_field_and_the_value() {
    let served = Served::start();
    let mut client = served.client();
    // Without voters, such a request must fail rather than return a local result.
    for level in ["quorum", "linearizable"] {
        let path = format!("/v1/posts/p/likes/u?consistency={level}");
        client.put(&path).problem(400, "no-voters");
        client.get(&path).problem(400, "no-voters");
    }
    let detail = client.get("/v1/posts/p/likes/u?sen=7").problem(400, "unknown-parameter");
    assert_eq!(
        detail,
        "unknown parameter \"sen\"; this route accepts seen, kind, consistency, timeout"
    );
    let detail = client.get("/v1/posts/p/likes?limit=9999").problem(400, "invalid-parameter");
    assert_eq!(detail, "parameter \"limit\" is \"9999\"; use an integer from 1 to 1000");
    let detail = client.put("/v1/posts/%ff/likes/u").problem(400, "invalid-id");
    assert!(detail.starts_with("post \"%ff\" is not valid UTF-8"), "{detail}");
}

#[test]
fn a_body_without_the_json_content_type_is_refused() {
    let served = Served::start();
    let mut client = served.client();
    let body = br#"{"posts":["p"]}"#;
    for (content_type, status) in [
        ("application/json", 200),
        ("Application/JSON; charset=utf-8", 200),
        ("application/vnd.feed+json", 200),
        ("text/plain", 415),
        ("application/x-www-form-urlencoded", 415),
    ] {
        let headers = [("content-type", content_type)];
        let answer = client.request("POST", "/v1/query", &headers, body);
        assert_eq!(answer.status, status, "{content_type}");
        if status == 415 {
            let detail = answer.problem(415, "unsupported-media-type");
            assert!(detail.contains(content_type), "{detail}");
        }
    }
    assert_eq!(client.request("POST", "/v1/query", &[], body).status, 200);
}

/// Documented requests that this test skips: three return endless streams, one stops the node, and one returns 404 for
/// an unknown member.
const SKIPPED: [(&str, &str); 5] = [
    ("GET", "/v1/cluster/events"),
    ("GET", "/v1/events"),
    ("GET", "/v1/posts/{post}/events"),
    ("POST", "/v1/cluster/leave"),
    ("DELETE", "/v1/cluster/members/{name}"),
];

#[test]
fn an_undocumented_method_is_405_with_allow() {
    let served = Served::start();
    let mut client = served.client();
    let description: Value = client.get("/openapi.json").json();
    let paths = description["paths"].as_object().unwrap();
    assert!(paths.len() >= 16, "{} paths", paths.len());
    for (template, operations) in paths {
        let path = template
            .replace("{slug}", "not-found")
            .replace("{file}", "icon.svg")
            .replace(['{', '}'], "");
        for method in METHODS {
            // HEAD is allowed wherever GET is.
            let described = if method == "HEAD" { "get" } else { &method.to_lowercase() };
            if SKIPPED.contains(&(method, template)) {
                continue;
            }
            let headers = [("content-type", "application/json")];
            let answer = client.request(method, &path, &headers, b"");
            if (method, template.as_str()) == ("POST", "/v1/visitors") {
                assert!(answer.problem(404, "not-found").contains("set --anonymous"));
                continue;
            }
            if operations.get(described).is_some() {
                assert!(![404, 405].contains(&answer.status), "{method} {path} is documented");
                continue;
            }
            assert_eq!(answer.status, 405, "{method} {path} is not documented");
            let allowed = answer.header("allow").unwrap();
            let mut allowed = allowed.split(',').map(|allowed| allowed.to_lowercase());
            assert!(allowed.all(|allowed| allowed == "head" || operations.get(&allowed).is_some()));
            if method != "HEAD" {
                answer.problem(405, "method-not-allowed");
            }
        }
    }
}
