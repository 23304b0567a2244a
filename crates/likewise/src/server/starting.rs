//! The third stage of a start: it starts the threads of the node, and joins the cluster.

use likewise_keeper::keeper::Keeper;
use likewise_node::cluster::joining::{self, Beginning};
use likewise_node::cluster::{Cluster, StartOptions};
use likewise_node::node::{Node, NodeThread, Role};
use likewise_node::traces::Traces;
use likewise_replica::cluster::member::Peer;
use likewise_replica::cluster::start::Start;

use super::Server;
use super::checking::Checker;
use super::copying::Data;
use super::error::StartError;
use super::filling::Filled;
use super::identity::{random, visitor_settings};
use super::opening::{ClusterPort, Process};
use crate::config::Config;

pub(super) async fn start(filled: Filled) -> Result<Server, StartError> {
    let Filled { process, data, mut keeper, has_met_donor } = filled;
    let beginning = beginning(&process, has_met_donor)?;
    let Process { config, ports, cluster_port, reloader, api, secret, recovery, me, role, faults } =
        process;
    let start = beginning.as_ref().map_or(Start::ALONE, |beginning| beginning.start);
    let (node, thread) = start_node(&config, &me, start, data, role)?;
    if let Some(keeper) = &mut keeper {
        keeper.mark_beginning(&node).await;
    }
    let cluster = match cluster_port.zip(beginning) {
        None => Cluster::standalone(config.cluster_name.clone(), me, node),
        Some((port, beginning)) => {
            let me = port.introduced(&me);
            let ClusterPort { settings, sockets, advertise, .. } = port;
            let options = StartOptions {
                cluster: config.cluster_name.clone(),
                me,
                advertise,
                beginning,
                join_timeout: settings.join_timeout,
                data: config.data.as_deref(),
                secret: secret.clone(),
                versions: settings.versions,
                voters: config.voters.clone(),
                visitor_settings: visitor_settings(&config.access, &api.access),
                faults,
                seed: u64::from_le_bytes(*random()?.first_chunk().expect("it has 16 bytes")),
            };
            Cluster::start(options, sockets, node).await
        }
    };
    if let Some(keeper) = &mut keeper {
        keeper.follow(cluster.clone());
    }
    let report = keeper.as_ref().map(Keeper::report);
    let checker = Checker::start(config.clone(), api.clone(), secret, cluster.clone(), report);
    Ok(Server { config, ports, recovery, cluster, thread, api, reloader, checker, keeper })
}

/// What the node knows about its cluster. `None` for a node without a cluster port.
fn beginning(process: &Process, has_met_donor: bool) -> Result<Option<Beginning>, StartError> {
    let Process { config, me, .. } = process;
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
