//! The commands that print counts and lists.

use std::time::{Duration, Instant};

use jiff::Timestamp;
use likewise_api::posts::{HistoryAnswer, LikersAnswer};
use likewise_api::query::{QueriedPost, QueryAnswer};
use likewise_api::scopes::{ReceivedAnswer, TopAnswer, TopPost, TotalAnswer};
use likewise_api::time::At;
use likewise_api::users::LikedPostsAnswer;
use likewise_api::wording::{counted, sanitized};
use likewise_args::moment::Moment;
use likewise_args::reads::{
    CountArgs, HistoryArgs, LikesArgs, PeriodArgs, ReceivedArgs, TimeArgs, TopArgs, TotalArgs,
    UsersArgs,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::{consistency, parameters};
use crate::client::answer::Answer;
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::output::{joined_lines, print};

/// Posts in one query: the node's limit.
const QUERY_POSTS_MAX: usize = 1_000;

/// Items on one page: the node's limit.
const PAGE_MAX: u32 = 1_000;

/// The default number of top posts.
const TOP_POSTS: u32 = 10;

/// How long to wait for an expected count. Replication takes far less in a healthy cluster.
const EXPECTED_TIMEOUT: Duration = Duration::from_secs(10);

/// The pause between two requests while waiting for an expected count.
const EXPECTED_INTERVAL: Duration = Duration::from_millis(100);

pub(super) fn count(args: &CountArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let path = format!("/v1/query?kind={}{}", encoded(&args.kind), consistency(&args.consistency));
    for posts in args.posts.chunks(QUERY_POSTS_MAX) {
        let body = json!({ "posts": posts }).to_string();
        let request = || client.post(&path, "application/json", body.as_bytes());
        let answer = request()?;
        let answer = match args.expect {
            Some(expected) => expect(&client, expected, answer, request)?,
            None => answer,
        };
        print(counts(&answer, args.json)?)?;
    }
    Ok(())
}

/// The posts of a query with their counts, one per line.
pub(crate) fn counts(answer: &Answer, as_json: bool) -> Result<String, ClientError> {
    let QueryAnswer { posts, .. } = answer.read()?;
    Ok(lines(&posts, as_json, |QueriedPost { likes, post, kinds, .. }| {
        let kinds = kinds.iter().flatten().map(|(kind, count)| (kind, count.likes));
        format!("{likes:>10}  {post}{}", by_kind(kinds))
    }))
}

/// Repeats the request until each post has exactly `expected` likes, or until the timeout.
fn expect(
    client: &Client,
    expected: u64,
    mut answer: Answer,
    request: impl Fn() -> Result<Answer, ClientError>,
) -> Result<Answer, ClientError> {
    let started = Instant::now();
    loop {
        let QueryAnswer { posts, .. } = answer.read()?;
        let Some(other) = posts.iter().find(|entry| entry.likes != expected) else {
            return Ok(answer);
        };
        if started.elapsed() > EXPECTED_TIMEOUT {
            return Err(ClientError::Unexpected {
                url: client.url().to_owned(),
                post: other.post.to_owned(),
                expected,
                found: other.likes,
            });
        }
        std::thread::sleep(EXPECTED_INTERVAL);
        answer = request()?;
    }
}

pub(super) fn users(args: &UsersArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let post = encoded(&args.post);
    let kind = encoded(&args.kind);
    let level = consistency(&args.consistency);
    let times = times(&args.times)?;
    let order = if args.newest { "&order=newest" } else { "" };
    let path = format!("/v1/posts/{post}/likes?kind={kind}&limit={PAGE_MAX}{level}{order}{times}");
    print_pages(&client, &path, |LikersAnswer { users, likes, next }| match likes {
        Some(likes) => (
            lines(&likes, args.json, |like| {
                timed(&args.times, like.at, &like.user, like.kind.as_ref())
            }),
            next,
        ),
        None => (lines(&users, args.json, String::clone), next),
    })
}

pub(super) fn likes(args: &LikesArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let user = encoded(&args.user);
    let kind = encoded(&args.kind);
    let prefix = parameters([("prefix", &args.prefix)]);
    let times = times(&args.times)?;
    let path = format!("/v1/users/{user}/likes?kind={kind}&limit={PAGE_MAX}{prefix}{times}");
    print_pages(&client, &path, |LikedPostsAnswer { likes, next }| {
        (
            lines(&likes, args.json, |like| {
                timed(&args.times, like.at, &like.post, like.kind.as_ref())
            }),
            next,
        )
    })
}

pub(super) fn received(args: &ReceivedArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let prefix = parameters([("prefix", &args.prefix)]);
    let times = times(&args.times)?;
    let path = format!("/v1/likes?kind={}&limit={PAGE_MAX}{prefix}{times}", encoded(&args.kind));
    print_pages(&client, &path, |ReceivedAnswer { likes, next }| {
        let text = lines(&likes, args.json, |like| {
            timed(
                &args.times,
                like.at,
                &format!("{} likes {}", like.user, like.post),
                like.kind.as_ref(),
            )
        });
        (text, next)
    })
}

pub(super) fn total(args: &TotalArgs) -> Result<(), ClientError> {
    let prefix = parameters([("prefix", &args.prefix)]);
    let period = period(&args.period)?;
    let path = format!("/v1/total?kind={}{prefix}{period}", encoded(&args.kind));
    let answer = Client::of(&args.node)?.get(&path)?;
    if args.json {
        return print(format!("{answer}\n"));
    }
    let TotalAnswer { likes, posts, kinds, .. } = answer.read()?;
    let kinds = by_kind(kinds.iter().flatten().map(|(kind, &likes)| (kind, likes)));
    let posts = posts.map(|posts| format!(" of {}", counted(posts, "post"))).unwrap_or_default();
    print(format!("{}{posts}{kinds}\n", counted(likes, "like")))
}

pub(super) fn history(args: &HistoryArgs) -> Result<(), ClientError> {
    let zone = args.period.tz.as_ref().and_then(|zone| zone.iana_name()).map(str::to_owned);
    let steps = period(&args.period)? + &parameters([("step", &args.step), ("tz", &zone)]);
    let post = encoded(&args.post);
    let kind = encoded(&args.kind);
    let answer =
        Client::of(&args.node)?.get(&format!("/v1/posts/{post}/history?kind={kind}{steps}"))?;
    let HistoryAnswer { steps, .. } = answer.read()?;
    print(lines(&steps, args.json, |step| {
        format!("{}  {:>10}", args.period.shown(step.at), step.likes)
    }))
}

/// Prints the most liked posts once.
pub(super) fn top(args: &TopArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let period = period(&args.period)?;
    let mut left = args.limit.unwrap_or(TOP_POSTS);
    let mut cursor = None;
    loop {
        let kind = encoded(&args.kind);
        let limit = left.min(PAGE_MAX);
        let more =
            parameters([("minus", &args.minus), ("prefix", &args.prefix), ("cursor", &cursor)]);
        let answer = client.get(&format!("/v1/top?kind={kind}&limit={limit}{period}{more}"))?;
        let TopAnswer { posts, next, .. } = answer.read()?;
        print(lines(&posts, args.json, |TopPost { post, likes, score }| match score {
            Some(score) => format!("{score:>10}  {post}  ({})", counted(*likes, "like")),
            None => format!("{likes:>10}  {post}"),
        }))?;
        (left, cursor) = (left - limit, next);
        if left == 0 || cursor.is_none() {
            return Ok(());
        }
    }
}

/// The query parameters for the times and the order of a list.
fn times(args: &TimeArgs) -> Result<String, ClientError> {
    let order = if args.oldest { "&order=oldest" } else { "" };
    Ok(period(&args.period)? + order)
}

/// The query parameters for a period, unless that period is empty.
fn period(args: &PeriodArgs) -> Result<String, ClientError> {
    let [start, end] = args.instants(Timestamp::now()).map_err(ClientError::Usage)?;
    // The node's clock has dated the likes, so the node works out how long ago they were given.
    let sent = |moment: &Option<Moment>, instant: Option<Timestamp>| match moment {
        Some(moment) if moment.is_relative() => Some(moment.text.clone()),
        _ => instant.map(|instant| instant.to_string()),
    };
    Ok(parameters([("since", &sent(&args.since, start)), ("until", &sent(&args.until, end))]))
}

/// One line for each item: its JSON, or its `text`.
fn lines<T: Serialize>(items: &[T], as_json: bool, text: impl Fn(&T) -> String) -> String {
    let line = |item| if as_json { json!(item).to_string() } else { text(item) };
    joined_lines(items.iter().map(line))
}

/// The time of a like, its ids, and its kind in a list of several.
fn timed(times: &TimeArgs, at: Option<At>, ids: &str, kind: Option<&String>) -> String {
    let at = at.map_or_else(|| "-".to_owned(), |at| times.period.shown(at));
    let kind = kind.map(|kind| format!("  ({})", sanitized(kind))).unwrap_or_default();
    format!("{at:<20}  {ids}{kind}")
}

/// The counts of several kinds, to follow their sum.
fn by_kind(kinds: impl Iterator<Item = (impl AsRef<str>, u64)>) -> String {
    let counts: Vec<_> =
        kinds.map(|(kind, likes)| format!("{} {likes}", sanitized(kind.as_ref()))).collect();
    if counts.is_empty() { String::new() } else { format!("  ({})", counts.join(", ")) }
}

/// Prints all pages of a list. `show` returns the lines of a page, and the cursor of the next page.
fn print_pages<P: DeserializeOwned>(
    client: &Client,
    first: &str,
    show: impl Fn(P) -> (String, Option<String>),
) -> Result<(), ClientError> {
    let mut path = first.to_owned();
    loop {
        let (lines, next) = show(client.get(&path)?.read()?);
        print(lines)?;
        let Some(cursor) = next else { return Ok(()) };
        path = format!("{first}&cursor={}", encoded(&cursor));
    }
}
