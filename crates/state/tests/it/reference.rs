//! Tests every method of the state against a reference implementation, a map of maps that computes each result from
//! scratch.
//!
//! The ids are edge cases of the compact encoding. The numbers of users are those at which a user set changes its form.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;

use likewise_state::chunk::ChunkLoader;
use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::id::{Kind, Kinds, Like, PostId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::scope::Scope;
use likewise_state::sketch::Sketch;
use likewise_state::slot::SLOTS;
use likewise_state::state::entry_ref::EntryRef;
use likewise_state::state::{Keys, State};
use likewise_state::top::Ranking;
use likewise_state::value::{Time, Value};
use proptest::prelude::*;
use siphasher::sip128::{Hasher128, SipHasher24};

use crate::by_time::{check_by_time, check_posts};
use crate::image;
use crate::lists::{check_friends, check_liked_posts, check_newest};

/// The value of each user's like, by post and kind.
#[derive(Default)]
pub(crate) struct Reference(pub(crate) BTreeMap<(String, String), BTreeMap<String, Value>>);

#[derive(Clone, Debug)]
enum Step {
    Raise {
        post: usize,
        kind: usize,
        user: usize,
        value: Value,
    },
    Toggle {
        post: usize,
        kind: usize,
        user: usize,
        action: bool,
    },
    /// `users` users like a post. If `step` is not 0, every `step`th of them removes the like.
    Many {
        post: usize,
        from: u32,
        users: u32,
        step: u32,
    },
    /// The state is written as chunks and read into a new one.
    Snapshot,
    /// The same with an image of the memory.
    Image,
    /// The state is replicated to a new one, in a delta for each slot.
    Replicate,
}

pub(crate) const KINDS: [&str; 3] = ["like", "heart", "k-2_"];

/// Ids at the edges of the compact encoding.
fn ids() -> Vec<String> {
    let short = [
        "user-0",
        "user-00",
        "user-000",
        "user-7",
        "user-07",
        "user-007",
        "user-70",
        "user-",
        "user",
        "0",
        "00",
        "000",
        "7",
        "07",
        "-",
        "-7",
        "--7",
        "",
        "18446744073709551615",
        "18446744073709551616",
        "018446744073709551615",
        "user-18446744073709551615",
        "user-18446744073709551616",
        "user-99999999999999999999999",
        "a1b2",
        "a1b",
        "1a",
        "\u{e9}17",
        "\u{1f600}",
        "\u{1f600}0",
        "\u{661}\u{662}",
        "user-1 ",
        " user-1",
        "user-1\0",
        "0191d5c8-7e2f-7abc-8def-0123456789ab",
        "0191D5C8-7E2F-7ABC-8DEF-0123456789AB",
        "0191d5c8-7e2f-7abc-8def-0123456789aB",
        "0191d5c87e2f7abc8def0123456789ab",
        "0191d5c8-7e2f-7abc-8def-0123456789a",
        "0191d5c8-7e2f-7abc-8def-0123456789abc",
        "00000000-0000-0000-0000-000000000000",
        "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaa1",
    ];
    let short = short.iter().filter(|id| !id.is_empty()).map(|&id| id.to_owned());
    let lengths = [31, 32, 33, 94, 95, 96, 97, 127, 128, 350, 351, 352, 511, 512];
    let long = lengths.iter().map(|&n| "w".repeat(n));
    let numbered = lengths.iter().filter(|&&n| n < 512).map(|&n| format!("{}5", "w".repeat(n)));
    short.chain(long).chain(numbered).collect()
}

/// A like of this length. 0 seconds is an unknown time.
pub(crate) fn value(length: u64, seconds: u32) -> Value {
    Value::new(CausalLength::new(length).unwrap(), Time::new(seconds))
}

/// The digest of an entry in both formats, according to its documentation.
fn entry_digests(post: &str, kind: &str, user: &str, value: Value) -> [Digest; 2] {
    let mut hasher = SipHasher24::new_with_key(&[1; 16]);
    hasher.write(&((post.len() as u32) << 8 | kind.len() as u32).to_le_bytes());
    let length = (value.length().value() as u32).to_le_bytes();
    for bytes in [post.as_bytes(), kind.as_bytes(), &length, user.as_bytes()] {
        hasher.write(bytes);
    }
    let hash = hasher.finish128().as_u128();
    let factor = value.at().map_or(1, |at| 2 * u128::from(at.seconds()) + 1);
    [hash, hash.wrapping_mul(factor)].map(|hash| Digest::from_bytes(hash.to_le_bytes()))
}

impl Reference {
    fn value(&self, like: Like<'_>) -> Value {
        let post = (like.post.as_str().to_owned(), like.kind.as_str().to_owned());
        let users = self.0.get(&post);
        users.and_then(|users| users.get(like.user.as_str())).copied().unwrap_or_default()
    }

    fn raise(&mut self, like: Like<'_>, to: Value) {
        if to == Value::default() {
            return;
        }
        let post = (like.post.as_str().to_owned(), like.kind.as_str().to_owned());
        let user = like.user.as_str().to_owned();
        let held = self.0.entry(post).or_default().entry(user).or_default();
        *held = (*held).max(to);
    }

    fn count(&self, like: Like<'_>) -> u64 {
        let post = (like.post.as_str().to_owned(), like.kind.as_str().to_owned());
        self.0.get(&post).map_or(0, |users| Self::liked(users).len() as u64)
    }

    pub(crate) fn liked(users: &BTreeMap<String, Value>) -> Vec<&str> {
        users.iter().filter(|(_, value)| value.liked()).map(|(user, _)| user.as_str()).collect()
    }

    fn top(
        &self,
        kind: &str,
        since: Option<Time>,
        prefix: &str,
        limit: usize,
    ) -> Vec<(String, u64)> {
        let of_kind =
            self.0.iter().filter(|((post, of), _)| of == kind && post.starts_with(prefix));
        let counts = of_kind.map(|((post, _), users)| {
            let liked = users.values().filter(|value| value.liked() && value.at() >= since);
            (post.clone(), liked.count() as u64)
        });
        let mut counts: Vec<_> = counts.filter(|&(_, count)| count > 0).collect();
        counts.sort_by(|a, b| b.1.cmp(&a.1).then_with(|| a.0.cmp(&b.0)));
        counts.truncate(limit);
        counts
    }
}

pub(crate) fn raise(state: &State, reference: &mut Reference, like: Like<'_>, to: Value) {
    let before = reference.value(like);
    let raised = state.raise(like, |_| Some(to));
    reference.raise(like, to);
    assert_eq!(raised.before, before, "{like:?}");
    assert_eq!(raised.after, reference.value(like), "{like:?}");
    assert_eq!(raised.changed(), to > before, "{like:?}");
    assert_eq!(raised.likes, reference.count(like), "{like:?}");
    assert_eq!(state.value(like), reference.value(like), "{like:?}");
    assert_eq!(state.length(like), reference.value(like).length(), "{like:?}");
}

fn run(mut state: State, reference: &mut Reference, step: &Step) -> State {
    let ids = ids();
    match *step {
        Step::Raise { post, kind, user, value } => {
            let like = Like::new(&ids[post], KINDS[kind], &ids[user]).unwrap();
            raise(&state, reference, like, value);
        }
        Step::Toggle { post, kind, user, action } => {
            let like = Like::new(&ids[post], KINDS[kind], &ids[user]).unwrap();
            let action = if action { Action::Like } else { Action::Unlike };
            let seen = reference.value(like).length();
            raise(&state, reference, like, seen.target(action).unwrap().into());
        }
        Step::Many { post, from, users, step } => {
            for user in from..from + users {
                // Numbers that are far apart and close together, in random order.
                let name = format!("user-{}", user.wrapping_mul(0x9e37_79b9) >> (user % 13));
                let like = Like::new(&ids[post], "like", &name).unwrap();
                let length = 1 + u64::from(step > 0 && user % step == 0);
                raise(&state, reference, like, value(length, user % 5 * 400_000_000));
            }
        }
        Step::Snapshot => {
            let read = State::new(Keys::for_tests());
            let mut loader = ChunkLoader::default();
            for chunk in state.chunks() {
                assert!(loader.load(&read, &chunk).unwrap() > 0);
            }
            state = read;
        }
        Step::Image => state = image::load(&image::write(&state), Keys::for_tests()).unwrap(),
        Step::Replicate => {
            let read = State::new(Keys::for_tests());
            for slot in 0..SLOTS {
                let delta = state.delta_of(&entry_refs(&state, slot));
                let sent = Delta::decode(delta.as_bytes().to_vec()).unwrap();
                assert_eq!(read.merge_delta(&sent), sent.len());
                assert_eq!(state.merge_delta(&sent), 0, "the second merge changed the state");
            }
            state = read;
        }
    }
    state
}

fn entry_refs(state: &State, slot: usize) -> Vec<EntryRef> {
    let mut entries =
        crate::sketches::sketch_of(state, [slot], Sketch::new(7)).entries().collect::<Vec<_>>();
    assert_eq!(entries.len(), state.entries_in(slot));
    entries.sort_unstable();
    entries
}

pub(crate) fn check(state: &State, reference: &Reference) {
    let mut slots = vec![[Digest::default(); 2]; SLOTS];
    for ((post, kind), users) in &reference.0 {
        let id = PostId::new(post).unwrap();
        let of_kind = Kind::new(kind).unwrap();
        let digests = users.iter().map(|(user, &value)| entry_digests(post, kind, user, value));
        let [digest, values] =
            digests.fold([Digest::default(); 2], |[a, b], [c, d]| [a + c, b + d]);
        let liked = Reference::liked(users);
        let slot = &mut slots[state.slot(id)];
        *slot = [slot[0] + digest, slot[1] + values];
        let summary = state.post(id, of_kind);
        assert_eq!((summary.likes, summary.digest), (liked.len() as u64, digest), "{post:?}");
        assert_eq!(state.count(id, of_kind), summary.likes);
        let listing = state.listing(id, of_kind);
        assert_eq!((listing.len(), listing.digest), (liked.len(), digest));
        for limit in [7, 100] {
            let page = state.likers(id, of_kind, None, limit);
            assert_eq!(page, liked[..limit.min(liked.len())]);
            let after = liked.get(limit / 2).copied();
            let rest = liked.iter().filter(|&&user| after.is_none_or(|after| user > after));
            let rest: Vec<&str> = rest.copied().take(limit).collect();
            assert_eq!(state.page(&listing, after, limit), rest);
        }
        check_newest(state, id, of_kind, users);
        check_by_time(state, id, of_kind, users);
        assert_eq!(state.entry_refs(id, of_kind, usize::MAX, [].into_iter()).len(), users.len());
        let mut reactions: Vec<(String, u64)> = Vec::new();
        for ((_, kind), users) in reference.0.iter().filter(|((of, _), _)| of == post) {
            reactions.push((kind.clone(), Reference::liked(users).len() as u64));
        }
        reactions.retain(|&(_, count)| count > 0);
        assert_eq!(state.reactions(id, Kinds::ALL), reactions);
    }
    for (slot, &[lengths, values]) in slots.iter().enumerate() {
        assert_eq!(state.slot_digest_without_times(slot), lengths, "slot {slot}");
        assert_eq!(state.slot_digest(slot), values, "slot {slot}");
    }
    assert_eq!(state.root_digest(), slots.into_iter().map(|[_, values]| values).sum());
    for kind in KINDS {
        for limit in [0, 1, 4, 1_000] {
            for since in [None, Time::new(1), Time::new(3), Time::new(800_000_000)] {
                for prefix in ["", "p", "post-1", "\u{e9}"] {
                    let times = since.map(|since| since..=Time::new(u32::MAX).unwrap());
                    let scope = Scope::new(prefix, Kind::new(kind).unwrap());
                    let top = state.top(&Ranking { scope, times, after: None, limit });
                    assert_eq!(top, reference.top(kind, since, prefix, limit));
                }
            }
        }
    }
    let users: BTreeSet<&String> = reference.0.values().flat_map(BTreeMap::keys).collect();
    for &user in &users {
        check_liked_posts(state, reference, user);
    }
    check_friends(state, reference, &users);
    check_posts(state, reference);
    let totals = state.totals();
    assert_eq!((totals.posts, totals.users), (reference.0.len() as u64, users.len() as u64));
    let entries = (0..SLOTS).flat_map(|slot| state.entries(slot));
    let mut read = Reference::default();
    for (post, kind, user, value) in entries {
        let before = read.0.entry((post, kind)).or_default().insert(user, value);
        assert_eq!(before, None, "an entry occurs twice");
    }
    assert_eq!(read.0, reference.0);
}

fn any_step() -> impl Strategy<Value = Step> {
    let ids = ids().len();
    let any_like = move || (0..6usize, 0..KINDS.len(), 0..ids);
    let crowds = prop_oneof![1..6u32, 6..10u32, 250..262u32];
    prop_oneof![
        8 => (0..ids, 0..KINDS.len(), 0..ids, 1..5u64, 0..4u32).prop_map(
            |(post, kind, user, n, at)| Step::Raise { post, kind, user, value: value(n, at) }
        ),
        8 => (any_like(), any::<bool>())
            .prop_map(|((post, kind, user), action)| Step::Toggle { post, kind, user, action }),
        2 => (0..6usize, 0..400u32, crowds, 0..7u32)
            .prop_map(|(post, from, users, step)| Step::Many { post, from, users, step }),
        1 => Just(Step::Snapshot),
        1 => Just(Step::Image),
        1 => Just(Step::Replicate),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, ..ProptestConfig::default() })]

    #[test]
    fn the_state_equals_the_reference(steps in prop::collection::vec(any_step(), 0..60)) {
        let mut state = State::new(Keys::for_tests());
        let mut reference = Reference::default();
        for step in &steps {
            state = run(state, &mut reference, step);
        }
        check(&state, &reference);
    }
}

