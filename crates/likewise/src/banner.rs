//! The message that a node prints when it is ready: its addresses, its data and what to try next.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;
use std::time::Duration;

use likewise_access::AccessSettings;
use likewise_journal::recovery::Recovery;
use likewise_replica::cluster::copies::CopySettings;
use likewise_state::state::Totals;

use crate::{Config, Server};

/// What a node of a cluster says about `--min-copies 1`.
const ONE_COPY: &str =
    "one copy: unlikes can be lost, and likes with a disk; use --voters without --min-copies";

/// The banner; printed by its `Display`.
pub struct Banner<'a> {
    /// The name of the node.
    pub name: &'a str,
    /// The address for HTTP.
    pub address: SocketAddr,
    /// The address for Redis clients, if they are served.
    pub redis: Option<SocketAddr>,
    /// The address for probes and metrics, if they have their own.
    pub monitoring: Option<SocketAddr>,
    /// Whether clients use TLS.
    pub tls: bool,
    /// What clients can do without a token, and which tokens there are.
    pub access: &'a AccessSettings,
    /// The address for other nodes, if it is in a cluster.
    pub cluster: Option<SocketAddr>,
    /// Its zone, and how many zones must have a write.
    pub copies: &'a CopySettings,
    /// The data folder, or `None` for a node in memory.
    pub data: Option<&'a Path>,
    /// What was recovered from there.
    pub recovery: Option<&'a Recovery>,
    /// The target of the node's own backup.
    pub backup: Option<&'a Path>,
    /// The current number of likes, posts and users.
    pub totals: Totals,
    /// Warnings about the settings and the host.
    pub warnings: &'a [String],
    /// How long the node took to start.
    pub took: Duration,
}

/// The URL at which this machine reaches a node that listens on `address`, which may mean all addresses.
#[must_use]
pub fn url(address: SocketAddr, tls: bool) -> String {
    let scheme = if tls { "https" } else { "http" };
    format!("{scheme}://{}", reachable(address))
}

fn redis_url(address: SocketAddr, tls: bool) -> String {
    let scheme = if tls { "rediss" } else { "redis" };
    format!("{scheme}://{}", reachable(address))
}

/// Replaces the address that means all addresses by a loopback address.
fn reachable(address: SocketAddr) -> SocketAddr {
    let ip = match address.ip() {
        ip if !ip.is_unspecified() => ip,
        IpAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
    };
    SocketAddr::new(ip, address.port())
}

impl fmt::Display for Banner<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let url = url(self.address, self.tls);
        writeln!(f, "likewise {} · node {}", env!("CARGO_PKG_VERSION"), self.name)?;
        writeln!(f, "  serving  {url}")?;
        if let Some(address) = self.redis {
            writeln!(f, "  redis    {}", redis_url(address, self.tls))?;
        }
        if let Some(address) = self.monitoring {
            writeln!(f, "  probes   {}", self::url(address, self.tls))?;
        }
        if let Some(address) = self.cluster {
            writeln!(f, "  cluster  {address}")?;
        }
        if let Some(zone) = &self.copies.zone {
            writeln!(f, "  zone     {zone}")?;
        }
        if self.copies.min_copies > 1 {
            writeln!(f, "  copies   each write waits for {} copies", self.copies.min_copies)?;
        }
        if self.acknowledges_one_copy() {
            writeln!(f, "  copies   {ONE_COPY}")?;
        }
        match (self.data, self.recovery) {
            (Some(folder), Some(recovery)) => {
                write!(f, "  data     {} · ", folder.display())?;
                self.recovered(recovery, f)?;
            }
            (Some(folder), None) => writeln!(f, "  data     {}", folder.display())?,
            (None, _) => writeln!(f, "  data     in memory: lost when the node stops")?,
        }
        if let Some(target) = self.backup {
            writeln!(f, "  backup   {}", target.display())?;
        }
        self.public(f)?;
        for warning in self.warnings {
            writeln!(f, "  WARNING  {warning}")?;
        }
        writeln!(f, "  try      curl {}", self.example(&url))?;
        writeln!(f, "  open     {url}/ui/")?;
        writeln!(f, "  ready in {} ms", self.took.as_millis())
    }
}

