//! Tracks which voters still have their data, from the view of an observer who sees all nodes.
//!
//! The guarantees hold as long as fewer than a majority of the voters have lost their data at the same time. The
//! simulator injects no fault that would exceed this.

use likewise_replica::cluster::identities::{PersistedIdentities, VoterIdentity};
use likewise_replica::cluster::member::NodeId;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::voters::VoterStatus;

/// The voters of a run. Their index on the list is the number of their machine.
pub(crate) struct VoterTracker {
    list: Voters,
    voters: Vec<Voter>,
    /// How many voters were active again after they had lost their data.
    pub(crate) voters_recovered: u64,
}

struct Voter {
    data: Data,
    /// Whether it is leaving, so that its data no longer counts.
    is_leaving: bool,
    /// The voter identities that it has stored.
    persisted: Option<PersistedIdentities>,
}

/// The state of a voter's data.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Data {
    /// It never was active.
    New,
    /// It has been active, and has all its data.
    Whole,
    /// It has lost its data, and was not active since.
    Lost,
    /// It was removed for good.
    Gone,
}

impl VoterTracker {
    /// The first `count` machines are voters.
    pub(crate) fn new(count: usize) -> Self {
        let names = (0..count).map(|machine| format!("n{machine}"));
        let list = Voters::new(names).expect("a run has a few voters");
        let voter = || Voter { data: Data::New, is_leaving: false, persisted: None };
        Self { list, voters: (0..count).map(|_| voter()).collect(), voters_recovered: 0 }
    }

    pub(crate) const fn list(&self) -> &Voters {
        &self.list
    }

    pub(crate) fn is_voter(&self, machine: usize) -> bool {
        machine < self.voters.len()
    }

    /// Whether these machines may lose their data now.
    pub(crate) fn tolerates_loss(&self, losers: &[usize]) -> bool {
        let is_lost = |(machine, voter): &(usize, &Voter)| {
            voter.is_leaving
                || matches!(voter.data, Data::Lost | Data::Gone)
                || losers.contains(machine)
        };
        let lost = self.voters.iter().enumerate().filter(is_lost).count();
        lost < self.list.majority() || !losers.iter().any(|&machine| self.is_voter(machine))
    }

    /// Whether the remaining voters [must recover](Self::must_recover) after this loss. Assumes that all voters have
    /// disks, so that a voter counts as leaving only if it is being removed.
    pub(crate) fn recovers_from_loss(&self, losers: &[usize], is_leaving: bool) -> bool {
        if !losers.iter().any(|&machine| self.is_voter(machine)) {
            return true;
        }
        let goes = |voter: &Voter| voter.is_leaving || voter.data == Data::Gone;
        let all_stay = !is_leaving && !self.voters.iter().any(goes);
        let keeps_data = |machine: &usize| self.has_data(*machine) && !losers.contains(machine);
        all_stay || (0..self.voters.len()).filter(keeps_data).count() >= self.list.majority()
    }

    /// A machine has lost its data, or will when it has left.
    pub(crate) fn lost_data(&mut self, machine: usize, is_leaving: bool) {
        if let Some(voter) = self.voters.get_mut(machine).filter(|voter| voter.data != Data::Gone) {
            voter.data = Data::Lost;
            voter.is_leaving = is_leaving;
            if !is_leaving {
                voter.persisted = None;
            }
        }
    }

    /// A machine was removed for good.
    pub(crate) fn is_gone(&mut self, machine: usize) {
        if let Some(voter) = self.voters.get_mut(machine) {
            voter.data = Data::Gone;
        }
    }

    /// A node has started with these voter identities.
    pub(crate) fn started(&mut self, machine: usize, persisted: Option<PersistedIdentities>) {
        if let Some(voter) = self.voters.get_mut(machine) {
            voter.is_leaving = false;
            voter.persisted = persisted;
        }
    }

    /// A node has stored voter identities.
    pub(crate) fn persisted(&mut self, machine: usize, persisted: PersistedIdentities) {
        if let Some(voter) = self.voters.get_mut(machine) {
            voter.persisted = Some(persisted);
        }
    }

