//! Permissions: every method of every route, requested by every kind of caller.

use std::collections::BTreeSet;
use std::path::Path;

use likewise::Config;
use likewise::config::settings::Settings;
use likewise_harness::jwt::{JWKS, SECRET, but, claims, golden, now, signed, signed_by};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::client::{Answer, Served};

mod without_account;

/// The permission that each method of each route requires, independent of the table in the server. "-" is none. "like"
/// also allows the user whose like it is.
const REQUIRED: &[(&str, &str, &str)] = &[
    ("PUT", "/v1/posts/{post}/likes/{user}", "like"),
    ("DELETE", "/v1/posts/{post}/likes/{user}", "like"),
    ("GET", "/v1/posts/{post}/likes/{user}", "read"),
    ("GET", "/v1/posts/{post}/likes", "read"),
    ("GET", "/v1/posts/{post}/reactions", "read"),
    ("GET", "/v1/posts/{post}/history", "read"),
    ("DELETE", "/v1/posts/{post}/likes", "write"),
    ("DELETE", "/v1/posts/{post}", "write"),
    ("PUT", "/v1/posts/{post}", "write"),
    ("GET", "/v1/users/{user}", "read"),
    ("PUT", "/v1/users/{user}", "write"),
    ("DELETE", "/v1/users/{user}", "write"),
    ("GET", "/v1/users/{user}/likes", "read"),
    ("DELETE", "/v1/users/{user}/likes", "write"),
    ("GET", "/v1/posts/{post}", "read"),
    ("POST", "/v1/query", "read"),
    ("POST", "/v1/likes", "like"),
    ("GET", "/v1/likes", "read"),
    ("GET", "/v1/total", "read"),
    ("GET", "/v1/history", "read"),
    ("POST", "/v1/visitors", "-"),
    ("GET", "/v1/export", "read"),
    ("GET", "/v1/changes", "read"),
    ("GET", "/v1/backup", "admin"),
    ("POST", "/v1/restore", "admin"),
    ("GET", "/v1/top", "read"),
    ("POST", "/like", "like"),
    ("GET", "/likes", "read"),
    ("GET", "/", "-"),
    ("GET", "/ui", "-"),
    ("GET", "/ui/", "-"),
    ("GET", "/ui/{file}", "-"),
    ("GET", "/like-button.js", "-"),
    ("GET", "/v1/cluster", "read"),
    ("GET", "/v1/cluster/events", "read"),
    ("GET", "/v1/events", "read"),
    ("GET", "/v1/posts/{post}/events", "read"),
    ("DELETE", "/v1/cluster/members/{name}", "admin"),
    ("GET", "/v1/cluster/shards", "read"),
    ("PUT", "/v1/cluster/shards/{name}", "admin"),
    ("DELETE", "/v1/cluster/shards/{name}", "admin"),
    ("GET", "/livez", "-"),
    ("GET", "/readyz", "-"),
    ("GET", "/readyz/reads", "-"),
    ("GET", "/metrics", "-"),
    ("GET", "/openapi.json", "-"),
    ("GET", "/problems/{slug}", "-"),
    // Must be the last one, because it stops the node.
    ("POST", "/v1/cluster/leave", "admin"),
];

/// What a JWT can't read although a token with `read` can: it is about all posts or the cluster.
const HIDDEN_FROM_USERS: &[&str] = &[
    "/v1/export",
    "/v1/changes",
    "/v1/top",
    "/v1/total",
    "/v1/history",
    "/v1/likes",
    "/v1/events",
    "/v1/cluster",
    "/v1/cluster/events",
    "/v1/cluster/shards",
];

/// What a JWT reads only of its own user.
const READ_BY_OWNER: &[&str] = &["/v1/users/{user}", "/v1/users/{user}/likes"];

/// The test token with this permission.
pub(crate) fn token(permission: &str) -> String {
    format!("a-token-that-gives-{permission}-to-a-test")
}

