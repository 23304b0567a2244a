//! `likewise bench`: measures the throughput and latency of a node with many concurrent clients.

use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use likewise_api::scopes::TopAnswer;
use likewise_args::BenchArgs;
use rustls::pki_types::ServerName;
use tokio_rustls::TlsConnector;

use super::http::{Http, request_with};
use super::{Measured, connect, run as run_load, run_over};
use crate::client::trust::{Trust, host};
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::output::print;

/// The beginning of the made-up posts.
const PREFIX: &str = "bench-";

/// The number of posts that one run writes to.
const POSTS: u64 = 1_000;

/// Posts in one query.
const QUERY_POSTS: u64 = 50;

/// Likes in one bulk request.
const BULK_LIKES: u64 = 10_000;

/// Connections for bulk requests. A node accepts only a few of them at once.
const BULK_CONNECTIONS: u32 = 4;

/// A kind of request to measure.
#[derive(Clone, Copy)]
enum Work {
    Like,
    Count,
    Query,
    Bulk,
}

/// Runs `likewise bench`.
///
/// # Errors
/// If the node has real likes, can't be reached or refuses a request.
pub fn run(args: &BenchArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    refuse_real_likes(&client)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(ClientError::file("start the load generator"))?;
    let milliseconds = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let post = format!("{PREFIX}{milliseconds}");
    // Write once through the client, because its error messages are better than those of the load generator.
    client.put(&format!("/v1/posts/{post}-0/likes/user-0"))?;
    // That write has also chosen the node.
    let node = Node { address: resolve(&client)?, tls: secured(&client, &Trust::of(&args.node))? };
    let run = Run { post: post.clone(), lines: client.header_lines() };
    print(format!(
        "{}: {} connections, {} s per row; writes likes to posts named {post}-…\n\n\
         | requests | per second | p50 | p99 |\n|---|---:|---:|---:|\n",
        client.url(),
        args.connections,
        args.seconds
    ))?;
    for (name, work, each) in [
        ("single likes", Work::Like, 1),
        ("counts", Work::Count, 1),
        ("feed queries of 50 posts", Work::Query, 1),
        ("bulk likes, 10,000 per request", Work::Bulk, BULK_LIKES),
    ] {
        let connections = match work {
            Work::Bulk => args.connections.min(BULK_CONNECTIONS),
            _ => args.connections,
        };
        let measured = runtime
            .block_on(measure(&node, &run, work, connections, args.seconds))
            .map_err(ClientError::file(format!("measure {name}")))?;
        print(row(name, &measured, each))?;
    }
    Ok(())
}

/// The made-up likes stay for good. Among real likes, they would lead the rankings, and fill the memory and the backup.
fn refuse_real_likes(client: &Client) -> Result<(), ClientError> {
    let mut cursor = String::new();
    loop {
        let answer = client.get(&format!("/v1/top?kind=*&limit={POSTS}{cursor}"))?;
        let TopAnswer { posts, next, .. } = answer.read()?;
        let is_made_up = |post: &str| {
            let run = post.strip_prefix(PREFIX).and_then(|rest| rest.split('-').next());
            run.is_some_and(|milliseconds| {
                milliseconds.len() == 13 && milliseconds.parse::<u64>().is_ok()
            })
        };
        if let Some(real) = posts.iter().find(|top| !is_made_up(&top.post)) {
            return Err(ClientError::Refusal(format!(
                "{} has real likes, such as those of the post {:?}, and the made-up likes would stay among them; measure a \
                 node that you start for this purpose",
                client.url(),
                real.post
            )));
        }
        let Some(next) = next else { return Ok(()) };
        cursor = format!("&cursor={}", encoded(&next));
    }
}

fn row(name: &str, measured: &Measured, each: u64) -> String {
    let milliseconds =
        |share| format!("{:.2} ms", measured.quantile(share).as_secs_f64() * 1_000.0);
    let rate = measured.rate() * each as f64;
    format!("| {name} | {rate:.0} | {} | {} |\n", milliseconds(0.5), milliseconds(0.99))
}

