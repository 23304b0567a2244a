//! `likewise demo`: a cluster of real nodes on this machine, to try out.
//!
//! Each node is a process of this program with its own data folder. The nodes stop when this process ends, even if it
//! is killed: each of them watches its standard input, which is a pipe from here.
//!
//! With `--playground`, users can cut links and stop nodes in a browser. `playground` has the commands, `observation`
//! collects the state of the nodes, `front` is the HTTP server, and `proxy` forwards requests to the nodes.
//!
//! With `--shards`, `shards` names the nodes and shows what each of them holds. With `--sample`, `made_up` sends
//! three months of likes.
//!
//! This crate is a part of the `likewise` binary, and its Rust names can change with every release.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use likewise_api::cluster::ClusterAnswer;
use likewise_api::posts::PostAnswer;
use likewise_api::wording::counted;
use likewise_cli::error::ClientError;
use likewise_cli::output::print;
use likewise_cli::signals;
use tempfile::TempDir;

use crate::args::DemoArgs;
use crate::node::{Launch, Node};
use crate::playground::Playground;

pub mod args;
mod node;
mod shards;
mod made_up;
mod playground;
mod observation;
mod proxy;
mod front;

/// How long the nodes may take for each step: to start, to connect, to replicate and to stop.
const TIMEOUT: Duration = Duration::from_secs(30);

/// How often to check their progress.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// The name of the cluster. By this name, the web pages know that nobody can mend the settings: see
/// `crates/server/ui/shared/health.js`.
const CLUSTER_NAME: &str = "likewise-demo";

/// The default number of nodes.
const NODES: u32 = 3;

/// Likes that are sent to the first node.
const LIKES: u64 = 100;

/// The maximum number of voters.
const VOTERS_MAX: u32 = 5;

/// The end of the output of a demo without `--sample`.
const LAST_LINES: &str = "These nodes run with --min-copies 1, so both sides of a split take likes. By default, a write\n\
                          waits for a majority of the voters.\n\
                          To see the dashboard with three months of made-up likes, start the demo with --sample.\n\
                          Press Ctrl-C to stop all nodes and delete their data.\n";

/// Set when the process is asked to stop. It ends all waits for the nodes.
static STOPPING: AtomicBool = AtomicBool::new(false);

/// The name of a node, and its [`Launch::role`].
type Member = (String, Vec<String>);

/// Runs the cluster until the process is asked to stop.
///
/// # Errors
/// If a node can't be started, or the nodes don't get in sync.
pub fn run(args: &DemoArgs) -> Result<(), ClientError> {
    let mut members = match args.shards {
        Some(count) => shards::members(count, args.nodes)?,
        None => voters(args.nodes.unwrap_or(NODES)),
    };
    let cluster_name = if args.sample { made_up::CLUSTER_NAME } else { CLUSTER_NAME };
    for (_, role) in &mut members {
        role.extend(["--cluster-name", cluster_name].map(str::to_owned));
    }
    let failed = ClientError::file("run the demo");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(ClientError::file("run the demo"))?;
    let stop = runtime.block_on(async { signals::shutdown() }).map_err(failed)?;
    // Bind first: if the address is in use, this fails before any node starts.
    let front = match args.playground {
        true => Some(runtime.block_on(front::listen(args.http))?),
        false => None,
    };
    let (ended, mut end) = tokio::sync::oneshot::channel();
    let is_playground = args.playground;
    let show = match (args.sample, args.shards) {
        (true, _) => made_up::show,
        (false, Some(_)) => shards::show,
        (false, None) => Cluster::show,
    };
    // On a thread of its own, so that Ctrl-C also works while the nodes start.
    std::thread::spawn(move || {
        let cluster = Cluster::start(members, is_playground);
        let cluster = cluster.and_then(|cluster| show(&cluster).map(|()| cluster));
        drop(ended.send(cluster));
    });
    runtime.block_on(async {
        tokio::pin!(stop);
        let cluster = tokio::select! {
            () = &mut stop => {
                STOPPING.store(true, Ordering::Relaxed);
                // Dropping the cluster stops its nodes and removes their data.
                drop(end.await);
                return Ok(());
            }
            cluster = &mut end => {
                cluster.unwrap_or_else(|_| unreachable!("a panic ends the process"))?
            }
        };
        match front {
            Some(front) => {
                print(format!("\nPlayground: {}\n", front.url()))?;
                front.serve(Playground::new(cluster.nodes.clone()), stop).await;
            }
            None => stop.await,
        }
        STOPPING.store(true, Ordering::Relaxed);
        cluster.stop();
        Ok(())
    })
}

/// The nodes. Dropping it kills those that still run.
struct Cluster {
    nodes: Vec<Arc<Node>>,
    _folder: TempDir,
}

impl Cluster {
    fn start(members: Vec<Member>, has_faults: bool) -> Result<Self, ClientError> {
        let folder = tempfile::Builder::new().prefix("likewise-demo-").tempdir();
        let folder = folder.map_err(ClientError::file("create a folder for the demo"))?;
        let mut cluster = Self { nodes: Vec::new(), _folder: folder };
        for (name, role) in members {
            check_stopping()?;
            let join = cluster.nodes.first().map(|node| node.address.clone());
            let data = cluster._folder.path().join(&name);
            let launch = Launch { name, data, role, has_faults };
            cluster.nodes.push(Arc::new(Node::start(launch, join)?));
        }
        Ok(cluster)
    }

