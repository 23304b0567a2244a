//! Encoding of the messages between voters and coordinators.

use likewise_state::codec::{DecodeError, Reader};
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
