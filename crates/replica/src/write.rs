//! Writes of clients and their outcomes: likes and unlikes, and entries of a backup.

use likewise_state::entry_ref::EntryRef;
use likewise_state::floor::{self, FloorChange};
use likewise_state::id::{Like, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::mistake;
use likewise_state::packed::Packed;
use likewise_state::state::{Deleted, State};
use likewise_state::value::{Time, Value};
use serde::{Deserialize, Serialize};

use crate::condition::Condition;
use crate::limits::SEEN_AHEAD_MAX;
use crate::memory::Memory;
use crate::output::BatchId;
use crate::trace::TraceContext;

pub mod division;
mod wire;

/// The caller's number for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId(pub u64);

/// [`Writes`] pack each write into an integer. This bit marks an entry of a backup; likes and unlikes never set it.
const ENTRY_MARK: u64 = 1 << 60;

/// This bit marks a change of a floor. The next two say which one, and the lower ones are the time in microseconds.
const FLOOR_MARK: u64 = 1 << 59;
const CHANGE_SHIFT: u32 = 57;
const FLOOR_CHANGES: [FloorChange; 4] =
    [FloorChange::Clear, FloorChange::Close, FloorChange::Open, FloorChange::Raise];

/// This bit marks a like with a condition, which is in the lowest bits. Neither the others nor entries set it.
const CONDITION_MARK: u64 = 1 << 61;

/// How one write changes a like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// A user likes or unlikes the post.
    Action {
        action: Action,
        /// The length that the client last saw.
        seen: Option<CausalLength>,
        /// When the user liked the post, if that is not now.
        at: Option<Time>,
    },
    /// A user likes the post since this time, if the condition holds.
    Conditional { condition: Condition, at: Time },
    /// The like is raised to this value, as an entry of another node would do it. [`SEEN_AHEAD_MAX`] does not apply: the
    /// length makes no claim about what a client has seen, and a restore must not skip entries of a backup.
    Entry(Value),
    /// A post or a user is cleared, deleted or opened, at this time in microseconds.
    Floor(FloorChange, u64),
}

impl Change {
    /// Whether it makes a user like the post.
    pub(crate) const fn likes(self) -> bool {
        matches!(self, Self::Action { action: Action::Like, .. } | Self::Conditional { .. })
    }

    /// Whether all members must know floors before `like` may be changed so.
    pub(crate) fn needs_floors(self, like: Like<'_>) -> bool {
        match self {
            Self::Floor(..) => true,
            Self::Entry(_) => like.user == UserId::FLOOR,
            Self::Action { .. } | Self::Conditional { .. } => false,
        }
    }

    /// The target of the write at the time `now`, for a like that has the value `held`.
    pub(crate) fn target(self, held: Value, now: Option<Time>) -> Result<Value, Refusal> {
        let (action, seen, at) = match self {
            Self::Action { action, seen, at } => (action, seen, at),
            Self::Conditional { condition, at } if condition.allows(held, at) => {
                (Action::Like, None, Some(at))
            }
            Self::Conditional { .. } => return Ok(held),
            Self::Entry(_) | Self::Floor(..) => unreachable!("neither is a like of a client"),
        };
        let length = target(held.length(), action, seen)?;
        if length > held.length() {
            // A client that has seen the like already, for example in an export, repeats it. It was given earlier.
            let now = now.filter(|_| seen != Some(length));
            return Ok(Value::new(length, at.or(now)));
        }
        // The like is there already. Only a given time can change it, and of equal lengths the earlier time wins. So a
        // later time needs a greater length.
        match (at, held.at()) {
            (Some(at), Some(known)) if at > known && seen.is_none() => {
                let next = CausalLength::new(length.value() + 2).ok_or(Refusal::Frozen)?;
                Ok(Value::new(next, Some(at)))
            }
            (Some(at), _) => Ok(Value::new(length, Some(at))),
            (None, _) => Ok(held),
        }
    }
}

