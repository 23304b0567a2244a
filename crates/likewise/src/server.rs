//! A complete server process: it starts all parts of a node, and shuts them down in an order that loses nothing.
//!
//! Start-up begins with the parts that a wrong setting can break: certificates, ports, tokens and keys. So most
//! mistakes are found before the data folder is opened. Shutdown goes the other way, from the clients to the disk:
//!
//! 1. Report "not ready", and wait until load balancers have noticed.
//! 2. Stop accepting connections, and finish open requests.
//! 3. Wait until the peers have acknowledged all changes, and leave the cluster.
//! 4. Store the last changes in the backup, if the node keeps one.
//! 5. Sync the journal.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use likewise_access::reload::{Reloaded, Reloader};
use likewise_access::{Access, AccessSettings};
use likewise_journal::disk::file::FileDisk;
use likewise_journal::placement::PLACEMENT_NAME;
use likewise_journal::recovery::Recovery;
use likewise_journal::voter_state::VOTER_STATE_NAME;
use likewise_keeper::keeper::{Keeper, Opened};
use likewise_node::cluster::faults::Faults;
use likewise_node::cluster::image::search::Newcomer;
use likewise_node::cluster::joining::{self, Beginning};
use likewise_node::cluster::keys::secret::Secret;
use likewise_node::cluster::links::visitor_settings::VisitorSettings;
use likewise_node::cluster::{Cluster, Sockets, StartOptions, twins};
use likewise_node::memory::MemoryLimit;
use likewise_node::node::{Node, NodeThread, Role};
use likewise_node::traces::Traces;
use likewise_replica::cluster::identities::PersistedIdentities;
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::start::Start;
use likewise_replica::quorum::QuorumConfig;
use likewise_replica::shards::moving::placement::Saved;
use likewise_server::api::{Api, ApiConfig};
use likewise_server::tls;
use likewise_state::digest::Digest;
use likewise_state::state::State;

use crate::config::{ClusterConfig, Config};
use crate::server::advertise::{advertised, advertised_http};
use crate::server::checking::Checker;
use crate::server::copying::Data;
use crate::server::error::StartError;
use crate::server::ports::{Ports, bind_error};
use crate::server::recovering::{recover, warn_of_damage};
use crate::server::stand_in::StandIn;

pub mod error;
mod advertise;
mod anonymous_secret;
mod checking;
mod copying;
mod early_timer;
mod exposure;
mod ports;
mod recovering;
mod restoring;
mod stand_in;
mod surroundings;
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
        let mut reloader = Reloader::new().map_err(StartError::Signal)?;
        let tls = config.middleware.tls.clone().map(|files| tls::watch(files, &mut reloader));
        let tls = tls.transpose().map_err(StartError::Tls)?;
        let ports = Ports::bind(&config)?;
        let address = ports.http_address;
        let mut access = Access::load(&config.access, &mut reloader).map_err(StartError::Access)?;
        let secret = Arc::new(secret(&config)?);
        let backup = config.backup.as_ref().map(|settings| Opened::new(settings, &access));
        let backup = backup.transpose().map_err(StartError::Backup)?;
        let bound = match &config.cluster {
            Some(cluster) => Some(bind_cluster(cluster).await?),
            None => None,
        };
        let (mut data, recovery) = open_data(&config, &secret)?;
        anonymous_secret::provide(&mut access, &config, &secret)?;
        let me = me(&config, recovery.as_ref(), &data.state, address)?;
        let role = role(&config, recovery.as_ref(), &me, &data.state)?;
        let visitor_settings = visitor_settings(&config.access, &access);
        let api = api_config(&config, access, tls, &reloader, backup.as_ref());
        let advertise = bound.as_ref().map(|&(_, _, advertise)| advertise);
        // A folder that was found to be a copy of another node's folder must neither get nor give any likes.
        let is_twin = config.data.as_deref().is_some_and(twins::is_marked);
        let mut keeper = None;
        if let Some(backup) = backup.filter(|_| !is_twin) {
            let restored =
                restoring::restore(backup, data, (&me, advertise), (&ports, &api), &config).await?;
            (keeper, data) = (Some(restored.0), restored.1);
        }
        // A node that has never had data copies the image of a peer, which is faster than repair. The image replaces the
        // whole state, so the copy must end before the node starts and accepts any change.
        let mut has_met_donor = false;
        if let Some((settings, sockets, advertise)) = &bound
            && data.is_unused(recovery.as_ref())
            && !is_twin
        {
            let me = Peer { http: advertised_http(settings, *advertise, address), ..me.clone() };
            let newcomer = Newcomer {
                me: me.clone(),
                address: *advertise,
                own_shard: config.own_shard.clone(),
                secret: secret.clone(),
                versions: settings.versions,
                faults: faults.clone(),
            };
            if let Some(offer) = newcomer.find_donor(&settings.join, sockets).await {
                has_met_donor = true;
                let stand_in = StandIn::start(&config, me, Some(*advertise), data.state.clone());
                let copy = data.copy(offer, &config, stand_in.node().clone());
                data = stand_in.serve_during(copy, &ports, api.clone(), &config).await?;
            }
        }
        let beginning = beginning(&config, &me, has_met_donor)?;
        let start = beginning.as_ref().map_or(Start::ALONE, |beginning| beginning.start);
        let (node, thread) = start_node(&config, &me, start, data, role)?;
        if let Some(keeper) = &mut keeper {
            keeper.mark_beginning(&node).await;
        }
        let introduction = Introduction { me, secret: secret.clone(), visitor_settings, faults };
        let cluster =
            start_cluster(&config, bound.zip(beginning), introduction, address, node).await?;
        if let Some(keeper) = &mut keeper {
            keeper.follow(cluster.clone());
        }
        let report = keeper.as_ref().map(Keeper::report);
        let checker = Checker::start(config.clone(), api.clone(), secret, cluster.clone(), report);
        Ok(Self { config, ports, recovery, cluster, thread, api, reloader, checker, keeper })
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

