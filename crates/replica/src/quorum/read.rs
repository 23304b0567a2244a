//! The coordinator of reads: asks all voters what they hold, round after round, until a majority holds the same.
//!
//! | the replies of a round                                  | then                                            |
//! |---------------------------------------------------------|-------------------------------------------------|
//! | a majority reports one digest                           | agreed: all readers are answered                |
//! | a majority has replied, but not alike                   | the other voters get [`ROUND_GRACE`] to reply   |
//! | ... and all have replied, or the grace is over          | the next round, with everything merged          |
//! | that was the last round                                 | given up: clients write to the post all the time |
//!
//! From the second round on voters pause writes to the post for a moment, and exchange the entries that differ.
//!
//! Readers of one post on one node share rounds. A reader that comes during a round joins the next round. The
//! voters may have sent their reports before the reader came, so the open round could miss a write that the reader must see.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::length::{Action, CausalLength};
use likewise_state::mistake;

use crate::cluster::identities::VoterIdentity;
use crate::cluster::member::LinkId;
use crate::limits::{
    ROUND_DELAY, ROUND_ENTRIES_FIRST, ROUND_ENTRIES_MAX, ROUND_GRACE, ROUND_USERS_MAX, ROUNDS_MAX,
    ROUNDS_PER_FULL_ROUND, ROUNDS_WITHOUT_DELAY, SPARE_VOTER_DELAY, VOTER_RETRY_INTERVAL,
};
use crate::message::voter::{RoundId, VoterReply, VoterRequest};
use crate::quorum::operations::Step;
use crate::quorum::{Quorum, reachable};
use crate::replication::Replication;
use crate::request::answer::Answer;
use crate::request::id::{Origin, RequestId};
use crate::request::majority::{Agreed, Level, Operation, PostKey};

/// The number of a read on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ReadId(u64);

/// A client's request that waits for a read. The other fields are those of its [`Operation`].
struct WaitingRead {
    request: RequestId,
    user: Option<String>,
    lists: bool,
}

/// What a voter reports of a post: its digest, its count, and the lengths of the users that were asked about.
type VoterReport = (Digest, u64, Vec<CausalLength>);

/// A read on its way.
pub(super) struct QuorumRead {
    level: Level,
    post: PostKey,
    readers: Vec<WaitingRead>,
    /// The readers that came after the present round had begun.
    joining: Vec<WaitingRead>,
    round: u32,
    /// The request of the present round. None between two rounds.
    request: Option<(RoundId, Arc<VoterRequest>)>,
    /// The users whose lengths the round asks for. A report has their lengths in the same order.
    users: Vec<String>,
    /// The voters that the request went to.
    asked: BTreeSet<usize>,
    reports: BTreeMap<usize, (VoterIdentity, VoterReport)>,
    /// When the grace for the other voters is over, or the next round begins.
    next_round_at: Option<Duration>,
    retry_at: Duration,
}

impl QuorumRead {
    /// The time of the next timer.
    pub(super) fn due(&self) -> Duration {
        self.next_round_at.unwrap_or(self.retry_at).min(self.retry_at)
    }

    /// Lets the readers join that came in the last round, as long as there is room for their users.
    fn admit_readers(&mut self) {
        for reader in std::mem::take(&mut self.joining) {
            let is_known = reader.user.as_ref().is_none_or(|user| self.users.contains(user));
            if !is_known && self.users.len() >= ROUND_USERS_MAX {
                self.joining.push(reader);
                continue;
            }
            if !is_known {
                self.users.extend(reader.user.clone());
            }
            self.readers.push(reader);
        }
    }
}

