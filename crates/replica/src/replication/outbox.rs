//! The outbox of one peer: the changes that wait to be sent to that peer.
//!
//! The changes leave in numbered messages, the *frames*. The outbox remembers each frame until the peer has
//! acknowledged it. An outbox also sends whole slots, in a *bulk transfer*. The frames of such a transfer are called
//! *chunks*.
//!
//! Changes are stored as references to entries. Each entry is read when a frame is made, so a like that changes while
//! it waits is sent with its latest causal length.
//!
//! The *window* limits the frames that are unacknowledged, in number and in bytes. While the window is full, changes wait
//! in the outbox. So a slow peer never delays a client. Frames to a distant peer are further apart, so that the distance
//! alone does not fill the window.
//!
//! With `min_copies` above 1, most changes are also in a [write set](super::write_set) for the same peer. The frame of that
//! write set then takes the changes out of the outbox, so that they cross the line only once.
//!
//! An outbox is bounded too. A full outbox drops all its entries, and repair finds them again.
//!
//! An outbox lasts only as long as its link. The entries that are unacknowledged when the link closes are kept for the
//! next link, as a [backlog](crate::replication::backlogs). The outbox of the next link sends the backlog first.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use likewise_state::chunk::ChunkWriter;
use likewise_state::delta::Delta;
use likewise_state::mistake;
use likewise_state::state::State;
use likewise_state::state::entry_ref::EntryRef;

use crate::limits::{
    Bounds, CHUNK_BYTES_BESIDE_CLICKS, FRAMES_PER_ROUND_TRIP, IN_FLIGHT_BYTES_MAX, TICK_MAX,
    TICK_MIN,
};
use crate::message::Message;
use crate::replication::runtime::{Runtime, Steps};
use crate::request::memory::Memory;
use crate::request::trace::{TraceContext, WaitingContexts};

/// The outbox of one open link.
#[derive(Default)]
pub(crate) struct Outbox {
    bounds: Bounds,
    /// Each frame is a step.
    steps: Steps,
    entries: VecDeque<EntryRef>,
    /// [`Source::WriteSet`] if that is the source of all waiting entries.
    source: Source,
    /// How many entries at the front of `entries` are from the backlog, and so from before this link opened.
    backlog_len: usize,
    /// The number of the last frame that had entries of the backlog.
    last_backlog_frame: u64,
    /// The end of the entries that the peer's last round of repair has found missing.
    announced: Option<Mark>,
    /// When the oldest of the waiting entries was added.
    waiting_since: Option<Duration>,
    /// The trace contexts of the entries. They are kept only if the peer accepts trace contexts.
    contexts: WaitingContexts,
    /// The frame that must leave next, because its trace contexts have just been sent ahead of it.
    after_contexts: Option<Message>,
    /// Slots that are to be sent as a whole.
    slots: VecDeque<u16>,
    /// Whether the floors of all users are to be sent. They go before the slots.
    has_user_floors: bool,
    /// The stream of a bulk transfer.
    stream: Option<ChunkWriter>,
    /// How many chunks of the present bulk transfer were sent.
    chunks_sent: u64,
    /// The frames in the window, the oldest first.
    in_flight: VecDeque<SentFrame>,
    in_flight_bytes: usize,
    last_frame: u64,
    /// How long the last acknowledgement has taken.
    round_trip: Duration,
    /// When the next frame that is not full may be sent.
    due: Duration,
    /// How many entries have left `entries` in frames. This is also the position of the first entry that still waits.
    taken: u64,
    /// When the next chunk may be sent. Only chunks for another shard have rests between them, so this is `None` for
    /// all others.
    chunk_due: Option<Duration>,
}

/// Where an entry of an outbox comes from.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Source {
    /// A request whose write set has the entry too.
    WriteSet,
    /// Anything else, such as repair or a backlog.
    #[default]
    Other,
}

