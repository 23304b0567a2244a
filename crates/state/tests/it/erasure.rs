//! Deletions of posts and users together, against a model: three nodes that exchange entries in every way they can.

use std::collections::{BTreeMap, BTreeSet};

use likewise_state::chunk::{ChunkLoader, ChunkWriter};
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::floor::{Deleted, Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::length::Action;
use likewise_state::scope::Scope;
use likewise_state::sketch::Sketch;
use likewise_state::slot::{SLOTS, Slots};
use likewise_state::state::State;
use likewise_state::state::entry_ref::EntryRef;
use proptest::prelude::*;

use crate::states::node;

pub(crate) const POSTS: usize = 3;
pub(crate) const USERS: usize = 5;
const NODES: usize = 3;

pub(crate) fn post_name(number: usize) -> String {
    format!("post-{number}")
}

/// Ids in every form that they take in memory.
pub(crate) fn user_name(number: usize) -> String {
    match number {
        0 => "user-7".to_owned(),
        1 => "6f9619ff-8b86-4011-b42d-00c04fc964ff".to_owned(),
        2 => "j".to_owned(),
        3 => "long ".repeat(30),
        _ => format!("ann.{number}@example.org"),
    }
}

/// What a node should hold: numbers of posts and users, and causal lengths.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Model {
    likes: BTreeMap<(usize, usize), u64>,
    posts: [u64; POSTS],
    users: [u64; USERS],
}

/// The floor of a like, from the table in `generation.rs`.
fn combined(post: u64, user: u64) -> u64 {
    const HALF: u64 = 1 << 52;
    let generations = |floor: u64| floor.saturating_sub(HALF) >> 40 << 40;
    let steps =
        |floor: u64| if floor < HALF { floor.div_ceil(1 << 14) * 4 } else { floor % (1 << 40) };
    match generations(post) + generations(user) {
        0 => post.max(user),
        generations => HALF + generations + steps(post).max(steps(user)).min((1 << 40) - 2),
    }
}

impl Model {
    fn floor(&self, post: usize, user: usize) -> u64 {
        combined(self.posts[post], self.users[user])
    }

    fn length(&self, post: usize, user: usize) -> u64 {
        self.likes.get(&(post, user)).copied().unwrap_or(0).max(self.floor(post, user))
    }

    fn merge(&mut self, other: &Self) {
        for (&like, &length) in &other.likes {
            let own = self.likes.entry(like).or_default();
            *own = length.max(*own);
        }
        let floors = self.posts.iter_mut().chain(&mut self.users);
        for (own, &theirs) in floors.zip(other.posts.iter().chain(&other.users)) {
            *own = theirs.max(*own);
        }
        self.drop_void();
    }