#[test]
fn ids_at_the_edges_of_the_encoding_are_distinguished() {
    let mut state = State::new(Keys::for_tests());
    let mut reference = Reference::default();
    let ids = ids();
    for (n, post) in ids.iter().enumerate() {
        for (m, user) in ids.iter().enumerate() {
            let kind = KINDS[(n + m) % KINDS.len()];
            let like = Like::new(post, kind, user).unwrap();
            assert_eq!(state.length(like), CausalLength::UNTOUCHED, "{like:?}");
            raise(&state, &mut reference, like, value(1 + (m % 3) as u64, n as u32));
        }
    }
    for step in [Step::Snapshot, Step::Image, Step::Replicate] {
        check(&state, &reference);
        state = run(state, &mut reference, &step);
    }
    check(&state, &reference);
}

#[test]
fn a_post_can_have_a_thousand_kinds_of_reactions() {
    let state = State::new(Keys::for_tests());
    let kinds: Vec<String> = (0..1_000).map(|n| format!("kind-{n:03}")).collect();
    for post in ["post-1", "post-2"] {
        for kind in &kinds {
            let like = Like::new(post, kind, "ann").unwrap();
            assert!(state.raise(like, |_| CausalLength::new(1)).changed());
        }
    }
    let expected: Vec<(String, u64)> = kinds.into_iter().map(|kind| (kind, 1)).collect();
    assert_eq!(state.reactions(PostId::new("post-1").unwrap(), Kinds::ALL), expected);
    assert_eq!(state.count(PostId::new("post-1").unwrap(), Kind::LIKE), 0);
}

