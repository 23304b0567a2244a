//! An empty node begins with the image of a peer. The image is the real one, and arrives at once.

use std::sync::Arc;

use likewise_journal::disk::memory::MemoryDisk;
use likewise_journal::journal::Journal;
use likewise_state::codec::DecodeError;
use likewise_state::digest::Digest;
use likewise_state::image::copy::{self, Audit};
use likewise_state::image::try_write_for_peer;
use likewise_state::state::State;

use super::World;
use super::nodes::entries_in;

impl World {
    /// The state with which a machine starts: the image of a donor if the machine has an unused store and finds one.
    /// `None` if the disk has failed.
    pub(super) fn copy_image(
        &mut self,
        machine: usize,
        recovered: Arc<State>,
        mut journal: Option<&mut Journal<MemoryDisk>>,
    ) -> Option<Arc<State>> {
        let is_unused = journal.as_ref().is_none_or(|journal| journal.is_unused());
        let donor = self.running().find(|&donor| self.can_donate(donor, machine));
        let Some(donor) = donor.filter(|_| is_unused && self.options.has_images()) else {
            return Some(recovered);
        };
        let of_donor = self.machines[donor].node.as_ref().expect("the donor runs").state.clone();
        let mut parts =
            try_write_for_peer(&of_donor).expect("a simulated snapshot is written at once");
        let first = parts.next().expect("an image has a first part");
        let state = copy::load(&recovered, &first, parts.map(Ok::<_, DecodeError>))
            .expect("it was just written");
        if let Some(damage) = Audit::of(&state, 0, 1).damage() {
            self.fail("the image of a sound node passes its audit", format!("n{donor}: {damage}"));
        }
        let host = &mut self.machines[machine];
        host.has_joining_mark = true;
        // A consumer of an earlier process needs a replay, because no record has the likes of the image.
        host.may_have_lost_records |= host.epoch > 0;
        match journal.as_mut().map(|journal| journal.adopt(&state)) {
            Some(Err(error)) => return error.is_transient().then_some(recovered),
            Some(Ok(())) if self.options.has_feed() => {
                let entries = entries_in(&state, self.model.slots());
                self.machines[machine].ledger.add(0, &entries, &state);
            }
            Some(Ok(())) | None => {}
        }
        self.stats.images += 1;
        self.record(machine, "image", donor as u64, || format!("copied from n{donor}"));
        Some(Arc::new(state))
    }

    /// The conditions of a real donor, except that any like is enough.
    fn can_donate(&self, donor: usize, newcomer: usize) -> bool {
        let machine = &self.machines[donor];
        let Some(node) = machine.node.as_ref().filter(|_| !machine.is_paused()) else {
            return false;
        };
        let is_moving = node.replica.move_status().is_some_and(|status| status.is_moving());
        self.shard_of(donor) == self.shard_of(newcomer)
            && self.network.connects(newcomer, donor)
            && node.replica.health_report().may_give_image(is_moving, node.leaving.is_some())
            && node.state.root_digest() != Digest::default()
    }
}