    fn drop_void(&mut self) {
        let Self { likes, posts, users } = self;
        likes.retain(|&(post, user), length| *length > combined(posts[post], users[user]));
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Step {
    Write {
        node: usize,
        post: usize,
        user: usize,
        action: Action,
    },
    ChangePost {
        node: usize,
        post: usize,
        change: FloorChange,
        clock: u64,
    },
    ChangeUser {
        node: usize,
        user: usize,
        change: FloorChange,
        clock: u64,
    },
    /// Sends everything in deltas, or in chunks.
    Send {
        from: usize,
        to: usize,
        in_chunks: bool,
    },
    /// Begins anew with what the snapshot of a node has.
    Restart {
        node: usize,
    },
}

pub(crate) fn any_step() -> impl Strategy<Value = Step> {
    let change = || {
        let changes = vec![FloorChange::Clear, FloorChange::Close, FloorChange::Open];
        prop::sample::select(changes)
    };
    let action = any::<bool>().prop_map(|likes| if likes { Action::Like } else { Action::Unlike });
    // Clocks that differ more than the operations are apart.
    let clock = || 1_000..1_000_000_000u64;
    prop_oneof![
        10 => (0..NODES, 0..POSTS, 0..USERS, action)
            .prop_map(|(node, post, user, action)| Step::Write { node, post, user, action }),
        2 => (0..NODES, 0..POSTS, change(), clock())
            .prop_map(|(node, post, change, clock)| Step::ChangePost { node, post, change, clock }),
        3 => (0..NODES, 0..USERS, change(), clock())
            .prop_map(|(node, user, change, clock)| Step::ChangeUser { node, user, change, clock }),
        4 => (0..NODES, 0..NODES, any::<bool>())
            .prop_map(|(from, to, in_chunks)| Step::Send { from, to, in_chunks }),
        1 => (0..NODES).prop_map(|node| Step::Restart { node }),
    ]
}

/// A change by a client. Returns the changed entry.
pub(crate) fn change(step: &Step, state: &State, model: &mut Model) -> Option<EntryRef> {
    match *step {
        Step::Write { post, user, action, .. } => {
            let (post_name, user_name) = (post_name(post), user_name(user));
            let like = Like::new(&post_name, "like", &user_name).unwrap();
            let raised = state.write(like, |held| held.length().target(action));
            let deleted = match (model.posts[post] % 4, model.users[user] % 4) {
                (_, 2) => Some(Deleted::User),
                (2, _) => Some(Deleted::Post),
                _ => None,
            };
            assert_eq!(raised.deleted, deleted);
            assert_eq!(raised.before.length().value(), model.length(post, user));
            if raised.changed() {
                model.likes.insert((post, user), raised.after.length().value());
            }
            raised.entry
        }
        Step::ChangePost { post, change, clock, .. } => {
            let name = post_name(post);
            let post_id = PostId::new(&name).unwrap();
            let raised = state.change_floor(Floor::Post(post_id), change, clock);
            assert_eq!(raised.before.length().value(), model.posts[post]);
            model.posts[post] = raised.after.length().value();
            model.drop_void();
            raised.entry
        }
        Step::ChangeUser { user, change, clock, .. } => {
            let name = user_name(user);
            let raised =
                state.change_floor(Floor::User(UserId::new(&name).unwrap()), change, clock);
            assert_eq!(raised.before.length().value(), model.users[user]);
            let likes = |model: &Model| {
                let of_user = model.likes.iter().filter(|((_, of), _)| *of == user);
                of_user.filter(|(_, length)| *length % 2 == 1).count() as u64
            };
            let before = likes(model);
            model.users[user] = raised.after.length().value();
            model.drop_void();
            assert_eq!(raised.likes, before - likes(model));
            assert!(change != FloorChange::Close || likes(model) == 0);
            raised.entry
        }
        Step::Send { .. } | Step::Restart { .. } => None,
    }
}

fn run(step: &Step, nodes: &mut [(State, Model)]) {
    match *step {
        Step::Write { node, .. }
        | Step::ChangePost { node, .. }
        | Step::ChangeUser { node, .. } => {
            let (state, model) = &mut nodes[node];
            let _ = change(step, state, model);
        }
        Step::Send { from, to, in_chunks } => {
            let ((from, sent), to) = (&nodes[from], to);
            if in_chunks {
                send_chunks(from, &nodes[to].0);
            } else {
                send_deltas(from, &nodes[to].0);
            }
            let sent = sent.clone();
            nodes[to].1.merge(&sent);
        }
        Step::Restart { node } => {
            let restarted = self::node(node as u8 + 10);
            send_chunks(&nodes[node].0, &restarted);
            nodes[node].0 = restarted;
        }
    }
}

fn send_chunks(from: &State, to: &State) {
    let mut writer = ChunkWriter::default();
    let mut loader = ChunkLoader::default();
    // From the last slot on, so that floors come after the likes under them.
    let full = (0..SLOTS).rev().flat_map(|slot| writer.slot(from, slot)).collect::<Vec<_>>();
    for chunk in full.into_iter().chain(writer.finish()) {
        loader.load(to, &chunk).unwrap();
    }
    to.settle();
}

fn send_deltas(from: &State, to: &State) {
    for slot in 0..SLOTS {
        let entries =
            crate::sketches::sketch_of(from, [slot], Sketch::new(7)).entries().collect::<Vec<_>>();
        assert_eq!(entries.len(), from.entries_in(slot));
        let delta = from.delta_of(&entries);
        assert_eq!(delta.len(), entries.len());
        to.merge_delta(&Delta::decode(delta.as_bytes().to_vec()).unwrap());
    }
}

fn check_totals(state: &State, model: &Model) {
    let liked = model.likes.iter().filter(|(_, length)| *length % 2 == 1);
    let liked_posts: BTreeSet<usize> = liked.map(|(&(post, _), _)| post).collect();
    assert_eq!(state.liked_posts_total(&Slots::ALL), liked_posts.len() as u64);
    let mut posts: BTreeSet<usize> = model.likes.keys().map(|&(post, _)| post).collect();
    let with_entries = posts.len() as u64;
    // A post without a floor stays when its last user is erased.
    posts.extend((0..POSTS).filter(|&post| model.posts[post] == 0));
    assert!((with_entries..=posts.len() as u64).contains(&state.totals().posts));
}

/// Checks everything that a node shows against its model.
pub(crate) fn check(state: &State, model: &Model) {
    check_totals(state, model);
    for post in 0..POSTS {
        let name = post_name(post);
        let post_id = PostId::new(&name).unwrap();
        let of_post =
            model.likes.iter().filter(|((of, _), length)| *of == post && *length % 2 == 1);
        let mut users: Vec<String> = of_post.map(|(&(_, user), _)| user_name(user)).collect();
        users.sort();
        assert_eq!(state.likers(post_id, Kind::LIKE, None, 100), users);
        assert_eq!(state.count(post_id, Kind::LIKE), users.len() as u64);
        for user in 0..USERS {
            let user_name = user_name(user);
            let like = Like::new(&name, "like", &user_name).unwrap();
            assert_eq!(state.length(like).value(), model.length(post, user));
            assert_eq!(state.value(like).length().value(), model.length(post, user));
        }
    }
    for user in 0..USERS {
        let name = user_name(user);
        let id = UserId::new(&name).unwrap();
        let liked = model.likes.iter().filter(|((_, of), length)| *of == user && *length % 2 == 1);
        assert_eq!(state.count_of_user(id, Scope::everywhere(Kind::LIKE)), liked.count() as u64);
        assert_eq!(state.is_erased(id), model.users[user] % 4 == 2);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, ..ProptestConfig::default() })]