/// The post takes every form of a user set, and some users remove their like and like it again.
#[test]
fn a_post_with_five_thousand_users_equals_the_reference_in_every_form() {
    let mut state = State::new(Keys::for_tests());
    let mut reference = Reference::default();
    let like = |state: &State, reference: &mut Reference, user: u32, length| {
        let name = format!("user-{user}");
        let like = Like::new("post-1", "like", &name).unwrap();
        raise(state, reference, like, value(length, user % 100));
    };
    for user in 0..5_000 {
        // This order differs from that of the ids and that of the numbers.
        like(&state, &mut reference, user * 7_919 % 5_000, 1);
        if [3, 4, 1_024, 1_025, 4_096].contains(&(user + 1)) {
            check(&state, &reference);
        }
    }
    for user in 0..4_990 {
        like(&state, &mut reference, user, 2 + u64::from(user % 2));
    }
    check(&state, &reference);
    state = run(state, &mut reference, &Step::Snapshot);
    check(&state, &reference);
}

#[test]
fn the_digest_of_a_post_differs_for_different_users_in_every_form() {
    let post = PostId::new("post-1").unwrap();
    let states = [(); 2].map(|()| State::new(Keys::for_tests()));
    let digests = || [0, 1].map(|n: usize| states[n].post(post, Kind::LIKE).digest);
    for user in 0..2_000 {
        let user = format!("user-{user}");
        for (n, state) in states.iter().enumerate() {
            let [one, other] = digests();
            assert_eq!(one == other, n == 0, "before {user}");
            let like = Like::new("post-1", "like", &user).unwrap();
            assert!(state.raise(like, |_| CausalLength::new(1)).changed());
        }
    }
    let [one, other] = digests();
    assert_eq!(states[0].tag(one), states[1].tag(other));
}

