//! The placement of a node: its map and the slots that it serves, in memory and on disk.
//!
//! On disk, the placement is the file `placement` in the data folder. The journal writes that file together with a
//! batch of changes, after it has synced them. Such a write is a *save*.
//!
//! Three rules make the file `placement` safe to rely on after a crash:
//!
//! - A slot enters the file only after its entries are durable, and the node serves the slot only after that.
//! - A slot leaves the file before any of its entries is dropped.
//! - A map is in the file before the node sends it to peers, and before the node gives or uses a confirmation under that map.
//!
//! So "the slots of this node" has several meanings while slots move. In a settled cluster they are all the same:
//!
//! | set | meaning |
//! |---|---|
//! | `owned()` | the map gives them to the shard of this node, whether the node has them or not |
//! | `next.serving` | the node has all their likes, and the file will name them after the next save |
//! | `saved.serving` | the file names them now |
//! | `serving` | the node tells its peers that it serves them; a subset of both sets above |
//! | `confirming()` | a voter confirms their writes: `serving` without the slots that other shards have yet to hand over |
//! | `answered()` | the node takes forwarded requests for them: `serving` without the slots that are being handed over |
//! | `Directory::here()` | the node answers its own clients from them: `answered()` without the slots whose requests the node still forwards, so that no count goes back |

use std::collections::{BTreeMap, BTreeSet};

use likewise_state::digest::Digest;
use likewise_state::lattice::Lattice;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use serde::{Deserialize, Serialize};

use crate::cluster::shard::map::ShardMap;
use crate::cluster::shard::{OwnShard, Shard, Shards};
use crate::message::moving::{Emptied, SeenVoters};
use crate::output::{BatchId, Save};

/// The content of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Saved {
    /// The shard map.
    pub map: ShardMap,
    /// The slots that the node serves.
    pub serving: Slots,
    /// The owners of slots under earlier maps, including shards that were closed since. These are shards, unlike the
    /// source of a migration, which is a node.
    ///
    /// Such a shard may still have slots that this node waits for. So this node treats no slot as lost before it has
    /// heard from each of these shards.
    pub(super) sources: BTreeSet<Shard>,
    /// `None` at a node without a list of voters. In the file, this is an optional tail after all other fields.
    #[serde(skip)]
    pub(super) voting: Option<Voting>,
}

/// What a node with a list of voters adds to the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Voting {
    /// The slots that the node must not [confirm](super::confirming) yet, even if it serves them.
    pub(super) withheld: Slots,
    pub(super) emptied: Emptied,
    /// What the node tells a [lost shard](super::lost_shards).
    pub(super) seen: BTreeMap<Shard, SeenVoters>,
}

impl Voting {
    /// The beginning at a node that has just got its first list. Earlier moves had no voters to wait for.
    fn first(map: &ShardMap) -> Self {
        let closed = map.all().filter(|shard| !map.is_open(shard));
        let emptied = closed.map(|shard| (shard.clone(), map.changes_of(shard))).collect();
        Self { emptied, ..Self::default() }
    }
}

/// Why a file can't be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SavedError {
    /// No node has written it.
    #[error("it is invalid; treat the data folder as damaged: see docs/operating/data.md")]
    Invalid,
    /// The posts were put into slots with another key.
    #[error(
        "it was written with another digest key, so posts would be looked for in the wrong shard; start the node with the \
         earlier --cluster-name and the earlier line `digests` in --cluster-key-file"
    )]
    OtherKey,
}

impl Saved {
    /// The placement of a node without the file: the first map, and the slots that it gives to the node's shard.
    #[must_use]
    pub fn first(own: &OwnShard) -> Self {
        let serving = own.first_shards().map_or(Slots::NONE, |first| first.slots(&own.shard));
        Self { map: ShardMap::first(own.list.as_ref()), serving, ..Self::default() }
    }

    /// Reads the bytes of a [`Save`], for a node with this state.
    ///
    /// # Errors
    /// If they are invalid, or from a state with another key.
    pub fn decode(bytes: &[u8], state: &State) -> Result<Self, SavedError> {
        match postcard::take_from_bytes::<(String, Self)>(bytes) {
            Ok(((key, _), _)) if key != state.tag(Digest::default()) => Err(SavedError::OtherKey),
            Ok(((_, saved), rest)) if saved.map.is_valid() => {
                let voting = (!rest.is_empty()).then(|| postcard::from_bytes(rest)).transpose();
                Ok(Self { voting: voting.map_err(|_| SavedError::Invalid)?, ..saved })
            }
            _ => Err(SavedError::Invalid),
        }
    }

