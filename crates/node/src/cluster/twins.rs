//! *Twins* are two processes with one node id: one of them runs on a copy of the data folder of the other. Twins would take
//! the id and the links from each other without end. So the twin that started later *goes silent*.
//!
//! A node asks at each address where its id has been seen: the address of its previous run, and those that gossip names. Such
//! an address is only a hint, because a node may have moved. The proof is two handshakes:
//!
//! ```text
//! later twin                                   earlier twin
//!   │ hello ─────────────────────────────────> │
//!   │ <────────── hello: same id, more uptime  │
//!   │ hello, with `is_yielding` ─────────────> │
//!   │ <───────── hello, without `is_yielding`  │
//!   │ its address ───────────────────────────> │   a hint, in case the receiver is the later twin
//!   │ goes silent                              │
//! ```
//!
//! Twins that start together may both seem to be the later one. But each says that it yields before it asks for the second
//! time, so at most one goes silent. For the same reason, a node that reaches itself through another address goes on.
//!
//! A silent node closes its cluster port, and sends no goodbye, which the peers would take for that of its twin. It does not
//! exit, because a supervisor would start it again. It marks its folder, so that it can't take the id while its twin restarts.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use likewise_journal::disk::replace::replace_file;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout};

use super::Shared;
use super::links::HANDSHAKE_TIMEOUT;
use super::log_limiter::LogLimiter;
use crate::cluster::keys::secret::Secret;
use crate::cluster::links::handshake::{self, SecureChannel, Versions};
use crate::cluster::links::hello::Hello;

/// The file that marks the folder of a silent node. It has the address of the twin.
const MARK_NAME: &str = "duplicate";

/// How long a start waits for the answer at the previous address. A copy that gets the answer in time disturbs no peer. The
/// wait is short, because an address that is out of use may never answer. A later answer still counts.
const START_DELAY_MAX: Duration = Duration::from_millis(500);

/// The time between two questions at the address that this node advertises.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Hints that wait for their turn. Further ones are dropped: twins keep causing new hints.
const HINTS_MAX: usize = 8;

/// Whether a node has gone silent on this data folder.
#[must_use]
pub fn is_marked(folder: &Path) -> bool {
    folder.join(MARK_NAME).exists()
}

/// Looks for a twin of this node.
pub(super) struct TwinSearch {
    pub(super) shared: Arc<Shared>,
    pub(super) secret: Arc<Secret>,
    pub(super) versions: Versions,
    /// The address that this process listens on, where no other process can be.
    pub(super) bound: SocketAddr,
    pub(super) folder: PathBuf,
}

/// A process that has answered with the id of this node. It may be this process.
struct Answer {
    channel: SecureChannel<TcpStream>,
    /// Whether the process has run at least as long as this one, and does not yield.
    keeps_id: bool,
}

/// What the other tasks of a node share with its search.
#[derive(Default)]
pub(super) struct Twins {
    /// `None` for a node that has no cluster port.
    hints: Option<mpsc::Sender<SocketAddr>>,
    /// Whether this node is about to go silent.
    is_yielding: AtomicBool,
    log: Mutex<LogLimiter>,
}

impl Twins {
    /// Also returns the hints for [`TwinSearch::start`].
    pub(super) fn new() -> (Self, mpsc::Receiver<SocketAddr>) {
        let (sender, hints) = mpsc::channel(HINTS_MAX);
        (Self { hints: Some(sender), ..Self::default() }, hints)
    }

    /// Lets the search ask at this address. This call does not wait.
    pub(super) fn hint(&self, address: SocketAddr) {
        if let Some(hints) = &self.hints {
            let _ = hints.try_send(address);
        }
    }

    pub(super) fn is_yielding(&self) -> bool {
        self.is_yielding.load(Ordering::SeqCst)
    }
}

impl Shared {
    /// Handles the frame in which a process with the id of this node tells its address.
    pub(super) fn hear_twin(&self, frame: &[u8]) {
        let address = str::from_utf8(frame).ok().and_then(|text| text.parse().ok());
        if let Some(address) = address.filter(|&address| Some(address) != self.address) {
            self.report_twin(address);
            self.twins.hint(address);
        }
    }

    fn report_twin(&self, address: SocketAddr) {
        self.metrics.links_refused.count("twin");
        if self.twins.log.lock().allows(address.ip(), "twin", Instant::now()) {
            tracing::error!(
                "the process at {address} has the same node id as this node, so one of the two runs on a copy of the \
                 other's data folder; stop the one that started later, and see docs/operating/data.md"
            );
        }
    }
}