/// A position in an outbox, which numbers its entries from 0. The mark 5 stands for the entries 0 to 4.
///
/// A caller takes a mark to ask later whether the peer has acknowledged everything that the outbox held at that moment.
#[derive(Clone, Copy)]
pub(crate) struct Mark(u64);

/// A frame that the peer has not acknowledged.
struct SentFrame {
    number: u64,
    /// The position in the outbox at which this frame starts. `None` for a chunk, which has no entries of the queue.
    start: Option<u64>,
    entries: Vec<EntryRef>,
    bytes: usize,
    /// When the oldest entry began to wait.
    since: Duration,
    sent_at: Duration,
}

/// The entries that the last outbox has read from the state for a frame. The outboxes of several peers mostly have the same
/// entries, and then only the first one reads the state. No entry may be added to an outbox while this exists.
#[derive(Default)]
pub(crate) struct LastRead {
    /// The entries as they have waited.
    waiting: Vec<EntryRef>,
    /// The same entries without repeats, and their values.
    read: (Vec<EntryRef>, Delta),
}

impl LastRead {
    fn read(&mut self, waiting: Vec<EntryRef>, state: &State) -> (Vec<EntryRef>, Delta) {
        if waiting != self.waiting {
            let mut entries = waiting.clone();
            // A like that has changed several times is sent once, with its present value.
            entries.sort_unstable();
            entries.dedup();
            let delta = state.delta_of(&entries);
            *self = Self { waiting, read: (entries, delta) };
        }
        self.read.clone()
    }
}

impl Outbox {
    /// The outbox of a link that begins with a backlog.
    pub(crate) fn new(bounds: Bounds, backlog: Vec<EntryRef>, now: Duration) -> Self {
        assert!(backlog.len() <= bounds.outbox_entries, "a backlog fits into an outbox");
        Self {
            bounds,
            backlog_len: backlog.len(),
            waiting_since: (!backlog.is_empty()).then_some(now),
            entries: backlog.into(),
            ..Self::default()
        }
    }

    /// Makes this outbox rest between two chunks, so that moving a slot does not slow down the clients of either node.
    pub(crate) const fn pace(&mut self) {
        self.chunk_due = Some(Duration::ZERO);
    }

    /// Makes the waiting entries due at once, and returns a mark for the present end of the outbox.
    pub(crate) fn flush_and_mark(&mut self) -> Mark {
        self.due = Duration::ZERO;
        self.end()
    }

    fn end(&self) -> Mark {
        Mark(self.taken + self.entries.len() as u64)
    }

    /// Notes that a reply of repair has told the peer to expect entries, and that they are in this outbox now.
    pub(crate) fn mark_announced(&mut self) {
        self.announced = Some(self.end());
    }

    /// Whether the peer has yet to acknowledge an entry that a reply of repair has told it to expect. A later
    /// bulk transfer counts too, until its last chunk is acknowledged.
    pub(crate) fn owes_announced(&self) -> bool {
        self.announced.is_some_and(|mark| !self.has_delivered(mark))
    }

    /// Whether the peer has acknowledged all entries before a mark, and all whole slots. An overflow drops entries
    /// without sending them, so the caller must not rely on a mark from before an overflow.
    pub(crate) fn has_delivered(&self, Mark(mark): Mark) -> bool {
        // The peer has everything before the mark if each unacknowledged frame starts at the mark or later. A chunk has
        // the start `None`, which is less than every `Some`. So an unacknowledged chunk makes the result false.
        let are_later = self.in_flight.iter().all(|frame| frame.start >= Some(mark));
        self.taken >= mark && are_later && !self.is_transferring()
    }

    /// The entries that the peer has not acknowledged, the oldest first. Whole slots are left to repair.
    pub(crate) fn into_unacknowledged(self) -> Vec<EntryRef> {
        let sent = self.in_flight.into_iter().flat_map(|frame| frame.entries);
        sent.chain(self.entries).collect()
    }

