//! Collects what this node knows about all members, for the rules of [`likewise_check`].

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use likewise_check::report::Report;
use likewise_check::survey::{Member, Survey};
use likewise_replica::limits::JOIN_TIMEOUT;
use likewise_replica::membership::MemberState;
use likewise_replica::request::majority::ReplyStatus;
use parking_lot::Mutex;

use super::{Cluster, MemberView};
use crate::cluster::status::verdict::{self, SyncState};
use crate::node::clock::since_1970;

/// For this long, a failed contact may explain why a node is missing. A node that is alone tries again sooner.
const FAILURE_AGE_MAX: Duration = Duration::from_secs(60);

/// What explains why this node does not find a peer.
#[derive(Default)]
pub(crate) struct Contacts {
    /// The entries of `--join` that lead to another address than that of this node.
    pub(super) other_seeds: Mutex<Vec<String>>,
    last_failure: Mutex<Option<(SocketAddr, String, Instant)>>,
}

impl Contacts {
    pub(super) fn note_failure(&self, address: SocketAddr, cause: &str) {
        *self.last_failure.lock() = Some((address, cause.to_owned(), Instant::now()));
    }

    fn recent_failure(&self) -> Option<(SocketAddr, String)> {
        let (address, cause, at) = self.last_failure.lock().clone()?;
        (at.elapsed() < FAILURE_AGE_MAX).then_some((address, cause))
    }
}

impl Cluster {
    /// Judges the setup of all nodes. This sends no message, so it also works while peers hang.
    #[must_use]
    pub fn check(&self) -> Report {
        let views = self.members();
        let has_searched_in_vain = views.len() == 1 && self.0.began.elapsed() >= JOIN_TIMEOUT;
        let (left, staying): (Vec<MemberView>, Vec<MemberView>) =
            views.into_iter().partition(|view| view.state == MemberState::Left);
        let mut members: Vec<Member> =
            staying.into_iter().map(|view| self.describe(view)).collect();
        members.sort_by(|one, other| (&one.name, &one.id).cmp(&(&other.name, &other.id)));
        let open_shards = self.shards().into_iter().filter(|shard| shard.slots > 0);
        let contacts = &self.0.contacts;
        let silent_seeds =
            if has_searched_in_vain { contacts.other_seeds.lock().clone() } else { Vec::new() };
        likewise_check::check(&Survey {
            members,
            stopped: left.iter().map(verdict::name).collect(),
            open_shards: open_shards.map(|shard| shard.name).collect(),
            silent_seeds,
            failed_contact: contacts.recent_failure(),
            now: since_1970().as_secs().cast_signed(),
        })
    }

    fn describe(&self, view: MemberView) -> Member {
        // A member that has just started gets some seconds for its first links, unless a link has already failed.
        let has_failed = self.0.link_history.has_failed(view.node, view.incarnation);
        let has_lost_links = view.sync.is_some() && view.link.is_none() && has_failed;
        let is_unreachable = view.state == MemberState::Down
            || view.sync == Some(SyncState::Unreachable)
            || has_lost_links;
        let (mut facts, clock_lead) = if view.is_self {
            (self.0.own_facts(), Some(0))
        } else {
            let told = self.0.facts.of_peer(view.node);
            told.filter(|_| !is_unreachable && view.link.is_some()).unzip()
        };
        // A voter of release 0.10.0 does not tell whether it has its vote.
        if let Some(facts) = facts.as_mut().filter(|facts| facts.has_vote.is_none()) {
            facts.has_vote = self.sees_vote_of(&view);
        }
        Member {
            name: verdict::name(&view),
            id: view.node.to_string(),
            address: view.address,
            shard: view.shard,
            is_unreachable,
            is_stalled: view.is_stalled,
            release: view.version,
            uptime: view.uptime,
            copies: view.copies,
            facts,
            clock_lead,
        }
    }

    /// Whether a member has its vote, as this node sees it. `None` unless the member is a voter of this node's shard.
    fn sees_vote_of(&self, view: &MemberView) -> Option<bool> {
        let peer = &view.link.as_ref()?.peer;
        let quorum = self.0.node.quorum().filter(|_| peer.shard == self.0.me.shard)?;
        let (_, status) = quorum.voters.iter().find(|(name, _)| *name == peer.name)?;
        Some(*status != ReplyStatus::Syncing)
    }
}
