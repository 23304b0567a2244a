//! What a heartbeat says, and its bytes. The bytes are those of a digest, and each other state has a reserved digest.

use likewise_state::codec::{DecodeCause, DecodeError, Reader};
use likewise_state::digest::Digest;

use super::Message;
use crate::cluster::health::Standing;

/// What a node says about itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heartbeat {
    /// The disk or the memory of the node takes no changes of peers.
    Stalled,
    /// The node has not caught up since its start.
    CatchingUp,
    /// The node is not current. Only nodes of other shards get this heartbeat.
    ///
    /// A heartbeat has room for either a state or a digest, and the peers of the node's own shard need the digest.
    Unsure,
    /// The node is fit, but the receiver is catching up, and may still lack some entries of the node.
    StillSending,
    /// The node has caught up and takes changes. The digest is that of the slots that both nodes serve.
    Fit(Digest),
}

impl Heartbeat {
    /// The digest that stands for this heartbeat on the wire.
    #[must_use]
    pub const fn to_digest(self) -> Digest {
        let byte = match self {
            Self::Fit(digest) => return digest,
            Self::Stalled => 0xff,
            Self::CatchingUp => 0xfe,
            Self::Unsure => 0xfd,
            Self::StillSending => 0xfc,
        };
        Digest::from_bytes([byte; 16])
    }
}

pub(super) fn read(reader: &mut Reader<'_>) -> Result<Message, DecodeError> {
    use Heartbeat::{CatchingUp, Fit, Stalled, StillSending, Unsure};
    let digest = Digest::from_bytes(reader.array()?);
    let mut reserved = [Stalled, CatchingUp, Unsure, StillSending].into_iter();
    let state = reserved.find(|it| it.to_digest() == digest).unwrap_or(Fit(digest));
    let standing = Standing::ALL.get(usize::from(reader.byte()?));
    let &standing = standing.ok_or_else(|| reader.error(DecodeCause::NumberTooLarge))?;
    let (has_gap, shard_size) = (reader.byte()? != 0, reader.byte()?);
    Ok(Message::Heartbeat { state, standing, has_gap, shard_size })
}

#[cfg(test)]
mod tests {
    use super::Heartbeat::*;
    use super::*;

    #[test]
    fn each_state_is_read_back() {
        let fit = [Digest::default(), Digest::from_bytes([7; 16])].map(Fit);
        for state in [Stalled, CatchingUp, Unsure, StillSending].into_iter().chain(fit) {
            let standing = Standing::Current;
            let message = Message::Heartbeat { state, standing, has_gap: false, shard_size: 3 };
            assert_eq!(Message::decode(&message.encode()), Ok(message));
        }
    }
}
