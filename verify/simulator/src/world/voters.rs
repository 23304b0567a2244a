//! Faults of voters: which ones the voters must tolerate, and when they must be active again.

use std::time::Duration;

use likewise_journal::journal::{Journal, Options};
use likewise_journal::store::StoreId;
use likewise_replica::cluster::identities::PersistedIdentities;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::request::majority::ReplyStatus;
use likewise_replica::voters::VoterStatus;
use likewise_replica::voters::VotersConfig;

use super::faults::FaultEnd;
use super::quorum_calls::Step;
use super::{Event, World};
use crate::rng::Rng;
use crate::schedule::Fault;

/// How long a fault waits if the other voters would not recognize the image of the disk as old.
const OLDER: Duration = Duration::from_secs(2);

/// The time between two checks whether a voter is active again.
const VOTER_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The writes with a long timeout that an isolated machine receives.
const WAITING: usize = 2;

/// The time in which all other machines reach the isolated one again.
const RECONNECT_TIME: Duration = Duration::from_secs(2);

/// How long the machine is down in between.
const DOWN: Duration = Duration::from_millis(100);

impl World {
    /// The quorum configuration of a node that starts.
    pub(super) fn quorum_config(
        &mut self,
        machine: usize,
        restarts: u64,
        identities: Option<&[u8]>,
    ) -> Option<VotersConfig> {
        let persisted = identities
            .map(|identities| PersistedIdentities::decode(identities).expect("a voter wrote it"));
        let voters = match self.quorum_clients {
            Some(_) => {
                self.voter_tracker.started(machine, persisted.clone());
                self.voter_tracker.list().clone()
            }
            None => self.list_for_start(machine, persisted.as_ref())?,
        };
        Some(VotersConfig {
            restarts,
            start_tag: Rng::new(self.now.as_nanos() as u64, "start").u64() as u32,
            persisted,
            ..VotersConfig::first(voters, self.machines[machine].ballot.name())
        })
    }

    /// A node has stored voter identities.
    pub(super) fn identities_persisted(&mut self, machine: usize, persisted: &[u8]) {
        let persisted = PersistedIdentities::decode(persisted).expect("a voter wrote it");
        self.machines[machine].ballot.save(persisted.clone());
        self.give_hasty_list(machine);
        self.voter_tracker.persisted(machine, persisted);
    }

    /// Observes the status of a voter.
    pub(super) fn observe_voter(&mut self, machine: usize) {
        self.observe_vote(machine);
        let Some(node) = &self.machines[machine].node else { return };
        if self.quorum_clients.is_some()
            && self.voter_tracker.observe_status(machine, node.replica.voter_status())
        {
            self.record(machine, "voter", 1, || "is active after a loss".to_owned());
        }
    }

    /// Whether the voters tolerate a fault. If so, the lost data is recorded.
    pub(super) fn voters_tolerate(&mut self, fault: &Fault) -> bool {
        if self.quorum_clients.is_none() {
            return self.electorates_tolerate(fault);
        }
        let runs = |machine: &usize| self.machines[*machine].node.is_some();
        let forgets =
            |machine: &usize| runs(machine) && self.machines[*machine].durability.is_none();
        let (losers, is_leaving): (Vec<usize>, bool) = match *fault {
            Fault::Kill { machine, .. }
            | Fault::PowerLoss { machine, .. }
            | Fault::Move { machine, .. } => {
                (Some(machine).into_iter().filter(forgets).collect(), false)
            }
            Fault::Restart { machine, .. } => {
                (Some(machine).into_iter().filter(forgets).collect(), true)
            }
            Fault::Swap { one, other, .. } => {
                let forgetful = [one, other].into_iter().filter(forgets);
                let is_injected = one != other && runs(&one) && runs(&other);
                (forgetful.filter(|_| is_injected).collect(), false)
            }
            Fault::DiskLoss { machine, .. } => {
                (Some(machine).into_iter().filter(runs).collect(), false)
            }
            Fault::Remove { machine } | Fault::Destroy { machine } => {
                (Some(machine).into_iter().filter(|&voter| self.may_lose(voter)).collect(), true)
            }
            _ => return true,
        };
        self.lose_voters(&losers, is_leaving)
    }

    /// Whether these machines may lose their data. If so, it is recorded.
    fn lose_voters(&mut self, losers: &[usize], is_leaving: bool) -> bool {
        if !self.voter_tracker.tolerates_loss(losers) {
            return false;
        }
        // With copies, an empty voter is ready only once it is active, and every node must end up ready.
        let has_copies = self.options.copies.is_some();
        if has_copies && !self.voter_tracker.recovers_from_loss(losers, is_leaving) {
            return false;
        }
        for &machine in losers {
            self.stats.voters_wiped += u64::from(self.voter_tracker.is_voter(machine));
            self.voter_tracker.lost_data(machine, is_leaving);
        }
        true
    }

