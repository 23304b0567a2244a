//! Runs an example on real nodes, and writes down its requests and responses in Markdown.

use std::time::SystemTime;

use axum::http::StatusCode;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;

use super::description::{Operation, items};
use super::examples::{Example, Step};
use super::exchange::Exchange;
use super::stable::{StandIns, midnight};
use super::stage::Nodes;

/// The address that the examples show.
const ADDRESS: &str = "127.0.0.1:8080";

const JSON: &str = "application/json";

/// An example while it runs.
struct Run<'a> {
    operation: Operation<'a>,
    stream: Option<Exchange>,
    nodes: Nodes,
    stand_ins: StandIns,
    /// The field `next` of the last response that had one.
    next: String,
    /// The body that `> FILE` has saved.
    saved: Vec<u8>,
    /// Whether a request to the operation has succeeded.
    has_called: bool,
    text: String,
}

/// Returns the Markdown of an example.
pub(super) fn record(example: &Example, operation: Operation<'_>) -> String {
    // Some examples show the likes of each day, so an example must begin and end on the same day.
    let stand_ins = wait_until("midnight has passed", 2 * TIMEOUT, || {
        let stand_ins = StandIns::new();
        let is_same_day = midnight(stand_ins.begun) == midnight(SystemTime::now() + TIMEOUT);
        check(is_same_day, || "a new day is about to begin".to_owned())?;
        Ok(stand_ins)
    });
    let mut run = Run {
        operation,
        stream: None,
        nodes: example.stage.start(),
        stand_ins,
        next: String::new(),
        saved: Vec::new(),
        has_called: false,
        text: String::new(),
    };
    for &step in example.steps {
        run.step(step);
    }
    assert!(run.has_called, "the example of {} does not show that route", operation.id);
    run.text + if run.stream.is_some() { "```\n" } else { "" }
}

/// The method, the target and the ending of a request.
fn parts(request: &str) -> [&str; 3] {
    let mut words = request.splitn(3, ' ');
    [(); 3].map(|()| words.next().unwrap_or_default())
}

/// Fails if a response is an error that may pass, or shows a cluster that has not settled.
fn check_settled(status: u16, body: &[u8]) -> Result<(), String> {
    let json: Value = serde_json::from_slice(body).unwrap_or_default();
    let mut shards = items(&json["shards"]);
    let is_settled = status != 503
        && json["type"] != "/problems/shards-unchanged"
        && json["warning"].is_null()
        && items(&json["unreachable"]).next().is_none()
        && shards.all(|shard| items(&shard["nodes"]).next().is_some());
    check(is_settled, || json.to_string())
}

