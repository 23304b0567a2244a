//! The settings of `likewise serve` as typed: flags, environment variables and keys of the settings file.
//!
//! Each setting is one field of [`Settings`], which defines its flag, variable, key and help text.
//! [`crate::config`] validates the values.

use std::path::{Path, PathBuf};

use clap::builder::BoolishValueParser;
use likewise_node::traces::config::Ratio;
use likewise_server::budgets::VisitorLimits;
use likewise_server::consistency::Consistency;
use serde::{Deserialize, Serialize};

use crate::config::error::ConfigError;

/// The settings of `likewise serve` as typed. Any of them can be missing, and none is validated.
#[derive(Clone, Debug, Default, PartialEq, Eq, clap::Args, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Settings {
    /// Name of this node, unique in its cluster; a data folder keeps the first name it had
    #[arg(long, env = "LIKEWISE_NAME", value_name = "NAME")]
    pub name: Option<String>,

    /// Address to serve HTTP on; port 0 picks a free port
    #[arg(long, env = "LIKEWISE_HTTP", value_name = "ADDRESS")]
    pub http: Option<String>,

    /// Address to serve Redis clients on, such as 127.0.0.1:6380; off unless set
    #[arg(long, env = "LIKEWISE_REDIS", value_name = "ADDRESS")]
    pub redis: Option<String>,

    /// Data folder; created if it does not exist
    #[arg(long, env = "LIKEWISE_DATA", value_name = "FOLDER")]
    pub data: Option<PathBuf>,

    /// Keep all data in memory and write nothing to disk, regardless of --data
    #[arg(
        long,
        env = "LIKEWISE_IN_MEMORY",
        value_name = "BOOL",
        value_parser = BoolishValueParser::new(),
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true"
    )]
    pub in_memory: Option<bool>,

    /// When likes are synced to disk: before they are acknowledged (always), every 100 ms (interval) or when the
    /// operating system decides (never)
    #[arg(long, env = "LIKEWISE_DURABILITY", value_name = "WHEN")]
    pub durability: Option<String>,

    /// Time until no file has the id of an erased user any more, such as 24h; the node writes three snapshots in that time
    #[arg(long, env = "LIKEWISE_ERASE_WITHIN", value_name = "TIME")]
    pub erase_within: Option<String>,

    /// How long the journal keeps changes for consumers of the change feed, up to 1 GiB; one that is away for longer gets a
    /// replay. At most half of erase-within, and that unless set
    #[arg(long, env = "LIKEWISE_KEEP_CHANGES", value_name = "TIME")]
    pub keep_changes: Option<String>,

    /// Memory limit, such as 4GiB; new likes are refused from three quarters of it on. Unless set, 90% of what the
    /// cgroup, the data limit and the machine allow
    #[arg(long, env = "LIKEWISE_MEMORY_MAX", value_name = "SIZE")]
    pub memory_max: Option<String>,

    /// Name of the cluster; nodes with another cluster name can't join
    #[arg(long, env = "LIKEWISE_CLUSTER_NAME", value_name = "NAME")]
    pub cluster_name: Option<String>,

    /// Address for other nodes, UDP and TCP, such as 10.0.0.1:9293; the node runs alone unless set
    #[arg(long, env = "LIKEWISE_CLUSTER", value_name = "ADDRESS")]
    pub cluster: Option<String>,

    /// Address at which other nodes reach this one, if it differs from --cluster
    #[arg(long, env = "LIKEWISE_ADVERTISE", value_name = "HOST:PORT")]
    pub advertise: Option<String>,

    /// Address at which clients reach this node, as shown in the list of members
    #[arg(long, env = "LIKEWISE_ADVERTISE_HTTP", value_name = "HOST:PORT")]
    pub advertise_http: Option<String>,

    /// Node to join. A host name can resolve to many nodes, and is resolved again for each attempt. Can be repeated
    #[arg(long, env = "LIKEWISE_JOIN", value_name = "HOST:PORT", value_delimiter = ',')]
    pub join: Option<Vec<String>>,

    /// Nodes of the cluster, or of this shard, including this one. A node without data serves no likes until it has met
    /// the others and has caught up
    #[arg(long, env = "LIKEWISE_EXPECT_NODES", value_name = "COUNT")]
    pub expect_nodes: Option<u32>,

    /// Zones that must have a write on disk before it is acknowledged, from 1 to 8 and the same on all nodes. A node that
    /// reaches fewer zones refuses writes. Use 2 with three nodes
    #[arg(long, env = "LIKEWISE_MIN_COPIES", value_name = "COUNT")]
    pub min_copies: Option<u32>,

    /// Failure domain of this node, such as its rack or its availability zone; nodes of one zone count as one copy. Unless
    /// set, the node is a zone of its own
    #[arg(long, env = "LIKEWISE_ZONE", value_name = "NAME")]
    pub zone: Option<String>,

    /// File with the secret key of the cluster, the same on all nodes; `likewise keygen` creates one
    #[arg(long, env = "LIKEWISE_CLUSTER_KEY_FILE", value_name = "FILE")]
    pub cluster_key_file: Option<PathBuf>,

    /// Accept other machines without a cluster key: anyone who reaches the port can then change all data
    #[arg(
        long,
        env = "LIKEWISE_INSECURE",
        value_name = "BOOL",
        value_parser = BoolishValueParser::new(),
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true"
    )]
    pub insecure: Option<bool>,

    /// Names of the shards with which a new cluster begins, the same list on all nodes and for good. Each shard is a group
    /// of nodes that holds a part of the posts. `likewise shard` opens and closes shards later [default: one shard, 0]
    #[arg(long, env = "LIKEWISE_SHARDS", value_name = "NAME", value_delimiter = ',')]
    pub shards: Option<Vec<String>>,

    /// The shard of this node. It holds nothing until that shard is open [default: 0]
    #[arg(long, env = "LIKEWISE_SHARD", value_name = "NAME")]
    pub shard: Option<String>,

    /// Names of the voters, the same on all nodes, ideally three or five. Quorum and linearizable requests need a
    /// majority of them. Can be repeated
    #[arg(long, env = "LIKEWISE_VOTERS", value_name = "NAME", value_delimiter = ',')]
    pub voters: Option<Vec<String>>,

    /// Default for requests: local, quorum or linearizable
    #[arg(long, env = "LIKEWISE_CONSISTENCY", value_name = "LEVEL")]
    pub consistency: Option<String>,

    /// File with client tokens, one per line; `likewise token` creates one. Without this, --jwks-file, --jwks-url,
    /// --public and --anonymous, clients can do everything without a token
    #[arg(long, env = "LIKEWISE_TOKENS_FILE", value_name = "FILE")]
    pub tokens_file: Option<PathBuf>,

    /// File with the public keys (JWK Set) of a JWT issuer; its users can read the likes of posts and write their own
    #[arg(long, env = "LIKEWISE_JWKS_FILE", value_name = "FILE")]
    pub jwks_file: Option<PathBuf>,

    /// URL of these keys, as identity providers publish them; the node fetches them again when they change
    #[arg(long, env = "LIKEWISE_JWKS_URL", value_name = "URL", hide_env_values = true)]
    pub jwks_url: Option<String>,

    /// PEM file with the certificates of the authorities to trust for --jwks-url, in place of the public ones
    #[arg(long, env = "LIKEWISE_JWKS_CA_FILE", value_name = "FILE")]
    pub jwks_ca_file: Option<PathBuf>,

    /// Required issuer (`iss`) of JWTs; not checked unless set
    #[arg(long, env = "LIKEWISE_JWT_ISSUER", value_name = "TEXT")]
    pub jwt_issuer: Option<String>,

    /// Audience (`aud`) that JWTs must have; of several, one is enough. Unless set, JWTs with an audience are refused.
    /// Can be repeated
    #[arg(long, env = "LIKEWISE_JWT_AUDIENCE", value_name = "TEXT", value_delimiter = ',')]
    #[serde(default, deserialize_with = "crate::config::access::one_or_many")]
    pub jwt_audience: Option<Vec<String>>,

    /// Claim that has the audience, if not `aud`: `client_id` for access tokens of Amazon Cognito
    #[arg(long, env = "LIKEWISE_JWT_AUDIENCE_CLAIM", value_name = "NAME")]
    pub jwt_audience_claim: Option<String>,

    /// Claim that has the user's id, a string or an integer, if not `sub`
    #[arg(long, env = "LIKEWISE_JWT_USER_CLAIM", value_name = "NAME")]
    pub jwt_user_claim: Option<String>,

    /// What clients without a token can read: the counts of posts (counts), or also who likes them (likers). Everything
    /// else then needs a token
    #[arg(long, env = "LIKEWISE_PUBLIC", value_name = "WHAT")]
    pub public: Option<String>,

    /// Let anyone get a user id and a token from POST /v1/visitors, to like without an account. Turns access control on
    #[arg(
        long,
        env = "LIKEWISE_ANONYMOUS",
        value_name = "BOOL",
        value_parser = BoolishValueParser::new(),
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true"
    )]
    pub anonymous: Option<bool>,

    /// File with the secret that signs these tokens; `likewise keygen` creates one. Unless set, the secret comes from
    /// --cluster-key-file, or on a single node from the data folder
    #[arg(long, env = "LIKEWISE_ANONYMOUS_SECRET_FILE", value_name = "FILE")]
    pub anonymous_secret_file: Option<PathBuf>,

    /// Anonymous visitors that one client address (for IPv6, one /64 network) can create on this node in a day, or at once
    #[arg(long, env = "LIKEWISE_ANONYMOUS_PER_DAY", value_name = "COUNT")]
    pub anonymous_per_day: Option<u32>,

    /// Prefix of the posts that visitors can like, such as blog/; all posts unless set. Can be repeated
    #[arg(long, env = "LIKEWISE_VISITOR_PREFIXES", value_name = "PREFIX", value_delimiter = ',')]
    pub visitor_prefixes: Option<Vec<String>>,

    /// Kind of which visitors see only counts and their own likes; also a group such as `vote:`, or * for all. Can be
    /// repeated
    #[arg(long, env = "LIKEWISE_PRIVATE_KINDS", value_name = "KIND", value_delimiter = ',')]
    pub private_kinds: Option<Vec<String>>,

    /// Kind that clients can write, or a group such as `vote:` with all its choices; all kinds unless set. Can be repeated
    #[arg(long, env = "LIKEWISE_KINDS", value_name = "KIND", value_delimiter = ',')]
    pub kinds: Option<Vec<String>>,

    /// Likes and unlikes that one visitor can send to this node in a day, or at once
    #[arg(long, env = "LIKEWISE_VISITOR_CHANGES_PER_DAY", value_name = "COUNT")]
    pub visitor_changes_per_day: Option<u32>,

    /// Time of this node that the lists, queries and streams of one visitor can take in a minute, or at once
    #[arg(long, env = "LIKEWISE_VISITOR_WORK_PER_MINUTE", value_name = "TIME")]
    pub visitor_work_per_minute: Option<String>,

    /// Kinds that one visitor can add to a post
    #[arg(long, env = "LIKEWISE_VISITOR_KINDS_MAX", value_name = "COUNT")]
    pub visitor_kinds_max: Option<u32>,

    /// Requests in progress of one visitor, and as many Redis connections
    #[arg(long, env = "LIKEWISE_VISITOR_REQUESTS_MAX", value_name = "COUNT")]
    pub visitor_requests_max: Option<u32>,

    /// Streams of changes of one visitor, and as many streams of counts
    #[arg(long, env = "LIKEWISE_VISITOR_STREAMS_MAX", value_name = "COUNT")]
    pub visitor_streams_max: Option<u32>,

    /// Maximum number of client connections; further ones get status 503
    #[arg(long, env = "LIKEWISE_CONNECTIONS_MAX", value_name = "COUNT")]
    pub connections_max: Option<u32>,

    /// Memory for unfinished requests and unread responses of all clients; up to 64MiB unless set
    #[arg(long, env = "LIKEWISE_BUFFERS_MAX", value_name = "SIZE")]
    pub buffers_max: Option<String>,

    /// How long a client connection may be idle; must be longer than load balancers keep theirs
    #[arg(long, env = "LIKEWISE_IDLE_TIMEOUT", value_name = "TIME")]
    pub idle_timeout: Option<String>,

    /// File with the TLS certificate and its chain (PEM); reloaded when it changes, and on SIGHUP
    #[arg(long, env = "LIKEWISE_TLS_CERTIFICATE_FILE", value_name = "FILE")]
    pub tls_certificate_file: Option<PathBuf>,

    /// File with the private key of the certificate (PEM)
    #[arg(long, env = "LIKEWISE_TLS_KEY_FILE", value_name = "FILE")]
    pub tls_key_file: Option<PathBuf>,

    /// Web origin whose pages can use this node, such as https://shop.example, or * for all. Can be repeated
    #[arg(long, env = "LIKEWISE_CORS_ORIGINS", value_name = "ORIGIN", value_delimiter = ',')]
    pub cors_origins: Option<Vec<String>>,

    /// Requests per second from one client address (for IPv6, one /64 network); further ones get status 429. A bulk
    /// request counts as one
    #[arg(long, env = "LIKEWISE_RATE_LIMIT", value_name = "COUNT")]
    pub rate_limit: Option<u32>,

    /// Requests that a client can send at once; the same as --rate-limit unless set
    #[arg(long, env = "LIKEWISE_RATE_LIMIT_BURST", value_name = "COUNT")]
    pub rate_limit_burst: Option<u32>,

    /// Address or network of a proxy, such as 10.0.0.0/8, whose X-Forwarded-For header is trusted. Can be repeated
    #[arg(long, env = "LIKEWISE_TRUSTED_PROXIES", value_name = "NETWORK", value_delimiter = ',')]
    pub trusted_proxies: Option<Vec<String>>,

    /// Log each request with the client's address and the path, which contains posts and users
    #[arg(
        long,
        env = "LIKEWISE_ACCESS_LOG",
        value_name = "BOOL",
        value_parser = BoolishValueParser::new(),
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true"
    )]
    pub access_log: Option<bool>,

    /// Close client connections after this time, such as 10m, so that clients reconnect and also use new nodes
    #[arg(long, env = "LIKEWISE_CONNECTION_AGE_MAX", value_name = "TIME")]
    pub connection_age_max: Option<String>,

    /// How long to keep serving after a stop signal while /readyz reports "not ready", so that load balancers can react
    #[arg(long, env = "LIKEWISE_DRAIN_DELAY", value_name = "TIME")]
    pub drain_delay: Option<String>,

    /// Log format: human or json
    #[arg(long, env = "LIKEWISE_LOG_FORMAT", value_name = "FORMAT")]
    pub log_format: Option<String>,

    /// Log level (error, warn, info, debug or trace), or a filter such as `info,likewise::node=debug`
    #[arg(long, env = "LIKEWISE_LOG", value_name = "FILTER")]
    pub log: Option<String>,

    /// OpenTelemetry collector for traces (OTLP over HTTP), such as http://127.0.0.1:4318; off unless set
    #[arg(long, env = "LIKEWISE_TRACE_ENDPOINT", value_name = "URL")]
    pub trace_endpoint: Option<String>,

    /// Share of requests that start a trace, from 0 to 1; requests that are part of a trace always continue it
    #[arg(long, env = "LIKEWISE_TRACE_RATIO", value_name = "RATIO")]
    pub trace_ratio: Option<Ratio>,
}

