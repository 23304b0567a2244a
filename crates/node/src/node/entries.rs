//! Reads the entries of posts page by page, from whichever nodes answer for them: for a backup or an export.

use likewise_replica::request::error::RequestError;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::entries::{Entries, Lacking, WantedEntries};
use likewise_state::delta::Delta;
use likewise_state::slot::Slots;
use likewise_state::state::entries::Position;

use super::Node;

/// The pages that are still to be read.
pub struct EntryPages {
    node: Node,
    /// The slots that are not read yet, and those of them that one node is being asked for.
    left: Slots,
    asked: Slots,
    page: Entries,
}

impl Node {
    /// All entries, without the floors of users.
    #[must_use]
    pub fn entries(&self, wanted: WantedEntries) -> EntryPages {
        let page = Entries { wanted, position: Position::default(), instance: 0 };
        EntryPages { node: self.clone(), left: Slots::ALL, asked: Slots::NONE, page }
    }

    /// How many of these entries the cluster lacks. One node of each shard is asked.
    ///
    /// # Errors
    /// If a shard does not answer, or its slots are moving.
    pub async fn lacking(&self, entries: &Delta) -> Result<u64, RequestError> {
        let mut lacking = 0;
        for (shard, slots) in self.layout().shards.iter() {
            let mut part = Delta::default();
            for (entry, value) in entries.entries() {
                if slots.contains(self.state().slot_of(entry)) {
                    part.push(entry, value);
                }
            }
            if !part.is_empty() {
                let answer = self.read_at(slots, &Lacking(part.as_bytes())).await?;
                lacking += answer.ok_or_else(|| RequestError::Unanswerable(shard.to_string()))?;
            }
        }
        Ok(lacking)
    }
}

impl EntryPages {
    /// The next page, or `None` at the end. A page can be empty.
    ///
    /// # Errors
    /// If a shard does not answer: what was read until then is not everything.
    pub async fn next(&mut self) -> Result<Option<Delta>, RequestError> {
        if self.left.is_empty() {
            return Ok(None);
        }
        if self.asked.is_empty() {
            (self.asked, self.page.position) = (self.left, Position::default());
        }
        let question = Question::read(&self.page, self.asked);
        let (slots, page) = self.node.ask::<Entries>(question).first_answer().await?;
        let is_read = |&slot: &usize| page.next.is_none_or(|next| slot < next.slot());
        self.left -= slots.iter().filter(is_read).collect();
        self.asked = slots & self.left;
        (self.page.instance, self.page.position) = (page.instance, page.next.unwrap_or_default());
        Ok(Some(page.delta))
    }
}
