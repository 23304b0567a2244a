//! The peers: the links to them, the changes that wait for each peer, and when each peer is repaired.
//!
//! Each node opens a link to every other one, and sends its changes over the links that it has opened. So a pair of
//! nodes has two links, one for the changes of each. That costs a second socket, but each link has one outbox and one
//! order of frames, and two nodes that connect at the same time need not agree on which connection to keep.
//!
//! About every 5 seconds, a node compares its state with one peer's, and repairs what differs.
//!
//! | module | subject |
//! |---|---|
//! | `view` | the slots that both ends of a link serve, and so compare |
//! | [`receivers`] | the outboxes, and when repair runs |
//! | `write_sets` | which peers confirm writes before clients are answered |
//! | [`votes`] | which of these peers count as voters |
//! | `status` | what operators see |
//!
//! [`health`](super::health) has the methods of [`Peers`] that find out whether this node is current.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use likewise_state::chunk::ChunkLoader;
use likewise_state::digest::Digest;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use crate::cluster::copies::{CopySettings, CopyStatus};
use crate::cluster::health::CatchUp;
use crate::cluster::member::{Direction, LinkId, NodeId, Peer};
use crate::cluster::shard::Shard;
use crate::limits::{PEERS_MAX, TRANSFER_OVER_AFTER};
use crate::message::Message;
use crate::output::Output;
use crate::replication::health::catching_up::Pass;
use crate::replication::health::catching_up::Rounds;
use crate::replication::health::contacts::Contacts;
use crate::replication::health::pull::OpenPull;
use crate::replication::health::review::Readiness;
use crate::replication::runtime::Runtime;
use crate::request::trace::TraceContext;

pub(crate) mod view;
pub(crate) mod receivers;
mod write_sets;
pub(crate) mod votes;
mod status;

use receivers::Receivers;
use receivers::spreading::WantedSlots;
pub use status::{OwnChanges, PeerStatus, RepairMetrics};
use view::View;
use votes::{Told, Votes};

/// Everything that a replica knows of its peers. Other modules read some of the fields, and only methods change them.
pub(crate) struct Peers {
    /// The shard of this node.
    shard: Shard,
    pub(crate) copy_settings: CopySettings,
    pub(crate) copy_status: CopyStatus,
    pub(crate) votes: Votes,
    pub(crate) links: BTreeMap<LinkId, Link>,
    pub(crate) receivers: Receivers,
    /// Each peer with a link has a record.
    pub(crate) contacts: Contacts,
    /// The other members, in all states.
    pub(crate) members: BTreeSet<NodeId>,
    /// When the first link of this node opened.
    pub(crate) first_link: Option<Duration>,
    pub(crate) readiness: Readiness,
    pub(crate) pass: Option<Pass>,
    /// The pulls that this node is answering: at most one for each link.
    pub(crate) pulls: BTreeMap<LinkId, OpenPull>,
}

/// An open link.
pub(crate) struct Link {
    pub(crate) peer: Peer,
    pub(crate) direction: Direction,
    /// What is sent and compared on the link.
    pub(crate) view: View,
    pub(crate) is_same_shard: bool,
    /// The slots that the peer serves.
    pub(crate) served_by_peer: Slots,
    /// What the peer has said as a voter.
    told: Option<Told>,
    /// The slots that the peer confirms, if it has told them. Otherwise it confirms the slots that it serves.
    confirms: Option<Slots>,
    /// Whether this node waits for the reply to a [`pull`] on this link.
    pub(crate) is_pulling: bool,
    /// The bulk transfer that is coming in.
    chunks: Option<Transfer>,
    /// Trace contexts of frames that have not been acknowledged.
    traced: VecDeque<TracedFrame>,
    /// Frames that have come in and have not been acknowledged.
    pub(crate) frames: usize,
    /// Whether the peer has sent a heartbeat on this link.
    pub(crate) has_sent_heartbeat: bool,
    /// The progress of a long repair that the peer has reported with its last heartbeat.
    pub(crate) catch_up: Option<CatchUp>,
}

/// The trace contexts of a frame, and when they came in.
struct TracedFrame {
    frame: u64,
    contexts: Vec<TraceContext>,
    since: Duration,
}

