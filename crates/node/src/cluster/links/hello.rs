//! The hello: the first frame on a link, in which a node introduces itself.
//!
//! It is JSON, so that later releases can add fields. A node ignores fields that it does not know.

use std::time::Duration;

use likewise_replica::cluster::copies::{CopySettings, Storage};
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::cluster::shard::{OwnShard, Shard, Shards};
use likewise_replica::cluster::voters::Voters;
use likewise_state::digest::{Digest, DigestKey};
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::cluster::links::link_error::old_peer_remedy;
use crate::cluster::links::metadata::NodeMetadata;
use crate::cluster::links::visitor_settings::VisitorSettings;

/// The oldest release with which a node links. Older releases may speak the same version of the protocol.
pub(crate) const PREVIOUS_RELEASE: Version = Version::new(0, 10, 0);

/// Bytes of a name or an address. A hello with a longer one is rejected.
const TEXT_BYTES_MAX: usize = 512;

/// The hello as it is encoded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    /// The node id, in hexadecimal.
    node: String,
    /// The name of the node.
    name: String,
    /// Its HTTP address.
    http: String,
    /// Its incarnation.
    pub(crate) incarnation: u64,
    /// A digest of the empty state. It is equal on both nodes if they have the same digest key, and reveals nothing
    /// else about the key.
    digests: String,
    /// Whether the node traces requests, and wants the trace context of the writes that it receives. This is a field and not
    /// a version of the protocol, because it concerns only some nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    takes_contexts: bool,
    /// Its release. A node that leaves this field out is too old.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    /// Its uptime in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    up_ms: Option<u64>,
    /// Whether it is about to leave its id to a [twin](crate::cluster::twins).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_yielding: bool,
    /// The hash of its list of shards, in hexadecimal. Left out by nodes without a list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    shards: Option<String>,
    /// The name of its shard. Left out by nodes that have neither a list nor a shard in their settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    shard: Option<String>,
    /// Its list of voters. Left out by a node without voters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    voters: Option<Vec<String>>,
    /// Always sent as true, and never read. Release 0.10.0 moves no slots while a peer lacks this field.
    #[serde(skip_deserializing)]
    can_move: bool,
    /// Whether it had no entries when it started. Such a node wants to hear which members belong to its shard.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    started_empty: bool,
    /// Whether it opens no link, but asks for an [image](crate::cluster::image).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    wants_image: bool,
    /// Whether it is a learner, which no node counts for a majority.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_learner: bool,
    /// Its zone. Left out by a node that is a zone of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    zone: Option<String>,
    /// How many zones must have a write before it acknowledges the write. Left out if that is 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    min_copies: Option<usize>,
    /// Whether it syncs each change to disk before it acknowledges the change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    syncs: bool,
    /// Whether it has no data folder.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    in_memory: bool,
    /// Its settings for visitors, which only release 0.10.0 reads.
    #[serde(skip_deserializing, skip_serializing_if = "VisitorSettings::is_empty")]
    visitors: VisitorSettings,
}

/// Why a hello was rejected.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HelloError {
    /// It is not valid JSON, or lacks a field.
    #[error("its hello can't be parsed: {0}")]
    Parse(serde_json::Error),
    /// A field has an invalid value.
    #[error("its hello has an invalid field `{0}`")]
    Field(&'static str),
    /// The peer is older than the previous release.
    #[error("{}", old_peer_remedy())]
    OldRelease,
    /// The peer has another digest key.
    #[error(
        "its key file has another `digests` line; give all nodes the same one, because they compare their data with it"
    )]
    OtherDigests,
    /// The cluster of the peer began with other shards.
    #[error(
        "its --shards differ from those of this node; start all nodes with the same list, or those of a new shard without one"
    )]
    OtherShards,
}

