//! The peers: the links to them, the changes that wait for each peer, and when each peer is repaired.
//!
//! Each node opens a link to every other one, and sends its changes over the links that it has opened. So a pair of
//! nodes has two links, one for the changes of each. About every 5 seconds, a node compares its state with one
//! peer's, and repairs what differs.
//!
//! | module | subject |
//! |---|---|
//! | `view` | the slots that both ends of a link serve, and so compare |
//! | `spreading` | which peers get a change |
//! | `resuming` | a new link begins with the changes that the last link did not deliver |
//! | `schedule`, `missing`, `transfer` | when repair runs, and how its findings are sent and received |
//! | `write_sets` | which peers confirm writes before clients are answered |
//! | `heartbeat`, `contacts` | what nodes tell each other about themselves once a second, and the record that this node keeps of each peer |
//! | `catching_up` | how this node finds out that it has all entries of one peer |
//! | `readiness` | when this node is ready, with a table of the terms for that |
//! | `status`, `progress`, `passes` | what operators see |

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::mistake;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use crate::cluster::copies::{CopySettings, CopyStatus};
use crate::cluster::health::CatchUp;
use crate::cluster::member::{Direction, LinkId, NodeId, Peer};
use crate::cluster::shard::Shard;
use crate::limits::{
    BACKLOG_TIMEOUT, PEERS_MAX, PENDING_REPAIR_ROUNDS, TICK_MAX, TICK_MIN, TICK_PER_PEER,
};
use crate::message::Message;
use crate::output::Output;
use crate::replication::backlogs::Backlogs;
use crate::replication::outbox::Outbox;
use crate::replication::runtime::Runtime;
use crate::request::trace::TraceContext;

pub(crate) mod view;
pub(crate) mod spreading;
pub(crate) mod catching_up;
mod contacts;
mod write_sets;
mod heartbeat;
pub(crate) mod schedule;
mod missing;
mod passes;
mod progress;
mod readiness;
mod resuming;
mod status;
mod transfer;

use catching_up::Delivery;
use contacts::{Contact, Contacts};
use passes::Pass;
use progress::PeerProgress;
use readiness::Readiness;
use schedule::RepairSchedule;
use spreading::WantedSlots;
pub use status::{OwnChanges, PeerStatus, RepairMetrics};
use transfer::Transfer;
use view::View;
use write_sets::WriteSetProgress;

/// Everything that a replica knows of its peers. Other modules read some of the fields, and only methods change them.
pub(crate) struct Peers {
    /// The shard of this node.
    shard: Shard,
    pub(crate) copy_settings: CopySettings,
    pub(crate) copy_status: CopyStatus,
    pub(crate) links: BTreeMap<LinkId, Link>,
    /// The peers that this node sends its changes to, because it has opened a link to them.
    pub(crate) receivers: BTreeMap<NodeId, Receiver>,
    /// Each peer with a link has a record.
    contacts: Contacts,
    /// The slots that are relayed to any receiver.
    relayed: Slots,
    pub(super) backlogs: Backlogs,
    /// The other members, in all states.
    pub(crate) members: BTreeSet<NodeId>,
    /// When the first link of this node opened.
    first_link: Option<Duration>,
    /// The earliest time at which an outbox has a frame to send. Checking hundreds of outboxes after each input would
    /// take most of a node's time.
    frames_due: Duration,
    pub(crate) readiness: Readiness,
    schedule: RepairSchedule,
    /// When an entry has last changed here.
    last_change: Duration,
    progress: PeerProgress,
    pass: Option<Pass>,
    metrics: RepairMetrics,
}

/// The record that this node keeps for sending its changes to one peer. The peer is the one that receives.
pub(crate) struct Receiver {
    pub(crate) link: LinkId,
    is_same_shard: bool,
    /// Whether a copy at the peer can replace the copy at this node: the peer has a disk, or neither node has one.
    keeps_entries: bool,
    wanted: WantedSlots,
    pub(crate) outbox: Outbox,
    write_sets: WriteSetProgress,
    /// Grows whenever the peer may lack changes that are not in the outbox. A migration to the peer then starts over.
    ///
    /// The causes are a full outbox, a bulk transfer into a relayed slot, and the last repair before this node leaves.
    pub(crate) outbox_gaps: u64,
    /// Until when this node holds back its first heartbeat on this link. `None` once the peer has acknowledged the
    /// backlog.
    ///
    /// The first heartbeat tells a restarted peer that it has the whole backlog: see [`resuming`].
    first_heartbeat_due: Option<Duration>,
    pub(crate) overflows: u64,
    /// How many more rounds of repair are needed. At 0, this node is sure that the peer lacks only what is in the
    /// outbox.
    pending_rounds: u32,
    delivery: Delivery,
    /// What the peer said when states were last compared: see [`PeerStatus::bootstrapped`].
    bootstrapped: Option<bool>,
    takes_contexts: bool,
    /// How long to wait before the next repair, because the peer has said that it is busy.
    busy_delay: Duration,
}

