//! The schema, the statements and the protocol of PostgreSQL: version 3, with extended queries as in most drivers.
//!
//! Each connection prepares its statements once, so a request takes one round trip.

use std::fmt::Display;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};

use likewise_harness::postgres::USER;

use crate::ids::Ids;
use crate::protocol::Request;

/// A counter for each post, and an index for each list. The free space in `posts` lets a counter change without a new
/// index entry, and a hash index finds a long id faster than the primary key does. The included columns answer the lists
/// and the top of a period without reading the table.
pub(crate) const SCHEMA: &str = "
    CREATE TABLE posts (post text PRIMARY KEY, likes bigint NOT NULL) WITH (fillfactor = 85);
    CREATE INDEX ON posts USING hash (post);
    CREATE TABLE likes (
        post text, user_id text, created_at timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (user_id, post)
    );
    CREATE INDEX ON likes (post, created_at) INCLUDE (user_id);
    CREATE INDEX ON likes (user_id, created_at) INCLUDE (post);
    CREATE INDEX ON likes (created_at) INCLUDE (post);
";

/// The names and texts of the prepared statements. `likes` locks its counters in order, which avoids deadlocks.
/// `feed` reads all likes of its user once, which is faster than a search for each post, even for the active users.
const STATEMENTS: [(&str, &str); 8] = [
    (
        "like",
        "WITH added AS (INSERT INTO likes VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING post)
         INSERT INTO posts SELECT post, 1 FROM added ON CONFLICT (post) DO UPDATE SET likes = posts.likes + 1",
    ),
    (
        "likes",
        "WITH added AS (
             INSERT INTO likes SELECT post, user_id, to_timestamp(seconds)
             FROM unnest($1::text[], $2::text[], $3::bigint[]) AS given (post, user_id, seconds)
             ON CONFLICT DO NOTHING RETURNING post
         )
         INSERT INTO posts SELECT post, count(*) FROM added GROUP BY post ORDER BY post
         ON CONFLICT (post) DO UPDATE SET likes = posts.likes + excluded.likes",
    ),
    ("is_liked", "SELECT created_at FROM likes WHERE post = $1 AND user_id = $2"),
    ("count", "SELECT likes FROM posts WHERE post = $1"),
    (
        "feed",
        "SELECT post, likes, post IN (SELECT post FROM likes WHERE user_id = $2)
         FROM unnest($1::text[]) AS given (post) JOIN posts USING (post)",
    ),
    ("of_post", "SELECT user_id, created_at FROM likes WHERE post = $1 ORDER BY created_at DESC LIMIT 50"),
    ("of_user", "SELECT post, created_at FROM likes WHERE user_id = $1 ORDER BY created_at DESC LIMIT 50"),
    (
        "top",
        "SELECT post, count(*) FROM likes WHERE created_at > now() - interval '1 day'
         GROUP BY post ORDER BY count(*) DESC, post LIMIT 10",
    ),
];

/// Appends a request, and returns the number of its responses, or 0 if there is no such statement.
pub(crate) fn append(to: &mut Vec<u8>, ids: Ids, request: &Request) -> usize {
    let post_id = |post: u32| ids.post(post).to_string();
    let user_id = |user: u32| ids.user(user).to_string();
    match request {
        Request::Like(like) => ask(to, "like", &[post_id(like.post), user_id(like.user)]),
        Request::Pipeline(likes) | Request::Bulk(likes) => {
            let posts = array(likes.iter().map(|like| ids.post(like.post)));
            let users = array(likes.iter().map(|like| ids.user(like.user)));
            ask(to, "likes", &[posts, users, array(likes.iter().map(|like| like.at))]);
        }
        Request::IsLiked(like) => ask(to, "is_liked", &[post_id(like.post), user_id(like.user)]),
        Request::Count { post } => ask(to, "count", &[post_id(*post)]),
        Request::Feed { posts, user, .. } => {
            ask(to, "feed", &[array(posts.iter().map(|&post| ids.post(post))), user_id(*user)]);
        }
        Request::NewestOfPost { post } => ask(to, "of_post", &[post_id(*post)]),
        Request::NewestOfUser { user } => ask(to, "of_user", &[user_id(*user)]),
        Request::TopOfDay => ask(to, "top", &[]),
        Request::SetAdd(_) => return 0,
    }
    1
}

