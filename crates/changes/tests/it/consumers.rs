//! Whatever happens at a node, consumers that have caught up have what the node has.

use std::collections::{BTreeMap, BTreeSet};

use likewise_changes::cursor::Cursor;
use likewise_changes::page::{FeedPage, Item};
use likewise_changes::question::{Source, WantedItems};
use likewise_journal::disk::memory::MemoryDisk;
use likewise_replica::request::write::Writes;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::length::Action;
use likewise_state::removals::{LikeId, Removal};
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, State};
use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use crate::node::Node;

const POSTS: [&str; 2] = ["p", "q"];
const KINDS: [&str; 3] = ["like", "vote:up", "vote:down"];
const USERS: [&str; 2] = ["ann", "bob"];

/// More likes than an erasure removes at once.
const HISTORY: usize = 300;

type Key = (String, String);

struct Consumer {
    cursor: Cursor,
    rows: BTreeMap<LikeId, (Key, u64, Source)>,
    counts: BTreeMap<Key, (u64, Source)>,
    backup: State,
}

impl Consumer {
    fn new(wanted: WantedItems) -> Self {
        let (cursor, backup) = (Cursor::start(wanted, &["0"]), State::new(Keys::for_tests()));
        Self { cursor, rows: BTreeMap::new(), counts: BTreeMap::new(), backup }
    }

    /// Reads and applies a page, and returns whether there is more.
    fn read(&mut self, node: &mut Node, limit: u32, random: u64) -> bool {
        let page = node.page(self.cursor.clone(), limit, random);
        if self.cursor.wanted() == WantedItems::Entries {
            page.entries()
                .for_each(|(entry, value)| _ = self.backup.merge_entry(entry, value, |_, _, _| {}));
        } else {
            assert_each_once(&page);
            page.items().for_each(|item| self.apply(item));
        }
        self.cursor = page.cursor;
        page.more
    }

    fn apply(&mut self, item: Item<'_>) {
        match item {
            Item::Like { like, value, source, .. } => {
                let row = (key(like.post, like.kind), value.length().value(), source);
                self.rows.remove(&self.backup.like_id(like));
                self.rows.extend(value.liked().then(|| (self.backup.like_id(like), row)));
            }
            Item::Removed(Removal { post, kind, id, length }) => self.rows.retain(|own, row| {
                row.0 != key(post, kind)
                    || id.is_some_and(|id| id != *own)
                    || row.1 > length.value()
            }),
            Item::Count { post, kind, likes, source } => {
                self.counts.insert(key(post, kind), (likes, source));
            }
            Item::Sweep(keep) => {
                self.rows.retain(|_, row| keep.contains(&row.2));
                self.counts.retain(|_, count| keep.contains(&count.1));
            }
        }
    }

    fn assert_equals(&self, state: &State, seed: u64) {
        if self.cursor.wanted() == WantedItems::Entries {
            self.backup.settle();
            let [found, expected] = [&self.backup, state]
                .map(|state| BTreeSet::from_iter((0..SLOTS).flat_map(|slot| state.entries(slot))));
            // A like that arrives before the floor of its user implies one, under a pseudonym of the backup.
            let mut extra = found.difference(&expected).filter(|(_, kind, ..)| kind != "@");
            assert_eq!(extra.next(), None, "seed {seed}");
            return assert_eq!(expected.difference(&found).next(), None, "seed {seed}");
        }
        let (mut rows, mut counts) = (BTreeMap::new(), BTreeMap::new());
        let entries = (0..SLOTS).flat_map(|slot| state.entries(slot));
        for (post, kind, user, value) in entries.filter(|(.., value)| value.liked()) {
            rows.insert(
                state.like_id(Like::new(&post, &kind, &user).unwrap()),
                value.length().value(),
            );
            *counts.entry((post, kind)).or_default() += 1;
        }
        let found = self.counts.iter().filter(|(_, count)| count.0 > 0);
        assert_eq!(
            BTreeMap::from_iter(found.map(|(key, row)| (key.clone(), row.0))),
            counts,
            "seed {seed}"
        );
        if self.cursor.wanted() == WantedItems::Likes {
            let found = BTreeMap::from_iter(self.rows.iter().map(|(&id, row)| (id, row.1)));
            assert_eq!(found, rows, "seed {seed}");
        }
    }
}

