//! Checks that all servers give the same answers, so that the tables compare the same work.

use std::time::UNIX_EPOCH;

use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;

use super::Server;
use crate::likes::{Like, Random};
use crate::load::Connection;
use crate::long_tail::{Data, IDS};
use crate::protocol::{Protocol, Request};

/// The number of stored likes whose posts and users are read.
const SAMPLES: usize = 20;

/// The time from which PostgreSQL counts, in seconds since 1970.
const POSTGRES_EPOCH: u64 = 946_684_800;

/// An answer in a form that all protocols share.
#[derive(Debug, PartialEq)]
enum Answer {
    Written,
    IsLiked(bool),
    Count(u64),
    /// The count of each post, and whether the user likes the post.
    Feed(Vec<(u64, bool)>),
    /// Ids, each with a time in seconds since 1970, or with a count in a ranking.
    List(Vec<(String, u64)>),
}

/// Panics if two servers answer a read differently. All servers must have `likes`, and each gets a few more.
pub(super) fn assert_same(servers: &[Server], data: Data, likes: &[Like]) {
    let mut random = Random::new(2);
    let samples = (0..SAMPLES).map(|_| likes[random.below(likes.len() as u32) as usize]);
    let samples = Vec::from_iter(samples);
    let mut requests = vec![Request::TopOfDay];
    // The lists come before the writes, because some servers take the time of a new like from their own clock.
    for &Like { post, user, .. } in &samples {
        requests.extend([Request::NewestOfPost { post }, Request::NewestOfUser { user }]);
    }
    for stored in samples {
        let new = data.like(&mut random);
        requests.extend([Request::IsLiked(new), Request::Like(new), Request::Like(stored)]);
        for like in [stored, new] {
            requests.extend([Request::IsLiked(like), Request::Count { post: like.post }]);
            for all_kinds in [false, true] {
                let mut posts = data.feed(&mut random);
                posts.push(like.post);
                requests.push(Request::Feed { posts, user: like.user, all_kinds });
            }
        }
    }
    let servers = servers.iter().filter(|server| server.stores_likes());
    let mut clients =
        Vec::from_iter(servers.map(|it| (it, Connection::open(it.service.endpoint()))));
    for request in &requests {
        // The last day begins later for each server that is asked, so a ranking may need another attempt.
        wait_until("all servers give the same answer", TIMEOUT, || {
            let answers = Vec::from_iter(clients.iter_mut().filter_map(|(server, connection)| {
                Some((&server.name, ask(server.protocol, connection, request)?))
            }));
            let are_same = answers.iter().all(|(_, answer)| *answer == answers[0].1);
            check(are_same, || format!("{answers:?}"))
        });
    }
}

/// The answer of a server, unless the server has no such request.
fn ask(protocol: Protocol, connection: &mut Connection, request: &Request) -> Option<Answer> {
    let mut bytes = Vec::new();
    let responses = protocol.append(&mut bytes, IDS, request);
    if responses == 0 {
        return None;
    }
    let received = connection.exchange_all(&bytes, responses).expect("the request succeeds");
    Some(match protocol {
        Protocol::Http | Protocol::FixedResponse => from_http(request, &text(&received)),
        Protocol::Sql => from_sql(request, &rows(&received)),
        _ => from_resp(protocol, request, &text(&received)),
    })
}

fn from_http(request: &Request, response: &str) -> Answer {
    let (_, body) = response.split_once("\r\n\r\n").expect("a response has a head");
    let body: Value = serde_json::from_str(body).expect("the body is JSON");
    let items = |field: &str| body[field].as_array().expect("the field is an array").iter();
    let string = |value: &Value| value.as_str().expect("the field is a string").to_owned();
    let count = |post: &Value| post["likes"].as_u64().expect("a post has a count");
    let time = |like: &Value| {
        let time = humantime::parse_rfc3339(&string(&like["at"])).expect("a like has a time");
        time.duration_since(UNIX_EPOCH).expect("the time is after 1970").as_secs()
    };
    let list =
        |id: &str| Answer::List(items("likes").map(|it| (string(&it[id]), time(it))).collect());
    match request {
        Request::IsLiked(_) => Answer::IsLiked(body["liked"] == true),
        Request::Count { .. } => Answer::Count(count(&body)),
        Request::Feed { .. } => {
            Answer::Feed(items("posts").map(|post| (count(post), post["liked"] == true)).collect())
        }
        Request::NewestOfPost { .. } => list("user"),
        Request::NewestOfUser { .. } => list("post"),
        Request::TopOfDay => {
            Answer::List(items("posts").map(|post| (string(&post["post"]), count(post))).collect())
        }
        _ => Answer::Written,
    }
}