#[test]
fn pages_of_users_are_complete_and_have_no_duplicates() {
    let state = State::new(Keys::for_tests());
    for user in 0..2_500 {
        let user = format!("user-{user}");
        let _ = state.raise(Like::new("p", "like", &user).unwrap(), |_| CausalLength::new(1));
    }
    let post = PostId::new("p").unwrap();
    let mut paged: Vec<String> = Vec::new();
    loop {
        let page = state.likers(post, Kind::LIKE, paged.last().map(String::as_str), 999);
        if page.is_empty() {
            break;
        }
        paged.extend(page);
    }
    assert_eq!(paged, state.likers(post, Kind::LIKE, None, usize::MAX));
    assert!(paged.is_sorted());
}

/// A client that reads a long list gets neither users twice nor in another order.
#[test]
fn a_long_list_stays_sorted_while_users_like_and_unlike_the_post() {
    let state = State::new(Keys::for_tests());
    let post = PostId::new("p").unwrap();
    let raise = |user: u32, length| {
        let user = format!("user-{}", user.wrapping_mul(0x9e37_79b9));
        let like = Like::new("p", "like", &user).unwrap();
        let _ = state.raise(like, |_| CausalLength::new(length));
    };
    (0..3_000).for_each(|user| raise(user, 1));
    for round in 0..40 {
        // Few new users are sorted into the list, and many make a new one.
        let new = if round % 10 == 9 { 2_000 } else { 30 };
        (0..new).for_each(|user| raise(10_000 * (round + 1) + user, 1));
        (0..20).for_each(|user| raise(round * 20 + user, 2));
        let mut expected = Vec::new();
        state.for_each_user(&state.listing(post, Kind::LIKE), 0..usize::MAX, |user| {
            expected.push(user.to_owned());
        });
        expected.sort();
        let middle = expected[expected.len() / 2].as_str();
        for after in [None, Some(middle)] {
            let rest: Vec<&String> =
                expected.iter().filter(|&user| after.is_none_or(|after| &**user > after)).collect();
            assert_eq!(
                state.likers(post, Kind::LIKE, after, 700).iter().collect::<Vec<_>>(),
                rest[..700.min(rest.len())]
            );
        }
    }
}
