//! Tells the cluster how this node is set up, and warns in the log of new findings of the check.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use likewise_api::check::names::Name;
use likewise_check::facts::{Digests, Setup, Shared};
use likewise_check::report::Finding;
use likewise_keeper::keeper::Report;
use likewise_node::cluster::Cluster;
use likewise_node::cluster::keys::secret::Secret;
use likewise_replica::cluster::health::Wait;
use likewise_replica::cluster::voters::Voters;
use likewise_server::api::ApiConfig;
use likewise_server::http::middleware::cors::CorsOrigins;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::exposure;
use super::identity::visitor_settings;
use super::surroundings::Surroundings;
use crate::config::Config;
use crate::hosting;

/// The time between two looks at the setup.
const INTERVAL: Duration = Duration::from_secs(1);

const DAY_SECONDS: i64 = 86_400;

/// Watches the setup of one node.
pub(super) struct Checker {
    config: Config,
    api: ApiConfig,
    secret: Arc<Secret>,
    cluster: Cluster,
    backup: Option<Report>,
    short_lived_folder: Option<String>,
    has_backup_on_data_disk: bool,
    surroundings: Surroundings,
    /// The current findings that the operator has been warned of, each with its nodes and its harm. Another harm
    /// comes with other advice, so the log then repeats the finding.
    warned: BTreeSet<(Name, Vec<String>, &'static str)>,
}

impl Checker {
    /// Tells the cluster the first setup. The data folder must exist.
    pub(super) fn start(
        config: Config,
        api: ApiConfig,
        secret: Arc<Secret>,
        cluster: Cluster,
        backup: Option<Report>,
    ) -> Self {
        let short_lived_folder = config.data.as_deref().and_then(hosting::short_lived_folder);
        let surroundings = Surroundings::default().measure_again(&config, cluster.node());
        let checker = Self {
            has_backup_on_data_disk: hosting::backup_on_data_disk(&config).is_some(),
            config,
            api,
            secret,
            cluster,
            backup,
            short_lived_folder,
            surroundings,
            warned: BTreeSet::new(),
        };
        checker.publish();
        checker
    }

    /// The findings for the log that have appeared since the last call.
    pub(super) fn new_findings(&mut self) -> Vec<Finding> {
        // The findings of a silent node would blame its setup for the missing peers.
        if self.cluster.node().why_silent().is_some() {
            return Vec::new();
        }
        let mut findings = self.cluster.check().findings;
        findings.retain(Finding::is_logged);
        let key = |finding: &Finding| (finding.name, finding.nodes.clone(), finding.harm);
        let warned = std::mem::replace(&mut self.warned, findings.iter().map(key).collect());
        findings.retain(|finding| !warned.contains(&key(finding)));
        findings
    }

    /// Keeps the setup current, and logs new findings.
    pub(super) async fn run(mut self) {
        let config = Arc::new(self.config.clone());
        let node = self.cluster.node().clone();
        let measure = |last: Surroundings| {
            let config = config.clone();
            let node = node.clone();
            spawn_blocking(move || last.measure_again(&config, &node))
        };
        let mut measuring = measure(self.surroundings.clone());
        loop {
            // A script may check the cluster as soon as this node is ready, so peers hear of that at once.
            let _ = timeout(INTERVAL, self.cluster.node().readiness_changed()).await;
            // A disk that hangs must not keep the peers from hearing of it, so the last measurement then stays in use.
            if measuring.is_finished() {
                self.surroundings = measuring.await.unwrap_or_default();
                measuring = measure(self.surroundings.clone());
            }
            self.publish();
            for finding in self.new_findings() {
                tracing::warn!(finding = finding.name.as_str(), "{finding}");
            }
        }
    }

    fn publish(&self) {
        let config = &self.config;
        let certificate_end = self.api.tls.as_ref().and_then(|tls| tls.now().end);
        self.cluster.publish_facts(Setup {
            expect_nodes: config.expect_nodes,
            voters: config.voters.iter().flat_map(Voters::names).cloned().collect(),
            is_shard_lost: self.cluster.node().health_report().wait() == Some(Wait::LostShard),
            is_open: config.access.is_open(),
            ways_in: exposure::ways_in(config),
            has_exposed_cluster_port: config
                .cluster
                .as_ref()
                .is_some_and(exposure::has_exposed_port),
            lacks_cluster_key: config.cluster.is_some() && !self.secret.is_secret(),
            has_unlimited_guests: config.access.claims.limits_posts
                && config.access.anonymous
                && config.access.visitors.prefixes.is_empty(),
            short_lived_folder: self.short_lived_folder.clone(),
            missing_file: self.surroundings.missing_file.clone(),
            is_folder_gone: self.surroundings.is_folder_gone,
            disk_free_mib: self.surroundings.disk_free_mib,
            lower_memory_limit_mib: self.surroundings.lower_memory_limit_mib,
            certificate_days: certificate_end.map(days_until),
            has_unloaded_file: self.api.stale_files.get() > 0,
            digests: self.digests(),
            own_backup: self.backup.as_ref().map(|backup| {
                backup.facts(self.cluster.node().state(), self.has_backup_on_data_disk)
            }),
        });
    }

    fn digests(&self) -> Digests {
        let Self { config, secret, .. } = self;
        let access = &self.api.access;
        let origins = match &config.middleware.cors {
            None => Vec::new(),
            Some(CorsOrigins::Any) => vec![b"*".as_slice()],
            Some(CorsOrigins::Listed(origins)) => origins.iter().map(AsRef::as_ref).collect(),
        };
        let voters = config.voters.iter().flat_map(Voters::names);
        let mut digests = vec![
            (Shared::ClusterKeys, secret.digest_of_keys()),
            (Shared::CorsOrigins, secret.digest_of(origins)),
            (Shared::Kinds, secret.digest_of(config.kinds.entries())),
            (Shared::Voters, secret.digest_of(voters)),
        ];
        // An open node has its own finding, and would differ in all of these.
        if !access.is_open() {
            let visitors = access.visitors();
            let mut jwts = access.accepted_jwts();
            jwts.extend(config.access.jwks_url.as_ref().map(|url| url.to_string().into_bytes()));
            digests.extend([
                (Shared::Tokens, secret.digest_of(access.accepted_tokens())),
                (Shared::JwtKeys, secret.digest_of(jwts)),
                (Shared::Anonymous, config.access.anonymous.into()),
                (Shared::Public, secret.digest_of(visitors.public.map(|reads| reads.as_str()))),
                (Shared::VisitorPrefixes, secret.digest_of(&visitors.prefixes)),
            ]);
        }
        digests.extend(
            access
                .anonymous_secrets()
                .and_then(Result::ok)
                .map(|secrets| (Shared::AnonymousSecrets, secrets.digest())),
        );
        let private_kinds = visitor_settings(&config.access, access).private_kinds;
        digests.extend(private_kinds.map(|digest| (Shared::PrivateKinds, digest)));
        digests.into_iter().collect()
    }
}

/// The whole days until a time. The number is negative for a time in the past.
fn days_until(time: SystemTime) -> i64 {
    match time.duration_since(SystemTime::now()) {
        Ok(left) => left.as_secs().cast_signed() / DAY_SECONDS,
        Err(_) => -1,
    }
}
