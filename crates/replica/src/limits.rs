//! Every bound of the protocol, and what happens at it.

use std::time::Duration;

/// The bounds of a replica's queues, and of the steps that it works in. All nodes of a cluster must have the same. The
/// simulator draws small ones, so that even small runs reach each bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// See [`BATCH_BYTES_MAX`].
    pub batch_bytes: usize,
    /// See [`BATCH_BYTES_FROM_PEERS`].
    pub batch_bytes_from_peers: usize,
    /// See [`BATCH_REQUESTS_MAX`].
    pub batch_requests: usize,
    /// See [`FRAME_ENTRIES_MAX`].
    pub frame_entries: usize,
    /// See [`FRAMES_IN_FLIGHT_MAX`].
    pub frames_in_flight: usize,
    /// See [`OUTBOX_ENTRIES_MAX`].
    pub outbox_entries: usize,
    /// See [`SKETCH_ENTRIES_MAX`].
    pub sketch_entries: usize,
    /// See [`SKETCH_STEP`].
    pub sketch_step: usize,
    /// See [`FORWARDED_MAX`].
    pub forwarded: usize,
    /// See [`LOAD_REQUESTS`].
    pub load_requests: usize,
    /// See [`MOVED_CHUNK_BYTES`].
    pub moved_chunk_bytes: usize,
    /// See [`REST_PER_ENTRY`].
    pub rest_per_entry: Duration,
}

impl Default for Bounds {
    fn default() -> Self {
        Self {
            batch_bytes: BATCH_BYTES_MAX,
            batch_bytes_from_peers: BATCH_BYTES_FROM_PEERS,
            batch_requests: BATCH_REQUESTS_MAX,
            frame_entries: FRAME_ENTRIES_MAX,
            frames_in_flight: FRAMES_IN_FLIGHT_MAX,
            outbox_entries: OUTBOX_ENTRIES_MAX,
            sketch_entries: SKETCH_ENTRIES_MAX,
            sketch_step: SKETCH_STEP,
            forwarded: FORWARDED_MAX,
            load_requests: LOAD_REQUESTS,
            moved_chunk_bytes: MOVED_CHUNK_BYTES,
            rest_per_entry: REST_PER_ENTRY,
        }
    }
}

// Writes and batches.

/// How far `seen` may be ahead of the node's own length. A request that is further ahead is refused: no client got
/// there by itself, and to accept it would only use up the counter.
pub const SEEN_AHEAD_MAX: u64 = 1_000;

/// Writes in one request. The caller splits longer ones.
pub const WRITES_MAX: usize = 4_096;

/// Bytes of entries that wait for the disk. At this bound requests are answered
/// [`Overloaded`](crate::request::error::RequestError::Overloaded) and change nothing.
pub const BATCH_BYTES_MAX: usize = 16 << 20;

/// Bytes of entries that wait for the disk, at which frames of peers wait unacknowledged. Less than the bound for
/// clients, so that no client is turned away because a node catches up.
pub const BATCH_BYTES_FROM_PEERS: usize = 4 << 20;

/// Replaces [`BATCH_BYTES_FROM_PEERS`] while the [memory](crate::request::memory) is full. Once merged, these entries take
/// up to 1 MB of memory.
pub const BATCH_BYTES_WHEN_FULL: usize = 256 << 10;

/// Requests that wait for one batch. One more is answered [`Overloaded`](crate::request::error::RequestError::Overloaded). Those that
/// [clients have merged](crate::replication::shared_batch) and that the replica has not heard of yet come on top: at most as many as
/// fit into the queue of its thread. As many requests may wait for [copies](crate::cluster::copies).
pub const BATCH_REQUESTS_MAX: usize = 65_536;

// Replication.

/// Peers that a replica sends its changes to. In a larger cluster each node chooses this many at random, and the others
/// get its changes by repair, through those. A link to one more peer is closed.
pub const PEERS_MAX: usize = 256;