impl Hello {
    /// The hello of node `me`.
    pub(crate) fn new(me: &Peer, metadata: NodeMetadata, key: &DigestKey, own: &OwnShard) -> Self {
        Self {
            node: me.node.to_string(),
            name: me.name.clone(),
            http: me.http.clone(),
            incarnation: me.incarnation,
            digests: Digest::default().tag(key),
            takes_contexts: me.takes_contexts,
            version: Some(env!("CARGO_PKG_VERSION").to_owned()),
            up_ms: metadata.uptime.map(|uptime| uptime.as_millis() as u64),
            is_yielding: metadata.is_yielding,
            shards: own.list.as_ref().map(hash),
            shard: (*own != OwnShard::default()).then(|| own.shard.to_string()),
            voters: me.voters.as_ref().map(|voters| voters.names().to_vec()),
            can_move: true,
            started_empty: me.started_empty,
            wants_image: metadata.wants_image,
            is_learner: me.is_learner,
            zone: me.copies.zone.clone(),
            min_copies: (me.copies.min_copies > 1).then_some(me.copies.min_copies),
            syncs: me.copies.storage == Storage::SyncedDisk,
            in_memory: me.copies.storage == Storage::Memory,
            visitors: VisitorSettings::default(),
        }
    }

    /// Adds the settings for visitors, for a peer of release 0.10.0.
    pub(crate) fn with_visitors(self, visitors: VisitorSettings) -> Self {
        Self { visitors, ..self }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("texts and numbers fit JSON")
    }

    /// Decodes and checks the hello of a peer.
    pub(crate) fn read(
        bytes: &[u8],
        key: &DigestKey,
        own: &OwnShard,
    ) -> Result<(Peer, NodeMetadata), HelloError> {
        let hello = Self::decode(bytes)?;
        if hello.is_too_old()? {
            return Err(HelloError::OldRelease);
        }
        hello.into_sender(key, own)
    }

    fn is_too_old(&self) -> Result<bool, HelloError> {
        let Some(version) = &self.version else { return Ok(true) };
        let version = Version::parse(version).map_err(|_| HelloError::Field("version"))?;
        Ok(version < PREVIOUS_RELEASE)
    }

    /// Decodes the hello of any release.
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, HelloError> {
        serde_json::from_slice(bytes).map_err(HelloError::Parse)
    }

    /// Checks the fields that describe the sender.
    pub(crate) fn into_sender(
        self,
        key: &DigestKey,
        own: &OwnShard,
    ) -> Result<(Peer, NodeMetadata), HelloError> {
        let node = u64::from_str_radix(&self.node, 16).ok().filter(|&node| node != 0);
        let node = NodeId(node.ok_or(HelloError::Field("node"))?);
        if self.name.is_empty() || !is_text(&self.name) {
            return Err(HelloError::Field("name"));
        }
        if !is_text(&self.http) {
            return Err(HelloError::Field("http"));
        }
        if !self.version.as_deref().is_none_or(is_text) {
            return Err(HelloError::Field("version"));
        }
        if self.digests != Digest::default().tag(key) {
            return Err(HelloError::OtherDigests);
        }
        let shard = match self.shard.as_deref() {
            None if self.shards.is_none() => Shard::default(),
            Some(name) if !name.is_empty() && is_text(name) => name.into(),
            _ => return Err(HelloError::Field("shard")),
        };
        // A node of a later shard needs no list.
        let tells_list = self.shards.is_some() || shard == Shard::default();
        if tells_list && own.first_shards().is_some() && self.shards != own.list.as_ref().map(hash)
        {
            return Err(HelloError::OtherShards);
        }
        let copies = self.copies()?;
        let voters = self.voters()?;
        let uptime = self.up_ms.map(Duration::from_millis);
        let metadata = NodeMetadata {
            version: self.version,
            uptime,
            shard: Some(shard.clone()),
            copies: Some(copies.clone()),
            wants_image: self.wants_image,
            is_yielding: self.is_yielding,
        };
        let Self { name, http, incarnation, takes_contexts, started_empty, .. } = self;
        let peer = Peer {
            node,
            name,
            http,
            incarnation,
            takes_contexts,
            shard,
            voters,
            round_trip: Duration::ZERO,
            started_empty,
            is_learner: self.is_learner,
            copies,
        };
        Ok((peer, metadata))
    }

