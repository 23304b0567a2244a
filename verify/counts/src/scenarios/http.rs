//! HTTP requests, from their bytes to the bytes of their responses, on a standalone node without a journal.
//!
//! The server's connection code reads the requests from memory, on the thread of the scenario. That thread also runs the
//! event loop for its likes. The server reads clocks and has random hash keys, so the counts differ slightly between runs.

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use likewise_access::jwt::ClaimRules;
use likewise_access::reload::Reloader;
use likewise_access::{Access, AccessSettings};
use likewise_journal::disk::memory::MemoryDisk;
use likewise_node::cluster::Cluster;
use likewise_node::node::{Node, Role};
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::start::Start;
use likewise_server::api::{Api, ApiConfig};
use likewise_server::fuzz::Service;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};

use crate::callgrind::counted;
use crate::scenarios::{Scenario, TIMES};

pub(super) const SCENARIOS: &[Scenario] = &[
    Scenario { name: "http: 100 counts", run: || counts(&AccessSettings::default(), "") },
    Scenario { name: "http: 100 counts with the same ES256 JWT", run: counts_with_jwt },
    Scenario { name: "http: 100 likes", run: likes },
    Scenario { name: "http: 100 feeds of 50 posts", run: feeds },
    Scenario { name: "http: 100 pages, the newest 50 of a post", run: newest_of_post },
    Scenario { name: "http: 100 pages, the newest 50 of a user", run: newest_of_user },
];

/// The likes of each post in the scenarios about many posts.
const LIKES: usize = 5;

/// The posts of a feed, and the likes of a page.
const PAGE: usize = 50;

/// The likes of the post or the user whose newest likes are read.
const LIST: usize = 1_000;

/// The time of the first like of a state, 2026-01-01T00:00:00Z. Each further like is a second later.
const START: usize = 1_767_225_600;

/// A request, and what the body of its response begins with. That is the whole body, unless it has the current time.
struct Exchange {
    request: String,
    body: String,
}

