//! Jobs that work in steps on a huge post, while likes, unlikes and deletions arrive between the steps.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;

use likewise_state::chunk::{ChunkLoader, ChunkWriter};
use likewise_state::floor::{Floor, FloorChange, Rule};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::image::copy::Audit;
use likewise_state::length::{Action, CausalLength};
use likewise_state::sketch::{Sketch, SlotReader, UserHashes, salted};
use likewise_state::slot::Slots;
use likewise_state::state::dropping::Remainder;
use likewise_state::state::entries::{Position, Visit};
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

/// The likes at the beginning, which are too many for one section.
const LIKES: u64 = 40_000;

/// The likes that a job reads in one step.
const STEP: usize = 3_000;

fn post() -> PostId<'static> {
    PostId::new("viral").unwrap()
}

/// A state with one huge post, and its model.
struct Site {
    state: Arc<State>,
    likers: BTreeSet<String>,
    erased: BTreeSet<String>,
    /// The users whose likes have changed since the job began.
    changed: BTreeSet<String>,
    random: u64,
    /// The post is cleared after this many further steps.
    steps_until_clear: Option<u32>,
}

impl Site {
    fn new(random: u64) -> Self {
        let state = Arc::new(State::new(Keys::for_tests()));
        let (likers, erased, changed) = Default::default();
        let mut site = Self { state, likers, erased, changed, random, steps_until_clear: None };
        (0..LIKES).for_each(|user| site.click(user.to_string(), Action::Like));
        site.changed.clear();
        site
    }

    fn below(&mut self, end: u64) -> u64 {
        self.random = salted(self.random, 1);
        self.random % end
    }

    fn click(&mut self, user: String, action: Action) {
        if self.likers.contains(&user) == (action == Action::Like) {
            return;
        }
        let at = Time::new(1 + self.below(1_000) as u32);
        let like = Like::new("viral", "like", &user).unwrap();
        self.state.write(like, |held: Value| Some(Value::new(held.length().target(action)?, at)));
        if action == Action::Unlike {
            self.likers.remove(&user);
        } else if !self.erased.contains(&user) {
            self.likers.insert(user.clone());
        }
        self.changed.insert(user);
    }

    /// Leaves the sweep to later steps.
    fn raise(&self, floor: Floor<'_>, change: FloorChange) {
        self.state.change_floor_with(floor, change, 1, Rule::Generations, |_, _, _| {});
    }

    fn between_steps(&mut self) {
        if self.steps_until_clear == Some(0) {
            self.raise(Floor::Post(post()), FloorChange::Clear);
            self.changed.append(&mut self.likers);
        }
        self.steps_until_clear = self.steps_until_clear.and_then(|steps| steps.checked_sub(1));
        for _ in 0..100 {
            let user = self.below(2 * LIKES).to_string();
            match self.below(20) {
                0 => {
                    self.raise(Floor::User(UserId::new(&user).unwrap()), FloorChange::Close);
                    self.likers.remove(&user);
                    self.erased.insert(user.clone());
                    self.changed.insert(user);
                }
                1..8 => self.click(user, Action::Unlike),
                _ => self.click(user, Action::Like),
            }
        }
        self.state.sweep(STEP);
    }

    /// Each like that has not changed during the job must be in its result exactly once.
    fn check(&mut self, job: fn(&mut Self) -> Vec<String>) {
        let mut found = job(self);
        assert!(!self.changed.is_empty(), "the job has taken only one step");
        found.retain(|user| !self.changed.contains(user));
        found.sort_unstable();
        assert!(found.iter().eq(self.likers.difference(&self.changed)));
        self.state.settle();
        let likers: BTreeSet<_> = likers_of(&self.state).into_iter().collect();
        assert_eq!(likers, self.likers);
        assert_eq!(Audit::of(&self.state, 0, 1).damage(), None);
        self.changed.clear();
    }
}

fn likers_of(state: &State) -> Vec<String> {
    state.scan(&state.listing(post(), Kind::LIKE), 0, usize::MAX).0
}