    fn voters(&self) -> Result<Option<Voters>, HelloError> {
        let Some(names) = &self.voters else { return Ok(None) };
        let voters = Voters::new(names.iter().cloned()).ok();
        let voters = voters.filter(|_| names.iter().all(|name| is_text(name)));
        voters.map(Some).ok_or(HelloError::Field("voters"))
    }

    /// The settings of copies. The promise of `min-copies` rests on them, so an invalid one breaks the link.
    fn copies(&self) -> Result<CopySettings, HelloError> {
        if self.zone.as_deref().is_some_and(|zone| zone.is_empty() || !is_text(zone)) {
            return Err(HelloError::Field("zone"));
        }
        if self.min_copies == Some(0) {
            return Err(HelloError::Field("min_copies"));
        }
        let storage = match (self.in_memory, self.syncs) {
            (true, true) => return Err(HelloError::Field("syncs")),
            (true, false) => Storage::Memory,
            (false, false) => Storage::Disk,
            (false, true) => Storage::SyncedDisk,
        };
        Ok(CopySettings {
            zone: self.zone.clone(),
            min_copies: self.min_copies.unwrap_or(1),
            storage,
        })
    }
}

fn is_text(text: &str) -> bool {
    text.len() <= TEXT_BYTES_MAX && !text.contains(char::is_control)
}