fn from_resp(protocol: Protocol, request: &Request, responses: &str) -> Answer {
    // The integers and strings of all responses. No id contains a line break, or starts like a type of the protocol.
    let values = Vec::from_iter(responses.lines().filter_map(|line| match line {
        "$-1" => Some(None),
        _ if line.starts_with(['*', '$']) => None,
        _ => Some(Some(line.trim_start_matches(':'))),
    }));
    let number = |value: Option<&str>| value.map_or(0, |it| it.parse().expect("this is a number"));
    let pairs = values.as_chunks().0.iter();
    let post = |count, score: Option<&str>| (number(count), score.is_some());
    match request {
        Request::IsLiked(_) => Answer::IsLiked(values[0].is_some()),
        Request::Count { .. } => Answer::Count(number(values[0])),
        Request::Feed { .. } if protocol == Protocol::RedisPort => {
            Answer::Feed(pairs.map(|&[count, score]| post(count, score)).collect())
        }
        Request::Feed { posts, .. } => {
            let (counts, scores) = values.split_at(posts.len());
            Answer::Feed(
                counts.iter().zip(scores).map(|(&count, &score)| post(count, score)).collect(),
            )
        }
        Request::NewestOfPost { .. } | Request::NewestOfUser { .. } => Answer::List(
            pairs.map(|&[id, at]| (id.unwrap_or_default().to_owned(), number(at))).collect(),
        ),
        _ => Answer::Written,
    }
}

fn from_sql(request: &Request, rows: &[Vec<&[u8]>]) -> Answer {
    let number =
        |column: &[u8]| u64::from_be_bytes(column.try_into().expect("a number has 8 bytes"));
    let time = |column: &[u8]| POSTGRES_EPOCH + number(column) / 1_000_000;
    let list = |value: &dyn Fn(&[u8]) -> u64| {
        Answer::List(rows.iter().map(|row| (text(row[0]), value(row[1]))).collect())
    };
    // A post without likes has no row.
    let of_feed = |&post: &u32| {
        let id = IDS.post(post).to_string();
        let row = rows.iter().find(|row| row[0] == id.as_bytes());
        row.map_or((0, false), |row| (number(row[1]), row[2] == [1]))
    };
    match request {
        Request::IsLiked(_) => Answer::IsLiked(!rows.is_empty()),
        Request::Count { .. } => Answer::Count(rows.first().map_or(0, |row| number(row[0]))),
        Request::Feed { posts, .. } => Answer::Feed(posts.iter().map(of_feed).collect()),
        Request::NewestOfPost { .. } | Request::NewestOfUser { .. } => list(&time),
        Request::TopOfDay => list(&number),
        _ => Answer::Written,
    }
}

/// The columns of each row in a response of PostgreSQL. No column may be null.
fn rows(mut response: &[u8]) -> Vec<Vec<&[u8]>> {
    let mut rows = Vec::new();
    while let Some(&kind) = response.split_off_first() {
        // The length of a message includes the four bytes of the length.
        let message = take_with_length(&mut response, 4);
        if kind == b'D' {
            // A row starts with the number of its columns, in two bytes.
            let (mut rest, mut columns) = (&message[2..], Vec::new());
            while !rest.is_empty() {
                columns.push(take_with_length(&mut rest, 0));
            }
            rows.push(columns);
        }
    }
    rows
}

/// Removes a length of four bytes from the start of `bytes`, and then as many bytes, less `included`.
fn take_with_length<'a>(bytes: &mut &'a [u8], included: usize) -> &'a [u8] {
    let (length, rest) = bytes.split_first_chunk().expect("the response is complete");
    let (taken, rest) = rest.split_at(u32::from_be_bytes(*length) as usize - included);
    *bytes = rest;
    taken
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