    fn encode(&self, state: &State) -> Vec<u8> {
        let head = (state.tag(Digest::default()), self);
        let bytes = match &self.voting {
            Some(voting) => postcard::to_vec(&(head, voting)),
            None => postcard::to_vec(&head),
        };
        bytes.expect("a placement fits the memory")
    }
}

/// The placement of a running node.
pub(crate) struct Placement {
    pub(crate) shard: Shard,
    /// The shards with which the cluster began, if the settings tell them, and their map.
    pub(super) first: Option<Shards>,
    first_map: ShardMap,
    /// What the file is to have next.
    next: Saved,
    /// What is on its way to the file, with its batch.
    saving: Option<(BatchId, Saved)>,
    /// What the file has.
    saved: Saved,
    pub(super) has_unsaved: bool,
    /// Whether the next save asks for a snapshot, because much was dropped.
    pub(super) has_shrunk: bool,
    /// The hash of the latest map.
    hash: u64,
    /// The hash of the saved map.
    hash_on_disk: u64,
    /// The owners of the slots by the latest map.
    pub(crate) owners: Shards,
    /// The slots that this node serves.
    pub(crate) serving: Slots,
    /// The served slots that this node is handing over. Requests for them wait.
    pub(crate) paused: Slots,
    /// How often this node has stopped answering for slots. A read is void if this number changes while it runs.
    pub(crate) departures: u64,
    /// How often the placement has changed or was saved.
    pub(crate) changes: u64,
}

impl Placement {
    pub(super) fn new(own: &OwnShard, saved: Option<Saved>, has_voters: bool) -> Self {
        let (first, first_map) = (own.first_shards(), ShardMap::first(own.list.as_ref()));
        let mut saved = saved.unwrap_or_else(|| Saved::first(own));
        let voting = saved.voting.take().unwrap_or_else(|| Voting::first(&saved.map));
        saved.voting = has_voters.then_some(voting);
        Self {
            shard: own.shard.clone(),
            first,
            first_map,
            next: saved.clone(),
            saving: None,
            has_unsaved: false,
            has_shrunk: false,
            hash: saved.map.hash(),
            hash_on_disk: saved.map.hash(),
            owners: saved.map.owners(),
            serving: saved.serving,
            paused: Slots::NONE,
            departures: 0,
            changes: 0,
            saved,
        }
    }

    /// The latest map.
    pub(super) const fn map(&self) -> &ShardMap {
        &self.next.map
    }

    /// The map for `Holding`, and its hash. This is the saved map, so that no crash takes back a map that peers have seen.
    pub(super) fn told_map(&self) -> (&ShardMap, u64) {
        mistake!("the map is told before it is durable" => return (&self.next.map, self.hash));
        (&self.saved.map, self.hash_on_disk)
    }

    /// The hash of the latest map, or `None` while that map is not saved. Migrations and dropping wait for the save.
    pub(super) fn map_hash_if_saved(&self) -> Option<u64> {
        let (_, hash_on_disk) = self.told_map();
        (self.hash == hash_on_disk).then_some(self.hash)
    }

    /// Whether peers need a `Holding` to know the slots of this node. They need none while the cluster has its first map and
    /// this node is in one of the first shards, because then the slots follow from `--shard` and `--shards`.
    pub(super) fn needs_telling(&self) -> bool {
        self.next.map != self.first_map
            || self.first.as_ref().is_none_or(|first| first.slots(&self.shard).is_empty())
    }

    /// The slots that the shard of this node owns.
    pub(crate) fn owned(&self) -> Slots {
        self.owners.slots(&self.shard)
    }

    /// The slots for which this node takes requests now.
    pub(crate) fn answered(&self) -> Slots {
        self.serving - self.paused
    }

    /// The slots whose writes this node confirms while it is an active voter.
    pub(super) fn confirming(&self) -> Slots {
        mistake!("a voter confirms what it has handed over" => return Slots::ALL - self.voting().map_or(Slots::NONE, |it| it.withheld));
        self.voting().map_or(self.serving, |voting| self.serving - voting.withheld)
    }

    /// `None` at a node without a list of voters.
    pub(super) const fn voting(&self) -> Option<&Voting> {
        self.next.voting.as_ref()
    }

    /// Changes what the next save has about voters. Returns whether anything has changed.
    pub(super) fn change_voting(&mut self, change: impl FnOnce(&mut Voting)) -> bool {
        let before = self.next.voting.clone();
        self.next.voting.as_mut().map(change);
        let has_changed = self.next.voting != before;
        if has_changed {
            self.changed();
        }
        has_changed
    }