/// Its line in a tokens file.
pub(crate) fn line(permission: &str, token: &str) -> String {
    let hash: String = Sha256::digest(token).iter().map(|byte| format!("{byte:02x}")).collect();
    format!("{permission} sha256:{hash} {permission} of a test\n")
}

/// A node with access control: a token for each permission, and the keys of an issuer.
fn with_access_control(folder: &Path) -> Served {
    with_settings(folder, Settings::default())
}

fn with_settings(folder: &Path, more: Settings) -> Served {
    let (tokens, keys) = (folder.join("tokens"), folder.join("jwks.json"));
    let lines =
        ["read", "like", "write", "admin"].map(|permission| line(permission, &token(permission)));
    std::fs::write(&tokens, lines.concat()).unwrap();
    std::fs::write(&keys, JWKS).unwrap();
    let settings = Settings {
        name: Some("test-node".to_owned()),
        http: Some("127.0.0.1:0".to_owned()),
        in_memory: Some(true),
        tokens_file: Some(tokens),
        jwks_file: Some(keys),
        jwt_issuer: Some("https://issuer.example".to_owned()),
        jwt_audience: Some(vec!["likewise".to_owned()]),
        ..more
    };
    Served::start_with(Config::new(settings).unwrap())
}

/// Every kind of caller: a description, the credentials, and the expected outcome. This is a permission, a user, or the
/// reason for the denial.
fn callers() -> Vec<(&'static str, Option<String>, &'static str)> {
    let changed = |name, value| signed(&but(claims("ann"), name, value));
    let bearer = |token: String| Some(format!("Bearer {token}"));
    let header = json!({ "alg": "HS256", "kid": "h" });
    vec![
        ("no credentials", None, "missing"),
        ("basic", Some("Basic YW5uOnNlY3JldA==".to_owned()), "missing"),
        ("two words", bearer("two words".to_owned()), "malformed"),
        ("unknown token", bearer("f".repeat(64)), "unknown"),
        ("read", bearer(token("read")), "read"),
        ("like", bearer(token("like")), "like"),
        ("write", bearer(token("write")), "write"),
        ("admin", Some(format!("bEARER  {}", token("admin"))), "admin"),
        ("own user", bearer(signed(&claims("ann"))), "ann"),
        ("own user by RS256", bearer(golden("RS256")), "ann"),
        ("own user by ES256", bearer(golden("ES256")), "ann"),
        ("own user by EdDSA", bearer(golden("EdDSA")), "ann"),
        ("other user", bearer(signed(&claims("bob"))), "bob"),
        ("expired", bearer(changed("exp", json!(now() - 60))), "expired"),
        ("not yet", bearer(changed("nbf", json!(now() + 60))), "not-yet-valid"),
        ("no end", bearer(changed("exp", Value::Null)), "claims"),
        ("no user", bearer(changed("sub", Value::Null)), "claims"),
        ("wrong issuer", bearer(changed("iss", json!("joe"))), "issuer"),
        ("no audience", bearer(changed("aud", Value::Null)), "audience"),
        ("wrong key", bearer(signed_by(&[7; 32], &header, &claims("ann"))), "signature"),
        (
            "unknown key",
            bearer(signed_by(SECRET, &json!({ "alg": "HS256", "kid": "x" }), &claims("ann"))),
            "key",
        ),
        ("wrong algorithm", bearer(golden("RS512")), "key"),
        ("RSA key as a secret", bearer(golden("confused_n")), "signature"),
        ("no algorithm", bearer(golden("none")), "jwt"),
        ("no JWT", bearer("a.b.c".to_owned()), "jwt"),
    ]
}

