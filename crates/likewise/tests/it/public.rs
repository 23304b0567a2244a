//! Public pages, on real nodes: reads without a token, anonymous visitors, private kinds, and the list of kinds.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use likewise_harness::jwt::{JWKS, claims, signed};
use likewise_harness::node::Node;
use likewise_harness::wait::TIMEOUT;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::access::written;
use crate::api::access::{line, token};
use crate::api::client::{Answer, Client};
use crate::sharded;

mod anonymous;
mod listed_kinds;
mod private_kinds;
mod settings;
mod shared_limits;
mod site_rules;
mod own_history;

/// Timed reads cost more on a busy machine.
const ANY_WORK: &str = "--visitor-work-per-minute=1h";

/// The flags of a node with an admin token, JWTs and a Redis port.
fn credentials(folder: &TempDir) -> Vec<String> {
    let (_, tokens) = written(folder.path(), "tokens", &line("admin", &token("admin")));
    let (_, keys) = written(folder.path(), "jwks", JWKS);
    let flags = ["--tokens-file", &tokens, "--jwks-file", &keys, "--jwt-audience=likewise"];
    flags.into_iter().chain(["--redis=127.0.0.1:0"]).map(str::to_owned).collect()
}

fn start(more: &[&str]) -> (Node, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let flags = credentials(&folder);
    let flags: Vec<&str> = flags.iter().map(String::as_str).chain(more.iter().copied()).collect();
    (Node::start(&folder.path().join("data"), &flags), folder)
}

/// A client of any node.
#[derive(Clone, Default)]
struct Caller {
    user: String,
    token: Option<String>,
    /// The address that a proxy reports.
    address: Option<String>,
}

impl Caller {
    fn without_token() -> Self {
        Self::default()
    }

    fn admin() -> Self {
        Self { token: Some(token("admin")), ..Self::default() }
    }

    fn with_jwt(user: &str) -> Self {
        Self { user: user.to_owned(), token: Some(signed(&claims(user))), address: None }
    }

    fn anonymous(node: &Node) -> Self {
        let visitor = Self::without_token().send(node, "POST /v1/visitors").json();
        let text = |field: &str| visitor[field].as_str().unwrap().to_owned();
        Self { user: text("user"), token: Some(text("token")), address: None }
    }

    fn at(&self, address: &str) -> Self {
        Self { address: Some(address.to_owned()), ..self.clone() }
    }

    /// Sends a request such as `POST /path BODY`, in which `<ME>` is the caller's user. Of a stream, reads only the head.
    fn begin(&self, node: &Node, request: &str) -> (Answer, Client) {
        let request = request.replace("<ME>", &self.user);
        let mut words = request.splitn(3, ' ');
        let [method, path, body] = [(); 3].map(|()| words.next().unwrap_or_default());
        let encode = |byte: u8| match byte.is_ascii() {
            true => char::from(byte).to_string(),
            false => format!("%{byte:02X}"),
        };
        let path: String = path.bytes().map(encode).collect();
        let bearer = self.token.as_ref().map(|token| format!("Bearer {token}"));
        let mut headers = vec![("content-type", "application/json")];
        headers.extend(bearer.as_deref().map(|bearer| ("authorization", bearer)));
        headers.extend(self.address.as_deref().map(|address| ("x-forwarded-for", address)));
        let mut client = Client::connect(sharded::address(node)).without_delay();
        let answer = match path.contains("/events") {
            true => client.request_head(method, &path, &headers),
            false => client.request(method, &path, &headers, body.as_bytes()),
        };
        (answer, client)
    }

    fn send(&self, node: &Node, request: &str) -> Answer {
        self.begin(node, request).0
    }

    #[track_caller]
    fn expect(&self, node: &Node, status: u16, requests: &[&str]) {
        for request in requests {
            let answer = self.send(node, request);
            assert_eq!(answer.status, status, "{request} by {:?}: {}", self.user, answer.text());
        }
    }

    /// Authenticates at the Redis port, and returns the first line of the reply to a command.
    fn redis(&self, node: &Node, command: &str) -> String {
        let address = node.redis.as_deref().unwrap().trim_start_matches("redis://");
        let stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        let word = |word| if word == "<ME>" { self.user.as_str() } else { word };
        let words: Vec<&str> = command.split(' ').map(word).collect();
        let mut replies = BufReader::new(&stream).lines().map(Result::unwrap);
        if let Some(token) = &self.token {
            (&stream).write_all(format!("AUTH {token}\r\n").as_bytes()).unwrap();
            assert_eq!(replies.next().unwrap(), "+OK");
        }
        (&stream).write_all(format!("{}\r\n", words.join(" ")).as_bytes()).unwrap();
        replies.next().unwrap()
    }
}

/// The data of the next events of a stream.
fn events(stream: Client) -> impl Iterator<Item = Value> {
    let lines = stream.into_stream().lines().map(Result::unwrap);
    lines.filter_map(|line| Some(serde_json::from_str(line.strip_prefix("data: ")?).unwrap()))
}