/// The length of the first response in `received`, or `None` if it is incomplete.
pub(crate) fn answer(received: &[u8]) -> Result<Option<usize>, String> {
    let mut bytes = 0;
    while let Some(&[kind, a, b, c, d]) = received[bytes..].first_chunk() {
        let end = bytes + 1 + u32::from_be_bytes([a, b, c, d]) as usize;
        let Some(message) = received.get(bytes..end) else { return Ok(None) };
        match kind {
            b'E' => {
                return Err(format!(
                    "the server returned an error: {}",
                    String::from_utf8_lossy(message)
                ));
            }
            b'Z' => return Ok(Some(end)),
            _ => bytes = end,
        }
    }
    Ok(None)
}

/// Opens a connection, and prepares the statements.
pub(crate) fn open_prepared(address: SocketAddr) -> io::Result<TcpStream> {
    let mut stream = open(address)?;
    let mut prepare = Vec::new();
    for (name, text) in STATEMENTS {
        message(&mut prepare, b'P', |to| {
            string(to, name);
            string(to, text);
            // The server infers the types of the parameters.
            to.extend(0u16.to_be_bytes());
        });
    }
    sync(&mut prepare);
    exchange(&mut stream, &prepare)?;
    Ok(stream)
}

/// Opens a connection, and waits until the server is ready for queries.
fn open(address: SocketAddr) -> io::Result<TcpStream> {
    let mut stream = TcpStream::connect(address)?;
    let version = 3u32 << 16;
    let parameters = format!("user\0{USER}\0database\0postgres\0\0");
    let mut startup = (parameters.len() as u32 + 8).to_be_bytes().to_vec();
    startup.extend(version.to_be_bytes());
    startup.extend(parameters.as_bytes());
    exchange(&mut stream, &startup)?;
    Ok(stream)
}

/// Sends bytes, and reads until the server is ready for queries.
fn exchange(stream: &mut TcpStream, request: &[u8]) -> io::Result<()> {
    stream.write_all(request)?;
    let (mut received, mut part) = (Vec::new(), [0; 4096]);
    while answer(&received).map_err(io::Error::other)?.is_none() {
        let bytes = stream.read(&mut part)?;
        if bytes == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        received.extend_from_slice(&part[..bytes]);
    }
    Ok(())
}

/// Appends a message: its type, its length, and what `body` appends.
fn message(to: &mut Vec<u8>, kind: u8, body: impl FnOnce(&mut Vec<u8>)) {
    to.push(kind);
    let start = to.len();
    to.extend([0; 4]);
    body(to);
    let length = (to.len() - start) as u32;
    to[start..start + 4].copy_from_slice(&length.to_be_bytes());
}

fn string(to: &mut Vec<u8>, text: &str) {
    to.extend(text.as_bytes());
    to.push(0);
}

/// Appends the execution of a prepared statement with these parameters, as one transaction.
fn ask(to: &mut Vec<u8>, statement: &str, parameters: &[String]) {
    message(to, b'B', |to| {
        // The unnamed portal.
        string(to, "");
        string(to, statement);
        // No format codes: the parameters are text.
        to.extend(0u16.to_be_bytes());
        to.extend((parameters.len() as u16).to_be_bytes());
        for parameter in parameters {
            to.extend((parameter.len() as u32).to_be_bytes());
            to.extend(parameter.as_bytes());
        }
        // One format code: all results are binary, which saves the server from formatting times.
        to.extend([1u16, 1].map(u16::to_be_bytes).as_flattened());
    });
    message(to, b'E', |to| {
        string(to, "");
        // All rows.
        to.extend(0u32.to_be_bytes());
    });
    sync(to);
}

/// Appends the message that ends a transaction and asks for the response.
fn sync(to: &mut Vec<u8>) {
    message(to, b'S', |_| ());
}

/// An array as text. No id needs quotes.
fn array(items: impl Iterator<Item = impl Display>) -> String {
    format!("{{{}}}", items.map(|item| item.to_string()).collect::<Vec<_>>().join(","))
}
