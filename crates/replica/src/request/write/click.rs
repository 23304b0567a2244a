//! Plain clicks: the likes and unlikes without `seen`.
//!
//! A write with `seen` names its target, and has the same effect at any node and at any time. A plain click only names a
//! wish, and the node computes the target from what it knows. So a plain click can miss its aim in two ways: at a node
//! that lacks the user's previous click, and when it runs after the user's next click. This module has the questions that a
//! node asks about a single write to prevent both. [`crate::replication`] acts on the answers.

use likewise_state::exclusive;
use likewise_state::floor::{Floor, FloorChange, Floors};
use likewise_state::id::Like;
use likewise_state::length::Action;
use likewise_state::mistake;
use likewise_state::state::State;
use likewise_state::value::{Time, Value};

use super::{Change, Write, Writes, Written};

impl Writes {
    /// Whether any write is a like or an unlike without `seen`.
    #[must_use]
    pub fn has_plain_click(&self) -> bool {
        self.iter().any(Write::is_plain_click)
    }
}

impl Write<'_> {
    /// Whether this is a like or an unlike without `seen`. A like with a condition counts too.
    pub(crate) const fn is_plain_click(self) -> bool {
        matches!(
            self,
            Self::Like(_, Change::Action { seen: None, .. } | Change::Conditional { .. })
        )
    }

    /// Whether this is a click, with or without `seen`, and the state no longer has the value of its outcome.
    ///
    /// The writes of a restore, writes that yield and writes [anew](super::Anew) are no clicks. They run only once.
    pub(crate) fn is_outdated(self, written: &Written, state: &State) -> bool {
        let Self::Like(like, Change::Action { .. } | Change::Conditional { .. }) = self else {
            return false;
        };
        present_value(like, state) != written.value
    }

    /// Whether the state fulfils the wish of this click already, so that the click would change nothing.
    pub(crate) fn is_met(self, state: &State, now: Option<Time>) -> bool {
        let Self::Like(like, change) = self else { return false };
        let held = present_value(like, state);
        change.target(held, Floors::default(), now).is_ok_and(|target| target <= held)
    }

    /// The same write, but a plain unlike no longer stores an entry where it finds none.
    pub(crate) const fn without_storing(self) -> Self {
        match self {
            Self::Like(like, Change::Action { is_stored: true, seen: None, .. }) => {
                Self::Like(like, Change::action(Action::Unlike, None, None))
            }
            _ => self,
        }
    }

    /// The write that raises this vote from `value` to the next round, and keeps its time.
    pub(crate) fn lifted_from(self, value: Value) -> Self {
        let Self::Like(vote, _) = self else { return self };
        let round_end = exclusive::value(vote.kind.or_group(), vote.kind, value).length();
        Self::Like(vote, Change::action(Action::Like, Some(round_end), value.at()))
    }

    /// What may still run of an earlier click, now that this write has run with the outcome `written`.
    ///
    /// That is the whole click or nothing, with one exception. A vote also removes the user's other choice, and the unlike
    /// of the vote does not bring that choice back. So what is left of such a vote is the unlike of its group.
    pub(crate) fn leaves_of(self, written: &Written, earlier: Self) -> Option<Self> {
        if !self.overrides(written, earlier) {
            return Some(earlier);
        }
        let (Self::Like(_, later), Self::Like(vote, change)) = (self, earlier) else { return None };
        let is_taken_back = earlier.is_plain_click() && change.likes() && !later.likes();
        let group = Like { kind: vote.kind.group()?, ..vote };
        let unlike = Change::action(Action::Unlike, None, None);
        (is_taken_back && !mistake!("nothing is left of a vote that was taken back"))
            .then_some(Self::Like(group, unlike))
    }

    /// Whether this write has taken the place of an earlier click.
    fn overrides(self, written: &Written, earlier: Self) -> bool {
        let Self::Like(clicked, _) = earlier else { return false };
        match self {
            // After a double click, the first click must stand even if the second one fails.
            Self::Like(..) if self == earlier => false,
            Self::Like(like, change) => {
                let is_same_user = (like.post, like.user) == (clicked.post, clicked.user);
                // The unlike of `vote:down` leaves `vote:up` alone. Every other click in a group concerns all its choices.
                let is_about_group = change.likes() || like.kind.is_group();
                let is_same_kind = like.kind == clicked.kind
                    || is_about_group && like.kind.or_group() == clicked.kind.or_group();
                is_same_user && is_same_kind && (written.changed || change.states_a_wish())
            }
            Self::Floor(floor, FloorChange::Clear | FloorChange::Close, _) => {
                covers(floor, clicked) && !mistake!("a redo beats a later clear")
            }
            Self::Floor(_, FloorChange::Open, _) | Self::Entry(..) => false,
        }
    }
}

impl Change {
    /// Whether the change says what the user wants now, even if it has changed nothing. A write with `seen` does not,
    /// because it may be the late copy of an old request.
    pub(super) const fn states_a_wish(self) -> bool {
        match self {
            Self::Action { seen, .. } => seen.is_none(),
            Self::Conditional { condition, .. } => condition.adds,
            Self::Yielding { .. } | Self::Anew { .. } => false,
        }
    }
}

/// The value of a like. For a group, it is the value of the user's choice, or the version of the group without a choice.
fn present_value(like: Like<'_>, state: &State) -> Value {
    if !like.kind.is_group() {
        return state.value(like);
    }
    let choices = state.kinds_of(like.post, like.kind.into(), Some(like.user));
    let chosen = choices.kinds.iter().find(|choice| choice.value.liked());
    chosen.map_or_else(|| choices.length.into(), |choice| choice.value)
}

/// Whether a floor that a request names covers a like.
fn covers(floor: Floor<'_>, like: Like<'_>) -> bool {
    match floor {
        Floor::Post(post) => post == like.post,
        Floor::Kind(post, kind) => post == like.post && kind.or_group() == like.kind.or_group(),
        Floor::User(user) => user == like.user,
        Floor::Pseudonym(_, user) => user == Some(like.user),
    }
}
