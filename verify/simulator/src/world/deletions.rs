//! Clients that clear, delete and reopen posts and users while likes go on, and what docs/building/deletion.md promises them.
//!
//! These posts and users have names of their own, because the model expects that no other like is lost. The checks use
//! what a client can see: counts, lists, refusals, and the order of versions. They never decode a version.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::request::majority::{Consistency, Level};
use likewise_replica::request::write::{Writes, Written};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::scope::Scope;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use super::copies::names;
use super::{Event, World};
use crate::clock::wall_clock;
use crate::model::DELETED_POSTS;
use crate::options::Options;
use crate::rng::Rng;

pub(super) const USERS: [&str; 6] = ["fan-0", "fan-1", "fan-2", "fan-3", "fan-4", "fan-5"];

const KINDS: [&str; 2] = ["like", "heart"];

/// The posts and users that no client reopens.
const FOR_GOOD: [&str; 3] = [DELETED_POSTS[0], USERS[0], USERS[1]];

/// The versions of some likes.
pub(crate) type Versions = BTreeMap<Like<'static>, CausalLength>;

/// A request of these clients.
pub(crate) enum Request {
    Like {
        like: Like<'static>,
        /// The version that the client has carried from an earlier answer, often of another node.
        seen: Option<CausalLength>,
        /// Whether it is by majority, after a deletion by majority.
        must_fail: bool,
    },
    Change {
        floor: Floor<'static>,
        change: FloorChange,
        by_majority: bool,
        /// The likes that it covers, as its node showed them.
        shown: Versions,
    },
}

/// What these clients were told.
pub(super) struct Deletions {
    rng: Rng,
    /// The last version of each like in any answer.
    seen: Versions,
    /// Whether users take a like back at once, at any node. That node may not have heard of a reopening yet.
    /// All requests then concern one like, so that a deletion, a reopening and a regret meet during one fault.
    has_regrets: bool,
    /// The like that the next request takes back.
    regretted: Option<Like<'static>>,
    /// The highest versions that are on a disk.
    durable: Versions,
    /// The highest versions that a durable clear or deletion has removed.
    removed: Versions,
    /// The highest versions that any node accepted for a post or a user before anyone asked to reopen it.
    before_reopening: BTreeMap<Floor<'static>, Versions>,
    reopened: BTreeSet<Floor<'static>>,
    deleted: BTreeSet<Floor<'static>>,
    deleted_by_majority: BTreeSet<Floor<'static>>,
}

impl Deletions {
    pub(super) fn of(options: &Options) -> Option<Self> {
        options.has_deletions().then(|| Self {
            rng: Rng::new(options.seed, "deletions"),
            seen: Versions::new(),
            has_regrets: options.seed % 80 == 79,
            regretted: None,
            durable: Versions::new(),
            removed: Versions::new(),
            before_reopening: BTreeMap::new(),
            reopened: BTreeSet::new(),
            deleted: BTreeSet::new(),
            deleted_by_majority: BTreeSet::new(),
        })
    }

    fn next_request(&mut self, state: &State, here: Slots, by_majority: bool) -> (Writes, Request) {
        if let Some(like) = self.regretted.take() {
            let seen = self.seen.get(&like).copied();
            return (
                Writes::one(like, Action::Unlike, seen),
                Request::Like { like, seen, must_fail: false },
            );
        }
        let rng = &mut self.rng;
        let likes = Vec::from_iter(all_likes());
        let choices = if self.has_regrets { &likes[likes.len() - 1..] } else { &likes[..] };
        let like = *rng.choose(choices);
        if rng.chance(0.75) {
            let action = if rng.chance(0.8) { Action::Like } else { Action::Unlike };
            // Often the version is from before a deletion, or from after one that the node has not received.
            let seen = rng.chance(0.3).then(|| self.seen.get(&like).copied().unwrap_or_default());
            let is_deleted = owners(like).iter().any(|it| self.deleted_by_majority.contains(it));
            let must_fail = by_majority && is_deleted;
            return (Writes::one(like, action, seen), Request::Like { like, seen, must_fail });
        }
        let owner = *rng.choose(&owners(like));
        let (floor, change) = match (rng.below(5), owner) {
            (0, _) => (owner, FloorChange::Close),
            (1 | 2, _) if !is_for_good(owner) => (owner, FloorChange::Open),
            (_, Floor::Post(post)) => (Floor::Kind(post, like.kind), FloorChange::Clear),
            _ => (owner, FloorChange::Clear),
        };
        if change == FloorChange::Open {
            self.reopened.insert(floor);
        }
        let shown = covered_by(floor).map(|like| (like, state.length(like)));
        let shown = shown
            .filter(|(like, value)| value.liked() && here.contains(state.slot(like.post)))
            .collect();
        let mut writes = Writes::default();
        writes.push_floor(floor, change, Writes::NOW);
        (writes, Request::Change { floor, change, by_majority, shown })
    }
}

