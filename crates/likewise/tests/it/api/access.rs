//! Permissions: every method of every route, requested by every kind of caller.
//!
//! The routes and their permissions come from the server's table. A changed permission shows in `docs/openapi.json`.

use std::collections::BTreeSet;
use std::path::Path;

use likewise::Config;
use likewise::config::settings::Settings;
use likewise_access::permission::{Permission, RequiredPermission};
use likewise_harness::jwt::{JWKS, SECRET, but, claims, golden, now, signed, signed_by};
use likewise_server::http::{Endpoint, endpoints};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::client::{Answer, Served};

mod settings;
mod without_account;

/// The post of each request.
const POST: &str = "post";

/// All methods of all routes. The one that stops the node comes last.
fn all_endpoints() -> Vec<Endpoint> {
    let mut all = endpoints();
    all.sort_by_key(|endpoint| endpoint.template == "/v1/cluster/leave");
    all
}

/// Whether [`request_about`] names a post. Without a post, a read is about all posts, which no visitor may see.
fn names_post(endpoint: &Endpoint) -> bool {
    endpoint.template.contains("{post}") || ["/likes", "/v1/query"].contains(&endpoint.template)
}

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
    let tokens = folder.join("tokens");
    let keys = folder.join("jwks.json");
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
        // Timed reads cost more on a busy machine.
        visitor_work_per_minute: Some("1h".to_owned()),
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
        ("not yet", bearer(changed("nbf", json!(now() + 3_600))), "not-yet-valid"),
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

/// The expected status, or 0 if the request about the user `ann` is allowed.
fn expected(endpoint: &Endpoint, outcome: &str) -> u16 {
    use RequiredPermission::*;
    let is_allowed = match (Permission::from_name(outcome), outcome, endpoint.required) {
        (.., Public) => true,
        (Some(Permission::Like), _, Export) => false,
        (Some(granted), _, required) => Some(granted) >= required.permission(),
        (None, "ann" | "bob", ReadPosts) => names_post(endpoint),
        (None, "ann", ReadAsUser | WriteAsUser | ClearAsUser) => true,
        // A bulk write rejects lines rather than the whole request.
        (None, "bob", WriteAsUser) => endpoint.template == "/v1/likes",
        (None, "ann" | "bob", _) => false,
        (None, ..) => return 401,
    };
    if is_allowed { 0 } else { 403 }
}

fn request(served: &Served, endpoint: &Endpoint, credentials: Option<&str>) -> Answer {
    request_about(served, endpoint, "ann", "", credentials)
}

/// Sends a request about [`POST`] and this user. `query` is empty, or a query string without the question mark.
fn request_about(
    served: &Served,
    endpoint: &Endpoint,
    user: &str,
    query: &str,
    credentials: Option<&str>,
) -> Answer {
    let method = endpoint.method.as_str();
    let path = endpoint
        .template
        .replace("{slug}", "forbidden")
        .replace("{file}", "icon.svg")
        .replace("{user}", user)
        .replace("{post}", POST)
        .replace(['{', '}'], "");
    let body = match path.as_str() {
        "/like" | "/v1/likes" if method == "POST" => {
            json!({"post": POST, "user": user}).to_string()
        }
        "/v1/query" => json!({"posts": [POST]}).to_string(),
        _ => String::new(),
    };
    let path = match (path.as_str(), query) {
        ("/likes", "") => format!("/likes?post={POST}"),
        ("/likes", _) => format!("/likes?post={POST}&{query}"),
        (_, "") => path,
        _ => format!("{path}?{query}"),
    };
    // Some routes need no token from a client on the node's machine.
    let mut headers = vec![("content-type", "application/json"), ("x-forwarded-for", "192.0.2.7")];
    headers.extend(credentials.map(|credentials| ("authorization", credentials)));
    let mut client = served.client();
    if endpoint.is_stream {
        // The response is endless, so read only its headers.
        return client.request_head(method, &path, &headers);
    }
    client.request(method, &path, &headers, body.as_bytes())
}

#[test]
fn every_method_of_every_route_requires_its_permission() {
    let folder = tempfile::tempdir().unwrap();
    let served = with_access_control(folder.path());
    let mut callers = callers();
    // Administrators come last, because their request stops the node.
    callers.sort_by_key(|(_, _, outcome)| *outcome == "admin");
    let mut wrong = Vec::new();
    for endpoint in all_endpoints() {
        let required = endpoint.required.permission().map_or("", Permission::as_str);
        for (caller, credentials, outcome) in &callers {
            let answer = request(&served, &endpoint, credentials.as_deref());
            let expected = expected(&endpoint, outcome);
            let status = Some(answer.status).filter(|status| [401, 403].contains(status));
            let Endpoint { method, template, .. } = &endpoint;
            let case = format!("{method} {template} by {caller}: {}", answer.status);
            if status.unwrap_or_default() != expected {
                wrong.push(case);
            } else if expected != 0 {
                // Of a route about all users, no user has a part.
                let is_of_all_users = endpoint.required == RequiredPermission::Write;
                let outcome = if is_of_all_users && *outcome == "bob" { "ann" } else { outcome };
                let shown = credentials.as_deref().unwrap_or_default();
                check_denial(&answer, required, outcome, shown, &case);
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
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
fn the_description_has_the_methods_and_permissions_of_the_table() {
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
    let table = endpoints().into_iter().map(|Endpoint { method, template, required, .. }| {
        (method.to_string(), template, required.permission().map_or("-", Permission::as_str))
    });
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
        let headers: Vec<_> =
            credentials.as_deref().map(|value| ("authorization", value)).into_iter().collect();
        let answer = served.client().request("PUT", "/v1/posts/p/likes/ann", &headers, b"");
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
    assert_eq!(uncounted.into_iter().collect::<Vec<_>>(), ["keys-unavailable", "post", "private"]);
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
