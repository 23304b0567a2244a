//! An entry is what has a [value](crate::algebra::value): a like or a floor. Both are replicated, stored, repaired and backed up
//! in the same way.
//!
//! Every format encodes an entry as three ids. Floors have ids that no client can name:
//!
//! | floor of | post | kind | user |
//! |---|---|---|---|
//! | a post | the post | `like` | empty |
//! | the kind `like` | the post | `*` | empty |
//! | another kind, or a group | the post | its name | empty |
//! | a user | `*` | `@` | the user |
//! | a pseudonym | the pseudonym | `@` | empty, or the user |

use crate::algebra::floor::{Floor, PseudonymText};
use crate::algebra::id::{Kind, Like, PostId, UserId};

/// A like or a floor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Entry<'a> {
    /// A like, also one that the user has removed.
    Like(Like<'a>),
    /// A floor.
    Floor(Floor<'a>),
}

impl<'a> Entry<'a> {
    /// The like, unless this is a floor.
    #[must_use]
    pub const fn like(self) -> Option<Like<'a>> {
        match self {
            Self::Like(like) => Some(like),
            Self::Floor(_) => None,
        }
    }

    /// The post. The floor of a user has none: it covers likes of all posts.
    #[must_use]
    pub const fn post(self) -> Option<PostId<'a>> {
        match self {
            Self::Like(like) => Some(like.post),
            Self::Floor(floor) => floor.post(),
        }
    }

    #[inline]
    pub(crate) fn encode(self) -> (PostId<'a>, Kind<'a>, UserId<'a>) {
        match self {
            Self::Like(Like { post, kind, user }) => (post, kind, user),
            Self::Floor(Floor::Post(post)) => (post, Kind::LIKE, UserId::FLOOR),
            Self::Floor(Floor::Kind(post, Kind::LIKE)) => (post, Kind::LIKE_FLOOR, UserId::FLOOR),
            Self::Floor(Floor::Kind(post, kind)) => (post, kind, UserId::FLOOR),
            Self::Floor(Floor::User(user)) => (PostId::ALL, Kind::USER_FLOOR, user),
            Self::Floor(Floor::Pseudonym(text, user)) => {
                (text.0, Kind::USER_FLOOR, user.unwrap_or(UserId::FLOOR))
            }
        }
    }

    #[inline]
    pub(crate) fn decode(post: PostId<'a>, kind: Kind<'a>, user: UserId<'a>) -> Self {
        let user = (user != UserId::FLOOR).then_some(user);
        Self::Floor(match (kind, user) {
            (Kind::USER_FLOOR, Some(user)) if post == PostId::ALL => Floor::User(user),
            (Kind::USER_FLOOR, _) => Floor::Pseudonym(PseudonymText(post), user),
            (Kind::LIKE_FLOOR, _) => Floor::Kind(post, Kind::LIKE),
            (_, Some(user)) if !kind.is_group() => return Self::Like(Like { post, kind, user }),
            (Kind::LIKE, _) => Floor::Post(post),
            _ => Floor::Kind(post, kind),
        })
    }

    /// An entry of a slot, with the text of its user from the table of users.
    pub(crate) fn stored(post: PostId<'a>, kind: Kind<'a>, user: &'a str) -> Self {
        Self::decode(post, kind, UserId::of_entry(user).expect("only valid ids are interned"))
    }
}

impl<'a> From<Like<'a>> for Entry<'a> {
    fn from(like: Like<'a>) -> Self {
        Self::Like(like)
    }
}

impl<'a> From<Floor<'a>> for Entry<'a> {
    fn from(floor: Floor<'a>) -> Self {
        Self::Floor(floor)
    }
}
