//! The file `members` in the data folder, in which a node [remembers](Remembered) the other members for its next start.
//!
//! The file is JSON with a version, and is replaced as a whole. A later release may add fields. The node also writes the
//! file `peers` of the [seeds](crate::cluster::gossip::seeds) from here. That file keeps the last addresses when all members are gone.

use std::fs::File;
use std::io::{self, Read};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use likewise_journal::disk::replace::replace_file;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::cluster::shard::Shard;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::membership::{Identity, Remembered};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::cluster::gossip::seeds::PEERS_NAME;
use crate::node::clock::since_1970;

/// The file in which a node of a cluster remembers the other members.
pub const MEMBERS_NAME: &str = "members";

const VERSION: u32 = 1;

/// Bytes of the file that are read. A thousand members with the longest names have less.
const BYTES_MAX: u64 = 8 << 20;

/// What a node keeps for its next start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Kept {
    pub(crate) members: Vec<Remembered>,
    /// Whether the node itself is a [learner](likewise_replica::cluster::health::Standing).
    pub(crate) is_learner: bool,
    /// The address of the node itself. A copy of the folder looks there for its [twin](crate::cluster::twins).
    pub(crate) address: Option<SocketAddr>,
}

#[derive(Serialize, Deserialize)]
struct Content {
    version: u32,
    /// Older files lack the fields that have a default.
    #[serde(default)]
    is_learner: bool,
    /// Older files lack this field.
    address: Option<SocketAddr>,
    members: Vec<Saved>,
}

/// A member in the file.
#[derive(Serialize, Deserialize)]
struct Saved {
    id: u64,
    incarnation: u64,
    address: SocketAddr,
    name: Option<String>,
    http: Option<String>,
    shard: Option<Shard>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    voters: Vec<String>,
    #[serde(default)]
    is_learner: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    in_memory: bool,
    #[serde(default)]
    is_inherited_peer: bool,
    has_left: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_left_for_good: bool,
    /// Since when it is down or has left, in seconds since 1970. `None` if it was active.
    gone_since: Option<u64>,
}

/// The members that the node knew before this start. Without a readable file, the node starts as if it knew none.
pub(crate) fn read(folder: &Path) -> Kept {
    let path = folder.join(MEMBERS_NAME);
    let mut bytes = Vec::new();
    let read = File::open(&path).and_then(|file| file.take(BYTES_MAX).read_to_end(&mut bytes));
    match read.and_then(|_| decode(&bytes, since_1970().as_secs())) {
        Ok(kept) => kept,
        Err(error) if error.kind() == io::ErrorKind::NotFound => Kept::default(),
        Err(error) => {
            tracing::warn!(
                %error,
                file = %path.display(),
                "can't read the list of members, so this node does not know those that are down; `likewise members` at \
                 another node shows them"
            );
            Kept::default()
        }
    }
}

/// Starts a task that saves the latest list that is sent. A disk that hangs holds up this task and nothing else.
pub(crate) fn keep_saved(folder: PathBuf) -> watch::Sender<Kept> {
    let (sender, mut receiver) = watch::channel(Kept::default());
    tokio::spawn(async move {
        while receiver.changed().await.is_ok() {
            let kept = receiver.borrow_and_update().clone();
            let folder = folder.clone();
            if let Ok(Err(error)) = tokio::task::spawn_blocking(move || save(&folder, kept)).await {
                tracing::warn!(%error, "can't save the list of members; the next change of a member tries again");
            }
        }
    });
    sender
}

fn save(folder: &Path, kept: Kept) -> io::Result<()> {
    let active = kept.members.iter().filter(|member| member.gone_for.is_none());
    let addresses: String = active.map(|member| format!("{}\n", member.identity.address)).collect();
    // A node that is now alone keeps the last addresses: it may still find those members after a restart.
    if !addresses.is_empty() {
        replace_file(folder, PEERS_NAME, addresses.as_bytes())?;
    }
    replace_file(folder, MEMBERS_NAME, &encode(kept, since_1970().as_secs()))
}

fn encode(Kept { members, is_learner, address }: Kept, now: u64) -> Vec<u8> {
    let saved = |member: Remembered| Saved {
        id: member.identity.node.0,
        incarnation: member.identity.incarnation,
        address: member.identity.address,
        name: member.name,
        http: member.http,
        shard: member.shard,
        voters: member.voters.map(|list| list.names().to_vec()).unwrap_or_default(),
        is_learner: member.is_learner,
        in_memory: !member.has_disk,
        is_inherited_peer: member.is_inherited_peer,
        has_left: member.has_left,
        has_left_for_good: member.has_left_for_good,
        gone_since: member.gone_for.map(|time| now.saturating_sub(time.as_secs())),
    };
    let content = Content {
        version: VERSION,
        is_learner,
        address,
        members: members.into_iter().map(saved).collect(),
    };
    serde_json::to_vec_pretty(&content).expect("the members serialize to JSON")
}

