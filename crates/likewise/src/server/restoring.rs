//! The start of a node with `--backup`: the node [asks its backup](likewise_keeper) before it links to peers or serves.

use std::sync::Arc;
use std::time::Duration;

use likewise_keeper::keeper::{Keeper, Opened};
use likewise_keeper::store::Store;
use likewise_server::metrics::backup::BackupMetrics;
use tokio::time::timeout;

use super::copying::Data;
use super::error::StartError;
use super::opening::Process;
use super::stand_in::StandIn;

/// At an ordinary restart, the target answers sooner than this. Clients then wait for the node, and get no refusal.
const UNATTENDED_TIME: Duration = Duration::from_millis(300);

pub(super) fn metrics(backup: &Opened) -> BackupMetrics {
    let follower = backup.follower();
    let target = follower.metrics.target.clone();
    BackupMetrics { target, read: Arc::new(move || follower.metrics.all().to_vec()) }
}

/// Returns when the node may serve.
pub(super) async fn restore(
    backup: Opened,
    Data { state, journal, memory, lease }: Data,
    process: &Process,
) -> Result<(Keeper, Data), StartError> {
    let Process { config, ports, api, me, .. } = process;
    let address = process.cluster_port.as_ref().map(|port| port.advertise);
    let store = Store { state: state.clone(), journal, memory, folder: config.data.clone() };
    let keeper = Keeper::start(backup, me.node.0, &me.name, config.cluster.is_some(), store);
    if timeout(UNATTENDED_TIME, keeper.wait(|_, _| {})).await.is_err() {
        let stand_in = StandIn::start(config, me.clone(), address, Arc::new(state.empty_like()));
        let node = stand_in.node().clone();
        let wait = async {
            keeper.wait(|doing, percent| node.stand_in(doing, percent)).await;
            Ok(())
        };
        stand_in.serve_during(wait, ports, api.clone(), config).await?;
    }
    let Store { state, journal, memory, .. } = keeper.store();
    Ok((keeper, Data { state, journal, memory, lease }))
}
