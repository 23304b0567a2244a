//! The client commands, one function each. Standard output gets only the result.

use std::io::{self, Write};
use std::time::{Duration, Instant};

use likewise_server::http::handlers::deletion::{ClearedAnswer, DeletedAnswer};
use likewise_server::http::handlers::feed::FeedAnswer;
use likewise_server::http::handlers::likes::WrittenAnswer;
use likewise_server::http::handlers::posts::{LikersAnswer, TopAnswer};
use likewise_server::http::handlers::users::LikedPostsAnswer;
use likewise_server::timestamp::At;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::args::{
    Command, ConsistencyArgs, CountArgs, DeleteArgs, HealthArgs, LikesArgs, UsersArgs, WriteArgs,
};
use crate::client::answer::Answer;
use crate::client::trust::{Trust, is_loopback};
use crate::client::{Client, ClientError, counted, encoded};
use crate::{backup, demo, import, load, top, transfer};

mod erase;
mod keygen;
mod token;
mod watch;
pub(crate) mod members;

/// Posts in one query: the node's limit.
const QUERY_POSTS_MAX: usize = 1_000;

/// Users on one page: the node's limit.
const PAGE_MAX: usize = 1_000;

/// How long to wait for an expected count. Replication takes far less in a healthy cluster.
const EXPECTED_TIMEOUT: Duration = Duration::from_secs(10);

/// The pause between two requests while waiting for an expected count.
const EXPECTED_INTERVAL: Duration = Duration::from_millis(100);

/// Runs a client command.
///
/// # Errors
/// If the command fails.
pub fn run(command: &Command) -> Result<(), ClientError> {
    match command {
        Command::Like(args) => write(args, true),
        Command::Unlike(args) => write(args, false),
        Command::Count(args) => count(args),
        Command::Users(args) => users(args),
        Command::Likes(args) => likes(args),
        Command::Delete(args) => delete(args),
        Command::Erase(args) => erase::run(args),
        Command::Top(args) => top::run(args),
        Command::Watch(args) => watch::run(args),
        Command::Import(args) => import::run(args),
        Command::Export(args) => transfer::export(args),
        Command::Backup(args) => backup::take::run(args),
        Command::Restore(args) => backup::restore::run(args),
        Command::Bench(args) => load::bench::run(args),
        Command::Health(args) => health(args),
        Command::Members(args) => members::show(args),
        Command::Leave(args) => members::leave(args),
        Command::Forget(args) => members::forget(args),
        Command::Keygen(args) => keygen::run(args),
        Command::Token(args) => token::run(args),
        Command::Demo(args) => demo::run(args),
    }
}

/// Writes to standard output. If the reader has stopped, as `head` does, the process ends with success.
///
/// # Errors
/// If standard output can't be written for another reason.
pub fn print(text: impl AsRef<[u8]>) -> Result<(), ClientError> {
    if !is_printed(text.as_ref())? {
        std::process::exit(0);
    }
    Ok(())
}

/// Writes to standard output before the outcome of a command is known. If the reader has stopped, the command goes on,
/// because its exit code still matters.
pub fn print_and_go_on(text: impl AsRef<[u8]>) -> Result<(), ClientError> {
    is_printed(text.as_ref()).map(|_| ())
}

/// Writes to standard output. `false` if its reader has stopped.
fn is_printed(text: &[u8]) -> Result<bool, ClientError> {
    let mut output = io::stdout().lock();
    match output.write_all(text).and_then(|()| output.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        result => result.map(|()| true).map_err(ClientError::file("write to standard output")),
    }
}

fn write(args: &WriteArgs, like: bool) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let (post, user, kind) = (encoded(&args.post), encoded(&args.user), encoded(&args.kind));
    let seen = args.seen.map_or_else(String::new, |seen| format!("&seen={seen}"));
    let level = consistency(&args.consistency);
    let path = format!("/v1/posts/{post}/likes/{user}?kind={kind}{seen}{level}");
    let answer = if like { client.put(&path) } else { client.delete(&path) }?;
    if args.json {
        return print(format!("{answer}\n"));
    }
    let WrittenAnswer { post, user, liked, version, changed, likes, .. } = answer.read()?;
    // With an old `seen` the write has no effect if the like has changed since.
    let does = if liked { "likes" } else { "does not like" };
    let unchanged = if changed == Some(false) { " (unchanged)" } else { "" };
    // A write on a majority of the voters returns no count.
    let count = likes.map(|likes| counted(likes, "like") + ", ").unwrap_or_default();
    print(format!("{user} {does} {post}{unchanged}: {count}version {version}\n"))
}