    /// Isolates a machine together with a voter.
    pub(super) fn isolate_voter(
        &mut self,
        machine: usize,
        voter: usize,
        (alone, down, apart): (Duration, Duration, Duration),
    ) -> bool {
        let runs = |machine: usize| self.machines[machine].node.is_some();
        if machine == voter || !runs(machine) || !runs(voter) {
            return false;
        }
        for other in (0..self.machines.len()).filter(|&number| number != machine && number != voter)
        {
            let pairs = vec![(voter, other), (other, voter)];
            self.network.cut(&pairs, true);
            let lasts = alone + self.rng.duration(Duration::ZERO..alone);
            self.after(lasts, Event::FaultEnd(FaultEnd::Cut(pairs)));
            self.network.cut(&[(machine, other), (other, machine)], true);
        }
        for _ in 0..self.quorum_clients.as_ref().map_or(0, |_| WAITING) {
            let wait = self.rng.duration(Duration::ZERO..alone);
            self.after(wait, Event::QuorumCall(Step::PatientWrite { machine }));
        }
        self.after(alone, Event::FaultEnd(FaultEnd::Alone { machine, voter, down, apart }));
        true
    }

    /// The voter loses its disk. The machine can't reach its replacement.
    pub(super) fn replace_voter(
        &mut self,
        machine: usize,
        voter: usize,
        (down, apart): (Duration, Duration),
    ) {
        if self.is_recovering {
            return;
        }
        self.network.cut(&[(machine, voter), (voter, machine)], true);
        let loss = Fault::DiskLoss { machine: voter, down };
        if self.machines[voter].node.is_some() && self.voters_tolerate(&loss) {
            self.lose_disk(voter);
            let epoch = self.machines[voter].epoch;
            self.after(down, Event::Start { machine: voter, epoch });
        }
        let fault_end = FaultEnd::Apart { machine, voter, until: self.now + apart };
        self.after(VOTER_CHECK_INTERVAL, Event::FaultEnd(fault_end));
    }

    /// Reconnects the isolated machine if it is time.
    pub(super) fn reconnect(&mut self, machine: usize, voter: usize, until: Duration) {
        if self.is_recovering {
            return;
        }
        if self.now < until && !self.is_whole(voter) {
            let fault_end = FaultEnd::Apart { machine, voter, until };
            return self.after(VOTER_CHECK_INTERVAL, Event::FaultEnd(fault_end));
        }
        for other in (0..self.machines.len()).filter(|&number| number != machine) {
            let pairs = vec![(machine, other), (other, machine)];
            let wait = self.rng.duration(Duration::ZERO..RECONNECT_TIME);
            // A plain click waits for its voters for so short a time that one of them must be back at once.
            let is_urgent = self.options.has_stories
                && other == (voter + self.options.shards) % (3 * self.options.shards);
            let wait = if is_urgent { Duration::ZERO } else { wait };
            self.after(wait, Event::FaultEnd(FaultEnd::Cut(pairs)));
        }
    }

    /// Whether a machine may restart with an older image of its disk: the voters must tolerate the loss, and recognize
    /// the image. If so, the loss is recorded. If not, the machine restarts with its present disk, which makes the
    /// image older.
    pub(super) fn image_may_come(&mut self, machine: usize, down: Duration, tries: u32) -> bool {
        if self.options.slip().is_some() {
            return self.can_tell_old_copy(machine);
        }
        if self.quorum_clients.is_none() || !self.voter_tracker.is_voter(machine) {
            return true;
        }
        if self.is_image_known(machine) && self.lose_voters(&[machine], false) {
            self.stats.voters_rolled_back += 1;
            return true;
        }
        if tries > 0 {
            if self.machines[machine].node.is_some() {
                self.kill(machine);
                let epoch = self.machines[machine].epoch;
                self.after(DOWN, Event::Start { machine, epoch });
            }
            let tries = tries - 1;
            self.after(OLDER, Event::FaultEnd(FaultEnd::Image { machine, down, tries }));
        }
        false
    }

    fn is_image_known(&mut self, machine: usize) -> bool {
        let Some(image) = &self.machines[machine].image else { return false };
        let (image, state) = (image.image(), self.empty_state());
        let options = Options::new(StoreId([0; 16]), format!("n{machine}"));
        let Ok((_, recovery)) = Journal::open(image, options, &state) else { return false };
        let node = u64::from_le_bytes(*recovery.store.0.first_chunk().expect("an id has 16 bytes"));
        let persisted = recovery
            .voter_state
            .map(|identities| PersistedIdentities::decode(&identities).expect("a voter wrote it"));
        let (node, restarts) = (NodeId(node.max(1)), recovery.incarnation);
        self.voter_tracker.knows_image(machine, node, restarts, persisted.as_ref())
    }

    /// Checks that all voters are active that can be, and that each node reaches a majority.
    pub(super) fn check_voters(&self) -> Result<(), String> {
        self.check_votes_settled()?;
        if self.quorum_clients.is_none() || !self.voter_tracker.must_recover() {
            return Ok(());
        }
        for machine in self.running().filter(|&machine| self.voter_tracker.is_voter(machine)) {
            let node = self.machines[machine].node.as_ref();
            let status = node.and_then(|node| node.replica.voter_status());
            if status != Some(VoterStatus::Active) {
                return Err(format!("n{machine} is not active: {status:?}"));
            }
        }
        // After a partition a node may wait before it dials again.
        for machine in self.running() {
            let node = self.machines[machine].node.as_ref();
            let view = node
                .and_then(|node| node.replica.quorum_status())
                .ok_or("a node has no quorum status")?;
            let able = view.voters.iter().filter(|(_, part)| *part == ReplyStatus::Replied).count();
            if able < view.majority {
                return Err(format!("n{machine} reaches only {able} voters"));
            }
        }
        Ok(())
    }
}