/// A list of writes in one buffer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Writes {
    packed: Packed,
    now: Option<Time>,
    trace: Option<TraceContext>,
    /// Whether any of them can raise a floor.
    raises_floors: bool,
}

impl Writes {
    /// A list of one write.
    #[must_use]
    pub fn one(like: Like<'_>, action: Action, seen: Option<CausalLength>) -> Self {
        let mut writes = Self::default();
        writes.push(like, action, seen, None);
        writes
    }

    /// The same writes, made at this time: users like the posts at that moment, unless [`Self::push`] says otherwise.
    #[must_use]
    pub const fn made_at(mut self, now: Option<Time>) -> Self {
        self.now = now;
        self
    }

    /// The same writes, as part of a trace.
    #[must_use]
    pub fn traced(mut self, context: TraceContext) -> Self {
        self.trace = Some(context);
        self
    }

    /// Appends a like or unlike.
    ///
    /// `seen` is the length that the client last saw. It makes the write a target that can be repeated safely, at any
    /// node and at any time. Without it the target depends on the length that this node holds.
    ///
    /// `at` is when the user liked the post, if that is not now. It also corrects the time of an existing like: an
    /// earlier time always, a later one only without `seen`.
    pub fn push(
        &mut self,
        like: Like<'_>,
        action: Action,
        seen: Option<CausalLength>,
        at: Option<Time>,
    ) {
        let seen = seen.map_or(0, |seen| seen.value() + 1);
        self.packed.push(like, seen << 1 | u64::from(action == Action::Like), at);
    }

    /// Appends a like that the user gave at the time `at`, or a correction of its time. It changes nothing if the
    /// condition does not hold at this node when the write is merged.
    pub fn push_if(&mut self, condition: Condition, like: Like<'_>, at: Time) {
        self.packed.push(like, CONDITION_MARK | condition.to_bits(), Some(at));
    }

    /// Appends an entry of a backup: raises a like to `value`, unless it has a greater one already.
    ///
    /// It can be refused with [`Refusal::MemoryFull`], and a floor with [`Refusal::OlderMembers`].
    pub fn push_entry(&mut self, like: Like<'_>, value: Value) {
        self.raises_floors |= like.user == UserId::FLOOR || floor::is_of_user(like);
        self.packed.push(like, ENTRY_MARK | value.length().value(), value.at());
    }

    /// Appends a change of a [floor](likewise_state::floor): clears, deletes or opens a post or a user. `now` is in
    /// microseconds since 1970.
    pub fn push_floor(&mut self, floor: Like<'_>, change: FloorChange, now: u64) {
        self.raises_floors = true;
        let now = now.min(CausalLength::MAX.value());
        self.packed.push(floor, FLOOR_MARK | (change as u64) << CHANGE_SHIFT | now, None);
    }

