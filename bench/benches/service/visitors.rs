//! Measures how much one abusive visitor delays the likes of other users, on a node with the default budgets.
//!
//! Each round has three phases: an idle node, a new visitor whose budgets are full, and the same visitor afterwards.
//!
//! The node, the visitor and the other users share the machine, unlike in production.

mod abuses;

use std::path::Path;
use std::time::{Duration, Instant};

use likewise_cli::load::http::request_with;
use likewise_harness::binary;
use likewise_harness::jwt::{JWKS, claims, signed};
use likewise_harness::node::Setup;

use crate::Scale;
use crate::load::Connection;
use crate::node::Node;
use crate::service::Durability;

use abuses::{Abuser, FRIENDS, Outcomes, POSTS};

const PHASES: [&str; 3] = ["idle node", "visitor with full budgets", "the same visitor afterwards"];

/// The time between two likes of other users.
const LIKE_INTERVAL: Duration = Duration::from_millis(2);

/// The other users. Each stays within the rate limit.
const USERS: u32 = 250;

pub(crate) fn run(folder: &Path, scale: Scale) {
    let (rounds, phase) = (scale.runs, 3 * scale.time);
    let (node, admin) = start(folder);
    let (http, redis) = (node.http().address, node.redis_port().address);
    write_as_admin(&node, &admin, POSTS * FRIENDS);
    let mut users = Users { connection: node.connection(), likes: 0 };
    users.like_for(phase / 10);

    let mut latencies: [Vec<Vec<Duration>>; 3] = Default::default();
    let outcomes = Outcomes::default();
    for round in 0..rounds {
        latencies[0].push(users.like_for(phase));
        let abuser = Abuser::start(&format!("visitor-{round}"), http, redis, &outcomes);
        latencies[1].push(users.like_for(phase));
        latencies[2].push(users.like_for(phase));
        write_as_admin(&node, &admin, 1_000);
        abuser.stop();
        // Closing the visitor's connections must not slow the idle phase.
        users.like_for(phase / 10);
    }

    println!("### Likes of other users: medians of {rounds} rounds, {phase:?} a phase\n");
    print_latencies(&latencies);
    outcomes.print();
    let metrics = users.connection.get("/metrics");
    let refusals = metrics.lines().filter(|line| line.starts_with("likewise_budget_refusals"));
    println!("\n```text\n{}\n```", refusals.collect::<Vec<_>>().join("\n"));
}

/// Starts a node, and returns the header line of its admin.
fn start(folder: &Path) -> (Node, String) {
    let token = binary::run(&["token", "admin"]);
    let file = |flag: &str, content: &[u8]| {
        let path = folder.join(flag);
        std::fs::write(&path, content).expect("the folder is writable");
        format!("--{flag}={}", path.display())
    };
    let flags = [
        &file("tokens-file", &token.stderr),
        &file("jwks-file", JWKS.as_bytes()),
        "--jwt-audience=likewise",
        "--rate-limit=50",
        "--trusted-proxies=127.0.0.1",
    ];
    let admin = headers(String::from_utf8_lossy(&token.stdout).trim(), USERS);
    (Node::start(Setup::single(&folder.join("data")).with(&flags), Durability::Always), admin)
}

/// The header lines of a client, with an address of its own for the rate limit.
fn headers(token: &str, client: u32) -> String {
    format!("authorization: Bearer {token}\r\nx-forwarded-for: 127.0.1.{client}\r\n")
}

/// Lets friends like the popular posts, all at the same time, which is the most work for a query.
fn write_as_admin(node: &Node, admin: &str, likes: u32) {
    let line = |number| {
        let (post, user) = (number / FRIENDS, number % FRIENDS);
        format!(
            "{{\"post\":\"popular-{post}\",\"user\":\"friend-{user}\",\"at\":\"2026-01-01T00:00:00Z\"}}\n"
        )
    };
    let body: String = (0..likes).map(line).collect();
    let mut request = Vec::new();
    request_with(admin, &mut request, "POST", "/v1/likes", body.as_bytes());
    node.connection().exchange(&request).expect("the admin may write");
}

/// The other users, who like and unlike the posts that the visitor reads.
struct Users {
    connection: Connection,
    likes: u32,
}

impl Users {
    /// Sends likes at a fixed rate, and returns their sorted latencies.
    fn like_for(&mut self, time: Duration) -> Vec<Duration> {
        let began = Instant::now();
        let mut due = began;
        let mut latencies = Vec::new();
        while began.elapsed() < time {
            let request = self.next_request();
            due += LIKE_INTERVAL;
            // A like that is late because of the one before it counts from when it was due.
            let mut sent = due;
            if let Some(pause) = due.checked_duration_since(Instant::now()) {
                std::thread::sleep(pause);
                sent = Instant::now();
            }
            self.connection.exchange(&request).expect("the likes of other users succeed");
            latencies.push(sent.elapsed());
        }
        latencies.sort_unstable();
        latencies
    }

    fn next_request(&mut self) -> Vec<u8> {
        let user = self.likes % USERS;
        let method = if (self.likes / USERS).is_multiple_of(2) { "PUT" } else { "DELETE" };
        self.likes += 1;
        let path = format!("/v1/posts/popular-{}/likes/user-{user}", user % POSTS);
        let token = signed(&claims(&format!("user-{user}")));
        let mut request = Vec::new();
        request_with(&headers(&token, user), &mut request, method, &path, b"");
        request
    }
}

fn print_latencies(phases: &[Vec<Vec<Duration>>; 3]) {
    // Milliseconds of each round, sorted.
    let percentiles = |rounds: &[Vec<Duration>], percent: usize| {
        let of_round =
            |round: &Vec<Duration>| round[round.len() * percent / 100].as_secs_f64() * 1e3;
        let mut all: Vec<f64> = rounds.iter().map(of_round).collect();
        all.sort_by(f64::total_cmp);
        all
    };
    let middle = phases[0].len() / 2;
    let idle = percentiles(&phases[0], 99)[middle];
    println!("| phase | p50 | p99 | p99 of the worst round | p99, times that of the idle node |");
    println!("|---|--:|--:|--:|--:|");
    for (name, rounds) in PHASES.iter().zip(phases) {
        let p50 = percentiles(rounds, 50)[middle];
        let tails = percentiles(rounds, 99);
        let p99 = tails[middle];
        let worst = tails[tails.len() - 1];
        println!("| {name} | {p50:.2} ms | {p99:.2} ms | {worst:.2} ms | {:.1} |", p99 / idle);
    }
    if percentiles(&phases[0], 50)[middle] > LIKE_INTERVAL.as_secs_f64() * 1e3 {
        println!("\nThese figures are invalid: even the idle node can't keep up with the likes.");
    }
}
