//! The protocol of Redis, RESP 2. Each post is a sorted set of users, whose scores are the times of their likes.

use std::fmt::{Display, Write as _};
use std::io::Write as _;

use crate::ids::Ids;
use crate::likes::Like;
use crate::protocol::Request;

/// The key of the hash with the count of each post. One hash is smaller and faster than a key for each post.
const COUNTERS: &str = "counts";

/// A buffer of this size holds any id.
const WORD_BYTES: usize = 128;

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
        Request::Feed { posts, user, all_kinds: false } => {
            posts.iter().map(|&post| count(to, post) + score(to, post, *user)).sum()
        }
        Request::NewestOfPost { post } => newest(to, &ids.post(*post)),
        Request::SetAdd(likes) => add_to_sets(to, likes),
        Request::Feed { all_kinds: true, .. }
        | Request::NewestOfUser { .. }
        | Request::TopOfDay => 0,
    }
}

/// Like [`append`], for a server whose clients also keep a sorted set of posts for each user. The two commands of a
/// like are pipelined without `MULTI`, which is the fastest way. A script is also slower for a feed.
pub(crate) fn append_with_users(to: &mut Vec<u8>, ids: Ids, request: &Request) -> usize {
    let add = |to: &mut Vec<u8>, like: &Like| {
        add(to, &ids.user(like.user), like.at, &ids.post(like.post))
    };
    let of_users = match request {
        Request::Like(like) => add(to, like),
        Request::Pipeline(likes) | Request::Bulk(likes) => {
            likes.iter().map(|like| add(to, like)).sum()
        }
        Request::Feed { posts, user, .. } => {
            let posts = post_ids(ids, posts);
            let counts: usize = posts.iter().map(|post| command(to, &[&"ZCARD", post])).sum();
            return counts + on_members(to, "ZMSCORE", &ids.user(*user), &posts);
        }
        Request::NewestOfUser { user } => newest(to, &ids.user(*user)),
        _ => 0,
    };
    of_users + append(to, ids, request)
}

/// Like [`append_with_users`], for a server that also has a counter for each post, and the functions of `valkey.lua`.
pub(crate) fn append_with_counters(to: &mut Vec<u8>, ids: Ids, request: &Request) -> usize {
    match request {
        Request::Like(like) => add_and_count(to, ids, &[*like]),
        Request::Pipeline(likes) | Request::Bulk(likes) => add_and_count(to, ids, likes),
        Request::Feed { posts, user, .. } => {
            let posts = post_ids(ids, posts);
            on_members(to, "HMGET", &COUNTERS, &posts)
                + on_members(to, "ZMSCORE", &ids.user(*user), &posts)
        }
        _ => append_with_users(to, ids, request),
    }
}

/// Appends a command that waits until one replica has all writes of this connection. A replica that syncs each write
/// acknowledges after its sync. With `WAITAOF`, the primary learns of that sync only with the next acknowledgement, so
/// clients that all wait would wait for a timer of one second.
pub(crate) fn wait_for_replica(to: &mut Vec<u8>) -> usize {
    command(to, &[&"WAIT", &1, &0])
}

/// Appends a command. It has one response.
pub(crate) fn command(to: &mut Vec<u8>, words: &[&dyn Display]) -> usize {
    let mut text = Vec::with_capacity(WORD_BYTES);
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

/// Calls the function `like` once for all likes, which is cheaper than a call for each like.
fn add_and_count(to: &mut Vec<u8>, ids: Ids, likes: &[Like]) -> usize {
    let pairs = Vec::from_iter(likes.iter().map(|like| (ids.post(like.post), ids.user(like.user))));
    let keys = 1 + 2 * likes.len();
    let mut words: Vec<&dyn Display> = vec![&"FCALL", &"like", &keys, &COUNTERS];
    for (post, user) in &pairs {
        words.push(post);
        words.push(user);
    }
    words.extend(likes.iter().map(|like| &like.at as &dyn Display));
    command(to, &words)
}

/// A feed names each post twice, and the load generator has time to compute each id only once.
fn post_ids(ids: Ids, posts: &[u32]) -> Vec<String> {
    let post_id = |&post: &u32| {
        let mut id = String::with_capacity(WORD_BYTES);
        write!(id, "{}", ids.post(post)).expect("writing to a string can't fail");
        id
    };
    posts.iter().map(post_id).collect()
}

/// Appends a command that reads several members of one key.
fn on_members(to: &mut Vec<u8>, name: &str, key: &dyn Display, members: &[String]) -> usize {
    let mut words: Vec<&dyn Display> = vec![&name, key];
    words.extend(members.iter().map(|member| member as &dyn Display));
    command(to, &words)
}

fn newest(to: &mut Vec<u8>, key: &dyn Display) -> usize {
    command(to, &[&"ZREVRANGE", key, &"0", &"49", &"WITHSCORES"])
}

/// Appends an `SADD` for each like. The keys of plain sets are short ids, so they differ from those of sorted sets.
fn add_to_sets(to: &mut Vec<u8>, likes: &[Like]) -> usize {
    let ids = Ids::Short;
    likes
        .iter()
        .map(|like| command(to, &[&"SADD", &ids.post(like.post), &ids.user(like.user)]))
        .sum()
}

/// Appends a type and a length. `write!` would make the load generator slower than the servers.
fn header(to: &mut Vec<u8>, kind: u8, length: usize) {
    to.push(kind);
    for place in (0..=length.max(1).ilog10()).rev() {
        to.push(b'0' + (length / 10usize.pow(place) % 10) as u8);
    }
    to.extend_from_slice(b"\r\n");
}
