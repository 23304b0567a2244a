//! Encoding of the messages of a repair.

use likewise_state::codec::{DecodeCause, DecodeError, Reader, put_varint};
use likewise_state::digest::Digest;
use likewise_state::slot::SLOTS;

use super::{GROUP_SLOTS, GROUPS, Message, items};
use crate::limits::SYMBOLS_MAX;

/// Appends ascending numbers as gaps, their count first.
pub(super) fn put_ascending(bytes: &mut Vec<u8>, numbers: &[u16]) {
    put_varint(bytes, numbers.len() as u64);
    let mut next = 0;
    for &number in numbers {
        put_varint(bytes, u64::from(number - next));
        next = number + 1;
    }
}

pub(super) fn ascending(reader: &mut Reader<'_>) -> Result<Vec<u16>, DecodeError> {
    let mut numbers = Vec::new();
    let mut next = 0u64;
    for _ in 0..reader.varint()? {
        let number = next.saturating_add(reader.varint()?);
        if number >= SLOTS as u64 {
            return Err(reader.error(DecodeCause::NumberTooLarge));
        }
        numbers.push(number as u16);
        next = number + 1;
    }
    Ok(numbers)
}

pub(super) fn compare(reader: &mut Reader<'_>) -> Result<Message, DecodeError> {
    let salt = u64::from_le_bytes(reader.array()?);
    let root = Digest::from_bytes(reader.array()?);
    Ok(Message::Compare { salt, root, fingerprints: Box::new(reader.array()?) })
}

pub(super) fn put_slots(
    bytes: &mut Vec<u8>,
    bootstrapped: bool,
    groups: &[(u8, [u8; GROUP_SLOTS])],
) {
    bytes.push(u8::from(bootstrapped));
    for (number, fingerprints) in groups {
        bytes.push(*number);
        bytes.extend_from_slice(fingerprints);
    }
}

pub(super) fn slots(reader: &mut Reader<'_>) -> Result<Message, DecodeError> {
    let bootstrapped = reader.byte()? != 0;
    let mut groups: Vec<(u8, [u8; GROUP_SLOTS])> = Vec::new();
    while !reader.is_at_end() {
        let number = reader.byte()?;
        // Ascending, so that no slot comes twice.
        let is_next = groups.last().is_none_or(|&(last, _)| last < number);
        if usize::from(number) >= GROUPS || !is_next {
            return Err(reader.error(DecodeCause::NumberTooLarge));
        }
        groups.push((number, reader.array()?));
    }
    Ok(Message::Slots { bootstrapped, groups })
}

pub(super) fn sketch_slots(reader: &mut Reader<'_>, is_push: bool) -> Result<Message, DecodeError> {
    let salt = u64::from_le_bytes(reader.array()?);
    let entries = reader.varint()?;
    let slots = ascending(reader)?;
    Ok(match is_push {
        true => Message::PushSlots { salt, slots, entries },
        false => Message::SketchSlots { salt, slots, entries },
    })
}

pub(super) fn sketch(reader: &mut Reader<'_>) -> Result<Message, DecodeError> {
    let first = reader.varint()?;
    let symbols = items(reader, usize::MAX, |reader| reader.array().map(u64::from_le_bytes))?;
    if first.saturating_add(symbols.len() as u64) > SYMBOLS_MAX as u64 {
        return Err(reader.error(DecodeCause::NumberTooLarge));
    }
    Ok(Message::Sketch { first, symbols })
}

pub(super) fn want(reader: &mut Reader<'_>) -> Result<Message, DecodeError> {
    let missing = reader.varint()?;
    let elements = items(reader, usize::MAX, |reader| reader.array().map(u32::from_le_bytes))?;
    Ok(Message::Want { elements, missing })
}
