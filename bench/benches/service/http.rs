//! The HTTP API of Likewise: HTTP/1.1 with JSON, and one JSON object per line for bulk writes.

use std::fmt::{self, Display};
use std::io::Write;
use std::iter::{once, repeat};
use std::time::{Duration, UNIX_EPOCH};

use humantime::format_rfc3339_seconds;
use likewise_cli::load::Talk;
use likewise_cli::load::http::{self, Http};

use crate::ids::Ids;
use crate::likes::Like;
use crate::protocol::Request;

/// Appends a request, and returns the number of its responses, or 0 if the API has no such request.
pub(crate) fn append(to: &mut Vec<u8>, ids: Ids, request: &Request) -> usize {
    let post_path = |post: u32| format!("/v1/posts/{}", ids.post_in_path(post));
    let like_path = |like: &Like| format!("{}/likes/{}", post_path(like.post), ids.user(like.user));
    match request {
        Request::Like(like) => call(to, "PUT", &like_path(like)),
        Request::Bulk(likes) => {
            let mut lines = Vec::new();
            for like in likes {
                line(&mut lines, ids.post(like.post), ids.user(like.user), like.at, None);
            }
            bulk(to, &lines)
        }
        Request::IsLiked(like) => call(to, "GET", &like_path(like)),
        Request::Count { post } => call(to, "GET", &post_path(*post)),
        Request::Feed { posts, user, all_kinds } => {
            let (path, kind) = match all_kinds {
                true => ("/v1/query?consistency=local", r#","kind":"*""#),
                false => ("/v1/query", ""),
            };
            let posts = fmt::from_fn(|f| {
                let separators = once("").chain(repeat(","));
                let mut posts = separators.zip(posts);
                posts.try_for_each(|(comma, &post)| write!(f, r#"{comma}"{}""#, ids.post(post)))
            });
            let body = format!(r#"{{"posts":[{posts}]{kind},"user":"{}"}}"#, ids.user(*user));
            http::request(to, "POST", path, body.as_bytes());
            1
        }
        Request::NewestOfPost { post } => {
            call(to, "GET", &format!("{}/likes?order=newest&limit=50", post_path(*post)))
        }
        Request::NewestOfUser { user } => {
            call(to, "GET", &format!("/v1/users/{}/likes?limit=50", ids.user(*user)))
        }
        Request::TopOfDay => call(to, "GET", "/v1/top?since=24h&limit=10"),
        // A node accepts only eight bulk requests at once.
        Request::Pipeline(_) | Request::SetAdd(_) => 0,
    }
}

/// Appends a request without a body. It has one response.
pub(crate) fn call(to: &mut Vec<u8>, method: &str, path: &str) -> usize {
    http::request(to, method, path, b"");
    1
}

/// Appends a bulk write. It has one response.
pub(crate) fn bulk(to: &mut Vec<u8>, lines: &[u8]) -> usize {
    http::request(to, "POST", "/v1/likes", lines);
    1
}

/// Appends a line of a bulk write. `at` is in seconds since 1970.
pub(crate) fn line(
    to: &mut Vec<u8>,
    post: impl Display,
    user: impl Display,
    at: u32,
    kind: Option<&str>,
) {
    let at = format_rfc3339_seconds(UNIX_EPOCH + Duration::from_secs(at.into()));
    let kind = kind.map(|kind| format!(r#","kind":"{kind}""#)).unwrap_or_default();
    let written = writeln!(to, r#"{{"post":"{post}","user":"{user}","at":"{at}"{kind}}}"#);
    written.expect("writing to a vector can't fail");
}

/// The length of the first response in `received`, or `None` if it is incomplete.
pub(crate) fn answer(received: &[u8]) -> Result<Option<usize>, String> {
    // This instance only finds the end of a response.
    Http::new(|_: &mut Vec<u8>| false).answer(received)
}