    /// Adds an entry. Returns false if the outbox was full, and so has dropped all its entries.
    pub(crate) fn push(&mut self, entry: EntryRef, source: Source, now: Duration) -> bool {
        if self.entries.is_empty() || source == Source::Other {
            self.source = source;
        }
        self.waiting_since.get_or_insert(now);
        self.entries.push_back(entry);
        if self.entries.len() <= self.bounds.outbox_entries {
            return true;
        }
        self.entries = VecDeque::new();
        self.backlog_len = 0;
        self.announced = None;
        self.contexts.clear();
        self.waiting_since = None;
        false
    }

    /// Attaches a trace context to the entry that was added last.
    pub(crate) fn trace(&mut self, context: TraceContext) {
        // If the outbox has just been emptied, repair sends the entry, without a context.
        if !self.entries.is_empty() {
            self.contexts.push(self.entries.len(), context);
        }
    }

    /// Returns `entries` without those that wait in the outbox already. O(waiting entries).
    pub(crate) fn not_waiting(&self, entries: Vec<EntryRef>) -> Vec<EntryRef> {
        let mut entries: BTreeSet<_> = entries.into_iter().collect();
        for waiting in &self.entries {
            entries.remove(waiting);
        }
        entries.into_iter().collect()
    }

    /// How many more entries the outbox can hold.
    pub(crate) fn room(&self) -> usize {
        self.bounds.outbox_entries.saturating_sub(self.entries.len())
    }

    /// Adds slots that are to be sent as a whole.
    pub(crate) fn push_slots(&mut self, slots: impl Iterator<Item = u16>) {
        for slot in slots {
            if !self.slots.contains(&slot) {
                self.slots.push_back(slot);
            }
        }
    }

    /// Adds the floors of all users to the bulk transfer.
    pub(crate) const fn push_user_floors(&mut self) {
        self.has_user_floors = true;
    }

    /// Whether the peer has acknowledged the whole bulk transfer.
    pub(crate) fn has_delivered_slots(&self) -> bool {
        self.has_delivered(Mark(0))
    }

    /// Notes that the peer has made all frames up to this one durable.
    pub(crate) fn acknowledged(&mut self, frame: u64, now: Duration) {
        while let Some(first) = self.in_flight.pop_front_if(|first| first.number <= frame) {
            self.in_flight_bytes -= first.bytes;
            self.round_trip = now.saturating_sub(first.sent_at);
        }
        let is_balanced = !self.in_flight.is_empty() || self.in_flight_bytes == 0;
        assert!(is_balanced, "only unacknowledged frames take room in the window");
    }

    /// Whether another frame may be sent before the peer acknowledges one.
    pub(crate) fn may_send(&self) -> bool {
        self.in_flight.len() < self.bounds.frames_in_flight
            && self.in_flight_bytes < IN_FLIGHT_BYTES_MAX
    }

    /// The time between two frames that are not full: `tick`, or more if the peer is so distant that the window would fill.
    pub(crate) fn frame_interval(&self, tick: Duration) -> Duration {
        (self.round_trip / FRAMES_PER_ROUND_TRIP).clamp(tick, TICK_MAX)
    }

