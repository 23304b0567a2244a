//! A complete server process: it starts all parts of a node, and shuts them down in an order that loses nothing.
//!
//! A start has three stages: `opening` binds the ports and recovers the data folder, `filling` gets further likes from a
//! backup or a peer, and `starting` starts the threads and joins the cluster.
//!
//! Shutdown goes from the clients to the disk:
//!
//! 1. Report "not ready", and wait until load balancers have noticed.
//! 2. Stop accepting connections, and finish open requests.
//! 3. Wait until the peers have acknowledged all changes, and leave the cluster.
//! 4. Store the last changes in the backup, if the node keeps one.
//! 5. Sync the journal.

use std::net::SocketAddr;
use std::time::Duration;

use likewise_access::reload::Reloader;
use likewise_journal::recovery::Recovery;
use likewise_keeper::keeper::Keeper;
use likewise_node::cluster::Cluster;
use likewise_node::cluster::faults::Faults;
use likewise_node::node::{Node, NodeThread};
use likewise_node::traces::Traces;
use likewise_server::api::{Api, ApiConfig};

use crate::config::Config;
use crate::server::checking::Checker;
use crate::server::error::StartError;
use crate::server::ports::Ports;

mod opening;
mod filling;
mod starting;

pub mod error;
mod advertise;
mod anonymous_secret;
mod checking;
mod copying;
mod early_timer;
mod exposure;
mod identity;
mod ports;
mod recovering;
mod restoring;
mod stand_in;
mod surroundings;
mod voters_file;
mod voting;
pub mod shard_file;

/// A node that has started and is ready to serve.
pub struct Server {
    config: Config,
    ports: Ports,
    recovery: Option<Recovery>,
    cluster: Cluster,
    thread: NodeThread,
    api: ApiConfig,
    reloader: Reloader,
    checker: Checker,
    keeper: Option<Keeper>,
}

impl Server {
    /// Binds the ports, recovers the likes from the data folder, starts the threads and joins the cluster. Requests
    /// are answered once [`Self::run`] is polled.
    ///
    /// # Errors
    /// If a setting is invalid, or if anything that was acknowledged can't be recovered.
    pub async fn bind(config: Config) -> Result<Self, StartError> {
        Self::bind_with(config, None).await
    }

    /// Like [`Self::bind`], but with injected network faults.
    ///
    /// # Errors
    /// As [`Self::bind`].
    pub async fn bind_with(config: Config, faults: Option<Faults>) -> Result<Self, StartError> {
        let opened = opening::open(config, faults).await?;
        let filled = filling::fill(opened).await?;
        starting::start(filled).await
    }

    /// The warnings of the check so far, for the banner. The log does not repeat them.
    pub fn take_warnings(&mut self) -> Vec<String> {
        self.checker.new_findings().iter().map(ToString::to_string).collect()
    }

    /// The HTTP address. If the settings have port 0, this is the port that the system chose.
    #[must_use]
    pub const fn http_address(&self) -> SocketAddr {
        self.ports.http_address
    }

    /// The address of the Redis port; `None` if it is not enabled.
    #[must_use]
    pub fn redis_address(&self) -> Option<SocketAddr> {
        self.ports.redis.as_ref().and_then(|listener| listener.local_addr().ok())
    }

    /// The address of the port for probes and metrics; `None` if it is not enabled.
    #[must_use]
    pub fn monitoring_address(&self) -> Option<SocketAddr> {
        self.ports.monitoring.as_ref().and_then(|listener| listener.local_addr().ok())
    }

    /// The address that peers use to reach this node; `None` for a standalone node.
    #[must_use]
    pub fn cluster_address(&self) -> Option<SocketAddr> {
        self.cluster.address()
    }

    /// What was recovered from disk; `None` for a node that keeps everything in memory.
    #[must_use]
    pub const fn recovery(&self) -> Option<&Recovery> {
        self.recovery.as_ref()
    }

    /// The node.
    #[must_use]
    pub fn node(&self) -> &Node {
        self.cluster.node()
    }

    /// The cluster, as this node sees it.
    #[must_use]
    pub const fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Serves until `shutdown` completes, an operator asks the node to leave, or another node has replaced it. Then shuts
    /// down as the documentation of this module describes. Each step has a time limit.
    ///
    /// # Errors
    /// If the journal can't write everything at the end, or another node has replaced this one.
    pub async fn run(self, shutdown: impl Future<Output = ()> + Send) -> Result<(), StartError> {
        let Self { config, ports, cluster, thread, api, reloader, checker, keeper, .. } = self;
        let checking = tokio::spawn(checker.run());
        let reloading = tokio::spawn(reloader.run());
        let ticking = tokio::spawn(early_timer::tick());
        let leaving = cluster.clone();
        let backup = keeper.as_ref().map(Keeper::report);
        let replaced = async move {
            backup?.replaced().await;
            Some(())
        };
        let shutdown = async move {
            tokio::select! {
                () = shutdown => {}
                Some(()) = replaced => {
                    tracing::warn!("another node has taken the backup over: shutting down");
                }
                () = leaving.leave_requested() => {
                    tracing::info!("an operator asked this node to leave: shutting down");
                }
            }
            // From now on the node reports that it is not ready, but it still answers requests.
            leaving.node().drain();
            keep_serving(config.middleware.drain_delay).await;
        };
        ports.serve(Api::new(cluster.clone(), api), &config.middleware, shutdown).await;
        // The ports have stopped, so no client adds a change while the node waits for its peers.
        cluster.leave().await;
        let kept = match keeper {
            Some(keeper) => keeper.stop().await,
            None => Ok(()),
        };
        checking.abort();
        reloading.abort();
        ticking.abort();
        let stopped = tokio::task::spawn_blocking(move || {
            let stopped = thread.stop();
            cluster.node().traces().into_iter().for_each(Traces::shutdown);
            stopped
        });
        let stopped = stopped.await;
        stopped
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
            .map_err(StartError::Journal)?;
        kept.map_err(StartError::Replaced)
    }
}

/// Goes on serving until load balancers have noticed that the node is not ready.
async fn keep_serving(delay: Duration) {
    if !delay.is_zero() {
        tracing::info!(?delay, "not ready any more; serving on until load balancers have noticed");
        tokio::time::sleep(delay).await;
    }
}