impl<'a> Banner<'a> {
    /// The banner of a server with this configuration.
    #[must_use]
    pub fn of(
        server: &'a Server,
        config: &'a Config,
        warnings: &'a [String],
        took: Duration,
    ) -> Self {
        Self {
            name: server.node().name(),
            address: server.http_address(),
            redis: server.redis_address(),
            monitoring: server.monitoring_address(),
            tls: config.middleware.tls.is_some(),
            access: &config.access,
            cluster: server.cluster_address(),
            copies: &config.copies,
            data: config.data.as_deref(),
            recovery: server.recovery(),
            backup: config.backup.as_ref().map(|backup| backup.target.as_path()),
            totals: server.node().state().totals(),
            warnings,
            took,
        }
    }

    /// Logs the same as an event, for JSON logs.
    pub fn log(&self) {
        for warning in self.warnings {
            tracing::warn!("{warning}");
        }
        if self.acknowledges_one_copy() {
            tracing::info!("{ONE_COPY}");
        }
        tracing::info!(
            node = self.name,
            url = url(self.address, self.tls),
            redis = self.redis.map(|address| redis_url(address, self.tls)),
            monitoring = self.monitoring.map(|address| url(address, self.tls)),
            cluster = self.cluster.map(|address| address.to_string()),
            zone = self.copies.zone.as_deref(),
            min_copies = self.copies.min_copies,
            data = self.data.map(|folder| folder.display().to_string()),
            likes = self.totals.likes,
            posts = self.totals.posts,
            users = self.totals.users,
            milliseconds = self.took.as_millis() as u64,
            "ready"
        );
    }

    /// Whether an operator may expect that the cluster keeps each acknowledged write if one disk is lost.
    const fn acknowledges_one_copy(&self) -> bool {
        self.cluster.is_some() && self.data.is_some() && self.copies.min_copies == 1
    }

    /// The line about what anyone can do on a node with access control, if anything.
    fn public(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reads = self.access.visitors.public.map(|level| format!("read {}", level.as_str()));
        let likes = self.access.anonymous.then(|| "like anonymously".to_owned());
        let allowed: Vec<String> = reads.into_iter().chain(likes).collect();
        if allowed.is_empty() {
            return Ok(());
        }
        let rest = match self.access.has_tokens() {
            true => "",
            false => "; to import, delete or back up, set --tokens-file",
        };
        writeln!(f, "  public   anyone can {}{rest}", allowed.join(" and "))
    }

    /// The arguments of a `curl` command that works on this node.
    fn example(&self, url: &str) -> String {
        let like = format!("{url}/v1/posts/hello/likes/you");
        if self.access.is_open() {
            format!("-X PUT {like}")
        } else if self.access.has_credentials() {
            format!(r#"-X PUT -H "Authorization: Bearer $LIKEWISE_TOKEN" {like}"#)
        } else if self.access.anonymous {
            format!("-X POST {url}/v1/visitors")
        } else {
            format!("{url}/v1/posts/hello")
        }
    }

    fn recovered(&self, recovery: &Recovery, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if recovery.created && self.totals.likes == 0 {
            return writeln!(f, "new");
        }
        let counted =
            |count: u64, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        // The totals count a post once for each of its kinds, so the number of posts would mislead.
        let Totals { likes, users, .. } = self.totals;
        let likes = counted(likes, "like");
        if recovery.created {
            return writeln!(f, "new, with {likes} from the backup or from peers");
        }
        write!(f, "recovered {likes} by {} from ", counted(users, "user"))?;
        let records = counted(recovery.records, "journal record");
        match &recovery.snapshot {
            Some(file) => writeln!(f, "{file} and {records}"),
            None => writeln!(f, "{records}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_url_of_a_node_on_all_addresses_is_reachable() {
        assert_eq!(url("0.0.0.0:80".parse().unwrap(), false), "http://127.0.0.1:80");
        assert_eq!(url("[::]:80".parse().unwrap(), false), "http://[::1]:80");
        assert_eq!(url("192.0.2.1:80".parse().unwrap(), true), "https://192.0.2.1:80");
    }

    #[test]
    fn warnings_come_before_the_example() {
        let mut banner = Banner {
            backup: None,
            name: "n",
            address: "0.0.0.0:80".parse().unwrap(),
            redis: None,
            monitoring: None,
            tls: false,
            access: &AccessSettings::default(),
            cluster: None,
            copies: &CopySettings::default(),
            data: None,
            recovery: None,
            totals: Totals::default(),
            warnings: &[],
            took: Duration::ZERO,
        };
        assert!(!banner.to_string().contains("WARNING"));
        let warnings = ["one".to_owned(), "two".to_owned()];
        banner.warnings = &warnings;
        let text = banner.to_string();
        assert!(text.contains("stops\n  WARNING  one\n  WARNING  two\n  try  "), "{text}");
    }
}
