//! The state: reads and writes, and the encodings for disk and peers.

use likewise_state::chunk::ChunkLoader;
use likewise_state::delta::Delta;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like};
use likewise_state::length::{Action, CausalLength};
use likewise_state::scope::Scope;
use likewise_state::sketch::{Sketch, SlotReader, UserHashes};
use likewise_state::slot::Slots;
use likewise_state::state::{Keys, State};
use likewise_state::top::Ranking;

use crate::callgrind::counted;
use crate::scenarios::{Scenario, TIMES, likes, names};

pub(super) const SCENARIOS: &[Scenario] = &[
    Scenario { name: "state: 100 likes, posts with 1", run: || like(Shape::SMALL, NEW_USERS) },
    Scenario { name: "state: 100 likes, a post with 100", run: || like(Shape::LIST, NEW_USERS) },
    Scenario { name: "state: 100 likes, a post with 5,000", run: || like(Shape::HOT, NEW_USERS) },
    Scenario { name: "state: 100 repeated likes, a post with 100", run: || like(Shape::LIST, 0) },
    Scenario { name: "state: 100 unlikes, a post with 100", run: unlike },
    Scenario { name: "state: 100 counts", run: count },
    Scenario { name: "state: 100 lookups, a post with 100", run: || length(Shape::LIST) },
    Scenario { name: "state: 100 lookups, a post with 5,000", run: || length(Shape::HOT) },
    Scenario { name: "state: the first page of 100 users, a post with 5,000", run: page },
    Scenario { name: "state: the first top 10 of 1,000 posts", run: top },
    Scenario { name: "state: the totals of 10,000 posts, half deleted", run: totals },
    Scenario { name: "state: a post with 1,000 kinds, deleted", run: delete_kinds },
    Scenario { name: "state: the digests of all slots", run: digests },
    Scenario { name: "state: a delta of 1,000 likes, written", run: write_delta },
    Scenario { name: "state: a delta of 1,000 likes, read and merged", run: merge_delta },
    Scenario { name: "state: chunks of 5,000 likes, written", run: write_chunks },
    Scenario { name: "state: chunks of 5,000 likes, read and merged", run: merge_chunks },
    Scenario { name: "state: 1,000 entries hashed for repair", run: hash },
    Scenario { name: "state: a sketch of 1,000 entries, 20 differ", run: sketch },
];

/// The number of the first user who is in none of the states.
const NEW_USERS: usize = 1_000_000;

/// The number of posts, and of likes for each.
#[derive(Clone, Copy)]
struct Shape {
    posts: usize,
    likes: usize,
}

impl Shape {
    /// The users of each post are a short list.
    const SMALL: Self = Self { posts: TIMES, likes: 1 };
    /// The users are a list, which can still take [`TIMES`] more.
    const LIST: Self = Self { posts: 1, likes: 100 };
    /// The users are a bitmap.
    const HOT: Self = Self { posts: 1, likes: 5_000 };
    /// The same number of likes for many posts.
    const MIXED: Self = Self { posts: 1_000, likes: 5 };

    /// A state of this shape.
    fn state(self) -> State {
        let state = State::new(Keys::for_tests());
        let numbers = (0..self.posts * self.likes).map(|n| (n % self.posts, n / self.posts));
        for like in likes(&names(numbers)) {
            let _ = state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
        }
        state
    }

    /// [`TIMES`] likes by as many users, from `first_user` on.
    fn more(self, first_user: usize) -> Vec<(String, String)> {
        names((0..TIMES).map(|n| (n % self.posts, first_user + n)))
    }
}

