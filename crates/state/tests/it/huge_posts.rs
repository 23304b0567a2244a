//! Reads of posts with so many likes that readers work on copies.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use likewise_state::chunk::{ChunkLoader, ChunkWriter};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::Action;
use likewise_state::scope::Scope;
use likewise_state::sketch::salted;
use likewise_state::state::{Keys, State};
use likewise_state::top::Ranking;
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

const POSTS: [&str; 3] = ["star/viral", "star/hit", "star/small"];

/// A state, and for each post the second in which each user has liked it.
struct Site {
    state: State,
    model: [BTreeMap<String, u32>; 3],
    random: u64,
}

fn post(number: usize) -> PostId<'static> {
    PostId::new(POSTS[number]).unwrap()
}

fn time(seconds: u32) -> Time {
    Time::new(seconds).unwrap()
}

impl Site {
    fn new(seed: u64) -> Self {
        let mut site =
            Self { state: State::new(Keys::for_tests()), model: Default::default(), random: seed };
        site.change(200_000);
        assert!(site.model[0].len() > 70_000 && site.model[1].len() > 33_000);
        site
    }

    fn below(&mut self, end: u32) -> u32 {
        self.random = salted(self.random, 1);
        (self.random % u64::from(end)) as u32
    }

    /// Likes and unlikes at random, and erases a few users.
    fn change(&mut self, steps: usize) {
        for _ in 0..steps {
            let user = format!("user-{}", self.below(300_000));
            let id = UserId::new(&user).unwrap();
            if self.below(500) == 0 {
                self.state.change_floor(Floor::User(id), FloorChange::Close, 1);
                self.model.iter_mut().for_each(|likes| _ = likes.remove(&user));
                continue;
            }
            let number = [0, 0, 0, 0, 0, 0, 1, 1, 1, 2][self.below(10) as usize];
            let action = if self.below(8) == 0 { Action::Unlike } else { Action::Like };
            let second = 1 + self.below(1_000);
            let like = Like { post: post(number), kind: Kind::LIKE, user: id };
            let is_new = self.model[number].contains_key(&user) == (action == Action::Unlike);
            let target =
                |held: Value| Some(Value::new(held.length().target(action)?, Some(time(second))));
            if is_new && self.state.write(like, target).deleted.is_none() {
                match action {
                    Action::Like => self.model[number].insert(user, second),
                    Action::Unlike => self.model[number].remove(&user),
                };
            }
        }
        self.state.settle();
    }

    fn likes_within(&self, number: usize, first: u32, last: u32) -> u64 {
        self.model[number].values().filter(|&&second| first <= second && second <= last).count()
            as u64
    }

    fn check_reads(&self, first: u32) {
        let history = self.state.history(post(0), Kinds::ALL, &[time(first), time(900)], time(990));
        assert_eq!(history, [self.likes_within(0, first, 899), self.likes_within(0, 900, 990)]);

        let top: Vec<_> = (0..3)
            .map(|number| (POSTS[number].to_owned(), self.likes_within(number, first, 990)))
            .collect();
        for scope in [
            Scope::everywhere(Kind::LIKE),
            Scope::everywhere(Kinds::ALL),
            Scope::new("star/", Kind::LIKE),
        ] {
            let ranking =
                Ranking { times: Some(time(first)..=time(990)), ..Ranking::first(scope, 2) };
            assert_eq!(self.state.top(&ranking), top[..2]);
            assert_eq!(
                self.state.top(&Ranking { after: Some((POSTS[0], top[0].1)), ..ranking }),
                top[1..]
            );
            let sum: u64 = top.iter().map(|(_, likes)| likes).sum();
            assert_eq!(self.state.history_of_scope(scope, &[time(first)], time(990)), [sum]);
        }

        let likes = &self.model[0];
        assert!(
            self.state.likers(post(0), Kind::LIKE, None, likes.len() + 1).iter().eq(likes.keys())
        );
        assert_eq!(self.state.listing(post(0), Kind::LIKE).len(), likes.len());
        let friends =
            self.state.friends(likes.keys().step_by(100).map(|user| UserId::new(user).unwrap()));
        assert_eq!(
            self.state.liked_by(post(0), Kind::LIKE, &friends, 1).0,
            likes.len().div_ceil(100) as u64
        );
        let mut newest: Vec<_> =
            likes.iter().map(|(user, &second)| (user.clone(), Some(time(second)))).collect();
        newest.sort_by_key(|&(_, at)| Reverse(at));
        assert_eq!(self.state.newest(post(0), Kind::LIKE, None, 500), newest[..500]);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2))]

    #[test]
    fn histories_rankings_and_lists_follow_the_model(seed: u64, firsts in prop::array::uniform3(1..899u32)) {
        let mut site = Site::new(seed);
        for first in firsts {
            site.check_reads(first);
            site.change(10_000);
        }
        prop_assert!(site.state.cache_bytes() > 1 << 20);
        site.state.drop_caches();
        site.change(1_000);
        site.check_reads(firsts[2]);
    }

    #[test]
    fn a_transfer_has_the_likes_of_its_first_moment_whatever_happens_between_its_chunks(seed: u64) {
        let mut site = Site::new(seed);
        let mut expected = site.model[0].clone();
        let copy = State::new(Keys::for_tests());
        let mut writer = ChunkWriter::default();
        let mut loader = ChunkLoader::default();
        writer.begin(&site.state, site.state.slot(post(0)));
        while let Some(chunk) = writer.next_of_slot(&site.state).or_else(|| writer.finish()) {
            loader.load(&copy, &chunk).unwrap();
            site.change(2_000);
        }
        // A user who was erased meanwhile may be left out.
        let remains = |user: &String| !site.state.is_erased(UserId::new(user).unwrap());
        expected.retain(|user, _| remains(user));
        let copied = copy.likers(post(0), Kind::LIKE, None, 300_000);
        prop_assert!(copied.into_iter().filter(remains).eq(expected.into_keys()));
    }
}
