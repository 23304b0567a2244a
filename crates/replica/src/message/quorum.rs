//! Encoding of the messages between voters and coordinators.

use likewise_state::codec::{DecodeError, Reader, put_varint};
use likewise_state::digest::Digest;
use likewise_state::slot::SLOTS;

use super::Message;
use crate::cluster::identities::VoterIdentities;

pub(super) fn voters_hash(reader: &mut Reader<'_>) -> Result<u64, DecodeError> {
    Ok(u64::from_le_bytes(reader.array()?))
}

pub(super) fn identities(reader: &mut Reader<'_>) -> Result<Message, DecodeError> {
    let (voters_hash, is_active) = (voters_hash(reader)?, reader.byte()? != 0);
    Ok(Message::Identities { voters_hash, is_active, identities: VoterIdentities::read(reader)? })
}

pub(super) fn copy_state(reader: &mut Reader<'_>) -> Result<Message, DecodeError> {
    let (voters_hash, generation) = (voters_hash(reader)?, reader.varint()?);
    let mut digests = Box::new([Digest::default(); SLOTS]);
    for digest in digests.iter_mut() {
        *digest = Digest::from_bytes(reader.array()?);
    }
    Ok(Message::CopyState { voters_hash, generation, digests })
}

pub(super) fn state_copied(reader: &mut Reader<'_>) -> Result<Message, DecodeError> {
    let (voters_hash, generation) = (voters_hash(reader)?, reader.varint()?);
    Ok(Message::StateCopied { voters_hash, generation, is_active: reader.byte()? != 0 })
}

/// Appends the fields of a quorum message.
pub(super) fn put_quorum_message(bytes: &mut Vec<u8>, message: &Message) {
    bytes.extend(message.voters_hash().into_iter().flat_map(u64::to_le_bytes));
    match message {
        Message::VoterRequests { requests, .. } => {
            requests.iter().for_each(|request| request.put(bytes));
        }
        Message::VoterReplies { replies, .. } => {
            replies.iter().for_each(|reply| reply.put(bytes));
        }
        Message::Identities { is_active, identities, .. } => {
            bytes.push(u8::from(*is_active));
            identities.put(bytes);
        }
        Message::CopyState { generation, digests, .. } => {
            put_varint(bytes, *generation);
            digests.iter().for_each(|digest| bytes.extend_from_slice(&digest.to_bytes()));
        }
        Message::StateCopied { generation, is_active, .. } => {
            put_varint(bytes, *generation);
            bytes.push(u8::from(*is_active));
        }
        _ => unreachable!("{} is no quorum message", message.name()),
    }
}