/// Peers whose progress a node remembers. Beyond that, it forgets the one that is furthest behind, and no longer knows how
/// much that one is missing.
pub const PROGRESS_PEERS_MAX: usize = 1_024;

/// Entries of one frame, some 64 KiB with short ids. A fuller outbox sends at once, without waiting for its tick. The
/// rest goes into the next frame.
pub const FRAME_ENTRIES_MAX: usize = 2_048;

/// Frames that a peer has not acknowledged. The next one waits, so a slow peer slows down its senders. Together, 32 full
/// frames have 2 MB. A peer closes the link if it gets more, so no release can raise this number by itself.
pub const FRAMES_IN_FLIGHT_MAX: usize = 32;

/// The most frames of changes that leave during one round trip, unless they are full. As many frames of write sets leave, so
/// both together fill three quarters of the window.
pub const FRAMES_PER_ROUND_TRIP: u32 = 12;

/// Bytes of these frames at which the next one waits too. The peer holds them in memory, and with the longest ids 32 frames
/// would have 64 MB.
pub const IN_FLIGHT_BYTES_MAX: usize = 2 << 20;

/// Entries that wait for one peer, 16 MB of references. One more empties the outbox, and repair finds what was in it.
pub const OUTBOX_ENTRIES_MAX: usize = 1_000_000;

/// Trace contexts that wait for one peer, and so those of one frame, 1.6 KB. One more is dropped: its trace does not
/// show when that peer had the write.
pub const CONTEXTS_MAX: usize = 64;

/// The time between two frames to the same peer, called a tick, is this times the number of peers, clamped to the two
/// bounds below.
pub const TICK_PER_PEER: Duration = Duration::from_micros(500);

/// The shortest tick.
pub const TICK_MIN: Duration = Duration::from_millis(5);

/// The longest tick.
pub const TICK_MAX: Duration = Duration::from_millis(100);

/// A node is under load while this many requests wait for copies.
pub const LOAD_REQUESTS: usize = 4;

/// How long a node then stays under load.
pub const LOAD_TIME: Duration = Duration::from_millis(100);

/// A node under load expects another write set of a peer if the last one has come within this many batches, and also within
/// [`PEER_WRITE_TIME`].
pub const PEER_WRITE_BATCHES: u64 = 2;

/// See [`PEER_WRITE_BATCHES`].
pub const PEER_WRITE_TIME: Duration = Duration::from_millis(20);

/// How long a node under load may put off a sync.
pub const SYNC_DELAY_UNDER_LOAD: Duration = Duration::from_millis(10);

/// The shortest tick under load, for a peer that is no voter. With [`SYNC_DELAY_UNDER_LOAD`], that peer lags by 50 ms.
pub const TICK_UNDER_LOAD: Duration = Duration::from_millis(40);

/// Time between two heartbeats, which tell peers the digest of this node's state.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

/// A node that has not heard a heartbeat of a peer for this long no longer counts on the peer, and must catch up with it again.
///
/// This is longer than it takes to notice a broken link and to open a new one.
pub const CONTACT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a member that has just appeared may take to open its link, before a current node counts it as out of touch.
pub const NEW_MEMBER_TIME: Duration = Duration::from_secs(3);

/// A disk that has not confirmed a batch for this long hangs, and the node is stalled until the batch ends. A shorter time
/// would stall all nodes at once when their common storage is slow.
pub const DISK_HANG_TIME: Duration = Duration::from_secs(10);

/// How long after a change the digests of two nodes may differ while they count as in sync. Within this time the change
/// reaches all nodes, and each tells its new digest.
pub const SETTLING_TIME: Duration = Duration::from_secs(3);

/// How long the oldest change may wait for the acknowledgement of a peer that counts as in sync.
pub const LAG_IN_SYNC_MAX: Duration = Duration::from_secs(2);

/// How long a merged write waits for its [copies](crate::cluster::copies). Its client then hears that the outcome is
/// unknown. A click that is redone waits twice. That is still less than [`FORWARDED_WRITE_TIMEOUT`], so that a node that
/// has forwarded the write hears it too.
pub const COPIES_TIMEOUT: Duration = Duration::from_secs(2);

