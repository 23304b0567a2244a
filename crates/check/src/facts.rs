//! What a node tells its peers about itself.
//!
//! The facts travel as JSON, and a node ignores the fields that it does not know. A later release may add a field, whose
//! default must then cause no finding.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// How long a served backup counts: a day, and two hours for a daily job that is late.
pub const BACKUP_AGE_MAX: Duration = Duration::from_hours(26);

/// All facts of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Facts {
    /// How the node is set up.
    pub setup: Setup,
    /// The health of the node with its cause, as in "unsure: …", unless the node is current.
    pub not_current: Option<String>,
    /// Why the disk of the node takes no writes.
    pub not_writable: Option<String>,
    /// Why the node can't store a new like, whatever the cause, as in "the memory is full".
    pub refusal: Option<String>,
    /// The zones that would get a write of the node now.
    pub zones: usize,
    /// Whether the node is an active voter. Release 0.10.0 does not tell that.
    pub has_vote: Option<bool>,
    /// Whether posts are moving to or from the node.
    pub is_moving: bool,
    /// Whether the node has served a backup or a follower within [`BACKUP_AGE_MAX`].
    pub has_served_backup: bool,
    /// The share of its memory for likes that the node has used, if its system tells that.
    pub memory_percent: Option<u64>,
    /// The size of the newest snapshot, in MiB.
    pub snapshot_mib: u64,
}

/// The settings of a node, and what it has found in its files and on its machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Setup {
    /// The setting `expect-nodes`.
    pub expect_nodes: usize,
    /// The sorted names of the voters, which are none without that setting.
    pub voters: Vec<String>,
    /// Whether the node waits for the operator, because all voters of its shard have returned empty.
    pub is_shard_lost: bool,
    /// Whether the node has no access control.
    pub is_open: bool,
    /// How strangers can reach the node: its addresses for clients outside loopback, and phrases such as "through the
    /// proxy in --trusted-proxies".
    #[serde(rename = "exposed_addresses")]
    pub ways_in: Vec<String>,
    /// Whether the node listens for peers, or advertises its cluster port, on an address outside loopback.
    pub has_exposed_cluster_port: bool,
    /// Whether the node listens for peers, and has no cluster key.
    pub lacks_cluster_key: bool,
    /// Whether a JWT is only for some posts, while an anonymous id can like every post.
    pub has_unlimited_guests: bool,
    /// The data folder and why it will not last, as in "/data is an emptyDir, …".
    pub short_lived_folder: Option<String>,
    /// A file that the next start needs, and that is no longer in the data folder as the node has written it.
    pub missing_file: Option<String>,
    /// Whether the data folder is gone or emptied, so that the next start would be that of an empty node.
    pub is_folder_gone: bool,
    /// The free space of the data folder's disk, in MiB.
    pub disk_free_mib: Option<u64>,
    /// The memory that the system allows the process, in MiB, if that is less than the node's `memory-max`.
    pub lower_memory_limit_mib: Option<u64>,
    /// The whole days for which the node's certificate is still valid. The number is negative after its end.
    pub certificate_days: Option<i64>,
    /// Whether the last attempt to load the tokens, the keys or the certificate has failed.
    pub has_unloaded_file: bool,
    /// The settings that must be the same on all nodes.
    pub digests: Digests,
    /// The backup of a node with the setting `backup`.
    pub own_backup: Option<OwnBackup>,
}

/// The backup that a node keeps of itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OwnBackup {
    /// The folder, or the address in S3.
    pub target: String,
    /// When the last restore point was stored, in seconds since 1970 by the clock of the node.
    pub stored: Option<i64>,
    /// Whether the target is on the disk of the data folder.
    pub is_on_data_disk: bool,
    /// Why the node can't write its backup.
    pub trouble: Option<BackupTrouble>,
    /// Whether the node's disk takes no writes, the backup is being written, and the target has all that the memory has.
    pub has_all: bool,
    /// The error with which deleting old backups fails. No like is missing then, so it is not a `trouble`.
    pub expiry_error: Option<String>,
    /// When the node has last read its backup back without finding damage, in seconds since 1970 by the clock of the node.
    pub read_back: Option<i64>,
    /// The damage that the node has found in its latest series, or the error with which reading that series fails.
    pub read_back_error: Option<String>,
}

/// A cause and its remedy. Both texts begin with a small letter, and have no full stop.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BackupTrouble {
    /// The cause.
    pub problem: String,
    /// What to do.
    pub remedy: String,
}

/// A digest for each setting that concerns a node. The digest of a secret is keyed, and does not reveal the secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digests(BTreeMap<String, u64>);

/// A setting that must be the same on all nodes, because a load balancer sends a client to any of them. The voters must be
/// the same only within a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "`Shared::key` names the settings")]
pub enum Shared {
    Tokens,
    JwtKeys,
    ClusterKeys,
    AnonymousSecrets,
    PrivateKinds,
    Anonymous,
    Public,
    VisitorPrefixes,
    CorsOrigins,
    Kinds,
    /// Only release 0.10.0 reads this digest. This release compares [`Setup::voters`].
    Voters,
}

impl Facts {
    /// Whether the node has lost its data folder, and a restart would end the outage without the loss of a like.
    ///
    /// A node that has lost only some files may refuse to start. A node that still takes writes has a renamed folder,
    /// and its next like would not be in the backup yet.
    pub(crate) fn is_mended_by_restart(&self) -> bool {
        let has_all = self.setup.own_backup.as_ref().is_some_and(|own| own.has_all);
        self.setup.is_folder_gone && self.not_writable.is_some() && has_all
    }
}

impl Shared {
    /// The name of the setting. Peers know a digest by this name, so the name must not change.
    pub(crate) const fn key(self) -> &'static str {
        match self {
            Self::Tokens => "tokens-file",
            Self::JwtKeys => "jwks-file",
            Self::ClusterKeys => "cluster-key-file",
            Self::AnonymousSecrets => "anonymous-secret-file",
            Self::PrivateKinds => "private-kinds",
            Self::Anonymous => "anonymous",
            Self::Public => "public",
            Self::VisitorPrefixes => "visitor-prefixes",
            Self::CorsOrigins => "cors-origins",
            Self::Kinds => "kinds",
            Self::Voters => "voters",
        }
    }
}

impl Digests {
    /// The digest of a setting, if the setting concerns the node.
    #[must_use]
    pub fn get(&self, setting: Shared) -> Option<u64> {
        self.0.get(setting.key()).copied()
    }
}

impl FromIterator<(Shared, u64)> for Digests {
    fn from_iter<T: IntoIterator<Item = (Shared, u64)>>(digests: T) -> Self {
        let named = digests.into_iter().map(|(setting, digest)| (setting.key().to_owned(), digest));
        Self(named.collect())
    }
}