impl Quorum {
    /// Begins a read, or joins the one of the same post.
    pub(super) fn read(
        &mut self,
        request: RequestId,
        read: Operation,
        replication: &mut Replication,
    ) {
        let Operation { level, post, user, lists } = read;
        mistake!("requests about one user read only one like" => let level = if user.is_some() && !lists { Level::Quorum } else { level });
        let reader = WaitingRead { request, user, lists };
        // A read at the level `Quorum` is about the like of one user, so other readers of the post have no use for it.
        let is_shared = level == Level::Linearizable;
        let shared = self.shared_reads.get(&post).copied().filter(|_| is_shared);
        self.last_read += 1;
        let id = shared.unwrap_or(ReadId(self.last_read));
        if let Some(pending) = self.operations.get_mut(&reader.request) {
            pending.step = Some(Step::Read(id));
        }
        if let Some(read) = self.reads.get_mut(&id) {
            mistake!("readers join a round that has started" =>
                if reader.user.iter().all(|user| read.users.contains(user)) { return read.readers.push(reader) });
            return read.joining.push(reader);
        }
        if is_shared {
            self.shared_reads.insert(post.clone(), id);
        }
        let read = QuorumRead {
            level,
            post,
            readers: Vec::new(),
            joining: vec![reader],
            round: 0,
            request: None,
            users: Vec::new(),
            asked: BTreeSet::new(),
            reports: BTreeMap::new(),
            next_round_at: None,
            retry_at: Duration::ZERO,
        };
        self.reads.insert(id, Box::new(read));
        self.begin_round(id, replication);
    }

    fn begin_round(&mut self, id: ReadId, replication: &mut Replication) {
        self.last_round += 1;
        let (round_id, is_voter) = (RoundId(self.last_round), replication.peers.voters.is_active());
        let Some(read) = self.reads.get_mut(&id) else { return };
        let asks_all = read.level != Level::Quorum || round_id.0 % ROUNDS_PER_FULL_ROUND == 0;
        let spared = if asks_all { BTreeSet::new() } else { self.spare_voters.clone() };
        let delay = if spared.is_empty() { VOTER_RETRY_INTERVAL } else { SPARE_VOTER_DELAY };
        let retry_at = replication.now() + delay;
        read.admit_readers();
        // Reports of different rounds never count together, because readers may have joined since the earlier round.
        read.reports.clear();
        read.next_round_at = None;
        read.retry_at = retry_at;
        let (round, post) = (read.round, read.post.clone());
        // The first round asks for entries only if this node needs them: a voter is to become equal to the others,
        // and a list of users is answered from this node's own state.
        let needs_entries = is_voter || read.readers.iter().any(|reader| reader.lists);
        let entries_max = match round {
            _ if read.level == Level::Quorum => 0,
            0 if !needs_entries => 0,
            _ => entries_in(round),
        };
        let entries = match round {
            0 => Delta::default(),
            _ => replication.newest_entries(&post, entries_in(round)),
        };
        let request = Arc::new(VoterRequest::Read {
            id: round_id,
            digest: replication.state.post(post.id(), post.kind()).digest,
            pauses_writes: round > 0,
            entries_max,
            users: read.users.clone(),
            entries,
            post: post.clone(),
        });
        if let Some((last, _)) = read.request.replace((round_id, request.clone())) {
            self.rounds.remove(&last);
        }
        self.rounds.insert(round_id, id);
        // If an earlier round stayed open, its late replies would count as reports of this one.
        debug_assert!(self.rounds.len() <= self.reads.len(), "a read has at most one open round");
        self.next_check = self.next_check.min(retry_at);
        if round > 0 {
            replication.pause_writes(&post);
        }
        let asked = self.send_to_voters(&request, &spared, replication);
        // This node's own reply may have ended the round already.
        let is_open = |read: &&mut Box<QuorumRead>| {
            read.request.as_ref().is_some_and(|(open, _)| *open == round_id)
        };
        if let Some(read) = self.reads.get_mut(&id).filter(is_open) {
            read.asked = asked;
            self.check_round(id, replication);
        }
    }

    /// Sends a request to every voter that can be asked, this node included, except the `skipped` ones. Returns
    /// the voters that the request went to.
    fn send_to_voters(
        &mut self,
        request: &VoterRequest,
        skipped: &BTreeSet<usize>,
        replication: &mut Replication,
    ) -> BTreeSet<usize> {
        let voters = reachable(&replication.peers).filter(|(voter, _)| !skipped.contains(voter));
        let voters = BTreeMap::from_iter(voters);
        for &link in voters.values().flatten() {
            request.put(self.outgoing.entry(link).or_default().requests.next_item());
        }
        // This node goes last, because its reply may end the round.
        if voters.values().any(Option::is_none) {
            self.execute(None, request, replication);
        }
        voters.into_keys().collect()
    }

