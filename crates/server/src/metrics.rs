//! Metrics for Prometheus, in base units.
//!
//! Labels never contain posts, users or other values that clients choose, so the number of series is bounded. The
//! series of a route are looked up once, when the routes are built. The node's own metrics are read on each scrape.

use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use axum::http::{Method, StatusCode};
use likewise_access::denial::Denial;
use likewise_node::cluster::Cluster;
use likewise_state::length::Action;
use prometheus_client::encoding::text::{encode, encode_registry};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::{Metric, Registry, Unit};

use crate::metrics::backup::BackupMetrics;
use crate::metrics::budgets::BudgetMetrics;
use crate::metrics::collector::NodeCollector;
use crate::metrics::process::ProcessCollector;
use crate::metrics::redis::RedisMetrics;
use crate::metrics::streams::StreamMetrics;
use crate::timestamp;

mod collector;
mod cluster;
mod quorum;
mod shards;
pub mod backup;
mod process;
pub(crate) mod redis;
pub(crate) mod streams;
pub(crate) mod budgets;
mod lines;
pub(crate) mod open;
pub(crate) mod text;

/// The upper bounds of the buckets for request durations. A read takes tens of microseconds, a durable write hundreds
/// to a few thousand. Above a second, something is wrong and the exact duration matters less.
const DURATION_BUCKETS: [f64; 17] = [
    0.000_05, 0.000_1, 0.000_2, 0.000_4, 0.000_8, 0.001_5, 0.003, 0.006, 0.012, 0.025, 0.05, 0.1,
    0.25, 0.5, 1.0, 5.0, 30.0,
];

/// The values of the label `method`.
const METHODS: [&str; 6] = ["GET", "PUT", "DELETE", "POST", "HEAD", "other"];

/// The values of the label `status`.
const CLASSES: [&str; 4] = ["2xx", "3xx", "4xx", "5xx"];

/// The values of the label `changed`.
const CHANGES: [&str; 3] = ["false", "true", "unknown"];

/// The limit at which a request or connection was shed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Shed {
    /// The limit of connections.
    Connections,
    /// The limit of requests.
    Requests,
    /// The limit of bulk requests.
    Bulk,
}

/// All metrics of a server.
pub(crate) struct Metrics {
    registry: Registry,
    process_registry: Registry,
    requests: Counters<3>,
    durations: Durations,
    known_operations: [[Counter; 3]; 2],
    shed: Counters<1>,
    denied: Counters<1>,
    /// Requests in flight.
    pub(crate) requests_in_flight: Gauge,
    /// Open connections.
    pub(crate) connections: Gauge,
    /// Connections accepted.
    pub(crate) connections_accepted: Counter,
    /// Idle connections that gave way to new ones.
    pub(crate) connections_replaced: Counter,
    /// Whether the node is overloaded.
    pub(crate) overloaded: Gauge,
    /// Writes that were dropped after a pause, because their clients had gone.
    pub(crate) clicks_dropped: Counter,
    /// Failed TLS handshakes.
    pub(crate) tls_handshakes_failed: Counter,
    /// Requests rejected by the rate limit.
    pub(crate) rate_limited: Counter,
    /// The metrics of event streams.
    pub(crate) streams: StreamMetrics,
    /// The metrics of budgets.
    pub(crate) budgets: BudgetMetrics,
    /// The metrics of the Redis port.
    pub(crate) redis: RedisMetrics,
}

/// The name and the value of each label of a series.
type Labels<const N: usize> = [(&'static str, &'static str); N];

/// A counter for each combination of `N` labels.
type Counters<const N: usize> = Family<Labels<N>, Counter>;

/// A histogram for each route and method.
type Durations = Family<Labels<2>, Histogram, fn() -> Histogram>;

/// Creates a metric, and adds it to the registry.
fn register<M: Metric + Clone + Default>(registry: &mut Registry, name: &str, help: &str) -> M {
    let metric = M::default();
    registry.register(name, help, metric.clone());
    metric
}

/// Adds the two metrics that never change.
fn register_version_and_start(registry: &mut Registry) {
    let version = [("version", env!("CARGO_PKG_VERSION"))];
    registry.register("build", "The version of Likewise", Info::new(version));
    let start: Gauge<f64, AtomicU64> = Gauge::default();
    start.set(timestamp::since_1970().as_secs_f64());
    registry.register_with_unit("start_time", "When the server started", Unit::Seconds, start);
}

fn register_durations(registry: &mut Registry) -> Durations {
    let histogram: fn() -> Histogram = || Histogram::new(DURATION_BUCKETS);
    let durations = Durations::new_with_constructor(histogram);
    let help =
        "Time from receiving the headers of a request to sending the headers of its response";
    registry.register_with_unit("http_request_duration", help, Unit::Seconds, durations.clone());
    durations
}

/// The counters of overload and of denied access, each with all its series.
fn register_refusals(registry: &mut Registry) -> (Counters<1>, Counters<1>) {
    let help =
        "Connections and requests rejected because of overload, by the limit that was reached";
    let shed: Counters<1> = register(registry, "shed", help);
    for at in [Shed::Connections, Shed::Requests, Shed::Bulk] {
        drop(shed.get_or_create(&at.labels()));
    }
    let help = "Requests, and lines of bulk requests, that were denied, by reason";
    let denied: Counters<1> = register(registry, "http_denied", help);
    for reason in Denial::REASONS {
        drop(denied.get_or_create(&[("reason", reason)]));
    }
    (shed, denied)
}