    /// Returns the next frame if one is due. If the frame has trace contexts, this call returns those, and the next
    /// call returns the frame.
    ///
    /// Frames of changes are at least `tick` apart, so that many changes share one message and one sync at the peer. A
    /// full frame leaves at once.
    pub(crate) fn poll(
        &mut self,
        tick: Duration,
        memory: Memory,
        last_read: &mut LastRead,
        runtime: &Runtime,
    ) -> Option<Message> {
        let &Runtime { ref state, now, pace, .. } = runtime;
        if let Some(frame) = self.after_contexts.take() {
            return Some(frame);
        }
        if !self.may_send() && !mistake!("an outbox sends beyond its window") {
            return None;
        }
        debug_assert!(
            self.backlog_len <= self.entries.len(),
            "the backlog is a part of the entries"
        );
        // Clients can add more than a frame in each turn. The outbox must keep up with them, or it would overflow.
        let window_entries = self.bounds.frames_in_flight * self.bounds.frame_entries;
        let is_falling_behind = self.entries.len() - self.backlog_len > window_entries;
        if now < self.next_frame_at() || !(self.steps.take(runtime) || is_falling_behind) {
            return None;
        }
        let is_due = self.entries.len() >= self.bounds.frame_entries || now >= self.due;
        if !self.entries.is_empty() && is_due {
            self.due = now + self.frame_interval(tick);
            let since = self.waiting_since.take().unwrap_or(now);
            let taken = self.entries.len().min(self.bounds.frame_entries);
            let (entries, delta) = last_read.read(self.entries.drain(..taken).collect(), state);
            self.waiting_since = (!self.entries.is_empty()).then_some(since);
            let frame =
                self.next_frame(Some(self.taken), entries, delta.as_bytes().len(), since, now);
            self.taken += taken as u64;
            if self.backlog_len > 0 {
                self.backlog_len = self.backlog_len.saturating_sub(taken);
                self.last_backlog_frame = frame;
            }
            let contexts = self.contexts.take(taken);
            let delta = Message::Delta { frame, delta };
            if contexts.is_empty() {
                return Some(delta);
            }
            self.after_contexts = Some(delta);
            return Some(Message::Contexts { frame, contexts });
        }
        let chunk = match self.chunk_due {
            None => self.next_chunk(memory, runtime)?,
            Some(_) => {
                let (chunk, due) = pace.step(now, || self.next_chunk(memory, runtime));
                self.chunk_due = Some(due);
                chunk?
            }
        };
        self.chunks_sent += 1;
        let frame = self.next_frame(None, Vec::new(), chunk.len(), now, now);
        Some(Message::Chunk { frame, first: self.chunks_sent == 1, chunk })
    }

    /// Adds a frame to the window that bypasses the queue of entries, such as one of write sets, and returns its number. The
    /// caller must check [`Self::may_send`] first.
    pub(crate) fn add_frame(&mut self, bytes: usize, now: Duration) -> u64 {
        self.next_frame(Some(self.taken), Vec::new(), bytes, now, now)
    }

    /// Makes this outbox send the waiting entries by itself, because the write sets may not give the peer all that it needs.
    pub(crate) const fn ignore_write_sets(&mut self) {
        self.source = Source::Other;
    }

    /// When the waiting entries are due, if write sets can take them along.
    pub(crate) fn write_sets_due(&self) -> Option<Duration> {
        self.entries_due().filter(|_| self.source == Source::WriteSet)
    }

    /// All write sets have left, and the last frame has the last of them. If they have all waiting entries, those entries
    /// become a part of that frame. So the entries are delivered when the peer acknowledges the frame, and go into the
    /// backlog if the link closes first.
    pub(crate) fn write_sets_sent(&mut self, now: Duration) {
        if self.source != Source::WriteSet || self.entries.is_empty() {
            return;
        }
        assert_eq!(self.backlog_len, 0, "a backlog is in no write set");
        self.due = now + self.frame_interval(TICK_MIN);
        self.taken += self.entries.len() as u64;
        let frame = self.in_flight.back_mut().expect("a frame of write sets has just left");
        frame.entries.extend(self.entries.drain(..));
        frame.since = self.waiting_since.take().unwrap_or(now);
    }

    /// Adds a frame to the window, and returns its number.
    fn next_frame(
        &mut self,
        start: Option<u64>,
        entries: Vec<EntryRef>,
        bytes: usize,
        since: Duration,
        sent_at: Duration,
    ) -> u64 {
        assert!(self.may_send(), "a frame leaves only while the window has room");
        self.in_flight_bytes += bytes;
        self.last_frame += 1;
        let number = self.last_frame;
        self.in_flight.push_back(SentFrame { number, start, entries, bytes, since, sent_at });
        number
    }

