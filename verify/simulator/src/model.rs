//! The model: what must hold, from the view of an observer who sees all nodes.
//!
//! For each like, identified by the numbers of post and user, the model knows what clients have requested (no node may
//! have more), what was acknowledged to them (all nodes must have it in the end), and what each disk has stored (it
//! must survive a crash).

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;
use std::ops::ControlFlow;

use likewise_state::digest::{Digest, DigestKey};
use likewise_state::floor::Floor;
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::state::erasure::USER_FLOORS_SLOT;
use likewise_state::state::{Keys, State};
use likewise_state::table_key::TableKey;
use likewise_state::value::Time;

use crate::rng::Fnv;

mod dropping;

/// The kind of all likes in the simulation.
pub(crate) const KIND: &str = "like";

/// The key of digests, the same on all nodes.
pub(crate) const DIGEST_KEY: DigestKey = DigestKey::new(*b"a simulated key.");

/// A like: the numbers of the post and the user.
pub(crate) type Key = (usize, usize);

/// Posts that are deleted in some runs. Nothing is expected of their likes here.
pub(crate) const DELETED_POSTS: [&str; 3] = ["gone-0", "gone-1", "gone-2"];

/// Posts that have likes again after a clear or a reopening, in some runs. The same holds for them.
pub(crate) const RETURNING_POSTS: [&str; 4] = ["back-0", "back-1", "back-2", "back-3"];

/// The post with exclusive kinds, in some runs. The same holds for it.
pub(crate) const POLL: &str = "poll";

/// The lengths of some likes.
pub(crate) type Lengths = BTreeMap<Key, u64>;

/// When users gave some likes.
type Times = BTreeMap<Key, Option<Time>>;

/// The description of a violation.
pub(crate) type Violation = String;

pub(crate) struct Model {
    posts: Vec<String>,
    users: Vec<String>,
    by_name: BTreeMap<String, usize>,
    /// Posts from this number on are cleared by their clients. Nothing is expected of their likes here, because their
    /// histories are checked.
    pub(crate) cleared_from: usize,
    /// The slot of each post, the same on all nodes.
    post_slots: Vec<usize>,
    /// The slots that have any posts. All others stay empty.
    slots: Vec<usize>,
    /// The largest length that can result from the requests of clients.
    requested: Lengths,
    /// How many requests to voters had no target, and can each raise the length by one.
    increments: Lengths,
    /// What was acknowledged to clients, except what was lost with its disk.
    promised: Lengths,
    /// What each machine's disk has stored.
    durable: Vec<Lengths>,
    /// The same with what it has lost or dropped since, and what the machine has dropped.
    ever_durable: Vec<Lengths>,
    dropped: Vec<Lengths>,
    /// What disks had stored that were lost.
    lost: Lengths,
    /// The state of each machine when it was checked last, since its last start.
    observed: Vec<Lengths>,
    /// The times of the same likes.
    observed_times: Vec<Times>,
    /// The hash of the entries that belong to each digest.
    digests: BTreeMap<u128, u64>,
    /// The number of likes acknowledged to clients.
    pub(crate) acknowledged: u64,
    /// Whether a disk was lost, and so promises may be broken.
    pub(crate) has_lost_disk: bool,
}

impl Model {
    pub(crate) fn new(posts: usize, users: usize, padding: usize) -> Self {
        let padding = "-".repeat(padding);
        let names = |what: &str, count| -> Vec<String> {
            (0..count).map(|number| format!("{what}{padding}{number}")).collect()
        };
        let (posts, users) = (names("post-", posts), names("user-", users));
        let state =
            State::new(Keys { digest: DIGEST_KEY, table: TableKey::new([0; 16]), instance: 0 });
        let slot = |post: &str| state.slot(PostId::new(post).expect("it is an id"));
        let post_slots: Vec<usize> = posts.iter().map(|post| slot(post)).collect();
        let others =
            DELETED_POSTS.iter().chain(&RETURNING_POSTS).chain(&[POLL]).map(|post| slot(post));
        let mut slots: BTreeSet<usize> = post_slots.iter().copied().chain(others).collect();
        slots.insert(USER_FLOORS_SLOT);
        let numbered = posts.iter().enumerate().chain(users.iter().enumerate());
        Self {
            by_name: numbered.map(|(number, name)| (name.clone(), number)).collect(),
            cleared_from: posts.len(),
            post_slots,
            slots: slots.into_iter().collect(),
            posts,
            users,
            requested: Lengths::new(),
            increments: Lengths::new(),
            promised: Lengths::new(),
            durable: Vec::new(),
            ever_durable: Vec::new(),
            dropped: Vec::new(),
            lost: Lengths::new(),
            observed: Vec::new(),
            observed_times: Vec::new(),
            digests: BTreeMap::new(),
            acknowledged: 0,
            has_lost_disk: false,
        }
    }