/// What a node tells its peers, and how it talks to them.
struct Introduction {
    me: Peer,
    secret: Arc<Secret>,
    visitor_settings: VisitorSettings,
    faults: Option<Faults>,
}

/// Joins the cluster, if the node has a cluster port. `http` is the address of its clients' port.
async fn start_cluster(
    config: &Config,
    bound: Option<((&ClusterConfig, Sockets, SocketAddr), Beginning)>,
    Introduction { me, secret, visitor_settings, faults }: Introduction,
    http: SocketAddr,
    node: Node,
) -> Result<Cluster, StartError> {
    let name = config.cluster_name.clone();
    let Some(((settings, sockets, advertise), beginning)) = bound else {
        return Ok(Cluster::standalone(name, me, node));
    };
    let options = StartOptions {
        cluster: name,
        me: Peer { http: advertised_http(settings, advertise, http), ..me },
        advertise,
        beginning,
        join_timeout: settings.join_timeout,
        data: config.data.as_deref(),
        secret,
        versions: settings.versions,
        voters: config.voters.clone(),
        visitor_settings,
        faults,
        seed: u64::from_le_bytes(*random()?.first_chunk().expect("it has 16 bytes")),
    };
    Ok(Cluster::start(options, sockets, node).await)
}

fn api_config(
    config: &Config,
    access: Access,
    tls: Option<Reloaded<tls::Identity>>,
    reloader: &Reloader,
    backup: Option<&Opened>,
) -> ApiConfig {
    ApiConfig {
        consistency: config.consistency,
        limits: config.serve_limits(crate::open_files::connections()),
        access,
        kinds: config.kinds.clone(),
        tls,
        stale_files: reloader.stale(),
        backup: backup.map(restoring::metrics),
    }
}

/// Binds the cluster port. Returns the settings, the sockets, and the address at which peers reach them.
async fn bind_cluster(
    cluster: &ClusterConfig,
) -> Result<(&ClusterConfig, Sockets, SocketAddr), StartError> {
    let sockets = Sockets::bind(cluster.bind).await.map_err(bind_error("cluster", cluster.bind))?;
    // Resolve the address before the data folder is opened, so that a wrong setting leaves no folder behind.
    let advertise = advertised(cluster, sockets.address).await?;
    Ok((cluster, sockets, advertise))
}

/// Recovers the likes in the data folder, and checks that the folder fits the settings.
fn open_data(config: &Config, secret: &Secret) -> Result<(Data, Option<Recovery>), StartError> {
    let disk = config.data.as_deref().map(FileDisk::open).transpose();
    let (state, opened) = recover(config, secret, disk.map_err(StartError::Journal)?)?;
    let (journal, recovery) = opened.unzip();
    recovery.iter().for_each(warn_of_damage);
    warn_of_far_future(&state);
    if let Some(folder) = &config.data {
        shard_file::check(folder, &config.own_shard, &state).map_err(StartError::Shards)?;
    }
    Ok((
        Data { state, journal, memory: MemoryLimit::new(config.memory_max), lease: None },
        recovery,
    ))
}

/// What the node knows about its cluster. `None` for a node without a cluster port.
fn beginning(
    config: &Config,
    me: &Peer,
    has_met_donor: bool,
) -> Result<Option<Beginning>, StartError> {
    let Some(cluster) = &config.cluster else { return Ok(None) };
    Beginning::read(
        me,
        config.data.as_deref(),
        cluster.join.clone(),
        config.expect_nodes,
        has_met_donor,
    )
    .map(Some)
    .map_err(StartError::Joining)
}

