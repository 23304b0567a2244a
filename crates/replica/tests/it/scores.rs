//! The rankings by score and of past periods of two shards are those of a plain model, whatever happens between two reads.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use likewise_replica::shards::query::{Tagged, answer, decode_answer, encode};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::Action;
use likewise_state::query::GlobalQuery;
use likewise_state::scope::Scope;
use likewise_state::slot::{SLOTS, Slots};
use likewise_state::state::{Keys, State};
use likewise_state::top::{PastRanking, ScoreRanking, Scored};
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

const KINDS: [&str; 4] = ["vote:up", "vote:down", "like", "flag"];

/// `kind`, `minus` and `prefix`. Only `a/1/` has so few posts that a search reads them all.
const RANKINGS: [(&str, &str, &str); 8] = [
    ("vote:up", "vote:down", ""),
    ("vote:up", "flag", ""),
    ("vote:up", "vote:down", "a"),
    ("vote:up", "vote:down", "a/1/"),
    ("*", "vote:down", ""),
    ("vote:", "vote:down", "a/"),
    ("like", "vote:", ""),
    ("flag", "like", ""),
];

/// Further rankings for past periods. An empty `minus` means that nothing counts against a post.
const PLAIN_RANKINGS: [(&str, &str, &str); 3] =
    [("vote:up", "", ""), ("*", "", "a/"), ("vote:", "", "a/1/")];

/// The likes of the model have times from 1 to this.
const LAST_SECOND: u32 = 20;

#[derive(Clone, Debug)]
enum Step {
    /// Likes or unlikes of a range of users on a range of posts, with a kind, at a few times from this one on.
    Write(Action, [u32; 2], [u32; 2], usize, u32),
    /// Removes the likes of a group or a kind from a range of posts.
    Clear([u32; 2], &'static str),
    Delete(u32),
    Erase(u32),
}

fn any_step() -> impl Strategy<Value = Step> {
    let few = || (0..6u32, 1..4u32).prop_map(<[u32; 2]>::from);
    let many_posts = || (0..100u32, prop_oneof![1..60u32, 1..900u32]).prop_map(<[u32; 2]>::from);
    let many_users = (0..10u32, 1..40u32).prop_map(<[u32; 2]>::from);
    let ranges = prop_oneof![1 => (few(), many_users), 3 => (many_posts(), few())];
    let action = prop_oneof![2 => Just(Action::Like), 1 => Just(Action::Unlike)];
    let kind = prop_oneof![4 => Just(0), 4 => Just(1), 1 => Just(2), 1 => Just(3)];
    let write = (action, ranges, kind, 1..LAST_SECOND - 1);
    let cleared = prop::sample::select(vec!["vote:", "flag", "like"]);
    prop_oneof![
        12 => write.prop_map(|(action, (posts, users), kind, at)| Step::Write(action, posts, users, kind, at)),
        2 => (many_posts(), cleared).prop_map(|(posts, kinds)| Step::Clear(posts, kinds)),
        1 => (0..6u32).prop_map(Step::Delete),
        1 => (0..8u32).prop_map(Step::Erase),
    ]
}

/// A period that begins within the times of the model. It may be empty, or end after the last like.
fn any_period() -> impl Strategy<Value = RangeInclusive<u32>> {
    (2..LAST_SECOND, 0..12u32, any::<bool>()).prop_map(|(since, length, has_start)| {
        let first = if has_start { since } else { 1 };
        first..=since + length - 1
    })
}

fn post(number: u32) -> String {
    match number % 3 {
        0 => format!("post-{number}"),
        _ => format!("a/{}/{number}", number % 7),
    }
}

fn numbers([first, count]: [u32; 2]) -> std::ops::Range<u32> {
    first..first + count
}

/// Two shards, and the likes that they should have.
struct Site {
    shards: [(State, Slots); 2],
    /// The time of each like, by post, kind and user.
    model: BTreeMap<(String, &'static str, u32), u32>,
    deleted: Vec<String>,
    erased: Vec<u32>,
}

impl Site {
    fn new() -> Self {
        let shard =
            |parity| (State::new(Keys::for_tests()), (parity..SLOTS).step_by(2).collect::<Slots>());
        Self {
            shards: [shard(0), shard(1)],
            model: BTreeMap::new(),
            deleted: Vec::new(),
            erased: Vec::new(),
        }
    }

