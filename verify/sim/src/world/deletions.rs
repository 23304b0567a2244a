//! Posts and users that are cleared, deleted and opened while likes go on, on machines whose clocks differ.
//!
//! They have names of their own: the model expects that no other like is lost. Nothing under a floor may be visible on a
//! node that knows the floor, and in the end all nodes know the highest one.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::write::{Outcome, Writes};
use likewise_state::codec::Format;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::state::State;

use super::{Event, World};
use crate::clock::wall_clock;
use crate::model::{DELETED_POSTS, Violation};
use crate::rng::Rng;

/// The users who like these posts.
const USERS: usize = 12;

/// The kinds of their likes.
const KINDS: [&str; 2] = ["like", "heart"];

/// What a request is about: the number of a post or of a user.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Deleted {
    Post(usize),
    User(usize),
}

/// The deletions of a run.
pub(super) struct Deletions {
    rng: Rng,
    /// Whether users are cleared and erased too.
    erases_users: bool,
    /// The greatest floors that a node has acknowledged.
    acknowledged: BTreeMap<Deleted, CausalLength>,
}

impl Deletions {
    /// One run in five has some, and one in fifteen erases users too, unless an older release takes part, which knows no
    /// deletions.
    pub(super) fn of(seed: u64, has_older: bool) -> Option<Self> {
        let has_some = seed % 5 == 4 && !has_older;
        has_some.then(|| Self {
            rng: Rng::new(seed, "deletions"),
            erases_users: seed % 15 == 9,
            acknowledged: BTreeMap::new(),
        })
    }
}

impl World {
    /// Sends a like, an unlike or a change of a floor to a machine.
    pub(super) fn delete_or_like(&mut self) {
        let (machines, now) = (self.machines.len(), self.now);
        let Some(deletions) = self.deletions.as_mut().filter(|_| !self.is_recovering) else {
            return;
        };
        let rng = &mut deletions.rng;
        let machine = rng.below(machines);
        let number = rng.below(DELETED_POSTS.len());
        let post = PostId::new(DELETED_POSTS[number]).expect("it is an id");
        let kind = *rng.choose(&KINDS);
        let fan = rng.below(USERS);
        let user = user_name(fan);
        let kind = Kind::new(kind).expect("it is a kind");
        let wait = rng.duration(Duration::from_millis(5)..Duration::from_millis(800));
        let time = wall_clock(machine, now);
        let (mut writes, mut about) = (Writes::default(), Deleted::Post(number));
        let mut raises_floor = false;
        if deletions.erases_users && rng.chance(0.15) {
            let micros = time.map_or(0, |time| u64::from(time.seconds()) * 1_000_000);
            let change = *rng.choose(&[FloorChange::Clear, FloorChange::Close, FloorChange::Open]);
            about = Deleted::User(fan);
            raises_floor = true;
            let user = UserId::new(&user).expect("it is an id");
            writes.push_floor(Floor::User(user), change, micros);
        } else if rng.chance(0.8) {
            let action = if rng.chance(0.7) { Action::Like } else { Action::Unlike };
            // Some clients repeat what they did before a deletion.
            let seen = rng.chance(0.3).then(|| CausalLength::new(rng.below(6) as u64)).flatten();
            let user = UserId::new(&user).expect("it is an id");
            writes.push(Like { post, kind, user }, action, seen, None);
        } else {
            let micros = time.map_or(0, |time| u64::from(time.seconds()) * 1_000_000);
            let change = *rng.choose(&[FloorChange::Clear, FloorChange::Close, FloorChange::Open]);
            let is_of_kind = change == FloorChange::Clear && rng.chance(0.5);
            raises_floor = !is_of_kind || kind.is_like();
            let floor = if is_of_kind { Floor::Kind(post, kind) } else { Floor::Post(post) };
            writes.push_floor(floor, change, micros);
        }
        if self.machines[machine].is_open() {
            let node = self.machines[machine].node.as_mut().expect("the node accepts requests");
            let request = node.next_request();
            node.deletions.insert(request.0, raises_floor.then_some(about));
            self.write(machine, request, writes.made_at(time));
        }
        self.after(wait, Event::Deletion);
    }

