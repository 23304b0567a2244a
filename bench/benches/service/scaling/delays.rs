//! How much large deletions and slow queries delay another client, which sends its requests back to back.

use std::thread;
use std::time::Duration;

use super::Filled;
use super::data::{Data, GIANT, HEAVY_USER, like_path, tail_post, user};
use crate::Scale;
use crate::figures::{grouped, milliseconds};
use crate::http::call;
use crate::likes::Random;
use crate::load::{Connection, Pool};

/// The number of clients with slow queries.
const SLOW_CLIENTS: usize = 8;

/// The name of a row, and the median, 99th percentile and maximum of the latency.
type Row = (String, [String; 3]);

/// Appends a random request.
type Ask = fn(Data, &mut Random, &mut Vec<u8>) -> usize;

/// Measures all rows. This erases the heavy user and deletes the giant post.
pub(super) fn measure_all(filled: &Filled, scale: Scale) -> Vec<Row> {
    let http = filled.node.http();
    // Long enough for the part of a deletion that runs in the background.
    let time = 5 * scale.time;
    let slow_queries = || {
        Pool::open(http, SLOW_CLIENTS)
            .measure(time, |_, to| call(to, "GET", "/v1/top?since=365d&limit=10"));
    };
    let delete = |path: String| {
        // The other client is under way by then.
        thread::sleep(time / 20);
        Connection::open(http).send(|to| call(to, "DELETE", &path));
    };
    let erase_user = || delete(format!("/v1/users/{HEAVY_USER}"));
    let delete_post = || delete(format!("/v1/posts/{GIANT}"));
    let [user_likes, post_likes] = [filled.data.heavy_likes(), filled.data.users()].map(grouped);
    let rows: [(String, Ask, &dyn Fn()); 5] = [
        ("a user's likes".to_owned(), quick_query, &|| ()),
        (
            format!("a user's likes, while {SLOW_CLIENTS} clients ask for the top of a year"),
            quick_query,
            &slow_queries,
        ),
        ("like".to_owned(), like, &|| ()),
        (format!("like, while a user with {user_likes} likes is erased"), like, &erase_user),
        (format!("like, while a post with {post_likes} likes is deleted"), like, &delete_post),
    ];
    let rows = rows.into_iter().zip(1..);
    rows.map(|((name, ask, meanwhile), seed)| (name, latencies(filled, time, seed, ask, meanwhile)))
        .collect()
}

fn latencies(
    filled: &Filled,
    time: Duration,
    seed: u64,
    ask: Ask,
    meanwhile: &dyn Fn(),
) -> [String; 3] {
    let (http, data) = (filled.node.http(), filled.data);
    let ask = move |number, to: &mut Vec<u8>| ask(data, &mut Random::new(seed << 40 | number), to);
    let run = thread::scope(|scope| {
        let client = scope.spawn(|| Pool::open(http, 1).measure(time, ask));
        meanwhile();
        client.join().expect("all requests succeed")
    });
    filled.node.wait_until_idle();
    [0.5, 0.99, 1.0].map(|share| milliseconds(run.measured.quantile(share)))
}

fn like(data: Data, random: &mut Random, to: &mut Vec<u8>) -> usize {
    let post = tail_post(random.below(data.tail_posts()));
    call(to, "PUT", &like_path(&post, &user(random.below(data.users()))))
}

fn quick_query(data: Data, random: &mut Random, to: &mut Vec<u8>) -> usize {
    call(to, "GET", &format!("/v1/users/{}/likes?limit=50", user(random.below(data.users()))))
}