/// The query parameters for consistency. The node validates them.
fn consistency(args: &ConsistencyArgs) -> String {
    let parameters = [("consistency", &args.consistency), ("timeout", &args.timeout)];
    let given = parameters.into_iter().filter_map(|(name, value)| Some((name, value.as_ref()?)));
    given.map(|(name, value)| format!("&{name}={}", encoded(value))).collect()
}

fn count(args: &CountArgs) -> Result<(), ClientError> {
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

/// Repeats the request until each post has exactly `expected` likes, or until the timeout.
fn expect(
    client: &Client,
    expected: u64,
    mut answer: Answer,
    request: impl Fn() -> Result<Answer, ClientError>,
) -> Result<Answer, ClientError> {
    let started = Instant::now();
    loop {
        let FeedAnswer { posts, .. } = answer.read()?;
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

/// The posts of a feed or a ranking with their counts, one per line.
pub(crate) fn counts(answer: &Answer, as_json: bool) -> Result<String, ClientError> {
    let TopAnswer { posts, .. } = answer.read()?;
    Ok(lines(&posts, as_json, |entry| format!("{:>10}  {}", entry.likes, entry.post)))
}

/// One line for each item: its JSON, or its `text`.
fn lines<T: Serialize>(items: &[T], as_json: bool, text: impl Fn(&T) -> String) -> String {
    let line = |item| if as_json { json!(item).to_string() } else { text(item) };
    items.iter().map(|item| line(item) + "\n").collect()
}

fn users(args: &UsersArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let (post, kind) = (encoded(&args.post), encoded(&args.kind));
    let level = consistency(&args.consistency);
    let order = if args.newest { "&order=newest" } else { "" };
    let path = format!("/v1/posts/{post}/likes?kind={kind}&limit={PAGE_MAX}{level}{order}");
    print_pages(&client, &path, |LikersAnswer { users, likes, next }| match likes {
        Some(likes) => (lines(&likes, args.json, |like| timed(like.at, &like.user)), next),
        None => (lines(&users, args.json, String::clone), next),
    })
}

fn likes(args: &LikesArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let (user, kind) = (encoded(&args.user), encoded(&args.kind));
    let path = format!("/v1/users/{user}/likes?kind={kind}&limit={PAGE_MAX}");
    print_pages(&client, &path, |LikedPostsAnswer { likes, next }| {
        (lines(&likes, args.json, |like| timed(like.at, &like.post)), next)
    })
}

/// Deletes a post or a user, clears its likes only, or reopens it. Each of the `parameters` begins with `&`.
fn remove(
    client: &Client,
    path: &str,
    parameters: &str,
    likes: bool,
    reopen: bool,
) -> Result<Answer, ClientError> {
    let query = parameters.replacen('&', "?", 1);
    match (likes, reopen) {
        (true, _) => client.delete(&format!("{path}/likes{query}")),
        (_, true) => client.put(&format!("{path}{query}")),
        _ => client.delete(&format!("{path}{query}")),
    }
}

fn delete(args: &DeleteArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let path = format!("/v1/posts/{}", encoded(&args.post));
    let mut parameters = consistency(&args.consistency);
    if let Some(kind) = &args.kind {
        parameters += &format!("&kind={}", encoded(kind));
    }
    let answer = remove(&client, &path, &parameters, args.likes, args.reopen)?;
    if args.json {
        return print(format!("{answer}\n"));
    }
    if args.likes {
        let ClearedAnswer { post, removed, .. } = answer.read()?;
        return print(format!("{post}: removed {}\n", counted(removed, "like")));
    }
    let DeletedAnswer { post, deleted, .. } = answer.read()?;
    print(format!("{post} {}\n", if deleted { "is deleted" } else { "takes likes" }))
}

/// The time of a like, and its user or post.
fn timed(at: Option<At>, id: &str) -> String {
    let at = at.map_or_else(|| "-".to_owned(), |at| at.to_string());
    format!("{at:<20}  {id}")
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

fn health(args: &HealthArgs) -> Result<(), ClientError> {
    // Health checks need no token. On this machine they accept any certificate, because the node's own one is for the
    // name that its clients use, and nothing secret is sent.
    let trust = match Trust::of(&args.node) {
        Trust::PublicCas if is_loopback(&args.node.url) => Trust::Any,
        trust => trust,
    };
    let answer = Client::trusting(&args.node.url, &trust)?.once("/readyz")?;
    print(format!("{}\n", answer.trim_end()))
}