    #[test]
    fn nodes_equal_their_models_and_each_other_in_the_end(
        steps in prop::collection::vec(any_step(), 0..80)
    ) {
        let mut nodes: Vec<(State, Model)> =
            (0..NODES).map(|number| (node(number as u8), Model::default())).collect();
        for step in &steps {
            run(step, &mut nodes);
        }
        nodes.iter().for_each(|(state, model)| check(state, model));
        // Twice around, because a like can imply a floor under a pseudonym that its sender does not have.
        for (from, to) in [(0, 1), (1, 2), (2, 0), (0, 1), (1, 2), (2, 0)] {
            run(&Step::Send { from, to, in_chunks: steps.len() % 2 == 0 }, &mut nodes);
        }
        for (state, model) in &nodes {
            check(state, model);
            assert_eq!(model, &nodes[0].1);
            assert_eq!(state.root_digest(), nodes[0].0.root_digest());
            assert_eq!(state.root_digest_without_times(), nodes[0].0.root_digest_without_times());
        }
    }
}

/// The texts that a state holds in any way that leads to disks or peers.
fn has_text(state: &State, text: &str) -> bool {
    let chunks = state
        .chunks()
        .any(|chunk| chunk.windows(text.len()).any(|window| window == text.as_bytes()));
    let entries = (0..SLOTS).flat_map(|slot| state.entries(slot));
    chunks || entries.into_iter().any(|(post, _, user, _)| post == text || user == text)
}

