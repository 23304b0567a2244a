//! Serves all ports while a new node copies an [image](super::copying) or [restores its backup](super::restoring), which can
//! take minutes.
//!
//! Both replace the whole state, so the real node can't start before they end. Meanwhile the usual server runs on
//! a *stand-in*: an empty node without a journal or links, which is joining. So probes, metrics, the dashboard and the Redis
//! port answer as at any joining node, and no like is read or written.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use likewise_journal::disk::file::FileDisk;
use likewise_node::cluster::Cluster;
use likewise_node::memory::MemoryLimit;
use likewise_node::node::{Node, NodeThread, Role};
use likewise_replica::cluster::member::Peer;
use likewise_replica::cluster::start::Start;
use likewise_server::api::{Api, ApiConfig};
use likewise_state::state::State;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::error::StartError;
use super::ports::{Ports, bind_error};
use crate::config::Config;

/// How long open requests may take once the copy has ended. New connections wait for the real node meanwhile.
const HANDOVER_TIME: Duration = Duration::from_secs(1);

/// The node that answers in place of the real one.
pub(super) struct StandIn {
    cluster: Cluster,
    thread: NodeThread,
}

impl StandIn {
    /// Starts the stand-in of the node `me`, which peers will reach at `address`.
    pub(super) fn start(
        config: &Config,
        me: Peer,
        address: Option<SocketAddr>,
        empty: Arc<State>,
    ) -> Self {
        let role = Role { shard: config.own_shard.clone(), ..Role::default() };
        // The stand-in has no voters, so it can count no copies. It expects a peer and gets no link, so it stays joining.
        let peer = Peer::named(me.node, me.name.clone());
        let (node, thread) =
            Node::start_as::<FileDisk>(&peer, Start::joining(2), empty, None, role);
        if let Some(limit) = MemoryLimit::new(config.memory_max) {
            node.limit_memory(limit);
        }
        node.stand_in("starting".to_owned(), 0);
        Self {
            cluster: Cluster::of_stand_in(config.cluster_name.clone(), me, address, node),
            thread,
        }
    }

    pub(super) fn node(&self) -> &Node {
        self.cluster.node()
    }

    /// Serves until `work` is done, and returns its result. Fails with [`StartError::Left`] if an operator asks the node to leave.
    pub(super) async fn serve_during<T>(
        self,
        work: impl Future<Output = Result<T, StartError>>,
        ports: &Ports,
        api: ApiConfig,
        config: &Config,
    ) -> Result<T, StartError> {
        let Self { cluster, thread } = self;
        let ports = ports.try_clone().map_err(bind_error("http", ports.http_address))?;
        let (stop, stopped) = oneshot::channel::<()>();
        let shutdown = async { _ = stopped.await };
        let mut serving =
            Box::pin(ports.serve(Api::new(cluster.clone(), api), &config.middleware, shutdown));
        let result = tokio::select! {
            result = work => result,
            () = cluster.leave_requested() => Err(StartError::Left),
            () = &mut serving => unreachable!("the ports serve until they are stopped"),
        };
        // This ends the event streams, whose clients then connect to the real node.
        cluster.node().drain();
        drop(stop);
        let _ = timeout(HANDOVER_TIME, serving).await;
        thread.stop().map_err(StartError::Journal)?;
        result
    }
}