/// The headings of the help, each with its first setting.
pub(crate) const HEADINGS: [(&str, &str); 8] = [
    ("name", "Node"),
    ("cluster-name", "Cluster"),
    ("voters", "Consistency"),
    ("tokens-file", "Access control"),
    ("public", "Public pages"),
    ("visitor-changes-per-day", "Budgets of visitors"),
    ("connections-max", "HTTP"),
    ("log-format", "Logs and traces"),
];

impl Settings {
    /// The default values. All other settings are unset.
    #[must_use]
    pub fn defaults() -> Self {
        let visitor = VisitorLimits::default();
        Self {
            name: Some(host_name()),
            http: Some("127.0.0.1:8080".to_owned()),
            data: Some(PathBuf::from("./likewise-data")),
            in_memory: Some(false),
            durability: Some("always".to_owned()),
            erase_within: Some("24h".to_owned()),
            cluster_name: Some("likewise".to_owned()),
            expect_nodes: Some(1),
            min_copies: Some(1),
            insecure: Some(false),
            consistency: Some(Consistency::Local.as_str().to_owned()),
            anonymous: Some(false),
            anonymous_per_day: Some(visitor.anonymous_per_day),
            visitor_changes_per_day: Some(visitor.changes_per_day),
            visitor_work_per_minute: Some(
                humantime::format_duration(visitor.work_per_minute).to_string(),
            ),
            visitor_kinds_max: Some(visitor.kinds_max),
            visitor_requests_max: Some(visitor.requests_max),
            visitor_streams_max: Some(visitor.streams_max),
            connections_max: Some(10_000),
            idle_timeout: Some("75s".to_owned()),
            access_log: Some(false),
            drain_delay: Some("0s".to_owned()),
            log_format: Some("human".to_owned()),
            log: Some("info".to_owned()),
            trace_ratio: Some(Ratio::ALL),
            ..Self::default()
        }
    }