/// Reads of the post `blog/p` and the kind `KIND` that name no user.
///
/// This list and the next one try the parameters that change what a read shows. A new route need not be listed, because
/// `api/access/without_account.rs` checks for every route that a visitor sees no likers who are hidden.
const COUNTS: [&str; 10] = [
    "GET /v1/posts/blog%2Fp?kind=KIND",
    "GET /v1/posts/blog%2Fp/reactions?kind=KIND",
    "GET /v1/posts/blog%2Fp/history?kind=KIND",
    "GET /v1/total?prefix=blog/&kind=KIND",
    "GET /v1/total?prefix=blog/&kind=KIND&since=1h",
    "GET /v1/history?prefix=blog/&kind=KIND",
    "GET /v1/posts/blog%2Fp/events?kind=KIND&changes=false",
    "GET /v1/events?post=blog/p&kind=KIND&changes=false",
    r#"POST /v1/query {"posts":["blog/p"],"kind":"KIND"}"#,
    r#"POST /v1/query?kind=KIND {"posts":["blog/p"]}"#,
];

/// Reads of the same that show whether bob likes it. With `kind=*`, the first five are refused as a whole.
const LIKERS: [&str; 11] = [
    "GET /v1/posts/blog%2Fp/likes?kind=KIND",
    "GET /v1/posts/blog%2Fp/likes?kind=KIND&order=newest",
    "GET /v1/posts/blog%2Fp/events?kind=KIND&changes=false&user=bob",
    "GET /v1/events?post=blog/p&kind=KIND&changes=false&user=bob",
    r#"POST /v1/query {"posts":["blog/p"],"kind":"KIND","user":"bob"}"#,
    "GET /v1/posts/blog%2Fp/events?kind=KIND",
    "GET /v1/events?post=blog/p&kind=KIND",
    r#"POST /v1/query {"posts":["blog/p"],"kind":"KIND","among":["bob"]}"#,
    r#"POST /v1/query {"posts":["blog/p"],"kind":"KIND","newest":1}"#,
    r#"POST /v1/query?kind=KIND {"posts":["blog/p"],"newest":1}"#,
    r#"POST /v1/query {"posts":["blog/p"],"kind":"KIND","user":"<ME>","among":["bob"]}"#,
];

#[track_caller]
fn expect_of_kind(caller: &Caller, node: &Node, status: u16, kind: &str, requests: &[&str]) {
    for request in requests.iter().filter(|uri| !uri.contains("<ME>") || !caller.user.is_empty()) {
        caller.expect(node, status, &[&request.replace("KIND", kind)]);
    }
}

#[test]
fn public_counts_show_no_user_even_to_an_anonymous_visitor() {
    let (node, _folder) = start(&["--public=counts", "--anonymous", ANY_WORK]);
    let (stranger, visitor) = (Caller::without_token(), Caller::anonymous(&node));
    let bob = Caller::with_jwt("bob");
    bob.expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/bob"]);
    for (caller, status) in [(&stranger, 401), (&visitor, 403), (&Caller::with_jwt("ann"), 200)] {
        for kind in ["like", "vote:", "*"] {
            expect_of_kind(caller, &node, 200, kind, &COUNTS);
            expect_of_kind(caller, &node, status, kind, &LIKERS);
        }
        caller.expect(&node, status, &["GET /likes?post=blog/p&detail=true"]);
    }
    assert_eq!(stranger.send(&node, "GET /v1/total?prefix=blog/").json()["likes"], 1);
    stranger.expect(
        &node,
        401,
        &[
            "GET /v1/total",
            "GET /v1/total?prefix=",
            "GET /v1/total?since=1h",
            "GET /v1/history",
            "GET /v1/likes?prefix=blog/",
        ],
    );
    bob.expect(
        &node,
        403,
        &[
            "GET /v1/total",
            "GET /v1/total?prefix=",
            "GET /v1/total?since=1h",
            "GET /v1/history",
            "GET /v1/likes?prefix=blog/",
        ],
    );
    assert!(stranger.redis(&node, "SCARD blog/p").starts_with("-NOAUTH "));
    assert_eq!(visitor.redis(&node, "SCARD blog/p"), ":1");
    assert!(visitor.redis(&node, "SMEMBERS blog/p").starts_with("-NOPERM "));
}

#[test]
fn public_likers_show_the_users_of_named_posts() {
    let (node, _folder) = start(&["--public=likers", ANY_WORK]);
    Caller::admin().expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/bob"]);
    let stranger = Caller::without_token();
    expect_of_kind(&stranger, &node, 200, "*", &LIKERS);
    assert_eq!(
        stranger.send(&node, "GET /v1/posts/blog%2Fp/likes").json()["users"],
        json!(["bob"])
    );
    stranger.expect(&node, 401, &["GET /v1/users/bob/likes", "GET /v1/events", "GET /v1/top"]);
}