impl Run<'_> {
    fn step(&mut self, step: Step) {
        match step {
            Step::Prepare(request) => drop(self.call(request, true)),
            Step::Show(caption, request) | Step::Refuse(caption, request) => {
                self.write_request(caption, request, "");
                let (exchange, body) = self.call(request, matches!(step, Step::Show(..)));
                self.write_head(request, &exchange);
                self.write_body(request, &exchange, &body);
                self.text += "```\n";
            }
            Step::Listen(caption, request) => {
                self.write_request(caption, request, "-N ");
                let exchange = self.send(request);
                assert_eq!(exchange.head.status, 200, "{request}");
                self.write_head(request, &exchange);
                self.stream = Some(exchange);
            }
            Step::Hear(name) => self.write_event(name),
            Step::StopPeer => self.nodes.stop_peer(),
        }
    }

    fn send(&self, request: &str) -> Exchange {
        let [method, target, ending] = parts(request);
        let target = target.replace("{next}", &self.next);
        let (headers, body) = match ending.chars().next() {
            Some('{' | '[') => (vec![("content-type", JSON)], ending.as_bytes()),
            Some('<') => (Vec::new(), self.saved.as_slice()),
            _ => (Vec::new(), [].as_slice()),
        };
        Exchange::start(self.nodes.address(), (method, &target), &headers, body)
    }

    /// Sends a request, and returns the response with its body.
    fn call(&mut self, request: &str, must_succeed: bool) -> (Exchange, Vec<u8>) {
        let send_once = || -> Result<(Exchange, Vec<u8>), String> {
            let mut exchange = self.send(request);
            let body = exchange.body();
            check_settled(exchange.head.status, &body)?;
            Ok((exchange, body))
        };
        // A request that changes nothing can poll until the new nodes are in touch.
        let (exchange, body) = if request.starts_with("GET ") || request.contains("dry_run=true") {
            wait_until("the nodes have settled", TIMEOUT, send_once)
        } else {
            send_once().unwrap_or_else(|response| panic!("{request}: {response}"))
        };
        let status = exchange.head.status;
        let text = String::from_utf8_lossy(&body);
        assert_eq!(status < 400, must_succeed, "{request} has the status {status}: {text}");
        let json: Value = serde_json::from_slice(&body).unwrap_or_default();
        if let Some(next) = json["next"].as_str() {
            next.clone_into(&mut self.next);
        }
        if parts(request)[2].starts_with('>') {
            self.saved.clone_from(&body);
        }
        (exchange, body)
    }

    /// Writes the caption, and the request as a command of curl.
    fn write_request(&mut self, caption: &str, request: &str, flags: &str) {
        let [method, target, ending] = parts(request);
        let url =
            ADDRESS.to_owned() + &target.replace("{next}", &self.stand_ins.cursor(&self.next));
        let url = if url.contains('?') { format!("'{url}'") } else { url };
        let method = if method == "GET" { String::new() } else { format!("-X {method} ") };
        let ending = match ending.chars().next() {
            Some('{' | '[') => {
                let body = self.stand_ins.indented(ending).replace('\n', "\n  ");
                format!(" \\\n  -H 'Content-Type: {JSON}' \\\n  -d '{body}'")
            }
            Some('<') => format!(" --data-binary @{}", &ending[2..]),
            Some(_) => format!(" {ending}"),
            None => String::new(),
        };
        self.text += &format!("\n{caption}\n\n```sh\ncurl {flags}{method}{url}{ending}\n```\n");
    }

    /// Begins the block of a response, with the status and the headers that the body does not make obvious.
    fn write_head(&mut self, request: &str, exchange: &Exchange) {
        let [method, target, ending] = parts(request);
        let status = StatusCode::from_u16(exchange.head.status).unwrap();
        if self.operation.receives(method, target) && exchange.head.status < 400 {
            let documented = &self.operation.json["responses"][status.as_str()];
            assert!(documented.is_object(), "{request} has the undocumented status {status}");
            self.has_called = true;
        }
        self.text += &format!("\n```http\nHTTP/1.1 {status}\n");
        for name in ["Content-Type", "Location"] {
            let value = exchange.head.header(name);
            if let Some(value) = value.filter(|&value| value != JSON || ending.starts_with('>')) {
                self.text += &format!("{name}: {value}\n");
            }
        }
    }

    fn write_body(&mut self, request: &str, exchange: &Exchange, body: &[u8]) {
        let ending = parts(request)[2];
        if body.is_empty() || ending.starts_with('>') {
            return;
        }
        let body = std::str::from_utf8(body).unwrap();
        let media_type = exchange.head.header("content-type").unwrap();
        let lines: Vec<String> = if media_type.ends_with("ndjson") {
            body.lines().map(|line| self.stand_ins.compact(line)).collect()
        } else if media_type.ends_with("json") {
            vec![self.stand_ins.indented(body)]
        } else {
            let wanted = ending.strip_prefix("| grep ").unwrap_or_default();
            body.lines().filter(|line| line.contains(wanted)).map(str::to_owned).collect()
        };
        assert!(!lines.is_empty(), "{request} shows nothing");
        self.text += &format!("\n{}\n", lines.join("\n"));
    }

    /// Writes the next event with this name. Which comments and other events come before it depends on timing.
    fn write_event(&mut self, name: &str) {
        let stream = self.stream.as_mut().expect("`Listen` comes before `Hear`");
        let wanted = format!("event: {name}");
        let event = wait_until(&wanted, TIMEOUT, || {
            let event = stream.event();
            if event.lines().any(|line| line == wanted) { Ok(event) } else { Err(event) }
        });
        self.text += "\n";
        for line in event.lines() {
            let line = match line.split_once(": ") {
                Some(("data", json)) => format!("data: {}", self.stand_ins.compact(json)),
                Some(("id", id)) => {
                    let (random, position) = id.split_once('-').unwrap();
                    format!("id: {}-{position}", self.stand_ins.digits(random))
                }
                _ => line.to_owned(),
            };
            self.text += &format!("{line}\n");
        }
    }
}
