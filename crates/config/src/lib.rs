//! The configuration of a node: turns [`Settings`], which are as typed, into a valid [`Config`].
//!
//! All validation happens in [`Config::new`]. [`settings`] defines what can be typed, [`mod@error`] the errors.
//!
//! This code runs once, at the start, and is slow to optimize. As a crate of its own, it can stay unoptimized. The crate
//! is a part of the `likewise` binary, and its Rust names can change with every release.

use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use likewise_access::AccessSettings;
use likewise_access::kinds::KindList;
use likewise_args::port_variable;
use likewise_journal::journal::Durability;
use likewise_journal::limits::NODE_BYTES_MAX;
use likewise_node::cluster::links::handshake::Versions;
use likewise_node::traces::config::TraceConfig;
use likewise_replica::cluster::copies::CopySettings;
use likewise_replica::cluster::shard::OwnShard;
use likewise_replica::cluster::voters::Voters;
use likewise_server::consistency::Consistency;
use likewise_server::http::middleware::MiddlewareConfig;
use likewise_server::limits::{ServeLimits, VisitorLimits};
use tracing_subscriber::filter::{LevelFilter, Targets};

use crate::error::{ConfigError, invalid};
use crate::settings::Settings;

pub mod settings;
pub mod error;
mod home;
mod lists;
mod size;
mod access;
mod visitors;
mod backup;
mod budgets;
mod connections;
pub mod middleware;
mod cluster;
mod copies;
mod votes;
mod shards;
pub mod tracing;

/// The times that `erase-within` can have. A shorter one would keep the disk busy.
const ERASE_WITHIN: RangeInclusive<Duration> =
    Duration::from_secs(1)..=Duration::from_hours(365 * 24);

/// The format of logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// One line of text per event, with colours on a terminal.
    Human,
    /// One JSON object per event.
    Json,
}

/// The configuration of a node. All its values are valid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// The name of the node.
    pub name: String,
    /// Whether the name is the default. If the data folder already has a name, that one is used then.
    pub name_is_default: bool,
    /// The address for HTTP.
    pub http: SocketAddr,
    /// The address for Redis clients, or `None` to not serve them.
    pub redis: Option<SocketAddr>,
    /// The address for probes and metrics, or `None` to serve them only with the other routes.
    pub monitoring: Option<SocketAddr>,
    /// The data folder, or `None` to keep all data in memory.
    pub data: Option<PathBuf>,
    /// The backup that the node keeps of itself.
    pub backup: Option<likewise_keeper::settings::Settings>,
    /// When likes are synced to disk.
    pub durability: Durability,
    /// The time until no file has the id of an erased user any more.
    pub erase_within: Duration,
    /// How long the journal keeps changes for the change feed.
    pub keep_changes: Duration,
    /// The memory limit in bytes.
    pub memory_max: u64,
    /// The nodes of its shard that a new node waits for, including itself.
    pub expect_nodes: usize,
    /// The zone of this node, and how many zones must have a write.
    pub copies: CopySettings,
    /// Whether the operator has set `min-copies`.
    pub has_min_copies: bool,
    /// The name of the cluster.
    pub cluster_name: String,
    /// How to reach other nodes, or `None` for a single node.
    pub cluster: Option<ClusterConfig>,
    /// The voters of this node's shard, if it has any.
    pub voters: Option<Voters>,
    /// The shard of this node, and the list with which its cluster began.
    pub own_shard: OwnShard,
    /// The default consistency of requests.
    pub consistency: Consistency,
    /// The settings of access control.
    pub access: AccessSettings,
    /// The kinds that clients may write.
    pub kinds: KindList,
    /// The maximum number of client connections, if the operator has set one.
    pub connections_max: Option<usize>,
    /// The bytes for unfinished requests and unread responses.
    pub buffer_bytes_max: usize,
    /// What one visitor may use.
    pub visitor: VisitorLimits,
    /// How long a client connection may be idle.
    pub idle_timeout: Duration,
    /// The options of TLS and the HTTP middleware.
    pub middleware: MiddlewareConfig,
    /// The format of logs.
    pub log_format: LogFormat,
    /// The filter for logs.
    pub log: String,
    /// Where to send traces, or `None` to record none.
    pub traces: Option<TraceConfig>,
}