fn key(post: PostId<'_>, kind: Kind<'_>) -> Key {
    (post.as_str().to_owned(), kind.as_str().to_owned())
}

fn assert_each_once(page: &FeedPage) {
    let mut seen = BTreeSet::new();
    for item in page.items() {
        let is_new = match item {
            Item::Like { like, .. } => seen.insert((like.post, like.kind, Some(like.user))),
            Item::Count { post, kind, .. } => seen.insert((post, kind, None)),
            Item::Removed(_) | Item::Sweep(_) => true,
        };
        assert!(is_new, "{item:?} is twice on a page");
    }
}

fn any_write(rng: &mut SmallRng, now: u64) -> Writes {
    let [post, kind, user] = [&POSTS[..], &KINDS, &USERS].map(|names| *names.choose(rng).unwrap());
    let (like, mut writes) = (Like::new(post, kind, user).unwrap(), Writes::default());
    let floors =
        [Floor::Post(like.post), Floor::Kind(like.post, like.kind), Floor::User(like.user)];
    let changes = [FloorChange::Clear, FloorChange::Close, FloorChange::Open, FloorChange::Open];
    match rng.random_range(0..40) {
        0 => (0..HISTORY).map(|number| number.to_string()).for_each(|post| {
            writes.push(Like::new(&post, "like", user).unwrap(), Action::Like, None, None);
        }),
        1..13 => {
            writes.push_floor(*floors.choose(rng).unwrap(), *changes.choose(rng).unwrap(), now)
        }
        13..20 => writes.push(like, Action::Unlike, None, None),
        _ => writes.push(like, Action::Like, None, None),
    }
    writes
}

#[test]
fn a_consumer_catches_up_while_writes_keep_coming() {
    let (mut node, mut consumer) =
        (Node::start(MemoryDisk::default(), 1), Consumer::new(WantedItems::Likes));
    while consumer.read(&mut node, 1_000, 1) {}
    for likes in 0..5 {
        let user = likes.to_string();
        node.write(Writes::one(Like::new("p", "like", &user).unwrap(), Action::Like, None));
        assert!(!consumer.read(&mut node, 1_000, 1), "the like was not durable before the request");
        assert_eq!(consumer.rows.len(), likes);
    }
}

#[test]
fn consumers_equal_their_node_after_any_writes_crashes_and_expiries() {
    for seed in 0..60 {
        let rng = &mut SmallRng::seed_from_u64(seed);
        let mut node = Node::start(MemoryDisk::default(), rng.random());
        let mut consumers =
            [WantedItems::Likes, WantedItems::Counts, WantedItems::Entries].map(Consumer::new);
        for step in 1..200 {
            match rng.random_range(0..100) {
                0..3 => node = node.restart(rng.random()),
                3..5 => node.take_snapshot(),
                5 => node.journal.set_time(step),
                6..12 => node.barrier(),
                12..40 => {
                    let limit = *[1, 3, 1_000].choose(rng).unwrap();
                    consumers[rng.random_range(0..3)].read(&mut node, limit, rng.random());
                }
                40..43 => {
                    node.state.settle();
                    node.barrier();
                    let consumer = &mut consumers[rng.random_range(0..3)];
                    while consumer.read(&mut node, 1_000, rng.random()) {}
                    consumer.assert_equals(&node.state, seed);
                }
                _ => node.write(any_write(rng, 1_000 * u64::from(step))),
            }
        }
    }
}

/// That happens if another process writes to a folder that has replaced the one of the node.
#[test]
fn a_like_that_only_the_journal_has_is_left_out() {
    let mut node = Node::start(MemoryDisk::default(), 1);
    let mut consumer = Consumer::new(WantedItems::Entries);
    while consumer.read(&mut node, 1_000, 1) {}
    let mut writes = Writes::default();
    writes.push(Like::new("p", "like", "ann").unwrap(), Action::Like, None, None);
    node.write(writes);
    node.barrier();
    node.state = State::new(Keys::for_tests()).into();
    let page = node.page(consumer.cursor, 1_000, 1);
    assert!(page.into_entries().iter().all(|block| block.is_empty()));
}