fn raise(state: &State, likes: &[Like<'_>], action: Action) -> usize {
    let raise = |&&like: &&_| state.raise(like, |held| held.length().target(action)).changed();
    likes.iter().filter(raise).count()
}

fn like(shape: Shape, first_user: usize) {
    let (state, names) = (shape.state(), shape.more(first_user));
    let likes = likes(&names);
    let changed = counted(|| raise(&state, &likes, Action::Like));
    assert_eq!(changed, if first_user == NEW_USERS { TIMES } else { 0 });
}

fn unlike() {
    let (state, names) = (Shape::LIST.state(), Shape::LIST.more(0));
    let likes = likes(&names);
    assert_eq!(counted(|| raise(&state, &likes, Action::Unlike)), TIMES);
}

fn count() {
    let (state, names) = (Shape::MIXED.state(), Shape::MIXED.more(0));
    let likes = likes(&names);
    let sum: u64 = counted(|| likes.iter().map(|like| state.count(like.post, Kind::LIKE)).sum());
    assert_eq!(sum, 500);
}

fn length(shape: Shape) {
    let (state, names) = (shape.state(), shape.more(0));
    let likes = likes(&names);
    let liked = counted(|| likes.iter().filter(|&&like| state.length(like).liked()).count());
    assert_eq!(liked, TIMES);
}

fn page() {
    let (state, names) = (Shape::HOT.state(), Shape::HOT.more(0));
    let post = likes(&names)[0].post;
    let page = counted(|| state.likers(post, Kind::LIKE, Some("user-3"), 100));
    assert_eq!((page.len(), page[0].as_str()), (100, "user-30"));
}

fn top() {
    let (state, names) = (Shape::MIXED.state(), Shape::MIXED.more(NEW_USERS));
    raise(&state, &likes(&names)[..10], Action::Like);
    let top = counted(|| state.top(&Ranking::first(Scope::everywhere(Kind::LIKE), 10)));
    assert!(top.len() == 10 && top.iter().all(|&(_, likes)| likes == 6));
}

fn totals() {
    let state = Shape { posts: 10_000, likes: 1 }.state();
    for like in likes(&names((0..5_000).map(|post| (post, 0)))) {
        state.change_floor(Floor::Post(like.post), FloorChange::Close, 0);
    }
    assert_eq!(
        counted(|| (state.totals().posts, state.liked_posts_total(&Slots::ALL))),
        (5_000, 5_000)
    );
}

fn delete_kinds() {
    let state = State::new(Keys::for_tests());
    let kinds: Vec<String> = (0..1_000).map(|number| format!("kind-{number}")).collect();
    let like = |kind| Like::new("post", kind, "user").expect("these are ids");
    let likes: Vec<Like<'_>> = kinds.iter().map(|kind| like(kind)).collect();
    raise(&state, &likes, Action::Like);
    counted(|| state.change_floor(Floor::Post(likes[0].post), FloorChange::Close, 0));
    assert_eq!(state.totals().likes, 0);
}

fn digests() {
    let state = Shape::MIXED.state();
    let digest = counted(|| state.root_digest());
    assert_eq!(digest, Shape::MIXED.state().root_digest());
}

fn delta(likes: &[Like<'_>]) -> Delta {
    let mut delta = Delta::default();
    likes.iter().for_each(|&like| delta.push(like, CausalLength::LIKED_ONCE));
    delta
}

fn write_delta() {
    let names = names((0..1_000).map(|n| (n / 5, n)));
    let likes = likes(&names);
    assert_eq!(counted(|| delta(&likes)).len(), 1_000);
}

fn merge_delta() {
    let (state, names) = (Shape::MIXED.state(), names((0..1_000).map(|n| (n / 5, NEW_USERS + n))));
    let bytes = delta(&likes(&names)).as_bytes().to_vec();
    let merged = counted(|| Delta::decode(bytes).map(|delta| state.merge_delta(&delta)));
    assert_eq!(merged, Ok(1_000));
}

fn write_chunks() {
    let state = Shape::MIXED.state();
    assert!(!counted(|| state.chunks().collect::<Vec<_>>()).is_empty());
}

fn merge_chunks() {
    let chunks: Vec<Vec<u8>> = Shape::MIXED.state().chunks().collect();
    let (state, mut loader) = (State::new(Keys::for_tests()), ChunkLoader::default());
    let loaded =
        counted(|| chunks.iter().map(|chunk| loader.load(&state, chunk)).sum::<Result<usize, _>>());
    assert_eq!(loaded, Ok(5_000));
}

/// Reads the only post of a state into a sketch.
fn sketch_of(state: &State) -> Sketch {
    let names = Shape::LIST.more(0);
    let mut reader = SlotReader::new(state, state.slot(likes(&names)[0].post));
    let (mut sketch, mut users) = (Sketch::new(7), UserHashes::default());
    while sketch.read(&mut reader, state, &mut users, usize::MAX) > 0 {}
    sketch
}

fn hash() {
    let state = Shape { posts: 1, likes: 1_000 }.state();
    assert_eq!(counted(|| sketch_of(&state)).entries().len(), 1_000);
}

/// Two nodes encode their sets, and one decodes the difference.
fn sketch() {
    let [mut ours, mut theirs] =
        [990, 1_010].map(|likes| sketch_of(&Shape { posts: 1, likes }.state()));
    let found = counted(|| {
        let size = Sketch::size_for(20.0);
        assert!(ours.encode(size, usize::MAX) && theirs.encode(size, usize::MAX));
        ours.decode(&theirs.take_symbols())
    });
    assert_eq!(found.map(|elements| elements.len()), Ok(20));
}
