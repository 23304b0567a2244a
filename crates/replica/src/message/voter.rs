//! What a coordinator asks of a voter, and what the voter replies: the types and their bytes.
//!
//! ```text
//! coordinator ── Merge {entries} ────────> voter     merges them and makes them durable
//! coordinator <── Merged ──────────────── voter
//!
//! coordinator ── Read {post, digest} ───> voter     what do you hold of this post?
//! coordinator <── State {digest, likes} ─ voter     exactly this, and all of it is durable
//! ```
//!
//! Many of them travel in one [`Message`](crate::message::Message).

use likewise_state::codec::{DecodeCause, DecodeError, Reader, put_kind, put_varint};
use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::length::CausalLength;

use crate::limits::ROUND_USERS_MAX;
use crate::request::majority::PostKey;

/// The number of a round: one request to all voters, and their replies. Each round of a coordinator has its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RoundId(pub u64);

/// A request of a coordinator to a voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VoterRequest {
    /// Merge these entries, and reply when they are durable. Only release 0.10.0 sends this request.
    Merge {
        /// The round.
        id: RoundId,
        /// The entries.
        entries: Delta,
    },
    /// Report the state of a post.
    Read {
        /// The round.
        id: RoundId,
        /// The post.
        post: PostKey,
        /// The digest that the coordinator has of it.
        digest: Digest,
        /// Whether to pause writes to the post for a moment, so that the next reports are the same.
        pauses_writes: bool,
        /// How many entries the coordinator takes if the digests differ.
        entries_max: usize,
        /// The users whose lengths it wants.
        users: Vec<String>,
        /// Entries that it holds itself. They are merged first.
        entries: Delta,
    },
    /// End the write pause of a post.
    ResumeWrites {
        /// The post.
        post: PostKey,
    },
}

/// A reply of a voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VoterReply {
    /// The entries are durable.
    Merged {
        /// The round.
        id: RoundId,
    },
    /// The state of a post. All of it is durable.
    State {
        /// The round.
        id: RoundId,
        /// The digest of the post.
        digest: Digest,
        /// How many users like it.
        likes: u64,
        /// The lengths of the users in the request, in their order.
        lengths: Vec<CausalLength>,
        /// Entries that the coordinator may lack. The box halves the size of every reply. That matters because a message
        /// can have thousands of replies, and `Merged` takes only two bytes of it.
        entries: Box<Delta>,
    },
}

fn put_bytes(bytes: &mut Vec<u8>, part: &[u8]) {
    put_varint(bytes, part.len() as u64);
    bytes.extend_from_slice(part);
}

fn put_post(bytes: &mut Vec<u8>, post: &PostKey) {
    put_bytes(bytes, post.id().as_str().as_bytes());
    put_kind(bytes, post.kind());
}

fn post_key(reader: &mut Reader<'_>) -> Result<PostKey, DecodeError> {
    let len = reader.varint()?;
    let post: PostId<'_> = reader.post(len)?;
    // The kinds that mark floors are valid only in entries.
    let kind = Kind::new_or_group(reader.kind()?.as_str());
    let kind = kind.map_err(|error| reader.error(DecodeCause::Id(error)))?;
    Ok(PostKey::new(post, kind))
}

fn delta(reader: &mut Reader<'_>) -> Result<Delta, DecodeError> {
    let len = reader.varint()?;
    Delta::decode(reader.bytes(len)?.to_vec())
}

impl VoterRequest {
    pub(crate) fn put(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Merge { id, entries } => {
                bytes.push(1);
                put_varint(bytes, id.0);
                put_bytes(bytes, entries.as_bytes());
            }
            Self::Read { id, post, digest, pauses_writes, entries_max, users, entries } => {
                bytes.push(2);
                put_varint(bytes, id.0);
                put_post(bytes, post);
                bytes.extend_from_slice(&digest.to_bytes());
                bytes.push(u8::from(*pauses_writes));
                put_varint(bytes, *entries_max as u64);
                put_varint(bytes, users.len() as u64);
                users.iter().for_each(|user| put_bytes(bytes, user.as_bytes()));
                put_bytes(bytes, entries.as_bytes());
            }
            Self::ResumeWrites { post } => {
                bytes.push(3);
                put_post(bytes, post);
            }
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match reader.byte()? {
            1 => Ok(Self::Merge { id: RoundId(reader.varint()?), entries: delta(reader)? }),
            2 => {
                let (id, post) = (RoundId(reader.varint()?), post_key(reader)?);
                let digest = Digest::from_bytes(reader.array()?);
                let pauses_writes = reader.byte()? != 0;
                let entries_max = usize::try_from(reader.varint()?).unwrap_or(usize::MAX);
                let mut users = Vec::new();
                let count = reader.varint()?;
                if count > ROUND_USERS_MAX as u64 {
                    return Err(reader.error(DecodeCause::NumberTooLarge));
                }
                for _ in 0..count {
                    let user: UserId<'_> = reader.user()?;
                    users.push(user.as_str().to_owned());
                }
                let entries = delta(reader)?;
                Ok(Self::Read { id, post, digest, pauses_writes, entries_max, users, entries })
            }
            3 => Ok(Self::ResumeWrites { post: post_key(reader)? }),
            found => Err(reader.error(DecodeCause::UnknownVersion { found, known: 3 })),
        }
    }
}

impl VoterReply {
    pub(crate) fn put(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Merged { id } => {
                bytes.push(1);
                put_varint(bytes, id.0);
            }
            Self::State { id, digest, likes, lengths, entries } => {
                bytes.push(2);
                put_varint(bytes, id.0);
                bytes.extend_from_slice(&digest.to_bytes());
                put_varint(bytes, *likes);
                put_varint(bytes, lengths.len() as u64);
                lengths.iter().for_each(|length| put_varint(bytes, length.value()));
                put_bytes(bytes, entries.as_bytes());
            }
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match reader.byte()? {
            1 => Ok(Self::Merged { id: RoundId(reader.varint()?) }),
            2 => {
                let id = RoundId(reader.varint()?);
                let digest = Digest::from_bytes(reader.array()?);
                let likes = reader.varint()?;
                let mut lengths = Vec::new();
                for _ in 0..reader.varint()? {
                    let value = reader.varint()?;
                    let length = CausalLength::new(value);
                    lengths.push(length.ok_or_else(|| reader.error(DecodeCause::Length(value)))?);
                }
                Ok(Self::State { id, digest, likes, lengths, entries: Box::new(delta(reader)?) })
            }
            found => Err(reader.error(DecodeCause::UnknownVersion { found, known: 2 })),
        }
    }
}