/// An open link.
pub(crate) struct Link {
    pub(crate) peer: Peer,
    pub(crate) direction: Direction,
    /// What is sent and compared on the link.
    pub(crate) view: View,
    is_same_shard: bool,
    /// Whether this node serves each slot of its shard that the peer serves. If not, a repair on this link leaves out
    /// some slots, and so does not prove that a node has caught up.
    has_all_of_theirs: bool,
    /// The bulk transfer that is coming in.
    chunks: Option<Transfer>,
    /// Trace contexts of frames that have not been acknowledged.
    traced: VecDeque<TracedFrame>,
    /// Frames that have come in and have not been acknowledged.
    frames: usize,
    /// Whether the peer has sent a heartbeat on this link.
    has_sent_heartbeat: bool,
    /// The progress of a long repair that the peer has reported with its last heartbeat.
    catch_up: Option<CatchUp>,
}

/// The trace contexts of a frame, and when they came in.
struct TracedFrame {
    frame: u64,
    contexts: Vec<TraceContext>,
    since: Duration,
}

/// Returns the digest of all entries in each view, and computes each only once.
fn root_digests(state: &State) -> impl FnMut(View) -> Digest {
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
            links: BTreeMap::new(),
            receivers: BTreeMap::new(),
            contacts: Contacts::new(),
            backlogs: Backlogs::new(runtime.bounds.outbox_entries, came_with_data),
            relayed: Slots::NONE,
            members: BTreeSet::new(),
            first_link: None,
            frames_due: Duration::MAX,
            readiness: Readiness::new(came_with_data),
            schedule: RepairSchedule::new(runtime.me),
            last_change: Duration::ZERO,
            progress: PeerProgress::default(),
            pass: None,
            metrics: RepairMetrics::default(),
        }
    }

    pub(crate) fn set_shard(&mut self, shard: Shard) {
        self.shard = shard;
    }

    /// The time since an entry has last changed here.
    pub(crate) const fn quiet_time(&self, now: Duration) -> Duration {
        now.saturating_sub(self.last_change)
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
            let is_known = self.receivers.contains_key(&peer.node);
            if !is_known && self.receivers.len() >= PEERS_MAX {
                let reason = format!("this node replicates to {PEERS_MAX} peers already");
                return runtime.close(link, reason);
            }
            self.add_receiver(link, &peer, runtime);
        }
        let now = runtime.now;
        self.contact(peer.node).link_opened(peer.incarnation, direction, now);
        self.first_link.get_or_insert(runtime.now);
        let node = peer.node;
        let opened = Link {
            peer,
            direction,
            view,
            is_same_shard,
            has_all_of_theirs: true,
            chunks: None,
            traced: VecDeque::new(),
            frames: 0,
            has_sent_heartbeat: false,
            catch_up: None,
        };
        self.links.insert(link, opened);
        self.readiness.review_soon();
        self.end_backlog(node, runtime);
    }

    fn contact(&mut self, node: NodeId) -> &mut Contact {
        self.contacts.entry(node).or_default()
    }

    /// Sends the changes for a peer on this link from now on, beginning with the peer's backlog.
    fn add_receiver(&mut self, link: LinkId, peer: &Peer, runtime: &Runtime) {
        self.suspend(peer.node, runtime.now);
        let is_same_shard = peer.shard == self.shard;
        let backlog = if is_same_shard { self.backlogs.take(peer.node) } else { Vec::new() };
        let mut outbox = Outbox::new(runtime.bounds, backlog, runtime.now);
        if !is_same_shard {
            outbox.pace();
        }
        self.frames_due = self.frames_due.min(outbox.next_deadline());
        let receiver = Receiver {
            link,
            is_same_shard,
            keeps_entries: peer.copies.can_replace(&self.copy_settings),
            wanted: WantedSlots::without_moves(is_same_shard),
            outbox,
            write_sets: WriteSetProgress::default(),
            outbox_gaps: 0,
            first_heartbeat_due: Some(runtime.now + BACKLOG_TIMEOUT),
            overflows: 0,
            // Also with a backlog: the peer may have lost entries that it had acknowledged.
            pending_rounds: PENDING_REPAIR_ROUNDS,
            delivery: Delivery::Repairing,
            // There is nothing to catch up with in another shard.
            bootstrapped: if is_same_shard { None } else { Some(false) },
            takes_contexts: peer.takes_contexts,
            busy_delay: Duration::ZERO,
        };
        self.receivers.insert(peer.node, receiver);
        self.schedule.link_opened(peer.node, runtime.now);
    }

    pub(crate) fn closed(&mut self, link: LinkId, now: Duration) {
        let Some(closed) = self.links.remove(&link) else { return };
        if self.receivers.get(&closed.peer.node).is_some_and(|receiver| receiver.link == link) {
            self.suspend(closed.peer.node, now);
        }
        if closed.direction == Direction::Incoming {
            self.end_transfer_from(closed.peer.node);
        }
        self.readiness.review_soon();
    }

    /// Changes the outbox of a peer, if this node sends to it.
    fn with_outbox(&mut self, node: NodeId, change: impl FnOnce(&mut Outbox)) {
        if let Some(receiver) = self.receivers.get_mut(&node) {
            change(&mut receiver.outbox);
            mistake!("no deadline for a changed outbox" => return);
            self.frames_due = self.frames_due.min(receiver.outbox.next_deadline());
        }
    }

    /// The last changes belong to a trace.
    pub(crate) fn trace(&mut self, context: TraceContext) {
        mistake!("contexts are sent to peers that don't accept them" =>
            return self.receivers.values_mut().for_each(|receiver| receiver.outbox.trace(context)));
        for receiver in self.receivers.values_mut().filter(|receiver| receiver.takes_contexts) {
            receiver.outbox.trace(context);
        }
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
        self.metrics.merged += new;
        if new > 0 {
            self.last_change = now;
            self.progress.merged(new);
        }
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
                    self.with_outbox(node, |outbox| outbox.acknowledged(frame));
                    self.note_shared(node);
                    self.end_backlog(node, runtime);
                    self.follow_delivery(node, runtime);
                }
            }
            (Direction::Incoming, Message::Status { root }) => {
                self.heartbeat_received(link, root, runtime)
            }
            (Direction::Incoming, Message::CatchUp(catch_up)) => known.catch_up = Some(catch_up),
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

    /// Tells a peer that its frame is durable here.
    pub(crate) fn acknowledge(&mut self, link: LinkId, frame: u64, runtime: &mut Runtime) {
        let Some(known) = self.links.get_mut(&link) else { return };
        assert!(known.frames > 0, "each frame is acknowledged only once");
        known.frames -= 1;
        while let Some(traced) = known.traced.pop_front_if(|traced| traced.frame <= frame) {
            let (peer, TracedFrame { contexts, since, .. }) = (known.peer.name.clone(), traced);
            runtime.outputs.push_back(Output::Applied { peer, since, contexts });
        }
        runtime.send(link, &Message::Ack { frame });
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

    /// Makes outputs of everything that is due.
    pub(crate) fn advance(&mut self, runtime: &mut Runtime) {
        if runtime.now >= self.frames_due {
            self.send_frames(runtime);
        }
    }

    fn send_frames(&mut self, runtime: &mut Runtime) {
        let peers = self.of_this_shard().count() as u32;
        // With more peers, each gets frames less often, so that the number of frames in a second stays bounded.
        let tick = (TICK_PER_PEER * peers).clamp(TICK_MIN, TICK_MAX);
        let mut frames = Vec::new();
        self.frames_due = Duration::MAX;
        for receiver in self.receivers.values_mut() {
            // No client waits for changes of slots that only one side serves, and each frame costs the peer a sync.
            let tick = if receiver.wanted.is_apart { TICK_MAX } else { tick };
            while let Some(frame) =
                receiver.outbox.poll(&runtime.state, runtime.now, tick, runtime.pace)
            {
                frames.push((receiver.link, frame));
            }
            self.frames_due = self.frames_due.min(receiver.outbox.next_deadline());
        }
        for (link, frame) in frames {
            runtime.send(link, &frame);
        }
    }

    /// A comparison has found the state of a peer equal to the state of this node, so the peer lacks nothing.
    pub(crate) fn found_equal(&mut self, node: NodeId, runtime: &mut Runtime) {
        if let Some(receiver) = self.receivers.get_mut(&node) {
            receiver.pending_rounds = 0;
            self.note_progress();
            self.follow_delivery(node, runtime);
        }
    }

    /// When [`Self::advance`] or [`Self::review`] has something to do, if nothing else happens before.
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        let review = self.next_review()?;
        Some(if self.receivers.is_empty() { review } else { review.min(self.frames_due) })
    }

    /// Whether all peers have acknowledged their outboxes, and no repair is pending.
    pub(crate) fn is_flushed(&self) -> bool {
        let mut receivers = self.receivers.values();
        receivers.all(|receiver| receiver.outbox.is_empty() && receiver.pending_rounds == 0)
    }
}
