//! The voter: reports what it holds, and replies only with what is on its disk.
//!
//! A voter that can't reply now says nothing. The coordinator asks again, or other voters are enough.

use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::mistake;

use crate::cluster::member::LinkId;
use crate::limits::ROUND_ENTRIES_MAX;
use crate::message::voter::{RoundId, VoterReply, VoterRequest};
use crate::output::BatchId;
use crate::quorum::Quorum;
use crate::replication::Replication;
use crate::replication::group_commit::Waiter;

impl Quorum {
    /// Executes a request of the coordinator on the link `from`. `None` means that this node is the coordinator.
    pub(super) fn execute(
        &mut self,
        from: Option<LinkId>,
        request: &VoterRequest,
        replication: &mut Replication,
    ) {
        // With shards, another shard may have taken the post over.
        if replication.peers.voters.has_shards {
            return;
        }
        match request {
            VoterRequest::Merge { id, entries } => self.merge(from, *id, entries, replication),
            VoterRequest::Read { id, post, digest, pauses_writes, entries_max, users, entries } => {
                if !replication.takes_entries() && !entries.is_empty() {
                    return;
                }
                // The coordinator's entries are merged before the report, so that voters which differed report the same state.
                replication.merge(entries);
                if *pauses_writes {
                    replication.pause_writes(post);
                }
                let state = &replication.state;
                state.search_ahead(post.id(), post.kind());
                let summary = state.post(post.id(), post.kind());
                let lengths = users.iter().map(|user| state.length(post.like(user))).collect();
                let mut entries = Delta::default();
                // The coordinator has another state of the post. It gets the newest entries, in which voters usually differ,
                // and the floors and choices that decide the lengths of the users in the request.
                if from.is_some() && summary.digest != *digest {
                    if *entries_max > 0 {
                        entries =
                            replication.newest_entries(post, ROUND_ENTRIES_MAX.min(*entries_max));
                    }
                    for user in users {
                        entries.append(&mut state.floor_entries(post.like(user)));
                        entries.append(&mut state.rival_entry(post.like(user)));
                    }
                }
                self.metrics.entries_sent += entries.len() as u64;
                // The report waits until the slot's last change is on the disk. Otherwise a reader could see a like that a
                // crash of this voter takes back.
                let batch = replication.batch_of(state.slot(post.id()));
                let (digest, likes, entries) = (summary.digest, summary.likes, Box::new(entries));
                let reply = VoterReply::State { id: *id, digest, likes, lengths, entries };
                self.reply_when_durable(batch, from, reply, replication);
            }
            VoterRequest::ResumeWrites { post } => replication.resume_writes(post),
        }
    }

    /// Merges entries and confirms them. Only a coordinator of release 0.10.0 asks for that.
    fn merge(
        &mut self,
        from: Option<LinkId>,
        id: RoundId,
        entries: &Delta,
        replication: &mut Replication,
    ) {
        if !replication.takes_entries() {
            return;
        }
        replication.merge(entries);
        let state = &replication.state;
        // An entry is void if a clear or a deletion has raised a floor above it. To confirm a void entry would be to promise a
        // like that no reader finds. So the coordinator gets the floors instead, and decides again.
        let mut likes = entries.likes();
        let reply = match likes.find(|(like, value)| !state.floors_of(*like).keeps(value.length()))
        {
            Some((like, _)) => {
                let (digest, entries) = (Digest::default(), Box::new(state.floor_entries(like)));
                VoterReply::State { id, digest, likes: 0, lengths: Vec::new(), entries }
            }
            None => VoterReply::Merged { id },
        };
        // The reply waits even if the merge has changed nothing. The same entry may have come earlier, and not be durable yet.
        let batches =
            entries.entries().map(|(entry, _)| replication.batch_of(state.slot_of(entry)));
        self.reply_when_durable(batches.max().unwrap_or_default(), from, reply, replication);
    }

    /// Replies once a batch is durable. If too many replies wait, this one is dropped, and the coordinator asks again.
    fn reply_when_durable(
        &mut self,
        batch: BatchId,
        to: Option<LinkId>,
        reply: VoterReply,
        replication: &mut Replication,
    ) {
        mistake!("voters reply before the sync" => return self.reply(to, reply, replication));
        if replication.commit.is_durable(batch) {
            return self.reply(to, reply, replication);
        }
        let waiters_max = replication.bounds().batch_requests;
        replication.commit.wait_for(batch, Waiter::Coordinator(to, reply), waiters_max);
    }

    /// Replies, unless this node is no active voter any more.
    pub(crate) fn reply(
        &mut self,
        to: Option<LinkId>,
        reply: VoterReply,
        replication: &mut Replication,
    ) {
        let voters = &replication.peers.voters;
        let Some(local) = voters.local().filter(|_| voters.is_active()) else { return };
        debug_assert!(!voters.is_unsettled(), "a voter replies only under its latest identity");
        match to {
            Some(link) => reply.put(self.outgoing.entry(link).or_default().replies.next_item()),
            None => self.reported((local.number, local.identity), reply, replication),
        }
    }
}
