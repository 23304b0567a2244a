//! The likes and the journal of a node that has not started yet, and how a backup is merged into them.
//!
//! An empty node merges into a state of its own, and saves that state as one snapshot. So its folder never has a part of the
//! backup, which the next start would take for likes of the node. A node with likes writes what has changed to its journal.

use std::path::PathBuf;
use std::sync::Arc;

use likewise_archive::writer::Proof;
use likewise_changes::log::{Bookmark, Log, Size, TailError};
use likewise_journal::disk::file::FileDisk;
use likewise_journal::error::JournalError;
use likewise_journal::journal::Journal;
use likewise_node::cluster::joining;
use likewise_node::memory::{self, MemoryLimit};
use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::state::State;

use crate::trouble::Trouble;

/// What a node has recovered from its data folder.
pub struct Store {
    /// The likes.
    pub state: Arc<State>,
    /// The journal, unless the node keeps its likes only in memory.
    pub journal: Option<Journal<FileDisk>>,
    /// The limit of the memory, if the system tells how much is used.
    pub memory: Option<MemoryLimit>,
    /// The data folder.
    pub folder: Option<PathBuf>,
}

impl Store {
    /// Whether the node has any like, unlike or deletion.
    pub(crate) fn has_likes(&self) -> bool {
        self.state.root_digest() != Digest::default()
    }

    /// Whether the node knows that it lacks its latest likes.
    pub(crate) fn has_lost_end(&self) -> bool {
        self.journal.as_ref().is_some_and(Journal::has_lost_end)
    }

    /// Notes that a merge of the whole backup is durable.
    pub(crate) fn note_refilled(&mut self) -> Result<(), Trouble> {
        self.journal.as_mut().map_or(Ok(()), Journal::note_refilled).map_err(Trouble::Disk)
    }

    /// A state to merge into, if the store can take such a state as a whole.
    pub(crate) fn fresh_state(&self) -> Option<State> {
        let is_unused = self.journal.as_ref().is_none_or(Journal::is_unused);
        is_unused.then(|| self.state.empty_like())
    }

    /// The limit of the memory in bytes, if the system tells how much is used.
    pub(crate) fn memory_max(&self) -> Option<u64> {
        self.memory.as_ref().map(|memory| memory.measure().max)
    }

    /// Merges a block into a [fresh state](Self::fresh_state).
    pub(crate) fn merge_into(&self, fresh: &State, block: &Delta) -> Result<(), Trouble> {
        fresh.merge_entries(&Vec::from_iter(block.entries()), |_, _, _| {});
        // No consumer has had the likes that a deletion removes here.
        drop(fresh.take_removals());
        if self.check_room().is_err() {
            fresh.settle();
            drop(fresh.take_removals());
            release_memory(fresh);
        }
        self.check_room()
    }

    /// Replaces the empty state by a fresh one that has the backup, durably.
    pub(crate) fn adopt(&mut self, fresh: State) -> Result<(), JournalError> {
        fresh.settle_before_first_use();
        if let Some(folder) = &self.folder {
            // The backup may be older than the likes of the peers, so the node must still copy from those.
            joining::mark(folder)
                .map_err(|error| JournalError::failed("create", "joining", error))?;
        }
        if let Some(journal) = &mut self.journal {
            journal.adopt(&fresh)?;
        }
        self.state = Arc::new(fresh);
        memory::release();
        Ok(())
    }

    /// Merges a block into the likes of the node, and writes the changes to the journal.
    pub(crate) fn merge(&mut self, block: &Delta) -> Result<(), Trouble> {
        let mut changes = Delta::default();
        let entries = Vec::from_iter(block.entries());
        self.state.merge_entries(&entries, |entry, value, _| changes.push(entry, value));
        // A node that is full needs no room for the likes that it has.
        if changes.is_empty() {
            return Ok(());
        }
        self.commit(&changes)?;
        if self.check_room().is_err() {
            self.state.settle();
            self.commit(&Delta::default())?;
            release_memory(&self.state);
        }
        self.check_room()
    }

    /// Removes the likes under the merged deletions, and makes all changes durable.
    pub(crate) fn end_merge(&mut self) -> Result<(), Trouble> {
        self.state.settle();
        self.commit(&Delta::default())?;
        self.journal.as_mut().map_or(Ok(()), Journal::sync).map_err(Trouble::Disk)
    }

    fn commit(&mut self, changes: &Delta) -> Result<(), Trouble> {
        let removals = self.state.take_removals();
        let Some(journal) = &mut self.journal else { return Ok(()) };
        journal.commit_with_removals([changes], [&removals]).map_err(Trouble::Disk)
    }

    fn check_room(&self) -> Result<(), Trouble> {
        match self.memory.as_ref().map(MemoryLimit::measure) {
            Some(usage) if !usage.takes_copies() => Err(Trouble::NoRoom(usage)),
            _ => Ok(()),
        }
    }
}

/// Returns the memory of deleted likes. The node that has written a backup has done so between its pieces.
fn release_memory(state: &State) {
    state.compact();
    memory::release();
}

/// Reads the journal of the node with this id where a proof points. `None` if the proof is that of another node.
pub(crate) fn check_proof(
    proof: Proof,
    node: u64,
    journal: &dyn Log,
) -> Option<Result<(), TailError>> {
    let bookmark = Bookmark { run: proof.run, seen: proof.seen, ..Bookmark::default() };
    (proof.node == node).then(|| journal.read(bookmark, Size { changes: 0, bytes: 0 }).map(drop))
}
