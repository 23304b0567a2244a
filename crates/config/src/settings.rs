//! The settings of `likewise serve` as typed: flags, environment variables and keys of the settings file.
//!
//! Each setting is one field of [`Settings`], which defines its flag, variable, key and help text.
//! [`Config::new`](crate::Config::new) validates the values.

use std::path::{Path, PathBuf};

use clap::builder::BoolishValueParser;
use likewise_node::traces::config::Ratio;
use likewise_server::consistency::Consistency;
use likewise_server::limits::VisitorLimits;
use serde::{Deserialize, Serialize};

use crate::error::ConfigError;

mod syntax;

/// The settings of `likewise serve` as typed. Any of them can be missing, and none is validated.
#[derive(Clone, Debug, Default, PartialEq, Eq, clap::Args, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Settings {
    /// Unique name of this node. A data folder keeps the name of the node that created it
    #[arg(long, env = "LIKEWISE_NAME", value_name = "NAME")]
    pub name: Option<String>,

    /// IP address and port for clients. Use 0.0.0.0:8080 to accept clients from other machines, which needs access
    /// control or --open. Port 0 picks a free port, and 0.0.0.0:$PORT takes the port from the environment variable PORT
    #[arg(long, env = "LIKEWISE_HTTP", value_name = "ADDRESS")]
    pub http: Option<String>,

    /// IP address and port for Redis clients, such as 127.0.0.1:6380. By default, the node does not serve Redis clients
    #[arg(long, env = "LIKEWISE_REDIS", value_name = "ADDRESS")]
    pub redis: Option<String>,

    /// IP address and port for probes and metrics, such as 0.0.0.0:8081. This port answers while the node is overloaded.
    /// It needs no token, so let only your monitors reach it. The HTTP port serves the same routes
    #[arg(long, env = "LIKEWISE_MONITORING", value_name = "ADDRESS")]
    pub monitoring: Option<String>,

    /// Folder that stores the likes. The node creates the folder if it does not exist
    #[arg(long, env = "LIKEWISE_DATA", value_name = "FOLDER")]
    pub data: Option<PathBuf>,

    /// Write nothing to disk, and ignore --data. The node loses its likes when it stops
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

    /// Keep a backup in this folder or at s3://bucket/prefix, and restore from it whenever the node starts with less than
    /// the backup has. The folder or the bucket must exist, and each node needs a target of its own. The variables
    /// AWS_ENDPOINT_URL, AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY give access to S3
    #[arg(long, env = "LIKEWISE_BACKUP", value_name = "TARGET")]
    pub backup: Option<String>,

    /// How far back a restore from --backup can go; the node deletes older backups
    #[arg(long, env = "LIKEWISE_BACKUP_KEEP", value_name = "TIME")]
    pub backup_keep: Option<String>,

    /// Today's date in UTC, such as 2026-03-01. On that day and the next, a node without likes may begin an unused target,
    /// or restore a target whose site has other tokens. Otherwise such a node waits. `likewise init` needs no claim
    #[arg(long, env = "LIKEWISE_BACKUP_CLAIM", value_name = "DATE")]
    pub backup_claim: Option<String>,

    /// When the node syncs writes to disk: `always` syncs before each response, `interval` syncs every 100 ms, and
    /// `never` leaves it to the operating system. With the last two, a power failure can lose the latest likes
    #[arg(long, env = "LIKEWISE_DURABILITY", value_name = "WHEN")]
    pub durability: Option<String>,

    /// How soon the id of an erased user must be gone from the node's files. The node writes three snapshots of its
    /// likes in that time, so a short time means more disk writes
    #[arg(long, env = "LIKEWISE_ERASE_WITHIN", value_name = "TIME")]
    pub erase_within: Option<String>,

    /// How long the node keeps changes for readers of the change feed, such as `likewise mirror`. The node keeps at
    /// most 1 GiB of changes. A reader that stays away for longer has to read all likes again. The default, and the
    /// maximum, is half of --erase-within
    #[arg(long, env = "LIKEWISE_KEEP_CHANGES", value_name = "TIME")]
    pub keep_changes: Option<String>,

    /// Memory limit, such as 4GiB. The node refuses new likes when it uses 75% of the limit, or as little as 50% of a
    /// limit below 256MiB. The default is 90% of the memory of the machine, the container or `ulimit -d`, whichever is lowest
    #[arg(long, env = "LIKEWISE_MEMORY_MAX", value_name = "SIZE")]
    pub memory_max: Option<String>,

    /// Name of the cluster; nodes with another cluster name can't join
    #[arg(long, env = "LIKEWISE_CLUSTER_NAME", value_name = "NAME")]
    pub cluster_name: Option<String>,

    /// IP address and port for other nodes, such as 10.0.0.1:9293. The node uses both TCP and UDP on this port. Without
    /// this setting, the node runs alone
    #[arg(long, env = "LIKEWISE_CLUSTER", value_name = "ADDRESS")]
    pub cluster: Option<String>,

    /// Address at which other nodes reach this node, if it differs from --cluster, as in a container or behind NAT
    #[arg(long, env = "LIKEWISE_ADVERTISE", value_name = "HOST:PORT")]
    pub advertise: Option<String>,

    /// Address at which clients reach this node, which the list of members shows
    #[arg(long, env = "LIKEWISE_ADVERTISE_HTTP", value_name = "HOST:PORT")]
    pub advertise_http: Option<String>,

    /// The --cluster addresses of nodes to join, separated by commas. All nodes can have the same list. A host name can
    /// resolve to many nodes, and the node resolves the name again for each attempt
    #[arg(long, env = "LIKEWISE_JOIN", value_name = "HOST:PORT", value_delimiter = ',')]
    pub join: Option<Vec<String>>,

    /// Names of three nodes, separated by commas. Each write waits until a majority of them has stored it, however many
    /// other nodes there are. Give all nodes of a shard the same list. --cluster needs this or --min-copies 1
    #[arg(long, env = "LIKEWISE_VOTERS", value_name = "NAME", value_delimiter = ',')]
    pub voters: Option<Vec<String>>,

    /// Nodes to wait for when starting without data. The number includes this node, and counts only the nodes of its
    /// shard. The node serves no likes until it has met that many nodes and has copied their likes. Later, the node marks
    /// its answers as stale while it reaches fewer than half that many. Ignored while writes wait for --voters
    #[arg(long, env = "LIKEWISE_EXPECT_NODES", value_name = "COUNT")]
    pub expect_nodes: Option<u32>,

    /// Zones that must store a write before it succeeds, from 1 to 8; by default 2 with --voters. Use the same number on
    /// all nodes. With 1, a write waits for no other node, so both sides of a split take writes, and clicks can be lost
    #[arg(long, env = "LIKEWISE_MIN_COPIES", value_name = "COUNT")]
    pub min_copies: Option<u32>,

    /// Rack or data center; by default, each node is its own zone. Nodes of one zone can fail together, so they count
    /// as one copy of a write
    #[arg(long, env = "LIKEWISE_ZONE", value_name = "NAME")]
    pub zone: Option<String>,

    /// File with the key that all nodes share, from `likewise keygen`. The key encrypts the traffic between the nodes,
    /// and keeps other machines out
    #[arg(long, env = "LIKEWISE_CLUSTER_KEY_FILE", value_name = "FILE")]
    pub cluster_key_file: Option<PathBuf>,

    /// Run a cluster without a key. Anyone who can reach the --cluster port can then change all data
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

    /// Names of the shards of a new cluster, separated by commas. A shard is a group of nodes that holds a part of the
    /// posts, for likes that outgrow one machine. Give all nodes the same list, and never change it; use `likewise
    /// shard` to add and remove shards later [default: one shard, named 0]
    #[arg(long, env = "LIKEWISE_SHARDS", value_name = "NAME", value_delimiter = ',')]
    pub shards: Option<Vec<String>>,

    /// Name of the shard that this node belongs to. The node of a new shard holds no posts until you run `likewise
    /// shard open` [default: 0]
    #[arg(long, env = "LIKEWISE_SHARD", value_name = "NAME")]
    pub shard: Option<String>,

    /// Consistency level of requests that name none: `local`, `quorum` or `linearizable`. The last two need --voters
    #[arg(long, env = "LIKEWISE_CONSISTENCY", value_name = "LEVEL")]
    pub consistency: Option<String>,

    /// File of accepted tokens, with a line from `likewise token` for each client. This setting turns access control on,
    /// and so do --tokens, --jwks-file, --jwks-url, --public and --anonymous. Without access control, the node serves only
    /// clients on its own machine, and they can do everything
    #[arg(long, env = "LIKEWISE_TOKENS_FILE", value_name = "FILE")]
    pub tokens_file: Option<PathBuf>,

    /// The lines of a tokens file, for a host that has no files. Use it instead of --tokens-file
    #[arg(long, env = "LIKEWISE_TOKENS", value_name = "LINES", hide_env_values = true)]
    pub tokens: Option<String>,

    /// Serve other machines without access control. Anyone who reaches the node can then change and delete all likes. This
    /// setting never turns access control off
    #[arg(
        long,
        env = "LIKEWISE_OPEN",
        value_name = "BOOL",
        value_parser = BoolishValueParser::new(),
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true"
    )]
    pub open: Option<bool>,

    /// File with the public keys (JWK Set) of your identity provider. Users with a JWT from that provider can read the
    /// likes of posts, and write their own likes. If your site has its own login, create the file with
    /// `likewise keygen --jwt FILE`
    #[arg(long, env = "LIKEWISE_JWKS_FILE", value_name = "FILE")]
    pub jwks_file: Option<PathBuf>,

    /// URL at which your identity provider publishes its public keys (JWK Set). Use it instead of --jwks-file. The node
    /// fetches the keys again when they change
    #[arg(long, env = "LIKEWISE_JWKS_URL", value_name = "URL", hide_env_values = true)]
    pub jwks_url: Option<String>,

    /// File with the CA certificates (PEM) to trust for --jwks-url, instead of the public CAs
    #[arg(long, env = "LIKEWISE_JWKS_CA_FILE", value_name = "FILE")]
    pub jwks_ca_file: Option<PathBuf>,

    /// Issuer (`iss`) that JWTs must have. By default, the node does not check the issuer
    #[arg(long, env = "LIKEWISE_JWT_ISSUER", value_name = "TEXT")]
    pub jwt_issuer: Option<String>,

    /// Audience (`aud`) that JWTs must have. If you repeat the flag, a JWT needs one of the audiences. By default, the
    /// node refuses JWTs that have an audience
    #[arg(long, env = "LIKEWISE_JWT_AUDIENCE", value_name = "TEXT", value_delimiter = ',')]
    #[serde(default, deserialize_with = "one_or_many")]
    pub jwt_audience: Option<Vec<String>>,

    /// Claim that holds the audience, if it is not `aud`. Use `client_id` for the access tokens of Amazon Cognito
    #[arg(long, env = "LIKEWISE_JWT_AUDIENCE_CLAIM", value_name = "NAME")]
    pub jwt_audience_claim: Option<String>,

    /// Claim that holds the user's id, if it is not `sub`. The id can be a string or an integer
    #[arg(long, env = "LIKEWISE_JWT_USER_CLAIM", value_name = "NAME")]
    pub jwt_user_claim: Option<String>,

    /// Let a JWT like only the posts whose ids are in its claim `posts`. Of other posts, the JWT then shows only its
    /// user's likes, the counts of the posts in its claim `counts`, and what --public shows. A JWT with `posts` and without
    /// a user is for a guest, and reads only counts
    #[arg(
        long,
        env = "LIKEWISE_JWT_POSTS",
        value_name = "BOOL",
        value_parser = BoolishValueParser::new(),
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true"
    )]
    pub jwt_posts: Option<bool>,

    /// What clients can read without a token: `counts` allows the counts of posts, and `likers` also allows the users
    /// who like a post. Everything else then needs a token
    #[arg(long, env = "LIKEWISE_PUBLIC", value_name = "WHAT")]
    pub public: Option<String>,

    /// Let readers like posts without an account. A browser gets a user id and a token from POST /v1/visitors. This
    /// setting turns access control on, so your back end then needs a token too. Before a single node grows into a
    /// cluster, give all nodes the file anonymous.key from its data folder as --anonymous-secret-file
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

    /// File with the secret that signs anonymous tokens, from `likewise keygen`. By default, a cluster derives the
    /// secret from --cluster-key-file, and a single node keeps one in its data folder
    #[arg(long, env = "LIKEWISE_ANONYMOUS_SECRET_FILE", value_name = "FILE")]
    pub anonymous_secret_file: Option<PathBuf>,

    /// Anonymous user ids that one IP address can get from this node in a day. An IPv6 /64 network counts as one
    /// address
    #[arg(long, env = "LIKEWISE_ANONYMOUS_PER_DAY", value_name = "COUNT")]
    pub anonymous_per_day: Option<u32>,

    /// Let visitors like only the posts whose ids begin with this prefix, such as blog/. A visitor is a client with a
    /// JWT, an anonymous token or no token. Can be repeated
    #[arg(long, env = "LIKEWISE_VISITOR_PREFIXES", value_name = "PREFIX", value_delimiter = ',')]
    pub visitor_prefixes: Option<Vec<String>>,

    /// Don't let visitors see who gave a like of this kind. Visitors still see the counts and their own likes.
    /// The value can also be a group such as `vote:`, or * for all kinds. Can be repeated
    #[arg(long, env = "LIKEWISE_PRIVATE_KINDS", value_name = "KIND", value_delimiter = ',')]
    pub private_kinds: Option<Vec<String>>,

    /// Accept only likes of this kind, or of a group such as `vote:`. List the default kind `like` too if you use it.
    /// By default, the node accepts all kinds. Can be repeated
    #[arg(long, env = "LIKEWISE_KINDS", value_name = "KIND", value_delimiter = ',')]
    pub kinds: Option<Vec<String>>,

    /// Likes and unlikes that one visitor can send to this node in a day. A visitor is a client with a JWT, an
    /// anonymous token or no token
    #[arg(long, env = "LIKEWISE_VISITOR_CHANGES_PER_DAY", value_name = "COUNT")]
    pub visitor_changes_per_day: Option<u32>,

    /// Time in each minute that this node may spend on the lists, queries and streams of one visitor
    #[arg(long, env = "LIKEWISE_VISITOR_WORK_PER_MINUTE", value_name = "TIME")]
    pub visitor_work_per_minute: Option<String>,

    /// Different kinds of likes that one visitor can add to a post
    #[arg(long, env = "LIKEWISE_VISITOR_KINDS_MAX", value_name = "COUNT")]
    pub visitor_kinds_max: Option<u32>,

    /// HTTP requests that one visitor can have in progress. The visitor can also open as many Redis connections
    #[arg(long, env = "LIKEWISE_VISITOR_REQUESTS_MAX", value_name = "COUNT")]
    pub visitor_requests_max: Option<u32>,

    /// Event streams that one visitor can have open. Streams of changes and streams of counts each have this limit
    #[arg(long, env = "LIKEWISE_VISITOR_STREAMS_MAX", value_name = "COUNT")]
    pub visitor_streams_max: Option<u32>,

    /// Maximum number of client connections. A further client replaces an idle one, or else gets status 503. The default
    /// is one for each 48KiB of the memory limit, as far as the limit of open files allows, and at most 100000. By default,
    /// the Redis port takes more clients while the node has memory to spare
    #[arg(long, env = "LIKEWISE_CONNECTIONS_MAX", value_name = "COUNT")]
    pub connections_max: Option<u32>,

    /// Memory for the unfinished requests and the unread responses of all clients. The default is a sixteenth of the
    /// memory limit, but at least 8MiB and at most 64MiB
    #[arg(long, env = "LIKEWISE_BUFFERS_MAX", value_name = "SIZE")]
    pub buffers_max: Option<String>,

    /// How long a client connection may be idle before the node closes it. Use a longer time than the idle timeout of
    /// your load balancer
    #[arg(long, env = "LIKEWISE_IDLE_TIMEOUT", value_name = "TIME")]
    pub idle_timeout: Option<String>,

    /// File with the TLS certificate and its chain (PEM). The node reloads the file when it changes, and on SIGHUP
    #[arg(long, env = "LIKEWISE_TLS_CERTIFICATE_FILE", value_name = "FILE")]
    pub tls_certificate_file: Option<PathBuf>,

    /// File with the private key of the certificate (PEM)
    #[arg(long, env = "LIKEWISE_TLS_KEY_FILE", value_name = "FILE")]
    pub tls_key_file: Option<PathBuf>,

    /// Web origin whose pages can call this node from a browser, such as https://shop.example, or * for all origins.
    /// Can be repeated
    #[arg(long, env = "LIKEWISE_CORS_ORIGINS", value_name = "ORIGIN", value_delimiter = ',')]
    pub cors_origins: Option<Vec<String>>,

    /// Requests per second that one IP address can send. Further requests get status 429. An IPv6 /64 network counts as
    /// one address, and a bulk write counts as one request. The limit applies to your back end too. By default, there
    /// is no limit
    #[arg(long, env = "LIKEWISE_RATE_LIMIT", value_name = "COUNT")]
    pub rate_limit: Option<u32>,

    /// Requests that one IP address can send in a burst. The default is the value of --rate-limit
    #[arg(long, env = "LIKEWISE_RATE_LIMIT_BURST", value_name = "COUNT")]
    pub rate_limit_burst: Option<u32>,

    /// IP address or network of your proxy, such as 10.0.0.0/8. For requests from there, the node takes the client's
    /// address from the header X-Forwarded-For. Can be repeated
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

    /// How long the node keeps serving after a stop signal. Meanwhile /readyz reports "not ready", so that load
    /// balancers stop sending requests
    #[arg(long, env = "LIKEWISE_DRAIN_DELAY", value_name = "TIME")]
    pub drain_delay: Option<String>,

    /// Log format: human or json
    #[arg(long, env = "LIKEWISE_LOG_FORMAT", value_name = "FORMAT")]
    pub log_format: Option<String>,

    /// Log level: error, warn, info, debug or trace. You can also give a filter such as `info,likewise::node=debug`
    #[arg(long, env = "LIKEWISE_LOG", value_name = "FILTER")]
    pub log: Option<String>,

    /// OpenTelemetry collector that receives traces (OTLP over HTTP), such as http://127.0.0.1:4318. By default, the
    /// node records no traces
    #[arg(long, env = "LIKEWISE_TRACE_ENDPOINT", value_name = "URL")]
    pub trace_endpoint: Option<String>,

    /// Share of the requests that start a trace, from 0 to 1. A request that is already part of a trace always
    /// continues that trace
    #[arg(long, env = "LIKEWISE_TRACE_RATIO", value_name = "RATIO")]
    pub trace_ratio: Option<Ratio>,
}