/// How a node and its cluster reach each other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterConfig {
    /// The address to listen on, by UDP and TCP.
    pub bind: SocketAddr,
    /// Where other nodes reach it, as host and port. The name is resolved when the node starts.
    pub advertise: Option<String>,
    /// Where clients reach HTTP, as host and port.
    pub advertise_http: Option<String>,
    /// The nodes to join, as hosts and ports. Names are resolved for each attempt.
    pub join: Vec<String>,
    /// How long the node looks for a member to catch up with. There is no setting for it: only tests shorten it.
    pub join_timeout: Duration,
    /// The file with the cluster key.
    pub key_file: Option<PathBuf>,
    /// The supported versions of the cluster protocol. There is no setting for it: only the rolling-update test changes
    /// it, to run a node of the next release.
    pub versions: Versions,
}

impl Config {
    /// Combines the typed settings, the settings file and the defaults, in this order of precedence, and validates
    /// them.
    ///
    /// # Errors
    /// If the file can't be read or parsed, or a value is invalid.
    pub fn load(typed: &Settings, file: Option<&Path>) -> Result<Self, ConfigError> {
        let file = file.map(Settings::from_file).transpose()?.unwrap_or_default();
        Self::new(file.overlaid(typed))
    }

    /// Validates settings. Missing ones get their default.
    ///
    /// # Errors
    /// If a value is invalid.
    ///
    /// # Panics
    /// Never: the defaults set every field.
    pub fn new(settings: Settings) -> Result<Self, ConfigError> {
        let name_is_default = settings.name.is_none();
        let settings = Settings::defaults().overlaid(&lists::trimmed(&home::expanded(&settings)?));
        let set = "the defaults set every field";
        let cluster = cluster::cluster(&settings)?;
        let voters = votes::voters(&settings)?;
        let own_shard = shards::own_shard(&settings)?;
        let backup = backup::backup(&settings, &own_shard)?;
        let middleware = middleware::middleware(&settings)?;
        let memory_max = budgets::memory_max(&settings)?;
        let buffer_bytes_max = budgets::buffer_bytes_max(&settings, memory_max)?;
        let visitor = budgets::visitor(&settings)?;
        let access = access::access(&settings)?;
        let kinds = visitors::kinds(&settings)?;
        let traces = tracing::traces(&settings)?;
        let expect_nodes = cluster::expect_nodes(&settings)?;
        let durability = durability(settings.durability.as_deref().expect(set))?;
        let copies = copies::copies(&settings, durability)?;
        let erase_within = erase_within(&settings.erase_within.expect(set))?;
        let in_memory = settings.in_memory.expect(set);
        let data = settings.data.expect(set);
        if settings.connections_max == Some(0) {
            return Err(invalid("connections-max", 0, "use 1 or more"));
        }
        if data.as_os_str().is_empty() && !in_memory {
            return Err(invalid("data", "", "set a folder, or in-memory"));
        }
        let mut config = Self {
            cluster,
            consistency: votes::consistency(
                &settings.consistency.expect(set),
                voters.as_ref(),
                &own_shard,
            )?,
            has_min_copies: settings.min_copies.is_some(),
            own_shard,
            voters,
            name: name("name", settings.name.expect(set))?,
            name_is_default,
            http: address("http", &settings.http.expect(set))?,
            redis: optional_address("redis", settings.redis.as_deref())?,
            monitoring: optional_address("monitoring", settings.monitoring.as_deref())?,
            data: (!in_memory).then_some(data),
            backup,
            durability,
            erase_within,
            keep_changes: keep_changes(settings.keep_changes.as_deref(), erase_within)?,
            memory_max,
            expect_nodes,
            copies,
            cluster_name: name("cluster-name", settings.cluster_name.expect(set))?,
            access,
            kinds,
            connections_max: settings.connections_max.map(|max| max as usize),
            buffer_bytes_max,
            visitor,
            idle_timeout: middleware::idle_timeout(&settings.idle_timeout.expect(set))?,
            middleware,
            log_format: log_format(&settings.log_format.expect(set))?,
            log: log(settings.log.expect(set))?,
            traces,
        };
        config.settle_voters_early()?;
        config.check_redis()?;
        access::check_addresses(&config)?;
        Ok(config)
    }