/// The expected status, or 0 if the request is allowed.
fn expected(required: &str, outcome: &str, writes_own: bool) -> u16 {
    let rank = |permission| {
        ["-", "read", "like", "write", "admin"].iter().position(|&name| name == permission)
    };
    match (rank(outcome), outcome) {
        _ if required == "-" => 0,
        (Some(granted), _) => {
            if Some(granted) >= rank(required) {
                0
            } else {
                403
            }
        }
        (None, "ann" | "bob") if required == "read" => 0,
        // A bulk write rejects lines rather than the whole request.
        (None, "ann") if ["like", "write"].contains(&required) => 0,
        (None, "bob") if ["like", "write"].contains(&required) => {
            if writes_own {
                0
            } else {
                403
            }
        }
        (None, "ann" | "bob") => 403,
        (None, _) => 401,
    }
}

fn request(served: &Served, method: &str, template: &str, credentials: Option<&str>) -> Answer {
    request_about(served, method, template, "ann", credentials)
}

fn request_about(
    served: &Served,
    method: &str,
    template: &str,
    user: &str,
    credentials: Option<&str>,
) -> Answer {
    let path = template
        .replace("{slug}", "forbidden")
        .replace("{file}", "base.css")
        .replace("{user}", user)
        .replace(['{', '}'], "");
    let path = if path == "/likes" { "/likes?post=p".to_owned() } else { path };
    let body = match path.as_str() {
        "/like" | "/v1/likes" if method == "POST" => json!({"post": "p", "user": user}).to_string(),
        "/v1/query" => json!({"posts": ["p"]}).to_string(),
        _ => String::new(),
    };
    let mut headers = vec![("content-type", "application/json")];
    headers.extend(credentials.map(|credentials| ("authorization", credentials)));
    let mut client = served.client();
    if template.ends_with("/events") {
        // The response is endless, so read only its headers.
        return client.request_head(method, &path, &headers);
    }
    client.request(method, &path, &headers, body.as_bytes())
}