/// How long after its first run a click without `seen` may be redone. Later, its client hears that the outcome is unknown.
///
/// This is longer than a sync and a round trip take, and shorter than the timeouts of proxies. After such a timeout, the
/// user may have clicked again.
pub const REDO_TIME: Duration = Duration::from_millis(500);

/// A replica with peers gets an input at least with each heartbeat. After a gap of this length, its process has stood still
/// for longer than [`REDO_TIME`].
pub const PAUSE_BETWEEN_INPUTS: Duration = HEARTBEAT_INTERVAL.saturating_add(REDO_TIME);

/// Bytes at which the report about a write set goes on in another message. Only the longest ids get that far. A frame of
/// a link has at most 4 MiB.
pub const REPORT_BYTES: usize = 1 << 20;

// Repair.

/// Time between two repairs that a node begins, each with the next peer.
pub const REPAIR_INTERVAL: Duration = Duration::from_secs(5);

/// How long the node with the greater id waits after a link has opened before it compares states. The other node does
/// so at once, and mostly nothing is left to find then.
pub const REPAIR_START_DELAY: Duration = Duration::from_secs(1);

/// Time until the next repair with a peer that was busy or lacked a lot, and until slots that differ are compared again
/// while changes flow.
pub const REPAIR_RETRY_INTERVAL: Duration = Duration::from_millis(300);

/// Time until another round checks that a repair has found everything. Longer than [`REPAIR_RETRY_INTERVAL`], so that
/// the entries it found don't count as new changes.
pub const REPAIR_CHECK_DELAY: Duration = Duration::from_millis(500);

/// A repair is given up when no reply has come for so long.
pub const REPAIR_TIMEOUT: Duration = Duration::from_secs(10);

/// Comparisons of the slots that differ while changes flow. Each one leaves fewer slots that differ only because of
/// changes on their way. After the last one the rest counts as really different; at worst something is sent twice.
pub const REPAIR_COMPARISONS_MAX: u32 = 8;

/// Entries that are sketched together, a *portion*. A portion has a cost of its own, and a few differences take more symbols each than
/// many. Both sides need 12 to 24 bytes an entry meanwhile, up to 6 MB. A slot with more entries is a portion of its own.
pub const SKETCH_ENTRIES_MAX: usize = 262_144;

/// Entries that are hashed before the node does its other work: under 1 ms.
pub const SKETCH_STEP: usize = 2_048;

/// How many entries of a sketch are looked up in the time that hashing one takes.
pub const LOOKUPS_PER_HASH: usize = 32;

/// The work on a sketch no longer rests after this time, because the peer waits only for [`REPAIR_TIMEOUT`].
pub const SKETCH_RESTING_TIME_MAX: Duration = Duration::from_secs(3);

/// How long a node keeps the hashes of users after its last sketch. The next portion of a round comes within a round trip.
pub const USER_HASHES_TIME: Duration = Duration::from_secs(2);

/// How long the regular rounds of repair rest for each entry that one of them has sketched: about ten times as long as the
/// sketch took. Between distant nodes, the slots of popular posts always differ by changes in transit. Without a rest, a
/// large and healthy cluster would sketch them all the time.
pub const REST_PER_ENTRY: Duration = Duration::from_nanos(500);

/// Symbols of one sketch, half a MB. If more are needed, its slots are sent as a whole.
pub const SYMBOLS_MAX: usize = 65_536;

/// Rounds after which a node has caught up, even if no round found the states equal: everything arrived that each of
/// them found missing. One round may overlook some slots, because comparisons send only a byte of each digest.
pub const ROUNDS_TO_CATCH_UP: u32 = 2;

/// Rounds after which repair with a peer is no longer pending, even if no round found the states equal. One round
/// overlooks a slot that differs once in 256 times, three once in 16 million.
pub const PENDING_REPAIR_ROUNDS: u32 = 3;

