//! A client of one node: HTTP, the Redis port and commands. It prints its writes, which a failed test shows.

use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::time::{Duration, UNIX_EPOCH};

use likewise_harness::client::agent;
use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::{binary, jwt};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use ureq::http::{Request, Response};

use super::model::{Like, Likes, Scope, Time};

#[derive(Clone, Debug)]
pub(super) struct Client {
    pub(super) name: String,
    /// The binary of the node, which also runs the commands.
    pub(super) binary: PathBuf,
    url: String,
    redis: String,
    token: String,
    agent: ureq::Agent,
}

#[derive(Debug)]
pub(super) struct Reply {
    pub(super) status: u16,
    /// JSON, or else the text.
    pub(super) body: Value,
    was_retried: bool,
}

impl Reply {
    /// The body of a request that must succeed.
    #[track_caller]
    pub(super) fn ok(self) -> Value {
        assert_eq!(self.status, 200, "{}", self.body);
        self.body
    }

    /// Checks what a write says that it has changed, unless an earlier attempt may have made the change.
    #[track_caller]
    pub(super) fn assert_effect(&self, pointer: &str, expected: impl Into<Value>) {
        assert_eq!(self.status, 200, "{}", self.body);
        if !self.was_retried {
            assert_eq!(self.body.pointer(pointer), Some(&expected.into()), "{pointer}");
        }
    }
}

impl Client {
    pub(super) fn new(node: &Node, token: &str) -> Self {
        Self {
            name: node.setup.name.clone(),
            binary: node.setup.binary.clone(),
            url: node.url.clone(),
            redis: node.redis.as_ref().unwrap().trim_start_matches("redis://").to_owned(),
            token: token.to_owned(),
            agent: agent(TIMEOUT),
        }
    }

    /// A client of the same node with the JWT of a user.
    pub(super) fn visitor(&self, user: &str) -> Self {
        let name = format!("{} as {user}", self.name);
        Self { name, token: jwt::signed(&jwt::claims(user)), ..self.clone() }
    }

    /// Sends a request once. Fails if the manual says to retry.
    pub(super) fn open(
        &self,
        method: &str,
        path: &str,
        body: &str,
    ) -> Result<Response<ureq::Body>, String> {
        let request = Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.url))
            .header("Authorization", format!("Bearer {}", self.token))
            .header("Content-Type", "application/json");
        let response = self.agent.run(request.body(body).unwrap());
        let mut response = response.map_err(|error| error.to_string())?;
        if matches!(response.status().as_u16(), 429 | 503) {
            return Err(response.body_mut().read_to_string().unwrap_or_default());
        }
        Ok(response)
    }

    pub(super) fn try_send(&self, method: &str, path: &str, body: &str) -> Result<Reply, String> {
        let mut response = self.open(method, path, body)?;
        let text = response.body_mut().read_to_string().map_err(|error| error.to_string())?;
        let body = serde_json::from_str(&text).unwrap_or(Value::String(text));
        Ok(Reply { status: response.status().as_u16(), body, was_retried: false })
    }

    pub(super) fn send(&self, method: &str, path: &str, body: &str) -> Reply {
        self.retry(&format!("{method} {path} {body}"), || self.try_send(method, path, body))
    }

    fn retry(&self, request: &str, attempt: impl Fn() -> Result<Reply, String>) -> Reply {
        let request = format!("{}: {request}", self.name);
        let reply = attempt().unwrap_or_else(|error| {
            eprintln!("  {request} -> retrying after {error}");
            Reply { was_retried: true, ..wait_until(&request, TIMEOUT, &attempt) }
        });
        eprintln!("  {request} -> {}", reply.body);
        reply
    }

    pub(super) fn put(&self, path: &str) -> Reply {
        self.send("PUT", path, "")
    }

    pub(super) fn delete(&self, path: &str) -> Reply {
        self.send("DELETE", path, "")
    }

    #[track_caller]
    pub(super) fn get(&self, path: &str) -> Value {
        wait_until(path, TIMEOUT, || self.try_send("GET", path, "")).ok()
    }

    /// The items in `field` of all pages of a list.
    pub(super) fn pages(&self, path: &str, field: &str) -> Vec<Value> {
        let mut items = Vec::new();
        let mut cursor = String::new();
        loop {
            let page = self.get(&format!("{path}&limit=2{cursor}"));
            items.extend_from_slice(list(&page[field]));
            let Some(next) = page["next"].as_str() else { return items };
            cursor = format!("&cursor={}", encoded(next));
        }
    }

    pub(super) fn try_export(&self) -> Result<Likes, String> {
        let response = self.open("GET", "/v1/export", "")?;
        assert_eq!(response.status(), 200);
        let mut likes = Likes::new();
        for line in BufReader::new(response.into_body().into_reader()).lines() {
            let line = line.map_err(|error| error.to_string())?;
            let line: Value = serde_json::from_str(&line).unwrap();
            // Versions in an export start again after a clear, and no like here changes so often.
            assert!(line["seen"].as_u64().unwrap() < 10_000, "{} exports {line}", self.name);
            if line["liked"] == true {
                let kind = line["kind"].as_str().unwrap_or("like");
                likes.insert(
                    Like::new(text(&line["post"]), kind, text(&line["user"])),
                    time(&line["at"]),
                );
            }
        }
        Ok(likes)
    }

    pub(super) fn export(&self) -> Likes {
        wait_until(&format!("{} exports", self.name), TIMEOUT, || self.try_export())
    }

    /// Sends a Redis command once. An error is an object with the field `error`.
    pub(super) fn try_redis(&self, command: &[&str]) -> Result<Reply, String> {
        let body = self.exchange(command).map_err(|error| error.to_string())?;
        let error = body["error"].as_str().unwrap_or_default();
        check(!error.starts_with("TRYAGAIN"), || error.to_owned())?;
        Ok(Reply { status: 200, body, was_retried: false })
    }

    pub(super) fn redis(&self, command: &[&str]) -> Reply {
        self.retry(&command.join(" "), || self.try_redis(command))
    }

    fn exchange(&self, command: &[&str]) -> io::Result<Value> {
        let mut request = Vec::new();
        // A list that is shorter than announced gets the reply to `PING` as a member.
        for words in [&["AUTH", &self.token][..], command, &["PING"]] {
            write!(request, "*{}\r\n", words.len())?;
            for word in words {
                write!(request, "${}\r\n{word}\r\n", word.len())?;
            }
        }
        let mut stream = TcpStream::connect(&self.redis)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.write_all(&request)?;
        let mut lines = BufReader::new(stream).lines();
        let mut next_line = || lines.next().ok_or(io::ErrorKind::UnexpectedEof)?;
        assert_eq!(redis_value(&mut next_line)?, "OK");
        redis_value(&mut next_line)
    }

    pub(super) fn command(&self, arguments: &[&str]) -> Output {
        let mut command = binary::without_settings(Command::new(&self.binary));
        command.args(arguments).args(["--url", &self.url]).env("LIKEWISE_TOKEN", &self.token);
        let output = command.output().unwrap();
        eprintln!("  {}: likewise {} -> {output:?}", self.name, arguments.join(" "));
        output
    }

    /// Runs a command that must succeed. It is repeated after a 503.
    pub(super) fn run(&self, arguments: &[&str]) {
        let output = wait_until(arguments[0], TIMEOUT, || {
            let output = self.command(arguments);
            let error = String::from_utf8_lossy(&output.stderr).into_owned();
            check(!error.contains("status 503"), || error).map(|()| output)
        });
        assert!(output.status.success(), "{arguments:?}: {output:?}");
    }
}

