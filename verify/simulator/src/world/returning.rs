//! Users or posts that are cleared, or deleted and reopened, and then have likes again. Such an *owner* gets one request at
//! a time, at one node.
//!
//! The last acknowledged like or unlike must remain at the end, on all nodes. It could be lost if it overtook the reopening,
//! or if one shard had a higher floor for a user than the others. The check drops an owner whose request had an unknown
//! outcome, or was answered by another node, because the order of the writes is then unknown.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::{Outcome, Writes};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::Like;
use likewise_state::length::Action;
use likewise_state::state::State;

use super::{Event, World};
use crate::clock::wall_clock;
use crate::model::{KIND, RETURNING_POSTS, Violation};
use crate::options::Options;
use crate::rng::Rng;

/// The most users of a run.
pub(super) const USERS_MAX: usize = 40;

/// The owners of a run, one after the other.
pub(super) struct Returning {
    rng: Rng,
    side: Side,
    /// The present owner.
    owner: usize,
    /// The machine of this owner, its epoch, and how often it had chosen a node to ask.
    home: Option<(usize, u64, u64)>,
    /// The request in flight, and what it does.
    open: Option<(RequestId, Step)>,
    is_deleted: bool,
    /// Whether a like exists, by the numbers of its owner and of its other side.
    liked: BTreeMap<(usize, usize), bool>,
}

/// What the owners of a run are.
#[derive(Clone, Copy)]
enum Side {
    Users,
    Posts,
}

#[derive(Clone, Copy)]
enum Step {
    Write(usize, Action),
    Change(FloorChange),
}

impl Side {
    const fn owners_max(self) -> usize {
        match self {
            Self::Users => USERS_MAX,
            Self::Posts => RETURNING_POSTS.len(),
        }
    }

    /// The post and the user of a like.
    fn ids(self, owner: usize, other: usize) -> (&'static str, String) {
        let (post, user) = match self {
            Self::Users => (other, owner),
            Self::Posts => (owner, other),
        };
        (RETURNING_POSTS[post], format!("back-{user}"))
    }

    const fn floor(self, like: Like<'_>, change: FloorChange) -> Floor<'_> {
        match (self, change) {
            (Self::Users, _) => Floor::User(like.user),
            (Self::Posts, FloorChange::Clear) => Floor::Kind(like.post, like.kind),
            (Self::Posts, FloorChange::Close | FloorChange::Open) => Floor::Post(like.post),
        }
    }
}

impl Returning {
    /// Half of the runs with shards or deletions have users, and the other runs with deletions have posts. No disk may lose
    /// anything by itself.
    pub(super) fn of(options: &Options) -> Option<Self> {
        let mut rng = Rng::new(options.seed, "returning users");
        let side = if rng.chance(0.5) { Side::Users } else { Side::Posts };
        let has_owners = match side {
            Side::Users => options.has_deletions() || options.shards > 1,
            Side::Posts => options.has_deletions(),
        };
        let is_durable = options.durability.iter().all(|disk| *disk == Some(Durability::Always));
        // The stories of plain clicks use the same posts.
        let has_owners = has_owners && !options.has_stories;
        (has_owners && is_durable).then(|| Self {
            rng,
            side,
            owner: 0,
            home: None,
            open: None,
            is_deleted: false,
            liked: BTreeMap::new(),
        })
    }

    fn next_step(&mut self) -> Step {
        if self.is_deleted {
            return Step::Change(FloorChange::Open);
        }
        if self.rng.chance(0.08) {
            return Step::Change(*self.rng.choose(&[FloorChange::Clear, FloorChange::Close]));
        }
        let action = if self.rng.chance(0.5) { Action::Like } else { Action::Unlike };
        // Most change one like again and again, so that its shard knows the longest likes.
        let other = if self.rng.chance(0.7) { 0 } else { self.rng.below(RETURNING_POSTS.len()) };
        Step::Write(other, action)
    }

    /// Continues with another owner. Nothing is known of the present one if `is_unclear`.
    fn begin_next(&mut self, is_unclear: bool) {
        if is_unclear {
            self.liked.retain(|&(owner, _), _| owner != self.owner);
        }
        self.owner += 1;
        (self.home, self.open, self.is_deleted) = (None, None, false);
    }
}

impl World {
    /// Sends the next request of the present owner, if the last one is answered.
    pub(super) fn return_owner(&mut self) {
        let Some(mut returning) = self.returning.take() else { return };
        if !self.is_recovering {
            let wait = returning.rng.jitter(Duration::from_millis(60), 0.1);
            self.after(wait, Event::Returning);
            self.continue_returning(&mut returning);
        }
        self.returning = Some(returning);
    }

