//! The first stage of a start: it loads the files that the settings name, binds the ports, and recovers the data folder.
//!
//! The parts that a wrong setting can break come first. So most mistakes are found before the data folder is opened.

use std::net::SocketAddr;
use std::sync::Arc;

use likewise_access::Access;
use likewise_access::reload::{Reloaded, Reloader};
use likewise_journal::disk::file::FileDisk;
use likewise_journal::recovery::Recovery;
use likewise_keeper::keeper::Opened as Backup;
use likewise_node::cluster::Sockets;
use likewise_node::cluster::faults::Faults;
use likewise_node::cluster::keys::secret::Secret;
use likewise_node::memory::MemoryLimit;
use likewise_node::node::Role;
use likewise_replica::cluster::member::Peer;
use likewise_server::api::ApiConfig;
use likewise_server::tls;
use likewise_state::state::State;

use super::advertise::{advertised, advertised_http};
use super::copying::Data;
use super::error::StartError;
use super::ports::{Ports, bind_error};
use super::recovering::{recover, warn_of_damage};
use super::{anonymous_secret, identity, restoring, shard_file, voting};
use crate::config::{ClusterConfig, Config};

/// The result of this stage.
pub(super) struct Opened {
    pub(super) process: Process,
    /// The likes of the data folder.
    pub(super) data: Data,
    pub(super) backup: Option<Backup>,
}

/// The parts of a server that the later stages use, and don't change.
pub(super) struct Process {
    pub(super) config: Config,
    pub(super) ports: Ports,
    /// `None` for a standalone node.
    pub(super) cluster_port: Option<ClusterPort>,
    pub(super) reloader: Reloader,
    pub(super) api: ApiConfig,
    pub(super) secret: Arc<Secret>,
    pub(super) recovery: Option<Recovery>,
    pub(super) me: Peer,
    pub(super) role: Role,
    pub(super) faults: Option<Faults>,
}

/// The bound cluster port.
pub(super) struct ClusterPort {
    pub(super) settings: ClusterConfig,
    pub(super) sockets: Sockets,
    /// The address at which peers reach the sockets.
    pub(super) advertise: SocketAddr,
    /// The address of the clients' port that this node tells its peers.
    http: String,
}

impl ClusterPort {
    /// This node as its peers get to know it.
    pub(super) fn introduced(&self, me: &Peer) -> Peer {
        Peer { http: self.http.clone(), ..me.clone() }
    }
}

pub(super) async fn open(mut config: Config, faults: Option<Faults>) -> Result<Opened, StartError> {
    let mut reloader = Reloader::new().map_err(StartError::Signal)?;
    let tls = config.middleware.tls.clone().map(|files| tls::watch(files, &mut reloader));
    let tls = tls.transpose().map_err(StartError::Tls)?;
    let ports = Ports::bind(&config)?;
    let mut access = Access::load(&config.access, &mut reloader).map_err(StartError::Access)?;
    let secret = Arc::new(secret(&config)?);
    let backup = config.backup.as_ref().map(|settings| Backup::new(settings, &access));
    let backup = backup.transpose().map_err(StartError::Backup)?;
    let cluster_port = match &config.cluster {
        Some(settings) => Some(bind_cluster(settings, ports.http_address).await?),
        None => None,
    };
    let (data, recovery) = open_data(&config, &secret)?;
    let has_likes = !data.is_unused(recovery.as_ref());
    anonymous_secret::provide(&mut access, &config, &secret, has_likes)?;
    let voting = voting::settle(&mut config, recovery.as_ref(), &data.state)?;
    let me = identity::me(&config, recovery.as_ref(), &data.state, ports.http_address)?;
    let role = identity::role(&config, recovery.as_ref(), voting, &data.state)?;
    let api = api_config(&config, access, tls, &reloader, backup.as_ref());
    let process =
        Process { config, ports, cluster_port, reloader, api, secret, recovery, me, role, faults };
    Ok(Opened { process, data, backup })
}

/// `http` is the address of the clients' port.
async fn bind_cluster(
    settings: &ClusterConfig,
    http: SocketAddr,
) -> Result<ClusterPort, StartError> {
    let sockets =
        Sockets::bind(settings.bind).await.map_err(bind_error("cluster", settings.bind))?;
    // Resolve the address before the data folder is opened, so that a wrong setting leaves no folder behind.
    let advertise = advertised(settings, sockets.address).await?;
    let http = advertised_http(settings, advertise, http);
    Ok(ClusterPort { settings: settings.clone(), sockets, advertise, http })
}

fn api_config(
    config: &Config,
    access: Access,
    tls: Option<Reloaded<tls::Identity>>,
    reloader: &Reloader,
    backup: Option<&Backup>,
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
