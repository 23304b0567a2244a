//! What a client may ask of the voters, and what it is told.

use std::sync::Arc;
use std::time::Duration;

use likewise_state::digest::Digest;
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::kinds::PostKinds;
use likewise_state::length::CausalLength;
use likewise_state::listing::Listing;

/// Where writes must be durable before their client is answered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consistency {
    /// On one node that holds the post.
    #[default]
    Local,
    /// On a majority of the voters, which get this much time. Only for a single like, unlike or change of a floor.
    Majority(Level, Duration),
}

/// How much an answer promises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Each like is linearizable by itself. Nothing is promised about several likes together.
    Quorum,
    /// Each post is linearizable as a whole.
    Linearizable,
}

/// A post and a kind of like, as strings that are cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PostKey {
    post: Arc<str>,
    kind: Arc<str>,
}

impl PostKey {
    /// The key of this post and kind.
    #[must_use]
    pub fn new(post: PostId<'_>, kind: Kind<'_>) -> Self {
        Self { post: post.as_str().into(), kind: kind.as_str().into() }
    }

    /// The post.
    #[must_use]
    pub fn id(&self) -> PostId<'_> {
        PostId::new(&self.post).expect("it was an id")
    }

    /// The kind of like, or a group.
    #[must_use]
    pub fn kind(&self) -> Kind<'_> {
        Kind::new_or_group(&self.kind).expect("it was a kind")
    }

    pub(crate) fn like<'a>(&'a self, user: &'a str) -> Like<'a> {
        let user = UserId::new(user).expect("it was an id");
        Like { post: self.id(), kind: self.kind(), user }
    }
}

/// A read from the voters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// How much its answer promises.
    pub level: Level,
    pub(crate) post: PostKey,
    /// Whose length is wanted.
    pub(crate) user: Option<String>,
    /// Whether the list of users or of a group's choices is wanted. It comes from the state of the coordinator.
    pub(crate) lists: bool,
}

impl Operation {
    /// Reads whether a user likes a post.
    #[must_use]
    pub fn length(level: Level, like: Like<'_>) -> Self {
        Self { level, ..Self::count(like.post, like.kind, Some(like.user)) }
    }

    /// Reads how many users like a post, and whether `user` does. Always linearizable.
    #[must_use]
    pub fn count(post: PostId<'_>, kind: Kind<'_>, user: Option<UserId<'_>>) -> Self {
        let user = user.map(|user| user.as_str().to_owned());
        Self { level: Level::Linearizable, post: PostKey::new(post, kind), user, lists: false }
    }

    /// Reads who likes a post, or the choices of a group with those of `user`. Always linearizable.
    #[must_use]
    pub fn list(post: PostId<'_>, kind: Kind<'_>, user: Option<UserId<'_>>) -> Self {
        Self { lists: true, ..Self::count(post, kind, user) }
    }
}

/// What a majority of the voters has agreed on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agreed {
    /// The length of the like that was read. It may be larger by now.
    pub length: CausalLength,
    /// How many users like the post. Set by reads at [`Level::Linearizable`].
    pub likes: u64,
    /// The digest of the post. Set by reads at [`Level::Linearizable`].
    pub digest: Digest,
    /// Who likes the post. Set by [`Operation::list`].
    pub listing: Option<Listing>,
    /// The choices of a group. Set by [`Operation::list`] for a group.
    pub kinds: Option<PostKinds>,
    /// How many rounds it took.
    pub rounds: u32,
}

impl Agreed {
    /// An agreement on the length of one like, and on nothing else.
    pub(crate) fn on_length(length: CausalLength, rounds: u32) -> Self {
        Self { length, likes: 0, digest: Digest::default(), listing: None, kinds: None, rounds }
    }
}

/// Why no majority has agreed in time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoMajority {
    /// How many voters it takes.
    pub majority: usize,
    /// What each voter did, by name.
    pub voters: Vec<(String, ReplyStatus)>,
    /// Whether the write may still take effect. Repeating a request with `seen` is safe.
    pub may_take_effect: bool,
    /// Whether enough voters replied, but never with the same state: clients write to the post all the time.
    pub is_contended: bool,
}

/// What a voter did for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplyStatus {
    /// It replied.
    Replied,
    /// It was asked and did not reply.
    NoReply,
    /// There is no link to it.
    Unreachable,
    /// It was started with another list of voters.
    OtherVoters,
    /// It copies the state of other voters, and can't reply yet.
    Syncing,
}

impl ReplyStatus {
    /// The status in words.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Replied => "answered",
            Self::NoReply => "did not answer",
            Self::Unreachable => "not reached",
            Self::OtherVoters => "has another list of voters",
            Self::Syncing => "catching up, without a vote",
        }
    }
}
