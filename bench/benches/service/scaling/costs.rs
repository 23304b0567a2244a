//! The CPU time of a node for each kind of request.
//!
//! Before each request, the node gets a new like that affects the answer, so no cached answer stays valid. The CPU time
//! is read before and after the request, while all threads sleep, so the like does not count. A round is the mean of
//! 20 requests, which includes costs that only some of them have. The two nodes take turns, and the table has the
//! median round. The first round, in which a node may build indexes, gives only the latency of its first request.

use std::fmt::Display;
use std::time::{Duration, Instant};

use super::Filled;
use super::data::{
    GIANT, GROWING_SCOPE, HEAVY_USER, POPULAR_POSTS, RARE_KIND, SMALL_SCOPE, doomed_post,
    like_path, popular_post, scoped_post, tail_post, user,
};
use crate::Scale;
use crate::cpu::CpuClock;
use crate::figures::{median, milliseconds, print_row};
use crate::http::call;
use crate::likes::{END, YEAR};
use crate::load::Connection;
use crate::resp::command;
use crate::service::Service;

/// Requests in a round: one for each popular post.
const ROUND: u32 = POPULAR_POSTS;

/// A request.
enum Ask {
    Get(String),
    Put(String),
    /// A deletion, which the node may finish in the background.
    Delete(String),
    /// A command for the Redis port, with spaces between its words.
    Command(String),
}

/// A row of the table. Both functions take the number of the request.
pub(super) struct Row {
    name: &'static str,
    /// The path of the like before the request. The text is an id that the node has not seen.
    like: fn(u32, &str) -> String,
    request: fn(u32) -> Ask,
}

const fn row(name: &'static str, like: fn(u32, &str) -> String, request: fn(u32) -> Ask) -> Row {
    Row { name, like, request }
}

pub(super) const ROWS: [Row; 27] = [
    row("count of a post: the least that a request costs", of_giant, |_| {
        Ask::Get(format!("/v1/posts/{GIANT}"))
    }),
    row("`top` with `since`, as many recent likes", of_tail, |_| top("&since=24h")),
    row("`top`", of_popular, |_| top("")),
    row("`top` with `prefix`, the same posts", of_small_scope, |_| {
        top(&format!("&prefix={SMALL_SCOPE}"))
    }),
    row("`top` with `prefix`, a tenth of all posts", of_tail, |_| {
        top(&format!("&prefix={GROWING_SCOPE}"))
    }),
    row("`top` of a rare kind", of_rare_kind, |_| top(&format!("&kind={RARE_KIND}"))),
    row("`top` of all kinds", of_popular, |_| top("&kind=*")),
    row("total of a prefix with a tenth of all posts", of_tail, |_| {
        Ask::Get(format!("/v1/total?kind=*&prefix={GROWING_SCOPE}"))
    }),
    row("newest 50 likes of that prefix", of_tail, |_| {
        Ask::Get(format!("/v1/likes?kind=*&limit=50&prefix={GROWING_SCOPE}"))
    }),
    row("history of 30 days of that prefix", of_tail, |_| {
        Ask::Get(format!("/v1/history?kind=*&since=30d&prefix={GROWING_SCOPE}"))
    }),
    row("history of 30 days of the site", of_tail, |_| {
        Ask::Get("/v1/history?since=30d".to_owned())
    }),
    row("history of 300 days of the site, all kinds", of_popular, |_| {
        Ask::Get("/v1/history?kind=*&since=300d".to_owned())
    }),
    row("a later page of the site's likes", of_tail, |number| later_page(number, "until", "")),
    row("a later page of the site's likes, the oldest first", of_popular, |number| {
        later_page(number, "since", "&order=oldest")
    }),
    row("a later page of a prefix with a tenth of all posts", of_tail, |number| {
        later_page(number, "until", &format!("&kind=*&prefix={GROWING_SCOPE}"))
    }),
    row("a page of a user's likes of all kinds, with a prefix", by_heavy_user, |_| {
        Ask::Get(format!("/v1/users/{HEAVY_USER}/likes?kind=*&limit=10&prefix={GROWING_SCOPE}"))
    }),
    row("a user's count", by_heavy_user, |_| Ask::Get(format!("/v1/users/{HEAVY_USER}"))),
    row("a page of a user's likes", by_heavy_user, |_| {
        Ask::Get(format!("/v1/users/{HEAVY_USER}/likes?limit=50"))
    }),
    row("first page of likers by id, 20 popular posts in turn", of_popular, |number| {
        likers(number, "")
    }),
    row("first page of likers by time, 20 popular posts in turn", of_popular, |number| {
        likers(number, "&order=newest")
    }),
    row("`ZREVRANGE 0 9`", of_giant, |_| Ask::Command(format!("ZREVRANGE {GIANT} 0 9"))),
    row("`ZRANK`", of_giant, |number| Ask::Command(format!("ZRANK {GIANT} {}", user(number)))),
    row("`ZCOUNT` of half a year", of_giant, |number| {
        let from = *END - YEAR / 4 * 3 + number;
        Ask::Command(format!("ZCOUNT {GIANT} {from} {}", from + YEAR / 2))
    }),
    row("`DBSIZE`", of_new_post, |_| Ask::Command("DBSIZE".to_owned())),
    row("`INFO`", of_new_post, |_| Ask::Command("INFO".to_owned())),
    row("like of a popular post, after these reads", of_tail, |number| {
        Ask::Put(like_path(&popular_post(number), &format!("newcomer-{number}")))
    }),
    row("deleting a post with 100 likers, whose histories grow", of_tail, |number| {
        Ask::Delete(format!("/v1/posts/{}", doomed_post(number)))
    }),
];