/// How long a node waits after the last part of a bulk transfer before it compares states with any peer. Earlier, other
/// peers would send the same slots.
pub const TRANSFER_IDLE_TIME: Duration = Duration::from_millis(500);

/// The slots that a peer sends for one pull. The new node then asks for the rest, so a broken link wastes at most a
/// sixteenth of the copy.
pub const PULLED_SLOTS_MAX: usize = 64;

/// A bulk transfer is over when no chunk has come for this long. A later one closes the link, and repair begins anew.
pub const TRANSFER_OVER_AFTER: Duration = Duration::from_secs(30);

/// How long a node collects changes for a peer without a link. Then it drops that backlog, and repair finds the changes.
pub const BACKLOG_TIME: Duration = Duration::from_secs(10 * 60);

/// Backlogs of one node. Together they have at most [`OUTBOX_ENTRIES_MAX`] entries: 12 MB, in up to 24 MB of allocations.
/// At either bound the longest one is dropped.
pub const BACKLOGS_MAX: usize = 8;

/// How long after its first link a restarted node waits for the backlogs of its peers. Then it repairs without them. A
/// peer withholds its first heartbeat for as long.
pub const BACKLOG_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a restarted node waits for the backlog of a member that has no link yet, and may be down.
/// Enough for a handshake between continents.
pub const MEMBER_LINK_TIMEOUT: Duration = Duration::from_millis(500);

/// Time until slots that differ are compared again while a backlog is on its way, or while this node catches up. Ten ticks
/// of a small cluster, and shorter than [`REPAIR_RETRY_INTERVAL`], because readiness waits for it.
pub const CATCH_UP_INTERVAL: Duration = Duration::from_millis(50);

// Quorums.

/// Voters. More would make every request slower and nothing safer. Other nodes still take every request.
pub const VOTERS_MAX: usize = 15;

/// Bytes of the names of all voters. A node tells them when a link opens, in a message of at most 4 KiB.
pub const VOTER_NAMES_BYTES_MAX: usize = 2 << 10;

/// Requests that a node coordinates at once. One more is answered [`Overloaded`](crate::request::error::RequestError::Overloaded).
pub const OPERATIONS_MAX: usize = 16_384;

/// How long a `quorum` read waits for the voters that were quickest last time, before it asks the others too.
pub const SPARE_VOTER_DELAY: Duration = Duration::from_millis(20);

/// One round in so many asks all voters at once, to find out which of them are quickest now.
pub const ROUNDS_PER_FULL_ROUND: u64 = 32;

/// Time between two checks of all open requests. With thousands of them a check takes part of a millisecond.
pub const OPERATIONS_CHECK_INTERVAL: Duration = Duration::from_millis(2);

/// Time until a request is sent again to a voter that has not replied.
pub const VOTER_RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Rounds of a read. If the voters have reported different states in all of them, the read is given up: clients write
/// to the post all the time.
pub const ROUNDS_MAX: u32 = 14;

/// Rounds of a read that begin at once. Even if many clients write, the first two rounds with write pauses mostly
/// suffice.
pub const ROUNDS_WITHOUT_DELAY: u32 = 6;

/// The delay before the first round that has one, doubled before each further round. All delays together are more than
/// a second: enough for a repair of entries that rounds don't exchange.
pub const ROUND_DELAY: Duration = Duration::from_millis(5);

/// How long a round waits for the other voters once a majority has reported different states.
pub const ROUND_GRACE: Duration = Duration::from_millis(2);

/// Users whose lengths one round asks for. Further readers wait for the next read.
pub const ROUND_USERS_MAX: usize = 256;

/// The newest entries of a post that voters exchange in the first round if they differ. Four times as many in each
/// further round.
pub const ROUND_ENTRIES_FIRST: usize = 128;

/// The most entries that a round exchanges. Repair finds differences in older ones; it is begun at once.
pub const ROUND_ENTRIES_MAX: usize = 2_048;