    /// The number of writes.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.packed.len()
    }

    /// Whether there is none.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.packed.is_empty()
    }

    /// The bytes that the list takes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.packed.as_bytes().len()
    }

    /// Whether it does no harm to do them twice, whatever happens in between.
    #[must_use]
    pub fn are_repeatable(&self) -> bool {
        self.iter().all(|(_, change)| {
            matches!(
                change,
                Change::Action { seen: Some(_), .. }
                    | Change::Entry(_)
                    | Change::Floor(FloorChange::Raise, _)
            )
        })
    }

    /// Whether any of them can raise a floor.
    pub(crate) const fn raises_floors(&self) -> bool {
        self.raises_floors
    }

    /// Merges the writes into a state, and calls `on_change` for each change as [`State::raise_with`] does. Changes of
    /// floors are refused if there are older members. Returns the outcomes, and the trace context if anything has changed.
    ///
    /// This is all that a write of a client does to the state, on whichever thread it is merged.
    pub(crate) fn merge(
        &self,
        state: &State,
        has_older: bool,
        memory: Memory,
        mut on_change: impl FnMut(Like<'_>, Value, EntryRef),
    ) -> (Vec<Outcome>, Option<TraceContext>) {
        let (mut outcomes, mut has_changed) = (Vec::with_capacity(self.len()), false);
        for (like, change) in state.prefetch(self.iter()) {
            let mut refusal = None;
            let mut on_change = |value, entry| on_change(like, value, entry);
            let raised = match change {
                _ if has_older && change.needs_floors(like) => {
                    outcomes.push(Err(Refusal::OlderMembers));
                    continue;
                }
                _ if memory == Memory::Exhausted && change.needs_floors(like) => {
                    outcomes.push(Err(Refusal::MemoryFull));
                    continue;
                }
                Change::Floor(change, now) => {
                    let raised = state.change_floor(like, change, now);
                    raised.entry.into_iter().for_each(|entry| on_change(raised.after, entry));
                    raised
                }
                Change::Entry(floor) if change.needs_floors(like) => {
                    state.raise_with(like, |_| Some(floor), on_change)
                }
                Change::Entry(value) => {
                    let target =
                        |held| memory.admit(held, value).map_err(|why| refusal = Some(why)).ok();
                    state.raise_with(like, target, on_change)
                }
                Change::Action { .. } | Change::Conditional { .. } => {
                    let target = |held| {
                        let target = change.target(held, self.now);
                        target
                            .and_then(|target| memory.admit(held, target))
                            .map_err(|why| refusal = Some(why))
                            .ok()
                    };
                    state.write_with(like, target, on_change)
                }
            };
            if let Some(deleted) = raised.deleted.filter(|_| change.likes()) {
                refusal = refusal.or_else(|| Some(deleted.into()));
            }
            has_changed |= raised.changed();
            let written = Written {
                value: raised.after,
                changed: raised.changed(),
                is_new: !raised.before.liked() && raised.after.liked(),
                likes: raised.likes,
            };
            outcomes.push(refusal.map_or(Ok(written), Err));
        }
        (outcomes, self.trace.filter(|_| has_changed))
    }

    /// The writes, in the order in which they were pushed.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Like<'_>, Change)> {
        self.packed.iter().map(|(like, number, at)| {
            if let Some(at) = at.filter(|_| number & CONDITION_MARK != 0) {
                let condition = Condition::from_bits(number);
                return (like, Change::Conditional { condition, at });
            }
            let length = |number: u64| CausalLength::new(number).expect("only lengths are pushed");
            if number & ENTRY_MARK != 0 {
                return (like, Change::Entry(Value::new(length(number ^ ENTRY_MARK), at)));
            }
            if number & FLOOR_MARK != 0 {
                let change = FLOOR_CHANGES[(number >> CHANGE_SHIFT & 3) as usize];
                return (like, Change::Floor(change, number & CausalLength::MAX.value()));
            }
            let action = if number & 1 == 1 { Action::Like } else { Action::Unlike };
            (like, Change::Action { action, seen: (number >> 1).checked_sub(1).map(length), at })
        })
    }
}

/// Writes that are in the state and not yet durable.
///
/// Pass it in as [`Input::Merged`](crate::input::Input::Merged), even if the client is gone: this is when the replica
/// gives the changes to the journal.
#[derive(Debug)]
#[must_use = "the changes are not durable yet"]
pub struct Merged {
    pub(crate) outcomes: Vec<Outcome>,
    /// The trace context of the writes, if they have changed anything.
    pub(crate) trace: Option<TraceContext>,
    /// The batch that makes all of them durable, and all that they have found.
    pub(crate) batch: BatchId,
}

/// The outcome of one write.
pub type Outcome = Result<Written, Refusal>;

/// A write that was done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Written {
    /// The value of the like now. If its length is beyond the target, the user has changed their mind since.
    pub value: Value,
    /// Whether this write changed anything.
    pub changed: bool,
    /// Whether the user likes the post since this write, and not only since another time.
    pub is_new: bool,
    /// How many users like the post now.
    pub likes: u64,
}