/// The counters of unlikes and of likes, for each of [`CHANGES`].
fn register_operations(registry: &mut Registry) -> [[Counter; CHANGES.len()]; 2] {
    let help = "Completed likes and unlikes. The label `changed` says whether they changed anything, which is unknown for quorum and linearizable writes";
    let operations: Counters<2> = register(registry, "operations", help);
    ["unlike", "like"].map(|action| {
        let labels = CHANGES.map(|changed| [("action", action), ("changed", changed)]);
        labels.map(|labels| operations.get_or_create_owned(&labels))
    })
}

impl Metrics {
    /// Creates the metrics of a node of `cluster`. `stale` is the number of files that could not be reloaded.
    pub(crate) fn new(
        cluster: Cluster,
        stale: Gauge,
        backup: Option<BackupMetrics>,
        redis_commands: &[&'static str],
    ) -> Self {
        let mut all = Registry::with_prefix("likewise");
        let registry = &mut all;
        let streams = StreamMetrics::new(registry);
        let budgets = BudgetMetrics::new(registry);
        let redis = RedisMetrics::new(registry, redis_commands);
        register_version_and_start(registry);

        let help = "Completed requests, by route, method and class of status";
        let requests = register(registry, "http_requests", help);
        let durations = register_durations(registry);
        let help = "Requests in flight";
        let requests_in_flight = register(registry, "http_requests_in_flight", help);
        let connections = register(registry, "http_connections", "Open connections");
        let help = "Accepted connections, including those rejected at the limit";
        let connections_accepted = register(registry, "http_connections_accepted", help);
        let help = "Idle connections that were closed to make room for new ones";
        let connections_replaced = register(registry, "http_connections_replaced", help);
        let help = "1 while the node gets more work than it can finish. Give the node more CPU, or add nodes for reads and shards for writes";
        let overloaded = register(registry, "overloaded", help);
        let help = "Clicks that a node of a cluster dropped after it had stood still, because their clients had closed the connection";
        let clicks_dropped = register(registry, "clicks_dropped", help);
        let help = "Failed TLS handshakes";
        let tls_handshakes_failed = register(registry, "tls_handshakes_failed", help);
        let help = "Requests rejected with 429 because their client exceeded its rate limit";
        let rate_limited = register(registry, "rate_limited", help);

        let (shed, denied) = register_refusals(registry);
        let known_operations = register_operations(registry);

        let help = "Certificate, key and token files that the node could not reload, or could reload only in part";
        registry.register("files_stale", help, stale);
        registry.register_collector(Box::new(NodeCollector(cluster)));
        if let Some(backup) = backup {
            registry.register_collector(Box::new(backup));
        }
        let mut process_registry = Registry::default();
        process_registry.register_collector(Box::new(ProcessCollector));
        Self {
            registry: all,
            process_registry,
            requests,
            durations,
            known_operations,
            shed,
            denied,
            requests_in_flight,
            connections,
            connections_accepted,
            connections_replaced,
            overloaded,
            clicks_dropped,
            tls_handshakes_failed,
            rate_limited,
            streams,
            budgets,
            redis,
        }
    }

    /// The metrics of the route with this template.
    pub(crate) fn meter(&self, route: &'static str) -> RouteMeter {
        RouteMeter {
            route,
            requests: self.requests.clone(),
            durations: self.durations.clone(),
            methods: Default::default(),
        }
    }

    /// Counts a like or unlike. `changed` is `None` for writes on a majority of the voters, where it is unknown.
    pub(crate) fn count_operation(&self, action: Action, changed: Option<bool>) {
        let of_action = &self.known_operations[usize::from(action == Action::Like)];
        of_action[changed.map_or(2, usize::from)].inc();
    }

    /// Counts a shed connection or request.
    pub(crate) fn count_shed(&self, at: Shed) {
        self.shed.get_or_create(&at.labels()).inc();
    }

    /// Counts a denied request or line.
    pub(crate) fn count_denied(&self, reason: &'static str) {
        self.denied.get_or_create(&[("reason", reason)]).inc();
    }

    /// All metrics in OpenMetrics format.
    pub(crate) fn text(&self) -> String {
        let mut text = String::with_capacity(16 << 10);
        encode_registry(&mut text, &self.process_registry)
            .and_then(|()| encode(&mut text, &self.registry))
            .expect("writing to a string can't fail");
        text
    }
}

impl Shed {
    const fn labels(self) -> Labels<1> {
        let at = match self {
            Self::Connections => "connections",
            Self::Requests => "requests",
            Self::Bulk => "bulk",
        };
        [("at", at)]
    }
}

/// The metrics of one route. A series exists from its first request on.
pub(crate) struct RouteMeter {
    route: &'static str,
    requests: Counters<3>,
    durations: Durations,
    methods: [MethodMeter; METHODS.len()],
}

#[derive(Default)]
struct MethodMeter {
    classes: [OnceLock<Counter>; CLASSES.len()],
    duration: OnceLock<Histogram>,
}

impl RouteMeter {
    /// Counts a response.
    pub(crate) fn count(&self, method: &Method, status: StatusCode, took: Duration) {
        let other = METHODS.len() - 1;
        let of_method = METHODS.iter().position(|&known| known == method).unwrap_or(other);
        let class = usize::from(status.as_u16() / 100).clamp(2, 5) - 2;
        let route = ("route", self.route);
        let method = ("method", METHODS[of_method]);
        let meter = &self.methods[of_method];
        let counter = meter.classes[class].get_or_init(|| {
            self.requests.get_or_create_owned(&[route, method, ("status", CLASSES[class])])
        });
        counter.inc();
        let duration =
            meter.duration.get_or_init(|| self.durations.get_or_create_owned(&[route, method]));
        duration.observe(took.as_secs_f64());
    }
}