    pub(crate) fn add_machine(&mut self) {
        self.durable.push(Lengths::new());
        self.ever_durable.push(Lengths::new());
        self.dropped.push(Lengths::new());
        self.observed.push(Lengths::new());
        self.observed_times.push(Times::new());
    }

    pub(crate) fn like(&self, (post, user): Key) -> Like<'_> {
        Like::new(&self.posts[post], KIND, &self.users[user]).expect("these are ids")
    }

    /// The floor of a post.
    pub(crate) fn floor(&self, post: usize) -> Floor<'_> {
        Floor::Post(self.like((post, 0)).post)
    }

    /// The numbers of a like. `None` if its post is one that is cleared or deleted.
    pub(crate) fn key(&self, like: Like<'_>) -> Option<Key> {
        let is_known = !self.is_deletable(like.post.as_str());
        is_known.then(|| (self.by_name[like.post.as_str()], self.by_name[like.user.as_str()]))
    }

    /// The slot of a post.
    pub(crate) fn slot(&self, post: usize) -> usize {
        self.post_slots[post]
    }

    /// The slots that have any posts.
    pub(crate) fn slots(&self) -> &[usize] {
        &self.slots
    }

    /// Whether a post may be cleared or deleted in this run, or its users.
    fn is_deletable(&self, post: &str) -> bool {
        let number = self.by_name.get(post);
        DELETED_POSTS.contains(&post)
            || RETURNING_POSTS.contains(&post)
            || post == POLL
            || number.is_some_and(|&number| number >= self.cleared_from)
    }

    /// A client requests a length: the like may become this long.
    pub(crate) fn request(&mut self, key: Key, length: u64) {
        let known = self.requested.entry(key).or_default();
        *known = length.max(*known);
    }

    /// A client requests a change without a target: the like may become longer by one.
    pub(crate) fn request_next(&mut self, key: Key) {
        *self.requested.entry(key).or_default() += 1;
    }

    /// A client requests a change from the voters, to a length or without a target. Such changes can add up.
    pub(crate) fn request_from_voters(&mut self, key: Key, length: Option<u64>) {
        let increments = self.increments.entry(key).or_default();
        match length {
            Some(length) => {
                let asked = length + *increments;
                self.request(key, asked);
            }
            None => {
                *increments += 1;
                self.request_next(key);
            }
        }
    }

    /// The number of a user.
    pub(crate) fn user(&self, name: &str) -> Option<usize> {
        self.by_name.get(name).copied()
    }

    /// A node acknowledges a length to a client. If it promises durability, its disk must have the length.
    pub(crate) fn acknowledge(
        &mut self,
        machine: usize,
        key: Key,
        length: u64,
        is_durable: bool,
    ) -> Result<(), Violation> {
        self.acknowledged += 1;
        let kept = self.durable[machine].get(&key).copied().unwrap_or(0);
        if is_durable && kept < length {
            return Err(format!("{key:?} was acknowledged at {length}, the disk has {kept}"));
        }
        raise(&mut self.promised, key, length);
        Ok(())
    }

    /// A node acknowledges a length that one of these machines has answered with. If they promise durability, one of
    /// their disks must have the length, or have had it when it was lost.
    pub(crate) fn acknowledge_of_shard(
        &mut self,
        machines: &[usize],
        key: Key,
        length: u64,
        is_durable: bool,
    ) -> Result<(), Violation> {
        self.acknowledged += 1;
        let of = |lengths: &Lengths| lengths.get(&key).copied().unwrap_or(0);
        let kept = machines.iter().map(|&machine| of(&self.durable[machine])).max().unwrap_or(0);
        let lost = of(&self.lost);
        if is_durable && kept.max(lost) < length {
            return Err(format!("{key:?} was acknowledged at {length}, the disks have {kept}"));
        }
        // Without durable disks, the node that has answered may have lost it since.
        if kept >= length {
            raise(&mut self.promised, key, length);
        }
        Ok(())
    }

    /// Checks that the disk has what was acknowledged to a peer.
    pub(crate) fn check_durable(&self, machine: usize, lengths: &Lengths) -> Result<(), Violation> {
        let kept = &self.durable[machine];
        let is_kept = |(key, length): &(&Key, &u64)| {
            kept.get(key).max(self.dropped[machine].get(key)) >= Some(length)
        };
        match lengths.iter().find(|entry| !is_kept(entry)) {
            Some((key, length)) => Err(format!(
                "{key:?} was acknowledged to a peer at {length}, the disk has {:?}",
                kept.get(key)
            )),
            None => Ok(()),
        }
    }

    /// What the memory of a machine had after its last turn.
    pub(crate) fn observed(&self, machine: usize) -> &Lengths {
        &self.observed[machine]
    }

    /// What the disk of a machine has.
    pub(crate) fn durable(&self, machine: usize) -> &Lengths {
        &self.durable[machine]
    }

    /// What the disk of a machine has, as far as it was acknowledged to clients.
    pub(crate) fn acknowledged_on_disk(&self, machine: usize) -> Lengths {
        let on_disk = |(key, length): (&Key, &u64)| {
            Some((*key, *self.durable[machine].get(key)?.min(length)))
        };
        self.promised.iter().filter_map(on_disk).collect()
    }

    /// The disk of a machine has stored these lengths.
    pub(crate) fn persist(&mut self, machine: usize, lengths: &Lengths) {
        for (&key, &length) in lengths {
            raise(&mut self.durable[machine], key, length);
            raise(&mut self.ever_durable[machine], key, length);
        }
    }

    /// Checks the state of a machine after a start.
    pub(crate) fn recovered(
        &mut self,
        machine: usize,
        state: &State,
        is_kept: bool,
    ) -> Result<(), Violation> {
        let (found, times) = self.entries(state)?;
        let kept = |key| found.get(key).max(self.dropped[machine].get(key));
        let missing = self.durable[machine].iter().find(|&(key, length)| kept(key) < Some(length));
        if let Some((key, length)) = missing {
            return Err(format!(
                "{key:?} was durable at {length}, after the restart it is {:?}",
                found.get(key)
            ));
        }
        // The node may acknowledge this without writing it again, so the disk must keep it.
        self.durable[machine].clear();
        if is_kept {
            self.persist(machine, &found);
        }
        self.observed[machine] = found;
        self.observed_times[machine] = times;
        Ok(())
    }

    /// A disk was replaced by an older image, or by an empty disk. This breaks no promise, so what no other disk has
    /// stored is no longer expected. `others` are the states of other nodes that count as storage.
    pub(crate) fn lose_disk(
        &mut self,
        machine: usize,
        image: Option<&State>,
        others: &[&State],
    ) -> Option<Key> {
        self.has_lost_disk = true;
        for (&key, &length) in &self.durable[machine] {
            raise(&mut self.lost, key, length);
        }
        self.durable[machine] =
            image.map_or_else(Lengths::new, |state| self.entries_or_none(state));
        self.forget_lost(others)
    }

    /// No longer expects what no disk has stored. Returns one of the lost likes, if there are any.
    pub(crate) fn forget_lost(&mut self, others: &[&State]) -> Option<Key> {
        let mut lost = None;
        let mut somewhere = Lengths::new();
        let memories: Vec<Lengths> =
            others.iter().map(|state| self.entries_or_none(state)).collect();
        for (&key, &length) in self.durable.iter().chain(&memories).flatten() {
            raise(&mut somewhere, key, length);
        }
        for (key, length) in &mut self.promised {
            let kept = somewhere.get(key).copied().unwrap_or(0);
            if kept < *length {
                *length = kept;
                lost = Some(*key);
            }
        }
        self.promised.retain(|_, length| *length > 0);
        lost
    }

    /// Checks the state of a machine: no length beyond the requested ones, none smaller than before, correct counts,
    /// and the same entries for the same digest.
    pub(crate) fn check_state(&mut self, machine: usize, state: &State) -> Result<(), Violation> {
        let (found, times) = self.entries(state)?;
        let ahead =
            side_by_side(&found, &self.requested).find(|&(_, length, asked)| asked < Some(length));
        if let Some((key, length, asked)) = ahead {
            return Err(format!("{key:?} is at {length}, clients requested at most {asked:?}"));
        }
        let lengths = side_by_side(&self.observed[machine], &found);
        for ((key, before, after), (_, old, new)) in
            lengths.zip(side_by_side(&self.observed_times[machine], &times))
        {
            if after < Some(before) {
                return Err(format!("{key:?} shrank from {before} to {after:?}"));
            }
            if after == Some(before)
                && old.is_some_and(|old| new.flatten().is_none_or(|later| later > old))
            {
                return Err(format!("the time of {key:?} moved from {old:?} to {new:?}"));
            }
        }
        for (post, name) in self.posts.iter().enumerate().take(self.cleared_from) {
            let of_post = found.range((post, 0)..(post + 1, 0));
            let liked = of_post.filter(|(_, length)| *length % 2 == 1).count() as u64;
            let id = PostId::new(name).expect("it is an id");
            let kind = Kind::new(KIND).expect("it is a kind");
            let count = state.count(id, kind);
            let listed = state.likers(id, kind, None, self.users.len() + 1).len() as u64;
            if count != liked || listed != liked {
                return Err(format!("{name}: {liked} likes, counted {count}, listed {listed}"));
            }
        }
        self.check_digest(self.digest_without_times(state), &found)?;
        self.observed[machine] = found;
        self.observed_times[machine] = times;
        Ok(())
    }

    fn check_digest(&mut self, digest: u128, entries: &Lengths) -> Result<(), Violation> {
        let mut hash = Fnv::default();
        for (&(post, user), &length) in entries {
            [post as u64, user as u64, length].into_iter().for_each(|n| hash.write_u64(n));
        }
        let hash = hash.finish();
        match self.digests.insert(digest, hash) {
            Some(other) if other != hash => {
                Err(format!("digest {:032x} belongs to two states", digest))
            }
            _ => Ok(()),
        }
    }

    /// Checks that a machine has everything that was acknowledged to clients, of the posts that it holds.
    pub(crate) fn check_promises(
        &self,
        machine: usize,
        holds: impl Fn(usize) -> bool,
    ) -> Result<(), Violation> {
        let held = &self.observed[machine];
        let mut promised = self.promised.iter().filter(|((post, _), _)| holds(*post));
        match promised.find(|&(key, length)| held.get(key) < Some(length)) {
            Some((key, length)) => {
                Err(format!("{key:?} was acknowledged at {length} and is now {:?}", held.get(key)))
            }
            None => Ok(()),
        }
    }

    /// Checks that two machines have the same entries.
    pub(crate) fn check_equal(&self, one: usize, other: usize) -> Result<(), Violation> {
        let [one, other] = [one, other].map(|machine| &self.observed[machine]);
        match one.iter().find(|&(key, length)| other.get(key) != Some(length)) {
            None if one.len() == other.len() => Ok(()),
            differs => Err(format!("the states differ: {differs:?}")),
        }
    }

    /// All entries of a state.
    fn entries(&self, state: &State) -> Result<(Lengths, Times), Violation> {
        let mut found = Vec::new();
        for &slot in &self.slots {
            let unknown = state.try_for_each_entry(slot, |entry, value| {
                let Some(like) = entry.like() else { return ControlFlow::Continue(()) };
                let post = number_in(&self.posts, like.post.as_str())
                    .filter(|&post| post < self.cleared_from);
                match post.zip(number_in(&self.users, like.user.as_str())) {
                    Some(key) if like.kind.as_str() == KIND => found.push((key, value)),
                    _ if self.is_deletable(like.post.as_str()) => {}
                    _ => return ControlFlow::Break(format!("no client wrote {like:?}")),
                }
                ControlFlow::Continue(())
            });
            unknown.break_value().map_or(Ok(()), Err)?;
        }
        found.sort_unstable_by_key(|&(key, _)| key);
        let lengths = found.iter().map(|&(key, value)| (key, value.length().value()));
        Ok((lengths.collect(), found.iter().map(|&(key, value)| (key, value.at())).collect()))
    }

    /// All entries of a state, or none if there is an invalid one, which another check reports.
    fn entries_or_none(&self, state: &State) -> Lengths {
        self.entries(state).map(|(lengths, _)| lengths).unwrap_or_default()
    }

    /// The digest of the slots of the run's posts. O(posts).
    pub(crate) fn digest(&self, state: &State) -> u128 {
        let sum: Digest = self.slots.iter().map(|&slot| state.slot_digest(slot)).sum();
        u128::from_le_bytes(sum.to_bytes())
    }

    fn digest_without_times(&self, state: &State) -> u128 {
        let sum: Digest =
            self.slots.iter().map(|&slot| state.slot_digest_without_times(slot)).sum();
        u128::from_le_bytes(sum.to_bytes())
    }
}

/// The position of a name among names that end with their positions.
fn number_in(names: &[String], name: &str) -> Option<usize> {
    let digits = name.bytes().rev().take_while(u8::is_ascii_digit).count();
    let number: usize = name[name.len() - digits..].parse().ok()?;
    (names.get(number)? == name).then_some(number)
}

/// Each key of one map with its values in both. This takes one pass, and every turn of a node is checked.
fn side_by_side<T: Copy>(
    one: &BTreeMap<Key, T>,
    other: &BTreeMap<Key, T>,
) -> impl Iterator<Item = (Key, T, Option<T>)> {
    let mut other = other.iter().peekable();
    one.iter().map(move |(key, &value)| {
        while other.next_if(|&(theirs, _)| theirs < key).is_some() {}
        (*key, value, other.next_if(|&(theirs, _)| theirs == key).map(|(_, &held)| held))
    })
}

fn raise(lengths: &mut Lengths, key: Key, length: u64) {
    if length == 0 {
        return;
    }
    let known = lengths.entry(key).or_default();
    *known = length.max(*known);
}
