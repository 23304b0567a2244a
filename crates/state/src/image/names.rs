//! The users or the folders of one group in an [image](super).
//!
//! ```text
//! group     varint number of positions, name*, changed*
//! name      varint length, which is 0 if no name has this position; encoded id as in `storage/short_id.rs`
//!           varint bytes of its links; each: varint (number of a post's record * 1,024 + its slot)
//! changed   varint position, varint link
//! ```
//!
//! The number of a name is its position times 64, plus its group. That is the highest six bits of the SipHash-1-3 of the encoded
//! id under the table key.
//!
//! Links could be derived from the posts, but that would double the time of a start. They are written after the posts. One that
//! came or went in between is `changed`: a reader looks into its slot to see whether it is there.

use crate::encoding::codec::{DecodeCause, DecodeError, Reader, put_varint};
use crate::storage::names::{GroupBuilder, Names, number_of};
use crate::storage::records::PAGE_RECORDS;
use crate::storage::short_id::{PrefixSet, check, prefix_of};
use crate::storage::table::NUMBERS_MAX;

/// Appends a group to `bytes`, unless it is empty.
pub(super) fn write(names: &Names, group: usize, used: &mut PrefixSet, bytes: &mut Vec<u8>) {
    let end = names.end(group);
    if end == 0 {
        return;
    }
    put_varint(bytes, end.into());
    // In parts, because writers wait for the lock.
    for first in (0..end).step_by(PAGE_RECORDS as usize) {
        names.visit(group, first..end.min(first + PAGE_RECORDS), |name, links| {
            *used |= prefix_of(name);
            for part in [name, links].into_iter().take(if name.is_empty() { 1 } else { 2 }) {
                put_varint(bytes, part.len() as u64);
                bytes.extend_from_slice(part);
            }
        });
    }
    for (position, link) in names.note_changes(group, false) {
        [position.into(), link].into_iter().for_each(|number| put_varint(bytes, number));
    }
}

/// What is left to do for the names of a group when all posts are there.
#[derive(Default)]
pub(super) struct Unchecked {
    /// Numbers of names, each with a link that it may have or not.
    pub(super) changed: Vec<(u32, u64)>,
    /// The numbers of those without links.
    pub(super) unused: Vec<u32>,
}

/// Reads a group into `names`.
pub(super) fn read(
    names: &Names,
    group: usize,
    reader: &mut Reader<'_>,
    used: &mut PrefixSet,
) -> Result<Unchecked, DecodeError> {
    let (mut builder, mut unchecked) = (GroupBuilder::default(), Unchecked::default());
    let bytes = reader.clone().rest().len();
    let end = reader.below(bytes.min(NUMBERS_MAX as usize), "number of ids")?;
    for position in 0..end {
        builder.records.expect(end - position, || reader.clone().rest().len());
        let len = reader.varint()?;
        if len == 0 {
            builder.records.skip();
            continue;
        }
        let (name, len) = (reader.bytes(len)?, reader.varint()?);
        let links = reader.bytes(len)?;
        let prefix = check(name).filter(|_| links.last().is_none_or(|&last| last < 0x80));
        *used |= prefix.ok_or_else(|| reader.error(DecodeCause::Image("id")))?;
        unchecked.unused.extend(links.is_empty().then(|| number_of(group, position as u32)));
        builder.push(name, links);
    }
    while !reader.is_at_end() {
        let position = reader.below(NUMBERS_MAX as usize, "position of an id")?;
        unchecked.changed.push((number_of(group, position as u32), reader.varint()?));
    }
    names.set_group(group, builder);
    Ok(unchecked)
}
