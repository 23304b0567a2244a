//! Metrics for Prometheus, in base units.
//!
//! Labels never contain posts, users or other values that clients choose, so the number of series is bounded. The
//! series of a route are looked up once, when the routes are built. The node's own metrics are read on each scrape.

use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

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
use prometheus_client::registry::{Registry, Unit};

use crate::metrics::budgets::BudgetMetrics;
use crate::metrics::collector::NodeCollector;
use crate::metrics::process::ProcessCollector;
use crate::metrics::redis::RedisMetrics;
use crate::metrics::streams::StreamMetrics;

mod collector;
mod cluster;
mod quorum;
mod shards;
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
    requests: Family<Labels<3>, Counter>,
    durations: Family<Labels<2>, Histogram, fn() -> Histogram>,
    operations: Family<Labels<2>, Counter>,
    known_operations: [[Counter; 3]; 2],
    shed: Family<Labels<1>, Counter>,
    denied: Family<Labels<1>, Counter>,
    /// Requests in flight.
    pub(crate) requests_in_flight: Gauge,
    /// Open connections.
    pub(crate) connections: Gauge,
    /// Connections accepted.
    pub(crate) connections_accepted: Counter,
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

impl Metrics {
    /// Creates the metrics of a node of `cluster`. `stale` is the number of files that could not be reloaded.
    pub(crate) fn new(cluster: Cluster, stale: Gauge) -> Self {
        let durations: fn() -> Histogram = || Histogram::new(DURATION_BUCKETS);
        let operations = Family::<Labels<2>, Counter>::default();
        let known = |action, changed| {
            operations.get_or_create_owned(&[("action", action), ("changed", changed)])
        };
        let mut registry = Registry::with_prefix("likewise");
        let mut metrics = Self {
            streams: StreamMetrics::new(&mut registry),
            budgets: BudgetMetrics::new(&mut registry),
            redis: RedisMetrics::new(&mut registry),
            registry,
            process_registry: Registry::default(),
            requests: Family::default(),
            durations: Family::new_with_constructor(durations),
            known_operations: [
                CHANGES.map(|changed| known("unlike", changed)),
                CHANGES.map(|changed| known("like", changed)),
            ],
            operations,
            shed: Family::default(),
            denied: Family::default(),
            requests_in_flight: Gauge::default(),
            connections: Gauge::default(),
            connections_accepted: Counter::default(),
            tls_handshakes_failed: Counter::default(),
            rate_limited: Counter::default(),
        };
        for at in [Shed::Connections, Shed::Requests, Shed::Bulk] {
            drop(metrics.shed.get_or_create(&at.labels()));
        }
        for reason in Denial::REASONS {
            drop(metrics.denied.get_or_create(&[("reason", reason)]));
        }
        metrics.register();
        metrics.registry.register(
            "files_stale",
            "Certificates, keys and token files that could not be reloaded, so that the previous version is in use",
            stale,
        );
        metrics.registry.register_collector(Box::new(NodeCollector(cluster)));
        metrics.process_registry.register_collector(Box::new(ProcessCollector));
        metrics
    }

    fn register(&mut self) {
        let registry = &mut self.registry;
        let version = [("version", env!("CARGO_PKG_VERSION"))];
        registry.register("build", "The version of Likewise", Info::new(version));
        let start: Gauge<f64, AtomicU64> = Gauge::default();
        start.set(SystemTime::now().duration_since(UNIX_EPOCH).map_or(0.0, |t| t.as_secs_f64()));
        registry.register_with_unit("start_time", "When the server started", Unit::Seconds, start);
        registry.register(
            "http_requests",
            "Completed requests, by route, method and class of status",
            self.requests.clone(),
        );
        registry.register_with_unit(
            "http_request_duration",
            "Time from the head of a request to the head of its response",
            Unit::Seconds,
            self.durations.clone(),
        );
        registry.register(
            "http_requests_in_flight",
            "Requests in flight",
            self.requests_in_flight.clone(),
        );
        registry.register("http_connections", "Open connections", self.connections.clone());
        registry.register(
            "http_connections_accepted",
            "Accepted connections, including those rejected at the limit",
            self.connections_accepted.clone(),
        );
        registry.register(
            "tls_handshakes_failed",
            "Failed TLS handshakes",
            self.tls_handshakes_failed.clone(),
        );
        registry.register(
            "rate_limited",
            "Requests rejected with 429 because their client exceeded its rate limit",
            self.rate_limited.clone(),
        );
        registry.register(
            "shed",
            "Connections and requests rejected because of overload, by the limit that was reached",
            self.shed.clone(),
        );
        registry.register(
            "http_denied",
            "Requests, and lines of bulk requests, that were denied, by reason",
            self.denied.clone(),
        );
        registry.register(
            "operations",
            "Completed likes and unlikes, by whether they changed anything; that is unknown for quorum and linearizable writes",
            self.operations.clone(),
        );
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
    requests: Family<Labels<3>, Counter>,
    durations: Family<Labels<2>, Histogram, fn() -> Histogram>,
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
        let (route, method) = (("route", self.route), ("method", METHODS[of_method]));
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