    /// The next chunk of the bulk transfer. `chunks_sent` is 0 afterwards if the chunk begins a stream.
    fn next_chunk(&mut self, memory: Memory, runtime: &Runtime) -> Option<Vec<u8>> {
        let state = &runtime.state;
        let begins_stream = self.stream.as_ref().is_none_or(ChunkWriter::has_standalone_chunks);
        if begins_stream && !mistake!("a second transfer has no start flag") {
            self.chunks_sent = 0;
        }
        let stream = self.stream.get_or_insert_with(|| {
            let bytes = match self.chunk_due {
                Some(_) => self.bounds.moved_chunk_bytes,
                None if runtime.pace.has_clicks(runtime.now) => CHUNK_BYTES_BESIDE_CLICKS,
                None => usize::MAX,
            };
            let writer = ChunkWriter::with_chunks_of(bytes);
            if memory.has_reserve() { writer } else { writer.with_standalone_chunks() }
        });
        loop {
            if let Some(chunk) = stream.next_of_slot(state) {
                return Some(chunk);
            }
            if std::mem::take(&mut self.has_user_floors) {
                stream.begin_user_floors(state);
            } else if let Some(slot) = self.slots.pop_front() {
                stream.begin(state, usize::from(slot));
            } else {
                return self.stream.take()?.finish();
            }
        }
    }

    /// When [`Self::poll`] will next return a frame, if nothing else happens before.
    pub(crate) fn next_deadline(&self) -> Duration {
        if self.may_send() { self.next_frame_at() } else { Duration::MAX }
    }

    /// When the next frame is due, if the window has room.
    fn next_frame_at(&self) -> Duration {
        let chunk = self.is_transferring().then(|| self.chunk_due.unwrap_or_default());
        self.entries_due().into_iter().chain(chunk).min().unwrap_or(Duration::MAX)
    }

    /// When the next frame of entries is due. `None` if no entry waits.
    fn entries_due(&self) -> Option<Duration> {
        if self.entries.is_empty() {
            return None;
        }
        let is_full = self.entries.len() >= self.bounds.frame_entries;
        Some(if is_full { Duration::ZERO } else { self.due })
    }

    /// Whether whole slots are still to be sent.
    pub(crate) fn is_transferring(&self) -> bool {
        !self.slots.is_empty() || self.has_user_floors || self.stream.is_some()
    }

    /// Whether a part of the backlog has not been acknowledged.
    pub(crate) fn has_backlog(&self) -> bool {
        self.backlog_len > 0 || !self.has_acknowledged(self.last_backlog_frame)
    }

    /// Whether the peer has acknowledged all frames up to this one.
    pub(crate) fn has_acknowledged(&self, frame: u64) -> bool {
        self.in_flight.front().is_none_or(|first| first.number > frame)
    }

    /// Whether the peer has acknowledged everything.
    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty() && self.in_flight.is_empty() && !self.is_transferring()
    }

    /// Entries that wait to be sent.
    pub(crate) fn waiting(&self) -> usize {
        self.entries.len()
    }

    /// Frames that the peer has not acknowledged.
    pub(crate) fn in_flight(&self) -> usize {
        self.in_flight.len()
    }

    /// Entries that the peer has not acknowledged, including those that wait to be sent.
    pub(crate) fn entries(&self) -> usize {
        self.entries.len() + self.in_flight.iter().map(|frame| frame.entries.len()).sum::<usize>()
    }

    /// How long the oldest unacknowledged entry has been waiting.
    pub(crate) fn lag(&self, now: Duration) -> Duration {
        let oldest = self.in_flight.front().map(|frame| frame.since).or(self.waiting_since);
        oldest.map_or(Duration::ZERO, |since| now.saturating_sub(since))
    }
}