/// Why a write was not done, or is not known to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The client claims to have seen a length that no client can have seen.
    #[error(
        "seen is {seen}, which is more than {max} ahead of version {held} that this node holds: send the version that \
         an answer gave you",
        max = SEEN_AHEAD_MAX
    )]
    SeenTooFar {
        /// What the client claims.
        seen: CausalLength,
        /// What this node holds.
        held: CausalLength,
    },
    /// The post was deleted.
    #[error("the post was deleted and takes no likes; open it again with PUT /v1/posts/{{post}}")]
    PostDeleted,
    /// The user was erased.
    #[error(
        "the user was erased and can't like anything; open it again with PUT /v1/users/{{user}}"
    )]
    UserErased,
    /// The client has seen a version from after a clear or a deletion of which this node has not heard yet.
    #[error(
        "this node has not heard yet that the post or the user was cleared; retry in a moment, or use another node"
    )]
    Behind,
    /// Members of the first release don't know floors.
    #[error(
        "some members run a release that knows no deletions: update all members, then repeat the request"
    )]
    OlderMembers,
    /// The like has changed as often as a like can.
    #[error("the like has reached version {max}, the largest one, and can't change any more", max = CausalLength::FROZEN)]
    Frozen,
    /// No node of the shard that holds the post can be reached.
    #[error(
        "no node of the shard that holds the post can be reached; retry in a moment, and see /v1/cluster"
    )]
    ShardUnreachable,
    /// Too much waits in the shard that holds the post.
    #[error("the shard that holds the post is overloaded; retry in a moment")]
    ShardOverloaded,
    /// A node that had the write was lost before it answered, or not all shards that the write concerns have done it.
    #[error(
        "a shard did not confirm this write, so its outcome is unknown; retry at once, or read the version and send it \
         as `seen`"
    )]
    OutcomeUnknown,
    /// No node of the shard that holds the post can write to its disk.
    #[error(
        "the shard that holds the post can't write to its disks, and reads go on; the outcome of this write is unknown, \
         retrying is safe"
    )]
    ShardReadOnly,
    /// The write needs memory, and the node that holds the post is near its limit.
    #[error(
        "the node that holds the post is out of memory, and reads go on; retry after the operator has raised memory-max"
    )]
    MemoryFull,
}

impl Refusal {
    /// Whether the write itself is fine, and the client should send it again later.
    #[must_use]
    pub const fn is_temporary(self) -> bool {
        self.is_of_shard() || matches!(self, Self::MemoryFull)
    }

    /// Whether the write itself is fine, but another shard has not done it, or not said so.
    #[must_use]
    pub const fn is_of_shard(self) -> bool {
        matches!(
            self,
            Self::ShardUnreachable
                | Self::ShardOverloaded
                | Self::OutcomeUnknown
                | Self::ShardReadOnly
        )
    }
}

impl From<Deleted> for Refusal {
    fn from(deleted: Deleted) -> Self {
        match deleted {
            Deleted::Post => Self::PostDeleted,
            Deleted::User => Self::UserErased,
        }
    }
}

/// The target of a like or unlike, for a like at length `held`.
pub(crate) fn target(
    held: CausalLength,
    action: Action,
    seen: Option<CausalLength>,
) -> Result<CausalLength, Refusal> {
    let seen = seen.unwrap_or(held);
    mistake!("seen is ignored" => let seen = held);
    if seen > CausalLength::FROZEN && seen.value() > held.value() + SEEN_AHEAD_MAX {
        return Err(Refusal::Behind);
    }
    if seen.value().saturating_sub(held.value()) > SEEN_AHEAD_MAX {
        return Err(Refusal::SeenTooFar { seen, held });
    }
    seen.target(action).ok_or(Refusal::Frozen)
}
