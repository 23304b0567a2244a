//! The steps of a story: what a user sends, how a request can end, and what must stand afterwards.

use std::time::Duration;

use likewise_replica::request::answer::Durable;
use likewise_replica::request::error::RequestError;
use likewise_replica::request::write::{Refusal, Writes};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like};
use likewise_state::length::{Action, CausalLength};

use crate::model::{KIND, RETURNING_POSTS, Violation};
use crate::rng::Rng;

const GROUP: &str = "vote:";

const CHOICES: [&str; 2] = ["vote:down", "vote:up"];

/// The wall clock at the start of a run. The clocks of these requests agree, so that each clear covers all earlier clicks.
const CLOCK_START: Duration = Duration::from_secs(1_000_000_000);

/// A story, by the numbers of its post and its user. Users with odd numbers vote, and the others like.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Story {
    pub(super) post: usize,
    pub(super) user: usize,
}

/// A like or an unlike without `seen`. The kind of an unlike can be the group.
#[derive(Clone, Copy, Debug)]
pub(super) struct Click {
    pub(super) kind: &'static str,
    action: Action,
}

/// Whose floor changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owner {
    Post,
    User,
}

/// One write.
#[derive(Clone, Copy, Debug)]
pub(super) enum Act {
    Click(Click),
    Floor(Owner, FloorChange),
}

/// One or two requests, each with its writes. They reach one node at the same moment, and in this order.
#[derive(Debug)]
pub(super) struct Step(Vec<Vec<Act>>);

/// How a request has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    Acknowledged,
    /// The node has refused a like, because the post or the user is deleted.
    Deleted(Owner),
    NothingDone,
    Unknown,
}

/// What must stand after a step.
#[derive(Clone, Copy, Debug)]
pub(super) enum Wish {
    Of(Click),
    /// The user has no like.
    Cleared,
}

impl Story {
    const fn kinds(self) -> &'static [&'static str] {
        if self.user % 2 == 1 { &CHOICES } else { &[KIND] }
    }

    /// Calls `call` with the like of this kind.
    pub(super) fn with_like<T>(self, kind: &str, call: impl FnOnce(Like<'_>) -> T) -> T {
        let user = format!("clicker-{}-{}", self.post, self.user);
        let like = Like::new(RETURNING_POSTS[self.post], KIND, &user).expect("these are ids");
        call(Like { kind: Kind::new_or_group(kind).expect("it is a kind or a group"), ..like })
    }
}

impl Click {
    fn draw(rng: &mut Rng, story: Story) -> Self {
        let kind = *rng.choose(story.kinds());
        if rng.chance(0.55) {
            return Self { kind, action: Action::Like };
        }
        let is_of_group = kind != KIND && rng.chance(0.5);
        Self { kind: if is_of_group { GROUP } else { kind }, action: Action::Unlike }
    }

    pub(super) fn is_of_group(self) -> bool {
        self.kind == GROUP
    }

    pub(super) fn likes(self) -> bool {
        self.action == Action::Like
    }
}

impl Step {
    pub(super) fn of(act: Act) -> Self {
        Self(vec![vec![act]])
    }

    /// Any step. Only a step that `may_overlap` has two requests.
    pub(super) fn draw(rng: &mut Rng, story: Story, may_overlap: bool, has_floors: bool) -> Self {
        let first = Act::Click(Click::draw(rng, story));
        let second = Act::Click(Click::draw(rng, story));
        let owner = if rng.chance(0.3) { Owner::Post } else { Owner::User };
        let clear = Act::Floor(owner, FloorChange::Clear);
        match rng.below(100) {
            0..8 => Self(vec![vec![first, second]]),
            8..20 if may_overlap => Self(vec![vec![first], vec![second]]),
            20..25 if may_overlap && has_floors => Self(vec![vec![first], vec![clear]]),
            25..30 if has_floors => Self::of(clear),
            30 if has_floors => Self::of(Act::Floor(owner, FloorChange::Close)),
            _ => Self::of(first),
        }
    }

    /// The click, if the step has nothing else.
    pub(super) fn only_click(&self) -> Option<Click> {
        match self.0.concat()[..] {
            [Act::Click(click)] => Some(click),
            _ => None,
        }
    }

    pub(super) fn last_act(&self) -> Act {
        *self.0.iter().flatten().last().expect("a step has a write")
    }

    /// The one click that says what must stand after this step, whose last write is `last`.
    pub(super) fn deciding_click(&self, last: Click) -> Click {
        let [Act::Click(first), _] = self.0.concat()[..] else { return last };
        if last.likes() || !CHOICES.contains(&last.kind) {
            return last;
        }
        // The unlike of one choice leaves the effect of the first click on the other choice.
        if first.likes() && first.kind != last.kind {
            first
        } else if first.likes() || first.is_of_group() {
            Click { kind: GROUP, ..last }
        } else {
            last
        }
    }

    /// The writes of each request, if the step begins now.
    pub(super) fn writes(&self, story: Story, now: Duration) -> Vec<Writes> {
        let of_request = |acts: &Vec<Act>| {
            let mut writes = Writes::default();
            acts.iter().for_each(|act| act.push(story, &mut writes));
            writes.made_at_micros((CLOCK_START + now).as_micros() as u64)
        };
        self.0.iter().map(of_request).collect()
    }
}

impl Act {
    fn push(self, story: Story, writes: &mut Writes) {
        match self {
            // The unlikes of the other users are those of a kind that takes no new likes.
            Self::Click(Click { kind, action: Action::Unlike }) if story.user % 4 != 3 => {
                story.with_like(kind, |like| writes.push_stored_unlike(like, None));
            }
            Self::Click(Click { kind, action }) => {
                story.with_like(kind, |like| writes.push(like, action, None, None));
            }
            Self::Floor(owner, change) => story.with_like(KIND, |like| {
                let floor = match owner {
                    Owner::Post => Floor::Post(like.post),
                    Owner::User => Floor::User(like.user),
                };
                writes.push_floor(floor, change, Writes::NOW);
            }),
        }
    }
}

impl Ending {
    pub(super) fn of(result: &Result<Durable, RequestError>) -> Self {
        use RequestError::{Overloaded, ShardOverloaded, ShardUnreachable, TooFewCopies};
        match result.as_ref().map(|durable| &durable.outcomes[..]) {
            Ok(outcomes) if outcomes.iter().all(Result::is_ok) => Self::Acknowledged,
            Ok([Err(Refusal::PostDeleted)]) => Self::Deleted(Owner::Post),
            Ok([Err(Refusal::UserErased)]) => Self::Deleted(Owner::User),
            Err(Overloaded | ShardOverloaded(_) | ShardUnreachable(_) | TooFewCopies(_)) => {
                Self::NothingDone
            }
            _ => Self::Unknown,
        }
    }
}

impl Wish {
    /// Checks that the wish stands, if the likes of its story have these versions.
    pub(super) fn check(
        self,
        story: Story,
        version: impl Fn(Like<'_>) -> CausalLength,
    ) -> Result<(), Violation> {
        for &kind in story.kinds() {
            let must_be_liked = match self {
                Self::Of(click) if click.kind == kind => click.likes(),
                // The unlike of one choice says nothing about the other choice.
                Self::Of(click) if !click.is_of_group() && !click.likes() => continue,
                Self::Of(_) | Self::Cleared => false,
            };
            let found = story.with_like(kind, &version);
            if found.liked() != must_be_liked {
                return Err(format!("{story:?}: after {self:?}, {kind} is at {found}"));
            }
        }
        Ok(())
    }
}
