//! What the HTTP handlers and the Redis commands share: the node, access control, limits and metrics.

use std::num::NonZeroUsize;
use std::sync::Arc;
use std::sync::atomic::AtomicI64;

use axum::http::HeaderValue;
use likewise_access::Access;
use likewise_access::kinds::KindList;
use likewise_access::reload::Reloaded;
use likewise_node::cluster::Cluster;
use likewise_node::node::Node;
use parking_lot::Mutex;
use percent_encoding::{CONTROLS, utf8_percent_encode};
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::Semaphore;

use crate::budgets::Budgets;
use crate::bulk_limits::BulkLimits;
use crate::consistency::Consistency;
use crate::limits::{BACKUPS_MAX, CONSUMERS_MAX, EXPORTS_MAX, ServeLimits, WAITING_CONSUMERS_MAX};
use crate::metrics::Metrics;
use crate::metrics::backup::BackupMetrics;
use crate::overload::Overload;
use crate::tls::Identity;
use crate::write_path::WritePath;

/// How a node serves its clients. The default has no access control and no TLS.
#[derive(Clone, Default)]
pub struct ApiConfig {
    /// The consistency of requests that don't specify one.
    pub consistency: Consistency,
    /// The limits.
    pub limits: ServeLimits,
    /// Checks tokens.
    pub access: Access,
    /// The kinds that clients may write.
    pub kinds: KindList,
    /// TLS settings with the current certificate.
    pub tls: Option<Reloaded<Identity>>,
    /// How many files could not be reloaded after their last change.
    pub stale_files: Gauge,
    /// The metrics of the node's own backup, if it keeps one.
    pub backup: Option<BackupMetrics>,
}

/// The state that all connections share. Cheap to clone.
#[derive(Clone)]
pub struct Api(pub(crate) Arc<Shared>);

/// The fields of [`Api`].
pub struct Shared {
    pub(crate) node: Node,
    pub(crate) write_path: WritePath,
    pub(crate) cluster: Cluster,
    pub(crate) consistency: Consistency,
    pub(crate) tls: Option<Reloaded<Identity>>,
    pub(crate) access: Access,
    pub(crate) kinds: KindList,
    pub(crate) limits: ServeLimits,
    pub(crate) metrics: Metrics,
    pub(crate) node_header: HeaderValue,
    pub(crate) bulk_requests: Semaphore,
    pub(crate) bulk_limits: Mutex<BulkLimits>,
    pub(crate) exports: Arc<Semaphore>,
    pub(crate) backups: Arc<Semaphore>,
    /// Limits the threads that merge blocks of backups to one for each core. More would take turns while they hold locks.
    pub(crate) restore_threads: Arc<Semaphore>,
    pub(crate) consumers: Semaphore,
    /// Limits the requests for the change feed that wait for a change. They hold no permit of `consumers` meanwhile.
    pub(crate) waiting_consumers: Semaphore,
    pub(crate) budgets: Budgets,
    pub(crate) overload: Overload,
    /// The estimated memory of all streams of counts.
    pub(crate) stream_bytes: Gauge,
    /// The most readers since the node has last returned their memory to the system.
    pub(crate) readers_peak: AtomicI64,
}

/// The name of a node as the value of a header. A name may contain characters that a header can't.
fn node_header(name: &str) -> HeaderValue {
    let encoded = utf8_percent_encode(name, CONTROLS).to_string();
    HeaderValue::from_str(&encoded).expect("percent-encoding leaves printable ASCII")
}

impl std::ops::Deref for Api {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl Api {
    /// Does the work of [`Self::new`]. `commands` has the names of the Redis commands, each of which gets a counter.
    pub(crate) fn with_redis_commands(
        cluster: Cluster,
        config: ApiConfig,
        commands: &[&'static str],
    ) -> Self {
        let ApiConfig { consistency, limits, access, kinds, tls, stale_files, backup } = config;
        let node = cluster.node().clone();
        let metrics = Metrics::new(cluster.clone(), stale_files, backup, commands);
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        Self(Arc::new(Shared {
            node_header: node_header(node.name()),
            bulk_requests: Semaphore::new(limits.bulk_requests_max),
            bulk_limits: Mutex::default(),
            exports: Arc::new(Semaphore::new(EXPORTS_MAX)),
            backups: Arc::new(Semaphore::new(BACKUPS_MAX)),
            restore_threads: Arc::new(Semaphore::new(cores)),
            consumers: Semaphore::new(CONSUMERS_MAX),
            waiting_consumers: Semaphore::new(WAITING_CONSUMERS_MAX),
            budgets: Budgets::new(&limits, metrics.budgets.clone()),
            overload: Overload::default(),
            stream_bytes: Gauge::default(),
            readers_peak: AtomicI64::new(0),
            write_path: WritePath::new(cluster.clone(), metrics.clicks_dropped.clone()),
            metrics,
            node,
            cluster,
            consistency,
            tls,
            access,
            kinds,
            limits,
        }))
    }
}
