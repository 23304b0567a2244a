//! Reads a stream of which some chunks are lost.
//!
//! A lost chunk takes the ids of its new users with it, and their count. Later users get their numbers all the same: a
//! chunk refers to each of its new users, so the highest number in a chunk is that of its last new user.

use std::collections::BTreeMap;

use super::read_group;
use crate::algebra::entry::Entry;
use crate::algebra::id::{Kind, PostId, UserId};
use crate::algebra::value::Value;
use crate::encoding::codec::{DecodeError, Format};
use crate::state::State;

/// A chunk whose entries have the numbers of their users in place of ids.
#[derive(Default)]
struct Unresolved<'a> {
    new_users: Vec<UserId<'a>>,
    entries: Vec<(PostId<'a>, Kind<'a>, u64, Value)>,
}

impl State {
    /// Merges every entry that these chunks of one stream hold completely. Call [`Self::settle`] afterwards.
    pub fn salvage_chunks(&self, chunks: &[&[u8]]) {
        let mut users = BTreeMap::new();
        for chunk in chunks.iter().filter_map(|chunk| decode(chunk).ok()) {
            let highest = chunk.entries.iter().map(|&(_, _, number, _)| number).max();
            let Some(highest) = highest else { continue };
            users.extend((0..=highest).rev().zip(chunk.new_users.into_iter().rev()));
            for (post, kind, number, value) in chunk.entries {
                if let Some(&user) = users.get(&number) {
                    self.merge_entry(Entry::decode(post, kind, user), value, |_, _, _| {});
                }
            }
        }
    }
}

fn decode(bytes: &[u8]) -> Result<Unresolved<'_>, DecodeError> {
    let (format, mut reader) = Format::read(bytes)?;
    let mut chunk = Unresolved::default();
    for _ in 0..reader.varint()? {
        chunk.new_users.push(reader.user()?);
    }
    while !reader.is_at_end() {
        let len = reader.varint()?;
        let post = reader.post(len)?;
        let kind = reader.kind()?;
        read_group(format, &mut reader, |number, value| {
            chunk.entries.push((post, kind, number, value));
            Ok(())
        })?;
    }
    Ok(chunk)
}
