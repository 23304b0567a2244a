//! Reading many posts together gives the same answers as reading each like by itself.

use likewise_state::floor::Floor;
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::CausalLength;
use likewise_state::query::kinds::PostBatchKinds;
use likewise_state::query::post_batch::PostBatch;
use likewise_state::query::{Query, SHORT_WORK_MAX};
use likewise_state::state::lookups::Lookup;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

const KINDS: [&str; 4] = ["like", "+1", "vote:up", "vote:down"];

/// Low numbers are the most frequent ones.
fn popular(rng: &mut SmallRng, len: u32) -> u32 {
    let below = rng.random_range(0..len);
    rng.random_range(0..=below * below / len)
}

fn post(rng: &mut SmallRng) -> String {
    let number = popular(rng, 3_000);
    if number.is_multiple_of(3) {
        format!("post-{number}")
    } else {
        format!("{}/{number}", number % 7)
    }
}

fn user(rng: &mut SmallRng) -> String {
    format!("user-{}", popular(rng, 5_000))
}

/// Likes, unlikes and votes on posts of all sizes, by users with few and with many entries. Some posts and users are cleared.
fn busy_state(rng: &mut SmallRng) -> State {
    let state = State::new(Keys::for_tests());
    for step in 0..40_000 {
        let (post, user) = (post(rng), user(rng));
        let like = Like::new(&post, KINDS[popular(rng, 7) as usize % 4], &user).unwrap();
        let length = CausalLength::new(rng.random_range(1..=5)).unwrap();
        let at = Time::new(step + 1).filter(|_| length.liked());
        let _ = state.raise(like, |_| Some(Value::new(length, at)));
        if step % 500 == 0 {
            let floor = if rng.random() { Floor::Post(like.post) } else { Floor::User(like.user) };
            state.merge_entry(floor.into(), CausalLength::new(2).unwrap().into(), |_, _, _| {});
        }
    }
    state.settle();
    state
}

#[test]
fn a_feed_has_the_count_and_the_like_of_each_post() {
    let rng = &mut SmallRng::seed_from_u64(1);
    let state = busy_state(rng);
    let mut likes_found = 0;
    for round in 0..400 {
        let viewer = user(rng);
        let ids = Vec::from_iter((0..[1, 2, 50, 150][round % 4]).map(|_| (post(rng), user(rng))));
        let lookups = ids.iter().map(|(post, other)| {
            let user = [Some(&viewer), Some(&viewer), Some(other), None]
                [rng.random_range(0..=round % 7 % 4)];
            let user = user.map(|user| UserId::new(user).unwrap());
            Lookup { post: PostId::new(post).unwrap(), user, needs_time: true }
        });
        let lookups = Vec::from_iter(lookups);
        let kind = Kind::new(KINDS[rng.random_range(0..4)]).unwrap();
        let mut found = Vec::new();
        state.look_up(&lookups, |&lookup| lookup, kind, |_, answer| found.push(answer));
        assert_eq!(found.len(), lookups.len());
        for (&Lookup { post, user, .. }, found) in lookups.iter().zip(found) {
            let value = user.map(|user| state.value(Like { post, kind, user })).unwrap_or_default();
            assert_eq!((found.likes, found.value), (state.count(post, kind), value), "{post:?}");
            likes_found += usize::from(value.liked());
        }
    }
    assert!(likes_found > 20, "only {likes_found} likes");
}

#[test]
fn a_feed_of_all_kinds_has_each_kind_of_each_post() {
    let rng = &mut SmallRng::seed_from_u64(2);
    let state = busy_state(rng);
    let names = Vec::from_iter((0..100).map(|number| format!("kind-{number}")));
    for name in &names {
        let _ = state.raise(Like::new("post-0", name, "user-0").unwrap(), |_| {
            Some(CausalLength::LIKED_ONCE)
        });
    }
    for _ in 0..100 {
        let (ids, user) = (Vec::from_iter((0..70).map(|_| post(rng))), user(rng));
        let posts = Vec::from_iter(ids.iter().map(|post| PostId::new(post).unwrap()));
        let user = UserId::new(&user).unwrap();
        let feed = state.kinds_of_each(&posts, Kinds::ALL, Some(user));
        assert_eq!(feed.len(), posts.len());
        for (&post, found) in posts.iter().zip(feed) {
            for name in KINDS.into_iter().chain(names.iter().map(String::as_str)) {
                let (value, likes) =
                    state.value_and_count(Like { post, kind: Kind::new(name).unwrap(), user });
                match found.kinds.iter().find(|kind| kind.kind == name) {
                    Some(kind) => {
                        assert_eq!((kind.value, kind.likes), (value, likes), "{post:?} {name}")
                    }
                    None => assert_eq!(likes, 0, "{post:?} {name}"),
                }
            }
        }
    }
}

#[test]
fn a_feed_of_a_post_with_thousands_of_kinds_is_a_long_read() {
    let state = State::new(Keys::for_tests());
    let posts = vec![PostId::new("post").unwrap(); 2];
    let kind = PostBatchKinds { kinds: Kinds::ALL, newest: 0 };
    let batch = PostBatch { posts, kind, user: None, among: None, names_max: 0 };
    for number in 0..SHORT_WORK_MAX {
        assert_eq!(batch.work(&state) > SHORT_WORK_MAX, 2 * (1 + number) > SHORT_WORK_MAX);
        let name = format!("kind-{number}");
        let _ = state
            .raise(Like::new("post", &name, "ann").unwrap(), |_| Some(CausalLength::LIKED_ONCE));
    }
    let loaded = crate::image::load(&crate::image::write(&state), Keys::for_tests()).unwrap();
    assert!(batch.work(&loaded) > SHORT_WORK_MAX);
}