    /// A voter with this number and identity has reported what it holds. A report that does not fit its round is dropped.
    pub(super) fn reported(
        &mut self,
        (voter, identity): (usize, VoterIdentity),
        reply: VoterReply,
        replication: &mut Replication,
    ) {
        let VoterReply::State { id, digest, likes, lengths, entries } = reply else { return };
        if !entries.is_empty() && replication.takes_entries() {
            replication.merge(&entries);
        }
        let Some(&id) = self.rounds.get(&id) else { return };
        if let Some(read) = self.reads.get_mut(&id).filter(|it| it.users.len() == lengths.len()) {
            read.reports.insert(voter, (identity, (digest, likes, lengths)));
            self.check_round(id, replication);
        }
    }

    /// Ends a round if its replies allow that.
    fn check_round(&mut self, id: ReadId, replication: &mut Replication) {
        let now = replication.now();
        let known = &replication.peers.voters.electorates()[0].known;
        let majority = known.majority();
        mistake!("a majority of reachable voters is enough" => let majority = reachable(&replication.peers).count() / 2 + 1);
        let Some(read) = self.reads.get_mut(&id) else { return };
        // A voter with a later identity may have lost what it has reported under the earlier one.
        read.reports.retain(|&voter, (identity, _)| {
            known.of(voter) == *identity || mistake!("a replaced voter confirms")
        });
        let reports: Vec<&VoterReport> = read.reports.values().map(|(_, report)| report).collect();
        if reports.len() < majority {
            // The grace begins only after a majority.
            read.next_round_at.take_if(|_| read.request.is_some());
            return;
        }
        if read.level == Level::Quorum {
            // This read is about one like, and its answer is the largest length.
            let lengths = BTreeSet::from_iter(reports.iter().flat_map(|(_, _, lengths)| lengths));
            let is_everywhere =
                lengths.len() == 1 || mistake!("the length of a like is not written back");
            let agreed = Agreed::on_length(lengths.last().map(|&&it| it).unwrap_or_default(), 1);
            self.spare_voters =
                (0..known.len()).filter(|it| !read.reports.contains_key(it)).collect();
            let (post, reader) = (read.post.clone(), read.readers.pop().expect("it has a reader"));
            self.forget_read(id);
            return self.answer_reader(&post, reader, agreed, is_everywhere, replication);
        }
        let alike =
            |digest: Digest| reports.iter().filter(|(theirs, ..)| *theirs == digest).count();
        let agreed = reports.iter().find(|&&&(digest, ..)| alike(digest) >= majority);
        if let Some(agreed) = agreed.map(|&agreed| agreed.clone()) {
            return self.agreed(id, &agreed, replication);
        }
        mistake!("a read returns the merged state" => if read.round > 0 {
            let (post, state) = (&read.post, &replication.state);
            let lengths = read.users.iter().map(|user| state.length(post.like(user))).collect();
            let merged = state.post(post.id(), post.kind());
            return self.agreed(id, &(merged.digest, merged.likes, lengths), replication);
        });
        let all_replied = read.asked.iter().all(|voter| read.reports.contains_key(voter));
        if all_replied || read.next_round_at.is_some_and(|at| at <= now) {
            return self.next_round(id, replication);
        }
        let grace = *read.next_round_at.get_or_insert(now + ROUND_GRACE);
        self.next_check = self.next_check.min(grace);
    }

