//! Encoding of the messages between shards: numbers, each with some bytes.

use std::sync::Arc;

use likewise_state::codec::{DecodeError, Reader, put_varint};

use super::items;
use crate::limits::FORWARDED_MAX;

/// Questions or replies, each with the number of its question.
pub type Numbered = Vec<(u64, Arc<[u8]>)>;

pub(super) fn put_numbered(bytes: &mut Vec<u8>, items: &Numbered) {
    for (number, item) in items {
        put_varint(bytes, *number);
        put_varint(bytes, item.len() as u64);
        bytes.extend_from_slice(item);
    }
}

pub(super) fn numbered(reader: &mut Reader<'_>) -> Result<Numbered, DecodeError> {
    items(reader, FORWARDED_MAX, |reader| {
        let (number, len) = (reader.varint()?, reader.varint()?);
        Ok((number, reader.bytes(len)?.into()))
    })
}

/// The bytes of the first item, without reading the others.
pub(crate) fn first_item(bytes: &[u8]) -> Option<&[u8]> {
    let mut reader = Reader::new(bytes);
    let (_number, len) = (reader.varint().ok()?, reader.varint().ok()?);
    reader.bytes(len).ok()
}