fn counts(access: &AccessSettings, headers: &str) {
    count_requests(many_posts(), access, |n| Exchange {
        request: request("GET", &path(n % TIMES), headers),
        body: format!(r#"{{"post":"{}","likes":{LIKES}}}"#, post(n % TIMES)),
    });
}

/// Uses the keys and a JWT of the test harness. The JWT expires in 2100.
fn counts_with_jwt() {
    let jwts = include_str!("../../../harness/src/jwt/jwts.json");
    let jwts: serde_json::Value = serde_json::from_str(jwts).expect("the file is JSON");
    let jwt = jwts["ES256"].as_str().expect("the file has a JWT for each algorithm");
    let access = AccessSettings {
        jwks_file: Some(
            concat!(env!("CARGO_MANIFEST_DIR"), "/../harness/src/jwt/jwks.json").into(),
        ),
        claims: ClaimRules { audiences: vec!["likewise".to_owned()], ..ClaimRules::default() },
        ..AccessSettings::default()
    };
    counts(&access, &format!("authorization: Bearer {jwt}\r\n"));
}

fn likes() {
    count_requests(many_posts(), &AccessSettings::default(), |n| {
        let (post, user, likes) = (post(n % TIMES), user(LIKES + n), LIKES + 1 + n / TIMES);
        Exchange {
            request: request("PUT", &format!("{}/likes/{user}", path(n % TIMES)), ""),
            body: format!(
                r#"{{"post":"{post}","user":"{user}","liked":true,"version":1,"changed":true,"likes":{likes},"at":""#
            ),
        }
    });
}

fn feeds() {
    count_requests(many_posts(), &AccessSettings::default(), |first| {
        let posts = || (first..first + PAGE).map(|n| post(n % TIMES));
        let ids = array(posts().map(|post| format!(r#""{post}""#)));
        let query = format!(r#"{{"posts":{ids},"user":"{}"}}"#, user(0));
        let headers =
            format!("content-type: application/json\r\ncontent-length: {}\r\n", query.len());
        let item =
            |post| format!(r#"{{"post":"{post}","likes":{LIKES},"liked":true,"version":1}}"#);
        Exchange {
            request: request("POST", "/v1/query", &headers) + &query,
            body: format!(r#"{{"posts":{}}}"#, array(posts().map(item))),
        }
    });
}

fn newest_of_post() {
    let target = format!("{}/likes?order=newest&limit={PAGE}", path(0));
    let users = array(newest().map(|n| format!(r#""{}""#, user(n))));
    let body = format!(r#"{{"users":{users},{}}}"#, newest_page("user", user));
    count_pages(state((0..LIST).map(|n| (0, n))), &target, &body);
}

fn newest_of_user() {
    let target = format!("/v1/users/{}/likes?limit={PAGE}", user(0));
    let body = format!("{{{}}}", newest_page("post", post));
    count_pages(state((0..LIST).map(|n| (n, 0))), &target, &body);
}

fn count_pages(state: State, target: &str, body: &str) {
    count_requests(state, &AccessSettings::default(), |_| Exchange {
        request: request("GET", target, ""),
        body: body.to_owned(),
    });
}

/// The numbers of the likes on the first page of a list.
fn newest() -> impl Iterator<Item = usize> {
    (LIST - PAGE..LIST).rev()
}

/// The fields `likes` and `next` of the first page of a list, whose likes differ in the id that `field` names.
fn newest_page(field: &str, id: fn(usize) -> String) -> String {
    let likes = array(newest().map(|n| {
        format!(r#"{{"{field}":"{}","at":"2026-01-01T00:{:02}:{:02}Z"}}"#, id(n), n / 60, n % 60)
    }));
    let last = LIST - PAGE;
    let hex = Vec::from_iter(id(last).bytes().map(|byte| format!("{byte:02x}"))).concat();
    format!(r#""likes":{likes},"next":"{:x}-{hex}""#, START + last)
}

/// Sends the requests with the first [`TIMES`] numbers as a warm-up, and counts as many further ones on a new connection.
/// The warm-up verifies the JWT, sorts the lists and creates the metrics.
fn count_requests(state: State, access: &AccessSettings, exchange: impl Fn(usize) -> Exchange) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.expect("the system has room for a runtime");
    let service = runtime.block_on(async { serve(state, access) });
    let [warm_up, measured] =
        [0..TIMES, TIMES..2 * TIMES].map(|numbers| Vec::from_iter(numbers.map(&exchange)));
    check(&runtime.block_on(service.answer(&bytes(&warm_up))), &warm_up);
    let requests = bytes(&measured);
    wait_for_quiet();
    check(&counted(|| runtime.block_on(service.answer(&requests))), &measured);
    service.stop();
}

/// Starts a node. Needs a runtime.
fn serve(state: State, access: &AccessSettings) -> Service {
    let mut reloader = Reloader::new().expect("a signal handler can be installed");
    let access = Access::load(access, &mut reloader).expect("the keys are valid");
    let me = Peer::named(NodeId(1), "counts");
    let (node, thread) =
        Node::start_as::<MemoryDisk>(&me, Start::ALONE, Arc::new(state), None, Role::default());
    let cluster = Cluster::standalone("counts".to_owned(), me, node);
    Service::of(Api::new(cluster, ApiConfig { access, ..ApiConfig::default() }), thread)
}

/// Sleeps for at least a second, until a second of the clock begins.
///
/// The node thread falls asleep meanwhile. While it is awake it can take turns of the event loop, which callgrind does not
/// count there. The `date` header and the time of new likes then change at the first request, and stay for a second.
fn wait_for_quiet() {
    let now = UNIX_EPOCH.elapsed().expect("the clock is set");
    std::thread::sleep(Duration::from_secs(now.as_secs() + 2) - now);
}

fn bytes(exchanges: &[Exchange]) -> Vec<u8> {
    exchanges.iter().flat_map(|exchange| exchange.request.bytes()).collect()
}

/// Asserts that each request has a response with the status 200 and the expected body.
fn check(responses: &[u8], exchanges: &[Exchange]) {
    let responses = String::from_utf8_lossy(responses);
    let responses = Vec::from_iter(responses.split("HTTP/1.1 ").skip(1));
    for (response, Exchange { request, body }) in responses.iter().zip(exchanges) {
        let is_expected = |(head, found): (&str, &str)| {
            head.starts_with("200 ") && found.starts_with(body.as_str())
        };
        assert!(
            response.split_once("\r\n\r\n").is_some_and(is_expected),
            "{request}\ngot {response}\nexpected 200 and {body}"
        );
    }
    assert_eq!(responses.len(), exchanges.len());
}

/// A state with [`TIMES`] posts, which the first [`LIKES`] users like.
fn many_posts() -> State {
    state((0..TIMES * LIKES).map(|n| (n % TIMES, n / TIMES)))
}

/// A state with likes, by the numbers of their posts and users.
fn state(likes: impl Iterator<Item = (usize, usize)>) -> State {
    let state = State::new(Keys::for_tests());
    for (n, (of_post, of_user)) in likes.enumerate() {
        let (post, user) = (post(of_post), user(of_user));
        let like = Like::new(&post, "like", &user).expect("these are ids");
        let value = Value::new(CausalLength::LIKED_ONCE, Time::new((START + n) as u32));
        assert!(state.raise(like, |_| Some(value)).changed());
    }
    state
}

/// The id has a slash, so that the server has to decode its [`path`].
fn post(number: usize) -> String {
    format!("ann/post-{number}")
}

fn user(number: usize) -> String {
    format!("user-{number}")
}

fn path(of_post: usize) -> String {
    format!("/v1/posts/{}", post(of_post).replace('/', "%2F"))
}

/// The head of a request. Each of the `headers` ends with a line break.
fn request(method: &str, target: &str, headers: &str) -> String {
    format!("{method} {target} HTTP/1.1\r\nhost: localhost\r\n{headers}\r\n")
}

fn array(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", Vec::from_iter(items).join(","))
}