impl World {
    /// Sends a request to a node.
    pub(super) fn delete_or_like(&mut self) {
        let (Some(deletions), false) = (&mut self.deletions, self.is_recovering) else { return };
        let rng = &mut deletions.rng;
        let machine = rng.below(self.machines.len());
        let wait = rng.duration(Duration::from_millis(1)..Duration::from_millis(250));
        let by_majority = self.options.quorum.is_some() && rng.chance(0.4);
        let level = *rng.choose(&[Level::Quorum, Level::Linearizable]);
        if self.machines[machine].is_ready() {
            let node = self.machines[machine].node.as_mut().expect("the node is open");
            let (mut writes, asked) =
                deletions.next_request(&node.state, node.replica.directory().here(), by_majority);
            let time = wall_clock(self.options.seed, machine, self.now);
            let micros = time.map_or(0, |time| u64::from(time.seconds()) * 1_000_000);
            if by_majority {
                writes =
                    writes.with_consistency(Consistency::Majority(level, Duration::from_secs(1)));
            }
            let request = node.next_request();
            let text = match &asked {
                Request::Like { like, .. } => format!("{like:?}"),
                Request::Change { floor, change, .. } => format!("{change:?} {floor:?}"),
            };
            node.deletions.insert(request.0, asked);
            self.record(machine, "request", request.0, || text);
            self.write(machine, request, writes.made_at_micros(micros));
        }
        self.after(wait, Event::Deletion);
    }

    /// A node has acknowledged such a request.
    pub(super) fn deletion_answered(
        &mut self,
        machine: usize,
        request: Request,
        written: &Written,
    ) {
        let is_durable = self.is_durable(machine);
        let is_intact = !self.model.has_lost_disk;
        let version = written.value.length();
        // No like that a floor covers has a lower version than the floor.
        let clicked = match request {
            Request::Like { like, .. } => vec![like],
            Request::Change { floor, .. } => covered_by(floor).collect(),
        };
        clicked.into_iter().for_each(|like| self.click_acknowledged(machine, names(like), version));
        let told = self.deletions.as_mut().expect("the run has deletions");
        match request {
            Request::Like { like, seen, must_fail } => {
                told.seen.insert(like, version);
                if told.has_regrets && version.liked() {
                    told.regretted = Some(like);
                }
                if is_durable && written.changed {
                    raise(&mut told.durable, like, version);
                }
                for owner in owners(like) {
                    if version.liked() && !told.reopened.contains(&owner) {
                        raise(told.before_reopening.entry(owner).or_default(), like, version);
                    }
                }
                if seen > Some(version) {
                    let detail = format!("n{machine}: {like:?} is at {version}, after {seen:?}");
                    self.fail("an acknowledged click stands", detail);
                }
                if must_fail && version.liked() && is_intact {
                    self.fail("likes after a deletion are refused", format!("{like:?}"));
                }
            }
            Request::Change { change: FloorChange::Open, .. } => {}
            Request::Change { floor, change, by_majority, shown } => {
                if !is_durable {
                    return;
                }
                shown.into_iter().for_each(|(like, length)| raise(&mut told.removed, like, length));
                if change == FloorChange::Close {
                    told.deleted.insert(floor);
                    if by_majority && is_for_good(floor) {
                        told.deleted_by_majority.insert(floor);
                    }
                }
            }
        }
    }

    /// Whether the answer of a node means that the writes are on a disk. Nodes of other shards may have answered it.
    pub(super) fn is_durable(&self, machine: usize) -> bool {
        if self.options.shards > 1 {
            return self.machines.iter().all(|host| host.durability == Some(Durability::Always));
        }
        self.machines[machine].durability == Some(Durability::Always)
    }