    /// The slots that this node owns and still waits for: it does not serve them, and won't after the next save either.
    pub(super) fn awaited(&self) -> Slots {
        self.owned() - self.next.serving
    }

    /// The slots that this node has entries of, and neither owns nor serves.
    pub(super) fn orphans(&self, state: &State) -> Slots {
        state.occupied() - self.owned() - self.next.serving
    }

    /// The slots that this node might serve again after a crash now.
    pub(super) fn served_on_disk(&self) -> Slots {
        self.saved.serving | self.saving.as_ref().map_or(Slots::NONE, |(_, file)| file.serving)
    }

    /// The shards that owned slots under earlier maps, as long as this node waits for any slot.
    pub(super) const fn earlier_owners(&self) -> &BTreeSet<Shard> {
        &self.next.sources
    }

    /// Merges a map.
    pub(super) fn merge(&mut self, map: &ShardMap) {
        let _ = self.next.map.merge(map);
        let before = std::mem::replace(&mut self.owners, self.next.map.owners());
        self.hash = self.next.map.hash();
        // The earlier owners may have slots that are to come here, so this node must hear from them before it gives a slot
        // up for lost. A new node is exempt: it begins with a map that may be very old, and the closed shards of that map
        // may have been emptied and removed long ago.
        if !self.next.serving.is_empty() || !self.next.sources.is_empty() {
            self.next.sources.extend(before.iter().map(|(shard, _)| shard.clone()));
        }
        self.changed();
    }

    /// Adds slots to the next save. The node serves them only after that save: see [`Self::persisted`].
    pub(super) fn begin_serving(&mut self, slots: Slots, state: &State) {
        assert!(self.owned().includes(&slots), "a node begins to serve only slots that it owns");
        if !self.next.serving.includes(&slots) {
            // The journal of this node lacks the history of these slots, so the change feed can't list what was removed.
            state.note_unknown_removals();
        }
        let new = slots - self.next.serving;
        mistake!("an undone move confirms at once" => let new = new - self.first.as_ref().map_or(Slots::NONE, |it| it.slots(&self.shard)));
        if let Some(voting) = &mut self.next.voting {
            voting.withheld |= new;
        }
        self.next.serving |= slots;
        self.changed();
    }

    /// Stops serving slots at once.
    pub(super) fn stop_serving(&mut self, slots: Slots) {
        self.next.serving -= slots;
        self.serving -= slots;
        self.paused -= slots;
        self.departures += 1;
        self.changed();
    }

    /// Lets the requests for these slots wait, for a handover.
    pub(super) fn pause(&mut self, slots: Slots) {
        assert!(self.paused.is_empty(), "there is one handover at a time");
        assert!(
            !self.owned().intersects(&slots),
            "a node hands over only slots that it does not own"
        );
        self.paused = slots;
        self.departures += 1;
    }

    /// Checks how the meanings of "the slots of this node" relate.
    pub(super) fn assert_consistent(&self) {
        assert!(self.serving.includes(&self.paused), "a slot is handed over that is not served");
        assert!(
            self.saved.serving.includes(&self.serving),
            "a slot is served before it is in the file"
        );
        assert!(
            self.next.serving.includes(&self.serving),
            "a slot is served that is leaving the file"
        );
    }

    fn changed(&mut self) {
        if self.awaited().is_empty() {
            self.next.sources.clear();
        }
        self.has_unsaved = true;
        self.changes += 1;
    }

    /// What to write with this batch.
    pub(super) fn save(&mut self, batch: BatchId, state: &State) -> Save {
        let saved = self.next.clone();
        mistake!("the file still names a dropped slot" => let saved = Saved { serving: saved.serving | self.saved.serving, ..saved });
        let bytes = saved.encode(state);
        self.saving = Some((batch, saved));
        self.has_unsaved = false;
        let has_shrunk = std::mem::take(&mut self.has_shrunk);
        let is_filling = !self.awaited().is_empty();
        Save { bytes, has_shrunk, is_filling }
    }

    /// A batch is durable. Returns whether the placement was saved with it. If so, the node now serves the saved slots.
    pub(super) fn persisted(&mut self, batch: BatchId) -> bool {
        let Some((_, saved)) = self.saving.take_if(|(id, _)| *id <= batch) else { return false };
        self.hash_on_disk = saved.map.hash();
        // A slot that was given up while the file was being written must not come back.
        self.serving = saved.serving & self.next.serving;
        self.saved = saved;
        self.changes += 1;
        true
    }
}