    /// Observes the status of a voter. Returns whether it is active again after a loss.
    pub(crate) fn observe_status(&mut self, machine: usize, status: Option<VoterStatus>) -> bool {
        let is_active = status == Some(VoterStatus::Active);
        let Some(voter) =
            self.voters.get_mut(machine).filter(|voter| is_active && !voter.is_leaving)
        else {
            return false;
        };
        let is_back = voter.data == Data::Lost;
        voter.data = Data::Whole;
        self.voters_recovered += u64::from(is_back);
        is_back
    }

    /// Whether a voter has its data.
    pub(crate) fn has_data(&self, machine: usize) -> bool {
        self.voters.get(machine).is_some_and(|voter| voter.data == Data::Whole)
    }

    /// Whether all remaining voters must become active in the recovery phase: none was removed, or a majority still
    /// has its data.
    pub(crate) fn must_recover(&self) -> bool {
        let count = |data| self.voters.iter().filter(|voter| voter.data == data).count();
        count(Data::Gone) == 0 || count(Data::Whole) >= self.list.majority()
    }

    /// Whether all other voters would recognize an older image of the machine's disk, because they have stored a later
    /// restart of this node.
    pub(crate) fn knows_image(
        &self,
        machine: usize,
        node: NodeId,
        restarts: u64,
        persisted: Option<&PersistedIdentities>,
    ) -> bool {
        let last =
            persisted.map_or(VoterIdentity::NONE, |persisted| persisted.identities.of(machine));
        let resumes = persisted.is_some_and(|persisted| persisted.is_complete) && last.node == node;
        let generation = if resumes { last.generation } else { last.generation + 1 };
        // A start on the image has another tag than the start that has followed the image.
        let restarts = VoterIdentity::start_number(restarts, 0);
        let identity = VoterIdentity { generation, node, restarts };
        let others = self.voters.iter().enumerate().filter(|&(number, _)| number != machine);
        others.filter(|(_, other)| other.data != Data::Gone).all(|(_, other)| {
            other
                .persisted
                .as_ref()
                .is_some_and(|persisted| persisted.identities.of(machine) >= identity)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_majority_loses_its_data_at_a_time() {
        let mut voters = VoterTracker::new(3);
        assert!(
            voters.tolerates_loss(&[1])
                && !voters.tolerates_loss(&[0, 1])
                && voters.tolerates_loss(&[0, 5, 6])
        );
        voters.lost_data(1, false);
        assert!(
            voters.tolerates_loss(&[1])
                && !voters.tolerates_loss(&[2])
                && voters.tolerates_loss(&[3])
        );
        assert!(
            !voters.observe_status(1, Some(VoterStatus::Syncing)) && !voters.tolerates_loss(&[2])
        );
        assert!(voters.observe_status(1, Some(VoterStatus::Active)) && voters.tolerates_loss(&[2]));
        voters.lost_data(2, true);
        // A leaving node still votes, and counts as lost.
        assert!(
            !voters.observe_status(2, Some(VoterStatus::Active)) && !voters.tolerates_loss(&[0])
        );
        voters.is_gone(2);
        assert!(!voters.tolerates_loss(&[0]) && !voters.must_recover());
        voters.observe_status(0, Some(VoterStatus::Active));
        assert!(voters.must_recover());
    }

    #[test]
    fn half_of_the_voters_recover_only_if_all_of_them_come_back() {
        let mut voters = VoterTracker::new(4);
        for machine in 0..4 {
            voters.observe_status(machine, Some(VoterStatus::Active));
        }
        assert!(voters.recovers_from_loss(&[0], true));
        voters.lost_data(2, false);
        assert!(voters.tolerates_loss(&[0]) && voters.recovers_from_loss(&[0], false));
        assert!(!voters.recovers_from_loss(&[0], true) && voters.recovers_from_loss(&[4], true));
        voters.is_gone(2);
        assert!(!voters.recovers_from_loss(&[0], false));
    }
}
