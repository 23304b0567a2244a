//! Pages of a long list, the newest like first, while likes come and go.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use likewise_state::by_time::TimedUser;
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::length::Action;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};

/// More than the state searches for each page.
const USERS: u32 = 25_000;

const PAGE: usize = 300;

/// The present time, in seconds. Several likes have the same time, or none.
const NOW: u32 = 5_000;

/// A post, and who should like it since when.
struct Hot {
    state: State,
    likes: BTreeMap<String, Option<Time>>,
    random: u32,
}

impl Hot {
    fn random(&mut self, below: u32) -> u32 {
        self.random = self.random.wrapping_mul(0x0019_660d).wrapping_add(0x3c6e_f35f);
        ((u64::from(self.random) * u64::from(below)) >> 32) as u32
    }

    fn write(&mut self, user: u32, action: Action, at: u32) {
        let name = format!("user-{user}");
        let like = Like::new("hot", "like", &name).unwrap();
        let target = |held: Value| {
            let length = held.length().target(action).filter(|&length| length > held.length());
            length.map(|length| Value::new(length, Time::new(at)))
        };
        let after = self.state.raise(like, target).after;
        self.likes.remove(&name);
        if after.liked() {
            self.likes.insert(name, after.at());
        }
    }

    /// The users after this one, according to the model.
    fn page(&self, after: Option<(Option<Time>, &str)>) -> Vec<TimedUser> {
        let is_after = |(user, at): &(&String, &Option<Time>)| {
            after.is_none_or(|(time, last)| (Reverse(**at), user.as_str()) > (Reverse(time), last))
        };
        let mut users: Vec<_> = self.likes.iter().filter(is_after).collect();
        users.sort_unstable_by_key(|&(user, &at)| (Reverse(at), user));
        users.into_iter().take(PAGE).map(|(user, &at)| (user.clone(), at)).collect()
    }
}

#[test]
fn each_page_has_the_users_who_like_the_post_when_it_is_read() {
    let mut hot = Hot { state: State::new(Keys::for_tests()), likes: BTreeMap::new(), random: 1 };
    for user in 0..USERS {
        let at = hot.random(NOW);
        hot.write(user, Action::Like, at);
    }
    let mut last: Option<TimedUser> = None;
    for number in 0.. {
        let after = last.as_ref().map(|(user, at)| (*at, user.as_str()));
        let page = hot.state.newest(PostId::new("hot").unwrap(), Kind::LIKE, after, PAGE);
        assert_eq!(page, hot.page(after), "page {number}");
        let first = hot.state.newest(PostId::new("hot").unwrap(), Kind::LIKE, None, PAGE);
        assert_eq!(first, hot.page(None), "the newest after page {number}");
        if page.len() < PAGE {
            assert!(number > 50);
            break;
        }
        last = page.last().cloned();
        for _ in 0..20 {
            let [unliked, liked] = [0; 2].map(|_| hot.random(USERS + 500));
            hot.write(unliked, Action::Unlike, 0);
            hot.write(liked, Action::Like, NOW + number);
        }
        if number % 5 == 3 {
            // A like that comes in late.
            let at = hot.random(NOW);
            hot.write(USERS + 500 + number, Action::Like, at);
        }
    }
}

/// As after an update from release 0.1.0, which knew no times, and after a bulk write without times.
#[test]
fn pages_are_whole_if_thousands_of_likes_have_the_same_time() {
    for (users, at) in [(3_000, 0), (USERS, NOW)] {
        let mut hot =
            Hot { state: State::new(Keys::for_tests()), likes: BTreeMap::new(), random: 1 };
        (0..users).for_each(|user| hot.write(user, Action::Like, at));
        let (mut last, mut read): (Option<TimedUser>, usize) = (None, 0);
        while read < users as usize {
            let after = last.as_ref().map(|(user, at)| (*at, user.as_str()));
            let page = hot.state.newest(PostId::new("hot").unwrap(), Kind::LIKE, after, PAGE);
            assert_eq!(page, hot.page(after), "after {read} users");
            assert_eq!(hot.state.work_by_time(PostId::new("hot").unwrap(), Kind::LIKE), 0);
            read += page.len();
            last = page.last().cloned();
        }
    }
}
