//! Users who are cleared or erased, and then like posts in all shards again. Each user sends one request at a time, to one
//! node.
//!
//! If one shard had a higher floor for the user than the others, repair would copy it and remove the new likes. So the last
//! acknowledged like or unlike of each post must remain at the end. The check drops a user whose request had an unknown
//! outcome, or was answered by another node, because the order of the writes is then unknown.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::write::{Outcome, RequestId, Writes};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::Action;
use likewise_state::state::State;

use super::{Event, World};
use crate::clock::wall_clock;
use crate::model::{RETURNING_POSTS, Violation};
use crate::options::Options;
use crate::rng::Rng;

/// The most users of a run.
pub(super) const USERS_MAX: usize = 40;

/// The users of a run, one after the other.
pub(super) struct Returning {
    rng: Rng,
    /// The present user.
    user: usize,
    /// The machine of this user, its epoch, and how often it had chosen a node to ask.
    home: Option<(usize, u64, u64)>,
    /// The request in flight, and what it does.
    open: Option<(RequestId, Step)>,
    is_erased: bool,
    /// Whether a user likes a post, by both numbers.
    liked: BTreeMap<(usize, usize), bool>,
}

#[derive(Clone, Copy)]
enum Step {
    Write(usize, Action),
    Change(FloorChange),
}

impl Returning {
    /// Half of the runs with shards or deletions have some, if no disk can lose anything by itself.
    pub(super) fn of(options: &Options) -> Option<Self> {
        let mut rng = Rng::new(options.seed, "returning users");
        let is_durable = options.durability.iter().all(|it| *it == Some(Durability::Always));
        let has_some = (options.shards > 1 || options.has_deletions())
            && !options.has_update()
            && is_durable
            && rng.chance(0.5);
        has_some.then(|| Self {
            rng,
            user: 0,
            home: None,
            open: None,
            is_erased: false,
            liked: BTreeMap::new(),
        })
    }

    fn next_step(&mut self) -> Step {
        if self.is_erased {
            return Step::Change(FloorChange::Open);
        }
        if self.rng.chance(0.08) {
            return Step::Change(*self.rng.choose(&[FloorChange::Clear, FloorChange::Close]));
        }
        let action = if self.rng.chance(0.5) { Action::Like } else { Action::Unlike };
        // Most change one post again and again, so that its shard knows the longest likes.
        let post = if self.rng.chance(0.7) { 0 } else { self.rng.below(RETURNING_POSTS.len()) };
        Step::Write(post, action)
    }

    /// Continues with another user. Nothing is known of the present one if `is_unclear`.
    fn begin_next(&mut self, is_unclear: bool) {
        let user = self.user;
        if is_unclear {
            self.liked.retain(|&(of, _), _| of != user);
        }
        self.user += 1;
        (self.home, self.open, self.is_erased) = (None, None, false);
    }
}

impl World {
    /// The present user does the next thing, if the last one is done.
    pub(super) fn return_user(&mut self) {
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
        if returning.open.is_some() || returning.user >= USERS_MAX {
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
        let name = user_name(returning.user);
        let user = UserId::new(&name).expect("it is an id");
        let mut writes = Writes::default();
        match step {
            Step::Write(post, action) => writes.push(like(post, user), action, None, None),
            Step::Change(change) => {
                // With a clock near 1970, a floor depends on the likes that a shard knows.
                let time = time.filter(|_| returning.user % 2 == 1);
                let micros = time.map_or(0, |time| u64::from(time.seconds()) * 1_000_000);
                writes.push_floor(Floor::User(user), change, micros);
            }
        }
        let node = self.machines[machine].node.as_mut().expect("it is open");
        let request = node.next_request();
        node.shards.returning.insert(request.0);
        returning.home = Some((machine, epoch, node.shards.choices));
        returning.open = Some((request, step));
        self.write(machine, request, writes.made_at(time));
    }

    /// A node has answered. Returns false if the request was of no such user.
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
        let it = self.returning.as_mut().expect("it has made the request");
        let is_same = it.home.is_some_and(|(home, begun, _)| (home, begun) == (machine, epoch));
        let open = it.open.take_if(|(open, _)| is_same && *open == request);
        // The user may have been forgotten since.
        let Some((_, step)) = open else { return true };
        let is_done = outcomes.is_some_and(|outcomes| outcomes.iter().all(Result::is_ok));
        if !is_done || it.home != Some((machine, epoch, choices)) {
            it.begin_next(true);
            return true;
        }
        match step {
            Step::Write(post, action) => {
                it.liked.insert((it.user, post), action == Action::Like);
            }
            Step::Change(change) => {
                it.is_erased = change == FloorChange::Close;
                let user = it.user;
                it.liked
                    .iter_mut()
                    .filter(|((of, _), _)| *of == user)
                    .for_each(|(_, it)| *it = false);
            }
        }
        true
    }

    /// Checks that a machine holds what was acknowledged to these users last.
    pub(super) fn check_returned(&self, machine: usize, state: &State) -> Result<(), Violation> {
        let Some(it) = self.returning.as_ref().filter(|_| !self.model.has_lost_disk) else {
            return Ok(());
        };
        let unclear = it.open.map(|_| it.user);
        for (&(user, post), &is_liked) in &it.liked {
            let name = user_name(user);
            let like = like(post, UserId::new(&name).expect("it is an id"));
            let is_held =
                self.holder(state.slot(like.post)).is_none_or(|it| it == self.shard_of(machine));
            if is_held && Some(user) != unclear && state.length(like).liked() != is_liked {
                let length = state.length(like);
                let floor = state.user_floor(like.user);
                return Err(format!(
                    "{name} likes {}: {is_liked}, but it is at {length}, with the floor {floor}",
                    like.post.as_str()
                ));
            }
        }
        Ok(())
    }
}

fn user_name(number: usize) -> String {
    format!("back-{number}")
}

fn like(post: usize, user: UserId<'_>) -> Like<'_> {
    Like { post: PostId::new(RETURNING_POSTS[post]).expect("it is an id"), kind: Kind::LIKE, user }
}
