//! Polls a node over HTTP, on a thread of its own.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender};
use std::time::{Duration, Instant};

use likewise_api::cluster::{ClusterAnswer, MemberAnswer};
use likewise_api::posts::{LikersAnswer, PostAnswer};
use likewise_api::scopes::TopAnswer;
use likewise_args::NodeArgs;
use likewise_args::reads::TopArgs;

use crate::client::answer::Answer;
use crate::client::failover::Backoff;
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::top::keys::Action;
use crate::top::peer::Peer;
use crate::top::rates::Metrics;

/// How long the node may take to answer. After that the connection counts as lost.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// The maximum number of other members whose number of likes is requested.
const PEERS_MAX: usize = 16;

/// The maximum number of members on the screen. Further ones are only counted.
const MEMBERS_MAX: usize = 1_000;

/// Likes of an open post.
const NEWEST_MAX: usize = 20;

/// The waits before the retries after a failed request.
const BACKOFF: Backoff = Backoff::between(Duration::from_secs(1), Duration::from_secs(10));

/// The result of polling the node once.
#[derive(Debug)]
pub(super) enum Report {
    /// The node has answered all requests.
    Snapshot(Box<Snapshot>),
    /// A request failed.
    Lost {
        /// The reason, and what to do about it.
        why: String,
        /// The time until the next attempt.
        retry: Duration,
    },
}

/// The state of the cluster at one moment.
#[derive(Clone, Debug)]
pub(super) struct Snapshot {
    /// The time of the metrics.
    pub(super) at: Instant,
    /// The kind of likes that the posts are ranked by.
    pub(super) kind: String,
    /// The name of the node.
    pub(super) node: String,
    /// The name of its cluster.
    pub(super) cluster: String,
    /// Whether there is no problem.
    pub(super) in_sync: bool,
    /// The state of the cluster in a sentence.
    pub(super) verdict: String,
    /// The members, the node itself first.
    pub(super) members: Vec<Member>,
    /// The total number of members.
    pub(super) members_count: usize,
    /// The most liked posts.
    pub(super) posts: Vec<(String, u64)>,
    /// The post that the user has opened.
    pub(super) opened: Option<Opened>,
    /// The metrics of the node, unless a proxy blocks them.
    pub(super) metrics: Option<Metrics>,
}

/// A post with its newest likes.
#[derive(Clone, Debug)]
pub(super) struct Opened {
    pub(super) post: String,
    pub(super) likes: u64,
    /// Users, and when they liked it.
    pub(super) newest: Vec<(String, Option<String>)>,
}

/// A member, as the node sees it.
#[derive(Clone, Debug)]
pub(super) struct Member {
    pub(super) name: String,
    pub(super) is_self: bool,
    pub(super) state: String,
    pub(super) since: String,
    pub(super) address: String,
    pub(super) http: Option<String>,
    pub(super) lag_entries: u64,
    pub(super) lag_ms: f64,
    /// Whether it is in sync, in a word.
    pub(super) sync: Option<String>,
    /// Its own number of likes, if it has answered.
    pub(super) likes: Option<u64>,
}

/// Polls a node.
pub(super) struct Sampler {
    client: Client,
    /// The certificates and the token, for the other members.
    connection: NodeArgs,
    /// Clients of other members, by their HTTP address. They send no token, because it is meant for the node only.
    peers: BTreeMap<String, Peer>,
    kind: String,
    /// Only posts whose ids begin with this.
    prefix: String,
    /// The post that the user has opened.
    opened: Option<String>,
    limit: u32,
    interval: Duration,
}

impl Sampler {
    /// A sampler for the node of the command line.
    ///
    /// # Errors
    /// If the URL, the certificates or the token are invalid.
    pub(super) fn new(args: &TopArgs, limit: u32) -> Result<Self, ClientError> {
        Ok(Self {
            client: Client::of(&args.node)?,
            connection: args.node.clone(),
            peers: BTreeMap::new(),
            kind: args.kind.clone(),
            prefix: String::new(),
            opened: None,
            limit,
            interval: args.interval,
        })
    }

    /// The URL of the node.
    pub(super) fn url(&self) -> String {
        self.client.url().to_owned()
    }

    /// Polls and reports until the receiver is dropped.
    pub(super) fn run(mut self, actions: &Receiver<Action>, reports: &SyncSender<Report>) {
        let mut backoff = BACKOFF;
        loop {
            let began = Instant::now();
            let (report, wait) = match self.snapshot() {
                Ok(snapshot) => {
                    backoff = BACKOFF;
                    let wait = self.interval.saturating_sub(began.elapsed());
                    (Report::Snapshot(Box::new(snapshot)), wait)
                }
                Err(error) => {
                    let retry = backoff.next_wait();
                    (Report::Lost { why: error.to_string(), retry }, retry)
                }
            };
            if reports.send(report).is_err() {
                return;
            }
            let mut action = actions.recv_timeout(wait);
            while let Ok(Action::Pause) = action {
                action = actions.recv().map_err(|_| RecvTimeoutError::Disconnected);
            }
            match action {
                Ok(Action::Kind(kind)) => self.kind = kind,
                Ok(Action::Filter(prefix)) => self.prefix = prefix,
                Ok(Action::Open(post)) => self.opened = Some(post),
                Ok(Action::Close) => self.opened = None,
                Ok(Action::Quit) | Err(RecvTimeoutError::Disconnected) => return,
                Ok(Action::Pause | Action::Resume) | Err(RecvTimeoutError::Timeout) => {}
            }
        }
    }

