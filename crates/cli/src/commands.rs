//! The client commands, one function each. Standard output gets only the result.

use std::io::{self, Write};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::args::{
    Command, ConsistencyArgs, CountArgs, DeleteArgs, HealthArgs, LikesArgs, UsersArgs, WriteArgs,
};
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
    // With an old `seen` the write has no effect if the like has changed since.
    let does = if answer["liked"] == true { "likes" } else { "does not like" };
    if answer["likes"].is_null() {
        // A write on a majority of the voters returns no count.
        return print(format!(
            "{} {does} {}: version {}\n",
            args.user, args.post, answer["version"]
        ));
    }
    let unchanged = if answer["changed"] == true { "" } else { " (unchanged)" };
    print(format!(
        "{} {does} {}{unchanged}: {}, version {}\n",
        args.user,
        args.post,
        counted(answer["likes"].as_u64().unwrap_or_default(), "like"),
        answer["version"],
    ))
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
        print(counts(&client, &answer, args.json)?)?;
    }
    Ok(())
}

/// Repeats the request until each post has exactly `expected` likes, or until the timeout.
fn expect(
    client: &Client,
    expected: u64,
    mut answer: Value,
    request: impl Fn() -> Result<Value, ClientError>,
) -> Result<Value, ClientError> {
    let started = Instant::now();
    loop {
        let posts = array(client, &answer, "posts")?;
        let Some(other) = posts.iter().find(|entry| entry["likes"] != expected) else {
            return Ok(answer);
        };
        if started.elapsed() > EXPECTED_TIMEOUT {
            return Err(ClientError::Unexpected {
                url: client.url().to_owned(),
                post: other["post"].as_str().unwrap_or_default().to_owned(),
                expected,
                found: other["likes"].as_u64().unwrap_or_default(),
            });
        }
        std::thread::sleep(EXPECTED_INTERVAL);
        answer = request()?;
    }
}

/// The posts of an answer with their counts, one per line.
pub(crate) fn counts(
    client: &Client,
    answer: &Value,
    as_json: bool,
) -> Result<String, ClientError> {
    let posts = array(client, answer, "posts")?;
    let line = |entry: &Value| match as_json {
        true => format!("{entry}\n"),
        false => {
            let post = entry["post"].as_str().unwrap_or_default();
            format!("{:>10}  {post}\n", entry["likes"].as_u64().unwrap_or_default())
        }
    };
    Ok(posts.iter().map(line).collect())
}

fn users(args: &UsersArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let (post, kind) = (encoded(&args.post), encoded(&args.kind));
    let level = consistency(&args.consistency);
    let path = format!("/v1/posts/{post}/likes?kind={kind}&limit={PAGE_MAX}{level}");
    if args.newest {
        let path = format!("{path}&order=newest");
        return print_pages(&client, &path, "likes", |like| timed(like, "user", args.json));
    }
    print_pages(&client, &path, "users", |user| match (args.json, user.as_str()) {
        (false, Some(user)) => format!("{user}\n"),
        _ => format!("{user}\n"),
    })
}

fn likes(args: &LikesArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let (user, kind) = (encoded(&args.user), encoded(&args.kind));
    let path = format!("/v1/users/{user}/likes?kind={kind}&limit={PAGE_MAX}");
    print_pages(&client, &path, "likes", |like| timed(like, "post", args.json))
}

/// Deletes a post or a user, clears its likes only, or reopens it.
fn remove(client: &Client, path: &str, likes: bool, reopen: bool) -> Result<Value, ClientError> {
    match (likes, reopen) {
        (true, _) => client.delete(&format!("{path}/likes")),
        (_, true) => client.put(path),
        _ => client.delete(path),
    }
}

fn delete(args: &DeleteArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let path = format!("/v1/posts/{}", encoded(&args.post));
    let answer = remove(&client, &path, args.likes, args.reopen)?;
    if args.json {
        return print(format!("{answer}\n"));
    }
    let post = &args.post;
    print(match answer["removed"].as_u64() {
        Some(likes) => format!("{post}: removed {}\n", counted(likes, "like")),
        None if args.reopen => format!("{post} takes likes\n"),
        None => format!("{post} is deleted\n"),
    })
}

/// A line with the time of a like, and the user or post in this field.
fn timed(like: &Value, field: &str, as_json: bool) -> String {
    if as_json {
        return format!("{like}\n");
    }
    let at = like["at"].as_str().unwrap_or("-");
    format!("{at:<20}  {}\n", like[field].as_str().unwrap_or_default())
}

/// Prints the items in this field of all pages.
fn print_pages(
    client: &Client,
    first: &str,
    field: &str,
    line: impl Fn(&Value) -> String,
) -> Result<(), ClientError> {
    let mut path = first.to_owned();
    loop {
        let answer = client.get(&path)?;
        print(array(client, &answer, field)?.iter().map(&line).collect::<String>())?;
        let Some(cursor) = answer["next"].as_str() else { return Ok(()) };
        path = format!("{first}&cursor={}", encoded(cursor));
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

fn array<'a>(client: &Client, answer: &'a Value, field: &str) -> Result<&'a [Value], ClientError> {
    let array = answer[field].as_array().map(Vec::as_slice);
    array.ok_or_else(|| ClientError::Answer {
        url: client.url().to_owned(),
        answer: answer.to_string(),
    })
}