    /// A node has answered such a request.
    pub(super) fn deletion_answered(&mut self, machine: usize, about: Deleted, done: &[Outcome]) {
        let is_durable = self.is_durable(machine);
        let Some(deletions) = self.deletions.as_mut().filter(|_| is_durable) else { return };
        for floor in done.iter().flatten().map(|written| written.value.length()) {
            let known = deletions.acknowledged.entry(about).or_default();
            *known = floor.max(*known);
        }
    }

    /// Whether the answer of a node means that the writes are on a disk. Nodes of other shards may have answered it.
    pub(super) fn is_durable(&self, machine: usize) -> bool {
        if self.shards.is_some() {
            return self.machines.iter().all(|it| it.durability == Some(Durability::Always));
        }
        self.machines[machine].durability == Some(Durability::Always)
    }

    /// Checks that a machine knows the floors that were acknowledged.
    pub(super) fn check_floors(&self, machine: usize, state: &State) -> Result<(), Violation> {
        let Some(deletions) = self.deletions.as_ref().filter(|_| !self.model.has_lost_disk) else {
            return Ok(());
        };
        for (about, &acknowledged) in &deletions.acknowledged {
            let (name, floor) = (about.name(), about.floor(state));
            let is_held = match about {
                Deleted::Post(_) => {
                    let slot = state.slot(PostId::new(&name).expect("it is an id"));
                    self.holder(slot).is_none_or(|shard| shard == self.shard_of(machine))
                }
                Deleted::User(_) => true,
            };
            if is_held && floor < acknowledged {
                return Err(format!(
                    "{name} has the floor {floor}, acknowledged was {acknowledged}"
                ));
            }
        }
        Ok(())
    }
}

impl Deleted {
    fn name(self) -> String {
        match self {
            Self::Post(number) => DELETED_POSTS[number].to_owned(),
            Self::User(number) => user_name(number),
        }
    }

    fn floor(self, state: &State) -> CausalLength {
        let name = self.name();
        match self {
            Self::Post(_) => {
                state.floors_of(Like::new(&name, "like", "anyone").expect("these are ids")).length()
            }
            Self::User(_) => state.user_floor(UserId::new(&name).expect("it is an id")),
        }
    }
}

fn user_name(number: usize) -> String {
    format!("fan-{number}")
}

/// Checks that nothing under a floor is visible, and that counts fit the entries.
pub(super) fn check(state: &State) -> Result<(), Violation> {
    if !state.has_floors() {
        return Ok(());
    }
    for name in DELETED_POSTS {
        let id = PostId::new(name).expect("it is an id");
        let entries = state.entries(state.slot(id));
        for kind_name in KINDS {
            let kind = Kind::new(kind_name).expect("it is a kind");
            let of_kind = entries
                .iter()
                .filter(|(post, of, user, _)| post == name && of == kind_name && !user.is_empty());
            let mut liked = 0;
            for (.., user, value) in of_kind {
                let floor = state
                    .floors_of(Like::new(name, kind_name, user).expect("these are ids"))
                    .length();
                if value.length() <= floor {
                    let length = value.length();
                    return Err(format!("{name}: {user} is at {length}, under the floor {floor}"));
                }
                liked += u64::from(value.liked());
            }
            if state.count(id, kind) != liked {
                return Err(format!("{name}: {liked} likes, counted {}", state.count(id, kind)));
            }
        }
    }
    Ok(())
}

/// Whether a machine of the run is of an older release.
pub(super) fn has_older(options: &crate::options::Options) -> bool {
    (0..options.machines).any(|machine| options.format(machine) == Format::V1)
}