    /// Waits until each node says that the cluster is as it should be, and lists the nodes.
    fn connect(&self, is_formed: impl Fn(&ClusterAnswer<'_>) -> bool) -> Result<(), ClientError> {
        let began = Instant::now();
        self.wait_for_all(is_formed)?;
        let all = counted(self.nodes.len() as u64, "node");
        print(format!("{all} connected in {:.1?}\n\n", began.elapsed()))?;
        for node in &self.nodes {
            print(format!("  {}  {}  cluster {}\n", node.name(), node.client.url(), node.address))?;
        }
        Ok(())
    }

    /// Waits until the view that each node has of the cluster passes a test.
    fn wait_for_all(&self, test: impl Fn(&ClusterAnswer<'_>) -> bool) -> Result<(), ClientError> {
        wait(|| {
            let mut views = self.nodes.iter().map(|node| node.client.get("/v1/cluster"));
            views.try_fold(true, |passes, view| Ok(passes && test(&view?.read()?)))
        })
    }

    /// Sends likes to one of the nodes and shows that all have them.
    fn show(&self) -> Result<(), ClientError> {
        let all = self.nodes.len();
        self.connect(|view| linked(view) == all)?;
        let first = &self.nodes[0];
        for user in 0..LIKES {
            first.client.put(&format!("/v1/posts/hello/likes/user-{user}"))?;
        }
        let sent = Instant::now();
        print(format!(
            "\nSent {LIKES} likes of the post `hello` to {}. Replicated to all nodes:\n\n",
            first.name()
        ))?;
        for node in &self.nodes {
            wait(|| {
                Ok(node.client.get("/v1/posts/hello")?.read::<PostAnswer<'_>>()?.likes == LIKES)
            })?;
            print(format!("  {}  {LIKES} likes after {:.1?}\n", node.name(), sent.elapsed()))?;
        }
        self.show_quorum()?;
        let (url, last) = (first.client.url(), self.nodes[all - 1].client.url());
        print(format!(
            "\nTry it: like a post on one node, count its likes on another, and list the members.\n\n  \
             curl -X PUT {url}/v1/posts/hello/likes/you\n  curl {last}/v1/posts/hello\n  \
             curl '{last}/v1/posts/hello?consistency=linearizable'\n  \
             likewise members --url {url}\n\n{LAST_LINES}"
        ))
    }

    /// Waits until all voters are active. Then adds a like on the first node, and immediately counts on the last one.
    fn show_quorum(&self) -> Result<(), ClientError> {
        let (first, last) = (&self.nodes[0], &self.nodes[self.nodes.len() - 1]);
        self.wait_for_all(voters_are_active)?;
        first.client.put("/v1/posts/hello/likes/one-more?consistency=linearizable")?;
        let began = Instant::now();
        let count = last.client.get("/v1/posts/hello?consistency=linearizable")?;
        print(format!(
            "\nSent one more like to {}, confirmed by a majority of the voters. A linearizable count on {}, without waiting \
             for replication:\n\n  {} likes after {:.1?}\n",
            first.name(),
            last.name(),
            count.read::<PostAnswer<'_>>()?.likes,
            began.elapsed()
        ))
    }

    fn stop(self) {
        self.nodes.iter().for_each(|node| node.stop());
        let deadline = Instant::now() + TIMEOUT;
        while !self.nodes.iter().all(|node| node.has_ended()) && Instant::now() < deadline {
            std::thread::sleep(CHECK_INTERVAL);
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.nodes.iter().for_each(|node| node.kill());
    }
}

/// A cluster of this size. Its voters are the first nodes, in an odd number.
fn voters(nodes: u32) -> Vec<Member> {
    let count = nodes.min(VOTERS_MAX);
    let count = if count.is_multiple_of(2) { count - 1 } else { count };
    let names: Vec<String> = (1..=nodes).map(|number| format!("node-{number}")).collect();
    let role = vec!["--voters".to_owned(), names[..count as usize].join(",")];
    names.into_iter().map(|name| (name, role.clone())).collect()
}

/// Whether all voters are active, as one node sees them.
fn voters_are_active(view: &ClusterAnswer<'_>) -> bool {
    !view.voters.is_empty() && view.voters.iter().all(|voter| voter.state == "active")
}

/// The number of members that a node has links to, including itself.
fn linked(view: &ClusterAnswer<'_>) -> usize {
    view.members.iter().filter(|member| member.state == "alive" && member.linked).count()
}

/// Fails if the process has been asked to stop.
fn check_stopping() -> Result<(), ClientError> {
    match STOPPING.load(Ordering::Relaxed) {
        true => Err(ClientError::file("run the demo")(io::ErrorKind::Interrupted.into())),
        false => Ok(()),
    }
}

fn wait(mut done: impl FnMut() -> Result<bool, ClientError>) -> Result<(), ClientError> {
    let deadline = Instant::now() + TIMEOUT;
    while !done()? {
        check_stopping()?;
        if Instant::now() > deadline {
            let late =
                io::Error::other(format!("the nodes did not get in sync within {TIMEOUT:?}"));
            return Err(ClientError::file("run the demo")(late));
        }
        std::thread::sleep(CHECK_INTERVAL);
    }
    Ok(())
}