/// The hash of a list of shards as text.
fn hash(shards: &Shards) -> String {
    format!("{:016x}", shards.hash())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> DigestKey {
        DigestKey::of_cluster("c")
    }

    fn peer(node: u64, name: &str) -> Peer {
        let http = "127.0.0.1:8080".to_owned();
        let named = Peer::named(NodeId(node), name);
        Peer { http, incarnation: 7, ..named }
    }

    fn hello_of(peer: &Peer) -> Vec<u8> {
        Hello::new(peer, NodeMetadata::default(), &key(), &OwnShard::default()).encode()
    }

    fn hello(node: u64, name: &str) -> Vec<u8> {
        hello_of(&peer(node, name))
    }

    fn read(bytes: &[u8]) -> Result<(Peer, NodeMetadata), HelloError> {
        Hello::read(bytes, &key(), &OwnShard::default())
    }

    fn problem(bytes: &[u8]) -> String {
        read(bytes).unwrap_err().to_string()
    }

    #[test]
    fn a_hello_round_trips_and_unknown_fields_are_ignored() {
        let (peer, metadata) = read(&hello(0xab, "likes-0")).unwrap();
        assert_eq!((peer.node, &*peer.name, peer.incarnation), (NodeId(0xab), "likes-0", 7));
        let text = String::from_utf8(hello(0xab, "likes-0")).unwrap();
        let later = text.replacen('{', r#"{"colour":"red","#, 1);
        assert_eq!(read(later.as_bytes()).unwrap(), (peer, metadata));
    }

    #[test]
    fn the_metadata_round_trips() {
        let sent = NodeMetadata {
            version: Some(env!("CARGO_PKG_VERSION").to_owned()),
            uptime: Some(Duration::from_millis(1_500)),
            shard: Some(Shard::default()),
            copies: Some(CopySettings::default()),
            wants_image: true,
            is_yielding: true,
        };
        let me = Peer { takes_contexts: true, is_learner: true, ..peer(1, "a") };
        let hello = Hello::new(&me, sent.clone(), &key(), &OwnShard::default());
        assert_eq!(read(&hello.encode()).unwrap(), (me, sent));
    }

    #[test]
    fn a_peer_before_the_previous_release_is_refused() {
        let changed = |version: Option<&str>| {
            let hello = Hello::decode(&hello(1, "a")).unwrap();
            Hello { version: version.map(str::to_owned), ..hello }.encode()
        };
        for version in ["0.10.0", "0.10.3", "0.11.0-rc.1", "1.0.0"] {
            assert!(read(&changed(Some(version))).is_ok(), "{version}");
        }
        for version in [Some("0.9.0"), Some("0.9.3"), None] {
            let problem = problem(&changed(version));
            assert!(problem.contains("runs a release before 0.10.0"), "{version:?}: {problem}");
        }
        assert!(problem(&changed(Some("a\nb"))).contains("invalid field `version`"));
    }

    #[test]
    fn a_hello_has_the_fields_that_release_0_10_0_reads() {
        let hello =
            Hello::new(&peer(1, "a"), NodeMetadata::default(), &key(), &OwnShard::default());
        let hello = hello.with_visitors(VisitorSettings { private_kinds: Some(7) });
        let text = String::from_utf8(hello.encode()).unwrap();
        assert!(text.contains(r#""can_move":true"#), "{text}");
        assert!(text.contains(r#""visitors":{"private_kinds":7}"#), "{text}");
    }

    #[test]
    fn nodes_link_unless_their_clusters_began_with_other_shards() {
        let own = |list: &str, shard: &str| OwnShard {
            list: Shards::new(list.split(',').map(str::to_owned)).ok(),
            shard: shard.into(),
        };
        let shard_of = |theirs: &OwnShard, ours: &OwnShard| {
            let hello = Hello::new(&peer(1, "a"), NodeMetadata::default(), &key(), theirs);
            Hello::read(&hello.encode(), &key(), ours).ok().map(|(peer, _)| peer.shard)
        };
        let (plain, listed, later) = (own("", "0"), own("a,b", "a"), own("", "c"));
        for (one, other, fits) in [
            (&plain, &later, true),
            (&listed, &later, true),
            (&listed, &own("a,b", "c"), true),
            (&listed, &plain, false),
            (&listed, &own("a,b,c", "c"), false),
        ] {
            assert_eq!(shard_of(one, other), fits.then(|| one.shard.clone()));
            assert_eq!(shard_of(other, one), fits.then(|| other.shard.clone()));
        }
    }

    #[test]
    fn the_settings_of_copies_round_trip() {
        for (zone, min_copies, storage, end) in [
            (Some("z"), 2, Storage::SyncedDisk, r#","zone":"z","min_copies":2,"syncs":true}"#),
            (Some("z"), 1, Storage::Disk, r#","zone":"z"}"#),
            (None, 1, Storage::Memory, r#","in_memory":true}"#),
        ] {
            let copies = CopySettings { zone: zone.map(str::to_owned), min_copies, storage };
            let sent = Peer { copies, ..peer(1, "a") };
            let hello = hello_of(&sent);
            assert!(hello.ends_with(end.as_bytes()), "{}", String::from_utf8_lossy(&hello));
            assert_eq!(read(&hello).unwrap().0, sent);
        }
    }

    #[test]
    fn invalid_settings_of_copies_are_refused() {
        for (fields, name) in [
            (r#"{"zone":"","#, "`zone`"),
            (r#"{"zone":"a\nb","#, "`zone`"),
            (r#"{"min_copies":0,"#, "`min_copies`"),
            (r#"{"syncs":true,"in_memory":true,"#, "`syncs`"),
        ] {
            let text = String::from_utf8(hello(1, "a")).unwrap().replacen('{', fields, 1);
            assert!(problem(text.as_bytes()).contains(name), "{text}");
        }
    }

    #[test]
    fn an_invalid_field_is_reported_by_name() {
        assert!(problem(&hello(0, "a")).contains("invalid field `node`"));
        assert!(problem(&hello(1, "")).contains("invalid field `name`"));
        assert!(problem(&hello(1, "a\nb")).contains("invalid field `name`"));
        assert!(problem(&hello(1, &"a".repeat(600))).contains("invalid field `name`"));
        assert!(problem(b"{}").contains("can't be parsed"));
        let other = Hello::read(&hello(1, "a"), &DigestKey::of_cluster("d"), &OwnShard::default())
            .unwrap_err();
        assert!(other.to_string().contains("`digests`"), "{other}");
    }
}