/// The node that is measured.
struct Node {
    address: SocketAddr,
    tls: Option<(TlsConnector, ServerName<'static>)>,
}

/// The common parts of all requests of a run.
#[derive(Clone)]
struct Run {
    /// The prefix of all posts.
    post: String,
    /// Additional header lines.
    lines: String,
}

async fn measure(
    node: &Node,
    run: &Run,
    work: Work,
    connections: u32,
    seconds: u32,
) -> io::Result<Measured> {
    let next = Arc::new(AtomicU64::new(0));
    let talk = |_| {
        let next = next.clone();
        let run = run.clone();
        Http::new(move |to: &mut Vec<u8>| {
            work.ask(&run, next.fetch_add(1, Ordering::Relaxed), to);
            true
        })
    };
    let talks: Vec<_> = (0..connections).map(talk).collect();
    let time = Duration::from_secs(seconds.into());
    let address = node.address;
    let Some((tls, name)) = node.tls.clone() else { return run_load(address, talks, time).await };
    let open = move || {
        let tls = tls.clone();
        let name = name.clone();
        async move { tls.connect(name, connect(address).await?).await }
    };
    run_over(open, talks, time).await
}

/// The TLS connector and the server name, if the URL starts with https.
fn secured(
    client: &Client,
    trust: &Trust,
) -> Result<Option<(TlsConnector, ServerName<'static>)>, ClientError> {
    if !client.url().starts_with("https://") {
        return Ok(None);
    }
    let remedy = "use a host name or an IP address";
    let name = ServerName::try_from(host(client.url()).to_owned())
        .map_err(|_| ClientError::url(client.url(), remedy))?;
    Ok(Some((TlsConnector::from(Arc::new(trust.client_config()?)), name)))
}

impl Work {
    /// Appends request `number` of a run.
    fn ask(self, run: &Run, number: u64, to: &mut Vec<u8>) {
        let Run { post, lines, .. } = run;
        match self {
            Self::Like => {
                let path = format!("/v1/posts/{post}-{}/likes/user-{number}", number % POSTS);
                request_with(lines, to, "PUT", &path, b"");
            }
            Self::Count => {
                let path = format!("/v1/posts/{post}-{}", number % POSTS);
                request_with(lines, to, "GET", &path, b"");
            }
            Self::Query => {
                let quoted = |number: u64| format!("\"{post}-{}\"", number % POSTS);
                let posts =
                    (number..number + QUERY_POSTS).map(quoted).collect::<Vec<_>>().join(",");
                let body = format!("{{\"posts\":[{posts}],\"user\":\"user-{number}\"}}");
                request_with(lines, to, "POST", "/v1/query", body.as_bytes());
            }
            Self::Bulk => {
                let like = |like: u64| {
                    let post_number = like % POSTS;
                    let user = like / 100;
                    format!("{{\"post\":\"{post}-bulk-{post_number}\",\"user\":\"user-{user}\"}}\n")
                };
                let first = number * BULK_LIKES;
                let body: String = (first..first + BULK_LIKES).map(like).collect();
                request_with(lines, to, "POST", "/v1/likes", body.as_bytes());
            }
        }
    }
}

/// Resolves the address of the client's URL.
fn resolve(client: &Client) -> Result<SocketAddr, ClientError> {
    let (scheme, authority) =
        client.url().split_once("://").unwrap_or_else(|| ("http", client.url()));
    let authority = authority.split('/').next().unwrap_or_default();
    let default = if scheme == "https" { 443 } else { 80 };
    let with_port = match authority.rsplit_once(':') {
        Some((_, port)) if port.parse::<u16>().is_ok() => authority.to_owned(),
        _ => format!("{authority}:{default}"),
    };
    let found = with_port
        .to_socket_addrs()
        .and_then(|mut addresses| addresses.next().ok_or_else(|| io::ErrorKind::NotFound.into()));
    found.map_err(ClientError::file(format!("resolve {with_port}")))
}