    fn snapshot(&mut self) -> Result<Snapshot, ClientError> {
        let cluster = self.json("/v1/cluster")?;
        let (kind, prefix) = (encoded(&self.kind), encoded(&self.prefix));
        let path = format!("/v1/top?kind={kind}&limit={}&prefix={prefix}", self.limit);
        let top = self.json(&path)?;
        let opened = self.opened.as_ref().map(|post| self.open(post)).transpose()?;
        let at = Instant::now();
        let metrics = match self.client.within(ANSWER_TIMEOUT, "/metrics") {
            Err(ClientError::Refused { .. }) => None,
            text => Some(Metrics::parse(&text?)),
        };
        let ClusterAnswer { node, cluster, sync, verdict, members, .. } = cluster.read()?;
        let posts = top.read::<TopAnswer<'_>>()?.posts.into_iter().take(self.limit as usize);
        let mut snapshot = Snapshot {
            at,
            kind: self.kind.clone(),
            node,
            cluster,
            in_sync: sync == "in-sync",
            verdict,
            members_count: members.len(),
            members: members.into_iter().take(MEMBERS_MAX).map(member).collect(),
            posts: posts.map(|entry| (entry.post, entry.likes)).collect(),
            opened,
            metrics,
        };
        self.ask_peers(&mut snapshot);
        Ok(snapshot)
    }

    /// Requests the newest likes of a post.
    fn open(&self, post: &str) -> Result<Opened, ClientError> {
        let path = format!("/v1/posts/{}", encoded(post));
        let kind = encoded(&self.kind);
        let count = self.json(&format!("{path}?kind={kind}"))?;
        let list =
            self.json(&format!("{path}/likes?kind={kind}&order=newest&limit={NEWEST_MAX}"))?;
        let newest = list.read::<LikersAnswer>()?.likes.unwrap_or_default().into_iter();
        let newest =
            newest.map(|like| (like.user, like.at.map(|at| at.to_string().replace('Z', ""))));
        let PostAnswer { likes, .. } = count.read()?;
        Ok(Opened { post: post.to_owned(), likes, newest: newest.collect() })
    }

    fn json(&self, path: &str) -> Result<Answer, ClientError> {
        Answer::parse(self.client.url(), self.client.within(ANSWER_TIMEOUT, path)?)
    }

    /// Requests the number of likes from the other members.
    fn ask_peers(&mut self, snapshot: &mut Snapshot) {
        let own = snapshot.metrics.as_ref().map(|metrics| metrics.likes as u64);
        let scheme = if self.client.url().starts_with("https") { "https" } else { "http" };
        let alive =
            snapshot.members.iter().filter(|member| !member.is_self && member.state == "alive");
        let named = alive.filter_map(|member| Some((member.http.clone()?, member.name.clone())));
        let names: BTreeMap<String, String> = named.take(PEERS_MAX).collect();
        self.peers.retain(|address, _| names.contains_key(address));
        for address in names.keys() {
            if !self.peers.contains_key(address) {
                let url = format!("{scheme}://{address}");
                let peer = Peer::new(&NodeArgs { url, ..self.connection.clone() });
                self.peers.extend(peer.ok().map(|peer| (address.clone(), peer)));
            }
        }
        let likes: BTreeMap<&String, Option<u64>> = std::thread::scope(|scope| {
            let mut requests = Vec::new();
            for (address, peer) in &self.peers {
                let name = &names[address];
                requests.push(scope.spawn(move || peer.likes(name)));
            }
            let answers = requests.into_iter().map(|thread| thread.join().ok().flatten());
            self.peers.keys().zip(answers).collect()
        });
        for member in &mut snapshot.members {
            let of = |address: &String| likes.get(address).copied().flatten();
            let of_other = || member.http.as_ref().and_then(of);
            member.likes = if member.is_self { own } else { of_other() };
        }
    }
}

fn member(entry: MemberAnswer<'_>) -> Member {
    Member {
        name: entry.label().to_owned(),
        is_self: entry.is_self,
        state: entry.state.to_owned(),
        since: entry.since.chars().take(19).collect(),
        address: entry.address.unwrap_or_else(|| "?".to_owned()),
        http: entry.http,
        lag_entries: entry.lag_entries,
        lag_ms: entry.lag_ms,
        sync: entry.sync.map(str::to_owned),
        likes: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retries_back_off_to_ten_seconds_and_never_stop() {
        let mut backoff = BACKOFF;
        let waits = [(); 1_000].map(|()| backoff.next_wait().as_secs());
        assert_eq!((&waits[..5], waits[999]), (&[1, 2, 4, 8, 10][..], 10));
    }
}