/// Starts the threads of the node, and applies the settings that must be in force before the first link or request.
fn start_node(
    config: &Config,
    me: &Peer,
    start: Start,
    data: Data,
    role: Role,
) -> Result<(Node, NodeThread), StartError> {
    let Data { state, journal, memory, lease } = data;
    let (node, thread) = Node::start_as(me, start, state, journal, role);
    if let Some(limit) = memory {
        node.limit_memory(limit);
    }
    if let Some(traces) = &config.traces {
        node.trace(Traces::start(traces, node.name()).map_err(StartError::Traces)?);
    }
    if let Some(folder) = &config.data {
        joining::unmark_when_caught_up(node.clone(), folder);
    }
    if let Some(lease) = lease {
        lease.keep_until_caught_up(node.clone());
    }
    Ok((node, thread))
}

/// Goes on serving until load balancers have noticed that the node is not ready.
async fn keep_serving(delay: Duration) {
    if !delay.is_zero() {
        tracing::info!(?delay, "not ready any more; serving on until load balancers have noticed");
        tokio::time::sleep(delay).await;
    }
}

fn secret(config: &Config) -> Result<Secret, StartError> {
    let key_file = config.cluster.as_ref().and_then(|cluster| cluster.key_file.as_ref());
    match key_file {
        Some(file) => Secret::from_file(&config.cluster_name, file).map_err(StartError::KeyFile),
        None => Ok(Secret::none(&config.cluster_name)),
    }
}

fn warn_of_far_future(state: &State) {
    if state.has_far_future_floors() {
        tracing::warn!(
            "posts or users were cleared or deleted while a clock showed the year 2103 or later; their likes are kept, \
             but their versions may have been renumbered in an update, so clients must read them again"
        );
    }
}

/// This node as a peer. Its id comes from its data folder: a new folder makes a new node, even with the same name and
/// address.
fn me(
    config: &Config,
    recovery: Option<&Recovery>,
    state: &State,
    http: SocketAddr,
) -> Result<Peer, StartError> {
    let store = recovery.map_or_else(random, |recovery| Ok(recovery.store.0))?;
    // Gossip uses the id 0 for a node of which only the address is known.
    let id = u64::from_le_bytes(*store.first_chunk().expect("it has 16 bytes")).max(1);
    Ok(Peer {
        node: NodeId(id),
        name: recovery.map_or_else(|| config.name.clone(), |recovery| recovery.node.clone()),
        http: http.to_string(),
        incarnation: recovery.map_or(1, |recovery| recovery.incarnation),
        takes_contexts: config.traces.is_some(),
        shard: config.own_shard.shard.clone(),
        can_move: config.voters.is_none(),
        round_trip: Duration::ZERO,
        started_empty: state.root_digest() == Digest::default(),
        // The cluster fills this in for each hello.
        is_learner: false,
        copies: config.copies.clone(),
    })
}

/// Whether this node belongs to a shard, or to a cluster with voters. A cluster can't have both.
fn role(
    config: &Config,
    recovery: Option<&Recovery>,
    me: &Peer,
    state: &State,
) -> Result<Role, StartError> {
    let file = || config.data.as_deref().unwrap_or_else(|| Path::new(".")).join(PLACEMENT_NAME);
    let placement = recovery.and_then(|recovery| recovery.placement.as_deref());
    let saved = placement.map(|bytes| Saved::decode(bytes, state));
    let saved =
        saved.transpose().map_err(|source| StartError::Placement { file: file(), source })?;
    match (voting(config, recovery, me)?, saved) {
        (None, saved) => Ok(Role::Shard(config.own_shard.clone(), saved.map(Box::new))),
        (Some(voting), None) => Ok(Role::WithVoters(voting)),
        (Some(_), Some(_)) => Err(StartError::VotersAfterShards { file: file() }),
    }
}

/// The quorum settings of this node; `None` if no voters are configured.
fn voting(
    config: &Config,
    recovery: Option<&Recovery>,
    me: &Peer,
) -> Result<Option<QuorumConfig>, StartError> {
    let Some(voters) = config.voters.clone() else { return Ok(None) };
    config.check_voters(&me.name).map_err(StartError::Voters)?;
    let kept = recovery
        .and_then(|recovery| recovery.voter_state.as_deref())
        .map(PersistedIdentities::decode);
    let kept = kept.transpose().map_err(|source| {
        let folder = config.data.as_deref().unwrap_or_else(|| Path::new("."));
        StartError::VoterState { file: folder.join(VOTER_STATE_NAME), source }
    })?;
    Ok(Some(QuorumConfig {
        voters,
        name: me.name.clone(),
        restarts: me.incarnation,
        persisted: kept,
    }))
}

/// What the node tells its peers about visitors.
fn visitor_settings(settings: &AccessSettings, access: &Access) -> VisitorSettings {
    let has_jwts = settings.jwks_file.is_some() || settings.jwks_url.is_some();
    // A node that takes only the tokens of back ends has no visitors.
    let has_visitors = settings.is_open() || has_jwts || access.needs_addresses();
    VisitorSettings { private_kinds: has_visitors.then(|| settings.visitors.private.digest()) }
}

fn random() -> Result<[u8; 16], StartError> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(StartError::Random)?;
    Ok(bytes)
}