/// Reads as a backup, an export and a replay of the change feed do.
fn pages_of_entries(site: &mut Site) -> Vec<String> {
    let mut users = Vec::new();
    let mut next = Some(Position::default());
    while let Some(from) = next {
        let end = users.len() + STEP;
        next = site.state.visit_entries(&Slots::ALL, from, Visit::All, |entry, value| {
            if let Some(like) = entry.like().filter(|_| value.liked()) {
                users.push(like.user.as_str().to_owned());
            }
            if users.len() < end { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        site.between_steps();
    }
    users
}

fn scan(site: &mut Site) -> Vec<String> {
    let mut users = Vec::new();
    let mut next = Some(0);
    while let Some(cursor) = next {
        let (page, rest) = site.state.scan(&site.state.listing(post(), Kind::LIKE), cursor, STEP);
        users.extend(page);
        next = rest;
        site.between_steps();
    }
    users
}

/// Reads as `SMEMBERS` does, which has the users of its first moment.
fn members(site: &mut Site) -> Vec<String> {
    let listing = site.state.listing(post(), Kind::LIKE);
    let likes = site.likers.len();
    let mut users = Vec::new();
    for start in (0..likes).step_by(STEP) {
        site.state.for_each_user(&listing, start..start + STEP, |user| users.push(user.to_owned()));
        site.between_steps();
    }
    assert_eq!(users.len(), likes);
    users
}

fn list_by_id(site: &mut Site) -> Vec<String> {
    let mut users: Vec<String> = Vec::new();
    loop {
        let page = site.state.likers(post(), Kind::LIKE, users.last().map(String::as_str), STEP);
        users.extend_from_slice(&page);
        if page.len() < STEP {
            return users;
        }
        site.between_steps();
    }
}

fn list_by_time(site: &mut Site) -> Vec<String> {
    let mut likes: Vec<(String, Option<Time>)> = Vec::new();
    loop {
        let after = likes.last().map(|(user, at)| (*at, user.as_str()));
        let page = site.state.newest(post(), Kind::LIKE, after, STEP);
        likes.extend_from_slice(&page);
        if page.len() < STEP {
            return likes.into_iter().map(|(user, _)| user).collect();
        }
        site.between_steps();
    }
}

fn sketch(site: &mut Site) -> Vec<String> {
    let mut reader = SlotReader::new(&site.state, site.state.slot(post()));
    let mut sketch = Sketch::new(7);
    let mut hashes = UserHashes::default();
    while sketch.read(&mut reader, &site.state, &mut hashes, STEP) > 0 {
        site.between_steps();
    }
    let entries: Vec<_> = sketch.entries().collect();
    let delta = site.state.delta_of(&entries);
    let likes = delta.likes().filter(|(_, value)| value.liked());
    likes.map(|(like, _)| like.user.as_str().to_owned()).collect()
}

fn transfer(site: &mut Site) -> Vec<String> {
    let copy = State::new(Keys::for_tests());
    let mut writer = ChunkWriter::default().with_standalone_chunks();
    writer.begin(&site.state, site.state.slot(post()));
    while let Some(chunk) = writer.next_of_slot(&site.state).or_else(|| writer.finish()) {
        ChunkLoader::default().load(&copy, &chunk).unwrap();
        site.between_steps();
    }
    likers_of(&copy)
}

fn image(site: &mut Site) -> Vec<String> {
    let state = Arc::clone(&site.state);
    let parts: Vec<_> =
        likewise_state::image::write(&state).inspect(|_| site.between_steps()).collect();
    let copy = crate::image::load(&parts, Keys::for_tests()).unwrap();
    assert_eq!(Audit::of(&copy, 0, 1).damage(), None);
    likers_of(&copy)
}

/// Erases a user who likes the huge post and many others. The sweep does the steps.
fn erasure(site: &mut Site) -> Vec<String> {
    let user = format!("bot-{}", site.erased.len());
    let posts = (0..5 * STEP).map(|post| post.to_string());
    for post in posts.chain(["viral".to_owned()]) {
        let like = Like::new(&post, "like", &user).unwrap();
        site.state
            .write(like, |held: Value| Some(Value::new(held.length().target(Action::Like)?, None)));
    }
    site.raise(Floor::User(UserId::new(&user).unwrap()), FloorChange::Close);
    while site.state.is_erasing() {
        site.between_steps();
    }
    assert_eq!(site.state.totals().likes, site.likers.len() as u64);
    likers_of(&site.state)
}

/// Drops another slot, whose post has the same users, as a node does after a move.
fn drop_after_move(site: &mut Site) -> Vec<String> {
    let slot = site.state.slot(PostId::new("moved").unwrap());
    assert_ne!(slot, site.state.slot(post()));
    for user in &site.likers {
        site.state
            .raise(Like::new("moved", "like", user).unwrap(), |_| Some(CausalLength::LIKED_ONCE));
    }
    // A drop ends early if an erasure changes its slot, and the node then begins again.
    let mut left = None;
    while site.state.entries_in(slot) > 0 {
        let remainder = left.unwrap_or_else(|| Remainder::all(slot, site.state.posts_digest(slot)));
        left = site.state.drop_step(remainder, STEP);
        site.between_steps();
    }
    assert_eq!(site.state.totals().likes, site.likers.len() as u64);
    likers_of(&site.state)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1, max_shrink_iters: 0, ..ProptestConfig::default() })]

    #[test]
    fn each_job_finds_each_unchanged_like_once_and_outlasts_a_clear(seed: u64, steps in 0..4u32) {
        let reads = [pages_of_entries, scan, members, list_by_id, list_by_time];
        let background = [sketch, transfer, image, erasure, drop_after_move];
        for job in reads.into_iter().chain(background) {
            let mut site = Site::new(seed);
            site.check(job);
            site.steps_until_clear = Some(steps);
            site.check(job);
        }
    }
}

#[test]
fn a_floor_finds_the_one_long_entry_of_a_huge_post() {
    let site = Site::new(1);
    let merge = |entry, length| {
        site.state.merge_entry(entry, CausalLength::new(length).unwrap().into(), |_, _, _| {});
    };
    merge(Like::new("viral", "like", "39000").unwrap().into(), 5_001);
    let restarted =
        crate::image::load(&crate::image::write(&site.state), Keys::for_tests()).unwrap();
    merge(Floor::Post(post()).into(), 1_000);
    assert_eq!(likers_of(&site.state), ["39000"]);
    restarted.change_floor(Floor::Post(post()), FloorChange::Clear, 1);
    assert_eq!(restarted.count(post(), Kind::LIKE), 0);
}
