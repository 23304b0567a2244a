//! What a client may ask of the voters, and what it is told.

use std::time::Duration;

use likewise_state::delta::Delta;
use likewise_state::digest::Digest;
use likewise_state::id::{Kind, Like, PostId, UserId};
use likewise_state::kinds::PostKinds;
use likewise_state::length::{Action, CausalLength};
use likewise_state::listing::Listing;
use likewise_state::value::Time;

use crate::request::id::RequestId;
use crate::request::trace::TraceContext;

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

/// A post and a kind of like, as owned strings.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PostKey {
    post: String,
    kind: String,
}

impl PostKey {
    /// The key of this post and kind.
    #[must_use]
    pub fn new(post: PostId<'_>, kind: Kind<'_>) -> Self {
        Self { post: post.as_str().to_owned(), kind: kind.as_str().to_owned() }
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

/// A request of a client to the voters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    pub(crate) level: Level,
    pub(crate) post: PostKey,
    pub(crate) kind: OperationKind,
    pub(crate) now: Option<Time>,
    pub(crate) trace: Option<TraceContext>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum OperationKind {
    Write { user: String, action: Action, seen: Option<CausalLength> },
    Read { user: Option<String>, lists: bool },
    Confirm(Delta),
}

impl Operation {
    /// Likes or unlikes. With `seen` it takes one round trip to a majority.
    pub(crate) fn write(
        level: Level,
        like: Like<'_>,
        action: Action,
        seen: Option<CausalLength>,
    ) -> Self {
        let user = like.user.as_str().to_owned();
        let post = PostKey::new(like.post, like.kind);
        Self::new(level, post, OperationKind::Write { user, action, seen })
    }

    /// Makes sure that a majority has these entries, which are about a post or a user that was cleared or deleted here.
    pub(crate) fn confirm(entries: Delta) -> Self {
        let post = PostKey::new(PostId::ALL, Kind::LIKE);
        Self::new(Level::Linearizable, post, OperationKind::Confirm(entries))
    }

    /// Reads whether a user likes a post.
    #[must_use]
    pub fn length(level: Level, like: Like<'_>) -> Self {
        let user = Some(like.user.as_str().to_owned());
        let post = PostKey::new(like.post, like.kind);
        Self::new(level, post, OperationKind::Read { user, lists: false })
    }

    /// Reads how many users like a post, and whether `user` does. Always linearizable.
    #[must_use]
    pub fn count(post: PostId<'_>, kind: Kind<'_>, user: Option<UserId<'_>>) -> Self {
        let user = user.map(|user| user.as_str().to_owned());
        Self::on_post(post, kind, OperationKind::Read { user, lists: false })
    }

    /// Reads who likes a post. Always linearizable.
    #[must_use]
    pub fn list(post: PostId<'_>, kind: Kind<'_>) -> Self {
        Self::on_post(post, kind, OperationKind::Read { user: None, lists: true })
    }

    /// Reads the choices of a group, with those of `user`. Always linearizable.
    #[must_use]
    pub fn group(post: PostId<'_>, group: Kind<'_>, user: Option<UserId<'_>>) -> Self {
        let user = user.map(|user| user.as_str().to_owned());
        Self::on_post(post, group, OperationKind::Read { user, lists: true })
    }

    fn on_post(post: PostId<'_>, kind: Kind<'_>, operation: OperationKind) -> Self {
        Self::new(Level::Linearizable, PostKey::new(post, kind), operation)
    }

    const fn new(level: Level, post: PostKey, kind: OperationKind) -> Self {
        Self { level, post, kind, now: None, trace: None }
    }

    /// How much its answer promises.
    #[must_use]
    pub const fn level(&self) -> Level {
        self.level
    }

    /// The same, as part of a trace.
    #[must_use]
    pub fn traced(mut self, context: TraceContext) -> Self {
        self.trace = Some(context);
        self
    }
}

/// A like, and the length that the voters are to raise it to.
pub(crate) struct WriteTarget {
    pub(crate) request: RequestId,
    pub(crate) post: PostKey,
    pub(crate) user: String,
    pub(crate) length: CausalLength,
    /// Whether the client wants to change something. A reader writes back what is there already.
    pub(crate) is_change: bool,
}

/// What a majority of the voters has agreed on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agreed {
    /// The length of the like that was read, or that a write has raised it to. It may be larger by now.
    pub length: CausalLength,
    /// How many users like the post. Set by reads at [`Level::Linearizable`].
    pub likes: u64,
    /// The digest of the post. Set by reads at [`Level::Linearizable`].
    pub digest: Digest,
    /// Who likes the post. Set by [`Operation::list`].
    pub listing: Option<Listing>,
    /// The choices of a group. Set by [`Operation::group`].
    pub kinds: Option<PostKinds>,
    /// How many rounds it took.
    pub rounds: u32,
}

impl Agreed {
    /// An agreement on the length of one like, and on nothing else.
    pub(crate) fn on_length(length: CausalLength) -> Self {
        Self { length, likes: 0, digest: Digest::default(), listing: None, kinds: None, rounds: 0 }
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