    /// Reads a settings file.
    ///
    /// # Errors
    /// If the file can't be read, is not valid TOML or has an unknown key.
    pub fn from_file(file: &Path) -> Result<Self, ConfigError> {
        let text = std::fs::read(file)
            .and_then(|bytes| std::io::read_to_string(&likewise_access::text::as_utf8(bytes)[..]))
            .map_err(|source| ConfigError::Read { file: file.to_owned(), source })?;
        Self::parse(file, &text)
    }

    /// Parses the text of a settings file. Errors name `file`.
    ///
    /// # Errors
    /// If the text is not valid TOML or has an unknown key.
    pub fn parse(file: &Path, text: &str) -> Result<Self, ConfigError> {
        toml::from_str(text).map_err(|error| ConfigError::Parse {
            file: file.to_owned(),
            line: error.span().map(|span| text[..span.start].matches('\n').count() + 1),
            problem: error.message().replace('\n', ", "),
        })
    }

    /// The settings that have a value, as a table.
    ///
    /// # Panics
    /// Never: all fields are strings, numbers and booleans.
    #[must_use]
    pub fn table(&self) -> toml::Table {
        toml::Table::try_from(self).expect("TOML has strings, numbers and booleans")
    }

    /// These settings, overridden by those that `above` sets.
    ///
    /// # Panics
    /// Never: both tables were made from settings.
    #[must_use]
    pub fn overlaid(&self, above: &Self) -> Self {
        let mut table = self.table();
        table.extend(above.table());
        table.try_into().expect("both tables were made from settings")
    }
}

/// The name of the host: a default that is unique in most clusters.
fn host_name() -> String {
    let name = rustix::system::uname();
    match name.nodename().to_str() {
        Ok(name) if !name.is_empty() => name.to_owned(),
        _ => "likewise".to_owned(),
    }
}