/// Returns the digest of all entries in each view, and computes each only once.
pub(crate) fn root_digests(state: &State) -> impl FnMut(View) -> Digest {
    let mut known = BTreeMap::new();
    move |view: View| *known.entry(view).or_insert_with(|| view.root_digest(state))
}

impl Peers {
    pub(crate) fn new(runtime: &Runtime) -> Self {
        let came_with_data = runtime.state.root_digest() != Digest::default();
        Self {
            shard: Shard::default(),
            copy_settings: CopySettings::default(),
            copy_status: CopyStatus::default(),
            votes: Votes::default(),
            links: BTreeMap::new(),
            receivers: Receivers::new(came_with_data, runtime),
            contacts: Contacts::default(),
            members: BTreeSet::new(),
            first_link: None,
            readiness: Readiness::new(came_with_data),
            pass: None,
            pulls: BTreeMap::new(),
        }
    }

    pub(crate) fn set_shard(&mut self, shard: Shard) {
        self.shard = shard;
        self.recount_votes();
    }

    pub(crate) fn opened(
        &mut self,
        link: LinkId,
        peer: Peer,
        direction: Direction,
        runtime: &mut Runtime,
    ) {
        let is_same_shard = peer.shard == self.shard;
        let view = View { slots: WantedSlots::without_moves(is_same_shard).of_clients };
        if direction == Direction::Outgoing {
            let is_known = self.receivers.by_node.contains_key(&peer.node);
            if !is_known && self.receivers.by_node.len() >= PEERS_MAX {
                let reason = format!("this node replicates to {PEERS_MAX} peers already");
                return runtime.close(link, reason);
            }
            let keeps_entries = peer.copies.can_replace(&self.copy_settings);
            self.receivers.add(link, &peer, is_same_shard, keeps_entries, runtime);
        }
        let contact = self.contacts.of(peer.node);
        contact.is_same_shard = is_same_shard;
        let list = self.votes.list().filter(|_| is_same_shard);
        contact.voter = list.and_then(|voters| voters.number(&peer.name));
        contact.link_opened(peer.incarnation, direction, runtime.now);
        self.first_link.get_or_insert(runtime.now);
        let node = peer.node;
        let opened = Link {
            peer,
            direction,
            view,
            is_same_shard,
            served_by_peer: view.slots,
            told: None,
            confirms: None,
            is_pulling: false,
            chunks: None,
            traced: VecDeque::new(),
            frames: 0,
            has_sent_heartbeat: false,
            catch_up: None,
        };
        self.links.insert(link, opened);
        self.recount_votes();
        self.readiness.review_soon();
        self.end_backlog(node, runtime);
    }

    pub(crate) fn closed(&mut self, link: LinkId, now: Duration) {
        let Some(closed) = self.links.remove(&link) else { return };
        self.pulls.remove(&link);
        if self.receivers.get(&closed.peer.node).is_some_and(|receiver| receiver.link == link) {
            self.receivers.suspend(closed.peer.node, now);
        }
        // Repair must prove the next link. This node may have that link already.
        if self.contacts.of(closed.peer.node).is_proven {
            self.prove_again(closed.peer.node, now);
        }
        if closed.direction == Direction::Incoming {
            self.receivers.schedule.end_transfer_from(closed.peer.node);
        }
        self.recount_votes();
        self.readiness.review_soon();
    }

    /// A frame has come in. `Err` says why its link has to be closed.
    pub(crate) fn frame_received(&mut self, link: LinkId, runtime: &Runtime) -> Result<(), String> {
        let Some(known) = self.links.get_mut(&link) else { return Ok(()) };
        if known.direction == Direction::Outgoing {
            return Err("entries on a link that the peer did not open".to_owned());
        }
        known.frames += 1;
        let frames_max = runtime.bounds.frames_in_flight;
        if known.frames > frames_max {
            return Err(format!("more than {frames_max} frames at once"));
        }
        Ok(())
    }

    /// Notes that a frame has been merged. `new` of its entries have changed the state. `awaited` of its entries are
    /// subtracted from the number that this node still expects from the peer while it catches up.
    pub(crate) fn frame_merged(&mut self, link: LinkId, awaited: u64, new: u64, now: Duration) {
        self.receivers.merged(new, now);
        if let Some(known) = self.links.get(&link) {
            self.arrived(known.peer.node, awaited, now);
        }
    }