#[test]
fn public_turns_access_control_on_without_any_token() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--public=counts", "--redis=127.0.0.1:0"]);
    let stranger = Caller::without_token();
    stranger.expect(&node, 200, &["GET /v1/posts/p"]);
    stranger.expect(
        &node,
        401,
        &["PUT /v1/posts/p/likes/ann", "DELETE /v1/posts/p", "POST /v1/cluster/leave"],
    );
    stranger.expect(&node, 404, &["POST /v1/visitors"]);
    Caller::admin().expect(&node, 401, &["GET /v1/posts/p", "DELETE /v1/posts/p"]);
    assert!(stranger.redis(&node, "DEL p").starts_with("-NOAUTH "));
    for auth in ["AUTH secret", "AUTH default secret"] {
        assert!(stranger.redis(&node, auth).starts_with("-WRONGPASS "));
    }
    node.expect_log("public   anyone can read counts;");
}

#[test]
fn clients_without_an_account_share_the_budgets_of_their_address() {
    let flags = ["--public=counts", "--anonymous", "--trusted-proxies=127.0.0.1"];
    let limits = ["--visitor-streams-max=2", "--visitor-changes-per-day=1"];
    let (node, _folder) = start(&[&flags[..], &limits].concat());
    let (stranger, stream) = (Caller::without_token(), "GET /v1/posts/p/events?changes=false");
    let [first, second] = [(); 2].map(|()| Caller::anonymous(&node).at("2001:db8::3"));
    let open = [&stranger.at("2001:db8::1"), &first].map(|caller| caller.begin(&node, stream));
    assert!(open.iter().all(|(answer, _)| answer.status == 200));
    for caller in [stranger.at("2001:db8::2"), second.clone()] {
        caller.expect(&node, 429, &[stream]);
    }
    for caller in [stranger.at("2001:db8:0:1::1"), Caller::with_jwt("ann").at("2001:db8::1")] {
        caller.expect(&node, 200, &[stream]);
    }
    first.expect(&node, 200, &["PUT /v1/posts/p/likes/<ME>"]);
    second.expect(&node, 429, &["PUT /v1/posts/p/likes/<ME>"]);
}

#[test]
fn reads_that_grow_with_the_data_take_work_from_a_client_without_a_token() {
    let flags = ["--public=counts", "--trusted-proxies=127.0.0.1", "--visitor-work-per-minute=1ms"];
    let (node, _folder) = start(&flags);
    let like = |kind| {
        format!("{}\n", json!({"post": "blog/p", "user": "bob", "kind": format!("k{kind}")}))
    };
    let likes: String = (0..2_000).map(like).collect();
    Caller::admin().expect(&node, 200, &[&format!("POST /v1/likes {likes}")]);
    std::thread::scope(|scope| {
        for (number, request) in
            COUNTS.iter().enumerate().filter(|(_, text)| !text.contains("/events"))
        {
            let (node, request) = (&node, request.replace("KIND", "*"));
            scope.spawn(move || {
                let stranger = Caller::without_token().at(&format!("192.0.2.{number}"));
                let is_refused = (0..20).any(|_| stranger.send(node, &request).status == 429);
                assert!(is_refused, "{request}");
                stranger.expect(node, 200, &["GET /v1/posts/blog%2Fp"]);
            });
        }
    });
}

#[test]
fn visitors_like_only_posts_with_a_listed_prefix() {
    let (node, _folder) = start(&["--anonymous", "--visitor-prefixes=blog/,shop/"]);
    for visitor in [Caller::anonymous(&node), Caller::with_jwt("ann")] {
        visitor.expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/<ME>"]);
        visitor.expect(
            &node,
            403,
            &["PUT /v1/posts/blog/likes/<ME>", r#"POST /like {"post":"p","user":"<ME>"}"#],
        );
        let lines =
            r#"POST /v1/likes [{"post":"p","user":"<ME>"},{"post":"shop/p","user":"<ME>"}]"#;
        let answer = visitor.send(&node, lines).json();
        assert_eq!((&answer["accepted"], &answer["errors"][0]["line"]), (&json!(1), &json!(1)));
        for command in ["SADD p <ME>", "ZADD p 1 <ME>"] {
            assert!(visitor.redis(&node, command).contains("--visitor-prefixes"), "{command}");
        }
        assert_eq!(visitor.redis(&node, "SADD blog/q <ME>"), ":1");
        // The visitor can remove a like of another post, but can't leave an entry there.
        let path = format!("/v1/posts/old/likes/{}", visitor.user);
        Caller::admin().expect(&node, 200, &[&format!("PUT {path}")]);
        assert_eq!(visitor.send(&node, &format!("DELETE {path}?seen=1")).json()["changed"], true);
        assert_eq!(
            visitor.send(&node, "DELETE /v1/posts/p/likes/<ME>?seen=1").json()["version"],
            0
        );
    }
}