fn decode(bytes: &[u8], now: u64) -> io::Result<Kept> {
    let Content { version, is_learner, address, members } = serde_json::from_slice(bytes)?;
    if version != VERSION {
        return Err(io::Error::other(format!("the file has version {version}, not {VERSION}")));
    }
    let remembered = |saved: Saved| Remembered {
        identity: Identity {
            node: NodeId(saved.id),
            incarnation: saved.incarnation,
            address: saved.address,
        },
        name: saved.name,
        http: saved.http,
        shard: saved.shard,
        voters: Voters::new(saved.voters).ok(),
        is_learner: saved.is_learner,
        has_disk: !saved.in_memory,
        is_inherited_peer: saved.is_inherited_peer,
        has_left: saved.has_left,
        has_left_for_good: saved.has_left_for_good,
        // If the clock has stepped back, the member is remembered for longer.
        gone_for: saved.gone_since.map(|since| Duration::from_secs(now.saturating_sub(since))),
    };
    Ok(Kept { members: members.into_iter().map(remembered).collect(), is_learner, address })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Version 1 of the file. Never change this text: every later release must read it.
    const VERSION_1: &str = r#"{"version": 1, "members": [{"id": 7, "incarnation": 2, "address": "10.0.0.7:9293",
        "name": "third", "http": "10.0.0.7:8080", "shard": "a", "has_left": false, "gone_since": 1000}]}"#;

    fn third(gone_for: Option<u64>) -> Remembered {
        let address = "10.0.0.7:9293".parse().unwrap();
        Remembered {
            identity: Identity { node: NodeId(7), incarnation: 2, address },
            voters: None,
            has_left_for_good: false,
            name: Some("third".to_owned()),
            http: Some("10.0.0.7:8080".to_owned()),
            shard: Some("a".into()),
            is_learner: false,
            has_disk: true,
            is_inherited_peer: false,
            has_left: false,
            gone_for: gone_for.map(Duration::from_secs),
        }
    }

    fn kept<const N: usize>(members: [Remembered; N]) -> Kept {
        Kept { members: members.into(), is_learner: false, address: None }
    }

    #[test]
    fn a_member_ages_while_the_node_is_down() {
        assert_eq!(decode(VERSION_1.as_bytes(), 1_060).unwrap(), kept([third(Some(60))]));
        let written = encode(kept([third(Some(60)), third(None)]), 2_000);
        assert_eq!(decode(&written, 2_005).unwrap(), kept([third(Some(65)), third(None)]));
    }

    /// Release 0.11.0 has added these fields. Never change this text either.
    const LIST_AND_LEAVE: &str =
        r#""voters": ["a", "b"], "has_left": true, "has_left_for_good": true"#;

    #[test]
    fn the_list_and_the_final_leave_of_a_member_are_kept() {
        let voters = Voters::new(["a".into(), "b".into()]).ok();
        let left = kept([Remembered {
            voters,
            has_left: true,
            has_left_for_good: true,
            ..third(Some(0))
        }]);
        let text = VERSION_1.replace(r#""has_left": false"#, LIST_AND_LEAVE);
        assert_eq!(decode(text.as_bytes(), 1_000).unwrap(), left);
        assert_eq!(decode(&encode(left.clone(), 0), 0).unwrap(), left);
    }

    #[test]
    fn learners_stay_learners_through_a_restart() {
        let members = vec![Remembered { is_learner: true, is_inherited_peer: true, ..third(None) }];
        let learners = Kept { members, is_learner: true, address: None };
        assert_eq!(decode(&encode(learners.clone(), 0), 0).unwrap(), learners);
    }

    #[test]
    fn the_addresses_of_the_last_active_members_stay() {
        let folder = tempfile::tempdir().unwrap();
        save(folder.path(), kept([third(None)])).unwrap();
        assert_eq!(read(folder.path()), kept([third(None)]));
        save(folder.path(), kept([])).unwrap();
        assert_eq!(read(folder.path()), kept([]));
        let addresses = std::fs::read_to_string(folder.path().join(PEERS_NAME)).unwrap();
        assert_eq!(addresses, "10.0.0.7:9293\n");
    }

    #[test]
    fn a_file_that_is_missing_damaged_or_newer_names_no_member() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(read(folder.path()), kept([]));
        for text in [&VERSION_1[..50], &VERSION_1.replace(r#""version": 1"#, r#""version": 2"#)] {
            std::fs::write(folder.path().join(MEMBERS_NAME), text).unwrap();
            assert_eq!(read(folder.path()), kept([]));
        }
    }
}