#[test]
fn the_id_of_an_erased_user_is_gone_and_comes_back_only_with_the_user() {
    let (state, lagging) = (node(1), node(2));
    let (name, other) = ("carl.smith@example.org", "bob");
    for state in [&state, &lagging] {
        for (post, user) in [("p", name), ("q", name), ("p", other)] {
            let like = Like::new(post, "like", user).unwrap();
            assert!(state.write(like, |held| held.length().target(Action::Like)).changed());
        }
    }
    assert!(has_text(&state, name));
    let carl = Floor::User(UserId::new(name).unwrap());
    let erased = state.change_floor(carl, FloorChange::Close, 1_000);
    assert_eq!((erased.changed(), erased.likes), (true, 2));
    assert!(!state.change_floor(carl, FloorChange::Close, 9_000).changed(), "it is done already");
    send_deltas(&lagging, &state);
    send_chunks(&lagging, &state);
    assert!(!has_text(&state, name) && has_text(&state, other));
    assert_eq!((state.totals().users, state.totals().likes), (1, 1));
    send_deltas(&state, &lagging);
    assert!(!has_text(&lagging, name));
    assert_eq!(state.root_digest(), lagging.root_digest());
    assert!(state.change_floor(carl, FloorChange::Open, 0).changed());
    let like = Like::new("p", "like", name).unwrap();
    assert!(state.write(like, |held| held.length().target(Action::Like)).changed());
    assert_eq!(state.likers(like.post, like.kind, None, 9), [other, name]);
}

#[test]
fn voters_that_know_of_an_erasure_differ_from_those_that_do_not() {
    let (one, other) = (node(1), node(2));
    let post = PostId::new("p").unwrap();
    let like = Like::new("p", "like", "ann").unwrap();
    let _ = one.write(like, |held| held.length().target(Action::Like));
    let _ = one.change_floor(Floor::User(like.user), FloorChange::Close, 1_000);
    // Neither has a like of it, and one never heard of the post.
    assert_ne!(one.post(post, Kind::LIKE), other.post(post, Kind::LIKE));
    let entries = one.entry_refs(post, Kind::LIKE, 100, [].into_iter());
    other.merge_delta(&one.delta_of(&entries));
    assert_eq!(one.post(post, Kind::LIKE), other.post(post, Kind::LIKE));
    assert_eq!(one.listing(post, Kind::LIKE).digest, other.listing(post, Kind::LIKE).digest);
}

#[test]
fn the_floor_of_a_user_has_the_id_only_for_a_moment() {
    let (from, to) = (node(1), node(2));
    let like = Like::new("p", "like", "ann").unwrap();
    for state in [&from, &to] {
        let _ = state.write(like, |held| held.length().target(Action::Like));
    }
    let erased = from.change_floor(Floor::User(like.user), FloorChange::Close, 1_000);
    let delta = from.delta_of(&[erased.entry.unwrap()]);
    let (entry, value) = delta.entries().next().unwrap();
    let Entry::Floor(Floor::Pseudonym(pseudonym, id)) = entry else { panic!("{entry:?}") };
    assert_eq!(id, Some(like.user));
    // An id that doesn't belong to the floor changes nothing for its user.
    let other = Like::new("p", "like", "bob").unwrap();
    let _ = to.write(other, |held| held.length().target(Action::Like));
    let stored = Entry::from(Floor::Pseudonym(pseudonym, None));
    let wrong = Floor::Pseudonym(pseudonym, Some(other.user)).into();
    assert!(to.merge_entry(wrong, value, |entry, _, _| assert_eq!(entry, stored)).changed());
    to.settle();
    assert_eq!(to.likers(like.post, like.kind, None, 9), ["bob"]);
    from.forget_ids();
    let delta = from.delta_of(&[erased.entry.unwrap()]);
    assert_eq!(delta.entries().next().unwrap().0, stored);
}
