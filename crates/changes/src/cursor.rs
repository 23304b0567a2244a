//! The cursor: all that the feed knows of a consumer.
//!
//! ```text
//! text    base64 for URLs of: version (1), nonce (12 bytes), the cursor encrypted with ChaCha20-Poly1305
//! ```
//!
//! It is encrypted because it has the numbers of users and posts in a node's memory, and authenticated because nodes read their
//! files at its offsets. The nonce is a keyed hash of the cursor, so the same progress has the same text.

use std::hash::Hasher;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use chacha20poly1305::aead::Aead;
use chacha20poly1305::{ChaCha20Poly1305, KeyInit};
use likewise_state::state::State;
use serde::{Deserialize, Serialize};
use siphasher::sip128::{Hasher128, SipHasher24};

use crate::question::{FeedProgress, Followed, WantedItems, hash};

const VERSION: u8 = 1;
const NONCE_BYTES: usize = 12;

/// How far a consumer has come in each shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// A hash of the names of the shards.
    #[serde(with = "postcard::fixint::le")]
    map: u64,
    pub(crate) wanted: WantedItems,
    pub(crate) rows: Rows,
    /// `None` for a shard that has yet to begin.
    pub(crate) shards: Vec<Option<Follower>>,
}

/// What the rows of a consumer are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Rows {
    /// Only those that have changed since it began.
    Partial,
    /// Some may be left from before a replay.
    Unswept,
    /// Those of the followed nodes.
    Complete,
}

/// How far a consumer has come in one shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Follower {
    pub(crate) node: Followed,
    pub(crate) progress: FeedProgress,
    /// Since when the node has not answered, in seconds since 1970.
    pub(crate) unavailable_since: Option<u32>,
}

/// The text is not a cursor of this cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CursorError {
    /// It is no cursor at all, or a part of one.
    #[error("is not a cursor")]
    Malformed,
    /// A later release has made it.
    #[error("is a cursor of a later release")]
    Newer,
    /// It has another key, or was changed.
    #[error("is damaged, or is a cursor of a cluster with another name or key")]
    Foreign,
}

impl Cursor {
    /// The cursor of a consumer that begins with a replay of the shards with these names.
    #[must_use]
    pub fn start(wanted: WantedItems, shards: &[&str]) -> Self {
        let (map, rows) = (hash(shards.iter().copied()), Rows::Unswept);
        Self { map, wanted, rows, shards: vec![None; shards.len()] }
    }

    /// The cursor of a consumer that begins with the next change. Don't hand it out before every shard has answered.
    #[must_use]
    pub fn now(wanted: WantedItems, shards: &[&str]) -> Self {
        Self { rows: Rows::Partial, ..Self::start(wanted, shards) }
    }

    /// What the consumer gets.
    #[must_use]
    pub const fn wanted(&self) -> WantedItems {
        self.wanted
    }

    /// The text for the consumer. `state` has the key of the cluster.
    #[must_use]
    pub fn seal(&self, state: &State) -> String {
        let plain = postcard::to_vec(self).expect("a cursor fits the memory");
        let mut hasher = SipHasher24::new_with_key(&state.derive_secret("cursor nonces"));
        hasher.write(&plain);
        let hash = hasher.finish128().as_bytes();
        let nonce = hash.first_chunk::<NONCE_BYTES>().expect("a nonce is shorter than a hash");
        let sealed = cipher(state).encrypt(nonce.into(), &*plain);
        URL_SAFE_NO_PAD
            .encode([&[VERSION], &nonce[..], &sealed.expect("a cursor is short")].concat())
    }

    /// Reads the text of a consumer. If the cluster has other shards since, the cursor begins again.
    ///
    /// # Errors
    /// If no node of this cluster has made the text.
    pub fn open(text: &str, shards: &[&str], state: &State) -> Result<Self, CursorError> {
        let bytes = URL_SAFE_NO_PAD.decode(text).map_err(|_| CursorError::Malformed)?;
        let Some(([version], rest)) = bytes.split_first_chunk() else {
            return Err(CursorError::Malformed);
        };
        let (nonce, sealed) =
            rest.split_first_chunk::<NONCE_BYTES>().ok_or(CursorError::Malformed)?;
        if *version != VERSION {
            return Err(CursorError::Malformed);
        }
        let plain = cipher(state).decrypt(nonce.into(), sealed);
        let plain = plain.map_err(|_| CursorError::Foreign)?;
        let cursor: Self = postcard::from_bytes(&plain).map_err(|_| CursorError::Newer)?;
        let start = Self::start(cursor.wanted, shards);
        let is_same_map = cursor.map == start.map && cursor.shards.len() == shards.len();
        Ok(if is_same_map { cursor } else { start })
    }
}

fn cipher(state: &State) -> ChaCha20Poly1305 {
    let halves = ["cursor key 1", "cursor key 2"].map(|purpose| state.derive_secret(purpose));
    ChaCha20Poly1305::new_from_slice(halves.as_flattened()).expect("it has 32 bytes")
}
