//! What the records of a journal have, also those that it has removed since. It is kept in runs with a consumer.

use std::collections::BTreeMap;

use likewise_state::delta::Delta;
use likewise_state::removals::LikeId;
use likewise_state::state::State;

use crate::consumer::{Key, Likes, row};

/// The first record of each like and version.
#[derive(Clone, Default)]
pub(crate) struct Ledger(BTreeMap<((Key, LikeId), u64), u64>);

impl Ledger {
    /// The journal may get this record.
    pub(crate) fn add(&mut self, record: u64, delta: &Delta, state: &State) {
        for (like, value) in delta.likes().filter(|(_, value)| value.liked()) {
            self.0.entry((row(like, state), value.length().value())).or_insert(record);
        }
    }

    pub(crate) fn has(&self, like: &(Key, LikeId), version: u64) -> bool {
        self.0.contains_key(&(like.clone(), version))
    }

    /// A recovery has found the records before `end`, and these likes.
    pub(crate) fn recovered(&mut self, end: u64, likes: &Likes) -> Result<(), String> {
        self.0.retain(|_, record| *record < end);
        let missing = likes.iter().find(|&(like, &version)| !self.has(like, version));
        missing.map_or(Ok(()), |like| Err(format!("no record has {like:?}")))
    }
}