/// Reads a value of RESP2 whose strings have no line breaks.
fn redis_value(next_line: &mut impl FnMut() -> io::Result<String>) -> io::Result<Value> {
    let line = next_line()?;
    Ok(match line.split_at(1) {
        ("+", status) => json!(status),
        ("-", error) => json!({ "error": error }),
        (":", number) => json!(number.parse::<i64>().unwrap()),
        (_, "-1") => Value::Null,
        ("$", _) => json!(next_line()?),
        ("*", length) => {
            let items = (0..length.parse::<usize>().unwrap()).map(|_| redis_value(next_line));
            items.collect::<io::Result<_>>()?
        }
        _ => panic!("invalid reply: {line}"),
    })
}

/// The path of a post or a user, followed by `rest`.
pub(super) fn path(owner: &Scope, rest: &str) -> String {
    match owner {
        Scope::Post(post) => format!("/v1/posts/{}{rest}", encoded(post)),
        Scope::User(user) => format!("/v1/users/{}{rest}", encoded(user)),
        _ => panic!("{owner:?} is neither a post nor a user"),
    }
}

/// The path of the likes of a user, or of one kind of a post. Like [`like_path`], it can be continued with `&`.
pub(super) fn likes_path(scope: &Scope) -> String {
    match scope {
        Scope::Kind { post, kind } => format!("/v1/posts/{}/likes?kind={kind}", encoded(post)),
        owner => path(owner, "/likes?"),
    }
}

pub(super) fn like_path(like: &Like) -> String {
    path(&like.of_post(), &format!("/likes/{}?kind={}", encoded(&like.user), like.kind))
}

/// A line of a bulk write: a like at a time, or an unlike.
pub(super) fn bulk_line(like: &Like, at: Option<Time>) -> Value {
    let Like { post, kind, user } = like;
    match at {
        Some(at) => json!({ "post": post, "kind": kind, "user": user, "at": rfc3339(at) }),
        None => json!({ "post": post, "kind": kind, "user": user, "liked": false }),
    }
}

pub(super) fn encoded(id: &str) -> String {
    utf8_percent_encode(id, NON_ALPHANUMERIC).to_string()
}

#[track_caller]
pub(super) fn text(value: &Value) -> &str {
    let Some(text) = value.as_str() else { panic!("{value} is not a string") };
    text
}

#[track_caller]
pub(super) fn list(value: &Value) -> &[Value] {
    let Some(items) = value.as_array() else { panic!("{value} is not a list") };
    items
}

#[track_caller]
pub(super) fn time(value: &Value) -> Time {
    humantime::parse_rfc3339(text(value)).unwrap().duration_since(UNIX_EPOCH).unwrap().as_secs()
}

pub(super) fn rfc3339(at: Time) -> String {
    humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_secs(at)).to_string()
}

pub(super) fn now() -> Time {
    jwt::now().cast_unsigned()
}