/// Changes that a node remembers in order, over all posts. At ten thousand a second that is more than a second.
pub const RECENT_CHANGES_MAX: usize = 16_384;

/// The longest time that the id of a user who was erased here goes to other nodes along with the floor, so that they find
/// the user at once. A node that hears of it later compares the floor with all users.
pub const ERASED_ID_TIME: Duration = Duration::from_secs(5);

/// Entries that one step goes through of those that a deletion or an erasure has left. It takes up to a millisecond.
pub const SWEEP_STEP: usize = 128;

/// The work, in such entries, of the first step of the search for an erased user. That step finishes the search in a small state.
pub const FIRST_SEARCH_STEP: usize = 1_024;

/// A deleted post keeps the names of its kinds for one to two times this long, so that event streams can report their counts.
pub const EMPTY_KINDS_TIME: Duration = Duration::from_secs(5);

/// How long writes to a post are paused when a reader asks for it. No write waits longer.
pub const WRITE_PAUSE: Duration = Duration::from_millis(5);

/// Time from the beginning of a write pause to the next one of the same post: writers get at least half of the time.
pub const WRITE_PAUSE_INTERVAL: Duration = Duration::from_millis(10);

/// Bytes of requests or replies in one message. The last one may exceed it.
pub const QUORUM_MESSAGE_BYTES: usize = 64 << 10;

/// Requests or replies in one message. The rest goes into the next one. A message with more closes its link, because a
/// few bytes on the wire are many in memory.
pub const QUORUM_MESSAGE_ITEMS_MAX: usize = 8_192;

/// Time until a voter asks again for a copy of another voter's state, which may have had no link to send it on. A copy
/// on its way does not begin anew.
pub const COPY_RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// How long the copy for a voter waits for its turn at repair, which a silent peer can hold up. The giving voter then sends the
/// slots that differ as a whole.
pub const COPY_REPAIR_WAIT_MAX: Duration = Duration::from_secs(2);

/// How long a voter that was restarted with its data waits for copies from a majority of the others. After that those
/// are enough that make a majority together with it.
pub const RESUME_TIMEOUT: Duration = Duration::from_secs(5);

/// Time until a voter claims a new identity again, if other nodes have taken it three times in a row.
pub const CLAIM_INTERVAL: Duration = Duration::from_secs(5);

/// How long a voter must have had no link to the node that has taken its name, before the voter claims the name again. A link
/// that has only broken for a moment is back sooner.
pub const SUCCESSOR_TIMEOUT: Duration = Duration::from_secs(5);

// Shards.

/// Shards of a cluster. With three nodes each, more would have more nodes than a node has peers.
pub const SHARDS_MAX: usize = 85;

/// Shards in a map, closed ones included. No further one is opened beyond a quarter of it, so merged maps stay within it too.
pub const MAP_SHARDS_MAX: usize = 1_024;
/// Bytes of a name in a map. A message with a longer one closes its link.
pub const MAP_NAME_BYTES_MAX: usize = 255;
/// Questions that wait for the replies of one shard. One more is answered
/// [`Overloaded`](crate::request::error::RequestError::Overloaded).
pub const FORWARDED_MAX: usize = 16_384;

/// Clicks of several clients that are forwarded as one question. Further ones begin another question. With the longest ids,
/// so many clicks stay below [`FORWARDED_WRITES_BYTES`].
pub const BUNDLED_WRITES_MAX: usize = 128;

/// Bytes of the writes that are forwarded as one question. More are divided. The last write may exceed it.
pub const FORWARDED_WRITES_BYTES: usize = 256 << 10;

/// Bytes of questions or replies in one message between shards. The last one may exceed it.
pub const FORWARDED_MESSAGE_BYTES: usize = 64 << 10;

/// How long to prefer the other nodes of its shard to one that replied that it is not ready. Without this, each request
/// would try it again and lose a round trip.
pub const NOT_READY_TIME: Duration = Duration::from_secs(1);

