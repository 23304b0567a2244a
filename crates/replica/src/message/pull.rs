//! The two messages of a pull, in which a new node asks a peer for whole slots. They are encoded with `postcard`, so never
//! change a field.

use likewise_state::codec::{DecodeError, Reader};
use likewise_state::digest::Digest;
use likewise_state::slot::Slots;
use serde::{Deserialize, Serialize};

use super::read_postcard;

/// A new node wants the receiver's entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pull {
    /// The slots that the new node wants.
    pub slots: Slots,
    /// The digest that the new node has of each of these slots.
    pub digests: Vec<Digest>,
    /// Its digest of the floors of users, unless it has copied them from the receiver already.
    pub floors: Option<Digest>,
}

/// The reply to a [`Pull`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pulled {
    /// The new node has each entry that the sender had in these slots when the request arrived.
    pub slots: Slots,
    /// Whether the sender had then caught up, or had started with data.
    pub bootstrapped: bool,
}

impl Pull {
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        read_postcard(reader, |pull: &Self| pull.slots.len() == pull.digests.len())
    }
}
