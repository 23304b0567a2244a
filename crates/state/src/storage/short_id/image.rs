//! Encoded ids and their prefixes in a [memory image](crate::image).

use super::{
    LABEL, LONG_TEXT, PREFIX, PREFIX_BYTES_MAX, PREFIXES_MAX, Prefixes, SHORT_BYTES_MAX, TEXT_MAX,
    UUID, is_erased, label_and_id, text_head_len,
};
use crate::algebra::id::{Kind, PostId};
use crate::encoding::codec::{DecodeCause, DecodeError, Reader, put_varint};

/// The bytes of the longest number as varint.
const VARINT_BYTES_MAX: usize = 10;

/// Replaces a prefix that no id has any more, because it can be most of the id of an erased user. It takes the same
/// position in the table, and no id has it: prefixes end before the first digit that is not 0.
const UNUSED: &str = "1";

/// The prefixes that some ids have, a bit for each.
pub(crate) type PrefixSet = u128;

impl Prefixes {
    /// Appends the table to `bytes`, with only those prefixes that are `used`.
    pub(crate) fn write(&self, used: PrefixSet, bytes: &mut Vec<u8>) {
        for (number, prefix) in self.0.iter().enumerate() {
            let is_used = used >> number & 1 == 1;
            let prefix = prefix.get().map(|prefix| if is_used { &**prefix } else { UNUSED });
            put_varint(bytes, prefix.map_or(0, |prefix| prefix.len() as u64 + 1));
            prefix.iter().for_each(|prefix| bytes.extend_from_slice(prefix.as_bytes()));
        }
    }

    /// Whether an encoded id needs no prefix, or one that is in the table.
    pub(crate) fn can_decode(&self, encoded: &[u8]) -> bool {
        let (_, id) = label_and_id(encoded);
        id[0] < PREFIX || self.0[usize::from(id[0] - PREFIX)].get().is_some()
    }

    /// Reads all prefixes into a table without any, and returns which exist.
    pub(crate) fn read(&self, reader: &mut Reader<'_>) -> Result<PrefixSet, DecodeError> {
        let mut found = 0;
        for number in 0..PREFIXES_MAX {
            let len = reader.below(PREFIX_BYTES_MAX + 2, "length of a prefix")?;
            if let Some(len) = len.checked_sub(1) {
                let prefix = std::str::from_utf8(reader.bytes(len as u64)?);
                let is_new = prefix.is_ok_and(|prefix| self.0[number].set(prefix.into()).is_ok());
                if !is_new {
                    return Err(reader.error(DecodeCause::Image("table of prefixes")));
                }
                found |= 1 << number;
            }
        }
        Ok(found)
    }
}

/// The next encoded id with its label, and the prefix that it uses.
pub(crate) fn read_id<'a>(
    reader: &mut Reader<'a>,
    used: &mut PrefixSet,
) -> Result<&'a [u8], DecodeError> {
    let rest = reader.clone().rest();
    let len = checked_len(rest, used).ok_or_else(|| reader.error(DecodeCause::Image("id")))?;
    reader.bytes(len as u64)
}

/// The length of the encoded id at the beginning of `bytes`, if it is valid.
fn checked_len(bytes: &[u8], used: &mut PrefixSet) -> Option<usize> {
    let &head = bytes.first()?;
    match head {
        PREFIX.. => {
            let more = bytes[1..].iter().take(VARINT_BYTES_MAX).position(|&byte| byte < 0x80)?;
            *used |= 1 << (head - PREFIX);
            Some(more + 2)
        }
        UUID => (bytes.len() >= SHORT_BYTES_MAX).then_some(SHORT_BYTES_MAX),
        LABEL => {
            let id_at = 2 + usize::from(*bytes.get(1)?);
            let label = std::str::from_utf8(bytes.get(2..id_at)?).ok()?;
            let id = bytes.get(id_at..).filter(|id| id.first() != Some(&LABEL))?;
            Kind::of_entry(label).ok()?;
            Some(id_at + checked_len(id, used)?)
        }
        _ => {
            let head_len = text_head_len(head);
            let text_len = match head {
                ..=TEXT_MAX => usize::from(head),
                _ => {
                    let over = usize::from(head - LONG_TEXT) << 8 | usize::from(*bytes.get(1)?);
                    usize::from(TEXT_MAX) + 1 + over
                }
            };
            let text = bytes.get(head_len..head_len + text_len)?;
            let is_text = || std::str::from_utf8(text).is_ok_and(|text| PostId::new(text).is_ok());
            (!text.is_empty() && (is_erased(bytes) || is_text())).then_some(head_len + text_len)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::short_id::TextBuffer;

    #[test]
    fn ids_and_prefixes_are_read_as_they_were_written() {
        let (prefixes, mut bytes) = (Prefixes::default(), Vec::new());
        let long = "é".repeat(200);
        let ids =
            ["user-12", "12", "0", "x", &long, "a1b2", "6ba7b810-9dad-11d1-80b4-00c04fd430c8"];
        for id in ids {
            for label in ["", "heart", "*"] {
                prefixes.encode_to_insert(id).write(label, &mut bytes);
            }
        }
        let ids_len = bytes.len();
        prefixes.write(!0, &mut bytes);
        let (copy, mut reader, mut used) = (Prefixes::default(), Reader::new(&bytes), 0);
        let mut read = Vec::new();
        for _ in 0..3 * ids.len() {
            read.push(read_id(&mut reader, &mut used).unwrap());
        }
        assert_eq!(used.count_ones(), 2, "`user-` and no text before the number");
        assert_eq!(copy.read(&mut reader).unwrap(), used);
        assert!(reader.is_at_end());
        for (read, id) in read.into_iter().step_by(3).zip(ids) {
            assert_eq!(copy.text(read, &mut TextBuffer::default()), id);
            assert!(copy.encode(id).matches("", read));
        }
        // Damaged ids are errors, or other ids.
        for at in 0..ids_len {
            for flip in [1, 0x80, 0xff] {
                let mut damaged = bytes[..ids_len].to_vec();
                damaged[at] ^= flip;
                let (mut reader, mut used) = (Reader::new(&damaged), 0);
                while let Ok(id) = read_id(&mut reader, &mut used) {
                    if copy.can_decode(id) {
                        let _ = copy.bytes(id, &mut TextBuffer::default());
                    }
                }
            }
        }
    }
}
