//! The users of a slot compared with a model: a map from post and user to the value of the like.

use proptest::prelude::*;

use super::*;
use crate::storage::user_set::NO_USER;

type Model = BTreeMap<(u32, u32), Value>;

/// A fast digest that is a sum like the real one, and differs for different entries.
fn hash(user: UserIndex, value: Value) -> Digest {
    let length = value.length();
    if length == CausalLength::UNTOUCHED {
        return Digest::default();
    }
    let mut bytes = [0; 16];
    bytes[..4].copy_from_slice(&user.0.wrapping_mul(0x9e37_79b9).to_le_bytes());
    bytes[8..12].copy_from_slice(&(length.value() as u32).wrapping_mul(0x85eb_ca6b).to_le_bytes());
    Digest::from_bytes(bytes)
}

/// Raises a like to this length. Some users have the time of the like, and times can be corrected.
fn raise(likers: &mut SlotLikers, model: &mut Model, post: u32, user: u32, to: u32) {
    let held = model.entry((post, user)).or_default();
    let before = likers.of(post).value(UserIndex(user));
    assert_eq!(before, *held, "user {user} of post {post}");
    assert_eq!(likers.of(post).length(UserIndex(user)), held.length());
    let time = Time::new((user ^ post).wrapping_mul(0x9e37_79b9) >> 30 << to);
    let to = Value::new(CausalLength::new(to.into()).unwrap(), time);
    if to > before {
        *held = to;
        let change = hash(UserIndex(user), to) - hash(UserIndex(user), before);
        likers.raise(post, UserIndex(user), (before, to), change, hash);
    }
}

fn check(likers: &SlotLikers, model: &Model) {
    for post in 0..likers.sets.len() as u32 {
        let of_post = model.range((post, 0)..=(post, u32::MAX));
        let expected: Vec<(UserIndex, Value)> =
            of_post.map(|(&(_, user), &value)| (UserIndex(user), value)).collect();
        let likers = likers.of(post);
        let mut entries = likers.entries();
        entries.sort_unstable();
        assert_eq!(entries, expected);
        assert_eq!(likers.entries_len(), expected.len());
        let liked = expected.iter().filter(|(_, value)| value.liked());
        let liked: Vec<Liker> = liked.map(|(user, value)| (user.0, value.at())).collect();
        assert_eq!(likers.likers(), liked);
        assert!(likers.users().iter().eq(liked.iter().map(|&(user, _)| user)));
        let mut times = Vec::new();
        likers.for_each_time(|time| times.push(time));
        assert!(times.iter().eq(liked.iter().map(|(_, time)| time)));
        for wanted in [None, Time::new(4)] {
            let at = liked.iter().filter(|&&(_, time)| time == wanted).copied();
            assert!(likers.likers_at(|time| time == wanted).into_iter().eq(at));
        }
        assert_eq!(likers.count() as usize, liked.len());
        assert_eq!(likers.digest().is_some(), expected.len() >= DIGEST_ENTRIES_MIN);
        if let Some(digest) = likers.digest() {
            assert_eq!(digest, expected.iter().map(|&(user, value)| hash(user, value)).sum());
        }
    }
}

fn some_posts() -> SlotLikers {
    let mut likers = SlotLikers::default();
    (0..6).for_each(|_| likers.push());
    likers
}

fn any_user() -> impl Strategy<Value = u32> {
    prop_oneof![0..30u32, 0..300_000u32, (NO_USER - 5)..NO_USER]
}

proptest! {
    #[test]
    fn a_slot_equals_a_map(steps in prop::collection::vec((0..6u32, any_user(), 1..5u32), 0..400)) {
        let (mut likers, mut model) = (some_posts(), Model::new());
        for (post, user, length) in steps {
            raise(&mut likers, &mut model, post, user, length);
        }
        check(&likers, &model);
        check(&likers.clone(), &model);
    }
}

/// The posts grow side by side, so that their lists move past each other again and again.
#[test]
fn posts_equal_the_map_in_every_form_of_a_set() {
    let (mut likers, mut model) = (some_posts(), Model::new());
    for n in 0..700u32 {
        for post in 0..6 {
            // Users like the posts in no order, and some remove their like at once.
            let user = (n * 7_919 + post * 31).wrapping_mul(0x9e37_79b9) >> 12;
            raise(&mut likers, &mut model, post, user, 1 + u32::from(n % 5 == 4));
        }
        if [2, 3, 4, 6, 7, 8, 9, 10, 254, 255, 256, 257, 320, 321].contains(&n) {
            check(&likers, &model);
        }
    }
    check(&likers, &model);
    let is_bitmap = |set: &PackedUserSet| matches!(set.unpack(), UserSet::Bitmap(_));
    assert!(likers.sets.iter().all(is_bitmap));
    let touched: Vec<(u32, u32)> = model.keys().copied().collect();
    for (post, user) in touched {
        raise(&mut likers, &mut model, post, user, 2 + user % 2);
    }
    check(&likers, &model);
}

/// The bytes that a list no longer needs are more than it can have as free bytes.
#[test]
fn all_users_of_a_long_list_can_remove_their_likes() {
    let (mut likers, mut model) = (some_posts(), Model::new());
    for length in [1, 2, 3] {
        for user in 0..LIST_USERS_MAX as u32 {
            raise(&mut likers, &mut model, 2, user * 1_000, length);
        }
        check(&likers, &model);
    }
}

/// So that reads of such a post don't have to compute it.
#[test]
fn a_post_from_which_all_likes_were_removed_still_stores_its_digest() {
    let (mut likers, mut model) = (some_posts(), Model::new());
    for user in 0..40 {
        raise(&mut likers, &mut model, 2, user, 1);
        raise(&mut likers, &mut model, 2, user, 2);
        check(&likers, &model);
    }
    assert_eq!(likers.of(2).count(), 0);
    raise(&mut likers, &mut model, 2, 7, 3);
    check(&likers, &model);
}

#[test]
fn the_holes_in_the_heap_are_bounded() {
    let (mut likers, mut model) = (SlotLikers::default(), Model::new());
    (0..40).for_each(|_| likers.push());
    for n in 0..200u32 {
        for post in 0..40 {
            raise(&mut likers, &mut model, post, n.wrapping_mul(0x9e37_79b9) >> 13, 1);
        }
        let lists = |set: &PackedUserSet| match set.unpack() {
            UserSet::List(list) => list.bytes(),
            _ => 0,
        };
        assert_eq!(likers.sets.iter().map(lists).sum::<usize>(), likers.heap_used);
        let bound = likers.heap_used + likers.heap_used / 8 + 1_100;
        assert!(likers.heap.capacity() <= bound, "{} for {}", likers.heap.capacity(), bound);
    }
    check(&likers, &model);
}
