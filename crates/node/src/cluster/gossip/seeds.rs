//! The seeds: addresses of nodes through which this one joins the cluster.
//!
//! They come from the setting `join`, whose names are resolved again before each attempt, and from the file `peers`
//! in the data folder, where the node saves the addresses of the other members. With that file, a restarted node
//! finds the cluster even if the configured seeds are gone.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::time::timeout;

/// Addresses to contact in one attempt. Further ones are left out: any member knows all the others.
const ADDRESSES_MAX: usize = 64;

/// Time limit for resolving a name. After that, the name is skipped until the next attempt.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

/// Time between two warnings about the same name. A node that is alone tries its seeds far more often.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// The file in the data folder with the addresses of the other members, one in each line.
pub(crate) const PEERS_NAME: &str = "peers";

/// Bytes of that file. A longer one is ignored.
const PEERS_BYTES_MAX: u64 = 64 << 10;

/// The seeds of a node.
#[derive(Debug)]
pub(crate) struct Seeds {
    /// Names and addresses from the settings.
    names: Vec<String>,
    /// Addresses that were saved before this start.
    saved: Vec<SocketAddr>,
    /// When each of `names` was last warned about.
    warned: Mutex<BTreeMap<String, Instant>>,
}

/// What the seeds stand for at one moment.
pub(crate) struct Resolved {
    pub(crate) addresses: Vec<SocketAddr>,
    /// The names from the settings, without those that stand only for this node.
    pub(crate) other_names: Vec<String>,
}

impl Seeds {
    /// The seeds from the settings, and those that were saved in the data folder.
    pub(crate) fn new(names: Vec<String>, folder: Option<&std::path::Path>) -> Self {
        let file = folder.map(|folder| folder.join(PEERS_NAME));
        let text = file.as_ref().and_then(|file| {
            let is_small = std::fs::metadata(file).is_ok_and(|file| file.len() <= PEERS_BYTES_MAX);
            is_small.then(|| std::fs::read_to_string(file).ok()).flatten()
        });
        let saved = parse_saved(text.as_deref().unwrap_or_default());
        Self { names, saved, warned: Mutex::default() }
    }

    /// Whether there are no seeds at all.
    pub(crate) fn is_empty(&self) -> bool {
        self.names.is_empty() && self.saved.is_empty()
    }

    /// Resolves all seeds. `own` is the address of this node.
    pub(crate) async fn resolve(&self, own: Option<SocketAddr>) -> Resolved {
        let mut found: BTreeSet<SocketAddr> = self.saved.iter().copied().collect();
        let mut other_names = Vec::new();
        for name in &self.names {
            let addresses = self.look_up(name).await;
            if addresses.is_empty() || addresses.iter().any(|&address| Some(address) != own) {
                other_names.push(name.clone());
            }
            found.extend(addresses);
        }
        Resolved { addresses: found.into_iter().take(ADDRESSES_MAX).collect(), other_names }
    }

    async fn look_up(&self, name: &str) -> Vec<SocketAddr> {
        match timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host(name)).await {
            Ok(Ok(addresses)) => return addresses.map(canonical).take(ADDRESSES_MAX).collect(),
            Ok(Err(error)) => self.warn(name, &error.to_string()),
            Err(_) => self.warn(name, "timed out"),
        }
        Vec::new()
    }

    fn warn(&self, name: &str, error: &str) {
        if self.allows_warning(name, Instant::now()) {
            tracing::warn!(
                name,
                error,
                "can't resolve a seed; still trying: check --join and the name server"
            );
        }
    }

    fn allows_warning(&self, name: &str, now: Instant) -> bool {
        let mut warned = self.warned.lock();
        let is_due = warned.get(name).is_none_or(|&last| now >= last + WARNING_INTERVAL);
        if is_due {
            warned.insert(name.to_owned(), now);
        }
        is_due
    }
}

/// Parses the saved addresses. They are only a hint, so invalid lines are skipped.
pub(crate) fn parse_saved(text: &str) -> Vec<SocketAddr> {
    text.lines().filter_map(|line| line.parse().ok()).take(ADDRESSES_MAX).collect()
}

/// Converts an IPv4-mapped IPv6 address to IPv4. Otherwise, the same node could have two addresses.
pub fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn seeds_are_the_configured_names_and_the_saved_addresses() {
        let folder = tempfile::tempdir().unwrap();
        let empty = Seeds::new(Vec::new(), Some(folder.path()));
        assert!(empty.is_empty());
        std::fs::write(folder.path().join(PEERS_NAME), "127.0.0.1:2\n").unwrap();
        let seeds = Seeds::new(vec!["127.0.0.1:1".to_owned()], Some(folder.path()));
        let found: Vec<String> = seeds
            .resolve(None)
            .await
            .addresses
            .into_iter()
            .map(|found| found.to_string())
            .collect();
        assert_eq!(found, ["127.0.0.1:1", "127.0.0.1:2"]);
        assert_eq!(seeds.resolve(None).await.other_names, ["127.0.0.1:1"]);
        assert!(seeds.resolve("127.0.0.1:1".parse().ok()).await.other_names.is_empty());
    }

    #[test]
    fn each_name_gets_one_warning_a_minute() {
        let seeds = Seeds::new(Vec::new(), None);
        let now = Instant::now();
        assert!(seeds.allows_warning("a:1", now));
        assert!(seeds.allows_warning("b:1", now));
        assert!(!seeds.allows_warning("a:1", now + WARNING_INTERVAL / 2));
        assert!(seeds.allows_warning("a:1", now + WARNING_INTERVAL));
    }

    #[test]
    fn invalid_lines_of_the_file_are_skipped() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(PEERS_NAME), b"\xff\xfe").unwrap();
        assert!(Seeds::new(Vec::new(), Some(folder.path())).is_empty());
        std::fs::write(folder.path().join(PEERS_NAME), "what\n127.0.0.1:9\n").unwrap();
        assert_eq!(Seeds::new(Vec::new(), Some(folder.path())).saved.len(), 1);
    }

    #[test]
    fn a_mapped_address_becomes_ipv4() {
        assert_eq!(
            canonical("[::ffff:10.0.0.1]:5".parse().unwrap()),
            "10.0.0.1:5".parse().unwrap()
        );
    }
}