#[test]
fn every_method_of_every_route_requires_its_permission() {
    let folder = tempfile::tempdir().unwrap();
    let served = with_access_control(folder.path());
    let (mut requests, mut wrong) = (0, Vec::new());
    for (method, template, required) in REQUIRED {
        // Administrators come last, because their request stops the node.
        let mut callers = callers();
        callers.sort_by_key(|(_, _, outcome)| *outcome == "admin");
        for (caller, credentials, outcome) in callers {
            let answer = request(&served, method, template, credentials.as_deref());
            let is_of_all_users = *required == "write" && *template != "/v1/users/{user}/likes";
            let expected = match outcome {
                "like" if ["/v1/export", "/v1/changes"].contains(template) => 403,
                "ann" | "bob" if is_of_all_users => 403,
                "ann" | "bob" if *method == "GET" && HIDDEN_FROM_USERS.contains(template) => 403,
                "bob" if *required == "read" && READ_BY_OWNER.contains(template) => 403,
                _ => expected(required, outcome, *template == "/v1/likes"),
            };
            let status = Some(answer.status).filter(|status| [401, 403].contains(status));
            let case = format!("{method} {template} by {caller}: {}", answer.status);
            if status.unwrap_or_default() != expected {
                wrong.push(case);
            } else if expected != 0 {
                check_denial(
                    &answer,
                    required,
                    // Of a route about all users, no user has a part.
                    if is_of_all_users && outcome == "bob" { "ann" } else { outcome },
                    credentials.as_deref().unwrap_or_default(),
                    &case,
                );
            }
            requests += 1;
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert_eq!(requests, 48 * 25);
}

/// Checks that a denial follows RFC 9457 and RFC 6750, says what to do, and does not contain the token.
fn check_denial(answer: &Answer, required: &str, outcome: &str, shown: &str, case: &str) {
    let challenge = answer.header("www-authenticate").unwrap_or_default();
    let realm = "Bearer realm=\"likewise\"";
    let (slug, error) = match (answer.status, outcome) {
        (401, "missing") => ("missing-token", String::new()),
        (401, _) => ("invalid-token", ", error=\"invalid_token\"".to_owned()),
        (_, "bob") if required == "like" || case.contains(" /v1/users/") => {
            ("forbidden", ", error=\"insufficient_scope\"".to_owned())
        }
        _ => ("forbidden", format!(", error=\"insufficient_scope\", scope=\"{required}\"")),
    };
    assert_eq!(challenge, format!("{realm}{error}"), "{case}");
    if answer.body.is_empty() {
        return;
    }
    let detail = answer.problem(answer.status, slug);
    assert!(detail.contains("; "), "{case}: no remedy in {detail:?}");
    for secret in shown.split([' ', '.']).filter(|part| part.len() > 8) {
        assert!(!answer.text().contains(secret), "{case}: {detail}");
    }
}

#[test]
fn the_table_in_this_test_has_every_documented_method() {
    let document: Value = serde_json::from_str(likewise_server::http::openapi_json()).unwrap();
    let scheme = &document["components"]["securitySchemes"]["bearer"];
    assert_eq!((&scheme["type"], &scheme["scheme"]), (&json!("http"), &json!("bearer")));
    let mut described = BTreeSet::new();
    for (template, operations) in document["paths"].as_object().unwrap() {
        for (method, operation) in operations.as_object().unwrap() {
            let required = match &operation["security"] {
                Value::Array(none) if none.is_empty() => "-",
                needed => needed[0]["bearer"][0].as_str().unwrap(),
            };
            described.insert((method.to_uppercase(), template.as_str(), required));
        }
    }
    let table = REQUIRED
        .iter()
        .map(|&(method, template, required)| (method.to_owned(), template, required));
    assert_eq!(described, table.collect());
}

#[test]
fn a_user_can_write_only_their_own_lines_of_a_bulk_request() {
    let folder = tempfile::tempdir().unwrap();
    let served = with_access_control(folder.path());
    let body = "{\"post\":\"p\",\"user\":\"ann\"}\n{\"post\":\"p\",\"user\":\"bob\"}\n\n{\"post\":\"q\",\"user\":\"ann\"}\n";
    let write = |credentials: &str| {
        let headers = [("authorization", credentials)];
        served.client().request("POST", "/v1/likes", &headers, body.as_bytes())
    };
    let own = write(&format!("Bearer {}", signed(&claims("ann")))).json();
    assert_eq!((&own["accepted"], &own["rejected"]), (&json!(2), &json!(1)));
    assert_eq!(own["errors"][0]["line"], 2);
    let detail = own["errors"][0]["detail"].as_str().unwrap();
    assert!(detail.starts_with("the token does not belong to user \"bob\"; "), "{detail}");
    let nobodys = write(&format!("Bearer {}", signed(&claims("p"))));
    nobodys.problem(400, "nothing-accepted");
    let reader = format!("Bearer {}", token("read"));
    let path = "/v1/posts/p/likes";
    let users = served.client().request("GET", path, &[("authorization", &reader)], b"").json();
    assert_eq!(users["users"], json!(["ann"]), "a rejected line was written");
    let all = write(&format!("Bearer {}", token("write"))).json();
    assert_eq!((&all["accepted"], &all["rejected"]), (&json!(3), &json!(0)));
}

#[test]
fn the_sub_of_a_jwt_is_the_user_on_every_route_that_writes() {
    let folder = tempfile::tempdir().unwrap();
    let served = with_access_control(folder.path());
    for (subject, user, is_own) in [
        ("ann", "ann", true),
        ("ann", "%61nn", true),
        ("ann", "Ann", false),
        ("ann", "ann%20", false),
        ("ann", "ann%00", false),
        ("", "ann", false),
        ("\u{e9}", "%C3%A9", true),
        ("\u{e9}", "e%CC%81", false),
        ("https://a/b", "https%3A%2F%2Fa%2Fb", true),
    ] {
        let credentials = format!("Bearer {}", signed(&claims(subject)));
        let headers = [("authorization", credentials.as_str())];
        for (method, query) in [("PUT", ""), ("DELETE", ""), ("PUT", "?consistency=quorum")] {
            let path = format!("/v1/posts/p/likes/{user}{query}");
            let status = served.client().request(method, &path, &headers, b"").status;
            // There are no voters, but only callers that may write get this error.
            let allowed = if query.is_empty() { 200 } else { 400 };
            assert_eq!(status, if is_own { allowed } else { 403 }, "{subject} {method} {path}");
        }
        // Users may clear their own likes, but not erase themselves.
        for (path, allowed) in
            [(format!("/v1/users/{user}/likes"), 200), (format!("/v1/users/{user}"), 403)]
        {
            let status = served.client().request("DELETE", &path, &headers, b"").status;
            assert_eq!(status, if is_own { allowed } else { 403 }, "{subject} DELETE {path}");
        }
    }
}

#[test]
fn a_user_can_watch_named_posts() {
    let folder = tempfile::tempdir().unwrap();
    let served = with_access_control(folder.path());
    let credentials = format!("Bearer {}", signed(&claims("ann")));
    let headers = [("authorization", credentials.as_str())];
    let status = |path| served.client().request_head("GET", path, &headers).status;
    assert_eq!(status("/v1/events?post=p&post=q&user=ann&changes=false"), 200);
    assert_eq!(status("/v1/events"), 403);
}

#[test]
fn denials_are_counted_by_reason() {
    let folder = tempfile::tempdir().unwrap();
    let served = with_access_control(folder.path());
    let denied = || {
        let metrics = served.client().get("/metrics");
        let of_reason = |line: &str| {
            let rest = line.strip_prefix("likewise_http_denied_total{reason=\"")?;
            let (reason, count) = rest.split_once("\"} ")?;
            Some((reason.to_owned(), count.parse::<u64>().unwrap()))
        };
        metrics.text().lines().filter_map(of_reason).collect::<Vec<_>>()
    };
    let before = denied();
    assert_eq!(before.len(), 16, "{before:?}");
    assert!(before.iter().all(|(_, count)| *count == 0), "{before:?}");
    for (_, credentials, outcome) in callers() {
        let answer =
            request(&served, "PUT", "/v1/posts/{post}/likes/{user}", credentials.as_deref());
        let reason = match outcome {
            "read" => "right",
            "bob" => "user",
            outcome => outcome,
        };
        let counted = denied().into_iter().find(|(outcome, _)| outcome == reason);
        assert_eq!(counted.is_some_and(|(_, count)| count > 0), answer.status > 400, "{outcome}");
    }
    // These reasons need other settings: see `access/jwks_url.rs` and `public.rs`.
    let uncounted = denied().into_iter().filter(|(_, count)| *count == 0);
    let uncounted: BTreeSet<String> = uncounted.map(|(reason, _)| reason).collect();
    assert_eq!(Vec::from_iter(uncounted), ["keys-unavailable", "post", "private"]);
}

#[test]
fn a_token_in_the_query_string_or_the_body_is_ignored() {
    let folder = tempfile::tempdir().unwrap();
    let served = with_access_control(folder.path());
    let path = format!("/v1/top?access_token={}", token("read"));
    served.client().get(&path).problem(401, "missing-token");
    let body = format!("access_token={}", token("read"));
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let answer = served.client().request("POST", "/v1/query", &headers, body.as_bytes());
    answer.problem(401, "missing-token");
    let token = format!("Bearer {}", token("read"));
    let headers = [("authorization", token.as_str()), ("authorization", token.as_str())];
    served.client().request("GET", "/v1/top", &headers, b"").problem(401, "invalid-token");
}

#[test]
fn unknown_routes_and_methods_need_no_token() {
    let folder = tempfile::tempdir().unwrap();
    let served = with_access_control(folder.path());
    served.client().get("/nowhere").problem(404, "not-found");
    let answer = served.client().request("PATCH", "/v1/cluster/leave", &[], b"");
    answer.problem(405, "method-not-allowed");
    assert_eq!(answer.header("allow"), Some("POST"));
    // HEAD needs the same permission as GET.
    let answer = served.client().request("HEAD", "/v1/top", &[], b"");
    assert_eq!(answer.status, 401);
}