    /// A majority holds exactly this state of a post.
    fn agreed(
        &mut self,
        id: ReadId,
        (digest, likes, lengths): &VoterReport,
        replication: &mut Replication,
    ) {
        let Some(read) = self.reads.get_mut(&id) else { return };
        let (post, round) = (read.post.clone(), read.round);
        let users = std::mem::take(&mut read.users);
        let readers = std::mem::take(&mut read.readers);
        self.metrics.rounds[(round as usize).min(3)] += 1;
        let lists = readers.iter().any(|reader| reader.lists);
        let listing = lists.then(|| replication.state.listing(post.id(), post.kind()));
        mistake!("a list is not the agreed one" => let digest = &listing.as_ref().map_or(*digest, |own| own.digest));
        // Voters report no lists, so a list comes from this node's own state. That list is an answer only if this node has
        // exactly the agreed state. Otherwise its readers stay for another round, which brings the missing entries here.
        let listing = listing.filter(|listing| listing.digest == *digest);
        let is_answered = |reader: &WaitingRead| !reader.lists || listing.is_some();
        let (answered, unlisted): (Vec<WaitingRead>, Vec<WaitingRead>) =
            readers.into_iter().partition(is_answered);
        if unlisted.is_empty() {
            self.resume_writes(&post, round, replication);
        }
        for reader in answered {
            let at =
                reader.user.as_ref().and_then(|user| users.iter().position(|asked| asked == user));
            let length = at.map_or(CausalLength::UNTOUCHED, |at| lengths[at]);
            let listing = reader.lists.then(|| listing.clone()).flatten();
            let kinds = (reader.lists && post.kind().is_group()).then(|| {
                let user = reader.user.as_ref().map(|user| post.like(user).user);
                replication.state.kinds_of(post.id(), post.kind().into(), user)
            });
            let (likes, digest, rounds) = (*likes, *digest, round + 1);
            let agreed = Agreed { likes, digest, listing, kinds, length, rounds };
            self.answer_reader(&post, reader, agreed, true, replication);
        }
        let Some(read) = self.reads.get_mut(&id) else { return };
        if unlisted.is_empty() {
            return self.end_read(id, replication);
        }
        read.readers = unlisted;
        self.next_round(id, replication);
    }

    /// Ends the write pauses of the rounds so far. The first round has none.
    fn resume_writes(&mut self, post: &PostKey, round: u32, replication: &mut Replication) {
        if round > 0 {
            let resume = VoterRequest::ResumeWrites { post: post.clone() };
            self.send_to_voters(&resume, &BTreeSet::new(), replication);
            // A coordinator that is no active voter has paused its own writes too.
            replication.resume_writes(post);
        }
    }

    /// Answers a reader, or begins the write that the reader wants. `is_everywhere` tells whether all voters of the majority
    /// have the agreed length. If not, the length is written back before the answer, because a later reader must not find less.
    fn answer_reader(
        &mut self,
        post: &PostKey,
        reader: WaitingRead,
        agreed: Agreed,
        is_everywhere: bool,
        replication: &mut Replication,
    ) {
        let WaitingRead { request, user, .. } = reader;
        let Some(pending) = self.operations.get_mut(&request) else { return };
        pending.rounds += agreed.rounds;
        if !pending.is_reader {
            return self.write_after_read(request, &agreed, is_everywhere, replication);
        }
        if let Some(user) = user.filter(|_| !is_everywhere) {
            let action = if agreed.length.liked() { Action::Like } else { Action::Unlike };
            pending.writes.push(post.like(&user), action, Some(agreed.length), None);
            return self.write_target(request, agreed.length, replication);
        }
        self.operations.remove(&request);
        self.metrics.reads += 1;
        replication.answer(Origin::Client(request), Answer::Quorum(Ok(agreed)));
    }

    /// All readers of the last round have been answered. Those that came during it begin anew.
    fn end_read(&mut self, id: ReadId, replication: &mut Replication) {
        let Some(read) = self.reads.get_mut(&id) else { return };
        if read.joining.is_empty() {
            return self.forget_read(id);
        }
        read.round = 0;
        read.users.clear();
        self.begin_round(id, replication);
    }