/// How long a node that gets forwarded requests may be in doubt before they go to a current node. Their answers are marked
/// meanwhile. A count can step back at each change of the node, and the doubt about a new link ends with its first heartbeat.
pub const DOUBT_TIME: Duration = Duration::from_secs(2);

/// A node is far if its round trip is half as long again as that of another node, plus this time. The round trips within a
/// region differ by less, so the nodes of a region share the forwarded requests.
pub const FAR_MARGIN: Duration = Duration::from_millis(20);

/// How long a nearer node must have been current before forwarded requests return to it. A node that comes
/// and goes must not get them.
pub const ZONE_RETURN_TIME: Duration = Duration::from_secs(30);

/// How long to send no writes to a node whose disk is full, has failed or hangs. Reads still go there.
pub const NOT_WRITABLE_TIME: Duration = Duration::from_secs(5);

/// How long a forwarded write may take. Then the disk of that node hangs, and another node gets the write if that can't
/// do it twice.
pub const FORWARDED_WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// Bytes of the answer to a forwarded query. A longer one is an error, because it would not fit a frame between nodes.
pub const FORWARDED_ANSWER_BYTES_MAX: usize = 7 << 19;

// Long jobs.

/// How long users count as clicking after a click.
pub const CLICKING_TIME: Duration = Duration::from_secs(1);
/// The shortest time between two messages that tell a peer of clicks. The peer's [`CLICKING_TIME`] lasts until the next message.
pub const CLICKS_MESSAGE_INTERVAL: Duration = Duration::from_millis(500);
/// How long a job [rests](crate::replication::pace) after a step, in percent of the time that the step took. A shorter rest
/// makes the job faster, and clicks slower beside the job.
pub const REST_PERCENT: u32 = 400;
/// The longest such rest. A step seems very long if the process was suspended during it.
pub const REST_MAX: Duration = Duration::from_millis(50);
/// An erasure no longer rests when its client has waited this long. The client packages give up after 5 s.
pub const ERASURE_RESTING_TIME_MAX: Duration = Duration::from_secs(1);
/// Bytes of a chunk of a bulk transfer while users click. Larger chunks would make better use of a long line.
pub const CHUNK_BYTES_BESIDE_CLICKS: usize = 16 << 10;
/// The time between two steps at a replica that has no [stopwatch](crate::replica::Replica::with_stopwatch).
pub const UNTIMED_STEP_INTERVAL: Duration = Duration::from_millis(2);

// Moving slots.

/// Bytes of a chunk for a node of another shard. That node merges it in one step of about half a millisecond.
pub const MOVED_CHUNK_BYTES: usize = 4 << 10;
/// How long such a chunk waits to be synced together with others, or with a like. A sync for each would delay likes.
pub const MOVED_CHUNK_SYNC_DELAY: Duration = Duration::from_millis(50);
/// Entries that one step of a sketch reads of slots that move. It takes a fifth of a millisecond.
pub const MOVED_SKETCH_STEP: usize = 256;
/// Offers before the slots that still differ are sketched. Most differ only by changes on their way.
pub const OFFERS_MAX: u32 = 3;
/// The time between two stages of a move that wait for nothing else.
pub const MOVE_STEP_INTERVAL: Duration = Duration::from_millis(50);
/// The time until a step is tried again, and between two searches for orphans.
pub const MOVE_RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// That time doubles after each refusal, up to this. A peer refuses offers for as long as another node sends it slots. The
/// wait ends early when the peer begins to serve those slots.
pub const REFUSED_INTERVAL_MAX: Duration = Duration::from_secs(4);
/// How long requests wait while their slots are handed over. Then the old node answers them, and tries again later.
/// After a handover, requests avoid the other old nodes for the same time.
pub const HANDOVER_TIME_MAX: Duration = Duration::from_secs(2);
/// Entries that one step drops of a slot. It takes about half a millisecond.
pub const DROP_STEP: usize = 384;
/// How long a node waits to hear who serves the slots: after it has caught up, and before it serves those that nobody does.
pub const HEARING_TIME: Duration = Duration::from_secs(3);