    /// Warnings for the operator about risky settings.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        visitors::shared_prefix(&self.access, self.middleware.cors.as_ref()).into_iter().collect()
    }

    /// Redis clients always get local consistency, so the port would break the promise of a stricter default.
    fn check_redis(&self) -> Result<(), ConfigError> {
        match (self.redis, self.consistency) {
            (None, _) | (_, Consistency::Local) => Ok(()),
            (Some(_), consistency) => {
                let remedy = "Redis clients only get local consistency: unset redis, or use local here and set the \
                              consistency of single HTTP requests";
                Err(invalid("consistency", consistency.as_str(), remedy))
            }
        }
    }

    /// The limits of the server, if the limit of open files has room for this many connections.
    #[must_use]
    pub fn serve_limits(&self, connections_by_files: usize) -> ServeLimits {
        ServeLimits {
            idle_time: self.idle_timeout,
            buffer_bytes_max: self.buffer_bytes_max,
            memory_max: self.memory_max,
            visitor: self.visitor,
            proxy_bytes_per_stream: connections::proxy_bytes_per_stream(
                self.connections_max,
                &self.middleware.trusted_proxies,
            ),
            ..connections::limits(self.connections_max, self.memory_max, connections_by_files)
        }
    }
}

fn name(setting: &'static str, value: String) -> Result<String, ConfigError> {
    let fits = !value.is_empty() && value.len() <= NODE_BYTES_MAX;
    if fits && !value.contains(char::is_control) {
        return Ok(value);
    }
    let remedy = format!("use 1 to {NODE_BYTES_MAX} bytes of text without control characters");
    Err(invalid(setting, value, &remedy))
}

fn address(setting: &'static str, value: &str) -> Result<SocketAddr, ConfigError> {
    let remedy = "use an IP address and a port, such as 127.0.0.1:8080 or [::]:8080";
    // The only host name that is accepted, because people expect it to work.
    let address = match with_port(setting, value)? {
        local if local.starts_with("localhost:") => local.replacen("localhost", "127.0.0.1", 1),
        other => other,
    };
    address.parse().map_err(|_| invalid(setting, value, remedy))
}

/// An address with a number in place of a variable such as `$PORT`.
fn with_port(setting: &'static str, value: &str) -> Result<String, ConfigError> {
    port_variable::expanded(value).map_err(|remedy| invalid(setting, value, &remedy))
}

fn optional_address(
    setting: &'static str,
    value: Option<&str>,
) -> Result<Option<SocketAddr>, ConfigError> {
    value.map(|value| address(setting, value)).transpose()
}

fn durability(value: &str) -> Result<Durability, ConfigError> {
    match value {
        "always" => Ok(Durability::Always),
        "interval" => Ok(Durability::Interval),
        "never" => Ok(Durability::Never),
        _ => Err(invalid("durability", value, "use always, interval or never")),
    }
}

fn erase_within(value: &str) -> Result<Duration, ConfigError> {
    let time = humantime::parse_duration(value).ok();
    let remedy = "use a time from 1s to 365days, such as 24h";
    time.filter(|time| ERASE_WITHIN.contains(time))
        .ok_or_else(|| invalid("erase-within", value, remedy))
}

/// Changes that the journal keeps for the change feed can contain the id of an erased user. So they may stay for at most
/// half of `erase-within`. The node needs the other half to replace the snapshots that contain the id.
fn keep_changes(value: Option<&str>, erase_within: Duration) -> Result<Duration, ConfigError> {
    let max = erase_within / 2;
    let Some(value) = value else { return Ok(max) };
    let remedy = format!(
        "use a time from 0s to {}, or raise erase-within to twice the time",
        humantime::format_duration(max)
    );
    let time = humantime::parse_duration(value).ok().filter(|&time| time <= max);
    time.ok_or_else(|| invalid("keep-changes", value, &remedy))
}

fn log_format(value: &str) -> Result<LogFormat, ConfigError> {
    match value {
        "human" => Ok(LogFormat::Human),
        "json" => Ok(LogFormat::Json),
        _ => Err(invalid("log-format", value, "use human or json")),
    }
}

fn log(value: String) -> Result<String, ConfigError> {
    let remedy =
        "use error, warn, info, debug or trace, or a list such as info,likewise::node=debug";
    // The filter syntax also accepts the name of a module here, but a single word is more likely a misspelt level.
    let is_level = |part: &str| part.contains('=') || part.parse::<LevelFilter>().is_ok();
    let fits = value.split(',').all(is_level) && value.parse::<Targets>().is_ok();
    if fits { Ok(value) } else { Err(invalid("log", value, remedy)) }
}
