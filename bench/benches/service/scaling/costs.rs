//! The CPU time of all nodes for each kind of request.
//!
//! Before each request, the first node gets a new like that affects the answer, so no cached answer stays valid. The CPU time
//! is read before and after the request, while all threads sleep, so the like does not count, except for
//! what a voter does for it later. A round is the mean of
//! 20 requests, which includes costs that only some of them have. The two clusters take turns, and the table has the
//! median round. The first round, in which a node may build indexes, gives only the latency of its first request.

use std::fmt::Display;
use std::time::{Duration, Instant};

use likewise_cli::load::http;

use super::data::POPULAR_POSTS;
use super::requests::{Ask, ROWS, Row};
use crate::cpu::CpuClock;
use crate::figures::{median, milliseconds, print_row};
use crate::http::call;
use crate::load::Connection;
use crate::node::Node;
use crate::resp::command;
use crate::{Scale, cluster};

/// Requests in a round: one for each popular post.
const ROUND: u32 = POPULAR_POSTS;

/// The number of requests that a cluster gets for each row.
pub(super) const fn requests_per_row(scale: Scale) -> u32 {
    (1 + rounds(scale)) * ROUND
}

/// Measures a row on the smaller and the larger cluster, and prints it.
pub(super) fn print(row: &Row, clusters: &[Vec<Node>; 2], scale: Scale) {
    let mut clients = clusters.each_ref().map(|nodes| Client::new(nodes, row));
    let [small, large] = clients.each_mut().map(Client::first_round);
    if !scale.quiet_time.is_zero() {
        cluster::clock(clusters.iter().flatten()).wait_until_idle();
    }
    let (least, most) = (small.bytes.min(large.bytes), small.bytes.max(large.bytes));
    assert!(most <= least * 5 / 4 + 2, "{}: the answers have {least} and {most} bytes", row.name);
    let mut costs = [Vec::new(), Vec::new()];
    for round in 1..=rounds(scale) {
        for (client, costs) in clients.iter_mut().zip(&mut costs) {
            costs.push(client.round(round));
        }
    }
    let costs = costs.map(median);
    let ratio = format!("{:.1}", costs[1].div_duration_f64(costs[0]));
    let [of_small, of_large] = costs.map(milliseconds);
    print_row(row.name, &[of_small, of_large, ratio, milliseconds(large.latency)]);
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

/// Sends the requests of a row to the first node of a cluster.
struct Client<'a> {
    row: &'a Row,
    http: Connection,
    redis_port: Connection,
    clock: CpuClock,
}

impl<'a> Client<'a> {
    fn new(nodes: &[Node], row: &'a Row) -> Self {
        let [http, redis_port] = [nodes[0].http(), nodes[0].redis_port()].map(Connection::open);
        Self { row, http, redis_port, clock: cluster::clock(nodes) }
    }

    /// Returns the first response.
    fn first_round(&mut self) -> Response {
        self.like(0);
        let first = self.request(0);
        for number in 1..ROUND {
            self.like(number);
            self.request(number);
        }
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
            Ask::Post(path, body) => self.http.send(|to| {
                http::request(to, "POST", path, body.as_bytes());
                1
            }),
            Ask::Unlike(path) | Ask::Delete(path) => self.http.send(|to| call(to, "DELETE", &path)),
            Ask::Command(text) => {
                let words = Vec::from_iter(text.split(' '));
                let words = Vec::from_iter(words.iter().map(|word| word as &dyn Display));
                self.redis_port.send(|to| command(to, &words))
            }
        };
        Response { latency: started.elapsed(), bytes }
    }
}