    /// Checks what holds on every node at every moment.
    pub(super) fn check_deletions(&mut self, machine: usize, state: &State) {
        if self.deletions.is_none() {
            return;
        }
        let versions: Versions = all_likes().map(|like| (like, state.length(like))).collect();
        let node = self.machines[machine].node.as_mut().expect("the node runs");
        let before = std::mem::replace(&mut node.versions, versions.clone());
        if let Some((like, version)) =
            before.iter().find(|&(like, earlier)| versions[like] < *earlier)
        {
            self.fail("versions only grow", format!("n{machine}: {like:?} was at {version}"));
        }
        self.check_deleted_are_empty(machine, state);
        for Like { post, kind, .. } in covered_by(Floor::User(user(USERS[0]))) {
            let liked = covered_by(Floor::Kind(post, kind)).filter(|like| versions[like].liked());
            let users: Vec<&str> = liked.map(|like| like.user.as_str()).collect();
            let listed = state.likers(post, kind, None, USERS.len());
            if listed != users || state.count(post, kind) != users.len() as u64 {
                let detail =
                    format!("n{machine}: {post:?} lists {listed:?}, and {users:?} like it");
                self.fail("counts and lists agree with the likes", detail);
            }
        }
    }

    fn check_deleted_are_empty(&mut self, machine: usize, state: &State) {
        for like in covered_by(Floor::User(user(USERS[0]))) {
            if is_deleted(state, Floor::Post(like.post)) && state.count(like.post, like.kind) > 0 {
                self.fail("a deleted post has no likes", format!("n{machine}: {:?}", like.post));
            }
        }
        for user in USERS.map(user).into_iter().filter(|&user| state.is_erased(user)) {
            // The last condition is behind `on_disk`.
            if KINDS
                .map(kind)
                .iter()
                .any(|&kind| state.count_of_user(user, Scope::everywhere(kind)) > 0)
                || state.clean_snapshot_of(user) == u64::MAX
            {
                self.fail("an erased user has no likes and no id", format!("n{machine}: {user:?}"));
            }
        }
    }

    /// Checks what holds when all nodes agree.
    pub(super) fn check_deletions_stand(&mut self, machine: usize, state: &State) {
        let (Some(told), false) = (&self.deletions, self.model.has_lost_disk) else { return };
        let holds = |post| self.owns(machine, state.slot(post));
        let mut broken = Vec::new();
        for &floor in told.deleted.iter().filter(|floor| floor.post().is_none_or(holds)) {
            if is_for_good(floor) && !is_deleted(state, floor) {
                broken.push(("only a reopening ends a deletion", format!("{floor:?}")));
            }
        }
        let of_deleted = told.deleted.iter().filter_map(|floor| told.before_reopening.get(floor));
        for (&like, &version) in of_deleted.chain([&told.removed]).flatten() {
            if holds(like.post) && state.length(like) <= version {
                broken.push(("removed likes stay removed", format!("{like:?} at {version}")));
            }
        }
        for (&like, &version) in &told.durable {
            if holds(like.post) && state.length(like) < version {
                broken.push(("no acknowledged write is lost", format!("{like:?} at {version}")));
            }
        }
        if let Some((promise, detail)) = broken.into_iter().next() {
            self.check(promise, machine, Err(detail));
        }
    }
}

fn user(name: &'static str) -> UserId<'static> {
    UserId::new(name).expect("it is an id")
}

fn kind(name: &'static str) -> Kind<'static> {
    Kind::new(name).expect("it is a kind")
}

fn all_likes() -> impl Iterator<Item = Like<'static>> {
    let posts = DELETED_POSTS.map(|post| PostId::new(post).expect("it is an id"));
    let kinds = posts.into_iter().flat_map(|post| KINDS.map(|name| (post, kind(name))));
    kinds.flat_map(|(post, kind)| USERS.map(|name| Like { post, kind, user: user(name) }))
}

/// The post and the user of a like.
const fn owners(like: Like<'static>) -> [Floor<'static>; 2] {
    [Floor::Post(like.post), Floor::User(like.user)]
}

fn covered_by(floor: Floor<'static>) -> impl Iterator<Item = Like<'static>> {
    all_likes().filter(move |&like| {
        owners(like).contains(&floor) || floor == Floor::Kind(like.post, like.kind)
    })
}

fn is_for_good(owner: Floor<'_>) -> bool {
    FOR_GOOD.iter().any(|&name| {
        owner == Floor::User(user(name)) || owner.post().is_some_and(|post| post.as_str() == name)
    })
}

/// Whether a node refuses new likes of a post or a user.
fn is_deleted(state: &State, owner: Floor<'_>) -> bool {
    let other = Like::new("another post", "like", "another user").expect("these are ids");
    let like = match owner {
        Floor::User(user) => Like { user, ..other },
        _ => Like { post: owner.post().unwrap_or(other.post), ..other },
    };
    state.floors_of(like).deleted().is_some()
}

pub(super) fn raise(versions: &mut Versions, like: Like<'static>, version: CausalLength) {
    let known = versions.entry(like).or_default();
    *known = version.max(*known);
}