    fn continue_returning(&mut self, returning: &mut Returning) {
        if let Some((machine, epoch, choices)) = returning.home {
            let node = self.machines[machine].node.as_ref();
            let is_same = self.machines[machine].is_open() && self.machines[machine].epoch == epoch;
            if !is_same || node.is_none_or(|node| node.shards.choices != choices) {
                returning.begin_next(returning.open.is_some());
            }
        }
        if returning.open.is_some() || returning.owner >= returning.side.owners_max() {
            return;
        }
        let machine = match returning.home {
            Some((machine, ..)) => machine,
            None => returning.rng.below(self.machines.len()),
        };
        let epoch = self.machines[machine].epoch;
        if !self.machines[machine].is_ready() {
            return;
        }
        let time = wall_clock(self.options.seed, machine, self.now);
        let step = returning.next_step();
        let mut writes = Writes::default();
        match step {
            Step::Write(other, action) => {
                let (post, user) = returning.side.ids(returning.owner, other);
                writes.push(like(post, &user), action, None, None);
            }
            Step::Change(change) => {
                let (post, user) = returning.side.ids(returning.owner, 0);
                // With a clock near 1970, a floor depends on the likes that a shard knows.
                let time = time.filter(|_| returning.owner % 2 == 1);
                let micros = time.map_or(0, |time| u64::from(time.seconds()) * 1_000_000);
                writes.push_floor(returning.side.floor(like(post, &user), change), change, micros);
            }
        }
        let node = self.machines[machine].node.as_mut().expect("it is open");
        let request = node.next_request();
        node.shards.returning.insert(request.0);
        returning.home = Some((machine, epoch, node.shards.choices));
        returning.open = Some((request, step));
        self.write(machine, request, writes.made_at(time));
    }

    /// A node has answered. Returns false if the request was of no such owner.
    pub(super) fn returning_answered(
        &mut self,
        machine: usize,
        request: RequestId,
        outcomes: Option<&[Outcome]>,
    ) -> bool {
        let epoch = self.machines[machine].epoch;
        let node = self.machines[machine].node.as_mut().expect("the node has just answered");
        let choices = node.shards.choices;
        if !node.shards.returning.remove(&request.0) {
            return false;
        }
        let returning = self.returning.as_mut().expect("it has made the request");
        let is_same =
            returning.home.is_some_and(|(home, begun, _)| (home, begun) == (machine, epoch));
        let open = returning.open.take_if(|(open, _)| is_same && *open == request);
        // The owner may have been forgotten since.
        let Some((_, step)) = open else { return true };
        let is_done = outcomes.is_some_and(|outcomes| outcomes.iter().all(Result::is_ok));
        if !is_done || returning.home != Some((machine, epoch, choices)) {
            returning.begin_next(true);
            return true;
        }
        match step {
            Step::Write(other, action) => {
                returning.liked.insert((returning.owner, other), action == Action::Like);
            }
            Step::Change(change) => {
                returning.is_deleted = change == FloorChange::Close;
                for (_, is_liked) in returning.liked.range_mut((returning.owner, 0)..) {
                    *is_liked = false;
                }
            }
        }
        true
    }

    /// Checks that a machine holds what was acknowledged for these owners last.
    pub(super) fn check_returned(&self, machine: usize, state: &State) -> Result<(), Violation> {
        let Some(returning) = self.returning.as_ref().filter(|_| !self.model.has_lost_disk) else {
            return Ok(());
        };
        let unclear = returning.open.map(|_| returning.owner);
        for (&(owner, other), &is_liked) in &returning.liked {
            let (post, user) = returning.side.ids(owner, other);
            let like = like(post, &user);
            let is_held = self.owns(machine, state.slot(like.post));
            let length = state.length(like);
            if is_held && Some(owner) != unclear && length.liked() != is_liked {
                let floors = state.floors_of(like);
                return Err(format!(
                    "{user} likes {post}: {is_liked}, but it is at {length}, with {floors:?}"
                ));
            }
        }
        Ok(())
    }
}

fn like<'a>(post: &'a str, user: &'a str) -> Like<'a> {
    Like::new(post, KIND, user).expect("these are ids")
}