impl TwinSearch {
    /// Silences the node if it has gone silent in an earlier run, and returns whether it has.
    pub(super) fn stay_silent_if_marked(&self) -> bool {
        if !is_marked(&self.folder) {
            return false;
        }
        let twin = std::fs::read_to_string(self.folder.join(MARK_NAME));
        self.go_silent(twin.as_deref().map_or("another address", str::trim));
        true
    }

    /// Asks at the `previous` address, and then follows the hints in the background.
    pub(super) async fn start(
        self,
        previous: Option<SocketAddr>,
        mut hints: mpsc::Receiver<SocketAddr>,
    ) {
        let (asked, has_asked) = oneshot::channel();
        let mut left = self.shared.left.subscribe();
        tokio::spawn(async move {
            // A copy that advertises the address of its twin gets no gossip, and so no hints. It asks until it has an answer.
            let mut unanswered = None;
            if let Some(address) = previous
                && !self.settle_with(address).await
            {
                unanswered = self.shared.address.filter(|&own| own == address && own != self.bound);
            }
            let _ = asked.send(());
            loop {
                let retry = async move {
                    sleep(RETRY_INTERVAL).await;
                    unanswered
                };
                let address = tokio::select! {
                    biased;
                    _ = left.changed() => return,
                    Some(address) = hints.recv() => address,
                    Some(address) = retry => address,
                };
                if self.settle_with(address).await {
                    unanswered.take_if(|unanswered| *unanswered == address);
                }
            }
        });
        let _ = timeout(START_DELAY_MAX, has_asked).await;
    }

    /// Goes silent if an earlier twin runs at this address. A later twin is made to ask this node. Returns whether a
    /// process with the id of this node has answered.
    async fn settle_with(&self, address: SocketAddr) -> bool {
        let mut answer = self.ask(address).await;
        let keeps_id =
            |answer: &Option<Answer>| answer.as_ref().is_some_and(|answer| answer.keeps_id);
        if keeps_id(&answer) {
            let is_yielding = &self.shared.twins.is_yielding;
            is_yielding.store(true, Ordering::SeqCst);
            answer = self.ask(address).await;
            is_yielding.store(keeps_id(&answer), Ordering::SeqCst);
        } else if answer.is_some() {
            self.shared.report_twin(address);
        }
        let Some(Answer { mut channel, keeps_id }) = answer else { return false };
        let own_address = self.shared.address.expect("a member has an address").to_string();
        if channel.writer.write(own_address.as_bytes()).is_ok() {
            // The twin may have hung up.
            let _ = channel.writer.flush().await;
        }
        if keeps_id {
            self.go_silent(&address.to_string());
            self.mark_folder(address).await;
        }
        true
    }

    /// Does a handshake. Returns `None` unless a process with the id of this node answers.
    async fn ask(&self, address: SocketAddr) -> Option<Answer> {
        let shared = &self.shared;
        if address == self.bound || shared.is_cut(address) {
            return None;
        }
        // A hello has whole milliseconds.
        let own_uptime = shared.began.elapsed().as_millis();
        let opening = async {
            let stream = TcpStream::connect(address).await.ok()?;
            stream.set_nodelay(true).ok()?;
            handshake::open(stream, &self.secret, &shared.hello(&self.secret), self.versions)
                .await
                .ok()
        };
        let channel = timeout(HANDSHAKE_TIMEOUT, opening).await.ok()??;
        // A twin counts even if its release is too old for a link, because the gossip of both would use one id.
        let hello = Hello::decode(&channel.hello).ok()?;
        let (peer, told) =
            hello.into_sender(&self.secret.digest_key(), shared.node.own_shard()).ok()?;
        let keeps_id = told.uptime?.as_millis() >= own_uptime && !told.is_yielding;
        (peer.node == shared.me.node).then_some(Answer { channel, keeps_id })
    }

    fn go_silent(&self, twin: &str) {
        let reason = format!(
            "this node has gone silent, because a process at {twin} was already running with the same node id, so one of \
             the two data folders is a copy; stop this node, save its likes with `likewise data salvage`, and merge them \
             into the cluster with `likewise restore`; then start it with an empty folder and a name of its own; \
             only if the other process is gone for good, remove the file `{MARK_NAME}` from the folder instead, and restart"
        );
        tracing::error!("{reason}");
        self.shared.node.silence(reason);
        self.shared.left.send_replace(true);
    }

    async fn mark_folder(&self, twin: SocketAddr) {
        let folder = self.folder.clone();
        let mark = move || replace_file(&folder, MARK_NAME, format!("{twin}\n").as_bytes());
        if let Ok(Err(error)) = tokio::task::spawn_blocking(mark).await {
            tracing::warn!(%error, "can't mark the data folder as a duplicate; don't start a node on it again");
        }
    }
}
