//! The second stage of a start: the node gets the likes that its data folder lacks, from its backup or from a peer.
//!
//! A [stand-in](super::stand_in) answers at the ports meanwhile.

use likewise_keeper::keeper::Keeper;
use likewise_node::cluster::image::search::{ImageOffer, Newcomer};
use likewise_node::cluster::twins;

use super::copying::Data;
use super::error::StartError;
use super::opening::{ClusterPort, Opened, Process};
use super::restoring;
use super::stand_in::StandIn;

/// The result of this stage.
pub(super) struct Filled {
    pub(super) process: Process,
    pub(super) data: Data,
    pub(super) keeper: Option<Keeper>,
    /// Whether a peer has offered its image.
    pub(super) has_met_donor: bool,
}

pub(super) async fn fill(Opened { process, data, backup }: Opened) -> Result<Filled, StartError> {
    // A folder that was found to be a copy of another node's folder must neither get nor give any likes.
    if process.config.data.as_deref().is_some_and(twins::is_marked) {
        return Ok(Filled { process, data, keeper: None, has_met_donor: false });
    }
    let (keeper, data) = match backup {
        Some(backup) => {
            let (keeper, data) = restoring::restore(backup, data, &process).await?;
            (Some(keeper), data)
        }
        None => (None, data),
    };
    // A node that has never had data copies the image of a peer, which is faster than repair. The image replaces the
    // whole state, so the copy must end before the node starts and accepts any change.
    if let Some(port) = &process.cluster_port
        && data.is_unused(process.recovery.as_ref())
        && let Some(offer) = find_donor(&process, port).await
    {
        let Process { config, ports, api, .. } = &process;
        let me = port.introduced(&process.me);
        let stand_in = StandIn::start(config, me, Some(port.advertise), data.state.clone());
        let copy = data.copy(offer, config, stand_in.node().clone());
        let data = stand_in.serve_during(copy, ports, api.clone(), config).await?;
        return Ok(Filled { process, data, keeper, has_met_donor: true });
    }
    Ok(Filled { process, data, keeper, has_met_donor: false })
}

async fn find_donor(process: &Process, port: &ClusterPort) -> Option<ImageOffer> {
    let newcomer = Newcomer {
        me: port.introduced(&process.me),
        address: port.advertise,
        own_shard: process.config.own_shard.clone(),
        secret: process.secret.clone(),
        versions: port.settings.versions,
        faults: process.faults.clone(),
    };
    newcomer.find_donor(&port.settings.join, &port.sockets).await
}