    /// Handles an acknowledgement, a heartbeat, or another message that is neither a frame nor part of a repair.
    pub(crate) fn received(&mut self, link: LinkId, message: Message, runtime: &mut Runtime) {
        let Some(known) = self.links.get_mut(&link) else { return };
        match (known.direction, message) {
            (Direction::Outgoing, Message::Ack { frame }) => {
                let node = known.peer.node;
                if let Some(receiver) = self.receivers.get_mut(&node)
                    && receiver.link == link
                {
                    receiver.write_sets.acknowledged(frame);
                    self.receivers
                        .with_outbox(node, |outbox| outbox.acknowledged(frame, runtime.now));
                    self.receivers.note_shared(node);
                    self.end_backlog(node, runtime);
                    self.follow_delivery(node, runtime);
                    self.answer_pulls(runtime);
                }
            }
            (Direction::Incoming, Message::Pull(pull)) => self.pull_received(link, &pull, runtime),
            (Direction::Outgoing, Message::Pulled(pulled)) => {
                self.pulled(link, &pulled, runtime.now)
            }
            (Direction::Incoming, Message::Heartbeat { root, standing, has_gap, shard_size }) => {
                let contact = self.contacts.of(known.peer.node);
                contact.shard_size = shard_size;
                if has_gap {
                    contact.rounds = Rounds::beginning_at(runtime.now);
                }
                self.heartbeat_received(link, root, standing, runtime);
            }
            (Direction::Incoming, Message::CatchUp(catch_up)) => known.catch_up = Some(catch_up),
            (Direction::Incoming, Message::Clicks) => runtime.pace.note_click(runtime.now),
            (Direction::Incoming, Message::Contexts { frame, contexts }) => {
                // A peer that sends contexts without their frames loses them, and nothing else.
                if known.traced.len() < runtime.bounds.frames_in_flight {
                    known.traced.push_back(TracedFrame { frame, contexts, since: runtime.now });
                }
            }
            (_, message) => {
                runtime.close(link, format!("{} in the wrong direction", message.name()))
            }
        }
    }

    /// Tells the peers of all shards that users click at this node.
    pub(crate) fn tell_clicks(&self, runtime: &mut Runtime) {
        for receiver in self.receivers.by_node.values() {
            runtime.send(receiver.link, &Message::Clicks);
        }
    }

    /// Tells a peer that its frame is durable here.
    pub(crate) fn acknowledge(&mut self, link: LinkId, frame: u64, runtime: &mut Runtime) {
        let Some(known) = self.links.get_mut(&link) else { return };
        assert!(known.frames > 0, "each frame is acknowledged only once");
        known.frames -= 1;
        while let Some(traced) = known.traced.pop_front_if(|traced| traced.frame <= frame) {
            let peer = known.peer.name.clone();
            let TracedFrame { contexts, since, .. } = traced;
            runtime.outputs.push_back(Output::Applied { peer, since, contexts });
        }
        runtime.send(link, &Message::Ack { frame });
    }

    /// The link on which this node sends its changes to a peer.
    pub(crate) fn link_to(&self, node: NodeId) -> Option<&Link> {
        self.links.get(&self.receivers.get(&node)?.link)
    }

    /// What is sent and compared on a link.
    pub(crate) fn view(&self, link: LinkId) -> View {
        self.links.get(&link).map_or(View::ALL, |link| link.view)
    }

    /// Whether the peer on a link is of the shard of this node.
    pub(crate) fn is_same_shard(&self, link: LinkId) -> bool {
        self.links.get(&link).is_none_or(|link| link.is_same_shard)
    }

    /// Whether this node sends its changes on this link, and not on a later one to the same peer.
    pub(crate) fn is_sending_on(&self, link: LinkId) -> bool {
        let known = self.links.get(&link);
        let receiver = known.and_then(|known| self.receivers.get(&known.peer.node));
        receiver.is_some_and(|receiver| receiver.link == link)
    }

