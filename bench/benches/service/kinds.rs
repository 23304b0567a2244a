//! What a feed with several kinds costs, next to a feed with one.

use std::path::Path;

use likewise_cli::load::http::request;
use likewise_harness::node::Setup;

use crate::Scale;
use crate::cores::Cores;
use crate::figures::{grouped, median_by, print_head, print_row};
use crate::http::{bulk, line};
use crate::likes::{END, Random};
use crate::load::{Pool, in_bulk};
use crate::node::Node;
use crate::service::Durability;

const KINDS: [&str; 6] = ["like", "👍", "🎉", "❤️", "🚀", "👀"];
const LIKES_OF_A_KIND: u32 = 10;
const FEED_POSTS: usize = 50;
const USERS: u32 = 50_000;
const CLIENTS: usize = 64;

/// Appends a random request for this many posts.
type Ask = fn(u32, &mut Random, &mut Vec<u8>) -> usize;

pub(crate) fn run(folder: &Path, scale: Scale) {
    let (cores, posts) = (Cores::divide(), scale.likes / LIKES_OF_A_KIND / KINDS.len() as u32);
    let node = cores.start_server(|| Node::start(Setup::new("kinds", folder), Durability::Never));
    in_bulk(node.http(), 0..posts * LIKES_OF_A_KIND * KINDS.len() as u32, move |part, to| {
        let mut lines = Vec::new();
        for number in part {
            let (user, kind) = (Random::new(number.into()).below(USERS), number / posts);
            let kind = KINDS[kind as usize % KINDS.len()];
            line(&mut lines, number % posts, user, *END - number, Some(kind));
        }
        bulk(to, &lines)
    });
    node.wait_until_idle();
    let feeds: [(_, Ask); 3] = [
        ("one kind", |posts, random, to| feed(posts, random, to, r#""like""#)),
        ("6 kinds", |posts, random, to| feed(posts, random, to, r#""*""#)),
        ("6 kinds, with the newest 3 of each", |posts, random, to| {
            feed(posts, random, to, r#""*","newest":3"#)
        }),
    ];
    compare(&format!("A feed of {FEED_POSTS} posts: {cores}"), &node, &feeds, posts, scale);
}

/// Prints the rate of each row, and its cost relative to the first row. The rows take turns.
fn compare(title: &str, node: &Node, rows: &[(&str, Ask)], posts: u32, scale: Scale) {
    let mut rates = vec![Vec::new(); rows.len()];
    for run in 0..2 * scale.runs as u64 - 1 {
        for (&(_, ask), rates) in rows.iter().zip(&mut rates) {
            let ask = move |number, to: &mut Vec<u8>| {
                ask(posts, &mut Random::new(run << 40 | number), to)
            };
            let measured = Pool::open(node.http(), CLIENTS).measure(scale.time, ask).measured;
            rates.push(measured.requests as f64 / measured.elapsed.as_secs_f64());
        }
    }
    let rates = Vec::from_iter(rates.into_iter().map(|rates| median_by(rates, |&rate| rate)));
    print_head(title, &["", "requests a second", "cost"]);
    for ((name, ..), &rate) in rows.iter().zip(&rates) {
        print_row(name, &[grouped(rate), format!("{:.2}", rates[0] / rate)]);
    }
}

fn feed(posts: u32, random: &mut Random, to: &mut Vec<u8>, kind: &str) -> usize {
    let ids = Vec::from_iter((0..FEED_POSTS).map(|_| format!("\"{}\"", random.below(posts))));
    let body = format!(
        r#"{{"posts":[{}],"user":"{}","kind":{kind}}}"#,
        ids.join(","),
        random.below(USERS)
    );
    request(to, "POST", "/v1/query", body.as_bytes());
    1
}