    /// The states that have a post. As in the middle of a move, the second shard also has some posts of the first one.
    fn holders(&self, post: PostId<'_>) -> impl Iterator<Item = &State> + use<'_> {
        let slot = self.shards[0].0.slot(post);
        let holds = move |slots: &Slots| slots.contains(slot) || slot.is_multiple_of(8);
        self.shards.iter().filter(move |(_, slots)| holds(slots)).map(|(state, _)| state)
    }

    fn apply(&mut self, step: &Step) {
        match *step {
            Step::Write(action, posts, users, kind, at) => {
                for number in numbers(posts) {
                    for user in numbers(users) {
                        self.write(action, post(number), KINDS[kind], user, at + number % 3);
                    }
                }
            }
            Step::Clear(posts, kinds) => {
                let cleared = Vec::from_iter(numbers(posts).map(post));
                for post in cleared.iter().map(|post| PostId::new(post).unwrap()) {
                    let floor = Floor::Kind(post, Kind::new_or_group(kinds).unwrap());
                    for state in self.holders(post) {
                        state.change_floor(floor, FloorChange::Clear, 0);
                    }
                }
                self.model.retain(|(post, kind, _), _| {
                    !(kind.starts_with(kinds) && cleared.contains(post))
                });
            }
            Step::Delete(number) => {
                let deleted = post(number);
                let id = PostId::new(&deleted).unwrap();
                for state in self.holders(id) {
                    state.change_floor(Floor::Post(id), FloorChange::Close, 0);
                }
                self.model.retain(|(post, ..), _| *post != deleted);
                self.deleted.push(deleted);
            }
            Step::Erase(erased) => {
                let id = format!("user-{erased}");
                for (state, _) in &self.shards {
                    state.change_floor(
                        Floor::User(UserId::new(&id).unwrap()),
                        FloorChange::Close,
                        0,
                    );
                }
                self.model.retain(|&(.., user), _| user != erased);
                self.erased.push(erased);
            }
        }
    }

    fn write(&mut self, action: Action, post: String, kind: &'static str, user: u32, at: u32) {
        if self.deleted.contains(&post) || self.erased.contains(&user) {
            return;
        }
        let user_id = format!("user-{user}");
        let like = Like::new(&post, kind, &user_id).unwrap();
        for state in self.holders(like.post) {
            let target =
                |held: Value| Some(Value::new(held.length().target(action)?, Time::new(at)));
            let _ = state.write(like, target);
        }
        if action == Action::Unlike {
            self.model.remove(&(post, kind, user));
            return;
        }
        // A vote replaces the user's other vote.
        for other in KINDS.into_iter().filter(|&other| other != kind) {
            if kind.starts_with("vote:") && other.starts_with("vote:") {
                self.model.remove(&(post.clone(), other, user));
            }
        }
        // Of two times for the same like, the earlier one wins.
        let time = self.model.entry((post, kind, user)).or_insert(at);
        *time = at.min(*time);
    }

    /// The whole ranking of the model.
    fn expected(
        &self,
        (kinds, minus, prefix): (&str, &str, &str),
        seconds: &RangeInclusive<u32>,
    ) -> Vec<Scored> {
        let mut counts = BTreeMap::<&str, (u64, i64)>::new();
        for ((post, kind, _), _) in self.model.iter().filter(|&(_, at)| seconds.contains(at)) {
            let (likes, score) = counts.entry(post).or_default();
            if !minus.is_empty() && kind.starts_with(minus) {
                *score -= 1;
            } else if kinds == "*" || kind.starts_with(kinds) {
                *likes += 1;
                *score += 1;
            }
        }
        counts.retain(|post, (likes, _)| post.starts_with(prefix) && *likes > 0);
        let scored = |(post, (likes, score)): (&str, _)| Scored { post: post.into(), likes, score };
        let mut all = Vec::from_iter(counts.into_iter().map(scored));
        all.sort_by_key(|scored| Reverse(scored.score));
        all
    }

    /// Asks both shards, as a node does.
    fn ask(&self, ranking: &(impl Tagged + GlobalQuery<Answer = Vec<Scored>>)) -> Vec<Scored> {
        let answers = self.shards.iter().map(|(state, slots)| {
            decode_answer(&answer(&encode(ranking), state, slots, true).unwrap().unwrap()).unwrap()
        });
        ranking.combine(answers.collect())
    }

    /// Compares the rankings of all times and of a period until now.
    fn check(&self) {
        for names in RANKINGS {
            for since in [0, 9] {
                self.check_pages(names, since..=LAST_SECOND, |ranking| self.ask(&ranking));
            }
        }
    }

    /// Compares the rankings of a past period.
    fn check_past(&self, seconds: &RangeInclusive<u32>) {
        for names in RANKINGS.into_iter().chain(PLAIN_RANKINGS) {
            self.check_pages(names, seconds.clone(), |ranking| self.ask(&PastRanking(ranking)));
        }
    }

    /// Compares the first page, the second page and the last page of a ranking. Seconds from 0 on mean all times.
    fn check_pages(
        &self,
        names @ (kinds, minus, prefix): (&str, &str, &str),
        seconds: RangeInclusive<u32>,
        ask: impl Fn(ScoreRanking<'_>) -> Vec<Scored>,
    ) {
        let all = self.expected(names, &seconds);
        let ends = Time::new(*seconds.start()).zip(Time::new(*seconds.end()));
        let limit = 5;
        for start in [0, limit.min(all.len()), all.len().saturating_sub(3)] {
            let last = start.checked_sub(1).map(|last| &all[last]);
            let ranking = ScoreRanking {
                scope: Scope::new(prefix, Kinds::new(kinds).unwrap()),
                minus: (!minus.is_empty()).then(|| Kinds::new(minus).unwrap()),
                times: ends.map(|(from, to)| from..=to),
                after: last.map(|last| (last.post.as_str(), last.score)),
                limit,
            };
            let page = &all[start..all.len().min(start + limit)];
            assert_eq!(ask(ranking), page, "{names:?} in {seconds:?}, from {start}");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, max_shrink_iters: 200, ..ProptestConfig::default() })]

    #[test]
    fn two_shards_rank_by_score_as_the_model_does(steps in prop::collection::vec(any_step(), 1..16)) {
        let mut site = Site::new();
        for step in &steps {
            site.apply(step);
            site.check();
        }
    }

    #[test]
    fn two_shards_rank_a_past_period_as_the_model_does(steps in prop::collection::vec((any_step(), any_period()), 4..20)) {
        let mut site = Site::new();
        for (step, period) in &steps {
            site.apply(step);
            site.check_past(period);
        }
    }
}

/// The upvotes of such a post have not changed, and it was not among the best posts at the last read.
#[test]
fn a_post_rises_when_its_downvotes_are_taken_back() {
    let mut site = Site::new();
    site.apply(&Step::Write(Action::Like, [0, 900], [0, 2], 0, 1));
    site.apply(&Step::Write(Action::Like, [700, 1], [0, 9], 0, 1));
    site.apply(&Step::Write(Action::Like, [700, 1], [10, 9], 1, 1));
    site.check();
    site.apply(&Step::Write(Action::Unlike, [700, 1], [10, 9], 1, 1));
    assert_eq!(
        site.expected(RANKINGS[0], &(0..=LAST_SECOND))[0],
        Scored { post: post(700), likes: 9, score: 9 }
    );
    site.check();
}