    /// A comparison has found the state of a peer equal to the state of this node, so the peer lacks nothing.
    pub(crate) fn found_equal(&mut self, node: NodeId, runtime: &mut Runtime) {
        if let Some(receiver) = self.receivers.get_mut(&node) {
            receiver.pending_rounds = 0;
            self.receivers.note_progress();
            self.follow_delivery(node, runtime);
        }
    }

    /// When [`Receivers::advance`] or [`Self::review`] has something to do, if nothing else happens before.
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        let review = self.next_review()?;
        Some(if self.receivers.by_node.is_empty() {
            review
        } else {
            review.min(self.receivers.frames_due)
        })
    }

    /// Notes which slots the peer on a link serves. Call [`Self::set_serving`] first.
    pub(crate) fn set_slots(&mut self, link: LinkId, theirs: Slots, now: Duration) {
        let ours = self.readiness.doubts.serving.slots;
        let Some(known) = self.links.get_mut(&link) else { return };
        let before = std::mem::replace(&mut known.view.slots, ours & theirs);
        let has_changed = std::mem::replace(&mut known.served_by_peer, theirs) != theirs;
        let node = known.peer.node;
        let common = known.view.slots;
        if known.is_same_shard && !before.includes(&common) {
            self.deliver_again(node, now);
            self.copy_again(node, now);
        }
        self.contacts.of(node).common = common;
        if has_changed {
            self.recount_votes();
        }
    }

    /// Whether a comparison would only find what is on its way, or what this node has no room for.
    pub(crate) fn is_busy_for(&self, link: LinkId, now: Duration) -> bool {
        let node = self.links[&link].peer.node;
        let receiver = self.receivers.get(&node);
        let is_transferring = receiver.is_some_and(|receiver| receiver.outbox.is_transferring());
        is_transferring || !self.can_take_from(node, now)
    }

    /// Whether this node has room for the entries of a peer, and is not getting them in another way.
    pub(crate) fn can_take_from(&self, node: NodeId, now: Duration) -> bool {
        !(self.readiness.is_stalled()
            || self.receivers.schedule.has_other_transfer(node, now)
            || self.awaits_backlogs(now))
    }

    /// Makes repair pending with all peers of this shard, because this node is about to leave. A peer whose disk has failed
    /// answers none of these rounds, so this node never relies on the entries that such a peer has only in memory.
    ///
    /// A stalled node begins no rounds, so it would wait for them in vain.
    pub(crate) fn compare_with_all(&mut self, now: Duration) {
        if self.readiness.is_stalled() {
            return;
        }
        let nodes: Vec<_> = self.receivers.of_this_shard().collect();
        for node in nodes {
            self.receivers.needs_repair(node, now);
        }
    }

    /// A round is over, and everything that it found missing at a peer is in the outbox.
    pub(crate) fn round_done(&mut self, node: NodeId, runtime: &mut Runtime) {
        self.receivers.count_round(node);
        self.follow_delivery(node, runtime);
    }
}

struct Transfer {
    loader: ChunkLoader,
    last_chunk: Duration,
}

/// The receiving end of a bulk transfer. Its chunks refer to users of earlier ones, who can't be removed from memory meanwhile.
/// No chunk says that it is the last, so a transfer ends when none has come for a while.
impl Peers {
    /// A part of a bulk transfer has come in on a link. Returns the loader of that transfer, unless it is over.
    pub(crate) fn chunk_received(
        &mut self,
        link: LinkId,
        first: bool,
        now: Duration,
    ) -> Option<&mut ChunkLoader> {
        self.receivers.schedule.transfer_from(self.links.get(&link)?.peer.node, now);
        let transfer = &mut self.links.get_mut(&link)?.chunks;
        if first {
            *transfer = Some(Transfer { loader: ChunkLoader::default(), last_chunk: now });
        }
        let transfer = transfer.as_mut()?;
        transfer.last_chunk = now;
        Some(&mut transfer.loader)
    }

    /// Ends the transfers of links on which no frame waits, and no chunk has come for [`TRANSFER_OVER_AFTER`].
    pub(crate) fn end_transfers(&mut self, now: Duration) {
        for link in self.links.values_mut().filter(|link| link.frames == 0) {
            link.chunks.take_if(|transfer| now >= transfer.last_chunk + TRANSFER_OVER_AFTER);
        }
    }
}