// Membership and links.

/// Members in one view of the cluster. The rest of a longer one is ignored; gossip brings it.
pub const MEMBERS_MAX: usize = 1_024;

/// Bytes of a gossip packet before it is encrypted. With its envelope it fits the smallest usual frame of a network,
/// so it is never fragmented. What does not fit goes into the next packet. The same on all nodes.
pub const GOSSIP_BYTES_MAX: usize = 1_320;

/// How long a node that was told to join a cluster looks for one. Then it counts as the first node of a new one.
pub const JOIN_TIMEOUT: Duration = Duration::from_secs(10);

/// The first wait after a link broke or could not be opened, doubled after each further failure.
pub const BACKOFF_MIN: Duration = Duration::from_millis(100);

/// The longest such wait. After a link that was open for longer the waits start small again.
pub const BACKOFF_MAX: Duration = Duration::from_secs(5);

/// Time between two probes that a node sends.
pub const PROBE_INTERVAL: Duration = Duration::from_millis(500);

/// How long a reply to a probe may take before other members are asked to probe.
pub const PROBE_TIMEOUT: Duration = Duration::from_millis(200);

/// How long a suspect has to refute the suspicion, in a cluster of up to ten members. Then it is marked down.
pub const SUSPICION_TIMEOUT: Duration = Duration::from_millis(2_500);

/// How often each update of a member is passed on. It should grow with the logarithm of the members: this is enough for
/// hundreds.
pub const TRANSMISSIONS: u8 = 10;

/// Time between two gossip packets to other members while there are updates.
pub const GOSSIP_INTERVAL: Duration = Duration::from_millis(200);

/// Time between two announcements of a node that knows no other member.
pub const SEEK_ALONE: Duration = Duration::from_secs(1);

/// Time between two announcements to lost members.
pub const SEEK_INTERVAL: Duration = Duration::from_secs(3);

/// Time between two announcements to the seeds by a node that is not alone. So two clusters that never met become one.
pub const SEEDS_INTERVAL: Duration = Duration::from_secs(10);

/// Lost members that are announced to at once. Then it is the turn of the next ones.
pub const LOST_ANNOUNCED_MAX: usize = 3;

/// How long a member that is gone counts for the health of a node. After that time, only a member with a disk stays listed.
pub const LOST_AFTER: Duration = Duration::from_secs(24 * 60 * 60);

/// Members that are gone and still remembered. At this bound the one that has been gone the longest is forgotten.
pub const LOST_MAX: usize = 256;

/// How long two members may be alive under one name before the operator is told. A node that comes back without its
/// data is there before its former self has been marked down.
pub const DUPLICATE_NAME_TIMEOUT: Duration = Duration::from_secs(30);

/// Time between two messages with the whole view of the cluster.
pub const NOTICE_INTERVAL: Duration = Duration::from_secs(30);

/// Links that a view is sent over at once. Then it is the turn of the next ones. So in a cluster of any size a node
/// gets that many views in each interval, each from another peer, and gossip that it has missed does not stay missing.
/// Over all links, views would be most of the traffic of a hundred nodes.
pub const VIEW_LINKS: usize = 8;

/// Renewals of this node's incarnation within so long are counted together. Each raises it by twice as much.
pub const RENEWAL_WINDOW: Duration = Duration::from_secs(60);

/// A renewal that comes later after the last one has a cause of its own.
pub const RENEWAL_REST: Duration = Duration::from_millis(250);

/// Such renewals within [`RENEWAL_WINDOW`]. Then the operator is told that another node uses this node's id, or that
/// this node can't keep up.
pub const RENEWALS_MAX: usize = 3;

/// The power of two by which an incarnation grows at most at once.
pub const RENEWAL_STEP_MAX: u32 = 20;

/// Time between two notices that this node leaves.
pub const LEAVE_INTERVAL: Duration = Duration::from_millis(100);

/// How many notices a node sends when it leaves.
pub const LEAVE_NOTICES: u32 = 4;
