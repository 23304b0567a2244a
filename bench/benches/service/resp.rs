//! The protocol of Redis, RESP 2. Each post is a sorted set of users, whose scores are the times of their likes.

use std::fmt::Display;
use std::io::Write;

use crate::ids::Ids;
use crate::likes::Like;
use crate::protocol::Request;

/// Appends a request, and returns the number of its responses, or 0 if the sets of posts can't answer it.
pub(crate) fn append(to: &mut Vec<u8>, ids: Ids, request: &Request) -> usize {
    let add = |to: &mut Vec<u8>, like: &Like| {
        add(to, &ids.post(like.post), like.at, &ids.user(like.user))
    };
    let count = |to: &mut Vec<u8>, post| command(to, &[&"ZCARD", &ids.post(post)]);
    let score =
        |to: &mut Vec<u8>, post, user| command(to, &[&"ZSCORE", &ids.post(post), &ids.user(user)]);
    match request {
        Request::Like(like) => add(to, like),
        Request::Pipeline(likes) | Request::Bulk(likes) => {
            likes.iter().map(|like| add(to, like)).sum()
        }
        Request::IsLiked(like) => score(to, like.post, like.user),
        Request::Count { post } => count(to, *post),
        Request::Feed { posts, user } => {
            posts.iter().map(|&post| count(to, post) + score(to, post, *user)).sum()
        }
        Request::NewestOfPost { post } => newest(to, &ids.post(*post)),
        Request::SetAdd(likes) => on_sets(to, "SADD", likes),
        Request::SetContains(likes) => on_sets(to, "SISMEMBER", likes),
        Request::NewestOfUser { .. } | Request::TopOfDay => 0,
    }
}

/// Like [`append`], for a server whose clients also keep a sorted set of posts for each user. The two commands of a
/// like are pipelined without `MULTI`, which is the fastest way.
pub(crate) fn append_with_users(to: &mut Vec<u8>, ids: Ids, request: &Request) -> usize {
    let add = |to: &mut Vec<u8>, like: &Like| {
        add(to, &ids.user(like.user), like.at, &ids.post(like.post))
    };
    let of_users = match request {
        Request::Like(like) => add(to, like),
        Request::Pipeline(likes) | Request::Bulk(likes) => {
            likes.iter().map(|like| add(to, like)).sum()
        }
        Request::NewestOfUser { user } => newest(to, &ids.user(*user)),
        _ => 0,
    };
    of_users + append(to, ids, request)
}

/// Appends a command. It has one response.
pub(crate) fn command(to: &mut Vec<u8>, words: &[&dyn Display]) -> usize {
    let mut text = Vec::with_capacity(128);
    header(to, b'*', words.len());
    for word in words {
        text.clear();
        write!(text, "{word}").expect("writing to a vector can't fail");
        header(to, b'$', text.len());
        to.extend_from_slice(&text);
        to.extend_from_slice(b"\r\n");
    }
    1
}

/// The length of the first response in `received`, or `None` if it is incomplete.
pub(crate) fn answer(received: &[u8]) -> Result<Option<usize>, String> {
    let Some(end) = received.iter().position(|&byte| byte == b'\n') else { return Ok(None) };
    let mut bytes = end + 1;
    let length = || {
        let digits = received[1..end - 1].iter();
        digits.fold(0, |number, digit| number * 10 + usize::from(digit - b'0'))
    };
    match received[..end] {
        [b':' | b'+', ..] | [b'$', b'-', ..] => {}
        // A string, which ends with a line break.
        [b'$', ..] => bytes += length() + 2,
        [b'*', b'0'..=b'9', ..] => {
            for _ in 0..length() {
                let Some(item) = answer(&received[bytes..])? else { return Ok(None) };
                bytes += item;
            }
        }
        _ => return Err(format!("unexpected response: {}", received[..end].escape_ascii())),
    }
    Ok((bytes <= received.len()).then_some(bytes))
}

/// Adds a member to a sorted set. A member that exists keeps its time.
fn add(to: &mut Vec<u8>, key: &dyn Display, at: u32, member: &dyn Display) -> usize {
    command(to, &[&"ZADD", key, &"NX", &at, member])
}

fn newest(to: &mut Vec<u8>, key: &dyn Display) -> usize {
    command(to, &[&"ZREVRANGE", key, &"0", &"49", &"WITHSCORES"])
}

/// Appends a command for each like. The keys of plain sets are short ids, so they differ from those of sorted sets.
fn on_sets(to: &mut Vec<u8>, name: &str, likes: &[Like]) -> usize {
    let ids = Ids::Short;
    likes.iter().map(|like| command(to, &[&name, &ids.post(like.post), &ids.user(like.user)])).sum()
}

/// Appends a type and a length. `write!` would make the load generator slower than the servers.
fn header(to: &mut Vec<u8>, kind: u8, length: usize) {
    to.push(kind);
    for place in (0..=length.max(1).ilog10()).rev() {
        to.push(b'0' + (length / 10usize.pow(place) % 10) as u8);
    }
    to.extend_from_slice(b"\r\n");
}