/// The headings of the help, each with its first setting.
pub const HEADINGS: [(&str, &str); 9] = [
    ("name", "Node"),
    ("cluster-name", "Cluster"),
    ("shards", "Shards"),
    ("consistency", "Consistency"),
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
            backup_keep: Some("7d".to_owned()),
            erase_within: Some("24h".to_owned()),
            cluster_name: Some("likewise".to_owned()),
            expect_nodes: Some(1),
            insecure: Some(false),
            open: Some(false),
            consistency: Some(Consistency::Local.as_str().to_owned()),
            jwt_posts: Some(false),
            anonymous: Some(false),
            anonymous_per_day: Some(visitor.anonymous_per_day),
            visitor_changes_per_day: Some(visitor.changes_per_day),
            visitor_work_per_minute: Some(
                humantime::format_duration(visitor.work_per_minute).to_string(),
            ),
            visitor_kinds_max: Some(visitor.kinds_max),
            visitor_requests_max: Some(visitor.requests_max),
            visitor_streams_max: Some(visitor.streams_max),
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
            problem: syntax::explain(&error.message().replace('\n', ", ")),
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

/// Reads a setting that is a string, or a list of strings.
fn one_or_many<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Option<Vec<String>>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected a string or a list of strings")]
    enum Texts {
        One(String),
        Many(Vec<String>),
    }
    Ok(Some(match Deserialize::deserialize(from)? {
        Texts::One(text) => vec![text],
        Texts::Many(texts) => texts,
    }))
}