/// The number of requests that a node gets for each row.
pub(super) const fn requests_per_row(scale: Scale) -> u32 {
    (1 + rounds(scale)) * ROUND
}

/// Measures a row on the smaller and the larger node, and prints it.
pub(super) fn print(row: &Row, nodes: &[Filled; 2], scale: Scale) {
    let mut clients = nodes.each_ref().map(|filled| Client::new(filled, row));
    let [small, large] = clients.each_mut().map(Client::first_round);
    let (least, most) = (small.bytes.min(large.bytes), small.bytes.max(large.bytes));
    assert!(most <= least * 5 / 4 + 2, "{}: the answers have {least} and {most} bytes", row.name);
    let mut costs = [Vec::new(), Vec::new()];
    for round in 1..=rounds(scale) {
        for (client, costs) in clients.iter_mut().zip(&mut costs) {
            costs.push(client.round(round));
        }
    }
    print_costs(row.name, costs.map(median), Some(large.latency));
}

/// Prints the costs on the smaller and the larger node, and the latency of the first request.
pub(super) fn print_costs(name: &str, [small, large]: [Duration; 2], first: Option<Duration>) {
    let ratio = format!("{:.1}", large.div_duration_f64(small));
    let first = first.map(milliseconds).unwrap_or_default();
    print_row(name, &[milliseconds(small), milliseconds(large), ratio, first]);
}

/// The number of rounds after the first.
const fn rounds(scale: Scale) -> u32 {
    2 * scale.runs as u32 - 1
}

/// The response to a request.
struct Response {
    latency: Duration,
    bytes: usize,
}

/// Sends the requests of a row to a node.
struct Client<'a> {
    row: &'a Row,
    http: Connection,
    redis_port: Connection,
    clock: CpuClock,
}

impl<'a> Client<'a> {
    fn new(Filled { node, .. }: &Filled, row: &'a Row) -> Self {
        let [http, redis_port] = [node.http(), node.redis_port()].map(Connection::open);
        Self { row, http, redis_port, clock: CpuClock::of(node.process()) }
    }

    /// Returns the first response.
    fn first_round(&mut self) -> Response {
        self.like(0);
        let first = self.request(0);
        for number in 1..ROUND {
            self.like(number);
            self.request(number);
        }
        self.clock.wait_until_idle();
        first
    }

    /// Returns the mean CPU time of a request.
    fn round(&mut self, round: u32) -> Duration {
        let numbers = round * ROUND..(round + 1) * ROUND;
        if let Ask::Delete(_) = (self.row.request)(numbers.start) {
            // Background work can't be told from that for a like, so the likes come first.
            numbers.clone().for_each(|number| self.like(number));
            let start = self.clock.start();
            numbers.for_each(|number| _ = self.request(number));
            return self.clock.cost_until_idle(start) / ROUND;
        }
        let mut total = Duration::ZERO;
        for number in numbers {
            self.like(number);
            let before = self.clock.read_asleep();
            self.request(number);
            total += self.clock.read_asleep() - before;
        }
        total / ROUND
    }

    fn like(&mut self, number: u32) {
        let row = ROWS.iter().position(|row| row.name == self.row.name).expect("it is a row");
        let path = (self.row.like)(number, &format!("new-{row:02}-{number:03}"));
        self.http.send(|to| call(to, "PUT", &path));
    }

    fn request(&mut self, number: u32) -> Response {
        let ask = (self.row.request)(number);
        let started = Instant::now();
        let bytes = match ask {
            Ask::Get(path) => self.http.send(|to| call(to, "GET", &path)),
            Ask::Put(path) => self.http.send(|to| call(to, "PUT", &path)),
            Ask::Delete(path) => self.http.send(|to| call(to, "DELETE", &path)),
            Ask::Command(text) => {
                let words = Vec::from_iter(text.split(' '));
                let words = Vec::from_iter(words.iter().map(|word| word as &dyn Display));
                self.redis_port.send(|to| command(to, &words))
            }
        };
        Response { latency: started.elapsed(), bytes }
    }
}

fn top(parameters: &str) -> Ask {
    Ask::Get(format!("/v1/top?limit=10{parameters}"))
}

/// Fifty likes that begin at another day for each request. `edge` is the parameter at which the list begins.
fn later_page(number: u32, edge: &str, parameters: &str) -> Ask {
    Ask::Get(format!("/v1/likes?limit=50&{edge}={}d{parameters}", 300 - number % 200))
}

fn likers(number: u32, parameters: &str) -> Ask {
    Ask::Get(format!("/v1/posts/{}/likes?limit=50{parameters}", popular_post(number)))
}

/// A like of a post in the growing scope.
fn of_tail(number: u32, new: &str) -> String {
    like_path(&tail_post(number * 10), new)
}

fn of_popular(number: u32, new: &str) -> String {
    like_path(&popular_post(number), new)
}

fn of_giant(_: u32, new: &str) -> String {
    like_path(GIANT, new)
}

fn of_small_scope(number: u32, new: &str) -> String {
    like_path(&scoped_post(number), new)
}

fn of_rare_kind(number: u32, new: &str) -> String {
    format!("{}?kind={RARE_KIND}", like_path(&tail_post(number), new))
}

fn of_new_post(number: u32, new: &str) -> String {
    like_path(new, &user(number))
}

fn by_heavy_user(_: u32, new: &str) -> String {
    like_path(new, HEAVY_USER)
}