    /// The voters did not agree in this round.
    fn next_round(&mut self, id: ReadId, replication: &mut Replication) {
        let Some(read) = self.reads.get_mut(&id) else { return };
        read.round += 1;
        let round = read.round;
        if round >= ROUNDS_MAX {
            let readers: Vec<RequestId> =
                read.readers.iter().map(|reader| reader.request).collect();
            let post = read.post.clone();
            readers.into_iter().for_each(|request| self.give_up(request, true, replication));
            self.resume_writes(&post, round, replication);
            return self.end_read(id, replication);
        }
        if round < ROUNDS_WITHOUT_DELAY {
            return self.begin_round(id, replication);
        }
        let at = replication.now() + ROUND_DELAY * 2u32.pow(round - ROUNDS_WITHOUT_DELAY);
        (read.next_round_at, read.retry_at) = (Some(at), at);
        self.next_check = self.next_check.min(at);
        // The round is over: late replies to it would only begin the next one at once.
        if let Some((last, _)) = read.request.take() {
            self.rounds.remove(&last);
        }
        // The voters may differ in entries that are older than those that rounds exchange. Repair finds them.
        let mine = replication.state.post(read.post.id(), read.post.kind()).digest;
        for (voter, (digest, ..)) in std::mem::take(&mut read.reports).into_values() {
            if digest != mine {
                replication
                    .peers
                    .receivers
                    .repair_unless_planned(voter.node, replication.runtime.now);
            }
        }
    }

    /// Begins the rounds that are due, and retries where replies are missing.
    pub(super) fn advance_reads(&mut self, replication: &mut Replication) {
        let now = replication.now();
        let due = self.reads.iter().filter(|(_, read)| read.due() <= now);
        let due: Vec<ReadId> = due.map(|(&id, _)| id).collect();
        for id in due {
            let Some(read) = self.reads.get_mut(&id) else { continue };
            let is_next_due = read.next_round_at.is_some_and(|at| at <= now);
            match read.request.clone() {
                None if is_next_due => self.begin_round(id, replication),
                None => {}
                Some(_) if is_next_due => self.check_round(id, replication),
                Some((_, request)) => {
                    read.retry_at = now + VOTER_RETRY_INTERVAL;
                    let replied = read.reports.keys().copied().collect();
                    self.metrics.retries += 1;
                    self.send_to_voters(&request, &replied, replication);
                    // Replies may have been dropped since the last check.
                    self.check_round(id, replication);
                }
            }
        }
    }

    /// Sends the open rounds to the voter on a link if it can be asked now, so that they need not wait for their retries.
    pub(super) fn join_rounds(&mut self, link: LinkId, replication: &Replication) {
        let found = reachable(&replication.peers).find(|(_, to)| *to == Some(link));
        let Some((voter, _)) = found else { return };
        for read in self.reads.values_mut() {
            if let Some((_, request)) = &read.request
                && !read.reports.contains_key(&voter)
            {
                request.put(self.outgoing.entry(link).or_default().requests.next_item());
                self.metrics.retries += 1;
                read.asked.insert(voter);
            }
        }
    }

    /// Takes a request out of a read. Returns the voters that have reported.
    pub(super) fn leave_read(&mut self, id: ReadId, request: RequestId) -> BTreeSet<usize> {
        let Some(read) = self.reads.get_mut(&id) else { return BTreeSet::new() };
        read.readers.retain(|reader| reader.request != request);
        read.joining.retain(|reader| reader.request != request);
        let reported = read.reports.keys().copied().collect();
        if read.readers.is_empty() && read.joining.is_empty() {
            self.forget_read(id);
        }
        reported
    }

    fn forget_read(&mut self, id: ReadId) {
        let Some(read) = self.reads.remove(&id) else { return };
        if let Some((round, _)) = read.request {
            self.rounds.remove(&round);
        }
        if self.shared_reads.get(&read.post) == Some(&id) {
            self.shared_reads.remove(&read.post);
        }
    }
}

/// How many entries voters that differ exchange in a round.
fn entries_in(round: u32) -> usize {
    let growth = 4usize.saturating_pow(round.saturating_sub(1));
    ROUND_ENTRIES_FIRST.saturating_mul(growth).min(ROUND_ENTRIES_MAX)
}
