//! Sends faulty requests to every route, and compares the errors with those in the description.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use likewise::config::settings::Settings;
use likewise_server::http::response::problem;
use serde_json::{Value, json};

use super::description::{Description, Operation, items, text};
use super::exchange::Exchange;
use super::stage::serve;
use crate::api::access::{line, token};

const REMEDY: &str = "update crates/server/src/http/handlers/openapi/problems.rs";

/// The problem types that need a budget, a cluster or a failure. The faults here don't cause them on every route that
/// has them.
const OUT_OF_REACH: [&str; 9] = [
    "frozen",
    "too-many-kinds",
    "over-budget",
    "not-ready",
    "shards-unchanged",
    "overloaded",
    "read-only",
    "outcome-unknown",
    "shutting-down",
];

/// Values for each parameter in a path: an invalid id, a deleted post or an erased user, and the name of the node.
const SEGMENTS: [&str; 3] = ["%ff", "gone", "a"];

/// Values for each parameter in a query string. 2,000 is too far ahead as `seen`, and the larger number is from a clear.
const VALUES: [&str; 6] = ["", "unlisted", "quorum", "linearizable", "2000", "1772352900000000"];

/// A request to an operation.
#[derive(Clone)]
struct Request {
    target: String,
    headers: Vec<(&'static str, String)>,
    body: String,
}

/// The path of an operation, with `value` for the parameter `name`, and a harmless value for the other parameters.
fn path(operation: Operation<'_>, name: &str, value: &str) -> String {
    operation.template.replace(&format!("{{{name}}}"), value).replace(['{', '}'], "")
}

/// Requests to an operation that each have one fault, or none.
fn requests(operation: Operation<'_>) -> Vec<Request> {
    let bearer = |token: &str| vec![("authorization", format!("Bearer {token}"))];
    let like = |post, user| json!({ "post": post, "user": user }).to_string();
    let body = match operation.id {
        "queryPosts" => json!({ "posts": ["post"] }).to_string(),
        _ if operation.json["requestBody"].is_object() => like("post", "user"),
        _ => String::new(),
    };
    let plain = Request { target: path(operation, "", ""), headers: bearer(&token("admin")), body };
    let with_query = |query: &str| format!("{}?{query}", plain.target);
    let mut targets =
        Vec::from(["unknown=1", "post=post&kind=unlisted", &"x".repeat(9_000)].map(with_query));
    for parameter in items(&operation.json["parameters"]) {
        let name = text(&parameter["name"]);
        match text(&parameter["in"]) {
            "path" => targets.extend(SEGMENTS.map(|value| path(operation, name, value))),
            "query" => targets.extend(VALUES.map(|value| with_query(&format!("{name}={value}")))),
            _ => {}
        }
    }
    let with_header =
        |name, value: &str| [plain.headers.clone(), vec![(name, value.to_owned())]].concat();
    let headers = [
        Vec::new(),
        bearer(&token("nothing")),
        bearer(&token("read")),
        with_header("if-match", "*"),
        with_header("content-type", "text/plain"),
    ];
    let bodies = [
        json!({ "kind": "unlisted" }).to_string(),
        json!({ "posts": vec!["post"; 1_001] }).to_string(),
        json!({ "post": "post", "user": "user", "seen": 1_772_352_900_000_000_u64 }).to_string(),
        like("gone", "user"),
        like("post", "gone"),
    ];
    let mut requests = vec![plain.clone()];
    requests.extend(targets.into_iter().map(|target| Request { target, ..plain.clone() }));
    requests.extend(headers.map(|headers| Request { headers, ..plain.clone() }));
    if operation.method() != "GET" {
        requests.extend(bodies.map(|body| Request { body, ..plain.clone() }));
    }
    requests
}

/// The problem type of the response, if it is an error.
fn problem_of(address: SocketAddr, method: &str, request: &Request) -> Option<String> {
    let headers = Vec::from_iter(request.headers.iter().map(|(name, value)| (*name, &**value)));
    let body = request.body.as_bytes();
    let mut exchange = Exchange::start(address, (method, &request.target), &headers, body);
    (exchange.head.status >= 400).then(|| {
        let problem: Value = serde_json::from_slice(&exchange.body()).unwrap();
        text(&problem["type"]).replace("/problems/", "")
    })
}

/// The problem types with which a new node answers the faulty requests to an operation.
fn provoke(operation: Operation<'_>) -> BTreeSet<String> {
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    let lines = ["read", "admin"].map(|permission| line(permission, &token(permission)));
    std::fs::write(&tokens, lines.concat()).unwrap();
    let kinds = Some(vec!["like".to_owned()]);
    let served = serve(Settings { tokens_file: Some(tokens), kinds, ..Settings::default() });
    let admin = format!("Bearer {}", token("admin"));
    for path in ["/v1/posts/gone", "/v1/users/gone"] {
        served.client().request("DELETE", path, &[("authorization", &admin)], b"").json();
    }
    let (method, requests) = (operation.method(), requests(operation));
    requests.iter().filter_map(|request| problem_of(served.address, &method, request)).collect()
}

/// All problem types that the description lists for an operation.
fn listed<'a>(description: &'a Description, operation: Operation<'a>) -> BTreeSet<&'a str> {
    let names = operation.problem_groups();
    let groups =
        description.common_problems().filter(|group| names.contains(&text(&group["name"])));
    let common = groups.flat_map(|group| items(&group["types"]).map(text));
    common.chain(operation.own_problems()).collect()
}

#[test]
fn each_route_has_the_errors_that_the_reference_lists() {
    let description = Description::load();
    let mut wrong = Vec::new();
    // A request that succeeds would stop the node.
    for operation in description.operations().filter(|operation| operation.id != "stopNode") {
        let (id, listed, found) =
            (operation.id, listed(&description, operation), provoke(operation));
        let unlisted = found.iter().filter(|slug| !listed.contains(slug.as_str()));
        wrong
            .extend(unlisted.map(|slug| format!("{id} answers with {slug}, but does not list it")));
        let mut unseen = operation.own_problems();
        unseen.retain(|slug| !found.contains(*slug) && !OUT_OF_REACH.contains(slug));
        wrong
            .extend(unseen.iter().map(|slug| format!("{id} lists {slug}, but no fault causes it")));
    }
    assert!(wrong.is_empty(), "{REMEDY}, or add a fault to this test:\n{}", wrong.join("\n"));
}

#[test]
fn some_route_lists_each_problem_type() {
    let description = Description::load();
    let all = description.operations().flat_map(|operation| listed(&description, operation));
    let listed = BTreeSet::from_iter(all);
    let mut unlisted = Vec::from_iter(problem::ALL.iter().map(|problem| problem.slug));
    unlisted.retain(|slug| !listed.contains(slug));
    assert!(unlisted.is_empty(), "{REMEDY}: no route lists {unlisted:?}");
}
