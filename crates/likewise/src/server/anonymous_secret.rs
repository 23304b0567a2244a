//! The secret of anonymous tokens, on a node without `--anonymous-secret-file`.
//!
//! | node | secret |
//! |---|---|
//! | in a cluster | derived from the cluster key file, so that all nodes have the same secret. A secret in the data folder still verifies |
//! | joining a cluster with the likes and the secret of its time alone | none: the node refuses to start, because the other nodes would reject its visitors |
//! | alone | in a file of the data folder, which the first start creates |
//! | alone and in memory | random: a restart loses the likes of the visitors too |

use std::path::Path;

use likewise_access::Access;
use likewise_access::anonymous::{self, Secrets};
use likewise_journal::disk::replace::replace_file;
use likewise_node::cluster::MEMBERS_NAME;
use likewise_node::cluster::keys::secret::Secret;

use crate::config::Config;
use crate::server::error::StartError;

pub(super) const NAME: &str = "anonymous.key";

/// Gives `access` its secret, if it needs one. The node must hold the lock of the data folder.
pub(super) fn provide(
    access: &mut Access,
    config: &Config,
    cluster_secret: &Secret,
    has_likes: bool,
) -> Result<(), StartError> {
    if !config.access.anonymous || config.access.anonymous_secret_file.is_some() {
        return Ok(());
    }
    let secrets = if config.cluster.is_some() {
        let key = cluster_secret.anonymous_key();
        let shared =
            Secrets::new(key.expect("the configuration requires a key file or a secret file"));
        match config.data.as_deref().filter(|folder| folder.join(NAME).exists()) {
            Some(folder) if has_likes && !folder.join(MEMBERS_NAME).exists() => {
                return Err(StartError::OwnAnonymousSecret(folder.join(NAME)));
            }
            // The visitors of this cluster may have tokens of both secrets.
            Some(folder) => shared.with_earlier(of_folder(folder)?),
            None => shared,
        }
    } else if let Some(folder) = &config.data {
        warn_of_time_in_cluster(folder);
        of_folder(folder)?
    } else {
        let mut secret = [0; 32];
        getrandom::fill(&mut secret).map_err(StartError::Random)?;
        Secrets::new(&secret)
    };
    access.set_anonymous_secrets(secrets);
    Ok(())
}

/// Only the key file has the secret with which a cluster has signed its tokens.
fn warn_of_time_in_cluster(folder: &Path) {
    let members = folder.join(MEMBERS_NAME);
    if members.exists() {
        tracing::warn!(
            "this node was in a cluster, and now lacks that cluster's secret for anonymous visitors, so they can't unlike \
             and can like again. To keep their ids, restart with --cluster 127.0.0.1:9293, the cluster's \
             --cluster-key-file, and its last --voters or --min-copies. To end this warning without that, delete {}",
            members.display()
        );
    }
}

fn of_folder(folder: &Path) -> Result<Secrets, StartError> {
    let file = folder.join(NAME);
    let failed = |source| StartError::AnonymousSecret { file: file.clone(), source };
    if !file.try_exists().map_err(failed)? {
        let text = anonymous::generate().map_err(StartError::Random)?;
        // The secret must be durable before the first token is signed.
        replace_file(folder, NAME, text.as_bytes()).map_err(failed)?;
    }
    Secrets::read(&file).map_err(StartError::Access)
}
