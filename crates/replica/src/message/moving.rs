//! What nodes say to each other about slots that move. It is encoded with `postcard`: never change a field, and add variants
//! only at the end.

use std::collections::BTreeMap;

use likewise_state::codec::{DecodeError, Reader};
use likewise_state::digest::Digest;
use likewise_state::slot::Slots;
use serde::{Deserialize, Serialize};

use super::read_postcard;
use crate::cluster::shard::Shard;
use crate::cluster::shard::map::ShardMap;
use crate::limits::{MAP_NAME_BYTES_MAX, MAP_SHARDS_MAX, VOTERS_MAX};

/// A message about moving. `map` is the hash of the sender's map, and `number` pairs a reply with its request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "messages hold it in a box")]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum MoveMessage {
    /// The saved map of the sender, and what it holds. It is sent on every link, first and after each change.
    Holding { map: ShardMap, held: Held },
    /// The source offers slots that the receiver's shard owns. `digests` has the digest of each slot, and `floors` is
    /// the digest of the floors of users.
    Offer { number: u64, map: u64, slots: Slots, digests: Vec<Digest>, floors: Digest },
    /// The reply to an offer: the destination has the same digests for these slots. `floors` says whether the floors of
    /// users are equal too.
    Equal { number: u64, slots: Slots, floors: bool },
    /// The destination has acknowledged all entries that the source has of the offered slots. The destination may begin
    /// to serve the `served` ones, which the source has completely.
    Delivered { number: u64, map: u64, served: Slots },
    /// The reply to `Delivered`: the destination has those entries on disk, and the map too.
    Confirm { number: u64 },
    /// The destination refuses a request, because it has another map, has no room, or is getting slots from another
    /// node.
    Refusal { number: u64 },
    /// The slots that the sender confirms while it is an active voter, and the closed shards that it knows to be empty. This
    /// precedes each `Holding`. This message and the next two go only to peers that have told their list of voters.
    Confirming { slots: Slots, emptied: Emptied },
    /// The sender is an active voter that will not confirm these slots under this map, and the receiver has all its entries
    /// of them. If `floors` is set, that holds only if the receiver has the same digest of the floors of users.
    HandedOver { map: u64, slots: Slots, floors: Option<Digest> },
    /// The voters that the sender has last seen in the receiver's shard. This begins each link between two shards.
    Predecessors(Option<SeenVoters>),
}

/// Closed shards whose voters have given all their slots away, each with [its changes](ShardMap::changes_of) at that time.
pub type Emptied = BTreeMap<Shard, u32>;

/// The voters of another shard, at a time when they confirmed slots.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeenVoters {
    /// [How often](ShardMap::changes_of) that shard had been opened or closed.
    pub changes: u32,
    /// The ids of their nodes.
    pub nodes: Vec<u64>,
}

/// What a node tells its peers about all its slots, in [`MoveMessage::Holding`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Held {
    /// The slots that the node serves.
    pub serving: Slots,
    /// The served slots that the node is handing over. Requests for them must wait.
    pub paused: Slots,
    /// The slots of which the node has entries that may exist nowhere else. The field is wider than its name, and has
    /// two sorts of slots:
    ///
    /// - The orphans: the node has entries of the slot, and neither owns nor serves it.
    /// - Slots that the node owns and has entries of, but that neither it nor any of its peers serves.
    pub orphans: Slots,
    /// Whether the node has caught up, and knows which slots it serves.
    pub is_ready: bool,
    /// Whether its memory or its disk is too full for the changes of peers.
    pub is_stalled: bool,
}

impl Held {
    /// What a node holds that serves these slots, and has nothing else to tell.
    pub(crate) fn of_ready(serving: Slots) -> Self {
        Self { serving, is_ready: true, ..Self::default() }
    }
}

impl MoveMessage {
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Holding { .. } => "Holding",
            Self::Offer { .. } => "Offer",
            Self::Equal { .. } => "EqualSlots",
            Self::Delivered { .. } => "Delivered",
            Self::Confirm { .. } => "Confirm",
            Self::Refusal { .. } => "Refusal",
            Self::Confirming { .. } => "Confirming",
            Self::HandedOver { .. } => "HandedOver",
            Self::Predecessors(_) => "Predecessors",
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        read_postcard(reader, Self::is_valid)
    }

    fn is_valid(&self) -> bool {
        match self {
            Self::Holding { map, .. } => map.is_valid(),
            Self::Offer { slots, digests, .. } => slots.len() == digests.len(),
            Self::Confirming { emptied, .. } => {
                let is_name = |shard: &Shard| shard.name().len() <= MAP_NAME_BYTES_MAX;
                emptied.len() <= MAP_SHARDS_MAX && emptied.keys().all(is_name)
            }
            Self::Predecessors(Some(seen)) => seen.nodes.len() <= VOTERS_MAX,
            _ => true,
        }
    }
}
