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
//! | `status` | what operators see |

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use likewise_state::chunk::ChunkLoader;
use likewise_state::digest::Digest;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use crate::cluster::copies::CopySettings;
use crate::cluster::health::CatchUp;
use crate::cluster::member::{Direction, LinkId, NodeId, Peer};
use crate::cluster::shard::Shard;
use crate::limits::{PEERS_MAX, TRANSFER_OVER_AFTER};
use crate::message::Message;
use crate::output::Output;
use crate::replication::runtime::Runtime;
use crate::request::trace::TraceContext;
use crate::voters::table::VoterTable;

pub(crate) mod view;
pub(crate) mod receivers;
mod write_sets;
mod status;

use receivers::Receivers;
use receivers::spreading::WantedSlots;
pub use status::{OwnChanges, PeerStatus, RepairMetrics};
use view::View;

/// Everything that a replica knows of its peers. Other modules read some of the fields, and only methods change them.
pub(crate) struct Peers {
    /// The shard of this node.
    shard: Shard,
    pub(crate) copy_settings: CopySettings,
    /// A change of whose confirmations count must go through [`Self::change_voters`].
    pub(crate) voters: VoterTable,
    pub(crate) links: BTreeMap<LinkId, Link>,
    pub(crate) receivers: Receivers,
    /// The other members, in all states.
    pub(crate) members: BTreeSet<NodeId>,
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
    /// Whether this node waits for the reply to a [pull](super::health::pull) on this link.
    pub(crate) is_pulling: bool,
    /// The bulk transfer that is coming in.
    chunks: Option<Transfer>,
    /// Trace contexts of frames that have not been acknowledged.
    pub(super) traced: VecDeque<TracedFrame>,
    /// Frames that have come in and have not been acknowledged.
    pub(crate) frames: usize,
    /// Whether the peer has sent a heartbeat on this link.
    pub(crate) has_sent_heartbeat: bool,
    /// The progress of a long repair that the peer has reported with its last heartbeat.
    pub(crate) catch_up: Option<CatchUp>,
}

/// The trace contexts of a frame, and when they came in.
pub(super) struct TracedFrame {
    pub(super) frame: u64,
    pub(super) contexts: Vec<TraceContext>,
    pub(super) since: Duration,
}

/// Returns the digest of all entries in each view, and computes each only once.
pub(crate) fn root_digests(state: &State) -> impl FnMut(View) -> Digest {
    let mut known = BTreeMap::new();
    move |view: View| *known.entry(view).or_insert_with(|| view.root_digest(state))
}

impl Peers {
    pub(crate) fn new(came_with_data: bool, runtime: &Runtime) -> Self {
        Self {
            shard: Shard::default(),
            copy_settings: CopySettings::default(),
            voters: VoterTable::default(),
            links: BTreeMap::new(),
            receivers: Receivers::new(came_with_data, runtime),
            members: BTreeSet::new(),
        }
    }

    pub(crate) fn set_shard(&mut self, shard: Shard) {
        self.voters.set_shard(&shard);
        self.shard = shard;
    }

    /// Whether all writes and the health of this node depend on a majority of the voters. Otherwise it runs with one copy.
    #[inline]
    pub(crate) const fn counts_voters(&self) -> bool {
        self.copy_settings.min_copies > 1
    }

    /// Changes the table of voters, and notes for each peer what its next acknowledgements count for. O(links).
    pub(crate) fn change_voters<T>(&mut self, change: impl FnOnce(&mut VoterTable) -> T) -> T {
        let result = change(&mut self.voters);
        for receiver in self.receivers.by_node.values_mut() {
            receiver.write_sets.set_voter(self.voters.voter_on(receiver.link));
        }
        result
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
        self.change_voters(|voters| voters.link_opened(link, &peer, view.slots));
        let opened = Link {
            peer,
            direction,
            view,
            is_same_shard,
            served_by_peer: view.slots,
            is_pulling: false,
            chunks: None,
            traced: VecDeque::new(),
            frames: 0,
            has_sent_heartbeat: false,
            catch_up: None,
        };
        self.links.insert(link, opened);
    }

    /// Forgets a link, and returns the peer at its other end.
    pub(crate) fn closed(&mut self, link: LinkId, now: Duration) -> Option<NodeId> {
        let closed = self.links.remove(&link)?;
        if self.receivers.get(&closed.peer.node).is_some_and(|receiver| receiver.link == link) {
            self.receivers.suspend(closed.peer.node, now);
        }
        if closed.direction == Direction::Incoming {
            self.receivers.schedule.end_transfer_from(closed.peer.node);
        }
        self.change_voters(|voters| voters.link_closed(link));
        Some(closed.peer.node)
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

    /// The peer has made a frame durable. Returns the peer, unless this node has a later link to it.
    pub(crate) fn acknowledged(
        &mut self,
        link: LinkId,
        frame: u64,
        now: Duration,
    ) -> Option<NodeId> {
        let node = self.links[&link].peer.node;
        self.receivers.get_mut(&node).filter(|it| it.link == link)?.write_sets.acknowledged(frame);
        self.receivers.with_outbox(node, |outbox| outbox.acknowledged(frame, now));
        self.receivers.note_shared(node);
        Some(node)
    }

    /// Notes whether a peer is worth catching up with.
    pub(crate) fn heard_bootstrapped(&mut self, node: NodeId, bootstrapped: bool) {
        self.receivers
            .get_mut(&node)
            .into_iter()
            .for_each(|it| it.bootstrapped = Some(bootstrapped));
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

    /// Makes repair pending with all peers of this shard, because this node is about to leave. A peer whose disk has failed
    /// answers none of these rounds, so this node never relies on the entries that such a peer has only in memory.
    ///
    /// A stalled node begins no rounds, so it would wait for them in vain.
    pub(crate) fn compare_with_all(&mut self, runtime: &Runtime) {
        if runtime.is_stalled() {
            return;
        }
        let nodes: Vec<_> = self.receivers.of_this_shard().collect();
        for node in nodes {
            self.receivers.needs_repair(node, runtime.now);
        }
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
